"""Which ends of a process say goodbye. Each ends as it would without the library."""

import signal
import subprocess
import sys
from pathlib import Path

import pytest
from conftest import TIMEOUT

import config_center

IMPORTS = "import config_center, multiprocessing, os, signal, subprocess, sys, threading, time\n"
OPEN = "config = config_center.open('prod/shop', dict)\n"
TERMINATE = "os.kill(os.getpid(), signal.SIGTERM); time.sleep(600)"
HANDLER = "signal.signal(signal.SIGTERM, lambda *_: sys.exit())\n"
CHILD = OPEN + "child = multiprocessing.get_context('fork').Process(target=lambda: {}); child.start()\n"


def start(server, program):
    server.publish(n=1)
    command = [sys.executable, "-c", IMPORTS + program]
    return subprocess.Popen(command, cwd=Path(config_center.__file__).parents[1], stdin=subprocess.PIPE)


def goodbyes(server):
    return [request["process"]["id"] for request in server.requests if request["process"].get("goodbye")]


@pytest.mark.parametrize(
    "program, status, count",
    [
        (OPEN, 0, 1),
        (OPEN + "sys.exit(0)", 0, 1),
        (OPEN + "os._exit(0)", 0, 1),
        (OPEN + "config.close(); config.close()", 0, 1),
        (OPEN + "try: sys.exit(2)\nexcept SystemExit: pass", 0, 1),
        (OPEN + "try: 1 / 0\nexcept Exception: config.close()", 0, 1),
        (OPEN + TERMINATE, -signal.SIGTERM, 1),
        (HANDLER + OPEN + TERMINATE, 0, 1),
        (OPEN + HANDLER + "with config: " + TERMINATE, 0, 1),
        (OPEN + "old = signal.signal(15, lambda *args: (old(*args), os._exit(3)))\n" + TERMINATE, 3, 0),
        (OPEN + "sys.exit(2)", 2, 1),  # Python does not reveal this status.
        (OPEN + "assert sys.exit.__self__ is sys", 0, 1),
        (OPEN + "os._exit(1)", 1, 0),
        (OPEN + "1 / 0", 1, 0),
        (OPEN + "with config: raise SystemExit('failed')", 1, 0),
        (OPEN + "try: 1 / 0\nfinally: config.close()", 1, 0),
        (OPEN + "import atexit; atexit.register(config.close); 1 / 0", 1, 0),
    ],
)
def test_only_a_planned_end_says_goodbye(server, program, status, count):
    assert start(server, program).wait(TIMEOUT) == status
    assert len(goodbyes(server)) == count and server.requests[0]["process"]["says_goodbye"]


@pytest.mark.parametrize(
    "end, status, saved",
    [
        ("config.close()", 0, True),
        ("with config: sys.exit(0)", 0, True),
        ("os._exit(0)", 0, True),
        (TERMINATE, -signal.SIGTERM, True),
        ("sys.exit(1)", 1, False),
        ("pass", 0, False),  # It looks the same as sys.exit(1).
        ("with config: sys.exit(1)", 1, False),
        ("import atexit; atexit.register(config.close); sys.exit(1)", 1, False),
    ],
)
def test_only_an_end_that_is_known_to_be_clean_saves_the_copy(server, tmp_path, end, status, saved):
    process = start(
        server,
        "from config_center import _disk_copy; _disk_copy.PUBLISHED_TRIAL = 600\n" + OPEN + "os.read(0, 1)\n" + end,
    )
    server.wait_for(applied="1")
    server.publish(n="on trial")
    server.wait_for(applied="2")
    process.communicate(timeout=TIMEOUT)
    [copy] = (tmp_path / "copies").iterdir()
    assert (process.returncode, "on trial" in copy.read_text()) == (status, saved)


@pytest.mark.parametrize(
    "program",
    [
        "threading.Thread(target=config_center.open, args=['prod/shop', dict]).start()",
        "signal.signal(15, lambda *_: (signal.signal(15, signal.SIG_DFL), os.kill(os.getpid(), 15)))\n" + OPEN,
    ],
)
def test_no_goodbye_is_promised_if_sigterm_would_go_unnoticed(server, program):
    assert start(server, program).wait(TIMEOUT) == 0
    assert not any("says_goodbye" in request["process"] for request in server.requests)


@pytest.mark.parametrize(
    "child, end, count",
    [
        ("os.read(pipe, 1)", "child.join()", 2),
        ("time.sleep(600)", "os.read(pipe, 1); child.terminate(); child.join()", 2),
        ("os.read(pipe, 1) + 1", "child.join()", 1),
    ],
)
def test_a_child_is_a_process_of_its_own(server, child, end, count):
    process = start(server, "pipe = os.dup(0)\n" + CHILD.format(child) + end)
    assert len({request["process"]["id"] for request in server.wait_for(2, wait="10s")}) == 2
    process.communicate(timeout=TIMEOUT)
    assert len(set(goodbyes(server))) == len(goodbyes(server)) == count


def test_a_child_that_ends_at_once_is_never_heard_of(server):
    program = "from config_center import _remote; _remote.CHILD_DELAY = 600\n" + CHILD.format("time.sleep(600)")
    program += "child.terminate(); child.join(); subprocess.run('true', preexec_fn=int); os.fork() and os.wait()"
    assert start(server, program).wait(TIMEOUT) == 0
    assert len({request["process"]["id"] for request in server.requests}) == len(goodbyes(server)) == 1


def test_logged_errors_are_counted_without_a_change_to_logging(server):
    program = """
import logging
config = config_center.open("prod/shop", dict, logger=logging.getLogger("shop"))
assert not logging.root.handlers
logging.getLogger("shop").propagate = False
logging.getLogger("shop").critical("counted")
logging.warning("not counted")
logging.makeLogRecord({})
config.on_change(lambda _: 1 / 0)
if not os.fork():
    os._exit(config_center._logged_errors.count)
sys.exit(os.wait()[1] > 0)
"""
    assert start(server, program).wait(TIMEOUT) == 0
    assert server.requests[-1]["process"]["logged_errors"] == 1
