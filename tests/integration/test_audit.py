"""The audit: each change and each refused attempt leaves a record, and no secrets."""

import hashlib
import json
import threading

from harness.accounts import login, make_key, read_data_files
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.node import ADMIN_PASSWORD, wait_until
from harness.zip_files import sample_zip


def audit_records(admin, **query):
    return admin.items("/v1/audit", **query)


def wait_for_record(admin, **query):
    return wait_until(lambda: audit_records(admin, **query), f"an audit record {query}")[0]


class Recorded:
    """Runs one action at a time, and returns its audit record."""

    def __init__(self, admin, name):
        self.admin, self.name, self.count = admin, name, 0

    def __call__(self, action, target, method, path, body=b"", by=None, **kwargs):
        self.count += 1
        request = f"{self.name}.{self.count}"
        response = (by or self.admin).send(method, path, body, headers={"X-Request-Id": request}, **kwargs)
        assert response.status < 300, (action, response)
        found = wait_until(
            lambda: [r for r in audit_records(self.admin, action=action) if r["request_id"] == request],
            f"a record of {action}",
        )
        assert len(found) == 1, found
        record = found[0]
        assert record["target"] == target, record
        assert (record["address"], record["outcome"]) == ("127.0.0.1", "done"), record
        assert record["actor"] == (by.name if by else "admin"), record
        self.response = response
        return record.get("before"), record.get("after"), record["revision"]


def test_records_every_change_of_a_config(admin, app):
    address = f"dev/{app}/default/a.yaml"
    do = Recorded(admin, app)

    def md5(content):
        return hashlib.md5(content).hexdigest()

    before, after, revision = do("config.publish", address, "PUT", config_path(address), b"a: 1\n")
    assert (before, after["md5"], after["version"], revision) == (
        None,
        md5(b"a: 1\n"),
        1,
        do.response.json()["revision"],
    )
    before, after, _ = do("config.publish", address, "PUT", config_path(address), b"a: 2\n")
    assert (before["md5"], after["md5"], after["version"]) == (md5(b"a: 1\n"), md5(b"a: 2\n"), 2)
    # A draft may be published as a secret: no checksum, no size.
    before, after, revision = do("draft.save", address, "PUT", draft_path(address), b"a: 3\n")
    assert (before, after) == (None, {"revision": revision, "base_version": 2, "format": after["format"]})
    saved = after
    before, after, _ = do("draft.save", address, "PUT", draft_path(address), b"a: 4\n")
    assert before == saved and after["base_version"] == 2
    saved = after
    assert do("draft.discard", address, "DELETE", draft_path(address))[:2] == (saved, None)
    admin.put(draft_path(address), b"a: 5\n", expect=200)
    before, after, _ = do("config.publish", address, "PUT", config_path(address), query={"from": "draft"})
    assert (before["md5"], after["md5"]) == (md5(b"a: 2\n"), md5(b"a: 5\n"))
    before, after, _ = do("config.rollback", address, "POST", releases_path(address), query={"rollback": 1})
    assert (before["md5"], after["md5"], after["rolled_back_from"]) == (md5(b"a: 5\n"), md5(b"a: 1\n"), 1)
    before, after, _ = do("config.delete", address, "DELETE", config_path(address))
    assert (before["md5"], after) == (md5(b"a: 1\n"), None)
    imported = f"dev/{app}/default/imported.txt"
    before, after, _ = do("config.import", imported, "POST", f"/v1/import/dev/{app}", sample_zip())
    assert (before, after["md5"]) == (None, md5(b"x"))


def test_records_every_change_of_an_environment_application_or_cluster(admin, app):
    do = Recorded(admin, app)
    path, cluster = f"/v1/applications/{app}", f"dev/{app}/c"
    assert do("environment.create", app, "PUT", f"/v1/environments/{app}", {})[:2] == (None, {"description": ""})
    assert do("environment.update", app, "PUT", f"/v1/environments/{app}", {"description": "x"})[:2] == (
        {"description": ""},
        {"description": "x"},
    )
    assert do("environment.delete", app, "DELETE", f"/v1/environments/{app}")[:2] == ({"description": "x"}, None)
    empty = {"description": ""}
    assert do("application.create", app, "PUT", path, {})[:2] == (None, empty)
    assert do("application.update", app, "PUT", path, {"description": "x"})[:2] == (empty, {"description": "x"})
    assert do("cluster.create", cluster, "PUT", f"/v1/clusters/{cluster}", {})[:2] == (None, {"description": ""})
    assert do("cluster.update", cluster, "PUT", f"/v1/clusters/{cluster}", {"description": "x"})[1] == {
        "description": "x"
    }
    assert do("cluster.delete", cluster, "DELETE", f"/v1/clusters/{cluster}")[:2] == ({"description": "x"}, None)
    make_key(admin, app)
    before, after, revision = do("application.delete", app, "DELETE", path)
    assert (before, after) == ({"description": "x"}, {"revoked_keys": 1})
    assert revision == do.response.json()["revision"]


