"""Promotes and copies whole environments, and deletes applications with their configs."""

import pytest

from harness.changes import CHANGES, open_change, start_gray
from harness.client import config_path, draft_path
from harness.errors import has_reason
from harness.terminal import Terminal

FREEZE = {"from": "2020-01-01T00:00:00Z", "until": "2099-01-01T00:00:00Z"}


@pytest.fixture
def source(admin, app):
    """An environment that no other test uses."""
    admin.put(f"/v1/environments/from-{app}", {}, expect=201)
    return f"from-{app}"


def delete(client, app, expect=200, headers=None, **query):
    query = {"with_configs": "true", **query}
    return client.delete(f"/v1/applications/{app}", query=query, headers=headers, expect=expect).json()


def test_environment_is_promoted_in_one_revision_with_the_patterns_of_each_application(admin, cli, app, source):
    for name in (app, f"{app}-b"):
        admin.publish(f"{source}/{name}/default/a.yaml", b"pool: 2\nttl: 2\n")
        admin.publish(f"prod/{name}/default/a.yaml", b"pool: 1\nttl: 1\n")
    admin.put("/v1/environment-keys", {"application": app, "patterns": ["pool"]}, expect=200)
    assert f"{app}-b/default/a.yaml" in cli("promote", source, "prod", "--keep", f"{app}-b/default/a.yaml:ttl").stdout
    assert admin.get(draft_path(f"prod/{app}/default/a.yaml")).body == b"pool: 1\nttl: 2\n"
    assert admin.get(draft_path(f"prod/{app}-b/default/a.yaml")).body == b"pool: 2\nttl: 1\n"
    assert len({draft["revision"] for draft in admin.items("/v1/drafts", environment="prod")}) == 1


def test_role_for_one_application_does_not_promote_an_environment(admin, make_user, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"a: 1\n")
    make_user("developer", application=app).post("/v1/promote", {"from": source, "to": "prod"}, expect=403)


def test_copy_has_all_configs_in_one_revision_and_keeps_secrets(admin, cli, app, source):
    encrypted = admin.post(f"/v1/encrypt/{source}/{app}", b"horse", expect=200).json()["encrypted"]
    admin.publish(f"{source}/{app}/default/a.yaml", f"password: {encrypted}\n".encode())
    admin.publish(f"{source}/{app}/east/b.yaml", b"token: battery\n", secret="true")
    assert f"{app}/{app}/east/b.yaml" in cli("env", "add", app, "--from", source, "--dry-run").stdout
    assert "--yes" in cli("env", "add", app, "--from", source, expect=2).stderr
    admin.get(f"/v1/environments/{app}", expect=404)

    cli("env", "add", app, "--from", source, "--approvals", "1", "--yes")
    copies = admin.items("/v1/configs", environment=app)
    assert [copy["secret"] for copy in copies] == [False, True] and copies[0]["revision"] == copies[1]["revision"]
    assert b"horse" in admin.get(config_path(f"{app}/{app}/default/a.yaml")).body
    assert admin.get(config_path(f"{app}/{app}/east/b.yaml")).body == b"token: battery\n"
    admin.publish(f"{app}/{app}/default/a.yaml", b"a: 1\n", expect=403, force="true")
    admin.post(f"/v1/environments/{app}", {"from": source}, expect=409)


def test_copy_is_rejected_if_the_source_has_changed_since_the_preview(admin, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"a: 1\n")
    preview = admin.post(f"/v1/environments/{app}", {"from": source, "dry_run": True}, expect=200).json()
    admin.publish(f"{source}/{app}/default/b.yaml", b"a: 1\n")
    admin.post(f"/v1/environments/{app}", {"from": source, "previewed": preview["revision"]}, expect=412)
    admin.get(f"/v1/environments/{app}", expect=404)


def test_the_command_copies_only_what_it_has_shown(admin, cli, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"a: 1\n")
    terminal = Terminal(cli, "env", "add", app, "--from", source)
    assert f"{app}/{app}/default/a.yaml" in terminal.read_until(lambda displayed: "Really add" in displayed)
    admin.publish(f"{source}/{app}/default/b.yaml", b"a: 1\n")
    terminal.type("y\n")
    terminal.read_until(lambda displayed: "b.yaml" in displayed)
    assert terminal.end() == 1
    admin.get(f"/v1/environments/{app}", expect=404)


def test_an_administrator_of_the_source_alone_cannot_copy_it(admin, make_user, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"a: 1\n")
    user = make_user("admin", environment=source)
    for dry_run in (True, False):
        user.post(f"/v1/environments/{app}", {"from": source, "dry_run": dry_run}, expect=403)


def test_copy_and_promotion_name_a_rollout_of_the_source(admin, cli, app, source):
    address = f"{source}/{app}/default/a.yaml"
    admin.publish(address, b"a: 1\n")
    admin.get(config_path(address), headers={"X-Config-Instance": "pod-1"}, expect=200)
    admin.put(f"/v1/environments/{source}", {"steps": {"percents": [50, 100], "interval": "1h"}}, expect=200)
    admin.publish(address, b"a: 2\n", expect=202)
    assert f"gray releases of {address} are not copied" in cli("env", "add", app, "--from", source, "--dry-run").stdout
    assert f"of {source}/{app} is not published yet" in cli("promote", source, "prod", "--dry-run").stderr


