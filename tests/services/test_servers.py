"""Tests of PostgreSQL and Redis as test servers for the archive and the copy in Redis."""

import os
import subprocess
import sys

import pytest
import redis

from harness import TESTS
from harness.daemon import is_alive
from harness.node import wait_until
from harness.postgres import PASSWORD, SqlError


def rows(server):
    return [int(row) for (row,) in server.sql("SELECT n FROM t ORDER BY n")]


def insert(server, number, **kwargs):
    server.sql(f"INSERT INTO t VALUES ({number})", **kwargs)


@pytest.fixture
def table():
    """Creates a table, and returns the database."""

    def make(postgres):
        postgres.sql("CREATE TABLE t (n int PRIMARY KEY)", as_client=True)
        return postgres

    return make


# --- PostgreSQL ---


def test_clients_authenticate_with_their_password(make_postgres):
    postgres = make_postgres()
    assert postgres.sql("SELECT current_user, current_database(), NULL, ''", as_client=True) == [
        ("config_center", "config_center", None, "")
    ]
    assert postgres.rows("SELECT 1 AS one, 'a\nb' AS text, '\\x00ff'::bytea AS bytes") == [
        {"one": 1, "text": "a\nb", "bytes": "\\x00ff"}
    ]
    assert postgres.sql("SELECT WHERE false") == []
    assert postgres.settings()["database_password"] == PASSWORD
    with pytest.raises(SqlError, match="no such table|does not exist"):
        postgres.sql("SELECT * FROM nothing")


def test_replicas_stream_and_one_becomes_the_primary(make_postgres, table):
    postgres = table(make_postgres(replicas=2))
    old, first, second = postgres.servers
    insert(postgres, 1)
    postgres.wait_replicas()
    assert [rows(server) for server in postgres.servers] == [[1]] * 3
    assert [server.role() for server in postgres.servers] == ["primary", "replica", "replica"]
    with pytest.raises(SqlError, match="read-only"):
        insert(first, 2)

    old.kill()
    postgres.promote(first)
    assert (postgres.primary, first.role(), rows(first)) == (first, "primary", [1])
    insert(postgres, 2, as_client=True)
    postgres.wait_replicas()
    assert rows(second) == [1, 2]

    postgres.rejoin(old)
    assert (old.role(), rows(old)) == ("replica", [1, 2])


def test_database_restarts_with_its_data_after_a_kill_and_a_stop(make_postgres, table):
    postgres = table(make_postgres())
    server = postgres.primary
    insert(server, 1)
    processes = server.processes()
    assert len(processes) > 3
    server.kill()
    assert not any(map(is_alive, processes))
    server.start()
    insert(server, 2)
    server.stop()
    server.save()
    server.start()
    assert rows(server) == [1, 2]
    insert(server, 3)
    server.stop()
    server.restore()
    server.start()
    assert rows(server) == [1, 2]


def assert_waits(description):
    with pytest.raises(subprocess.TimeoutExpired):
        description(timeout=0.5)


def test_database_hangs_while_paused(make_postgres):
    server = make_postgres().primary
    server.pause()
    assert_waits(lambda **kwargs: server.sql("SELECT 1", **kwargs))
    server.resume()
    assert server.sql("SELECT 1") == [("1",)]


def test_network_of_the_database_is_cut_closed_and_restored(make_postgres, table):
    server = table(make_postgres(proxied=True)).primary
    server.cut()
    assert_waits(lambda **kwargs: server.sql("SELECT 1", as_client=True, **kwargs))
    insert(server, 1)  # not by the network
    server.heal()
    assert server.sql("SELECT n FROM t", as_client=True) == [("1",)]
    server.refuse()
    with pytest.raises(SqlError, match="Connection refused"):
        server.sql("SELECT 1", as_client=True)
    server.heal()
    insert(server, 2, as_client=True)
    assert rows(server) == [1, 2]


