"""Faults of the database affect no client of the cluster, and afterwards the archive has everything once and in order."""

import pytest

from harness.cluster.archived import FORGETFUL
from harness.cluster.under_load import AWAY


def test_kills_each_database_server(archived):
    it = archived(replicas=2, settings=FORGETFUL)
    with it.load():
        for server in it.postgres.servers:
            server.kill()
            it.hold(1)
            server.start()
            it.postgres.wait_replicas()
            it.wait_caught_up()
    it.check()


def test_promotes_a_replica(archived):
    """The nodes find it, and the old primary returns as a replica."""
    it = archived(replicas=2)
    old, first, second = it.postgres.servers
    with it.load():
        it.postgres.wait_replicas()
        old.kill()
        it.hold(1)
        it.postgres.promote(first)
        it.wait_caught_up()
        it.postgres.rejoin(old)
        first.stop()
        it.postgres.promote(second)
        it.wait_caught_up()
    it.check()


def test_promotes_a_replica_without_the_last_commits(archived):
    """Lost commits of the old primary are written again, and this is reported."""
    it = archived(replicas=1)
    old, replica = it.postgres.servers
    with it.load():
        replica.stop()
        it.wait_caught_up()
        it.goes_on()
        it.wait_caught_up()
        old.kill()
        replica.start()
        it.postgres.promote(replica)
        it.wait_caught_up()
        assert sum(it.status(number)["rewinds"] for number in it.group.nodes) >= 1
    it.check()


def test_old_primary_keeps_running_for_a_while(archived):
    """What was written only to the old primary is written to the new one when the old one has stopped."""
    it = archived(replicas=1)
    old, replica = it.postgres.servers
    with it.load():
        it.postgres.promote(replica)
        it.hold(2)
        old.kill()
        it.wait_caught_up()
    it.check()


def test_restores_the_database_to_an_earlier_time(archived):
    it = archived()
    server = it.postgres.primary
    with it.load():
        server.stop()
        server.save()
        server.start()
        it.goes_on()
        it.wait_caught_up()
        server.stop()
        server.restore()
        server.start()
        it.wait_caught_up()
    it.check()


@pytest.mark.parametrize("how", ["cut", "refuse", "pause"])
def test_database_is_unreachable(archived, how):
    """Its packets are lost, its port is closed, or it hangs: all its servers at once."""
    it = archived(replicas=2, proxied=True, settings=FORGETFUL)
    with it.load():
        for server in it.postgres.servers:
            getattr(server, how)()
        it.hold(AWAY)
        it.wait_behind()
        for server in it.postgres.servers:
            server.resume() if how == "pause" else server.heal()
        it.wait_caught_up()
    it.check()


@pytest.mark.root
def test_disk_of_the_database_is_full(archived):
    it = archived(disk="192m", settings=FORGETFUL)
    with it.load():
        it.wait_caught_up()
        it.postgres.primary.fill_disk()
        it.wait_behind()
        it.hold(AWAY)
        it.postgres.primary.free_disk()
        it.wait_caught_up()
    it.check()
