"""A bad config stops itself: changes with steps, for simulated fleets. Steps of a bad content are longer than any
test, so only a verdict ends them."""

import asyncio
import contextlib
import itertools
import time

import pytest

from harness.accounts import make_key
from harness.client import Client, config_path
from harness.fleet import Crash, Fleet, RefuseConfig, content, run_async
from harness.fleet_clients import WATCHING_CLIENTS, Consul, LongPoll, NacosHttp, Reader, Reporter
from harness.node import Node, free_port, wait_until
from harness.receivers import WebhookReceiver
from harness.stepped_rollout import SteppedRollout

pytestmark = pytest.mark.long

LONG, SHORT = "1h", "1s"
ALL_AT_ONCE = {"percents": [100], "then_publish": True}


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("shared"),
        protocols_nacos="true",
        protocols_nacos_grpc_port=free_port(),
        security_anonymous_read="true",
        notifications_receivers="any",
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def address(admin, app):
    address = f"prod/{app}/default/application.properties"
    admin.publish(address, content("old"))
    return address


@pytest.fixture
def make_fleet(node, admin, app, address):
    """make_fleet(count, libraries, on_bad) → a fleet that the node knows, with a new access key of `application`."""

    def make(count, libraries, on_bad=None, key=address, application=app):
        token = application and make_key(admin, application)["key"]
        fleet = Fleet(node.port, key, token, libraries, on_bad, node.settings["protocols_nacos_grpc_port"])
        closing.callback(fleet.close)
        members = {process.member for process in fleet.start(count).processes}
        fleet.wait_for(lambda: members <= states(admin, key).keys(), "all instances are listed")
        return fleet

    with contextlib.ExitStack() as closing:
        yield make


def states(admin, address):
    return {
        instance["instance"] or instance["ip"]: instance["state"]
        for instance in admin.items("/v1/instances", address=address)
    }


def read(client, address, name):
    return client.get(config_path(address), headers={"X-Config-Instance": name}, expect=200)


def report(client, address, name, state, expect=204):
    body = {"state": state, "reason": "a lie", "configs": [{"address": address}]}
    client.post("/v1/instances/reports", body, headers={"X-Config-Instance": name}, expect=expect)


def first_recipient(fleet, value):
    [member] = fleet.wait_for(lambda: fleet.recipients(value), f"an instance gets {value}")
    return next(process for process in list(fleet.processes) if process.member == member)


# --- bad contents ---


def test_refusal_stops_and_no_message_carries_its_reason(node, admin, app, address, make_fleet):
    fleet = make_fleet(10, [Reporter], RefuseConfig("password hunter2 is wrong"))
    with contextlib.closing(WebhookReceiver()) as hook:
        subscription = {"address": hook.at("/"), "application": app}
        admin.put(f"/v1/notifications/subscriptions/{app}", subscription, expect=201)
        steps = SteppedRollout(admin, address, "bad", LONG).expect("stopped", fleet)
        [member] = fleet.recipients("bad")
        assert member in steps.reason and "refused" in steps.reason
        hook.wait_for(lambda item: b"change.stop" in item.body and member.encode() in item.body, "it is notified")
        texts = [request.body.decode() for request in hook.requests]
    fleet.wait_all_have("old")
    assert steps.last_status["stop"]["text"] == "password hunter2 is wrong"
    texts.append(admin.get("/v1/audit", expect=200).text)
    assert not [text for text in [*texts, node.log()] if "hunter2" in text]


def test_repeated_ends_stop(admin, address, make_fleet):
    fleet = make_fleet(10, [LongPoll], Crash(after=(0.3, 0.3), restart=0.5))
    steps = SteppedRollout(admin, address, "bad", LONG).expect("stopped", fleet)
    assert 1 <= len(fleet.recipients("bad")) <= 2 and fleet.recipients("bad")[-1] in steps.reason
    fleet.wait_all_have("old")


def test_bad_content_is_at_one_of_three_instances_at_a_time_and_reaches_two(admin, address, make_fleet):
    fleet = make_fleet(3, [NacosHttp, Consul], Crash(after=(0.3, 0.3), moves=True))
    SteppedRollout(admin, address, "bad", LONG).expect("stopped", fleet)
    assert len(fleet.recipients("bad")) == 2 and fleet.max_concurrent["bad"] == 1
    fleet.wait_all_have("old")


async def start_proxy_that_swallows_fin(port):
    """Like HAProxy without `option abortonclose`, it notices the end of a client only when it has something for it."""

    async def serve(from_client, to_client):
        from_node, to_node = await asyncio.open_connection("127.0.0.1", port)

        async def pass_requests():
            with contextlib.suppress(OSError):
                while data := await from_client.read(65536):
                    to_node.write(data)

        requests = asyncio.create_task(pass_requests())
        with contextlib.closing(to_node), contextlib.closing(to_client), contextlib.suppress(OSError):
            while (data := await from_node.read(65536)) and not requests.done():
                to_client.write(data)

    return await asyncio.start_server(serve, "127.0.0.1")


