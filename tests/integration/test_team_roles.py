"""The roles secrets and keys: nobody gets more through a key than they have, or for longer."""

import pytest

from harness.changes import open_change, publish, review
from harness.client import Client, config_path
from harness.command import Command

SECRET = b"password: hunter2\n"


@pytest.fixture
def grant(admin):
    def change(user, role, revoke=False, **scope):
        send = admin.delete if revoke else admin.post
        return send(f"/v1/users/{user.name}/grants", body={"role": role, **scope}, expect=200).json()

    return change


@pytest.fixture
def member(make_user, grant, app):
    """member("viewer", "keys") → a user with these roles for the application in dev."""

    def make(*roles):
        user = make_user()
        for role in roles:
            grant(user, role, environment="dev", application=app)
        return user

    return make


@pytest.fixture
def secret(admin, address):
    admin.put(config_path(address), SECRET, query={"secret": "true"}, expect=201)
    return address


@pytest.fixture
def create_key(node, app):
    def create(user, expect=201, **kwargs):
        created = user.post("/v1/keys", {"application": app, "environment": "dev", **kwargs}, expect=expect).json()
        return (created, Client(node, created["key"])) if expect == 201 else created

    return create


def test_secrets_are_seen_only_where_the_user_also_reads(admin, member, grant, secret, app):
    other = f"dev/{app}-other/default/a.yaml"
    admin.put(config_path(other), SECRET, query={"secret": "true"}, expect=201)
    li = member("viewer")
    assert li.read(secret).body == b"***"
    grant(li, "secrets")
    assert li.read(secret).body == SECRET
    li.get(config_path(other), expect=403)
    assert [found["address"] for found in li.items("/v1/configs", q="hunter2", **{"in": "content"})] == [secret]
    li.put(config_path(secret), b"password: x\n", expect=403)
    member("secrets").get(config_path(secret), expect=403)


def test_a_secret_config_is_approved_without_an_administrator(admin, make_user, grant, app):
    address = f"reviewed/{app}/default/a.yaml"
    admin.put("/v1/environments/reviewed", {}, expect=201)
    admin.put(config_path(address), SECRET, query={"secret": "true"}, expect=201)
    admin.put("/v1/environments/reviewed", {"approvals": 1}, expect=200)
    author, reviewer = make_user("developer"), make_user("publisher")
    request = open_change(author, address, "password: new\n")
    review(reviewer, request, expect=403)
    grant(reviewer, "secrets")
    review(reviewer, request)
    [lost] = grant(reviewer, "secrets", revoke=True)["dependents"]
    assert (lost["kind"], lost["effect"]) == ("approval", "paused")
    publish(reviewer, request, expect=403)
    grant(reviewer, "secrets")
    publish(reviewer, request)


def test_a_key_gets_no_more_than_its_creator_has(member, create_key, secret, app):
    create_key(member("publisher"), expect=403)
    create_key(member("keys"), expect=403)
    li = member("developer", "keys")
    for extra in (
        {"role": "publisher"},
        {"role": "operator"},
        {"secrets": True},
        {"environment": "prod"},
        {"environment": ""},
        {"application": f"{app}-other"},
    ):
        create_key(li, expect=403, **extra)
    li.post("/v1/keys", {"environment": "dev", "role": "viewer"}, expect=403)
    for role in ("emergency", "secrets", "keys"):
        create_key(li, expect=400, role=role)
    for role in ("admin", "auditor"):
        create_key(li, expect=403, role=role)

    created, program = create_key(li)
    assert created["delegated"] and not created["secrets"]
    program.get(config_path(secret), expect=403)
    create_key(create_key(li, role="developer")[1], expect=403)


def test_a_key_reads_the_shared_application_as_its_creator_does(admin, member, grant, create_key, secret, app):
    plain, hidden = (f"dev/application/default/{app}-{name}.yaml" for name in ("plain", "hidden"))
    admin.publish(plain, b"a: 1\n")
    admin.put(config_path(hidden), SECRET, query={"secret": "true"}, expect=201)
    li = member("viewer", "secrets", "keys")
    _, program = create_key(li)
    for caller in (li, program):
        assert [caller.read(item).body for item in (secret, plain)] == [SECRET, b"a: 1\n"]
    assert li.read(hidden).body == b"***"
    program.get(config_path(hidden), expect=403)
    member("keys").get(config_path(plain), expect=403)
    grant(li, "keys")
    li.get(config_path(plain.replace("dev/", "prod/")), expect=403)
    grant(li, "secrets", environment="dev")
    assert program.read(hidden).body == SECRET


@pytest.mark.parametrize("role", ["viewer", "secrets", "keys"])
def test_a_key_pauses_with_each_role_that_it_rests_on(member, grant, create_key, secret, app, role):
    li = member("viewer", "secrets", "keys")
    created, program = create_key(li)
    [lost] = grant(li, role, revoke=True, environment="dev", application=app)["dependents"]
    assert (lost["name"], lost["effect"]) == (created["id"], "paused")
    program.get(config_path(secret), expect=401)
    grant(li, role, environment="dev", application=app)
    assert program.read(secret).body == SECRET


def test_a_key_ends_with_its_creator_unless_that_is_an_administrator(admin, member, create_key, secret):
    for roles, status in ((["viewer", "keys"], 401), (["admin"], 200)):
        user = member(*roles)
        _, program = create_key(user)
        admin.delete(f"/v1/users/{user.name}", expect=200)
        program.get(config_path(secret), expect=status)


def test_the_keys_of_others_cannot_be_seen_or_revoked(admin, member, grant, create_key):
    li, wang = member("viewer", "keys"), member("viewer", "keys")
    own, others = create_key(li)[0], [create_key(wang)[0], create_key(admin)[0]]
    for status in (403, 404):
        assert [key["id"] for key in li.items("/v1/keys")] == [own["id"]]
        for item in (*others, {"id": "ck_0000000000000000"}):
            li.delete(f"/v1/keys/{item['id']}", expect=status)
        grant(li, "keys")
    li.delete(f"/v1/keys/{own['id']}", expect=200)
    member("admin").delete(f"/v1/keys/{others[0]['id']}", expect=200)


def test_a_user_cannot_approve_what_their_key_has_proposed(member, create_key, address):
    li = member("publisher", "keys")
    _, pipeline = create_key(li, role="publisher")
    review(li, open_change(pipeline, address), expect=403)


def test_the_command_line_reports_what_a_key_depends_on(node, cli, member, app, tmp_path):
    li = member("viewer")
    cli("user", "grant", li.name, "keys", "--environment", "dev")
    notices = Command(tmp_path / "li", node, CONFIG_CENTER_TOKEN=li.token)("key", "create", app, "--environment", "dev")
    assert "only while you have" in notices.stderr and "cannot read secret configs" in notices.stderr
