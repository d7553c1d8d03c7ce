"""A failing test shows the end of the log of each node and of each server that it has started. A passing test leaves
no files."""

import contextlib
import shutil

import pytest

from harness.daemon import Daemon
from harness.node import Node


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    report = (yield).get_result()
    if report.failed:
        for node in (*Node.running, *Daemon.running):
            report.sections.append((f"end of the log in {node.directory}", node.log()[-6000:]))
        item.has_failed = True
    if call.when == "teardown" and not hasattr(item, "has_failed") and "tmp_path" in (item.funcargs or {}):
        shutil.rmtree(item.funcargs["tmp_path"], ignore_errors=True)
        # Otherwise the next test could get the same name. After the last test, the parent on the disk is gone.
        with contextlib.suppress(FileNotFoundError):
            item.funcargs["tmp_path"].mkdir(exist_ok=True)
