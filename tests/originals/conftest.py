"""Differential tests, which send the same requests to an original server and to a node: script/test --originals."""

import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parent.parent / "integration"))

from reports import pytest_runtest_makereport  # noqa: F401 (a hook)
