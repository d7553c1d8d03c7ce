"""Each thread of a node has a name that says what it does, for top, perf and debuggers."""

import contextlib
import pathlib

import pytest

from harness.client import log_in
from harness.node import wait_until


def thread_names(node):
    """The main thread is left out, because its name is that of the process. So are the threads of jemalloc."""
    names = []
    for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        if thread.name != str(node.process.pid):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # The thread has ended.
                names.append((thread / "comm").read_text().strip())
    return [name for name in names if not name.startswith("jemalloc")]


@pytest.mark.unsanitized  # A sanitizer can have a thread of its own.
def test_every_thread_has_a_name_of_its_own(node, admin, cli, app):
    admin.publish(f"dev/{app}/default/a.txt", "needle")
    cli("search", "needle", f"dev/{app}")
    log_in(node)

    def are_all_named():
        names = thread_names(node)
        return all(name.startswith("cc-") for name in names) and names.count("cc-log") == 1

    # A thread has the name of its creator until it first runs.
    wait_until(are_all_named, f"all threads have names of their own: {thread_names(node)}")
    assert {"cc-io", "cc-background", "cc-index", "cc-scan", "cc-password"} <= set(thread_names(node))
