"""Real clients behind real proxies. The times are those of a machine that is otherwise idle."""

import itertools
import time

import pytest

from harness import real_clients as clients
from harness.accounts import make_key
from harness.changes import change_path, start_gray
from harness.command import Command
from harness.node import wait_until
from harness.ports import Ports
from harness.real_clients import ADDRESS, RealClient, content
from harness.real_proxies import PROXIES, Caddy, Nginx, TcpProxy, Traefik, replace_setting, three_nodes

pytestmark = pytest.mark.long

WITH_ANY_PATH = [
    clients.apollo_java,
    clients.agollo,
    clients.nacos_http,
    clients.agent,
    clients.watch,
    clients.python_library,
    clients.event_stream,
]
OVER_HTTP = [*WITH_ANY_PATH, clients.spring_consul, clients.consul_go]
QUIET_TIME = 600  # seconds


class Shop:
    """Three nodes with the config of the clients."""

    def __init__(self, closing, directories, **settings):
        self._closing, self._directories, self._numbers = closing, directories, itertools.count(1)
        self.nodes = closing(three_nodes(next(directories), **settings))
        self.admin = self.nodes.client(1)
        self.publish("first")
        self.token = make_key(self.admin, "shop", environment="prod")["key"]

    def publish(self, value):
        """Returns when it began."""
        started_at = time.monotonic()
        self.admin.publish(ADDRESS, content(value))
        return started_at

    def start_proxy(self, kind, settings, path="", port=None):
        proxy = self._closing(kind(next(self._directories), self.nodes, settings, port))
        proxy.path = path
        return proxy.start()

    def start_client(self, kind, server, network="127.0.7"):
        address = f"{network}.{next(self._numbers)}"
        return self._closing(RealClient(kind, next(self._directories), address, server, self.token))

    def start_clients(self, kinds, server):
        started = [self.start_client(kind, server) for kind in kinds]
        for client in started:
            client.wait_for_value("first", 60)
        return started

    def warm_up(self, all_clients):
        """The first change makes a JVM load classes. Apollo's clients begin to wait two seconds after a read."""
        for value in ("warm", "warmer"):
            self.publish(value)
            for client in all_clients:
                client.wait_for_value(value)
        time.sleep(5)


def show(title, rows):
    print(f"\n{title}")
    for name, times in rows.items():
        print(f"  {name:10}", "  ".join(f"{kind} {seconds:.2f}" for kind, seconds in times.items()))


def test_with_the_defaults_of_each_proxy_a_change_comes_as_soon_as_without_one(closing, directories):
    """Also after ten quiet minutes. Without a setting, no proxy forwards the gRPC of Nacos, and nginx withholds the
    address that Apollo's Java client needs: test_doctor.py."""
    shop = Shop(closing, directories)
    fleets = {"no proxy": shop.start_clients(OVER_HTTP, shop.nodes[1])}
    proxies = {kind: shop.start_proxy(kind, kind.defaults) for kind in PROXIES}
    for kind, proxy in proxies.items():
        kinds = [item for item in OVER_HTTP if (kind, item) != (Nginx, clients.apollo_java)]
        fleets[kind.__name__] = shop.start_clients(kinds, proxy)
    shop.warm_up([client for fleet in fleets.values() for client in fleet])

    for value, quiet_time in (("at-once", 0), ("after-ten-minutes", QUIET_TIME)):
        time.sleep(quiet_time)
        started_at = shop.publish(value)
        elapsed = {
            name: {client.kind.__name__: client.wait_for_value(value) - started_at for client in fleet}
            for name, fleet in fleets.items()
        }
        show(f"seconds until a change {value}", elapsed)
        late = [
            (name, kind)
            for name in elapsed
            for kind in elapsed[name]
            if elapsed[name][kind] > elapsed["no proxy"][kind] + 2
        ]
        assert not late
    assert "upstream" not in proxies[Nginx].log(), "nginx has had no error of a node"


