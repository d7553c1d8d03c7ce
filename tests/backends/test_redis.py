"""The edge copy with Redis 8 and Valkey."""

import pytest

from harness.cluster.edge_cluster import RATE_LIMIT_SETTINGS, EdgeCluster
from harness.conda_packages import package_bin_directory
from harness.node import wait_until


@pytest.fixture(params=["redis-server", "valkey-server"])
def make_edge_cluster(request, make_redis, make_cluster):
    """Three nodes with their copy in a primary and a replica, and three Sentinels."""
    redis = make_redis(
        replica=True, sentinels=True, server_program=package_bin_directory(request.param) / request.param
    )
    scenario = EdgeCluster(make_cluster(**redis.settings(), **RATE_LIMIT_SETTINGS), redis, seed="stack")
    wait_until(lambda: scenario.copy.position(), "there is a copy", 60)
    return scenario


def test_copy_follows_a_failover_and_every_node_reports_rejected_writes(make_edge_cluster):
    with make_edge_cluster.load(writers=1, readers=1):
        make_edge_cluster.redis.primary.kill()
        make_edge_cluster.redis.wait_failover()
        make_edge_cluster.wait_caught_up()
        make_edge_cluster.subscribe()
    make_edge_cluster.check()

    for setting, message in (("min-replicas-to-write", "NOREPLICAS"), ("maxmemory", "OOM")):
        make_edge_cluster.redis.client().config_set(setting, 1)
        for number in make_edge_cluster.cluster.nodes:
            wait_until(
                lambda: message in make_edge_cluster.status(number).get("error", ""), f"node {number} reports {message}"
            )
        make_edge_cluster.redis.client().config_set(setting, 0)
    for number in make_edge_cluster.cluster.nodes:
        wait_until(lambda: "error" not in make_edge_cluster.status(number), f"node {number} reports no trouble")
