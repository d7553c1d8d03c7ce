"""Fixtures for the tests with real directories: script/test ldap."""

import contextlib
import itertools

import pytest

from harness.command import Command
from harness.ldap.directories import Samba, Slapd
from harness.node import Node


@pytest.fixture
def slapd(tmp_path):
    with contextlib.closing(Slapd(tmp_path / "slapd")) as server:
        yield server.start().fill()


@pytest.fixture(scope="session")
def samba(tmp_path_factory):
    """Shared, because a new domain takes long: each test uses its own names."""
    with contextlib.closing(Samba(tmp_path_factory.mktemp("samba") / "dc")) as server:
        yield server.start().fill()


@pytest.fixture
def make_node(tmp_path):
    """make_node(directory, **settings) → a running node that checks its users five times a second."""
    numbers = itertools.count()
    with contextlib.ExitStack() as stack:

        def make(directory, wrapper=(), **settings):
            node = Node(
                tmp_path / f"node{next(numbers)}", **{**directory.settings, "ldap_check_interval": "200ms", **settings}
            )
            return stack.enter_context(contextlib.closing(node)).start(wrapper=wrapper)

        yield make


@pytest.fixture
def make_command(tmp_path):
    """make_command(node, name, password) → the command line, logged in."""

    def make(node, name, password):
        command = Command(tmp_path / "homes" / name, node)
        command("login", "--username", name, "--password-stdin", input=password)
        return command

    return make
