"""Login with a cookie, as the web console does: its flags, its permissions, and the protection from other sites."""

import json

import pytest

from harness.certificates import CertificateAuthority
from harness.client import Client, log_in
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, Node, free_port, wait_until
from harness.raw_http import RawConnection, request

CONSOLE = {"X-Requested-With": "config-center-console"}
LOGIN = {"username": "admin", "password": ADMIN_PASSWORD}


def start_session(node, **user):
    """A client that sends the cookie, as the console's page does."""
    client = Client(node)
    cookie = client.post("/v1/session", {**LOGIN, **user}, expect=200).headers["Set-Cookie"]
    return with_cookie(node, cookie)


def with_cookie(node, cookie):
    client = Client(node)
    headers = {"Cookie": cookie.split(";")[0]}

    def send(method, path, body=None, *, headers=None, _send=client.send, **kwargs):
        required = {} if method in ("GET", "HEAD") else CONSOLE
        return _send(method, path, body, headers={**client.cookie, **required, **(headers or {})}, **kwargs)

    client.cookie, client.send = headers, send
    return client


def test_start_page_needs_one_request(anonymous_client):
    response = anonymous_client.get("/v1/session", expect=200)
    body = response.json()
    assert body["user"] is None and body["password"] is True and body["sso"] is None and body["version"]
    assert response.headers["Cache-Control"] == "no-store"


def test_only_readers_get_the_name_of_the_shared_application(anonymous_client, admin):
    assert admin.get("/v1/session", expect=200).json()["shared_application"] == "application"
    assert "shared_application" not in anonymous_client.get("/v1/session", expect=200).json()


def test_scripts_and_other_sites_cannot_read_the_cookie(anonymous_client):
    response = anonymous_client.post("/v1/session", LOGIN, expect=200)
    name, _, rest = response.headers["Set-Cookie"].partition("=")
    token, *flags = rest.split("; ")
    assert name.startswith("config-center-")
    assert set(flags) == {"Path=/", "Max-Age=86400", "HttpOnly", "SameSite=Strict"}
    assert response.json()["user"]["name"] == "admin" and token not in response.text


def test_cookie_is_secure_with_tls(make_node, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    certificate, key = authority.issue("first", file_stem="server")
    node = make_node(server_tls_certificate_file=certificate, server_tls_key_file=key)
    with RawConnection(node, authority.trust()) as raw:
        raw.send(request("POST", "/v1/session", body=json.dumps(LOGIN).encode(), Content_Type="application/json"))
        status, headers, _ = raw.read_response()
    assert status == 200 and headers["set-cookie"].endswith("; Secure")


def test_two_installations_on_one_host_have_different_cookies(node, make_node):
    names = {start_session(server).cookie["Cookie"].split("=")[0] for server in (node, make_node())}
    assert len(names) == 2


def test_cookie_is_valid_for_the_whole_api(node, address):
    console = start_session(node)
    assert console.get("/v1/session", expect=200).json()["user"]["name"] == "admin"
    large = b"x" * (1 << 20)  # only users who are logged in can send such a body
    revision = console.publish(address, large)["revision"]
    assert console.read(address).body == large
    assert console.get(f"/v1/configs/{address}", query={"after": revision - 1, "wait": "30s"}, expect=200).body == large
    console.post("/v1/watch", {"items": [{"address": address, "revision": 0}]}, expect=200)
    console.get("/v1/export/dev/" + address.split("/")[1], expect=200)
    console.get("/v1/whoami", query={"consistency": "strong"}, expect=200)
    records = console.items("/v1/audit", action="config.publish", target=address)
    assert [record["actor"] for record in records] == ["admin"]


def test_pages_of_other_sites_cannot_change_anything(node, address):
    console = start_session(node)
    for forged in ({}, {"X-Requested-With": "XMLHttpRequest"}):
        rejected = Client(node).put(
            f"/v1/configs/{address}", b"forged", headers={**console.cookie, **forged}, expect=403
        )
        assert has_reason(rejected, "console_header_required", header="X-Requested-With", value="config-center-console")
        Client(node).put(f"/v1/configs/{address}", b"x" * (1 << 20), headers={**console.cookie, **forged}, expect=403)
    console.get(f"/v1/configs/{address}", expect=404)
    Client(node).delete("/v1/session", headers=console.cookie, expect=403)
    console.get("/v1/whoami", expect=200)
    # A form can send any text, with the type text/plain, but not JSON as such.
    Client(node).post(
        "/v1/session", json.dumps(LOGIN), headers={"Content-Type": "text/plain", "Origin": "http://evil"}, expect=400
    )
    wait_until(lambda: console.items("/v1/audit", action="authenticate"), "the attempt is recorded")


def test_other_protocols_ignore_the_cookie(node, admin, address):
    admin.publish(address, b"a: 1\n")
    console = start_session(node)
    for path in (f"/v1/kv/{address}", "/spring/dev/" + address.split("/")[1] + "/default"):
        anonymous = Client(node, validate=False).get(path)
        assert anonymous.status in (401, 403)
        assert Client(node, validate=False).get(path, headers=console.cookie).status == anonymous.status


def test_logout_also_ends_copied_cookies(node):
    console = start_session(node)
    copied = console.put("/v1/session", expect=200).headers["Set-Cookie"]
    response = console.delete("/v1/session", expect=204)
    assert "=; " in response.headers["Set-Cookie"] and "Max-Age=0" in response.headers["Set-Cookie"]
    for finished in (console, with_cookie(node, copied)):
        finished.get("/v1/whoami", expect=401)
        finished.put("/v1/session", expect=401)
        assert finished.get("/v1/session", expect=200).json()["user"] is None
        finished.delete("/v1/session", expect=204)


def test_disabled_user_is_logged_out(node, admin, make_user):
    name = make_user("viewer").name
    console = start_session(node, username=name, password=f"password of {name}")
    console.put("/v1/session", expect=200)
    admin.put(f"/v1/users/{name}", {"disabled": True}, expect=200)
    console.put("/v1/session", expect=401)


@pytest.fixture
def pair(tmp_path):
    peers = [f"127.0.0.1:{free_port()}" for _ in range(2)]
    group = ",".join(f"{number}@{address}" for number, address in enumerate(peers, 1))
    nodes = [
        Node(
            tmp_path / f"node{number}",
            raft_node_id=number,
            raft_peers=group,
            raft_secret="the nodes of one group know this, and nobody else",
        )
        for number in (1, 2)
    ]
    for node in nodes:
        node.start(wait=False)
    for node in nodes:
        node.wait_ready()
    yield nodes
    for node in nodes:
        node.close()


def test_all_nodes_of_a_cluster_accept_the_same_cookie(pair):
    one, other = pair
    console = start_session(one)
    existing = with_cookie(other, console.cookie["Cookie"])
    existing.get("/v1/whoami", expect=200)
    existing.delete("/v1/session", expect=204)
    wait_until(lambda: console.get("/v1/whoami").status == 401, "it has ended on the first node, too")
    log_in(one)  # by a token as before


def test_reading_in_the_console_does_not_create_an_instance(admin, app, node):
    address = f"dev/{app}/default/a.txt"
    admin.publish(address, "x")
    start_session(node).get(f"/v1/configs/{address}", expect=200)
    assert admin.get("/v1/instances", query={"address": address}, expect=200).json()["items"] == []
