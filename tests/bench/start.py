"""How soon a node with many configs is ready after kill -9."""

import statistics
import time

from common import SIZE, Measurement, import_configs, log_progress, ratio, seconds_to_ready, use_binary
from harness.client import config_path, log_in
from installations import Installation, programs, wait_idle

MANY = 500_000


def config_count(options):
    return MANY // 10 if options.quick else MANY


def description(options):
    return f"ready and a first read after kill -9 with {config_count(options):,} configs of {SIZE} bytes"


class RestartBenchmark:
    def __init__(self, directory, options, binary):
        self.count = config_count(options)
        self.installation = Installation(
            directory, options, binary, f"{self.count}-configs", lambda admin: import_configs(admin, self.count)
        )
        self.seconds, self.mebibytes, self.reader = [], [], None

    def restart(self):
        """Leaves the node killed, so that it does not disturb the start of another one."""
        node = self.installation.node
        started_at = time.monotonic()
        with use_binary(self.installation.binary):
            seconds_to_ready(node)
        # Ready must mean that it serves: a node loads its configs in order of key, and this one is nearly the last.
        self.reader.get(config_path("dev/application9/default/9999.txt"), expect=200)
        self.seconds.append(time.monotonic() - started_at)
        node.wait_ready()
        wait_idle(node)
        self.mebibytes.append(node.resident_bytes() / 2**20)
        assert node.metrics()["config_center_configs"] == self.count
        node.kill()
        log_progress(
            f"  {self.installation.binary}: ready in {self.seconds[-1]:.2f} s, {self.mebibytes[-1]:.0f} MiB of memory"
        )


def restart_in_turn(directory, options, binaries):
    """Returns the RestartBenchmark of each program."""
    sides = [RestartBenchmark(directory, options, binary) for binary in binaries]
    for side in sides:
        side.installation.start()
        side.reader = log_in(side.installation.node, validate=False)
        side.installation.node.kill()
    for _ in range(options.rounds):
        for side in sides:
            side.restart()
    return sides


def measure_start(directory, options):
    """Only this build."""
    [ours] = restart_in_turn(directory, options, programs(options)[:1])
    memory = f"{statistics.median(ours.mebibytes):.0f} MiB of memory"
    return [Measurement(description(options), memory, "", statistics.median(ours.seconds), maximum=2, unit="s")]


def compare_start(directory, options, maximum):
    """Against the other build. Returns the bars of the time, which may be `maximum` times as long, and of the memory."""
    ours, theirs = restart_in_turn(directory, options, programs(options))
    return [
        Measurement(
            f"{description(options)}, against the other build",
            *(f"{statistics.median(side.seconds):.2f} s" for side in (ours, theirs)),
            ratio(ours.seconds, theirs.seconds),
            maximum=maximum,
            unit="×",
        ),
        Measurement(
            "anonymous memory after this start, against the other build",
            *(f"{statistics.median(side.mebibytes):.0f} MiB" for side in (ours, theirs)),
            ratio(ours.mebibytes, theirs.mebibytes),
            maximum=1.1,
            unit="×",
        ),
    ]
