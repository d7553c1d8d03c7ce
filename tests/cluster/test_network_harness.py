"""Tests of the test networks and proxies."""

import contextlib
import socket
import subprocess
import sys
import threading
import time

import pytest

from harness.cluster.network import PREFIX, NamespaceNetwork, run
from harness.node import free_port, wait_until
from harness.proxy import Proxy

COUNT = """
import socket, sys
listener = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
listener.bind((sys.argv[1], 4000))
print("ready", flush=True)
count = 0
while listener.recv(10) != b"end":
    count += 1
print(count, flush=True)
"""
SEND = """
import socket, sys
sender = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
for _ in range(int(sys.argv[2])):
    sender.sendto(b"x", (sys.argv[1], 4000))
"""


def count_delivered(testbed, sender, receiver, count):
    """How many of so many packets arrive."""
    python = [sys.executable, "-c"]
    with subprocess.Popen(
        [*testbed.exec_prefix(receiver), *python, COUNT, testbed.host(receiver)], stdout=subprocess.PIPE, text=True
    ) as counting:
        assert counting.stdout.readline() == "ready\n"
        subprocess.run([*testbed.exec_prefix(sender), *python, SEND, testbed.host(receiver), str(count)], check=True)
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as end:  # packets from outside are not lost
            end.sendto(b"end", (testbed.host(receiver), 4000))
        return int(counting.stdout.readline())


@pytest.fixture
def three_hosts(testbed):
    for node in (1, 2, 3):
        testbed.host(node)
    return testbed


@pytest.mark.root
def test_partition_blocks_both_directions_and_ends(three_hosts):
    assert count_delivered(three_hosts, 1, 2, 20) == 20
    three_hosts.isolate([1])
    assert [count_delivered(three_hosts, *method, 20) for method in ((1, 2), (2, 1), (1, 3), (2, 3), (3, 2))] == [
        0,
        0,
        0,
        20,
        20,
    ]
    three_hosts.heal()
    assert [count_delivered(three_hosts, *method, 20) for method in ((1, 2), (2, 1), (1, 3))] == [20, 20, 20]


@pytest.mark.root
def test_loss_in_one_direction_does_not_affect_the_other(three_hosts):
    three_hosts.drop_packets([1], [2, 3])
    assert [count_delivered(three_hosts, *method, 20) for method in ((1, 2), (1, 3), (2, 1), (3, 1), (2, 3))] == [
        0,
        0,
        20,
        20,
        20,
    ]


@pytest.mark.root
def test_loses_some_packets(three_hosts):
    three_hosts.drop_packets([1], [2], 30)
    assert 100 < count_delivered(three_hosts, 1, 2, 200) < 180  # the receiver would lose more than its buffer holds
    assert count_delivered(three_hosts, 2, 1, 100) == 100


@pytest.mark.root
def test_does_not_change_the_networks_of_the_machine():
    with subprocess.Popen(["cat"], stdin=subprocess.PIPE) as outside, socket.create_server(("127.0.0.1", 0)) as server:
        # -brief: without the lifetime of addresses
        links = ["nsenter", f"--net=/proc/{outside.pid}/ns/net", "--", "ip", "-brief", "address"]
        before = run(*links).stdout
        with NamespaceNetwork() as testbed:
            command = testbed.exec_prefix(1)
            assert run(*links).stdout == before
            with pytest.raises(ConnectionRefusedError):
                socket.create_connection(server.getsockname())
        socket.create_connection(server.getsockname()).close()
    with pytest.raises(AssertionError, match="No such file"):
        run(*command, "true")


@pytest.mark.root
def test_cleans_up_after_a_killed_test():
    gone = subprocess.Popen(["true"])
    gone.wait()
    left = f"{PREFIX}{gone.pid}-0-1"
    run("ip", "netns", "add", left)
    with NamespaceNetwork():
        assert left not in run("ip", "netns").stdout


@pytest.fixture
def echo():
    """The port of an echo server."""
    listener = socket.create_server(("127.0.0.1", 0))

    def serve():
        with contextlib.suppress(OSError):
            while True:
                connection, _ = listener.accept()
                threading.Thread(target=respond, args=(connection,), daemon=True).start()

    def respond(connection):
        with connection:
            while data := connection.recv(1 << 16):
                connection.sendall(data)

    threading.Thread(target=serve, daemon=True).start()
    yield listener.getsockname()[1]
    listener.shutdown(socket.SHUT_RDWR)
    listener.close()


@pytest.fixture
def proxy(echo, tmp_path):
    port = free_port()
    proxy = Proxy(f"127.0.0.1:{port}", f"127.0.0.1:{echo}", record=tmp_path)
    yield proxy, port
    proxy.close()


def exchange(connection, data):
    """Sends data, and returns the response and its delay in seconds."""
    started_at = time.monotonic()
    sending = threading.Thread(target=connection.sendall, args=(data,))
    sending.start()
    back = b""
    while len(back) < len(data):
        back += connection.recv(1 << 16)
    sending.join()
    return back, time.monotonic() - started_at


def test_proxy_forwards_everything_in_order_with_a_delay(proxy):
    proxy, port = proxy
    data = b"".join(number.to_bytes(4, "big") for number in range(500_000))
    with socket.create_connection(("127.0.0.1", port)) as connection:
        assert exchange(connection, data)[0] == data
        proxy.delay(200)
        back, elapsed = exchange(connection, data)
        assert back == data
        assert elapsed >= 0.4
        proxy.delay(0)
        assert exchange(connection, data)[0] == data


def test_proxy_limits_the_speed(proxy):
    proxy, port = proxy
    data = b"".join(number.to_bytes(4, "big") for number in range(50_000))
    with socket.create_connection(("127.0.0.1", port)) as connection:
        proxy.limit(len(data) * 2)
        back, elapsed = exchange(connection, data)
    assert back == data
    assert elapsed >= 0.45


def test_proxy_forwards_the_end_of_a_connection_and_keeps_its_beginning(proxy, tmp_path):
    _, port = proxy
    with socket.create_connection(("127.0.0.1", port)) as connection:
        connection.sendall(b"hello")
        connection.shutdown(socket.SHUT_WR)
        assert connection.recv(10) == b"hello"
        assert connection.recv(10) == b""
    assert wait_until(lambda: [file.read_bytes() for file in tmp_path.glob("*/*")], "it is recorded") == [b"hello"]
