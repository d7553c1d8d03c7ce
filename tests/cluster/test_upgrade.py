"""Rolling upgrades of three nodes, between two command versions of the current program."""

from harness.client import config_path
from harness.errors import has_reason
from harness.node import wait_until
from harness.upgrade.next_release import (
    TEST_VERSION,
    assert_gate_is_closed,
    command_versions,
    install,
    wait_until_gate_opens,
)

ADDRESS = "dev/shop/default/upgrade.txt"


def restart(cluster, number, *, upgraded):
    cluster[number].stop()
    install(cluster[number], upgraded=upgraded)
    cluster[number].start()
    cluster.wait_caught_up()


def assert_nodes_work_together(cluster, content):
    """Each node accepts a change, and then all have the same state."""
    for node in cluster:
        client, text = cluster.client(node.number), f"{content}, by node {node.number}"
        # A change of the leader can fail a request.
        wait_until(
            lambda c=client, t=text: c.put(config_path(ADDRESS), t).status in (200, 201),
            f"node {node.number} accepts a change",
        )
    cluster.wait_converged()


def test_version_is_raised_only_after_the_last_node_is_upgraded(make_cluster):
    cluster = make_cluster()
    assert_nodes_work_together(cluster, "before")
    [before] = command_versions(cluster)
    assert before < TEST_VERSION

    for number in (1, 2):
        restart(cluster, number, upgraded=True)
        assert_nodes_work_together(cluster, f"{number} upgraded")
    # An upgraded node leads: first without the old node, then with it.
    cluster[3].stop()
    cluster.wait_leader(other_than=3)
    cluster[3].start()
    assert_nodes_work_together(cluster, "an upgraded node has led")
    assert command_versions(cluster) == {before}
    assert_gate_is_closed(cluster.client(2))

    restart(cluster, 1, upgraded=False)
    assert_nodes_work_together(cluster, "one upgrade undone")
    restart(cluster, 3, upgraded=True)
    assert_nodes_work_together(cluster, "another node is the last")
    assert command_versions(cluster) == {before}
    assert_gate_is_closed(cluster.client(2))

    restart(cluster, 1, upgraded=True)
    wait_until(lambda: command_versions(cluster) == {TEST_VERSION}, "the leader raises the version")
    wait_until_gate_opens(cluster.client(2))
    assert_nodes_work_together(cluster, "after")


def test_old_release_is_rejected_after_the_upgrade(make_cluster):
    cluster = make_cluster(start=False)
    for node in cluster:
        install(node, upgraded=True)
    cluster.start()
    wait_until(lambda: command_versions(cluster) == {TEST_VERSION}, "the cluster uses the version of its nodes")
    old = cluster[3]
    old.stop()
    install(old, upgraded=False)
    assert has_reason(old.expect_start_failure(), "state_commands_too_new")

    # Without data it starts, but cannot join.
    old.wipe()
    old.start(wait=False)
    wait_until(lambda: has_reason(old.log_since_start(), "node_too_old_for_cluster"), "the node logs what to do")
    assert old.probe("/readyz") != 200
    old.kill()

    install(old, upgraded=True)
    old.start()
    cluster.wait_caught_up()
    assert_nodes_work_together(cluster, "joined again")
    assert command_versions(cluster) == {TEST_VERSION}
