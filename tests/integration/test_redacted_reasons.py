"""A reason from which the program has removed its secrets is for everyone who can read the change."""

import pytest

from harness import changes
from harness.accounts import make_key
from harness.client import Client, config_path
from harness.command import Command
from harness.node import Node, wait_until
from harness.receivers import Endpoint

REASON = "pool must be positive, and *** is too short"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("reasons"), notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


def add_password(admin, app):
    value = admin.post(f"/v1/encrypt/dev/{app}", b"hunter2", expect=200).json()["encrypted"]
    admin.publish(f"dev/{app}/default/database.yaml", f"password: {value}\n")


def make_program(node, admin, app, **scope):
    return Client(node, make_key(admin, app, **scope)["key"], validate=False)


def refuse(program, address, is_redacted):
    """Reads the config as an instance, and refuses it."""
    instance = {"X-Config-Instance": "one"}
    revision = program.get(config_path(address), headers=instance, expect=200).revision
    configs = [{"address": address, "revision": revision}]
    report = {"state": "refused", "reason": REASON, "redacted": is_redacted, "configs": configs}
    program.post("/v1/instances/reports", report, headers=instance, expect=(200, 204))


def stop_by_refusal(admin, program, address, is_redacted):
    """Returns the stopped change."""
    admin.publish(address, b"pool: 4\n")
    change = changes.start_gray(
        admin, address, "pool: 0\n", members=["one"], steps={"percents": [100], "interval": "1h"}
    )
    refuse(program, address, is_redacted)
    wait_until(lambda: changes.read(admin, change)["state"] in ("stopped", "paused"), "the refusal ends the rollout")
    return change


def sees_reason(client, address):
    return REASON in client.get("/v1/instances", query={"address": address}, expect=200).text


@pytest.mark.parametrize("is_redacted", [True, False])
@pytest.mark.parametrize("scope", [{"environment": "dev"}, {}], ids=["one environment", "all environments"])
def test_the_team_sees_only_a_redacted_reason(node, admin, make_user, app, address, tmp_path, is_redacted, scope):
    add_password(admin, app)
    admin.publish(f"prod/{app}/default/application.yaml", b"pool: 9\n")
    developer = make_user("developer", environment="dev", application=app)
    change = stop_by_refusal(admin, make_program(node, admin, app, **scope), address, is_redacted)
    command = Command(tmp_path / "developer", node, CONFIG_CENTER_TOKEN=developer.token)
    assert (REASON in command("change", "show", change["number"]).stdout) == is_redacted
    assert (REASON in str(command.json("instances", address))) == is_redacted
    assert changes.read(admin, change)["stop"]["text"] == REASON
    assert not sees_reason(make_user("viewer", application=app), address), "it can quote the unpublished content"


def test_a_redacted_reason_stays_when_the_application_gets_a_secret(node, admin, make_user, app, address):
    change = stop_by_refusal(admin, make_program(node, admin, app, environment="dev"), address, True)
    add_password(admin, app)
    assert changes.read(make_user("developer", application=app), change)["stop"]["text"] == REASON


@pytest.mark.parametrize("how", ["a key", "the config"])
def test_a_reason_is_hidden_once_what_it_can_quote_becomes_secret(node, admin, make_user, app, address, how):
    admin.publish(database := f"dev/{app}/default/database.yaml", b"password: hunter2\n")
    change = stop_by_refusal(admin, make_program(node, admin, app, environment="dev"), address, True)
    developer = make_user("developer", application=app)
    assert changes.read(developer, change)["stop"]["text"] == REASON
    if how == "a key":
        add_password(admin, app)
    else:
        admin.publish(database, b"password: hunter2\n", secret="true")
    assert REASON not in str(changes.read(developer, change))
    assert changes.read(admin, change)["stop"]["text"] == REASON


def test_other_applications_see_no_reason_at_a_shared_config(node, admin, make_user, app):
    shared = f"dev/application/default/{app}.yaml"
    admin.publish(shared, b"pool: 0\n")
    add_password(admin, app)
    refuse(make_program(node, admin, app, environment="dev"), shared, True)
    assert sees_reason(make_program(node, admin, app, environment="dev", secrets=False), shared)
    assert sees_reason(make_user("developer", application="application"), shared)
    other = make_program(node, admin, f"{app}-other", environment="dev")
    assert "refused" in other.get("/v1/instances", query={"address": shared}, expect=200).text
    assert not sees_reason(other, shared)


@pytest.mark.parametrize("is_redacted", [True, False])
def test_a_report_for_another_client_can_be_redacted(node, admin, make_user, app, address, is_redacted):
    add_password(admin, app)
    admin.publish(address, b"pool: 0\n")
    program, instance = make_program(node, admin, app, environment="dev"), {"X-Config-Instance": "one"}
    index = program.get(f"/v1/kv/{address}", headers=instance, expect=200).json()[0]["ModifyIndex"]
    report = {"configs": [{"name": address, "received": str(index)}], "refusal": REASON, "redacted": is_redacted}
    program.post("/v1/kv-reports", report, headers=instance, expect=200)
    assert sees_reason(admin, address)
    assert sees_reason(make_user("viewer", application=app), address) == is_redacted


@pytest.mark.parametrize("is_redacted", [True, False])
def test_a_notification_has_only_a_redacted_reason(node, admin, app, address, closing, is_redacted):
    add_password(admin, app)
    endpoint = closing(Endpoint())
    receivers = {"webhook": {}, "slack": {"form": "slack"}, "silent": {"values": False}}
    for name, details in receivers.items():
        subscription = {"address": f"{endpoint.url}/{name}", "application": app, "events": ["change"], **details}
        admin.put(f"/v1/notifications/subscriptions/{app}-{name}", subscription, expect=201)
    stop_by_refusal(admin, make_program(node, admin, app, environment="dev"), address, is_redacted)
    for name in receivers:
        message = endpoint.wait_at(f"/{name}", lambda body: "refus" in str(body), "the stop is announced")
        assert ("pool must be positive" in str(message)) == (is_redacted and name != "silent"), name
        admin.delete(f"/v1/notifications/subscriptions/{app}-{name}", expect=200)
