"""Three voters and two sites of two observers, 100 ms away in each direction: against the same cluster without delay, and
while a site is cut off."""

import collections
import contextlib
import itertools
import random
import select
import statistics
import threading
import time

from common import CLIENTS, SIZE, Measurement, cpu_seconds, format_rate, log_progress, ratio, run_http_load
from harness.accounts import make_key
from harness.cluster.network import NamespaceNetwork
from harness.node import wait_until
from harness.raw_http import ConnectionClosed
from instances import ADDRESS, PROTOCOLS, WATCHING, RequestError, content
from multi_site import DELAY, MultiSiteCluster

WATCHERS = 1_000  # of each site
FAILURES = (OSError, ConnectionClosed, RequestError)


@contextlib.contextmanager
def two_sites(directory, testbed, **kwargs):
    """The cluster, with the access key of the application as `access_key`."""
    with MultiSiteCluster(directory, testbed, **kwargs) as cluster:
        cluster.add_sites(2, 2)
        cluster.numbers = itertools.count()
        cluster.access_key = make_key(cluster.client(1), "shop", environment="dev")["key"]
        publish_next(cluster, cluster.client(1))
        cluster.wait_caught_up()
        yield cluster


def publish_next(cluster, admin):
    number = next(cluster.numbers)
    admin.publish(ADDRESS, content(number))
    return number


@contextlib.contextmanager
def run_periodically(pause, *steps):
    """Repeats each step on a thread of its own until the end of the block, which then raises the first error."""
    stopping, errors = threading.Event(), []

    def repeat(step):
        try:
            while not stopping.wait(pause):
                step()
        except Exception as error:
            errors.append(error)

    threads = [threading.Thread(target=repeat, args=[step], daemon=True) for step in steps]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        stopping.set()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def make_publisher(cluster):
    admin = cluster.client(1)
    return lambda: publish_next(cluster, admin)


# --- against the same without delay ---


def compare_reads(far, near, options):
    """One read at a time, at the two clusters in turn. The config changes ten times a second."""
    measurements = []
    with run_periodically(0.1, make_publisher(far), make_publisher(near)):
        for name, protocol in PROTOCOLS.items():
            pairs = zip(far.observers, near.observers)
            instances = [
                (side, protocol(node, side.access_key, "reader"))
                for pair in pairs
                for side, node in zip((far, near), pair)
            ]
            elapsed, end = {far: [], near: []}, time.monotonic() + options.seconds / 2
            while time.monotonic() < end:
                for side, instance in random.sample(instances, len(instances)):
                    started_at = time.perf_counter()
                    instance.read()
                    elapsed[side].append((time.perf_counter() - started_at) * 1e6)
            for _, instance in instances:
                instance.close()
            medians = [statistics.median(duration) for duration in elapsed.values()]
            cells = (
                f"{statistics.median(duration):.0f} µs, p99 {statistics.quantiles(duration, n=100)[-1]:,.0f}"
                for duration in elapsed.values()
            )
            description = f"read at a site, median latency against no delay: {name}"
            measurements.append(Measurement(description, *cells, medians[0] / medians[1], maximum=1.2, unit="×"))
    return measurements


def compare_publishes(far, near, options):
    """Many short rounds, because single ones differ much. The sites catch up between them."""
    rates, load = {far: [], near: []}, ["--connections", CLIENTS, "--size", SIZE, "--keep", "--warmup", "500ms"]
    for number in range(options.rounds * 2):
        for side in (far, near) if number % 2 else (near, far):
            leader, before = side[side.wait_leader()], cpu_seconds(side.delay_line.pid)
            report = run_http_load(leader, side.token, "publish", *load, "--duration", f"{options.seconds * 300}ms")
            finished = time.monotonic()
            side.wait_caught_up()
            rates[side].append(report["per_second"])
            log_progress(
                f"  publishes, {'with' if side is far else 'no'} delay: {rates[side][-1]:,.0f}/s; all nodes have them "
                f"{time.monotonic() - finished:.1f} s later; delay_line took {cpu_seconds(side.delay_line.pid) - before:.2f} s"
            )
    description = f"publishes at the voters, {CLIENTS} clients, against no delay"
    return Measurement(
        description, format_rate(rates[far]), format_rate(rates[near]), ratio(*rates.values()), minimum=0.9, unit="×"
    )


