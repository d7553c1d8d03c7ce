"""Sends the same generated requests to the real Consul and to a node, and compares the responses.

    CC_REQUESTS=10000 CC_SEED=1 script/test differential -k consul

An index is a pair of numbers, one for each server. Both must change at the same requests, and in the same order.
The generator avoids the differences that docs/users/consul.md lists; the other tests show that they exist."""

import base64
import collections
import contextlib
import http.client
import json
import os
import random
import re
import time
import typing
import urllib.parse

import pytest

from harness import ROOT
from harness.client import log_in
from harness.conda_packages import package_bin_directory
from harness.daemon import Daemon
from harness.node import Node, free_port

REQUESTS = int(os.environ.get("CC_REQUESTS", 10_000))
SEED = int(os.environ.get("CC_SEED", random.randrange(1 << 32)))
PAGE = ROOT / "docs/users/consul.md"
MAX_KEYS = 15  # all keys are compared after each write
SHORT_WAIT = 0.02  # seconds
TIMEOUT = 120  # seconds; a query with wait=4m that must not wait fails after this time


class Consul(Daemon):
    def _command(self):
        ports = {
            "http": self.port,
            "server": free_port(),
            "serf_lan": free_port(),
            "serf_wan": -1,
            "dns": -1,
            "grpc": -1,
        }
        return [
            *(package_bin_directory("consul") / "consul", "agent", "-dev", "-log-level=err"),
            *("-hcl", "ports {" + ", ".join(f"{name} = {port}" for name, port in ports.items()) + "}"),
            *("-hcl", "disable_update_check = true"),
        ]

    def _is_ready(self):
        with contextlib.suppress(OSError), contextlib.closing(Connection(self.port)) as connection:
            return connection.fetch("GET", "/v1/kv/?keys").status == 200
        return False


class Response(typing.NamedTuple):
    status: int
    headers: http.client.HTTPMessage
    body: bytes

    def json(self):
        return json.loads(self.body)

    @property
    def index(self):
        return int(self.headers["X-Consul-Index"])


class Connection(http.client.HTTPConnection):
    def __init__(self, port, token=None):
        super().__init__("127.0.0.1", port, timeout=TIMEOUT)
        self.token = token

    def start(self, method, target, body=None):
        self.request(method, target, body, {"X-Consul-Token": self.token} if self.token else {})

    def finish(self):
        response = self.getresponse()
        return Response(response.status, response.headers, response.read())

    def fetch(self, method, target, body=None):
        self.start(method, target, body)
        return self.finish()

    def another(self):
        return Connection(self.port, self.token)


class Index(typing.NamedTuple):
    theirs: int
    ours: int


NONE, FUTURE = Index(0, 0), Index(1 << 40, 1 << 40)


class Request(typing.NamedTuple):
    """The values in `query` and `body` may be an Index. A parameter with the value None is sent without "="."""

    method: str
    path: str
    query: dict
    body: bytes | list | None = None

    def to(self, side):
        """Method, target and body for "theirs" or "ours"."""

        def resolve(value):
            if isinstance(value, dict):
                return {name: resolve(entry) for name, entry in value.items()}
            return getattr(value, side) if isinstance(value, Index) else value

        query = "&".join(
            name if value is None else f"{name}={urllib.parse.quote(str(value))}"
            for name, value in resolve(self.query).items()
        )
        body = json.dumps([resolve(item) for item in self.body]) if isinstance(self.body, list) else self.body
        return self.method, self.path + "?" * bool(query) + query, body

    def plus(self, **query):
        return self._replace(query=self.query | query)


def kv(method, key, body=None, **query):
    return Request(method, "/v1/kv/" + urllib.parse.quote(key), query, body)


def txn(*operations):
    return Request("PUT", "/v1/txn", {}, [{"KV": operation} for operation in operations])


