"""Compares publishes on a node with gigabytes of old releases with those on an empty node."""

import base64
import json
import os
import subprocess
import time
from statistics import mean

from backups import publish_count
from common import BUILD, CLIENTS, SIZE, Measurement, log_progress, use_binary
from harness.client import log_in
from harness.command import Command
from harness.node import Node

BYTES = 4_000_000_000
QUICK = {
    "size": 1_500_000_000,
    "minutes": 0.5,
    "raft_snapshot_entries": 50_000,
}  # so that the log is compacted within half a minute
LARGE = 250_000  # bytes of each release that fills the state
MINUTES = 2
WINDOW = 10  # seconds


class BenchmarkTarget:
    """Rates of each second, and the 99th percentile of all latencies, over MINUTES."""

    def __init__(self, directory, binary, large, size=BYTES, minutes=MINUTES, **settings):
        with use_binary(binary):
            node = Node(directory, **settings).start()
            home = Command(directory / "home", node, CONFIG_CENTER_TOKEN=log_in(node, validate=False).token)
            if large:
                self._fill(node, size)
                os.sync()  # pending disk writes must not affect the measurement
            started_at = node.metrics().get("config_center_raft_snapshots_total", 0)
            load = home.http_load.start(
                "publish",
                "--connections",
                CLIENTS,
                "--size",
                SIZE,
                "--duration",
                f"{minutes * 60:.0f}s",
                "--warmup",
                "5s",
                "-o",
                "json",
            )
            self.rates = []
            end = time.monotonic() + 5 + minutes * 60 - 1  # before the load's
            time.sleep(6)
            at, count = time.monotonic(), publish_count(node)
            while at + 1 < end:
                time.sleep(max(0, at + 1 - time.monotonic()))
                now, total = time.monotonic(), publish_count(node)
                self.rates.append((total - count) / (now - at))
                at, count = now, total
            output, errors = load.communicate(timeout=300)
            assert load.returncode == 0, errors
            self.latency = json.loads(output)["latency_ms"]
            self.size = (node.data / "state.db").stat().st_size
            self.snapshots = node.metrics().get("config_center_raft_snapshots_total", 0) - started_at
            node.kill()
        subprocess.run(["rm", "-r", node.data], check=True)
        self.slowest = min(mean(self.rates[first : first + WINDOW]) for first in range(len(self.rates) - WINDOW + 1))
        log_progress(
            f"  {self.size / 1e9:.1f} GB of state: {mean(self.rates):,.0f}/s, slowest {WINDOW} s {self.slowest:,.0f}/s, latencies {self.latency}, "
            f"{self.snapshots:.0f} snapshots"
        )

    @staticmethod
    def _fill(node, size):
        started_at, admin = time.monotonic(), log_in(node, validate=False)
        while (node.data / "state.db").stat().st_size < size:
            # Random, because the state compresses contents.
            admin.publish("dev/filler/default/large.txt", base64.b64encode(os.urandom(LARGE * 3 // 4)))
        log_progress(f"  filled in {time.monotonic() - started_at:.0f} s")


def measure_large(directory, options):
    mode = QUICK if options.quick else {}
    minutes = mode.get("minutes", MINUTES)
    measurements = []
    for name, binary in (
        ("", BUILD / "config-center"),
        *((("the other build: ", options.against),) if options.against else ()),
    ):
        empty, large = (
            BenchmarkTarget(directory / f"{'large' if filled else 'empty'}-{len(measurements)}", binary, filled, **mode)
            for filled in (False, True)
        )
        measurements += [
            Measurement(
                f"{name}publish, {SIZE} bytes, {CLIENTS} clients, with {large.size / 1e9:.1f} GB of state: slowest {WINDOW} s of {minutes * 60:.0f}, "
                "against an empty state",
                f"{large.slowest:,.0f}/s",
                f"{empty.slowest:,.0f}/s",
                large.slowest / empty.slowest,
                minimum=0.9,
                unit="×",
            ),
            Measurement(
                f"{name}the same, 99th percentile of latency",
                f"{large.latency['p99']:.1f} ms",
                f"{empty.latency['p99']:.1f} ms",
                large.latency["p99"] / empty.latency["p99"],
                maximum=1.5,
                unit="×",
            ),
        ]
    return measurements


MEASUREMENTS = {"large": measure_large}
