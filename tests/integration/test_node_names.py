"""Nodes may be called by names: in the settings, in the API, on the command line."""

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import Node, StartError, free_port, wait_until

SECRET = "the nodes of one group know this, and nobody else"
NAMES = ("node-a", "node-b", "db3.example.org")


@pytest.fixture
def nodes(tmp_path):
    addresses = {name: f"127.0.0.1:{free_port()}" for name in NAMES}
    peers = ",".join(f"{name}@{address}" for name, address in addresses.items())
    nodes = {
        name: Node(
            tmp_path / name, raft_node_id=name, raft_peers=peers, raft_secret=SECRET, raft_election_timeout="5s"
        )  # so that a busy machine does not change the leader
        for name in NAMES
    }
    for node in nodes.values():
        node.start(wait=False)
    for node in nodes.values():
        node.wait_ready()
    yield nodes
    for node in nodes.values():
        node.close()


def test_cluster_of_named_nodes(nodes, tmp_path):
    admin = log_in(nodes["node-a"])

    def fetch_status():
        return admin.get("/v1/cluster").json()

    wait_until(lambda: fetch_status()["leader_id"] in NAMES, "a node leads")
    assert fetch_status()["node_id"] == "node-a"
    assert {member["node"] for member in fetch_status()["members"]} == set(NAMES)

    command = Command(tmp_path / "home", nodes["node-a"], CONFIG_CENTER_TOKEN=admin.token)
    other = next(name for name in NAMES if name != fetch_status()["leader_id"])
    assert other in command("cluster", "transfer", other).stdout
    assert fetch_status()["leader_id"] == other
    assert other in command("cluster", "status", "--wait", "1m").stdout
    removed = next(name for name in NAMES if name not in ("node-a", other))
    command("cluster", "remove", removed, "--yes")
    wait_until(lambda: len(fetch_status()["members"]) == 2, "it is gone")


@pytest.mark.parametrize("name", ["a b", "node@a", "-a", "0", "x" * 64])
def test_rejects_invalid_names_with_an_explanation(make_node, name):
    with pytest.raises(StartError) as failed:
        make_node(raft_node_id=name)
    reason = "node_id_out_of_range" if name == "0" else "invalid_node_id"
    assert "raft.node_id" in failed.value.output and has_reason(failed.value.output, reason)
