"""Permissions: roles, access keys, and reading without a token."""

import http.client
import json
import time

import pytest

from harness.accounts import make_key, read_data_files
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.node import TIME_SCALE, wait_until
from harness.zip_files import sample_zip

# --- roles ---

ATTEMPTS = {
    "read": lambda c, address: c.get(config_path(address)),
    "history": lambda c, address: c.get(releases_path(address)),
    "diff": lambda c, address: c.get(releases_path(address), query={"diff": "1..1"}),
    "watch": lambda c, address: c.post("/v1/watch", {"items": [{"address": address, "revision": 0}]}),
    "read draft": lambda c, address: c.get(draft_path(address)),
    "edit draft": lambda c, address: c.put(draft_path(address), b"a: 3\n", query={"force": "true"}),
    "publish": lambda c, address: c.put(config_path(address), b"a: 2\n"),
    "publish draft": lambda c, address: (
        c.node_admin.put(draft_path(address), b"a: 4\n", query={"force": "true"}, expect=200),
        c.put(config_path(address), query={"from": "draft"}),
    )[1],
    "roll back": lambda c, address: c.post(releases_path(address), query={"rollback": 1}),
    "import": lambda c, key: c.post(f"/v1/import/dev/{key.split('/')[1]}", sample_zip()),
    "export": lambda c, key: c.get(f"/v1/export/dev/{key.split('/')[1]}"),
    "make environment": lambda c, key: c.put(f"/v1/environments/by-{c.name}", {}),
    "make application": lambda c, key: c.put(f"/v1/applications/{key.split('/')[1]}", {"description": "x"}),
    "make user": lambda c, key: c.put(f"/v1/users/by-{c.name}", {"password": "a good password"}),
    "list users": lambda c, key: c.get("/v1/users"),
    "grant": lambda c, key: c.post(f"/v1/users/{c.name}/grants", {"role": "viewer", "application": "some"}),
    "make key": lambda c, key: c.post("/v1/keys", {"application": key.split("/")[1]}),
    "audit": lambda c, key: c.get("/v1/audit"),
    "cluster": lambda c, key: c.get("/v1/cluster"),
    "delete": lambda c, address: c.delete(config_path(address)),
}

READING = {"read", "history", "diff", "watch", "export"}
DRAFTING = READING | {"read draft", "edit draft"}
PERMISSIONS = {
    "viewer": READING,
    "developer": DRAFTING,
    "publisher": DRAFTING | {"publish", "publish draft", "roll back", "import", "delete"},
    "operator": {"audit", "cluster"},
    "admin": set(ATTEMPTS),
    None: set(),
}


@pytest.mark.parametrize("role", PERMISSIONS)
def test_each_role_has_exactly_its_permissions(admin, make_user, address, app, role):
    admin.publish(address, b"a: 1\n")
    admin.put(draft_path(address), b"a: 5\n", expect=200)
    user = make_user(role)
    user.node_admin = admin
    invalid = {}
    for description, attempt in ATTEMPTS.items():
        if description == "cluster" and role not in ("operator", "admin"):
            continue  # all users may read its metrics
        response = attempt(user, address)
        allowed = response.status < 300
        if allowed != (description in PERMISSIONS[role]) or (not allowed and response.status != 403):
            invalid[description] = response
    assert not invalid


def test_error_names_the_missing_permission_and_the_scope(admin, make_user, address):
    admin.publish(address, b"a: 1\n")
    code, message = make_user("viewer").put(config_path(address), b"a: 2\n", expect=403).error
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
    for address, may in allowed.items():
        assert (user.put(config_path(address), b"x").status in (200, 201)) == may, address
        admin.publish(address, b"y")
        assert (user.get(config_path(address)).status == 200) == may, address
    seen = {item["address"] for item in user.items("/v1/configs")}
    for address, may in allowed.items():
        assert (address in seen) == may, address


