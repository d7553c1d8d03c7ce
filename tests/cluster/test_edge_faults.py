"""Faults of Redis affect no client of the cluster. After faults of Redis or the nodes, the copy contains exactly the
published configs; if Redis was not affected, each change has one message, in order."""

import signal

import pytest

from harness.cluster.under_load import OUTAGE_SECONDS


@pytest.mark.parametrize("mode", ["kill", "pause", "cut"])
def test_follows_a_failover(make_edge_cluster, mode):
    """The old primary returns when another one has taken over, and becomes its replica."""
    scenario = make_edge_cluster(proxied=True)
    old = scenario.redis.primary
    with scenario.load():
        getattr(old, mode)()
        scenario.redis.wait_failover()
        scenario.wait_caught_up()
        scenario.subscribe()
        {"kill": old.start, "pause": old.resume, "cut": old.heal}[mode]()
        assert scenario.redis.wait_one_primary() is not old
        scenario.wait_caught_up()
    scenario.check()


def test_fills_an_empty_redis_again(make_edge_cluster):
    """Clients continue to publish while the copy is filled again."""
    scenario = make_edge_cluster()
    with scenario.load(keys=100):
        for server in scenario.redis.servers:
            server.kill()
            server.remove()
        scenario.wait_behind()
        scenario.wait_for_progress()
        for server in scenario.redis.servers:
            server.start()
        scenario.redis.wait_one_primary()
        scenario.wait_caught_up()
        scenario.subscribe()
        scenario.wait_for_progress()
    scenario.check()


@pytest.mark.parametrize("mode", ["cut", "refuse", "pause"])
def test_redis_is_unreachable(make_edge_cluster, mode):
    """Packets are lost, the port is closed, or the processes hang. This affects all servers at once, so there is no
    failover."""
    scenario = make_edge_cluster(proxied=True)
    scenario.subscribe()
    with scenario.load():
        for server in scenario.redis.servers:
            getattr(server, mode)()
        scenario.hold(OUTAGE_SECONDS)
        scenario.wait_behind()
        for server in scenario.redis.servers:  # the primary first
            server.resume() if mode == "pause" else server.heal()
            scenario.redis.wait_sentinels()
        scenario.wait_caught_up()
    scenario.check()


def test_leader_fails(make_edge_cluster):
    scenario = make_edge_cluster()
    scenario.subscribe()
    with scenario.load(allow_node_failures=True):
        for _ in range(3):
            leader = scenario.cluster.wait_leader()
            scenario.cluster[leader].kill()
            scenario.wait_for_progress()
            scenario.cluster[leader].start(wait=False)
            scenario.cluster.wait_caught_up()
    scenario.check()


def test_restarts_all_nodes(make_edge_cluster):
    scenario = make_edge_cluster()
    scenario.subscribe()
    with scenario.load(allow_node_failures=True):
        for mode in (signal.SIGKILL, signal.SIGTERM):
            scenario.hold(1)
            if mode == signal.SIGTERM:
                scenario.cluster.stop()
            else:
                for node in scenario.cluster:
                    node.kill()
            scenario.cluster.start()
            scenario.wait_caught_up()
    scenario.check()
