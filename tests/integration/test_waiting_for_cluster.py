"""A node whose group has no cluster yet: it listens, reports what it waits for, and stops on request."""

import http.client
import signal
import socket

import pytest

from harness.node import TIMEOUT_FACTOR, free_port, wait_until

SECRET = "the nodes of one group know this, and nobody else"


@pytest.fixture
def start_waiting_node(make_node):
    """start_waiting_node(**settings) → one of two nodes of which the other never starts."""

    def make(**kwargs):
        other = f"127.0.0.1:{free_port()}"
        settings = {"raft_peers": f"1@127.0.0.1:{free_port()},2@{other}", "raft_secret": SECRET, **kwargs}
        node = make_node(start=False, **settings)
        node.start(wait=False)
        record = wait_until(
            lambda: next((r for r in node.records() if r["message"].startswith("listening; not ready yet")), None),
            "it says that it waits",
        )
        node.port, node.metrics_port = int(record["address"].rsplit(":", 1)[1]), record["metrics_port"]
        node.other, node.waits_for = other, record["waits_for"]
        return node

    return make


def fetch(node, method, path, body=None):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30)
    connection.request(method, path, body=body, headers={"Authorization": "Bearer whatever"})
    response = connection.getresponse()
    text = response.read().decode()
    connection.close()
    return response.status, response.headers, text


def test_waiting_node_is_alive_but_not_ready_and_reports_why(start_waiting_node):
    node = start_waiting_node()
    assert f"node 2 at {node.other}" in node.waits_for
    assert node.probe("/livez") == 200
    status, _, text = fetch(node, "GET", "/readyz")
    assert status == 503 and node.other in text
    for method, path, body in (
        ("GET", "/healthz", None),
        ("GET", "/v1/whoami", None),
        ("POST", "/v1/login", "{}"),
        ("PUT", "/v1/configs/dev/a/default/b", "x" * 1_000_000),
        ("DELETE", "/v1/users/x", None),
    ):
        status, headers, text = fetch(node, method, path, body)
        assert status == 503 and int(headers["Retry-After"]) > 0, (path, text)
        assert '"unavailable"' in text and node.other in text
    assert node.metrics()["config_center_revision"] == 0
    assert not (node.data / "admin-password").exists(), "there is no administrator yet"
    node.stop()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_waiting_node_stops_on_request(start_waiting_node, tmp_path, number):
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as notified:
        notified.bind(str(tmp_path / "notify"))
        notified.settimeout(60 * TIMEOUT_FACTOR)
        node = start_waiting_node(variables={"NOTIFY_SOCKET": str(tmp_path / "notify")})
        node.signal(number)
        assert node.wait_for_exit(60) == 0
        assert notified.recv(4096) == b"STOPPING=1"


def test_warns_of_an_even_number_of_nodes(start_waiting_node):
    node = start_waiting_node()
    assert any(record["level"] == "warn" and "even number" in record["message"] for record in node.records())
    node.stop()
