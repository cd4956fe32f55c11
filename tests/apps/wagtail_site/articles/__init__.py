"""A page type for the test site."""
