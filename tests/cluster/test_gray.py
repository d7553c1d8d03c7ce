"""Gray releases in a cluster: all nodes return the same release to an instance, and the next leader continues the
steps."""

from harness.client import Client, config
from harness.node import wait_until

KEY = "dev/shop/default/application.yaml"
GRAY = "/v1/gray/" + KEY


def seen(group, number, access_key):
    """The content that each instance gets from a node."""
    client = Client(group[number], access_key, checked=False)
    answers = {
        name: client.get(config(KEY), headers={"X-Config-Instance": name}, expect=200)
        for name in (f"shop-{each}" for each in range(50))
    }
    return {name: (answer.body, answer.etag) for name, answer in answers.items()}


def test_all_nodes_return_the_same_release_to_an_instance(make_group):
    group = make_group()
    admin = Client(group[1], group.token, checked=False)
    admin.publish(KEY, b"a: 1\n")
    access_key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    group.wait_caught_up()
    had = {}
    for number, change in enumerate(
        [{"content": "a: 2\n", "percent": 20}, {"percent": 50}, {"content": "a: 3\n"}, {"percent": 30}], 1
    ):
        Client(group[number % 3 + 1], group.token, checked=False).put(
            GRAY, change, query={"gray": "canary"}, expect=(200, 201)
        )
        group.wait_caught_up()
        first, *others = (seen(group, each, access_key) for each in group.nodes)
        assert all(other == first for other in others)
        assert len({body for body, _ in first.values()}) == 2
        for name, (body, etag) in first.items():
            assert name not in had or (had[name][0] == body) == (had[name][1] == etag)
        had = first
    leader = group.wait_leader()
    group[leader].kill()
    left = [number for number in group.nodes if number != leader]
    group.wait_leader(other_than=leader)
    assert all(seen(group, number, access_key) == had for number in left)
    group[leader].wipe()  # it gets the state from the others
    group[leader].start()
    group.wait_caught_up()
    assert seen(group, leader, access_key) == had
    group.wait_one()


def test_next_leader_continues_the_steps(make_group):
    group = make_group()
    Client(group[1], group.token, checked=False).publish(KEY, b"a: 1\n")
    leader = group.wait_leader()
    steps = {"percents": [50, 100], "every": "2s", "then_promote": True}
    group.client(leader).put(
        GRAY, {"content": "a: 2\n", "percent": 10, "steps": steps}, query={"gray": "canary"}, expect=201
    )
    group[leader].kill()
    group.wait_leader(other_than=leader)
    other = group.client(next(number for number in group.nodes if number != leader))
    wait_until(lambda: other.get(config(KEY)).body == b"a: 2\n", "it is published")
    wait_until(lambda: not other.get("/v1/gray", expect=200).json()["items"], "it is promoted")
    assert other.read(KEY).body == b"a: 2\n"
    assert other.read(KEY).version == 2
    group[leader].start()
    group.wait_caught_up()
    group.wait_one()


def test_instance_with_an_event_stream_keeps_its_gray_release_when_the_node_of_its_read_restarts(make_group):
    """Otherwise it would seem to ignore the content, and steps would take that back from it."""
    group = make_group()
    admin = group.client(1)
    revision = admin.publish(KEY, b"a: 1\n")["revision"]
    access_key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    group.wait_caught_up()
    streaming, reading = (Client(group[number], access_key, checked=False) for number in (1, 2))
    with streaming.events(config(KEY), query={"after": revision}) as events:
        admin.put(GRAY, {"content": "a: 2\n", "members": ["127.0.0.1"]}, query={"gray": "canary"}, expect=201)
        assert reading.read(KEY, min_revision=events.next()["id"]).body == b"a: 2\n"
        group[2].restart()
        group.wait_caught_up()
        assert [each.get("gray") for each in admin.items("/v1/instances", address=KEY)] == ["canary"]
