"""Nodes that all have the same settings, as in a StatefulSet, and the jobs that run before and after they change."""

import json
import re

import pytest

from harness.certificates import CertificateAuthority, peer_tls_settings
from harness.client import config_path
from harness.cluster.cluster import SECRETS
from harness.cluster.members import memberships, readiness, wait_voters, wipe_and_restart
from harness.cluster.nemesis import verify_history, wait_for_changes
from harness.cluster.publishing import ADDRESS, publish
from harness.cluster.workload import Workload
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until

COMMON_SETTINGS = {"raft_join_as": "voter", "raft_admit_voters": "[1-5]", "raft_admit_observers": "[6-9]"}


@pytest.fixture
def job(tmp_path):
    """job(group, "status", …): `config-center cluster status --as-cluster …` at node 1, without a login."""

    def run(cluster, *arguments, secret=SECRETS["security_jwt_secret"], **kwargs):
        command = Command(tmp_path / "job", cluster[1], CONFIG_CENTER_SECURITY_JWT_SECRET=secret)
        return command("cluster", *arguments, "--as-cluster", **kwargs)

    return run


def format_members(cluster, count):
    return ",".join(f"{number}@{cluster.address(number)}" for number in range(1, count + 1))


def set_members(job, cluster, count, *flags, **kwargs):
    return job(
        cluster, "set-members", "--voters", format_members(cluster, count), "--only", "[1-5]", "--yes", *flags, **kwargs
    )


def start_pods(cluster, numbers, count):
    """Nodes that existed before get their old directories. The running ones keep their old raft.peers."""
    for number in numbers:
        cluster.prepare(number, raft_peers=format_members(cluster, count)).start(wait=False)


def audit_records(cluster, action):
    return [record for record in cluster.client(1).items("/v1/audit", limit=1000) if record["action"] == action]


def test_scales_up_and_down_under_load(make_cluster, job, seed):
    cluster = make_cluster(1, start=False, raft_secret=SECRETS["raft_secret"], **COMMON_SETTINGS)
    cluster.prepare(1, raft_peers=format_members(cluster, 1))
    cluster.start()
    workload = Workload(cluster, seed, writers=2, readers=1, watchers=1, streamers=1).start()

    def scale(before, count):
        job(cluster, "status", "--wait", "1m", "--voters", format_members(cluster, count))
        set_members(job, cluster, count, "--prepare")
        wait_for_changes(workload)
        start_pods(cluster, range(before + 1, count + 1), count)
        for number in range(count + 1, before + 1):
            cluster[number].kill()
            cluster.remove(number)
        wait_for_changes(workload)
        set_members(job, cluster, count, "--finish")
        wait_voters(cluster, count)

    try:
        start_pods(cluster, [2, 3], 3)  # without a job
        wait_voters(cluster, 3)
        scale(3, 5)
        cluster.client(1).post("/v1/cluster/transfer", {"to": 5}, expect=200)
        scale(5, 1)
        scale(1, 3)  # over the kept directories
        assert set_members(job, cluster, 3).stdout == "the members are as listed\n"
    finally:
        workload.stopping.set()
    workload.stop()
    verify_history(cluster, workload)
    assert {record["actor"] for record in audit_records(cluster, "node.add")} == {"system", "cluster:secret"}


def test_keeps_the_majority_and_a_removed_node_stays_out(make_cluster, job):
    cluster = make_cluster(**COMMON_SETTINGS)
    job(cluster, "status", secret="not the secret of this cluster, but as long", expect=1)
    cluster[2].kill()
    cluster.wait_leader(other_than=2)
    wait_until(lambda: cluster.fetch_status(1)["members"][1].get("reachable") is False, "the leader misses node 2")
    degraded = job(cluster, "status", "--wait", "1s", "-o", "json", expect=1)
    assert "node 2 at" in degraded.stderr
    status = json.loads(degraded.stdout)
    assert not status["healthy"] and len(status["members"]) == 3
    assert json.loads(
        job(cluster, "status", "--wait", "1m", "--voters", format_members(cluster, 1), "-o", "json").stdout
    )["healthy"]
    assert "must keep its vote" in set_members(job, cluster, 2, "--wait", "1s", expect=1).stderr
    cluster[2].start()
    set_members(job, cluster, 2)
    cluster[3].kill()
    cluster[3].start(wait=False)
    wait_until(lambda: "removed from the cluster" in readiness(cluster[3]), "it was told")
    assert memberships(cluster, 1) == {1: "voter", 2: "voter"}


