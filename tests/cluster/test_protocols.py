"""Clients of Consul, Apollo, Spring Cloud Config and Nacos that use one node after the other while nodes fail: none
gets an old value after a new one, and each gets the last change."""

import http.client
import random
import threading
import time
import urllib.parse

import pytest

from harness.client import Client
from harness.cluster.followers import APP, Apollo, Consul, Nacos, Spring
from harness.node import TIMEOUT_FACTOR, wait_until

CHANGES = 60


@pytest.mark.parametrize("protocol", [Consul, Apollo, Spring, Nacos])
def test_clients_never_see_an_old_value_after_a_new_one(make_cluster, seed, protocol):
    cluster, rng = make_cluster(security_anonymous_read="true", protocols_nacos="true"), random.Random(seed)
    admin = Client(cluster[1], cluster.token, validate=False)
    admin.publish(APP, b"n=0\n")
    cluster.wait_converged()  # it is in the state of each node, so even a stale response has the config
    seen, invalid, stopping = [0], [], threading.Event()

    def fetch(path, form=None, headers=None, **query):
        """At any node that answers."""
        until = time.monotonic() + 60 * TIMEOUT_FACTOR
        while True:
            try:
                client = Client(rng.choice(list(cluster)), validate=False)
                response = client.send(
                    "POST" if form else "GET", path + "?" + urllib.parse.urlencode(query), form, headers=headers
                )
                if response.status < 500:
                    return response
            except OSError, http.client.HTTPException:
                pass
            assert time.monotonic() < until, "no node answers"
            time.sleep(0.01)

    def follow():
        client = protocol()
        while not stopping.is_set():
            for is_latest, number in client.read(fetch):
                if number < seen[-1] and is_latest:
                    invalid.append((number, seen[-1]))
                seen.append(max(number, seen[-1]))

    reader = threading.Thread(target=follow, daemon=True)
    reader.start()
    for number in range(1, CHANGES + 1):
        victim = rng.choice(list(cluster)) if number % 10 == 0 else None
        if victim:
            victim.kill()

        def publish():
            for node in cluster:
                try:
                    if Client(node, cluster.token, validate=False).put(
                        "/v1/configs/" + APP, f"n={number}\n".encode()
                    ).status in (200, 201):
                        return True
                except OSError:
                    pass

        wait_until(publish, f"change {number} is taken", 60)
        if victim:
            victim.start()
    wait_until(lambda: seen[-1] == CHANGES, "the last change is heard of", 60)
    stopping.set()
    reader.join(60 * TIMEOUT_FACTOR)
    assert not invalid, invalid
