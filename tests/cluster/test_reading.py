"""Any node accepts any request. Tests the consistency of reads, also during partitions."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.client import Client, config
from harness.cluster.publishing import KEY, publish
from harness.nacos_grpc import NacosGrpc
from harness.node import free_port, wait_until
from harness.receivers import Hook


@pytest.fixture
def group(make_group, bed):
    return make_group(place=bed, server_timeout="3s")


def test_writes_and_reads_through_each_node(make_group):
    group = make_group()
    made = {}
    for count, number in enumerate([*group.nodes] * 3):
        key = f"dev/shop/default/by{number}"
        answer = group.client(number).put(config(key), f"change {count}", expect=(200, 201))
        revision = answer.json()["revision"]
        assert revision > max([0, *(r for r, _ in made.values())])
        made[key] = revision, f"change {count}"
        # the node that answered serves it, and the others do for strong reads
        assert group.client(number).read(key).revision == revision
        for other in group.nodes:
            assert group.client(other).read(key, consistency="strong").revision == revision
    group.wait_one()


def test_follower_accepts_every_kind_of_change(make_group):
    """Users, roles, keys, drafts and imports: followers forward all commands."""
    group = make_group()
    leader = group.wait_leader()
    follower = group.client(next(number for number in group.nodes if number != leader))
    follower.put("/v1/applications/shop", {"description": "sells"}, expect=(200, 201))
    follower.put("/v1/users/alice", {"password": "password of alice"}, expect=201)
    follower.post("/v1/users/alice/grants", {"role": "viewer", "environment": "dev"}, expect=200)
    follower.put(f"/v1/drafts/{KEY}", b"draft", expect=(200, 201))
    follower.put(config(KEY), query={"from": "draft"}, expect=(200, 201))
    assert follower.delete(config(KEY), expect=200).json()["release"] == 1
    key = follower.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()
    group.wait_caught_up()  # logins at a node that does not know her yet would lock her out
    for number in group.nodes:
        token = wait_until(
            lambda: (
                (
                    answer := group.client(number).post(
                        "/v1/login", {"username": "alice", "password": "password of alice"}
                    )
                ).status
                == 200
                and answer.json()["token"]
            ),
            f"alice logs in at node {number}",
        )
        for other in group.nodes:
            reader = group.client(other)
            reader.token = token
            assert (
                wait_until(lambda: (answer := reader.get("/v1/whoami")).status == 200 and answer.json(), "known there")[
                    "name"
                ]
                == "alice"
            )
        reader = group.client(number)
        reader.token = key["key"]
        wait_until(lambda: reader.get("/v1/whoami").status == 200, "the access key holds there")
    group.wait_one()


def test_removed_permissions_end_on_every_node(make_group):
    """The credentials have been used there, so the nodes have cached them."""
    group = make_group()
    admin, alice = group.client(1), {"username": "alice", "password": "password of alice"}
    viewer = {"role": "viewer", "environment": "dev"}
    publish(group, 1, "readable")
    admin.put("/v1/users/alice", {"password": alice["password"]}, expect=201)
    admin.post("/v1/users/alice/grants", viewer, expect=200)
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()
    first, second = (admin.post("/v1/login", alice, expect=200).json()["token"] for _ in range(2))

    def wait_status(token, status):
        for number in group.nodes:
            reader = Client(group[number], token, checked=False)
            wait_until(lambda: reader.get(config(KEY)).status == status, f"node {number} returns {status}")

    for token in (first, second, key["key"]):
        wait_status(token, 200)
    Client(group[2], first, checked=False).post("/v1/logout", expect=204)
    wait_status(first, 401)
    group.client(2).delete(f"/v1/keys/{key['id']}", expect=200)
    wait_status(key["key"], 401)
    group.client(3).send("DELETE", "/v1/users/alice/grants", viewer, expect=200)
    wait_status(second, 403)
    group.client(3).put("/v1/users/alice", {"disabled": True}, expect=200)
    wait_status(second, 401)


def test_strong_reads_work_in_a_slow_network(make_group):
    """Responses between nodes take longer than the interval of retries."""
    group = make_group(delayed=True, raft_election_timeout="5s", raft_heartbeat_interval="100ms")
    revision = publish(group, group.wait_leader(), "far away")
    for node in group:
        node.proxy.delay(150)
    for number in group.nodes:
        assert group.client(number).read(KEY, consistency="strong").revision == revision


def test_node_that_returns_lets_clients_wait_for_what_it_has_missed(make_group):
    group = make_group(delayed=True, raft_election_timeout="2s", raft_heartbeat_interval="100ms")
    leader = group.wait_leader()
    away = group[next(number for number in group.nodes if number != leader)]
    publish(group, leader, "old")
    group.wait_one()
    away.kill()
    missed = publish(group, leader, "new")
    for node in group:
        node.proxy.delay(50)
    began = time.monotonic()
    away.start(wait=False)
    wait_until(lambda: away.probe("/livez"), "it accepts connections")
    first = Client(away, group.token, checked=False).read(KEY)
    assert first.revision == missed or time.monotonic() - began >= 2  # on a busy machine, it gives up waiting


@pytest.mark.root
def test_without_a_majority_reads_continue_and_are_marked_as_stale(group):
    leader = group.wait_leader()
    revision = publish(group, leader, "before")
    for number in group.nodes:
        group.client(number).read(KEY, min_revision=revision)
        wait_until(lambda: "X-Config-Stale" not in group.client(number).read(KEY).headers, "reads are not marked")
    left, other = (number for number in group.nodes if number != leader)
    group[other].kill()  # first, or the two would elect another leader
    group[leader].kill()
    client = group.client(left)
    wait_until(lambda: client.get("/readyz", query={"for": "writes"}).status == 503, "it knows that it cannot write")
    wait_until(lambda: "X-Config-Stale" in client.read(KEY).headers, "reads say that they may be stale")
    assert client.read(KEY).revision == revision
    assert client.get(config(KEY), query={"after": revision}, expect=304).headers["X-Config-Stale"]
    stranger = Client(group[left], "made-at-another-node", checked=False)
    for path in ("/v1/environments", "/v1/kv/dev/shop/default/a", "/openapi/v1/envs/dev/apps/a/clusters/b/namespaces"):
        assert stranger.get(path, expect=(401, 403)).headers["X-Config-Stale"], "it may only lack the credential"
    assert stranger.put(config(KEY), b"x" * 20_000).status == 503, "also before a large body is received"
    health = client.get("/healthz", expect=200).json()
    assert health["status"] == "degraded" and any(check["status"] != "ok" for check in health["checks"]), health
    wait_until(lambda: group[left].metrics()["config_center_stale"] == 1, "the metric says so")
    assert client.get("/readyz").status == 200
    for refused in (client.put(config(KEY), b"x"), client.get(config(KEY), query={"consistency": "strong"})):
        assert (
            refused.status == 503 and refused.error[0] == "unavailable" and int(refused.headers["Retry-After"]) > 0
        ), refused
    group.start()
    wait_until(lambda: "X-Config-Stale" not in client.read(KEY).headers, "reads no longer say so")
    wait_until(lambda: client.get("/readyz", query={"for": "writes"}).status == 200, "it can write")
    wait_until(lambda: client.get("/healthz").json()["status"] == "ok", "it is well")
    wait_until(lambda: group[left].metrics()["config_center_stale"] == 0, "the metric no longer says so")
    assert publish(group, left, "after") > revision
    group.wait_one()


def test_without_a_majority_no_protocol_waits(make_group):
    """The timeout of the server is so long that the client would give up first."""
    group = make_group(server_timeout="10m", protocols_nacos="true", security_anonymous_read="true")
    key, nacos = (
        "dev/shop/default/application.properties",
        "/nacos/v1/cs/configs?group=shop&dataId=application.properties",
    )
    left = group.wait_leader() % 3 + 1
    client, application = group.client(left), Client(group[left], checked=False)
    client.publish(key, b"n=before")
    for node in group:
        if node.number != left:
            node.pause()
    for refused in (
        client.put(config(key), b"n=1"),
        client.get(config(key), query={"consistency": "strong"}),
        client.put(f"/v1/kv/{key}", b"n=2"),
        client.get(f"/v1/kv/{key}?consistent"),
        client.post(f"{nacos}&content=n%3D3&accessToken={group.token}"),
    ):
        assert refused.status == 503 and int(refused.headers["Retry-After"]) > 0, refused

    def seconds_to_read(path):
        began = time.monotonic()
        assert b"before" in application.get(path, expect=200).body
        return time.monotonic() - began

    apollo = "/apollo/dev/configs/shop/default/application?releaseKey=r999-0"
    for path in (config(key), "/spring/dev/shop/default", apollo, nacos, f"/v1/kv/{key}?raw"):
        wait_until(lambda: seconds_to_read(path) < 0.2, f"{path} is answered at once")


def test_slow_node_has_what_another_has_told_of(make_group):
    """Credentials, pushes, events and webhooks. tests/linearizability/sites.go checks the reads over HTTP."""
    group = make_group(start=False, delayed=True, raft_election_timeout="4s", raft_heartbeat_interval="100ms")
    for node in group:
        node.settings.update(protocols_nacos="true", protocols_nacos_grpc_port=free_port())
        node.settings.update(notifications_receivers="any")
    leader = group.start().wait_leader()
    slow = group[next(number for number in group.nodes if number != leader)]
    admin = group.client(leader)
    admin.publish("dev/shop/default/a.txt", b"old")
    slow.proxy.delay(150)
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    assert Client(slow, key, checked=False).get("/v1/whoami").status == 200

    name = {"tenant": "dev", "group": "shop", "dataId": "a.txt"}
    first, second = (
        NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], key) for node in (group[leader], slow)
    )
    with contextlib.closing(first), contextlib.closing(second), ThreadPoolExecutor() as pool:
        md5 = first.request("ConfigQueryRequest", name)["md5"]
        first.request("ConfigBatchListenRequest", {"configListenContexts": [name | {"md5": md5}]})
        published = pool.submit(admin.publish, "dev/shop/default/a.txt", b"new")
        assert first.push()["dataId"] == "a.txt"
        assert second.request("ConfigQueryRequest", name)["content"] == "new"
        published.result()

    created = "dev/shop/default/b.txt"

    def is_read_after(wait):
        assert wait()
        answer = Client(slow, key, checked=False).get(config(created))
        return answer.status == 200 or "X-Config-Stale" in answer.headers

    nacos = NacosGrpc(group[leader].host, group[leader].settings["protocols_nacos_grpc_port"], key)
    with contextlib.closing(nacos), contextlib.closing(Hook()) as hook, ThreadPoolExecutor() as pool:
        admin.put("/v1/applications/shop", {}, expect=(200, 201))
        admin.put("/v1/notifications/subscriptions/shop", {"application": "shop", "address": hook.at("/")}, expect=201)
        admin.publish("dev/shop/default/a.txt", b"the first webhook is late, because the sender starts")
        hook.wait_for_count(1)
        fuzzy = {"groupKeyPattern": "dev>>shop>>b*", "watchType": "WATCH"}
        assert nacos.request("ConfigFuzzyWatchRequest", fuzzy)["success"]
        with admin.events(config(created)) as events:
            slow.proxy.delay(500)
            waits = {"event": events.next, "fuzzy watch": nacos.push, "webhook": lambda: hook.wait_for_count(2)}
            reads = {way: pool.submit(is_read_after, wait) for way, wait in waits.items()}
            admin.publish(created, b"new")
            assert [way for way, read in reads.items() if not read.result()] == []


def test_returning_node_is_ready_and_unmarked_only_with_what_it_missed(make_group):
    # After five election timeouts without a leader, a node serves what it has.
    group = make_group(raft_election_timeout="3s", raft_heartbeat_interval="100ms")
    leader = group.wait_leader()
    back, *others = sorted(group.nodes, key=lambda number: number == leader)
    publish(group, back, "old")
    group[back].stop()
    for number in range(60):
        group.client(others[0]).publish(f"dev/shop/default/large{number}", f"{number} " * 50_000)
    newest = publish(group, others[0], "new")
    group[back].start(wait=False)
    wait_until(lambda: group[back].probe("/livez") == 200, "it listens")
    client = group.client(back)

    def is_ready():
        ready = group[back].probe("/readyz") == 200
        read = client.read(KEY)
        assert read.revision == newest or (not ready and "X-Config-Stale" in read.headers), (
            f"ready: {ready}, {read.headers}"
        )
        return ready

    wait_until(is_ready, "it is ready", 60)


@pytest.mark.root
def test_partitioned_leader_acknowledges_nothing_and_rejects_strong_reads(group):
    old = group.wait_leader()
    revision = publish(group, old, "before")
    group.place.isolate([old])
    client = group.client(old)
    refused = client.put(config(KEY), b"into the void")
    assert refused.status in (503, 504), refused
    new = group.wait_leader(other_than=old)
    others = [number for number in group.nodes if number != old]
    newer = publish(group, others[0], "meanwhile")
    assert newer > revision and new in others
    for _ in range(3):
        assert client.get(config(KEY), query={"consistency": "strong"}).status in (503, 504)
    assert client.read(KEY).revision == revision
    assert "X-Config-Stale" in client.read(KEY).headers
    for number in others:
        assert group.client(number).read(KEY, consistency="strong").revision == newer
    group.place.heal()
    wait_until(lambda: client.read(KEY).revision == newer, "it has what was done meanwhile")
    assert client.get(config(KEY), query={"consistency": "strong"}).text != "into the void"
    group.wait_one()
    history = group.client(new).items(f"/v1/releases/{KEY}")
    assert [release["revision"] for release in history] == [newer, revision]


@pytest.mark.root
def test_client_that_changes_nodes_never_sees_older_data(group):
    """With min_revision, a node that is behind waits until it has caught up, or returns an error."""
    leader = group.wait_leader()
    behind = next(number for number in group.nodes if number != leader)
    seen = 0
    for round in range(30):
        seen = publish(group, 1 + round % 3, "round")
        for number in group.nodes:
            assert group.client(number).read(KEY, min_revision=seen).revision == seen
    group.place.isolate([behind])
    seen = publish(group, leader, "not there")
    client = group.client(behind)
    assert client.read(KEY).revision < seen
    for query in ({"min_revision": seen}, {"min_revision": seen, "after": 0}):
        refused = client.get(config(KEY), query=query)
        assert refused.status in (503, 504), refused
    group.place.heal()
    wait_until(lambda: client.get(config(KEY), query={"min_revision": seen}).status == 200, "it has caught up")
    assert client.read(KEY, min_revision=seen).revision == seen


def test_wait_for_an_unknown_revision_ends(make_group):
    group = make_group()
    revision = publish(group, 1, "a")
    group[2].restart(server_timeout="2s")  # too short for the login and the publish, on a busy machine
    refused = group.client(2).get(config(KEY), query={"min_revision": revision + 1000})
    assert refused.status in (503, 504), refused
