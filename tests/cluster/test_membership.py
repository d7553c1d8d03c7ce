"""Adds and removes nodes while the cluster is used, with the commands that operators use."""

import time
from contextlib import closing
from http.client import HTTPConnection

import pytest

from harness.client import Client, config_path
from harness.cluster.cluster import ELECTION_TIMEOUT
from harness.cluster.members import memberships
from harness.cluster.nemesis import run_with_faults, verify_history, wait_for_changes
from harness.cluster.publishing import ADDRESS, publish
from harness.cluster.workload import Workload
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until


@pytest.fixture
def cluster_cli(tmp_path):
    """cluster_cli(group, number, "add", …): `config-center cluster add …` against that node."""

    def run(cluster, number, *arguments, **kwargs):
        command = Command(tmp_path / "home", cluster[number], CONFIG_CENTER_TOKEN=cluster.token)
        return command("cluster", *arguments, **kwargs)

    return run


def add(raft_cluster, cluster, number, *flags, by=1):
    """Prepares and starts a node that joins, and adds it; it has caught up then."""
    node = raft_cluster.prepare(number, raft_join="true")
    node.start(wait=False)
    cluster(raft_cluster, by, "add", f"{number}@{raft_cluster.raft_addresses[number]}", *flags)
    node.wait_ready()
    return node


def settle(cluster, expected):
    for number in cluster.nodes:
        wait_until(lambda: memberships(cluster, number) == expected, f"node {number} knows who is in the group")


def test_adds_and_removes_nodes_under_load(make_cluster, cluster_cli, seed):
    cluster = make_cluster(raft_snapshot_entries=200)
    workload = Workload(cluster, seed).start()
    try:
        add(cluster, cluster_cli, 4)
        settle(cluster, {1: "voter", 2: "voter", 3: "voter", 4: "voter"})
        wait_for_changes(workload)
        add(cluster, cluster_cli, 5, "--observer", by=2)
        settle(cluster, {1: "voter", 2: "voter", 3: "voter", 4: "voter", 5: "observer"})
        wait_for_changes(workload)
        cluster_cli(cluster, 5, "demote", 2)
        cluster_cli(cluster, 5, "promote", 5)
        settle(cluster, {1: "voter", 2: "observer", 3: "voter", 4: "voter", 5: "voter"})
        wait_for_changes(workload)
        for to in (5, 3, 4):
            cluster_cli(cluster, 2, "transfer", to)
            assert cluster.wait_leader() == to
            wait_for_changes(workload)
        leader = cluster.wait_leader()
        cluster_cli(cluster, 2, "remove", leader, "--yes")
        cluster.nodes[leader].kill()
        cluster.remove(leader)
        wait_for_changes(workload)
        settle(
            cluster, {number: "observer" if number == 2 else "voter" for number in (1, 2, 3, 4, 5) if number != leader}
        )
    finally:
        workload.stopping.set()
    workload.stop()
    verify_history(cluster, workload)


def test_change_can_be_retried_at_a_node_that_learns_late_that_it_is_an_observer(make_cluster, cluster_cli):
    cluster = make_cluster()
    leader = cluster.wait_leader()
    late = next(node for node in cluster if node.number != leader)
    publish(cluster, late.number, "as a voter")
    late.pause()
    cluster_cli(cluster, leader, "demote", late.number)
    time.sleep(4 * ELECTION_TIMEOUT / 1000)  # for three of them, the leader still accepts its commands
    with closing(HTTPConnection(late.host, late.port, timeout=60)) as connection:
        connection.request("PUT", config_path(ADDRESS), b"unaware", {"Authorization": f"Bearer {cluster.token}"})
        late.resume()
        response = connection.getresponse()
        assert response.status in (200, 201, 503), response.read()
    wait_until(
        lambda: cluster.client(late.number).put(config_path(ADDRESS), b"aware").status in (200, 201),
        "it forwards changes",
    )


def test_observer_does_not_vote(make_cluster, cluster_cli):
    """Two of three nodes run, but only one of two voters."""
    cluster = make_cluster(2)
    add(cluster, cluster_cli, 3, "--observer")
    revision = publish(cluster, 3, "through the observer")
    for number in (1, 3):
        cluster[number].restart(server_timeout="3s")  # too short for the changes before, on a busy machine
    for number in cluster.nodes:
        wait_until(lambda: cluster.client(number).get(config_path(ADDRESS)).status == 200, "it is everywhere")
        assert cluster.client(number).read(ADDRESS).revision == revision
    cluster[2].kill()
    for number in (1, 3):
        rejected = cluster.client(number).put(config_path(ADDRESS), b"by one of two")
        assert rejected.status in (503, 504), rejected
        assert cluster.client(number).read(ADDRESS).revision == revision
    cluster.start()
    cluster.wait_converged()


def test_observer_is_not_needed_for_a_majority(make_cluster, cluster_cli):
    """Two of four are there, but two of three voters."""
    cluster = make_cluster()
    add(cluster, cluster_cli, 4, "--observer")
    leader = cluster.wait_leader()
    cluster[4].kill()
    cluster[leader].kill()
    left = next(number for number in cluster.nodes if cluster[number].running)
    wait_until(
        lambda: cluster.client(left).put(config_path(ADDRESS), b"by two of three").status in (200, 201),
        "changes go on",
        60,
    )
    cluster.start()
    cluster.wait_converged()


