"""Tests with the servers that an operator may bring."""

from harness.backup_storage import data  # noqa: F401 (a fixture)
