"""Nodes without data that find the backups of their cluster: docs/operators/backup.md#restore-at-startup."""

from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until

ADDRESS = "dev/shop/default/a"


def test_one_empty_node_rejoins_but_empty_nodes_form_no_new_cluster(make_cluster, tmp_path):
    cluster = make_cluster(backup_storage_path=tmp_path / "backups")
    cluster.client(1).publish(ADDRESS, b"a=1")
    cluster.wait_converged()
    variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in cluster[1].settings.items()}
    Command(tmp_path / "cli", DATA_DIR=str(cluster[1].data), **variables)("backup", "create")

    cluster[1].stop()
    cluster[1].wipe()
    cluster[1].start()
    cluster.wait_converged()
    assert cluster.client(1).read(ADDRESS).body == b"a=1"

    # With local storage, only the node that made a backup has it.
    cluster.stop()
    for node in cluster:
        node.wipe()
        if node is not cluster[1]:
            node.settings["backup_storage_path"] = tmp_path / "no backups"
        node.start(wait=False)
    for number in (2, 3):
        node = cluster[number]
        wait_until(lambda node=node: "whether it finds backups" in node.log_since_start(), "it waits for node 1")
    assert has_reason(cluster[1].log_since_start(), "waits_beside_backups")
    assert not any("forming a cluster" in node.log_since_start() for node in cluster)

    cluster.stop()
    for node in cluster:
        node.settings["backup_restore_from"] = "latest"
    cluster.token = None
    cluster.start().wait_converged()
    assert cluster.client(3).read(ADDRESS).body == b"a=1"
