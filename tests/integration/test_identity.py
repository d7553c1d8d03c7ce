"""First start, login, tokens and users."""

import base64
import hmac
import json
import stat
import time

import pytest

from harness.accounts import login, make_key, read_data_files
from harness.client import Client, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, StartError, wait_until
from harness.signatures import resign_token, token_claims

# --- the first start ---


def test_first_start_creates_an_administrator_and_names_the_password_file(make_node):
    node = make_node(admin_password=None)
    file = node.data / "admin-password"
    assert stat.S_IMODE(file.stat().st_mode) == 0o600
    password = file.read_text().strip()
    assert len(password) >= 16
    assert password not in node.output() + node.log() and str(file) in node.output()
    assert password not in node.log()
    assert login(Client(node), "admin", password).status == 200
    node.restart()
    assert node.output().count("administrator") == 1, "the second start does not greet again"
    assert login(Client(node), "admin", password).status == 200


def test_installations_have_different_passwords_and_secrets(make_node):
    nodes = [make_node(admin_password=None) for _ in range(2)]
    first, second = (
        {path.name: path.read_text() for path in [node.data / "admin-password", *(node.data / "secrets").iterdir()]}
        for node in nodes
    )
    assert first.keys() == second.keys()
    assert not set(first.values()) & set(second.values())


def test_initial_password_from_the_environment_is_neither_shown_nor_stored(make_node):
    node = make_node()
    assert login(Client(node), "admin", ADMIN_PASSWORD).status == 200
    assert ADMIN_PASSWORD not in node.output() + node.log()
    for name, content in read_data_files(node):
        assert ADMIN_PASSWORD.encode() not in content, name


def test_rejects_a_weak_initial_password(make_node):
    node = make_node(start=False, admin_password="short")
    with pytest.raises(StartError) as failed:
        node.start()
    assert "CONFIG_CENTER_ADMIN_PASSWORD" in failed.value.output
    assert failed.value.status != 0


def test_data_directory_is_not_accessible_for_others(make_node):
    node = make_node(admin_password=None)
    assert stat.S_IMODE(node.data.stat().st_mode) & 0o077 == 0
    for secret in (node.data / "secrets").iterdir():
        assert stat.S_IMODE(secret.stat().st_mode) == 0o600


# --- login and tokens ---


def test_login_returns_a_valid_token(node, anonymous_client):
    response = login(anonymous_client, "admin", ADMIN_PASSWORD).json()
    assert set(response) >= {"token", "expires_at", "user"}
    me = Client(node, response["token"]).get("/v1/whoami", expect=200).json()
    assert (me["name"], me["kind"]) == ("admin", "user")
    assert me["grants"][0]["role"] == "admin"
    assert me["expires_at"] == response["expires_at"]


def test_wrong_password_and_unknown_user_return_the_same_error(node, anonymous_client, make_user):
    user = make_user()
    invalid, unknown = (
        login(anonymous_client, user.name, "wrong password"),
        login(anonymous_client, "nobody-here", "wrong password"),
    )
    assert invalid.status == unknown.status == 401
    assert invalid.error == unknown.error
    assert invalid.error[0] == "unauthenticated"


@pytest.mark.parametrize(
    "authorization",
    [
        "Bearer",
        "Bearer ",
        "Bearer nonsense",
        "Bearer a.b.c",
        "Basic YWRtaW46YWRtaW4=",
        "bearer",
        "Bearer ck_1_2",
        "Bearer " + "x" * 5000,
    ],
)
def test_invalid_token_returns_401(anonymous_client, authorization):
    response = anonymous_client.get("/v1/whoami", headers={"Authorization": authorization}, expect=401)
    assert response.headers["WWW-Authenticate"].startswith("Bearer")


def encode(value):
    return base64.urlsafe_b64encode(value if isinstance(value, bytes) else json.dumps(value).encode()).rstrip(b"=")


