"""`login` with single sign-on, the second factor of the provider, and local passwords that are turned off."""

import contextlib
import itertools
import re
import subprocess
import urllib.parse

import pytest

from harness.client import Client, log_in
from harness.command import Command
from harness.counting_proxy import CountingProxy
from harness.errors import has_reason
from harness.node import ADMIN_PASSWORD, BINARY, TIMEOUT_FACTOR, Node, free_port, wait_until
from harness.sso_provider import FakeOidcProvider, browse, pkce_challenge


@pytest.fixture(scope="module")
def provider():
    with FakeOidcProvider() as provider:
        yield provider


@pytest.fixture(scope="module")
def node(tmp_path_factory, provider):
    node = Node(tmp_path_factory.mktemp("sso"), sso_issuer=provider.url).start()
    yield node
    node.stop()
    node.check_log()


@contextlib.contextmanager
def waiting_login(command, *options):
    """Yields the process, and the link that it prints."""
    pipes = dict.fromkeys(("stdin", "stdout", "stderr"), subprocess.PIPE)
    with subprocess.Popen([BINARY, "login", *options], env=command.environment(), text=True, **pipes) as process:
        try:
            first = process.stderr.readline()
            link = process.stderr.readline().strip()
            assert link.startswith("http"), first
            yield process, link
        finally:
            process.kill()


def finish(process, typed="", expect=0):
    output, errors = process.communicate(typed, timeout=60 * TIMEOUT_FACTOR)
    assert process.returncode == expect, errors
    return output + errors


def code_at(link):
    return re.search(r"<pre[^>]*>([^<]+)</pre>", browse(link)[1])[1]


def with_browser(home, server):
    """Its browser does nothing: the test follows the link."""
    return Command(home, server, BROWSER="true")


def log_in_by_browser(command, expect=0):
    with waiting_login(command) as (process, link):
        browse(link)
        return finish(process, expect=expect)


def log_in_by_code(command):
    with waiting_login(command, "--device-code") as (process, link):
        return finish(process, code_at(link) + "\n")


def test_login_opens_a_browser_and_waits_for_it(node, provider, tmp_path):
    browser, opened = tmp_path / "browser", tmp_path / "opened"
    browser.write_text(f'#!/bin/sh\necho "$1" > "{opened}"\n')
    browser.chmod(0o755)
    command = Command(tmp_path / "home", node, BROWSER=str(browser))
    provider.choose("li")
    with waiting_login(command) as (process, link):
        wait_until(lambda: opened.exists() and opened.read_text().strip() == link, "the browser has the link")
        assert "return to the terminal" in browse(link)[1]
        assert f"logged in to {node.url} as li" in finish(process)
    assert command.json("user", "whoami")["name"] == "li"


def test_login_without_a_browser_asks_for_the_code(command, provider):
    provider.choose("li")
    with waiting_login(command) as (process, link):
        assert has_reason(browse(link)[1], "login_page_warning")
        finish(process, code_at(link) + "\n")
    assert command.json("user", "whoami")["name"] == "li"


def test_code_is_worthless_for_another_login(command, node, provider):
    provider.choose("li")
    code = code_at(f"{node.url}/v1/sso/login?challenge={pkce_challenge('mine')}")
    anonymous_client = Client(node, validate=False)
    for verifier in ("", "another", pkce_challenge("mine")):
        anonymous_client.post("/v1/sso/token", {"code": code, "verifier": verifier}, expect=401)
    Client(node, code).get("/v1/whoami", expect=401)
    with waiting_login(command) as (process, _):
        assert has_reason(finish(process, code + "\n", expect=1), "login_code_invalid")
    assert anonymous_client.post("/v1/sso/token", {"code": code, "verifier": "mine"}, expect=200).json()["user"] == "li"


def test_code_is_not_sent_to_another_server_than_that_of_the_browser(node, provider, tmp_path):
    provider.choose("li")
    with CountingProxy(node) as other, waiting_login(Command(tmp_path / "home", other)) as (process, link):
        code = code_at(link.replace(other.url, node.url))  # as if the other server had redirected the browser
        assert f"single sign-on is at {node.url}" in finish(process, code + "\n", expect=1)


@pytest.mark.parametrize("port", ["80", "0", "70000", "1234@evil.example", "1234/x", ""])
def test_link_can_name_only_a_port_of_the_users_machine(node, port):
    query = {"challenge": pkce_challenge("mine"), "port": port}
    Client(node, validate=False).get("/v1/sso/login", query=query, expect=400)


