"""Random schedules of nodes that fail, hang, or have a wrong clock, a full disk, a corrupt log or no data."""

import pytest

from harness.cluster import faults
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import plan, run_with_faults

pytestmark = pytest.mark.long

KINDS = [
    faults.Kill,
    faults.Restart,
    faults.Pause,
    faults.ClockJump,
    faults.FullDisk,
    faults.Wipe,
    faults.CorruptTail,
    faults.TornTail,
]


@pytest.mark.root
def test_three_nodes_with_one_fault_at_a_time(make_cluster, seed):
    cluster = make_cluster(clocks=True, disks="320m", raft_snapshot_entries=500)
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["crashes"], KINDS))
    assert verdict.hit_leaders_and_followers(KINDS)
    assert verdict.faults.total() == FAULTS["crashes"]


@pytest.mark.root
def test_three_nodes_with_any_number_of_faults(make_cluster, seed):
    """Changes may stop, but none is lost."""
    cluster = make_cluster(clocks=True, disks="320m", raft_snapshot_entries=500)
    verdict = run_with_faults(
        cluster, seed, plan(seed, cluster, FAULTS["crashes of any number"], KINDS, majority_ratio=0.7)
    )
    assert verdict.faults.total() == FAULTS["crashes of any number"]
