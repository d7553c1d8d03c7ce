"""Permissions: roles, access keys, and reading without a token."""

import http.client
import json
import time

import pytest

from harness.accounts import kept_files, make_key
from harness.client import Client, config, draft, log_in, releases
from harness.node import SLOWNESS, wait_until
from harness.zip_files import zipped_one

# --- roles ---

ATTEMPTS = {
    "read": lambda c, key: c.get(config(key)),
    "history": lambda c, key: c.get(releases(key)),
    "diff": lambda c, key: c.get(releases(key), query={"diff": "1..1"}),
    "watch": lambda c, key: c.post("/v1/watch", {"items": [{"address": key, "revision": 0}]}),
    "read draft": lambda c, key: c.get(draft(key)),
    "edit draft": lambda c, key: c.put(draft(key), b"a: 3\n", query={"force": "true"}),
    "publish": lambda c, key: c.put(config(key), b"a: 2\n"),
    "publish draft": lambda c, key: (
        c.node_admin.put(draft(key), b"a: 4\n", query={"force": "true"}, expect=200),
        c.put(config(key), query={"from": "draft"}),
    )[1],
    "roll back": lambda c, key: c.post(releases(key), query={"rollback": 1}),
    "import": lambda c, key: c.post(f"/v1/import/dev/{key.split('/')[1]}", zipped_one()),
    "export": lambda c, key: c.get(f"/v1/export/dev/{key.split('/')[1]}"),
    "make environment": lambda c, key: c.put(f"/v1/environments/by-{c.name}", {}),
    "make application": lambda c, key: c.put(f"/v1/applications/{key.split('/')[1]}", {"description": "x"}),
    "make user": lambda c, key: c.put(f"/v1/users/by-{c.name}", {"password": "a good password"}),
    "list users": lambda c, key: c.get("/v1/users"),
    "grant": lambda c, key: c.post(f"/v1/users/{c.name}/grants", {"role": "viewer", "application": "some"}),
    "make key": lambda c, key: c.post("/v1/keys", {"application": key.split("/")[1]}),
    "audit": lambda c, key: c.get("/v1/audit"),
    "cluster": lambda c, key: c.get("/v1/cluster"),
    "delete": lambda c, key: c.delete(config(key)),
}

READING = {"read", "history", "diff", "watch", "export"}
DRAFTING = READING | {"read draft", "edit draft"}
MAY = {
    "viewer": READING,
    "developer": DRAFTING,
    "publisher": DRAFTING | {"publish", "publish draft", "roll back", "import", "delete"},
    "operator": {"audit", "cluster"},
    "admin": set(ATTEMPTS),
    None: set(),
}


@pytest.mark.parametrize("role", MAY)
def test_each_role_has_exactly_its_permissions(admin, make_user, key, app, role):
    admin.publish(key, b"a: 1\n")
    admin.put(draft(key), b"a: 5\n", expect=200)
    user = make_user(role)
    user.node_admin = admin
    wrong = {}
    for what, attempt in ATTEMPTS.items():
        if what == "cluster" and role not in ("operator", "admin"):
            continue  # all users may read its metrics
        answer = attempt(user, key)
        allowed = answer.status < 300
        if allowed != (what in MAY[role]) or (not allowed and answer.status != 403):
            wrong[what] = answer
    assert not wrong


def test_error_names_the_missing_permission_and_the_place(admin, make_user, key):
    admin.publish(key, b"a: 1\n")
    code, message = make_user("viewer").put(config(key), b"a: 2\n", expect=403).error
    assert code == "permission_denied"
    assert "publish" in message


