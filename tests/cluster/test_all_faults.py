"""Random schedules of everything that can happen to a group of five, in which two may be hit at once; some hit more."""

import pytest

from harness.cluster import faults
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import plan, run_with_faults


@pytest.mark.root
def test_five_nodes(make_cluster, testbed, seed):
    cluster = make_cluster(
        5, network=testbed, delayed=True, clocks=True, disks="112m", faulty_disks=True, raft_snapshot_entries=500
    )
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["everything"], majority_ratio=0.1))
    assert {kind for kind, _ in verdict.faults} == {kind.__name__ for kind in faults.ALL}
    assert verdict.faults.total() == FAULTS["everything"]
