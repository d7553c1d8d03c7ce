"""Three nodes with the archive and the edge copy, against three without: PostgreSQL and Redis run on this machine, too."""

import bisect
import statistics
import threading
import time

from cluster import publish_through_all, start_cluster
from common import CLIENTS, CONTENT, Measurement, format_rate, log_progress, ratio
from harness.node import wait_until
from harness.postgres import Postgres
from harness.redis_servers import Redis

RATE = 1000  # publishes a second, where the lag is measured
WRITERS = 8
FOLLOWED = 5000  # publishes per second, a rate that the archive can follow


class Servers:
    """A separate database and cache for the benchmark, with default durability."""

    def __init__(self, proxied=False):
        self.postgres = Postgres(proxied=proxied, fsync="on").start()
        self.redis = Redis().start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.postgres.close()
        self.redis.close()

    def settings(self):
        return {**self.postgres.settings(), **self.redis.settings()}


def wait_for_projections(cluster):
    """Waits until the archive and the edge copy are up to date."""
    for path in ("/v1/archive", "/v1/edge"):
        wait_until(
            lambda: cluster.client(1).get(path, expect=200).json()["lag_revisions"] == 0, f"{path} has everything", 120
        )


def measure_publishes(directory, options):
    with Servers() as servers:
        with_both, without = (
            start_cluster(directory / "with", **servers.settings()),
            start_cluster(directory / "without"),
        )
        ours, theirs = [], []
        sides = [(ours, with_both), (theirs, without)]
        for _ in range(options.rounds + 2):  # with five processes more on two cores they differ more than others
            for rates, cluster in sides:
                rates.append(publish_through_all(cluster, options.seconds))
                wait_for_projections(with_both)  # outside of the measured rounds
            sides.reverse()
            log_progress(f"  publishes: {ours[-1]:,.0f}/s, without {theirs[-1]:,.0f}/s")
        with_both.stop()
        without.stop()
    return [
        Measurement(
            f"three nodes: publish, {CLIENTS} clients over all of them, with archive and edge copy, against without",
            format_rate(ours),
            format_rate(theirs),
            ratio(ours, theirs),
            minimum=0.9,
            unit="×",
        )
    ]


class Load:
    """Publishes at this rate over all nodes, and records the time of each response."""

    def __init__(self, cluster):
        self._stopping, self.acknowledged, self.failures = threading.Event(), [], []
        numbers = list(cluster.nodes)
        self._threads = [
            threading.Thread(target=self._write, args=(cluster.client(numbers[i % len(numbers)]), i))
            for i in range(WRITERS)
        ]
        for thread in self._threads:
            thread.start()

    def _write(self, client, number):
        started, count = time.monotonic(), 0
        try:
            while not self._stopping.is_set():
                time.sleep(max(0, started + count * WRITERS / RATE - time.monotonic()))
                address = f"dev/bench/writer{number}/{count % 100}.txt"
                revision = client.publish(address, b"%06d " % count + CONTENT[7:])["revision"]
                self.acknowledged.append((revision, time.monotonic()))
                count += 1
        except Exception as failure:
            self.failures.append(failure)

    def stop(self):
        self._stopping.set()
        for thread in self._threads:
            thread.join()
        assert not self.failures, self.failures
        return sorted(self.acknowledged)


class RevisionPoller:
    """Polls the server for its latest revision, and records when each one appeared."""

    def __init__(self, fetch):
        self._request, self._stopping, self.samples = fetch, threading.Event(), []
        self._thread = threading.Thread(target=self._poll)
        self._thread.start()

    def _poll(self):
        while not self._stopping.is_set():
            revision = self._request()
            self.samples.append((revision, time.monotonic()))
            time.sleep(0.02)

    def lags(self, acknowledged):
        """The delay of each publish: from its response until it appeared there."""
        revisions = [revision for revision, _ in self.samples]
        found = []
        for revision, when in acknowledged:
            offset = bisect.bisect_left(revisions, revision)
            if offset < len(revisions):
                found.append(max(0.0, self.samples[offset][1] - when))
        return found

    def stop(self):
        self._stopping.set()
        self._thread.join()


