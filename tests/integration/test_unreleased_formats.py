"""Data from before the first release (0.1 and 0.2) is refused and not changed. The message names the way out."""

import contextlib
import hashlib
import io
import sqlite3
import subprocess
import tarfile

import pytest

from client import log_in
from command import Command
from node import wait_until


@pytest.fixture
def cli(tmp_path):
    return Command(tmp_path / "home")


def names_the_way_out(text):
    return "config-center export" in text and "config-center apply" in text


def snapshot(folder):
    return {path: path.is_file() and path.read_bytes() for path in folder.rglob("*")}


def write_old_state(folder, schema):
    with contextlib.closing(sqlite3.connect(folder / "state.db")) as state:
        state.executescript(
            "PRAGMA journal_mode = WAL; CREATE TABLE position (one INTEGER);"
            f"PRAGMA application_id = 0x43437374; PRAGMA user_version = {schema}"
        )


def write_old_log(folder):
    (folder / "raft").mkdir(parents=True)
    (folder / "raft/metadata1").write_bytes(bytes(32))


def write_old_backup(file):
    """An unencrypted backup, up to the members of its manifest that identify the format."""
    manifest = '{"format":1,"product":"0.2.0","schema":26'
    manifest = f'{manifest},"manifest_sha256":"{hashlib.sha256(manifest.encode()).hexdigest()}"}}\n'.encode()
    packed = io.BytesIO()
    with tarfile.open(fileobj=packed, mode="w") as tar:
        entry = tarfile.TarInfo("manifest.json")
        entry.size = len(manifest)
        tar.addfile(entry, io.BytesIO(manifest))
    content = subprocess.run(["zstd"], input=packed.getvalue(), capture_output=True, check=True).stdout
    file.parent.mkdir(exist_ok=True)
    file.write_bytes(content + b"\x5c\x2a\x4d\x18\x20\0\0\0" + hashlib.sha256(content).digest())
    return file


OLD_FOLDERS = {
    "schema 1": lambda folder: (write_old_state(folder, 1), write_old_log(folder)),
    "only the state": lambda folder: write_old_state(folder, 26),
    "only the log": write_old_log,
    "interrupted restore": lambda folder: write_old_log(folder / "restoring"),
}


@pytest.mark.parametrize("kind", OLD_FOLDERS)
def test_node_does_not_start_with_an_old_folder(make_node, kind):
    node = make_node(start=False)
    node.data.mkdir(parents=True)
    OLD_FOLDERS[kind](node.data)
    before = snapshot(node.data)
    assert node.start(wait=False).wait_end() == 1
    assert names_the_way_out(node.log())
    assert snapshot(node.data) == before


def test_commands_refuse_an_old_folder(cli, make_node, tmp_path):
    new = tmp_path / "new.ccbackup"
    cli("backup", "create", new, "--data-dir", make_node().data, "--unsealed")
    folder = tmp_path / "old"
    write_old_log(folder)
    write_old_state(folder, 26)
    before = snapshot(folder)
    for command in (
        ["cluster", "recover", "--yes"],
        ["backup", "create", tmp_path / "copy.ccbackup", "--unsealed"],
        ["backup", "compare", new],
        ["backup", "restore", new, "--replace", "--yes"],
        ["node", "maintenance"],
    ):
        assert names_the_way_out(cli(*command, "--data-dir", folder, expect=1).stderr), command
        assert snapshot(folder) == before, command


def test_commands_refuse_an_old_backup(cli, make_node, tmp_path):
    old = write_old_backup(tmp_path / "old.ccbackup")
    node = make_node()
    node.stop()
    before = snapshot(node.data)
    for command in (
        ["backup", "show", old],
        ["backup", "verify", old],
        ["backup", "restore", old, "--replace", "--yes"],
    ):
        assert names_the_way_out(cli(*command, "--data-dir", node.data, expect=1).stderr), command
    assert snapshot(node.data) == before


def test_old_backups_are_listed_and_never_deleted(make_node, tmp_path):
    old = write_old_backup(tmp_path / "backups/20200101T000000Z-r5.ccbackup")
    node = make_node()
    admin = log_in(node)
    cli = Command(
        tmp_path / "home",
        DATA_DIR=str(node.data),
        CONFIG_CENTER_BACKUP_STORAGE_PATH=str(old.parent),
        CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS="1",
    )
    for content in (b"1", b"2"):
        admin.publish("dev/shop/default/a", content)
        cli("backup", "verify", cli.json("backup", "create")["file"])
    assert names_the_way_out(cli("backup", "list", "-o", "json").stdout)
    cli("backup", "prune", "--yes")
    left = list(old.parent.glob("*.ccbackup"))
    assert old in left and len(left) == 2


def test_old_archive_is_not_written(make_postgres, make_node):
    postgres = make_postgres()
    postgres.sql("CREATE SCHEMA config_center", as_client=True)
    postgres.sql("CREATE TABLE config_center.schema_version AS SELECT 1 AS version", as_client=True)
    admin = log_in(make_node(**postgres.settings()))
    wait_until(lambda: names_the_way_out(admin.get("/v1/archive").json().get("trouble", "")), "it reports the reason")
    assert names_the_way_out(admin.post("/v1/archive/rebuild", expect=503).text)
    assert postgres.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'config_center'") == [("schema_version",)]
