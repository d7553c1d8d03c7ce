"""Fixtures for the tests with servers that an operator may bring: script/test --stack."""

import contextlib
import itertools
import pathlib
import sys

sys.path.append(str(pathlib.Path(__file__).parent.parent / "integration"))
sys.path.append(str(pathlib.Path(__file__).parent.parent / "cluster"))

import pytest

from bed import Loopback
from group import Group
from kept_backups import data
from node import Node
from reports import pytest_runtest_makereport  # noqa: F401 (a hook)
from servers import make_postgres, make_redis

__all__ = ["data", "make_postgres", "make_redis"]  # fixtures: pytest finds them by their names


@pytest.fixture
def closing():
    """closing(server) → the server, which is closed at the end of the test."""
    with contextlib.ExitStack() as stack:
        yield lambda server: stack.enter_context(contextlib.closing(server))


@pytest.fixture
def folders(tmp_path):
    return (tmp_path / f"nodes{number}" for number in itertools.count())


@pytest.fixture
def make_node(closing, folders):
    """make_node(**settings) → a running node."""
    return lambda **settings: closing(Node(next(folders), **settings)).start()


@pytest.fixture
def make_group(closing, folders):
    """make_group(**settings) → three running nodes."""
    return lambda **settings: closing(Group(next(folders), 3, place=Loopback(), **settings)).start()
