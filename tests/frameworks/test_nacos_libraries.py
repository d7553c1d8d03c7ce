"""The libraries of Nacos, and their functions, that tests/nacos_clients does not use."""

import hashlib
import pathlib
import shutil

import pytest

from harness.frameworks.center import SHOP
from harness.machine import require_program
from harness.node import free_port, wait_until
from harness.public_clients import run

HERE = pathlib.Path(__file__).resolve().parent
TEXT = "greeting=你好 & 100% + more\n"


@pytest.fixture(scope="session")
def rust():
    """It is built in build/, since that takes minutes."""
    require_program("cargo")
    directory = HERE.parent.parent / "build/frameworks/rust"
    shutil.copytree(HERE / "rust", directory, dirs_exist_ok=True)
    run("cargo", "build", "--quiet", cwd=directory)
    return directory / "target/debug/nacos-rust-client"


@pytest.fixture(params=["node", "rust"])
def language(request):
    return request.param


@pytest.fixture
def client(request, language, center, start):
    """client(login, action, dataId, …) → the running client for the group shop."""
    fixture = request.getfixturevalue
    command = [fixture("rust")] if language == "rust" else ["node", fixture("npm") / "nacos.js"]
    return lambda login, *arguments: start(
        *command, center.address, *login, *arguments, NODE_CLUSTER_CLIENT_PORT=str(free_port())
    )


def test_reads_publishes_and_removes(center, client):
    key, user = ("key", center.key()), center.user("publisher")
    assert client(key, "get", "shop.properties").value() is None
    assert client(user, "publish", "shop.properties", TEXT).value() is True
    assert center.read(SHOP + "shop.properties") == TEXT
    assert client(key, "get", "shop.properties").value() == TEXT
    assert client(user, "remove", "shop.properties").value() is True
    assert center.read(SHOP + "shop.properties") is None


def test_follows_a_change_a_deletion_and_a_new_config(center, client, language):
    center.publish(SHOP + "shop.properties", TEXT)
    follower = client(("key", center.key()), "follow", "shop.properties")
    follower.wait_for_value(TEXT)
    wait_until(center.watchers, "the client listens")
    center.publish(SHOP + "shop.properties", "greeting=hi\n")
    follower.wait_for_value("greeting=hi\n")
    center.delete(SHOP + "shop.properties")
    if language != "rust":  # it does not tell its listeners
        follower.wait_for_value(None)
    center.publish(SHOP + "shop.properties", "greeting=again\n")
    follower.wait_for_value("greeting=again\n")


@pytest.mark.parametrize("language", ["rust"])
def test_publishes_only_over_the_text_that_it_has_read(center, client):
    center.publish(SHOP + "shop.properties", TEXT)
    user = center.user("publisher")
    for old, is_published in ("other", False), (TEXT, True):
        md5 = hashlib.md5(old.encode()).hexdigest()
        assert client(user, "cas", "shop.properties", "a=1", md5).value() is is_published


def test_client_with_an_encryption_plugin_reads_a_secret_config(center, start_jvm):
    center.publish(SHOP + "cipher-test-db.properties", "password=x1", secret="true")
    jvm = start_jvm("nacos3", {}, center.address, "key", center.key())
    assert jvm.send_query("get cipher-test-db.properties") == "password=x1"
