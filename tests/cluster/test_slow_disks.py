"""A node whose disk is slow, hangs or fails says so, and steps aside. `script/bench --faults` measures how soon."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.client import Client, config
from harness.cluster.publishing import KEY, publish
from harness.command import Command
from harness.node import SLOWNESS, wait_until

SLOW_SYNC = 500 * SLOWNESS  # milliseconds


@pytest.fixture
def three_nodes(make_group):
    """three_nodes(seconds of the election timeout) → the group, its leader and its followers, which all have KEY. A busy
    machine alone causes no election, and a client gives up before the server does: no 503 comes from a timeout."""

    def make(election_timeout=2):
        group = make_group(
            faulty_disks=True,
            raft_election_timeout=f"{election_timeout * SLOWNESS}s",
            raft_heartbeat_interval="100ms",
            server_timeout="10m",
        )
        publish(group, 1, "first")
        group.wait_one()
        leader = group.wait_leader()
        return group, *sorted(group, key=lambda node: node.number != leader)

    return make


def is_marked(group, node):
    return "X-Config-Stale" in group.client(node.number).read(KEY).headers


def check_cluster(group, through, *arguments, **more):
    command = Command(through.folder / "home", through, CONFIG_CENTER_TOKEN=group.token)
    return command("cluster", "status", *arguments, **more)


def publish_until(group, through, true, what):
    return wait_until(lambda: publish(group, through.number, what) and true(), what)


def wait_healthy(group, node):
    wait_until(lambda: node.probe("/readyz?for=writes") == 200 and not is_marked(group, node), "the node is back")
    publish(group, node.number, "through the node that is back")
    group.wait_one()


def test_leader_whose_disk_hangs_is_replaced_says_so_and_comes_back(three_nodes):
    group, hung, follower, _ = three_nodes()
    hung.faulty_disk.hang()
    publish(group, follower.number, "while the disk hangs")
    assert group.wait_leader() != hung.number

    wait_until(lambda: hung.probe("/readyz") == 503, "it leaves the load balancer")
    assert hung.probe("/readyz?for=writes") == 503
    assert follower.probe("/readyz?for=writes") == 200
    assert is_marked(group, hung)
    refused = group.client(hung.number).put(config(KEY), b"through the node that hangs")
    assert refused.status == 503 and int(refused.headers["Retry-After"]) > 0, refused
    assert f"node {hung.number}" in check_cluster(group, follower, "--wait", "1s", expect=1).stderr
    assert hung.metrics()['config_center_oldest_work_seconds{kind="write"}'] > 2

    hung.faulty_disk.heal()
    wait_healthy(group, hung)
    check_cluster(group, follower, "--wait", "1m")


def test_leader_whose_log_thread_hangs_serves_metrics_and_sends_queries_elsewhere(three_nodes):
    group, hung, follower, _ = three_nodes()
    admin = group.client(hung.number)
    admin.get("/v1/environments", expect=200)  # commits the state, so that the next change is the one that hangs
    hung.faulty_disk.state_write_takes(2**31 - 1)
    try:
        publish(group, follower.number, "its commit to the state hangs")
        wait_until(lambda: hung.metrics()["config_center_stalled"] and hung.probe("/readyz") == 503, "it says so")
        refused = admin.get("/v1/environments")
        assert refused.status == 503 and b"node_left_behind" in refused.body, refused
        metrics = hung.metrics()
        assert metrics['config_center_raft_role{role="leader"}'] == 0
        assert 'config_center_deletes_total{environment="dev"}' in metrics
    finally:
        hung.faulty_disk.heal()


def test_slow_leader_hands_over_and_does_not_win_again_while_it_is_slow(three_nodes):
    group, slow, *fast = three_nodes()
    slow.faulty_disk.sync_takes(SLOW_SYNC)
    publish_until(group, fast[0], lambda: group.leader() not in (None, slow.number), "another node leads")
    wait_until(lambda: is_marked(group, slow), "it marks its reads")

    # The leader hangs until there is another one. Without the rule, the slow node would win every other time.
    for _ in range(3):
        leader, other = fast if group.wait_leader() == fast[0].number else reversed(fast)
        leader.pause()
        assert group.wait_leader(other_than=leader.number) == other.number
        leader.resume()
        wait_until(lambda: not is_marked(group, leader), "the former leader follows")

    slow.faulty_disk.heal()
    wait_healthy(group, slow)


def test_leadership_stays_if_all_disks_are_slow(three_nodes):
    group, leader, *_ = three_nodes(election_timeout=3)
    term = group.term()
    for node in group:
        node.faulty_disk.sync_takes(SLOW_SYNC)
    for node in itertools.islice(itertools.cycle(group), 9):  # three times the writes by which a node is judged
        publish(group, node.number, "all are slow")
    assert (group.wait_leader(), group.term()) == (leader.number, term)
    assert [node.probe("/readyz") for node in group] == [200, 200, 200]


def test_leader_that_is_behind_its_followers_marks_its_reads(three_nodes):
    group, leader, follower, _ = three_nodes(election_timeout=5)  # longer than a lease: it still leads when it is read
    before = group.client(follower.number).read(KEY).revision
    leader.faulty_disk.hang()
    with ThreadPoolExecutor() as pool:
        try:
            pool.submit(group.client(leader.number).put, config(KEY), b"second")
            told = group.client(follower.number).get(config(KEY), query={"after": before, "wait": "60s"}, expect=200)
            read = group.client(leader.number).read(KEY)
        finally:
            leader.faulty_disk.heal()
    assert told.body == b"second"
    assert read.body == b"second" or "X-Config-Stale" in read.headers


def test_follower_whose_syncs_fail_leaves_the_load_balancer_and_comes_back(three_nodes):
    group, leader, failed, other = three_nodes()
    failed.faulty_disk.fail()
    publish(group, leader.number, "while a disk fails")
    wait_until(lambda: failed.probe("/readyz") == 503, "it leaves the load balancer")
    assert is_marked(group, failed)
    assert [leader.probe("/readyz"), other.probe("/readyz")] == [200, 200]
    failed.faulty_disk.heal()
    wait_healthy(group, failed)


def test_node_that_is_behind_does_not_judge_changes_by_its_old_data(three_nodes):
    """It lacks a change request, an access key and a revision. Its old data would answer 404, 401 and 404."""
    group, leader, behind, _ = three_nodes()
    admin = group.client(leader.number)
    reviewer = {"username": "reviewer", "password": "password of the reviewer"}
    admin.put("/v1/users/reviewer", {"password": reviewer["password"]}, expect=201)
    admin.post("/v1/users/reviewer/grants", {"role": "publisher"}, expect=200)
    token = admin.post("/v1/login", reviewer, expect=200).json()["token"]
    group.wait_one()

    behind.faulty_disk.hang()
    proposed = {"title": "more", "configs": [{"address": KEY, "content": "reviewed"}]}
    request = admin.post("/v1/change-requests", proposed, expect=201).json()
    key = admin.post("/v1/keys", {"application": "shop", "environment": "dev", "role": "publisher"}, expect=201).json()
    revision = publish(group, leader.number, "to be rolled back", key="dev/shop/default/b")

    def statuses():
        review = Client(behind, token, checked=False).post(
            f"/v1/change-requests/{request['number']}/reviews",
            {"verdict": "approve"},
            headers={"If-Match": f'"{request["revision"]}"'},
        )
        with_new_key = Client(behind, key["key"], checked=False).put(config("dev/shop/default/c"), b"with a new key")
        rollback = group.client(behind.number).post(f"/v1/revisions/{revision}/rollback")
        return [review.status, with_new_key.status, rollback.status]

    assert statuses() == [503, 503, 503]
    behind.faulty_disk.heal()
    wait_healthy(group, behind)
    assert statuses() == [200, 201, 200]
