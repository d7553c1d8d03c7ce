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


def open_request(client, address, content="a: 2\n", **kwargs):
    body = {"title": "Raise a", "configs": [{"address": address, "content": content, **kwargs}]}
    return client.post(REQUESTS, body, expect=201).json()


def review(client, request, verdict="approve", expect=200, **kwargs):
    return client.post(
        f"{REQUESTS}/{request['number']}/reviews",
        {"verdict": verdict, **kwargs},
        headers={"If-Match": f'"{request["revision"]}"'},
        expect=expect,
    )


def publish(client, request, expect=200, **kwargs):
    return client.post(f"{REQUESTS}/{request['number']}/publish", {}, expect=expect, **kwargs)


def read(client, request):
    return client.get(f"{REQUESTS}/{request['number']}", expect=200).json()