class Servers:
    """Both servers, and what their responses have shown."""

    def __init__(self, theirs, ours):
        self.theirs, self.ours = theirs, ours
        self.indexes = [NONE]  # in the order of time
        self.our_indexes = {0: 0}
        self.entries = {}  # by key: the entry of Consul
        self.compared = collections.Counter()  # by method, path and status
        self.woken = 0  # blocking queries that a write has ended
        self.recent = collections.deque(maxlen=8)

    def send(self, request):
        self.recent.append(request)
        return self.theirs.fetch(*request.to("theirs")), self.ours.fetch(*request.to("ours"))

    def check(self, request, counted=True):
        return self.compare(request, *self.send(request), counted)

    def compare(self, request, theirs, ours, counted=True):
        try:
            self._compare(request, theirs, ours)
        except AssertionError as error:
            recent = "\n".join(str(item.to("ours")) for item in self.recent)
            raise AssertionError(
                f"CC_SEED={SEED}\n{recent}\nConsul: {theirs.status} {theirs.body}\nnode: {ours.status} {ours.body}"
            ) from error
        self.compared[f"{request.method} {request.path[:7].rstrip('/')} {theirs.status}"] += counted
        return theirs, ours

    def _compare(self, request, theirs, ours):
        assert ours.status == theirs.status
        if request.method == "GET" and theirs.status in (200, 404):
            assert ours.index > 0
            for name in ("X-Consul-KnownLeader", "X-Consul-LastContact"):
                assert ours.headers[name] == theirs.headers[name]
        is_one = request.method == "GET" and not {"keys", "recurse"} & request.query.keys()
        if theirs.status == 404 or (is_one and theirs.status == 200 and "raw" in request.query):
            assert ours.body == theirs.body
        elif theirs.status in (200, 409):
            assert ours.headers["Content-Type"] == theirs.headers["Content-Type"]
            self._compare_json(None, theirs.json(), ours.json())
        else:
            assert ours.body.split()[:2] == theirs.body.split()[:2]
            assert ours.headers["Allow"] == theirs.headers["Allow"]
        if is_one and theirs.status == 200:
            self._compare_index(theirs.index, ours.index)

    def _compare_json(self, name, theirs, ours):
        assert type(ours) is type(theirs)
        if isinstance(theirs, dict):
            assert ours.keys() == theirs.keys() - {"Index", "LastContact", "KnownLeader", "ConsistencyLevel"}
            for member in ours:
                self._compare_json(member, theirs[member], ours[member])
        elif isinstance(theirs, list):
            assert len(ours) == len(theirs)
            for pair in zip(theirs, ours):
                self._compare_json(name, *pair)
        elif name in ("CreateIndex", "ModifyIndex"):
            self._compare_index(theirs, ours)
        elif name == "What":  # Go escapes some characters of a key
            assert re.sub(r'".*"|\d+', "", ours) == re.sub(r'".*"|\d+', "", theirs)
        else:
            assert ours == theirs

    def _compare_index(self, theirs, ours):
        if theirs not in self.our_indexes:
            assert theirs > self.indexes[-1].theirs and ours > self.indexes[-1].ours
            self.indexes.append(Index(theirs, ours))
            self.our_indexes[theirs] = ours
        assert ours == self.our_indexes[theirs]

    def compare_stores(self):
        """After each write, all keys are equal."""
        theirs, _ = self.check(kv("GET", "", recurse=None), counted=False)
        self.entries = {item["Key"]: item for item in theirs.json()} if theirs.body else {}

    def write(self, request):
        self.check(request)
        self.compare_stores()

    def find_index(self, key):
        theirs = self.entries[key]["ModifyIndex"] if key in self.entries else 0
        return Index(theirs, self.our_indexes[theirs])


PREFIXES = ["dev/shop/default/", "dev/shops/default/", "dev/shop/eu/", "dev/a-b/default/", "prod/shop/default/"]
SEGMENTS = [
    "a",
    "a",
    "b",
    "ab",
    "a.b",
    "a-b",
    "a b",
    "A",
    "a,dev",
    "a+b",
    "a%2Fb",
    "é",
    "配置",
    "a=1&b",
    "a?b#c",
    "<a>",
]
VALUES = ["1", "1", "2", "", " ", "true", "a: 1\r\nb: 2\n", '"quoted"\\', "值", "\ufeffmark", "<html>", "x" * 300]
SEPARATORS = ["/", "/", "/", "", ".", "-", "a", "b/", "default", "配"]
FLAGS = [0, 1, 7, 1 << 32, (1 << 63) + 1, (1 << 64) - 1]
NEUTRAL = {
    "stale": [None, ""],
    "consistent": [None, "true"],
    "cached": [None],
    "max_stale": ["5s", "0s"],
    "pretty": [None, "true"],
    "dc": ["dc1", ""],
    "unknown": ["1"],
    "filter": ['Key == "x"'],
    "wait": ["1s", "1m30s", "0", ""],
    "index": [0, ""],
}
INVALID = {"wait": ["5", "1d", "s"], "index": ["x", "-1", "1.5", 1 << 64], "max_stale": ["5"]}
WRITING = ["set", "set", "cas", "delete", "delete-cas"]
READING = ["get", "get", "check-index", "check-not-exists"]


