"""Backups and the history in PostgreSQL: what they record about it, what they contain of it, and how it is restored."""

import gzip
import hashlib
import json
import os
import re
import subprocess

import pytest

from harness.archive import FORGETFUL, KEY, archived, publish, wait_until_forgotten
from harness.archive_rows import Rows
from harness.client import config, log_in, releases
from harness.command import Command
from harness.errors import has_reason, message_for
from harness.kept_backups import data, keep, stores
from harness.node import wait_until
from harness.postgres import DATABASE, PASSWORD, ROLE, Refused

__all__ = ["data", "keep", "stores"]  # fixtures: pytest finds them by their names


@pytest.fixture
def place(make_postgres, make_node):
    """place(**settings) → a database, a node that quickly deletes archived history, and its administrator."""

    def make(**settings):
        postgres = make_postgres()
        node = make_node(**{**postgres.settings(), **FORGETFUL, **settings})
        return postgres, node, log_in(node)

    return make


@pytest.fixture
def command_of(tmp_path):
    """command_of(node) → the command line with that node's settings, as its operator has it."""

    def make(node, **more):
        variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in {**node.settings, **more}.items()}
        return Command(tmp_path / "home", DATA_DIR=str(node.data), **variables)

    return make


def with_changed_dump(backup, change):
    """Rewrites an unsealed backup with change(lines of the dump), and with right checksums for that."""
    folder = backup.parent / "unpacked"
    folder.mkdir()
    subprocess.run(["tar", "--zstd", "-xf", backup, "-C", folder], check=True)
    old = (folder / "archive.dump").read_bytes()
    new = gzip.compress(b"".join(change(gzip.decompress(old).splitlines(keepends=True))))
    (folder / "archive.dump").write_bytes(new)
    manifest = (folder / "manifest.json").read_text().replace(sha256(old), sha256(new))
    manifest = re.sub(r'("dump_bytes": ?)\d+', rf"\g<1>{len(new)}", manifest)
    content, name, rest = manifest.partition(',"manifest_sha256":"')
    (folder / "manifest.json").write_text(content + name + sha256(content.encode()) + rest[64:])
    names = ("manifest.json", "state.db", "archive.dump")
    checksum_frame = backup.read_bytes()[-40:-32]
    packed = subprocess.check_output(["tar", "--zstd", "-c", "-C", folder, *names])
    backup.write_bytes(packed + checksum_frame + hashlib.sha256(packed).digest())


def sha256(data):
    return hashlib.sha256(data).hexdigest()


def publish_and_forget(admin):
    """Publishes seven versions, and waits until the node has deleted the first five."""
    publish(admin, *range(1, 8))
    archived(admin)
    wait_until_forgotten(admin, 5)
    archived(admin)


def lose(postgres):
    """Replaces the database with an empty one."""
    postgres.sql(f"DROP DATABASE {DATABASE} WITH (FORCE)", database="postgres")
    postgres.sql(f"CREATE DATABASE {DATABASE} OWNER {ROLE}", database="postgres")


def schemas(postgres):
    return sorted(
        name for (name,) in postgres.sql("SELECT nspname FROM pg_namespace WHERE nspname LIKE 'config\\_center%'")
    )


def versions(admin):
    return [item["release"] for item in admin.items(releases(KEY))]


def test_restores_a_lost_archive_while_the_node_runs(place, command_of, tmp_path):
    postgres, node, admin = place(backup_archive="included")
    cli = command_of(node)
    publish_and_forget(admin)
    then = Rows.of(postgres)
    told = cli("backup", "create", tmp_path / "today.ccbackup").stdout
    assert f"and the archive up to revision {then.position['revision']}," in told
    shown = cli.json("backup", "show", tmp_path / "today.ccbackup")
    assert shown["archive"]["dump_bytes"] > 0
    assert (shown["archive"]["last_release"], shown["archive"]["last_audit"]) == (
        then.position["release"],
        then.position["audit"],
    )
    assert "included" in cli("backup", "show", tmp_path / "today.ccbackup").stdout
    assert cli.json("backup", "verify", tmp_path / "today.ccbackup")["history_restored"]

    lose(postgres)
    wait_until(
        lambda: schemas(postgres) and postgres.sql("SELECT 1 FROM config_center.release"), "the node has begun anew"
    )
    archived(admin)
    assert 1 not in [int(id) for (id,) in postgres.sql("SELECT id FROM config_center.release")], (
        "the node has it no more"
    )
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--only-archive")
    assert has_reason(cli(*restore, "--yes", expect=1).stderr, "archive_exists")
    assert "would restore the history" in cli(*restore, "--replace", "--dry-run").stdout
    assert "--yes" in cli(*restore, "--replace", expect=2).stderr
    back = cli.json(*restore, "--replace", "--yes")["history"]
    assert back["revision"] == then.position["revision"] and schemas(postgres) == ["config_center", back["set_aside"]]
    assert postgres.sql(f"SELECT 1 FROM {back['set_aside']}.release")

    publish(admin, 8, 9)
    archived(admin)
    now = Rows.of(postgres)
    now.assert_whole()
    assert now.releases[: len(then.releases)] == then.releases and now.audit[: len(then.audit)] == then.audit
    wait_until(lambda: versions(admin) == list(range(9, 0, -1)), "it has reached the archive")
    assert admin.get(config(KEY), query={"release": 1}, expect=200).body == b"a: 1\n"
    assert "--replace" in cli(*restore, "--yes", expect=1).stderr


