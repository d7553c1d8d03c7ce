"""A pytest plugin that puts each test into exactly one tier, and lets no selected test go unrun.

A skip is a failure, and so is a requirement that the machine does not meet. pytest.ini describes the markers."""

import collections
import gc
import pathlib

import pytest

from harness.areas import AREAS, TIERS
from harness.node import SANITIZER
from harness.privileges import is_privileged


def pytest_addoption(parser):
    parser.addoption("--tiers", default="short,ci,release", help="run the tests of these tiers (default: %(default)s)")
    parser.addoption("--journal", type=pathlib.Path, help="omit the tests in this file, and append those that pass")


def pytest_configure(config):
    if (journal := config.getoption("--journal")) and not hasattr(config, "workerinput"):
        config.pluginmanager.register(JournalWriter(journal))


@pytest.hookimpl(hookwrapper=True)
def pytest_collection():
    """Collection creates millions of objects, which the garbage collector would scan again and again."""
    gc.disable()
    yield
    gc.freeze()
    gc.enable()


def find_tier(item):
    """The closest tier marker wins. The short tier runs anywhere, so a test with a requirement is in CI at least."""
    area = AREAS[item.nodeid.partition("/")[0]]
    tier = next((marker.name for marker in item.iter_markers() if marker.name in TIERS), area.default_tier)
    if tier == "short" and any(marker.name in ("root", "needs") for marker in item.iter_markers()):
        tier = "ci"
    if tier not in area.tiers.split():
        raise pytest.UsageError(f"{item.nodeid} would never run: add {tier} to {area.name} in tests/harness/areas.py")
    return tier


def read_journal(path):
    return set(path.read_text().splitlines()) if path and path.exists() else set()


def pytest_collection_modifyitems(config, items):
    tiers, journal = config.getoption("--tiers").split(","), config.getoption("--journal")
    passed = read_journal(journal)
    selected = [item for item in items if find_tier(item) in tiers]
    selected = [item for item in selected if not (SANITIZER and item.get_closest_marker("unsanitized"))]
    unfinished = {item.path for item in selected if item.get_closest_marker("ordered") and item.nodeid not in passed}
    selected = [item for item in selected if item.nodeid not in passed or item.path in unfinished]
    if config.getoption("lf", False):  # pytest would run everything if all failures are outside the selection
        failed = config.cache.get("cache/lastfailed", {}).keys()  # tests, and files that could not be imported
        selected = [item for item in selected if failed & {node.nodeid for node in item.listchain()}]
    config.hook.pytest_deselected(items=list(set(items) - set(selected)))
    items[:] = sorted(selected, key=lambda item: not item.get_closest_marker("long"))


@pytest.hookimpl(tryfirst=True)  # before the fixtures, which would fail less clearly
def pytest_runtest_setup(item):
    if item.get_closest_marker("root") and not is_privileged():
        pytest.fail('This test needs root. Use sudo, or deselect such tests with -m "not root".', pytrace=False)
    for requirement, is_met in (marker.args for marker in item.iter_markers("needs")):
        if not is_met():
            pytest.fail(f"This test needs {requirement}.", pytrace=False)


def fail_if_skipped(report):
    if report.skipped and not hasattr(report, "wasxfail"):
        _, _, reason = report.longrepr
        report.outcome = "failed"
        report.longrepr = f"{reason}. A tier runs all of its tests: move this one to a tier in which it can run."


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport():
    fail_if_skipped((yield).get_result())


@pytest.hookimpl(hookwrapper=True)
def pytest_make_collect_report():
    fail_if_skipped((yield).get_result())


class JournalWriter:
    """Records each test as soon as it has passed. pytest's own cache knows nothing of a run that was killed, nor of
    the tests that an interrupted run never reached."""

    def __init__(self, path):
        self._path, self._failed = path, set()

    def pytest_runtest_logreport(self, report):
        if report.failed:
            self._failed.add(report.nodeid)
            # A test of an ordered file can fail after it has passed.
            self._path.write_text("".join(f"{test}\n" for test in read_journal(self._path) - self._failed))
        elif report.when == "teardown" and report.nodeid not in self._failed:
            with self._path.open("a") as file:
                print(report.nodeid, file=file)


def pytest_terminal_summary(terminalreporter):
    """Adds up the durations by file, which is the unit that the pool schedules."""
    seconds = collections.Counter()
    for reports in terminalreporter.stats.values():
        for report in reports:
            if isinstance(report, pytest.TestReport):
                seconds[report.nodeid.partition("::")[0]] += report.duration
    if len(seconds) > 1:
        terminalreporter.write_sep("=", "durations by file")
        for file, duration in seconds.most_common():
            terminalreporter.write_line(f"{duration:7.1f} s  {file}")
