"""A node whose disk is slow, hangs or fails says so, and steps aside. `script/bench --faults` measures how soon."""

import itertools
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.client import Client, config_path
from harness.cluster.publishing import ADDRESS, publish
from harness.command import Command
from harness.node import TIME_SCALE, wait_until

SLOW_SYNC = 500 * TIME_SCALE  # milliseconds


@pytest.fixture
def three_nodes(make_cluster):
    """three_nodes(seconds of the election timeout) → the group, its leader and its followers, which all have KEY. A busy
    machine alone causes no election, and a client gives up before the server does: no 503 comes from a timeout."""

    def make(election_timeout=2):
        cluster = make_cluster(
            faulty_disks=True,
            raft_election_timeout=f"{election_timeout * TIME_SCALE}s",
            raft_heartbeat_interval="100ms",
            server_timeout="10m",
        )
        publish(cluster, 1, "first")
        cluster.wait_converged()
        leader = cluster.wait_leader()
        return cluster, *sorted(cluster, key=lambda node: node.number != leader)

    return make


def is_stale(cluster, node):
    return "X-Config-Stale" in cluster.client(node.number).read(ADDRESS).headers


def check_cluster(cluster, through, *arguments, **kwargs):
    command = Command(through.directory / "home", through, CONFIG_CENTER_TOKEN=cluster.token)
    return command("cluster", "status", *arguments, **kwargs)


def publish_until(cluster, through, predicate, description):
    return wait_until(lambda: publish(cluster, through.number, description) and predicate(), description)


def wait_healthy(cluster, node):
    wait_until(lambda: node.probe("/readyz?for=writes") == 200 and not is_stale(cluster, node), "the node is back")
    publish(cluster, node.number, "through the node that is back")
    cluster.wait_converged()


def test_leader_whose_disk_hangs_is_replaced_reports_so_and_comes_back(three_nodes):
    cluster, hung, follower, _ = three_nodes()
    hung.faulty_disk.hang()
    publish(cluster, follower.number, "while the disk hangs")
    assert cluster.wait_leader() != hung.number

    wait_until(lambda: hung.probe("/readyz") == 503, "it leaves the load balancer")
    assert hung.probe("/readyz?for=writes") == 503
    assert follower.probe("/readyz?for=writes") == 200
    assert is_stale(cluster, hung)
    rejected = cluster.client(hung.number).put(config_path(ADDRESS), b"through the node that hangs")
    assert rejected.status == 503 and int(rejected.headers["Retry-After"]) > 0, rejected
    assert f"node {hung.number}" in check_cluster(cluster, follower, "--wait", "1s", expect=1).stderr
    assert hung.metrics()['config_center_oldest_work_seconds{kind="write"}'] > 2

    hung.faulty_disk.heal()
    wait_healthy(cluster, hung)
    check_cluster(cluster, follower, "--wait", "1m")


def test_leader_whose_log_thread_hangs_serves_metrics_and_sends_queries_elsewhere(three_nodes):
    cluster, hung, follower, _ = three_nodes()
    admin = cluster.client(hung.number)
    admin.get("/v1/environments", expect=200)  # commits the state, so that the next change is the one that hangs
    hung.faulty_disk.set_state_write_delay(2**31 - 1)
    try:
        publish(cluster, follower.number, "its commit to the state hangs")
        wait_until(lambda: hung.metrics()["config_center_stalled"] and hung.probe("/readyz") == 503, "it says so")
        rejected = admin.get("/v1/environments")
        assert rejected.status == 503 and b"node_left_behind" in rejected.body, rejected
        metrics = hung.metrics()
        assert metrics['config_center_raft_role{role="leader"}'] == 0
        assert 'config_center_deletes_total{environment="dev"}' in metrics
    finally:
        hung.faulty_disk.heal()


