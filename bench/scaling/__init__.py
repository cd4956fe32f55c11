"""Measures how throughput grows with the number of writers: docs/benchmark-method.md."""
