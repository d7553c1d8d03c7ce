"""API responses to changes of members. A single voter is a complete cluster, so the other nodes need not exist. Each
response is checked against the OpenAPI document."""

import pytest

from harness.client import config_path, log_in
from harness.errors import has_reason
from harness.node import free_port, wait_until

SECRET = "the nodes of one group know this, and nobody else"


@pytest.fixture
def admin(make_node):
    return log_in(make_node(raft_secret=SECRET, raft_address=f"127.0.0.1:{free_port()}"))


@pytest.fixture
def observer(admin):
    """An observer with the ID 2 that has never started."""
    address = f"127.0.0.1:{free_port()}"
    added = admin.post("/v1/cluster/members", {"node": 2, "address": address, "observer": True}, expect=200).json()
    assert [(member["node"], member["membership"]) for member in added["members"]] == [(1, "voter"), (2, "observer")]
    return address


def test_repeated_addition_succeeds_and_a_contradictory_one_returns_409(admin, observer):
    same = {"node": 2, "address": observer, "observer": True}
    admin.post("/v1/cluster/members", same, expect=200)
    for other in ({"address": f"127.0.0.1:{free_port()}"}, {"observer": False}, {"node": 3}):
        code, message = admin.post("/v1/cluster/members", {**same, **other}, expect=409).error
        assert code == "already_exists" and "node 2" in message


def test_promotes_and_demotes_only_the_named_node(admin, observer):
    changed = admin.put("/v1/cluster/members/2", {"membership": "voter"}, expect=200).json()
    assert changed["members"][1]["membership"] == "joining", "it votes when it has caught up, and it has not come"
    changed = admin.put("/v1/cluster/members/2", {"membership": "observer"}, expect=200).json()
    assert changed["members"][1]["membership"] == "observer"
    admin.put("/v1/cluster/members/2", {"membership": "observer"}, expect=200)
    assert "node 9" in admin.put("/v1/cluster/members/9", {"membership": "voter"}, expect=404).error[1]
    admin.put("/v1/cluster/members/2", {"membership": "king"}, expect=400)


def test_last_voter_cannot_be_removed(admin, observer):
    assert has_reason(admin.put("/v1/cluster/members/1", {"membership": "observer"}, expect=400), "cluster_needs_voter")
    assert has_reason(admin.delete("/v1/cluster/members/1", expect=400), "cluster_needs_voter")


def test_removed_node_is_not_listed(admin, observer):
    left = admin.delete("/v1/cluster/members/2", expect=200).json()
    assert [member["node"] for member in left["members"]] == [1]
    assert "node 2" in admin.delete("/v1/cluster/members/2", expect=404).error[1]


def test_transfers_leadership_only_to_voters(admin, observer):
    assert admin.post("/v1/cluster/transfer", {"to": 1}, expect=200).json()["leader_id"] == 1
    assert has_reason(admin.post("/v1/cluster/transfer", {"to": 2}, expect=400), "node_without_vote_cannot_lead")
    assert "node 9" in admin.post("/v1/cluster/transfer", {"to": 9}, expect=404).error[1]


def test_records_each_change_with_its_result(admin, observer):
    admin.delete("/v1/cluster/members/9", expect=404)
    admin.delete("/v1/cluster/members/2", expect=200)

    def audit_records():
        items = admin.items("/v1/audit")
        return {
            (item["action"], item["target"], item["outcome"]) for item in items if item["action"].startswith("node.")
        }

    expected = {
        ("node.add", f"node 2 at {observer}", "done"),
        ("node.remove", "node 9", "not_found"),
        ("node.remove", "node 2", "done"),
    }
    wait_until(lambda: audit_records() == expected, "all of it is in the audit")


def test_single_node_needs_its_generated_encryption_key_to_become_a_cluster(make_node):
    """As docs/operators/cluster.md describes it."""
    address = "dev/shop/default/password.txt"
    node = make_node()
    log_in(node).publish(address, b"correct-horse", secret="true")
    node.stop()
    node.settings.update(raft_secret=SECRET, raft_address=f"127.0.0.1:{free_port()}")
    rejected = node.start(wait=False)
    assert rejected.wait_for_exit() != 0 and has_reason(node.log(), "wrong_encryption_key")
    node.settings["security_encryption_key_file"] = node.data / "secrets" / "encryption_key"
    node.start()
    assert log_in(node).get(config_path(address), expect=200).body == b"correct-horse"
