"""Measures the reads of one application while another caller sends the most expensive valid requests that we know."""

import collections
import contextlib
import itertools
import multiprocessing
import os
import select
import socket
import statistics
import threading
import time

from common import CONTENT, Measurement, import_configs, log_progress, thread_seconds
from harness.client import config_path, log_in
from harness.expensive_requests import (
    CHEAP,
    PREFIX,
    create_application,
    delegated_keys,
    expensive_changes,
    expensive_requests,
    repeat_request,
)
from harness.node import Node

OTHERS = 20_000  # configs that the expensive requests may not read
CONNECTIONS = 2  # for the expensive requests; each sends the next one when it has a response
SECONDS = 1  # of each measurement
KEYS = 100  # of one user, each with a connection
READ = "dev/reader/default/read.txt"


def send_repeatedly(port, key, request, started, completed):
    # It stands for another machine, so it must not take the processor from the node or from the reader.
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    started.wait()
    for _ in repeat_request(request, port, key):
        completed.value += 1


def read_milliseconds(node, key, target=None, end=CONTENT):
    """99th percentile of one read in each millisecond. A read that is late because the previous one was slow counts
    from the time at which it was due: otherwise a long stall would be only one slow read."""
    request = f"GET {target or config_path(READ)} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {key}\r\n\r\n".encode()
    elapsed = []
    with socket.create_connection((node.host, node.port)) as connection:
        started_at = time.perf_counter()
        for number in range(SECONDS * 1000):
            due = started_at + number / 1000
            if (early := due - time.perf_counter()) > 0:
                time.sleep(early)
                due = time.perf_counter()
            connection.sendall(request)
            response = connection.recv(4096)
            assert response.startswith(b"HTTP/1.1 200") and response.endswith(end), response
            elapsed.append(time.perf_counter() - due)
            if elapsed[-1] > SECONDS:
                return elapsed[-1] * 1000
    return statistics.quantiles(elapsed, n=100)[-1] * 1000


def fill_instances(node, key):
    request = (
        f"HEAD {config_path(PREFIX)}0.txt HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {key}\r\nX-Config-Instance: i"
    )
    with socket.create_connection((node.host, node.port)) as connection, connection.makefile("rb") as responses:
        for first in range(0, 100_000, 100):
            connection.sendall("".join(f"{request}{first + number}\r\n\r\n" for number in range(100)).encode())
            for _ in range(100):
                while responses.readline().strip():
                    pass


def measure_isolation(directory, options):
    # One I/O thread: with several, the two callers might not share one.
    node = Node(directory / "isolation", server_workers=1, protocols_nacos="true").start()
    admin = log_in(node, validate=False)
    import_configs(admin, OTHERS)
    costly = create_application(admin)
    admin.publish(READ, CONTENT)
    reader = admin.post("/v1/keys", {"application": "reader"}, expect=201).json()["key"]
    fill_instances(node, costly)
    quiet = statistics.median(read_milliseconds(node, reader) for _ in range(options.rounds))
    measurements = []
    for name, request in expensive_requests().items():
        started, completed = multiprocessing.Barrier(CONNECTIONS + 1), multiprocessing.RawValue("i", 0)
        senders = [
            multiprocessing.Process(target=send_repeatedly, args=(node.port, costly, request, started, completed))
            for _ in range(CONNECTIONS)
        ]
        for sender in senders:
            sender.start()
        started.wait()
        loaded = read_milliseconds(node, reader)
        for sender in senders:
            assert sender.is_alive(), f"{name}: a request has failed"
            sender.kill()
            sender.join()
        assert node.probe("/livez", timeout=60) == 200  # waits for the rest of the work
        log_progress(f"  {name}: {loaded:.2f} ms, {quiet:.2f} ms when quiet; {completed.value} responses")
        description = f"99th percentile of reads, against quiet, while another key sends: {name}"
        measurements.append(
            Measurement(description, f"{loaded:.2f} ms", f"{quiet:.2f} ms", loaded / quiet, maximum=3, unit="×")
        )
    node.stop()
    return measurements


def send_with_all_keys(port, work, started, stop, results):
    """`work`: (key, request) for each connection."""
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    statuses = collections.Counter()

    def send(key, request):
        for status in repeat_request(request, port, key, statuses=range(200, 600)):
            statuses[status] += 1

    for item in work:
        threading.Thread(target=send, args=item, daemon=True).start()
    while statuses.total() < len(work) and not stop.wait(0.1):
        pass
    started.set()
    stop.wait()
    results.put(dict(statuses))


