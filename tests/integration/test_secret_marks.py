"""Plants marked secrets, some first in clear text, among random operations of every role. Afterwards no mark is in
anything that an unauthorized caller gets, nor in any file, and every plain key is still readable."""

import base64
import contextlib
import io
import itertools
import os
import random
import re
import zipfile

import pytest

from harness.accounts import make_key
from harness.backups import back_up
from harness.changes import CHANGES, change_path
from harness.client import Client, config_path, draft_path, log_in, releases_path
from harness.command import Command
from harness.encryption import encrypt, wait_until_files_lack, wait_until_keys_retired
from harness.receivers import WebhookReceiver

pytestmark = [pytest.mark.ci, pytest.mark.long]

SCOPE = "dev/shop"
CLUSTERS = ("default", "eu")
# The key has an everyday name, so that no heuristic helps.
TEMPLATES = {
    "application.yaml": "db:\n  login: {login}\n  pool: {pool}\n",
    "cache.properties": "url=redis://shop:{login}@cache\npool={pool}\n",
    "mail.json": '{{"login": "{login}", "pool": {pool}}}',
    "whole.yaml": "login: {login}\npool: {pool}\n",
}
MARK = re.compile(r"(?:Clear|Hidden)Mark\d+x")
POOL = re.compile(r"(?<=pool)(\W+)\d+")


