"""Three authors edit one config at the same time on three nodes, through every entry point, while the leader changes.
Its releases must show that a key changes only if an author changed it from what they saw, and that no acknowledged edit
is dropped. src/server/service/writes/histories_fixture.h has many more histories, on one node."""

import collections
import concurrent.futures
import hashlib
import io
import itertools
import random
import time
import urllib.parse
import zipfile

from harness import changes
from harness.client import Client, config_path, draft_path, releases_path
from harness.node import TIMEOUT_FACTOR, wait_until

ADDRESS = "prod/shop/default/application.properties"
KEYS = [f"k{number}" for number in range(8)]
NAMES = ["li", "zhang", "wang"]
# Each author uses each entry point once in a round, and each round has a new leader.
ROUNDS = 4


class Refused(Exception):
    """The request has changed nothing, or its outcome is unknown."""


def parse(text):
    return dict(line.split("=") for line in text.splitlines())


def write(values):
    return "".join(f"{key}={value}\n" for key, value in values.items())


class Author:
    """Each method of ENTRY_POINTS publishes `self.content`, which differs from `self.seen` in `self.key`."""

    def __init__(self, cluster, name, tokens, seed):
        self.cluster, self.name, self.tokens, self.random = cluster, name, tokens, random.Random(f"{seed} {name}")
        self.numbers = itertools.count(1)
        self.edits = set()  # (key, seen value, new value) of all that was asked for
        self.acknowledged = collections.defaultdict(list)  # (key, new value) by entry point

    def send(self, method, path, body=None, user=None, **kwargs):
        client = Client(self.cluster[self.node], self.tokens[user or self.name], validate=False)
        try:
            response = client.send(method, path, body, **kwargs)
        except OSError as error:
            raise Refused from error
        finally:
            client.close()
        assert response.status != 500 or response.body == b"false", response
        if response.status >= 300 or response.body == b"false":
            raise Refused(response)
        return response

    def run_round(self):
        for entry_point in self.random.sample(self.ENTRY_POINTS, len(self.ENTRY_POINTS)):
            deadline = time.monotonic() + 12 * TIMEOUT_FACTOR
            while refusal := self.attempt(entry_point):
                assert time.monotonic() < deadline, f"{entry_point.__name__} never succeeds: {refusal!r}"
                time.sleep(0.02)  # An election takes a while.

    def attempt(self, entry_point):
        self.node = self.random.choice(list(self.cluster.nodes))
        self.key, self.value = self.random.choice(KEYS), f"{self.name}{next(self.numbers)}"
        try:
            self.seen = self.send("GET", config_path(ADDRESS))
            self.edit(parse(self.seen.text))
            self.node = self.random.choice(list(self.cluster.nodes))
            entry_point(self)
        except Refused as refusal:
            return refusal
        self.acknowledged[entry_point.__name__].append((self.key, self.value))
        return None

    def edit(self, values):
        self.old_value = values[self.key]
        self.edits.add((self.key, self.old_value, self.value))
        self.content = write(values | {self.key: self.value})

    def based_edit(self):
        return {"address": ADDRESS, "content": self.content, "base_release": self.seen.release_number}

    def open(self, **body):
        return self.send("POST", changes.CHANGES, {"title": self.value, **body}).json()

    def approve_and_publish(self, change):
        reviewer = NAMES[NAMES.index(self.name) - 1]
        headers = {"If-Match": f'"{change["revision"]}"'}
        self.send("POST", changes.change_path(change, "reviews"), {"verdict": "approve"}, reviewer, headers=headers)
        self.send("POST", changes.change_path(change, "publish"), {})

    def publish(self):
        query = {"base_release": self.seen.release_number}
        return self.send("PUT", config_path(ADDRESS), self.content, query=query).json()

    def transaction(self):
        self.send("POST", "/v1/configs", {"configs": [self.based_edit()]})

    def draft(self):
        query = {"base_release": self.seen.release_number, "force": "true"}
        revision = self.send("PUT", draft_path(ADDRESS), self.content, query=query).json()["revision"]
        self.send("PUT", config_path(ADDRESS), query={"from": "draft", "draft_revision": revision})

    def change(self):
        self.approve_and_publish(self.open(edits=[self.based_edit()]))

    def end_gray_release(self, action):
        """It supersedes the one that a failed attempt has left behind."""
        name = {"name": self.name, "labels": [self.name]}
        gray = self.open(edits=[self.based_edit()], targeting=name)
        self.send("POST", changes.change_path(gray, action), {})
        return gray

    def gray_release(self):
        self.end_gray_release("publish")

    def retry(self):
        self.approve_and_publish(self.open(**{"from": self.end_gray_release("stop")["number"]}))

    def rollback(self):
        self.edits.add((self.key, self.value, self.old_value))
        change = self.publish()["change"]
        self.send("POST", "/v1/rollback", query={"change": change})

    def export(self):
        edited = io.BytesIO()
        with zipfile.ZipFile(io.BytesIO(self.send("GET", "/v1/export/prod/shop").body)) as exported:
            self.edit(parse(exported.read("default/application.properties").decode()))
            with zipfile.ZipFile(edited, "w") as archive:
                archive.writestr(".config-center.json", exported.read(".config-center.json"))
                archive.writestr("default/application.properties", self.content)
        self.send("POST", "/v1/import/prod/shop", edited.getvalue())

    def promotion(self):
        source = ADDRESS.replace("prod", f"staging{NAMES.index(self.name)}")
        self.send("PUT", config_path(source), write(dict.fromkeys(KEYS, "staging") | {self.key: self.value}))
        body = {"from": source, "to": "prod", "keys": [self.key], "take_conflicts": True}
        self.send("POST", "/v1/promote", body | {"force": True})
        draft = self.send("GET", draft_path(ADDRESS))
        base = self.send("GET", config_path(ADDRESS), query={"release": draft.headers["X-Config-Base-Release"]})
        if parse(draft.text)[self.key] != self.value:
            raise Refused("another author has replaced the draft")
        self.edit(parse(base.text))
        self.send("PUT", config_path(ADDRESS), query={"from": "draft", "draft_revision": draft.revision})

    def consul(self):
        self.send("PUT", f"/v1/kv/{ADDRESS}", self.content, query={"cas": self.seen.revision})

    def nacos(self):
        form = {"tenant": "prod", "group": "shop", "dataId": "application.properties", "content": self.content}
        form |= {"casMd5": hashlib.md5(self.seen.body).hexdigest(), "accessToken": self.tokens[self.name]}
        self.send("POST", "/nacos/v1/cs/configs?" + urllib.parse.urlencode(form), b"")

    ENTRY_POINTS = (
        publish,
        transaction,
        draft,
        change,
        gray_release,
        retry,
        rollback,
        export,
        promotion,
        consul,
        nacos,
    )


