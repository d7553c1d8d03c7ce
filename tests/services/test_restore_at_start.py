"""A cluster whose nodes have all lost their data restores a backup from an object store."""

import contextlib

import pytest

from harness.client import log_in
from harness.cluster.cluster import SECRETS
from harness.cluster.members import readiness, wait_voters, wipe_and_restart
from harness.cluster.publishing import ADDRESS
from harness.command import Command
from harness.errors import has_reason
from harness.node import wait_until
from harness.object_stores import BUCKET, FakeAzure


@pytest.fixture
def store():
    with contextlib.closing(FakeAzure()) as store:
        yield store


def test_restores_once_when_no_node_has_data(make_cluster, store, tmp_path):
    storage = {
        f"backup_storage_{name}": value for name, value in {**store.settings(store.port), "path": BUCKET}.items()
    }
    cluster = make_cluster(**storage)
    variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in {**storage, **SECRETS}.items()}
    command = Command(tmp_path / "home", **variables)

    def back_up(content):
        log_in(cluster[1]).publish(ADDRESS, content)
        return command.json("backup", "create", "--data-dir", cluster[1].data)["name"]

    def lose_all(restore_from):
        for node in cluster:
            if node.running:
                node.kill()
            node.wipe()
            node.settings["backup_restore_from"] = restore_from
        cluster.token = None

    def contents():
        cluster.start()
        wait_voters(cluster, 3)
        cluster.wait_converged()
        return {cluster.client(number).read(ADDRESS).body for number in cluster.nodes}

    first = back_up(b"first")
    log_in(cluster[1]).put("/v1/environments/staging", {"approvals": 2}, expect=200)
    back_up(b"second")
    lose_all(first)
    cluster[1].start(wait=False)
    cluster[2].start(wait=False)
    wait_until(lambda: "node 3 at" in readiness(cluster[1]), "it waits for the node that may have data")
    cluster[3].start(wait=False)
    wait_until(lambda: "restoring a backup" in cluster[1].log_since_start(), "the first node restores")
    cluster[1].kill()
    assert contents() == {b"first"}
    assert log_in(cluster[2]).get("/v1/environments/staging").json()["approvals"] == 2, "from the latest backup"

    back_up(b"after the restore")
    log_in(cluster[1]).publish(ADDRESS, b"in no backup")
    wipe_and_restart(cluster, 1)
    assert contents() == {b"in no backup"}

    lose_all(first)
    cluster[2].start(wait=False)
    cluster[3].start(wait=False)
    assert has_reason(cluster[1].expect_start_failure(), "restored_since_backup")
    lose_all("latest")
    assert contents() == {b"after the restore"}