class Generator:
    def __init__(self, servers, seed):
        self.servers, self.random = servers, random.Random(seed)

    def chance(self, probability):
        return self.random.random() < probability

    def key(self):
        if self.servers.entries and self.chance(0.6):
            return self.random.choice(list(self.servers.entries))
        return self.random.choice(PREFIXES) + "/".join(
            self.random.choices(SEGMENTS, k=self.random.choice([1, 1, 2, 3]))
        )

    def prefix(self, shortest=0):
        key = self.key()
        ends = [at + 1 for at, character in enumerate(key) if character == "/" and at + 1 >= shortest]
        return key[: self.random.choice(ends) if self.chance(0.5) else self.random.randint(shortest, len(key))]

    def any_key(self):
        """Sometimes one that no config can have."""
        return self.prefix(1) if self.chance(0.1) else self.key()

    def index(self, key):
        if self.chance(0.6):
            return self.servers.find_index(key)
        return self.random.choice([NONE, FUTURE, *self.servers.indexes[-5:]])

    def value(self):
        return self.random.choice(VALUES).encode()

    def parameters(self, choices):
        names = self.random.sample(list(choices), self.random.choice([0, 0, 0, 1, 1, 2]))
        return {name: self.random.choice(choices[name]) for name in names}

    def form(self, **query):
        for name, probability in (("recurse", 0.3), ("keys", 0.3), ("raw", 0.2)):
            if self.chance(probability):
                query[name] = self.random.choice([None, "", "true", "false"])
        for name, probability in (("separator", 0.4), ("seperator", 0.1)):
            if self.chance(probability):
                query[name] = self.random.choice(SEPARATORS)
        key = self.prefix() if {"recurse", "keys"} & query.keys() else self.any_key()
        request = kv("GET", key, **query)
        return request._replace(path="/v1/kv/" + urllib.parse.quote(key, safe="")) if self.chance(0.1) else request

    def put(self, key=None):
        key = key or self.key()
        query = {"flags": self.random.choice(FLAGS)} if self.chance(0.3) else {}
        query |= {"cas": self.index(key)} if self.chance(0.4) else {}
        return kv("PUT", key, self.value(), **query)

    def delete(self):
        if self.chance(0.15):
            return kv("DELETE", self.prefix(0 if self.chance(0.1) else 12), recurse=self.random.choice([None, "1"]))
        key = self.any_key()
        return kv("DELETE", key, **({"cas": self.index(key)} if self.chance(0.5) else {}))

    def transaction(self):
        operations, written = [], []
        for _ in range(self.random.choice([0, 1, 1, 2, 2, 3, 5])):
            verb = self.random.choice([*WRITING, *READING, "get-tree", *["delete-tree"] * self.chance(0.3)])
            key = self.key() if verb in ("set", "cas") else self.any_key()
            if verb.endswith("tree"):
                key = self.prefix(1 if verb == "get-tree" else 12)
            elif written and self.chance(0.3):
                key = self.random.choice(written)
            # Listed difference: a transaction writes a key twice, or compares its index after the write.
            again = any(key.startswith(item) or item.startswith(key) for item in written)
            if again and verb not in ("get", "get-tree", "check-not-exists"):
                continue
            written += [key] if verb in (*WRITING, "delete-tree") else []
            fields = {"Verb": verb, "Key": key, "Index": self.index(key), "Flags": self.random.choice([0, 0, *FLAGS])}
            encode = self.random.choice([base64.b64encode, base64.encodebytes])
            fields["Value"] = encode(self.value()).decode() if self.chance(0.9) else None
            # Listed difference: Consul returns a wrong index for a value that is written again.
            old = self.servers.entries.get(key)
            if old and (old["Flags"], old["Value"] or "") == (
                fields["Flags"],
                (fields["Value"] or "").replace("\n", ""),
            ):
                fields["Flags"] ^= 1
            spelled = self.random.choice([str, str, str, str.lower, str.upper])
            operations.append({spelled("KV"): {spelled(name): value for name, value in fields.items()}})
        return Request("PUT", "/v1/txn", {}, operations)

    def invalid(self):
        key = self.key()
        name = self.random.choice(list(INVALID))
        return self.random.choice(
            [
                self.form(**{name: self.random.choice(INVALID[name])}),
                self.form(consistent=None, **{self.random.choice(["stale", "cached"]): None}),
                kv("PUT", key, b"1", cas=0, acquire="x"),
                kv("DELETE", key, cas=0, recurse=None),
                kv(self.random.choice(["GET", "PUT", "DELETE"]), ""),
                kv("POST", key, b"1"),
                txn({"Verb": "put", "Key": key}),
                txn({"Verb": self.random.choice(WRITING + READING)}),
                txn({"Verb": "set", "Key": key, "Value": "not Base64"}),
                txn({"Verb": "cas", "Key": key, "Index": self.random.choice(["1", -1])}),
                Request("PUT", "/v1/txn", {}, self.random.choice([b"", b"[", b"{}"])),
            ]
        )


