"""Backups of a node, and nodes restored from backups, with the commands and a real server."""

import contextlib
import json
import random
import subprocess
import time

import pytest

from harness.backups import back_up, publish_configs
from harness.client import Client, log_in
from harness.command import Command
from harness.encryption import query_state, wait_until_keys_retired
from harness.errors import has_reason
from harness.node import SANITIZER, free_port, wait_until
from harness.receivers import WebhookReceiver
from harness.shifted_clock import DAY
from harness.state_file import edited_state
from harness.watchers import poll

pytestmark = pytest.mark.ci


@pytest.fixture
def cli(tmp_path):
    return Command(tmp_path / "home")


@pytest.fixture
def node(make_node):
    return make_node()


def contents(client):
    """All readable configs: {key: (content, format)}."""
    return {
        item["address"]: client.read(item["address"]).body for item in client.items("/v1/configs", environment="dev")
    }


def test_creates_shows_and_verifies_a_backup_of_a_running_node(cli, node, tmp_path):
    admin = log_in(node)
    publish_configs(admin, 30)
    backup = back_up(cli, node, tmp_path / "backups")
    assert backup["configs"] == 20 and backup["revision"] == 31
    body = cli.json("backup", "show", backup["file"], "--data-dir", node.data)
    assert {name: backup[name] for name in body} == body
    assert "is good" in cli("backup", "verify", backup["file"], "--data-dir", node.data).stdout
    assert (
        cli.json("backup", "verify", backup["file"], "--data-dir", node.data, "--level", "checksums")["verified"]
        == "checksums"
    )
    again = cli("backup", "create", backup["file"], "--data-dir", node.data, expect=1).stderr
    assert has_reason(again, "backup_file_exists")
    assert publish_configs(admin, 1), "the node did not notice"


def test_creates_a_node_from_a_backup_that_starts_and_answers(cli, node, tmp_path):
    """A backup in the directory of backups is marked as tested, and the temporary node is deleted."""
    publish_configs(log_in(node), 30)
    created = cli.json("backup", "create", "--data-dir", node.data)
    result = cli("backup", "verify", created["name"], "--level", "restored", "--data-dir", node.data)
    assert "a node restored from the backup started and responded" in result.stdout
    listed = cli.json("backup", "list", "--data-dir", node.data)[0]
    assert listed["restored"] and listed["verified"]
    assert not (node.data / "tmp").exists() or not list((node.data / "tmp").iterdir())
    assert publish_configs(log_in(node), 1), "the node did not notice"


def test_latest_names_the_latest_backup_in_the_storage(cli, node, tmp_path):
    def backup(*words, **options):
        return cli("backup", *words, "--data-dir", node.data, **options)

    address, admin = "dev/shop/default/a.yaml", log_in(node)
    assert has_reason(backup("verify", "latest", expect=1).stderr, "no_backup_to_restore")
    for content in (b"a: 1\n", b"a: 2\n"):
        admin.publish(address, content)
        latest = cli.json("backup", "create", "--data-dir", node.data)["file"]
    admin.publish(address, b"a: 3\n")
    for words in (("verify",), ("show",), ("compare",), ("download", tmp_path / "copy.ccbackup")):
        assert f"the latest backup is {latest}\n" in backup(words[0], "latest", *words[1:]).stderr
    assert backup("export", "latest", "dev/shop/a.yaml", "-").stdout == "a: 2\n"
    node.stop()
    peers = "1@127.0.0.1:7001,2@127.0.0.1:7002,3@127.0.0.1:7003"
    of_cluster = Command(
        tmp_path / "home", CONFIG_CENTER_RAFT_PEERS=peers, CONFIG_CENTER_RAFT_SECRET="4c1d9b7e62f8" * 4
    )
    refused = of_cluster("backup", "restore", "latest", "--data-dir", node.data, "--replace", "--yes", expect=2)
    assert "each node has its own latest backup" in refused.stderr
    assert latest in backup("restore", "latest", "--replace", "--yes").stderr
    node.start()
    assert log_in(node).read(address).body == b"a: 2\n"