@pytest.mark.parametrize("scope", ["environment", "application", "team", "both"])
def test_grant_applies_only_to_its_scope(admin, make_user, app, scope):
    admin.put(f"/v1/teams/of-{app}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"of-{app}"}, expect=201)
    grant = {
        "environment": {"environment": "dev"},
        "application": {"application": app},
        "team": {"team": f"of-{app}"},
        "both": {"environment": "dev", "application": app},
    }[scope]
    user = make_user("publisher", **grant)
    allowed = {
        f"dev/{app}/default/a": True,
        f"prod/{app}/default/a": scope in ("application", "team"),
        f"dev/{app}-other/default/a": scope == "environment",
        f"prod/{app}-other/default/a": False,
    }
    for key, may in allowed.items():
        assert (user.put(config(key), b"x").status in (200, 201)) == may, key
        admin.publish(key, b"y")
        assert (user.get(config(key)).status == 200) == may, key
    seen = {item["address"] for item in user.items("/v1/configs")}
    for key, may in allowed.items():
        assert (key in seen) == may, key


def test_team_includes_its_moved_application(admin, make_user, app):
    key = f"dev/{app}/default/a"
    for team in ("one", "two"):
        admin.put(f"/v1/teams/{team}-{app}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"one-{app}"}, expect=201)
    admin.publish(key, b"x")
    user = make_user("viewer", team=f"one-{app}")
    user.get(config(key), expect=200)
    admin.put(f"/v1/applications/{app}", {"team": f"two-{app}"}, expect=200)
    user.get(config(key), expect=403)


def test_lists_search_and_history_hide_unreadable_configs(admin, make_user, app):
    secret = f"dev/{app}-secret/default/plans"
    admin.publish(secret, "the needle of " + app)
    admin.put(draft(secret), b"x", expect=200)
    user = make_user("developer", application=app)
    assert secret not in {i["address"] for i in user.items("/v1/configs")}
    needle = {"q": f"needle of {app}", "in": "content"}
    assert [i["address"] for i in admin.items("/v1/configs", **needle)] == [secret]
    assert user.items("/v1/configs", **needle) == []
    assert secret not in {i["address"] for i in user.items("/v1/drafts")}
    user.get(releases(secret), expect=403)
    # missing and unreadable configs return the same response
    assert user.get(config(secret)).status == user.get(config(f"dev/{app}-none/default/x")).status == 403
    assert f"{app}-secret" not in {a["name"] for a in user.items("/v1/applications")}


def test_grants_take_effect_immediately(admin, make_user, key, app):
    admin.publish(key, b"a: 1\n")
    user = make_user()
    user.get(config(key), expect=403)
    grant = {"role": "viewer", "environment": "dev", "application": app}
    assert len(admin.post(f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"]) == 1
    assert len(admin.post(f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"]) == 1, (
        "the same twice is one"
    )
    user.get(config(key), expect=200)
    assert admin.send("DELETE", f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"] == []
    user.get(config(key), expect=403)
    admin.post(f"/v1/users/{user.name}/grants", {"role": "king"}, expect=400)
    admin.post("/v1/users/nobody-here/grants", grant, expect=404)


def test_lists_roles(admin):
    roles = {role["name"]: role for role in admin.get("/v1/roles", expect=200).json()["items"]}
    assert set(roles) == set("admin developer publisher operator auditor viewer emergency secrets keys".split())
    assert "publish" in roles["publisher"]["permissions"] and "publish" not in roles["developer"]["permissions"]


# --- access keys ---


def test_access_key_reads_and_watches_only_its_application(node, admin, key, app):
    admin.publish(key, b"a: 1\n")
    admin.publish(f"prod/{app}/default/a", b"x")
    admin.publish(f"dev/{app}-other/default/a", b"x")
    made = make_key(admin, app, description="for the tests")
    client = Client(node, made["key"])
    assert client.get(config(key), expect=200).body == b"a: 1\n"
    client.get(config(f"prod/{app}/default/a"), expect=200)
    client.get(config(f"dev/{app}-other/default/a"), expect=403)
    assert client.post("/v1/watch", {"items": [{"address": key, "revision": 0}]}, expect=200).json()["changes"]
    client.put(config(key), b"a: 2\n", expect=403)
    client.put(draft(key), b"a: 2\n", expect=403)
    client.get("/v1/users", expect=403)
    me = client.get("/v1/whoami", expect=200).json()
    assert me["kind"] == "access_key"


def test_access_key_can_be_limited_to_an_environment(node, admin, app):
    for environment in ("dev", "prod"):
        admin.publish(f"{environment}/{app}/default/a", b"x")
    client = Client(node, make_key(admin, app, environment="dev")["key"])
    client.get(config(f"dev/{app}/default/a"), expect=200)
    client.get(config(f"prod/{app}/default/a"), expect=403)


def test_access_key_is_shown_once_and_stored_as_a_hash(node, admin, app):
    made = make_key(admin, app)
    secret = made["key"].rsplit("_", 1)[1]
    listed = admin.items("/v1/keys")
    assert made["id"] in {k["id"] for k in listed}
    assert secret not in json.dumps(listed)
    for name, content in kept_files(node):
        assert secret.encode() not in content, name


def test_revoked_access_key_is_rejected_immediately(node, admin, key, app):
    admin.publish(key, b"a: 1\n")
    made = make_key(admin, app)
    clients = [Client(node, made["key"]) for _ in range(8)]
    for client in clients:
        client.get(config(key), expect=200)
    admin.delete(f"/v1/keys/{made['id']}", expect=200)
    for client in clients:
        client.get(config(key), expect=401)
    admin.delete("/v1/keys/ck_nothing", expect=404)


def test_access_key_expires(node, admin, key, app):
    admin.publish(key, b"a: 1\n")
    soon = time.strftime(
        "%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 3 * SLOWNESS + 1)
    )  # checked when the key is created
    client = Client(node, make_key(admin, app, expires_at=soon)["key"])
    later = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 3600))
    Client(node, make_key(admin, app, expires_at=later)["key"]).get(config(key), expect=200)
    wait_until(lambda: client.get(config(key)).status == 401, "the key expires")
    past = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() - 60))
    assert admin.post("/v1/keys", {"application": app, "expires_at": past}).status == 400


def status_from(node, address, token, path):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30, source_address=(address, 0))
    connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
    status = connection.getresponse().status
    connection.close()
    return status


def test_access_key_can_be_limited_to_addresses(node, admin, key, app):
    admin.publish(key, b"a: 1\n")
    made = make_key(admin, app, addresses=["127.0.0.2", "127.0.1.0/24", "fd00::/8"])["key"]
    for address, status in (
        ("127.0.0.1", 401),
        ("127.0.0.2", 200),
        ("127.0.0.3", 401),
        ("127.0.1.77", 200),
        ("127.0.2.1", 401),
    ):
        assert status_from(node, address, made, config(key)) == status, address
    for wrong in ("nowhere", "10.0.0.0/33", "1.2.3", ""):
        admin.post("/v1/keys", {"application": app, "addresses": [wrong]}, expect=400)


def test_x_forwarded_for_does_not_bypass_the_address_limit(node, admin, key, app):
    admin.publish(key, b"a: 1\n")
    client = Client(node, make_key(admin, app, addresses=["10.1.2.3"])["key"])
    client.get(
        config(key),
        headers={"X-Forwarded-For": "10.1.2.3", "X-Real-IP": "10.1.2.3", "Forwarded": "for=10.1.2.3"},
        expect=401,
    )


# --- without a token ---


def test_without_a_token_nothing_is_readable(admin, anyone, key, contract):
    admin.publish(key, b"a: 1\n")
    for path in (
        config(key),
        "/v1/configs",
        releases(key),
        draft(key),
        "/v1/users",
        "/v1/roles",
        "/v1/keys",
        "/v1/audit",
        "/v1/environments",
        "/v1/applications",
        "/v1/clusters",
        "/v1/cluster",
        "/v1/whoami",
        "/v1/export/dev",
    ):
        anyone.get(path, expect=401)
    anyone.put(config(key), b"a: 2\n", expect=401)
    for path in ("/livez", "/readyz", "/healthz", "/openapi.json"):
        anyone.get(path, expect=200)


def test_without_a_token_the_data_folder_is_not_shown(make_node):
    node = make_node()
    admin = log_in(node)
    node.restart(server_min_free_disk="1000000GiB")
    anyone = Client(node)
    health = wait_until(
        lambda: (h := anyone.get("/healthz", expect=200).json())["status"] == "degraded" and h, "it is degraded"
    )
    trouble = admin.get("/v1/cluster", expect=200).json()["error"]
    assert str(node.data) in trouble
    assert str(node.data) not in json.dumps(health) and trouble not in json.dumps(health)


def test_anonymous_reads_if_a_setting_allows_them(make_node):
    node = make_node(security_anonymous_read="true")
    admin, anyone = log_in(node), Client(node)
    key = "dev/shop/default/a"
    admin.publish(key, b"x")
    admin.put(draft(key), b"y", expect=200)
    assert anyone.get(config(key), expect=200).body == b"x"
    anyone.get("/v1/configs", expect=200)
    assert anyone.post("/v1/watch", {"items": [{"address": key, "revision": 0}]}, expect=200).json()["changes"]
    for refused in (
        anyone.put(config(key), b"z"),
        anyone.get(draft(key)),
        anyone.get("/v1/users"),
        anyone.get("/v1/audit"),
        anyone.delete(config(key)),
        anyone.put("/v1/applications/shop", {}),
    ):
        assert refused.status in (401, 403), refused
    # an invalid token is not treated as anonymous
    anyone.get(config(key), headers={"Authorization": "Bearer nonsense"}, expect=401)


def test_dns_rebinding_does_not_allow_anonymous_reads(make_node):
    """DNS rebinding: the host name of a web page resolves to the node, so the browser lets the page read its responses."""
    node = make_node(security_anonymous_read="true", security_anonymous_hosts="config.example.com")
    admin, anyone = log_in(node), Client(node, checked=False)
    key = "dev/shop/default/a"
    admin.publish(key, b"x")
    ways = [
        config(key),
        config(key) + "?release=1",
        "/v1/configs",
        "/v1/export/dev",
        "/v1/kv/" + key,
        "/spring/dev/shop/default",
        "/apollo/dev/configfiles/raw/shop/default/a",
        "/apollo/dev/configs/shop/default/a",
    ]
    for path in ways:
        assert anyone.get(path).status not in (401, 403), path
        for headers in (
            {"Host": "attacker.example"},
            {"Host": f"attacker.example:{node.port}"},
            {"X-Forwarded-Host": "attacker.example"},
            {"X-Forwarded-Host": "localhost, attacker.example"},
        ):
            assert anyone.get(path, headers=headers).status in (401, 403), (path, headers)
    assert (
        "security.anonymous_hosts"
        in anyone.get(config(key), headers={"Host": "attacker.example"}).json()["error"]["message"]
    )
    for host in ("config.example.com", "localhost", "config-center", "10.0.0.5:8848"):
        assert anyone.get(config(key), headers={"Host": host}, expect=200).body == b"x"
    # Logins are allowed with any host name, also in the console.
    anyone.get("/v1/session", headers={"Host": "attacker.example"}, expect=200)
    assert admin.get(config(key), headers={"Host": "attacker.example"}, expect=200).body == b"x"
