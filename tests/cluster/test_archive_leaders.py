"""After failures of the nodes that write the archive, it has everything once and in order."""

import random
import signal

import pytest

from harness.archive import ADDRESS, publish, wait_until_purged
from harness.cluster.archive_cluster import SHORT_RETENTION
from harness.errors import has_reason
from harness.node import wait_until
from harness.postgres import ROLE


def test_leader_fails_during_a_batch(make_archive_cluster):
    """It is undone with its connection, and the next leader writes it."""
    scenario = make_archive_cluster()
    with scenario.load(allow_node_failures=True):
        for _ in range(4):
            leader = scenario.cluster.wait_leader()
            with scenario.postgres.primary.hold_locks("LOCK TABLE config_center.release IN SHARE MODE"):
                wait_until(scenario.postgres.primary.lock_waiters, "a batch waits in its middle")
                scenario.cluster[leader].kill()
            scenario.wait_caught_up()
            scenario.cluster[leader].start(wait=False)
            scenario.cluster.wait_caught_up()
    scenario.check()


def test_leader_fails_at_any_time(make_archive_cluster, seed):
    scenario = make_archive_cluster(settings=SHORT_RETENTION)
    rng = random.Random(seed)
    with scenario.load(allow_node_failures=True):
        for _ in range(6):
            scenario.hold(rng.uniform(0, 0.5))
            leader = scenario.cluster.wait_leader()
            scenario.cluster[leader].kill()
            scenario.wait_for_progress()
            scenario.cluster[leader].start(wait=False)
            scenario.cluster.wait_caught_up()
    scenario.check()


def test_older_leader_leaves_a_migrated_archive_alone_and_loses_no_history(make_archive_cluster):
    """The test migrates the schema, as an upgraded leader would. Resetting the version stands for upgrading the rest."""
    scenario = make_archive_cluster(settings=SHORT_RETENTION)
    publish(scenario.cluster.client(1), 1, 2, 3, 4, 5)
    wait_until_purged(scenario.cluster.client(1), 1)
    with scenario.load(allow_node_failures=True):
        for table in ("release", "audit"):
            scenario.postgres.sql(f"ALTER TABLE config_center.{table} ADD COLUMN of_next_release text")
        scenario.postgres.sql("UPDATE config_center.migration SET version = version + 1")
        scenario.cluster[scenario.cluster.wait_leader()].restart()
        wait_until(
            lambda: has_reason(scenario.status().get("error", ""), "archive_schema_newer"), "the leader refuses", 60
        )

        position = scenario.postgres.sql("SELECT * FROM config_center.position")
        scenario.wait_for_progress()
        for number in scenario.cluster.nodes:  # The nodes keep only the last three releases, so this reads the archive.
            assert scenario.cluster.client(number).read(ADDRESS, release=1).text == "a: 1\n"
        assert scenario.postgres.sql("SELECT * FROM config_center.position") == position
        scenario.postgres.sql("UPDATE config_center.migration SET version = version - 1")
    scenario.check()


def test_paused_leader_writes_nothing_twice(make_archive_cluster):
    """Paused in the middle of a batch; when it continues, another node leads and writes."""
    scenario = make_archive_cluster()
    with scenario.load(allow_node_failures=True):
        for _ in range(2):
            leader = scenario.cluster.wait_leader()
            with scenario.postgres.primary.hold_locks("LOCK TABLE config_center.release IN SHARE MODE"):
                wait_until(scenario.postgres.primary.lock_waiters, "a batch waits in its middle")
                scenario.cluster[leader].pause()
            scenario.cluster.wait_leader(other_than=leader)
            scenario.wait_for_progress()
            scenario.wait_caught_up()
            scenario.cluster[leader].resume()
            scenario.cluster.wait_caught_up()
            scenario.wait_caught_up()
    scenario.check()


def test_ends_the_session_of_a_writer_that_hangs_without_a_time_limit(make_archive_cluster):
    scenario = make_archive_cluster()
    with scenario.load():
        scenario.wait_caught_up()
        with scenario.postgres.primary.hold_locks("UPDATE config_center.position SET written = now()", user=ROLE):
            scenario.wait_for_progress()
            scenario.wait_caught_up()
    scenario.check()


@pytest.mark.parametrize("mode", [signal.SIGTERM, signal.SIGKILL])
def test_restarts_all_nodes(make_archive_cluster, mode):
    scenario = make_archive_cluster(replicas=1, settings=SHORT_RETENTION)
    with scenario.load(allow_node_failures=True):
        for _ in range(3):
            scenario.hold(1)
            if mode == signal.SIGTERM:
                scenario.cluster.stop()
            else:
                for node in scenario.cluster:
                    node.kill()
            scenario.cluster.start()
    scenario.check()


def test_node_without_a_leader_does_not_rebuild_the_archive(make_archive_cluster):
    """It may be behind, and would delete newer rows, which the other nodes no longer have."""
    scenario = make_archive_cluster(settings=SHORT_RETENTION)
    leader = scenario.cluster.wait_leader()
    number = next(number for number in scenario.cluster.nodes if number != leader)
    others = [node for node in scenario.cluster if node is not scenario.cluster[number]]
    for other in others:
        other.pause()
    wait_until(lambda: all(other.state() == "T" for other in others), "the others are paused")
    scenario.cluster.client(number).post("/v1/archive/rebuild", {}, expect=(503, 504))
    assert scenario.postgres.sql("SELECT audit FROM config_center.position WHERE audit = 0") == [], (
        "it would begin again"
    )
    for other in others:
        other.resume()
    scenario.cluster.wait_caught_up()
    scenario.cluster.client(number).post("/v1/archive/rebuild", {}, expect=202)
    scenario.wait_caught_up()
