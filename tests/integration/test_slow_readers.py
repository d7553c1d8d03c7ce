"""Clients that request the largest responses and do not receive them use limited memory of a node."""

import functools
import io
import json
import socket
import zipfile

import pytest

from harness.client import Client, config_path, log_in, releases_path
from harness.node import SANITIZER, wait_until
from harness.raw_http import ConnectionClosed, RawConnection, request

pytestmark = pytest.mark.ci

MEMORY = 24 << 20  # server.transfer_memory
CLIENTS = 200
LARGE = "dev/large/default/0.txt"


@functools.cache
def lines(number):
    """Half a MiB in which nearly every line differs from that of another number, and short lines become long in JSON."""
    return b"".join(b"%d %d\n" % (number, line) for line in range(60_000))


def publish_large_configs(admin):
    """Publishes 20 configs of half a MiB, and several versions of one of them."""
    packed = io.BytesIO()
    with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
        for number in range(20):
            archive.writestr(f"default/{number}.txt", lines(number))
        archive.writestr("default/application.properties", b"".join(b"key.%d=%d\n" % (n, n) for n in range(20_000)))
    admin.post("/v1/import/dev/large", packed.getvalue(), expect=200)
    for number in range(100, 104):
        admin.publish(LARGE, lines(number), comment="c" * 4000)


# The largest responses of every protocol.
LARGEST = [
    f"{releases_path(LARGE)}?diff=1..5&output=json",
    f"{releases_path(LARGE)}?diff=2..4",
    f"{releases_path(LARGE)}?release=2",
    f"{releases_path(LARGE)}?limit=1000",
    f"{config_path(LARGE)}?release=3",
    "/v1/export/dev",
    "/v1/export/dev/large",
    "/v1/configs?q=7&in=all&limit=1000",
    "/v1/merged/dev/large/default",
    "/v1/kv/dev/large/?recurse",
    "/v1/kv/dev/large/?recurse&pretty",
    "/apollo/dev/configs/large/default/application?dataCenter={n}",
    "/apollo/dev/configfiles/json/large/default/application?dataCenter={n}",
    "/spring/dev/large/default",
    "/openapi.json",
]


@pytest.fixture
def node(make_node):
    return make_node(server_transfer_memory=MEMORY, server_timeout="5m")


def test_clients_that_do_not_receive_do_not_exhaust_the_node(node):
    admin = log_in(node)
    publish_large_configs(admin)
    before = node.resident_bytes()
    slow = []
    for number in range(CLIENTS):
        target = LARGEST[number % len(LARGEST)].replace("{n}", str(number))
        raw = RawConnection(node, receive_buffer=4096)
        # Several requests per connection, because the kernel buffers a part of the first response.
        raw.send(b"".join(request("GET", target, token=admin.token, Accept_Encoding="identity") for _ in range(3)))
        slow.append(raw)
    maximum = 0

    def wait_until_idle():
        """Waits until all responses are sent or wait for the client."""
        nonlocal maximum
        metrics = node.metrics()
        maximum = max(maximum, metrics["config_center_http_answer_bytes"])
        return metrics["config_center_http_connections"] >= CLIENTS / 2 and maximum > 0

    wait_until(wait_until_idle, "answers wait for their clients")
    others = Client(node, admin.token)
    for number in range(50):
        assert others.read("dev/large/default/1.txt").body == lines(1)
        others.publish("dev/small/default/a.txt", b"%d" % number)
        assert others.read("dev/small/default/a.txt").body == b"%d" % number
        maximum = max(maximum, node.metrics()["config_center_http_answer_bytes"])
    assert node.probe("/readyz") == 200
    assert maximum <= MEMORY
    if not SANITIZER:
        # In addition to the counted memory: one comparison and one search at a time per worker, and memory kept by the
        # allocator.
        assert node.resident_bytes() - before < 8 * MEMORY, "200 clients cost more than they may"
    for raw in slow:
        raw.close()
    wait_until(lambda: node.metrics()["config_center_http_answer_bytes"] == 0, "all memory is given back")


def test_returns_503_when_memory_is_exhausted(make_node):
    node = make_node(server_transfer_memory="1MiB", server_max_content="512KiB")
    admin = log_in(node)
    admin.publish(LARGE, lines(1))
    admin.publish(LARGE, lines(2))
    slow = []

    def is_rejected():
        raw = RawConnection(node, receive_buffer=4096)
        raw.send(
            request(
                "GET", f"{releases_path(LARGE)}?diff=1..2&output=json", token=admin.token, Accept_Encoding="identity"
            )
        )
        status, headers = raw.head()
        slow.append(raw)
        return status == 503 and headers

    headers = wait_until(is_rejected, "there is no more memory")
    assert int(headers["retry-after"]) >= 1
    assert admin.read(LARGE).body == lines(2)
    for raw in slow:
        raw.close()
    wait_until(lambda: admin.get(releases_path(LARGE), query={"diff": "1..2"}).status == 200, "there is memory again")


def test_large_export_is_complete_or_recognisably_interrupted(node):
    admin = log_in(node)
    publish_large_configs(admin)
    exported = admin.get("/v1/export/dev/large", expect=200)
    assert "Content-Length" not in exported.headers
    with zipfile.ZipFile(io.BytesIO(exported.body)) as archive:
        assert archive.testzip() is None
        assert archive.read("default/7.txt") == lines(7)
    unchecked = Client(node, admin.token, validate=False)  # the check of 120,000 items would take longer than all else
    compared = unchecked.get(releases_path(LARGE), query={"diff": "1..2", "output": "json"}, expect=200).json()
    assert len(compared["lines"]) == 120_000
    consul = json.loads(unchecked.get("/v1/kv/dev/large/?recurse&pretty", expect=200).body)
    assert len(consul) == 21
    raw = RawConnection(node, receive_buffer=4096)
    raw.send(request("GET", "/v1/export/dev/large", token=admin.token)).head()
    node.kill()
    with pytest.raises((ConnectionClosed, socket.error)):
        while True:
            raw._fill()
    node.start()