def test_copy_is_rejected_if_the_source_was_emptied_since_the_preview(admin, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"a: 1\n")
    preview = admin.post(f"/v1/environments/{app}", {"from": source, "dry_run": True}, expect=200).json()
    admin.delete(config_path(f"{source}/{app}/default/a.yaml"), expect=200)
    admin.post(f"/v1/environments/{app}", {"from": source, "previewed": preview["revision"]}, expect=412)


def test_copy_has_the_published_contents_also_of_a_frozen_source_and_names_gray_releases(admin, app, source):
    address = f"{source}/{app}/default/a.yaml"
    admin.publish(address, b"a: 1\n")
    start_gray(admin, address, "a: 2\n", percent=100, name="canary")
    admin.put(f"/v1/environments/{source}", {"freezes": [FREEZE]}, expect=200)
    copy = admin.post(f"/v1/environments/{app}", {"from": source}, expect=200).json()
    assert copy["with_gray_releases"] == [address]
    assert (
        admin.get(config_path(f"{app}/{app}/default/a.yaml"), headers={"X-Config-Instance": "pod-1"}).body == b"a: 1\n"
    )


def test_secret_of_an_environment_is_not_promoted_without_reveal(admin, make_user, app, source):
    admin.publish(f"{source}/{app}/default/a.yaml", b"token: battery\n", secret="true")
    user = make_user("publisher", environment=source)
    admin.put(f"/v1/environments/to-{app}", {}, expect=201)
    admin.post(f"/v1/users/{user.name}/grants", {"role": "admin", "environment": f"to-{app}"}, expect=200)
    reported = user.post("/v1/promote", {"from": source, "to": f"to-{app}"}).text
    assert "a.yaml" in reported and "battery" not in reported
    assert admin.items("/v1/drafts", environment=f"to-{app}") == []


def test_deletion_names_and_ends_gray_releases(admin, app, address):
    admin.publish(address, b"a: 1\n")
    gray = start_gray(admin, address, "a: 2\n", percent=100, name="canary")
    assert ("change", str(gray["number"])) in [
        (dependent["kind"], dependent["name"]) for dependent in delete(admin, app)["dependents"]
    ]
    assert admin.items(CHANGES, application=app, state="active") == []
    admin.get(config_path(address), headers={"X-Config-Instance": "pod-1"}, expect=404)


def test_deletion_does_what_its_preview_names_and_a_rollback_brings_the_configs_back(
    admin, cli, make_user, app, address
):
    admin.publish(address, b"a: 1\n")
    admin.publish(f"dev/{app}-b/default/a.yaml", b"a: 1\n")
    admin.put(draft_path(f"prod/{app}/default/b.yaml"), b"a: 2\n", expect=200)
    user = make_user("viewer", application=app)
    admin.get(config_path(address), headers={"X-Config-Instance": "pod-1"}, expect=200)
    preview = delete(admin, app, dry_run="true")
    assert [(dependent["kind"], dependent["name"]) for dependent in preview["dependents"]] == [
        ("config", address),
        ("draft", f"prod/{app}/default/b.yaml"),
        ("role", f"{user.name}: viewer"),
    ]
    assert f"1 instance would lose {address}" in cli("app", "delete", app, "--with-configs", "--dry-run").stdout

    done = delete(admin, app, previewed=preview["revision"])
    assert (done["dependents"], done["revision"]) == (preview["dependents"], preview["revision"] + 1)
    admin.get(config_path(address), expect=404)
    assert admin.items("/v1/drafts", application=app) == []
    admin.get(config_path(f"dev/{app}-b/default/a.yaml"), expect=200)
    cli("rollback", "--revision", str(done["revision"]), "--yes")
    assert admin.get(config_path(address)).body == b"a: 1\n"


def test_deletion_is_rejected_if_there_is_more_than_in_the_preview(admin, app, address):
    admin.publish(address, b"a: 1\n")
    preview = delete(admin, app, dry_run="true")
    admin.put(draft_path(address), b"a: 2\n", expect=200)
    delete(admin, app, expect=412, previewed=preview["revision"])
    admin.get(config_path(address), expect=200)


@pytest.mark.parametrize("rule", [{"approvals": 1}, {"steps": {}}, {"freezes": [FREEZE]}])
def test_rule_of_one_environment_rejects_the_whole_deletion_except_in_an_emergency(admin, app, address, source, rule):
    protected = f"{source}/{app}/default/a.yaml"
    for config_address in (address, protected):
        admin.publish(config_address, b"a: 1\n")
    admin.get(config_path(protected), headers={"X-Config-Instance": "pod-1"}, expect=200)
    admin.put(f"/v1/environments/{source}", rule, expect=200)
    delete(admin, app, expect=403)
    admin.get(config_path(address), expect=200)
    delete(admin, app, headers={"X-Config-Emergency": "closed"})
    admin.get(config_path(protected), expect=404)


def test_open_change_prevents_the_deletion(admin, app, address):
    admin.publish(address, b"a: 1\n")
    open_change(admin, address)
    assert has_reason(delete(admin, app, expect=412), "application_has_change")
