"""Every test is in one tier, and a tier runs all of its tests or fails: tests/harness/tiers.py and script/test."""

import os
import re
import shutil
import subprocess
import sys

import pytest
import yaml

import run as runner
from harness import ROOT, TESTS
from harness.areas import AREAS


@pytest.fixture
def run_pytest(tmp_path):
    """run_pytest(source, *options, **variables) → the exit status for such a file, and the tests that passed."""
    file = tmp_path / "tests/integration/test_it.py"
    file.parent.mkdir(parents=True)
    shutil.copy(TESTS / "pytest.ini", tmp_path / "tests")

    def run(source, *options, **variables):
        file.write_text(f"import os, pytest\nfrom pytest import mark\n{source}\n")
        process = subprocess.run(
            [sys.executable, "-B", "-m", "pytest", "-p", "harness.tiers", "-rp", file, *options],
            env={"PATH": os.environ["PATH"], "PYTHONPATH": TESTS, "PYTEST_DISABLE_PLUGIN_AUTOLOAD": "1", **variables},
            capture_output=True,
            text=True,
        )
        return process.returncode, re.findall(r"^PASSED \S*::test_(\w+)", process.stdout, re.M)

    return run


@pytest.mark.parametrize("tier, expected", [("short", ["a"]), ("ci", ["b", "c"]), ("stress", ["d"])])
def test_each_test_runs_in_one_tier(run_pytest, tier, expected):
    source = """
def test_a(): pass
@mark.needs("a moon", lambda: True)
def test_b(): pass
@mark.ci
class TestLong:
    def test_c(self): pass
    @mark.stress
    def test_d(self): pass"""
    assert run_pytest(source, f"--tiers={tier}") == (0, expected)


def test_marker_of_a_tier_that_does_not_visit_the_area_is_an_error(run_pytest):
    assert run_pytest("@mark.release\ndef test_a(): pass") == (pytest.ExitCode.USAGE_ERROR, [])


@pytest.mark.parametrize(
    "blocker, status",
    [
        ("@mark.skip", pytest.ExitCode.TESTS_FAILED),
        ("@mark.needs('a moon', lambda: False)", pytest.ExitCode.TESTS_FAILED),
        ("@mark.root", pytest.ExitCode.TESTS_FAILED),
        ("pytest.importorskip('moon')", pytest.ExitCode.INTERRUPTED),
    ],
)
def test_test_that_cannot_run_fails_the_run(run_pytest, tmp_path, blocker, status):
    (tmp_path / "unshare").symlink_to(shutil.which("false"))
    assert run_pytest(f"{blocker}\ndef test_a(): pass", PATH=tmp_path) == (status, [])


@pytest.mark.parametrize("markers, repeated", [("[]", ["b", "c", "d"]), ("mark.ordered", ["a", "b", "c", "d"])])
def test_killed_run_resumes_with_what_failed_or_was_not_reached(run_pytest, tmp_path, markers, repeated):
    source = f"""
pytestmark = {markers}
def test_a(): pass
def test_b(): assert "FIXED" in os.environ
def test_c(): "FIXED" in os.environ or os._exit(9)
def test_d(): pass"""
    journal = f"--journal={tmp_path}/journal"
    assert run_pytest(source, journal)[0] == 9
    assert run_pytest(source, journal, FIXED="") == (0, repeated)


def test_failure_revokes_an_earlier_pass(run_pytest, tmp_path):
    source = """
pytestmark = [pytest.mark.ci, mark.ordered]
def test_a(): assert os.environ["FAILS"] != "a"
def test_b(): assert os.environ["FAILS"] != "b" """
    for fails, passes in ("ba", "ab", "ab"):
        assert run_pytest(source, f"--journal={tmp_path}/journal", FAILS=fails) == (1, [passes])


def test_last_failed_runs_only_the_failures_of_the_selection(run_pytest):
    source = "def test_a(): assert 'FIXED' in os.environ\ndef test_b(): pass\n@mark.ci\ndef test_c(): pass"
    assert run_pytest(source) == (1, ["b", "c"])
    assert run_pytest(source, "--last-failed", "--tiers=ci") == (pytest.ExitCode.NO_TESTS_COLLECTED, [])
    assert run_pytest(source, "--last-failed", FIXED="") == (0, ["a"])


def test_last_failed_runs_a_file_that_could_not_be_imported(run_pytest):
    source = "os.environ['FIXED']\ndef test_a(): pass"
    assert run_pytest(source) == (pytest.ExitCode.INTERRUPTED, [])
    assert run_pytest(source, "--last-failed", FIXED="") == (0, ["a"])


@pytest.fixture
def script_test(tmp_path, monkeypatch):
    """script_test("--short") → the exit status for two CTest tests, each of which fails while a file has its name."""
    monkeypatch.setattr(runner, "ROOT", tmp_path)
    monkeypatch.setattr(runner, "build", lambda _: True)
    monkeypatch.setattr(runner, "is_privileged", lambda: True)
    (tmp_path / "build/release").mkdir(parents=True)
    test = 'add_test({0} test ! -e "{1}/{0}")\nset_tests_properties({0} PROPERTIES LABELS "unit;{0}")\n'
    tests = test.format("short", tmp_path) + test.format("ci", tmp_path)
    (tmp_path / "build/release/CTestTestfile.cmake").write_text(tests)
    return lambda *args: runner.main(["unit", *args])


def test_each_tier_keeps_its_failures_until_they_pass(script_test, tmp_path):
    for tier in ("short", "ci"):
        (tmp_path / tier).touch()
        assert script_test(f"--{tier}") == 1
    (tmp_path / "ci").unlink()
    assert script_test("--ci", "--last-failed") == 0
    assert script_test("--short", "--last-failed") == 1
    (tmp_path / "short").unlink()
    assert script_test("--short", "--last-failed") == 0
    assert script_test("--short", "--last-failed") == 1, "a run without a test is no pass"


def test_resume_takes_no_results_from_a_finished_run(script_test, tmp_path):
    assert script_test() == 0
    (tmp_path / "short").touch()
    assert script_test("--resume") == 1


def test_every_directory_with_python_tests_is_an_area():
    directories = {file.parent.name for file in TESTS.glob("*/test_*.py")}
    assert directories == {area.name for area in AREAS.values() if area.runner == "pytest"}


def test_workflows_run_the_whole_stress_tier():
    def matrix(workflow):
        [job] = yaml.safe_load((ROOT / ".github/workflows" / workflow).read_text())["jobs"].values()
        return job["strategy"]["matrix"]

    commands = matrix("long.yml")["selection"] + [job["command"] for job in matrix("ci.yml")["include"]]
    assert {area.name for area in runner.parse(["--stress"]).areas} <= set(" ".join(commands).split())


@pytest.mark.parametrize("word, preset", [("--release", "package"), ("containers", "package"), ("--stress", "release")])
def test_only_release_tests_need_the_fully_optimized_build(word, preset):
    assert runner.parse([word]).preset == preset


def test_area_takes_the_arguments_of_its_runner():
    selection = runner.parse(["./tests/integration/test_cli.py", "-k", "cluster", "--preset", "dev"])
    assert selection.areas == {AREAS["integration"]: [str(TESTS / "integration/test_cli.py")]}
    assert (selection.arguments, selection.preset) == (["-k", "cluster"], "dev")


@pytest.mark.parametrize(
    "words", ["moon", "--moon", "-k login", "--short deployment", "cluster/test_moon.py", "asan -x", "--preset moon"]
)
def test_selection_that_would_not_run_as_asked_is_a_usage_error(words):
    with pytest.raises(SystemExit, match="2"):
        runner.parse(words.split())
