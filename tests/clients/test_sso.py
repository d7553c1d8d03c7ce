"""Single sign-on with a certified OpenID provider: its users are created here at their first login, with the roles of their teams."""

import http.cookiejar
import json
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from datetime import UTC, datetime, timedelta

import pytest

from harness import TESTS
from harness.client import Client, log_in
from harness.node import Node, free_port, wait_until

GROUPS = {"anna": ["platform"], "li": ["shop"], "tom": [], "mei": ["shop"]}
GRANTS = {
    "platform": [{"role": "admin"}],
    "shop": [{"role": "publisher", "environment": "dev", "application": "shop"}, {"role": "viewer"}],
}


class Browser:
    """Stores cookies like a browser, and sends forms. A page is (address, text)."""

    def __init__(self):
        self.cookies = http.cookiejar.CookieJar()
        self.opener = urllib.request.build_opener(urllib.request.HTTPCookieProcessor(self.cookies))

    def open(self, url, **form):
        data = urllib.parse.urlencode(form).encode() if form else None
        try:
            with self.opener.open(url, data) as response:
                return response.url, response.read().decode()
        except urllib.error.HTTPError as error:
            return error.url, error.read().decode()

    def submit(self, page, **fields):
        target = re.search(r'<form[^>]* action="([^"]+)"', page[1]).group(1)
        prompt = re.search(r'name="prompt" value="([^"]+)"', page[1]).group(1)
        return self.open(urllib.parse.urljoin(page[0], target), prompt=prompt, **fields)

    def sign_on(self, node, name, page="/console/apps"):
        """Up to the page of the console where the login leads."""
        requested = self.open(f"http://127.0.0.1:{node.port}/v1/sso/login?return={page}")
        consent = self.submit(requested, login=name, password="any")
        return self.submit(consent) if "<form" in consent[1] and "/interaction/" in consent[0] else consent

    def client(self, node):
        """For the API, with the token of this browser's login."""
        return Client(node, next(cookie.value for cookie in self.cookies if cookie.value.startswith("eyJhbGci")))

    def user(self, node):
        return json.loads(self.open(f"http://127.0.0.1:{node.port}/v1/session")[1])["user"]


@pytest.fixture(scope="module")
def installed(tmp_path_factory):
    directory = tmp_path_factory.mktemp("provider")
    subprocess.run(
        ["npm", "install", "--prefix", directory, "--silent", "--no-audit", "--no-fund", "oidc-provider@8.8.1"],
        check=True,
    )
    return directory


@pytest.fixture(scope="module")
def provider_port():
    return free_port()


@pytest.fixture(scope="module")
def node(tmp_path_factory, provider_port):
    node = Node(
        tmp_path_factory.mktemp("sso"),
        server_port=free_port(),
        sso_issuer=f"http://127.0.0.1:{provider_port}",
        sso_client_secret="a secret, with & and %",
        sso_name="Company login",
    ).start()
    admin = log_in(node)
    for group, grants in GRANTS.items():
        admin.put(f"/v1/teams/{group}", {}, expect=201)
        admin.post(f"/v1/teams/{group}/members", {"group": group}, expect=200)
        for grant in grants:
            admin.post(f"/v1/teams/{group}/grants", grant, expect=200)
    yield node
    node.stop()
    node.check_log()


@pytest.fixture(scope="module")
def provider(installed, provider_port, node):
    process = subprocess.Popen(
        [
            "node",
            str(TESTS / "harness/openid_provider.mjs"),
            str(provider_port),
            json.dumps(GROUPS),
            json.dumps([f"http://127.0.0.1:{node.port}/v1/sso/callback"]),
        ],
        cwd=installed,
        stdout=subprocess.PIPE,
        text=True,
    )
    assert process.stdout.readline().strip() == "ready"
    yield process
    process.terminate()
    process.wait()


@pytest.fixture
def admin(node):
    return log_in(node)


def roles(user):
    return sorted((grant["role"], grant["environment"], grant["application"]) for grant in user["grants"])


def test_login_page_offers_the_provider(node):
    assert json.loads(Browser().open(f"http://127.0.0.1:{node.port}/v1/session")[1])["sso"] == {"name": "Company login"}


def test_creates_users_at_login_with_the_roles_of_their_groups(node, provider):
    anna, li, tom = Browser(), Browser(), Browser()
    assert anna.sign_on(node, "anna", "/console/apps/shop")[0].endswith("/console/apps/shop")
    assert (anna.user(node)["name"], anna.user(node)["display_name"]) == ("anna", "anna Example")
    assert roles(anna.user(node)) == [("admin", "", "")]
    li.sign_on(node, "li")
    assert roles(li.user(node)) == [("publisher", "dev", "shop"), ("viewer", "", "")]
    tom.sign_on(node, "tom")
    assert tom.user(node)["grants"] == []


