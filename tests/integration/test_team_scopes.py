"""Access keys and subscriptions for the applications of a team."""

import pytest

from harness.accounts import make_key
from harness.apollo import signature
from harness.backups import back_up
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import Node
from harness.receivers import Endpoint


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("team-scopes"), notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def team(admin, app):
    admin.put(f"/v1/teams/of-{app}", {}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": f"of-{app}"}, expect=201)
    return f"of-{app}"


@pytest.fixture
def lead(admin, make_user, team):
    user = make_user()
    admin.post(f"/v1/teams/{team}/members", {"user": user.name, "admin": True}, expect=200)
    return user


@pytest.fixture
def endpoint():
    endpoint = Endpoint()
    yield endpoint
    endpoint.close()


def config(application, environment="dev"):
    return f"{environment}/{application}/default/a.yaml"


def test_a_key_follows_the_applications_of_its_team(node, admin, lead, team, app, tmp_path):
    cli = Command(tmp_path, node, CONFIG_CENTER_TOKEN=lead.token)
    created = cli.json("key", "add", "--team", team, "--environment", "dev", "--role", "publisher")
    assert created["team"] == team and f"team {team}" in cli("key", "list").stdout
    pipeline, later = Client(node, created["key"]), app + "-later"
    pipeline.publish(config(app), b"a: 1\n")
    pipeline.publish(config(app, "prod"), b"a: 1\n", expect=403)
    pipeline.publish(config(later), b"a: 1\n", expect=403)
    lead.put(f"/v1/applications/{later}", {"team": team}, expect=201)
    pipeline.publish(config(later), b"a: 1\n")
    admin.put(f"/v1/applications/{app}", {"team": ""}, expect=200)
    pipeline.get(config_path(config(app)), expect=403)
    admin.delete(f"/v1/teams/{team}/members", body={"user": lead.name}, expect=200)
    pipeline.get(config_path(config(later)), expect=401)


def test_a_key_signs_apollo_requests_only_for_its_team(node, admin, team, app):
    secret = admin.post("/v1/keys", {"team": team}, expect=201).json()["key"]
    for application, status in ((app, 200), (team, 401)):  # The second only has the name of the team.
        admin.publish(config(application), b"a: 1\n")
        path = f"/apollo/dev/configs/{application}/default/a.yaml"
        Client(node, validate=False).get(path, headers=signature(secret, path), expect=status)


def test_a_restore_keeps_the_team_of_a_key(make_node, tmp_path):
    node, cli = make_node(), Command(tmp_path / "home")
    admin = log_in(node)
    admin.put("/v1/teams/sales", {}, expect=201)
    admin.put("/v1/applications/cart", {"team": "sales"}, expect=201)
    kept, revoked = (admin.post("/v1/keys", {"team": "sales", "environment": "dev"}, expect=201).json() for _ in "12")
    for application in ("cart", "mail"):
        admin.publish(config(application), b"a: 1\n")
    backup = back_up(cli, node, tmp_path / "backups")
    admin.delete(f"/v1/keys/{revoked['id']}", expect=200)
    node.stop()
    cli("backup", "restore", backup["file"], "--data-dir", node.data, "--replace", "--yes")
    node.start()
    for key, application, status in ((kept, "cart", 200), (kept, "mail", 403), (revoked, "cart", 401)):
        Client(node, key["key"]).get(config_path(config(application)), expect=status)


def test_only_who_has_the_whole_team_can_name_it(admin, make_user, lead, team, app, endpoint):
    owner, key = make_user(), {"team": team, "environment": "dev"}
    admin.post(f"/v1/users/{owner.name}/grants", {"role": "admin", "application": app}, expect=200)
    admin.put(f"/v1/teams/{team}-other", {}, expect=201)
    owner.post("/v1/keys", key, expect=403)
    owner.put(f"/v1/notifications/subscriptions/{app}", {"team": team, "address": endpoint.url}, expect=403)
    lead.post("/v1/keys", {"team": team + "-other"}, expect=403)
    lead.put(f"/v1/notifications/subscriptions/{app}", {"team": team + "-other", "address": endpoint.url}, expect=403)
    assert has_reason(admin.post("/v1/keys", {"team": "nobody"}, expect=404), "team_not_found")
    admin.post("/v1/keys", {"team": team, "application": app}, expect=400)
    admin.put(
        f"/v1/notifications/subscriptions/{app}",
        {"team": team, "application": app, "address": endpoint.url},
        expect=400,
    )
    created = lead.post("/v1/keys", key, expect=201).json()
    assert owner.items("/v1/keys") == []
    owner.delete(f"/v1/keys/{created['id']}", expect=403)


def test_a_delegated_key_is_paused_with_the_role_of_its_creator(node, admin, make_user, team, app):
    admin.publish(config(app), b"a: 1\n")
    user = make_user()
    grants = f"/v1/users/{user.name}/grants"
    for grant in (
        {"role": "viewer", "team": team},
        {"role": "keys", "team": team},
        {"role": "viewer", "application": app},
    ):
        admin.post(grants, grant, expect=200)
    user.post("/v1/keys", {"team": team, "role": "publisher"}, expect=403)
    created = user.post("/v1/keys", {"team": team}, expect=201).json()
    Client(node, created["key"]).read(config(app))
    [dependent] = admin.delete(grants, body={"role": "viewer", "team": team}, expect=200).json()["dependents"]
    assert (dependent["name"], dependent["scope"]) == (created["id"], f"*/team {team}")
    Client(node, created["key"]).get(config_path(config(app)), expect=401)


def test_a_key_reads_shared_secrets_only_if_its_creator_may_or_they_were_granted(node, admin, lead, team, app):
    shared = f"dev/application/default/{app}.yaml"
    admin.publish(shared, b"password: hunter2\n", secret="true")
    program = Client(node, lead.post("/v1/keys", {"team": team, "environment": "dev"}, expect=201).json()["key"])
    program.get(config_path(shared), expect=403)
    admin.put(f"/v1/applications/{app}", {"shared_secrets": {"dev": True}}, expect=200)
    program.read(shared)


def test_a_subscription_follows_the_applications_of_its_team(node, admin, lead, team, app, endpoint, tmp_path):
    cli = Command(tmp_path, node, CONFIG_CENTER_TOKEN=lead.token)
    cli("notify", "add", app, "--team", team, "--address", endpoint.url + "/team", "--event", "publish,access")
    assert f"*/team {team}" in cli("notify", "list").stdout
    later, foreign = app + "-later", app + "-foreign"

    def publish_and_wait(application, content):
        admin.publish(config(application), content)
        endpoint.wait_at("/team", lambda body: config(application) in str(body), "the message")

    admin.publish(config(foreign), b"a: 1\n")
    make_key(admin, foreign)
    publish_and_wait(app, b"a: 1\n")
    lead.put(f"/v1/applications/{later}", {"team": team}, expect=201)
    admin.put(f"/v1/applications/{app}", {"team": ""}, expect=200)
    admin.publish(config(app), b"moved: 1\n")
    publish_and_wait(later, b"a: 1\n")
    assert foreign not in str(endpoint.received) and "moved" not in str(endpoint.received)
    admin.delete(f"/v1/teams/{team}/members", body={"user": lead.name}, expect=200)
    assert admin.get(f"/v1/notifications/subscriptions/{app}", expect=200).json()["paused"]


def test_a_team_is_not_deleted_while_they_name_it(admin, team, app, endpoint):
    admin.put(f"/v1/applications/{app}", {"team": ""}, expect=200)
    key = admin.post("/v1/keys", {"team": team}, expect=201).json()
    admin.put(f"/v1/notifications/subscriptions/{app}", {"team": team, "address": endpoint.url}, expect=201)
    assert has_reason(admin.delete(f"/v1/teams/{team}", expect=412), "team_has_access_key")
    admin.delete(f"/v1/keys/{key['id']}", expect=200)
    assert has_reason(admin.delete(f"/v1/teams/{team}", expect=412), "team_has_subscription")
    assert "team" not in admin.put(f"/v1/notifications/subscriptions/{app}", {"application": app}, expect=200).json()
    admin.delete(f"/v1/teams/{team}", expect=200)
