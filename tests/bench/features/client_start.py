"""The CPU time that the command line and the Python library need before they do anything, against those of 2.0.0."""

import contextlib
import statistics
import subprocess

from common import Measurement, log_progress, ratio
from features.meter import run_timed
from harness import ROOT
from harness.client import log_in
from harness.command import Command
from harness.node import BINARY, Node
from harness.public_clients import python, run

OLD_COMMIT = "d587e0e7e"  # 2.0.0
ADDRESS, CONTENT = "dev/shop/default/application.yaml", b"greeting: hello\n"


def compare(description, measure, ours, theirs, options):
    """`measure` returns the seconds of one run of a side."""
    pairs = [(measure(ours), measure(theirs)) for _ in range(1 + 7 * options.rounds)][1:]  # the first fills caches
    sides = list(zip(*pairs))
    medians = (f"{statistics.median(seconds) * 1000:.1f} ms" for seconds in sides)
    return Measurement(f"{description}: CPU time, against 2.0.0", *medians, ratio(*sides), maximum=0.5, unit="×")


def compare_get(directory, options):
    with contextlib.closing(Node(directory / "node")) as node:
        admin = log_in(node.start(), validate=False)
        admin.publish(ADDRESS, CONTENT)
        variables = Command(directory / "home", node, CONFIG_CENTER_TOKEN=admin.token).environment()

        def get(program):
            seconds, output = run_timed([program, "get", ADDRESS], env=variables)
            assert output == CONTENT, output
            return seconds

        return compare("`config-center get`", get, BINARY, options.against, options)


def compare_import(directory, options):
    old = directory / "old"
    old.mkdir(parents=True)
    sources = subprocess.check_output(["git", "archive", OLD_COMMIT, "clients/python"], cwd=ROOT)
    subprocess.run(["tar", "-x"], input=sources, cwd=old, check=True)
    interpreters = python(directory / "new", ROOT / "clients/python"), python(old, old / "clients/python")
    code = "import time; t = time.process_time(); import config_center; print(time.process_time() - t)"
    return compare(
        "`import config_center`", lambda program: float(run(program, "-I", "-c", code)), *interpreters, options
    )


def measure_start(directory, options):
    if not options.against:
        log_progress("  left out: it needs --against with the program of 2.0.0")
        return []
    return [compare_get(directory / "get", options), compare_import(directory / "import", options)]
