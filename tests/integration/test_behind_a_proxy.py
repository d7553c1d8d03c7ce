"""What a node does for a proxy before it: short waits, its external URL, and refusals. The requests are those that proxies
send; tests/proxies has the real ones."""

import contextlib
import http.client
import json
import pathlib
import re
import socket
import socketserver
import threading
import types
import urllib.parse

import pytest

from harness.accounts import make_key
from harness.changes import start_gray
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.fleet_clients import Apollo
from harness.nacos_grpc import NacosGrpc
from harness.node import ADMIN_PASSWORD, Node, StartError, free_port, wait_until
from harness.ports import Ports

ADDRESS = "dev/shop/default/application.properties"
TRUSTED, STRANGER = ("127.0.0.5", 0), ("127.0.0.6", 0)
PROXY_HEADERS = {"Host": "nodes", "X-Forwarded-Host": "example.com:8443", "X-Forwarded-Proto": "https"}
CONSOLE = {"X-Requested-With": "config-center-console"}
needs_console = pytest.mark.unsanitized  # those builds have no console


def start(directory, **settings):
    grpc_port = free_port()
    node = Node(directory, protocols_nacos="true", protocols_nacos_grpc_port=grpc_port, **settings).start()
    node.grpc_port, node.admin = grpc_port, log_in(node)
    node.revision = node.admin.publish(ADDRESS, "a=1\n")["revision"]
    node.token = make_key(node.admin, "shop", environment="dev")["key"]
    return contextlib.closing(node)


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    with start(tmp_path_factory.mktemp("plain"), server_trusted_proxies=TRUSTED[0], server_max_wait="5m") as node:
        yield node


@pytest.fixture(scope="module")
def with_path_prefix(tmp_path_factory):
    settings = {"server_url": "https://example.com/tools/config/", "server_max_wait": "1s"}
    with start(tmp_path_factory.mktemp("path"), **settings) as node:
        yield node


def client_from(node, source=None, token=None):
    client = Client(node, token, validate=False, timeout=20)
    client.source_address = source
    return client


def homepage(client, path="", **headers):
    return client.get(f"{path}/apollo/dev/services/config", headers=headers, expect=200).json()[0]["homepageUrl"]


def logged_warnings(node):
    return [record for record in node.records() if record.get("level") == "warn"]


# --- waits ---


def long_polls(node):
    """For each kind, a request that wants to wait for 30 s or more, and its status when nothing has changed."""
    cursor = client_from(node, token=node.token).post("/v1/merged/dev/shop/default", {}, expect=200).json()["cursor"]
    known = urllib.parse.quote(json.dumps([{"namespaceName": "application", "notificationId": node.revision}]))
    md5 = node.admin.read(ADDRESS).headers["X-Config-Md5"]
    listened = urllib.parse.urlencode({"Listening-Configs": f"application.properties\2shop\2{md5}\2dev\1"})
    latest = node.admin.get("/v1/revisions").json()["revision"]
    return {
        "read": ("GET", f"{config_path(ADDRESS)}?after={node.revision}&wait=5m", None, 304),
        "watch": ("POST", "/v1/watch", {"wait": "5m", "items": [{"address": ADDRESS, "revision": node.revision}]}, 200),
        "library": ("POST", "/v1/merged/dev/shop/default", {"wait": "5m", "after": cursor}, 204),
        "console": ("GET", f"/v1/revisions?after={latest + 1000}&wait=5m", None, 200),
        "apollo": ("GET", f"/apollo/dev/notifications/v2?appId=shop&cluster=default&notifications={known}", None, 304),
        "nacos": ("POST", f"/nacos/v1/cs/configs/listener?{listened}", b"", 200),
        "consul": ("GET", f"/v1/kv/{ADDRESS}?index={node.revision}", None, 200),
    }


@pytest.mark.parametrize("kind", ["read", "watch", "library", "console", "apollo", "nacos", "consul"])
@pytest.mark.parametrize("limit", ["setting", "header of Envoy"])
def test_each_long_poll_ends_before_the_timeout_of_the_proxy(node, with_path_prefix, limit, kind):
    """Otherwise the client gives up."""
    at = with_path_prefix if limit == "setting" else node
    method, target, body, status = long_polls(at)[kind]
    headers = {"Long-Pulling-Timeout": "300000"} | (
        {} if limit == "setting" else {"x-envoy-expected-rq-timeout-ms": "600"}
    )
    client = client_from(at, token=at.admin.token if kind == "console" else at.token)
    client.send(method, target, body, headers=headers, expect=status)


def open_stream(node, **headers):
    connection = http.client.HTTPConnection(node.host, node.port, timeout=60)
    headers |= {"Accept": "text/event-stream", "Authorization": f"Bearer {node.token}"}
    connection.request("GET", config_path(ADDRESS), headers=headers)
    return contextlib.closing(connection)


