"""Random schedules of partitioned, lossy and slow networks, with failing nodes."""

import pytest

from harness.cluster import faults
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import plan, run_with_faults

KINDS = [faults.Partition, faults.DropInbound, faults.DropOutbound, faults.PacketLoss, faults.Kill, faults.Pause]


@pytest.mark.root
def test_three_nodes_with_one_partitioned(make_cluster, testbed, seed):
    cluster = make_cluster(network=testbed, raft_snapshot_entries=500)
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["cuts"], KINDS))
    assert verdict.hit_leaders_and_followers(KINDS)
    assert verdict.faults.total() == FAULTS["cuts"]


@pytest.mark.root
def test_three_nodes_in_a_slow_network(make_cluster, testbed, seed):
    cluster = make_cluster(network=testbed, delayed=True, raft_snapshot_entries=500)
    kinds = [faults.Delay, faults.PacketLoss, faults.Partition, faults.Kill]
    verdict = run_with_faults(cluster, seed, plan(seed, cluster, FAULTS["a slow network"], kinds, majority_ratio=0.4))
    assert verdict.faults.total() == FAULTS["a slow network"]
