"""Three nodes with short retention under the steady load of growth_mix.py. Nothing may be much larger in the second half of
the run than in the first.

The load is light, and a failed step is only counted, so it can run beside other work. SIGINT and SIGTERM end it early,
and the halves of the time so far are compared."""

import collections
import contextlib
import http.client
import json
import os
import signal
import sqlite3
import threading
import time

from common import Measurement, cpu_seconds, log_progress
from growth_mix import PERIODS, MixedWorkload
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.command import Command
from harness.node import free_port
from harness.receivers import Endpoint

MAX_GROWTH = 1.1  # the most that a peak may grow
FAILURES = (AssertionError, OSError, http.client.HTTPException)  # of a step
MAX_DELAY = 60  # seconds. Steps that are later than this are left out, so that no burst follows a stall
PROGRESS_INTERVAL = 180  # seconds
PEAKS = {
    "memory": "anonymous memory, KiB",
    "descriptors": "descriptors",
    "files": "files in the data directories",
    "kilobytes": "size of the data directories without reserves, kB",
    "rows": "rows of the states",
    "metrics": "lines of /metrics",
}


def start_cluster(directory, minutes):
    settings = {
        "history_releases": 5,
        "history_audit": "5m",
        "raft_snapshot_entries": max(100, 20 * minutes),  # about six compactions in each half
        "raft_election_timeout": "5s",  # fewer heartbeats, and fewer elections on a busy machine
        "raft_heartbeat_interval": "500ms",
        "security_jwt_expiration": "10m",
        "server_timeout": "20s",
        "server_idle_timeout": "1m",
        "server_trusted_proxies": "127.0.0.1",
        "notifications_receivers": "any",
        "protocols_nacos": "true",
        "backup_schedule_cron": "*/3 * * * *",
        "backup_retention_max_backups": 2,
        "backup_storage_path": directory / "backups",
    }
    if "history.age" in Command(directory / "home")("node", "settings", "reference").stdout:
        settings["history_age"] = "5m"
    else:
        log_progress("  this build has no setting history.age")
    cluster = Cluster(directory, network=LoopbackNetwork(), **settings)
    for node in cluster:
        node.settings["protocols_nacos_grpc_port"] = free_port()
    return cluster.start()


def rows_by_table(node):
    with contextlib.closing(sqlite3.connect(f"{(node.data / 'state.db').as_uri()}?mode=ro", uri=True)) as state:
        tables = state.execute("SELECT name FROM sqlite_master WHERE type = 'table'").fetchall()
        return {name: state.execute(f'SELECT count(*) FROM "{name}"').fetchone()[0] for (name,) in tables}


def take_sample(cluster):
    """Sums of all nodes, so that it does not matter which one leads."""
    totals, tables, sizes = collections.Counter(), collections.Counter(), collections.Counter()
    for node in cluster:
        metrics = node.metrics_page().splitlines()
        # The reserves have a fixed size, and are so large that they would hide growth.
        files = [file for file in node.data.rglob("*") if file.is_file() and not file.name.startswith("reserve")]
        totals.update(
            memory=node.resident_bytes() >> 10,
            descriptors=node.descriptor_count(),
            files=len(files),
            metrics=len(metrics),
        )
        tables.update(rows_by_table(node))
        for file in files:
            sizes[file.relative_to(node.data).parts[0]] += file.stat().st_size // 1000
    return {**totals, "kilobytes": sizes.total(), "rows": tables.total(), "tables": tables, "sizes": sizes}


@contextlib.contextmanager
def stop_signals():
    """An event that SIGINT and SIGTERM set, instead of ending the program."""
    stopped = threading.Event()
    defaults = {number: signal.signal(number, lambda *_: stopped.set()) for number in (signal.SIGINT, signal.SIGTERM)}
    try:
        yield stopped
    finally:
        for number, handler in defaults.items():
            signal.signal(number, handler)


