"""Compares Borealis with PostgreSQL and Galera: `scripts/bench --against peers`.

docs/performance.md describes the method. `command` is the entry point, and `rows` lists what is
measured.
"""
