"""Measures three nodes on this machine: compared with three nodes of etcd, with a single node, and during failures."""

import json
import statistics
import threading
import time

from common import (
    CLIENTS,
    CONFIGS,
    CONTENT,
    SIZE,
    Measurement,
    alternate,
    etcd_load,
    format_rate,
    import_configs,
    log_progress,
    ratio,
    start_etcd,
    wrk,
)
from harness.client import config_path, log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.command import Command
from harness.node import Node, wait_until

ELECTION_SECONDS = 1.0  # seconds: raft.election_timeout


def prepare_cluster(directory, **settings):
    """Three nodes of one cluster, with default timeouts."""
    return Cluster(
        directory,
        network=LoopbackNetwork(),
        raft_election_timeout=f"{ELECTION_SECONDS * 1000:.0f}ms",
        raft_heartbeat_interval="100ms",
        **settings,
    )


def start_cluster(directory, **settings):
    return prepare_cluster(directory, **settings).start()


def other_nodes(cluster, number):
    return [node for node in cluster.nodes if node != number]


def wait_for_revision(cluster, number, revision):
    wait_until(
        lambda: (status := cluster.fetch_status(number)) and status["revision"] >= revision,
        f"node {number} has revision {revision}",
        120,
    )


def publish_through_all(cluster, seconds, clients=CLIENTS):
    """Publishes per second with this number of clients, a third of them on each node."""
    shares = [clients // 3 + (1 if number <= clients % 3 else 0) for number in cluster.nodes]
    loads = [
        Command(node.directory / "home", node, CONFIG_CENTER_TOKEN=cluster.token).http_load.start(
            "publish",
            "--connections",
            clients,
            "--size",
            SIZE,
            "--duration",
            f"{seconds}s",
            "-o",
            "json",
        )
        for node, clients in zip(cluster, shares)
    ]
    total = 0
    for load in loads:
        output, errors = load.communicate(timeout=300)
        assert load.returncode == 0, errors
        total += json.loads(output)["per_second"]
    return total


def measure_publishes(directory, options):
    cluster = start_cluster(directory / "publishes")
    with start_etcd(directory / "etcd-publishes", 3) as other:
        loads = (
            lambda: publish_through_all(cluster, options.seconds),
            lambda: etcd_load(other.target, "put", options.seconds)["per_second"],
        )
        ours, theirs = alternate(lambda load: load(), loads, options.rounds)
    cluster.stop()
    return [
        Measurement(
            "three nodes: publish, 256 bytes, 64 clients over all of them, fsync, against three of etcd's Put",
            format_rate(ours),
            format_rate(theirs),
            ratio(ours, theirs),
            minimum=2,
            unit="×",
        )
    ]


def measure_reads(directory, options):
    """Compares a single node with the slowest of three nodes."""
    cluster, single = start_cluster(directory / "reads"), Node(directory / "single").start()
    address = "dev/bench/default/read.txt"
    alone = log_in(single, validate=False)
    alone.publish(address, CONTENT)
    revision = cluster.client(1).publish(address, CONTENT)["revision"]
    wrk(single.url + config_path(address), 1, alone.token)
    found = []
    for node in cluster:
        wait_for_revision(cluster, node.number, revision)
        wrk(node.url + config_path(address), 1, cluster.token)
        ours, theirs = alternate(
            lambda side: wrk(side[0].url + config_path(address), options.seconds, side[1]),
            ((node, cluster.token), (single, alone.token)),
            options.rounds,
        )
        found.append((ratio(ours, theirs), format_rate(ours), format_rate(theirs)))
        log_progress(f"  reads: {found[-1][1]} through node {node.number}, {found[-1][2]} alone")
    single.stop()
    cluster.stop()
    figure, local, existing = min(found)
    return [
        Measurement(
            "three nodes: read through the slowest of them, against a node alone",
            local,
            existing,
            figure,
            minimum=0.9,
            unit="×",
        )
    ]


class FailoverBenchmark:
    """Kills the leader of a cluster repeatedly. Measures from kill -9 until another node acknowledges a write that was
    sent afterwards, and the third node notifies its watchers."""

    KEY = "dev/bench/default/failover.txt"

    def __init__(self, directory):
        self.cluster, self.durations = start_cluster(directory), []
        self._revision = self.cluster.client(1).publish(self.KEY, CONTENT)["revision"]

    def kill(self):
        cluster, revision = self.cluster, self._revision
        for node in cluster.nodes:
            wait_for_revision(cluster, node, revision)
        leader = cluster.wait_leader()
        writer, watcher = other_nodes(cluster, leader)
        reported = []
        waiting = threading.Thread(
            target=lambda: reported.append(
                cluster.client(watcher).get(config_path(self.KEY), query={"after": revision, "wait": "60s"}, expect=200)
            )
        )
        waiting.start()
        client = cluster.client(writer)
        client.get("/readyz", expect=200)  # its connection is open
        before = cluster[leader]
        content = b"%06d " % len(self.durations) + CONTENT[7:]
        started_at = time.monotonic()
        before.process.kill()
        self._revision = wait_until(
            lambda: (
                (response := client.put(config_path(self.KEY), content)).status in (200, 201)
                and response.json()["revision"]
            ),
            "a write is acknowledged",
            60,
        )
        self.durations.append(time.monotonic() - started_at)
        waiting.join(60)
        assert reported and reported[0].revision == self._revision, "a watcher of another node missed the change"
        before.wait_for_exit()
        before.start()

    def range(self):
        return f"{min(self.durations):.2f} to {max(self.durations):.2f} s"


def measure_failover(directory, options):
    failovers = FailoverBenchmark(directory / "failover")
    for _ in range(options.kills):
        failovers.kill()
    log_progress(f"  failover: {failovers.range()}")
    failovers.cluster.stop()
    return [
        Measurement(
            f"three nodes: kill -9 of the leader to the next acknowledged write, median of {options.kills}",
            failovers.range(),
            "",
            statistics.median(failovers.durations),
            maximum=0.35 * ELECTION_SECONDS,
            unit="s",
        )
    ]


class Writer(threading.Thread):
    """Publishes continuously through a node, one change after the other, until stopped."""

    def __init__(self, client, name):
        super().__init__()
        self._client, self._scope, self._stopping = client, f"dev/bench/{name}", threading.Event()
        self.revisions, self.failure = [], None
        self.start()

    def run(self):
        try:
            while not self._stopping.is_set():
                count = len(self.revisions)
                self.revisions.append(
                    self._client.publish(f"{self._scope}/{count % 100}.txt", b"%06d " % count + CONTENT[7:])["revision"]
                )
        except Exception as failure:
            self.failure = failure

    def stop(self):
        self._stopping.set()
        self.join()
        assert self.failure is None, f"a write failed: {self.failure}"
        return len(self.revisions)


def measure_wiped(directory, options):
    cluster = start_cluster(directory / "wiped")
    import_configs(cluster.client(1))
    leader = cluster.wait_leader()
    wiped, survivor = other_nodes(cluster, leader)
    node = cluster[wiped]
    node.kill()
    node.wipe()
    writers = [Writer(cluster.client(number), f"writer{number}") for number in (leader, survivor)]
    wait_until(lambda: all(writer.revisions for writer in writers), "the others take writes")
    before = [len(writer.revisions) for writer in writers]
    started_at = time.monotonic()
    node.start()
    wait_for_revision(cluster, wiped, max(writer.revisions[-1] for writer in writers))
    elapsed = time.monotonic() - started_at
    during = [len(item.revisions) - count for item, count in zip(writers, before)]
    for writer in writers:
        writer.stop()
    assert min(during) > 0, "the others took no writes meanwhile"
    cluster.wait_converged()  # the same checksum everywhere
    log_progress(f"  wiped: back after {elapsed:.2f} s, {sum(during):,} writes meanwhile")
    cluster.stop()
    return [
        Measurement(
            f"three nodes: one is wiped, and back with {CONFIGS:,} configs, identical, while the others take writes",
            f"{sum(during):,} writes meanwhile",
            "",
            elapsed,
            maximum=10,
            unit="s",
        )
    ]


MEASUREMENTS = {
    "publishes": measure_publishes,
    "reads": measure_reads,
    "failover": measure_failover,
    "wiped": measure_wiped,
}
