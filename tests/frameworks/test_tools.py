"""Traefik, Prometheus and viper, which read by the protocol of Consul or from a URL."""

import contextlib
import json
import pathlib
import urllib.request

import pytest

from harness import public_clients
from harness.conda_packages import package_bin_directory
from harness.frameworks.center import SHOP
from harness.frameworks.programs import eventually
from harness.machine import require_program
from harness.node import free_port

HERE = pathlib.Path(__file__).resolve().parent


def fetch(port, path):
    """None while the tool does not answer."""
    with contextlib.suppress(OSError), urllib.request.urlopen(f"http://127.0.0.1:{port}{path}", timeout=30) as response:
        return json.load(response)
    return None


@pytest.fixture
def traefik(start):
    """traefik(*options) → a function that returns the rules of its routers."""

    def start_traefik(*options):
        port = free_port()
        start(
            package_bin_directory("traefik") / "traefik",
            "--global.checkNewVersion=false",
            "--global.sendAnonymousUsage=false",
            "--api.insecure",
            f"--entryPoints.web.address=127.0.0.1:{free_port()}",
            f"--entryPoints.traefik.address=127.0.0.1:{port}",
            "--providers.providersThrottleDuration=100ms",
            *options,
        )

        def rules():
            routers = fetch(port, "/api/http/routers")
            return routers and [
                router["rule"]
                for router in routers
                if router["provider"] != "internal" and router["status"] == "enabled"
            ]

        return rules

    return start_traefik


def test_traefik_follows_keys_of_consul(center, traefik):
    root = SHOP + "traefik"
    options = {"endpoints": center.address, "token": center.key(), "rootKey": root}
    rules = traefik(*(f"--providers.consul.{name}={value}" for name, value in options.items()))
    eventually(rules, [])
    center.publish(f"{root}/http/services/shop/loadBalancer/servers/0/url", "http://127.0.0.1:1")
    center.publish(f"{root}/http/routers/shop/service", "shop")
    for rule in "Host(`a`)", "Host(`b`)":
        center.publish(f"{root}/http/routers/shop/rule", rule)
        eventually(rules, [rule])
    center.unchecked.delete(f"/v1/kv/{root}/?recurse", expect=200)
    eventually(rules, [])


def test_traefik_follows_a_document_by_url(center, traefik):
    rules = traefik(
        f"--providers.http.endpoint={center.url}/v1/configs/{SHOP}traefik.yaml",
        f"--providers.http.headers.Authorization=Bearer {center.key()}",
        "--providers.http.pollInterval=1s",
    )
    services = "  services: {shop: {loadBalancer: {servers: [{url: 'http://127.0.0.1:1'}]}}}\n"
    for rule in "Host(`a`)", "Host(`b`)":
        center.publish(
            SHOP + "traefik.yaml", f"http:\n  routers: {{shop: {{rule: '{rule}', service: shop}}}}\n{services}"
        )
        eventually(rules, [rule])


def test_prometheus_follows_targets_by_url(center, start, tmp_path):
    require_program("prometheus")
    discovery = {
        "url": f"{center.url}/v1/configs/{SHOP}targets.json",
        "refresh_interval": "1s",
        "authorization": {"type": "Bearer", "credentials": center.key()},
    }
    settings, port = tmp_path / "prometheus.yml", free_port()
    settings.write_text(json.dumps({"scrape_configs": [{"job_name": "shop", "http_sd_configs": [discovery]}]}))
    start(
        "prometheus", f"--config.file={settings}", f"--web.listen-address=127.0.0.1:{port}", "--storage.tsdb.path=data"
    )

    def targets():
        response = fetch(port, "/api/v1/targets")
        return response and [item["labels"]["instance"] for item in response["data"]["activeTargets"]]

    for target in "127.0.0.1:1", "127.0.0.1:2":
        center.publish(SHOP + "targets.json", json.dumps([{"targets": [target]}]))
        eventually(targets, [target])


@pytest.fixture(scope="module")
def viper(tmp_path_factory):
    program = tmp_path_factory.mktemp("viper") / "client"
    public_clients.go(HERE / "go", program)
    return program


@pytest.mark.parametrize("mode", [[], ["channel"]], ids=["polling", "blocking queries"])
def test_viper_follows_a_document_of_consul(center, start, viper, mode):
    address = SHOP + "shop.yaml"
    center.publish(address, "pool: {size: 5}")
    client = start(viper, center.address, f"/{address}", *mode, CONSUL_HTTP_TOKEN=center.key())
    client.wait_for_value(5)
    center.publish(address, "pool: {size: 6}")
    client.wait_for_value(6)
    center.delete_for_consul_client(address)
    center.publish(address, "pool: {size: 7}")
    client.wait_for_value(7)
