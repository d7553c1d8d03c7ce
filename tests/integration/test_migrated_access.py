"""Applications keep their credentials of Apollo and Nacos, or still need none."""

import pytest

from harness.client import Client, config_path, log_in
from harness.fake_apollo import signature_headers
from harness.node import Node, free_port

SECRET = "0123456789abcdef0123456789abcdef"
# Of the password "nacos", as Spring Security made it for the first user of Nacos.
BCRYPT = "$2a$10$EuWPZHzz32dJN7jexM34MOeYirDdFAZm2kuWj7VEOJhhZkDrxfvUu"

READS = {
    "native": "/v1/configs/{env}/{app}/default/application.properties",
    "apollo": "/apollo/{env}/configs/{app}/default/application",
    "nacos": "/nacos/v1/cs/configs?tenant={env}&group={app}&dataId=application.properties",
    "consul": "/v1/kv/{env}/{app}/default/application.properties?raw",
    "spring": "/spring/{env}/{app}/default",
}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("shared"), protocols_nacos="true", protocols_nacos_grpc_port=free_port()
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def stranger(node):
    return Client(node, validate=False)


def properties(app, environment="dev"):
    return f"{environment}/{app}/default/application.properties"


def set_open(client, app, expect=(200, 201), **environments):
    client.put(f"/v1/applications/{app}", {"anonymous_read": environments}, expect=expect)


@pytest.mark.parametrize("protocol", READS)
def test_open_application_opens_nothing_else(admin, stranger, app, protocol):
    def read(application, environment="dev"):
        return stranger.get(READS[protocol].format(env=environment, app=application))

    for address in (properties(app), properties(app, "prod"), properties(f"{app}-other")):
        admin.publish(address, "a=own-value")
    admin.publish(properties(f"{app}-secret"), "a=own-value", secret="true")
    admin.publish(properties("application"), "b=shared-value")
    set_open(admin, app, dev=True)
    set_open(admin, f"{app}-secret", dev=True)

    assert "own-value" in read(app).text
    assert "shared-value" not in read(app).text
    assert "own-value" not in read(f"{app}-secret").text
    assert {read(app, "prod").status, read(f"{app}-other").status} <= {401, 403}
    set_open(admin, app, dev=False)
    assert read(app).status in (401, 403)


@pytest.mark.parametrize("protocol", READS)
def test_open_environment_opens_all_its_applications_but_no_secret(cli, admin, stranger, app, protocol):
    def read(application, environment):
        return stranger.get(READS[protocol].format(env=environment, app=application))

    opened = f"open-{protocol}"
    cli("env", "add", opened)
    cli("env", "set", opened, "--anonymous-read")
    for environment in opened, "prod":
        admin.publish(properties(app, environment), "a=own-value")
    admin.publish(properties(f"{app}-secret", opened), "a=own-value", secret="true")

    assert "own-value" in read(app, opened).text
    assert "own-value" not in read(f"{app}-secret", opened).text
    assert read("unknown", opened).status in (200, 404)
    assert read(app, "prod").status in (401, 403)
    stranger.put(config_path(properties(app, opened)), b"a=2", expect=401)
    assert f"env set {opened} --no-anonymous-read" in cli("app", "set", app, "--no-anonymous-read", opened).stderr
    cli("env", "set", opened, "--no-anonymous-read")
    assert read(app, opened).status in (401, 403)


def test_unknown_apollo_application_reads_public_namespaces_if_anybody_may(admin, stranger, app):
    admin.put("/v1/environments/apollo", {}, expect=201)
    admin.publish("apollo/application/default/TEST.common.properties", "a=1")
    admin.publish(properties(app, "apollo"), "a=1")
    stranger.get("/apollo/apollo/configs/unknown/default/TEST.common", expect=401)
    set_open(admin, "application", apollo=True)
    stranger.get("/apollo/apollo/configs/unknown/default/TEST.common", expect=200)
    stranger.get(f"/apollo/apollo/configs/{app}/default/application", expect=401)
    set_open(admin, "application", apollo=False)


@pytest.mark.parametrize("path", ["/v1/configs", "/v1/applications", "/v1/clusters", "/v1/kv/dev/?keys"])
def test_lists_name_only_open_applications(admin, stranger, app, path):
    admin.publish(properties(app), "a=1")
    admin.publish(properties("closed"), "a=1")
    set_open(admin, app, dev=True)
    listed = stranger.get(path, expect=200).text
    assert app in listed
    assert "closed" not in listed


