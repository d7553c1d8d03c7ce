"""Nodes that end, hang, fall behind, or are replaced."""

import shutil

import pytest

from harness.client import log_in
from harness.command import Command
from harness.conformance.application import Application
from harness.conformance.stub_proxy import StubProxy, error
from harness.node import wait_until


def cut_off(cluster, number):
    """Returns when the node is stale, and the others have a leader."""
    cluster[number].proxy.refuse()
    wait_until(lambda: cluster.fetch_status(number)["stale"], f"node {number} is stale")
    cluster.wait_leader(other_than=number)


@pytest.fixture
def shop(cluster):
    """Has "hello" at all nodes, and publishes at node 1."""
    shop = Application(cluster.client(1))
    shop.publish("hello")
    cluster.wait_caught_up()
    return shop


@pytest.fixture
def at_node_3(start, shop, cluster, closing):
    """Programs that know nodes 1 and 3, and wait at node 3."""
    first = closing(StubProxy(cluster[1])).respond_with(error(503))
    programs = start(shop, servers=[first, cluster[3]]).get("hello")
    shop.wait_state(programs, "applied")
    first.forward()
    return programs


def test_any_node_can_be_killed(start, shop, cluster):
    programs = start(shop, servers=list(cluster)).get("hello")
    for node in cluster:
        node.kill()
        shop.admin = cluster.client(node.number % 3 + 1)
        shop.publish(f"without {node.number}")
        programs.get(f"without {node.number}")
        node.start()


def test_program_leaves_a_node_that_hangs(at_node_3, shop, cluster):
    cluster[3].pause()
    shop.publish("bye")
    at_node_3.get("bye")


def test_program_leaves_a_stale_node(at_node_3, shop, cluster):
    cut_off(cluster, 3)
    shop.publish("bye")
    at_node_3.get("bye")


def test_start_takes_a_stale_snapshot_only_if_there_is_no_other(start, shop, cluster, closing):
    cut_off(cluster, 3)
    shop.publish("bye")
    stale = [closing(StubProxy(cluster[3])) for _ in range(7)]  # after the shuffle, one of them is probably the first
    start(shop, servers=[*stale, cluster[1]], copies="none").get("bye")
    start(shop, servers=stale[:2], copies="none").get("hello")


def test_stale_node_that_lacks_the_access_key_does_not_fail_the_start(start, shop, cluster, closing):
    cut_off(cluster, 3)
    shop.renew_access_key()
    stub_proxy = closing(StubProxy(cluster[3]))
    programs = start(shop, "--start-timeout", "3600", servers=[stub_proxy])
    stub_proxy.wait_for(programs, 2)
    stub_proxy.forward(cluster[1])
    programs.get("hello")


def test_program_never_goes_back_in_time(start, shop, cluster, closing):
    cut_off(cluster, 3)
    shop.publish("newer")
    balancer = closing(StubProxy(cluster[1]))
    programs = start(shop, servers=[balancer]).get("newer")
    balancer.forward(cluster[3]).wait_for(programs, 2)
    programs.assert_values_unchanged()
    programs.close()

    programs = start(shop, "--start-timeout", "1", servers=[balancer]).get("newer")
    shop.publish("newest")
    cluster[3].proxy.heal()
    programs.get("newest")


@pytest.mark.parametrize("mode", ["restore", "new installation"])
def test_program_follows_a_server_that_begins_again(start, make_node, closing, tmp_path, mode):
    settings = {"security_encryption_key": "ab" * 32, "backup_storage_path": str(tmp_path / "backups")}
    node = make_node(security_anonymous_read="true", **settings)
    cli = Command(tmp_path / "operator", **{f"CONFIG_CENTER_{name.upper()}": value for name, value in settings.items()})
    shop, stub_proxy = Application.at(node), closing(StubProxy(node))
    shop.publish("in the backup")
    backup = cli.json("backup", "create", "--data-dir", node.data)["file"]
    for number in range(5):
        shop.publish(f"lost {number}")
    programs = start(shop, servers=[stub_proxy], token=None).get("lost 4")

    stub_proxy.respond_with(error(503))
    node.kill()
    shutil.rmtree(node.data)
    if mode == "restore":
        cli("backup", "restore", backup, "--data-dir", node.data, "--yes")
    else:
        node.settings["backup_restore_from"] = "none"
    shop.admin = log_in(node.start())
    if mode == "new installation":
        shop.publish("in the backup")
    stub_proxy.forward()
    programs.get("in the backup")
    shop.publish("bye")
    programs.get("bye")
