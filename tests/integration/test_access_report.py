"""Auditors, the report of who has access, and the names and uses of access keys."""

import csv

import pytest

from harness.changes import open_change, read, review
from harness.client import Client, config_path
from harness.command import Command


def add_key(creator, app, **kwargs):
    return creator.post("/v1/keys", {"application": app, "environment": "dev", **kwargs}, expect=201).json()


def list_items(client, created):
    [found] = [key for key in client.items("/v1/keys") if key["id"] == created["id"]]
    return found


@pytest.fixture
def auditor(make_user):
    return make_user("auditor")


def test_auditor_sees_a_change_without_its_contents(node, admin, auditor, address, app, tmp_path):
    admin.publish(address, b"pool: old-value\n")
    request = open_change(admin, address, "pool: new-value\n")
    review(admin, request, "comment", text="why new-value?", address=address, line=1)
    current = read(auditor, request)
    assert (current["title"], [config["address"] for config in current["edits"]]) == (request["title"], [address])
    assert "-value" not in str(current) + str(auditor.items("/v1/changes"))
    comments = {"target": f"dev/{app}", "action": "change.comment"}
    assert "-value" in str(admin.items("/v1/audit", **comments))
    assert "-value" not in str(auditor.items("/v1/audit", **comments))
    cli = Command(tmp_path / "auditor", node, CONFIG_CENTER_TOKEN=auditor.token)
    assert (
        f"{address}: you do not have permission to see its content" in cli("change", "show", request["number"]).stdout
    )
    auditor.get(config_path(address), expect=403)
    review(auditor, request, "comment", text="no", expect=403)


def test_auditor_sees_who_can_approve_and_cannot_confirm_a_guessed_content(admin, auditor, make_user, address, app):
    md5 = admin.publish(address, b"pin: 4711\n")["md5"]
    assert md5 in str(admin.items("/v1/audit", target=address))
    assert md5 not in str(auditor.items("/v1/audit", target=address))
    approver = make_user("publisher", application=app)
    assert approver.name in read(auditor, open_change(admin, address))["possible_approvers"]


def test_report_has_a_group_whose_members_have_never_logged_in(cli, app):
    cli("team", "add", app)
    cli("app", "add", app, "--team", app)
    cli("team", "member", "add", app, "--group", "contractors", "--admin")
    [group] = [item for item in cli.json("app", "access", app, "--environment", "dev") if item["kind"] == "group"]
    assert (group["name"], group["reveal"]) == ("group:contractors", ["dev"])


def test_auditor_of_another_application_finds_nothing(admin, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    request, created = open_change(admin, address), add_key(admin, app)
    other = make_user("auditor", application=app + "-other")
    other.get(f"/v1/changes/{request['number']}", expect=404)
    other.get(f"/v1/applications/{app}/access", expect=403)
    assert created["id"] not in str(other.items("/v1/keys"))


def test_report_agrees_with_what_requests_may_do(node, admin, auditor, make_user, address, app):
    admin.put(config_path(address), b"password: x\n", query={"secret": "true"}, expect=201)
    viewer = make_user("viewer", application=app)
    publisher = make_user("publisher", environment="dev")
    admin.post(f"/v1/users/{publisher.name}/grants", {"role": "secrets", "application": app}, expect=200)
    elsewhere = make_user("publisher", environment="prod")
    callers = {user.name: user for user in (viewer, publisher, elsewhere, auditor)}
    for name, extra in (("web", {}), ("plain", {"secrets": False}), ("ci", {"role": "publisher"})):
        created = add_key(admin, app, name=name, **extra)
        callers[f"key:{name}:{created['id']}"] = Client(node, created["key"])
    report = {item["name"]: item for item in auditor.items(f"/v1/applications/{app}/access", environment="dev")}
    assert elsewhere.name not in report
    for number, (name, caller) in enumerate(callers.items()):
        got = caller.get(config_path(address))
        did = {
            "read": got.status == 200 or caller.get(f"/v1/releases/{address}").status == 200,
            "reveal": got.body == b"password: x\n",
            "publish": caller.put(config_path(f"dev/{app}/default/{number}.yaml"), b"a: 1\n").status == 201,
        }
        assert {description: report.get(name, {}).get(description) == ["dev"] for description in did} == did, name
    assert {(reason["source"], reason["grant"]["role"]) for reason in report[publisher.name]["reasons"]} == {
        ("own", "publisher"),
        ("own", "secrets"),
    }


def test_report_names_the_team_and_is_exported(cli, admin, make_user, app, tmp_path):
    user, team = make_user(), f"team-of-{app}"
    cli("team", "add", team)
    cli("app", "add", app, "--team", team)
    cli("team", "grant", team, "publisher", "--environment", "dev")
    cli("team", "member", "add", team, user.name)
    [own] = [item for item in cli.json("app", "access", app) if item["name"] == user.name]
    assert [(reason["source"], reason["team"]) for reason in own["reasons"]] == [("team", team)]
    add_key(admin, app, description='=HYPERLINK("x")')
    cli("app", "access", app, "--environment", "dev", "--export", tmp_path / "report.csv")
    rows = list(csv.DictReader((tmp_path / "report.csv").read_text(encoding="utf-8-sig").splitlines()))
    [row] = [item for item in rows if item["name"] == user.name]
    assert row["publish"] == "dev" and f"member of the team {team}" in row["reason"]
    assert """'=HYPERLINK("x")""" in [item["description"] for item in rows]


def test_access_key_shows_its_use_and_warns_before_it_is_revoked(cli, node, admin, address, app):
    admin.publish(address, b"a: 1\n")
    used, unused = add_key(admin, app, name="web"), add_key(admin, app)
    Client(node, used["key"]).get(config_path(address), headers={"X-Config-Instance": "shop-1"}, expect=200)
    assert list_items(admin, used)["in_use"] and "last_used" not in list_items(admin, unused)
    [instance] = cli.json("instances", address)
    assert (instance["access_key"], instance["access_key_name"]) == (used["id"], "web")
    assert "IN USE" in cli("key", "delete", used["id"], "--dry-run").stdout
    assert "IN USE" in cli("key", "delete", used["id"], expect=2).stderr
    assert "IN USE" not in cli("key", "delete", unused["id"], "--dry-run").stdout


def test_pipeline_appears_by_its_name_and_counts_for_its_creator(cli, node, admin, address, app):
    created = cli.json("key", "add", app, "--environment", "dev", "--role", "publisher", "--name", "shop-ci")
    pipeline, actor = Client(node, created["key"]), f"key:shop-ci:{created['id']}"
    pipeline.publish(address, b"a: 1\n")
    assert admin.items(f"/v1/releases/{address}")[0]["author"] == actor
    assert {record["actor"] for record in admin.items("/v1/audit", actor=f"key:{created['id']}")} == {actor}
    assert open_change(pipeline, address)["authors"] == [actor, "admin"]


def test_keys_of_a_creator_who_has_left_work_and_are_listed_for_replacement(cli, node, admin, make_user, address, app):
    admin.publish(address, b"a: 1\n")
    leaver = make_user("admin", application=app)
    created = add_key(leaver, app)
    assert "replace" not in list_items(admin, created)
    admin.put(f"/v1/users/{leaver.name}", {"disabled": True}, expect=200)
    Client(node, created["key"]).get(config_path(address), expect=200)
    assert [(item["id"], item["replace"]) for item in cli.json("key", "list", "--replace")] == [
        (created["id"], "creator_left")
    ]
