"""Gray releases in a cluster: all nodes return the same release to an instance, and the next leader continues the
steps."""

from harness.changes import read, start_gray, target
from harness.client import Client, config_path
from harness.node import wait_until

ADDRESS = "dev/shop/default/application.yaml"


def read_contents(cluster, number, access_key):
    """The content that each instance gets from a node."""
    client = Client(cluster[number], access_key, validate=False)
    responses = {
        name: client.get(config_path(ADDRESS), headers={"X-Config-Instance": name}, expect=200)
        for name in (f"shop-{index}" for index in range(50))
    }
    return {name: (response.body, response.etag) for name, response in responses.items()}


def test_all_nodes_return_the_same_release_to_an_instance(make_cluster):
    cluster = make_cluster()
    admin = Client(cluster[1], cluster.token, validate=False)
    admin.publish(ADDRESS, b"a: 1\n")
    access_key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    cluster.wait_caught_up()
    had = {}
    for number, (content, targeting) in enumerate(
        [("a: 2\n", {"percent": 20}), (None, {"percent": 50}), ("a: 3\n", {}), (None, {"percent": 30})], 1
    ):
        client = Client(cluster[number % 3 + 1], cluster.token, validate=False)
        if content:
            change = start_gray(client, ADDRESS, content, name="canary", **targeting)
        else:
            target(client, change, **targeting)
        cluster.wait_caught_up()
        first, *others = (read_contents(cluster, node, access_key) for node in cluster.nodes)
        assert all(other == first for other in others)
        assert len({body for body, _ in first.values()}) == 2
        for name, (body, etag) in first.items():
            assert name not in had or (had[name][0] == body) == (had[name][1] == etag)
        had = first
    leader = cluster.wait_leader()
    cluster[leader].kill()
    left = [number for number in cluster.nodes if number != leader]
    cluster.wait_leader(other_than=leader)
    assert all(read_contents(cluster, number, access_key) == had for number in left)
    cluster[leader].wipe()  # it gets the state from the others
    cluster[leader].start()
    cluster.wait_caught_up()
    assert read_contents(cluster, leader, access_key) == had
    cluster.wait_converged()


def test_next_leader_continues_the_steps(make_cluster):
    cluster = make_cluster()
    Client(cluster[1], cluster.token, validate=False).publish(ADDRESS, b"a: 1\n")
    leader = cluster.wait_leader()
    steps = {"percents": [10, 50, 100], "interval": "2s", "then_publish": True}
    change = start_gray(cluster.client(leader), ADDRESS, "a: 2\n", steps=steps)
    cluster[leader].kill()
    cluster.wait_leader(other_than=leader)
    other = cluster.client(next(number for number in cluster.nodes if number != leader))
    wait_until(lambda: other.get(config_path(ADDRESS)).body == b"a: 2\n", "it is published")
    wait_until(lambda: read(other, change)["state"] == "published", "it has ended")
    assert other.read(ADDRESS).body == b"a: 2\n"
    assert other.read(ADDRESS).release_number == 2
    cluster[leader].start()
    cluster.wait_caught_up()
    cluster.wait_converged()


def test_instance_with_an_event_stream_keeps_its_gray_release_when_the_node_of_its_read_restarts(make_cluster):
    """Otherwise it would seem to ignore the content, and steps would take that back from it."""
    cluster = make_cluster()
    admin = cluster.client(1)
    revision = admin.publish(ADDRESS, b"a: 1\n")["revision"]
    access_key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    cluster.wait_caught_up()
    streaming, reading = (Client(cluster[number], access_key, validate=False) for number in (1, 2))
    with streaming.events(config_path(ADDRESS), query={"after": revision}) as events:
        change = start_gray(admin, ADDRESS, "a: 2\n", members=["127.0.0.1"])
        assert reading.read(ADDRESS, min_revision=events.next()["id"]).body == b"a: 2\n"
        cluster[2].restart()
        cluster.wait_caught_up()
        assert [item.get("change") for item in admin.items("/v1/instances", address=ADDRESS)] == [change["number"]]