def test_temporary_node_uses_no_port_of_the_running_node(make_node, tmp_path):
    """In the process of a node, both would get connections of clients."""
    settings = {"protocols_apollo_port": free_port(), "protocols_apollo_environment": "dev"}
    node = make_node(**settings)
    publish_configs(log_in(node), 3)
    cli = Command(
        tmp_path / "home", **{f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in settings.items()}
    )
    created = cli.json("backup", "create", "--data-dir", node.data)
    assert "is good" in cli("backup", "verify", created["name"], "--level", "restored", "--data-dir", node.data).stdout


def test_is_encrypted_unless_disabled(cli, node, tmp_path):
    admin = log_in(node)
    admin.publish("dev/shop/default/a", b"the content of a config that is secret " * 50)
    backup = back_up(cli, node, tmp_path / "backups")
    assert has_reason(cli("backup", "show", backup["file"], expect=1).stderr, "backup_encrypted")
    other = Command(
        tmp_path / "other", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY="the key of another installation altogether"
    )
    assert has_reason(other("backup", "verify", backup["file"], expect=1).stderr, "backup_encrypted_with_other_key")
    cli("backup", "create", tmp_path / "open.tar.zst", "--data-dir", node.data, "--unencrypted")
    unpacked = subprocess.run(
        ["tar", "--zstd", "-xOf", tmp_path / "open.tar.zst", "manifest.json"], capture_output=True, check=True
    )
    assert json.loads(unpacked.stdout)["configs"] == 1


