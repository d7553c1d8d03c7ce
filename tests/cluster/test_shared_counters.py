"""Counters that the nodes share through Redis: failed logins, requests, revoked tokens."""

import time

import pytest

from harness.client import Client, log_in
from harness.node import wait_until

ADDRESS = "dev/shop/default/a.txt"


@pytest.fixture
def cache(make_redis):
    return make_redis()


@pytest.fixture
def make_counting_cluster(make_cluster, cache):
    def make(**settings):
        return make_cluster(**cache.settings(), **settings)

    return make


def try_password(node, name, password="wrong"):
    """Tries a password as a user who has not just logged in, unlike the administrator of make_cluster: failures within a
    fifth of a second after a login can be forgotten with the earlier ones."""
    return Client(node, validate=False).post("/v1/login", {"username": name, "password": password}).status


def test_wrong_passwords_count_and_lock_on_all_nodes(make_counting_cluster):
    cluster = make_counting_cluster(security_login_failures=30, security_login_lock="24h")
    for number in (1, 2, 3):
        assert {try_password(cluster[number], "lin") for _ in range(9)} == {401}
    for number in (1, 2, 3):
        extra = 0
        while try_password(cluster[number], "lin") != 429:
            extra += 1
            assert 9 + extra < 30, "it would be locked on this node without the others"
            time.sleep(0.05 * extra)  # nodes exchange their counts five times a second, or later on a busy machine
        assert try_password(cluster[number], "another") == 401


def test_correct_password_resets_the_count_on_all_nodes(make_counting_cluster, cache):
    cluster = make_counting_cluster(security_login_failures=4)

    def read_counters():
        counts = [cache.client().get(key) for key in cache.client().scan_iter("config-center:count:failures:*")]
        return [int(count) for count in counts if count]  # one can be forgotten in between

    cluster.client(1).put("/v1/users/lin", {"password": "password of lin"}, expect=201)
    cluster.wait_caught_up()
    for number in (1, 2, 3):
        assert try_password(cluster[number], "lin") == 401
    wait_until(
        lambda: read_counters() == [3, 3, 3],
        "failures of the user there, everywhere, and of the network are counted together, of all nodes",
    )
    log_in(cluster[1], "lin", "password of lin", validate=False)
    wait_until(lambda: read_counters() == [3, 3], "the user's there are forgotten")


def test_passwords_typed_as_names_are_not_stored_in_redis(make_counting_cluster, cache):
    cluster = make_counting_cluster()
    assert try_password(cluster[1], "hunter2") == 401
    wait_until(lambda: list(cache.client().scan_iter("*count:failures:*")), "it is counted together")
    assert not [key for key in cache.client().scan_iter("*") if "hunter2" in key]


def test_unlocks_on_all_nodes(make_counting_cluster):
    cluster = make_counting_cluster(security_login_failures=3, security_login_lock="24h")
    cluster.client(1).put("/v1/users/lin", {"password": "password of lin"}, expect=201)
    cluster.wait_caught_up()
    for _ in range(3):
        assert try_password(cluster[1], "lin") == 401
    for number in (1, 2, 3):
        wait_until(
            lambda: "locked_until" in cluster.client(number).get("/v1/users/lin", expect=200).json(), "each node knows"
        )
        assert try_password(cluster[number], "lin", "password of lin") == 429
    cluster.client(2).post("/v1/users/lin/unlock", expect=200)
    cluster.wait_caught_up()
    for number in (1, 2, 3):
        wait_until(lambda: try_password(cluster[number], "lin", "password of lin") == 200, "each node lets in")


def test_each_node_counts_alone_without_redis(make_counting_cluster, cache):
    cluster = make_counting_cluster(security_login_failures=3, security_login_lock="24h")
    cache.primary.kill()
    assert [try_password(cluster[1], "lin") for _ in range(4)] == [401, 401, 401, 429]
    assert try_password(cluster[2], "lin") == 401


def test_rate_limit_applies_to_the_cluster(make_counting_cluster):
    cluster = make_counting_cluster(limits_requests_per_user=50)
    cluster.client(1).publish(ADDRESS, "1")
    cluster.wait_caught_up()
    clients = [cluster.client(number) for number in (1, 2, 3)]
    started_at, admitted, rejected = time.monotonic(), 0, None
    while rejected is None or time.monotonic() < started_at + 4:
        for client in clients:
            response = client.get(f"/v1/configs/{ADDRESS}")
            assert response.status in (200, 429)
            admitted += response.status == 200
            rejected = response if response.status == 429 else rejected
    assert rejected.error[0] == "exhausted" and int(rejected.headers["Retry-After"]) >= 1
    # Without sharing, each node would allow 50 × 4, and a burst of 2 × 50.
    alone = 50 * (time.monotonic() - started_at) + 100
    assert admitted < 2 * alone, f"{admitted}, of {alone:.0f} on each node"


@pytest.mark.root
def test_node_without_the_leader_learns_of_a_logout(make_cluster, make_redis, testbed):
    cluster = make_cluster(network=testbed, **make_redis(host=testbed.gateway_ip).settings())
    leader = cluster.wait_leader()
    cut = next(number for number in (1, 2, 3) if number != leader)
    cluster.client(leader).publish(ADDRESS, "1")
    session = log_in(cluster[leader], validate=False)
    gone = Client(cluster[cut], session.token, validate=False)
    wait_until(lambda: gone.get(f"/v1/configs/{ADDRESS}").status == 200, "the token is good there")
    testbed.isolate([cut])
    session.post("/v1/logout", expect=204)
    wait_until(lambda: gone.get(f"/v1/configs/{ADDRESS}").status == 401, "the token is refused there")
