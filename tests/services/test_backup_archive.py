"""Backups and the history in PostgreSQL: what they record about it, what they contain of it, and how it is restored."""

import gzip
import hashlib
import json
import os
import re
import shutil
import subprocess

import pytest

from harness.archive import ADDRESS, SHORT_RETENTION, publish, wait_until_archived, wait_until_purged
from harness.archive_rows import ArchiveRows
from harness.backup_storage import data, make_storage, stores
from harness.client import config_path, log_in, releases_path
from harness.command import Command
from harness.errors import format_message, has_reason
from harness.node import wait_until
from harness.postgres import DATABASE, PASSWORD, ROLE, SqlError

__all__ = ["data", "make_storage", "stores"]  # fixtures: pytest finds them by their names


@pytest.fixture
def make_archiving_node(make_postgres, make_node):
    """make_archiving_node(**settings) → a database, a node that quickly deletes archived history, and its administrator."""

    def make(**settings):
        postgres = make_postgres()
        node = make_node(**{**postgres.settings(), **SHORT_RETENTION, **settings})
        return postgres, node, log_in(node)

    return make


@pytest.fixture
def make_command(tmp_path):
    """make_command(node) → the command line with that node's settings, as its operator has it."""

    def make(node, **kwargs):
        variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in {**node.settings, **kwargs}.items()}
        return Command(tmp_path / "home", DATA_DIR=str(node.data), **variables)

    return make


def rewrite_dump(backup, change):
    """Rewrites an unsealed backup with change(lines of the dump), and with right checksums for that."""
    directory = backup.parent / "unpacked"
    directory.mkdir()
    subprocess.run(["tar", "--zstd", "-xf", backup, "-C", directory], check=True)
    old = (directory / "archive.dump").read_bytes()
    new = gzip.compress(b"".join(change(gzip.decompress(old).splitlines(keepends=True))))
    (directory / "archive.dump").write_bytes(new)
    manifest = (directory / "manifest.json").read_text().replace(sha256(old), sha256(new))
    manifest = re.sub(r'("dump_bytes": ?)\d+', rf"\g<1>{len(new)}", manifest)
    content, name, rest = manifest.partition(',"manifest_sha256":"')
    (directory / "manifest.json").write_text(content + name + sha256(content.encode()) + rest[64:])
    names = ("manifest.json", "state.db", "archive.dump")
    checksum_frame = backup.read_bytes()[-40:-32]
    packed = subprocess.check_output(["tar", "--zstd", "-c", "-C", directory, *names])
    backup.write_bytes(packed + checksum_frame + hashlib.sha256(packed).digest())


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def publish_and_purge(admin):
    """Publishes seven versions, and waits until the node has deleted the first five."""
    publish(admin, *range(1, 8))
    wait_until_archived(admin)
    wait_until_purged(admin, 5)
    wait_until_archived(admin)


def lose(postgres):
    """Replaces the database with an empty one."""
    postgres.sql(f"DROP DATABASE {DATABASE} WITH (FORCE)", database="postgres")
    postgres.sql(f"CREATE DATABASE {DATABASE} OWNER {ROLE}", database="postgres")


def schemas(postgres):
    return sorted(
        name for (name,) in postgres.sql("SELECT nspname FROM pg_namespace WHERE nspname LIKE 'config\\_center%'")
    )


def versions(admin):
    return [item["release"] for item in admin.items(releases_path(ADDRESS))]


