"""The shortest command grants the least, and what a team gave a member ends with the membership."""

import pytest

from harness.client import Client, config_path


def test_a_new_access_key_names_an_environment_or_asks_for_all(node, cli, admin, app):
    address = f"prod/{app}/default/a.yaml"
    admin.publish(address, "a: 1\n")
    for short in ([app], [app, "--dry-run"], [app, "--role", "publisher"], ["--team", "sales"]):
        assert "--all-environments" in cli("key", "add", *short, expect=2).stderr
    cli("key", "add", app, "--environment", "dev", "--all-environments", expect=2)
    assert [key for key in admin.items("/v1/keys") if app in key["applications"]] == []
    Client(node, cli.json("key", "add", app, "--environment", "dev")["key"]).get(config_path(address), expect=403)
    Client(node, cli.json("key", "add", app, "--all-environments")["key"]).read(address)


@pytest.fixture
def team(admin, app):
    admin.put(f"/v1/teams/of-{app}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"of-{app}"}, expect=201)
    return f"of-{app}"


@pytest.fixture
def join(admin, make_user, team):
    def add(is_admin=False):
        user = make_user()
        admin.post(f"/v1/teams/{team}/members", {"user": user.name, "admin": is_admin}, expect=200)
        return user

    return add


def grant(granter, user, role, **scope):
    granter.post(f"/v1/users/{user.name}/grants", {"role": role, **scope}, expect=200)


def roles_of(admin, user):
    return sorted(item["role"] for item in admin.get(f"/v1/users/{user.name}", expect=200).json()["grants"])


def leave(admin, team, user, **query):
    """The effect on each of the user's own roles."""
    result = admin.delete(f"/v1/teams/{team}/members", body={"user": user.name}, query=query, expect=200).json()
    return {item["name"].split()[-1]: item["effect"] for item in result.get("dependents", []) if item["kind"] == "role"}


def test_a_role_from_a_team_ends_with_the_membership(admin, join, team, app):
    address = f"prod/{app}/default/a.yaml"
    admin.publish(address, "password: Correct4Horse\n", secret="true")
    ann, bob = join(is_admin=True), join(is_admin=True)
    grant(ann, bob, "admin", application=app)
    grant(ann, bob, "secrets", team=team)
    grant(admin, bob, "viewer", application=app)
    effects = {"admin": "ended", "secrets": "ended", "viewer": "kept"}
    assert leave(admin, team, bob, dry_run="true") == effects
    assert b"Correct4Horse" in bob.read(address).body
    assert leave(admin, team, bob) == effects
    assert (bob.read(address).body, roles_of(admin, bob)) == (b"***", ["viewer"])
    assert [record["action"] for record in admin.items("/v1/audit", target=bob.name)].count("grant.revoke") == 2

    admin.post(f"/v1/teams/{team}/members", {"user": bob.name}, expect=200)
    assert roles_of(admin, bob) == ["viewer"]


def test_a_role_that_was_passed_on_within_the_team_ends_too(admin, join, team, app):
    ann, bob, carl = join(is_admin=True), join(), join()
    grant(ann, bob, "admin", application=app)
    grant(bob, carl, "publisher", application=app)
    leave(admin, team, carl)
    assert (roles_of(admin, bob), roles_of(admin, carl)) == (["admin"], [])


def test_a_role_from_a_team_ends_with_the_team(admin, join, team, app):
    ann, bob = join(is_admin=True), join()
    grant(ann, bob, "publisher", application=app)
    admin.put(f"/v1/applications/{app}", {"team": ""}, expect=200)
    admin.delete(f"/v1/teams/{team}", expect=200)
    assert roles_of(admin, bob) == []


def test_only_an_administrator_beyond_the_team_makes_a_role_last(admin, join, team, app):
    ann, bob = join(is_admin=True), join()
    for role, granters in {"viewer": (ann, admin), "developer": (admin, ann), "publisher": (ann, ann)}.items():
        for granter in granters:
            grant(granter, bob, role, application=app)
    leave(admin, team, bob)
    assert roles_of(admin, bob) == ["developer", "viewer"]