def test_open_application_cannot_be_changed_or_read_under_a_foreign_host_name(admin, stranger, app, address):
    admin.publish(address, "a: 1")
    set_open(admin, app, dev=True)
    stranger.put(config_path(address), b"a: 2", expect=401)
    stranger.get(config_path(address), headers={"Host": "rebound.example.com"}, expect=401)


def test_closing_ends_a_watch(admin, stranger, app, address):
    admin.publish(address, "a: 1")
    set_open(admin, app, dev=True)
    with stranger.events(config_path(address)) as events:
        assert events.next()["data"]["release"] == 1
        set_open(admin, app, dev=False)
        while event := events.next():
            assert "release" not in event["data"]


def test_only_administrators_of_the_environment_open_an_application(admin, make_user, app, address):
    admin.publish(address, "a: 1")
    set_open(make_user("publisher"), app, dev=True, expect=403)
    set_open(make_user("admin", application=app), "application", dev=True, expect=403)
    set_open(make_user("admin", application=app), app, dev=True, expect=403)
    set_open(make_user("admin", environment="dev"), app, dev=True)
    make_user("admin", application=app).put("/v1/environments/dev", {"anonymous_read": True}, expect=403)


def test_new_environment_with_the_name_of_a_deleted_one_is_closed(admin, stranger, app):
    set_open(admin, app, trial=True, expect=404)
    admin.put("/v1/environments/trial", {}, expect=201)
    set_open(admin, app, trial=True)
    admin.delete("/v1/environments/trial", expect=200)
    admin.put("/v1/environments/trial", {}, expect=201)
    admin.publish(properties(app, "trial"), "a=1")
    stranger.get(config_path(properties(app, "trial")), expect=401)


def test_command_line_opens_shows_and_closes(cli, app):
    cli("app", "add", app)
    assert "shared application" in cli("app", "set", app, "--anonymous-read", "dev").stderr
    assert cli.json("app", "show", app)["anonymous_read"] == ["dev"]
    assert cli("app", "access", app).stdout.splitlines()[1].split()[:2] == ["anonymous", "dev"]
    cli("app", "set", app, "--no-anonymous-read", "dev")
    assert "anonymous" not in cli("app", "access", app).stdout


def test_secret_of_apollo_signs_for_its_application_until_it_is_revoked(admin, stranger, app):
    def status(application, secret=SECRET):
        target = f"/configs/{application}/default/application"
        return stranger.get(f"/apollo/dev{target}", headers=signature_headers(application, secret, target)).status

    def take_over(application):
        desired = {"application": application, "environment": "dev", "apollo_secret": SECRET}
        return admin.post("/v1/keys", desired, expect=201).json()["id"]

    twin = f"{app}-twin"
    for application in (app, twin):
        admin.publish(properties(application), "a=1")
    taken = take_over(app)
    assert (status(app), status(app, SECRET[::-1]), status(twin)) == (200, 401, 401)
    stranger.get(config_path(properties(app)), headers={"Authorization": f"Bearer {SECRET}"}, expect=401)
    take_over(twin)
    admin.delete(f"/v1/keys/{taken}", expect=200)
    assert take_over(app) == taken
    assert (status(app), status(twin)) == (401, 200)


def test_password_of_nacos_works_until_it_is_changed_here(node, admin, stranger, app):
    def status(password):
        return stranger.post("/nacos/v1/auth/login", query={"username": app, "password": password}).status

    admin.put(f"/v1/users/{app}", {"password_hash": BCRYPT}, expect=201)
    assert [status(item) for item in ("nacos", "nacos\0more", BCRYPT)] == [200, 403, 403]
    change = {"current_password": "nacos", "password": "a good password"}
    log_in(node, app, "nacos").put(f"/v1/users/{app}/password", change, expect=204)
    admin.put(f"/v1/users/{app}", {"password_hash": BCRYPT}, expect=409)
    assert (status("nacos"), status("a good password")) == (403, 200)


@pytest.mark.parametrize("hashed", [BCRYPT.replace("$10$", "$31$"), BCRYPT[:-1], "$1$salt$qJH7.N4xYta3aEG/dfqo/0"])
def test_other_or_costly_hash_is_rejected(admin, app, hashed):
    admin.put(f"/v1/users/{app}", {"password_hash": hashed}, expect=400)


def test_user_without_a_password_logs_in_only_after_getting_one(node, admin, stranger, app):
    admin.put(f"/v1/users/{app}", {"password_hash": ""}, expect=201)
    for password in ("", "!"):
        stranger.post("/v1/login", {"username": app, "password": password}, expect=401)
    admin.put(f"/v1/users/{app}/password", {"password": "a good password"}, expect=204)
    log_in(node, app, "a good password")
