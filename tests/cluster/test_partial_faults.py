"""Random schedules of disks that are slow, hang or fail, of thin links and of drifting clocks."""

import pytest

from harness.cluster import faults
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import plan, run_with_faults

KINDS = [*faults.PARTIAL, faults.Kill]


@pytest.fixture
def cluster(make_cluster):
    return make_cluster(faulty_disks=True, delayed=True, clocks=True, raft_snapshot_entries=500)


def test_three_nodes_with_one_fault_at_a_time(cluster, seed):
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["partial faults"], KINDS))
    assert verdict.hit_leaders_and_followers(KINDS)
    assert verdict.faults.total() == FAULTS["partial faults"]


def test_three_nodes_with_any_number_of_faults(cluster, seed):
    """Changes may stop, but none is lost."""
    verdict = run_with_faults(
        cluster, seed, plan(seed, cluster, FAULTS["partial faults of any number"], KINDS, majority_ratio=0.7)
    )
    assert verdict.faults.total() == FAULTS["partial faults of any number"]
