"""A dry run is rejected for the same reasons as the change itself: permissions, approvals, freeze times, conflicts."""

import uuid

import pytest

from harness.client import config, releases
from harness.errors import has_reason
from harness.node import wait_until
from harness.zip_files import zipped

ENVIRONMENT = "/v1/environments/prod"
FREEZE = [{"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z", "reason": "party"}]
RULES = {
    "approvals": ({"approvals": 1}, "change_request_required"),
    "freeze": ({"freezes": FREEZE}, "environment_frozen"),
}
NEW = "size: 3\n"


@pytest.fixture
def key(admin, app):
    """A config with two versions, in an environment whose rules the test changes."""
    key = f"prod/{app}/default/application.yaml"
    for content in (b"size: 1\n", b"size: 2\n"):
        admin.publish(key, content)
    yield key
    admin.put(ENVIRONMENT, {"approvals": 0, "freezes": []}, expect=200)


@pytest.fixture
def folder(key, tmp_path):
    """A folder for `apply` with other content of the config."""
    (tmp_path / "prod/default").mkdir(parents=True)
    (tmp_path / "prod/default/application.yaml").write_text(NEW)
    return tmp_path / "prod"


def commands(key, folder, revision):
    place = "/".join(key.split("/")[:2])
    return [
        ("publish", key, "--file", "-"),
        ("delete", key, "--yes"),
        ("rollback", key, "1"),
        ("rollback", "--revision", revision),
        ("set", key, "size=3"),
        ("apply", folder, "--to", place),
        ("apply", folder, "--to", place),
        ("draft", "publish", key),
        ("draft", "publish", f"{place}/*/*", "--yes"),
        ("gray", "start", key, "--name", "canary", "--file", "-", "--percent", "10"),
    ]


@pytest.mark.parametrize("rule", RULES)
def test_applies_the_rules_of_the_environment(cli, admin, key, folder, rule):
    revision = admin.read(key).revision
    admin.put(f"/v1/drafts/{key}", NEW.encode(), expect=200)
    rules, reason = RULES[rule]
    admin.put(ENVIRONMENT, rules, expect=200)
    before = cli.json("cluster", "status")["revision"]
    for command in commands(key, folder, revision):
        for more in ((), ("--dry-run",)):
            assert has_reason(cli(*command, *more, input=NEW, expect=1).stderr, reason), (command, more)
        cli(*command, "--dry-run", "--emergency", "the shop is down", input=NEW)
    assert cli.json("cluster", "status")["revision"] == before, "nothing was changed"


def test_checks_a_folder_before_a_change_request_is_opened(cli, admin, key, folder):
    admin.put(ENVIRONMENT, {"approvals": 1}, expect=200)
    place = "/".join(key.split("/")[:2])
    planned = cli("apply", folder, "--to", place, "--dry-run", "--change-request", "Release 2.1").stdout
    assert "+size: 3" in planned and "would open a change request for 1 config" in planned
    assert admin.items("/v1/change-requests", environment="prod") == []


def test_needs_the_permission_of_the_change(admin, make_user, key):
    developer = make_user("developer", environment="prod")
    developer.put(config(key), NEW.encode(), query={"dry_run": "true"}, expect=403)
    place = "/".join(key.split("/")[:2])
    planned = developer.post(
        f"/v1/import/{place}", zipped({"default/application.yaml": NEW.encode()}), query={"dry_run": "true"}, expect=200
    )
    assert planned.json()["refused"]["code"] == "permission_denied", "it may still become a change request"
    assert (
        "refused"
        not in admin.post(
            f"/v1/import/{place}",
            zipped({"default/application.yaml": NEW.encode()}),
            query={"dry_run": "true"},
            expect=200,
        ).json()
    )


