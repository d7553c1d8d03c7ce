"""Shares fixtures of the integration tests with the tests of deployments."""

import pathlib
import sys

sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / "integration"))

from reports import pytest_runtest_makereport  # noqa: F401 (a hook)
