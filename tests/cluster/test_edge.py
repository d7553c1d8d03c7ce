"""The edge copy of a group: the leader writes each change once and in order, and every node reports its status."""

import http.client
import threading

import pytest

from harness.edge_copy import EdgeCopy, next_message
from harness.node import wait_until

KEYS = [f"dev/shop/default/{name}.txt" for name in "abc"]


@pytest.fixture
def cache(make_redis):
    return make_redis()


@pytest.fixture
def cluster(make_cluster, cache):
    return make_cluster(**cache.settings())


@pytest.fixture
def copy(cluster, cache):
    copy = EdgeCopy(cache.client())
    wait_until(copy.position, "there is a copy")
    return copy


class Publishers:
    """One per node. Requests that fail because a node is down, or there is no leader, are retried."""

    def __init__(self, cluster):
        self.done = threading.Event()
        self.published = [0] * 4
        self.threads = [threading.Thread(target=self._publish, args=(cluster, number)) for number in (1, 2, 3)]
        for thread in self.threads:
            thread.start()

    def _publish(self, cluster, number):
        client = cluster.client(number, timeout=5)
        while not self.done.is_set():
            try:
                if client.put("/v1/configs/" + KEYS[number - 1], f"{self.published[number]}").status in (200, 201):
                    self.published[number] += 1
            except OSError, http.client.HTTPException:
                self.done.wait(0.05)

    def wait_for(self, extra):
        goal = sum(self.published) + extra
        wait_until(lambda: sum(self.published) >= goal, "publishes go on", 60)

    def stop(self):
        self.done.set()
        for thread in self.threads:
            thread.join()


def test_any_leader_writes_each_change_once_and_in_order(cluster, copy):
    subscription = copy.subscribe()
    publishers = Publishers(cluster)
    try:
        for _ in range(3):
            publishers.wait_for(300)
            leader = cluster.wait_leader()
            cluster[leader].kill()
            cluster.wait_leader(other_than=leader)
            publishers.wait_for(100)
            cluster[leader].start()
        publishers.wait_for(100)
        cluster.client(1).post("/v1/cluster/transfer", {}, expect=200)
        publishers.wait_for(100)
    finally:
        publishers.stop()
    cluster.wait_converged()
    admin = cluster.client(1)
    wait_until(lambda: copy.matches_published(admin), "all is there")
    reported, latest = [], {key: copy.meta(key) for key in KEYS}
    while len(reported) < sum(int(meta["version"]) for meta in latest.values()):
        reported.append(next_message(subscription))
    assert [item["revision"] for item in reported] == sorted({item["revision"] for item in reported})
    for key in KEYS:
        versions = [item["version"] for item in reported if item["key"] == key]
        assert versions == list(range(1, int(latest[key]["version"]) + 1)), "each once"


def test_every_node_reports_the_status(cluster, copy, cache):
    revision = cluster.client(2).publish(KEYS[0], "1")["revision"]

    def fetch_status(number):
        return cluster.client(number).get("/v1/edge", expect=200).json()

    for number in (1, 2, 3):
        wait_until(
            lambda: fetch_status(number)["revision"] >= revision and fetch_status(number)["lag_revisions"] == 0,
            f"node {number} knows",
        )
        wait_until(
            lambda: (
                fetch_status(number)["endpoints"][:1]
                == [{"address": cache.primary.address, "role": "primary", "revision": revision}]
            ),
            f"node {number} knows where it is",
        )
    wait_until(lambda: [fetch_status(number)["writing"] for number in (1, 2, 3)].count(True) == 1, "one writes")
    cache.client().config_set("min-replicas-to-write", 1)
    for number in (1, 2, 3):
        wait_until(
            lambda: "NOREPLICAS" in fetch_status(number).get("error", ""), f"node {number} knows that writes fail"
        )
    cache.primary.kill()
    cluster.client(1).publish(KEYS[0], "2")
    for number in (1, 2, 3):
        wait_until(
            lambda: fetch_status(number).get("error") and fetch_status(number)["lag_revisions"] > 0,
            f"node {number} knows",
        )
        assert cluster[number].probe("/readyz") == 200