def test_team_includes_its_moved_application(admin, make_user, app):
    address = f"dev/{app}/default/a"
    for team in ("one", "two"):
        admin.put(f"/v1/teams/{team}-{app}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"one-{app}"}, expect=201)
    admin.publish(address, b"x")
    user = make_user("viewer", team=f"one-{app}")
    user.get(config_path(address), expect=200)
    admin.put(f"/v1/applications/{app}", {"team": f"two-{app}"}, expect=200)
    user.get(config_path(address), expect=403)


def test_lists_search_and_history_hide_unreadable_configs(admin, make_user, app):
    secret = f"dev/{app}-secret/default/plans"
    admin.publish(secret, "the needle of " + app)
    admin.put(draft_path(secret), b"x", expect=200)
    user = make_user("developer", application=app)
    assert secret not in {i["address"] for i in user.items("/v1/configs")}
    needle = {"q": f"needle of {app}", "in": "content"}
    assert [i["address"] for i in admin.items("/v1/configs", **needle)] == [secret]
    assert user.items("/v1/configs", **needle) == []
    assert secret not in {i["address"] for i in user.items("/v1/drafts")}
    user.get(releases_path(secret), expect=403)
    # missing and unreadable configs return the same response
    assert user.get(config_path(secret)).status == user.get(config_path(f"dev/{app}-none/default/x")).status == 403
    assert f"{app}-secret" not in {a["name"] for a in user.items("/v1/applications")}


def test_grants_take_effect_immediately(admin, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    user = make_user()
    user.get(config_path(address), expect=403)
    grant = {"role": "viewer", "environment": "dev", "application": app}
    assert len(admin.post(f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"]) == 1
    assert len(admin.post(f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"]) == 1, (
        "the same twice is one"
    )
    user.get(config_path(address), expect=200)
    assert admin.send("DELETE", f"/v1/users/{user.name}/grants", grant, expect=200).json()["grants"] == []
    user.get(config_path(address), expect=403)
    admin.post(f"/v1/users/{user.name}/grants", {"role": "king"}, expect=400)
    admin.post("/v1/users/nobody-here/grants", grant, expect=404)


def test_lists_roles(admin):
    roles = {role["name"]: role for role in admin.get("/v1/roles", expect=200).json()["items"]}
    assert set(roles) == set("admin developer publisher operator auditor viewer emergency secrets keys".split())
    assert "publish" in roles["publisher"]["permissions"] and "publish" not in roles["developer"]["permissions"]


# --- access keys ---


def test_access_key_reads_and_watches_only_its_application(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    admin.publish(f"prod/{app}/default/a", b"x")
    admin.publish(f"dev/{app}-other/default/a", b"x")
    access_key = make_key(admin, app, description="for the tests")
    client = Client(node, access_key["key"])
    assert client.get(config_path(address), expect=200).body == b"a: 1\n"
    client.get(config_path(f"prod/{app}/default/a"), expect=200)
    client.get(config_path(f"dev/{app}-other/default/a"), expect=403)
    assert client.post("/v1/watch", {"items": [{"address": address, "revision": 0}]}, expect=200).json()["changes"]
    client.put(config_path(address), b"a: 2\n", expect=403)
    client.put(draft_path(address), b"a: 2\n", expect=403)
    client.get("/v1/users", expect=403)
    me = client.get("/v1/whoami", expect=200).json()
    assert me["kind"] == "access_key"


def test_access_key_can_be_limited_to_an_environment(node, admin, app):
    for environment in ("dev", "prod"):
        admin.publish(f"{environment}/{app}/default/a", b"x")
    client = Client(node, make_key(admin, app, environment="dev")["key"])
    client.get(config_path(f"dev/{app}/default/a"), expect=200)
    client.get(config_path(f"prod/{app}/default/a"), expect=403)


def test_access_key_is_shown_once_and_stored_as_a_hash(node, admin, app):
    access_key = make_key(admin, app)
    secret = access_key["key"].rsplit("_", 1)[1]
    listed = admin.items("/v1/keys")
    assert access_key["id"] in {k["id"] for k in listed}
    assert secret not in json.dumps(listed)
    for name, content in read_data_files(node):
        assert secret.encode() not in content, name


def test_revoked_access_key_is_rejected_immediately(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    access_key = make_key(admin, app)
    clients = [Client(node, access_key["key"]) for _ in range(8)]
    for client in clients:
        client.get(config_path(address), expect=200)
    admin.delete(f"/v1/keys/{access_key['id']}", expect=200)
    for client in clients:
        client.get(config_path(address), expect=401)
    admin.delete("/v1/keys/ck_nothing", expect=404)


def test_access_key_expires(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    soon = time.strftime(
        "%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 3 * TIME_SCALE + 1)
    )  # checked when the key is created
    client = Client(node, make_key(admin, app, expires_at=soon)["key"])
    later = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + 3600))
    Client(node, make_key(admin, app, expires_at=later)["key"]).get(config_path(address), expect=200)
    wait_until(lambda: client.get(config_path(address)).status == 401, "the key expires")
    past = time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() - 60))
    assert admin.post("/v1/keys", {"application": app, "expires_at": past}).status == 400


def status_from(node, address, token, path):
    connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=30, source_address=(address, 0))
    connection.request("GET", path, headers={"Authorization": f"Bearer {token}"})
    status = connection.getresponse().status
    connection.close()
    return status


def test_access_key_can_be_limited_to_addresses(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    created = make_key(admin, app, addresses=["127.0.0.2", "127.0.1.0/24", "fd00::/8"])["key"]
    for ip, status in (
        ("127.0.0.1", 401),
        ("127.0.0.2", 200),
        ("127.0.0.3", 401),
        ("127.0.1.77", 200),
        ("127.0.2.1", 401),
    ):
        assert status_from(node, ip, created, config_path(address)) == status, ip
    for invalid in ("nowhere", "10.0.0.0/33", "1.2.3", ""):
        admin.post("/v1/keys", {"application": app, "addresses": [invalid]}, expect=400)


def test_x_forwarded_for_does_not_bypass_the_address_limit(node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    client = Client(node, make_key(admin, app, addresses=["10.1.2.3"])["key"])
    client.get(
        config_path(address),
        headers={"X-Forwarded-For": "10.1.2.3", "X-Real-IP": "10.1.2.3", "Forwarded": "for=10.1.2.3"},
        expect=401,
    )


# --- without a token ---


def test_without_a_token_nothing_is_readable(admin, anonymous_client, address, contract):
    admin.publish(address, b"a: 1\n")
    for path in (
        config_path(address),
        "/v1/configs",
        releases_path(address),
        draft_path(address),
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
        anonymous_client.get(path, expect=401)
    anonymous_client.put(config_path(address), b"a: 2\n", expect=401)
    for path in ("/livez", "/readyz", "/healthz", "/openapi.json"):
        anonymous_client.get(path, expect=200)


def test_without_a_token_the_data_directory_is_not_shown(make_node):
    node = make_node()
    admin = log_in(node)
    node.restart(server_min_free_disk="1000000GiB")
    anonymous_client = Client(node)
    health = wait_until(
        lambda: (h := anonymous_client.get("/healthz", expect=200).json())["status"] == "degraded" and h,
        "it is degraded",
    )
    failure = admin.get("/v1/cluster", expect=200).json()["error"]
    assert str(node.data) in failure
    assert str(node.data) not in json.dumps(health) and failure not in json.dumps(health)


def test_anonymous_reads_if_a_setting_allows_them(make_node):
    node = make_node(security_anonymous_read="true")
    admin, anonymous_client = log_in(node), Client(node)
    address = "dev/shop/default/a"
    admin.publish(address, b"x")
    admin.put(draft_path(address), b"y", expect=200)
    assert anonymous_client.get(config_path(address), expect=200).body == b"x"
    anonymous_client.get("/v1/configs", expect=200)
    assert anonymous_client.post("/v1/watch", {"items": [{"address": address, "revision": 0}]}, expect=200).json()[
        "changes"
    ]
    for rejected in (
        anonymous_client.put(config_path(address), b"z"),
        anonymous_client.get(draft_path(address)),
        anonymous_client.get("/v1/users"),
        anonymous_client.get("/v1/audit"),
        anonymous_client.delete(config_path(address)),
        anonymous_client.put("/v1/applications/shop", {}),
    ):
        assert rejected.status in (401, 403), rejected
    # an invalid token is not treated as anonymous
    anonymous_client.get(config_path(address), headers={"Authorization": "Bearer nonsense"}, expect=401)


def test_dns_rebinding_does_not_allow_anonymous_reads(make_node):
    """DNS rebinding: the host name of a web page resolves to the node, so the browser lets the page read its responses."""
    node = make_node(security_anonymous_read="true", security_anonymous_hosts="config.example.com")
    admin, anonymous_client = log_in(node), Client(node, validate=False)
    address = "dev/shop/default/a"
    admin.publish(address, b"x")
    methods = [
        config_path(address),
        config_path(address) + "?release=1",
        "/v1/configs",
        "/v1/export/dev",
        "/v1/kv/" + address,
        "/spring/dev/shop/default",
        "/apollo/dev/configfiles/raw/shop/default/a",
        "/apollo/dev/configs/shop/default/a",
    ]
    for path in methods:
        assert anonymous_client.get(path).status not in (401, 403), path
        for headers in (
            {"Host": "attacker.example"},
            {"Host": f"attacker.example:{node.port}"},
            {"X-Forwarded-Host": "attacker.example"},
            {"X-Forwarded-Host": "localhost, attacker.example"},
        ):
            assert anonymous_client.get(path, headers=headers).status in (401, 403), (path, headers)
    assert (
        "security.anonymous_hosts"
        in anonymous_client.get(config_path(address), headers={"Host": "attacker.example"}).json()["error"]["message"]
    )
    for host in ("config.example.com", "localhost", "config-center", "10.0.0.5:8848"):
        assert anonymous_client.get(config_path(address), headers={"Host": host}, expect=200).body == b"x"
    # Logins are allowed with any host name, also in the console.
    anonymous_client.get("/v1/session", headers={"Host": "attacker.example"}, expect=200)
    assert admin.get(config_path(address), headers={"Host": "attacker.example"}, expect=200).body == b"x"