def test_records_every_change_of_a_user_or_access_key(node, admin, app):
    do = Recorded(admin, app)
    path = f"/v1/users/{app}"
    enabled = {"display_name": "", "disabled": False}
    grant = {"role": "viewer", "environment": "dev", "application": ""}
    assert do("user.create", app, "PUT", path, {"password": "a good password"})[:2] == (None, enabled)
    assert do("user.update", app, "PUT", path, {"disabled": True})[:2] == (enabled, {**enabled, "disabled": True})
    assert do("user.update", app, "PUT", path, {"disabled": False, "password": "another password"})[1] == {
        **enabled,
        "password": "changed",
    }
    assert do("grant.add", app, "POST", f"{path}/grants", {"role": "viewer", "environment": "dev"})[:2] == (None, grant)
    assert do("grant.revoke", app, "DELETE", f"{path}/grants", {"role": "viewer", "environment": "dev"})[:2] == (
        grant,
        None,
    )
    assert do("user.password", app, "PUT", f"{path}/password", {"password": "a better password"})[1] == {
        "password": "changed"
    }

    user = log_in(node, app, "a better password")
    user.name = app
    after = do("token.revoke", app, "POST", "/v1/logout", by=user)[1]
    assert set(after) == {"token_id"}
    user.get("/v1/whoami", expect=401)
    assert do("user.delete", app, "DELETE", path)[:2] == (enabled, None)

    access_key = make_key(admin, app, description="for the pods")
    created = wait_for_record(admin, action="key.create", target=access_key["id"])
    assert (created["actor"], created["after"]["applications"], created["after"]["description"]) == (
        "admin",
        [app],
        "for the pods",
    )
    assert do("key.revoke", access_key["id"], "DELETE", f"/v1/keys/{access_key['id']}")[:2] == (
        created["after"] | {"created_by": "admin", "revoked": False},
        {"revoked": True},
    )