def milliseconds_to_last_watcher(cluster, options):
    """From the start of a publish at the leader until each watcher of both sites has its response: the median of rounds."""
    per_protocol = WATCHERS // 2 // len(WATCHING)
    watchers = [
        protocol(node, cluster.access_key, f"watcher-{number}")
        for node in cluster.observers
        for protocol in WATCHING.values()
        for number in range(per_protocol)
    ]
    admin, elapsed = cluster.client(cluster.wait_leader()), []
    for watcher in watchers:
        watcher.read()
    for _ in range(options.rounds * 3):
        with select.epoll() as waiting:
            for watcher in watchers:
                watcher.watch()
                waiting.register(watcher.socket, select.EPOLLIN | select.EPOLLONESHOT)
            wait_until(
                lambda: all(node.metrics()["config_center_watchers"] >= WATCHERS // 2 for node in cluster.observers),
                "all wait",
            )
            assert not waiting.poll(0), "a watcher was told before the publish"
            started_at, left = time.monotonic(), len(watchers)
            number = publish_next(cluster, admin)
            while left:
                reported = waiting.poll(30)
                assert reported, f"{left} watchers are not told"
                left -= len(reported)
            elapsed.append((time.monotonic() - started_at) * 1000)
        for watcher in watchers:
            watcher.wait_for_change()
            assert watcher.read() == number
    for watcher in watchers:
        watcher.close()
    log_progress(f"  last watcher: {', '.join(f'{duration:.0f}' for duration in elapsed)} ms")
    return statistics.median(elapsed)


def measure_delay(directory, options):
    """The two clusters run at the same time."""
    with (
        NamespaceNetwork() as testbed,
        two_sites(directory / "far", testbed) as far,
        two_sites(directory / "near", testbed, delay=0, first=11) as near,
    ):
        measurements = compare_reads(far, near, options)
        for side in (far, near):
            side.wait_caught_up()
        ours, theirs = (milliseconds_to_last_watcher(side, options) for side in (far, near))
        assert ours > DELAY * 1000, "the sites are not delayed"
        description = (
            f"{WATCHERS:,} watchers of all protocols in each site: last one told after a publish, less the delay"
        )
        measurements.append(
            Measurement(description, f"{ours:.0f} ms", f"{theirs:.0f} ms", ours - DELAY * 1000, maximum=100, unit="ms")
        )
        return [*measurements, compare_publishes(far, near, options)]


# --- a site that is cut off ---


class Site:
    """Chooses nodes as the site's load balancer does: those that are ready, or else those that run."""

    def __init__(self, nodes, key):
        self.nodes, self.access_key, self.running, self.ready = nodes, key, set(nodes), set(nodes)
        self.reads, self.failures, self.latest_revision = 0, collections.Counter(), {}

    def restart(self, nodes, mode):
        """`mode`: "stop" or "kill"."""
        self.running, self.ready = self.running - set(nodes), self.ready - set(nodes)
        for node in nodes:
            getattr(node, mode)()
        started_at = time.monotonic()
        for node in nodes:
            node.start(wait=False)
        for node in nodes:
            wait_until(lambda: node.probe("/readyz"), "it accepts connections")
            self.running = self.running | {node}
        listening = time.monotonic() - started_at
        for node in nodes:
            node.wait_ready()
            self.ready = self.ready | {node}
        log_progress(
            f"  {mode} {len(nodes)}: listens after {listening:.1f} s, ready after {time.monotonic() - started_at:.1f} s"
        )

    def use(self, name, requests):
        """Calls `requests` with a node and a new instance at it. An error is a failure, unless its node was ended meanwhile."""
        if not (nodes := list(self.ready or self.running)):
            return
        node = random.choice(nodes)
        start = node.starts
        try:
            with contextlib.closing(PROTOCOLS[name](node, self.access_key, name)) as instance:
                requests(node, instance)
        except FAILURES as error:
            if node in self.running and node.starts == start:
                self.failures[f"{name}: {error!r}"[:200]] += 1

    def reader(self, name):
        def read(node, instance):
            known, number = self.latest_revision.get((node, name), 0), instance.read()
            self.reads += 1
            if number < known:
                raise RequestError("older than the last read at this node")
            self.latest_revision[node, name] = number

        return lambda: self.use(name, read)

    def watcher(self, name, received, last):
        """Reads only when it connects or is told, and puts the number into heard[name]. Ends with the number last[0]."""

        def follow(_, instance):
            received[name] = instance.read()
            while [received[name]] != last:
                instance.watch()
                if instance.wait_for_change():
                    received[name] = instance.read()

        return lambda: [received.get(name)] == last or self.use(name, follow)


def measure_cut(directory, options):
    """All packets between the first site and the other nodes are dropped. In this time its observers restart one after
    the other, and later both are killed. Publishes end before the link returns, so only catching up wakes the watchers."""
    seconds = 40 if options.quick else 600
    with NamespaceNetwork() as testbed, two_sites(directory / "cut", testbed) as cluster:
        site, admin, received, last = Site(cluster.sites[0], cluster.access_key), cluster.client(1), {}, []
        published = []

        def publish():
            published.append(publish_next(cluster, admin))
            admin.publish(f"dev/shop/others/{published[-1]}.properties", content(published[-1]))

        with run_periodically(
            0.1, *map(site.reader, PROTOCOLS), *(site.watcher(name, received, last) for name in WATCHING)
        ):
            with run_periodically(0.1, publish):
                wait_until(
                    lambda: len(received) == len(WATCHING) and min(received.values()) > 10, "the watchers follow"
                )
                testbed.isolate([node.number for node in site.nodes])
                started_at = time.monotonic()
                for part, nodes, mode in (
                    (1, site.nodes[:1], "stop"),
                    (1, site.nodes[1:], "stop"),
                    (2, site.nodes, "kill"),
                ):
                    time.sleep(max(0, started_at + seconds * part / 4 - time.monotonic()))
                    site.restart(nodes, mode)
                time.sleep(max(0, started_at + seconds - time.monotonic()))
            behind = published[-1] - max(site.latest_revision.values())
            assert behind > 0 and all(node.metrics()["config_center_stale"] for node in site.nodes), "it is not cut off"
            last.append(published[-1])
            testbed.heal()
            healed = time.monotonic()
            wait_until(
                lambda: set(received.values()) | set(site.latest_revision.values()) == set(last),
                "all have the last number",
            )
            caught_up = time.monotonic() - healed
        cluster.wait_converged()
    for failure, count in site.failures.items():
        log_progress(f"  {count} × {failure}")
    description = f"a site cut off for {seconds} s, with restarts"
    return [
        Measurement(
            f"{description}: failed requests while a node runs",
            f"{site.reads:,} reads",
            "",
            site.failures.total(),
            maximum=0,
        ),
        Measurement(
            f"{description}: all its readers and watchers are current after",
            f"{2 * behind:,} publishes missed; equal checksums",
            "",
            caught_up,
            maximum=10,
            unit="s",
        ),
    ]


MEASUREMENTS = {"delay": measure_delay, "cut": measure_cut}
