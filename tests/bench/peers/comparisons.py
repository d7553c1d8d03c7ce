"""The same loads on this build, on a peer and on the other build.

The speed of a shared machine drifts. So all servers run at once, and take turns under each load in short rounds."""

import contextlib
import functools
import statistics
import time
import typing

from common import Measurement, alternate, bare_sync_microseconds, log_progress, ratio
from peers import loads
from peers.loads import IMPORTERS, PUBLISHERS, READERS
from peers.servers import ConfigCenter, Consul, RNacos, retry
from peers.wire import NacosProtocol, exchange

# The rows that have a bar.
PUBLISHES = f"publishes, {PUBLISHERS} connections"
SINGLE_PUBLISHES = "publishes, one connection"
BEYOND_SYNC = f"{SINGLE_PUBLISHES}: time beyond one bare fdatasync, against their whole publish"
SPREAD_READS = "reads spread over all configs"
IMPORT_CPU = "CPU time to create the configs, with background work"
AFTER_ALL_LOADS = "after all loads"
PEER_BARS = {
    RNacos: {
        PUBLISHES: {"minimum": 2},
        BEYOND_SYNC: {"maximum": 0.5},
        f"{SPREAD_READS}: CPU time of each": {"maximum": 0.4},
    },
    Consul: {PUBLISHES: {"minimum": 2}},
}
OTHER_BUILD_BARS = {IMPORT_CPU: {"maximum": 0.4}, f"anonymous memory {AFTER_ALL_LOADS}": {"maximum": 0.7}}


class Figure(typing.NamedTuple):
    samples: list[float]  # one for each round
    unit: str
    note: str = ""

    def text(self):
        """The median, and the range of the rounds."""
        median = statistics.median(self.samples)
        digits = 0 if median >= 100 else 1 if median >= 10 else 2
        spread = f"({min(self.samples):,.{digits}f} to {max(self.samples):,.{digits}f})" if self.samples[1:] else ""
        return f"{median:,.{digits}f}{'' if self.unit == '/s' else ' '}{self.unit} {spread or self.note}".strip()


def compare(description, ours, theirs, **bar):
    return Measurement(description, ours.text(), theirs.text(), ratio(ours.samples, theirs.samples), unit="×", **bar)


def throughput_figures(description, rounds):
    yield description, Figure([throughput.rate for throughput in rounds], "/s")
    yield f"{description}: CPU time of each", Figure([throughput.cpu_microseconds for throughput in rounds], "µs")


def memory_figures(server, when, pause=2):
    time.sleep(pause)  # allocators return memory with a delay
    yield f"resident memory {when}", Figure([server.memory_mib("VmRSS")], "MiB")
    yield f"anonymous memory {when}", Figure([server.memory_mib("RssAnon")], "MiB")


def seconds_since(started_at):
    return Figure([time.monotonic() - started_at], "s")


def startup_figures(server, protocol, configs):
    started_at = time.monotonic()
    loads.start_and_publish(server, protocol)
    yield "first start, until a publish succeeds", seconds_since(started_at)
    yield from memory_figures(server, "when empty")

    started_at, before = time.monotonic(), server.cpu_seconds()
    loads.create_configs(server, protocol, configs)
    acknowledged = server.cpu_seconds()
    yield f"create {configs:,} configs, {IMPORTERS} connections", seconds_since(started_at)
    idle = server.wait_idle(window=1)
    yield IMPORT_CPU, Figure([idle - before], "s", f"({idle - acknowledged:.1f} s after the last response)")
    yield from memory_figures(server, "with the configs")

    server.stop()
    started_at = time.monotonic()
    server.start()
    retry(lambda: exchange(server.port, protocol(server.token).read(*loads.config_name(configs - 1))))
    yield "restart, until the last config is read", seconds_since(started_at)
    yield from memory_figures(server, "after the restart")
    server.wait_idle()


