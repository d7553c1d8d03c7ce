"""Instances: who is one, their states, and their reports. The times of the states are in the unit tests."""

import contextlib
import hashlib
import json
import os
import select
import subprocess
import time
import urllib.parse

import pytest

from harness import doc_examples
from harness.changes import publish, start_gray
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port, wait_until
from harness.raw_http import RawConnection, request

REPORTS = "/v1/instances/reports"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("instances"), protocols_nacos="true", protocols_nacos_grpc_port=free_port())
    yield node.start()
    node.stop()
    node.check_log()


@pytest.fixture
def address(app):
    return f"dev/{app}/default/application.properties"


class Program:
    """An instance with the address 10.0.0.7, by any protocol. It has the content `pool=5` of `revision`."""

    def __init__(self, node, admin, address):
        self.node, self.admin, self.config_address, self.app = node, admin, address, address.split("/")[1]
        self.revision = admin.publish(address, b"pool=5\n")["revision"]
        self.token = admin.post("/v1/keys", {"application": self.app}, expect=201).json()["key"]
        self.nacos = {"tenant": "dev", "group": self.app, "dataId": "application.properties"}
        self.md5 = hashlib.md5(b"pool=5\n").hexdigest()

    def send(self, target, method="GET", body=None, **headers):
        headers = {"X_Config_Instance": "10.0.0.7"} | headers
        return RawConnection(self.node).send(request(method, target, self.token, body, **headers))

    def read(self, target=None, **headers):
        with self.send(target or config_path(self.config_address), **headers) as connection:
            assert connection.read_response()[0] == 200

    def report(self, state, reason="", **kwargs):
        body = {"state": state, "reason": reason, "configs": [{"address": self.config_address, **kwargs}]}
        Client(self.node, self.token).post(REPORTS, body, headers={"X-Config-Instance": "10.0.0.7"}, expect=204)

    def listed(self, caller=None):
        return (caller or self.admin).items("/v1/instances", address=self.config_address)

    def shows(self, *names):
        return [tuple(item.get(name) for name in names) for item in self.listed()]

    # Each of these begins to wait, and returns the connection.

    def native(self):
        return self.send(f"{config_path(self.config_address)}?after={self.revision}&wait=60s")

    def events(self):
        return self.send(config_path(self.config_address), Accept="text/event-stream", Last_Event_ID=self.revision)

    def prefix(self):
        body = {"wait": "60s", "items": [{"prefix": f"dev/{self.app}/", "revision": self.revision}]}
        return self.send("/v1/watch", "POST", json.dumps(body).encode(), Content_Type="application/json")

    def apollo(self, ip="&ip=10.0.0.7"):
        followed = urllib.parse.quote(json.dumps([{"namespaceName": "application", "notificationId": self.revision}]))
        return self.send(f"/apollo/dev/notifications/v2?appId={self.app}{ip}&notifications={followed}")

    def agollo(self):
        return self.apollo(ip="")

    def nacos_http(self):
        listened = {"Listening-Configs": f"application.properties\2{self.app}\2{self.md5}\2dev\1"}
        return self.send(
            f"/nacos/v1/cs/configs/listener?accessToken={self.token}",
            "POST",
            urllib.parse.urlencode(listened).encode(),
            Content_Type="application/x-www-form-urlencoded",
            Long_Pulling_Timeout="60000",
        )

    def nacos_grpc(self):
        client = NacosGrpc(self.node.host, self.node.settings["protocols_nacos_grpc_port"], self.token)
        client.request("ConfigBatchListenRequest", {"configListenContexts": [self.nacos | {"md5": self.md5}]})
        return client

    def consul(self):
        return self.send(f"/v1/kv/{self.config_address}?index={self.revision}&wait=60s")

    def consul_prefix(self):
        return self.send(f"/v1/kv/dev/{self.app}/?recurse&index={self.revision}&wait=60s")

    WAITS = (native, events, prefix, apollo, agollo, nacos_http, nacos_grpc, consul, consul_prefix)


@pytest.fixture
def program(node, admin, address):
    return Program(node, admin, address)


@pytest.mark.parametrize("wait", Program.WAITS, ids=lambda item: item.__name__)
def test_waiter_runs_with_the_release_that_it_names_and_is_lost_if_it_starts_again_and_again(program, wait):
    connection = wait(program)
    wait_until(lambda: program.shows("release", "state") == [(1, "running")], "it is listed")
    address = program.listed()[0]["ip"]

    def relaunch():
        nonlocal connection
        connection.close()
        program.listed()  # a round trip, in which the node notices the end
        Client(program.node, program.token).get(
            config_path(program.config_address), headers={"X-Config-Instance": address}
        )
        connection = wait(program)
        return program.shows("state") == [("lost",)]

    wait_until(relaunch, "it is lost")
    connection.close()


