"""The leader is killed repeatedly; watchers on the other nodes receive every change."""

import concurrent.futures
import random
import time

import pytest

from harness.client import config_path, releases_path
from harness.cluster.checker import check
from harness.cluster.fault_budget import FAULTS
from harness.cluster.history import OK
from harness.cluster.publishing import ADDRESS
from harness.cluster.workload import Watcher, Workload, Writer
from harness.node import wait_until

pytestmark = [pytest.mark.disk, pytest.mark.short]

ROUNDS = FAULTS["leaders die"]
PREFIX = "dev/once/default/"


class ExactlyOnceWriter(Writer):
    """Publishes each config once, so that no watcher may leave anything out."""

    def act(self):
        key = f"{PREFIX}{self.number}-{len(self.operations)}"
        self.workload.keys.append(key)
        self._publish(key, None)


class PinnedWatcher(Watcher):
    """Watches on a single node, as long as it runs."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._watched = PREFIX
        self.home = 1 + self.number % 3

    def _node(self, other_than=None):
        return self.home


class ExactlyOnceWorkload(Workload):
    def __init__(self, cluster, seed):
        super().__init__(cluster, seed, keys=1, writers=0, readers=0, watchers=0, streamers=0, prefix=PREFIX)
        kinds = [ExactlyOnceWriter] * 4 + [PinnedWatcher] * 6
        self.clients = [kind(self, number, random.Random(f"{seed} {number}")) for number, kind in enumerate(kinds)]


def test_publish_through_a_follower_takes_effect_once_when_the_leader_fails(make_cluster, seed):
    """The request is sent once, answered, and takes effect once, whether the leader fails before or after receiving it."""
    rng = random.Random(seed)
    cluster = make_cluster()
    with concurrent.futures.ThreadPoolExecutor(1) as sending:
        for round in range(8):
            leader = cluster.wait_leader()
            follower = rng.choice([number for number in cluster.nodes if number != leader])
            if round % 2:
                cluster[leader].pause()
            sent = sending.submit(
                cluster.client(follower).put,
                config_path(ADDRESS),
                f"round {round}",
                query={"comment": f"round {round}"},
            )
            time.sleep(rng.choice([0, 0.001, 0.002, 0.005, 0.02]))
            cluster[leader].kill()
            response = sent.result()
            assert response.status in (200, 201), response
            created = [
                item
                for item in cluster.client(follower).items(releases_path(ADDRESS))
                if item["comment"] == f"round {round}"
            ]
            assert [item["revision"] for item in created] == [response.json()["revision"]]
            cluster.start()
            cluster.wait_caught_up()
    cluster.wait_converged()


def test_watchers_miss_nothing_when_leaders_fail(make_cluster, seed):
    cluster = make_cluster()
    workload = ExactlyOnceWorkload(cluster, seed).start()
    try:
        for _ in range(ROUNDS):
            leader = cluster.wait_leader()
            killed = workload.now()
            cluster[leader].kill()
            wait_until(lambda: workload.acknowledged(killed) >= 3, "changes go on", 60)
            cluster[leader].start(wait=False)
            cluster.wait_caught_up()
    finally:
        workload.stopping.set()
    workload.stop()
    cluster.wait_converged()
    for watcher in workload.clients:
        if isinstance(watcher, PinnedWatcher):
            assert watcher.catch_up(watcher.home).outcome == OK
    final = workload.final()
    operations = workload.operations
    assert list(check(operations, final)) == []
    created = sorted(release.revision for releases in final.values() for release in releases)
    assert len(created) >= 3 * ROUNDS
    for watcher in workload.clients:
        if isinstance(watcher, PinnedWatcher):
            reported = [change.revision for op in watcher.operations if op.outcome == OK for change in op.changes]
            assert reported == created, f"the watcher at node {watcher.home} was not told what was made"
    print(
        f"{len(created)} changes over {ROUNDS} kills, all told to 6 watchers; {workload.max_write_gap():.2f} s at most without one"
    )
