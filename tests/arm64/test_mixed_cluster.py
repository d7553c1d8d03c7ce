"""Nodes of amd64 and of arm64 in one cluster have the same state."""

import contextlib
import os
import random

import pytest

from harness.cluster import faults
from harness.cluster.cluster import Cluster
from harness.cluster.nemesis import Nemesis, plan, verify_history, wait_for_changes
from harness.cluster.network import LoopbackNetwork
from harness.cluster.workload import ATTEMPT_TIMEOUT, Workload
from harness.node import BINARY, wait_until

ARM, AMD = 1, 2  # numbers of nodes; the third is of amd64 too
CHANGES = 150  # under each leader
FETCHES = "fetching a snapshot from the leader"


@pytest.fixture
def make_cluster(portable, tmp_path):
    times = {"raft_election_timeout": "2s", "raft_heartbeat_interval": "200ms", "server_timeout": "60s"}  # for qemu

    def make(**settings):
        cluster = closing.enter_context(
            contextlib.closing(Cluster(tmp_path, network=LoopbackNetwork(), **times, **settings))
        )
        cluster[ARM].program = portable / "bin/config-center"
        cluster.start()
        assert "aarch64" in os.readlink(f"/proc/{cluster[ARM].process.pid}/exe")
        return cluster

    with contextlib.ExitStack() as closing:
        yield make


@contextlib.contextmanager
def mixed_load(cluster, seed, then=()):
    """The faults of `then` follow the block. At the end, all checksums must be equal, and the history linearizable."""
    workload = Workload(cluster, seed, timeout=5 * ATTEMPT_TIMEOUT).start()
    nemesis = Nemesis(cluster, then, workload)
    try:
        yield
        nemesis.run()
        cluster.wait_caught_up()
        wait_for_changes(workload)
    finally:
        workload.stopping.set()
    verify_history(cluster, workload.stop(), nemesis.done)
    # A node that differs from the majority would fetch its state, and so hide the difference.
    assert not [node.number for node in cluster if (node.data / "damaged-state").exists()]


@pytest.fixture
def seed():
    seed = os.environ.get("CC_SEED") or str(random.randrange(1 << 32))
    print(f"CC_SEED={seed}")
    return seed


def lead(cluster, number):
    def leads():
        cluster.client(AMD).post("/v1/cluster/transfer", {"to": number})
        return cluster.leader() == number

    wait_until(leads, f"node {number} leads")


def commit_changes_under(cluster, leader):
    """Begins again if the leader changes, as it can on a busy machine."""

    def has_led():
        lead(cluster, leader)
        before = cluster.client(leader).get("/v1/cluster", expect=200).json()
        wait_until(lambda: cluster.latest_revision() >= before["revision"] + CHANGES, "the cluster commits changes", 60)
        after = cluster.client(leader).get("/v1/cluster", expect=200).json()
        return before["role"] == "leader" and after["term"] == before["term"]

    wait_until(has_led, f"node {leader} leads for {CHANGES} changes", 120)


def test_checksums_are_equal_after_load_and_faults_with_leaders_of_both(make_cluster, seed):
    cluster = make_cluster()
    with mixed_load(cluster, seed, then=plan(seed, cluster, 6, [faults.Kill, faults.Restart, faults.TornTail])):
        for leader in (ARM, AMD):
            commit_changes_under(cluster, leader)
        lead(cluster, ARM)
    assert not [node.number for node in cluster if FETCHES in node.log()], "each node has computed its own state"


def test_each_reads_the_snapshots_and_the_files_of_the_other(make_cluster, seed, portable):
    cluster = make_cluster(raft_snapshot_entries=100)
    with mixed_load(cluster, seed):
        for leader, follower in ((ARM, AMD), (AMD, ARM)):
            commit_changes_under(cluster, leader)
            cluster[follower].kill()
            cluster[follower].wipe()
            cluster[follower].start()
            cluster.wait_caught_up()
            assert FETCHES in cluster[follower].log_since_start()
        for number, program in ((ARM, BINARY), (AMD, portable / "bin/config-center")):
            cluster[number].kill()
            cluster[number].program = program
            cluster[number].start()