@pytest.mark.parametrize("wait", Program.WAITS, ids=lambda item: item.__name__)
def test_waiter_runs_with_a_deletion_until_it_is_published(admin, program, wait):
    with contextlib.closing(wait(program)):
        wait_until(lambda: program.shows("state") == [("running",)], "it is listed")
        body = {"edits": [{"address": program.config_address, "remove": True}], "targeting": {"percent": 100}}
        change = admin.post("/v1/changes", body, expect=201).json()
        program.revision, program.md5 = change["start_revision"], ""
        if wait is Program.agollo:
            with program.send(f"/apollo/dev/configs/{program.app}/default/application") as connection:
                assert connection.read_response()[0] == 404
        with contextlib.closing(wait(program)):
            wait_until(lambda: program.shows("change", "behind") == [(change["number"], False)], "it has the deletion")
            publish(admin, change)
            assert program.listed() == []


def test_only_the_first_to_try_a_gray_release_must_ask_again_soon(admin, program):
    other = f"dev/{program.app}/blue/application.properties"
    admin.publish(other, b"pool=1\n")
    start_gray(admin, program.config_address, "pool=9\n", members=["10.0.0.7", "127.0.0.1"])
    got = Client(program.node, program.token).get(
        config_path(program.config_address), headers={"X-Config-Instance": "10.0.0.7"}
    )
    program.revision, program.md5 = int(got.headers["X-Config-Revision"]), hashlib.md5(b"pool=9\n").hexdigest()
    program.read(f"/apollo/dev/configs/{program.app}/default/application?ip=10.0.0.7")
    started_at = time.monotonic()
    with contextlib.ExitStack() as stack:
        target = f"{config_path(program.config_address)}?after={program.revision}&wait=60s"
        control = stack.enter_context(program.send(target, X_Config_Instance="10.0.0.8"))
        waits = [program.native, program.prefix, program.apollo, program.nacos_http, program.consul]
        stream, *polls = (stack.enter_context(wait()) for wait in [program.events, *waits, program.consul_prefix])
        assert [poll.read_response()[0] for poll in polls] == [304, 200, 304, 200, 200, 200]
        with program.send(f"/v1/kv/dev/{program.app}/blue/?recurse&index={program.revision}&wait=60s") as directory:
            assert directory.read_response()[0] == 200, "Spring Cloud Consul goes on to its other folders"
        received = b""
        while b":\n\n" not in received:
            received += (part := stream.socket.recv(4096))
            assert part
        assert time.monotonic() - started_at < 15, "the usual heartbeat; polls are longer"
        assert not select.select([control.socket], [], [], 0)[0]


@pytest.mark.parametrize(
    "target",
    [
        "/v1/merged/dev/{}/default",
        "/spring/dev/{}/default",
        "/apollo/dev/configfiles/json/{}/default/application",
        "/v1/kv/dev/{}/?recurse",
    ],
)
def test_reader_is_listed_in_an_unknown_state(program, target):
    program.read(target.format(program.app))
    assert program.shows("release", "state") == [(1, "unknown")]


def test_pipeline_is_no_instance(node, admin, program, tmp_path):
    token = admin.post("/v1/keys", {"application": program.app, "role": "publisher"}, expect=201).json()["key"]
    Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=token)("get", program.config_address)
    program.token = token
    program.read(f"/v1/kv/{program.config_address}", X_Config_Instance="")
    assert program.listed() == []
    program.read(f"/v1/kv/{program.config_address}?index=1&wait=60s", X_Config_Instance="")
    assert program.shows("protocol", "release") == [("consul", 1)], "a program that waits is one"


def test_refusal_shows_the_earlier_release_and_stays_visible(admin, cli, program):
    program.read()
    refused = admin.publish(program.config_address, b"pool=0\n")["revision"]
    program.read()
    program.report("applied", revision=program.revision)
    assert program.shows("release", "state") == [(2, "unknown")], "that report is about the first release"
    program.report("refused", "the pool\nis empty\x1b" + "!" * 1000, revision=refused)
    [listed] = program.listed()
    assert (listed["release"], listed["state"], listed["refusal"]["release"]) == (1, "refused", 2)
    assert listed["refusal"]["reason"].startswith("the pool is empty\\x1B!") and len(listed["refusal"]["reason"]) < 310
    [count] = admin.get("/v1/instances/counts", query={"address": program.config_address}, expect=200).json()["items"]
    assert (count["release"], count["states"]["refused"]) == (2, 1)
    assert "[0 of 1 instance]  [1 refused]" in cli("history", f"dev/{program.app}").stdout

    admin.publish(program.config_address, b"pool=6\n")
    program.read()
    program.report("applied")
    assert program.shows("release", "state") == [(3, "applied")]
    listed = cli("instances", program.config_address)
    assert "release 2: the pool is empty" in listed.stdout
    assert " last refused release 2: the pool is empty\\x1B" in listed.stderr, "a terminal cuts the table"
    assert "the pool is empty" not in program.node.output()


