"""Each restore begins a timeline, which clients notice, and by which backups are told apart."""

import contextlib
import json
import shutil

import pytest

from harness.agent import BackgroundCommand
from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import StartError, free_port, wait_until
from harness.shifted_clock import MINUTE, ShiftedClock

pytestmark = [pytest.mark.long, pytest.mark.ci]

ADDRESS, LOST = "dev/shop/default/a.properties", "dev/shop/default/lost.properties"
ENCRYPTION_KEY = "ab" * 32


@pytest.fixture
def cli(tmp_path):
    return Command(
        tmp_path / "operator",
        CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=ENCRYPTION_KEY,
        CONFIG_CENTER_BACKUP_STORAGE_PATH=str(tmp_path / "backups"),
        CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS="1",
    )


@pytest.fixture
def make(make_node, tmp_path):
    shared = {"security_encryption_key": ENCRYPTION_KEY, "backup_storage_path": tmp_path / "backups"}
    return lambda **kwargs: make_node(server_port=free_port(), security_anonymous_read="true", **shared, **kwargs)


def back_up(cli, node):
    created = cli.json("backup", "create", "--data-dir", node.data)
    cli("backup", "verify", created["file"], "--data-dir", node.data)
    return created


@pytest.mark.parametrize("mode", ["second restore", "new installation"])
def test_agent_and_watch_read_again_when_revisions_are_repeated(make, cli, tmp_path, mode):
    node = make()
    log_in(node).publish(ADDRESS, b"a=backup")
    backup = back_up(cli, node)["file"]

    def start_new_timeline():
        node.stop()
        shutil.rmtree(node.data)
        if mode == "second restore":
            cli("backup", "restore", backup, "--data-dir", node.data, "--yes")
        else:
            node.settings["backup_restore_from"] = "none"
        return log_in(node.start())

    admin = start_new_timeline()
    admin.publish(ADDRESS, b"a=first")
    admin.publish(LOST, b"lost=1")
    file = tmp_path / "merged.env"
    settings = tmp_path / "agent.json"
    settings.write_text(json.dumps({"files": [{"path": str(file), "configs": ["dev/shop/default/"], "format": "env"}]}))
    agent = BackgroundCommand(Command(tmp_path / "agent", node), "agent", "--config", settings)
    watch = BackgroundCommand(Command(tmp_path / "watch", node), "watch", "dev/shop", "--initial", "-o", "json")
    with contextlib.closing(agent), contextlib.closing(watch):
        agent.wait_for(lambda: file.exists() and "LOST" in file.read_text(), "the agent has started")
        watch.wait_for(lambda: LOST in watch.output(), "the watch has started")
        published = start_new_timeline().publish(ADDRESS, b"a=second")
        agent.wait_for(lambda: "second" in file.read_text() and "LOST" not in file.read_text(), "it has read again")
        agent.wait_for_log("the cluster was restored or replaced")

        def printed_checksums():
            lines = watch.output().split("\n")[:-1]
            return {item["address"]: None if item["deleted"] else item["md5"] for item in map(json.loads, lines)}

        watch.wait_for(
            lambda: printed_checksums() == {ADDRESS: published["md5"], LOST: None}, "it prints the differences"
        )


def test_copy_neither_outranks_its_original_nor_deletes_its_backups(make, cli):
    original = make()
    log_in(original).publish(ADDRESS, b"a=original")
    first = back_up(cli, original)
    copy = make(backup_restore_from="latest")
    log_in(copy).publish(ADDRESS, b"a=trial")
    trial = back_up(cli, copy)
    assert trial["timeline"] != first["timeline"] and trial["revision"] > first["revision"]
    assert cli.json("backup", "prune", "--data-dir", copy.data, "--yes")["removed"] == []

    original.restart()  # it lists the storage at its start, and then every 15 minutes
    wait_until(lambda: "created and verified a backup" in original.log(), "it shows that it still runs")
    assert "a copy of this cluster" in original.log()
    listed = cli.json("backup", "list", "--data-dir", original.data)
    assert listed[0]["timeline"] == first["timeline"] and listed[-1]["name"] == trial["name"]
    with pytest.raises(StartError) as failed:
        make(backup_restore_from="latest")
    assert has_reason(failed.value.output, "backups_of_several_clusters")
    assert log_in(make(backup_restore_from=listed[0]["name"])).read(ADDRESS).body == b"a=original"


def test_original_outlasts_a_copy_whose_clock_is_ahead(make, cli, clock, tmp_path):
    original = make(variables=clock.environment, backup_schedule_cron="0 0 29 2 *")
    back_up(cli, original)
    copy = make(variables=ShiftedClock(tmp_path / "ahead", 60 * MINUTE).environment, backup_restore_from="latest")
    log_in(copy).publish(ADDRESS, b"a=trial")
    back_up(cli, copy)

    original.restart()
    wait_until(lambda: "a copy of this cluster" in original.log(), "it has found the copy")
    clock.set(120 * MINUTE)
    wait_until(lambda: "created and verified a backup" in original.log(), "it shows that it still runs")
    with pytest.raises(StartError) as failed:
        make(backup_restore_from="latest")
    assert has_reason(failed.value.output, "backups_of_several_clusters")


def test_original_responds_to_a_copy_again_after_a_failed_backup(make, cli, clock, tmp_path):
    original = make(variables=clock.environment, backup_schedule_cron="0 0 29 2 *")
    back_up(cli, original)
    copy = make(variables=ShiftedClock(tmp_path / "ahead", 60 * MINUTE).environment, backup_restore_from="latest")
    back_up(cli, copy)
    copy.stop()
    original.restart()
    wait_until(lambda: "a copy of this cluster" in original.log(), "it has found the copy")

    storage = tmp_path / "backups"
    away = storage.rename(tmp_path / "away")
    storage.touch()  # no directory can be created in its place
    clock.set(120 * MINUTE)  # the answer is due, and no scheduled backup
    wait_until(lambda: "a backup failed and will be retried" in original.log(), "the answer fails")
    storage.unlink()
    away.rename(storage)
    wait_until(lambda: "created and verified a backup" in original.log(), "it answers, 30 s later", 120)
    with pytest.raises(StartError) as failed:
        make(backup_restore_from="latest")
    assert has_reason(failed.value.output, "backups_of_several_clusters")


def test_backup_list_asks_the_server_away_from_a_node(make, cli, tmp_path):
    node = make()
    laptop = Command(tmp_path / "laptop", node, CONFIG_CENTER_TOKEN=log_in(node).token)
    assert "has no backups in" in laptop("backup", "list").stdout
    back_up(cli, node)
    [existing], [local] = cli.json("backup", "list"), laptop.json("backup", "list")
    assert local["timeline"] and local == {name: existing[name] for name in local}
    assert has_reason(
        laptop("backup", "list", "--data-dir", tmp_path / "typo", expect=1).stderr, "data_directory_has_no_state"
    )
    settings = tmp_path / "config.yaml"
    settings.write_text(f"data_dir: {tmp_path / 'lost'}\n")
    assert has_reason(laptop("backup", "list", "--config", settings, expect=1).stderr, "data_directory_has_no_state")
    laptop.variables["DATA_DIR"] = str(tmp_path / "lost")
    assert has_reason(laptop("backup", "list", expect=1).stderr, "data_directory_has_no_state")
