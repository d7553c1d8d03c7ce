"""With "::", as in the image, a node listens on IPv4 and IPv6, or on what the machine has."""

import ctypes
import os
import pathlib
import socket
import subprocess
import sys
import types

import pytest

from harness.changes import start_gray
from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.machine import LOOPBACK_UP, needs_ipv6
from harness.nacos_grpc import NacosGrpc
from harness.node import StartError, free_port, wait_until

SECRET = "the nodes of one group know this, and nobody else"
CLONE_NEWNET = 0x40000000


@pytest.fixture
def start_node(make_node):
    """start_node() → a node with all four ports, in `ports`."""

    def make(wrapper=(), **settings):
        raft, grpc = free_port(), free_port()
        settings |= {"raft_listen": f"[::]:{raft}", "raft_address": f"127.0.0.1:{raft}", "raft_secret": SECRET}
        node = make_node(
            start=False, server_host="::", protocols_nacos="true", protocols_nacos_grpc_port=grpc, **settings
        )
        node.start(wrapper=wrapper)
        node.ports = {"api": node.port, "grpc": grpc, "metrics": node.metrics_port, "raft": raft}
        return node

    return make


@pytest.fixture
def set_in_own_network():
    """Moves the test into a new network. set_in_own_network(NAME) turns on the sysctl net.ipv6.NAME there."""
    libc, before = ctypes.CDLL(None), os.open("/proc/thread-self/ns/net", os.O_RDONLY)
    assert libc.unshare(CLONE_NEWNET) == 0
    try:
        subprocess.run([sys.executable, "-c", LOOPBACK_UP], check=True)
        yield lambda name: pathlib.Path("/proc/sys/net/ipv6", *name.split(".")).write_text("1")
    finally:
        assert libc.setns(before, CLONE_NEWNET) == 0
        os.close(before)


def open_ports(node, host):
    def is_open(port):
        try:
            socket.create_connection((host, port)).close()
        except OSError:
            return False
        return True

    return {name for name, port in node.ports.items() if is_open(port)}


def make_client(node, source, token=None):
    client = Client(types.SimpleNamespace(host="::1" if ":" in source else "127.0.0.1", port=node.port), token, False)
    client.source_address = (source, 0)
    return client


@needs_ipv6
def test_all_ports_are_open_on_both(start_node, tmp_path):
    node = start_node()
    assert open_ports(node, "127.0.0.1") == open_ports(node, "::1") == set(node.ports)
    assert f'"address":"[::]:{node.port}"' in node.log()
    Command(tmp_path / "home", CONFIG_CENTER_SERVER=f"http://[::1]:{node.port}")("node", "health", "--ready")


@needs_ipv6
@pytest.mark.root
def test_ipv4_does_not_depend_on_the_default_of_the_kernel(set_in_own_network, start_node):
    set_in_own_network("bindv6only")
    node = start_node()
    assert open_ports(node, "127.0.0.1") == open_ports(node, "::1") == set(node.ports)


@needs_ipv6
@pytest.mark.root
def test_starts_in_a_network_where_ipv6_is_turned_off(set_in_own_network, start_node):
    set_in_own_network("conf.all.disable_ipv6")
    node = start_node()
    assert (open_ports(node, "127.0.0.1"), open_ports(node, "::1")) == (set(node.ports), set())


def test_starts_on_a_kernel_without_ipv6(start_node):
    node = start_node(wrapper=[sys.executable, pathlib.Path(__file__).with_name("without_ipv6.py")])
    assert (open_ports(node, "127.0.0.1"), open_ports(node, "::1")) == (set(node.ports), set())


@needs_ipv6
def test_a_port_that_is_in_use_on_ipv4_is_an_error(make_node):
    port = free_port()
    with socket.create_server(("127.0.0.1", port)), pytest.raises(StartError) as failed:
        make_node(server_host="::", server_port=port)
    assert has_reason(failed.value.output, "listen_failed", address="[::]", port=port)


@needs_ipv6
@pytest.mark.parametrize(("own", "other"), [("127.0.0.7", "::1"), ("::1", "127.0.0.7")])
def test_keys_audiences_instances_and_the_audit_log_see_the_plain_address(start_node, address, app, own, other):
    node = start_node()
    admin = make_client(node, own, log_in(node).token)
    admin.publish(address, b"a: 1\n")
    start_gray(admin, address, "a: 2\n", ip_ranges=[own])
    token = admin.post("/v1/keys", {"application": app, "addresses": [own]}, expect=201).json()["key"]
    assert make_client(node, own, token).read(address).text == "a: 2\n"
    make_client(node, other, token).get("/v1/whoami", expect=401)

    def addresses(path, member, **query):
        return wait_until(lambda: {item[member] for item in admin.items(path, **query)}, path)

    assert (
        addresses("/v1/instances", "ip", address=address)
        == addresses("/v1/audit", "address", action="config.publish")
        == {own}
    )

    def read_with_grpc(source):
        connection = socket.create_connection(
            (make_client(node, source).node.host, node.ports["grpc"]), None, (source, 0)
        )
        grpc = NacosGrpc(None, None, token, connection)
        try:
            return grpc.request("ConfigQueryRequest", {"group": app, "dataId": "application.yaml"})
        finally:
            grpc.close()

    assert read_with_grpc(own)["content"] == "a: 2\n" and "content" not in read_with_grpc(other)


@needs_ipv6
@pytest.mark.parametrize("proxy", ["127.0.0.7", "::1"])
def test_a_trusted_proxy_is_recognised(start_node, app, proxy):
    node = start_node(server_trusted_proxies=proxy)
    token = log_in(node).post("/v1/keys", {"application": app, "addresses": ["fd00::/8"]}, expect=201).json()["key"]
    for source, status in ((proxy, 200), ("127.0.0.8", 401)):
        make_client(node, source, token).get("/v1/whoami", headers={"X-Forwarded-For": "fd00::7"}, expect=status)


@needs_ipv6
def test_nodes_with_only_ipv6_addresses_form_a_cluster(make_node, address):
    peers = ",".join(f"{number}@[::1]:{free_port()}" for number in (1, 2, 3))
    nodes = [
        make_node(start=False, server_host="::1", raft_node_id=number, raft_peers=peers, raft_secret=SECRET)
        for number in (1, 2, 3)
    ]
    for node in nodes:
        node.host = "::1"
        node.start(wait=False)
    for node in nodes:
        node.wait_ready()
    admin = log_in(nodes[0], validate=False)
    admin.publish(address, b"a: 1\n")
    for node in nodes:
        assert Client(node, admin.token, validate=False).read(address, consistency="strong").text == "a: 1\n"
