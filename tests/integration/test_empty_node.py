"""An empty node does not start a new cluster beside backups: docs/operators/backup.md#restore-at-startup."""

import contextlib
import shutil

import pytest

from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.node import free_port, wait_until
from harness.object_stores import BUCKET, FakeAzure

ADDRESS = "dev/shop/default/a"


def wait_for_refusal(node, reason):
    node.port = node.settings["server_port"]
    wait_until(lambda: node.probe("/readyz") == 503, "the node listens")
    client = Client(node, validate=False)
    wait_until(lambda: has_reason(client.get(config_path(ADDRESS), expect=503), reason), f"it answers {reason}")


@pytest.fixture
def waiting(make_node, tmp_path):
    """A node that has lost its directory, and was started again."""
    node = make_node(server_port=free_port(), backup_storage_path=tmp_path / "backups")
    log_in(node).publish(ADDRESS, b"a=1")
    node.cli = Command(
        tmp_path / "cli", DATA_DIR=str(node.data), CONFIG_CENTER_BACKUP_STORAGE_PATH=str(tmp_path / "backups")
    )
    node.cli("backup", "create")
    node.kill()
    shutil.rmtree(node.data)
    wait_for_refusal(node.start(wait=False), "waits_beside_backups")
    return node


def test_waits_also_after_a_crash_until_it_is_told_to_restore(waiting):
    assert has_reason(waiting.log(), "waits_beside_backups") and waiting.probe("/livez") == 200
    waiting.kill()
    wait_for_refusal(waiting.start(wait=False), "waits_beside_backups")
    assert log_in(waiting.restart(backup_restore_from="latest")).read(ADDRESS).body == b"a=1"


def test_starts_anew_if_it_is_told_to_and_needs_that_only_once(waiting):
    log_in(waiting.restart(backup_restore_from="none")).get(config_path(ADDRESS), expect=404)
    log_in(waiting.restart(backup_restore_from=""))


@pytest.mark.parametrize("has_backups", [False, True])
def test_unreachable_storage_is_not_taken_for_an_empty_one(make_node, has_backups):
    with contextlib.closing(FakeAzure()) as store, contextlib.closing(FaultyProxy(store.port)) as proxy:
        if has_backups:
            store.put("shop/20270101T030000Z-r7.ccbackup", b"any content")
        proxy.fault("503", times=10_000)
        storage = {"path": f"{BUCKET}/shop", **store.settings(proxy.port)}
        node = make_node(
            start=False, server_port=free_port(), **{f"backup_storage_{name}": value for name, value in storage.items()}
        )
        wait_for_refusal(node.start(wait=False), "waits_for_backup_storage")
        wait_until(lambda: "cannot list the backups, so" in node.log(), "it has given up once")
        wait_for_refusal(node, "waits_for_backup_storage")
        proxy.clear()
        if has_backups:
            wait_for_refusal(node, "waits_beside_backups")
        else:
            node.wait_ready()
        node.stop()
