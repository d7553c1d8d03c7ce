"""gRPC clients of Nacos, each with its own connection, compared with r-nacos, a server of the same protocol."""

import json
import os
import pathlib
import shutil
import statistics
import subprocess

from common import BUILD, Measurement, Process, ProcessGroup, format_rate, log_progress, ratio
from harness import ROOT
from harness.client import log_in
from harness.node import Node, free_port

VERSION = "0.8.8"
LISTENERS, MANY = 1_500, 10_000
RNACOS_BINARY = pathlib.Path(
    os.environ.get("CONFIG_CENTER_RNACOS") or shutil.which("rnacos") or ROOT / f"build/rnacos-{VERSION}/bin/rnacos"
)


def rnacos(directory):
    """Runs r-nacos on one node, without login. Compiles it the first time, which takes long."""
    if not RNACOS_BINARY.exists():
        log_progress(f"  compiling r-nacos {VERSION}")
        subprocess.run(
            [
                "cargo",
                "install",
                "--quiet",
                "--locked",
                f"rnacos@{VERSION}",
                "--root",
                str(RNACOS_BINARY.parent.parent),
            ],
            check=True,
            env={**os.environ, "CARGO_PROFILE_RELEASE_LTO": "off", "CARGO_PROFILE_RELEASE_OPT_LEVEL": "2"},
        )
    port, grpc, console = free_port(), free_port(), free_port()
    directory.mkdir(parents=True)
    (directory / "settings").write_text(
        f"RNACOS_HTTP_PORT={port}\nRNACOS_GRPC_PORT={grpc}\nRNACOS_HTTP_CONSOLE_PORT={console}\n"
        f"RNACOS_DATA_DIR={directory}/data\nRNACOS_ENABLE_OPEN_API_AUTH=false\nRUST_LOG=warn\n"
    )
    server = Process(
        [str(RNACOS_BINARY), "-e", str(directory / "settings")], directory, f"http://127.0.0.1:{port}/health"
    ).wait_ready()
    processes = ProcessGroup([server])
    processes.target, processes.pid = f"127.0.0.1:{grpc}", server.process.pid
    return processes


class NacosNode:
    """A node with the gRPC of Nacos' clients, and a login for them."""

    def __init__(self, directory):
        port = free_port()
        self.node = Node(directory, protocols_nacos="true", protocols_nacos_grpc_port=port).start()
        self.target, self.pid = f"127.0.0.1:{port}", self.node.process.pid
        self.token = log_in(self.node, validate=False).token

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.node.stop()


def load(server, operation, *arguments):
    token = ["--token", server.token] if hasattr(server, "token") else []
    result = subprocess.run(
        [
            str(BUILD / "tests/bench/nacos_load"),
            "--target",
            server.target,
            "--operation",
            operation,
            *token,
            *map(str, arguments),
        ],
        capture_output=True,
        text=True,
    )
    assert result.returncode == 0, result.stderr
    return json.loads(result.stdout)


def measure_listeners(directory, options):
    reported = {}
    for name, server in (("ours", NacosNode), ("theirs", rnacos)):
        with server(directory / f"listeners-{name}") as running:
            reported[name] = load(
                running, "listen", "--clients", LISTENERS, "--rounds", options.rounds + 2, "--server-pid", running.pid
            )
            log_progress(f"  {LISTENERS:,} listeners, {name}: {reported[name]}")
    with NacosNode(directory / "many") as running:
        many = load(running, "listen", "--clients", MANY, "--rounds", options.rounds + 2, "--server-pid", running.pid)
        log_progress(f"  {MANY:,} listeners: {many}")
    with NacosNode(directory / "large") as running:
        large = load(
            running, "listen", "--clients", LISTENERS, "--rounds", 1, "--size", 40_000, "--server-pid", running.pid
        )
    kib_per_client = [reported[name]["bytes_each"] / 1024 for name in ("ours", "theirs")]
    last = [statistics.median(reported[name]["last_told_ms"]) for name in ("ours", "theirs")]
    return [
        Measurement(
            f"{LISTENERS:,} gRPC clients of Nacos listen: anonymous memory of each, against r-nacos",
            f"{kib_per_client[0]:.1f} KiB",
            f"{kib_per_client[1]:.1f} KiB",
            kib_per_client[0] / kib_per_client[1],
            maximum=0.75,
            unit="×",
        ),
        Measurement(
            f"{LISTENERS:,} gRPC clients of Nacos: anonymous memory of each, after a change of a 40 kB config",
            "",
            "",
            large["bytes_each_after_publishes"] / 1000,
            maximum=31,
            unit="kB",
        ),
        Measurement(
            f"{LISTENERS:,} gRPC clients of Nacos: last one told of a publish, against r-nacos",
            f"{last[0]:.0f} ms",
            f"{last[1]:.0f} ms",
            last[0] / last[1],
            maximum=0.33,
            unit="×",
        ),
        Measurement(
            f"{MANY:,} gRPC clients of Nacos: last one told of a publish",
            f"{many['bytes_each'] / 1024:.1f} KiB each",
            "",
            statistics.median(many["last_told_ms"]) / 1000,
            maximum=0.5,
            unit="s",
        ),
    ]


def measure_rates(directory, options):
    rates = {(operation, name): [] for operation in ("publish", "query") for name in ("ours", "theirs")}
    with NacosNode(directory / "rates-ours") as ours, rnacos(directory / "rates-theirs") as theirs:
        for _ in range(options.rounds):
            for (operation, name), seen in rates.items():
                seen.append(
                    load(ours if name == "ours" else theirs, operation, "--seconds", options.seconds)["per_second"]
                )
                log_progress(f"  {operation}, {name}: {seen[-1]:,.0f}/s")
    return [
        Measurement(
            f"{description} by gRPC as Nacos' clients do, 64 of them, against r-nacos",
            format_rate(rates[operation, "ours"]),
            format_rate(rates[operation, "theirs"]),
            ratio(rates[operation, "ours"], rates[operation, "theirs"]),
            minimum=minimum,
            unit="×",
        )
        for operation, description, minimum in (("publish", "publish", 2), ("query", "read", 1.5))
    ]


MEASUREMENTS = {"listeners": measure_listeners, "rates": measure_rates}
