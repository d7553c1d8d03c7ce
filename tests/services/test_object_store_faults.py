"""Backups in object stores during typical errors of networks and stores, and after a kill."""

import time

import pytest

from harness.backup_storage import data, make_storage, stores
from harness.errors import has_reason
from harness.faulty_proxy import FaultyProxy
from harness.node import TIMEOUT_FACTOR, wait_until

pytestmark = pytest.mark.long

__all__ = ["data", "make_storage", "stores"]  # fixtures: pytest finds them by their names

PARTS = {"s3": "partNumber=", "azure": "blockid=", "gcs": "upload_id="}  # in the path of a request that puts a part


@pytest.mark.parametrize("kind", FaultyProxy.KINDS)
@pytest.mark.parametrize("name", PARTS)
def test_retries_temporary_network_and_server_errors(make_storage, name, kind):
    """While parts are put, and while they are read again."""
    storage = make_storage(name, **({"timeout": "1s"} if kind == "slow" else {}))
    times = 1 if kind == "slow" else 2
    storage.proxy.fault(kind, times, method="PUT", path=PARTS[name])
    created = storage.cli.json("backup", "create")
    assert storage.proxy.clear() == 0, "it was met"
    if kind not in ("changed", "other sum"):
        storage.proxy.fault(kind, times, method="GET", path=f"{created['name']}.ccbackup")
    storage.cli("backup", "verify", created["name"])
    assert storage.proxy.clear() == 0
    listed = storage.list()
    assert [item["file"] for item in listed] == [created["file"]] and listed[0]["verified"]
    assert (
        sorted(storage.names()) == [f"{created['name']}.ccbackup", f"{created['name']}.ccbackup.verified"]
        and not storage.uploads()
    )


@pytest.mark.parametrize("kind", ("lost", "503", "other sum"))
@pytest.mark.parametrize("name, last", (("s3", "?uploadId="), ("azure", "comp=blocklist")))
def test_retries_the_last_request_of_a_multipart_upload(make_storage, name, last, kind):
    """Also when it was done, and only its answer was lost."""
    storage = make_storage(name)
    storage.proxy.fault(kind, 1, path=last)
    created = storage.cli.json("backup", "create")
    assert storage.proxy.clear() == 0 and storage.names() == [f"{created['name']}.ccbackup"] and not storage.uploads()


@pytest.mark.parametrize("name", PARTS)
def test_failed_upload_leaves_nothing(make_storage, name):
    storage = make_storage(name)
    storage.proxy.fault("other sum", 100, path=PARTS[name])
    reason = "upload_checksum_wrong" if name == "gcs" else "upload_checksum_stays_wrong"
    assert has_reason(storage.cli("backup", "create", expect=1).stderr, reason)
    storage.proxy.clear()
    assert storage.list() == [] and storage.names() == [] and not storage.uploads()
    assert not list((storage.data / "tmp").glob("config-center-backup-*"))


def test_detects_a_changed_response(make_storage):
    """The stored backup is correct: the corrupt response is not used, and the next one is."""
    storage = make_storage("s3")
    created = storage.cli.json("backup", "create")
    # The first request only finds out which key opens the backup.
    storage.proxy.fault("forged", times=2, method="GET", path=f"{created['name']}.ccbackup")
    assert has_reason(storage.cli("backup", "verify", created["name"], expect=1).stderr, "backup_corrupt")
    assert storage.proxy.clear() == 0 and not storage.list()[0]["verified"]
    storage.cli("backup", "verify", created["name"])


def test_killed_upload_leaves_no_backup(make_storage):
    """The incomplete backup is not listed. Its parts in the store are deleted after a while, and its local files with
    the next backup."""
    storage = make_storage("s3")
    storage.proxy.fault("slow", path="partNumber=2")
    process = storage.cli.start("backup", "create")
    assert storage.proxy.held.wait(60 * TIMEOUT_FACTOR)
    process.kill()
    process.communicate()
    storage.proxy.release.set()
    assert (
        storage.list() == []
        and len(storage.uploads()) == 1
        and len(list((storage.data / "tmp").glob("config-center-backup-*"))) == 1
    )
    storage.cli("backup", "prune", "--yes")
    assert len(storage.uploads()) == 1, "it might still go on"
    storage.proxy.fault("old", path="uploads=")
    storage.cli("backup", "prune", "--yes")
    assert not storage.uploads()
    created = storage.cli.json("backup", "create")
    assert storage.names() == [f"{created['name']}.ccbackup"] and not list(
        (storage.data / "tmp").glob("config-center-backup-*")
    )


def test_prunes_without_the_permission_to_list_uploads(make_storage):
    storage = make_storage("s3")
    storage.cli.variables["CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS"] = "1"
    name = storage.cli.json("backup", "create")["name"]
    storage.cli("backup", "verify", name)
    storage.store.put(f"{storage.prefix}/20200102T030000Z-r1.ccbackup", b"corrupt")
    storage.proxy.fault("403", path="uploads=")
    assert len(storage.cli.json("backup", "prune", "--yes")["removed"]) == 1
    assert storage.proxy.clear() == 0 and storage.names() == [f"{name}.ccbackup", f"{name}.ccbackup.verified"]


def test_replaces_a_revoked_token(make_storage):
    storage = make_storage("gcs")
    storage.proxy.fault("held", path="upload_id=")
    process = storage.cli.start("backup", "create")
    assert storage.proxy.held.wait(60 * TIMEOUT_FACTOR)
    storage.store.valid.clear()
    provided = storage.store.issued_tokens
    storage.proxy.release.set()
    output, errors = process.communicate(timeout=60 * TIMEOUT_FACTOR)
    assert process.returncode == 0, errors
    storage.cli("backup", "verify", storage.list()[0]["name"])
    assert storage.store.issued_tokens > provided


def test_killed_pruning_continues_later(make_storage):
    """The note of a deleted backup is deleted later, and the latest backup stays."""
    storage = make_storage("s3")
    old = storage.cli.json("backup", "create")["name"]
    wait_until(lambda: time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()) > old, "the next backup gets another name")
    new = storage.cli.json("backup", "create")["name"]
    for name in (old, new):
        storage.cli("backup", "verify", name)
    storage.cli.variables["CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS"] = "1"
    storage.proxy.fault("slow", method="DELETE", path=".verified")
    process = storage.cli.start("backup", "prune", "--yes")
    assert storage.proxy.held.wait(60 * TIMEOUT_FACTOR)
    process.kill()
    process.communicate()
    storage.proxy.release.set()
    assert storage.names() == [f"{old}.ccbackup.verified", f"{new}.ccbackup", f"{new}.ccbackup.verified"]
    storage.cli("backup", "prune", "--yes")
    assert storage.names() == [f"{new}.ccbackup", f"{new}.ccbackup.verified"] and storage.list()[0]["verified"]
