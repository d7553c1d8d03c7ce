"""A group that is restored from a backup, as a whole."""

import base64
import json

from harness.client import Client, log_in
from harness.cluster.group import SECRETS
from harness.cluster.publishing import publish
from harness.cluster.restoring import go_back, restore, restore_command, start
from harness.command import Command
from harness.encryption import retired
from harness.errors import has_reason
from harness.node import wait_until


def decoded(members):
    return base64.b64decode(members["sealed"]) if "sealed" in members else members


def test_restores_all_nodes_together(make_group, tmp_path):
    group = make_group()
    key = "dev/shop/default/a"
    admin = log_in(group[1])
    admin.publish(key, b"then")
    admin.put("/v1/users/li", {"password": "the old words of li"}, expect=201)
    leaked = Client(group[1], admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"])
    group.wait_one()
    command = restore_command(group, tmp_path)
    made = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", group[2].data)
    admin.delete("/v1/keys/" + leaked.get("/v1/whoami").json()["name"].removeprefix("key:"), expect=200)
    admin.put("/v1/users/li", {"password": "a sentence that is new"}, expect=200)
    admin.post("/v1/encryption/rotate", expect=200)
    seen = admin.publish(key, b"lost")["revision"]
    group.wait_one()
    revisions = go_back(command, group, made["file"], group.nodes, tmp_path)
    assert len(revisions) == 1 and min(revisions) > seen
    start(group)
    for number in group.nodes:
        assert log_in(group[number]).read(key).body == b"then"
        assert Client(group[number], leaked.token).get("/v1/whoami").status == 401
    log_in(group[2], "li", "a sentence that is new")
    assert retired(log_in(group[3]))["keys"] == 1
    assert "argon2" not in str(json.loads((tmp_path / "since.json").read_text(), object_hook=decoded))
    for number in group.nodes:
        publish(group, number, f"by {number}")
    group.wait_one()
    watch = {"items": [{"address": key}]}
    timelines = {group.client(number).post("/v1/watch", watch).headers["X-Config-Timeline"] for number in group.nodes}
    assert len(timelines) == 1 and not timelines & {"", made["timeline"]}


def test_node_that_was_not_restored_follows_the_others(make_group, tmp_path):
    """The node was stopped, and returns with the log from before the restore. None of that log is applied."""
    group = make_group()
    key = "dev/shop/default/a"
    admin = log_in(group[1])
    admin.publish(key, b"then")
    command = restore_command(group, tmp_path)
    made = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", group[1].data)
    for number in range(50):
        admin.publish(key, f"lost {number}".encode())
    group.wait_one()
    go_back(command, group, made["file"], (1, 2), tmp_path)
    group[3].start(wait=False)
    group[1].start(wait=False)
    start(group)
    group.wait_one()
    for number in group.nodes:
        assert log_in(group[number]).read(key).body == b"then"
    assert publish(group, 3, "by 3")
    group.wait_one()


def test_node_that_is_restored_alone_is_rejected(make_group, tmp_path):
    """It would have a vote without the changes that it had acknowledged."""
    group = make_group()
    publish(group, 1, "then")
    group.wait_one()
    command = restore_command(group, tmp_path)
    made = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", group[1].data)
    go_back(command, group, made["file"], group.nodes, tmp_path)
    start(group)
    acknowledged = publish(group, 3, "since then")
    group[3].stop()
    restore(command, group, 3, made["file"], "--replace")
    assert has_reason(group[3].refusal(), "node_replaced_in_cluster")
    group[3].wipe()
    group.start()
    assert group.wait_one() >= acknowledged


def test_restores_a_cluster_to_a_single_node(make_group, tmp_path):
    group, alone = make_group(), make_group(1, start=False)
    admin = log_in(group[1])
    admin.publish("dev/shop/default/a", b"then")
    group.wait_one()
    command = restore_command(group, tmp_path)
    made = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", group[1].data)
    there = Command(tmp_path / "there", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=SECRETS["security_encryption_key"])
    there("backup", "restore", made["file"], "--data-dir", alone[1].data, "--yes")
    alone.start()
    assert log_in(alone[1]).read("dev/shop/default/a").body == b"then"
    assert Client(alone[1], admin.token).get("/v1/configs/dev/shop/default/a").status == 401


def test_follower_reports_the_backup_in_its_folder_after_a_restart(make_group, tmp_path):
    """As a leader does that has made it and returns as a follower. Without a backup there is no sample."""
    group = make_group()
    leader = group.wait_leader()
    node = next(group[number] for number in group.nodes if number != leader)
    assert [name for name in node.metrics() if name.startswith("config_center_backup_last")] == []
    command = restore_command(group, tmp_path)
    made = command.json("backup", "create", "--data-dir", node.data)
    command("backup", "verify", made["name"], "--data-dir", node.data)
    node.restart()
    wait_until(lambda: node.metrics().get("config_center_backup_last_bytes") == made["bytes"], "it is reported")
    assert node.metrics()["config_center_backup_last_success_timestamp_seconds"] > 0