def test_observer_that_never_started_is_not_reported_as_caught_up(make_cluster, cluster_cli):
    cluster = make_cluster(raft_election_timeout="5s")  # so that the leader stays
    leader = cluster.wait_leader()
    follower = next(number for number in cluster.nodes if number != leader)
    added = cluster_cli(
        cluster, follower, "add", f"4@{cluster.network.host(1)}:1", "--observer", "--wait", "1s", expect=1
    )
    assert "added node 4" in added.stdout and "has caught up\n" not in added.stdout
    assert "is it running?" in added.stderr
    again = cluster_cli(
        cluster, leader, "add", f"4@{cluster.network.host(1)}:1", "--observer", "--wait", "1s", expect=1
    )
    assert "is already in the cluster" in again.stdout and "is it running?" in again.stderr
    assert "is now joining" in cluster_cli(cluster, follower, "promote", 4).stdout


def test_rejects_invalid_changes(make_cluster, cluster_cli):
    cluster = make_cluster()
    for arguments in (
        ["add", f"2@{cluster.network.host(1)}:1"],
        ["promote", "9"],
        ["demote", "9"],
        ["transfer", "9"],
    ):
        cluster_cli(cluster, 2, *arguments, expect=1)
    assert memberships(cluster, 1) == {1: "voter", 2: "voter", 3: "voter"}
    publish(cluster, 1, "goes on")


def test_last_voter_cannot_be_removed(make_cluster, cluster_cli):
    cluster = make_cluster(2)
    cluster_cli(cluster, 1, "remove", 2, "--yes")
    assert "is not in the cluster" in cluster_cli(cluster, 1, "remove", 2, "--yes").stdout
    cluster.nodes[2].kill()
    cluster.remove(2)
    publish(cluster, 1, "alone")
    cluster_cli(cluster, 1, "remove", 1, "--yes", expect=1)
    cluster_cli(cluster, 1, "demote", 1, expect=1)
    publish(cluster, 1, "still there")


def test_removed_node_does_not_return(make_cluster, cluster_cli):
    cluster = make_cluster(raft_election_timeout="5s")  # so that a new term has a cause
    leader = cluster.wait_leader()
    gone = next(number for number in cluster.nodes if number != leader)
    left = [number for number in cluster.nodes if number != gone]
    cluster_cli(cluster, leader, "remove", gone, "--yes")
    node = cluster.nodes[gone]
    node.kill()
    node.settings["raft_election_timeout"] = f"{ELECTION_TIMEOUT}ms"  # so that it often starts an election
    node.start(wait=False)  # it does not become ready
    wait_until(lambda: any(record["message"] == "role changed" for record in node.records(True)), "it runs")
    before = [cluster.fetch_status(number) for number in left]
    end = time.monotonic() + 10 * ELECTION_TIMEOUT / 1000
    while time.monotonic() < end:
        publish(cluster, leader, "meanwhile")
    for number, earlier in zip(left, before):
        status = cluster.fetch_status(number)
        assert (status["term"], status["leader_id"]) == (earlier["term"], leader), "it disturbs those that are left"
        assert memberships(cluster, number) == {number: "voter" for number in left}
    node.kill()
    node.wipe()
    cluster.remove(gone)
    cluster.wait_converged()


def test_removed_node_is_not_ready_and_reports_why(make_cluster, cluster_cli):
    cluster = make_cluster()
    leader = cluster.wait_leader()
    gone = next(number for number in cluster.nodes if number != leader)
    publish(cluster, leader, "before")
    cluster_cli(cluster, leader, "remove", gone, "--yes")
    removed = Client(cluster[gone])
    response = wait_until(
        lambda: "removed from the cluster" in (reported := removed.get("/readyz")).text and reported, "it was told"
    )
    assert response.status == 503
    assert Client(cluster[leader]).get("/readyz").status == 200
    cluster.nodes[gone].kill()
    cluster.remove(gone)


def test_recovers_after_the_permanent_loss_of_the_majority(make_cluster, cluster_cli, tmp_path, seed):
    cluster = make_cluster()
    workload = Workload(cluster, seed).start()
    wait_for_changes(workload)
    workload.stopping.set()
    workload.stop()
    before = cluster.wait_converged()
    for number in (2, 3):
        cluster[number].kill()
        cluster[number].wipe()
    left = cluster[1]
    left.kill()
    recover = ("cluster", "recover", "--data-dir", left.data, "--address", cluster.raft_addresses[1])
    command = Command(tmp_path / "home")
    assert has_reason(
        command(*recover, "--node-id", 2, "--dry-run", expect=1).stderr, "raft_directory_of_other_node", owner=1
    )
    polled = command.json(*recover, "--node-id", 1, "--dry-run")
    recovered = command.json(*recover, "--node-id", 1, "--yes")
    assert polled["last_term"] >= 1 and {name: polled[name] for name in ("last", "last_term")} == {
        name: recovered[name] for name in ("last", "last_term")
    }
    del left.settings["raft_peers"]
    left.start()
    assert cluster.fetch_status(1)["revision"] >= before
    assert publish(cluster, 1, "alone") > before
    for number in (2, 3):
        node = cluster[number]
        del node.settings["raft_peers"]
        node.settings["raft_join"] = "true"
        node.start(wait=False)
        cluster_cli(cluster, 1, "add", f"{number}@{cluster.raft_addresses[number]}")
        node.wait_ready()
    settle(cluster, {1: "voter", 2: "voter", 3: "voter"})
    run_with_faults(cluster, seed, [], prefix="dev/afterwards/default/")