class Soak:
    def __init__(self, cluster, mix, file):
        self.cluster, self.mix, self.file = cluster, mix, file
        self.samples, self.steps, self.failed = [], collections.Counter(), collections.Counter()
        self.started_at, self.initial_cpu_seconds = time.monotonic(), self.cpu_seconds()

    def elapsed(self):
        return time.monotonic() - self.started_at

    def cpu_seconds(self):
        return cpu_seconds(os.getpid(), *(node.process.pid for node in self.cluster))

    def percent_of_core(self):
        return 100 * (self.cpu_seconds() - self.initial_cpu_seconds) / self.elapsed()

    def run(self, seconds, stopped):
        periods = PERIODS | {"sample": min(15, seconds / 20), "progress": min(PROGRESS_INTERVAL, seconds / 4)}
        due = {name: period * self.mix.rng.random() for name, period in periods.items()}
        while self.elapsed() < seconds:
            name = min(due, key=due.get)
            if stopped.wait(max(0, due[name] - self.elapsed())):
                return
            self.cluster.check_running()
            due[name] = max(due[name] + periods[name], self.elapsed() - MAX_DELAY)
            if name == "sample":
                self.sample()
            elif name == "progress":
                self.show_progress()
            else:
                self.step(name)

    def step(self, name):
        self.steps[name] += 1
        try:
            self.mix.step(name)
        except FAILURES as error:
            self.failed[name] += 1
            if self.failed[name] <= 3:
                log_progress(f"  {name} failed at {self.elapsed():.0f} s: {error!r:.400}")

    def sample(self):
        try:
            sample = {"second": round(self.elapsed()), **take_sample(self.cluster), "failed": self.failed.total()}
        except (*FAILURES, sqlite3.OperationalError) as error:  # such as a file that a compaction has just deleted
            log_progress(f"  no sample at {self.elapsed():.0f} s: {error!r:.200}")
            return
        self.samples.append(sample)
        with open(self.file, "a") as file:
            print(json.dumps(sample), file=file)

    def show_progress(self):
        if self.samples:
            figures = ", ".join(f"{name} {self.samples[-1][name]:,}" for name in PEAKS)
            steps = f"{self.failed.total()} of {self.steps.total():,} steps failed"
            log_progress(
                f"  {self.elapsed() / 60:.1f} min: {figures}; {steps}; {self.percent_of_core():.0f} % of a core"
            )

    def peaks(self, get_value):
        """Of the first and the second half."""
        middle = self.samples[-1]["second"] / 2
        first = max(
            get_value(sample) for sample in self.samples if sample["second"] <= middle or sample is self.samples[0]
        )
        return first, max(get_value(sample) for sample in self.samples if sample["second"] >= middle)

    def show_growth(self):
        for kind in ("tables", "sizes"):
            for name in self.samples[-1][kind]:
                first, second = self.peaks(lambda sample: sample[kind][name])
                if second > MAX_GROWTH * first:
                    log_progress(f"  {kind}: {name} grew from {first:,} to {second:,}")

    def bars(self):
        measurements, description = [], f"three nodes for {self.elapsed() / 60:.0f} min"
        for name, title in PEAKS.items():
            first, second = self.peaks(lambda sample: sample[name])
            row = f"{description}, peak of the second half against the first: {title}"
            measurements.append(
                Measurement(row, f"{second:,}", f"{first:,}", second / first, maximum=MAX_GROWTH, unit="×")
            )
        # Without this bar, a kind of step that always fails would look like one that leaves nothing behind.
        shares = {name: 100 * self.failed[name] / count for name, count in self.steps.items()}
        worst = max(shares, key=shares.get)
        note = f"{worst}; of all steps {self.failed.total()} of {self.steps.total():,}"
        return [
            *measurements,
            Measurement(
                f"{description}: the kind of step that failed most often", note, "", shares[worst], maximum=10, unit="%"
            ),
        ]


def measure_soak(directory, options):
    file = (options.keep or options.dir) / time.strftime("soak-%Y%m%d-%H%M%S.jsonl")
    file.parent.mkdir(parents=True, exist_ok=True)
    log_progress(f"  the samples go to {file}; kill {os.getpid()} ends the run early")
    with contextlib.closing(Endpoint()) as receiver, stop_signals() as stopped:
        cluster = start_cluster(directory / "soak", options.minutes)
        soak = Soak(cluster, MixedWorkload(cluster, options.seed, f"http://{receiver.address}/"), file)
        soak.run(60 * options.minutes, stopped)
        backups = list((directory / "soak/backups").rglob("*.ccbackup"))
        log_progress(f"  {len(backups)} backups are kept")
        cluster.stop()
    assert soak.samples, "the run has ended before its first sample"
    soak.show_growth()
    return soak.bars()
