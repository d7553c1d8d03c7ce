"""Expensive requests take their time from other threads than those that answer reads."""

import collections
import contextlib
import pathlib

import pytest

from harness.client import log_in
from harness.expensive_requests import (
    CHEAP,
    PREFIX,
    create_application,
    expensive_changes,
    expensive_requests,
    repeat_request,
)
from harness.node import Node
from harness.zip_files import make_zip


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("shared"), server_workers=1, protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module")
def access_key(admin):
    return create_application(admin)


@pytest.fixture
def changes(admin, access_key):
    yield expensive_changes(admin)
    for name in ("sealed", "kept"):  # lists with a secret are not compressed, and take longer to send
        admin.delete(f"/v1/configs/{PREFIX}{name}.yaml", expect=200)


def cpu_time(node):
    """Nanoseconds by name of the thread."""
    used = collections.Counter()
    for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # work at a low priority has its own thread
            used[(thread / "comm").read_text().strip()] += int((thread / "schedstat").read_text().split()[0])
    return used


@pytest.mark.unsanitized  # with a sanitizer it takes minutes
@pytest.mark.parametrize("name", sorted(expensive_requests().keys() - CHEAP))
def test_io_thread_does_little_of_the_work(node, access_key, name):
    responses = repeat_request(expensive_requests()[name], node.port, access_key)
    next(responses)  # may make an answer once, which would hide the work of each further request
    before = cpu_time(node)
    while (used := cpu_time(node) - before).total() < 50e6:
        next(responses)
    assert 0 < used["cc-io"] < used.total() / 3, used


@pytest.mark.unsanitized
def test_io_thread_does_not_parse_the_published_config_for_a_small_publish(node, admin, changes):
    responses = repeat_request(changes["publish over an encrypted value"], node.port, admin.token, [400])
    before = cpu_time(node)
    while (used := cpu_time(node) - before).total() < 50e6:
        next(responses)
    assert used["cc-io"] < used.total() / 3, used


@pytest.mark.unsanitized
def test_io_thread_leaves_the_slow_checks_of_small_publishes_to_a_worker(node, admin, changes):
    responses = repeat_request(changes["publish with many warnings"], node.port, admin.token, [200, 201])
    before = cpu_time(node)
    while (used := cpu_time(node) - before).total() < 300e6:
        next(responses)
    assert used["cc-io"] < used.total() / 2, used


@pytest.mark.unsanitized
def test_ordinary_small_publishes_need_no_worker(make_node):
    node = make_node()
    content = "n={n}\n" + "".join(f"service{number}.host=host{number}.internal\n" for number in range(80))
    responses = repeat_request(("PUT", "/v1/kv/dev/shop/default/a.properties", content), node.port, log_in(node).token)
    before = cpu_time(node)
    for _ in range(1000):
        next(responses)
    used = cpu_time(node) - before
    assert used["cc-validate"] < used["cc-io"] / 10 and used["cc-background"] < used["cc-io"], used


def test_search_on_a_worker_finds_the_same_sources(node):
    admin = log_in(node, validate=False)
    files = {
        "default/application.yaml": "spring.config.import: db.yaml, missing.yaml\nspring.profiles.include: eu\n",
        "default/application-eu.properties": "a=eu\n",
        "default/db.yaml": "spring.config.import: hidden.yaml\n",
        "default/hidden.yaml": "a: hidden\n",
        "north/db.yaml": "spring.config.import: pool.yaml\n",
        "default/pool.yaml": "size: 1\n---\nspring.config.activate.on-profile: us\nsize: 2\n",
    }
    admin.post("/v1/import/dev/sources", make_zip({name: text.encode() for name, text in files.items()}), expect=200)
    quick, slow = (
        admin.get(f"/spring/dev/sources/{profiles}/north", expect=200).json()["propertySources"]
        for profiles in ("p0", ",".join(f"p{number}" for number in range(95)))
    )
    assert "dev/sources/default/pool.yaml" in [item["name"] for item in quick]
    assert slow == quick


def test_request_that_moves_to_a_background_thread_counts_once_for_the_rate_limit(make_node):
    node = make_node(limits_requests_per_user=1)  # a burst of two
    admin = log_in(node, validate=False)
    admin.post("/v1/import/dev/costly", make_zip({f"default/{number}.txt": b"x" for number in range(200)}), expect=200)
    assert admin.get(f"/v1/kv/{PREFIX}?recurse&index=1").status == 200  # far behind
