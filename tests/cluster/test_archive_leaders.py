"""After failures of the nodes that write the archive, it has everything once and in order."""

import random
import signal

import pytest

from harness.archive import KEY, publish, wait_until_forgotten
from harness.cluster.archived import FORGETFUL
from harness.errors import has_reason
from harness.node import wait_until
from harness.postgres import ROLE


def test_leader_fails_during_a_batch(archived):
    """It is undone with its connection, and the next leader writes it."""
    it = archived()
    with it.load(nodes_fail=True):
        for _ in range(4):
            leader = it.group.wait_leader()
            with it.postgres.primary.holding("LOCK TABLE config_center.release IN SHARE MODE"):
                wait_until(it.postgres.primary.somebody_waits, "a batch waits in its middle")
                it.group[leader].kill()
            it.wait_caught_up()
            it.group[leader].start(wait=False)
            it.group.wait_caught_up()
    it.check()


def test_leader_fails_at_any_time(archived, seed):
    it = archived(settings=FORGETFUL)
    dice = random.Random(seed)
    with it.load(nodes_fail=True):
        for _ in range(6):
            it.hold(dice.uniform(0, 0.5))
            leader = it.group.wait_leader()
            it.group[leader].kill()
            it.goes_on()
            it.group[leader].start(wait=False)
            it.group.wait_caught_up()
    it.check()


def test_older_leader_leaves_a_migrated_archive_alone_and_loses_no_history(archived):
    """The test migrates the schema, as an upgraded leader would. Resetting the version stands for upgrading the rest."""
    it = archived(settings=FORGETFUL)
    publish(it.group.client(1), 1, 2, 3, 4, 5)
    wait_until_forgotten(it.group.client(1), 1)
    with it.load(nodes_fail=True):
        for table in ("release", "audit"):
            it.postgres.sql(f"ALTER TABLE config_center.{table} ADD COLUMN of_next_release text")
        it.postgres.sql("UPDATE config_center.migration SET version = version + 1")
        it.group[it.group.wait_leader()].restart()
        wait_until(lambda: has_reason(it.status().get("error", ""), "archive_schema_newer"), "the leader refuses", 60)

        position = it.postgres.sql("SELECT * FROM config_center.position")
        it.goes_on()
        for number in it.group.nodes:  # The nodes keep only the last three releases, so this reads the archive.
            assert it.group.client(number).read(KEY, release=1).text == "a: 1\n"
        assert it.postgres.sql("SELECT * FROM config_center.position") == position
        it.postgres.sql("UPDATE config_center.migration SET version = version - 1")
    it.check()


def test_paused_leader_writes_nothing_twice(archived):
    """Paused in the middle of a batch; when it continues, another node leads and writes."""
    it = archived()
    with it.load(nodes_fail=True):
        for _ in range(2):
            leader = it.group.wait_leader()
            with it.postgres.primary.holding("LOCK TABLE config_center.release IN SHARE MODE"):
                wait_until(it.postgres.primary.somebody_waits, "a batch waits in its middle")
                it.group[leader].pause()
            it.group.wait_leader(other_than=leader)
            it.goes_on()
            it.wait_caught_up()
            it.group[leader].resume()
            it.group.wait_caught_up()
            it.wait_caught_up()
    it.check()


def test_ends_the_session_of_a_writer_that_hangs_without_a_time_limit(archived):
    it = archived()
    with it.load():
        it.wait_caught_up()
        with it.postgres.primary.holding("UPDATE config_center.position SET written = now()", user=ROLE):
            it.goes_on()
            it.wait_caught_up()
    it.check()


@pytest.mark.parametrize("how", [signal.SIGTERM, signal.SIGKILL])
def test_restarts_all_nodes(archived, how):
    it = archived(replicas=1, settings=FORGETFUL)
    with it.load(nodes_fail=True):
        for _ in range(3):
            it.hold(1)
            if how == signal.SIGTERM:
                it.group.stop()
            else:
                for node in it.group:
                    node.kill()
            it.group.start()
    it.check()


def test_node_without_a_leader_does_not_rebuild_the_archive(archived):
    """It may be behind, and would delete newer rows, which the other nodes no longer have."""
    it = archived(settings=FORGETFUL)
    leader = it.group.wait_leader()
    number = next(number for number in it.group.nodes if number != leader)
    others = [node for node in it.group if node is not it.group[number]]
    for other in others:
        other.pause()
    wait_until(lambda: all(other.state() == "T" for other in others), "the others are paused")
    it.group.client(number).post("/v1/archive/rebuild", {}, expect=(503, 504))
    assert it.postgres.sql("SELECT audit FROM config_center.position WHERE audit = 0") == [], "it would begin again"
    for other in others:
        other.resume()
    it.group.wait_caught_up()
    it.group.client(number).post("/v1/archive/rebuild", {}, expect=202)
    it.wait_caught_up()
