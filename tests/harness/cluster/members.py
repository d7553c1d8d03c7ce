"""Adds, restarts and inspects the members of a cluster."""

import contextlib

from harness.client import Client
from harness.node import wait_until


def restart(node, **settings):
    node.stop()
    for name, value in settings.items():
        if value is None:
            node.settings.pop(name, None)
        else:
            node.settings[name] = value
    node.start()


def add_observer(cluster, number, **settings):
    node = cluster.prepare(number, raft_join="true", raft_site="far", **settings)
    node.start(wait=False)
    member = {"node": number, "address": cluster.raft_addresses[number], "observer": True}
    cluster.client(1).post("/v1/cluster/members", member, expect=(200, 201))
    node.wait_ready()
    return node


def memberships(cluster, number):
    """None if the node does not answer."""
    status = cluster.fetch_status(number)
    return status and {member["node"]: member["membership"] for member in status["members"]}


def wait_voters(cluster, count):
    expected = dict.fromkeys(range(1, count + 1), "voter")
    wait_until(lambda: all(memberships(cluster, number) == expected for number in expected), f"{count} nodes vote", 60)


def readiness(node):
    with contextlib.suppress(OSError):
        return Client(node, validate=False).get("/readyz").text
    return ""


def wipe_and_restart(cluster, *numbers):
    for number in numbers:
        cluster[number].kill()
        cluster[number].wipe()
    for number in numbers:
        cluster[number].start(wait=False)