@pytest.mark.parametrize("kind", PROXIES)
def test_with_the_settings_of_the_page_a_gray_release_ends_while_a_node_is_killed(closing, directories, kind):
    shop = Shop(closing, directories, server_trusted_proxies="127.0.0.1")
    proxy = shop.start_proxy(kind, kind.documented_config())
    if kind is Caddy:
        closing(TcpProxy.beside(proxy, next(directories), shop.nodes)).start()
    outside = [shop.start_client(item, proxy, "127.0.8") for item in (clients.nacos_grpc, clients.consul_go)]
    inside = shop.start_clients([*OVER_HTTP, clients.nacos_grpc, clients.spring_config], proxy)
    shop.warm_up(inside + outside)

    elapsed = {}
    for victim in shop.nodes:
        survivor = shop.nodes.client(victim.number % 3 + 1)
        change = start_gray(survivor, ADDRESS, content(f"gray-{victim.number}"), ip_ranges=["127.0.7.0/24"])
        for client in inside:
            client.wait_for_value(f"gray-{victim.number}")
        time.sleep(3)  # all wait again

        started_at = time.monotonic()
        victim.kill()
        stop = lambda at=survivor, it=change: at.post(change_path(it, "stop"), {}).status == 200  # noqa: E731
        wait_until(stop, "the gray release is stopped")
        elapsed[f"node {victim.number}"] = {
            item.kind.__name__: item.wait_for_value("warmer") - started_at for item in inside
        }
        victim.start()
        shop.nodes.wait_caught_up()
        time.sleep(11)  # nginx tries a failed node again after ten seconds
    show(f"{kind.__name__}: seconds from the kill of a node until the gray release has ended", elapsed)
    # The clients' own pauses after an error. Traefik passes on the failure of a long poll.
    pauses = {"agollo": 30, "consul_go": 5} if kind is Traefik else {}
    for times in elapsed.values():
        assert [name for name, seconds in times.items() if seconds > 5 + pauses.get(name, 0)] == []
    assert not [value for client in outside for value, _ in client.values if value.startswith("gray")]


def with_path_prefix(kind, settings):
    if kind is Nginx:
        return replace_setting(settings, "location / ", "location /config/ ")
    settings = replace_setting(
        replace_setting(settings, "PathPrefix(`/`)", "PathPrefix(`/config`)"), "clean]", "clean, strip]"
    )
    return replace_setting(
        settings, "  middlewares:\n", "  middlewares:\n    strip: {stripPrefix: {prefixes: [/config]}}\n"
    )


@pytest.mark.parametrize("kind", [Nginx, Traefik])
def test_below_a_path(closing, directories, kind):
    """nginx leaves the path, which the nodes know from their setting. Traefik removes it, and names it in a header."""
    port = closing(Ports()).take(paired_offset=1000)
    url = f"http://127.0.0.1:{port}/config"
    settings = {"server_url": url} if kind is Nginx else {}
    shop = Shop(closing, directories, server_trusted_proxies="127.0.0.1", server_max_wait="3s", **settings)
    proxy = shop.start_proxy(kind, with_path_prefix(kind, kind.documented_config()), "/config", port)
    shop.warm_up(shop.start_clients([*WITH_ANY_PATH, clients.nacos_grpc, clients.spring_config], proxy))
    report = Command(next(directories)).json("doctor", url, expect=int(kind is Traefik))
    failed = {check["check"]: check["node_setting"] for check in report["checks"] if check["result"] == "failed"}
    # Traefik's stripPrefix merges the slashes of a path, even with `sanitizePath: false`.
    assert failed == ({"paths": f"server.url: {url}"} if kind is Traefik else {})


def grpc_as_http2(kind):
    settings = kind.documented_config()
    if kind is Nginx:
        upstream = settings.split("stream {\n")[1].splitlines()[0]
        server = "server { listen 9848 http2; location / { grpc_pass grpc://grpc; } }"
        return replace_setting(settings.split("stream {\n")[0], "http {", f"http {{\n{upstream}\n{server}")
    if kind is Caddy:
        return settings + "http://:9848 {\n  reverse_proxy h2c://10.0.0.11:9848 h2c://10.0.0.12:9848\n}\n"
    if kind is Traefik:
        settings = replace_setting(settings.split("tcp:\n")[0], "  routers:\n", "  routers:\n" + GRPC_ROUTER)
        return settings + '    grpc: {loadBalancer: {servers: [{url: "h2c://10.0.0.11:9848"}]}}\n'
    settings = replace_setting(
        settings, "bind :9848\n    mode tcp", "bind :9848 proto h2\n    mode http\n    option forwardfor"
    )
    return replace_setting(settings, "send-proxy-v2", "proto h2 check-proto h1")


GRPC_ROUTER = '    grpc: {rule: "PathPrefix(`/`)", entryPoints: [grpc], service: grpc}\n'


@pytest.mark.parametrize("kind", PROXIES)
def test_proxy_for_http2_before_the_grpc_of_nacos_is_logged_and_found_by_doctor(closing, directories, kind):
    shop = Shop(closing, directories, server_trusted_proxies="127.0.0.1", server_max_wait="1s")
    proxy = shop.start_proxy(kind, grpc_as_http2(kind))
    client = shop.start_client(clients.nacos_grpc, proxy)
    wait_until(lambda: any("forward this port as TCP" in node.log() for node in shop.nodes), "a node warns")
    assert client.value is None
    client.close()
    report = Command(next(directories)).json("doctor", proxy.url, expect=1)
    assert [check["check"] for check in report["checks"] if check["result"] == "failed"] == ["nacos_grpc"]
