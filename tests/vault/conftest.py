"""Fixtures for the tests with the real Vault: script/test vault."""

import contextlib
import itertools

import pytest

from harness.node import Node
from harness.vault_server import Vault


@pytest.fixture
def vault(tmp_path):
    """Set up as docs/operators/vault.md says."""
    with contextlib.closing(Vault(tmp_path / "vault")) as vault:
        vault.start().initialize()
        vault.run_doc_block("setup")
        yield vault


@pytest.fixture
def make_node(tmp_path):
    """make_node(**settings) → a node that is not started."""
    numbers = itertools.count()
    with contextlib.ExitStack() as stack:
        yield lambda **settings: stack.enter_context(
            contextlib.closing(Node(tmp_path / f"node{next(numbers)}", **settings))
        )