def archive_revision(postgres):
    return lambda: int(postgres.sql("SELECT revision FROM config_center.position")[0][0])


def edge_revision(redis):
    client = redis.client()
    return lambda: int(client.hget("config-center:position", "revision") or 0)


def measure_lag(directory, options):
    with Servers() as servers:
        cluster = start_cluster(directory / "lag", **servers.settings())
        wait_for_projections(cluster)
        seen = [RevisionPoller(archive_revision(servers.postgres)), RevisionPoller(edge_revision(servers.redis))]
        load = Load(cluster)
        time.sleep(options.seconds * 3)
        acknowledged = load.stop()
        wait_for_projections(cluster)
        time.sleep(0.5)
        for item in seen:
            item.stop()
        cluster.stop()
    rate = len(acknowledged) / (options.seconds * 3)
    measurements = []
    for description, item in zip(("archive", "edge copy"), seen):
        lags = item.lags(acknowledged)
        assert len(lags) == len(acknowledged), "some were never seen"
        log_progress(
            f"  lag of the {description}: {statistics.median(lags):.3f} s, at most {max(lags):.3f} s, at {rate:,.0f} publishes/s"
        )
        measurements.append(
            Measurement(
                f"lag of the {description}, median, at {RATE:,} publishes a second",
                f"at most {max(lags):.2f} s, {rate:,.0f}/s",
                "",
                statistics.median(lags),
                maximum=1,
                unit="s",
            )
        )
    return measurements


def measure_following(directory, options):
    """Uses few clients, so that the archive can keep up with the publishes."""
    with Servers() as servers:
        cluster = start_cluster(directory / "following", **servers.settings())
        wait_for_projections(cluster)
        clients, rate = 3, publish_through_all(cluster, 1, 3)
        while (extra := publish_through_all(cluster, 1, clients + 3)) < FOLLOWED and clients < CLIENTS:
            clients, rate = clients + 3, extra
        wait_for_projections(cluster)
        rate = publish_through_all(cluster, options.seconds * 3, clients)
        started_at, latest, elapsed = time.monotonic(), cluster.latest_revision(), {}
        requested = {"archive": archive_revision(servers.postgres), "edge copy": edge_revision(servers.redis)}

        def are_caught_up():
            for description, fetch in requested.items():
                if description not in elapsed and fetch() >= latest:
                    elapsed[description] = time.monotonic() - started_at
            return len(elapsed) == len(requested)

        wait_until(are_caught_up, "both have everything", 120)
        cluster.stop()
    log_progress(
        f"  followed {rate:,.0f} publishes/s; after the last "
        + ", ".join(f"the {description} had everything in {s:.2f} s" for description, s in elapsed.items())
    )
    return [
        Measurement(
            f"after {options.seconds * 3} s of as many publishes as come to less than {FOLLOWED:,} a second, the {description} has everything in",
            f"{rate:,.0f}/s of {clients} clients",
            "",
            seconds,
            maximum=1,
            unit="s",
        )
        for description, seconds in elapsed.items()
    ]


def measure_catching_up(directory, options):
    away = 10 if options.quick else 60
    with Servers(proxied=True) as servers:
        cluster = start_cluster(directory / "away", **servers.settings())
        wait_for_projections(cluster)
        load = Load(cluster)
        time.sleep(2)
        servers.postgres.primary.cut()
        time.sleep(away)
        missing = len(load.acknowledged)
        servers.postgres.primary.heal()
        started_at = time.monotonic()
        latest = load.acknowledged[-1][0]
        fetch = archive_revision(servers.postgres)
        missing -= fetch()
        wait_until(lambda: fetch() >= latest, "the archive has caught up", 300)
        elapsed = time.monotonic() - started_at
        load.stop()
        cluster.stop()
    log_progress(f"  caught up {elapsed:.2f} s after {away} s without the database")
    return [
        Measurement(
            f"after {away} s without the database under {RATE:,} publishes a second, caught up in",
            f"{missing:,} releases missing",
            "",
            elapsed,
            maximum=30,
            unit="s",
        )
    ]


MEASUREMENTS = {
    "publishes": measure_publishes,
    "lag": measure_lag,
    "following": measure_following,
    "catching-up": measure_catching_up,
}
