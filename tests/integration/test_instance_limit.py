"""A node with more instances than it can track says so, and takes no steps for their application."""

from harness.changes import read, start_gray
from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until

MAX_RECORDS, CONFIG_COUNT = 100_000, 500
ADDRESS, OTHER_ADDRESS = "dev/shop/default/0.txt", "dev/mail/default/a.txt"


def test_lists_are_marked_and_steps_pause(make_node, tmp_path):
    node = make_node()
    admin = log_in(node)
    addresses = [f"dev/shop/default/{number}.txt" for number in range(CONFIG_COUNT)]
    for address in [*addresses, OTHER_ADDRESS]:
        revision = admin.publish(address, b"old")["revision"]
    program = Client(node, admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"], validate=False)

    def poll(instance):
        body = {"wait": "0s", "items": [{"address": address, "revision": revision} for address in addresses]}
        program.post("/v1/watch", body, headers={"X-Config-Instance": f"shop-{instance}"}, expect=(200, 304))

    def has_overflow(path, client=admin, **query):
        return client.get(path, query=query, expect=200).json().get("overflow", False)

    for instance in range(MAX_RECORDS // CONFIG_COUNT):
        poll(instance)
    assert not has_overflow("/v1/instances", address=ADDRESS)
    poll("too-many")
    for path in ("/v1/instances", "/v1/instances/counts"):
        assert has_overflow(path, address=ADDRESS) and not has_overflow(path, address=OTHER_ADDRESS)
    admin.put("/v1/users/anna", {"password": "a good password"}, expect=201)
    admin.post("/v1/users/anna/grants", {"role": "viewer", "application": "shop"}, expect=(200, 201))
    assert has_overflow("/v1/instances", log_in(node, "anna", "a good password"), address=ADDRESS)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    assert "more instances than it can track" in cli("instances", ADDRESS).stderr

    def roll_out(address):
        change = start_gray(
            admin, address, "new", steps={"percents": [50, 100], "interval": "1s", "then_publish": True}
        )
        return wait_until(lambda: (now := read(admin, change))["state"] != "rolling_out" and now, "its end", 120)

    paused = roll_out(ADDRESS)
    assert paused["state"] == "paused" and has_reason(paused, "step_instances_untracked")
    assert roll_out(OTHER_ADDRESS)["state"] == "published"