class Contest:
    """Collects `figures`, which has {description: Figure} for each of the servers. The first one is this build."""

    def __init__(self, servers, protocol, options):
        self.servers, self.protocol, self.options = servers, protocol, options
        self.figures = [{} for _ in servers]

    def record(self, index, figures):
        for description, figure in figures:
            log_progress(f"  {self.servers[index].name}: {description}: {figure.text()}")
            self.figures[index][description] = figure

    def run_once(self, figures):
        for index, server in enumerate(self.servers):
            self.record(index, figures(server))

    def run_throughput(self, description, load):
        for index, rounds in enumerate(alternate(load, self.servers, self.options.rounds)):
            self.record(index, throughput_figures(description, rounds))

    def run_http(self, description, load, **arguments):
        self.run_throughput(
            description, functools.partial(load, protocol=self.protocol, seconds=self.options.seconds, **arguments)
        )

    def run_grpc(self, description, operation, clients):
        if self.protocol is NacosProtocol:
            self.run_throughput(
                description, lambda server: loads.run_grpc(server, operation, clients, self.options.seconds)
            )

    def run_notifications(self):
        listeners = 100 if self.options.quick else 2000
        change = f"a change reaches {listeners:,} listeners"
        results = alternate(lambda server: loads.notify(server, self.protocol, listeners), self.servers, 3)
        for index, rounds in enumerate(results):
            elapsed, used = (Figure(list(samples), "ms") for samples in zip(*rounds))
            self.record(index, [(change, elapsed), (f"{change}: CPU time", used)])
        if self.protocol is NacosProtocol:
            results = alternate(lambda server: loads.notify_grpc(server, listeners), self.servers, 3)
            for index, rounds in enumerate(results):
                self.record(index, [(f"{change} by gRPC", Figure(rounds, "ms"))])

    def run_publishes(self):
        self.run_http(SINGLE_PUBLISHES, loads.publish, connections=1)
        self.run_http(PUBLISHES, loads.publish, connections=PUBLISHERS)

    def compare(self, title, index, bars):
        for description, ours in self.figures[0].items():
            yield compare(
                f"{title}: {description}", ours, self.figures[index][description], **bars.get(description, {})
            )


def compare_beyond_sync(contest, directory):
    """r-nacos does not sync, so this compares only the work around it."""
    sync = bare_sync_microseconds(directory)
    ours, theirs = ([1e6 / rate for rate in figures[SINGLE_PUBLISHES].samples] for figures in contest.figures[:2])
    log_progress(f"  a bare fdatasync takes {sync:.0f} µs")
    beyond = Figure([elapsed - sync for elapsed in ours], "µs")
    return compare(f"{RNacos.name}: {BEYOND_SYNC}", beyond, Figure(theirs, "µs"), **PEER_BARS[RNacos][BEYOND_SYNC])


def measure_node(peer, directory, options):
    directory /= peer.name
    servers = [ConfigCenter(directory / "ours"), peer(directory / "theirs")]
    if options.against:
        servers.append(ConfigCenter(directory / "before", program=options.against, name="the other build"))
    contest, configs = Contest(servers, peer.protocol, options), loads.config_count(options)
    with contextlib.ExitStack() as stack:
        for server in servers:
            stack.enter_context(server)
        contest.run_once(lambda server: startup_figures(server, peer.protocol, configs))
        contest.run_http("reads of one config", loads.read, configs=1)
        contest.run_http(SPREAD_READS, loads.read, configs=configs)
        contest.run_grpc("reads by gRPC", "query", READERS)
        contest.run_notifications()
        contest.run_publishes()
        rows = [compare_beyond_sync(contest, directory)] if peer is RNacos else []
        contest.run_grpc(f"{PUBLISHES}, by gRPC", "publish", PUBLISHERS)
        contest.run_once(lambda server: memory_figures(server, AFTER_ALL_LOADS, pause=0))
    rows = [*contest.compare(peer.name, 1, PEER_BARS[peer]), *rows]
    if options.against:
        other = contest.compare(f"the other build, by {peer.protocol.name}", 2, OTHER_BUILD_BARS)
        rows += [row for row in other if row.maximum is not None]
    return rows


def measure_cluster(peer, directory, options):
    directory /= f"{peer.name}-cluster"
    with (
        ConfigCenter(directory / "ours", is_cluster=True) as ours,
        peer(directory / "theirs", is_cluster=True) as theirs,
    ):
        for server in (ours, theirs):
            loads.start_and_publish(server, peer.protocol)
            loads.create_configs(server, peer.protocol, loads.PUBLISHED_CONFIGS)
            server.wait_idle()
        contest = Contest([ours, theirs], peer.protocol, options)
        contest.run_publishes()
    return list(contest.compare(f"{peer.name}, three nodes", 1, bars={}))
