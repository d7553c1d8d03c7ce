"""The program of tests/next_release: it has a newer command version, and fails the writes that a request names."""

import contextlib
import pathlib
import sqlite3

from harness.node import BINARY, wait_until

PROGRAM = str(pathlib.Path(BINARY).parent / "tests/next-release/config-center")
TEST_VERSION = 1_000_000
GATED_PATH = "/v1/environments/next-release"  # a PUT is the command that only the next release has


def install(node, *, upgraded):
    """Selects the release for the next start of the node."""
    node.program = PROGRAM if upgraded else None


def command_versions(cluster):
    """The command versions that the states of the nodes use."""

    def read_version(node):
        with contextlib.closing(sqlite3.connect(f"file:{node.data}/state.db?mode=ro", uri=True, timeout=60)) as state:
            return state.execute("SELECT version FROM position").fetchone()[0]

    return {read_version(node) for node in cluster}


def assert_gate_is_closed(admin):
    """`admin` is a client of an upgraded node. One that is still catching up refuses for another reason."""
    wait_until(
        lambda: admin.put(GATED_PATH, {}, expect=503).json()["error"]["reason"] == "feature_needs_upgrade",
        "the new command is refused",
    )
    admin.get(GATED_PATH, expect=404)


def wait_until_gate_opens(admin):
    wait_until(lambda: admin.put(GATED_PATH, {}).status in (200, 201), "the new command is accepted")