def test_next_login_keeps_the_users_own_roles(node, provider, admin):
    Browser().sign_on(node, "tom")
    admin.post("/v1/users/tom/grants", {"role": "developer", "environment": "dev"}, expect=200)
    again = Browser()
    again.sign_on(node, "tom")
    assert roles(again.user(node)) == [("developer", "dev", "")]


def test_same_name_does_not_give_access_to_another_user(node, provider, admin):
    admin.put("/v1/users/max", {"password": "a password of ours"}, expect=(200, 201))
    other = Browser()
    assert "login=refused" in other.sign_on(node, "max")[0]
    assert other.user(node) is None
    # The same name there, of another person.
    Browser().sign_on(node, "li")
    assert "login=refused" in Browser().sign_on(node, "li who is another")[0]
    # Users who log in with the provider have no password here.
    assert Client(node).post("/v1/login", {"username": "li", "password": "oidc"}, expect=401)


def test_renamed_account_stays_one_user_and_cannot_approve_its_own_change(node, provider, provider_port, admin):
    before, after = Browser(), Browser()
    before.sign_on(node, "mei")
    change = {"title": "t", "edits": [{"address": "dev/shop/default/a.txt", "content": "x"}]}
    request = before.client(node).post("/v1/changes", change, expect=201).json()

    assert Browser().open(f"http://127.0.0.1:{provider_port}/rename?account=mei&to=mei.lin")[1] == "renamed"
    after.sign_on(node, "mei")
    assert (after.user(node)["name"], after.user(node)["display_name"]) == ("mei", "mei.lin Example")
    admin.get("/v1/users/mei.lin", expect=404)
    reviews, seen = f"/v1/changes/{request['number']}/reviews", {"If-Match": f'"{request["revision"]}"'}
    after.client(node).post(reviews, {"verdict": "approve"}, headers=seen, expect=403)


def test_renewing_does_not_move_the_end_of_the_login(node, provider):
    browser = Browser()
    browser.sign_on(node, "li")
    end = browser.user(node)["expires_at"]
    wait_until(
        lambda: datetime.now(UTC) + timedelta(hours=24, milliseconds=-5) > datetime.fromisoformat(end), "time passes"
    )
    assert browser.client(node).put("/v1/session", expect=200).json()["user"]["expires_at"] == end


@pytest.mark.parametrize("name", ["Admin", "\u0430dmin", "restore"])
def test_name_that_looks_like_another_is_rejected(node, provider, name):
    assert "login=refused" in Browser().sign_on(node, name)[0]


def test_disabled_user_cannot_log_in(node, provider, admin):
    Browser().sign_on(node, "eve")
    admin.put("/v1/users/eve", {"disabled": True}, expect=(200, 201))
    assert "login=refused" in Browser().sign_on(node, "eve")[0]


def test_response_of_the_provider_is_valid_once_in_one_browser(node, provider):
    victim, thief = Browser(), Browser()
    seen = []
    victim.opener.add_handler(
        type(
            "Note",
            (urllib.request.BaseHandler,),
            {"http_request": lambda self, request: seen.append(request.full_url) or request},
        )()
    )
    victim.sign_on(node, "li")
    response = next(url for url in seen if "/v1/sso/callback?" in url)
    assert "login=expired" in thief.open(response)[0]
    assert thief.user(node) is None
    assert "login=" in victim.open(response)[0]


def test_login_redirects_only_to_the_console(node, provider):
    for page in ("//evil.example/", "https://evil.example/", "/console/\r\nX: 1", "/v1/users"):
        assert Browser().sign_on(node, "li", urllib.parse.quote(page))[0] == f"http://127.0.0.1:{node.port}/console/"


def test_login_survives_a_change_of_the_secret(node, provider):
    def restart(**settings):
        node.stop()
        node.settings.update(settings)
        node.start()

    def finish(browser, requested):
        consent = browser.submit(requested, login="li", password="any")
        return browser.submit(consent)[0]

    old, new = "signs the first tokens of a node, in tests", "signs the next tokens of a node, in tests"
    restart(security_jwt_secret=old)
    in_time, late = Browser(), Browser()
    requested = {item: item.open(f"http://127.0.0.1:{node.port}/v1/sso/login") for item in (in_time, late)}
    restart(security_jwt_secret=new, security_previous_jwt_secret=old)
    finish(in_time, requested[in_time])
    assert in_time.user(node)["name"] == "li"
    restart(security_previous_jwt_secret="")
    assert "login=expired" in finish(late, requested[late])


def test_users_with_a_password_can_log_in_without_the_provider(tmp_path):
    node = Node(tmp_path, sso_issuer=f"http://127.0.0.1:{free_port()}").start()
    assert "login=unavailable" in Browser().open(f"http://127.0.0.1:{node.port}/v1/sso/login")[0]
    log_in(node)
    node.stop()
