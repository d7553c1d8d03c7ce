"""The clock of a machine is a year ahead for a while. Nothing is deleted that could not be restored."""

import os
import struct

import pytest

from client import log_in
from command import Command
from node import BINARY, wait_until

CLOCK = os.environ.get("CONFIG_CENTER_TEST_CLOCK") or os.path.join(os.path.dirname(BINARY), "tests/libshifted_clock.so")
YEAR = 365 * 86400


class Shift:
    """The environment of processes with a clock offset in seconds that can change while they run."""

    def __init__(self, file, seconds=0):
        self.file = file
        file.write_bytes(struct.pack("q", seconds))
        self.environment = {"LD_PRELOAD": CLOCK, "SHIFTED_CLOCK": str(file)}

    def set(self, seconds):
        with open(self.file, "r+b") as file:
            file.write(struct.pack("q", seconds))


@pytest.fixture
def shift(tmp_path):
    return Shift(tmp_path / "clock")


def test_keeps_audit_records_and_revoked_tokens(make_node, shift):
    node = make_node(variables=shift.environment, history_audit="1h", history_releases=1)
    admin = log_in(node)
    admin.publish("dev/shop/default/a", b"1")
    gone = log_in(node)
    gone.post("/v1/logout", expect=204)
    shift.set(YEAR)
    ahead = log_in(node)
    ahead.publish("dev/shop/default/a", b"2")
    history = "/v1/releases/dev/shop/default/a"
    wait_until(lambda: len(ahead.get(history, expect=200).json()["items"]) == 1, "what may be forgotten was")
    ahead.post("/v1/logout", expect=204)
    shift.set(0)
    assert gone.get("/v1/whoami").status == 401, "it was revoked, and is not valid again"
    actions = [
        record["action"] for record in log_in(node).get("/v1/audit", query={"limit": 1000}, expect=200).json()["items"]
    ]
    assert "initialize" in actions and actions.count("config.publish") == 2


def test_newest_backup_has_the_highest_revision(make_node, tmp_path, shift):
    node = make_node(backup_schedule_enabled="false")
    admin = log_in(node)
    here = Command(tmp_path / "here", CONFIG_CENTER_BACKUP_RETENTION_MAX_BACKUPS="1")
    ahead = Command(tmp_path / "ahead", **shift.environment)
    shift.set(YEAR)
    admin.publish("dev/shop/default/a", b"1")
    made = [ahead.json("backup", "create", "--data-dir", node.data)["file"]]
    admin.publish("dev/shop/default/a", b"2")
    made.append(here.json("backup", "create", "--data-dir", node.data)["file"])
    for file in made:
        here("backup", "verify", file, "--data-dir", node.data)
    assert here.json("backup", "prune", "--data-dir", node.data, "--yes")["removed"] == made[:1]


def test_scheduled_backups_continue_after_the_clock_is_corrected(make_node, shift):
    shift.set(YEAR)
    node = make_node(variables=shift.environment, backup_schedule_cron="* * * * *")

    def made():
        return node.metrics()["config_center_backup_success_total"]

    wait_until(lambda: made() >= 1, "one was made", 90)
    shift.set(0)
    before = made()
    wait_until(lambda: made() > before, "the next one came", 120)
    node.restart()
    wait_until(lambda: made() >= 1, "and the next after a start", 90)