def test_groups_of_each_login_decide_the_teams(admin, node, provider, tmp_path):
    admin.put("/v1/teams/readers", {}, expect=201)
    admin.post("/v1/teams/readers/members", {"group": "staff"}, expect=200)
    admin.post("/v1/teams/readers/grants", {"role": "viewer"}, expect=200)
    admin.publish("dev/shop/default/a.txt", "1")
    before = with_browser(tmp_path / "before", node)
    provider.choose("mei", user_info={"groups": ["staff"]})
    log_in_by_browser(before)
    assert before("get", "dev/shop/default/a.txt").stdout.strip() == "1"
    provider.choose("mei", groups=["others"])
    log_in_by_browser(with_browser(tmp_path / "after", node))
    before("get", "dev/shop/default/a.txt", expect=1)


def test_requires_the_second_factor_in_the_id_token(make_node, provider, tmp_path):
    node = make_node(sso_issuer=provider.url, sso_required_acr="gold,silver", sso_required_amr="mfa,otp")
    command = with_browser(tmp_path / "home", node)
    strong = {"acr": "silver", "amr": ["pwd", "otp"]}
    for claims in ({**strong, "acr": "bronze"}, {**strong, "amr": ["pwd"]}, {"user_info": strong}):
        provider.choose("li", **claims)
        assert "requires a second factor" in log_in_by_browser(command, expect=1)
    assert browse(f"{node.url}/v1/sso/login")[0].endswith("?login=second_factor")
    assert provider.last_query["acr_values"] == "gold silver"
    provider.choose("li", **strong)
    log_in_by_browser(command)


def test_only_a_reset_password_works_while_local_passwords_are_off(make_node, tmp_path):
    nacos = {"protocols_nacos": "true", "protocols_nacos_grpc_port": free_port()}
    node = make_node(security_local_passwords="false", security_login_failures=100, **nacos)
    anonymous_client, login = Client(node, validate=False), {"username": "admin", "password": ADMIN_PASSWORD}
    assert anonymous_client.get("/v1/session", expect=200).json()["password"] is False
    for path in ("/v1/login", "/v1/session"):
        assert has_reason(anonymous_client.post(path, login, expect=401), "advice_local_passwords_off")
    for path in ("/nacos/v1/auth/login", "/nacos/v3/auth/user/login"):
        anonymous_client.post(path, urllib.parse.urlencode(login), expect=(401, 403))
    anonymous_client.get("/nacos/v1/cs/configs", query={"dataId": "a", "group": "shop", **login}, expect=(401, 403))

    reset = Command(tmp_path / "home").json("user", "reset-password", "admin", "--data-dir", node.data)
    admin = log_in(node, "admin", reset["password"])
    assert has_reason(admin.put("/v1/users/bob", {"password": "password of bob"}, expect=400), "local_passwords_off")


class RoundRobin:
    """For a proxy: each connection goes to the next node."""

    host = "127.0.0.1"
    ports = None

    @property
    def port(self):
        return next(self.ports)


def test_logs_in_behind_a_load_balancer_and_through_an_observer(make_node, provider, tmp_path):
    addresses = {number: f"127.0.0.1:{free_port()}" for number in (1, 2, 3, 4)}

    def start(number, **settings):
        return make_node(
            start=False,
            raft_node_id=number,
            raft_address=addresses[number],
            raft_peers=",".join(f"{item}@{addresses[item]}" for item in (1, 2, 3)),
            raft_secret="the secret of three voters and an observer, in tests",
            server_drain="0s",
            sso_issuer=provider.url,
            **settings,
        ).start(wait=False)

    with CountingProxy(RoundRobin()) as balancer:
        voters = [start(number, raft_admit_observers="4", server_url=balancer.url) for number in (1, 2, 3)]
        observer = start(4, raft_join_as="observer")
        for node in (*voters, observer):
            node.wait_ready()
        balancer.node.ports = itertools.cycle([node.port for node in voters])
        methods = itertools.product((balancer, observer), (log_in_by_browser, log_in_by_code))
        for number, (server, method) in enumerate(methods):
            command = with_browser(tmp_path / f"home{number}", server)
            provider.choose(f"person-{number}")
            method(command)
            assert command.json("user", "whoami")["name"] == f"person-{number}"
        rejected = Command(tmp_path / "direct", voters[0])("login", expect=1)
        assert f"config-center login --server {balancer.url}" in rejected.stderr
