"""The same loads on a peer, on this build and on the other build. Only one of them runs at a time."""

import statistics
import time
import typing

from common import Measurement, log_progress
from peers import loads
from peers.loads import IMPORTERS, PUBLISHERS, READERS
from peers.servers import ConfigCenter, Consul, RNacos, retry
from peers.wire import NacosProtocol, exchange

# The rows that have a bar.
PUBLISHES = f"publishes, {PUBLISHERS} connections"
SPREAD_READS = "reads spread over all configs"
IMPORT_CPU = "CPU time to create the configs, with background work"
AFTER_ALL_LOADS = "after all loads"
PEER_BARS = {
    RNacos: {PUBLISHES: {"minimum": 2}, f"{SPREAD_READS}: CPU time of each": {"maximum": 0.45}},
    Consul: {PUBLISHES: {"minimum": 2}},
}
OTHER_BUILD_BARS = {IMPORT_CPU: {"maximum": 0.4}, f"anonymous memory {AFTER_ALL_LOADS}": {"maximum": 0.7}}


class Figure(typing.NamedTuple):
    value: float
    unit: str
    note: str = ""

    @property
    def is_rate(self):
        return self.unit == "/s"

    def text(self):
        digits = 0 if self.value >= 100 else 1 if self.value >= 10 else 2
        return f"{self.value:,.{digits}f}{'' if self.is_rate else ' '}{self.unit} {self.note}".strip()


def compare(description, ours, theirs, **bar):
    figure = ours.value / theirs.value if theirs.value else float("inf")
    return Measurement(description, ours.text(), theirs.text(), figure, unit="×", **bar)


def compare_with_peer(title, ours, theirs, bars):
    for description, figure in ours.items():
        yield compare(f"{title}: {description}", figure, theirs[description], **bars.get(description, {}))


def rate_figure(rates):
    return Figure(statistics.median(rates), "/s", f"({min(rates):,.0f} to {max(rates):,.0f})" if rates[1:] else "")


def throughput_figures(description, throughput):
    yield description, rate_figure(throughput.rates)
    yield f"{description}: CPU time of each", Figure(throughput.cpu_microseconds, "µs")


def memory_figures(server, when, pause=2):
    time.sleep(pause)  # allocators return memory with a delay
    yield f"resident memory {when}", Figure(server.memory_mib("VmRSS"), "MiB")
    yield f"anonymous memory {when}", Figure(server.memory_mib("RssAnon"), "MiB")


def seconds_since(started_at):
    return Figure(time.monotonic() - started_at, "s")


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
    yield IMPORT_CPU, Figure(idle - before, "s", f"({idle - acknowledged:.1f} s after the last response)")
    yield from memory_figures(server, "with the configs")

    server.stop()
    started_at = time.monotonic()
    server.start()
    retry(lambda: exchange(server.port, protocol(server.token).read(*loads.config_name(configs - 1))))
    yield "restart, until the last config is read", seconds_since(started_at)
    yield from memory_figures(server, "after the restart")
    server.wait_idle()


def publish_figures(server, protocol, options):
    yield from throughput_figures("publishes, one connection", loads.publish(server, protocol, 1, 1, options.rounds))
    yield from throughput_figures(
        PUBLISHES, loads.publish(server, protocol, PUBLISHERS, options.seconds, options.rounds)
    )


def node_figures(server, protocol, options):
    configs, listeners = loads.config_count(options), 100 if options.quick else 2000
    has_grpc, grpc_seconds = protocol is NacosProtocol, options.seconds + 1
    yield from startup_figures(server, protocol, configs)
    for description, count in (("reads of one config", 1), (SPREAD_READS, configs)):
        yield from throughput_figures(description, loads.read(server, protocol, count, options.seconds, options.rounds))

    change = f"a change reaches {listeners:,} listeners"
    elapsed, used = loads.notify(server, protocol, listeners, options.rounds + 2)
    yield change, Figure(elapsed, "ms")
    yield f"{change}: CPU time", Figure(used, "ms")
    server.wait_idle()  # it closes their connections
    if has_grpc:
        yield from throughput_figures("reads by gRPC", loads.run_grpc(server, "query", READERS, grpc_seconds))
        yield f"{change} by gRPC", Figure(loads.notify_grpc(server, listeners, options.rounds + 2), "ms")

    yield from publish_figures(server, protocol, options)
    if has_grpc:
        yield from throughput_figures(
            f"{PUBLISHES}, by gRPC", loads.run_grpc(server, "publish", PUBLISHERS, grpc_seconds)
        )
    yield from memory_figures(server, AFTER_ALL_LOADS, pause=0)


def cluster_figures(server, protocol, options):
    loads.start_and_publish(server, protocol)
    loads.create_configs(server, protocol, loads.PUBLISHED_CONFIGS)
    server.wait_idle()
    yield from publish_figures(server, protocol, options)


def collect(figures, server, protocol, options):
    """{description: Figure}"""
    results = {}
    with server:
        for description, figure in figures(server, protocol, options):
            log_progress(f"  {server.name}: {description}: {figure.text()}")
            results[description] = figure
    return results


def measure_node(peer, directory, options):
    directory /= peer.name
    theirs = collect(node_figures, peer(directory / "theirs"), peer.protocol, options)
    ours = collect(node_figures, ConfigCenter(directory / "ours"), peer.protocol, options)
    rows = list(compare_with_peer(peer.name, ours, theirs, PEER_BARS[peer]))
    if options.against:
        other = ConfigCenter(directory / "before", program=options.against, name="the other build")
        before = collect(node_figures, other, peer.protocol, options)
        rows += [
            compare(
                f"{other.name}, by {peer.protocol.name}: {description}", ours[description], before[description], **bar
            )
            for description, bar in OTHER_BUILD_BARS.items()
        ]
    return rows


def measure_cluster(peer, directory, options):
    directory /= f"{peer.name}-cluster"
    theirs = collect(cluster_figures, peer(directory / "theirs", is_cluster=True), peer.protocol, options)
    ours = collect(cluster_figures, ConfigCenter(directory / "ours", is_cluster=True), peer.protocol, options)
    return list(compare_with_peer(f"{peer.name}, three nodes", ours, theirs, bars={}))
