"""Stopping a node: requests, watchers, load balancers, ports."""

import json
import signal
import socket
import threading

import pytest

from harness.client import Client, config_path, log_in
from harness.node import free_port, wait_until
from harness.raw_http import ConnectionClosed, RawConnection, request
from harness.watchers import BackgroundCall, poll, wait_for_watchers

ADDRESS = "dev/http/default/a.yaml"
PATH = config_path(ADDRESS)


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_stopping_node_answers_its_watchers(make_node, number):
    node = make_node()
    admin = log_in(node)
    at = admin.publish(ADDRESS, b"a: 1\n")["revision"]
    poll = BackgroundCall(lambda: Client(node, admin.token).get(PATH, query={"after": at, "wait": "5m"}))
    watching = BackgroundCall(
        lambda: Client(node, admin.token).post(
            "/v1/watch", {"wait": "5m", "items": [{"address": ADDRESS, "revision": at}]}
        )
    )
    stream = Client(node, admin.token).events(PATH)
    stream.next()
    wait_for_watchers(node, 3)
    node.signal(number)
    assert poll.result().status in (304, 503)
    assert watching.result().status in (200, 503)
    assert stream.next() is None
    assert node.wait_for_exit(20) == 0


def test_stopping_node_finishes_running_requests(make_node):
    """Clients publish while the node stops: each gets a complete response or a closed connection, and acknowledged
    changes are there after the next start."""
    node = make_node()
    admin = log_in(node)
    acknowledged = {}
    stopping = threading.Event()

    def publish(number):
        count = 0
        with RawConnection(node) as raw:
            while not stopping.is_set() or count < 5:
                count += 1
                address = f"dev/http/default/{number}-{count}"
                try:
                    raw.send(request("PUT", config_path(address), admin.token, b"x" * 1000))
                    status, headers, body = raw.read_response()
                except ConnectionClosed as closed:
                    assert "closed, after b''" in str(closed) or "reset" in str(closed).lower(), closed
                    return
                if status == 201:
                    acknowledged[address] = json.loads(body)["revision"]
                if headers.get("connection", "").lower() == "close":
                    return

    publishers = [BackgroundCall(lambda n=n: publish(n)) for n in range(4)]
    wait_until(lambda: len(acknowledged) > 20, "publishes go through")
    stopping.set()
    node.stop()
    for publisher in publishers:
        publisher.result()
    node.start()
    reader = Client(node, admin.token)
    for address, revision in acknowledged.items():
        assert reader.read(address).revision == revision


def test_stopping_node_serves_until_load_balancers_have_noticed(make_node):
    node = make_node(server_drain="10m")
    admin = log_in(node)
    at = admin.publish(ADDRESS, b"a: 1\n")["revision"]
    waiting = poll(node, admin, ADDRESS, at)
    wait_for_watchers(node, 1)
    node.signal(signal.SIGTERM)
    wait_until(lambda: node.probe("/readyz") == 503, "/readyz says no")
    assert node.probe("/livez") == 200
    with RawConnection(node) as raw:  # everything is served, and each answer is the last of its connection
        status, headers, _ = raw.send(request("PUT", PATH, admin.token, b"a: 2\n")).read_response()
        assert (status, headers["connection"]) == (200, "close")
    reported = waiting.result()
    assert (reported.status, reported.body, reported.headers["Connection"]) == (200, b"a: 2\n", "close")
    node.signal(signal.SIGTERM)  # a second signal shortens the wait
    assert node.wait_for_exit(30) == 0


def test_single_node_stops_without_waiting_for_load_balancers(make_node):
    node = make_node()
    node.stop()
    assert not any("load balancers" in record["message"] for record in node.records())


def test_stopped_node_rejects_connections(make_node):
    node = make_node()
    node.stop()
    with pytest.raises(ConnectionRefusedError):
        socket.create_connection(("127.0.0.1", node.port))


def test_two_nodes_cannot_share_a_port(make_node):
    from harness.node import StartError

    port = free_port()
    make_node(server_port=port)
    with pytest.raises(StartError) as failed:
        make_node(server_port=port)
    assert str(port) in failed.value.output and failed.value.status == 1