def test_slow_leader_hands_over_and_does_not_win_again_while_it_is_slow(three_nodes):
    cluster, slow, *fast = three_nodes()
    slow.faulty_disk.set_sync_delay(SLOW_SYNC)
    publish_until(cluster, fast[0], lambda: cluster.leader() not in (None, slow.number), "another node leads")
    wait_until(lambda: is_stale(cluster, slow), "it marks its reads")

    # The leader hangs until there is another one. Without the rule, the slow node would win every other time.
    for _ in range(3):
        leader, other = fast if cluster.wait_leader() == fast[0].number else reversed(fast)
        leader.pause()
        assert cluster.wait_leader(other_than=leader.number) == other.number
        leader.resume()
        wait_until(lambda: not is_stale(cluster, leader), "the former leader follows")

    slow.faulty_disk.heal()
    wait_healthy(cluster, slow)


def test_leadership_stays_if_all_disks_are_slow(three_nodes):
    cluster, leader, *_ = three_nodes(election_timeout=3)
    term = cluster.term()
    for node in cluster:
        node.faulty_disk.set_sync_delay(SLOW_SYNC)
    for node in itertools.islice(itertools.cycle(cluster), 9):  # three times the writes by which a node is judged
        publish(cluster, node.number, "all are slow")
    assert (cluster.wait_leader(), cluster.term()) == (leader.number, term)
    assert [node.probe("/readyz") for node in cluster] == [200, 200, 200]


def test_leader_that_is_behind_its_followers_marks_its_reads(three_nodes):
    cluster, leader, follower, _ = three_nodes(
        election_timeout=5
    )  # longer than a lease: it still leads when it is read
    before = cluster.client(follower.number).read(ADDRESS).revision
    leader.faulty_disk.hang()
    with ThreadPoolExecutor() as pool:
        try:
            pool.submit(cluster.client(leader.number).put, config_path(ADDRESS), b"second")
            response = cluster.client(follower.number).get(
                config_path(ADDRESS), query={"after": before, "wait": "60s"}, expect=200
            )
            read = cluster.client(leader.number).read(ADDRESS)
        finally:
            leader.faulty_disk.heal()
    assert response.body == b"second"
    assert read.body == b"second" or "X-Config-Stale" in read.headers


def test_follower_whose_syncs_fail_leaves_the_load_balancer_and_comes_back(three_nodes):
    cluster, leader, failed, other = three_nodes()
    failed.faulty_disk.fail()
    publish(cluster, leader.number, "while a disk fails")
    wait_until(lambda: failed.probe("/readyz") == 503, "it leaves the load balancer")
    assert is_stale(cluster, failed)
    assert [leader.probe("/readyz"), other.probe("/readyz")] == [200, 200]
    failed.faulty_disk.heal()
    wait_healthy(cluster, failed)


def test_node_that_is_behind_does_not_judge_changes_by_its_old_data(three_nodes):
    """It lacks a change, an access key and a revision. Its old data would answer 404, 401 and 404."""
    cluster, leader, behind, _ = three_nodes()
    admin = cluster.client(leader.number)
    reviewer = {"username": "reviewer", "password": "password of the reviewer"}
    admin.put("/v1/users/reviewer", {"password": reviewer["password"]}, expect=201)
    admin.post("/v1/users/reviewer/grants", {"role": "publisher"}, expect=200)
    token = admin.post("/v1/login", reviewer, expect=200).json()["token"]
    cluster.wait_converged()

    behind.faulty_disk.hang()
    proposed = {"title": "more", "edits": [{"address": ADDRESS, "content": "reviewed"}]}
    request = admin.post("/v1/changes", proposed, expect=201).json()
    key = admin.post("/v1/keys", {"application": "shop", "environment": "dev", "role": "publisher"}, expect=201).json()
    revision = publish(cluster, leader.number, "to be rolled back", key="dev/shop/default/b")

    def statuses():
        review = Client(behind, token, validate=False).post(
            f"/v1/changes/{request['number']}/reviews",
            {"verdict": "approve"},
            headers={"If-Match": f'"{request["revision"]}"'},
        )
        with_new_key = Client(behind, key["key"], validate=False).put(
            config_path("dev/shop/default/c"), b"with a new key"
        )
        rollback = cluster.client(behind.number).post(f"/v1/revisions/{revision}/rollback")
        return [review.status, with_new_key.status, rollback.status]

    assert statuses() == [503, 503, 503]
    behind.faulty_disk.heal()
    wait_healthy(cluster, behind)
    assert statuses() == [200, 201, 200]
