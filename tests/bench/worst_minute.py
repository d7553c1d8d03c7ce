"""What a node costs when many real applications ask at once, and what history costs. Most figures are processor time of
the server, so other load on the machine matters little."""

import asyncio
import pathlib
import random
import re
import statistics
import time
import urllib.parse

from common import Bar, nginx, processor_seconds, ratio, wrk_report
from harness import ROOT
from harness.accounts import make_key
from harness.client import Client, config, log_in
from harness.cluster.bed import Loopback
from harness.cluster.group import Group
from harness.node import ADMIN_PASSWORD, Node, free_port, wait_until
from harness.zip_files import zipped
from transfer import measure_transfer

CROWD = 2_000
FORM = {"Content-Type": "application/x-www-form-urlencoded"}
GZIP = {"Accept-Encoding": "gzip"}
PETCLINIC = ROOT / "tests/data/petclinic-config"


def start_with_nacos(folder):
    return Node(folder, protocols_nacos="true", protocols_nacos_grpc_port=free_port()).start()


def properties(keys, rng):
    return "".join(f"service.part{i // 20}.setting{i}={rng.getrandbits(64):x}\n" for i in range(keys))


def fill_shop(admin, rng):
    """Publishes a usual application. Returns the requests of its clients: {name: (path, headers)}."""
    admin.publish("prod/application/default/application.yml", (PETCLINIC / "application.yml").read_text())
    admin.publish("prod/shop/default/application.yml", (PETCLINIC / "api-gateway.yml").read_text())
    admin.publish("prod/shop/default/large.properties", properties(1000, rng))
    admin.post("/v1/import/prod/shop", zipped({f"default/kv/k{i:04}": f"value-{i}" for i in range(1000)}), expect=200)
    key = make_key(admin, "shop", environment="prod")["key"]
    login = Client(admin.node, checked=False).post("/nacos/v1/auth/login", f"username=key&password={key}", headers=FORM)
    bearer, spring, consul = {"Authorization": f"Bearer {key}"}, {"X-Config-Token": key}, {"X-Consul-Token": key}
    nacos = "/nacos/v1/cs/configs?tenant=prod&group=shop&dataId=large.properties&accessToken="
    return {
        "/v1, 1,000 keys": (config("prod/shop/default/large.properties"), bearer | GZIP),
        "/v1, merged": ("/v1/merged/prod/shop/default?profiles=docker&resolve=true", bearer),
        "Spring, sources": ("/spring/prod/shop/docker", spring | GZIP),
        "Spring, one file": ("/spring/prod/shop-docker.yml", spring),
        "Apollo, 1,000 keys": ("/apollo/prod/configs/shop/default/large", bearer | GZIP),
        "Nacos, 1,000 keys": (nacos + login.json()["accessToken"], {}),
        "Consul, a value of 40 kB": ("/v1/kv/prod/shop/default/large.properties", consul | GZIP),
        "Consul, 1,000 values": ("/v1/kv/prod/shop/default/kv/?recurse", consul | GZIP),
    }


def seconds_per_request(url, headers, pids):
    before = processor_seconds(*pids)
    report = wrk_report(url, 1, headers, threads=1, connections=32)
    return (processor_seconds(*pids) - before) / int(re.search(r"(\d+) requests in", report)[1])


def microseconds(seconds):
    return f"{statistics.median(seconds) * 1e6:,.1f} µs"


def measure_answers(folder, options):
    """Each kind of response against nginx, which sends the same bytes from a file."""
    node, bars = start_with_nacos(folder / "answers"), []
    requests = fill_shop(log_in(node, checked=False), random.Random(options.seed))
    with nginx(folder / "answers-nginx", 2) as other:
        for number, (name, (path, headers)) in enumerate(requests.items()):
            body = Client(node, checked=False).get(path, headers=headers, expect=200).body
            (other.files / str(number)).write_bytes(body)
            ours, theirs = [], []
            for _ in range(options.rounds):
                ours.append(seconds_per_request(node.url + path, headers, [node.process.pid]))
                theirs.append(seconds_per_request(f"{other.url}files/{number}", {}, other.workers()))
            what = f"processor time of a read, against nginx with the same bytes: {name}"
            bars.append(
                Bar(
                    what,
                    microseconds(ours),
                    microseconds(theirs),
                    ratio(ours, theirs),
                    most=2 if "merged" in what else 1.5,
                    unit="×",
                )
            )
    node.stop()
    return bars


