"""Rolling upgrades of three nodes, between two command versions of the current program."""

from harness.client import config
from harness.errors import has_reason
from harness.node import wait_until
from harness.upgrade.next_release import (
    TEST_VERSION,
    assert_gate_is_closed,
    command_versions,
    install,
    wait_until_gate_opens,
)

KEY = "dev/shop/default/upgrade.txt"


def restart(group, number, *, upgraded):
    group[number].stop()
    install(group[number], upgraded=upgraded)
    group[number].start()
    group.wait_caught_up()


def assert_nodes_work_together(group, content):
    """Each node accepts a change, and then all have the same state."""
    for node in group:
        client, text = group.client(node.number), f"{content}, by node {node.number}"
        # A change of the leader can fail a request.
        wait_until(
            lambda c=client, t=text: c.put(config(KEY), t).status in (200, 201), f"node {node.number} accepts a change"
        )
    group.wait_one()


def test_version_is_raised_only_after_the_last_node_is_upgraded(make_group):
    group = make_group()
    assert_nodes_work_together(group, "before")
    [before] = command_versions(group)
    assert before < TEST_VERSION

    for number in (1, 2):
        restart(group, number, upgraded=True)
        assert_nodes_work_together(group, f"{number} upgraded")
    # An upgraded node leads: first without the old node, then with it.
    group[3].stop()
    group.wait_leader(other_than=3)
    group[3].start()
    assert_nodes_work_together(group, "an upgraded node has led")
    assert command_versions(group) == {before}
    assert_gate_is_closed(group.client(2))

    restart(group, 1, upgraded=False)
    assert_nodes_work_together(group, "one upgrade undone")
    restart(group, 3, upgraded=True)
    assert_nodes_work_together(group, "another node is the last")
    assert command_versions(group) == {before}
    assert_gate_is_closed(group.client(2))

    restart(group, 1, upgraded=True)
    wait_until(lambda: command_versions(group) == {TEST_VERSION}, "the leader raises the version")
    wait_until_gate_opens(group.client(2))
    assert_nodes_work_together(group, "after")


def test_old_release_is_refused_after_the_upgrade(make_group):
    group = make_group(start=False)
    for node in group:
        install(node, upgraded=True)
    group.start()
    wait_until(lambda: command_versions(group) == {TEST_VERSION}, "the cluster uses the version of its nodes")
    old = group[3]
    old.stop()
    install(old, upgraded=False)
    assert has_reason(old.refusal(), "state_commands_too_new")

    # Without data it starts, but cannot join.
    old.wipe()
    old.start(wait=False)
    wait_until(lambda: has_reason(old.log_since_start(), "node_too_old_for_cluster"), "the node logs what to do")
    assert old.probe("/readyz") != 200
    old.kill()

    install(old, upgraded=True)
    old.start()
    group.wait_caught_up()
    assert_nodes_work_together(group, "joined again")
    assert command_versions(group) == {TEST_VERSION}
