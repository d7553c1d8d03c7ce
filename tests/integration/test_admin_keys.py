"""Access keys that administer or audit. test_permissions.py has all their operations, and test_workloads.py the keys
that they create."""

import pytest

from harness.client import Client, config_path
from harness.errors import has_reason
from harness.node import Node

ADMIN_KEY = {"role": "admin", "expires_at": "2099-01-01T00:00:00Z"}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    """It is the receiver of its own subscription."""
    node = Node(tmp_path_factory.mktemp("admin-keys"), notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


def create_key(creator, body=ADMIN_KEY):
    return Client(creator.node, creator.post("/v1/keys", body, expect=201).json()["key"])


def test_only_a_global_administrator_creates_one_and_it_must_end(admin, make_user):
    assert has_reason(admin.post("/v1/keys", {"role": "admin"}), "admin_key_needs_limit")
    assert has_reason(admin.post("/v1/keys", {**ADMIN_KEY, "environment": "dev"}), "access_key_role_takes_no_scope")
    assert has_reason(admin.post("/v1/keys", {**ADMIN_KEY, "secrets": True}), "access_key_secrets_need_viewer")
    for caller in (make_user("admin", environment="dev"), make_user("keys"), create_key(admin)):
        for body in (ADMIN_KEY, {"role": "auditor"}):
            assert has_reason(caller.post("/v1/keys", body, expect=403), "installation_key_needs_person")


def test_it_has_no_way_to_a_secret_or_a_login(admin, make_user, app, address):
    key, user, team = create_key(admin), make_user(), f"/v1/teams/of-{app}"
    admin.publish(address, b"password: hunter2\n", secret="true")
    assert b"hunter2" not in key.get(config_path(address)).body
    assert has_reason(key.post("/v1/keys", {"application": app}), "access_key_creates_no_secret")
    assert has_reason(key.put("/v1/users/intruder", {"password": "a long password"}), "access_key_manages_no_accounts")
    key.delete(f"/v1/applications/{app}", query={"with_configs": "true"}, expect=403)

    key.put(team, {}, expect=201)
    for role in ("admin", "operator"):
        for holder in (f"/v1/users/{user.name}", team):
            assert has_reason(key.post(f"{holder}/grants", {"role": role}), "access_key_grants_global_role")
    key.post(f"{team}/grants", {"role": "secrets", "team": f"of-{app}"}, expect=200)
    key.post(f"{team}/members", {"user": user.name, "admin": True}, expect=200)
    admin.post(f"{team}/grants", {"role": "admin"}, expect=200)
    assert has_reason(key.post(f"{team}/members", {"group": "all"}), "access_key_grants_global_role")


@pytest.mark.parametrize("role", ["admin", "auditor"])
def test_it_works_only_while_its_creator_is_a_global_administrator(admin, make_user, role):
    creator = make_user("admin")
    key, grants = create_key(creator, {**ADMIN_KEY, "role": role}), f"/v1/users/{creator.name}/grants"
    for other in ("auditor", "keys"):
        admin.post(grants, {"role": other}, expect=200)
    revoked = admin.send("DELETE", grants, {"role": "admin"}, expect=200).json()
    assert [(item["kind"], item["effect"]) for item in revoked["dependents"]] == [("access_key", "paused")]
    key.get("/v1/teams", expect=401)
    admin.post(grants, {"role": "admin"}, expect=200)
    key.get("/v1/teams", expect=200)
    admin.delete(f"/v1/users/{creator.name}", expect=200)
    key.get("/v1/teams", expect=401)


def test_its_subscriptions_depend_on_its_creator(node, admin, make_user, app):
    admin.put(f"/v1/applications/{app}", {}, expect=201)
    creator, path = make_user("admin"), f"/v1/notifications/subscriptions/{app}"
    create_key(creator).put(path, {"address": f"{node.url}/hook", "application": app}, expect=201)
    assert not admin.get(path).json().get("paused")
    admin.put(f"/v1/users/{creator.name}", {"disabled": True}, expect=200)
    assert admin.get(path).json()["paused"]


def test_an_auditors_key_reads_no_shared_config(admin):
    admin.publish("dev/application/default/a.yaml", b"a: 1\n")
    create_key(admin, {"role": "auditor"}).get(config_path("dev/application/default/a.yaml"), expect=403)


def test_the_command_line_creates_and_lists_both(cli):
    assert has_reason(cli("key", "add", "--role", "admin", expect=1).stderr, "admin_key_needs_limit")
    cli("key", "add", "--role", "admin", "--name", "applies", "--expires", "30d")
    cli("key", "add", "--role", "auditor", "--name", "previews")
    roles = {key.get("name"): key["role"] for key in cli.json("key", "list")}
    assert (roles["applies"], roles["previews"]) == ("admin", "auditor")
