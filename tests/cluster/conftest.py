"""Fixtures: clusters with PostgreSQL or Redis."""

import pytest

from harness.cluster.archive_cluster import ArchiveCluster
from harness.cluster.edge_cluster import RATE_LIMIT_SETTINGS, EdgeCluster
from harness.node import wait_until


@pytest.fixture
def make_archive_cluster(make_postgres, make_cluster, seed):
    """make_archive_cluster(settings, replicas=2, …) → a group with those settings and a database that is its archive."""

    def make(settings=None, **kwargs):
        postgres = make_postgres(**kwargs)
        scenario = ArchiveCluster(
            make_cluster(**postgres.settings(), raft_snapshot_entries=500, **(settings or {})), postgres, seed
        )
        scenario.wait_initialized()
        return scenario

    return make


@pytest.fixture
def make_edge_cluster(make_redis, make_cluster, seed):
    """make_edge_cluster(proxied=True, …) → a cluster with its copy in Redis: a primary, a replica and three Sentinels."""

    def make(**kwargs):
        redis = make_redis(replica=True, sentinels=True, **kwargs)
        scenario = EdgeCluster(
            make_cluster(**redis.settings(), raft_snapshot_entries=500, **RATE_LIMIT_SETTINGS), redis, seed
        )
        wait_until(lambda: scenario.copy.position(), "there is a copy", 60)
        return scenario

    return make
