"""Backups in rclone's S3 server and in SeaweedFS."""

import datetime

import pytest

from harness.backends import Rclone, SeaweedFS
from harness.command import Command
from harness.object_stores import BUCKET


@pytest.mark.parametrize("kind", [Rclone, SeaweedFS])
def test_stores_verifies_and_restores_a_backup_in_several_parts(closing, data, tmp_path, kind):
    store = closing(kind()).start()
    cli = Command(tmp_path / "home", DATA_DIR=str(data), **store.variables())
    cli("backup", "prune", "--yes")  # before the first upload
    created = cli.json("backup", "create")
    assert created["bytes"] > 8 << 20
    cli("backup", "verify", created["name"], "--level", "restored")
    [listed] = cli.json("backup", "list")
    assert listed["size"] == created["bytes"] and listed["verified"] and listed["restored"]
    cli("backup", "download", created["name"], tmp_path / "here.ccbackup")
    existing = store.client.get_object(Bucket=BUCKET, Key=f"shop/{created['name']}.ccbackup")["Body"].read()
    assert (tmp_path / "here.ccbackup").read_bytes() == existing


def test_deletes_old_uploads_that_seaweedfs_lists_without_a_time(closing, data, tmp_path):
    store = closing(SeaweedFS()).start()
    now = datetime.datetime.now(datetime.UTC)
    old, new = (f"shop/{now - datetime.timedelta(hours=age):%Y%m%dT%H%M%SZ}-r7.ccbackup" for age in (25, 23))
    for key in (old, new, "shop/of-another-program"):
        store.client.create_multipart_upload(Bucket=BUCKET, Key=key)
    Command(tmp_path / "home", DATA_DIR=str(data), **store.variables())("backup", "prune", "--yes")
    left = store.client.list_multipart_uploads(Bucket=BUCKET)["Uploads"]
    assert sorted(upload["Key"] for upload in left) == [new, "shop/of-another-program"]