def measure_one_user(directory, options):
    node = Node(directory / "one-user", server_workers=1, protocols_nacos="true").start()
    admin = log_in(node, validate=False)
    create_application(admin)
    admin.publish(READ, CONTENT)
    admin.publish("dev/reader/default/application.yaml", "a: 1\n")
    reader = admin.post("/v1/keys", {"application": "reader"}, expect=201).json()["key"]
    keys = delegated_keys(node, admin, "costly", KEYS, roles=("publisher",), role="publisher")
    rejected = ("GET", "/v1/configs/dev/reader/default/{n}.txt", None)  # each makes a record
    requests = {**expensive_requests(), **expensive_changes(admin), "refused reads": rejected}
    loads = {"all kinds": list(requests.values())}
    loads |= {
        name: [requests[name]] for name in requests if name.startswith(("Spring,", "publish", "check", "refused"))
    }
    reads = {"a config": (), "Spring": ("/spring/dev/reader/default", b"}")}

    def slowest_reads():
        return max(
            statistics.median(read_milliseconds(node, reader, *read) for _ in range(options.rounds))
            for read in reads.values()
        )

    quiet, measurements, secrets = slowest_reads(), [], set()
    for number, (name, load) in enumerate(loads.items()):
        started, stop, results = multiprocessing.Event(), multiprocessing.Event(), multiprocessing.Queue()
        work = list(zip(keys, itertools.cycle(load)))
        sender = multiprocessing.Process(target=send_with_all_keys, args=(node.port, work, started, stop, results))
        sender.start()
        started.wait(10)
        loaded = slowest_reads()
        secret = f"dev/reader/default/secret{number}.txt"
        admin.publish(secret, "a secret", secret="true")
        admin.get(config_path(secret), expect=200)
        secrets.add(secret)
        stop.set()
        statuses = results.get()
        sender.join()
        log_progress(f"  {name}: {loaded:.2f} ms, {quiet:.2f} ms when quiet; responses by status: {statuses}")
        description = f"99th percentile of reads while a user with {KEYS} access keys sends: {name}"
        measurements.append(
            Measurement(
                description,
                f"{loaded:.2f} ms",
                f"{quiet:.2f} ms",
                loaded,
                maximum=round(max(3 * quiet, 5), 1),
                unit="ms",
            )
        )

    def missing():
        return sum(
            len(secrets - {record["target"] for record in admin.items("/v1/audit", actor="admin", action=action)})
            for action in ("config.publish", "config.reveal")
        )

    until = time.monotonic() + 30  # records of reads reach the log a little later
    while (missing_count := missing()) and time.monotonic() < until:
        time.sleep(0.5)
    measurements.append(
        Measurement(
            "audit records of another user that are missing afterwards",
            str(missing_count),
            "",
            missing_count,
            maximum=0,
        )
    )
    node.stop()
    return measurements


def io_thread_microseconds(node, key, request):
    """For one repetition of the request: the least of several rounds, because other work only adds to it."""
    responses, times = repeat_request(request, node.port, key), []
    for _ in range(8):
        before = thread_seconds(node.process.pid, "cc-io")
        for _ in range(5):
            next(responses)
        times.append((thread_seconds(node.process.pid, "cc-io") - before) / 5)
    return min(times) * 1e6


def measure_cheap_requests(directory, options):
    """The requests that stay on the I/O thread must not hold it for long."""
    node = Node(directory / "cheap-requests", server_workers=1, protocols_nacos="true").start()
    key, measurements = create_application(log_in(node, validate=False)), []
    for name in sorted(CHEAP):
        small = io_thread_microseconds(node, key, ("GET", f"/v1/kv/{PREFIX}small.yaml", None))
        cheap = io_thread_microseconds(node, key, expensive_requests()[name])
        description = f"time of the I/O thread, against a small read: {name}"
        measurements.append(
            Measurement(description, f"{cheap:.0f} µs", f"{small:.0f} µs", cheap / small, maximum=20, unit="×")
        )
    node.stop()
    return measurements


def overtakes_large_responses(node, admin, name):
    """Whether a response is compressed before all of twelve large ones that another application has requested earlier."""
    large, small = [f"dev/zipped/default/{name}-{number}.txt" for number in range(12)], f"dev/other/default/{name}.txt"
    for address in large:
        admin.publish(address, os.urandom(500_000).hex())
    admin.publish(small, os.urandom(20_000).hex())
    with contextlib.ExitStack() as stack:
        waiting = [stack.enter_context(socket.create_connection((node.host, node.port))) for _ in large]
        fields = f"Host: a\r\nAuthorization: Bearer {admin.token}\r\nAccept-Encoding: gzip\r\n"
        for address, connection in zip(large, waiting):
            connection.sendall(f"GET {config_path(address)} HTTP/1.1\r\n{fields}\r\n".encode())
        select.select(waiting, [], [])
        next(repeat_request(("GET", config_path(small), None), node.port, admin.token))
        return len(select.select(waiting, [], [], 0)[0]) < len(waiting)


def measure_compression(directory, options):
    """If all applications shared one queue, the small response would always be the last."""
    node = Node(directory / "compression", server_workers=1).start()
    admin = log_in(node, validate=False)
    count = sum(overtakes_large_responses(node, admin, number) for number in range(5))
    node.stop()
    description = "rounds in which a compressed response overtakes those of another application"
    return [Measurement(description, f"{count} of 5", "", count, minimum=1)]


MEASUREMENTS = {
    "isolation": measure_isolation,
    "one-user": measure_one_user,
    "cheap-requests": measure_cheap_requests,
    "compression": measure_compression,
}
