"""Measures the cost of metrics: a large metrics page, and reads while Prometheus scrapes often."""

import contextlib
import os
import statistics
import time
import urllib.request

from common import CONFIGS, CONTENT, Measurement, format_rate, import_configs, log_progress, ratio, wrk
from harness.client import config_path, log_in
from harness.command import Command
from harness.node import Node, wait_until
from harness.periodic_task import PeriodicTask

WATCHERS = 10_000
SCRAPES = 200
SCRAPE_INTERVAL = 1  # second, for a Prometheus with a short interval
PAIRS = 20  # of loads in a round: rates drift by a quarter, and the bar is three hundredths
LENGTH = 2  # seconds of each


def scrape(node):
    """Its size, and how many seconds it took."""
    started_at = time.monotonic()
    with urllib.request.urlopen(f"http://127.0.0.1:{node.metrics_port}/metrics", timeout=30) as response:
        return len(response.read()), time.monotonic() - started_at


def cpu_time(node):
    """Of all its threads so far, in seconds."""
    fields = open(f"/proc/{node.process.pid}/stat").read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def measure_page(directory, options):
    node = Node(directory / "page").start()
    admin = log_in(node, validate=False)
    import_configs(admin)
    home = Command(directory / "page-home", node, CONFIG_CENTER_TOKEN=admin.token)
    loading = home.http_load.start("watch", "--watchers", WATCHERS, "--settle", "60s", "-o", "json")
    wait_until(lambda: node.metrics().get("config_center_watchers", 0) == WATCHERS, "all of them watch", 60)
    time.sleep(1)
    before = cpu_time(node)
    pages = [scrape(node) for _ in range(SCRAPES)]
    cpu_used = (cpu_time(node) - before) * 1000 / SCRAPES
    loading.kill()
    loading.communicate()
    size, elapsed = max(size for size, _ in pages), [duration * 1000 for _, duration in pages]
    log_progress(
        f"  /metrics: {size:,} bytes, {statistics.median(elapsed):.1f} ms, at most {max(elapsed):.1f} ms, {cpu_used:.2f} ms of processor"
    )
    node.stop()
    description = f"/metrics with {CONFIGS:,} configs and {WATCHERS:,} watchers"
    return [
        Measurement(
            f"{description}, median of {SCRAPES}",
            f"at most {max(elapsed):.1f} ms",
            "",
            statistics.median(elapsed),
            maximum=20,
            unit="ms",
        ),
        Measurement(f"{description}, processor time of the node", "", "", cpu_used, maximum=20, unit="ms"),
        Measurement(f"{description}, its size", "", "", size / 1000, maximum=200, unit="KB"),
    ]


def measure_scraped(directory, options):
    node = Node(directory / "scraped").start()
    admin = log_in(node, validate=False)
    address = "dev/bench/default/read.txt"
    admin.publish(address, CONTENT)
    url, scraped, alone = node.url + config_path(address), [], []
    wrk(url, 1, admin.token)
    for number in range(options.rounds * PAIRS):
        for is_scraped in (number % 2 == 0, number % 2 != 0):  # alternates the order, so that drifts affect both sides
            with PeriodicTask(SCRAPE_INTERVAL, lambda: scrape(node)) if is_scraped else contextlib.nullcontext():
                before = cpu_time(node)
                rate = wrk(url, LENGTH, admin.token)
                cpu_used = cpu_time(node) - before
            (scraped if is_scraped else alone).append((rate, rate * LENGTH / cpu_used))
        log_progress(
            "  reads: {:,.0f}/s while scraped, {:,.0f}/s alone; by processor time {:,.0f}/s, {:,.0f}/s".format(
                scraped[-1][0], alone[-1][0], scraped[-1][1], alone[-1][1]
            )
        )
    node.stop()
    description = "read, 64 connections, with a scrape every second, against without"
    measurements = []
    for name, rates in ((description, 0), (f"{description}, by processor time of the node", 1)):
        local, existing = [item[rates] for item in scraped], [item[rates] for item in alone]
        measurements.append(
            Measurement(name, format_rate(local), format_rate(existing), ratio(local, existing), minimum=0.97, unit="×")
        )
    return measurements


MEASUREMENTS = {"page": measure_page, "scraped": measure_scraped}
