"""No change that is accepted causes an election, however long it takes to send or to apply it."""

import base64
import os
import time

import pytest

from harness.client import releases
from harness.cluster.publishing import KEY, publish
from harness.node import SLOWNESS

ELECTION_TIMEOUT = 2 * SLOWNESS  # seconds; a busy machine alone causes no election
LONGEST_SILENCE = 2 * ELECTION_TIMEOUT  # after which each follower has asked for votes
CONTENT_BYTES = 1_000_000


def content():
    """Compression saves only a quarter of it."""
    return base64.b64encode(os.urandom(CONTENT_BYTES * 3 // 4)).decode()


@pytest.fixture
def group(make_group):
    return make_group(
        delayed=True,
        faulty_disks=True,
        raft_election_timeout=f"{ELECTION_TIMEOUT}s",
        raft_heartbeat_interval="100ms",
        server_timeout="10m",
    )


@pytest.mark.parametrize("through", ["the leader", "a follower"])
def test_large_change_over_thin_links_causes_no_election(group, through):
    leader, term = group.wait_leader(), group.term()
    for node in group:
        node.proxy.limit(int(CONTENT_BYTES / (1.5 * LONGEST_SILENCE)))
    began = time.monotonic()
    group.client(leader if through == "the leader" else leader % 3 + 1).publish(KEY, content(), expect=201)
    assert time.monotonic() - began > LONGEST_SILENCE, "the links are too fast for this test"
    group.wait_one()
    assert (group.wait_leader(), group.term()) == (leader, term)


def test_change_that_takes_long_to_apply_causes_no_election(group):
    """The leader needs more than twice as long as its followers, which hear nothing from it meanwhile."""
    leader, term = group.wait_leader(), group.term()
    configs = [{"address": f"{KEY}{number}", "content": content()} for number in range(6)]
    for node in group:  # the change needs more than 2,000 writes
        node.faulty_disk.state_write_takes((7 if node.number == leader else 3) * SLOWNESS)
    began = time.monotonic()
    group.client(leader).post("/v1/configs", {"configs": configs}, expect=200)
    for node in group:  # the history is read from the file of the state
        group.client(node.number).get(releases(configs[0]["address"]), query={"consistency": "strong"}, expect=200)
    assert time.monotonic() - began > 2 * LONGEST_SILENCE, "the disks are too fast for this test"
    for node in group:
        node.faulty_disk.heal()
    publish(group, leader, "afterwards")
    group.wait_one()
    assert (group.wait_leader(), group.term()) == (leader, term)
