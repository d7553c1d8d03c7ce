"""The most expensive valid requests of an access key that we know. For test_isolation.py and script/bench --isolation."""

import http.client
import json
import time
import urllib.parse

from zip_files import zipped

OWN = 5_000  # configs of the application
KEYS = 10_000  # of each of its large configs
FOLDER = "dev/costly/default/"


def create_application(admin):
    """Imports the configs that the requests need, and returns an access key for them."""
    files = {f"default/{number}.txt": b"x" * 256 for number in range(OWN)}
    for name in ("application", "application-eu", "large"):
        files[f"default/{name}.yaml"] = "".join(f"{name}{number}: value\n" for number in range(KEYS)).encode()
    admin.post("/v1/import/dev/costly", zipped({**files, "default/small.yaml": b"a: 1\n"}), expect=200)
    return admin.post("/v1/keys", {"application": "costly"}, expect=201).json()["key"]


def transaction(verb, key, count):
    return "PUT", "/v1/txn", json.dumps([{"KV": {"Verb": verb, "Key": key}}] * count)


def expensive_requests():
    """{name: (method, target, body)}. {n} in a target is a new number for each request."""
    names = ",".join(f"p{number}" for number in range(95))
    polled = json.dumps([{"namespaceName": "large", "notificationId": -1}], separators=(",", ":"))[:-1]
    polled += "".join(f',{{"namespaceName":"n{number}"}}' for number in range(200)) + "]"
    listened = "".join(f"{number}.txt\2costly\2\2dev\1" for number in range(OWN))
    watched = [{"prefix": FOLDER, "revision": 0}] * 10_000
    return {
        "Consul, 128 get-tree of all": transaction("get-tree", "", 128),
        "Consul, get-tree of its own": transaction("get-tree", FOLDER, 1),
        "Consul, 128 get of a large config": transaction("get", FOLDER + "application.yaml", 128),
        "Consul, a large value": ("GET", f"/v1/kv/{FOLDER}large.yaml", None),
        "Consul, blocking query far behind": ("GET", f"/v1/kv/{FOLDER}0.txt?recurse&index=1", None),
        "Consul, all keys": ("GET", "/v1/kv/?keys", None),
        "Consul, all keys, past the cache": ("GET", "/v1/kv/?keys&separator={n}", None),
        "Consul, all values": ("GET", "/v1/kv/?recurse", None),
        "Spring, repeated names": ("GET", "/spring/dev/costly,costly,costly/eu,eu,eu", None),
        "Spring, past the cache": ("GET", "/spring/dev/costly/eu,p{n}", None),
        "Spring, many profiles as YAML": ("GET", f"/spring/dev/costly-{names},p{{n}},eu.yml", None),
        "merged keys": ("GET", f"/v1/merged/dev/costly/default?resolve=true&profiles={names},p{{n}},eu", None),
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
        "instances": ("GET", "/v1/instances?limit=1", None),
    }


def responses_to(request, port, key):
    """Sends the request again and again on one connection, and yields after each response."""
    method, target, body = request
    connection = http.client.HTTPConnection("127.0.0.1", port)
    headers = {"Authorization": f"Bearer {key}", "Accept-Encoding": "gzip"}
    if body and body[0] in "[{":
        headers["Content-Type"] = "application/json"
    while True:
        connection.request(method, target.replace("{n}", str(time.monotonic_ns())), body, headers)
        response = connection.getresponse()
        text = response.read()
        assert response.status in (200, 409), f"{target[:80]}: {response.status} {text[:200]}"  # 409: a limit
        yield