def test_restores_nodes_and_archive_on_another_machine(place, command_of, make_node, tmp_path):
    """Nodes and database have the old content, and the numbers continue from there."""
    postgres, node, admin = place(backup_archive="included")
    publish_and_forget(admin)
    command_of(node)("backup", "create", tmp_path / "today.ccbackup")
    then = Rows.of(postgres)
    node.stop()
    lose(postgres)
    there = make_node(
        start=False,
        name="there",
        **postgres.settings(),
        **FORGETFUL,
        security_encryption_key=(node.data / "secrets" / "encryption_key").read_text().strip(),
    )
    restored = command_of(there).json(
        "backup", "restore", tmp_path / "today.ccbackup", "--with-archive", "--nothing-newer", "--yes"
    )
    assert restored["history"] == {
        "location": f"{postgres.hosts}/{DATABASE}",
        "revision": then.position["revision"],
        "set_aside": "",
    }
    assert Rows.of(postgres) == then
    there.start()
    admin = log_in(there)
    wait_until(lambda: versions(admin) == list(range(7, 0, -1)), "it has reached the archive")
    publish(admin, 8)
    archived(admin)
    now = Rows.of(postgres)
    now.assert_whole()
    assert now.releases[:-1] == then.releases
    assert "the archive is older than before" not in there.log()


def test_rolls_back_the_nodes_together_with_the_archive(place, command_of, tmp_path):
    """Later records of the archive are set aside. No number is reused, and the archive continues."""
    postgres, node, admin = place(backup_archive="included")
    cli = command_of(node)
    publish_and_forget(admin)
    cli("backup", "create", tmp_path / "today.ccbackup")
    then = Rows.of(postgres)
    publish(admin, "wrong")
    archived(admin)
    node.stop()
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--with-archive", "--yes")
    refused = cli(*restore, expect=1).stderr
    assert has_reason(refused, "archive_exists")
    told = cli(*restore, "--replace").stdout
    assert "restored the history to the archive" in told and "DROP SCHEMA config_center_before_" in told
    node.start()
    admin = log_in(node)
    publish(admin, 8)
    archived(admin)
    rows = Rows.of(postgres)
    assert rows.releases[: len(then.releases)] == then.releases
    numbers = [release["id"] for release in rows.releases]
    assert numbers == sorted(set(numbers)) and len({(each["key"], each["version"]) for each in rows.releases}) == len(
        numbers
    )
    assert admin.read(KEY).body == b"a: 8\n"
    wait_until(lambda: versions(admin)[-7:] == list(range(7, 0, -1)), "it has reached the archive")
    assert b"wrong" not in b"".join(release["content"] for release in rows.releases)