def test_restores_nothing_from_a_corrupt_backup(cli, node, tmp_path):
    publish_configs(log_in(node), 20)
    backup = back_up(cli, node, tmp_path / "backups")
    node.stop()
    with open(backup["file"], "r+b") as file:
        file.seek(backup["bytes"] // 2)
        byte = file.read(1)[0]
        file.seek(-1, 1)
        file.write(bytes([byte ^ 1]))
    before = sorted(path.name for path in node.data.iterdir())
    rejected = cli("backup", "restore", backup["file"], "--data-dir", node.data, "--replace", "--yes", expect=1).stderr
    assert has_reason(rejected, "backup_corrupt")
    assert sorted(path.name for path in node.data.iterdir()) == before
    node.start()


def test_restore_reports_lost_changes_and_watchers_get_the_differences(cli, node, tmp_path):
    admin = log_in(node)
    same, changed, deleted, new = (f"dev/shop/default/{name}" for name in ("same", "changed", "deleted", "new"))
    for address in (same, changed, deleted):
        admin.publish(address, b"a: 1\n")
    backup = back_up(cli, node, tmp_path / "backups")
    admin.publish(changed, b"a: 2\n")
    admin.delete("/v1/configs/" + deleted, expect=200)
    admin.publish(new, b"a: 1\n")
    admin.put("/v1/users/li", {"password": "password of li"}, expect=201)
    seen = {key: admin.get("/v1/configs/" + key).revision for key in (same, changed, new)}

    output = cli("backup", "compare", backup["file"], "--data-dir", node.data).stdout
    assert "3 configs, 1 other change" in output and deleted in output and "user" in output
    since = tmp_path / "since.json"
    since.write_text(cli("backup", "compare", backup["file"], "--data-dir", node.data, "-o", "json").stdout)
    restore = ("backup", "restore", backup["file"], "--data-dir", node.data, "--since", since)
    assert has_reason(cli(*restore, "--replace", "--yes", expect=1).stderr, "data_directory_in_use_by_process")
    node.stop()
    assert has_reason(cli(*restore, "--yes", expect=1).stderr, "restore_over_existing_data")
    stderr = cli(*restore, "--replace", expect=2).stderr
    assert "loses changes to 3 configs" in stderr
    assert "would restore" in cli(*restore, "--replace", "--dry-run").stdout
    restored = cli.json(*restore, "--replace", "--yes")
    assert restored["aside"].startswith(str(node.data))
    node.start()

    assert Client(node, admin.token).get("/v1/configs/" + same).status == 401, "sessions ended"
    admin = log_in(node)
    assert admin.items("/v1/changes")[0]["kind"] == "restore"
    lost = admin.get("/v1/rollback", query={"scope": "dev/shop", "to": seen[changed]}, expect=404)
    assert lost.json()["error"]["reason"] == "history_lost_by_restore"
    waiting = poll(node, admin, same, seen[same])
    assert admin.read(changed).body == b"a: 1\n" and admin.read(changed).release_number == 3
    assert admin.read(deleted).body == b"a: 1\n"
    assert poll(node, admin, changed, seen[changed]).result().body == b"a: 1\n"
    assert poll(node, admin, new, seen[new]).result().status == 404
    assert admin.get("/v1/users/li").status == 200
    assert waiting.running(), "watchers of unchanged configs are not notified"
    latest = admin.publish(same, b"a: 3\n")["revision"]
    assert latest > restored["restored_revision"] > max(seen.values())
    assert waiting.result().body == b"a: 3\n"


def test_restore_rejects_a_comparison_that_lacks_changes(cli, node, tmp_path):
    """Otherwise, clients would keep the content of these changes, and miss the next ones."""
    admin, address = log_in(node), "dev/shop/default/a"
    admin.publish(address, b"then")
    backup = back_up(cli, node, tmp_path / "backups")
    since = tmp_path / "since.json"

    def compare():
        since.write_text(cli("backup", "compare", backup["file"], "--data-dir", node.data, "-o", "json").stdout)

    compare()
    seen = admin.publish(address, b"published after the comparison")["revision"]
    node.stop()
    restore = ("backup", "restore", backup["file"], "--data-dir", node.data, "--replace", "--yes")
    assert has_reason(cli(*restore, "--since", since, expect=1).stderr, "node_changed_since_comparison")
    assert has_reason(cli(*restore, "--nothing-newer", expect=1).stderr, "node_newer_than_backup")
    compare()
    cli(*restore, "--since", since)
    node.start()
    assert poll(node, log_in(node), address, seen).result().body == b"then"


def test_restore_notifies_subscriptions_of_the_restored_applications(cli, make_node, tmp_path):
    node = make_node(notifications_receivers="any")
    admin = log_in(node)
    with contextlib.closing(WebhookReceiver()) as spring, contextlib.closing(WebhookReceiver()) as other:
        for app, form, address in (("shop", "spring-refresh", spring.at("")), ("mail", "webhook", other.at("/"))):
            admin.publish(f"dev/{app}/default/a.yaml", b"a: 1\n")
            admin.put(
                f"/v1/notifications/subscriptions/{app}",
                {"environment": "dev", "application": app, "form": form, "address": address},
                expect=201,
            )
        backup = back_up(cli, node, tmp_path / "backups")
        admin.publish("dev/shop/default/a.yaml", b"a: 2\n")
        spring.wait_for_count(1, "the publish refreshes it")
        node.stop()
        since = tmp_path / "since.json"
        since.write_text(cli("backup", "compare", backup["file"], "--data-dir", node.data, "-o", "json").stdout)
        cli("backup", "restore", backup["file"], "--data-dir", node.data, "--since", since, "--replace", "--yes")
        node.start()
        assert spring.wait_for_count(2, "the restore refreshes it")[1].path == "/actuator/refresh"
        log_in(node).publish("dev/mail/default/a.yaml", b"a: 2\n")
        assert other.wait_for_count(1)[0].json()["type"] == "config-center.config.publish", (
            "no config of it was restored"
        )


def test_restores_on_another_machine(cli, node, make_node, tmp_path):
    """The revisions that clients have seen are unknown there: all configs get new ones, above those."""
    admin = log_in(node)
    publish_configs(admin, 40)
    backup = back_up(cli, node, tmp_path / "backups")
    earlier = contents(admin)
    lost = admin.publish("dev/shop/default/0", b"seen, and lost")["revision"]
    node.kill()
    target = make_node(start=False, name="there")
    key = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key)
    restoring("backup", "restore", backup["file"], "--data-dir", target.data, "--yes")
    target.start()
    admin = log_in(target)
    assert contents(admin) == earlier
    assert poll(target, admin, "dev/shop/default/0", lost).result().body == earlier["dev/shop/default/0"]