def read(servers, generator):
    servers.check(generator.form(**generator.parameters(NEUTRAL)))


def write(servers, generator):
    if len(servers.entries) > MAX_KEYS:
        servers.write(kv("DELETE", generator.prefix(), recurse=None))
    servers.write(generator.random.choice([*[generator.put] * 3, generator.delete, *[generator.transaction] * 2])())


def send_invalid(servers, generator):
    servers.write(generator.invalid())


def query_with_modify_index(servers, generator):
    """Consul decides whether the query waits: it does unless its result has a higher index."""
    request = generator.form()
    theirs, _ = servers.check(request)
    if theirs.status != 200 or not servers.entries:
        return
    index = generator.random.choice(
        servers.indexes[-20:] + [Index(theirs.index, servers.our_indexes.get(theirs.index))] * 20
    )
    if not index.ours:
        return
    if theirs.index > index.theirs:
        servers.check(request.plus(index=index, wait="4m"))
        return
    request = request.plus(index=index, wait=f"{SHORT_WAIT}s")
    servers.check(request)  # listed difference: another change in the environment ends the first query for a directory
    theirs = servers.theirs.fetch(*request.to("theirs"))
    started_at = time.monotonic()
    ours = servers.ours.fetch(*request.to("ours"))
    assert time.monotonic() - started_at >= SHORT_WAIT * 0.9, f"CC_SEED={SEED}: {request} does not wait"
    servers.compare(request, theirs, ours)


def query_during_a_write(servers, generator):
    """A write that changes the result ends the wait, and the response has the new result."""
    request = generator.form()
    before, ours = servers.check(request)
    if before.status == 400:
        return
    waiting = request.plus(index=Index(before.index, ours.index), wait="4m")
    with contextlib.closing(servers.theirs.another()) as theirs, contextlib.closing(servers.ours.another()) as ours:
        theirs.start(*waiting.to("theirs"))
        ours.start(*waiting.to("ours"))
        prefix = urllib.parse.unquote(request.path.removeprefix("/v1/kv/"))
        key = next((key for key in (generator.key() for _ in range(20)) if key.startswith(prefix)), None)
        servers.write(kv("DELETE", key) if key and generator.chance(0.3) else generator.put(key))
        after, _ = servers.check(request)
        if (after.status, after.body) != (before.status, before.body) and after.index > before.index:
            servers.compare(waiting, theirs.finish(), ours.finish())
            servers.woken += 1


STEPS = {read: 40, write: 40, send_invalid: 4, query_with_modify_index: 6, query_during_a_write: 6}


@pytest.fixture(scope="module")
def connections(tmp_path_factory):
    directory = tmp_path_factory.mktemp("consul")
    with contextlib.ExitStack() as stack:
        consul = stack.enter_context(contextlib.closing(Consul("consul", directory / "consul"))).start()
        node = stack.enter_context(
            contextlib.closing(Node(directory / "node", protocols_consul_allow_empty="true", server_max_wait="5m"))
        ).start()
        yield consul.port, node.port, log_in(node).token


@pytest.fixture
def servers(connections):
    theirs, ours, token = connections
    both = Servers(Connection(theirs), Connection(ours, token))
    both.check(kv("DELETE", "", recurse=None))
    yield both
    both.theirs.close()
    both.ours.close()


def test_generated_requests_get_the_responses_of_consul(servers):
    generator = Generator(servers, SEED)
    while servers.compared.total() < REQUESTS:
        [step] = generator.random.choices(list(STEPS), list(STEPS.values()))
        step(servers, generator)
    print(f"CC_SEED={SEED}: {servers.compared.total()} requests without a difference; {servers.woken} ended by a write")
    print(dict(sorted(servers.compared.items())))


