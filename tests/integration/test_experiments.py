"""A rollout proves the cause before it acts: docs/reference/change-rules.md#experiments."""

import contextlib

import pytest

from harness.baking import NEW, OLD, STEPS, Shop
from harness.changes import read
from harness.client import Client, config_path
from harness.node import Node, wait_until

pytestmark = [pytest.mark.ci, pytest.mark.long]
CANARY_STEPS = {"instances": 1, "percents": [100], "interval": "6s", "bake_time": "1h"}
EMERGENCY = {"X-Config-Emergency": "a test"}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("experiments")).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def make_shop(node, admin, app):
    with contextlib.ExitStack() as stack:
        yield lambda size=3: stack.enter_context(contextlib.closing(Shop(node, admin, app, size)))


def start_rollout(shop, content=NEW, **steps):
    shop.set_policy(steps=CANARY_STEPS | steps)
    return shop.admin.publish(shop.address, content, expect=202)["changes"][0]["number"]


def wait_for_end(shop, number):
    return shop.wait_for(number, lambda change: change["state"] != "rolling_out", "the steps end")


def test_one_instance_goes_without_the_change_twice_before_a_rollback(make_shop):
    shop = make_shop(1)
    number = shop.publish()
    shop.fails = lambda values: values["pool"] == 2
    assert (shop.wait_for_stop(number)["state"], shop.content()) == ("rolled_back", OLD)
    assert shop.programs[0].pools[:5] == [1, 2, 1, 2, 1]


def test_a_new_config_that_does_late_harm_is_taken_away_again(make_shop, admin):
    shop = make_shop()
    extra = f"{shop.scope}/default/extra.yaml"
    number = shop.publish("extra: 1\n", extra)
    shop.fails = lambda values: "extra" in values
    assert shop.wait_for_stop(number)["state"] == "rolled_back"
    admin.get(config_path(extra), expect=404)


def test_a_declaration_takes_the_steps_and_is_stopped_like_any_change_of_values(make_shop, admin):
    shop = make_shop()
    admin.publish(f"{shop.scope}/default/application-small.yaml", "pool: 2\n")
    shop.refuses = lambda program, values: values["pool"] == 2
    shop.set_policy(steps=CANARY_STEPS)
    declaration = f"profiles:\n  {shop.name}: [small]\n"
    number = admin.publish(f"{shop.scope}/default/merge-order.yaml", declaration, expect=202)["changes"][0]["number"]
    stop = wait_for_end(shop, number)["stop"]
    assert (stop["kind"], stop["spared_count"]) == ("refused", 2)


def test_a_bad_emergency_is_named_and_nothing_is_undone(make_shop, admin):
    shop = make_shop()
    number = shop.publish()
    extra = f"{shop.scope}/default/extra.yaml"
    emergency = admin.publish(extra, "extra: 1\n", headers=EMERGENCY)["change"]
    shop.fails = lambda values: "extra" in values
    assert shop.wait_for_stop(emergency)["stop"]["rollback_withheld"] == "person"
    wait_until(lambda: all("extra" in program.values for program in shop.programs), "all have it again")
    assert "stop" not in read(admin, number) and all(set(each.pools[1:]) == {2} for each in shop.programs)


def test_a_publish_of_one_config_ends_the_withholding_of_the_whole_change(make_shop, admin):
    shop = make_shop()
    extra = f"{shop.scope}/default/extra.yaml"
    edits = [{"address": shop.address, "content": NEW}, {"address": extra, "content": "extra: 1\n"}]
    number = admin.post("/v1/configs", {"configs": edits}, expect=202).json()["changes"][0]["number"]
    shop.wait_for(number, lambda change: "baking_until" in change, "the change bakes")
    shop.fails = lambda values: True
    name = shop.wait_for_experiment(number, "running")["withheld"][0]
    instance, headers = Client(shop.node, shop.token, validate=False), {"X-Config-Instance": name}
    assert instance.get(config_path(shop.address), headers=headers, expect=200).text == OLD
    snapshot = instance.post(f"/v1/merged/{shop.scope}/default", {}, headers=headers, expect=200).json()
    assert snapshot["in_progress"] and snapshot["rollback"] and "extra" not in snapshot["values"]
    admin.publish(extra, "extra: 2\n", headers=EMERGENCY)
    assert instance.get(config_path(shop.address), headers=headers, expect=200).text == NEW


def test_a_later_rollout_of_another_key_follows_the_rollback(make_shop, admin):
    shop = make_shop(4)
    number = shop.publish()
    shop.fails = lambda values: values["pool"] == 2
    shop.wait_for_experiment(number, "running")
    later = start_rollout(shop, NEW + "note: later\n")
    assert shop.wait_for_stop(number)["state"] == "rolled_back"
    assert wait_for_end(shop, later)["state"] == "published" and shop.content() == OLD + "note: later\n"


def test_the_first_of_two_changes_to_one_config_is_found_and_undone_alone(make_shop, admin, cli):
    shop = make_shop()
    number = shop.publish()
    later = admin.publish(shop.address, NEW + "note: later # stays\n", headers=EMERGENCY)["change"]
    shop.fails = lambda values: values["pool"] == 2
    wait_until(lambda: "change withheld" in cli("instances", shop.scope).stdout, "an experiment shows", 120)
    assert shop.wait_for_stop(number)["state"] == "rolled_back"
    assert shop.content() == OLD + "note: later # stays\n"
    assert read(admin, later)["state"] == "published" and "stop" not in read(admin, later)
    shop.wait_until_all_have(1)
    assert all(program.values["note"] == "later" for program in shop.programs)