def test_reason_is_only_for_those_who_may_see_the_content(admin, make_user, program):
    viewer = make_user("viewer")
    program.read()
    program.report("refused", "pool=5")
    assert program.listed(viewer)[0]["refusal"]["reason"] == "pool=5"
    change = start_gray(admin, program.config_address, "pool=9\n", percent=100)
    program.read()
    program.report("refused", "pool=9")
    assert program.listed()[0]["refusal"]["reason"] == "pool=9"
    rejection = program.listed(viewer)[0]["refusal"]
    assert rejection["change"] == change["number"] and "reason" not in rejection


def test_reason_can_quote_an_encrypted_value_of_another_config(admin, make_user, program):
    value = admin.post(f"/v1/encrypt/dev/{program.app}", b"hunter2", expect=200).json()["encrypted"]
    admin.publish(f"dev/{program.app}/default/db.properties", f"password={value}\n")
    program.read()
    program.report("refused", "hunter2 is no port")
    assert "reason" not in program.listed(make_user("developer"))[0]["refusal"]
    assert program.listed()[0]["refusal"]["reason"] == "hunter2 is no port"


def test_report_reaches_only_the_instance_of_its_own_credential(node, admin, program):
    program.read(f"/apollo/dev/configs/{program.app}/default/application?ip=10.0.0.7")
    body = {"state": "refused", "configs": [{"address": program.config_address, "revision": program.revision}]}
    for application, status in ((program.app, 204), ("another", 403)):
        liar = Client(node, admin.post("/v1/keys", {"application": application}, expect=201).json()["key"])
        liar.post(REPORTS, body, headers={"X-Config-Instance": "10.0.0.7"}, expect=status)
    program.report("applied")
    assert sorted(program.shows("protocol", "state")) == [("apollo", "applied"), ("config-center", "refused")]


def test_example_of_the_page_reports(node, admin):
    program = Program(node, admin, "prod/shop/default/application.properties")
    program.config_address = "prod/shop/default/application.yaml"
    admin.publish(program.config_address, b"pool: {size: 0}\n")
    Client(node, program.token).get(
        config_path(program.config_address), headers={"X-Config-Instance": "shop-3"}, expect=200
    )
    [example] = doc_examples.blocks("docs/users/instances.md", "report")
    subprocess.run(["sh", "-c", example], env=os.environ | {"KEY": program.token, "SERVER": node.url}, check=True)
    assert program.shows("instance", "state") == [("shop-3", "refused")]


def test_client_of_apollo_that_has_missed_a_read_is_told_again(admin, program):
    program.read(f"/apollo/dev/configs/{program.app}/default/application?ip=10.0.0.7")
    program.revision = admin.publish(program.config_address, b"pool=6\n")["revision"]
    with program.apollo() as connection:
        status, _, body = connection.read_response()
    assert (status, json.loads(body)[0]["notificationId"]) == (200, program.revision)
    assert program.shows("release", "behind") == [(1, True)]


def test_explain_searches_the_configs_of_a_client_of_nacos(admin, cli, program):
    admin.publish(f"dev/{program.app}/default/order.yaml", b"pool: 7\n")
    query = urllib.parse.urlencode(program.nacos | {"dataId": "order.yaml", "accessToken": program.token})
    program.read("/nacos/v1/cs/configs?" + query)
    source = cli.json("explain", f"dev/{program.app}", "pool", "--instance", "10.0.0.7")["source"]
    assert (source["config"], source["value"]) == (f"dev/{program.app}/default/order.yaml", "7")


def test_list_reports_that_it_is_filling_after_a_restart(make_node, address):
    node = make_node()
    assert "filling" not in log_in(node).get("/v1/instances", expect=200).json()
    node.restart()
    assert log_in(node).get("/v1/instances", expect=200).json()["filling"]


def test_a_list_that_is_filling_does_not_show_that_an_audience_selects_no_instance(make_node, address):
    def warns(name):
        admin = log_in(node)
        admin.get(f"/v1/configs/{address}", headers={"X-Config-Instance": "pod-1"}, expect=200)
        return "selects_no_instance" in start_gray(admin, address, "a: 2\n", name=name, labels=["canray"], percent=50)

    node = make_node()
    log_in(node).publish(address, b"a: 1\n")
    assert warns("before")
    node.restart()
    assert not warns("after")


def test_first_read_with_a_new_key_counts_right_after_the_read_of_somebody_else(make_node):
    node = make_node()
    admin = log_in(node)
    for number in range(25):
        address = f"dev/app{number}/default/a.yaml"
        admin.publish(address, b"a: 1\n")
        with contextlib.closing(Client(node, admin.token)) as person:
            person.read(address)
        created = admin.post("/v1/keys", {"application": f"app{number}"}, expect=201).json()
        with contextlib.closing(Client(node, created["key"])) as instance:
            instance.read(address)
        assert admin.get("/v1/instances", query={"address": address}, expect=200).json()["items"], number
