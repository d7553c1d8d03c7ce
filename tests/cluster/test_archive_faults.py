"""Faults of the database affect no client of the cluster, and afterwards the archive has everything once and in order."""

import pytest

from harness.cluster.archive_cluster import SHORT_RETENTION
from harness.cluster.under_load import OUTAGE_SECONDS


def test_kills_each_database_server(make_archive_cluster):
    scenario = make_archive_cluster(replicas=2, settings=SHORT_RETENTION)
    with scenario.load():
        for server in scenario.postgres.servers:
            server.kill()
            scenario.hold(1)
            server.start()
            scenario.postgres.wait_replicas()
            scenario.wait_caught_up()
    scenario.check()


def test_promotes_a_replica(make_archive_cluster):
    """The nodes find it, and the old primary returns as a replica."""
    scenario = make_archive_cluster(replicas=2)
    old, first, second = scenario.postgres.servers
    with scenario.load():
        scenario.postgres.wait_replicas()
        old.kill()
        scenario.hold(1)
        scenario.postgres.promote(first)
        scenario.wait_caught_up()
        scenario.postgres.rejoin(old)
        first.stop()
        scenario.postgres.promote(second)
        scenario.wait_caught_up()
    scenario.check()


def test_promotes_a_replica_without_the_last_commits(make_archive_cluster):
    """Lost commits of the old primary are written again, and this is reported."""
    scenario = make_archive_cluster(replicas=1)
    old, replica = scenario.postgres.servers
    with scenario.load():
        replica.stop()
        scenario.wait_caught_up()
        scenario.wait_for_progress()
        scenario.wait_caught_up()
        old.kill()
        replica.start()
        scenario.postgres.promote(replica)
        scenario.wait_caught_up()
        assert sum(scenario.status(number)["rewinds"] for number in scenario.cluster.nodes) >= 1
    scenario.check()


def test_old_primary_keeps_running_for_a_while(make_archive_cluster):
    """What was written only to the old primary is written to the new one when the old one has stopped."""
    scenario = make_archive_cluster(replicas=1)
    old, replica = scenario.postgres.servers
    with scenario.load():
        scenario.postgres.promote(replica)
        scenario.hold(2)
        old.kill()
        scenario.wait_caught_up()
    scenario.check()


def test_restores_the_database_to_an_earlier_time(make_archive_cluster):
    scenario = make_archive_cluster()
    server = scenario.postgres.primary
    with scenario.load():
        server.stop()
        server.save()
        server.start()
        scenario.wait_for_progress()
        scenario.wait_caught_up()
        server.stop()
        server.restore()
        server.start()
        scenario.wait_caught_up()
    scenario.check()


@pytest.mark.parametrize("mode", ["cut", "refuse", "pause"])
def test_database_is_unreachable(make_archive_cluster, mode):
    """Its packets are lost, its port is closed, or it hangs: all its servers at once."""
    scenario = make_archive_cluster(replicas=2, proxied=True, settings=SHORT_RETENTION)
    with scenario.load():
        for server in scenario.postgres.servers:
            getattr(server, mode)()
        scenario.hold(OUTAGE_SECONDS)
        scenario.wait_behind()
        for server in scenario.postgres.servers:
            server.resume() if mode == "pause" else server.heal()
        scenario.wait_caught_up()
    scenario.check()


@pytest.mark.root
def test_disk_of_the_database_is_full(make_archive_cluster):
    scenario = make_archive_cluster(disk="192m", settings=SHORT_RETENTION)
    with scenario.load():
        scenario.wait_caught_up()
        scenario.postgres.primary.fill_disk()
        scenario.wait_behind()
        scenario.hold(OUTAGE_SECONDS)
        scenario.postgres.primary.free_disk()
        scenario.wait_caught_up()
    scenario.check()
