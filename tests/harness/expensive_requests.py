"""The most expensive valid requests of an access key that we know. For test_isolation.py and script/bench --isolation."""

import http.client
import json
import time
import urllib.parse

from harness.client import log_in
from harness.zip_files import make_zip

CONFIG_COUNT = 5_000  # configs of the application
KEYS = 10_000  # of each of its large configs
PREFIX = "dev/costly/default/"

# These requests need little work, so much of it is the part that every request has, which stays on the I/O thread.
CHEAP = {"instances", "Consul, blocking query far behind"}
# So it is for these, whose answers are made once.
CHEAP |= {"Consul, a large value", "Consul, all keys", "Consul, all values"}
CHEAP |= {"Apollo, a new data center", "Spring, repeated names"}


def create_application(admin):
    """Imports the configs that the requests need, and returns an access key for them."""
    files = {f"default/{number}.txt": b"x" * 256 for number in range(CONFIG_COUNT)}
    for name in ("application", "application-eu", "large"):
        files[f"default/{name}.yaml"] = "".join(f"{name}{number}: value\n" for number in range(KEYS)).encode()
    files["default/list.yaml"] = b"items:\n" + b"- name: value\n" * KEYS
    files["default/application-aliases.yaml"] = aliases(5).encode()
    files["default/application-documents.yaml"] = b"---\na: 1\n" * 9_000
    files["default/application-conditions.properties"] = b"spring.config.activate.on-profile=" + b"a," * 500_000 + b"a"
    imports = ",".join(f"d{number}/" for number in range(300))
    files["default/application-imports.properties"] = f"spring.config.import={imports}".encode()
    admin.post("/v1/import/dev/costly", make_zip({**files, "default/small.yaml": b"a: 1\n"}), expect=200)
    return admin.post("/v1/keys", {"application": "costly"}, expect=201).json()["key"]


def aliases(levels):
    """A short YAML document with 9 ** levels keys. 5 levels are accepted."""
    lines = ["l0: &l0 [" + ",".join("1" * 9) + "]"]
    lines += [f"l{level}: &l{level} [" + ",".join([f"*l{level - 1}"] * 9) + "]" for level in range(1, levels)]
    return "\n".join(lines) + "\n"


def delegated_keys(node, admin, user, count, roles=("viewer",), **key):
    """Creates a user of the application, and returns access keys that this user has created."""
    admin.put(f"/v1/users/{user}", {"password": f"password of {user}"}, expect=201)
    scope = {"environment": "dev", "application": "costly"}
    for role in (*roles, "keys"):
        admin.post(f"/v1/users/{user}/grants", {"role": role, **scope}, expect=200)
    creator = log_in(node, user, f"password of {user}", validate=False)
    return [creator.post("/v1/keys", {**scope, **key}, expect=201).json()["key"] for _ in range(count)]


def transaction(verb, key, count):
    return "PUT", "/v1/txn", json.dumps([{"KV": {"Verb": verb, "Key": key}}] * count)


