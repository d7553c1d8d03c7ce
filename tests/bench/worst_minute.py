"""What a node costs when many real applications ask at once, and what history costs. Most figures are processor time of
the server, so other load on the machine matters little."""

import asyncio
import pathlib
import random
import re
import statistics
import time
import urllib.parse

from common import Measurement, cpu_seconds, parameter_name, ratio, start_nginx, wrk_report
from harness import ROOT
from harness.accounts import make_key
from harness.client import Client, config_path, log_in
from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.node import ADMIN_PASSWORD, Node, free_port, wait_until
from harness.zip_files import make_zip

CLIENT_COUNT = 2_000
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
GZIP = {"Accept-Encoding": "gzip"}
SAMPLES = ROOT / "tests/data/spring-services"


def start_with_nacos(directory):
    return Node(directory, protocols_nacos="true", protocols_nacos_grpc_port=free_port()).start()


def properties(keys, rng):
    return "".join(f"service.part{i // 20}.setting{i}={rng.getrandbits(64):x}\n" for i in range(keys))


def fill_shop(admin, rng):
    """Publishes a usual application. Returns the requests of its clients: {name: (path, headers)}."""
    admin.publish("prod/application/default/application.yml", (SAMPLES / "application.yml").read_text())
    admin.publish("prod/shop/default/application.yml", (SAMPLES / "storefront.yml").read_text())
    admin.publish("prod/shop/default/large.properties", properties(1000, rng))
    admin.post("/v1/import/prod/shop", make_zip({f"default/kv/k{i:04}": f"value-{i}" for i in range(1000)}), expect=200)
    key = make_key(admin, "shop", environment="prod")["key"]
    login = Client(admin.node, validate=False).post(
        "/nacos/v1/auth/login", f"username=key&password={key}", headers=FORM
    )
    bearer, spring, consul = {"Authorization": f"Bearer {key}"}, {"X-Config-Token": key}, {"X-Consul-Token": key}
    nacos = "/nacos/v1/cs/configs?tenant=prod&group=shop&dataId=large.properties&accessToken="
    return {
        "/v1, 1,000 keys": (config_path("prod/shop/default/large.properties"), bearer | GZIP),
        "/v1, merged": ("/v1/merged/prod/shop/default?profiles=docker&resolve=true", bearer),
        "Spring, sources": ("/spring/prod/shop/docker", spring | GZIP),
        "Spring, one file": ("/spring/prod/shop-docker.yml", spring),
        "Apollo, 1,000 keys": ("/apollo/prod/configs/shop/default/large", bearer | GZIP),
        "Nacos, 1,000 keys": (nacos + login.json()["accessToken"], {}),
        "Consul, a value of 40 kB": ("/v1/kv/prod/shop/default/large.properties", consul | GZIP),
        "Consul, 1,000 values": ("/v1/kv/prod/shop/default/kv/?recurse", consul | GZIP),
    }


def seconds_per_request(url, headers, pids):
    before = cpu_seconds(*pids)
    report = wrk_report(url, 1, headers, threads=1, connections=32)
    return (cpu_seconds(*pids) - before) / int(re.search(r"(\d+) requests in", report)[1])


def microseconds(seconds):
    return f"{statistics.median(seconds) * 1e6:,.1f} µs"


def measure_responses(directory, options):
    """Each kind of response against nginx, which sends the same bytes from a file."""
    node, measurements = start_with_nacos(directory / "answers"), []
    requests = fill_shop(log_in(node, validate=False), random.Random(options.seed))
    with start_nginx(directory / "answers-nginx", 2) as other:
        for number, (name, (path, headers)) in enumerate(requests.items()):
            body = Client(node, validate=False).get(path, headers=headers, expect=200).body
            (other.files / str(number)).write_bytes(body)
            ours, theirs = [], []
            for _ in range(options.rounds):
                ours.append(seconds_per_request(node.url + path, headers, [node.process.pid]))
                theirs.append(seconds_per_request(f"{other.url}files/{number}", {}, other.workers()))
            description = f"processor time of a read, against nginx with the same bytes: {name}"
            measurements.append(
                Measurement(
                    description,
                    microseconds(ours),
                    microseconds(theirs),
                    ratio(ours, theirs),
                    maximum=2 if "merged" in description else 1.5,
                    unit="×",
                )
            )
    node.stop()
    return measurements


