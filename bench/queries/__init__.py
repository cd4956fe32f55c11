"""Compares the rows and times of queries on Borealis and PostgreSQL: `scripts/bench-queries`.

docs/benchmark-method.md describes the method. `command` is the entry point.
"""
