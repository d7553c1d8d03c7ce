"""Measures what one call costs a node and a client: CPU time, which other load hardly changes, and peak memory."""

import contextlib
import dataclasses
import os
import pathlib
import re
import subprocess
import tempfile
import time

from common import cpu_seconds, thread_seconds
from harness.node import wait_until

# A node at rest updates its search index 0.5 s after a commit. It reuses freed memory for 0.3 s, which would hide a peak.
SETTLING_SECONDS = 0.55


@dataclasses.dataclass
class Cost:
    """Of one process. The peak of a process that was already running is its increase."""

    seconds: float = 0
    peak_bytes: int = 0


def index_seconds(pid):
    return thread_seconds(pid, "cc-index")


def request_seconds(pid):
    """A node's CPU time without that for its search index, which follows later and would count for another call."""
    return cpu_seconds(pid) - index_seconds(pid)


def read_memory(pid):
    """{field of /proc/PID/status: bytes}"""
    status = pathlib.Path(f"/proc/{pid}/status").read_text()
    return {name: int(kib) << 10 for name, kib in re.findall(r"^(\w+):\s+(\d+) kB", status, re.M)}


def _has_runnable_thread(pid):
    for task in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(OSError), open(f"/proc/{pid}/task/{task}/stat") as stat:  # the thread may have ended
            if stat.read().rpartition(") ")[2].startswith(("R", "D")):
                return True
    return False


def wait_until_idle(pid):
    """Work that follows a response belongs to the cost of its request."""

    def is_idle():
        before = cpu_seconds(pid)
        time.sleep(0.005)
        return not _has_runnable_thread(pid) and cpu_seconds(pid) - before < 0.0005

    wait_until(is_idle, "the process is idle")


def wait_until_settled(pid):
    """Waits until a node has updated its search index, and has returned the memory that it no longer uses."""

    def has_rested():
        wait_until_idle(pid)
        before = cpu_seconds(pid)
        time.sleep(SETTLING_SECONDS)
        return cpu_seconds(pid) - before < 0.01 and not _has_runnable_thread(pid)

    wait_until(has_rested, "the node has settled")


@contextlib.contextmanager
def measure_process(pid, clock=cpu_seconds):
    """Yields a Cost, which has its figures after the block. `clock` returns the CPU seconds of a process so far."""
    wait_until_idle(pid)
    pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5")  # resets VmHWM
    cost, before, started_at = Cost(), read_memory(pid), clock(pid)
    yield cost
    wait_until_idle(pid)
    cost.seconds, after = clock(pid) - started_at, read_memory(pid)
    code_bytes = after["RssFile"] - before["RssFile"]  # a first call maps pages of the program
    cost.peak_bytes = max(0, after["VmHWM"] - before["VmRSS"] - code_bytes)


def run_timed(arguments, expect=0, **kwargs):
    """Runs a program to its end. Returns its CPU seconds with those of its children, and all its output."""
    with subprocess.Popen(
        list(map(str, arguments)), stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **kwargs
    ) as process:
        output = process.stdout.read()
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
    assert process.returncode == expect, f"exit status {process.returncode}: {output[-600:].decode(errors='replace')}"
    return usage.ru_utime + usage.ru_stime, output


def run_measured(arguments, expect=0, **kwargs):
    """Like run_timed(), but returns a Cost."""
    # The peak of a child starts at that of its parent, so the parent must be a small program.
    with tempfile.NamedTemporaryFile("r") as peak:
        seconds, output = run_timed(["time", "-q", "-f", "%M", "-o", peak.name, *arguments], expect, **kwargs)
        return Cost(seconds, int(peak.read()) << 10), output
