"""Processes report for themselves, and rollouts judge their work."""

import contextlib
import json
import threading
import time
import uuid

import pytest

from harness.accounts import make_key
from harness.client import Client
from harness.fleet import content
from harness.node import wait_until
from harness.stepped_rollout import SteppedRollout


class Process:
    """Makes the requests of a library. It completes 50 requests a second, which fail while its value is "bad"."""

    def __init__(self, node, token, app, instance):
        self.client, self.path = Client(node, token), f"/v1/merged/prod/{app}/default"
        self.instance, self.id = instance, uuid.uuid4().hex
        self.cursor, self.is_failing, self.has_failed = None, False, False
        self.requests, self.counted_at = {"completed": 0, "failed": 0}, time.monotonic()
        self.poll()

    def poll(self, goodbye=False, **body):
        count, self.counted_at = round(50 * (time.monotonic() - self.counted_at)), time.monotonic()
        self.requests["completed"] += count
        self.requests["failed"] += count * self.is_failing
        body = {"after": self.cursor, "applied": self.cursor, **body}
        body = {name: value for name, value in body.items() if value}
        body["process"] = {"id": self.id, "goodbye": goodbye, "requests": self.requests}
        response = self.client.post(self.path, body, headers={"X-Config-Instance": self.instance}, expect=(200, 204))
        if response.status == 200:
            self.cursor, self.is_failing = response.json()["cursor"], "bad" in response.json()["values"].values()
            self.has_failed |= self.is_failing

    @contextlib.contextmanager
    def running(self):
        def run():
            while not stop.is_set():
                self.poll(wait="1s")

        stop, thread = threading.Event(), threading.Thread(target=run)
        thread.start()
        try:
            yield self
        finally:
            stop.set()
            thread.join()


@pytest.fixture
def address(admin, app):
    address = f"prod/{app}/default/application.properties"
    admin.publish(address, content("old"))
    return address


@pytest.fixture
def start(node, admin, app, address):
    token = make_key(admin, app)["key"]
    return lambda instance: Process(node, token, app, instance)


def states(admin, address):
    return {item["instance"]: item["state"] for item in admin.items("/v1/instances", address=address)}


@pytest.mark.long
def test_failing_requests_stop_a_change_at_the_second_instance(admin, address, start):
    with contextlib.ExitStack() as stack:
        fleet = [stack.enter_context(start(f"shop-{number}").running()) for number in range(3)]
        wait_until(lambda: all(process.requests["completed"] >= 100 for process in fleet), "all have a past")
        rollout = SteppedRollout(admin, address, "bad", "12s")
        assert wait_until(rollout.outcome, "the steps end", 60) == "stopped"
    canaries = [process.instance for process in fleet if process.has_failed]
    stop = rollout.last_status["stop"]
    assert (stop["kind"], sorted(stop["instances"]), stop["spared_count"]) == ("failing", canaries, 1)
    assert stop["observed_share"] > 0.5 and canaries[0] in rollout.reason


def test_no_process_erases_the_refusal_of_another(admin, address, start):
    master, worker = start("shop-1"), start("shop-1")
    worker.poll(applied=None, refusal="too large")
    master.poll()
    assert states(admin, address) == {"shop-1": "refused"}
    worker.poll(applied=None, refusal="too large", goodbye=True)
    assert states(admin, address) == {"shop-1": "refused"}


def test_an_instance_leaves_with_the_goodbye_of_its_last_process(admin, address, start):
    first, second = start("shop-1"), start("shop-1")
    first.poll(goodbye=True)
    assert list(states(admin, address)) == ["shop-1"]
    admin.publish(address, content("new"))
    second.poll(goodbye=True)
    assert states(admin, address) == {}


def test_a_key_is_unused_only_if_every_program_says_so(admin, cli, address, start):
    admin.publish(address, "db.pool=1\ndb.size=2\nold.a=1\nold.b=2\n")
    first, second = start("shop-1"), start("shop-2")
    first.poll(unused_keys=["db.size", "old"])
    second.poll()
    assert "not known for" in cli("instances", address, "--unused-keys").stderr
    second.poll(unused_keys=["db.pool", "old"])
    rows = json.loads(cli("instances", address, "--unused-keys", "-o", "json").stdout)
    assert [(row["key"], row["instances"]) for row in rows] == [("old.a", 2), ("old.b", 2)]