def test_a_snapshot_says_when_it_takes_something_back(make_shop, admin, cli):
    shop = make_shop(1)
    instance = Client(shop.node, shop.token, validate=False)

    def is_rollback():
        path, headers = f"/v1/merged/{shop.scope}/default", {"X-Config-Instance": "shop-0"}
        return instance.post(path, {}, headers=headers, expect=200).json().get("rollback", False)

    number = start_rollout(shop, interval="1h")
    shop.wait_until_all_have(2)
    assert not is_rollback()
    cli("change", "stop", number)
    assert is_rollback()
    shop.set_policy(steps=STEPS)
    number = shop.publish()
    assert not is_rollback()
    cli("rollback", "--change", number, "--yes")
    assert is_rollback()


def test_no_instance_returns_to_an_address_after_the_new_one_has_worked(make_shop):
    shop = make_shop()
    number = shop.publish(NEW + "db_host: db-2\n")
    shop.wait_for_polls(3)
    shop.fails = lambda values: True
    change = shop.wait_for_stop(number)
    assert change["stop"]["rollback_withheld"] == "address" and "experiment" not in change["evidence"]
    assert [program.pools for program in shop.programs] == [[1, 2]] * 3


def test_a_canary_on_a_bad_host_is_checked_on_a_second(make_shop):
    shop = make_shop(4)
    number = start_rollout(shop)
    [canary] = wait_until(lambda: [each.name for each in shop.programs if each.values["pool"] == 2], "one has it")
    shop.bad_hosts.add(canary)
    shop.wait_for(number, lambda change: len(change["audience"].get("members", [])) == 2, "a second has it")
    assert wait_for_end(shop, number)["state"] == "published"


def test_a_retry_avoids_the_accused(make_shop, cli):
    shop = make_shop(4)
    shop.fails = lambda values: values["pool"] == 2
    number = start_rollout(shop)
    stop = wait_for_end(shop, number)["stop"]
    assert (stop["kind"], len(stop["instances"])) == ("failing", 2)
    shop.wait_until_all_have(1)
    cli("change", "retry", number, "--no-wait")
    canaries = wait_until(lambda: {each.name for each in shop.programs if each.values["pool"] == 2}, "one has it")
    assert not canaries & set(stop["instances"])


@pytest.mark.parametrize("is_fix", [False, True])
def test_steps_wait_for_the_end_of_an_outage_unless_the_change_ends_it(make_shop, is_fix):
    shop = make_shop()
    shop.fails = lambda values: not is_fix or values["pool"] == 1
    number = start_rollout(shop)
    if not is_fix:
        change = shop.wait_for(number, lambda change: "failing too" in change.get("problem", ""), "the steps wait")
        assert change["audience"]["percent"] == 0
        shop.fails = lambda values: False
    assert wait_for_end(shop, number)["state"] == "published"


@pytest.mark.parametrize("later_edit", ["", "note: later\n"])
def test_failed_starts_undo_a_change_long_after_its_baking(make_shop, admin, later_edit):
    shop = make_shop()
    shop.set_policy(steps=STEPS | {"bake_time": "1s"})
    shop.starts = lambda values: values["port"] == 80
    number = shop.publish(OLD.replace("80", "81"))
    if later_edit:
        later = admin.publish(shop.address, shop.content() + later_edit, expect=202)["changes"][0]["number"]
        assert wait_for_end(shop, later)["state"] == "published"
    shop.wait_for_polls(10)
    shop.programs[0].is_restarting = True
    assert (shop.wait_for_stop(number)["state"], shop.content()) == ("rolled_back", OLD + later_edit)
    wait_until(lambda: all(program.has_started for program in shop.programs), "all run")


def test_a_rule_makes_the_first_step_wait_for_a_restart(make_shop):
    shop = make_shop()
    number = start_rollout(shop, OLD.replace("80", "81"), interval="1s", wait_for_restart=True)
    change = shop.wait_for(number, lambda change: "restart needed" in change.get("problem", ""), "the steps wait")
    [canary] = [program for program in shop.programs if [program.name] == change["audience"]["members"]]
    canary.is_restarting = True
    assert wait_for_end(shop, number)["state"] == "published"


@pytest.mark.parametrize(("size", "state"), [(1, "paused"), (4, "stopped")])
def test_a_change_that_makes_programs_exit_is_never_published(make_shop, size, state):
    shop = make_shop(size)
    shop.exits = lambda values: values["pool"] == 2
    assert wait_for_end(shop, start_rollout(shop))["state"] == state
    assert sum(program.is_stopping for program in shop.programs) == min(size, 2)


@pytest.mark.parametrize(("refusing", "production"), [(3, True), (2, True), (3, False)])
def test_without_steps_only_production_undoes_what_all_instances_refuse(make_shop, admin, refusing, production):
    shop = make_shop()
    shop.set_policy(steps=None, production=production)
    shop.refuses = lambda program, values: values["pool"] == 2 and program in shop.programs[:refusing]
    number = admin.publish(shop.address, NEW)["change"]
    shop.wait_for_stop(number)
    if refusing == 3 and production:
        wait_until(lambda: shop.content() == OLD, "it is undone")
    else:
        shop.wait_for_polls(5)
        assert shop.content() == NEW


def test_the_key_of_a_pipeline_rolls_nothing_back(make_shop, admin):
    shop = make_shop()
    number = shop.publish()
    body = {"application": shop.name, "environment": shop.name, "role": "developer"}
    shop.start_refusing_program(admin.post("/v1/keys", body, expect=201).json()["key"])
    shop.wait_for_polls(5)
    assert read(admin, number)["state"] == "published"
