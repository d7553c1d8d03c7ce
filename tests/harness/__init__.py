"""What the Python tests and benchmarks share: nodes, clients, other servers and faults. Tests import only from here.

pytest.ini puts the package on the path. Other programs need PYTHONPATH=tests."""

import pathlib

TESTS = pathlib.Path(__file__).resolve().parent.parent
ROOT = TESTS.parent
PYTHON = "/usr/local/lib/config-center-python/bin/python3"  # With requirements.txt; script/bootstrap installs it.