def test_rejects_forged_tokens(make_node):
    secret = "an often used secret of forty characters"
    node = make_node(security_jwt_secret=secret)
    token = log_in(node).token
    header, payload, signature = token.split(".")
    anonymous_client = Client(node)

    def status(forged):
        return anonymous_client.get("/v1/whoami", headers={"Authorization": f"Bearer {forged}"}).status

    assert json.loads(base64.urlsafe_b64decode(header + "=="))["alg"] == "EdDSA"
    assert (
        status(resign_token(token, secret)) == 200
    )  # we do sign as the node does, so the refusals below mean something
    assert status(resign_token(token, "another secret of more than thirty-two")) == 401
    assert status(f"{encode({'alg': 'none'}).decode()}.{payload}.") == 401
    with_hmac = encode({"alg": "HS256", "typ": "JWT"}) + b"." + payload.encode()
    assert status((with_hmac + b"." + encode(hmac.digest(secret.encode(), with_hmac, "sha256"))).decode()) == 401
    assert status(f"{header}.{encode({**token_claims(token), 'sub': 'root'}).decode()}.{signature}") == 401
    assert status(resign_token(token, secret, exp=int(time.time()) - 1)) == 401
    assert status(resign_token(token, secret, exp=None)) == 401
    for at in (0, len(token) // 2, len(token) - 2):
        flipped = token[:at] + ("A" if token[at] != "A" else "B") + token[at + 1 :]
        assert status(flipped) == 401


def test_no_token_outlives_the_secret_that_signed_it(make_node):
    old, new = "the stolen secret, which signs the tokens", "the secret that replaces the stolen one"
    node = make_node(security_jwt_secret=old)
    in_ten_years = time.time() + 3650 * 86400
    forged = resign_token(log_in(node).token, old, jti="made-up", exp=in_ten_years, renewable_until=in_ten_years)
    console = {"X-Requested-With": "config-center-console"}
    cookie = Client(node, forged).put("/v1/session", headers=console, expect=200).headers["Set-Cookie"]
    renewed = cookie.partition("=")[2].partition(";")[0]
    assert token_claims(renewed)["renewable_until"] <= time.time() + 7 * 86400

    node.restart(security_jwt_secret=new, security_previous_jwt_secret=old)
    for token in (forged, renewed):
        Client(node, token).get("/v1/whoami", expect=200)
        rejected = Client(node, token).put("/v1/session", headers=console, expect=400)
        assert has_reason(rejected, "token_of_previous_secret_not_renewable")
    log_in(node).put("/v1/session", headers=console, expect=200)


def test_retry_is_rejected_once_the_secret_of_its_fingerprint_is_dropped(make_node):
    """The node can no longer tell it from another request, so it neither confirms nor repeats the change."""
    old, new = "the first secret, which signs the tokens", "another secret, which signs the tokens"
    node = make_node(security_jwt_secret=old)

    def publish(expect):
        return log_in(node).publish("dev/shop/default/a.txt", "1", expect, headers={"Idempotency-Key": "the-same"})

    first = publish(201)
    node.restart(security_jwt_secret=new, security_previous_jwt_secret=old)
    assert publish(201) == first
    node.restart(security_jwt_secret=new, security_previous_jwt_secret="")
    assert publish(422)["error"]["reason"] == "idempotency_key_reused"


def test_token_expires(make_node):
    node = make_node(security_jwt_expiration="1s")
    client = log_in(node)
    wait_until(lambda: client.get("/v1/whoami").status == 401, "the token expires")


def test_new_secret_for_tokens_ends_all_sessions_but_no_access_key(make_node):
    node = make_node(security_jwt_secret="the first secret, which signs the tokens")
    admin = log_in(node)
    admin.publish("dev/shop/default/a.txt", b"1")
    program = Client(node, make_key(admin, "shop")["key"])
    node.restart()
    admin.get("/v1/whoami", expect=200)
    node.restart(security_jwt_secret="another secret, which signs the tokens")
    admin.get("/v1/whoami", expect=401)
    assert program.read("dev/shop/default/a.txt").body == b"1"
    log_in(node).get("/v1/whoami", expect=200)


def test_logout_revokes_the_token_permanently_on_every_connection(make_node):
    node = make_node()
    first, second = log_in(node), log_in(node)
    other_connections = [Client(node, first.token) for _ in range(8)]
    for client in other_connections:
        client.get("/v1/whoami", expect=200)
    first.post("/v1/logout", expect=204)
    for client in other_connections:
        client.get("/v1/whoami", expect=401)
    second.get("/v1/whoami", expect=200)  # another login of the same user
    node.kill()
    node.start()
    first.get("/v1/whoami", expect=401)
    second.get("/v1/whoami", expect=200)


def test_failed_logins_delay_only_that_user(make_node, tmp_path):
    node = make_node(security_login_failures=3, security_login_lock="24h")  # at first 22 minutes
    admin, anonymous_client = log_in(node), Client(node)
    for name in ("anna", "bert"):
        admin.put(f"/v1/users/{name}", {"password": f"password of {name}"}, expect=201)
    for _ in range(3):
        assert login(anonymous_client, "anna", "wrong password").status == 401
    locked = login(anonymous_client, "anna", "password of anna")
    assert locked.status == 429
    assert int(locked.headers["Retry-After"]) > 0
    assert locked.error[0] == "exhausted"
    assert login(anonymous_client, "bert", "password of bert").status == 200
    assert login(anonymous_client, "admin", ADMIN_PASSWORD).status == 200

    anna = admin.get("/v1/users/anna", expect=200).json()
    assert (
        anna["failed_logins"] == 3 and anna["locked_until"] > admin.get("/v1/users/anna", expect=200).json()["created"]
    )
    assert "locked_until" not in admin.get("/v1/users/bert", expect=200).json()
    cli = Command(tmp_path / "home", CONFIG_CENTER_SERVER=node.url)
    cli("login", "--username", "admin", "--password-stdin", input=ADMIN_PASSWORD)
    assert "locked until" in next(line for line in cli("user", "list").stdout.splitlines() if line.startswith("anna"))
    assert "unlocked the user anna" in cli("user", "unlock", "anna").stdout
    assert "locked" not in cli("user", "list").stdout
    assert login(anonymous_client, "anna", "password of anna").status == 200
    assert has_reason(cli("user", "unlock", "nobody", expect=1).stderr, "user_not_found", name="nobody")


def test_delay_after_failed_logins_ends(make_node):
    node = make_node(security_login_failures=2, security_login_lock="4m")  # at first 3.75 seconds
    anonymous_client = Client(node)
    started = time.monotonic()
    for _ in range(2):
        login(anonymous_client, "admin", "wrong password")
    wait_until(lambda: login(anonymous_client, "admin", ADMIN_PASSWORD).status == 200, "the wait ends")
    assert time.monotonic() > started + 3.5, "there was none"


@pytest.mark.parametrize(
    "body",
    [
        b"",
        b"{}",
        b"[]",
        b'{"username": "admin"}',
        b'{"username": 1, "password": "x"}',
        b'{"username": "admin", "password": "x", "more": 1}',
    ],
)
def test_invalid_logins_return_400(anonymous_client, body):
    anonymous_client.post("/v1/login", body, headers={"Content-Type": "application/json"}, expect=400)


# --- users ---


def test_creates_changes_lists_and_deletes_users(admin, app):
    path = f"/v1/users/user-{app}"
    admin.put(path, {"password": "a good password", "display_name": "王五"}, expect=201)
    user = admin.get(path, expect=200).json()
    assert (user["name"], user["display_name"], user["disabled"], user["grants"]) == (f"user-{app}", "王五", False, [])
    assert admin.put(path, {"display_name": "李四"}, expect=200).json()["display_name"] == "李四"
    assert f"user-{app}" in {u["name"] for u in admin.items("/v1/users")}
    admin.delete(path, expect=200)
    admin.get(path, expect=404)
    admin.put(path, {"display_name": "no password"}, expect=400)


def test_responses_contain_no_password_hash(admin, make_user):
    user = make_user("viewer")
    for path in ("/v1/users", f"/v1/users/{user.name}"):
        body = admin.get(path, expect=200).text
        assert "argon2" not in body and "hash" not in body


@pytest.mark.parametrize("password", ["", "short", "x" * 257])
def test_passwords_have_a_minimum_and_maximum_length(admin, app, password):
    admin.put(f"/v1/users/bounds-{app}", {"password": password}, expect=400)


def test_new_password_ends_all_tokens_of_the_user(admin, anonymous_client, make_user):
    user = make_user("viewer")
    path = f"/v1/users/{user.name}/password"
    assert user.put(path, {"password": "a new password", "current_password": "wrong one"}).status in (401, 403)
    assert user.put(path, {"password": "a new password"}).status in (400, 401, 403)
    user.put(path, {"password": "a new password", "current_password": f"password of {user.name}"}, expect=204)
    user.get("/v1/whoami", expect=401)
    assert login(anonymous_client, user.name, f"password of {user.name}").status == 401
    assert login(anonymous_client, user.name, "a new password").status == 200
    admin.put(path, {"password": "set by the administrator"}, expect=204)
    assert login(anonymous_client, user.name, "set by the administrator").status == 200


def test_user_cannot_set_the_password_of_another(make_user):
    first, second = make_user("publisher"), make_user("viewer")
    first.put(
        f"/v1/users/{second.name}/password",
        {"password": "taken over by first", "current_password": f"password of {second.name}"},
        expect=403,
    )
    first.put("/v1/users/admin/password", {"password": "taken over by first"}, expect=403)


@pytest.mark.parametrize("mode", ["disabled", "deleted"])
def test_tokens_of_a_deleted_user_are_rejected(admin, anonymous_client, make_user, mode):
    user = make_user("viewer")
    path = f"/v1/users/{user.name}"
    admin.put(path, {"disabled": True}, expect=200) if mode == "disabled" else admin.delete(path, expect=200)
    user.get("/v1/whoami", expect=401)
    assert login(anonymous_client, user.name, f"password of {user.name}").status == 401
    if mode == "disabled":
        admin.put(path, {"disabled": False}, expect=200)
        assert login(anonymous_client, user.name, f"password of {user.name}").status == 200


def test_recreated_user_does_not_inherit_old_tokens(admin, make_user):
    user = make_user("viewer")
    admin.delete(f"/v1/users/{user.name}", expect=200)
    admin.put(f"/v1/users/{user.name}", {"password": "of somebody else"}, expect=201)
    user.get("/v1/whoami", expect=401)


def test_last_administrator_cannot_be_removed(make_node):
    admin = log_in(make_node())
    assert admin.delete("/v1/users/admin", expect=412).error[0] == "conflict"
    admin.put("/v1/users/admin", {"disabled": True}, expect=412)
    admin.send("DELETE", "/v1/users/admin/grants", {"role": "admin"}, expect=412)
    admin.put("/v1/users/second", {"password": "password of second"}, expect=201)
    admin.post("/v1/users/second/grants", {"role": "admin"}, expect=200)
    admin.delete("/v1/users/admin", expect=200)
