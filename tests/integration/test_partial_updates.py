"""An update names only the fields that it changes. The others stay, also if someone changes them at the same time."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.changes import CHANGES, change_path, publish, read, review, start_gray, stop, target
from harness.client import Client
from harness.errors import has_reason
from harness.node import Node
from harness.receivers import WebhookReceiver

pytestmark = pytest.mark.ci

HOOK = "http://127.0.0.1:1/check"
GUARD = {"webhook_url": HOOK, "token": "first", "on_failure": "stop"}
SHOWN = {"webhook_url": "http://127.0.0.1:1/…", "on_failure": "stop"}
STEPS = {"instances": 2, "percents": [30, 100], "interval": "1h", "bake_time": "2h", "auto_rollback": False}
WEEKEND = {"weekly": "Fri 16:00-Mon 08:00", "zone": "Europe/Berlin", "reason": "weekend"}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("updates"), notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


class Rules:
    """The rules of a new environment, or of a new team in it."""

    def __init__(self, admin, name, owner):
        self.admin, self.name, self.owner = admin, name, owner
        admin.put(f"/v1/environments/{name}", {}, expect=201)
        admin.put(f"/v1/teams/{name}", {}, expect=201)
        self.path = f"/v1/environments/{name}" if owner == "environment" else f"/v1/teams/{name}/rules/{name}"
        self.command = ("env", "set", name) if owner == "environment" else ("team", "rules", name, name)

    def put(self, expect=200, **body):
        return self.admin.put(self.path, body, expect=expect)

    def get(self):
        if self.owner == "environment":
            return self.admin.get(self.path, expect=200).json()
        return self.admin.get(f"/v1/teams/{self.name}", expect=200).json()["rules"][0]


@pytest.fixture(params=["environment", "team"])
def rules(request, admin, app):
    return Rules(admin, app, request.param)


def put_at_once(node, admin, path, bodies):
    def put(body):
        return Client(node, admin.token).put(path, body, expect=200)

    with ThreadPoolExecutor(len(bodies)) as pool:
        list(pool.map(put, bodies))


def test_each_option_changes_only_its_own_part_of_the_steps(cli, rules):
    rules.put(steps={**STEPS, "guard": GUARD})
    expected = {**STEPS, "then_publish": True, "guards": [SHOWN]}
    for options, changed in (
        (["--steps", "1,5%,100%"], {"instances": 1, "percents": [5, 100]}),
        (["--every", "2m"], {"interval": "2m"}),
        (["--on-failure", "pause"], {"guards": [{**SHOWN, "on_failure": "pause"}]}),
        (["--steps", "default"], {"percents": [10, 50, 100]}),
        (["--auto-rollback"], {"auto_rollback": True}),
        (["--bake", "default"], {"bake_time": None}),
        (["--no-guard"], {"guards": None}),
        (["--steps", "50%,100%"], {"instances": None, "percents": [50, 100]}),
    ):
        cli(*rules.command, *options)
        expected = {name: value for name, value in (expected | changed).items() if value is not None}
        assert rules.get()["steps"] == expected, options


def test_an_option_of_the_steps_does_not_turn_them_on(cli, rules):
    assert "--steps" in cli(*rules.command, "--every", "5m", expect=2).stderr


def test_concurrent_updates_of_other_fields_all_take_effect(node, admin, rules):
    freezes = [{**WEEKEND, "reason": str(number)} for number in range(6)]
    for _ in range(5):
        rules.put(steps=None, freezes=freezes[:3])
        rules.put(steps={})
        bodies = [{"steps": {name: value}} for name, value in (STEPS | {"guard": GUARD}).items()]
        bodies += [{"remove_freezes": [freeze]} for freeze in freezes[:3]]
        bodies += [{"add_freezes": [freeze]} for freeze in freezes[3:]]
        put_at_once(node, admin, rules.path, bodies)
        stored = rules.get()
        assert stored["steps"] == {**STEPS, "then_publish": True, "guards": [SHOWN]}
        assert sorted(freeze["reason"] for freeze in stored["freezes"]) == ["3", "4", "5"]


def test_exemptions_are_added_and_removed_one_by_one(node, admin, cli, app):
    path = f"/v1/environments/{app}"
    cli("env", "add", app, "--steps", "default", "--exempt", "a")
    assert cli.json("env", "set", app, "--exempt", "b")["exempt"] == ["a", "b"]
    put_at_once(node, admin, path, [{"remove_exempt": ["a"]}, *({"add_exempt": [name]} for name in "cdefgh")])
    assert sorted(cli.json("env", "set", app, "--no-exempt", "c")["exempt"]) == list("bdefgh")
    assert cli.json("env", "set", app, "--exempt", "none", "--exempt", "a")["exempt"] == ["a"]


def test_a_token_is_neither_dropped_nor_sent_to_a_new_address(cli, rules):
    rules.put(steps={"guard": GUARD})
    for address in HOOK, HOOK + "/other", "http://127.0.0.1:2":
        assert has_reason(rules.put(steps={"guard": {"webhook_url": address}}, expect=400), "guard_token_required")
    moved = ("--guard-webhook", "http://127.0.0.1:2")
    assert "--no-guard-token" in cli(*rules.command, *moved, expect=1).stderr
    cli(*rules.command, *moved, "--no-guard-token")
    assert rules.get()["steps"]["guards"] == [{"webhook_url": "http://127.0.0.1:2", "on_failure": "stop"}]
    cli(*rules.command, "--guard-prometheus", "http://127.0.0.1:3", "--guard-query", "up == 0")
    cli(*rules.command, "--guard-query", "up < 1")
    assert rules.get()["steps"]["guards"] == [
        {"prometheus_url": "http://127.0.0.1:3", "query": "up < 1", "on_failure": "stop"}
    ]


def test_a_gray_release_keeps_its_steps_and_the_address_of_its_guard(admin, cli, app):
    address = f"dev/{app}/default/a.yaml"
    admin.publish(address, b"a: 1\n")
    with contextlib.closing(WebhookReceiver()) as hook:
        steps = {"percents": [10, 100], "interval": "1h", "bake_time": "2h", "then_publish": True}
        change = start_gray(admin, address, "a: 2\n", steps=steps | {"guard": GUARD | {"webhook_url": hook.at("/x")}})
        alter = ("change", "publish", change["number"], "--no-wait")
        cli(*alter, "--steps", "20%,100%")
        assert read(admin, change)["steps"] == change["steps"] | {"percents": [20, 100]}
        cli(*alter, "--guard-token-file", "-", input="second\n")
        hook.wait_for(
            lambda call: (call.path, call.headers["Authorization"]) == ("/x", "Bearer second"),
            "the new token is sent to the same address",
        )
        cli(*alter, "--no-guard", "--no-then-publish", "--percent", "30")
        expected = steps | {"percents": [30, 100], "then_publish": False, "auto_rollback": True}
        assert read(admin, change)["steps"] == expected
        stop(admin, change)


def test_a_gray_release_cannot_remove_the_guard_of_its_environment(admin, app):
    address = f"{app}/{app}/default/a.yaml"
    admin.put(f"/v1/environments/{app}", {}, expect=201)
    admin.publish(address, b"a: 1\n")
    admin.put(f"/v1/environments/{app}", {"steps": {"guard": GUARD}}, expect=200)
    change = start_gray(admin, address, "a: 2\n", steps={"percents": [5, 10], "interval": "1h"})
    own = {"webhook_url": "http://127.0.0.1:2", "on_failure": "pause"}
    for steps, guards in ({"guard": own}, [own, SHOWN]), ({"interval": "2h"}, [own, SHOWN]), ({"guard": None}, [SHOWN]):
        assert target(admin, change, steps=steps).json()["steps"]["guards"] == guards


def test_a_gray_release_keeps_the_parts_of_its_audience_that_are_not_named(admin, cli, app):
    address = f"dev/{app}/default/a.yaml"
    admin.publish(address, b"a: 1\n")
    change = start_gray(admin, address, "a: 2\n", labels=["blue"])
    alter = ("change", "publish", change["number"], "--no-wait")
    cli(*alter, "--instance", "shop-3")
    cli(*alter, "--address", "10.0.0.7")
    selector = {"labels": ["blue"], "ip_ranges": ["10.0.0.7"], "members": ["shop-3"]}
    assert read(admin, change)["audience"] == change["audience"] | selector
    cli(*alter, "--for-all", "--label", "red")
    assert read(admin, change)["audience"] == change["audience"] | {"labels": ["red"]}


def test_reviewed_content_for_a_gray_release_reaches_only_its_instances(admin, cli, make_user, app):
    address = f"{app}/{app}/default/a.yaml"
    admin.put(f"/v1/environments/{app}", {}, expect=201)
    admin.publish(address, b"a: 1\n")
    first = start_gray(admin, address, "a: 2\n", name="canary", labels=["blue"])
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=200)
    developer = make_user("developer")

    def open_approved(content):
        body = {"title": content.strip(), "edits": [{"address": address, "content": content}], "gray_release": "canary"}
        change = developer.post(CHANGES, body, expect=201).json()
        review(admin, change)
        return change

    second = open_approved("a: 3\n")
    admin.post(change_path(second, "publish"), {"publish_at": "2099-01-01T00:00:00Z"}, expect=400)
    assert "gray release" in cli("change", "publish", second["number"]).stdout
    assert (read(admin, first)["state"], read(admin, second)["audience"]) == ("stopped", first["audience"])
    third = open_approved("a: 4\n")
    stop(admin, second)
    assert has_reason(publish(admin, third, expect=412), "gray_release_has_ended")
    assert admin.read(address).body == b"a: 1\n"


def test_adding_an_administrator_to_the_team_again_does_not_demote_them(admin, cli, make_user, app):
    user = make_user("viewer").name
    cli("team", "add", app)
    for options, is_admin in ([], False), (["--admin"], True), ([], True), (["--no-admin"], False):
        assert cli.json("team", "member", "add", app, user, *options)["members"] == [{"name": user, "admin": is_admin}]


def test_patterns_of_environment_specific_keys_are_added_and_removed_one_by_one(node, admin, app):
    path = "/v1/environment-keys"
    admin.put(f"/v1/applications/{app}", {}, expect=201)
    admin.put(path, {"application": app, "patterns": ["a", "b"]}, expect=200)
    edits = {"remove_patterns": ["a"]}, {"add_patterns": ["c"]}, {"add_patterns": ["d"]}
    put_at_once(node, admin, path, [{"application": app, **edit} for edit in edits])
    [stored] = [item for item in admin.get(path, expect=200).json()["applications"] if item["application"] == app]
    assert sorted(stored["patterns"]) == ["b", "c", "d"]
