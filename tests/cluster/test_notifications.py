"""Notifications of a group: the leader sends them in order, and none are lost when the leader changes."""

import contextlib

import pytest

from harness.node import wait_until
from harness.receivers import WebhookReceiver

KEYS = [f"dev/shop/default/{name}.txt" for name in "abc"]


@pytest.fixture
def hook():
    with contextlib.closing(WebhookReceiver()) as hook:
        yield hook


def notified_releases(hook, key):
    """In the order of their first arrival, because a new leader can repeat messages that were not recorded."""
    reported = [posted.json()["data"] for posted in list(hook.received)]
    return list(dict.fromkeys(item["version"] for item in reported if item["target"] == key))


def test_any_leader_sends_each_change_in_order(make_cluster, hook):
    cluster = make_cluster(notifications_receivers="any")
    cluster.client(1).put("/v1/applications/shop", {}, expect=201)
    cluster.client(1).put(
        "/v1/notifications/subscriptions/shop", {"application": "shop", "address": hook.at("/")}, expect=201
    )
    published = 0

    def publish(count):
        nonlocal published
        client = cluster.client(next(node.number for node in cluster if node.running))
        for _ in range(count):
            published += 1
            for key in KEYS:
                wait_until(
                    lambda: client.put("/v1/configs/" + key, f"{published}").status in (200, 201), "it is published", 60
                )

    publish(10)
    for _ in range(2):
        leader = cluster.wait_leader()
        hook.status = 503  # the next leader has to repeat these messages
        publish(5)
        cluster[leader].kill()
        hook.status = 200
        cluster.wait_leader(other_than=leader)
        publish(5)
        cluster[leader].start()
    for key in KEYS:
        wait_until(lambda: len(notified_releases(hook, key)) == published, f"all changes of {key} are sent", 120)
        assert notified_releases(hook, key) == list(range(1, published + 1))
    ids = {posted.headers["webhook-id"] for posted in hook.received}
    assert len(ids) == published * len(KEYS), "repeated messages have the same id"
    cluster.stop()
    cluster.start()
    publish(1)
    wait_until(
        lambda: notified_releases(hook, KEYS[2])[-1] == published, "it goes on after all nodes were restarted", 60
    )
    cluster.wait_converged()