@pytest.mark.root
def test_disk_of_the_database_is_full_and_has_space_again(make_postgres, table):
    server = table(make_postgres(disk="96m")).primary
    insert(server, 1)
    server.fill_disk()
    with pytest.raises(SqlError, match="No space left"):
        server.sql("INSERT INTO t SELECT generate_series(10, 1000000)")
    with pytest.raises(SqlError, match="server closed the connection"):  # its log has no room either: it ends
        server.sql("SELECT pg_logical_emit_message(false, '', repeat('x', 1000000)) FROM generate_series(1, 300)")
    server.free_disk()
    insert(server, 2)
    assert rows(server) == [1, 2]


@pytest.mark.root
def test_write_ahead_log_has_its_own_disk(make_postgres, table):
    """It runs until its next checkpoint, and rejects changes that need space."""
    server = table(make_postgres(disk="96m", separate_wal=True)).primary
    server.fill_disk()
    with pytest.raises(SqlError, match="No space left"):
        server.sql("INSERT INTO t SELECT generate_series(10, 1000000)")
    server.sql("DELETE FROM t")
    server.free_disk()
    insert(server, 1)
    assert rows(server) == [1]


# --- Redis ---


def test_sentinels_switch_the_primary(make_redis):
    servers = make_redis(replica=True, sentinels=True)
    old, new = servers.servers
    servers.client().set("key", "value")
    servers.wait_replicas()
    assert new.client().get("key") == "value"
    with pytest.raises(redis.exceptions.ReadOnlyError):
        new.client().set("key", "other")

    old.kill()
    assert servers.wait_failover() is new
    servers.client().set("key", "other")
    old.start()
    primary = servers.wait_one_primary()
    assert [server.client().get("key") for server in servers.servers] == ["other", "other"]

    assert servers.failover() is not primary
    assert len(servers.settings()["cache_sentinels"].split(",")) == 3


def test_redis_restarts_with_its_data_or_empty(make_redis):
    server = make_redis().primary
    server.client().set("key", "value")
    server.kill()
    server.start()
    server.restart()
    assert server.client().get("key") == "value"
    server.restart(keep=False)
    assert server.client().keys() == []
    server.client().set("key", "value")
    server.flush()
    assert server.client().keys() == []


def test_network_of_redis_is_cut_and_restored(make_redis):
    servers = make_redis(replica=True, sentinels=True, proxied=True)
    old, new = servers.servers
    with redis.Redis(old.host, old.port, password=servers.password, socket_timeout=2) as client:
        client.set("key", "value")
        servers.wait_replicas()
        old.cut()
        with pytest.raises(redis.exceptions.TimeoutError):
            client.get("key")
        assert servers.wait_failover() is new
        old.heal()
        servers.wait_one_primary()


# --- both ---


def test_two_of_each_run_at_the_same_time(make_postgres, make_redis, table):
    for number, postgres in enumerate([table(make_postgres()), table(make_postgres())]):
        insert(postgres, number)
        assert rows(postgres.primary) == [number]
    first, second = make_redis(), make_redis()
    first.client().set("key", "value")
    assert second.client().get("key") is None


KILLED = """
import time
from harness.postgres import Postgres
from harness.redis_servers import Redis
postgres, redis = Postgres(proxied=True).start(), Redis(proxied=True).start()
postgres.primary.pause()
print(postgres.primary.directory, redis.primary.directory, *postgres.primary.processes(), *redis.primary.processes(), flush=True)
time.sleep(1000)
"""


def test_killed_test_leaves_nothing():
    """Also not of paused processes."""
    with subprocess.Popen([sys.executable, "-c", KILLED], cwd=TESTS, stdout=subprocess.PIPE, text=True) as test:
        postgres, redis, *processes = test.stdout.readline().split()
        test.kill()
    wait_until(lambda: not os.path.exists(postgres) and not os.path.exists(redis), "the directories are gone")
    wait_until(lambda: not any(map(is_alive, processes)), "the processes have ended")
