"""Nacos' protocols: the parts that unit tests of src/api/nacos cannot cover. Real clients run in test_nacos_clients.py."""

import json
import urllib.parse

import pytest

from client import Client, log_in
from node import ADMIN_PASSWORD, Node, wait_until

CONFIGS, LOGIN = "/nacos/v1/cs/configs", "/nacos/v1/auth/users/login"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("nacos"), protocols_nacos="true").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def nacos(node):
    client = Client(node, checked=False)

    def send(method, path, form=None, expect=200, headers=None, **query):
        target = path + ("?" + urllib.parse.urlencode(query) if query else "")
        body = urllib.parse.urlencode(form).encode() if form else b""
        return client.send(method, target, body, headers=headers, expect=expect)

    return send


def test_login_accepts_the_password_in_every_position(nacos):
    for path, query, form in (
        (LOGIN, {"username": "admin"}, {"password": ADMIN_PASSWORD}),
        (LOGIN, {}, {"username": "admin", "password": ADMIN_PASSWORD}),
        ("/nacos/v1/auth/login", {"username": "admin", "password": ADMIN_PASSWORD}, {}),
        ("/nacos/v3/auth/user/login", {"username": "admin"}, {"password": ADMIN_PASSWORD}),
    ):
        login = nacos("POST", path, form, **query).json()
        assert login["tokenTtl"] > 3600 and login["globalAdmin"] is True
        nacos("GET", CONFIGS, dataId="none", group="g", accessToken=login["accessToken"], expect=404)


def test_accepts_an_access_key_as_a_password(node, nacos, app):
    admin = log_in(node)
    admin.publish(f"dev/{app}/default/a", b"1")
    key = admin.post("/v1/keys", {"application": app, "environment": "dev"}, expect=201).json()["key"]
    token = nacos("POST", LOGIN, username="any", password=key).json()["accessToken"]
    assert nacos("GET", CONFIGS, dataId="a", group=app, accessToken=token).text == "1"
    nacos("POST", CONFIGS, {"dataId": "a", "group": app, "content": "2", "accessToken": token}, expect=403)
    nacos("GET", CONFIGS, dataId="a", group="other", accessToken=token, expect=403)


def test_passwords_in_a_query_are_not_logged(node, nacos):
    admin = log_in(node)
    nacos("GET", CONFIGS, dataId="a", group="g", accessToken="a-wrong-token", expect=403)
    nacos("POST", LOGIN, username="admin", password="a-wrong-password", expect=403)
    nacos("POST", LOGIN, username="a-password-as-name", password="x", expect=403)
    wait_until(
        lambda: len(admin.items("/v1/audit", action="login", outcome="unauthenticated")) >= 2,
        "both logins are recorded",
    )
    records = json.dumps(admin.items("/v1/audit", limit=1000))
    for secret in ("a-wrong-password", "a-password-as-name", "a-wrong-token"):
        assert secret not in node.log() + records


def test_accepts_large_content_with_the_token_after_it(nacos, app):
    token = nacos("POST", LOGIN, username="admin", password=ADMIN_PASSWORD).json()["accessToken"]
    content = "名称=值\r\n" * 20_000
    nacos("POST", CONFIGS, {"dataId": "a", "group": app, "content": content, "accessToken": token})
    assert nacos("GET", CONFIGS, dataId="a", group=app, accessToken=token).text == content
    nacos("POST", CONFIGS, {"dataId": "a", "group": app, "content": content}, expect=403)
