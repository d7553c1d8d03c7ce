"""Nodes that all have the same settings, as in a StatefulSet, and the jobs that run before and after they change."""

import json
import re

import pytest

from harness.authority import Authority, certified
from harness.client import config
from harness.cluster.group import SECRETS
from harness.cluster.members import lose_folders, memberships, readiness, wait_voters
from harness.cluster.nemesis import judge, wait_for_changes
from harness.cluster.publishing import KEY, publish
from harness.cluster.workload import Workload
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until

ALIKE = {"raft_join_as": "voter", "raft_admit_voters": "[1-5]", "raft_admit_observers": "[6-9]"}


@pytest.fixture
def job(tmp_path):
    """job(group, "status", …): `config-center cluster status --as-cluster …` at node 1, without a login."""

    def run(group, *arguments, secret=SECRETS["security_jwt_secret"], **more):
        command = Command(tmp_path / "job", group[1], CONFIG_CENTER_SECURITY_JWT_SECRET=secret)
        return command("cluster", *arguments, "--as-cluster", **more)

    return run


def listed(group, count):
    return ",".join(f"{number}@{group.address(number)}" for number in range(1, count + 1))


def set_members(job, group, count, *flags, **more):
    return job(group, "set-members", "--voters", listed(group, count), "--only", "[1-5]", "--yes", *flags, **more)


def start_pods(group, numbers, count):
    """Nodes that existed before get their old folders. The running ones keep their old raft.peers."""
    for number in numbers:
        group.prepare(number, raft_peers=listed(group, count)).start(wait=False)


def audited(group, action):
    return [each for each in group.client(1).items("/v1/audit", limit=1000) if each["action"] == action]


def test_scales_up_and_down_under_load(make_group, job, seed):
    group = make_group(1, start=False, raft_secret=SECRETS["raft_secret"], **ALIKE)
    group.prepare(1, raft_peers=listed(group, 1))
    group.start()
    workload = Workload(group, seed, writers=2, readers=1, watchers=1, streamers=1).start()

    def scale(before, count):
        job(group, "status", "--wait", "1m", "--voters", listed(group, count))
        set_members(job, group, count, "--prepare")
        wait_for_changes(workload)
        start_pods(group, range(before + 1, count + 1), count)
        for number in range(count + 1, before + 1):
            group[number].kill()
            group.forget(number)
        wait_for_changes(workload)
        set_members(job, group, count, "--finish")
        wait_voters(group, count)

    try:
        start_pods(group, [2, 3], 3)  # without a job
        wait_voters(group, 3)
        scale(3, 5)
        group.client(1).post("/v1/cluster/transfer", {"to": 5}, expect=200)
        scale(5, 1)
        scale(1, 3)  # over the kept folders
        assert set_members(job, group, 3).stdout == "the members are as listed\n"
    finally:
        workload.stopping.set()
    workload.stop()
    judge(group, workload)
    assert {each["actor"] for each in audited(group, "node.add")} == {"system", "cluster:secret"}


def test_keeps_the_majority_and_a_removed_node_stays_out(make_group, job):
    group = make_group(**ALIKE)
    job(group, "status", secret="not the secret of this cluster, but as long", expect=1)
    group[2].kill()
    group.wait_leader(other_than=2)
    wait_until(lambda: group.ask(1)["members"][1].get("reachable") is False, "the leader misses node 2")
    degraded = job(group, "status", "--wait", "1s", "-o", "json", expect=1)
    assert "node 2 at" in degraded.stderr
    status = json.loads(degraded.stdout)
    assert not status["healthy"] and len(status["members"]) == 3
    assert json.loads(job(group, "status", "--wait", "1m", "--voters", listed(group, 1), "-o", "json").stdout)[
        "healthy"
    ]
    assert "must keep its vote" in set_members(job, group, 2, "--wait", "1s", expect=1).stderr
    group[2].start()
    set_members(job, group, 2)
    group[3].kill()
    group[3].start(wait=False)
    wait_until(lambda: "removed from the cluster" in readiness(group[3]), "it was told")
    assert memberships(group, 1) == {1: "voter", 2: "voter"}


def test_an_observer_joins_through_any_voter_and_its_keys_get_no_vote(make_group, tmp_path):
    authority = Authority(tmp_path / "authority")
    group = make_group(start=False, **ALIKE)
    for node in group:
        node.settings.update(certified(authority, node.number))
    group.start()
    leader = group.wait_leader()
    follower = next(node for node in group if node.number != leader)
    peers = f"{follower.number}@{group.address(follower.number)}"
    for number, kind, unit in ((6, "observer", "observer"), (4, "voter", "observer"), (7, "voter", None)):
        group.prepare(number, raft_peers=peers, raft_join_as=kind, **certified(authority, number, unit))
    group[4].start(wait=False)
    wait_until(lambda: has_reason(follower.log(), "certificate_of_observer_cannot_vote"), "node 4 is refused")
    group[7].start(wait=False)
    wait_until(
        lambda: has_reason(follower.log(), "node_not_admitted", setting="raft.admit_voters", node=7),
        "node 7 is refused",
    )
    group[6].start()
    assert memberships(group, 6) == {1: "voter", 2: "voter", 3: "voter", 6: "observer"}
    publish(group, 6, "through the observer")


def test_recovers_once_after_two_of_three_folders_are_lost(make_group):
    group = make_group(**ALIKE)
    before = publish(group, 1, "before")
    observer = group.prepare(6, raft_peers=listed(group, 3), raft_join_as="observer").start()
    group.wait_one()
    group[3].kill()
    group.wait_serving([1, 2, 6])
    publish(group, 6, "node 3 lacks this")
    lose_folders(group, 1, 2)
    group[3].start(wait=False)
    told = wait_until(
        lambda: has_reason(text := readiness(group[1]), "observer_has_newer_log", node=6) and text,
        "the cause is named",
    )
    code = re.search(r"\b3:\d+:\d+:[0-9a-f]{8}", told)[0]
    assert has_reason(told, "majority_lost_data", node=3, code=code)
    wait_until(lambda: all(code in node.log() for node in group), "all nodes log the way out")
    assert code in group.client(3).put(config(KEY), b"refused").text
    group[3].wait_ready()
    assert group.client(3).read(KEY).revision == before

    for node in group:
        node.kill()
        node.settings["raft_recover"] = code
    for number in (1, 2, 3):
        group[number].start(wait=False)
    assert has_reason(observer.refusal(), "node_replaced_in_cluster")
    observer.wipe()
    group.start()
    group.wait_caught_up()
    assert memberships(group, 1) == {1: "voter", 2: "voter", 3: "voter", 6: "observer"}
    wait_until(lambda: [each["target"] for each in audited(group, "node.recover")] == [code], "it is audited")
    group[3].kill()
    after = publish(group, 1, "while the recovered node is away")
    group[3].start()
    assert group.wait_one() == after > before
    lose_folders(group, 3)
    assert group.wait_one() == after


def test_records_a_new_address_although_the_old_one_works(make_group):
    group = make_group()
    leader = group.wait_leader()
    node = next(node for node in group if node.number != leader)
    old = group.address(node.number)
    new = "localhost:" + old.rpartition(":")[2]
    node.restart(raft_address=new, raft_listen=old, raft_peers=group.peers().replace(old, new))
    wait_until(lambda: new in [each["address"] for each in group.ask(leader)["members"]], "the leader has it")
