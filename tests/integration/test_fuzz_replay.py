"""tests/fuzz/replay.cc stores the input that crashed a target, for each signal, and one that exceeded a CostLimit."""

import pathlib
import subprocess

import pytest

from harness.node import BINARY, SANITIZER

pytestmark = pytest.mark.ci

PROGRAM = pathlib.Path(BINARY).parent / "tests/fuzz/dies_replay"
FAILED = PROGRAM.with_name(PROGRAM.name + ".failed")
METHODS = ["abort", "segv", "bus", "ill", "fpe", "stack", "spin", "grow"]
if SANITIZER == "address":
    METHODS.append("leap")
if SANITIZER == "thread":
    METHODS.remove("ill")  # it handles SIGILL before the program does


@pytest.mark.parametrize("method", METHODS)
def test_stores_the_failing_input_beside_the_program(tmp_path, method):
    seed = tmp_path / "seed"
    seed.write_text(method)
    finished = subprocess.run([PROGRAM, seed, "0"], cwd=tmp_path, capture_output=True, text=True)
    assert finished.returncode != 0
    assert FAILED.read_text() == method, finished.stderr
    assert f"the input is in {FAILED}" in finished.stderr
    assert list(tmp_path.iterdir()) == [seed], "nothing is left where it was run"


def test_waiting_does_not_count_as_processor_time(tmp_path):
    (tmp_path / "seed").write_text("sleep")
    subprocess.run([PROGRAM, tmp_path, "0"], check=True, capture_output=True)


def test_stores_nothing_if_the_target_succeeds(tmp_path):
    (tmp_path / "seed").write_text("lives")
    FAILED.write_text("of an earlier run")
    subprocess.run([PROGRAM, tmp_path, "10"], check=True, capture_output=True)
    assert not FAILED.exists()
