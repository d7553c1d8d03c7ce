"""The cluster tests with a single node, where other nodes cannot be the cause of an error."""

import datetime

import pytest

from harness.client import config_path, releases_path
from harness.cluster import faults
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import plan, run_with_faults
from harness.cluster.publishing import ADDRESS, publish

pytestmark = pytest.mark.disk

KINDS = [faults.Kill, faults.Restart, faults.Pause, faults.ClockJump, faults.FullDisk]


@pytest.mark.root
def test_single_node_under_load(make_cluster, seed):
    cluster = make_cluster(1, clocks=True, disks="112m", raft_snapshot_entries=500)
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["a node alone"], KINDS))
    assert verdict.faults.keys() == {(kind.__name__, "leader") for kind in KINDS}
    assert verdict.faults.total() == FAULTS["a node alone"]


def test_clock_jumps(make_cluster):
    cluster = make_cluster(1, clocks=True)
    for shift in (0, 3 * faults.DAY, -3 * faults.DAY):
        cluster[1].set_clock(shift)
        publish(cluster, 1, f"shifted by {shift} s")
    back, ahead, right = (
        datetime.datetime.fromisoformat(item["time"]) for item in cluster.client(1).items(releases_path(ADDRESS))
    )
    assert ahead - right >= datetime.timedelta(days=3)
    assert right - back >= datetime.timedelta(days=2)  # and less than three


def test_recognises_a_repeated_request_after_a_clock_jump(make_cluster):
    cluster = make_cluster(1, clocks=True)

    def fetch():
        return cluster.client(1).put(
            config_path(ADDRESS), b"once", headers={"Idempotency-Key": "over-the-jump"}, expect=(200, 201)
        )

    first = fetch().json()
    for shift in (3 * faults.DAY, -3 * faults.DAY, 0):
        cluster[1].set_clock(shift)
        publish(cluster, 1, f"shifted by {shift} s", ADDRESS + "-other")
        again = fetch()
        assert again.headers["X-Config-Repeated"] == "true" and again.json() == first