ADDRESS = "dev/shop/default/a"
SET = {"Verb": "set", "Key": ADDRESS, "Value": "Mg=="}
# The beginning of a row in the page, a request, and the status from Consul and from the node. KEY exists.
LISTED = [
    ("a key with fewer than four parts", kv("PUT", "config/shop", b"1"), 200, 400),
    ("a key with fewer than four parts", kv("PUT", "nowhere/shop/default/a", b"1"), 200, 400),
    ("a key with an empty part", kv("PUT", "dev/shop/default/a//b", b"1"), 301, 400),
    ("a key with an empty part", kv("DELETE", "dev/shop//default/a"), 301, 400),
    ("a key with an empty part", kv("GET", "/" + ADDRESS), 301, 200),
    ("a key with a part `.`", kv("PUT", ADDRESS + "/../b", b"1"), 301, 400),
    ("a key with a part `.`", kv("PUT", ADDRESS + "e\u0301", b"1"), 200, 400),
    ("a key with a part `.`", kv("PUT", ADDRESS + "x" * 2000, b"1"), 200, 400),
    ("a folder", kv("PUT", "dev/shop/default/dir/", b"1"), 200, 400),
    ("a folder", txn({"Verb": "set", "Key": "dev/shop/default/dir/"}), 200, 409),
    ("a value that is not UTF-8", kv("PUT", ADDRESS, b"\x1f\x8b"), 200, 400),
    ("a value that is not UTF-8", kv("PUT", ADDRESS + ".json", b"{"), 200, 400),
    ("a large value", kv("PUT", ADDRESS, b"x" * 600_000), 413, 200),
    ("`cas` or `flags` is not a number", kv("PUT", ADDRESS, b"1", cas="x"), 500, 400),
    ("`cas` or `flags` is not a number", kv("PUT", ADDRESS, b"1", flags=-1), 500, 400),
    ("an invalid `index` or `wait` in a write", kv("PUT", ADDRESS, b"1", index="x"), 400, 200),
    ("a duration with a sign", kv("GET", ADDRESS, wait="-1s"), 200, 400),
    ("`get-or-empty`", txn({"Verb": "get-or-empty", "Key": ADDRESS}), 409, 200),
    ("`get-or-empty`", txn(*[{"Verb": "get", "Key": ADDRESS}] * 65), 413, 200),
    ("`get-tree` with an empty key", txn({"Verb": "get-tree", "Key": ""}), 409, 200),
    ("sessions and locks", Request("PUT", "/v1/session/create", {}), 200, 501),
    ("sessions and locks", kv("PUT", ADDRESS, b"1", acquire="x"), 500, 400),
    ("services", Request("GET", "/v1/health/service/pay", {}), 200, 501),
    ("services", Request("GET", "/v1/event/list", {}), 200, 501),
    ("`ns` and `partition`", kv("GET", ADDRESS, partition="eu"), 200, 400),
]


@pytest.mark.parametrize(("row", "sent", "theirs", "ours"), LISTED, ids=[item[0] for item in LISTED])
def test_listed_difference_exists(servers, row, sent, theirs, ours):
    assert f"\n| {row}" in PAGE.read_text()
    servers.write(kv("PUT", ADDRESS, b"1"))
    assert [response.status for response in servers.send(sent)] == [theirs, ours]


def test_transaction_that_writes_a_key_twice_has_only_the_effect_of_the_last_write(servers):
    assert "\n| a transaction that writes a key twice" in PAGE.read_text()
    servers.write(kv("PUT", ADDRESS, b"2"))
    before = servers.find_index(ADDRESS)
    servers.send(txn({"Verb": "delete", "Key": ADDRESS}, SET))
    theirs, ours = servers.send(kv("GET", ADDRESS))
    assert theirs.index > before.theirs and ours.index == before.ours


def test_transaction_that_writes_the_same_value_returns_the_index_of_the_key(servers):
    assert "\n| a transaction that writes the same value" in PAGE.read_text()
    servers.write(kv("PUT", ADDRESS, b"2"))
    theirs, ours = (response.json()["Results"][0]["KV"]["ModifyIndex"] for response in servers.send(txn(SET)))
    servers.compare_stores()
    assert theirs > servers.find_index(ADDRESS).theirs and ours == servers.find_index(ADDRESS).ours
