"""Sends the same requests to Spring Cloud Config Server and to a node, and compares the responses.

CONFIG_CENTER_TEST_REQUESTS sets the number of generated requests, and CC_SEED repeats a run.

The server reads one folder for each label. Its Git backend does the same after a checkout, which only costs time."""

import collections
import concurrent.futures
import http.client
import io
import itertools
import json
import os
import pathlib
import random
import re
import shutil
import subprocess
import types
import zipfile

import pytest
import yaml

from client import Client, log_in
from machine import installed
from node import Node, free_port, wait_until
from public_clients import FOR_SHORT_RUNS, class_path
from spring_repositories import APPLICATIONS, Repository

REQUESTS = int(os.environ.get("CONFIG_CENTER_TEST_REQUESTS", "10000"))
REQUESTS_PER_REPOSITORY = 50
HERE = pathlib.Path(__file__).resolve().parent
_numbers = itertools.count(1)


def config_of(file):
    """(application, config name) of a file of a repository. Other files than those of applications are shared."""
    for application in APPLICATIONS:
        if re.match(rf"{application}[-.]", file):
            return application, "application" + file.removeprefix(application)
    return "application", file


class Servers:
    def __init__(self, folder, original, node):
        self.folder, self.original, self.admin = folder, original, log_in(node, checked=False)

    def load(self, branches):
        """Gives both servers these files: {label: {name: content}}."""
        self.environment = f"e{next(_numbers)}"
        self.admin.put(f"/v1/environments/{self.environment}", {}, expect=201)
        shutil.rmtree(self.folder, ignore_errors=True)
        configs = {}
        for label, files in branches.items():
            cluster = "default" if label == "main" else label
            # A label exists for the applications that have its cluster.
            configs |= {f"{name}/{cluster}/branch.txt": label for name in ["application", "unknown", *APPLICATIONS]}
            for name, content in files.items():
                (self.folder / label / name).parent.mkdir(parents=True, exist_ok=True)
                (self.folder / label / name).write_text(content)
                application, config = config_of(name)
                configs[f"{application}/{cluster}/{config}"] = content
        packed = io.BytesIO()
        with zipfile.ZipFile(packed, "w") as archive:
            for name, content in configs.items():
                archive.writestr(name, content)
        self.admin.post(f"/v1/import/{self.environment}", packed.getvalue(), expect=200)

    def ask(self, path, accept="*/*"):
        """What the responses of Spring's server and of the node mean."""
        headers = {"Accept": accept}
        theirs = self.original.get(path, headers=headers)
        ours = self.admin.get(f"/spring/{self.environment}{path}", headers=headers)
        assert ours.status < 500, ours
        return meaning(path, theirs, is_ours=False), meaning(path, ours, is_ours=True)


@pytest.fixture(scope="module")
def servers(tmp_path_factory):
    installed("java")
    installed("mvn")
    folder = tmp_path_factory.mktemp("spring")
    port = free_port()
    settings = {
        "server.address": "127.0.0.1",
        "server.port": port,
        "logging.level.org.springframework.cloud.config.server": "off",
        "spring.profiles.active": "native",
        "spring.cloud.config.server.native.search-locations": f"file:{folder}/repository/{{label}}/",
        "spring.cloud.config.server.native.default-label": "main",
        "spring.cloud.config.server.native.add-label-locations": "false",
    }
    command = [shutil.which("java"), *FOR_SHORT_RUNS, "-Xms256m", "-Xmx256m", "-Dfile.encoding=UTF-8"]
    command += ["-cp", class_path(HERE / "spring_server/pom.xml")]
    command += ["org.springframework.cloud.config.server.ConfigServerApplication"]
    command += [f"--{name}={value}" for name, value in settings.items()]
    original = Client(types.SimpleNamespace(host="127.0.0.1", port=port), checked=False)

    def is_ready():
        assert process.poll() is None, (folder / "log").read_text()
        try:
            return original.get("/shop/default").status == 200
        except (OSError, http.client.HTTPException):
            return False

    node = Node(folder / "node", security_anonymous_read="true")  # as Spring's server is open
    with open(folder / "log", "w") as log:
        # The server looks for placeholders and profiles in its variables, too.
        process = subprocess.Popen(command, cwd=folder, env={}, stdout=log, stderr=log)
    try:
        wait_until(is_ready, "Spring's server responds", seconds=300)
        yield Servers(folder / "repository", original, node.start())
    finally:
        process.kill()
        process.wait()
        node.close()


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        yield threads


# --- what a response means ---


def meaning(path, answer, is_ours):
    """(kind of response, a value to compare)"""
    if answer.status != 200:
        return ("not found" if answer.status == 404 else "refused"), None
    name, _, query = path.partition("?")
    if name.count("/") > 3 or "useDefaultLabel" in query:
        return "file", answer.text
    if name.endswith(".properties"):
        return "properties", sorted((unescaped(answer.text) if is_ours else answer.text).splitlines())
    if name.endswith(".json"):
        return "json", typed(answer.json())
    if name.endswith((".yml", ".yaml")):
        return "yaml", typed(yaml.load(answer.text, yaml.CSafeLoader))
    body = answer.json()
    return "sources", [body["name"], body["profiles"], body["label"], *files_of(body["propertySources"], is_ours)]


def typed(value):
    """In Python, 1, 1.0 and True are equal."""
    return json.dumps(value, sort_keys=True, ensure_ascii=False, default=repr)


