"""How much memory a node needs. Its own figures: tests/bench/run."""

import random
import resource
import socket

import pytest

from harness.client import Client, config_path, log_in
from harness.node import wait_until
from harness.raw_http import request

ADDRESS = "dev/http/default/a.yaml"

pytestmark = pytest.mark.unsanitized  # sanitizers keep freed memory


def test_empty_node_needs_little_memory(make_node):
    assert make_node().resident_bytes() < 16 << 20


@pytest.mark.needs("ulimit -Hn 10500", lambda: resource.getrlimit(resource.RLIMIT_NOFILE)[1] >= 10_500)
def test_serves_others_during_ten_thousand_idle_connections(make_node):
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    node = make_node()
    admin = log_in(node)
    admin.publish(ADDRESS, b"a: 1\n")
    before = node.resident_bytes()
    idle = [socket.create_connection(("127.0.0.1", node.port)) for _ in range(10_000)]
    wait_until(lambda: node.metrics()["config_center_http_connections"] >= 10_000, "all are accepted")
    for _ in range(50):
        client = Client(node, admin.token)
        assert client.read(ADDRESS).body == b"a: 1\n"
        client.close()
    grown = node.resident_bytes() - before
    assert grown < 10_000 * 8192, f"{grown // 10_000} bytes for each idle connection"
    for connection in idle[::2]:
        connection.sendall(request("GET", "/livez"))
    for connection in idle[::2]:
        assert connection.recv(100).startswith(b"HTTP/1.1 200 ")
    for connection in idle:
        connection.close()
    wait_until(lambda: node.metrics()["config_center_http_connections"] < 100, "all are closed")


def test_clients_that_do_not_read_use_limited_memory(make_node):
    """200 clients request 1 MiB each and read nothing; 50 more open streams and read nothing while 2,000 changes are
    published."""
    node = make_node()
    admin = log_in(node)
    large = "dev/shop/default/large.txt"
    admin.publish(large, random.Random(1).randbytes(1 << 19).hex())
    before = node.resident_bytes()
    sockets = []
    authorization = f"Host: x\r\nAuthorization: Bearer {admin.token}\r\n"
    for number in range(250):
        connection = socket.socket()
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        connection.connect(("127.0.0.1", node.port))
        target = (
            f"GET {config_path(large)} HTTP/1.1\r\n{authorization}\r\n"
            if number < 200
            else f"GET {config_path('dev/shop/default/busy')} HTTP/1.1\r\n{authorization}Accept: text/event-stream\r\n\r\n"
        )
        connection.sendall(target.encode())
        sockets.append(connection)
    for number in range(2000):
        admin.publish("dev/shop/default/busy", f"{number}")
    grown = node.resident_bytes() - before
    assert grown < 64 << 20, f"{grown >> 20} MiB more for clients that read nothing"
    assert admin.read(large).status == 200  # and others are served
    for connection in sockets:
        connection.close()
    wait_until(lambda: node.metrics()["config_center_watchers"] == 0, "nobody waits")
