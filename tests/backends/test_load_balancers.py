"""Clients behind the real HAProxy, with the files that `deploy topology render` makes for it and for three nodes. The hosts and
clients have different addresses of 127.0.0.0/8."""

import base64
import contextlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import struct

import pytest
import yaml

from harness import TESTS
from harness.command import Command
from harness.daemon import Daemon
from harness.nacos_follower import NacosFollower
from harness.nacos_grpc import NacosGrpc
from harness.node import BINARY, wait_until
from harness.ports import Ports
from harness.public_clients import assert_receives_change, go, python

NODES = {"app1": "127.0.0.21", "app2": "127.0.0.22", "app3": "127.0.0.23"}
ANN, BOB = "127.0.0.7", "127.0.0.8"


class Server(Daemon):
    def __init__(self, name, directory, command, ready):
        super().__init__(name, directory)
        self._command, self._is_ready = lambda: command, ready


class Site:
    def __init__(self, directory, closing, tls):
        self.directory, self.tls, self._ports = directory, tls, closing(Ports())
        self.port, self.node_port = self._ports.take(paired_offset=1000), self._ports.take(paired_offset=1000)
        self.apollo_port, self.spring_port, self.stats_port = (self._ports.take() for _ in range(3))
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.port}"
        (directory / "topology.yaml").write_text(yaml.safe_dump(self._topology()))
        self.command = Command(directory)
        self.command("deploy", "topology", "render", directory / "hosts", "-t", directory / "topology.yaml")
        self.ca_file = directory / "secrets/tls/ca.pem"
        self.password = (directory / "secrets/admin").read_text().strip()
        self.nodes = [closing(self._node(name)).start(wait=False) for name in NODES]
        for node in self.nodes:
            node.wait_ready()
        self.haproxy = closing(self._haproxy()).start()
        self.token = None
        login = json.dumps({"username": "admin", "password": self.password})
        self.token = json.loads(self.request("POST", "/v1/login", login))["token"]

    def _topology(self):
        take = self._ports.take
        ports = {"tls_port": self.port, "port": take()} if self.tls else {"port": self.port}
        ports |= {"stats_port": self.stats_port, "apollo_port": self.apollo_port, "spring_port": self.spring_port}
        return {
            "name": "shop",
            "hosts": {name: {"address": address} for name, address in {"lb1": "127.0.0.1", **NODES}.items()},
            "components": {
                "load_balancer": {"hosts": ["lb1"], **ports},
                "app": {
                    "hosts": list(NODES),
                    "port": self.node_port,
                    "raft_port": take(),
                    "metrics_port": take(),
                    "settings": {
                        "protocols.apollo_port": take(),
                        "protocols.apollo_environment": "dev",
                        "protocols.spring_port": take(),
                        "protocols.spring_environment": "dev",
                    },
                    "host_settings": {name: {"server.host": address} for name, address in NODES.items()},
                },
            },
            "security": {"tls": {"enabled": self.tls}},
        }

    def file(self, host, path):
        """The rendered file, changed to use the directory of its host as the root."""
        root = self.directory / "hosts" / host
        text = re.sub(r"(?<= )/(etc|var)/", rf"{root}/\1/", (root / path).read_text())
        text = re.sub(r"(?m)^    (user|group|stats socket) .*\n", "", text).replace("log /dev/log", "log stdout")
        file = root / os.path.basename(path)
        file.write_text(text)
        return file

    def _node(self, name):
        settings = self.file(name, "etc/config-center/config.yaml")
        command = ["env", f"CONFIG_CENTER_ADMIN_PASSWORD={self.password}", BINARY, "serve", "--config", settings]
        return Server(name, self.directory / name, command, lambda: self._get(NODES[name], self.node_port, "/readyz"))

    def _haproxy(self):
        program = shutil.which("haproxy", path=f"{os.environ['PATH']}:/usr/sbin")
        file = self.file("lb1", "etc/haproxy/haproxy.cfg")
        # The limit for a stop is shortened, so that a reload ends the connections of the old process.
        file.write_text(file.read_text().replace("hard-stop-after 6m", "hard-stop-after 1s\n    maxconn 500"))
        return Server("HAProxy", self.directory / "lb1", [program, "-W", "-db", "-dW", "-f", file], self.sees_all_nodes)

    @staticmethod
    def _get(address, port, path):
        with contextlib.suppress(OSError), contextlib.closing(http.client.HTTPConnection(address, port)) as connection:
            connection.request("GET", path)
            response = connection.getresponse()
            return response.read().decode() if response.status == 200 else ""
        return ""

    def sees_all_nodes(self):
        page = self._get("127.0.0.1", self.stats_port, "/metrics")
        return len(re.findall(r'haproxy_server_status{proxy="nacos",.*state="UP"} 1', page)) == len(NODES)

    def restart_nodes(self):
        for node in self.nodes:
            node.stop()
            node.start()
            wait_until(self.sees_all_nodes, "HAProxy has the node again")

    def connect(self, port, source, alpn):
        plain = socket.create_connection(("127.0.0.1", port), timeout=60, source_address=(source, 0))
        if not self.tls:
            return plain
        context = ssl.create_default_context(cafile=self.ca_file)
        context.set_alpn_protocols([alpn])
        return context.wrap_socket(plain, server_hostname="127.0.0.1")

    def request(self, method, path, body=None, *, port=None, source=BOB, headers=None):
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port or self.port)) as connection:
            connection.sock = self.connect(port or self.port, source, "http/1.1")
            login = {"Authorization": f"Bearer {self.token}"} if self.token else {}
            connection.request(method, path, body, login | (headers or {}))
            response = connection.getresponse()
            content = response.read()
            assert response.status in (200, 201), (method, path, response.status, content)
            return content

    def items(self, path):
        return json.loads(self.request("GET", path))["items"]


