"""Expensive requests take their time from other threads than those that answer reads."""

import collections
import pathlib

import pytest

from client import log_in
from expensive_requests import FOLDER, create_application, expensive_requests, responses_to
from node import Node
from zip_files import zipped

# These need little work, so much of it is the small part that every request has, and that stays on the I/O thread.
CHEAP = {"instances", "Consul, blocking query far behind"}
# So it is for these, whose answers are made once.
CHEAP |= {"Consul, a large value", "Consul, all keys", "Consul, all values"}
CHEAP |= {"Apollo, a new data center", "Spring, repeated names"}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("shared"), server_workers=1, protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module")
def access_key(admin):
    return create_application(admin)


def processor_time(node):
    """Nanoseconds by name of the thread."""
    used = collections.Counter()
    for thread in pathlib.Path(f"/proc/{node.process.pid}/task").iterdir():
        used[(thread / "comm").read_text().strip()] += int((thread / "schedstat").read_text().split()[0])
    return used


@pytest.mark.release  # with a sanitizer it takes minutes
@pytest.mark.parametrize("name", sorted(expensive_requests().keys() - CHEAP))
def test_io_thread_does_little_of_the_work(node, access_key, name):
    responses = responses_to(expensive_requests()[name], node.port, access_key)
    next(responses)  # may make an answer once, which would hide the work of each further request
    before = processor_time(node)
    while (used := processor_time(node) - before).total() < 50e6:
        next(responses)
    assert 0 < used["cc-io"] < used.total() / 3, used


def time_of_io_thread(node, access_key, request):
    """Nanoseconds for one repetition of the request: the least of several, because other work only adds to it."""
    responses, times = responses_to(request, node.port, access_key), []
    for _ in range(8):
        before = processor_time(node)
        for _ in range(5):
            next(responses)
        times.append((processor_time(node) - before)["cc-io"] / 5)
    return min(times)


@pytest.mark.parametrize("name", sorted(CHEAP))
def test_cheap_request_takes_the_time_of_a_few_small_reads(node, access_key, name):
    small = time_of_io_thread(node, access_key, ("GET", f"/v1/kv/{FOLDER}small.yaml", None))
    assert time_of_io_thread(node, access_key, expensive_requests()[name]) < 20 * small


def test_request_that_moves_to_a_background_thread_counts_once_for_the_rate_limit(make_node):
    node = make_node(limits_requests_per_user=1)  # a burst of two
    admin = log_in(node, checked=False)
    admin.post("/v1/import/dev/costly", zipped({f"default/{number}.txt": b"x" for number in range(200)}), expect=200)
    assert admin.get(f"/v1/kv/{FOLDER}?recurse&index=1").status == 200  # far behind