async def request_once(node, method, path, headers, body=""):
    """The status of one request on a connection of its own."""
    reader, writer = await asyncio.open_connection(node.host, node.port)
    try:
        fields = "".join(f"{name}: {value}\r\n" for name, value in headers.items())
        head = f"{method} {path} HTTP/1.1\r\nHost: localhost\r\n{fields}Content-Length: {len(body)}\r\n\r\n"
        writer.write((head + body).encode())
        answer = await asyncio.wait_for(reader.readuntil(b"\r\n\r\n"), 120)
        await reader.readexactly(int(re.search(rb"(?i)content-length: (\d+)", answer)[1]))
        return int(answer[9:12])
    finally:
        writer.close()


def measure_logins(folder, options):
    """Applications of Nacos start together. The node has just started, and remembers no password."""
    node, bars = start_with_nacos(folder / "logins"), []
    admin = log_in(node, checked=False)
    for number in range(50):
        admin.put(f"/v1/users/user{number}", {"password": ADMIN_PASSWORD}, expect=201)

    async def together(logins):
        forms = (urllib.parse.urlencode({"username": user, "password": password}) for user, password in logins)
        return await asyncio.gather(*(request_once(node, "POST", "/nacos/v1/auth/login", FORM, form) for form in forms))

    many = [(f"user{number % 50}", ADMIN_PASSWORD) for number in range(CROWD)]
    for what, logins in (
        ("", [("admin", ADMIN_PASSWORD)] * CROWD),
        (", of 50 users", many),
        (", 2 % with a wrong password", [("admin", "wrong") if each[0] == "user0" else each for each in many]),
    ):
        node.restart()
        began = time.monotonic()
        statuses = asyncio.run(together(logins))
        took = f"all answered in {time.monotonic() - began:.1f} s"
        refused = sum(status != 200 for status, (_, password) in zip(statuses, logins) if password == ADMIN_PASSWORD)
        bars.append(Bar(f"{CROWD:,} logins of Nacos at once{what}: refused", took, "", refused, most=0))
    node.stop()
    return bars


def measure_waking(folder, options):
    """One change wakes many waiting clients of Consul, or as many watchers of a small config."""
    node, rng = start_with_nacos(folder / "waking"), random.Random(options.seed)
    admin = log_in(node, checked=False)
    requests, refused = fill_shop(admin, rng), []

    async def seconds_to_wake(path, headers, key, content):
        waiting = [asyncio.create_task(request_once(node, "GET", path, headers)) for _ in range(CROWD)]
        await asyncio.to_thread(wait_until, lambda: node.metrics()["config_center_watchers"] == CROWD, "all wait")
        before = processor_seconds(node.process.pid)
        await asyncio.to_thread(admin.publish, key, content)
        answered = (await asyncio.gather(*waiting)).count(200)
        refused.append(CROWD - answered)
        return (processor_seconds(node.process.pid) - before) * CROWD / answered

    def watchers():
        key = "prod/shop/default/small.txt"
        path = f"{config(key)}?after={admin.publish(key, 'old')['revision']}&wait=60s"
        return asyncio.run(seconds_to_wake(path, requests["/v1, 1,000 keys"][1], key, "new"))

    def consul(name, key, keys):
        path, headers = requests[name]
        index = Client(node, checked=False).get(path, headers=headers).headers["X-Consul-Index"]
        path += f"{'&' if '?' in path else '?'}index={index}&wait=60s"
        return asyncio.run(seconds_to_wake(path, headers, f"prod/shop/default/{key}", properties(keys, rng)))

    bars = []
    for name, key, keys in (
        ("Consul, 1,000 values", "kv/k0001", 1),
        ("Consul, a value of 40 kB", "large.properties", 1000),
    ):
        ours, theirs = zip(*((consul(name, key, keys), watchers()) for _ in range(options.rounds)))
        what = f"processor time to wake {CROWD:,} clients, against watchers of a small config: {name}"
        cells = (f"{statistics.median(side) * 1000:.0f} ms" for side in (ours, theirs))
        bars.append(Bar(what, *cells, ratio(ours, theirs), most=2, unit="×"))
    node.stop()
    return [*bars, Bar("of these clients: the most that were refused in a round", "", "", max(refused), most=0)]


