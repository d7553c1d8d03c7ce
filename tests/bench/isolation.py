"""Measures the reads of one access key while another one sends the most expensive valid requests that we know."""

import http.client
import json
import multiprocessing
import os
import socket
import statistics
import time
import urllib.parse

from client import config, log_in
from harness import CONTENT, Bar, import_configs, say
from node import Node
from zip_files import zipped

OTHERS = 20_000  # configs that the expensive requests may not read
OWN = 5_000  # configs of their own application
KEYS = 10_000  # of each of its two large configs
CONNECTIONS = 2  # for the expensive requests; each sends the next one when it has a response
SECONDS = 1  # of each measurement
READ = "dev/reader/default/read.txt"
FOLDER = "dev/costly/default/"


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
        "Consul, all values": ("GET", "/v1/kv/?recurse", None),
        "Spring, repeated names": ("GET", "/spring/dev/costly,costly,costly/eu,eu,eu", None),
        "Spring, many profiles as YAML": ("GET", f"/spring/dev/costly-{names},eu.yml", None),
        "merged keys": ("GET", f"/v1/merged/dev/costly/default?resolve=true&profiles={names},eu", None),
        "Apollo, past the cache": ("GET", "/apollo/dev/configs/costly/default/large?dataCenter=d{n}", None),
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


def send_repeatedly(port, key, request, begun, answered):
    # It stands for another machine, so it must not take the processor from the node or from the reader.
    os.sched_setscheduler(0, os.SCHED_IDLE, os.sched_param(0))
    method, target, body = request
    connection = http.client.HTTPConnection("127.0.0.1", port)
    headers = {"Authorization": f"Bearer {key}", "Accept-Encoding": "gzip"}
    if body and body[0] in "[{":
        headers["Content-Type"] = "application/json"
    begun.wait()
    while True:
        connection.request(method, target.replace("{n}", str(time.monotonic_ns())), body, headers)
        response = connection.getresponse()
        text = response.read()
        assert response.status in (200, 409), f"{target[:80]}: {response.status} {text[:200]}"  # 409: a limit
        answered.value += 1


def read_milliseconds(node, key):
    """99th percentile of one read in each millisecond. A read that is late because the previous one was slow counts
    from the time at which it was due: otherwise a long stall would be only one slow read."""
    request = f"GET {config(READ)} HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {key}\r\n\r\n".encode()
    took = []
    with socket.create_connection((node.host, node.port)) as connection:
        began = time.perf_counter()
        for number in range(SECONDS * 1000):
            due = began + number / 1000
            if (early := due - time.perf_counter()) > 0:
                time.sleep(early)
                due = time.perf_counter()
            connection.sendall(request)
            response = connection.recv(4096)
            assert response.startswith(b"HTTP/1.1 200") and response.endswith(CONTENT), response
            took.append(time.perf_counter() - due)
            if took[-1] > SECONDS:
                return took[-1] * 1000
    return statistics.quantiles(took, n=100)[-1] * 1000


def fill_instances(node, key):
    request = f"HEAD {config(FOLDER)}0.txt HTTP/1.1\r\nHost: a\r\nAuthorization: Bearer {key}\r\nX-Config-Instance: i"
    with socket.create_connection((node.host, node.port)) as connection, connection.makefile("rb") as responses:
        for first in range(0, 100_000, 100):
            connection.sendall("".join(f"{request}{first + number}\r\n\r\n" for number in range(100)).encode())
            for _ in range(100):
                while responses.readline().strip():
                    pass


def measure_isolation(folder, options):
    # One I/O thread: with several, the two callers might not share one.
    node = Node(folder / "isolation", server_workers=1, protocols_nacos="true").start()
    admin = log_in(node, checked=False)
    import_configs(admin, OTHERS)
    files = {f"default/{number}.txt": CONTENT for number in range(OWN)}
    for name in ("application", "application-eu", "large"):
        files[f"default/{name}.yaml"] = "".join(f"{name}{number}: value\n" for number in range(KEYS)).encode()
    admin.post("/v1/import/dev/costly", zipped({**files, "default/small.yaml": b"a: 1\n"}), expect=200)
    admin.publish(READ, CONTENT)
    reader, costly = (
        admin.post("/v1/keys", {"application": name}, expect=201).json()["key"] for name in ("reader", "costly")
    )
    fill_instances(node, costly)
    quiet = statistics.median(read_milliseconds(node, reader) for _ in range(options.rounds))
    bars = []
    for name, request in expensive_requests().items():
        begun, answered = multiprocessing.Barrier(CONNECTIONS + 1), multiprocessing.RawValue("i", 0)
        senders = [
            multiprocessing.Process(target=send_repeatedly, args=(node.port, costly, request, begun, answered))
            for _ in range(CONNECTIONS)
        ]
        for sender in senders:
            sender.start()
        begun.wait()
        loaded = read_milliseconds(node, reader)
        for sender in senders:
            assert sender.is_alive(), f"{name}: a request has failed"
            sender.kill()
            sender.join()
        assert node.probe("/livez", timeout=60) == 200  # waits for the rest of the work
        say(f"  {name}: {loaded:.2f} ms, {quiet:.2f} ms when quiet; {answered.value} responses")
        what = f"99th percentile of reads, against quiet, while another key sends: {name}"
        bars.append(Bar(what, f"{loaded:.2f} ms", f"{quiet:.2f} ms", loaded / quiet, most=3, unit="×"))
    node.stop()
    return bars


MEASUREMENTS = {"isolation": measure_isolation}