def test_backup_and_restore_show_where_the_archive_is(place, command_of, make_node, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    publish(admin, 1, 2)
    archived(admin)
    made = cli.json("backup", "create", tmp_path / "today.ccbackup")
    assert "dump_bytes" not in made["archive"]
    assert (made["archive"]["hosts"], made["archive"]["database"]) == (postgres.hosts, DATABASE)
    assert made["archive"]["revision"] == made["revision"] and PASSWORD not in json.dumps(made)
    shown = cli("backup", "show", tmp_path / "today.ccbackup").stdout
    assert (
        f"{postgres.hosts} (port 5432), database {DATABASE}" in shown and f"up to revision {made['revision']}" in shown
    )
    assert "referenced" in shown
    refused = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes", expect=1).stderr
    assert has_reason(refused, "backup_without_history")
    node.stop()
    assert has_reason(
        cli("backup", "restore", tmp_path / "today.ccbackup", "--with-archive", "--replace", "--yes", expect=1).stderr,
        "backup_without_history",
    )
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--replace", "--yes")
    assert (
        f"the history is in the archive at {postgres.hosts}/{DATABASE}, up to revision {made['revision']}\n"
        in cli(*restore).stdout
    )
    postgres.sql("UPDATE config_center.position SET revision = 1")
    assert f"the archive ends at revision 1, and the backup at {made['revision']}" in cli(*restore).stdout
    lose(postgres)
    assert has_reason(cli.json(*restore)["history"]["note"], "backup_archive_not_created")
    postgres.primary.stop()
    assert "the archive cannot be used yet: PostgreSQL at" in cli(*restore).stdout
    without = command_of(node, database_host="")
    assert f"the history is in the archive at {postgres.hosts}" in without(*restore).stdout


def test_unavailable_archive_does_not_prevent_a_backup_that_refers_to_it(place, command_of, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    publish(admin, 1)
    postgres.primary.stop()
    told = cli("backup", "create", tmp_path / "today.ccbackup")
    assert "warning: cannot get the position of the archive: PostgreSQL at" in told.stderr
    assert has_reason(cli.json("backup", "show", tmp_path / "today.ccbackup")["archive"]["trouble"], "database_failed")
    assert "unknown: PostgreSQL at" in cli("backup", "show", tmp_path / "today.ccbackup").stdout
    included = ("backup", "create", tmp_path / "other.ccbackup", "--archive", "included")
    refused = cli(*included, expect=1).stderr
    assert has_reason(refused.partition(message_for("history_not_included") + ": ")[2], "database_failed")
    assert not (tmp_path / "other.ccbackup").exists()


def test_excludes_the_archive_of_another_cluster(place, command_of, make_node, tmp_path):
    postgres, node, admin = place()
    archived(admin)
    other = make_node(**postgres.settings())
    log_in(other)
    cli = command_of(other)
    assert has_reason(
        cli.json("backup", "create", tmp_path / "one.ccbackup")["archive"]["trouble"], "backup_archive_of_other_cluster"
    )
    assert has_reason(
        cli("backup", "create", tmp_path / "two.ccbackup", "--archive", "included", expect=1).stderr,
        "backup_archive_of_other_cluster",
    )
    cli = command_of(node)
    cli("backup", "create", tmp_path / "three.ccbackup", "--archive", "included")
    key = (node.data / "secrets" / "encryption_key").read_text().strip()
    cli = command_of(other, security_encryption_key=key)
    refused = cli(
        "backup", "restore", tmp_path / "three.ccbackup", "--only-archive", "--replace", "--yes", expect=1
    ).stderr
    assert has_reason(refused, "history_restore_of_other_cluster") and schemas(postgres) == ["config_center"]


def test_rejects_a_dump_of_a_newer_version_and_keeps_the_archive(place, command_of, tmp_path):
    postgres, node, admin = place()
    publish_and_forget(admin)
    cli = command_of(node)
    create = ("backup", "create", tmp_path / "newer.tar.zst", "--archive", "included", "--unencrypted")
    node.stop()
    postgres.sql("UPDATE config_center.migration SET version = version + 100")
    assert has_reason(cli(*create, expect=1).stderr, "archive_schema_newer")
    postgres.sql("UPDATE config_center.migration SET version = version - 100")
    cli(*create)
    with_changed_dump(tmp_path / "newer.tar.zst", lambda lines: [b"schema 101\n", *lines[1:]])
    before = Rows.of(postgres)
    refused = cli(
        "backup", "restore", tmp_path / "newer.tar.zst", "--only-archive", "--replace", "--yes", expect=1
    ).stderr
    assert has_reason(refused.partition(message_for("database_unchanged") + ": ")[2], "archive_schema_newer")
    assert has_reason(refused, "archive_schema_newer")
    assert schemas(postgres) == ["config_center"] and Rows.of(postgres) == before


def test_detects_a_changed_byte_in_the_dump(place, command_of, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    for number in range(6):
        admin.publish(f"dev/shop/default/{number}", os.urandom(200_000).hex(), format="text")
    archived(admin)
    made = cli.json("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    assert made["archive"]["dump_bytes"] > 1 << 20
    with open(made["file"], "r+b") as file:
        file.seek(made["bytes"] - 500_000)
        byte = file.read(1)[0]
        file.seek(-1, 1)
        file.write(bytes([byte ^ 1]))
    for level in ("checksums", "rows"):
        assert has_reason(cli("backup", "verify", made["file"], "--level", level, expect=1).stderr, "backup_damaged")
    before = Rows.of(postgres)
    assert has_reason(
        cli("backup", "restore", made["file"], "--only-archive", "--replace", "--yes", expect=1).stderr,
        "backup_damaged",
    )
    assert Rows.of(postgres) == before and schemas(postgres) == ["config_center"]


def test_backup_is_verified_only_if_its_history_was_restored(place, command_of):
    postgres, node, admin = place(backup_archive="included")
    cli = command_of(node)
    publish(admin, 1)
    archived(admin)
    node.stop()
    before = Rows.of(postgres)
    verify = ("backup", "verify", cli.json("backup", "create")["name"])

    postgres.sql(f"REVOKE TEMPORARY ON DATABASE {DATABASE} FROM PUBLIC, {ROLE}")
    assert has_reason(cli(*verify, expect=1).stderr, "database_temporary_denied")
    postgres.sql(f"GRANT TEMPORARY ON DATABASE {DATABASE} TO {ROLE}")
    for level in ("rows", "restored"):
        refused = command_of(node, database_host="127.0.0.1:1")(*verify, "--level", level, expect=1).stderr
        assert has_reason(refused, "backup_history_not_verified") and has_reason(refused, "database_failed")
    without = command_of(node, database_host="")
    assert "--without-archive" in without(*verify, expect=1).stderr
    assert "does not count as verified" in without(*verify, "--without-archive").stderr
    assert not cli.json("backup", "list")[0]["verified"]

    assert "the history was restored into temporary tables" in cli(*verify, "--level", "restored").stdout
    assert cli.json("backup", "list")[0]["verified"]
    assert Rows.of(postgres) == before and schemas(postgres) == ["config_center"]


def test_verification_finds_a_dump_that_cannot_be_restored(place, command_of, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    publish(admin, 1, 2)
    archived(admin)

    def is_release(line):
        return b'"content":' in line

    for says, change in {
        "the table release has 0 rows": lambda lines: [line for line in lines if not is_release(line)],
        "duplicate key": lambda lines: [line * (2 if is_release(line) else 1) for line in lines],
        message_for("dump_incomplete"): lambda lines: lines[:-1],
    }.items():
        backup = tmp_path / says / "today.tar.zst"
        backup.parent.mkdir()
        cli("backup", "create", backup, "--archive", "included", "--unencrypted")
        with_changed_dump(backup, change)
        assert "is good" in cli("backup", "verify", backup, "--level", "checksums").stdout
        assert says in cli("backup", "verify", backup, expect=1).stderr


def test_user_that_only_owns_a_prepared_schema_backs_up_and_restores(make_postgres, make_node, command_of, tmp_path):
    """Without any program of PostgreSQL."""
    postgres = make_postgres()
    postgres.prepare_schema()
    postgres.sql("CREATE TABLE config_center.theirs (a int)")
    node = make_node(**postgres.settings(), backup_archive="included")
    admin, cli = log_in(node), command_of(node)
    cli.variables["PATH"] = str(tmp_path / "nowhere")
    publish(admin, 'it\'s \\ "quoted"\n\t{} é 配置', key="dev/shop/default/odd name.txt")
    archived(admin)
    node.stop()
    then = Rows.of(postgres)
    cli("backup", "create", tmp_path / "today.ccbackup")
    cli("backup", "verify", tmp_path / "today.ccbackup")
    relations = "SELECT relname FROM pg_class WHERE relnamespace = 'config_center'::regnamespace ORDER BY 1"
    before = postgres.sql(relations)
    told = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--replace", "--yes").stdout
    assert Rows.of(postgres) == then
    prefix, drop = re.search(r"the previous data is in (\S+)\*; to delete it: (.*)", told).groups()
    assert postgres.sql(f"SELECT count(*) FROM {prefix}release") == [("1",)]
    postgres.sql(drop, as_client=True)
    assert postgres.sql(relations) == before


@pytest.mark.parametrize("empty", (True, False))
def test_failed_restore_changes_nothing(place, command_of, tmp_path, empty):
    # Versions that the node has deleted and the database has lost do not exist any more.
    postgres, node, admin = place(**{"history_releases": 100, "history_audit": "1d"} if empty else {})
    cli = command_of(node)
    for number in range(5):
        admin.publish(f"dev/shop/default/{number}", os.urandom(50_000).hex(), format="text")
    archived(admin)
    cli("backup", "create", tmp_path / "today.tar.zst", "--archive", "included", "--unencrypted")
    with_changed_dump(tmp_path / "today.tar.zst", lambda lines: lines[:-1])
    node.stop()
    if empty:
        lose(postgres)
    before = None if empty else Rows.of(postgres)
    arguments = ("backup", "restore", tmp_path / "today.tar.zst", "--replace", "--yes")
    for how in ("--only-archive", "--with-archive"):
        refused = cli(*arguments, how, expect=1).stderr
        assert has_reason(refused.partition(message_for("database_unchanged") + ": ")[2], "archive_dump_damaged")
        assert schemas(postgres) == ([] if empty else ["config_center"])
        assert empty or Rows.of(postgres) == before
        assert not (node.data / "restoring").exists() and not list(node.data.glob("before-restore-*"))
    node.start()
    admin = log_in(node)
    publish(admin, 8)
    archived(admin)
    Rows.of(postgres).assert_whole()


def test_keeps_a_foreign_table_with_the_name_of_an_own_one(place, command_of, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    archived(admin)
    cli("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    node.stop()
    lose(postgres)
    postgres.sql("CREATE SCHEMA config_center CREATE TABLE config (theirs int)")
    postgres.sql(f"ALTER SCHEMA config_center OWNER TO {ROLE}")
    refused = cli("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes", expect=1).stderr
    assert 'relation "config" already exists' in refused
    assert postgres.sql("SELECT count(theirs) FROM config_center.config") == [("0",)]
    with pytest.raises(Refused):
        postgres.sql("SELECT 1 FROM config_center.release")


def test_restores_from_an_object_store(place, command_of, keep, tmp_path):
    postgres, node, admin = place()
    publish_and_forget(admin)
    then = Rows.of(postgres)
    cli = command_of(node, **keep("s3").settings)
    made = cli.json("backup", "create", "--archive", "included")
    assert made["file"].startswith("s3://")
    cli("backup", "verify", made["name"])
    node.stop()
    lose(postgres)
    cli("backup", "restore", made["name"], "--only-archive", "--yes")
    assert Rows.of(postgres) == then


def test_scheduled_backup_is_retried_until_it_contains_the_archive(place, command_of, clock):
    postgres, node, admin = place(
        variables=clock.environment,
        backup_archive="included",
        backup_schedule_cron="* * * * *",
        backup_schedule_enabled="false",
    )
    publish(admin, 1)
    archived(admin)
    node.stop()
    postgres.primary.stop()
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    clock.pass_minutes_until(lambda: node.metrics()["config_center_backup_failures_total"] >= 1, "one has failed")
    failed = [record for record in node.records() if record["message"] == "a backup failed and will be retried"]
    assert has_reason(failed[0]["reason"], "history_not_included")
    assert node.metrics()["config_center_backup_success_total"] == 0
    postgres.primary.start()
    clock.pass_minutes_until(lambda: node.metrics()["config_center_backup_success_total"] >= 1, "one was made")
    first = command_of(node).json("backup", "list")[-1]  # the next minute may have begun another one
    assert first["verified"] and first["archive"]["dump_bytes"] > 0


def test_explains_invalid_arguments(place, command_of, tmp_path):
    postgres, node, admin = place()
    cli = command_of(node)
    archived(admin)
    cli("backup", "create", tmp_path / "today.ccbackup", "--archive", "included")
    restore = ("backup", "restore", tmp_path / "today.ccbackup", "--only-archive", "--yes")
    for more in ("--with-archive", "--nothing-newer"):
        assert "does not restore the state" in cli(*restore, more, expect=2).stderr
    without = command_of(node, database_host="")
    assert has_reason(without(*restore, expect=1).stderr, "history_restore_needs_database")
    assert "referenced, included" in cli("backup", "create", tmp_path / "x", "--archive", "both", expect=2).stderr
    told = cli("backup", "restore", "--help").stdout
    assert "--with-archive" in told.split("Examples")[-1] and "--only-archive" in told.split("Examples")[-1]
    assert "--archive included" in cli("backup", "create", "--help").stdout
