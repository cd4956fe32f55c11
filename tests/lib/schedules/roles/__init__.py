"""The schedule tester's modes for access control: docs/design/schedules.md."""