async def request_once(node, method, path, headers, body=""):
    """The status of one request on a connection of its own."""
    reader, writer = await asyncio.open_connection(node.host, node.port)
    try:
        fields = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        head = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{fields}Content-Length: {len(body)}\r\n\r\n"
        writer.write((head + body).encode())
        response = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), 120)
        await reader.readexactly(int(re.search(rb"(?i)content-length: (\d+)", response)[1]))
        return int(response[9:12])
    finally:
        writer.close()


def measure_logins(directory, options):
    """Applications of Nacos start together. The node has just started, and remembers no password."""
    node, measurements = start_with_nacos(directory / "logins"), []
    admin = log_in(node, validate=False)
    for number in range(50):
        admin.put(f"/v1/users/user{number}", {"password": ADMIN_PASSWORD}, expect=201)

    async def log_in_concurrently(logins):
        forms = (urllib.parse.urlencode({"username": user, "password": password}) for user, password in logins)
        return await asyncio.gather(*(request_once(node, "POST", "/nacos/v1/auth/login", FORM, form) for form in forms))

    many = [(f"user{number % 50}", ADMIN_PASSWORD) for number in range(CLIENT_COUNT)]
    for description, logins in (
        ("", [("admin", ADMIN_PASSWORD)] * CLIENT_COUNT),
        (", of 50 users", many),
        (", 2 % with a wrong password", [("admin", "wrong") if item[0] == "user0" else item for item in many]),
    ):
        node.restart()
        started_at = time.monotonic()
        statuses = asyncio.run(log_in_concurrently(logins))
        elapsed = f"all answered in {time.monotonic() - started_at:.1f} s"
        rejected = sum(status != 200 for status, (_, password) in zip(statuses, logins) if password == ADMIN_PASSWORD)
        measurements.append(
            Measurement(
                f"{CLIENT_COUNT:,} logins of Nacos at once{description}: refused", elapsed, "", rejected, maximum=0
            )
        )
    node.stop()
    return measurements


def measure_waking(directory, options):
    """One change wakes many waiting clients of Consul, or as many watchers of a small config."""
    node, rng = start_with_nacos(directory / "waking"), random.Random(options.seed)
    admin = log_in(node, validate=False)
    requests, rejected = fill_shop(admin, rng), []

    async def seconds_to_wake(path, headers, key, content):
        waiting = [asyncio.create_task(request_once(node, "GET", path, headers)) for _ in range(CLIENT_COUNT)]
        await asyncio.to_thread(
            wait_until, lambda: node.metrics()["config_center_watchers"] == CLIENT_COUNT, "all wait"
        )
        before = cpu_seconds(node.process.pid)
        await asyncio.to_thread(admin.publish, key, content)
        completed = (await asyncio.gather(*waiting)).count(200)
        rejected.append(CLIENT_COUNT - completed)
        return (cpu_seconds(node.process.pid) - before) * CLIENT_COUNT / completed

    def watchers():
        address = "prod/shop/default/small.txt"
        path = f"{config_path(address)}?after={admin.publish(address, 'old')['revision']}&wait=60s"
        return asyncio.run(seconds_to_wake(path, requests["/v1, 1,000 keys"][1], address, "new"))

    def consul(name, key, keys):
        path, headers = requests[name]
        index = Client(node, validate=False).get(path, headers=headers).headers["X-Consul-Index"]
        path += f"{'&' if '?' in path else '?'}index={index}&wait=60s"
        return asyncio.run(seconds_to_wake(path, headers, f"prod/shop/default/{key}", properties(keys, rng)))

    measurements = []
    for name, key, keys in (
        ("Consul, 1,000 values", "kv/k0001", 1),
        ("Consul, a value of 40 kB", "large.properties", 1000),
    ):
        ours, theirs = zip(*((consul(name, key, keys), watchers()) for _ in range(options.rounds)))
        description = f"processor time to wake {CLIENT_COUNT:,} clients, against watchers of a small config: {name}"
        cells = (f"{statistics.median(side) * 1000:.0f} ms" for side in (ours, theirs))
        measurements.append(Measurement(description, *cells, ratio(ours, theirs), maximum=2, unit="×"))
    node.stop()
    return [
        *measurements,
        Measurement("of these clients: the most that were refused in a round", "", "", max(rejected), maximum=0),
    ]


