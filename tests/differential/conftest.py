"""Differential tests, which send the same requests to an original server and to a node."""

from harness.differential.spring_servers import servers  # noqa: F401 (a fixture)
