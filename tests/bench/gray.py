"""Measures gray releases: reads of a config with ten of them, and the number of clients that a change wakes."""

import contextlib
import resource
import selectors
import socket
import statistics
import time

from common import CONTENT, Measurement, format_rate, log_progress, ratio, wrk
from harness.changes import start_gray
from harness.client import Client, config_path, log_in
from harness.node import Node, wait_until
from scraping import cpu_time

WAITING = 10_000
RELEASES = 10


def start(admin, key, name, percent, content):
    start_gray(admin, key, content, name=name, percent=percent)


def measure_reads(directory, options):
    node = Node(directory / "gray-reads").start()
    admin = log_in(node, validate=False)
    with_gray, without = "dev/bench/default/gray.txt", "dev/bench/default/plain.txt"
    for address in (with_gray, without):
        admin.publish(address, CONTENT)
    for number in range(RELEASES):
        start(admin, with_gray, f"gray-{number}", 9, CONTENT.decode()[:-1] + str(number))
    access_key = admin.post("/v1/keys", {"application": "bench"}, expect=201).json()["key"]
    assert Client(node, access_key, validate=False).read(with_gray).headers["ETag"]
    rates, costs = (
        {with_gray: [], without: []},
        {with_gray: [], without: []},
    )  # in a second; microseconds of processor for each
    for _ in range(2 * options.rounds):
        for address in rates:
            before = cpu_time(node)
            rates[address].append(wrk(node.url + config_path(address), options.seconds, access_key))
            costs[address].append((cpu_time(node) - before) * 1e6 / (rates[address][-1] * options.seconds))
        log_progress(
            "  reads: " + ", ".join(f"{key} {rates[key][-1]:,.0f}/s, {costs[key][-1]:.1f} µs" for key in rates)
        )
    node.stop()
    return [
        Measurement(
            f"read of a config with {RELEASES} gray releases, against one without",
            format_rate(rates[with_gray]),
            format_rate(rates[without]),
            ratio(rates[with_gray], rates[without]),
            minimum=0.9,
            unit="×",
        ),
        Measurement(
            "… processor time of the node for each",
            f"{statistics.median(costs[with_gray]):.1f} µs",
            f"{statistics.median(costs[without]):.1f} µs",
            ratio(costs[with_gray], costs[without]),
            maximum=1.1,
            unit="×",
        ),
    ]


def measure_wakes(directory, options):
    """Long polls of 10,000 instances; content that is published for a tenth of them wakes only these."""
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    node = Node(directory / "gray-wakes").start()
    admin = log_in(node, validate=False)
    address = "dev/bench/default/watched.txt"
    published = admin.publish(address, CONTENT)["revision"]
    access_key = admin.post("/v1/keys", {"application": "bench"}, expect=201).json()["key"]
    with contextlib.ExitStack() as closing:
        selector = closing.enter_context(selectors.EpollSelector())
        for number in range(WAITING):
            connection = closing.enter_context(socket.create_connection(("127.0.0.1", node.port)))
            connection.sendall(
                f"GET {config_path(address)}?after={published}&wait=5m HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {access_key}\r\n"
                f"X-Config-Instance: shop-{number}\r\n\r\n".encode()
            )
            selector.register(connection, selectors.EVENT_READ)
        wait_until(lambda: node.metrics().get("config_center_watchers", 0) == WAITING, "all of them wait", 60)
        started_at = time.monotonic()
        start(admin, address, "canary", 10, CONTENT.decode()[:-1] + "!")
        woken = set()
        while found := selector.select(timeout=1):
            for ready, _ in found:
                assert b" 200 " in ready.fileobj.recv(1 << 16).split(b"\r\n")[0]
                woken.add(ready.fd)
                last = time.monotonic()
        left = node.metrics()["config_center_watchers"]
        log_progress(
            f"  {len(woken):,} of {WAITING:,} were woken within {(last - started_at) * 1000:.0f} ms; {left:,.0f} wait on"
        )
        assert left == WAITING - len(woken)
    node.stop()
    return [
        Measurement(
            f"a gray release for 10 % of {WAITING:,} waiting instances: woken",
            f"{len(woken):,}",
            "",
            100 * len(woken) / WAITING,
            maximum=11,
            unit="%",
        ),
        Measurement("… all of them answered", "", "", last - started_at, maximum=0.5, unit="s"),
    ]


MEASUREMENTS = {"reads": measure_reads, "wakes": measure_wakes}