def measure_without_majority(directory, options):
    """A follower, after the two other nodes have stopped answering."""
    cluster = Cluster(
        directory / "without-majority",
        network=LoopbackNetwork(),
        raft_election_timeout="1s",
        raft_heartbeat_interval="100ms",
    )
    for node in cluster:
        node.settings |= {"protocols_nacos": "true", "protocols_nacos_grpc_port": free_port()}
    leader = cluster.start().wait_leader()
    alone = next(node for node in cluster if node.number != leader)
    requests, client = (
        fill_shop(log_in(alone, validate=False), random.Random(options.seed)),
        Client(alone, validate=False),
    )
    for node in cluster:
        if node is not alone:
            node.pause()
    path, headers = requests["/v1, 1,000 keys"]
    wait_until(lambda: "X-Config-Stale" in client.get(path, headers=headers).headers, "the node knows that it is alone")
    elapsed = {}
    for name, (path, headers) in requests.items():
        started_at = time.monotonic()
        client.get(path, headers=headers, expect=200)
        elapsed[name] = time.monotonic() - started_at
    cluster.close()
    slowest = max(elapsed, key=elapsed.get)
    description = "a node without a majority: the slowest of these reads"
    return [Measurement(description, slowest, "", elapsed[slowest] * 1000, maximum=100, unit="ms")]


def measure_history(directory, options):
    """2,000 configs of 6 kB, nearly the same in three environments. In one of them a line changes twenty times."""

    def document(application, number, line):
        return properties(150, random.Random(options.seed + application * 100 + number)) + f"release={line}\n"

    node = Node(directory / "history").start()
    admin, imported, published = log_in(node, validate=False), 0, {}
    for environment, line in [("dev", "dev"), ("staging", "staging"), *(("prod", number) for number in range(20))]:
        for applications in (range(100), range(100, 200)):
            files = {f"app{a}/default/c{c}.properties": document(a, c, line) for a in applications for c in range(10)}
            admin.post(f"/v1/import/{environment}", make_zip(files), expect=200)
            published[environment, applications] = sum(map(len, files.values()))
            imported += published[environment, applications]
    assert len(admin.get("/v1/compare?left=staging&right=prod", expect=200).json()["configs"]) == 2000
    admin.get("/v1/export/prod", expect=200)
    resident, current = node.resident_bytes(), sum(published.values())
    node.stop()
    stored = sum(file.stat().st_blocks * 512 for file in pathlib.Path(node.data).glob("state.db*"))
    admin = log_in(node.start(), validate=False)
    old = admin.get(config_path("prod/app7/default/c3.properties"), query={parameter_name(admin, "release"): 5})
    assert old.text == document(7, 3, 4)
    node.stop()

    def bar(description, ours, theirs, maximum):
        return Measurement(
            description, f"{ours / 1e6:.0f} MB", f"{theirs / 1e6:.0f} MB", ours / theirs, maximum=maximum, unit="×"
        )

    return [
        bar("44,000 releases that differ by a line: the state, against their contents", stored, imported, 0.25),
        bar("anonymous memory after these imports, against the published configs", resident, current, 3),
    ]


MEASUREMENTS = {
    "answers": measure_responses,
    "waking": measure_waking,
    "logins": measure_logins,
    "without-majority": measure_without_majority,
    "history": measure_history,
}