def test_a_key_changes_only_from_what_its_author_saw(make_cluster, seed):
    cluster = make_cluster(protocols_nacos="true")
    admin, tokens = cluster.client(1), {}
    for number, name in enumerate(NAMES):
        admin.put(f"/v1/environments/staging{number}", {}, expect=201)
        admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
        admin.post(f"/v1/users/{name}/grants", {"role": "admin"}, expect=200)
        tokens[name] = admin.post("/v1/login", {"username": name, "password": "a good password"}).json()["token"]
    admin.publish(ADDRESS, write(dict.fromkeys(KEYS, "0")))
    cluster.wait_caught_up()
    authors = [Author(cluster, name, tokens, seed) for name in NAMES]
    with concurrent.futures.ThreadPoolExecutor(len(authors)) as pool:
        for _ in range(ROUNDS):
            before = cluster.latest_revision()
            rounds = [pool.submit(author.run_round) for author in authors]
            wait_until(lambda before=before: cluster.latest_revision() > before + 10, "the authors are writing")
            leader = cluster.wait_leader()
            cluster[leader].kill()
            cluster.wait_leader(other_than=leader)
            cluster[leader].start()
            for each in rounds:
                each.result()
    cluster.wait_converged()

    admin = cluster.client(1)
    numbers = [release["release"] for release in reversed(admin.items(releases_path(ADDRESS)))]
    releases = [parse(admin.read(ADDRESS, release=number).text) for number in numbers]
    steps = {
        (key, old[key], new[key]) for old, new in itertools.pairwise(releases) for key in KEYS if old[key] != new[key]
    }
    assert steps <= set().union(*(author.edits for author in authors))
    published = {(key, value) for key, _, value in steps}
    for author in authors:
        for entry_point, edits in author.acknowledged.items():
            assert set(edits) <= published, entry_point
