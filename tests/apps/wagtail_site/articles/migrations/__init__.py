"""The schema of the page type."""