def test_an_observer_joins_through_any_voter_and_its_keys_get_no_vote(make_cluster, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    cluster = make_cluster(start=False, **COMMON_SETTINGS)
    for node in cluster:
        node.settings.update(peer_tls_settings(authority, node.number))
    cluster.start()
    leader = cluster.wait_leader()
    follower = next(node for node in cluster if node.number != leader)
    peers = f"{follower.number}@{cluster.address(follower.number)}"
    for number, kind, unit in ((6, "observer", "observer"), (4, "voter", "observer"), (7, "voter", None)):
        cluster.prepare(number, raft_peers=peers, raft_join_as=kind, **peer_tls_settings(authority, number, unit))
    cluster[4].start(wait=False)
    wait_until(lambda: has_reason(follower.log(), "certificate_of_observer_cannot_vote"), "node 4 is refused")
    cluster[7].start(wait=False)
    wait_until(
        lambda: has_reason(follower.log(), "node_not_admitted", setting="raft.admit_voters", node=7),
        "node 7 is refused",
    )
    cluster[6].start()
    assert memberships(cluster, 6) == {1: "voter", 2: "voter", 3: "voter", 6: "observer"}
    publish(cluster, 6, "through the observer")


def test_recovers_once_after_two_of_three_directories_are_lost(make_cluster):
    cluster = make_cluster(**COMMON_SETTINGS)
    before = publish(cluster, 1, "before")
    observer = cluster.prepare(6, raft_peers=format_members(cluster, 3), raft_join_as="observer").start()
    cluster.wait_converged()
    cluster[3].kill()
    cluster.wait_serving([1, 2, 6])
    publish(cluster, 6, "node 3 lacks this")
    wipe_and_restart(cluster, 1, 2)
    cluster[3].start(wait=False)
    reported = wait_until(
        lambda: has_reason(text := readiness(cluster[1]), "observer_has_newer_log", node=6) and text,
        "the cause is named",
    )
    code = re.search(r"\b3:\d+:\d+:[0-9a-f]{8}", reported)[0]
    assert has_reason(reported, "majority_lost_data", node=3, code=code)
    wait_until(lambda: all(code in node.log() for node in cluster), "all nodes log the way out")
    assert code in cluster.client(3).put(config_path(ADDRESS), b"refused").text
    cluster[3].wait_ready()
    assert cluster.client(3).read(ADDRESS).revision == before

    for node in cluster:
        node.kill()
        node.settings["raft_recover"] = code
    for number in (1, 2, 3):
        cluster[number].start(wait=False)
    assert has_reason(observer.expect_start_failure(), "node_replaced_in_cluster")
    observer.wipe()
    cluster.start()
    cluster.wait_caught_up()
    assert memberships(cluster, 1) == {1: "voter", 2: "voter", 3: "voter", 6: "observer"}
    wait_until(
        lambda: [record["target"] for record in audit_records(cluster, "node.recover")] == [code], "it is audited"
    )
    cluster[3].kill()
    after = publish(cluster, 1, "while the recovered node is away")
    cluster[3].start()
    assert cluster.wait_converged() == after > before
    wipe_and_restart(cluster, 3)
    assert cluster.wait_converged() == after


def test_records_a_new_address_although_the_old_one_works(make_cluster):
    cluster = make_cluster()
    leader = cluster.wait_leader()
    node = next(node for node in cluster if node.number != leader)
    old = cluster.address(node.number)
    new = "localhost:" + old.rpartition(":")[2]
    node.restart(raft_address=new, raft_listen=old, raft_peers=cluster.peers().replace(old, new))
    wait_until(
        lambda: new in [member["address"] for member in cluster.fetch_status(leader)["members"]], "the leader has it"
    )
