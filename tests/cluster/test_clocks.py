"""The clock of one node is wrong. All nodes use the same time for freeze times and the history, and report that clock."""

import datetime

import pytest

from harness.client import config_path, log_in, releases_path
from harness.errors import has_reason
from harness.node import wait_until

ADDRESS = "prod/shop/default/a.yaml"
HOUR = 3600


def utc(hours):
    return datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)


def skewed_nodes(cluster, requested):
    """The nodes whose clocks differ by hours, according to one of them."""
    status = cluster.fetch_status(requested)
    return status and {
        member["node"] for member in status["members"] if abs(member.get("clock_ahead_ms", 0)) > HOUR * 1000
    }


def wait_for_skew_report(cluster, requested, invalid):
    wait_until(
        lambda: invalid in (skewed_nodes(cluster, requested) or ()),
        f"node {requested} reports the clock of node {invalid}",
        60,
    )


@pytest.mark.parametrize("size", [2, 3])
def test_freeze_time_holds_through_every_node(make_cluster, size):
    steady = (
        {"raft_election_timeout": "5s"} if size == 2 else {}
    )  # the node with the wrong clock must not become the leader
    cluster = make_cluster(size, clocks=True, **steady)
    admin = log_in(cluster[1], validate=False)
    admin.publish(ADDRESS, b"v: 1\n")
    freeze = {
        "from": utc(-1).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "until": utc(24).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "reason": "Christmas",
    }
    admin.put("/v1/environments/prod", {"freezes": [freeze]}, expect=(200, 201))
    leader = cluster.wait_leader()
    for number in cluster.nodes:
        if size == 2 and number == leader:
            continue  # there is no majority that could correct it
        cluster[number].set_clock(-2 * HOUR)
        wait_for_skew_report(cluster, number, number)
        rejected = cluster.client(number).put(config_path(ADDRESS), b"v: 2\n")
        assert rejected.status >= 400 and has_reason(rejected, "environment_frozen"), f"node {number}: {rejected}"
        cluster[number].set_clock(0)
        # With another wrong clock, this one would be in the majority.
        wait_until(
            lambda: all(skewed_nodes(cluster, node) == set() for node in cluster.nodes),
            f"the clock of node {number} is right again",
            60,
        )
    assert cluster.client(leader).read(ADDRESS, consistency="strong").body == b"v: 1\n"


def test_wrong_clock_is_corrected_and_reported(make_cluster):
    cluster = make_cluster(clocks=True)
    for count, number in enumerate(cluster.nodes, 1):
        cluster[number].set_clock(3 * HOUR)
        for requested in cluster.nodes:
            wait_for_skew_report(cluster, requested, number)
        wait_until(
            lambda: cluster[number].metrics()["config_center_clock_ahead_seconds"] > 2 * HOUR, "its metric shows it"
        )
        cluster.client(number).publish(ADDRESS, f"v: {count}\n")
        latest = cluster.client(number).items(releases_path(ADDRESS))[0]
        assert latest["release"] == count
        assert abs(datetime.datetime.fromisoformat(latest["time"]) - utc(0)) < datetime.timedelta(hours=1)
        assert any("clock of this node differs" in record["message"] for record in cluster[number].records())
        cluster[number].set_clock(0)
        wait_until(lambda: cluster[number].metrics()["config_center_clock_ahead_seconds"] == 0, "it is right again")
