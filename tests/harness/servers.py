"""Fixtures: PostgreSQL and Redis of a test's own."""

import contextlib

import pytest

from harness.postgres import Postgres
from harness.redis_servers import Redis


@pytest.fixture
def make_postgres():
    """make_postgres(replicas=2, **settings) → a database that runs, as postgres.Postgres has it."""
    yield from _maker(Postgres)


@pytest.fixture
def make_redis():
    """make_redis(replica=True, sentinels=True, **settings) → Redis that runs, as redis_servers.Redis has it."""
    yield from _maker(Redis)


def _maker(kind):
    with contextlib.ExitStack() as closing:

        def make(**kwargs):
            created = kind(**kwargs)
            closing.callback(created.close)
            return created.start()

        yield make
