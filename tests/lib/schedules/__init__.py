"""Tests features together and under concurrency. docs/design/schedules.md describes the method."""
