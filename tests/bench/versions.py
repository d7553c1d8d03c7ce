"""Compares this build with another one, such as the last release: publishes, reads and memory with one and three nodes;
how long three nodes are without a leader; how long documents are checked; how fast a node with many configs starts."""

import json
import statistics

from cluster import FailoverBenchmark
from common import (
    BUILD,
    CLIENTS,
    CONTENT,
    SIZE,
    Measurement,
    cpu_seconds,
    format_rate,
    import_configs,
    log_progress,
    parameter_name,
    ratio,
    use_binary,
    wrk,
)
from harness.client import config_path, log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.command import Command
from harness.node import Node
from start import compare_start

ADDRESS = "dev/bench/default/read.txt"
MAX_SLOWDOWN = 1.05  # the most that a duration may grow


class BenchmarkTarget:
    def __init__(self, directory, binary, count):
        self.publishes, self.reads = [], []
        with use_binary(binary):
            if count == 1:
                self.nodes = [Node(directory / "node").start()]
                self.token = log_in(self.nodes[0], validate=False).token
            else:
                self.cluster = Cluster(
                    directory, network=LoopbackNetwork(), raft_election_timeout="1s", raft_heartbeat_interval="100ms"
                ).start()
                self.nodes, self.token = list(self.cluster), self.cluster.token
        self.admin = log_in(self.nodes[0], validate=False)
        self.admin.publish(ADDRESS, CONTENT)

    def publish(self, seconds):
        shares = [CLIENTS // len(self.nodes)] * len(self.nodes)
        loads = [
            Command(item.directory / "home", item, CONFIG_CENTER_TOKEN=self.token).http_load.start(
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
            for item, clients in zip(self.nodes, shares)
        ]
        total = 0
        for load in loads:
            output, errors = load.communicate(timeout=300)
            assert load.returncode == 0, errors
            total += json.loads(output)["per_second"]
        self.publishes.append(total)

    def read(self, seconds):
        self.reads.append(wrk(self.nodes[0].url + config_path(ADDRESS), seconds, self.token))

    def memory(self):
        """MiB of all its nodes."""
        return sum(node.resident_bytes() for node in self.nodes) / 2**20

    def stop(self):
        for node in self.nodes:
            node.kill()


def compare(directory, options, count):
    description = ("one node" if count == 1 else "three nodes") + ", against the other build"
    sides = [
        BenchmarkTarget(directory / f"new-{count}", BUILD / "config-center", count),
        BenchmarkTarget(directory / f"old-{count}", options.against, count),
    ]
    ours, theirs = sides
    for side in sides:
        import_configs(side.admin)
    memory = [item.memory() for item in sides]
    for load in ("read", "publish"):
        for _ in range(options.rounds):
            for side in sides:
                getattr(side, load)(options.seconds)
            sides.reverse()  # alternates the order, because pending disk writes slow down the next side
            log_progress(
                f"  {description}, {load}: {getattr(ours, load + ('s' if load == 'read' else 'es'))[-1]:,.0f}/s, "
                f"the other {getattr(theirs, load + ('s' if load == 'read' else 'es'))[-1]:,.0f}/s"
            )
    for side in sides:
        side.stop()
    return [
        Measurement(
            f"{description}: publish, 256 bytes, {CLIENTS} clients",
            format_rate(ours.publishes),
            format_rate(theirs.publishes),
            ratio(ours.publishes, theirs.publishes),
            minimum=0.95,
            unit="×",
        ),
        Measurement(
            f"{description}: read",
            format_rate(ours.reads),
            format_rate(theirs.reads),
            ratio(ours.reads, theirs.reads),
            minimum=0.95,
            unit="×",
        ),
        Measurement(
            f"{description}: memory with 100,000 configs",
            f"{memory[0]:.0f} MiB",
            f"{memory[1]:.0f} MiB",
            memory[0] / memory[1],
            maximum=1.1,
            unit="×",
        ),
    ]


def compare_failover(directory, options):
    """Kills the leaders of two clusters in turn, while the other cluster is idle."""
    binaries = [BUILD / "config-center", options.against]
    sides = []
    for name, binary in zip(("new", "old"), binaries):
        with use_binary(binary):
            sides.append(FailoverBenchmark(directory / f"{name}-failover"))
    for _ in range(options.kills):
        for side, binary in zip(sides, binaries):
            with use_binary(binary):  # the node is started again
                side.kill()
        log_progress(f"  failover: {sides[0].durations[-1]:.3f} s, the other {sides[1].durations[-1]:.3f} s")
    for side in sides:
        side.cluster.stop()
    ours, theirs = (statistics.median(side.durations) for side in sides)
    return [
        Measurement(
            f"three nodes: kill -9 of the leader to the next acknowledged write, median of {options.kills}",
            f"{ours:.3f} s ({sides[0].range()})",
            f"{theirs:.3f} s ({sides[1].range()})",
            ours / theirs,
            maximum=1.25,
            unit="×",
        )
    ]


# A document of one MiB for each format: its beginning, the part that is repeated with a number, and its end.
DOCUMENTS = {
    "yaml": (
        "",
        'service-%d:\n  host: a.example.com\n  port: 8080 # of the pool\n  url: "http://a/?b=1"\n  paths:\n    - /a\n    - /b c\n',
        "",
    ),
    "json": (
        "{",
        '"service-%d": {\n  "host": "a.example.com",\n  "port": 8080,\n  "paths": ["/a", "/b c"]\n},\n',
        '"end": true}',
    ),
    "toml": ("", '[service-%d]\nhost = "a.example.com"\nport = 8080 # of the pool\npaths = ["/a", "/b c"]\n', ""),
    "properties": ("", "# of the pool\nservice-%d.host=a.example.com\nservice.port = 8080\nservice.paths[0]=/a\n", ""),
    "xml": (
        "<a>",
        '<service name="service-%d">\n  <host>a.example.com</host>\n  <port n="1">8080</port>\n</service>\n',
        "</a>",
    ),
}


def document(extension):
    begin, block, end = DOCUMENTS[extension]
    blocks, size = [], 0
    while size < 2**20 - 500:
        blocks.append(block % len(blocks))
        size += len(blocks[-1])
    return begin + "".join(blocks) + end


def compare_checks(directory, options):
    """The time to check a document of one MiB, for each format: the minimum of many rounds."""
    sides = [
        BenchmarkTarget(directory / "new-check", BUILD / "config-center", 1),
        BenchmarkTarget(directory / "old-check", options.against, 1),
    ]
    measurements = []
    for extension in DOCUMENTS:
        address, content = f"dev/bench/default/large.{extension}", document(extension)
        bodies = {side: {parameter_name(side.admin, "address"): address, "content": content} for side in sides}
        best = {side: float("inf") for side in sides}
        for _ in range(10 * options.rounds):
            for side in sides:
                pid = side.nodes[0].process.pid
                before = cpu_seconds(pid)
                response = side.admin.post("/v1/check", bodies[side], expect=200).json()
                best[side] = min(best[side], cpu_seconds(pid) - before)
                assert not any(problem["severity"] == "error" for problem in response["problems"]), response
        ours, theirs = (best[side] for side in sides)
        measurements.append(
            Measurement(
                f"check of 1 MiB of {extension}",
                f"{ours * 1000:.1f} ms",
                f"{theirs * 1000:.1f} ms",
                ours / theirs,
                maximum=1.25,
                unit="×",
            )
        )
        log_progress(f"  check, {extension}: {ours * 1000:.1f} ms, the other {theirs * 1000:.1f} ms")
    for side in sides:
        side.stop()
    return measurements


MEASUREMENTS = {
    "one": lambda directory, options: compare(directory, options, 1),
    "three": lambda directory, options: compare(directory, options, 3),
    "failover": compare_failover,
    "check": compare_checks,
    "start": lambda directory, options: compare_start(directory, options, maximum=MAX_SLOWDOWN),
}