def test_event_stream_is_not_buffered_and_ends_properly_before_the_timeout_of_envoy(node):
    with open_stream(node, **{"x-envoy-expected-rq-timeout-ms": "4000"}) as connection:
        stream = connection.getresponse()
        assert stream.headers["X-Accel-Buffering"] == "no"
        assert b"event: published" in stream.read()


def test_event_stream_outlasts_the_longest_wait_with_heartbeats(with_path_prefix):
    with open_stream(with_path_prefix) as connection:
        stream, heartbeats = connection.getresponse(), 0
        while heartbeats < 3:
            line = stream.readline()
            assert line, "the stream has ended"
            heartbeats += line == b":\n"


# --- the external URL ---


def test_only_a_trusted_proxy_can_name_host_and_path(node):
    headers = PROXY_HEADERS | {"X-Forwarded-Prefix": "/config/"}
    assert homepage(client_from(node, TRUSTED), **headers) == "https://example.com:8443/config/apollo/dev/"
    assert homepage(client_from(node, STRANGER), **headers) == "https://nodes/apollo/dev/"


@needs_console
@pytest.mark.parametrize("prefix", ["//example.org", "https://example.org", "/a/../b", "/a; Domain=b", '/"a'])
def test_prefix_that_is_no_plain_path_is_ignored(node, prefix):
    response = client_from(node, TRUSTED).get("/", headers={"X-Forwarded-Prefix": prefix}, expect=302)
    assert response.headers["Location"] == "console/"


@needs_console
@pytest.mark.parametrize("left", ["", "/tools/config"])
def test_setting_names_the_url_whether_or_not_the_proxy_removes_its_path(with_path_prefix, left):
    client = client_from(with_path_prefix, token=with_path_prefix.token)
    assert homepage(client, left, **PROXY_HEADERS) == "https://example.com/tools/config/apollo/dev/"
    assert client.get(left or "/", expect=302).headers["Location"] == "/tools/config/console/"
    assert client.get(left + config_path(ADDRESS), expect=200).text == "a=1\n"
    assert client.get("/tools/configs" + config_path(ADDRESS)).status == 404


@pytest.mark.parametrize("left", ["", "/tools/config"])
def test_client_of_apollo_signs_the_outer_path(with_path_prefix, left):
    fleet = types.SimpleNamespace(config_address=ADDRESS, token=with_path_prefix.token)
    target = "/apollo/dev/configs/shop/default/application"
    sign = Apollo(types.SimpleNamespace(fleet=fleet)).headers
    client_from(with_path_prefix).get(left + target, headers=sign("/tools/config" + target), expect=200)
    client_from(with_path_prefix).get(left + target, headers=sign("/other" + target), expect=401)


def test_cookies_are_not_sent_to_other_applications_of_the_host(node, with_path_prefix):
    def paths(at):
        login = {"username": "admin", "password": ADMIN_PASSWORD}
        cookies = client_from(at).post("/v1/session", login, headers=CONSOLE, expect=200).headers.get_all("Set-Cookie")
        return {path for cookie in cookies for path in re.findall(r"; Path=([^;]*)", cookie) or ["the folder"]}

    assert paths(node) == {"/"}
    assert paths(with_path_prefix) == {"the folder"}


def test_cookie_is_secure_at_the_host_of_an_https_url_also_if_the_last_proxy_speaks_http(with_path_prefix):
    login = {"username": "admin", "password": ADMIN_PASSWORD}
    for host, is_secure in (("example.com", True), ("node1:8848", False)):
        headers = CONSOLE | {"Host": host, "X-Forwarded-Proto": "http"}
        response = client_from(with_path_prefix).post("/v1/session", login, headers=headers, expect=200)
        assert ("; Secure" in response.headers["Set-Cookie"]) == is_secure


def test_command_line_accepts_a_path(tmp_path, with_path_prefix):
    command = Command(tmp_path, CONFIG_CENTER_TOKEN=with_path_prefix.token)
    assert command("get", ADDRESS, "--server", f"{with_path_prefix.url}/tools/config/").stdout == "a=1\n"
    assert "/console" in command("get", ADDRESS, "--server", f"{with_path_prefix.url}/console/", expect=2).stderr


def test_no_path_of_the_nodes_can_be_the_outer_path(node, tmp_path):
    """A node could not tell whether the proxy has removed it."""
    routes = (pathlib.Path(__file__).parents[1] / "data/protocol_routes.txt").read_text()
    paths = [*re.findall(r" (/\S+)", routes), *node.admin.get("/openapi.json").json()["paths"], "/console", "/docs"]
    for first in {path.split("/")[1] for path in paths}:
        with pytest.raises(StartError) as failed:
            Node(tmp_path, server_url=f"https://example.com/{first}").start()
        assert has_reason(failed.value.output, "server_path_of_node", name=first)


# --- a wrong proxy is not silent ---


def test_proxy_that_is_not_trusted_is_logged(node):
    client_from(node, ("127.0.0.9", 0)).get("/livez", headers={"X-Forwarded-For": "10.0.0.7"}, expect=200)
    wait_until(
        lambda: any(
            "server.trusted_proxies" in warning["message"] and warning["address"] == "127.0.0.9"
            for warning in logged_warnings(node)
        ),
        "the node warns",
    )


