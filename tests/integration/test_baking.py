"""Where steps are required, a published change bakes, and rolls itself back if it does harm: docs/users/changes.md."""

import contextlib
import datetime
import subprocess

import pytest

from harness.backups import back_up
from harness.baking import NEW, OLD, STEPS, Program, Shop
from harness.changes import CHANGES, read, start_gray
from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import Node, wait_until
from harness.receivers import WebhookReceiver

pytestmark = [pytest.mark.ci, pytest.mark.long]
ENCRYPTION_KEY = "an encryption key that is long enough"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    settings = {"notifications_receivers": "any", "security_encryption_key": ENCRYPTION_KEY}
    node = Node(tmp_path_factory.mktemp("baking"), **settings).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def shop(node, admin, app):
    shop = Shop(node, admin, app)
    yield shop
    shop.close()


@pytest.fixture
def await_message(admin, app, shop):
    with contextlib.closing(WebhookReceiver()) as hook:
        subscription = {"address": hook.at("/"), "application": app, "form": "slack"}
        admin.put(f"/v1/notifications/subscriptions/{app}", subscription, expect=201)
        yield lambda text: wait_until(lambda: any(text in str(each.json()) for each in list(hook.received)), text)


def test_the_outcome_says_what_it_rests_on_and_baking_ends_with_a_start(shop, admin, cli):
    shop.set_policy(steps={**STEPS, "bake_time": "1s"})
    said = cli("set", shop.address, "port=81", "pool=2", "--yes").stderr
    assert "3 validated and healthy" in said and "only used after a restart: port\n" in said and "bakes until" in said
    number = admin.items(CHANGES, application=shop.name)[0]["number"]
    shop.wait_for_polls(10)
    assert "restart needed" in cli("change", "show", number).stdout
    assert cli("instances", shop.address).stdout.count("restart needed") == 3
    shop.programs[0].is_restarting = True
    change = shop.wait_for(number, lambda change: "baking_until" not in change, "baking ends")
    assert (change["state"], change["evidence"]["restart_keys"]) == ("published", ["port"])
    assert change["evidence"]["started"] and admin.items(CHANGES, application=shop.name, state="baking") == []


