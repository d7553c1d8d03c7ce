"""Shared configs: the team that owns one, the applications that read it, and the keys that they inherit."""

import contextlib
import json
import types

import pytest

from harness.changes import open_change, publish, review, start_gray
from harness.client import Client, config_path, draft_path
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port

SHARED = "application"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("shared"), protocols_nacos="true", protocols_nacos_grpc_port=free_port())
    yield node.start()
    node.stop()
    node.check_log()


@pytest.fixture
def env(admin, app):
    """An environment of its own, because the shared application belongs to it."""
    admin.put(f"/v1/environments/env-{app}", {}, expect=201)
    return f"env-{app}"


# --- the team ---


@pytest.fixture
def team(admin, make_user, env, app):
    """A team of two publishers. It owns the shared config `owned`, and not `other`."""
    name = f"team-{app}"
    admin.put(f"/v1/teams/{name}", {}, expect=201)
    admin.post(f"/v1/teams/{name}/grants", {"role": "publisher", "team": name}, expect=200)
    members = [make_user(), make_user()]
    for member in members:
        admin.post(f"/v1/teams/{name}/members", {"user": member.name}, expect=200)
    owned, other = f"{env}/{SHARED}/default/{app}.yaml", f"{env}/{SHARED}/default/other.yaml"
    admin.publish(owned, b"a: 1\n")
    admin.publish(other, b"a: 1\n")
    admin.put(f"/v1/applications/{SHARED}", {"config_teams": {f"{app}.yaml": name}}, expect=200)
    return types.SimpleNamespace(name=name, li=members[0], wang=members[1], owned=owned, other=other)


def test_members_change_their_config_and_only_read_the_others(team, env, app):
    li = team.li
    li.put(draft_path(team.owned), b"a: 2\n", expect=(200, 201))
    assert [draft["address"] for draft in li.items("/v1/drafts", environment=env, application=SHARED)] == [team.owned]
    li.publish(team.owned, b"a: 3\n")
    li.publish(team.owned.replace("/default/", "/east/"), b"a: 4\n")
    start_gray(li, team.owned, "a: 5\n", percent=10)

    assert li.read(team.other).body == b"a: 1\n"
    for address in (team.other, team.owned + ".new"):
        li.put(config_path(address), b"a: 2\n", expect=403)
        li.put(draft_path(address), b"a: 2\n", expect=403)
        li.delete(config_path(address), expect=403)
    li.put(f"/v1/applications/{SHARED}", {"config_teams": {"other.yaml": team.name}}, expect=403)
    li.put(f"/v1/applications/{SHARED}", {"config_teams": {f"{app}.yaml": ""}}, expect=403)


def test_owning_a_config_reveals_no_secret(admin, team, env):
    admin.post(f"/v1/teams/{team.name}/grants", {"role": "secrets", "team": team.name}, expect=200)
    encrypted = team.li.post(f"/v1/encrypt/{env}/{SHARED}", "hunter2", expect=200).json()["encrypted"]
    team.li.publish(team.owned, f"password: {encrypted}\n".encode())
    assert b"hunter2" not in team.li.read(team.owned).body


def test_the_rules_of_the_team_apply_to_its_config_and_members_approve(admin, team, env):
    admin.put(f"/v1/teams/{team.name}/rules/{env}", {"approvals": 1}, expect=200)
    admin.put(config_path(team.owned), b"a: 2\n", expect=403)
    admin.publish(team.other, b"a: 2\n")
    change = open_change(team.li, team.owned)
    publish(team.li, change, expect=403)
    review(team.wang, change)
    publish(team.li, change)
    assert admin.read(team.owned).body == b"a: 2\n"


def test_a_variant_of_the_config_does_not_avoid_the_rules_of_its_team(admin, team, env):
    admin.put(f"/v1/teams/{team.name}/rules/{env}", {"approvals": 1}, expect=200)
    for ending, status in (("-default.yaml", 403), (".properties", 403), ("s.yaml", 201)):
        admin.put(config_path(team.owned.replace(".yaml", ending)), b"a: 2\n", expect=status)