def measure_without_majority(folder, options):
    """A follower, after the two other nodes have stopped answering."""
    group = Group(
        folder / "without-majority", place=Loopback(), raft_election_timeout="1s", raft_heartbeat_interval="100ms"
    )
    for node in group:
        node.settings |= {"protocols_nacos": "true", "protocols_nacos_grpc_port": free_port()}
    leader = group.start().wait_leader()
    alone = next(node for node in group if node.number != leader)
    requests, client = (
        fill_shop(log_in(alone, checked=False), random.Random(options.seed)),
        Client(alone, checked=False),
    )
    for node in group:
        if node is not alone:
            node.pause()
    path, headers = requests["/v1, 1,000 keys"]
    wait_until(lambda: "X-Config-Stale" in client.get(path, headers=headers).headers, "the node knows that it is alone")
    took = {}
    for name, (path, headers) in requests.items():
        began = time.monotonic()
        client.get(path, headers=headers, expect=200)
        took[name] = time.monotonic() - began
    group.close()
    slowest = max(took, key=took.get)
    what = "a node without a majority: the slowest of these reads"
    return [Bar(what, slowest, "", took[slowest] * 1000, most=100, unit="ms")]


def measure_history(folder, options):
    """2,000 configs of 6 kB, nearly the same in three environments. In one of them a line changes twenty times."""

    def document(application, number, line):
        return properties(150, random.Random(options.seed + application * 100 + number)) + f"release={line}\n"

    node = Node(folder / "history").start()
    admin, imported, published = log_in(node, checked=False), 0, {}
    for environment, line in [("dev", "dev"), ("staging", "staging"), *(("prod", number) for number in range(20))]:
        for applications in (range(100), range(100, 200)):
            files = {f"app{a}/default/c{c}.properties": document(a, c, line) for a in applications for c in range(10)}
            admin.post(f"/v1/import/{environment}", zipped(files), expect=200)
            published[environment, applications] = sum(map(len, files.values()))
            imported += published[environment, applications]
    assert len(admin.get("/v1/compare?left=staging&right=prod", expect=200).json()["configs"]) == 2000
    admin.get("/v1/export/prod", expect=200)
    resident, current = node.resident(), sum(published.values())
    node.stop()
    stored = sum(file.stat().st_blocks * 512 for file in pathlib.Path(node.data).glob("state.db*"))
    old = log_in(node.start(), checked=False).get(config("prod/app7/default/c3.properties"), query={"release": 5})
    assert old.text == document(7, 3, 4)
    node.stop()

    def bar(what, ours, theirs, most):
        return Bar(what, f"{ours / 1e6:.0f} MB", f"{theirs / 1e6:.0f} MB", ours / theirs, most=most, unit="×")

    return [
        bar("44,000 releases that differ by a line: the state, against their contents", stored, imported, 0.25),
        bar("anonymous memory after these imports, against the published configs", resident, current, 3),
    ]


MEASUREMENTS = {
    "answers": measure_answers,
    "waking": measure_waking,
    "logins": measure_logins,
    "without-majority": measure_without_majority,
    "history": measure_history,
    "transfer": measure_transfer,
}
