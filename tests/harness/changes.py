"""Changes in tests: helpers for /v1/changes, and an environment that requires approvals."""

import pytest

from harness.node import Node
from harness.shifted_clock import ShiftedClock

CHANGES = "/v1/changes"
ENVIRONMENT = "guarded"


@pytest.fixture(scope="module")
def clock(tmp_path_factory):
    """The clock of the node."""
    return ShiftedClock(tmp_path_factory.mktemp("clock") / "clock")


@pytest.fixture(scope="module")
def node(tmp_path_factory, clock):
    node = Node(
        tmp_path_factory.mktemp("guarded"),
        protocols_nacos="true",
        variables=clock.environment,
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def address(app):
    return f"{ENVIRONMENT}/{app}/default/application.yaml"


@pytest.fixture
def protected_config(admin, address, clock):
    """A published config in an environment that requires one approval."""
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0, "freezes": []}, expect=(200, 201))
    admin.publish(address, b"a: 0\n")
    admin.publish(address, b"a: 1\n")
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 1}, expect=200)
    yield address
    clock.set(0)


def change_path(change, action=""):
    """The path of a change, which is a response or a number, or of an action on it."""
    number = change["number"] if isinstance(change, dict) else change
    return f"{CHANGES}/{number}" + (f"/{action}" if action else "")


def open_change(client, address, content="a: 2\n", **kwargs):
    """Opens a change for review. `kwargs` are further members of its edit."""
    body = {"title": "Raise a", "edits": [{"address": address, "content": content, **kwargs}]}
    return client.post(CHANGES, body, expect=201).json()


def start_gray(client, address, content, expect=201, headers=None, **targeting):
    """Starts a gray release, and returns the change or the error."""
    body = {"edits": [{"address": address, "content": content}], "targeting": targeting}
    return client.post(CHANGES, body, expect=expect, headers=headers).json()


def review(client, change, verdict="approve", expect=200, **kwargs):
    return client.post(
        change_path(change, "reviews"),
        {"verdict": verdict, **kwargs},
        headers={"If-Match": f'"{change["revision"]}"'},
        expect=expect,
    )


def publish(client, change, expect=200, **kwargs):
    return client.post(change_path(change, "publish"), {}, expect=expect, **kwargs)


def target(client, change, expect=202, headers=None, **targeting):
    """Sets the audience or the steps of a change."""
    return client.post(change_path(change, "publish"), {"targeting": targeting}, expect=expect, headers=headers)


def pause(client, change, expect=200, **body):
    return client.post(change_path(change, "pause"), body, expect=expect)


def resume(client, change, expect=200, **kwargs):
    return client.post(change_path(change, "resume"), {}, expect=expect, **kwargs)


def stop(client, change, expect=200, **body):
    return client.post(change_path(change, "stop"), body, expect=expect)


def read(client, change):
    return client.get(change_path(change), expect=200).json()
