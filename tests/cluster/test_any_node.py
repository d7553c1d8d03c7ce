"""Any node answers for the cluster: instances, the counts of gray releases, members and metrics."""

import pytest

from harness.client import Client, config
from harness.command import Command
from harness.node import wait_until

KEY = "dev/shop/default/application.yaml"
INSTANCES = [f"shop-{each}" for each in range(6)]


def publish(group, content):
    group.client(1).publish(KEY, content)
    group.wait_caught_up()


def read(group, number, instance, labels=""):
    headers = {"X-Config-Instance": instance, "X-Config-Labels": labels}
    Client(group[number], group.token, checked=False).get(config(KEY), headers=headers, expect=200)


def get(group, number, path, **query):
    return group.client(number).get(path, query=query, expect=200).json()


def complete(group, number, path, **query):
    """The first response to which all nodes have contributed. On a busy machine a node can be late."""
    return wait_until(
        lambda: "missing_nodes" not in (body := get(group, number, path, **query)) and body, f"{path} is complete"
    )


def test_each_node_answers_for_all_and_names_those_that_are_missing(make_group, tmp_path):
    group = make_group(start=False)
    group.prepare(4, raft_join="true", raft_site="east")
    observer = group.nodes.pop(4)
    group.start()
    group.nodes[4] = observer
    observer.start(wait=False)

    def cli(number, *arguments):
        return Command(tmp_path / "home", group[number], CONFIG_CENTER_TOKEN=group.token)(*arguments)

    leader = group.wait_leader()
    follower = leader % 3 + 1
    assert "has caught up" in cli(follower, "cluster", "add", f"4@{group.raft_addresses[4]}", "--observer").stdout
    observer.wait_ready()

    # As behind a load balancer, each instance gets the next content from another node.
    publish(group, b"a: 1\n")
    for each, instance in enumerate(INSTANCES):
        read(group, each % 4 + 1, instance)
    publish(group, b"a: 2\n")
    gray = {"content": "a: 3\n", "labels": ["blue"]}
    group.client(1).put("/v1/gray/" + KEY, gray, query={"gray": "canary"}, expect=201)
    group.wait_caught_up()
    last_node = {instance: (each + 1) % 4 + 1 for each, instance in enumerate(INSTANCES)}
    for instance, number in last_node.items():
        read(group, number, instance, "blue" if instance in INSTANCES[:2] else "")

    wait_until(lambda: all(group.ask(each)["members"][3].get("site") for each in group.nodes), "all know the site")
    for number in group.nodes:
        listed = complete(group, number, "/v1/instances", address=KEY)["items"]
        assert {each["instance"]: each["node"] for each in listed} == last_node and len(listed) == len(INSTANCES)
        assert [each["instance"] for each in listed if each.get("site") == "east"] == ["shop-2"]
        assert not any(each["behind"] for each in listed)
        counts = complete(group, number, "/v1/instances/counts", address=KEY)["items"]
        assert {each["gray"]: each["instances"] for each in counts} == {"": 4, "canary": 2}
        assert complete(group, number, "/v1/metrics/recent")["nodes"] == [1, 2, 3, 4]
    wait_until(lambda: get(group, 4, "/v1/gray", address=KEY)["items"][0]["instances"] == 2, "the gray release has two")
    assert complete(group, 1, "/v1/metrics/recent", node=4)["nodes"] == [4]

    observer.pause()
    wait_until(lambda: group.ask(follower)["members"][3].get("reachable") is False, "a follower knows of the loss")
    assert cli(follower, "cluster", "status", "--wait", "1m").stdout.splitlines()[-1].split()[:2] == ["east", "4"]
    for path in ("/v1/instances", "/v1/instances/counts"):
        assert 4 in get(group, follower, path, address=KEY)["missing_nodes"]
    assert 4 in get(group, follower, "/v1/metrics/recent")["missing_nodes"]
    assert 4 in get(group, follower, "/v1/gray", address=KEY)["items"][0]["missing_nodes"]
    for command in (["instances", KEY], ["gray", "list", KEY]):
        assert "incomplete: node" in cli(follower, *command).stderr


@pytest.mark.root
def test_nodes_that_cannot_reach_each_other_ask_through_the_leader(make_group, bed):
    group = make_group(place=bed)
    publish(group, b"a: 1\n")
    leader = group.wait_leader()
    one, other = (number for number in group.nodes if number != leader)
    read(group, other, "shop-1")
    bed.lose([one], [other])
    bed.lose([other], [one])
    assert [each["node"] for each in complete(group, one, "/v1/instances", address=KEY)["items"]] == [other]