def unescaped(properties):
    """The node's `key=value` as `key: value` without escapes, as Spring's server writes it."""
    lines = (line.replace("=", ": ", 1) for line in properties.splitlines())
    return re.sub(r"\\(.)", lambda escape: {"n": "\n"}.get(escape[1], escape[1]), "\n".join(lines))


def files_of(sources, is_ours):
    """[(config, its keys)], the first wins. Documents of a file that follow each other are merged as Spring Boot binds
    them: the node sends them as one source."""

    def config(source):
        if is_ours:
            _, application, _, name = source["name"].split(" (")[0].split("/", 3)
            return application, name
        return config_of(os.path.normpath(re.search(r"/repository/\w+/([^]]+)", source["name"])[1]))

    for name, documents in itertools.groupby((source for source in sources if source["source"]), config):
        keys = {}
        for document in documents:
            known = {key.split("[")[0] for key in keys}
            keys |= {key: value for key, value in document["source"].items() if key.split("[")[0] not in known}
        yield name, typed({key: value["value"] if isinstance(value, dict) else value for key, value in keys.items()})


# --- tests ---


def test_generated_requests_get_the_same_responses(servers, pool):
    seed = int(os.environ.get("CC_SEED", random.randrange(2**32)))
    kinds, differences = collections.Counter(), []
    for number in range(max(1, REQUESTS // REQUESTS_PER_REPOSITORY)):
        repository = Repository(random.Random(seed + number))
        servers.load(repository.branches)
        requests = [repository.request() for _ in range(REQUESTS_PER_REPOSITORY)]
        answers = pool.map(lambda request: servers.ask(*request), requests)
        for (path, accept), (theirs, ours) in zip(requests, answers, strict=True):
            kinds[theirs[0]] += 1
            if theirs != ours:
                differences.append(f"CC_SEED={seed + number} {path} ({accept})\nSpring: {theirs}\nnode:   {ours}")
    print(f"CC_SEED={seed}: {kinds.total()} requests, {len(differences)} differences; {dict(kinds)}")
    assert not differences, "\n\n".join(differences[:20])
    assert kinds["refused"] + kinds["not found"] < kinds.total() / 2, "most requests must compare values"


ON_PROFILE = "spring.config.activate.on-profile"
# By a part of their row in docs/users/spring.md: files, request.
LISTED_DIFFERENCES = {
    "old key": ({"shop.yml": "a: 1\n---\nspring.profiles: dev\na: 2\n"}, "/shop/dev"),
    "`spring.profiles.active`": ({"shop-dev.yml": "spring.profiles.active: dev\n"}, "/shop/dev"),
    "name of a profile": ({"shop.yml": "a: 1\n"}, "/shop/dev,%20eu"),
    "placeholder in `spring.config.activate": ({"shop.yml": f"{ON_PROFILE}: ${{P:dev}}\na: 1\n"}, "/shop/dev"),
    "unbalanced": ({"shop.yml": f"{ON_PROFILE}: (dev\na: 1\n"}, "/shop/dev"),
    "import of a folder": ({"shop.yml": "spring.config.import: lib/\n", "lib/shop.yml": "a: 1\n"}, "/shop/dev"),
    "wildcard": ({"shop.yml": "spring.config.import: '*/a.yml'\n", "lib/a.yml": "a: 1\n"}, "/shop/dev"),
    "import with a prefix": ({"shop.yml": "spring.config.import: 'vault://a'\n"}, "/shop/dev"),
    "JSON and TOML": ({"shop.json": '{"a": 1}'}, "/shop/dev"),
    "ISO-8859-1": ({"shop.properties": "a=你\n"}, "/shop/dev"),
    "`{cipher}`": ({"shop.yml": "a: '{cipher}00'\n"}, "/shop/dev"),
    "empty map": ({"shop.yml": "a: [{}, 1]\n"}, "/shop/dev"),
    "name with a profile": ({"shop-dev.yml": "a: 1\n"}, "/shop-dev/default"),
    "a list and a single value": ({"shop.yml": "a: [1]\n", "shop-dev.yml": "a: []\n"}, "/shop-dev.properties"),
    "keys in brackets": ({"shop.yml": "m: {'[a]': 1}\n", "shop-dev.yml": "m: {'[b]': 2}\n"}, "/shop-dev.properties"),
    "cannot be nested": ({"shop.properties": "a.b.c=1\na.b=2\n"}, "/shop-dev.json"),
    "placeholders in a merged": ({"shop.yml": "a: '010'\nb: ${a}\n"}, "/shop-dev.yml"),
    "refers to itself": ({"shop.yml": "a: ${a}\n"}, "/shop-dev.properties"),
    "plain file without placeholders": (
        {"shop-dev.yml": "spring.profiles.include: a\n", "a.txt": "a"},
        "/shop/dev/main/a.txt",
    ),
    "file is a list": ({"shop.yml": "- a\n"}, "/shop-dev.yml"),
    "`application.yml` as a plain": (
        {"shop.yml": "a: 1\n", "application.yml": "a: 2\n"},
        "/shop/dev/main/application.yml",
    ),
}


@pytest.mark.parametrize("row", LISTED_DIFFERENCES)
def test_listed_difference_exists(servers, row):
    files, path = LISTED_DIFFERENCES[row]
    servers.load({"main": files})
    theirs, ours = servers.ask(path)
    print(f"Spring: {theirs}\nnode:   {ours}")
    assert theirs != ours
    assert row in (HERE.parent.parent / "docs/users/spring.md").read_text().partition("## Differences")[2]
