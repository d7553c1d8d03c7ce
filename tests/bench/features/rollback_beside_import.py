"""How long rollbacks in prod take while another user imports many configs into dev."""

import concurrent.futures
import contextlib
import random
import statistics
import time

from common import Measurement, ratio
from features.shapes import YAML, Document
from harness.client import Client, log_in
from harness.node import Node
from harness.zip_files import make_uncompressed_zip

ADDRESS = "prod/shop/default/application.yaml"
PAUSE_SECONDS = 0.02


def add_publisher(admin, name, environment):
    admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
    admin.post(f"/v1/users/{name}/grants", {"role": "publisher", "environment": environment}, expect=200)
    return Client(admin.node, log_in(admin.node, name, "a good password", False).token, validate=False, timeout=300)


def time_rollbacks(client, is_finished):
    """The seconds of each one."""
    durations = []
    while not durations or not is_finished(durations):
        time.sleep(PAUSE_SECONDS)
        for release in 1, 2:
            started_at = time.monotonic()
            result = client.post("/v1/rollback", query={"scope": ADDRESS, "release": release}, expect=200).json()
            durations.append(time.monotonic() - started_at)
            assert not result["published"][0].get("unchanged")
    return durations


def weighted_mean(durations):
    """Weighs each rollback by its time. One that is held up also keeps others from starting, so a plain mean hides it."""
    return statistics.fmean(durations, weights=durations)


def format_durations(rounds):
    durations = [duration for durations in rounds for duration in durations]
    return f"mean {weighted_mean(durations) * 1000:,.1f} ms, slowest {max(durations) * 1000:,.0f} ms"


def measure_rollback(directory, options):
    rng, count = random.Random(options.seed), 2000 if options.quick else 20_000
    texts = [Document.generate(YAML, rng, 100).text for _ in range(count)]
    with (
        contextlib.closing(Node(directory / "rollback", server_timeout="5m")) as node,
        concurrent.futures.ThreadPoolExecutor(1) as pool,
    ):
        admin, document = log_in(node.start(), validate=False), Document.generate(YAML, rng, 1000)
        for release in document, document.edit():
            admin.publish(ADDRESS, release.text)
        on_call, measurements = add_publisher(admin, "zhang", "prod"), []
        # An application is published as a whole, so its size is the least that a rollback can wait for.
        for dry_run, size in ("true", 500), ("false", 10), ("false", 500):
            name = "the dry run of an import" if dry_run == "true" else "an import"
            content = make_uncompressed_zip({f"shop{n // size}/default/{n}.yaml": text for n, text in enumerate(texts)})
            alone, beside = [], []
            for number in range(options.rounds):
                environment = f"dev-{dry_run}-{size}-{number}"
                admin.put(f"/v1/environments/{environment}", {}, expect=201)
                importer = add_publisher(admin, environment, environment)
                alone.append(time_rollbacks(on_call, lambda durations: len(durations) >= 60))
                path, query = f"/v1/import/{environment}", {"dry_run": dry_run}
                importing = pool.submit(importer.post, path, content, query=query, expect=200)
                beside.append(time_rollbacks(on_call, lambda _: importing.done()))
                assert len(importing.result().json()["published"]) == count
            measurements.append(
                Measurement(
                    f"rollback beside {name} of {count:,} configs, {size} per application: mean time, against alone",
                    format_durations(beside),
                    format_durations(alone),
                    ratio(map(weighted_mean, beside), map(weighted_mean, alone)),
                    maximum=3,
                    unit="×",
                )
            )
    return measurements