def test_restores_a_backup_from_before_the_encryption_key_was_changed(make_node, tmp_path):
    """With the old key as the previous one. The keys of the rotation are kept."""
    old, new = "the first encryption key, long enough for it", "the second encryption key, which is as long"
    with_old, with_new = (
        Command(tmp_path / name, CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=key)
        for name, key in (("old", old), ("new", new))
    )
    with_both = Command(
        tmp_path / "both", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=new, CONFIG_CENTER_SECURITY_PREVIOUS_ENCRYPTION_KEY=old
    )
    node = make_node(security_encryption_key=old)
    log_in(node).publish("dev/shop/default/a", b"then", secret="true")
    created = back_up(with_old, node, tmp_path / "backups")
    node.restart(security_encryption_key=new, security_previous_encryption_key=old)
    admin = log_in(node)
    admin.post("/v1/encryption/rotate", expect=200)
    wait_until_keys_retired(admin)
    admin.publish("dev/shop/default/a", b"now")
    node.stop()
    backup = (created["file"], "--data-dir", node.data)
    assert "is good" in with_both("backup", "verify", *backup).stdout
    assert "1 config" in with_both("backup", "compare", *backup).stdout
    restore = ("backup", "restore", *backup, "--replace", "--yes")
    assert has_reason(with_new(*restore, expect=1).stderr, "backup_encrypted_with_other_key")
    assert has_reason(with_old(*restore, expect=1).stderr, "restore_would_lose_keys")
    with_both(*restore)
    node.start()
    admin = log_in(node)
    assert admin.read("dev/shop/default/a").body == b"then"
    assert wait_until_keys_retired(admin)["current"] and admin.read("dev/shop/default/a").body == b"then"