def test_a_restore_ends_baking_because_a_rollback_may_be_its_reason(shop, node, make_node, tmp_path):
    number = shop.publish()
    command = Command(tmp_path / "home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=ENCRYPTION_KEY)
    backup = back_up(command, node, tmp_path / "backups")
    assert "baking_until" in read(shop.admin, number)
    restored = make_node(start=False, name="restored", security_encryption_key=ENCRYPTION_KEY)
    command("backup", "restore", backup["file"], "--data-dir", restored.data, "--yes")
    change = read(log_in(restored.start()), number)
    assert change["state"] == "published" and "baking_until" not in change


def test_late_harm_is_rolled_back_in_a_freeze_and_the_pipeline_reports_it(
    shop, node, admin, cli, tmp_path, await_message
):
    files = tmp_path / shop.name / shop.name / "default"
    files.mkdir(parents=True)
    (files / "application.yaml").write_text(NEW)
    (files / "extra.yaml").write_text("extra: 1\n")
    git = ["git", "-C", tmp_path / shop.name, "-c", "user.name=li", "-c", "user.email=li@example.com"]
    for words in "init -q", "remote add origin https://git.example/configs.git", "add -A", "commit -qm Raise":
        subprocess.run([*git, *words.split()], check=True)
    key = admin.post("/v1/keys", {"environment": shop.name, "role": "publisher", "name": shop.name}, expect=201).json()
    job = Command(tmp_path / "job", node, CONFIG_CENTER_TOKEN=key["key"], CI="true")
    job("apply", tmp_path / shop.name, "--yes")
    [change] = admin.items(CHANGES, application=shop.name, state="baking")
    number, now = change["number"], datetime.datetime.now(datetime.timezone.utc)

    freeze = f"{now - datetime.timedelta(hours=1):%FT%TZ}/{now + datetime.timedelta(hours=1):%FT%TZ}"
    cli("env", "set", shop.name, "--freeze", freeze, "--approvals", "1")
    shop.fails = lambda values: values["pool"] == 2
    change = shop.wait_for_stop(number)
    assert (change["state"], change["stop"]["kind"], shop.content()) == ("rolled_back", "failing", OLD)
    assert change["evidence"]["requests"][-1]["canaries"]["failed"] > 0
    assert change["evidence"]["experiment"]["result"] == "cause"
    wait_until(lambda: all("extra" not in program.values for program in shop.programs), "all of it is undone")
    assert "baking_until" not in read(admin, change["rolled_back_by"])
    await_message(f"config-center change retry {number}")

    shop.fails = lambda values: False
    cli("env", "set", shop.name, "--no-freezes", "--approvals", "0")
    refusal = job("apply", tmp_path / shop.name, "--yes", expect=1).stderr
    assert has_reason(refusal, "pipeline_rolled_back_automatically")
    cli("change", "retry", str(number))
    assert shop.content() == NEW
    job("apply", tmp_path / shop.name, "--yes")


def test_it_stays_and_says_so_if_going_back_does_not_help(shop, cli, await_message):
    number = shop.publish()
    shop.fails = lambda values: True
    assert shop.wait_for_stop(number)["stop"]["rollback_withheld"] == "not_cause"
    await_message("did not recover")
    shop.wait_for_experiment(number, "not_cause")
    shop.wait_until_all_have(2)
    assert sorted(program.pools for program in shop.programs) == [[1, 2], [1, 2, 1, 2], [1, 2, 1, 2]]
    assert "the trouble went on" in cli("change", "show", number).stdout and shop.content() == NEW


def test_of_two_baking_changes_only_the_harmful_one_is_rolled_back(shop, admin):
    first = shop.publish()
    second = shop.publish("extra: 1\n", f"{shop.scope}/default/extra.yaml")
    shop.fails = lambda values: "extra" in values
    assert shop.wait_for_stop(second)["state"] == "rolled_back"
    shop.wait_for_polls(20)
    assert "stop" not in read(admin, first) and shop.content() == NEW


def test_a_harmful_deletion_is_rolled_back(shop, admin, cli):
    extra = f"{shop.scope}/default/extra.yaml"
    shop.set_policy(steps=None)
    admin.publish(extra, "extra: 1\n")
    shop.set_policy(steps=STEPS)
    shop.wait_for_polls(3)
    cli("delete", extra, "--yes")
    shop.fails = lambda values: "extra" not in values
    assert (
        shop.wait_for_stop(admin.items(CHANGES, application=shop.name, state="baking")[0]["number"])["state"]
        == "rolled_back"
    )


def test_an_outage_of_the_network_rolls_nothing_back(shop, admin):
    number = shop.publish()
    shop.is_reachable.clear()
    wait_until(lambda: read(admin, number)["instances"]["states"].get("lost") == 3, "all are lost")
    shop.is_reachable.set()
    shop.wait_for_polls(5)
    assert "stop" not in read(admin, number)


def test_a_new_instance_that_refuses_rolls_it_back(shop):
    number = shop.publish()
    shop.start_refusing_program()
    change = shop.wait_for_stop(number)
    assert (change["state"], change["stop"]["key"], shop.content()) == ("rolled_back", "pool", OLD)


@pytest.mark.parametrize(
    "reason, content, policy",
    [("policy", NEW, {"auto_rollback": False}), ("secret", NEW.replace("first-one", "second-one"), {})],
)
def test_it_only_alerts_and_offers_the_command(shop, cli, await_message, reason, content, policy):
    shop.set_policy(steps=STEPS | policy)
    number = shop.publish(content)
    shop.start_refusing_program()
    assert (shop.wait_for_stop(number)["stop"]["rollback_withheld"], shop.content()) == (reason, content)
    command = f"config-center rollback --change {number}"
    await_message(command)
    assert command in cli("change", "show", str(number)).stdout
    cli(*command.split()[1:], "--yes")
    assert shop.content() == content.replace("pool: 2", "pool: 1"), "the current password stays"


def test_it_does_not_undo_a_later_emergency(shop, admin):
    number = shop.publish()
    urgent = NEW.replace("pool: 2", "pool: 3")
    admin.publish(shop.address, urgent, headers={"X-Config-Emergency": "test"})
    shop.fails = lambda values: True
    assert shop.wait_for_stop(number)["stop"]["rollback_withheld"] == "later_change"
    assert shop.content() == urgent


def test_another_credential_can_neither_roll_it_back_nor_end_its_watch(shop, admin):
    reader = admin.post("/v1/keys", {"environment": shop.name, "role": "viewer", "name": shop.name}, expect=201).json()
    shop.programs.append(other := Program(shop, "other", reader["key"]))
    wait_until(lambda: other.poll_count >= 2, "it is a witness")
    number = shop.publish()
    body = {"state": "refused", "configs": [{"address": shop.address}]}
    other.is_stopping = True
    other.join()
    Client(shop.node, reader["key"]).post(
        "/v1/instances/reports", body, headers={"X-Config-Instance": "other"}, expect=204
    )
    assert (shop.wait_for_stop(number)["stop"]["rollback_withheld"], shop.content()) == ("credential", NEW)
    shop.start_refusing_program()
    shop.wait_for(number, lambda change: change["state"] == "rolled_back", "the change is rolled back")


def test_a_harmless_deletion_stays(shop, admin, cli):
    extra = f"{shop.scope}/default/extra.yaml"
    shop.publish("extra: 1\n", extra)
    shop.set_policy(steps={**STEPS, "bake_time": "20s"})
    cli("delete", extra, "--yes")
    number = admin.items(CHANGES, application=shop.name)[0]["number"]
    change = shop.wait_for(number, lambda change: "baking_until" not in change, "baking ends")
    assert change["state"] == "published" and "stop" not in change


def test_a_retry_does_not_give_a_gray_release_to_everyone(shop, admin, cli):
    shop.set_policy(steps=None)
    number = start_gray(admin, shop.address, NEW, members=["shop-0"])["number"]
    cli("change", "stop", str(number))
    assert "change open --from" in cli("change", "retry", str(number), expect=1).stderr
    assert shop.content() == OLD
