"""The clock of one node is wrong. All nodes use the same time for freeze times and the history, and report that clock."""

import datetime

import pytest

from harness.client import config, log_in, releases
from harness.errors import has_reason
from harness.node import wait_until

KEY = "prod/shop/default/a.yaml"
HOUR = 3600


def utc(hours):
    return datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=hours)


def reported(group, asked):
    """The nodes whose clocks differ by hours, according to one of them."""
    told = group.ask(asked)
    return told and {member["node"] for member in told["members"] if abs(member.get("clock_ahead_ms", 0)) > HOUR * 1000}


def wait_reported(group, asked, wrong):
    wait_until(lambda: wrong in (reported(group, asked) or ()), f"node {asked} reports the clock of node {wrong}", 60)


@pytest.mark.parametrize("size", [2, 3])
def test_freeze_time_holds_through_every_node(make_group, size):
    steady = (
        {"raft_election_timeout": "5s"} if size == 2 else {}
    )  # the node with the wrong clock must not become the leader
    group = make_group(size, clocks=True, **steady)
    admin = log_in(group[1], checked=False)
    admin.publish(KEY, b"v: 1\n")
    freeze = {
        "from": utc(-1).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "until": utc(24).strftime("%Y-%m-%dT%H:%M:%SZ"),
        "reason": "Christmas",
    }
    admin.put("/v1/environments/prod", {"freezes": [freeze]}, expect=(200, 201))
    leader = group.wait_leader()
    for number in group.nodes:
        if size == 2 and number == leader:
            continue  # there is no majority that could correct it
        group[number].set_clock(-2 * HOUR)
        wait_reported(group, number, number)
        refused = group.client(number).put(config(KEY), b"v: 2\n")
        assert refused.status >= 400 and has_reason(refused, "environment_frozen"), f"node {number}: {refused}"
        group[number].set_clock(0)
        # With another wrong clock, this one would be in the majority.
        wait_until(
            lambda: all(reported(group, each) == set() for each in group.nodes),
            f"the clock of node {number} is right again",
            60,
        )
    assert group.client(leader).read(KEY, consistency="strong").body == b"v: 1\n"


def test_wrong_clock_is_corrected_and_reported(make_group):
    group = make_group(clocks=True)
    for count, number in enumerate(group.nodes, 1):
        group[number].set_clock(3 * HOUR)
        for asked in group.nodes:
            wait_reported(group, asked, number)
        wait_until(
            lambda: group[number].metrics()["config_center_clock_ahead_seconds"] > 2 * HOUR, "its metric shows it"
        )
        group.client(number).publish(KEY, f"v: {count}\n")
        newest = group.client(number).items(releases(KEY))[0]
        assert newest["release"] == count
        assert abs(datetime.datetime.fromisoformat(newest["time"]) - utc(0)) < datetime.timedelta(hours=1)
        assert any("clock of this node differs" in record["message"] for record in group[number].records())
        group[number].set_clock(0)
        wait_until(lambda: group[number].metrics()["config_center_clock_ahead_seconds"] == 0, "it is right again")
