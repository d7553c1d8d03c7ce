"""Fixtures of all areas: nodes, clusters, clients and users. The conftest.py of an area can override them."""

import contextlib
import itertools
import os
import pathlib
import random
import shutil
import tempfile

import pytest

from harness.client import Client, load_contract, log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork, NamespaceNetwork
from harness.command import Command
from harness.node import ADMIN_PASSWORD, BINARY, Node
from harness.packages import build_packages
from harness.shifted_clock import ShiftedClock

_numbers = itertools.count(1)


@pytest.fixture(scope="session")
def make_disk_directory(request):
    """make_disk_directory() → a new directory on a disk. It is removed after the run, unless a test has failed."""
    parent = tempfile.mkdtemp(dir="/var/tmp", prefix="config-center-test-")
    yield lambda: pathlib.Path(tempfile.mkdtemp(dir=parent))
    if not request.session.testsfailed:
        shutil.rmtree(parent)


@pytest.fixture(scope="session")
def package_directory(pytestconfig, tmp_path_factory):
    """The output of script/package for the program under test. Tests only read it."""
    base = tmp_path_factory.getbasetemp()
    return build_packages(BINARY, (base.parent if hasattr(pytestconfig, "workerinput") else base) / "packages")


@pytest.fixture
def tmp_path(request, tmp_path):
    return request.getfixturevalue("make_disk_directory")() if request.node.get_closest_marker("disk") else tmp_path


@pytest.fixture
def make_node(tmp_path):
    """make_node(**settings) → a running node of this test alone; start=False leaves it to the test to start it."""
    nodes = []

    def make(start=True, name=None, **kwargs):
        node = Node(tmp_path / (name or f"node{len(nodes)}"), **kwargs)
        nodes.append(node)
        return node.start() if start else node

    yield make
    for node in nodes:
        node.close()


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """The shared node of the tests in one file. Each test uses its own applications."""
    node = Node(tmp_path_factory.mktemp("shared")).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module")
def admin(node):
    return log_in(node)


@pytest.fixture
def anonymous_client(node):
    return Client(node)


@pytest.fixture
def clock(tmp_path):
    """A clock for the nodes and commands that get its `environment`."""
    return ShiftedClock(tmp_path / "clock")


@pytest.fixture
def app():
    """The name of an application that no other test uses."""
    return f"app-{next(_numbers)}"


@pytest.fixture
def address(app):
    """A config key that no other test uses."""
    return f"dev/{app}/default/application.yaml"


@pytest.fixture
def make_user(node, admin):
    """make_user("viewer", environment="dev") → a client of a new user with that role there; no role: none."""

    def make(role=None, **scope):
        name = f"user-{next(_numbers)}"
        admin.put(f"/v1/users/{name}", {"password": f"password of {name}"}, expect=201)
        if role:
            admin.post(f"/v1/users/{name}/grants", {"role": role, **scope}, expect=200)
        client = log_in(node, name, f"password of {name}")
        client.name = name
        return client

    return make


@pytest.fixture
def command(tmp_path, node):
    """The binary as a command line, with the shared node as its server."""
    return Command(tmp_path / "home", node)


@pytest.fixture(scope="module")
def contract(node):
    return load_contract(node)


@pytest.fixture
def cli(command, tmp_path):
    """The command line, logged in as the administrator."""
    password = tmp_path / "password"
    password.write_text(ADMIN_PASSWORD + "\n")
    command("login", "--username", "admin", "--password-file", password)
    return command


@pytest.fixture
def closing():
    """closing(resource) → the resource, which is closed at the end of the test."""
    with contextlib.ExitStack() as stack:
        yield lambda resource: stack.enter_context(contextlib.closing(resource))


@pytest.fixture
def directories(tmp_path):
    """An endless iterator of unused paths for directories."""
    return (tmp_path / str(number) for number in itertools.count())


@pytest.fixture
def seed():
    """Random, unless CC_SEED is set to repeat a run. A failed test shows it."""
    seed = os.environ.get("CC_SEED") or str(random.randrange(1 << 32))
    print(f"CC_SEED={seed}")
    return seed


@pytest.fixture
def loopback():
    """All nodes on 127.0.0.1: needs no privilege."""
    return LoopbackNetwork()


@pytest.fixture
def testbed():
    """Each node in a network of its own that can be partitioned. For tests with the marker `root`."""
    with NamespaceNetwork() as testbed:
        yield testbed


@pytest.fixture
def make_cluster(tmp_path, loopback):
    """make_cluster(size=3, network=testbed, **settings) → a running group; start=False leaves it to the test to start it."""
    numbers = itertools.count()

    def make(size=3, start=True, network=None, **kwargs):
        cluster = Cluster(tmp_path / f"group{next(numbers)}", size, network=network or loopback, **kwargs)
        closing.callback(cluster.close)
        return cluster.start() if start else cluster

    with contextlib.ExitStack() as closing:
        yield make
