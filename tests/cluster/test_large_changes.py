"""No change that is accepted causes an election, however long it takes to send or to apply it."""

import base64
import os
import time

import pytest

from harness.client import releases_path
from harness.cluster.publishing import ADDRESS, publish
from harness.node import TIME_SCALE

ELECTION_TIMEOUT = 2 * TIME_SCALE  # seconds; a busy machine alone causes no election
MAX_SILENCE = 2 * ELECTION_TIMEOUT  # after which each follower has asked for votes
CONTENT_BYTES = 1_000_000


def content():
    """Compression saves only a quarter of it."""
    return base64.b64encode(os.urandom(CONTENT_BYTES * 3 // 4)).decode()


@pytest.fixture
def cluster(make_cluster):
    return make_cluster(
        delayed=True,
        faulty_disks=True,
        raft_election_timeout=f"{ELECTION_TIMEOUT}s",
        raft_heartbeat_interval="100ms",
        server_timeout="10m",
    )


@pytest.mark.parametrize("through", ["the leader", "a follower"])
def test_large_change_over_thin_links_causes_no_election(cluster, through):
    leader, term = cluster.wait_leader(), cluster.term()
    for node in cluster:
        node.proxy.limit(int(CONTENT_BYTES / (1.5 * MAX_SILENCE)))
    started_at = time.monotonic()
    cluster.client(leader if through == "the leader" else leader % 3 + 1).publish(ADDRESS, content(), expect=201)
    assert time.monotonic() - started_at > MAX_SILENCE, "the links are too fast for this test"
    cluster.wait_converged()
    assert (cluster.wait_leader(), cluster.term()) == (leader, term)


def test_change_that_takes_long_to_apply_causes_no_election(cluster):
    """The leader needs more than twice as long as its followers, which hear nothing from it meanwhile."""
    leader, term = cluster.wait_leader(), cluster.term()
    configs = [{"address": f"{ADDRESS}{number}", "content": content()} for number in range(6)]
    for node in cluster:  # the change needs more than 2,000 writes
        node.faulty_disk.set_state_write_delay((7 if node.number == leader else 3) * TIME_SCALE)
    started_at = time.monotonic()
    cluster.client(leader).post("/v1/configs", {"configs": configs}, expect=200)
    for node in cluster:  # the history is read from the file of the state
        cluster.client(node.number).get(
            releases_path(configs[0]["address"]), query={"consistency": "strong"}, expect=200
        )
    assert time.monotonic() - started_at > 2 * MAX_SILENCE, "the disks are too fast for this test"
    for node in cluster:
        node.faulty_disk.heal()
    publish(cluster, leader, "afterwards")
    cluster.wait_converged()
    assert (cluster.wait_leader(), cluster.term()) == (leader, term)