def test_records_rejected_attempts(admin, anonymous_client, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    viewer = make_user("viewer")
    viewer.put(config_path(address), b"a: 2\n", headers={"X-Request-Id": f"refused-{app}"}, expect=403)
    record = wait_for_record(admin, actor=viewer.name, outcome="permission_denied")
    assert (record["target"], record["action"], record["request_id"]) == (address, "config.publish", f"refused-{app}")
    login(anonymous_client, viewer.name, "wrong password")
    record = wait_for_record(admin, action="login", outcome="unauthenticated", target=viewer.name)
    assert record["address"] == "127.0.0.1"
    assert wait_for_record(admin, action="login", outcome="done", target=viewer.name)
    anonymous_client.get(
        config_path(address),
        headers={"Authorization": "Bearer nonsense", "X-Request-Id": f"bad-token-{app}"},
        expect=401,
    )
    wait_until(
        lambda: any(r["request_id"] == f"bad-token-{app}" for r in audit_records(admin, outcome="unauthenticated")),
        "a record of the bad token",
    )


def test_filters_by_time(admin, address):
    admin.publish(address, b"a: 1\n")
    now = wait_for_record(admin, target=address)["time"]
    assert audit_records(admin, target=address, **{"from": now})
    assert audit_records(admin, target=address, to=now) == []
    admin.get("/v1/audit", query={"from": "yesterday"}, expect=400)


def test_returns_pages_latest_first(admin, app):
    for number in range(7):
        admin.publish(f"dev/{app}/default/{number}", b"x")
    wait_until(
        lambda: len(audit_records(admin, target=f"dev/{app}/", action="config.publish")) == 7, "all are recorded"
    )
    records = audit_records(admin, target=f"dev/{app}/", action="config.publish", limit=2)
    assert [r["target"][-1] for r in records] == list("6543210")
    assert [r["id"] for r in records] == sorted((r["id"] for r in records), reverse=True)


def test_exports_one_record_per_line(admin, app):
    for number in range(5):
        admin.publish(f"dev/{app}/default/{number}", b"x")
    wait_until(
        lambda: len(audit_records(admin, target=f"dev/{app}/", action="config.publish")) == 5, "all are recorded"
    )
    response = admin.get(
        "/v1/audit",
        query={"target": f"dev/{app}/", "action": "config.publish"},
        headers={"Accept": "application/x-ndjson"},
        expect=200,
    )
    assert response.headers["Content-Type"].startswith("application/x-ndjson")
    lines = [json.loads(line) for line in response.text.splitlines()]
    assert len(lines) == 5
    assert lines == audit_records(admin, target=f"dev/{app}/", action="config.publish")


def test_limits_records_of_many_rejected_attempts(make_node):
    node = make_node()
    admin = log_in(node)
    before = admin.get("/v1/cluster", expect=200).json()["last"]

    def knock():
        client = Client(node, "nonsense")
        for _ in range(500):
            client.get("/v1/whoami", expect=401)

    threads = [threading.Thread(target=knock) for _ in range(4)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    admin.publish("dev/shop/default/a", b"x")
    grown = admin.get("/v1/cluster", expect=200).json()["last"] - before
    assert grown < 500, f"2,000 refused requests made {grown} log entries"

    def attempts():
        return audit_records(admin, action="authenticate", outcome="unauthenticated")

    wait_until(lambda: sum(record.get("count", 1) for record in attempts()) == 2000, "each of them is counted")
    assert len(attempts()) < 1000, "equal ones of a moment are one record"


def test_never_contains_secrets(make_node):
    """Sends all kinds of secrets through a node with debug logs. None of them appears in logs, audit records or errors."""
    secrets = {
        "password": "password-of-carla-1",
        "new password": "password-of-carla-2",
        "wrong password": "guess-of-mallory",
        "content": "content-nobody-may-log",
        "draft": "draft-nobody-may-log",
        "jwt secret": "jwt-secret-" + "j" * 40,
        "encryption key": "encryption-key-" + "k" * 40,
    }
    node = make_node(
        variables={"LOG_LEVEL": "trace"},
        security_jwt_secret=secrets["jwt secret"],
        security_encryption_key=secrets["encryption key"],
    )
    admin, anonymous_client = log_in(node), Client(node)
    address = "dev/shop/default/a.yaml"
    admin.publish(address, f"a: {secrets['content']}\n")
    admin.put(draft_path(address), f"a: {secrets['draft']}\n", expect=200)
    admin.put("/v1/users/carla", {"password": secrets["password"]}, expect=201)
    carla = log_in(node, "carla", secrets["password"])
    carla.put(config_path(address), f"a: {secrets['content']}\n", expect=403)
    rejected = [
        admin.put(config_path(address), f"a: {secrets['content']}\n\tb", expect=400),
        login(anonymous_client, "carla", secrets["wrong password"]),
        admin.put("/v1/users/dora", {"password": secrets["password"], "x": 1}),
        anonymous_client.post(
            "/v1/login", f'{{"username": "carla", "password": "{secrets["password"]}"'.encode(), expect=400
        ),
    ]
    carla.put(
        "/v1/users/carla/password",
        {"password": secrets["new password"], "current_password": secrets["password"]},
        expect=204,
    )
    secrets["token"] = carla.token.rsplit(".", 1)[1]
    secrets["admin token"] = admin.token.rsplit(".", 1)[1]
    access_key = make_key(admin, "shop")
    secrets["access key"] = access_key["key"].rsplit("_", 1)[1]
    Client(node, access_key["key"]).get(config_path(address), expect=200)
    secrets["admin password"] = ADMIN_PASSWORD
    anonymous_client.get(
        config_path(address),
        headers={"Authorization": f"Bearer {access_key['key']}x", "X-Request-Id": "the-last-refusal"},
        expect=401,
    )
    wait_until(
        lambda: any(r["request_id"] == "the-last-refusal" for r in audit_records(admin, outcome="unauthenticated")),
        "the last of it is recorded",
    )
    audit = admin.get("/v1/audit", headers={"Accept": "application/x-ndjson"}, expect=200).text
    reported = {
        "log": node.log(),
        "output": node.output(),
        "audit": audit,
        "errors": " ".join(r.text for r in rejected),
        "metrics": " ".join(node.metrics()),
    }
    assert reported["log"] and reported["audit"] and reported["errors"]
    for scope, text in reported.items():
        for description, secret in secrets.items():
            assert secret not in text, f"the {description} stands in the {scope}"
    for name, retained in read_data_files(node):
        for description in secrets.keys() - {"content", "draft"}:  # where these two are stored on purpose
            assert secrets[description].encode() not in retained, f"the {description} stands in {name}"


def test_a_record_has_the_comment_of_its_change(admin, address):
    admin.put(config_path(address) + "?comment=first", b"a: 1\n")
    admin.delete(config_path(address) + "?comment=unused")
    assert [record.get("comment") for record in audit_records(admin, target=address)] == ["unused", "first"]


def test_a_reveal_survives_a_crash_once_and_names_node_and_version(make_node):
    node = make_node(raft_node_id="first")
    admin, address = log_in(node), "dev/shop/default/db.yaml"
    admin.publish(address, b"password: one\n", secret="true")
    for number in range(3):
        admin.get(config_path(address), headers={"X-Request-Id": f"look-{number}"}, expect=200)
        node.kill()
        node.start()
        admin = log_in(node)
    wait_until(lambda: node.metrics()["config_center_audit_backlog_records"] == 0, "the journal is sent")
    records = audit_records(admin, action="config.reveal")
    assert [record["request_id"] for record in records] == ["look-2", "look-1", "look-0"]
    assert all(record["after"] == {"version": 1} for record in records)
    assert {record["node"] for record in audit_records(admin)} == {"first"}


def test_only_access_keys_get_secrets_while_no_record_can_be_written(make_node):
    node = make_node()
    admin, address = log_in(node), "dev/shop/default/db.yaml"
    admin.publish(address, b"password: one\n", secret="true")
    program = Client(node, make_key(admin, "shop")["key"])
    wait_for_record(admin, action="login")
    journal = node.data / "audit"
    journal.rename(node.data / "elsewhere")
    journal.write_text("not a folder")

    def health():
        return {check["name"]: check["status"] for check in admin.get("/healthz").json()["checks"]}["audit"]

    rejected = admin.get(config_path(address), expect=503)
    assert rejected.json()["error"]["reason"] == "audit_disk_fails" and "password" not in rejected.text
    assert program.read(address).body == b"password: one\n"
    assert health() == "failing" and node.metrics()['config_center_audit_blocked{at="disk"}'] == 1
    assert wait_for_record(admin, action="config.reveal")["outcome"] == "unavailable"
    journal.unlink()
    wait_until(lambda: health() == "ok", "the node notices that the disk works")
    admin.get(config_path(address), expect=200)


def test_audit_file_has_each_record_once_despite_rotation_and_restart(make_node, tmp_path):
    file, rotated = tmp_path / "audit.ndjson", tmp_path / "audit.1"
    node = make_node(log_audit_file=str(file))
    admin = log_in(node)

    def lines(path):
        return [json.loads(line) for line in path.read_text().split("\n")[:-1]] if path.exists() else []

    def publish_and_find(name):
        address = f"dev/shop/default/{name}.txt"
        admin.publish(address, b"x")
        return wait_until(lambda: [line for line in lines(file) if line["target"] == address], f"the line of {name}")[0]

    assert "md5" not in publish_and_find("first")["after"], "the config may become secret"
    file.rename(rotated)
    publish_and_find("second")
    node.restart()
    admin = log_in(node)
    publish_and_find("third")
    ids = [line["id"] for line in lines(rotated) + lines(file)]
    assert ids == list(range(1, len(ids) + 1))


def test_records_of_a_config_include_the_changes_that_edit_it(admin, app):
    address, other = (f"prod/{app}/default/{name}.yaml" for name in "ab")
    numbers = [
        admin.post("/v1/changes", {"title": "t", "edits": [{"address": key, "content": "a: 1\n"}]}, expect=201).json()[
            "number"
        ]
        for key in (address, other)
    ]
    [record] = admin.items("/v1/audit", target=address, action="change.open")
    assert record["target"] == f"prod/{app}/#{numbers[0]}"
