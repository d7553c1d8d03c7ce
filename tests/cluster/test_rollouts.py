"""Changes with steps, for simulated fleets behind HAProxy, while nodes restart and leaders change."""

import asyncio
import contextlib
import time

import pytest

from harness.accounts import make_key
from harness.changes import read
from harness.client import Client, config_path
from harness.cluster.members import add_observer
from harness.fleet import Crash, Fleet, content, run_async
from harness.fleet_clients import WATCHING_CLIENTS, Agollo, EventStream, LongPoll
from harness.load_balancer import LoadBalancer
from harness.merging_library import MergingLibrary
from harness.node import free_port, wait_until
from harness.stepped_rollout import SteppedRollout

ADDRESS = "prod/shop/default/application.properties"
# After one failed poll, agollo would make a test half a minute longer.
CLIENTS = [library for library in WATCHING_CLIENTS if library is not Agollo]


class Shop:
    """A cluster, its load balancer, and a fleet without instances."""

    def __init__(self, cluster, directory, libraries, closing):
        self.cluster = cluster
        grpc_ports = [node.settings.setdefault("protocols_nacos_grpc_port", free_port()) for node in cluster]
        cluster.start()
        self.balancer = LoadBalancer(directory / "balancer", [node.port for node in cluster], grpc_ports)
        closing.callback(self.balancer.close)
        self.admin = Client(self.balancer.start(), cluster.token, validate=False)
        self.admin.publish(ADDRESS, content("old"))
        token = make_key(self.admin, "shop")["key"]
        cluster.wait_caught_up()
        self.fleet = Fleet(self.balancer.port, ADDRESS, token, libraries, grpc_port=self.balancer.grpc_port)
        closing.callback(self.fleet.close)

    def wait_for_value(self, value, count=1):
        self.fleet.wait_for(lambda: len(self.fleet.recipients(value)) >= count, f"{count} instances get {value}")

    def kill_leader(self):
        leader = self.cluster.wait_leader()
        self.cluster[leader].kill()
        self.cluster.wait_leader(other_than=leader)
        self.cluster[leader].start()
        self.cluster.wait_caught_up()

    def restart_nodes(self):
        for node in self.cluster:
            node.restart()
            self.cluster.wait_caught_up()


@pytest.fixture
def make_shop(make_cluster, tmp_path):
    def make(count, libraries=CLIENTS):
        cluster = make_cluster(
            start=False, server_trusted_proxies="127.0.0.1", protocols_nacos="true", server_drain="2s"
        )
        shop = Shop(cluster, tmp_path, libraries, closing)
        shop.fleet.start(count)
        return shop

    with contextlib.ExitStack() as closing:
        yield make


def test_next_leader_stops_a_bad_content(make_shop):
    shop = make_shop(24)
    shop.fleet.on_bad = Crash(after=(1, 1), moves=True)
    steps = SteppedRollout(shop.admin, ADDRESS, "bad", "1h")
    shop.wait_for_value("bad")
    shop.kill_leader()
    steps.expect("stopped", shop.fleet)
    assert len(shop.fleet.recipients("bad")) <= 3  # the first loss may be forgotten with the node that has seen it
    shop.fleet.wait_all_have("old")


def test_bad_content_is_stopped_right_after_a_restart_of_all_nodes(make_shop):
    shop = make_shop(24)
    shop.fleet.on_bad = Crash(after=(0.3, 0.3))
    shop.restart_nodes()
    SteppedRollout(shop.admin, ADDRESS, "bad", "1h").expect("stopped", shop.fleet)
    assert len(shop.fleet.recipients("bad")) <= 2
    shop.fleet.wait_all_have("old")


def test_steps_stop_a_bad_content_and_publish_a_harmless_one_while_a_node_is_missing(make_shop):
    shop = make_shop(0, [LongPoll])
    leader = shop.cluster.wait_leader()
    missing = next(number for number in shop.cluster.nodes if number != leader)
    shop.cluster[missing].kill()
    shop.fleet.on_bad = Crash(after=(0.3, 0.3))
    shop.fleet.start(12)
    SteppedRollout(shop.admin, ADDRESS, "bad", "1h").expect("stopped", shop.fleet)
    assert len(shop.fleet.recipients("bad")) <= 3
    shop.fleet.wait_all_have("old")
    steps = SteppedRollout(shop.admin, ADDRESS, "new", "1s").expect("published", shop.fleet)
    shop.fleet.wait_all_have("new")
    assert steps.last_status["instances"]["incomplete"], "nobody knows the instances of the missing node"


def test_harmless_content_is_published_through_restarts_and_a_deployment(make_shop):
    shop = make_shop(24)
    steps = SteppedRollout(shop.admin, ADDRESS, "new", "5s")
    shop.wait_for_value("new")
    deployment = run_async(shop.fleet.deploy(20))
    shop.kill_leader()
    shop.balancer.kill()
    shop.balancer.start()
    shop.restart_nodes()
    steps.expect("published", shop.fleet)
    deployment.result()
    shop.fleet.wait_all_have("new")


@pytest.mark.parametrize("lost", ["request", "response"])
def test_read_that_the_load_balancer_interrupts_is_no_crash(make_shop, lost):
    """Otherwise one deployment would be the second end of that instance, and the content would be stopped."""

    class Interrupted(EventStream):
        async def read(self):
            if self.process.has_waited and not interrupted:
                interrupted.append(self.process)
                if lost == "response":
                    await self.waits.request(config_path(ADDRESS))
                await asyncio.to_thread(shop.balancer.kill)
                await asyncio.sleep(0.5)  # the length of the outage
                await asyncio.to_thread(shop.balancer.start)
            await super().read()

    interrupted = []
    shop = make_shop(0, [Interrupted, *[LongPoll] * 9])
    if lost == "request":
        shop.restart_nodes()  # they may have forgotten a read now, so they take a notification for one
    shop.fleet.start(1).start(9)
    steps = SteppedRollout(shop.admin, ADDRESS, "new", "1h")
    shop.wait_for_value("new")
    [member] = interrupted
    run_async(shop.fleet.stop(member)).result()
    shop.fleet.wait_for(lambda: len(shop.fleet.recipients("new")) > 1 or steps.outcome(), "the loss is noticed")
    assert steps.outcome() is None, steps.reason