def expensive_requests():
    """{name: (method, target, body)}. {n} in a target or body is a new number for each request."""
    names = ",".join(f"p{number}" for number in range(95))
    polled = json.dumps([{"namespaceName": "large", "notificationId": -1}], separators=(",", ":"))[:-1]
    polled += "".join(f',{{"namespaceName":"n{number}"}}' for number in range(200)) + "]"
    listened = "".join(f"{number}.txt\2costly\2\2dev\1" for number in range(CONFIG_COUNT))
    watched = [{"prefix": PREFIX, "revision": 0}] * 10_000
    return {
        "Consul, 128 get-tree of all": transaction("get-tree", "", 128),
        "Consul, get-tree of its own": transaction("get-tree", PREFIX, 1),
        "Consul, 128 get of a large config": transaction("get", PREFIX + "application.yaml", 128),
        "Consul, a large value": ("GET", f"/v1/kv/{PREFIX}large.yaml", None),
        "Consul, blocking query far behind": ("GET", f"/v1/kv/{PREFIX}0.txt?recurse&index=1", None),
        "Consul, all keys": ("GET", "/v1/kv/?keys", None),
        "Consul, all keys, past the cache": ("GET", "/v1/kv/?keys&separator={n}", None),
        "Consul, all values": ("GET", "/v1/kv/?recurse", None),
        "Spring, repeated names": ("GET", "/spring/dev/costly,costly,costly/eu,eu,eu", None),
        "Spring, past the cache": ("GET", "/spring/dev/costly/eu,p{n}", None),
        "Spring, many profiles as YAML": ("GET", f"/spring/dev/costly-{names},p{{n}},eu.yml", None),
        "Spring, aliases": ("GET", "/spring/dev/costly/aliases,p{n}", None),
        "Spring, many documents": ("GET", "/spring/dev/costly/documents,p{n}", None),
        "Spring, many conditions": ("GET", "/spring/dev/costly/conditions,p{n}", None),
        "Spring, many imports": ("GET", "/spring/dev/costly/imports,p{n}", None),
        "merged keys": (
            "GET",
            f"/v1/merged/dev/costly/default?configs=application&resolve=true&profiles={names},p{{n}},eu",
            None,
        ),
        "Apollo, a new data center": ("GET", "/apollo/dev/configs/costly/default/large?dataCenter=d{n}", None),
        "Apollo, 200 unknown namespaces": (
            "GET",
            "/apollo/dev/notifications/v2?appId=costly&notifications=" + urllib.parse.quote(polled, safe=":,"),
            None,
        ),
        "Nacos, listen to all": (
            "POST",
            "/nacos/v1/cs/configs/listener",
            urllib.parse.urlencode({"Listening-Configs": listened}),
        ),
        "watch of a repeated prefix": ("POST", "/v1/watch", json.dumps({"items": watched})),
        "watch of its own prefix": ("POST", "/v1/watch", json.dumps({"items": watched[:1]})),
        "compare": ("GET", "/v1/compare?left=dev&right=prod", None),
        "export": ("GET", "/v1/export/dev", None),
        "search": ("GET", "/v1/configs?q=nowhere", None),
        "schema of repeated patterns": (
            "POST",
            "/v1/schemas/propose",
            json.dumps({"configs": ["*/*/*/small.yaml"] * 100}),
        ),
        "schema of large configs": (
            "POST",
            "/v1/schemas/propose",
            json.dumps({"configs": [PREFIX + "list.yaml"] * 5}),
        ),
        "instances": ("GET", "/v1/instances?limit=1", None),
    }


def expensive_changes(admin):
    """The same for an access key that may publish. Publishes the configs that they need."""
    encrypted = admin.post("/v1/encrypt/dev/costly", b"correct horse", expect=200).json()["encrypted"]
    with_value = f"password: {encrypted}\n" + "".join(
        f"key{number}: value\n" for number in range(4_100)
    )  # nearly 64 KiB
    for name in ("sealed", "kept"):
        admin.publish(f"{PREFIX}{name}.yaml", with_value)
    in_set = aliases(5) + "set: !!set\n  ? [" + ",".join(["*l4"] * 9) + "]\n"
    small = "".join(f"k{number}: 1\n" for number in range(90))
    large = "".join(f"key{number}: value\n" for number in range(55_000))
    large_with_value = f"password: {encrypted}\n{large}"
    return {
        "publish of small YAML": ("PUT", f"/v1/configs/{PREFIX}published.yaml", small),
        "publish with many warnings": ("PUT", f"/v1/configs/{PREFIX}warned.yaml", "[" + "no," * 600 + "1]"),
        "publish of aliases": ("PUT", f"/v1/configs/{PREFIX}published.yaml", aliases(5)),
        "publish of aliases in a set": ("PUT", f"/v1/configs/{PREFIX}published.yaml", in_set),
        "publish with an encrypted value": ("PUT", f"/v1/configs/{PREFIX}sealed.yaml", with_value + "n: {n}\n"),
        "publish over an encrypted value": ("PUT", f"/v1/configs/{PREFIX}kept.yaml", "password: other\n"),
        "publish of 1 MB with an encrypted value": ("PUT", f"/v1/configs/{PREFIX}sealed.yaml", large_with_value),
        "check of aliases": ("POST", "/v1/check", json.dumps({"address": PREFIX + "a.yaml", "content": aliases(5)})),
        "entries of aliases": (
            "POST",
            "/v1/entries",
            json.dumps({"items": [{"format": "yaml", "content": aliases(5)}]}),
        ),
        "check of 1 MB": ("POST", "/v1/check", json.dumps({"address": PREFIX + "a.yaml", "content": large})),
    }


def repeat_request(request, port, key, statuses=(200, 409)):
    """Sends the request again and again on one connection, and yields each status. 409 is a limit."""
    method, target, body = request
    connection = http.client.HTTPConnection("127.0.0.1", port)
    headers = {"Authorization": f"Bearer {key}", "Accept-Encoding": "gzip"}
    if body and body[0] in "[{":
        headers["Content-Type"] = "application/json"
    while True:
        number = str(time.monotonic_ns())
        connection.request(method, target.replace("{n}", number), body and body.replace("{n}", number), headers)
        response = connection.getresponse()
        text = response.read()
        assert response.status in statuses, f"{target[:80]}: {response.status} {text[:200]}"
        yield response.status
