"""Any node answers for the cluster: instances, the counts of gray releases, members and metrics."""

import pytest

from harness.changes import change_path, start_gray
from harness.client import Client, config_path
from harness.command import Command
from harness.node import wait_until

ADDRESS = "dev/shop/default/application.yaml"
INSTANCES = [f"shop-{index}" for index in range(6)]


def publish(cluster, content):
    cluster.client(1).publish(ADDRESS, content)
    cluster.wait_caught_up()


def read(cluster, number, instance, labels=""):
    headers = {"X-Config-Instance": instance, "X-Config-Labels": labels}
    Client(cluster[number], cluster.token, validate=False).get(config_path(ADDRESS), headers=headers, expect=200)


def get(cluster, number, path, **query):
    return cluster.client(number).get(path, query=query, expect=200).json()


def complete(cluster, number, path, **query):
    """The first response to which all nodes have contributed. On a busy machine a node can be late."""
    return wait_until(
        lambda: "missing_nodes" not in (body := get(cluster, number, path, **query)) and body, f"{path} is complete"
    )


def test_each_node_answers_for_all_and_names_those_that_are_missing(make_cluster, tmp_path):
    cluster = make_cluster(start=False)
    cluster.prepare(4, raft_join="true", raft_site="east")
    observer = cluster.nodes.pop(4)
    cluster.start()
    cluster.nodes[4] = observer
    observer.start(wait=False)

    def cli(number, *arguments):
        return Command(tmp_path / "home", cluster[number], CONFIG_CENTER_TOKEN=cluster.token)(*arguments)

    leader = cluster.wait_leader()
    follower = leader % 3 + 1
    assert "has caught up" in cli(follower, "cluster", "add", f"4@{cluster.raft_addresses[4]}", "--observer").stdout
    observer.wait_ready()

    # As behind a load balancer, each instance gets the next content from another node.
    publish(cluster, b"a: 1\n")
    for item, instance in enumerate(INSTANCES):
        read(cluster, item % 4 + 1, instance)
    publish(cluster, b"a: 2\n")
    change = start_gray(cluster.client(1), ADDRESS, "a: 3\n", labels=["blue"])
    cluster.wait_caught_up()
    last_node = {instance: (entry + 1) % 4 + 1 for entry, instance in enumerate(INSTANCES)}
    for instance, number in last_node.items():
        read(cluster, number, instance, "blue" if instance in INSTANCES[:2] else "")

    wait_until(
        lambda: all(cluster.fetch_status(node)["members"][3].get("site") for node in cluster.nodes), "all know the site"
    )
    for number in cluster.nodes:
        listed = complete(cluster, number, "/v1/instances", address=ADDRESS)["items"]
        assert {entry["instance"]: entry["node"] for entry in listed} == last_node and len(listed) == len(INSTANCES)
        assert [entry["instance"] for entry in listed if entry.get("site") == "east"] == ["shop-2"]
        assert not any(entry["behind"] for entry in listed)
        counts = complete(cluster, number, "/v1/instances/counts", address=ADDRESS)["items"]
        assert {count.get("change"): count["instances"] for count in counts} == {None: 4, change["number"]: 2}
        assert complete(cluster, number, "/v1/metrics/recent")["nodes"] == [1, 2, 3, 4]
    wait_until(
        lambda: get(cluster, 4, change_path(change))["instances"]["updated_instances"] == 2, "the gray release has two"
    )
    assert complete(cluster, 1, "/v1/metrics/recent", node=4)["nodes"] == [4]

    observer.pause()
    wait_until(
        lambda: cluster.fetch_status(follower)["members"][3].get("reachable") is False, "a follower knows of the loss"
    )
    assert cli(follower, "cluster", "status", "--wait", "1m").stdout.splitlines()[-1].split()[:2] == ["east", "4"]
    for path in ("/v1/instances", "/v1/instances/counts"):
        assert 4 in get(cluster, follower, path, address=ADDRESS)["missing_nodes"]
    assert 4 in get(cluster, follower, "/v1/metrics/recent")["missing_nodes"]
    assert get(cluster, follower, "/v1/changes", config=ADDRESS)["items"][0]["instances"]["incomplete"]
    assert "incomplete: node" in cli(follower, "instances", ADDRESS).stderr


@pytest.mark.root
def test_nodes_that_cannot_reach_each_other_ask_through_the_leader(make_cluster, testbed):
    cluster = make_cluster(network=testbed)
    publish(cluster, b"a: 1\n")
    leader = cluster.wait_leader()
    one, other = (number for number in cluster.nodes if number != leader)
    read(cluster, other, "shop-1")
    testbed.drop_packets([one], [other])
    testbed.drop_packets([other], [one])
    assert [item["node"] for item in complete(cluster, one, "/v1/instances", address=ADDRESS)["items"]] == [other]
