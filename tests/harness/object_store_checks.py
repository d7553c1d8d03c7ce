"""What backups must do in any object store. Each check takes an empty BackupStorage."""

import pathlib

from harness.backup_storage import content
from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until
from harness.shifted_clock import DAY, ShiftedClock


def check_commands(storage, make_node, tmp_path):
    """Creates a backup in several parts, and lists, verifies, downloads, restores and prunes it."""
    assert "no backups" in storage.cli("backup", "list").stdout
    created = storage.cli.json("backup", "create")
    file, backup = created["file"], created["name"]
    assert file.endswith(f"/{storage.prefix}/{backup}.ccbackup") and created["bytes"] > 8 << 20, "it is put in parts"
    assert storage.names() == [f"{backup}.ccbackup"]
    assert storage.cli.json("backup", "show", backup)["revision"] == created["revision"]
    assert not storage.list()[0]["verified"]
    assert storage.cli.json("backup", "verify", backup)["verified"] == "rows"
    listed = storage.list()
    assert (
        [item["file"] for item in listed] == [file] and listed[0]["verified"] and listed[0]["size"] == created["bytes"]
    )
    local = tmp_path / "here.ccbackup"
    storage.cli("backup", "download", file, local)
    assert local.stat().st_size == created["bytes"]
    storage.cli("backup", "verify", local, "--level", "checksums")
    storage.cli("backup", "export", file, "dev/shop/default/3", tmp_path / "3")
    assert (tmp_path / "3").read_bytes() == content(3)
    assert "no changes since" in storage.cli("backup", "compare", backup).stdout

    target = make_node(start=False, name="there")
    key = (storage.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "restoring", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key, **storage.variables)
    restoring("backup", "restore", backup, "--data-dir", target.data, "--nothing-newer", "--yes")
    target.start()
    assert log_in(target).read("dev/shop/default/7").body == content(7)

    newer = storage.cli.json("backup", "create")["name"]
    storage.cli("backup", "verify", newer)
    storage.cli.variables["CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS"] = "1"
    assert storage.cli.json("backup", "prune", "--yes")["removed"] == [file]
    assert sorted(storage.names()) == [f"{newer}.ccbackup", f"{newer}.ccbackup.verified"]


def check_scheduled_backups(storage, make_node, tmp_path):
    """One backup is also restored into a temporary node, which is recorded before the old backup is deleted."""
    node = make_node(
        backup_schedule_enabled="false",
        backup_retention_max_backups=1,
        backup_verify_restored_every="7d",
        **storage.settings,
    )
    admin = log_in(node)
    admin.publish("dev/shop/default/a", b"a: 1\n")
    past = Command(tmp_path / "past", DATA_DIR=str(node.data), **storage.variables)
    three_days_ago = ShiftedClock(tmp_path / "clock", -3 * DAY)
    local = Command(tmp_path / "local", DATA_DIR=str(node.data), **three_days_ago.environment).json("backup", "create")
    storage.store.put(f"{storage.prefix}/{local['name']}.ccbackup", pathlib.Path(local["file"]).read_bytes())
    past("backup", "verify", local["name"])
    node.stop()
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    listed = wait_until(
        lambda: (all := past.json("backup", "list")) and len(all) == 1 and all[0]["name"] != local["name"] and all,
        "one was made, and the old one went",
        60,
    )
    assert listed[0]["verified"] and listed[0]["restored"] and listed[0]["configs"] == 1
    assert node.metrics()["config_center_backup_success_total"] == 1
    assert any(
        request.method == "GET" and "range" not in request.path and listed[0]["name"] in request.path
        for request in storage.proxy.requests
    ), "read back"
    assert storage.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] not in node.log()


def check_refusal(storage, invalid, secrets):
    """Invalid credentials are reported without a retry, and without showing any of these secrets."""
    storage.cli.variables["CONFIG_CENTER_BACKUP_STORAGE_CREDENTIALS"] = invalid
    output = storage.cli("backup", "list", expect=1).stderr
    assert any(has_reason(output, "store_refused", status=status) for status in range(400, 410))
    assert len(storage.proxy.requests) <= 1
    for secret in secrets:
        assert secret not in output
    assert (
        "***" in storage.cli("node", "settings", "show").stdout
        and invalid not in storage.cli("node", "settings", "show").stdout
    )
