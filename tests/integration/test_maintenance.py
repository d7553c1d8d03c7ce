"""Maintenance of a node's data directory, scheduled and on request."""

import os
import time

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import format_message, has_reason
from harness.node import wait_until
from harness.shifted_clock import DAY
from harness.state_file import edited_state


@pytest.fixture
def cli(tmp_path):
    return Command(tmp_path / "home")


def left(directory, days):
    """Since so many days, by the clock of the machine."""
    directory.mkdir(parents=True)
    (directory / "state.db").write_bytes(b"x" * 1000)
    os.utime(directory, (time.time() - days * DAY,) * 2)
    return directory


def pass_days(node, days):
    """So many days pass on the clock that nodes agree on."""
    node.stop()
    with edited_state(node) as state:
        state.execute(
            "INSERT INTO elapsed SELECT coalesce(max(ms), 0) + ?, (SELECT revision FROM position), 0 FROM elapsed",
            (days * DAY * 1000,),
        )
    node.start()


def test_deletes_remains_of_restores_and_crashes_after_a_while(cli, make_node):
    node = make_node()
    log_in(node).publish("dev/shop/default/a", b"kept")
    old, new = left(node.data / "before-restore-old", 0), node.data / "before-restore-new"
    assert not cli.json("node", "maintenance", "--data-dir", node.data)["removed"], "it was seen first now"
    pass_days(node, 2)
    left(new, 0)
    assert not cli.json("node", "maintenance", "--data-dir", node.data)["removed"]
    pass_days(node, 29)
    crashed, working = (
        left(node.data / "tmp" / "config-center-backup-1", 2),
        left(node.data / "tmp" / "config-center-backup-2", 0),
    )

    body = cli.json("node", "maintenance", "--data-dir", node.data, "--dry-run")
    assert body["due"] and {item["path"] for item in body["removed"]} == {str(old), str(crashed)}
    assert old.exists() and crashed.exists()
    assert (
        f"removed {old} (1002 B, {format_message('leftover_of_restore')})"
        in cli("node", "maintenance", "--data-dir", node.data).stdout
    )
    assert not old.exists() and not crashed.exists() and new.exists() and working.exists()
    assert not cli.json("node", "maintenance", "--data-dir", node.data, "--dry-run")["due"]
    assert log_in(node).read("dev/shop/default/a").body == b"kept"
    assert has_reason(
        cli("node", "maintenance", "--data-dir", node.data / "nothing", expect=1).stderr, "data_directory_has_no_state"
    )


def test_node_runs_it_by_schedule(make_node, clock):
    node = make_node(variables=clock.environment, maintenance_schedule_cron="* * * * *")
    old, set_aside = left(node.data / "tmp" / "config-center-backup-1", 31), left(node.data / "before-restore-old", 31)
    clock.advance_until(lambda: not old.exists(), "it was removed")
    wait_until(lambda: node.metrics()["config_center_maintenance_success_total"] >= 1, "it was counted", 10)
    assert set_aside.exists(), "that it is old says the clock of this machine alone"
    assert node.metrics()["config_center_maintenance_last_success_timestamp_seconds"] > 0
    assert "maintenance completed" in {record["message"] for record in node.records()}


def test_node_stops_while_it_makes_room(make_node):
    """It compacts the state immediately if there is too little free space for changes."""
    node = make_node()
    node.stop()
    with edited_state(node) as state:
        with state:
            state.execute("CREATE TABLE unused (content BLOB)")
            state.executemany("INSERT INTO unused VALUES (zeroblob(?))", [(1 << 20,)] * 64)
        with state:
            state.execute("DROP TABLE unused")
    node.settings["server_min_free_disk"] = "1000000GiB"
    node.start()
    node.stop()