def test_steps_for_a_label_that_no_instance_has_end_in_a_pause(make_shop):
    shop = make_shop(3, [LongPoll])
    steps = SteppedRollout(shop.admin, ADDRESS, "new", "1s", labels=["nobody"]).expect("paused", shop.fleet)
    assert "no instance" in steps.reason and not shop.fleet.recipients("new")


def test_refusal_stops_a_new_config_whose_future_readers_are_all_on_followers(make_cluster):
    cluster = make_cluster()
    leader = cluster.wait_leader()
    admin = Client(cluster[leader], cluster.token)
    admin.publish("prod/shop/default/db.yaml", b"pool: 4\n")
    admin.publish("prod/shop/default/merge-order.yaml", b"merge: [db.yaml, tuning.yaml]\n")
    token = make_key(admin, "shop")["key"]
    admin.put("/v1/environments/prod", {"steps": {"instances": 1, "percents": [100], "interval": "1h"}}, expect=200)
    cluster.wait_caught_up()
    followers = [node for node in cluster if node is not cluster[leader]]
    libraries = [
        MergingLibrary(node, token, "prod/shop/default", f"shop-{i}", {}) for i, node in enumerate(followers * 2)
    ]
    with contextlib.ExitStack() as closing:
        for library in libraries:
            library.start()
            closing.callback(library.stopping.set)
        wait_until(lambda: all(library.has_polled for library in libraries), "all have polled")
        [change] = admin.put(config_path("prod/shop/default/tuning.yaml"), b"pool: 0\n", expect=202).json()["changes"]
        wait_until(lambda: read(admin, change)["state"] == "stopped", "it is stopped")
    stop = read(admin, change)["stop"]
    assert (stop["kind"], stop["spared_count"]) == ("refused", 3)


def test_a_site_that_does_not_answer_is_not_one_without_instances(make_cluster):
    cluster = make_cluster(1, start=False)
    secret = {"raft_secret": "the secret of a voter and its observer, in tests"}
    cluster[1].settings.update(secret)
    cluster.start()
    add_observer(cluster, 2, **secret).kill()
    admin = cluster.client(1)
    admin.publish(ADDRESS, content("old"))
    rollout = SteppedRollout(admin, ADDRESS, "new", "1s")
    wait_until(lambda: rollout.outcome() or rollout.reason, "the steps wait", 60)
    assert rollout.outcome() is None and "the site far does not answer" in rollout.reason


@pytest.mark.release
@pytest.mark.unsanitized
def test_refusal_stops_a_change_within_two_seconds_beside_200_rollouts_and_a_distant_site(make_cluster):
    secret = {"raft_secret": "the secret of a voter and its observer, in tests"}
    cluster = make_cluster(1, delayed=True, **secret).start()
    far = add_observer(cluster, 2, **secret)
    admin = cluster.client(1)
    others = [f"dev/toy-{number % 4}/default/{number}.properties" for number in range(200)]
    for address in (ADDRESS, *others):
        admin.publish(address, content("old"))
    instance = Client(far, make_key(admin, "shop")["key"])
    cluster.wait_caught_up()
    name, path = {"X-Config-Instance": "shop-1"}, "/v1/merged/prod/shop/default"
    old = instance.post(path, {}, headers=name, expect=200).json()
    for address in others:
        SteppedRollout(admin, address, "new", "1h")
    for node in cluster:
        node.proxy.delay(100)

    def poll(**report):
        return wait_until(
            lambda: (
                (response := instance.post(path, report | {"wait": "10s"}, headers=name)).status == 200 and response
            ),
            "the instance gets other values",
        ).json()

    rollout = SteppedRollout(admin, ADDRESS, "bad", "1h")
    bad = poll(after=old["cursor"], applied=old["cursor"])
    refused_at = time.monotonic()
    restored = poll(after=bad["cursor"], applied=old["cursor"], refusal="it is bad")
    seconds = time.monotonic() - refused_at
    print(f"The instance had the old values {seconds:.2f} s after its refusal.")
    assert bad["values"] != old["values"] == restored["values"] and rollout.outcome() == "stopped"
    assert seconds <= 2


@pytest.mark.release
def test_next_leader_rolls_back_a_change_that_fails_while_it_bakes(make_shop):
    shop = make_shop(6)
    steps = {"percents": [100], "interval": "1s", "bake_time": "1h"}
    shop.admin.put("/v1/environments/prod", {"steps": steps}, expect=200)
    number = shop.admin.publish(ADDRESS, content("new"), expect=202)["changes"][0]["number"]
    wait_until(lambda: "baking_until" in read(shop.admin, number), "the change bakes")
    shop.kill_leader()
    newcomer = Client(shop.balancer, make_key(shop.admin, "shop")["key"], validate=False)
    headers = {"X-Config-Instance": "newcomer"}
    revision = newcomer.get(config_path(ADDRESS), headers=headers, expect=200).revision
    report = {"state": "refused", "configs": [{"address": ADDRESS, "revision": revision}]}
    newcomer.post("/v1/instances/reports", report, headers=headers, expect=204)
    wait_until(lambda: read(shop.admin, number)["state"] == "rolled_back", "the change is rolled back")
    shop.fleet.wait_all_have("old")