def test_dry_run_without_the_permission_is_recorded(admin, make_user, key):
    developer = make_user("developer", environment="prod")
    place = "/".join(key.split("/")[:2])
    changes = [
        lambda **more: developer.put(config(key), NEW.encode(), expect=403, **more),
        lambda **more: developer.put(f"/v1/schemas/{key}", b"{}", expect=403, **more),
    ]
    for change in changes:
        change(query={"dry_run": "true"})
    developer.post(
        f"/v1/import/{place}", zipped({"default/application.yaml": NEW.encode()}), query={"dry_run": "true"}, expect=200
    )
    refused = wait_until(
        lambda: (
            len(found := admin.items("/v1/audit", actor=developer.name, outcome="permission_denied")) >= 2 and found
        ),
        "the two dry runs are recorded",
    )
    assert all(each["message"].startswith("dry run: ") for each in refused)
    assert sorted((each["action"], each.get("count", 1)) for each in refused) == [
        ("config.publish", 1),
        ("schema.put", 1),
    ]


def test_rejects_the_idempotency_key_of_another_request(cli, admin, key):
    used = {"Idempotency-Key": str(uuid.uuid4())}
    admin.put(config(key), NEW.encode(), headers=used, expect=200)
    admin.put(config(key), NEW.encode(), query={"dry_run": "true"}, headers=used, expect=204)
    for dry_run in ({"dry_run": "true"}, {}):
        refused = admin.put(config(key), b"size: 4\n", query=dry_run, headers=used, expect=422)
        assert has_reason(refused, "idempotency_key_reused")
    for more in (["--dry-run"], []):
        publish = ("--idempotency-key", used["Idempotency-Key"], "publish", key, "--file", "-", *more)
        assert has_reason(cli(*publish, input="size: 4\n", expect=1).stderr, "idempotency_key_reused")


def test_returns_no_body_and_changes_nothing(admin, key):
    before = admin.read(key).revision
    dry = {"query": {"dry_run": "true"}, "expect": 204}
    assert admin.put(config(key), NEW.encode(), **dry).body == b""
    admin.delete(config(key), **dry)
    admin.post(releases(key), query={"dry_run": "true", "rollback": 1}, expect=204)
    admin.post("/v1/configs", {"configs": [{"address": key, "content": NEW}]}, **dry)
    admin.put(f"/v1/gray/{key}", {"content": NEW}, query={"dry_run": "true", "gray": "canary"}, expect=204)
    admin.put(config(key), NEW.encode(), query={"dry_run": "true"}, headers={"If-Match": '"1"'}, expect=412)
    assert admin.read(key).revision == before
    assert admin.get("/v1/gray", query={"address": key}, expect=200).json()["items"] == []


def test_rejects_a_gray_release_of_too_many_instances(cli, admin, key):
    admin.put(f"/v1/gray/{key}", {"content": NEW, "percent": 60}, query={"gray": "first"}, expect=201)
    second = ("gray", "start", key, "--name", "second", "--file", "-", "--percent", "50")
    for more in ((), ("--dry-run",)):
        assert has_reason(cli(*second, *more, input=NEW, expect=1).stderr, "gray_percent_unavailable", left=40)
    assert has_reason(
        cli("gray", "promote", key, "second", "--dry-run", expect=1).stderr, "gray_release_not_found", name="second"
    )


def test_changes_of_administrators_are_checked_too(admin, make_user, app):
    """By the server, with the permissions of the caller; nothing is changed."""
    publisher = make_user("publisher")
    dry = {"query": {"dry_run": "true"}}
    for client, status in ((admin, 204), (publisher, 403)):
        client.put(f"/v1/environments/env-{app}", {}, expect=status, **dry)
        client.put(f"/v1/applications/{app}", {}, expect=status, **dry)
        client.put(f"/v1/users/user-{app}", {"password": "a good password"}, expect=status, **dry)
        client.post(f"/v1/users/{publisher.name}/grants", {"role": "viewer"}, expect=status, **dry)
        client.post("/v1/keys", {"application": app}, expect=status, **dry)
        client.put(f"/v1/notifications/subscriptions/{app}", {"address": "http://localhost:9/"}, expect=status, **dry)
    for path in (
        f"environments/env-{app}",
        f"applications/{app}",
        f"users/user-{app}",
        f"notifications/subscriptions/{app}",
    ):
        admin.get(f"/v1/{path}", expect=404)
    assert not [key for key in admin.items("/v1/keys") if app in key["applications"]]
