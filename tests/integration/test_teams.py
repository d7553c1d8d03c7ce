"""Teams: who may change them, and what their members may do."""

import re
import shlex

import pytest

from harness import ROOT
from harness.client import Client, config_path
from harness.command import Command
from harness.errors import has_reason


@pytest.fixture
def team(admin, app):
    admin.put(f"/v1/teams/of-{app}", {}, expect=201)
    return f"of-{app}"


@pytest.fixture
def lead(admin, make_user, team):
    """Runs the team, and has no other role."""
    user = make_user()
    admin.post(f"/v1/teams/{team}/members", {"user": user.name, "admin": True}, expect=200)
    return user


def test_a_team_runs_itself(node, lead, make_user, team, app, address):
    member, path = make_user(), f"/v1/teams/{team}"
    lead.put(f"/v1/applications/{app}", {"team": team}, expect=201)
    lead.post(path + "/grants", {"role": "publisher", "environment": "dev", "team": team}, expect=200)
    member.publish(address, b"a: 1\n", expect=403)
    lead.post(path + "/members", {"user": member.name}, expect=200)
    member.publish(address, b"a: 1\n")
    member.publish(address.replace("dev", "prod"), b"a: 1\n", expect=403)
    assert member.get(path, expect=200).json()["applications"] == [app]
    member.post(path + "/members", {"user": member.name, "admin": True}, expect=403)

    reader = Client(node, lead.post("/v1/keys", {"application": app}, expect=201).json()["key"])
    for user in (member, lead):
        lead.send("DELETE", path + "/members", {"user": user.name}, expect=200)
        user.get(config_path(address), expect=403)
        assert user.items("/v1/teams") == []
    reader.get(config_path(address), expect=200)


def test_an_administrator_of_a_team_gives_no_role_beyond_it(admin, lead, make_user, team):
    path, friend = f"/v1/teams/{team}", {"user": make_user().name}
    lead.post(path + "/grants", {"role": "viewer"}, expect=403)
    lead.put(path + "-other", {}, expect=403)
    lead.delete(path, expect=403)
    admin.post(path + "/grants", {"role": "operator"}, expect=200)
    for member in (friend, {"group": "everybody"}):
        assert "operator" in lead.post(path + "/members", member, expect=403).text
    lead.send("DELETE", path + "/grants", {"role": "operator"}, expect=200)
    lead.post(path + "/members", friend, expect=200)


def test_members_read_the_shared_application_where_they_read_their_own(admin, make_user, team, app):
    member = make_user()
    admin.post(f"/v1/teams/{team}/members", {"user": member.name}, expect=200)
    admin.post(f"/v1/teams/{team}/grants", {"role": "viewer", "environment": "dev", "team": team}, expect=200)
    for environment, status in (("dev", 200), ("prod", 403)):
        shared = f"{environment}/application/default/{app}.yaml"
        admin.publish(shared, b"a: 1\n")
        member.get(config_path(shared), expect=status)


def test_a_key_reads_shared_secrets_while_their_owner_grants_them(tmp_path, node, admin, lead, make_user, team, app):
    shared = f"prod/application/default/{app}.yaml"
    admin.publish(shared, b"password: hunter2\n", secret="true")
    lead.put(f"/v1/applications/{app}", {"team": team}, expect=201)
    key = Client(node, lead.post("/v1/keys", {"application": app}, expect=201).json()["key"])
    assert has_reason(key.get(config_path(shared), expect=403), "key_without_shared_secrets", application=app)

    owner = Command(tmp_path / "owner", node, CONFIG_CENTER_TOKEN=make_user("admin", application="application").token)
    owner("app", "set", app, "--shared-secrets", "prod")
    assert "hunter2" in key.get(config_path(shared), expect=200).text
    assert lead.get(f"/v1/applications/{app}", expect=200).json()["shared_secrets"] == ["prod"]
    owner("app", "set", app, "--no-shared-secrets", "prod")
    key.get(config_path(shared), expect=403)


def test_a_new_team_or_user_gets_nothing_of_a_deleted_one(admin, lead, make_user, team):
    path, viewer = f"/v1/teams/{team}", make_user("viewer", team=team)
    admin.delete(f"/v1/users/{lead.name}", expect=200)
    assert admin.get(path, expect=200).json()["members"] == []
    admin.post(path + "/members", {"user": lead.name}, expect=404)
    admin.delete(path, expect=200)
    assert admin.get(f"/v1/users/{viewer.name}", expect=200).json()["grants"] == []


def test_the_command_line_of_a_team(tmp_path, node, lead, make_user, team, app):
    cli, member = Command(tmp_path / "lead", node, CONFIG_CENTER_TOKEN=lead.token), make_user().name
    cli("app", "add", app, "--team", team)
    assert has_reason(cli("app", "add", app, "--team", team, expect=1).stderr, "application_exists")
    cli("team", "set", team, "--description", "sells")
    cli("team", "member", "add", team, member, "--group", "Sales / Berlin")
    cli("team", "grant", team, "publisher", "--environment", "dev", "--environment", "staging")
    cli("team", "revoke", team, "publisher", "--environment", "staging", "--yes")
    cli("team", "rules", team, "prod", "--approvals", "2")
    cli("team", "member", "delete", team, member, "--dry-run")
    assert member in cli("team", "list").stdout
    cli("team", "member", "delete", team, member, "--yes")
    body = cli.json("team", "show", team)
    assert body["members"] == [{"name": lead.name, "admin": True}]
    assert body["groups"] == [{"name": "Sales / Berlin", "admin": False}]
    assert [(grant["role"], grant["environment"], grant["team"]) for grant in body["grants"]] == [
        ("publisher", "dev", team)
    ]
    assert body["rules"] == [{"environment": "prod", "approvals": 2}]
    assert cli.json("team", "rules", team, "prod", "--approvals", "0")["rules"] == []


def test_a_misspelled_team_is_rejected_with_a_suggestion(cli, make_user):
    cli("team", "add", "trade")
    assert "trade" in cli("user", "grant", make_user().name, "developer", "--team", "trdae", expect=1).stderr
    cli("team", "delete", "trade", "--yes")


def test_the_commands_of_the_page_work(cli):
    page = (ROOT / "docs/users/teams.md").read_text()
    for command in re.findall("^config-center (.*)", page, re.M):
        cli(*shlex.split(command))
    assert cli.json("team", "show", "sales")["applications"] == ["cart"]