@pytest.fixture(scope="module", params=["tls", "plain"])
def site(request, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield Site(
            tmp_path_factory.mktemp("site"),
            lambda item: stack.enter_context(contextlib.closing(item)),
            request.param == "tls",
        )


@pytest.mark.parametrize("version", ["2.5.2", "3.2.1"])
def test_nacos_client_misses_no_change_while_nodes_restart_and_haproxy_reloads(site, tmp_path, version):
    def request(method, path, body):
        return site.request(method, path + ("?consistency=strong" if method == "GET" else ""), body)

    with NacosFollower(tmp_path, version, site.url, site.password, site.ca_file, request) as follower:
        site.restart_nodes()
        before = set(site.haproxy.processes()) - {site.haproxy.process.pid}
        site.haproxy.process.send_signal(signal.SIGUSR2)
        wait_until(lambda: not before & set(site.haproxy.processes()), "the old process of HAProxy has ended")
    assert follower.count > 10


@pytest.mark.parametrize("site", ["plain"], indirect=True)
@pytest.mark.parametrize("language", ["go", "python"])
def test_other_nacos_clients_still_listen_after_all_nodes_have_restarted(site, tmp_path, language):
    clients, config = TESTS / "nacos_clients", f"/v1/configs/dev/{language}/default/app.yaml"
    if language == "go":
        go(clients, tmp_path / "client")
        command = [tmp_path / "client", "127.0.0.1", str(site.port)]
    else:
        interpreter = python(tmp_path, "-c", clients / "constraints.txt", "nacos-sdk-python==3.2.0")
        command = [interpreter, clients / "grpc_client.py", f"127.0.0.1:{site.port}"]
    site.request("PUT", config, "greeting: 你好\r\n".encode())

    def change():
        site.restart_nodes()
        site.request("PUT", config, "greeting: bye\n")

    assert_receives_change([*command, language, "admin", site.password], tmp_path, change)


def test_nacos_connections_have_the_addresses_of_their_clients(site):
    clients = {
        source: NacosGrpc(None, None, site.token, site.connect(site.port + 1000, source, "h2")) for source in (ANN, BOB)
    }
    for source, client in clients.items():
        config = {"tenant": "dev", "group": "audited", "dataId": source, "content": "a"}
        assert client.request("ConfigPublishRequest", config)["resultCode"] == 200
        client.close()

    def audit_records():
        records = site.items("/v1/audit?action=config.publish")
        return {
            record["target"].split("/")[-1]: record["address"] for record in records if "/audited/" in record["target"]
        }

    wait_until(lambda: audit_records() == {ANN: ANN, BOB: BOB}, "the audit log has both addresses")


def test_client_cannot_send_its_own_proxy_header(site):
    addresses = socket.inet_aton(ANN) + socket.inet_aton("127.0.0.1") + struct.pack(">HH", 1, 2)
    connection = site.connect(site.port + 1000, BOB, "h2")
    connection.sendall(b"\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c" + addresses)
    with pytest.raises(OSError):
        NacosGrpc(None, None, site.token, connection).request("HealthCheckRequest", {})


def test_gray_release_by_address_reaches_that_client_in_each_protocol(site):
    address = "dev/gray/default/application.properties"
    site.request("PUT", f"/v1/configs/{address}", "color=plain")
    gray = {"edits": [{"address": address, "content": "color=special"}], "targeting": {"ip_ranges": [ANN]}}
    site.request("POST", "/v1/changes", json.dumps(gray))
    token = json.loads(site.request("POST", "/v1/keys", json.dumps({"application": "gray", "environment": "dev"})))[
        "key"
    ]
    basic = "Basic " + base64.b64encode(f"key:{token}".encode()).decode()

    def by_http(path, port=None, authorization=f"Bearer {token}"):
        forged = {"X-Forwarded-For": ANN, "Forwarded": f"for={ANN}", "X-Real-IP": ANN, "Authorization": authorization}
        return lambda source: site.request("GET", path, port=port, source=source, headers=forged).decode()

    def by_grpc(source):
        client = NacosGrpc(None, None, token, site.connect(site.port + 1000, source, "h2"))
        with contextlib.closing(client):
            config = {"tenant": "dev", "group": "gray", "dataId": "application.properties"}
            return client.request("ConfigQueryRequest", config)["content"]

    for name, read in {
        "native": by_http(f"/v1/configs/{address}"),
        "Apollo": by_http("/configs/gray/default/application", site.apollo_port),
        "Spring": by_http("/gray/default", site.spring_port, basic),
        "Consul": by_http(f"/v1/kv/{address}?raw"),
        "Nacos 1": by_http(
            f"/nacos/v1/cs/configs?tenant=dev&group=gray&dataId=application.properties&accessToken={token}"
        ),
        "Nacos 2": by_grpc,
    }.items():
        wait_until(lambda read=read: "special" in read(ANN), f"{name} serves the gray release")
        assert "plain" in read(BOB), name


def test_probe_passes_through_the_load_balancer_and_each_node(site):
    scheme = site.url.partition(":")[0]
    servers = [site.url, *(f"{scheme}://{address}:{site.node_port}" for address in NODES.values())]
    trust = ["--ca-file", site.ca_file] if site.tls else []
    settings = site.directory / "hosts/app1/config.yaml"
    assert site.command.json("cluster", "probe", "--config", settings, "--server", ",".join(servers), *trust)["passed"]
