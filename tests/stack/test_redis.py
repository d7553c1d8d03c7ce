"""The edge copy with Redis 8 and Valkey."""

import pytest

from harness.cluster.edged import COUNTING, Edged
from harness.conda_packages import programs_of
from harness.node import wait_until


@pytest.fixture(params=["redis-server", "valkey-server"])
def edged(request, make_redis, make_group):
    """Three nodes with their copy in a primary and a replica, and three Sentinels."""
    redis = make_redis(replica=True, sentinels=True, server_program=programs_of(request.param) / request.param)
    made = Edged(make_group(**redis.settings(), **COUNTING), redis, seed="stack")
    wait_until(lambda: made.copy.position(), "there is a copy", 60)
    return made


def test_copy_follows_a_failover_and_every_node_reports_refused_writes(edged):
    with edged.load(writers=1, readers=1):
        edged.redis.primary.kill()
        edged.redis.wait_failover()
        edged.wait_caught_up()
        edged.subscribe()
    edged.check()

    for setting, says in (("min-replicas-to-write", "NOREPLICAS"), ("maxmemory", "OOM")):
        edged.redis.client().config_set(setting, 1)
        for number in edged.group.nodes:
            wait_until(lambda: says in edged.status(number).get("error", ""), f"node {number} reports {says}")
        edged.redis.client().config_set(setting, 0)
    for number in edged.group.nodes:
        wait_until(lambda: "error" not in edged.status(number), f"node {number} reports no trouble")
