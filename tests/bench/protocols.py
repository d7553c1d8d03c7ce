"""Reads and long polls by the protocols of Apollo and Consul, against our own; and reads against Consul's own server."""

import json
import shutil
import subprocess
import time
import urllib.request

from common import CONTENT, Measurement, Process, ProcessGroup, format_rate, log_progress, ratio, wrk
from harness.client import config_path, log_in
from harness.command import Command
from harness.node import Node, free_port

POLLS = 10_000
ADDRESS = "dev/bench/default/read.properties"


def consul(directory):
    """Consul's own server, alone, with KEY in it. From PATH, else from conda-forge."""
    program = shutil.which("consul")
    if program is None:
        subprocess.run(
            ["micromamba", "create", "-y", "-q", "-p", str(directory / "programs"), "-c", "conda-forge", "consul"],
            check=True,
            stdout=subprocess.DEVNULL,
        )
        program = directory / "programs/bin/consul"
    ports = {name: free_port() for name in ("http", "server", "serf-lan")}
    url = f"http://127.0.0.1:{ports['http']}"
    server = Process(
        [
            str(program),
            "agent",
            "-server",
            "-bootstrap-expect=1",
            "-client=127.0.0.1",
            "-bind=127.0.0.1",
            "-log-level=err",
            f"-data-dir={directory}/data",
            "-hcl=ports { serf_wan = -1 dns = -1 grpc = -1 }",
            *(f"-{name}-port={port}" for name, port in ports.items()),
        ],
        directory,
        f"{url}/v1/agent/self",
    )
    server.wait_ready()
    version = json.load(urllib.request.urlopen(f"{url}/v1/agent/self"))["Config"]["Version"]
    while True:  # until it has a leader
        try:
            urllib.request.urlopen(urllib.request.Request(f"{url}/v1/kv/{ADDRESS}", CONTENT, method="PUT"))
            break
        except urllib.error.HTTPError:
            time.sleep(0.1)
    processes = ProcessGroup([server])
    processes.url, processes.version = f"{url}/v1/kv/{ADDRESS}", version
    return processes


def measure_reads(directory, options):
    node = Node(directory / "reads").start()
    token = log_in(node, validate=False)
    token.publish(ADDRESS, b"a=" + CONTENT)
    urls = {
        "/v1/configs": node.url + config_path(ADDRESS),
        "/apollo/…/configs": f"{node.url}/apollo/dev/configs/bench/default/read?ip=10.0.0.1",
        "/v1/kv": f"{node.url}/v1/kv/{ADDRESS}",
    }
    rates = {name: [] for name in [*urls, "Consul"]}
    with consul(directory / "consul") as other:
        for _ in range(options.rounds):
            for name, url in urls.items():
                rates[name].append(wrk(url, options.seconds, token.token))
            rates["Consul"].append(wrk(other.url, options.seconds))
            log_progress("  reads: " + ", ".join(f"{name} {value[-1]:,.0f}/s" for name, value in rates.items()))
    node.stop()
    own = rates["/v1/configs"]
    measurements = [
        Measurement(
            f"read by {name}, against /v1/configs",
            format_rate(rates[name]),
            format_rate(own),
            ratio(rates[name], own),
            minimum=0.8,
            unit="×",
        )
        for name in ("/apollo/…/configs", "/v1/kv")
    ]
    return measurements + [
        Measurement(
            f"read by {name}, against Consul {other.version}",
            format_rate(rates[name]),
            format_rate(rates["Consul"]),
            ratio(rates[name], rates["Consul"]),
            minimum=5,
            unit="×",
        )
        for name in ("/apollo/…/configs", "/v1/kv")
    ]


def measure_polls(directory, options):
    measurements = []
    for protocol in ("apollo", "consul"):
        node = Node(directory / protocol).start()
        admin = log_in(node, validate=False)
        admin.publish("dev/bench/default/warm.txt", b"x")
        before = resident = node.resident_bytes()
        home = Command(directory / f"{protocol}-home", node, CONFIG_CENTER_TOKEN=admin.token)
        loading = home.http_load.start(
            "watch", "--protocol", protocol, "--watchers", POLLS, "--settle", "5s", "-o", "json"
        )
        while loading.poll() is None:
            if node.metrics().get("config_center_watchers", 0) == POLLS:
                resident = max(resident, node.resident_bytes())
            time.sleep(0.02)
        output, errors = loading.communicate()
        assert loading.returncode == 0, errors
        report = json.loads(output)
        log_progress(f"  {protocol}: {(resident - before) / POLLS:,.0f} bytes each, {report}")
        node.stop()
        measurements += [
            Measurement(
                f"{POLLS:,} long polls of {protocol}: anonymous memory of each",
                "",
                "",
                (resident - before) / POLLS / 1024,
                maximum=5,
                unit="KiB",
            ),
            Measurement(
                f"{POLLS:,} long polls of {protocol}: all told of one publish",
                "",
                "",
                report["latency_ms"]["max"] / 1000,
                maximum=0.3,
                unit="s",
            ),
        ]
    return measurements


MEASUREMENTS = {"reads": measure_reads, "polls": measure_polls}
