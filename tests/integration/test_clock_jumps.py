"""The clock of a machine is a year ahead for a while. Nothing is deleted that could not be restored."""

from harness.client import log_in
from harness.command import Command
from harness.node import wait_until
from harness.shifted_clock import DAY

YEAR = 365 * DAY


def test_keeps_audit_records_and_revoked_tokens(make_node, clock):
    node = make_node(variables=clock.environment, history_audit="1h", history_releases=1)
    admin = log_in(node)
    admin.publish("dev/shop/default/a", b"1")
    gone = log_in(node)
    gone.post("/v1/logout", expect=204)
    clock.set(YEAR)
    ahead = log_in(node)
    ahead.publish("dev/shop/default/a", b"2")
    history = "/v1/releases/dev/shop/default/a"
    wait_until(lambda: len(ahead.get(history, expect=200).json()["items"]) == 1, "what may be forgotten was")
    ahead.post("/v1/logout", expect=204)
    clock.set(0)
    assert gone.get("/v1/whoami").status == 401, "it was revoked, and is not valid again"
    actions = [
        record["action"] for record in log_in(node).get("/v1/audit", query={"limit": 1000}, expect=200).json()["items"]
    ]
    assert "initialize" in actions and actions.count("config.publish") == 2


def test_latest_backup_has_the_highest_revision(make_node, tmp_path, clock):
    node = make_node(backup_schedule_enabled="false")
    admin = log_in(node)
    local = Command(tmp_path / "here", CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS="1")
    ahead = Command(tmp_path / "ahead", **clock.environment)
    clock.set(YEAR)
    admin.publish("dev/shop/default/a", b"1")
    created = [ahead.json("backup", "create", "--data-dir", node.data)["file"]]
    admin.publish("dev/shop/default/a", b"2")
    created.append(local.json("backup", "create", "--data-dir", node.data)["file"])
    for file in created:
        local("backup", "verify", file, "--data-dir", node.data)
    assert local.json("backup", "prune", "--data-dir", node.data, "--yes")["removed"] == created[:1]


def test_scheduled_backups_continue_after_the_clock_is_corrected(make_node, clock):
    clock.set(YEAR)
    node = make_node(variables=clock.environment, backup_schedule_cron="* * * * *")

    def backup_count():
        return node.metrics()["config_center_backup_success_total"]

    clock.advance_until(lambda: backup_count() >= 1, "one was made")
    clock.set(0)
    before = backup_count()
    clock.advance_until(lambda: backup_count() > before, "the next one came")
    node.restart()
    clock.advance_until(lambda: backup_count() >= 1, "and the next after a start")
