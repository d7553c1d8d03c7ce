"""Three nodes with default timeouts, under publishes and reads at all of them, while something works only half: a disk, a
link, or the processors."""

import base64
import contextlib
import http.client
import io
import itertools
import os
import statistics
import subprocess
import threading
import time
import zipfile

from cluster import ELECTION_SECONDS, other_nodes, start_cluster
from common import CONTENT, Measurement, log_progress
from harness.client import config_path
from harness.node import KILL_WITH_PARENT, wait_until

ADDRESS = "dev/bench/default/measured.txt"
_numbers = itertools.count()


def try_publish(client, key=ADDRESS):
    """Whether new content was acknowledged."""
    try:
        return client.put(config_path(key), b"%06d " % next(_numbers) + CONTENT[7:]).status in (200, 201)
    except OSError, http.client.HTTPException:
        return False


@contextlib.contextmanager
def under_load(directory, **settings):
    """A cluster. Each of its nodes gets up to 20 publishes and 100 reads a second, which may fail."""
    cluster, stopping = start_cluster(directory, server_timeout="30s", **settings), threading.Event()

    def publish(number):
        client = cluster.client(number)
        while not stopping.wait(0.05):
            try_publish(client, f"dev/bench/default/load{number}.txt")

    def read(number):
        client = cluster.client(number)
        while not stopping.wait(0.01):
            with contextlib.suppress(OSError, http.client.HTTPException):
                client.get(config_path(ADDRESS))

    threads = [threading.Thread(target=load, args=(number,)) for load in (publish, read) for number in cluster.nodes]
    try:
        assert try_publish(cluster.client(1))
        for thread in threads:
            thread.start()
        time.sleep(2)  # the nodes learn each other's speed
        yield cluster
    finally:
        stopping.set()
        cluster.close()
        for thread in threads:
            if thread.is_alive():
                thread.join()


def measure_hung_disk(directory, options):
    elapsed = []
    for number in range(options.rounds):
        with under_load(directory / f"hung{number}", faulty_disks=True) as cluster:
            leader = cluster.wait_leader()
            client = cluster.client(other_nodes(cluster, leader)[0])
            started_at = time.monotonic()
            cluster[leader].faulty_disk.hang()
            while not try_publish(client) and time.monotonic() - started_at < 60:
                time.sleep(0.01)
            elapsed.append(time.monotonic() - started_at)
            log_progress(f"  a publish succeeded after {elapsed[-1]:.2f} s")
    description = f"the leader's disk hangs: time until a publish succeeds, longest of {options.rounds}"
    return [
        Measurement(
            description,
            f"{min(elapsed):.2f} to {max(elapsed):.2f} s",
            "",
            max(elapsed),
            maximum=3 * ELECTION_SECONDS,
            unit="s",
        )
    ]


def measure_slow_disk(directory, options):
    with under_load(directory / "slow", faulty_disks=True) as cluster:
        leader = cluster.wait_leader()
        cluster[leader].faulty_disk.set_sync_delay(500)
        time.sleep(10)
        elapsed = []
        for client in [cluster.client(number) for number in other_nodes(cluster, leader)] * 10:
            started_at = time.monotonic()
            assert try_publish(client)
            elapsed.append(time.monotonic() - started_at)
    description = "its syncs take 0.5 s: time of a publish at the other nodes ten seconds later, median of 20"
    # A tenth of the time with such a leader.
    return [
        Measurement(
            description,
            f"{min(elapsed):.3f} to {max(elapsed):.3f} s",
            "",
            statistics.median(elapsed),
            maximum=0.11,
            unit="s",
        )
    ]


def build_zip(contents):
    out = io.BytesIO()
    with zipfile.ZipFile(out, "w") as archive:
        for number, content in enumerate(contents):
            archive.writestr(f"large/default/{number}.txt", content)
    return out.getvalue()


def elections_during(cluster, description, change):
    """`change` gets a client of the leader, and returns its response."""
    client, term = cluster.client(cluster.wait_leader()), cluster.term()
    started_at = time.monotonic()
    response = change(client)
    elapsed = time.monotonic() - started_at
    cluster.wait_caught_up()
    time.sleep(2 * ELECTION_SECONDS)  # an election that the change has caused begins within this time
    elections = cluster.term() - term
    assert response.status == 200 or elections, response
    return [
        Measurement(f"{description}: elections", f"{response.status} after {elapsed:.1f} s", "", elections, maximum=0)
    ]


def measure_import(directory, options):
    archive = build_zip(base64.b64encode(os.urandom(3 << 17)) for _ in range(64))
    with under_load(directory / "import", delayed=True, server_max_body="40MiB") as cluster:
        for node in cluster:
            node.proxy.limit(16_000_000 // 8)
        return elections_during(
            cluster, "an import of 32 MiB over 16 Mbit/s", lambda client: client.post("/v1/import/dev", archive)
        )


def measure_rollback(directory, options):
    with under_load(directory / "rollback") as cluster:
        for version in (b"first", b"second"):
            archive = build_zip(b"%s %06d " % (version, number) + CONTENT[14:] for number in range(20_000))
            imported = cluster.client(cluster.wait_leader()).post("/v1/import/dev", archive, expect=200).json()
        cluster.wait_caught_up()
        path = f"/v1/revisions/{imported['revision']}/rollback"
        return elections_during(cluster, "a rollback of 20,000 configs", lambda client: client.post(path))


def measure_busy(directory, options):
    with under_load(directory / "busy") as cluster, contextlib.ExitStack() as ending:
        term, revision = cluster.term(), cluster.latest_revision()
        for _ in range(os.cpu_count()):
            loop = ending.enter_context(subprocess.Popen([*KILL_WITH_PARENT, "sh", "-c", "while :; do :; done"]))
            ending.callback(loop.kill)
        for minute in range(1, options.minutes + 1):
            time.sleep(60)
            cluster.check_running()
            changes = cluster.term() - term
            log_progress(f"  minute {minute}: {changes} changes of the leader")
        publishes = wait_until(cluster.latest_revision, "a node answers") - revision
    description = f"{options.minutes} min with all cores busy and no fault: changes of the leader"
    return [Measurement(description, f"{publishes:,} publishes", "", changes, maximum=0)]


MEASUREMENTS = {
    "hung": measure_hung_disk,
    "slow": measure_slow_disk,
    "import": measure_import,
    "rollback": measure_rollback,
    "busy": measure_busy,
}
