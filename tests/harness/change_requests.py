"""Change requests in tests: an environment that requires approvals, on a node whose clock can be changed."""

import pytest

from harness.node import Node
from harness.shifted_clock import ShiftedClock

REQUESTS = "/v1/change-requests"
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
def key(app):
    return f"{ENVIRONMENT}/{app}/default/application.yaml"


@pytest.fixture
def guarded(admin, key, clock):
    """A published config in an environment that requires one approval."""
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 0, "freezes": []}, expect=(200, 201))
    admin.publish(key, b"a: 0\n")
    admin.publish(key, b"a: 1\n")
    admin.put(f"/v1/environments/{ENVIRONMENT}", {"approvals": 1}, expect=200)
    yield key
    clock.set(0)


def open_request(client, key, content="a: 2\n", **more):
    body = {"title": "Raise a", "configs": [{"address": key, "content": content, **more}]}
    return client.post(REQUESTS, body, expect=201).json()


def review(client, request, verdict="approve", expect=200, **more):
    return client.post(
        f"{REQUESTS}/{request['number']}/reviews",
        {"verdict": verdict, **more},
        headers={"If-Match": f'"{request["revision"]}"'},
        expect=expect,
    )


def publish(client, request, expect=200, **more):
    return client.post(f"{REQUESTS}/{request['number']}/publish", {}, expect=expect, **more)


def read(client, request):
    return client.get(f"{REQUESTS}/{request['number']}", expect=200).json()
