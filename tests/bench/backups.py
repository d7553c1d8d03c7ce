"""Measures backups and restores of a gigabyte of state, and the throughput of publishes during a backup."""

import base64
import contextlib
import io
import os
import random
import signal
import subprocess
import threading
import time
import zipfile
from statistics import mean

from common import CLIENTS, CONFIGS, SIZE, Measurement, log_progress
from harness.client import log_in
from harness.command import Command
from harness.node import BINARY, Node, wait_until

CONFIG_BYTES = 10_000  # bytes
BATCH = 500
PAIRS = 10  # of a second with a backup and one without, in each round, because the speed varies from second to second


def import_large(admin):
    """CONFIGS of CONFIG_BYTES bytes, like settings files with random values, so that they do not compress well."""
    started_at, source = time.monotonic(), random.Random(7)
    for first in range(0, CONFIGS, BATCH):
        out = io.BytesIO()
        with zipfile.ZipFile(out, "w") as archive:
            for number in range(first, first + BATCH):
                text = base64.b64encode(source.randbytes(CONFIG_BYTES)).decode()
                lines = (
                    f"service.{number}.option.{offset // 64}: {text[offset : offset + 64]}\n"
                    for offset in range(0, len(text), 64)
                )
                archive.writestr(
                    f"application{number // 1000}/default/{number}.txt", "".join(lines)[: CONFIG_BYTES - 1] + "\n"
                )
        admin.post("/v1/import/dev", out.getvalue(), expect=200)
    log_progress(f"  {CONFIGS:,} configs of {CONFIG_BYTES:,} bytes imported in {time.monotonic() - started_at:.1f} s")


class MeasuredCommand:
    """A command in the background. After its end: its duration in seconds, and its maximum resident memory."""

    def __init__(self, home, *arguments):
        self._arguments, self._started_at = arguments, time.monotonic()
        self._process = subprocess.Popen(
            [BINARY, *map(str, arguments)],
            stdin=subprocess.DEVNULL,
            stdout=subprocess.DEVNULL,
            stderr=subprocess.PIPE,
            cwd=home.home,
            env=home.environment(),
        )
        self._waiting = threading.Thread(target=self._wait)
        self._waiting.start()

    def _wait(self):
        self._errors = self._process.stderr.read().decode(errors="replace")
        _, status, used = os.wait4(self._process.pid, 0)
        self._process.returncode = os.waitstatus_to_exitcode(status)
        self.seconds, self.mebibytes = time.monotonic() - self._started_at, used.ru_maxrss / 1024

    @property
    def runs(self):
        return self._waiting.is_alive()

    def send(self, number):
        """Sends a signal, unless the process has already ended."""
        with contextlib.suppress(ProcessLookupError):
            os.kill(self._process.pid, number)

    def end(self):
        self._waiting.join()
        assert self._process.returncode == 0, f"{self._arguments}: {self._errors}"
        return self


def publish_count(node):
    return sum(value for name, value in node.metrics().items() if name.startswith("config_center_publishes_total"))


def measure_publish_rate(node, seconds):
    before, started_at = publish_count(node), time.monotonic()
    time.sleep(seconds)
    return (publish_count(node) - before) / (time.monotonic() - started_at)


class EndlessLoad:
    """Until the end of the block."""

    def __init__(self, home):
        self._home = home

    def __enter__(self):
        self._process = self._home.http_load.start(
            "publish", "--connections", CLIENTS, "--size", SIZE, "--duration", "1h"
        )

    def __exit__(self, *_):
        self._process.kill()
        self._process.communicate()


def measure_rates_during_backup(node, home, options):
    """Rates of publishes, alternately for a second while a backup runs and for a second while it is stopped."""
    backup, backup_process = node.directory / "beside.ccbackup", None
    beside, without = [], []
    while len(beside) < options.rounds * PAIRS:
        if backup_process is None or not backup_process.runs:
            if backup_process:
                backup_process.end()
                backup.unlink()
            backup_process = MeasuredCommand(home, "backup", "create", backup, "--data-dir", node.data)
        rates = {}
        for is_running in (
            (True, False) if len(beside) % 2 else (False, True)
        ):  # alternates the order, so that drifts affect both sides
            backup_process.send(signal.SIGCONT if is_running else signal.SIGSTOP)
            rates[is_running] = measure_publish_rate(node, 1)
        if backup_process.runs:  # or it ended within
            beside.append(rates[True])
            without.append(rates[False])
    backup_process.send(signal.SIGKILL)
    return beside, without


def measure_backup(directory, options):
    node = Node(directory / "source").start()
    admin = log_in(node, validate=False)
    import_large(admin)
    wait_until(lambda: node.metrics()["config_center_configs"] == CONFIGS, "all of them are there", 60)
    home = Command(directory / "home", node, CONFIG_CENTER_TOKEN=admin.token)

    backup = directory / "all.ccbackup"
    created = MeasuredCommand(home, "backup", "create", backup, "--data-dir", node.data).end()
    state, size = (node.data / "state.db").stat().st_size / 1e9, backup.stat().st_size / 1e9
    log_progress(
        f"  made in {created.seconds:.1f} s with {created.mebibytes:.0f} MiB: {state:.2f} GB of state, {size:.2f} GB of backup"
    )

    with EndlessLoad(home):
        time.sleep(2)
        slow = MeasuredCommand(
            home, "backup", "create", directory / "under_load.ccbackup", "--data-dir", node.data
        ).end()
        log_progress(f"  made in {slow.seconds:.1f} s while publishes take all that the processors have")
        beside, without = measure_rates_during_backup(node, home, options)
    log_progress(f"  publishes: {mean(beside):,.0f}/s while a backup is made, {mean(without):,.0f}/s without")
    node.stop()

    other = Node(directory / "restored")
    home.variables["CONFIG_CENTER_SECURITY_ENCRYPTION_KEY"] = (node.data / "secrets/encryption_key").read_text().strip()
    restored = MeasuredCommand(
        home, "backup", "restore", backup, "--data-dir", other.data, "--nothing-newer", "--yes"
    ).end()
    log_progress(f"  restored in {restored.seconds:.1f} s with {restored.mebibytes:.0f} MiB")
    started_at = time.monotonic()
    other.start()
    ready = time.monotonic() - started_at
    assert other.metrics()["config_center_configs"] >= CONFIGS
    other.stop()
    description = f"{CONFIGS:,} configs of {CONFIG_BYTES:,} bytes"
    return [
        Measurement(
            f"a backup of {description}, beside the running node",
            f"{state:.2f} GB of state, {size:.2f} GB of backup",
            "",
            created.seconds,
            maximum=30,
            unit="s",
        ),
        Measurement("its memory", "", "", created.mebibytes, maximum=200, unit="MiB"),
        Measurement(
            "a node restored from it",
            f"ready {ready:.1f} s after its start",
            "",
            restored.seconds,
            maximum=60,
            unit="s",
        ),
        Measurement("its memory", "", "", restored.mebibytes, maximum=200, unit="MiB"),
        Measurement(
            f"publish, {CLIENTS} clients, while a backup is made, which takes {slow.seconds:.0f} s then, against without",
            f"{mean(beside):,.0f}/s",
            f"{mean(without):,.0f}/s",
            mean(beside) / mean(without),
            minimum=0.9,
            unit="×",
        ),
    ]


MEASUREMENTS = {"backup": measure_backup}
