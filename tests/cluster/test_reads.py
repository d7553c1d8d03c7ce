"""Any node accepts any request. Tests the consistency of reads, also during partitions."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.client import Client, config_path
from harness.cluster.publishing import ADDRESS, publish
from harness.nacos_grpc import NacosGrpc
from harness.node import free_port, wait_until
from harness.receivers import WebhookReceiver


@pytest.fixture
def cluster(make_cluster, testbed):
    return make_cluster(network=testbed, server_timeout="3s")


def test_writes_and_reads_through_each_node(make_cluster):
    cluster = make_cluster()
    created = {}
    for count, number in enumerate([*cluster.nodes] * 3):
        address = f"dev/shop/default/by{number}"
        response = cluster.client(number).put(config_path(address), f"change {count}", expect=(200, 201))
        revision = response.json()["revision"]
        assert revision > max([0, *(r for r, _ in created.values())])
        created[address] = revision, f"change {count}"
        # the node that answered serves it, and the others do for strong reads
        assert cluster.client(number).read(address).revision == revision
        for other in cluster.nodes:
            assert cluster.client(other).read(address, consistency="strong").revision == revision
    cluster.wait_converged()


def test_follower_accepts_every_kind_of_change(make_cluster):
    """Users, roles, keys, drafts and imports: followers forward all commands."""
    cluster = make_cluster()
    leader = cluster.wait_leader()
    follower = cluster.client(next(number for number in cluster.nodes if number != leader))
    follower.put("/v1/applications/shop", {"description": "sells"}, expect=(200, 201))
    follower.put("/v1/users/alice", {"password": "password of alice"}, expect=201)
    follower.post("/v1/users/alice/grants", {"role": "viewer", "environment": "dev"}, expect=200)
    follower.put(f"/v1/drafts/{ADDRESS}", b"draft", expect=(200, 201))
    follower.put(config_path(ADDRESS), query={"from": "draft"}, expect=(200, 201))
    assert follower.delete(config_path(ADDRESS), expect=200).json()["release"] == 1
    key = follower.post("/v1/keys", {"application": "shop", "environment": "dev"}, expect=201).json()
    cluster.wait_caught_up()  # logins at a node that does not know her yet would lock her out
    for number in cluster.nodes:
        token = wait_until(
            lambda: (
                (
                    response := cluster.client(number).post(
                        "/v1/login", {"username": "alice", "password": "password of alice"}
                    )
                ).status
                == 200
                and response.json()["token"]
            ),
            f"alice logs in at node {number}",
        )
        for other in cluster.nodes:
            reader = cluster.client(other)
            reader.token = token
            assert (
                wait_until(
                    lambda: (response := reader.get("/v1/whoami")).status == 200 and response.json(), "known there"
                )["name"]
                == "alice"
            )
        reader = cluster.client(number)
        reader.token = key["key"]
        wait_until(lambda: reader.get("/v1/whoami").status == 200, "the access key holds there")
    cluster.wait_converged()


def test_removed_permissions_end_on_every_node(make_cluster):
    """The credentials have been used there, so the nodes have cached them."""
    cluster = make_cluster()
    admin, alice = cluster.client(1), {"username": "alice", "password": "password of alice"}
    viewer = {"role": "viewer", "environment": "dev"}
    publish(cluster, 1, "readable")
    admin.put("/v1/users/alice", {"password": alice["password"]}, expect=201)
    admin.post("/v1/users/alice/grants", viewer, expect=200)
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()
    first, second = (admin.post("/v1/login", alice, expect=200).json()["token"] for _ in range(2))

    def wait_status(token, status):
        for number in cluster.nodes:
            reader = Client(cluster[number], token, validate=False)
            wait_until(lambda: reader.get(config_path(ADDRESS)).status == status, f"node {number} returns {status}")

    for token in (first, second, key["key"]):
        wait_status(token, 200)
    Client(cluster[2], first, validate=False).post("/v1/logout", expect=204)
    wait_status(first, 401)
    cluster.client(2).delete(f"/v1/keys/{key['id']}", expect=200)
    wait_status(key["key"], 401)
    cluster.client(3).send("DELETE", "/v1/users/alice/grants", viewer, expect=200)
    wait_status(second, 403)
    cluster.client(3).put("/v1/users/alice", {"disabled": True}, expect=200)
    wait_status(second, 401)


def test_strong_reads_work_in_a_slow_network(make_cluster):
    """Responses between nodes take longer than the interval of retries."""
    cluster = make_cluster(delayed=True, raft_election_timeout="5s", raft_heartbeat_interval="100ms")
    revision = publish(cluster, cluster.wait_leader(), "far away")
    for node in cluster:
        node.proxy.delay(150)
    for number in cluster.nodes:
        assert cluster.client(number).read(ADDRESS, consistency="strong").revision == revision


def test_node_that_returns_lets_clients_wait_for_what_it_has_missed(make_cluster):
    cluster = make_cluster(delayed=True, raft_election_timeout="2s", raft_heartbeat_interval="100ms")
    leader = cluster.wait_leader()
    away = cluster[next(number for number in cluster.nodes if number != leader)]
    publish(cluster, leader, "old")
    cluster.wait_converged()
    away.kill()
    missed = publish(cluster, leader, "new")
    for node in cluster:
        node.proxy.delay(50)
    started_at = time.monotonic()
    away.start(wait=False)
    wait_until(lambda: away.probe("/livez"), "it accepts connections")
    first = Client(away, cluster.token, validate=False).read(ADDRESS)
    assert first.revision == missed or time.monotonic() - started_at >= 2  # on a busy machine, it gives up waiting


@pytest.mark.root
def test_without_a_majority_reads_continue_and_are_marked_as_stale(cluster):
    leader = cluster.wait_leader()
    revision = publish(cluster, leader, "before")
    for number in cluster.nodes:
        cluster.client(number).read(ADDRESS, min_revision=revision)
        wait_until(lambda: "X-Config-Stale" not in cluster.client(number).read(ADDRESS).headers, "reads are not marked")
    left, other = (number for number in cluster.nodes if number != leader)
    cluster[other].kill()  # first, or the two would elect another leader
    cluster[leader].kill()
    client = cluster.client(left)
    wait_until(lambda: client.get("/readyz", query={"for": "writes"}).status == 503, "it knows that it cannot write")
    wait_until(lambda: "X-Config-Stale" in client.read(ADDRESS).headers, "reads say that they may be stale")
    assert client.read(ADDRESS).revision == revision
    assert client.get(config_path(ADDRESS), query={"after": revision}, expect=304).headers["X-Config-Stale"]
    stranger = Client(cluster[left], "made-at-another-node", validate=False)
    for path in ("/v1/environments", "/v1/kv/dev/shop/default/a", "/openapi/v1/envs/dev/apps/a/clusters/b/namespaces"):
        assert stranger.get(path, expect=(401, 403)).headers["X-Config-Stale"], "it may only lack the credential"
    assert stranger.put(config_path(ADDRESS), b"x" * 20_000).status == 503, "also before a large body is received"
    health = client.get("/healthz", expect=200).json()
    assert health["status"] == "degraded" and any(check["status"] != "ok" for check in health["checks"]), health
    wait_until(lambda: cluster[left].metrics()["config_center_stale"] == 1, "the metric says so")
    assert client.get("/readyz").status == 200
    for rejected in (
        client.put(config_path(ADDRESS), b"x"),
        client.get(config_path(ADDRESS), query={"consistency": "strong"}),
    ):
        assert (
            rejected.status == 503 and rejected.error[0] == "unavailable" and int(rejected.headers["Retry-After"]) > 0
        ), rejected
    cluster.start()
    wait_until(lambda: "X-Config-Stale" not in client.read(ADDRESS).headers, "reads no longer say so")
    wait_until(lambda: client.get("/readyz", query={"for": "writes"}).status == 200, "it can write")
    wait_until(lambda: client.get("/healthz").json()["status"] == "ok", "it is well")
    wait_until(lambda: cluster[left].metrics()["config_center_stale"] == 0, "the metric no longer says so")
    assert publish(cluster, left, "after") > revision
    cluster.wait_converged()


def test_without_a_majority_no_protocol_waits(make_cluster):
    """The timeout of the server is so long that the client would give up first."""
    cluster = make_cluster(server_timeout="10m", protocols_nacos="true", security_anonymous_read="true")
    address, nacos = (
        "dev/shop/default/application.properties",
        "/nacos/v1/cs/configs?group=shop&dataId=application.properties",
    )
    left = cluster.wait_leader() % 3 + 1
    client, application = cluster.client(left), Client(cluster[left], validate=False)
    client.publish(address, b"n=before")
    for node in cluster:
        if node.number != left:
            node.pause()
    for rejected in (
        client.put(config_path(address), b"n=1"),
        client.get(config_path(address), query={"consistency": "strong"}),
        client.put(f"/v1/kv/{address}", b"n=2"),
        client.get(f"/v1/kv/{address}?consistent"),
        client.post(f"{nacos}&content=n%3D3&accessToken={cluster.token}"),
    ):
        assert rejected.status == 503 and int(rejected.headers["Retry-After"]) > 0, rejected

    def seconds_to_read(path):
        started_at = time.monotonic()
        assert b"before" in application.get(path, expect=200).body
        return time.monotonic() - started_at

    apollo = "/apollo/dev/configs/shop/default/application?releaseKey=r999-0"
    for path in (config_path(address), "/spring/dev/shop/default", apollo, nacos, f"/v1/kv/{address}?raw"):
        wait_until(lambda: seconds_to_read(path) < 0.2, f"{path} is answered at once")


def test_slow_node_has_what_another_has_told_of(make_cluster):
    """Credentials, pushes, events and webhooks. tests/linearizability/sites.go checks the reads over HTTP."""
    cluster = make_cluster(start=False, delayed=True, raft_election_timeout="4s", raft_heartbeat_interval="100ms")
    for node in cluster:
        node.settings.update(protocols_nacos="true", protocols_nacos_grpc_port=free_port())
        node.settings.update(notifications_receivers="any")
    leader = cluster.start().wait_leader()
    slow = cluster[next(number for number in cluster.nodes if number != leader)]
    admin = cluster.client(leader)
    admin.publish("dev/shop/default/a.txt", b"old")
    slow.proxy.delay(150)
    key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    assert Client(slow, key, validate=False).get("/v1/whoami").status == 200

    name = {"tenant": "dev", "group": "shop", "dataId": "a.txt"}
    first, second = (
        NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], key) for node in (cluster[leader], slow)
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
        response = Client(slow, key, validate=False).get(config_path(created))
        return response.status == 200 or "X-Config-Stale" in response.headers

    nacos = NacosGrpc(cluster[leader].host, cluster[leader].settings["protocols_nacos_grpc_port"], key)
    with contextlib.closing(nacos), contextlib.closing(WebhookReceiver()) as hook, ThreadPoolExecutor() as pool:
        admin.put("/v1/applications/shop", {}, expect=(200, 201))
        admin.put("/v1/notifications/subscriptions/shop", {"application": "shop", "address": hook.at("/")}, expect=201)
        admin.publish("dev/shop/default/a.txt", b"the first webhook is late, because the sender starts")
        hook.wait_for_count(1)
        fuzzy = {"groupKeyPattern": "dev>>shop>>b*", "watchType": "WATCH"}
        assert nacos.request("ConfigFuzzyWatchRequest", fuzzy)["success"]
        with admin.events(config_path(created)) as events:
            slow.proxy.delay(500)
            waits = {"event": events.next, "fuzzy watch": nacos.push, "webhook": lambda: hook.wait_for_count(2)}
            reads = {method: pool.submit(is_read_after, wait) for method, wait in waits.items()}
            admin.publish(created, b"new")
            assert [method for method, read in reads.items() if not read.result()] == []


def test_returning_node_is_ready_and_unmarked_only_with_what_it_missed(make_cluster):
    # After five election timeouts without a leader, a node serves what it has.
    cluster = make_cluster(raft_election_timeout="3s", raft_heartbeat_interval="100ms")
    leader = cluster.wait_leader()
    back, *others = sorted(cluster.nodes, key=lambda number: number == leader)
    publish(cluster, back, "old")
    cluster[back].stop()
    for number in range(60):
        cluster.client(others[0]).publish(f"dev/shop/default/large{number}", f"{number} " * 50_000)
    latest = publish(cluster, others[0], "new")
    cluster[back].start(wait=False)
    wait_until(lambda: cluster[back].probe("/livez") == 200, "it listens")
    client = cluster.client(back)

    def is_ready():
        ready = cluster[back].probe("/readyz") == 200
        read = client.read(ADDRESS)
        assert read.revision == latest or (not ready and "X-Config-Stale" in read.headers), (
            f"ready: {ready}, {read.headers}"
        )
        return ready

    wait_until(is_ready, "it is ready", 60)


@pytest.mark.root
def test_partitioned_leader_acknowledges_nothing_and_rejects_strong_reads(cluster):
    old = cluster.wait_leader()
    revision = publish(cluster, old, "before")
    cluster.network.isolate([old])
    client = cluster.client(old)
    rejected = client.put(config_path(ADDRESS), b"into the void")
    assert rejected.status in (503, 504), rejected
    new = cluster.wait_leader(other_than=old)
    others = [number for number in cluster.nodes if number != old]
    newer = publish(cluster, others[0], "meanwhile")
    assert newer > revision and new in others
    for _ in range(3):
        assert client.get(config_path(ADDRESS), query={"consistency": "strong"}).status in (503, 504)
    assert client.read(ADDRESS).revision == revision
    assert "X-Config-Stale" in client.read(ADDRESS).headers
    for number in others:
        assert cluster.client(number).read(ADDRESS, consistency="strong").revision == newer
    cluster.network.heal()
    wait_until(lambda: client.read(ADDRESS).revision == newer, "it has what was done meanwhile")
    assert client.get(config_path(ADDRESS), query={"consistency": "strong"}).text != "into the void"
    cluster.wait_converged()
    history = cluster.client(new).items(f"/v1/releases/{ADDRESS}")
    assert [release["revision"] for release in history] == [newer, revision]


@pytest.mark.root
def test_client_that_changes_nodes_never_sees_older_data(cluster):
    """With min_revision, a node that is behind waits until it has caught up, or returns an error."""
    leader = cluster.wait_leader()
    behind = next(number for number in cluster.nodes if number != leader)
    seen = 0
    for round in range(30):
        seen = publish(cluster, 1 + round % 3, "round")
        for number in cluster.nodes:
            assert cluster.client(number).read(ADDRESS, min_revision=seen).revision == seen
    cluster.network.isolate([behind])
    seen = publish(cluster, leader, "not there")
    client = cluster.client(behind)
    assert client.read(ADDRESS).revision < seen
    for query in ({"min_revision": seen}, {"min_revision": seen, "after": 0}):
        rejected = client.get(config_path(ADDRESS), query=query)
        assert rejected.status in (503, 504), rejected
    cluster.network.heal()
    wait_until(lambda: client.get(config_path(ADDRESS), query={"min_revision": seen}).status == 200, "it has caught up")
    assert client.read(ADDRESS, min_revision=seen).revision == seen


def test_wait_for_an_unknown_revision_ends(make_cluster):
    cluster = make_cluster()
    revision = publish(cluster, 1, "a")
    cluster[2].restart(server_timeout="2s")  # too short for the login and the publish, on a busy machine
    rejected = cluster.client(2).get(config_path(ADDRESS), query={"min_revision": revision + 1000})
    assert rejected.status in (503, 504), rejected