@pytest.fixture
def gray_for_one(tmp_path):
    with start(tmp_path, server_workers=1) as node:
        start_gray(node.admin, ADDRESS, "a=gray\n", ip_ranges=["10.0.0.1"])
        yield node


def query(client):
    return client.request("ConfigQueryRequest", {"tenant": "dev", "group": "shop", "dataId": "application.properties"})


def has_warned_of_grpc(node):
    return wait_until(
        lambda: any("forward this port as TCP" in warning["message"] for warning in logged_warnings(node)), "it warns"
    )


def test_client_of_nacos_does_not_get_the_gray_release_of_another_on_its_connection(gray_for_one):
    node = gray_for_one
    with contextlib.closing(NacosGrpc(node.host, node.grpc_port, node.token, address="10.0.0.1")) as shared:
        assert query(shared)["content"] == "a=gray\n"
        shared.address = "10.0.0.2"
        assert query(shared) is None
        shared.address = "10.0.0.1"
        assert query(shared)["content"] == "a=gray\n"


@pytest.mark.parametrize("header", ["x-forwarded-for", "x-forwarded-proto", "forwarded", "via"])
def test_calls_of_nacos_through_a_proxy_for_http2_are_rejected_and_logged(gray_for_one, header):
    node = gray_for_one
    with contextlib.closing(NacosGrpc(node.host, node.grpc_port, node.token, proxy_headers={header: "a"})) as client:
        assert query(client) is None
    assert has_warned_of_grpc(node)


# --- doctor ---


def test_doctor_passes_a_node_without_a_login_and_leaves_no_audit_record(make_node, tmp_path):
    with contextlib.closing(Ports()) as ports:
        node = make_node(server_port=ports.take(paired_offset=1000), protocols_nacos="true", server_max_wait="1s")
        admin = log_in(node)
        report = Command(tmp_path / "home").json("doctor", node.url)
        assert (report["proxy"], report["passed"]) == ("none", True)
        results = {check["check"]: check["result"] for check in report["checks"]}
        assert results.pop("console") in ("ok", "unknown"), "a build may have none"
        assert set(results.values()) == {"ok"} and {"nacos_grpc", "long_poll", "body_size"} <= set(results), report
        assert admin.items("/v1/audit", action="authenticate") == []


class BufferingProxy(socketserver.BaseRequestHandler):
    """A TCP proxy that passes the first event on, alone, only when the last has arrived."""

    def handle(self):
        with socket.create_connection(self.server.node) as node, contextlib.suppress(OSError):
            threading.Thread(target=self.pass_requests, args=(node,), daemon=True).start()
            while data := node.recv(1 << 16):
                if b"data: first" in data:
                    node.recv(1 << 16)
                self.request.sendall(data)

    def pass_requests(self, node):
        with contextlib.suppress(OSError):
            while data := self.request.recv(1 << 16):
                node.sendall(data)
            node.shutdown(socket.SHUT_RDWR)


def test_doctor_judges_a_stream_by_time_and_counts_what_it_could_not_tell(make_node, tmp_path):
    node = make_node(server_max_wait="1s")
    with socketserver.ThreadingTCPServer(("127.0.0.1", 0), BufferingProxy) as proxy:
        proxy.node, proxy.daemon_threads = (node.host, node.port), True
        threading.Thread(target=proxy.serve_forever, daemon=True).start()
        report = Command(tmp_path / "home")("doctor", f"http://127.0.0.1:{proxy.server_address[1]}", expect=1).stdout
        proxy.shutdown()
    assert re.findall(r"^FAILED +(.*)", report, re.M) == ["the proxy buffers streamed events"]
    unknown = len(re.findall(r"^unknown ", report, re.M))
    assert re.search(rf"1 check failed\. {unknown} checks? (was|were) inconclusive", report)


def test_doctor_reports_which_setting_a_path_needs(node, tmp_path):
    rejection = Command(tmp_path)("doctor", f"{node.url}/config", expect=1).stderr
    assert f"server.url: {node.url}/config" in rejection


def test_report_for_doctor_does_not_show_the_address_of_the_proxy(node):
    for source in (TRUSTED, STRANGER):
        for headers in ({}, {"X-Forwarded-For": "unknown"}):
            assert source[0] not in client_from(node, source).get("/probes/proxy/a", headers=headers, expect=200).text


def test_only_few_requests_of_doctor_can_wait(make_node):
    node = make_node(server_workers=1)
    with contextlib.ExitStack() as closing:

        def other_client_status():
            connection = closing.enter_context(contextlib.closing(http.client.HTTPConnection(node.host, node.port)))
            connection.request("GET", "/probes/proxy/a?stream")
            return closing.enter_context(connection.getresponse()).status

        assert 429 in (other_client_status() for _ in range(200))
