"""Compares this build with another one, such as the last release: publishes, reads and memory with one and three nodes;
how long three nodes are without a leader; how long documents are checked; how fast a node with many configs starts."""

import json
import statistics

from cluster import Failovers
from common import (
    BUILD,
    CLIENTS,
    CONTENT,
    SIZE,
    Bar,
    import_configs,
    per_second,
    processor_seconds,
    program,
    ratio,
    say,
    wrk,
)
from harness.client import config, log_in
from harness.cluster.bed import Loopback
from harness.cluster.group import Group
from harness.command import Command
from harness.node import Node
from start import compare_start

KEY = "dev/bench/default/read.txt"
SLOWER = 1.05  # the most that a duration may grow


class Side:
    def __init__(self, folder, binary, count):
        self.publishes, self.reads = [], []
        with program(binary):
            if count == 1:
                self.nodes = [Node(folder / "node").start()]
                self.token = log_in(self.nodes[0], checked=False).token
            else:
                self.group = Group(
                    folder, place=Loopback(), raft_election_timeout="1s", raft_heartbeat_interval="100ms"
                ).start()
                self.nodes, self.token = list(self.group), self.group.token
        self.admin = log_in(self.nodes[0], checked=False)
        self.admin.publish(KEY, CONTENT)

    def publish(self, seconds):
        shares = [CLIENTS // len(self.nodes)] * len(self.nodes)
        loads = [
            Command(each.folder / "home", each, CONFIG_CENTER_TOKEN=self.token).http_load.start(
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
            for each, clients in zip(self.nodes, shares)
        ]
        total = 0
        for load in loads:
            output, errors = load.communicate(timeout=300)
            assert load.returncode == 0, errors
            total += json.loads(output)["per_second"]
        self.publishes.append(total)

    def read(self, seconds):
        self.reads.append(wrk(self.nodes[0].url + config(KEY), seconds, self.token))

    def memory(self):
        """MiB of all its nodes."""
        return sum(each.resident() for each in self.nodes) / 2**20

    def stop(self):
        for each in self.nodes:
            each.kill()


def compare(folder, options, count):
    what = ("one node" if count == 1 else "three nodes") + ", against the other build"
    sides = [
        Side(folder / f"new-{count}", BUILD / "config-center", count),
        Side(folder / f"old-{count}", options.against, count),
    ]
    ours, theirs = sides
    for each in sides:
        import_configs(each.admin)
    memory = [each.memory() for each in sides]
    for load in ("read", "publish"):
        for _ in range(options.rounds):
            for each in sides:
                getattr(each, load)(options.seconds)
            sides.reverse()  # alternates the order, because pending disk writes slow down the next side
            say(
                f"  {what}, {load}: {getattr(ours, load + ('s' if load == 'read' else 'es'))[-1]:,.0f}/s, "
                f"the other {getattr(theirs, load + ('s' if load == 'read' else 'es'))[-1]:,.0f}/s"
            )
    for each in sides:
        each.stop()
    return [
        Bar(
            f"{what}: publish, 256 bytes, {CLIENTS} clients",
            per_second(ours.publishes),
            per_second(theirs.publishes),
            ratio(ours.publishes, theirs.publishes),
            least=0.95,
            unit="×",
        ),
        Bar(
            f"{what}: read",
            per_second(ours.reads),
            per_second(theirs.reads),
            ratio(ours.reads, theirs.reads),
            least=0.95,
            unit="×",
        ),
        Bar(
            f"{what}: memory with 100,000 configs",
            f"{memory[0]:.0f} MiB",
            f"{memory[1]:.0f} MiB",
            memory[0] / memory[1],
            most=1.1,
            unit="×",
        ),
    ]


def compare_failover(folder, options):
    """Kills the leaders of two clusters in turn, while the other cluster is idle."""
    binaries = [BUILD / "config-center", options.against]
    sides = []
    for name, binary in zip(("new", "old"), binaries):
        with program(binary):
            sides.append(Failovers(folder / f"{name}-failover"))
    for _ in range(options.kills):
        for side, binary in zip(sides, binaries):
            with program(binary):  # the node is started again
                side.kill()
        say(f"  failover: {sides[0].took[-1]:.3f} s, the other {sides[1].took[-1]:.3f} s")
    for side in sides:
        side.group.stop()
    ours, theirs = (statistics.median(side.took) for side in sides)
    return [
        Bar(
            f"three nodes: kill -9 of the leader to the next acknowledged write, median of {options.kills}",
            f"{ours:.3f} s ({sides[0].range()})",
            f"{theirs:.3f} s ({sides[1].range()})",
            ours / theirs,
            most=1.25,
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


def compare_checks(folder, options):
    """The time to check a document of one MiB, for each format: the minimum of many rounds."""
    sides = [Side(folder / "new-check", BUILD / "config-center", 1), Side(folder / "old-check", options.against, 1)]
    bars = []
    for extension in DOCUMENTS:
        body = {"address": f"dev/bench/default/large.{extension}", "content": document(extension)}
        best = {side: float("inf") for side in sides}
        for _ in range(10 * options.rounds):
            for side in sides:
                pid = side.nodes[0].process.pid
                before = processor_seconds(pid)
                answer = side.admin.post("/v1/check", body, expect=200).json()
                best[side] = min(best[side], processor_seconds(pid) - before)
                assert not any(problem["severity"] == "error" for problem in answer["problems"]), answer
        ours, theirs = (best[side] for side in sides)
        bars.append(
            Bar(
                f"check of 1 MiB of {extension}",
                f"{ours * 1000:.1f} ms",
                f"{theirs * 1000:.1f} ms",
                ours / theirs,
                most=1.25,
                unit="×",
            )
        )
        say(f"  check, {extension}: {ours * 1000:.1f} ms, the other {theirs * 1000:.1f} ms")
    for side in sides:
        side.stop()
    return bars


MEASUREMENTS = {
    "one": lambda folder, options: compare(folder, options, 1),
    "three": lambda folder, options: compare(folder, options, 3),
    "failover": compare_failover,
    "check": compare_checks,
    "start": lambda folder, options: compare_start(folder, options, most=SLOWER),
}