def test_owners_are_reported_as_publishers_and_read_the_records_of_their_config(admin, team, env):
    report = {item["name"]: item for item in admin.items(f"/v1/applications/{SHARED}/access", environment=env)}
    assert report[team.li.name]["publish"] == [env]
    assert team.li.items("/v1/audit", target=team.owned)
    team.li.get("/v1/audit", query={"target": team.other}, expect=403)


def test_owners_with_the_role_secrets_approve_their_secret_config(admin, make_user, team, env):
    reviewer = make_user("publisher", team=team.name)  # no member
    assert reviewer.read(team.owned).body == b"a: 1\n"
    change = open_change(team.li, team.owned, secret=True)
    review(reviewer, change, expect=403)
    admin.post(f"/v1/users/{reviewer.name}/grants", {"role": "secrets", "application": SHARED}, expect=200)
    assert review(reviewer, change).json()["approvals"] == [reviewer.name]


def test_other_teams_do_not_see_the_access_keys_that_read_a_shared_config(node, admin, team, env, app):
    created = admin.post("/v1/keys", {"application": f"{app}-other", "environment": env}, expect=201).json()
    for address in (team.owned, team.other):
        Client(node, created["key"]).get(config_path(address), headers={"X-Config-Instance": "other-1"}, expect=200)
    for address, displayed in ((team.owned, created["id"]), (team.other, None)):
        assert [instance.get("access_key") for instance in team.li.items("/v1/instances", address=address)] == [
            displayed
        ]


def test_a_team_is_deleted_only_after_its_config_was_taken_away(admin, cli, team, app):
    assert cli.json("app", "show", SHARED)["config_teams"][f"{app}.yaml"] == team.name
    admin.delete(f"/v1/teams/{team.name}", expect=412)
    cli("app", "set", SHARED, "--config", f"{app}.yaml", "--team", "")
    team.li.put(config_path(team.owned), b"a: 2\n", expect=403)
    admin.delete(f"/v1/teams/{team.name}", expect=200)


def test_only_shared_configs_have_a_team_and_it_must_exist(admin, team, app):
    admin.put(f"/v1/applications/{app}", {"config_teams": {"a.yaml": team.name}}, expect=400)
    admin.put(f"/v1/applications/{SHARED}", {"config_teams": {"a.yaml": "no-team"}}, expect=(400, 404))


# --- the applications that read it ---


class Readers:
    """Programs on one machine, with one access key for the whole environment. Each returns the text that it gets."""

    def __init__(self, node, admin, env):
        self.node, self.env, self.key = node, env, f"{env}/{SHARED}/default/redis.properties"
        admin.publish(self.key, b"timeout=old\n")
        self.token = admin.post("/v1/keys", {"environment": env, "role": "viewer"}, expect=201).json()["key"]
        self.nacos = {"tenant": env, "group": SHARED, "dataId": "redis.properties"}

    def get(self, path, headers=None, **query):
        client = Client(self.node, self.token, validate=False)
        return client.get(path, query=query, headers=headers, expect=200).body.decode()

    def native(self, application):
        return self.get(config_path(self.key), {"X-Config-Labels": f"application={application}"})

    def consul(self, application):
        return self.get(f"/v1/kv/{self.key}", {"X-Config-Labels": f"application={application}"}, raw="")

    def apollo(self, application):
        return self.get(f"/apollo/{self.env}/configs/{application}/default/redis", ip="10.0.0.7")

    def spring(self, application):
        return self.get(f"/spring/{self.env}/{application}/default/default/redis.properties")

    def nacos_http(self, application):
        return self.get("/nacos/v1/cs/configs", {"Client-AppName": application}, accessToken=self.token, **self.nacos)

    def nacos_grpc(self, application):
        port, setup = self.node.settings["protocols_nacos_grpc_port"], {"labels": {"AppName": application}}
        with contextlib.closing(NacosGrpc(self.node.host, port, self.token, setup=setup)) as client:
            return client.request("ConfigQueryRequest", self.nacos)["content"]

    PROTOCOLS = (native, consul, apollo, spring, nacos_http, nacos_grpc)


