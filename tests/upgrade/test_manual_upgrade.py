"""An upgrade to the next command version and the two ways back, as docs/operators/cluster.md describes them.

Shop.in_use() has what must hold at each stage: no request fails, and nothing that was acknowledged is lost."""

import contextlib

import pytest

from harness import baking, changes
from harness.accounts import make_key
from harness.client import Client, config_path
from harness.node import wait_until
from harness.real_clients import ADDRESS
from harness.upgrade.next_release import TEST_VERSION, assert_gate_is_closed, command_versions, wait_until_gate_opens
from harness.upgrade.processes import OBSERVER, VOTERS, ManualCluster
from harness.upgrade.shop import Shop


@pytest.fixture
def cluster(tmp_path):
    with contextlib.closing(ManualCluster(tmp_path)) as cluster:
        yield cluster.start()


@pytest.fixture
def shop(cluster, tmp_path):
    with contextlib.closing(Shop(cluster.cluster, cluster.balancer, tmp_path / "clients")) as shop:
        yield shop.start()


@pytest.fixture
def stage(cluster, shop):
    """with stage(name): the body runs under real clients, and leaves all nodes with the same data."""

    @contextlib.contextmanager
    def run(name):
        with shop.in_use(name):
            yield
        cluster.check_same_data()

    return run


def test_one_upgraded_node_goes_back_by_fetching_the_state_again(cluster, stage):
    leader = cluster.cluster.wait_leader()
    with stage("new-leader"):
        cluster.upgrade(leader)
        cluster.transfer_leadership(leader)
    with stage("old-voter"):
        cluster.roll_back_node(leader)
    with stage("observer"):
        cluster.upgrade(OBSERVER)
        cluster.roll_back_node(OBSERVER)


def test_all_nodes_are_upgraded_one_by_one_and_go_back_by_the_backup(cluster, shop, stage):
    key = make_key(shop.admin, "shop")
    backup, value_in_backup = cluster.back_up(), shop.value

    cluster.transfer_leadership(3)
    with stage("one-voter"):
        cluster.upgrade(1)
    with stage("two-voters"):
        cluster.upgrade(2)
        cluster.transfer_leadership(1)
    with stage("three-voters"):
        cluster.upgrade(3)
    assert_gate_is_closed(cluster.cluster.client(1))
    with stage("all-nodes"):
        cluster.upgrade(OBSERVER)
        wait_until_gate_opens(cluster.cluster.client(1))
        shop.admin.delete(f"/v1/keys/{key['id']}", expect=200)
    assert command_versions(cluster.cluster) == {TEST_VERSION}

    revision = cluster.cluster.latest_revision()
    listed = cluster.roll_back_cluster(backup)
    assert shop.expect_restore(value_in_backup) <= listed
    assert TEST_VERSION not in command_versions(cluster.cluster)
    assert shop.admin.read(ADDRESS).revision > revision
    Client(cluster.balancer, key["key"], validate=False).get(config_path(ADDRESS), expect=401)
    cluster.check_same_data()

    with stage("second-attempt"):
        cluster.upgrade(1)
    found = cluster.cluster.client(1).items("/v1/configs", q="value=second-attempt", **{"in": "content"})
    assert [item["address"] for item in found] == [ADDRESS]


def test_changes_that_are_open_waiting_rolling_out_or_baking_go_on(cluster):
    def publish(content):
        return qa.admin.publish(other, content, expect=202)["changes"][0]["number"]

    def read_all():
        members = "state", "blocked_by", "baking_until", "publisher"
        return [[changes.read(qa.admin, number).get(member) for member in members] for number in numbers]

    with contextlib.closing(baking.Shop(cluster.balancer, cluster.cluster.client(1), "qa")) as qa:
        other = f"{qa.scope}/default/mail.yaml"
        baked = qa.publish()
        qa.set_policy(steps={"instances": 1, "percents": [100], "interval": "1h"})
        rolling, waiting = publish("sender: a\n"), publish("sender: b\n")
        opened = changes.open_change(qa.admin, f"{qa.scope}/default/cache.yaml", "ttl: 1\n")["number"]
        numbers = opened, waiting, rolling, baked
        before = read_all()
        assert [each[0] for each in before] == ["open", "open", "rolling_out", "published"] and before[1][1] == rolling

        for number in *VOTERS, OBSERVER:
            cluster.upgrade(number)
            qa.wait_for_polls(2)
        qa.admin = cluster.cluster.client(1)
        wait_until_gate_opens(qa.admin)
        assert read_all() == before

        changes.stop(qa.admin, rolling)
        qa.wait_for(waiting, lambda change: change["state"] == "rolling_out", "the waiting change starts")
        changes.stop(qa.admin, waiting)
        qa.fails = lambda values: values["pool"] == 2
        qa.wait_for(baked, lambda change: change["state"] == "rolled_back", "the baking change is rolled back")
        changes.publish(qa.admin, opened, headers={"X-Config-Emergency": "a test"})
        wait_until(lambda: all(program.values.get("ttl") == 1 for program in qa.programs), "all have the open change")
        qa.wait_until_all_have(1)
    cluster.check_same_data()
