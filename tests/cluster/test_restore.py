"""A group that is restored from a backup, as a whole."""

import base64
import json
import shutil
import signal

import pytest

from harness.accounts import make_key
from harness.client import Client, config_path, log_in
from harness.cluster.cluster import SECRETS
from harness.cluster.publishing import publish
from harness.cluster.restore import (
    latest_comparison,
    restore,
    restore_command,
    restore_nodes,
    restore_stopped_nodes,
    start,
)
from harness.command import Command
from harness.encryption import encrypt, wait_until_keys_retired
from harness.errors import has_reason
from harness.node import wait_until


def decode(members):
    return base64.b64decode(members["present"]) if "present" in members else members


def test_restores_all_nodes_together(make_cluster, tmp_path):
    cluster = make_cluster()
    address = "dev/shop/default/a"
    admin = log_in(cluster[1])
    admin.publish(address, b"then")
    admin.put("/v1/users/li", {"password": "the old words of li"}, expect=201)
    leaked = Client(cluster[1], admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"])
    cluster.wait_converged()
    command = restore_command(cluster, tmp_path)
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", cluster[2].data)
    admin.delete("/v1/keys/" + leaked.get("/v1/whoami").json()["name"].removeprefix("key:"), expect=200)
    admin.put("/v1/users/li", {"password": "a sentence that is new"}, expect=200)
    admin.post("/v1/encryption/rotate", expect=200)
    seen = admin.publish(address, b"lost")["revision"]
    cluster.wait_converged()
    revisions = restore_nodes(command, cluster, created["file"], cluster.nodes, tmp_path)
    assert len(revisions) == 1 and min(revisions) > seen
    start(cluster)
    for number in cluster.nodes:
        assert log_in(cluster[number]).read(address).body == b"then"
        assert Client(cluster[number], leaked.token).get("/v1/whoami").status == 401
    log_in(cluster[2], "li", "a sentence that is new")
    assert wait_until_keys_retired(log_in(cluster[3]))["keys"] == 1
    assert "argon2" not in str(json.loads((tmp_path / "since.json").read_text(), object_hook=decode))
    for number in cluster.nodes:
        publish(cluster, number, f"by {number}")
    cluster.wait_converged()
    watch = {"items": [{"address": address}]}
    timelines = {
        cluster.client(number).post("/v1/watch", watch).headers["X-Config-Timeline"] for number in cluster.nodes
    }
    assert len(timelines) == 1 and not timelines & {"", created["timeline"]}


def test_all_nodes_keep_the_same_present_and_refuse_to_ignore_it(make_cluster, tmp_path):
    cluster = make_cluster()
    command, file = restore_command(cluster, tmp_path), tmp_path / "one.ccbackup"
    admin, address = log_in(cluster[1]), "dev/shop/default/db.yaml"
    admin.publish(address, "password: Former7Marker\n")
    cluster.wait_converged()
    command("backup", "create", file, "--data-dir", cluster[1].data)
    admin.publish(address, f"password: {encrypt(admin, 'dev/shop', 'Current4Marker')}\n")
    key = make_key(admin, "shop", environment="dev")["key"]
    cluster.wait_converged()
    for node in cluster:
        node.stop()
    refusal = command(
        "backup", "restore", file, "--data-dir", cluster[1].data, "--replace", "--yes", "--node-id", 1, expect=1
    )
    assert has_reason(refusal.stderr, "cluster_restore_ignores_present")

    comparison = latest_comparison(
        [command.json("backup", "compare", file, "--data-dir", node.data) for node in cluster]
    )
    restore_stopped_nodes(command, cluster, file, cluster.nodes, comparison, tmp_path)
    start(cluster)
    cluster.wait_converged()
    assert all("Former7Marker" in Client(node, key).read(address).text for node in cluster)
    stored = {log_in(node).get(config_path(address), headers={"X-Config-Values": "encrypted"}).text for node in cluster}
    assert len(stored) == 1 and "SEALED(" in stored.pop()


def test_empty_nodes_keep_the_access_of_a_later_backup(make_cluster, tmp_path):
    cluster = make_cluster()
    command, file = restore_command(cluster, tmp_path), tmp_path / "one.ccbackup"
    admin, address = log_in(cluster[1]), "dev/shop/default/db.yaml"
    admin.publish(address, "pool: 4\n")
    old_key = make_key(admin, "shop", environment="dev")
    command("backup", "create", file, "--data-dir", cluster[1].data)
    admin.delete(f"/v1/keys/{old_key['id']}", expect=200)
    new_key = make_key(admin, "shop", environment="dev")
    storage = tmp_path / "stored"
    storage.mkdir()
    command("backup", "create", storage, "--data-dir", cluster[1].data)
    seen = admin.publish(address, "pool: 0\n")["revision"]
    for node in cluster:
        node.stop()
        shutil.rmtree(node.data)

    with_storage = restore_command(cluster, tmp_path, CONFIG_CENTER_BACKUP_STORAGE_PATH=str(storage))
    refusal = with_storage("backup", "restore", file, "--data-dir", cluster[1].data, "--yes", "--node-id", 1, expect=1)
    assert has_reason(refusal.stderr, "cluster_restore_ignores_later_backup")
    comparison = with_storage.json("backup", "compare", file, "--data-dir", cluster[1].data)
    restore_stopped_nodes(command, cluster, file, cluster.nodes, comparison, tmp_path)
    start(cluster)
    for node in cluster:
        restored = Client(node, new_key["key"]).read(address)
        assert restored.text == "pool: 4\n" and restored.revision > seen
        assert Client(node, old_key["key"]).get("/v1/whoami").status == 401


def test_node_that_was_not_restored_follows_the_others(make_cluster, tmp_path):
    """The node was stopped, and returns with the log from before the restore. None of that log is applied."""
    cluster = make_cluster()
    address = "dev/shop/default/a"
    admin = log_in(cluster[1])
    admin.publish(address, b"then")
    command = restore_command(cluster, tmp_path)
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", cluster[1].data)
    for number in range(50):
        admin.publish(address, f"lost {number}".encode())
    cluster.wait_converged()
    restore_nodes(command, cluster, created["file"], (1, 2), tmp_path)
    cluster[3].start(wait=False)
    cluster[1].start(wait=False)
    start(cluster)
    cluster.wait_converged()
    for number in cluster.nodes:
        assert log_in(cluster[number]).read(address).body == b"then"
    assert publish(cluster, 3, "by 3")
    cluster.wait_converged()


def test_node_that_is_restored_alone_is_rejected(make_cluster, tmp_path):
    """It would have a vote without the changes that it had acknowledged."""
    cluster = make_cluster()
    publish(cluster, 1, "then")
    cluster.wait_converged()
    command = restore_command(cluster, tmp_path)
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", cluster[1].data)
    restore_nodes(command, cluster, created["file"], cluster.nodes, tmp_path)
    start(cluster)
    acknowledged = publish(cluster, 3, "since then")
    cluster[3].stop()
    cluster[3].wipe()
    restore(command, cluster, 3, created["file"])
    assert has_reason(cluster[3].expect_start_failure(), "nodes_restored_differently")
    cluster[3].wipe()
    cluster.start()
    assert cluster.wait_converged() >= acknowledged


def test_restores_a_cluster_to_a_single_node(make_cluster, tmp_path):
    cluster, alone = make_cluster(), make_cluster(1, start=False)
    admin = log_in(cluster[1])
    admin.publish("dev/shop/default/a", b"then")
    cluster.wait_converged()
    command = restore_command(cluster, tmp_path)
    created = command.json("backup", "create", tmp_path / "one.ccbackup", "--data-dir", cluster[1].data)
    existing = Command(tmp_path / "there", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=SECRETS["security_encryption_key"])
    existing("backup", "restore", created["file"], "--data-dir", alone[1].data, "--yes")
    alone.start()
    assert log_in(alone[1]).read("dev/shop/default/a").body == b"then"
    assert Client(alone[1], admin.token).get("/v1/configs/dev/shop/default/a").status == 401


def test_follower_reports_the_backup_in_its_directory_after_a_restart(make_cluster, tmp_path):
    """As a leader does that has made it and returns as a follower. Without a backup there is no sample."""
    cluster = make_cluster()
    leader = cluster.wait_leader()
    node = next(cluster[number] for number in cluster.nodes if number != leader)
    assert [name for name in node.metrics() if name.startswith("config_center_backup_last")] == []
    command = restore_command(cluster, tmp_path)
    created = command.json("backup", "create", "--data-dir", node.data)
    command("backup", "verify", created["name"], "--data-dir", node.data)
    node.restart()
    wait_until(lambda: node.metrics().get("config_center_backup_last_bytes") == created["bytes"], "it is reported")
    assert node.metrics()["config_center_backup_last_success_timestamp_seconds"] > 0


@pytest.mark.parametrize("difference", ["option", "comparison"])
def test_nodes_that_are_restored_from_one_backup_in_different_ways_do_not_serve(make_cluster, tmp_path, difference):
    cluster = make_cluster()
    command, file = restore_command(cluster, tmp_path), tmp_path / "one.ccbackup"
    publish(cluster, 1, "then")
    cluster.wait_converged()
    command("backup", "create", file, "--data-dir", cluster[1].data)
    publish(cluster, 1, "lost")
    cluster.wait_converged()
    for node in cluster:
        node.stop()

    for number in cluster.nodes:
        if difference == "comparison":
            comparison = command.json("backup", "compare", file, "--data-dir", cluster[number].data)
            restore_stopped_nodes(command, cluster, file, [number], comparison, tmp_path)
        elif number == 3:
            cluster[3].wipe()
            restore(command, cluster, 3, file, "--nothing-newer")
        else:
            cluster[number].wipe()
            restore(command, cluster, number, file)
    for node in cluster:
        node.start(wait=False)
    wait_until(lambda: has_reason(cluster[3].log(), "nodes_restored_differently"), "the node says why")
    for node in cluster:
        node.signal(signal.SIGTERM)
        node.wait_for_exit()


def test_nodes_that_are_restored_from_different_backups_do_not_serve(make_cluster, tmp_path):
    """With a comparison, every backup is restored at the same revision."""
    cluster = make_cluster()
    command, files = restore_command(cluster, tmp_path), {}
    for number in cluster.nodes:
        publish(cluster, number, f"of backup {number}")
        cluster.wait_converged()
        files[number] = tmp_path / f"{number}.ccbackup"
        command("backup", "create", files[number], "--data-dir", cluster[number].data)
    for node in cluster:
        node.stop()

    def restore_from(file, numbers):
        comparison = command.json("backup", "compare", file, "--data-dir", cluster[3].data)
        restore_stopped_nodes(command, cluster, file, numbers, comparison, tmp_path)

    for number, file in files.items():
        restore_from(file, [number])
    for node in cluster:
        node.start(wait=False)
    wait_until(lambda: any(node.process.poll() for node in cluster), "a node gives up")
    for node in cluster:
        wait_until(lambda node=node: has_reason(node.log(), "nodes_restored_differently"), "each node says why")
        node.signal(signal.SIGTERM)
        node.wait_for_exit()

    restore_from(files[3], cluster.nodes)
    start(cluster)
    assert publish(cluster, 1, "after the repeated restore")