class History:
    """Refusals are a part of it: the operations do not check their responses."""

    def __init__(self, node, rng):
        self.node, self.rng, self.numbers = node, rng, itertools.count(1000)
        self.admin = log_in(node, validate=False)
        self.admin.put("/v1/applications/shop", {}, expect=201)
        self.users = {role: self.add_user(role, role) for role in ("viewer", "developer", "publisher")}
        self.author = self.add_user("author", "developer")
        self.secret_names, self.marks = set(), []
        self.protocols = itertools.cycle(("native", "consul", "nacos"))
        self.accepted_protocols = set()
        for name in TEMPLATES:
            self.publish_login(f"{SCOPE}/default/{name}")

    def add_user(self, name, role):
        self.admin.put(f"/v1/users/{name}", {"password": f"password of {name}"}, expect=201)
        self.admin.post(f"/v1/users/{name}/grants", {"role": role}, expect=200)
        return log_in(self.node, name, f"password of {name}", validate=False)

    def publish_login(self, address):
        """A secret name gets a secret that has never been in clear text, or the last one that has."""
        name = address.rpartition("/")[2]
        is_secret = name in self.secret_names
        published = MARK.search(self.admin.get(config_path(address)).text)
        if is_secret and published and self.rng.random() < 0.5:
            login = published[0]
        else:
            self.marks.append(login := f"{'Hidden' if is_secret else 'Clear'}Mark{next(self.numbers)}x")
        query = {"secret": "true"} if is_secret and name == "whole.yaml" else {}
        if is_secret and not query:
            login = encrypt(self.admin, SCOPE, login)
        content = TEMPLATES[name].format(login=login, pool=next(self.numbers))
        return self.admin.put(config_path(address), content, query=query, headers={"X-Config-Emergency": "a test"})

    def make_secret(self, address):
        name = address.rpartition("/")[2]
        self.stop_changes(address)
        self.secret_names.add(name)
        for cluster in CLUSTERS:
            assert self.publish_login(f"{SCOPE}/{cluster}/{name}").status in (200, 201)

    def edited(self, client, address):
        seen = client.get(config_path(address))
        return POOL.sub(rf"\g<1>{next(self.numbers)}", seen.text) if seen.status == 200 else "pool: 1\n"

    def publish_pool(self, address):
        publisher, protocol = self.users["publisher"], next(self.protocols)
        content, (cluster, name) = self.edited(publisher, address), address.split("/")[2:]
        if protocol == "consul":
            response = publisher.put(f"/v1/kv/{address}", content)
        elif protocol == "nacos" and cluster == "default":
            query = {"tenant": "dev", "group": "shop", "dataId": name, "content": content}
            response = publisher.post("/nacos/v1/cs/configs", query=query)
        else:
            protocol, response = "native", publisher.put(config_path(address), content)
        assert not MARK.search(response.text) or MARK.search(content), protocol
        if response.status < 300:
            self.accepted_protocols.add(protocol)

    def save_draft(self, address):
        self.author.put(draft_path(address), self.edited(self.author, address))

    def publish_draft(self, address):
        self.users["publisher"].put(config_path(address), query={"from": "draft"})

    def open_change(self, address):
        edit = {"address": address, "content": self.edited(self.author, address)}
        change = self.author.post(CHANGES, {"title": "Resize the pool", "edits": [edit]}).json()
        if "number" in change:
            comment = {"verdict": "comment", "text": "Why?", "address": address, "line": self.rng.choice((1, 2))}
            headers = {"If-Match": f'"{change["revision"]}"'}
            self.users["developer"].post(change_path(change, "reviews"), comment, headers=headers)

    def publish_change(self, _):
        for change in self.admin.items(CHANGES, state="open")[:1]:
            self.users["publisher"].post(change_path(change, "publish"), {})

    def start_gray(self, address):
        edit = {"address": address, "content": self.edited(self.users["publisher"], address)}
        self.users["publisher"].post(CHANGES, {"edits": [edit], "targeting": {"members": ["shop-1"]}})

    def stop_changes(self, _):
        for change in self.admin.items(CHANGES, state="active"):
            if change["state"] != "open":
                self.admin.post(change_path(change, "stop"), {}, expect=200)

    def roll_back(self, address):
        query = {
            "scope": address,
            "release": self.rng.randint(1, 4),
            "keep_passwords": self.rng.choice(("true", "false")),
        }
        self.users["publisher"].post("/v1/rollback", query=query)

    def rotate_key(self, _):
        self.admin.post("/v1/encryption/rotate", expect=200)
        wait_until_keys_retired(self.admin)

    def run(self, count):
        operations = [self.publish_login, self.publish_pool, self.roll_back] * 3
        operations += [self.save_draft, self.open_change, self.start_gray] * 2
        operations += [self.publish_draft, self.publish_change, self.stop_changes, self.make_secret]
        for number in range(count):
            address = f"{SCOPE}/{self.rng.choice(CLUSTERS)}/{self.rng.choice(list(TEMPLATES))}"
            (self.rotate_key if number == count // 2 else self.rng.choice(operations))(address)
        for name in TEMPLATES:
            self.make_secret(f"{SCOPE}/default/{name}")
        for _ in range(3):
            self.publish_pool(f"{SCOPE}/default/application.yaml")
        assert self.accepted_protocols == {"native", "consul", "nacos"}


def read_everything(client, admin):
    """Yields each request of each protocol with its decoded response."""

    def get(path, **query):
        response = client.get(path, query=query)
        body = response.body
        if body.startswith(b"PK"):
            with zipfile.ZipFile(io.BytesIO(body)) as archive:
                body = b"".join(archive.read(name) for name in archive.namelist())
        values = re.findall(rb'"Value": ?"([^"]+)"', body)  # Consul's are in Base64.
        return (path, query), (body + b"".join(map(base64.b64decode, values))).decode(errors="replace")

    for cluster, name in itertools.product(CLUSTERS, TEMPLATES):
        address = f"{SCOPE}/{cluster}/{name}"
        yield from (get(path) for path in (config_path(address), draft_path(address), releases_path(address)))
        yield get(releases_path(address), diff="published..draft")
        yield get(f"/v1/blame/{address}")
        yield get(f"/v1/kv/{address}")
        yield get(f"/apollo/dev/configs/shop/{cluster}/{name}")
        yield get("/nacos/v1/cs/configs", tenant="dev", group="shop", dataId=name)
        for release in admin.items(releases_path(address)):
            number = release["release"]
            yield get(config_path(address), release=number)
            yield get(releases_path(address), diff=f"{number}..{max(number - 1, 1)}")
            yield get("/v1/rollback", scope=address, release=number, keep_passwords="false")
            yield get("/v1/compare", left=SCOPE, right=SCOPE, right_at=release["revision"])
    for change in admin.items(CHANGES):
        yield get(change_path(change))
        for edit in change["edits"]:
            yield get(config_path(edit["address"]), change=change["number"])
    yield get(CHANGES, limit=1000)
    yield get("/v1/audit", limit=1000)
    yield get("/v1/configs", application="shop", q="Mark", **{"in": "content"})
    yield get(f"/v1/explain/{SCOPE}/eu", key="db.login")
    yield get("/v1/export/dev/shop", reveal="true")
    yield get("/spring/dev/shop/default")
    yield from (get(f"/v1/merged/{SCOPE}/{cluster}") for cluster in CLUSTERS)


# CC_SEEDS=50 searches for longer.
@pytest.mark.parametrize("seed", ["1320685928-0", *range(int(os.environ.get("CC_SEEDS", "2")))])
def test_no_mark_reaches_an_unauthorized_caller_or_a_file(make_node, tmp_path, seed):
    node = make_node(protocols_nacos="true", notifications_receivers="any")
    with contextlib.closing(WebhookReceiver()) as hook:
        history = History(node, random.Random(seed))
        admin = history.admin
        admin.put("/v1/notifications/subscriptions/all", {"address": hook.at("/"), "values": True}, expect=201)
        history.run(80)
        admin.put("/v1/environments/dev", {"anonymous_read": True}, expect=200)
        programs = {"anonymous": None, "key": make_key(admin, "shop", secrets=False)["key"]}
        clients = history.users | {name: Client(node, key, validate=False) for name, key in programs.items()}
        for name, client in clients.items():
            for request, response in read_everything(client, admin):
                assert not MARK.search(response), (name, request)
        messages = b"".join(request.body for request in hook.wait_for_count(1))
        assert b"pool" in messages and b"HiddenMark" not in messages

    for cluster, name in itertools.product(CLUSTERS, TEMPLATES):
        address = f"{SCOPE}/{cluster}/{name}"
        for release in admin.items(releases_path(address)):
            number = release["release"]
            readable = history.users["viewer"].read(address, release=number).text
            assert (readable == "***") if name == "whole.yaml" else POOL.search(readable), (address, number)

    wait_until_files_lack(node, *history.marks)
    cli = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    cli("export", "dev", tmp_path / "home/export")
    back_up(cli, node, tmp_path / "home/backups")
    program = Command(tmp_path / "home/program", node, CONFIG_CENTER_TOKEN=make_key(admin, "shop")["key"])
    for name in TEMPLATES:
        assert MARK.search(program("run", "--from", f"{SCOPE}/default/{name}", "--", "env").stdout)
    assert any((program.home / ".cache/config-center").iterdir())
    for file in (tmp_path / "home").rglob("*"):
        assert not file.is_file() or not MARK.search(file.read_text(errors="replace")), file
