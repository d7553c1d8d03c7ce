"""A dry run is rejected for the same reasons as the change itself: permissions, approvals, freeze times, conflicts."""

import uuid

import pytest

from harness.changes import start_gray
from harness.client import config_path, releases_path
from harness.errors import has_reason
from harness.node import wait_until
from harness.zip_files import make_zip

ENVIRONMENT = "/v1/environments/prod"
FREEZE = [{"from": "2026-01-01T00:00:00Z", "until": "2096-01-01T00:00:00Z", "reason": "party"}]
RULES = {
    "approvals": ({"approvals": 1}, "review_required"),
    "freeze": ({"freezes": FREEZE}, "environment_frozen"),
}
NEW = "size: 3\n"


@pytest.fixture
def address(admin, app):
    """A config with two versions, in an environment whose rules the test changes."""
    address = f"prod/{app}/default/application.yaml"
    for content in (b"size: 1\n", b"size: 2\n"):
        admin.publish(address, content)
    yield address
    admin.put(ENVIRONMENT, {"approvals": 0, "freezes": []}, expect=200)


@pytest.fixture
def directory(address, tmp_path):
    """A directory for `apply` with other content of the config."""
    (tmp_path / "prod/default").mkdir(parents=True)
    (tmp_path / "prod/default/application.yaml").write_text(NEW)
    return tmp_path / "prod"


def commands(key, directory, revision):
    scope = "/".join(key.split("/")[:2])
    return [
        ("publish", key, "--file", "-"),
        ("delete", key, "--yes"),
        ("rollback", key, "1"),
        ("rollback", "--revision", revision),
        ("set", key, "size=3"),
        ("apply", directory, "--to", scope),
        ("apply", directory, "--to", scope),
        ("draft", "publish", key),
        ("draft", "publish", f"{scope}/*/*", "--yes"),
        ("change", "open", key, "--file", "-", "--percent", "10"),
    ]


@pytest.mark.parametrize("rule", RULES)
def test_applies_the_rules_of_the_environment(cli, admin, address, directory, rule):
    revision = admin.read(address).revision
    admin.put(f"/v1/drafts/{address}", NEW.encode(), expect=200)
    rules, reason = RULES[rule]
    admin.put(ENVIRONMENT, rules, expect=200)
    before = cli.json("cluster", "status")["revision"]
    for command in commands(address, directory, revision):
        for extra in ((), ("--dry-run",)):
            refusal = cli(*command, *extra, input=NEW, expect=1).stderr
            if (command[0], rule) == ("change", "approvals"):  # It says how a gray release gets its approvals.
                assert "this change needs approvals" in refusal
            else:
                assert has_reason(refusal, reason), (command, extra)
        cli(*command, "--dry-run", "--emergency", "the shop is down", input=NEW)
    assert cli.json("cluster", "status")["revision"] == before, "nothing was changed"


def test_checks_a_directory_before_a_change_is_opened(cli, admin, address, directory):
    admin.put(ENVIRONMENT, {"approvals": 1}, expect=200)
    scope = "/".join(address.split("/")[:2])
    planned = cli("apply", directory, "--to", scope, "--dry-run", "--change-request", "Release 2.1").stdout
    assert "+size: 3" in planned and "would ask for a review of 1 config" in planned
    assert admin.items("/v1/changes", environment="prod", state="active") == []


def test_needs_the_permission_of_the_change(admin, make_user, address):
    developer = make_user("developer", environment="prod")
    developer.put(config_path(address), NEW.encode(), query={"dry_run": "true"}, expect=403)
    scope = "/".join(address.split("/")[:2])
    planned = developer.post(
        f"/v1/import/{scope}",
        make_zip({"default/application.yaml": NEW.encode()}),
        query={"dry_run": "true"},
        expect=200,
    )
    assert planned.json()["refused"]["code"] == "permission_denied", "it may still be opened for review"
    assert (
        "refused"
        not in admin.post(
            f"/v1/import/{scope}",
            make_zip({"default/application.yaml": NEW.encode()}),
            query={"dry_run": "true"},
            expect=200,
        ).json()
    )


def test_dry_run_without_the_permission_is_recorded(admin, make_user, address):
    developer = make_user("developer", environment="prod")
    scope = "/".join(address.split("/")[:2])
    changes = [
        lambda **kwargs: developer.put(config_path(address), NEW.encode(), expect=403, **kwargs),
        lambda **kwargs: developer.put(f"/v1/schemas/{address}", b"{}", expect=403, **kwargs),
    ]
    for change in changes:
        change(query={"dry_run": "true"})
    developer.post(
        f"/v1/import/{scope}",
        make_zip({"default/application.yaml": NEW.encode()}),
        query={"dry_run": "true"},
        expect=200,
    )
    rejected = wait_until(
        lambda: (
            len(found := admin.items("/v1/audit", actor=developer.name, outcome="permission_denied")) >= 2 and found
        ),
        "the two dry runs are recorded",
    )
    assert all(item["message"].startswith("dry run: ") for item in rejected)
    assert sorted((item["action"], item.get("count", 1)) for item in rejected) == [
        ("config.publish", 1),
        ("schema.put", 1),
    ]


def test_rejects_the_idempotency_key_of_another_request(cli, admin, address):
    used = {"Idempotency-Key": str(uuid.uuid4())}
    admin.put(config_path(address), NEW.encode(), headers=used, expect=200)
    admin.put(config_path(address), NEW.encode(), query={"dry_run": "true"}, headers=used, expect=204)
    for dry_run in ({"dry_run": "true"}, {}):
        rejected = admin.put(config_path(address), b"size: 4\n", query=dry_run, headers=used, expect=422)
        assert has_reason(rejected, "idempotency_key_reused")
    for extra in (["--dry-run"], []):
        publish = ("--idempotency-key", used["Idempotency-Key"], "publish", address, "--file", "-", *extra)
        assert has_reason(cli(*publish, input="size: 4\n", expect=1).stderr, "idempotency_key_reused")


def test_returns_no_body_and_changes_nothing(admin, address):
    before = admin.read(address).revision
    dry = {"query": {"dry_run": "true"}, "expect": 204}
    assert admin.put(config_path(address), NEW.encode(), **dry).body == b""
    admin.delete(config_path(address), **dry)
    admin.post(releases_path(address), query={"dry_run": "true", "rollback": 1}, expect=204)
    admin.post("/v1/configs", {"configs": [{"address": address, "content": NEW}]}, **dry)
    admin.post("/v1/changes", {"edits": [{"address": address, "content": NEW}], "targeting": {}}, **dry)
    admin.put(config_path(address), NEW.encode(), query={"dry_run": "true"}, headers={"If-Match": '"1"'}, expect=412)
    assert admin.read(address).revision == before
    assert admin.items("/v1/changes", config=address, state="active") == []


def test_rejects_a_gray_release_of_too_many_instances(cli, admin, address):
    start_gray(admin, address, NEW, percent=60)
    second = ("change", "open", address, "--file", "-", "--percent", "50")
    for extra in ((), ("--dry-run",)):
        assert has_reason(cli(*second, *extra, input=NEW, expect=1).stderr, "percent_unavailable", left=40)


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
