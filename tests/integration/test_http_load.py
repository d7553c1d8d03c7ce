"""The load generator of the benchmarks, tests/bench/http_load."""

import signal
import subprocess

import pytest

from harness.command import HTTP_LOAD
from harness.node import TIME_SCALE, TIMEOUT_FACTOR, wait_until

pytestmark = pytest.mark.ci


@pytest.mark.parametrize(
    "arguments",
    [
        ("read", "--connections", "4", "--duration", f"{TIME_SCALE}s", "--warmup", "50ms"),
        ("publish", "--connections", "4", "--duration", f"{TIME_SCALE}s", "--warmup", "50ms"),
        ("watch", "--watchers", "50", "--settle", "200ms", "--rounds", "2"),
    ],
    ids=lambda arguments: arguments[0],
)
def test_reports_throughput_and_latencies_and_cleans_up(cli, arguments):
    body = cli.http_load.json(*arguments)
    assert body["requests"] > 0 and body["lost"] == 0
    assert set(body["statuses"]) <= {"200", "201"}
    latency = body["latency_ms"]
    assert 0 < latency["p50"] <= latency["p90"] <= latency["p99"] <= latency["max"]
    text = cli.http_load(*arguments).stdout
    for word in ("p50", "p90", "p99", "max"):
        assert word in text
    assert "config-center-bench" not in cli("list", "dev").stdout + cli("app", "cluster", "list", "dev").stdout
    cli("app", "show", "config-center-bench", expect=1)


def test_keeps_an_existing_application(cli, app):
    cli("app", "add", app)
    cli.http_load(
        "publish",
        "--application",
        app,
        "--connections",
        "2",
        "--duration",
        f"{TIME_SCALE}s",
        "--warmup",
        "0s",
    )
    assert cli.json("app", "show", app)["name"] == app
    assert cli.json("list", f"dev/{app}") == []


def test_cleans_up_when_interrupted(cli, app):
    bench = cli.http_load.start("publish", "--application", app, "--connections", "4", "--duration", "10m")
    wait_until(lambda: len(cli.json("list", "dev", "--search", f"/{app}/")) == 5, "it publishes")
    bench.send_signal(signal.SIGINT)
    assert bench.wait(60 * TIMEOUT_FACTOR) == -signal.SIGINT
    assert cli.json("list", "dev", "--search", f"/{app}/") == []
    cli("app", "show", app, expect=1)


def test_raises_the_limit_of_open_files_once_for_all_threads(cli):
    result = subprocess.run(
        [
            "sh",
            "-c",
            f"ulimit -Sn 256 && exec '{HTTP_LOAD}' read --threads 2 -c 300 --duration {TIME_SCALE}s --warmup 0s",
        ],
        env=cli.environment(),
        capture_output=True,
        text=True,
        timeout=60 * TIMEOUT_FACTOR,
    )
    assert result.returncode == 0, result.stderr
