"""Keys that no field takes: how they are reported, and when they are refused as misspelled."""

import json

import pytest

from harness.changes import start_gray, stop

FIRST = {"greeting": "hello", "pool": {"size": 8}, "note": "unused from the start"}


def publish(shop, content):
    shop.commit({"order.yaml": json.dumps(content)})


@pytest.mark.parametrize(
    "content, lost, new",
    [
        ({"greting": "s3cret", "pool": {"size": 8}}, "greeting", "greting"),
        ({"greeting": "s3cret", "pool": {"capacity": 9}}, "pool.size", "pool.capacity"),
        ({"greeting": "s3cret", "pol": {"size": 9}}, "pool", "pol"),
        pytest.param({"greeting": "s3cret", "pool": None, "size": 9}, "pool", "size", id="lost indentation"),
    ],
)
def test_change_is_refused_if_a_field_loses_its_key_and_an_unused_one_appears(start, shop, content, lost, new):
    publish(shop, FIRST)
    programs = start(shop).get("hello", size=8)
    publish(shop, {**content, "note": FIRST["note"]})
    listed = shop.wait_state(programs, "refused", f"{lost} is gone, and no field takes the new key {new}")
    assert "s3cret" not in json.dumps(listed)
    programs.assert_values_unchanged()
    publish(shop, {**FIRST, "greeting": "corrected"})
    shop.wait_state(programs.get("corrected", size=8), "applied")


def test_key_can_be_removed_and_an_unused_one_added_in_separate_changes(start, shop):
    publish(shop, FIRST)
    programs = start(shop).get("hello", size=8)
    publish(shop, {"greeting": "removed", "note": "still unused"})
    programs.get("removed")
    publish(shop, {"greeting": "added", "pol": {"size": 8}})
    shop.wait_state(programs.get("added"), "applied")


def test_keys_are_compared_with_the_applied_content_and_not_with_a_refused_one(start, shop):
    publish(shop, FIRST)
    programs = start(shop).get("hello", size=8)
    publish(shop, {"greeting": "throw in listener", "pool": {"size": 8}, "pol": 1})
    shop.wait_state(programs.get("throw in listener", size=8).get("hello", size=8), "refused", "listener")
    publish(shop, {"greeting": "bye", "pol": 1})
    shop.wait_state(programs, "refused", "pool is gone")


def test_process_that_starts_after_a_correction_takes_its_rollback_but_not_the_same_typo_again(start, shop):
    publish(shop, typo := {"greeting": "typo", "pool": {"szie": 8}})
    publish(shop, corrected := {"greeting": "corrected", "pool": {"size": 8}})
    programs = start(shop).get("corrected", size=8)
    shop.admin.post(f"/v1/releases/{shop.config}", query={"rollback": 1}, expect=(200, 201))
    shop.wait_state(programs.get("typo"), "applied")
    publish(shop, corrected)
    shop.wait_state(programs.get("corrected", size=8), "applied")
    publish(shop, typo)
    shop.wait_state(programs, "refused", "pool.size is gone, and no field takes the new key pool.szie")
    programs.assert_values_unchanged()


def test_process_that_starts_on_a_gray_correction_takes_its_stop(start, shop):
    publish(shop, {"greeting": "typo", "pool": {"szie": 8}})
    change = start_gray(shop.admin, shop.config, "greeting: corrected\npool: {size: 8}\n", labels=["blue"])
    programs = start(shop, labels="blue").get("corrected", size=8)
    stop(shop.admin, change)
    shop.wait_state(programs.get("typo"), "applied")


def test_rollback_must_pass_the_other_checks(start, shop):
    publish(shop, {"greting": "typo", "pool": {"size": 0}})
    publish(shop, FIRST)
    programs = start(shop).get("hello", size=8)
    shop.admin.post(f"/v1/releases/{shop.config}", query={"rollback": 1}, expect=(200, 201))
    shop.wait_state(programs, "refused", "pool.size must be positive")
    programs.assert_values_unchanged()


def test_start_is_never_refused_for_a_misspelled_key(start, shop):
    publish(shop, FIRST)
    start(shop).get("hello", size=8).close()
    publish(shop, {"greeting": "bye", "pol": {"size": 8}})
    shop.wait_state(start(shop).get("bye"), "applied")


def test_unused_keys_of_the_applied_content_are_reported(start, shop, stub_proxy):
    def assert_reported(keys, state="applied"):
        shop.wait_state(programs, state)
        for program in programs:
            assert stub_proxy.requests(program.name)[-1].json().get("unused_keys") == keys, program.name

    publish(shop, {"greeting": "hello"})
    programs = start(shop, servers=[stub_proxy]).get("hello")
    assert_reported([])
    publish(shop, {"greeting": "unused", "zone": 1, "pool": {"idle": 2}, "cache": {"ttl": 3, "size": 4}})
    programs.get("unused")
    assert_reported(unused := ["cache", "pool.idle", "zone"])
    publish(shop, {"greeting": "throw in check", "pool": {}, "other": 1})
    assert_reported(unused, "refused")
    many = [f"key{number:03}" for number in range(250)]
    publish(shop, {"greeting": "many", "pool": {}, **dict.fromkeys(reversed(many), 1)})
    programs.get("many")
    assert_reported(many[:200])
