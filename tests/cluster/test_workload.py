"""Tests of the clients and the checker with a fake cluster: they accept correct behaviour and detect errors."""

import contextlib

import pytest

from harness.cluster.checker import check
from harness.cluster.fake import FakeCluster
from harness.cluster.history import load
from harness.cluster.nemesis import verify_history, wait_for_changes
from harness.cluster.workload import Streamer, Workload
from harness.node import wait_until


@pytest.fixture
def run_workload(tmp_path, seed):
    """run_workload(fault) → a fake cluster with this error after sufficient use by clients."""
    with contextlib.ExitStack() as fakes:

        def run_workload(fault=None):
            fake = fakes.enter_context(FakeCluster(seed, fault))
            fake.directory = tmp_path
            workload = Workload(fake, seed, keys=3, readers=3).start()
            wait_for_changes(workload)
            wait_until(
                lambda: workload.acknowledged() > 200 and (fault is None or fake.injected >= 5),
                "clients change something, and the fault is there",
            )
            return fake, workload.stop()

        yield run_workload


def test_accepts_a_correct_server(run_workload):
    verdict = verify_history(*run_workload())
    assert {(kind, "ok") for kind in ("publish", "delete", "read", "read_at", "watch")} <= set(verdict.operations)
    assert verdict.operations["publish", "failed"] > 0


def test_accepts_lost_responses(run_workload):
    verify_history(*run_workload("hangs up"))


@pytest.mark.parametrize(
    ("fault", "words"),
    [
        ("loses", "acknowledged and lost"),
        ("forgets", "took effect 2 times"),
        ("stale", "no order explains: read"),
        ("ignores", "no order explains"),  # the first operation that cannot be placed may be one that follows the write
        ("skips", "not told of"),
        ("repeats", "is two things"),
    ],
)
def test_detects_faults(run_workload, tmp_path, fault, words):
    with pytest.raises(AssertionError, match="problems"):
        verify_history(*run_workload(fault))
    assert words in (tmp_path / "problems").read_text()
    assert any(words in problem for problem in check(*load(tmp_path / "history")))


def test_detects_a_node_that_does_not_answer_at_the_end(run_workload):
    with pytest.raises(AssertionError, match="does not answer"):
        verify_history(*run_workload("refuses"))


def test_detects_a_node_without_the_latest_changes_at_the_end(run_workload):
    fake, workload = run_workload()
    fake.wait_converged = lambda: fake.revision + 1
    with pytest.raises(AssertionError, match="is there"):
        verify_history(fake, workload)


def test_detects_changes_missing_from_streams(run_workload):
    fake, workload = run_workload()
    streamers = [client for client in workload.clients if isinstance(client, Streamer)]
    assert all(client._all for client in streamers)
    streamers[0]._all, streamers[0]._after = [], fake.revision
    with pytest.raises(AssertionError, match="not told of"):
        verify_history(fake, workload)