def test_member_is_lost_also_behind_a_proxy_that_keeps_its_wait_open(node, admin, app, address):
    async def close(server):
        server.close()

    proxy = run_async(start_proxy_that_swallows_fin(node.port)).result()
    port, token = proxy.sockets[0].getsockname()[1], make_key(admin, app)["key"]
    with contextlib.closing(Fleet(port, address, token, [LongPoll], Crash(after=(0.3, 0.3), restart=None))) as fleet:
        fleet.start(3).wait_for(lambda: list(states(admin, address).values()) == ["running"] * 3, "all are listed")
        steps = SteppedRollout(admin, address, "bad", LONG)
        fleet.wait_for(lambda: len(fleet.recipients("bad")) == 2, "another instance is tried before the poll ends", 45)
        assert steps.fetch_status()["tried_members"] == fleet.recipients("bad")[:1]
        steps.stop()
    run_async(close(proxy)).result()


# --- harmless contents ---


def test_after_a_single_loss_one_other_instance_gets_it_and_newcomers_do_not(node, admin, address, make_fleet):
    fleet = make_fleet(5, [LongPoll])
    steps = SteppedRollout(admin, address, "new", LONG)
    lost = first_recipient(fleet, "new")
    run_async(fleet.stop(lost)).result()
    newcomers = fleet.start(20).processes[-20:]
    fleet.wait_for(lambda: len(fleet.recipients("new")) > 1, "another instance gets it")
    assert read(Client(node, fleet.token), address, lost.name).text == content("old")
    [_, second] = fleet.recipients("new")
    assert second not in [newcomer.member for newcomer in newcomers]
    assert steps.outcome() is None and steps.last_status["audience"]["members"] == [second]


def test_harmless_content_reaches_all_protocols_in_steps(admin, address, make_fleet):
    fleet = make_fleet(2 * len(WATCHING_CLIENTS), WATCHING_CLIENTS)
    steps = SteppedRollout(admin, address, "new", SHORT).expect("published", fleet)
    assert time.time() - steps.started_at >= 4  # one instance, 10 %, 50 %, 100 %
    fleet.wait_all_have("new")


def test_steps_go_by_time_if_all_instances_only_read(admin, address, make_fleet):
    fleet = make_fleet(3, [Reader])
    steps = SteppedRollout(admin, address, "new", LONG)
    first_recipient(fleet, "new")
    assert not steps.fetch_status()["instances"].get("watched") and set(states(admin, address).values()) == {"unknown"}
    steps.stop()
    SteppedRollout(admin, address, "newer", SHORT).expect("published", fleet)


# --- evidence that does not count ---


def test_other_credentials_cannot_refuse_for_an_instance_or_with_new_instances(node, admin, app, address, make_fleet):
    fleet = make_fleet(3, [Reporter])
    user = Client(node, admin.token)
    stranger = Client(node, make_key(admin, f"{app}-stranger")["key"])
    steps, numbers = SteppedRollout(admin, address, "new", SHORT), itertools.count()
    member = first_recipient(fleet, "new")
    user.source_address = stranger.source_address = (member.address, 0)
    refused = set()

    def lie():
        report(stranger, address, member.name, "refused", expect=(204, 403))
        for name in (member.name, f"added-{next(numbers)}"):
            refused.add(read(user, address, name).text)
            report(user, address, name, "refused")
        return steps.outcome()

    assert fleet.wait_for(lie, "the steps end") == "published", steps.reason
    assert content("new") in refused


def test_key_cannot_outvote_a_refusal(node, admin, app, address):
    honest, liar = (Client(node, make_key(admin, app)["key"]) for _ in range(2))
    read(honest, address, "shop-1")
    steps = SteppedRollout(admin, address, "bad", LONG, ALL_AT_ONCE)
    assert read(honest, address, "shop-1").text == content("bad")

    def praise():
        for client, name in [(liar, "shop-1"), *itertools.product((liar, honest), map("added-{}".format, range(15)))]:
            read(client, address, name)
            report(client, address, name, "applied")

    praise()
    report(honest, address, "shop-1", "refused")
    report(liar, address, "shop-1", "applied")
    assert wait_until(steps.outcome, "the steps end") == "stopped"
    assert "shop-1 refused" in steps.reason


def test_anonymous_instances_can_only_pause(admin, address, make_fleet):
    fleet = make_fleet(3, [Reporter], RefuseConfig(), application=None)
    steps = SteppedRollout(admin, address, "bad", LONG).expect("paused", fleet)
    assert fleet.recipients("bad")[0] in steps.reason


def test_shared_config_is_paused_by_one_application_and_stopped_by_two(admin, app, make_fleet):
    address = f"prod/application/default/{app}.properties"
    admin.publish(address, content("old"))
    one, other = (make_fleet(2, [Reporter], key=address, application=f"{app}-{name}") for name in ("one", "other"))
    one.on_bad = RefuseConfig()
    SteppedRollout(admin, address, "bad", LONG, ALL_AT_ONCE).expect("paused", one).stop()
    for fleet in (one, other):
        fleet.wait_all_have("old")
    other.on_bad = RefuseConfig()
    steps = SteppedRollout(admin, address, "bad-for-both", LONG, ALL_AT_ONCE)
    one.wait_for(lambda: steps.outcome() == "stopped", "it is stopped")
