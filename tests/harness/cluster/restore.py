"""Restores a cluster from a backup, as described in docs/operators/backup.md."""

import json

from harness.cluster.cluster import SECRETS
from harness.command import Command


def restore_command(cluster, tmp_path, **variables):
    return Command(
        tmp_path / "home",
        CONFIG_CENTER_RAFT_SECRET=SECRETS["raft_secret"],
        CONFIG_CENTER_RAFT_PEERS=cluster.peers(),
        CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=SECRETS["security_encryption_key"],
        **variables,
    )


def restore(command, cluster, number, file, *args):
    return command.json(
        "backup",
        "restore",
        file,
        "--data-dir",
        cluster[number].data,
        "--node-id",
        number,
        "--address",
        cluster.raft_addresses[number],
        "--yes",
        *args,
    )


def latest_comparison(comparisons):
    """Of `backup compare` on stopped nodes: the leader's own jobs can commit changes after one has stopped."""
    return max(comparisons, key=lambda item: (item["revision"], item["applied"]))


def restore_nodes(command, cluster, file, numbers, tmp_path):
    """Stops all nodes and restores these; the revisions that they will be at."""
    for number in cluster.nodes:
        cluster[number].stop()
    comparisons = [command.json("backup", "compare", file, "--data-dir", node.data) for node in cluster]
    return restore_stopped_nodes(command, cluster, file, numbers, latest_comparison(comparisons), tmp_path)


def restore_stopped_nodes(command, cluster, file, numbers, comparison, tmp_path):
    """Restores these nodes with one result of `backup compare`; the revisions that they will be at."""
    since = tmp_path / "since.json"
    since.write_text(json.dumps(comparison))
    return {
        restore(command, cluster, number, file, "--since", since, "--replace")["restored_revision"]
        for number in numbers
    }


def start(cluster):
    cluster.token = None  # sessions ended
    cluster.start()