@pytest.fixture
def readers(node, admin, env):
    return Readers(node, admin, env)


def start_for(admin, key, application):
    return start_gray(admin, key, "timeout=new\n", labels=[f"application={application}"])["number"]


@pytest.mark.parametrize("read", Readers.PROTOCOLS, ids=lambda item: item.__name__)
def test_applications_on_one_machine_are_told_apart(admin, readers, read):
    change = start_for(admin, readers.key, "mail")
    assert "new" in read(readers, "mail")
    assert "old" in read(readers, "shop")
    listed = admin.items("/v1/instances", address=readers.key)
    assert sorted((item["application"], item.get("change")) for item in listed) == [("mail", change), ("shop", None)]
    counts = admin.get("/v1/instances/counts", query={"address": readers.key}, expect=200).json()["applications"]
    assert [(count["application"], count["instances"]) for count in counts] == [("mail", 1), ("shop", 1)]


def test_the_access_key_of_an_application_names_it(admin, cli, readers, env, app):
    admin.publish(f"{env}/{app}/default/a.yaml", b"a: 1\n")
    readers.token = admin.post("/v1/keys", {"application": app}, expect=201).json()["key"]
    start_for(admin, readers.key, app)
    assert "new" in readers.native("another")
    result = cli("instances", readers.key)
    assert f"read by the applications {app} (1)" in result.stdout + result.stderr


def test_apollo_notifies_the_application_of_its_gray_release(admin, readers, env):
    before = admin.read(readers.key).revision
    start_for(admin, readers.key, "mail")
    followed = json.dumps([{"namespaceName": "redis", "notificationId": before}])
    notifications = readers.get(f"/apollo/{env}/notifications/v2", appId="mail", ip="10.0.0.7", notifications=followed)
    assert json.loads(notifications)[0]["notificationId"] > before


# --- inherited keys ---


def listed_keys(client, scope):
    """For each key its own and its inherited value, each with the reason why it is not used."""

    def side(source):
        return source and (source.get("value"), source.get("overridden_by"))

    keys = client.get(f"/v1/explain/{scope}/default", expect=200).json()["keys"]
    return {key["key"]: (side(key.get("own")), side(key.get("inherited"))) for key in keys}


def test_inherited_keys_are_listed_beside_the_own_ones(admin, cli, env, app):
    encrypted = admin.post(f"/v1/encrypt/{env}/{SHARED}", "hunter2", expect=200).json()["encrypted"]
    admin.publish(f"{env}/{SHARED}/default/application.yaml", f"a: 1\nb: 2\nhosts: [x, z]\np: {encrypted}\n".encode())
    admin.publish(f"{env}/{app}/default/application.yaml", b"b: 3\nc: 4\nhosts: [w]\n")
    assert listed_keys(admin, f"{env}/{app}") == {
        "a": (None, ("1", None)),
        "b": (("3", None), ("2", "priority")),
        "c": (("4", None), None),
        "hosts[0]": (("w", None), ("x", "priority")),
        "hosts[1]": (None, ("z", "list")),
        "p": (None, (None, None)),
    }
    assert "2 (lower priority)" in cli("explain", f"{env}/{app}").stdout


def test_set_overrides_an_inherited_key(admin, cli, env, app):
    admin.publish(f"{env}/{SHARED}/default/application.yaml", b"redis:\n  host: r\n  timeout: 200\n  pool: 5\n")
    own = f"{env}/{app}/default/application.yaml"
    cli("set", own, "redis.timeout=500", "--add", "--yes")
    cli("set", own, "redis.pool=9", "--add")
    assert admin.read(own).body == b"redis:\n  timeout: 500\n  pool: 9\n"
    # It would replace the config of the cluster default.
    assert "not found" in cli("set", own.replace("/default/", "/east/"), "redis.pool=1", "--add", expect=1).stderr