def test_restores_a_lost_archive_while_the_node_runs(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node(backup_archive="included")
    cli = make_command(node)
    publish_and_purge(admin)
    earlier = ArchiveRows.load(postgres)
    output = cli("backup", "create", tmp_path / "today.ccbackup").stdout
    assert f"and the archive up to revision {earlier.position['revision']}," in output
    body = cli.json("backup", "show", tmp_path / "today.ccbackup")
    assert body["archive"]["dump_bytes"] > 0
    assert (body["archive"]["last_release"], body["archive"]["last_audit"]) == (
        earlier.position["release"],
        earlier.position["audit"],
    )
    assert "included" in cli("backup", "show", tmp_path / "today.ccbackup").stdout
    assert cli.json("backup", "verify", tmp_path / "today.ccbackup")["history_restored"]

    lose(postgres)
    wait_until(
        lambda: schemas(postgres) and postgres.sql("SELECT 1 FROM config_center.release"), "the node has begun anew"
    )
    wait_until_archived(admin)
    assert 1 not in [int(id) for (id,) in postgres.sql("SELECT id FROM config_center.release")], (
        "the node has it no more"
    )
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--only-archive")
    assert has_reason(cli(*restore, "--yes", expect=1).stderr, "archive_exists")
    assert "would restore the history" in cli(*restore, "--replace", "--dry-run").stdout
    assert "--yes" in cli(*restore, "--replace", expect=2).stderr
    back = cli.json(*restore, "--replace", "--yes")["history"]
    assert back["revision"] == earlier.position["revision"] and schemas(postgres) == [
        "config_center",
        back["set_aside"],
    ]
    assert postgres.sql(f"SELECT 1 FROM {back['set_aside']}.release")

    publish(admin, 8, 9)
    wait_until_archived(admin)
    now = ArchiveRows.load(postgres)
    now.assert_complete()
    assert (
        now.releases[: len(earlier.releases)] == earlier.releases and now.audit[: len(earlier.audit)] == earlier.audit
    )
    wait_until(lambda: versions(admin) == list(range(9, 0, -1)), "it has reached the archive")
    assert admin.get(config_path(ADDRESS), query={"release": 1}, expect=200).body == b"a: 1\n"
    assert "--replace" in cli(*restore, "--yes", expect=1).stderr


@pytest.mark.parametrize("options", [["--with-archive"], []], ids=["asked", "by default"])
def test_restores_nodes_and_archive_on_another_machine(make_archiving_node, make_command, make_node, tmp_path, options):
    """Nodes and database have the old content, and the numbers continue from there."""
    postgres, node, admin = make_archiving_node(backup_archive="included")
    publish_and_purge(admin)
    make_command(node)("backup", "create", tmp_path / "today.ccbackup")
    earlier = ArchiveRows.load(postgres)
    node.stop()
    lose(postgres)
    target = make_node(
        start=False,
        name="there",
        **postgres.settings(),
        **SHORT_RETENTION,
        security_encryption_key=(node.data / "secrets" / "encryption_key").read_text().strip(),
    )
    restored = make_command(target).json(
        "backup", "restore", tmp_path / "today.ccbackup", *options, "--nothing-newer", "--yes"
    )
    assert restored["history"] == {
        "location": f"{postgres.hosts}/{DATABASE}",
        "revision": earlier.position["revision"],
        "set_aside": "",
    }
    assert ArchiveRows.load(postgres) == earlier
    target.start()
    admin = log_in(target)
    wait_until(lambda: versions(admin) == list(range(7, 0, -1)), "it has reached the archive")
    publish(admin, 8)
    wait_until_archived(admin)
    now = ArchiveRows.load(postgres)
    now.assert_complete()
    assert now.releases[:-1] == earlier.releases
    assert "the archive is older than before" not in target.log()


def test_restore_at_startup_fills_an_empty_database(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    publish_and_purge(admin)
    make_command(node)("backup", "create", file := tmp_path / "today.ccbackup")
    node.stop()
    lose(postgres)
    shutil.rmtree(node.data)
    node.settings["backup_restore_from"] = file
    admin = log_in(node.start())
    wait_until(lambda: versions(admin)[-7:] == list(range(7, 0, -1)), "it has the purged releases")


def test_rolls_back_the_nodes_together_with_the_archive(make_archiving_node, make_command, tmp_path):
    """Later records of the archive are set aside. No number is reused, and the archive continues."""
    postgres, node, admin = make_archiving_node(backup_archive="included")
    cli = make_command(node)
    publish_and_purge(admin)
    cli("backup", "create", tmp_path / "today.ccbackup")
    earlier = ArchiveRows.load(postgres)
    publish(admin, "wrong")
    wait_until_archived(admin)
    node.stop()
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--with-archive", "--yes")
    rejected = cli(*restore, expect=1).stderr
    assert has_reason(rejected, "archive_exists")
    output = cli(*restore, "--replace").stdout
    assert "restored the history to the archive" in output and "DROP SCHEMA config_center_before_" in output
    node.start()
    admin = log_in(node)
    publish(admin, 8)
    wait_until_archived(admin)
    rows = ArchiveRows.load(postgres)
    assert rows.releases[: len(earlier.releases)] == earlier.releases
    numbers = [release["id"] for release in rows.releases]
    assert numbers == sorted(set(numbers)) and len(
        {(release["key"], release["version"]) for release in rows.releases}
    ) == len(numbers)
    assert admin.read(ADDRESS).body == b"a: 8\n"
    wait_until(lambda: versions(admin)[-7:] == list(range(7, 0, -1)), "it has reached the archive")
    assert b"wrong" not in b"".join(release["content"] for release in rows.releases)


def test_backup_and_restore_show_where_the_archive_is(make_archiving_node, make_command, make_node, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    publish(admin, 1, 2)
    wait_until_archived(admin)
    assert cli.json("backup", "create", tmp_path / "default.ccbackup")["archive"]["dump_bytes"] > 0
    created = cli.json("backup", "create", tmp_path / "today.ccbackup", "--archive", "referenced")
    assert "dump_bytes" not in created["archive"]
    assert (created["archive"]["hosts"], created["archive"]["database"]) == (postgres.hosts, DATABASE)
    assert created["archive"]["revision"] == created["revision"] and PASSWORD not in json.dumps(created)
    output = cli("backup", "show", tmp_path / "today.ccbackup").stdout
    assert (
        f"{postgres.hosts} (port 5432), database {DATABASE}" in output
        and f"up to revision {created['revision']}" in output
    )
    assert "referenced" in output
    rejected = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes", expect=1).stderr
    assert has_reason(rejected, "backup_without_history")
    node.stop()
    assert has_reason(
        cli("backup", "restore", tmp_path / "today.ccbackup", "--with-archive", "--replace", "--yes", expect=1).stderr,
        "backup_without_history",
    )
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--replace", "--yes")
    assert (
        f"the history is in the archive at {postgres.hosts}/{DATABASE}, up to revision {created['revision']}\n"
        in cli(*restore).stdout
    )
    postgres.sql("UPDATE config_center.position SET revision = 1")
    assert f"the archive ends at revision 1, and the backup at {created['revision']}" in cli(*restore).stdout
    lose(postgres)
    assert has_reason(cli.json(*restore)["history"]["note"], "backup_archive_not_created")
    postgres.primary.stop()
    assert "the archive cannot be used yet: PostgreSQL at" in cli(*restore).stdout
    without = make_command(node, database_host="")
    assert f"the history is in the archive at {postgres.hosts}" in without(*restore).stdout


def test_unavailable_archive_prevents_only_a_backup_that_asks_for_it(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    publish(admin, 1)
    postgres.primary.stop()
    result = cli("backup", "create", tmp_path / "today.ccbackup")
    assert "warning: the backup has nothing of the archive: " in result.stderr
    assert has_reason(cli.json("backup", "show", tmp_path / "today.ccbackup")["archive"]["trouble"], "database_failed")
    shown = cli("backup", "show", tmp_path / "today.ccbackup").stdout
    assert f"unknown: {format_message('history_not_included')}: PostgreSQL at" in shown
    included = ("backup", "create", tmp_path / "other.ccbackup", "--archive", "included")
    rejected = cli(*included, expect=1).stderr
    assert has_reason(rejected.partition(format_message("history_not_included") + ": ")[2], "database_failed")
    assert not (tmp_path / "other.ccbackup").exists()


def test_excludes_the_archive_of_another_cluster(make_archiving_node, make_command, make_node, tmp_path):
    postgres, node, admin = make_archiving_node()
    wait_until_archived(admin)
    other = make_node(**postgres.settings())
    log_in(other)
    cli = make_command(other)
    assert has_reason(
        cli.json("backup", "create", tmp_path / "one.ccbackup")["archive"]["trouble"], "backup_archive_of_other_cluster"
    )
    assert has_reason(
        cli("backup", "create", tmp_path / "two.ccbackup", "--archive", "included", expect=1).stderr,
        "backup_archive_of_other_cluster",
    )
    cli = make_command(node)
    cli("backup", "create", tmp_path / "three.ccbackup", "--archive", "included")
    key = (node.data / "secrets" / "encryption_key").read_text().strip()
    cli = make_command(other, security_encryption_key=key)
    rejected = cli(
        "backup", "restore", tmp_path / "three.ccbackup", "--only-archive", "--replace", "--yes", expect=1
    ).stderr
    assert has_reason(rejected, "history_restore_of_other_cluster") and schemas(postgres) == ["config_center"]


def test_rejects_a_dump_of_a_newer_version_and_keeps_the_archive(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    publish_and_purge(admin)
    cli = make_command(node)
    create = ("backup", "create", tmp_path / "newer.tar.zst", "--archive", "included", "--unencrypted")
    node.stop()
    postgres.sql("UPDATE config_center.migration SET version = version + 100")
    assert has_reason(cli(*create, expect=1).stderr, "archive_schema_newer")
    postgres.sql("UPDATE config_center.migration SET version = version - 100")
    cli(*create)
    rewrite_dump(tmp_path / "newer.tar.zst", lambda lines: [b"schema 101\n", *lines[1:]])
    before = ArchiveRows.load(postgres)
    rejected = cli(
        "backup", "restore", tmp_path / "newer.tar.zst", "--only-archive", "--replace", "--yes", expect=1
    ).stderr
    assert has_reason(rejected.partition(format_message("database_unchanged") + ": ")[2], "archive_schema_newer")
    assert has_reason(rejected, "archive_schema_newer")
    assert schemas(postgres) == ["config_center"] and ArchiveRows.load(postgres) == before


def test_detects_a_changed_byte_in_the_dump(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    for number in range(6):
        admin.publish(f"dev/shop/default/{number}", os.urandom(200_000).hex(), format="text")
    wait_until_archived(admin)
    created = cli.json("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    assert created["archive"]["dump_bytes"] > 1 << 20
    with open(created["file"], "r+b") as file:
        file.seek(created["bytes"] - 500_000)
        byte = file.read(1)[0]
        file.seek(-1, 1)
        file.write(bytes([byte ^ 1]))
    for level in ("checksums", "rows"):
        assert has_reason(cli("backup", "verify", created["file"], "--level", level, expect=1).stderr, "backup_corrupt")
    before = ArchiveRows.load(postgres)
    assert has_reason(
        cli("backup", "restore", created["file"], "--only-archive", "--replace", "--yes", expect=1).stderr,
        "backup_corrupt",
    )
    assert ArchiveRows.load(postgres) == before and schemas(postgres) == ["config_center"]


def test_backup_is_verified_only_if_its_history_was_restored(make_archiving_node, make_command):
    postgres, node, admin = make_archiving_node(backup_archive="included")
    cli = make_command(node)
    publish(admin, 1)
    wait_until_archived(admin)
    node.stop()
    before = ArchiveRows.load(postgres)
    verify = ("backup", "verify", cli.json("backup", "create")["name"])

    postgres.sql(f"REVOKE TEMPORARY ON DATABASE {DATABASE} FROM PUBLIC, {ROLE}")
    assert has_reason(cli(*verify, expect=1).stderr, "database_temporary_denied")
    postgres.sql(f"GRANT TEMPORARY ON DATABASE {DATABASE} TO {ROLE}")
    for level in ("rows", "restored"):
        rejected = make_command(node, database_host="127.0.0.1:1")(*verify, "--level", level, expect=1).stderr
        assert has_reason(rejected, "backup_history_not_verified") and has_reason(rejected, "database_failed")
    without = make_command(node, database_host="")
    assert "--without-archive" in without(*verify, expect=1).stderr
    assert "does not count as verified" in without(*verify, "--without-archive").stderr
    assert not cli.json("backup", "list")[0]["verified"]

    assert "the history was restored into temporary tables" in cli(*verify, "--level", "restored").stdout
    assert cli.json("backup", "list")[0]["verified"]
    assert ArchiveRows.load(postgres) == before and schemas(postgres) == ["config_center"]


def test_verification_finds_a_dump_that_cannot_be_restored(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    publish(admin, 1, 2)
    wait_until_archived(admin)

    def is_release(line):
        return b'"content":' in line

    for message, change in {
        "the table release has 0 rows": lambda lines: [line for line in lines if not is_release(line)],
        "duplicate key": lambda lines: [line * (2 if is_release(line) else 1) for line in lines],
        format_message("dump_incomplete"): lambda lines: lines[:-1],
    }.items():
        backup = tmp_path / message / "today.tar.zst"
        backup.parent.mkdir()
        cli("backup", "create", backup, "--archive", "included", "--unencrypted")
        rewrite_dump(backup, change)
        assert "is good" in cli("backup", "verify", backup, "--level", "checksums").stdout
        assert message in cli("backup", "verify", backup, expect=1).stderr


def test_user_that_only_owns_a_prepared_schema_backs_up_and_restores(make_postgres, make_node, make_command, tmp_path):
    """Without any program of PostgreSQL."""
    postgres = make_postgres()
    postgres.prepare_schema()
    postgres.sql("CREATE TABLE config_center.theirs (a int)")
    node = make_node(**postgres.settings(), backup_archive="included")
    admin, cli = log_in(node), make_command(node)
    cli.variables["PATH"] = str(tmp_path / "nowhere")
    publish(admin, 'it\'s \\ "quoted"\n\t{} é 配置', key="dev/shop/default/odd name.txt")
    wait_until_archived(admin)
    node.stop()
    earlier = ArchiveRows.load(postgres)
    cli("backup", "create", tmp_path / "today.ccbackup")
    cli("backup", "verify", tmp_path / "today.ccbackup")
    relations = "SELECT relname FROM pg_class WHERE relnamespace = 'config_center'::regnamespace ORDER BY 1"
    before = postgres.sql(relations)
    output = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--replace", "--yes").stdout
    assert ArchiveRows.load(postgres) == earlier
    prefix, drop = re.search(r"the previous data is in (\S+)\*; to delete it: (.*)", output).groups()
    assert postgres.sql(f"SELECT count(*) FROM {prefix}release") == [("1",)]
    postgres.sql(drop, as_client=True)
    assert postgres.sql(relations) == before


@pytest.mark.parametrize("empty", (True, False))
def test_failed_restore_changes_nothing(make_archiving_node, make_command, tmp_path, empty):
    # Versions that the node has deleted and the database has lost do not exist any more.
    postgres, node, admin = make_archiving_node(**{"history_releases": 100, "history_audit": "1d"} if empty else {})
    cli = make_command(node)
    for number in range(5):
        admin.publish(f"dev/shop/default/{number}", os.urandom(50_000).hex(), format="text")
    wait_until_archived(admin)
    cli("backup", "create", tmp_path / "today.tar.zst", "--archive", "included", "--unencrypted")
    rewrite_dump(tmp_path / "today.tar.zst", lambda lines: lines[:-1])
    node.stop()
    if empty:
        lose(postgres)
    before = None if empty else ArchiveRows.load(postgres)
    arguments = ("backup", "restore", tmp_path / "today.tar.zst", "--replace", "--yes")
    for mode in ("--only-archive", "--with-archive"):
        rejected = cli(*arguments, mode, expect=1).stderr
        assert has_reason(rejected.partition(format_message("database_unchanged") + ": ")[2], "archive_dump_corrupt")
        assert schemas(postgres) == ([] if empty else ["config_center"])
        assert empty or ArchiveRows.load(postgres) == before
        assert not (node.data / "restoring").exists() and not list(node.data.glob("before-restore-*"))
    node.start()
    admin = log_in(node)
    publish(admin, 8)
    wait_until_archived(admin)
    ArchiveRows.load(postgres).assert_complete()


def test_keeps_a_foreign_table_with_the_name_of_an_own_one(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    wait_until_archived(admin)
    cli("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    node.stop()
    lose(postgres)
    postgres.sql("CREATE SCHEMA config_center CREATE TABLE config (theirs int)")
    postgres.sql(f"ALTER SCHEMA config_center OWNER TO {ROLE}")
    rejected = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes", expect=1).stderr
    assert 'relation "config" already exists' in rejected
    assert postgres.sql("SELECT count(theirs) FROM config_center.config") == [("0",)]
    with pytest.raises(SqlError):
        postgres.sql("SELECT 1 FROM config_center.release")


def test_restores_from_an_object_store(make_archiving_node, make_command, make_storage, tmp_path):
    postgres, node, admin = make_archiving_node()
    publish_and_purge(admin)
    earlier = ArchiveRows.load(postgres)
    cli = make_command(node, **make_storage("s3").settings)
    created = cli.json("backup", "create", "--archive", "included")
    assert created["file"].startswith("s3://")
    cli("backup", "verify", created["name"])
    node.stop()
    lose(postgres)
    cli("backup", "restore", created["name"], "--only-archive", "--yes")
    assert ArchiveRows.load(postgres) == earlier


def test_scheduled_backup_is_retried_until_it_contains_the_archive(make_archiving_node, make_command, clock):
    postgres, node, admin = make_archiving_node(
        variables=clock.environment,
        backup_archive="included",
        backup_schedule_cron="* * * * *",
        backup_schedule_enabled="false",
    )
    publish(admin, 1)
    wait_until_archived(admin)
    node.stop()
    postgres.primary.stop()
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    clock.advance_until(lambda: node.metrics()["config_center_backup_failures_total"] >= 1, "one has failed")
    failed = [record for record in node.records() if record["message"] == "a backup failed and will be retried"]
    assert has_reason(failed[0]["reason"], "history_not_included")
    assert node.metrics()["config_center_backup_success_total"] == 0
    postgres.primary.start()
    clock.advance_until(lambda: node.metrics()["config_center_backup_success_total"] >= 1, "one was made")
    first = make_command(node).json("backup", "list")[-1]  # the next minute may have begun another one
    assert first["verified"] and first["archive"]["dump_bytes"] > 0


def test_explains_invalid_arguments(make_archiving_node, make_command, tmp_path):
    postgres, node, admin = make_archiving_node()
    cli = make_command(node)
    wait_until_archived(admin)
    cli("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes")
    for extra in ("--with-archive", "--nothing-newer"):
        assert "does not restore the state" in cli(*restore, extra, expect=2).stderr
    without = make_command(node, database_host="")
    assert has_reason(without(*restore, expect=1).stderr, "history_restore_needs_database")
    assert "referenced, included" in cli("backup", "create", tmp_path / "x", "--archive", "both", expect=2).stderr
    output = cli("backup", "restore", "--help").stdout
    assert "--with-archive" in output.split("Examples")[-1] and "--only-archive" in output.split("Examples")[-1]
    assert "--archive referenced" in cli("backup", "create", "--help").stdout
