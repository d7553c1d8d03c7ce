"""Fixtures: object stores that the tests of a file share, and a separate part of one for each test."""

import base64
import random

import pytest

from harness.client import log_in
from harness.command import Command
from harness.faulty_proxy import FaultyProxy
from harness.node import SERVER_TIME_ZONE, Node
from harness.object_stores import BUCKET, FakeAzure, FakeGcs, Swift


def content(number):
    return base64.b64encode(random.Random(number).randbytes(700_000))


@pytest.fixture(scope="module")
def data(tmp_path_factory):
    """The data directory of a stopped node. Its backup needs more than one part."""
    node = Node(tmp_path_factory.mktemp("node")).start()
    admin = log_in(node)
    for number in range(14):
        admin.publish(f"dev/shop/default/{number}", content(number), format="text")
    node.stop()
    node.check_log()
    return node.data


@pytest.fixture(scope="module")
def stores(tmp_path_factory):
    """stores(name) → that store, which the tests of this file share."""
    running = {}

    def get(name):
        if name not in running:
            directory = tmp_path_factory.mktemp("store")
            running[name] = {
                "s3": lambda: Swift(directory),
                "azure": FakeAzure,
                "gcs": lambda: FakeGcs(directory),
                "gcs with a key": lambda: Swift(directory, type="gcs", region="auto"),
            }[name]()
        return running[name]

    yield get
    for store in running.values():
        store.close()


class BackupStorage:
    """The part of a store for one test: a prefix, a proxy, and a command line with the settings for both."""

    def __init__(self, store, proxy, prefix, home, data, **kwargs):
        self.store, self.proxy, self.prefix = store, proxy, prefix
        self.settings = {
            f"backup_storage_{name}": value
            for name, value in {"path": f"{BUCKET}/{prefix}", **store.settings(proxy.port), **kwargs}.items()
        }
        self.variables = {f"CONFIG_CENTER_{name.upper()}": value for name, value in self.settings.items()}
        self.data, self.cli = data, Command(home, DATA_DIR=str(data), TZ=SERVER_TIME_ZONE, **self.variables)

    def names(self):
        """Of the objects that the store has below the prefix."""
        return [
            name.removeprefix(f"{self.prefix}/") for name in self.store.names() if name.startswith(f"{self.prefix}/")
        ]

    def uploads(self):
        return [upload for upload in self.store.uploads() if upload["Key"].startswith(f"{self.prefix}/")]

    def list(self):
        return self.cli.json("backup", "list")


@pytest.fixture
def make_storage(stores, tmp_path, data):
    """make_storage("s3", **storage_settings) → BackupStorage."""
    proxies = []

    def make(name, **kwargs):
        store = stores(name)
        proxies.append(FaultyProxy(store.port))
        return BackupStorage(store, proxies[-1], tmp_path.name, tmp_path / "home", data, **kwargs)

    yield make
    for proxy in proxies:
        proxy.close()
