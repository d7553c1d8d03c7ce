"""Sends the same requests to Spring Cloud Config Server and to a node, and compares the responses.

CONFIG_CENTER_TEST_REQUESTS sets the number of generated requests, and CC_SEED repeats a run.

The server reads one directory for each label. Its Git backend does the same after a checkout, which only costs time."""

import collections
import concurrent.futures
import os
import random

import pytest

from harness import ROOT
from harness.differential.spring_repositories import Repository

REQUESTS = int(os.environ.get("CONFIG_CENTER_TEST_REQUESTS", "10000"))
REQUESTS_PER_REPOSITORY = 50


@pytest.fixture
def pool():
    with concurrent.futures.ThreadPoolExecutor(4) as threads:
        yield threads


# --- what a response means ---


# --- tests ---


def test_generated_requests_get_the_same_responses(servers, pool):
    seed = int(os.environ.get("CC_SEED", random.randrange(2**32)))
    kinds, differences = collections.Counter(), []
    for number in range(max(1, REQUESTS // REQUESTS_PER_REPOSITORY)):
        repository = Repository(random.Random(seed + number))
        servers.load(repository.branches)
        requests = [repository.request() for _ in range(REQUESTS_PER_REPOSITORY)]
        responses = pool.map(lambda request: servers.fetch(*request), requests)
        for (path, accept), (theirs, ours) in zip(requests, responses, strict=True):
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
    "import of a directory": ({"shop.yml": "spring.config.import: lib/\n", "lib/shop.yml": "a: 1\n"}, "/shop/dev"),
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
    theirs, ours = servers.fetch(path)
    print(f"Spring: {theirs}\nnode:   {ours}")
    assert theirs != ours
    assert row in (ROOT / "docs/users/spring.md").read_text().partition("## Differences")[2]