def test_single_node_keeps_ended_access_without_a_comparison(cli, make_node, tmp_path):
    node = make_node(notifications_receivers="any")
    admin = log_in(node)
    key = Client(node, admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"])
    subscription = "/v1/notifications/subscriptions/former"
    admin.put(subscription, {"form": "webhook", "address": f"http://127.0.0.1:{free_port()}/"}, expect=201)
    backup = tmp_path / "one.ccbackup"
    cli("backup", "create", backup, "--data-dir", node.data, "--unencrypted")
    admin.delete("/v1/keys/" + key.get("/v1/whoami").json()["name"].removeprefix("key:"), expect=200)
    admin.delete(subscription, expect=200)
    node.stop()
    output = cli("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes").stderr
    node.start()
    assert Client(node, key.token).get("/v1/whoami").status == 401
    assert log_in(node).get(subscription).status == 404
    assert "are kept" in output and "warning" not in output

    stderr = cli("backup", "restore", backup, "--data-dir", tmp_path / "empty", expect=2).stderr
    assert stderr.index("become valid again") < stderr.index("confirmation is needed")


@pytest.mark.parametrize("compare", [True, False], ids=["since", "own data"])
def test_keeps_the_present_rules_and_secret_configs(cli, node, tmp_path, compare):
    address, schema = "dev/shop/default/db.yaml", "/v1/schemas/dev/shop/default/app.yaml"
    admin = log_in(node)
    admin.put("/v1/users/li", {"password": "the words of a viewer"}, expect=201)
    admin.post("/v1/users/li/grants", {"role": "viewer"}, expect=200)
    admin.publish(address, b"password: hunter2\n")
    admin.put(schema, {"$defs": {"rule": {"required": ["a"]}}, "$ref": "#/$defs/rule"}, expect=201)
    admin.put("/v1/teams/sales", {}, expect=201)
    backup = back_up(cli, node, tmp_path / "backups")["file"]
    admin.publish(address, b"password: changed\n", secret="true")
    admin.put(schema, {"required": ["b"]}, expect=200)
    rules = {
        "approvals": 2,
        "refuse_warnings": ["all"],
        "production": True,
        "freezes": [{"weekly": "Fri 16:00-Mon 08:00", "zone": "Asia/Shanghai"}],
        "steps": {"percents": [10, 100], "interval": "1h"},
        "declared_applications_only": True,
        "allow_quick_rollback": True,
    }
    admin.put("/v1/environments/staging", rules, expect=200)
    staging = admin.get("/v1/environments/staging").json()
    admin.put("/v1/teams/sales/rules/dev", {"approvals": 1, "quick_rollback": True}, expect=200)
    admin.put("/v1/applications/mail", {"team": "sales"}, expect=201)
    admin.post("/v1/encryption/rotate", expect=200)
    node.stop()
    since = tmp_path / "since.json"
    since.write_text(cli("backup", "compare", backup, "--data-dir", node.data, "-o", "json").stdout)
    options = ("--since", since) if compare else ()
    output = cli("backup", "restore", backup, "--data-dir", node.data, *options, "--replace", "--yes").stdout
    node.start()

    assert all(kept in output for kept in (address, "secret=true"))
    admin, viewer = log_in(node), log_in(node, "li", "the words of a viewer")
    assert admin.read(address).body == b"password: hunter2\n"
    assert viewer.read(address).body == viewer.read(address, release=1).body == b"***"
    restored = admin.get("/v1/environments/staging").json()
    assert [restored[rule] for rule in rules] == [staging[rule] for rule in rules]
    admin.publish("dev/mail/default/a.yaml", b"a: 1\n", expect=403)
    assert admin.get("/v1/teams/sales").json()["rules"][0]["quick_rollback"]
    assert admin.get("/v1/applications/shop").json()["undeclared"]
    for content, status in ((b"a: 1\n", 400), (b"b: 1\n", 201)):
        admin.publish("dev/shop/default/app.yaml", content, expect=status)


def test_creates_new_keys_after_a_restore_without_the_encryption_key(cli, node, make_node, tmp_path):
    """Only the passwords in the backup are encrypted."""
    log_in(node).publish("dev/shop/default/a", b"then")
    backup = tmp_path / "plain.ccbackup"
    cli("backup", "create", backup, "--data-dir", node.data, "--unencrypted")
    target = make_node(start=False, name="there")
    assert "reset-password admin" in cli("backup", "restore", backup, "--data-dir", target.data, "--yes").stderr
    target.start()
    reset = ("user", "reset-password", "admin", "--data-dir", target.data)
    wait_until(lambda: query_state(target, "SELECT length(wrapped) FROM keyring") != [(0,)], "it has a key")
    admin = log_in(target, password=cli.json(*reset)["password"])
    admin.publish("dev/shop/default/password", b"correct-horse", secret="true")
    assert admin.read("dev/shop/default/password").body == b"correct-horse"
    target.stop()
    assert b"correct-horse" not in (target.data / "state.db").read_bytes()


def test_unchanged_configs_keep_their_revision(cli, node, make_node, tmp_path):
    admin = log_in(node)
    publish_configs(admin, 40)
    backup = back_up(cli, node, tmp_path / "backups")
    target = make_node(start=False, name="there")
    for name in ("encryption_key", "jwt_secret"):
        (target.data / "secrets").mkdir(parents=True, exist_ok=True)
        (target.data / "secrets" / name).write_text((node.data / "secrets" / name).read_text())
    cli("backup", "restore", backup["file"], "--data-dir", target.data, "--nothing-newer", "--yes")
    target.start()
    moved = Client(target, admin.token)
    assert contents(moved) == contents(admin)
    assert moved.get("/v1/cluster").json()["revision"] == backup["revision"]


def test_explains_invalid_arguments(cli, node, tmp_path):
    backup = back_up(cli, node, tmp_path / "backups")
    (tmp_path / "nothing.json").write_text("{}")
    target = ("--data-dir", tmp_path / "new", "--yes")
    assert (
        "either --since or"
        in cli("backup", "restore", backup["file"], *target, "--since", "-", "--nothing-newer", expect=2).stderr
    )
    assert has_reason(
        cli("backup", "restore", backup["file"], *target, "--since", tmp_path / "nothing.json", expect=2).stderr,
        "backup_comparison_invalid",
    )
    assert has_reason(
        cli("backup", "create", tmp_path / "x", "--data-dir", tmp_path / "nowhere", expect=1).stderr,
        "data_directory_has_no_state",
    )
    (tmp_path / "text").write_text("no backup")
    assert has_reason(
        cli("backup", "show", tmp_path / "text", "--data-dir", node.data, expect=1).stderr, "not_a_backup"
    )
    assert not (tmp_path / "new").exists()


@pytest.mark.parametrize("attempt", range(3))
def test_killed_restore_leaves_the_old_or_the_new_state(cli, node, tmp_path, attempt):
    """At any time of the kill, the node starts with the old or the restored state."""
    admin = log_in(node)
    for number in range(40):
        admin.publish(f"dev/shop/default/{number}", random.randbytes(300_000).hex().encode())
    backup = back_up(cli, node, tmp_path / "backups")
    marker = "dev/shop/default/0"
    earlier = admin.read(marker).body
    admin.publish(marker, b"newer")
    since = tmp_path / "since.json"
    since.write_text(cli("backup", "compare", backup["file"], "--data-dir", node.data, "-o", "json").stdout)
    node.stop()
    started = time.monotonic()
    cli("backup", "verify", backup["file"], "--data-dir", node.data)  # takes about the same time
    elapsed = time.monotonic() - started
    for _ in range(2 if SANITIZER else 5):
        process = cli.start(
            "backup", "restore", backup["file"], "--data-dir", node.data, "--since", since, "--replace", "--yes"
        )
        time.sleep(random.uniform(0, elapsed))
        process.kill()
        process.communicate()
        node.start()
        body = log_in(node).read(marker).body
        node.stop()
        assert not (node.data / "restoring").exists()
        assert body in (earlier, b"newer")
        if body == earlier:
            break


def test_killed_backup_leaves_no_incomplete_file(cli, node, tmp_path):
    """Files with the name of a backup are always complete."""
    admin = log_in(node)
    for number in range(20):
        admin.publish(f"dev/shop/default/{number}", random.randbytes(300_000).hex().encode())
    backups = tmp_path / "backups"
    started = time.monotonic()
    back_up(cli, node, backups)
    elapsed = time.monotonic() - started
    for _ in range(8):
        process = cli.start("backup", "create", backups, "--data-dir", node.data)
        time.sleep(random.uniform(0, elapsed))
        process.kill()
        process.communicate()
    for file in backups.glob("*.ccbackup"):
        cli("backup", "verify", file, "--data-dir", node.data)
    assert list(backups.glob("*.ccbackup"))
    node.stop()
    node.start()


def list_backups(cli, node):
    return cli.json("backup", "list", "--data-dir", node.data)


def test_creates_and_verifies_backups_by_schedule(cli, make_node, clock, tmp_path):
    """The time of the latest backup determines the next one. Missed backups are made up for once."""
    node = make_node(backup_schedule_enabled="false")
    publish_configs(log_in(node), 5)
    clock.set(-3 * DAY)
    old = Command(tmp_path / "past", **clock.environment).json("backup", "create", "--data-dir", node.data)
    cli("backup", "verify", old["file"], "--data-dir", node.data)
    node.stop()
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    latest = wait_until(
        lambda: (all := list_backups(cli, node)) and len(all) == 2 and all[0]["verified"] and all[0], "one was made", 30
    )
    assert latest["configs"] == 5 and latest["error"] == ""
    wait_until(
        lambda: node.metrics().get("config_center_backup_last_bytes") == latest["size"], "its metrics contain it"
    )
    metrics = node.metrics()
    assert metrics["config_center_backup_success_total"] == 1 and metrics["config_center_backup_failures_total"] == 0
    assert (
        metrics["config_center_backup_last_verified_timestamp_seconds"]
        >= metrics["config_center_backup_last_success_timestamp_seconds"]
        > 0
    )
    assert [record["file"] for record in node.records() if record["message"] == "created and verified a backup"] == [
        latest["file"]
    ]


def test_keeps_only_the_latest_backup_that_cannot_be_verified(cli, make_node, clock):
    node = make_node(variables=clock.environment, backup_schedule_cron="* * * * *", backup_schedule_enabled="false")
    for content in (b"old", b"new"):
        log_in(node).publish("dev/shop/default/a", content)
    node.stop()
    with edited_state(node) as state:
        assert state.execute("UPDATE release SET content = ? WHERE content = ?", (b"bad", b"old")).rowcount == 1
    node.settings["backup_schedule_enabled"] = "true"
    node.start()
    clock.advance_until(lambda: node.metrics()["config_center_backup_failures_total"] >= 2, "it was tried again")
    # A third attempt may be between its new backup and the deletion of the previous one.
    wait_until(lambda: len(list_backups(cli, node)) == 1, "one is left")


def test_keeps_manual_backups_beside_scheduled_ones(cli, make_node, clock):
    node = make_node(variables=clock.environment, backup_schedule_cron="* * * * *", backup_schedule_enabled="false")
    publish_configs(log_in(node), 1)
    by_hand = cli.json("backup", "create", "--data-dir", node.data)["file"]
    node.restart(backup_schedule_enabled="true")  # only now: two backups of the same second would have the same name
    # The storage is read again after the removal.
    clock.advance_until(lambda: node.metrics()["config_center_backup_success_total"] >= 2, "two were made")
    assert by_hand in [backup["file"] for backup in list_backups(cli, node)]


def test_names_the_file_of_a_generated_encryption_key(cli, make_node, tmp_path):
    node = make_node()
    key = node.data / "secrets" / "encryption_key"
    assert cli.json("backup", "create", "--data-dir", node.data, tmp_path / "two.ccbackup")["key_file"] == str(key)
    assert not cli("backup", "create", "--data-dir", node.data, tmp_path / "open.tar.zst", "--unencrypted").stderr
    provided = Command(tmp_path / "given", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY_FILE=str(key))
    assert not provided("backup", "create", "--data-dir", node.data, tmp_path / "three.ccbackup").stderr


def test_lists_and_prunes_backups(cli, node, tmp_path):
    assert "no backups" in cli("backup", "list", "--data-dir", node.data).stdout
    files = []
    for _ in range(3):
        files.append(cli.json("backup", "create", "--data-dir", node.data)["file"])
        cli("backup", "verify", files[-1], "--data-dir", node.data)
        time.sleep(1.1)  # they are named by the second
    (node.data / "backups" / "broken.ccbackup").write_text("damaged")
    listed = list_backups(cli, node)
    assert [item["file"] for item in listed[:3]] == files[::-1] and all(item["verified"] for item in listed[:3])
    assert has_reason(listed[3]["error"], "not_a_backup")
    settings = tmp_path / "settings.yaml"
    settings.write_text(f"data_dir: {node.data}\nbackup: {{retention: {{max_backups: 2}}}}\n")
    prune = ("backup", "prune", "--config", settings)
    assert files[0] in cli(*prune, "--dry-run").stdout and len(list_backups(cli, node)) == 4
    assert set(cli.json(*prune, "--yes")["removed"]) == {files[0], str(node.data / "backups" / "broken.ccbackup")}
    assert [backup["file"] for backup in list_backups(cli, node)] == files[:0:-1]


def test_new_cluster_keeps_its_backups_beside_those_of_an_earlier_one(node, make_node, tmp_path):
    """The earlier cluster had the same key and storage, and higher revisions."""
    publish_configs(log_in(node), 5)
    target = make_node(start=False, name="there")
    (target.data / "secrets").mkdir(parents=True)
    (target.data / "secrets" / "encryption_key").write_text((node.data / "secrets" / "encryption_key").read_text())
    target.start()
    log_in(target)
    cli = Command(
        tmp_path / "both",
        CONFIG_CENTER_BACKUP_STORAGE_PATH=str(tmp_path / "backups"),
        CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS="1",
    )
    for data in (node.data, target.data):
        cli("backup", "verify", cli.json("backup", "create", "--data-dir", data)["file"], "--data-dir", data)
    assert cli.json("backup", "prune", "--data-dir", target.data, "--yes")["removed"] == []


def test_restores_selected_configs_as_new_releases(node, tmp_path):
    admin = log_in(node)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    one, other, hidden = "dev/shop/default/one.yaml", "dev/shop/default/other.yaml", "dev/shop/default/.env"
    for address in (one, other, "dev/bank/default/one.yaml"):
        admin.publish(address, b"a: 1\n")
    admin.publish(hidden, b"A=1", secret="true")
    backup = back_up(cli, node, tmp_path / "backups")
    admin.publish(one, b"a: 2\n")
    admin.delete("/v1/configs/" + other, expect=200)
    take = ("--data-dir", node.data)
    assert "exported 3 configs" in cli("backup", "export", backup["file"], "dev/shop", tmp_path / "shop", *take).stdout
    cli("apply", tmp_path / "shop", "--to", "dev/shop")
    assert admin.read(one).body == b"a: 1\n" and admin.read(one).release_number == 3
    assert admin.read(other).body == b"a: 1\n" and admin.read(hidden).release_number == 1, (
        "what is the same makes no release"
    )
    assert cli("backup", "export", backup["file"], one, "-", *take).stdout == "a: 1\n"
    assert (tmp_path / "shop/default/.env").read_text() == "***"
    refused = cli("backup", "export", backup["file"], hidden, "-", *take, expect=1)
    assert refused.stdout == "" and "--reveal" in refused.stderr
    assert cli("backup", "export", backup["file"], hidden, "-", "--reveal", *take).stdout == "A=1"
    cli("backup", "export", backup["file"], "dev/shop", tmp_path / "shop", "--reveal", *take)
    revealed = tmp_path / "shop/default/.env"
    assert revealed.read_text() == "A=1" and revealed.stat().st_mode & 0o077 == 0
    assert has_reason(
        cli("backup", "export", backup["file"], "dev/nothing", tmp_path / "x", *take, expect=1).stderr,
        "backup_has_no_config",
        prefix="dev/nothing/",
    )
    cli("backup", "export", backup["file"], "", tmp_path / "x", *take, expect=2)


def test_shows_the_next_scheduled_times(cli, tmp_path):
    settings = tmp_path / "settings.yaml"
    settings.write_text("backup: {schedule: {cron: 'TZ=UTC 0 3 * * *', enabled: true}}\n")
    body = cli.json("backup", "schedule", "--config", settings, "--count", "2")
    assert [time[10:] for time in body["next"]] == ["T03:00:00.000Z"] * 2
    settings.write_text("backup: {schedule: {enabled: false}}\n")
    assert "scheduled backups are disabled" in cli("backup", "schedule", "--config", settings).stdout
    settings.write_text("backup: {schedule: {cron: '0 0 31 2 *'}}\n")
    assert has_reason(cli("backup", "schedule", "--config", settings, expect=2).stderr, "cron_never_due")
