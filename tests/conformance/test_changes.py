"""How a program gets changes, refuses them, and reports both."""

import json

import pytest

from harness.changes import change_path, start_gray, stop
from harness.client import Client
from harness.conformance.application import Application
from harness.conformance.stub_proxy import response
from harness.conformance.subjects import VERSION, values
from harness.load_balancer import LoadBalancer
from harness.node import wait_until

POSITIVE = "pool.size must be positive"


def test_change_is_applied_and_reported(start, shop):
    shop.publish("hello")
    programs = start(shop).get("hello")
    shop.wait_state(programs, "applied")
    shop.publish("bye", size=2)
    programs.get("bye", size=2)
    shop.wait_state(programs, "applied")


def test_configs_of_one_commit_arrive_together_also_for_concurrent_readers(start, shop):
    def commit(number):
        shop.commit({"a.yaml": f"greeting: n{number}\n", "b.yaml": f"pool: {{size: {number}}}\n"})

    commit(1)
    programs = start(shop).get("n1", size=1)
    for number in range(2, 31):
        commit(number)
        for program in programs:
            program.request_values()
    for program in programs:
        while (size := program.next()["pool"]["size"]) < 30:
            assert program.current == values(f"n{size}", size), program.name


def test_requests_carry_the_cursor_and_the_report(start, shop, stub_proxy):
    def last_request(program, is_expected):
        return wait_until(
            lambda: is_expected(body := stub_proxy.requests(program.name)[-1].json()) and body, "it asks", 12
        )

    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy], labels="blue,zone=a").get("hello")
    cursors = {}
    for program in programs:
        first = stub_proxy.requests(program.name)[0]
        assert first.line == f"POST /v1/merged/{shop.path}/default HTTP/1.1"
        assert first.headers["User-Agent"] == f"config-center-{program.name}/{VERSION}"
        assert first.headers["X-Config-Labels"] == "blue,zone=a"
        assert not {"after", "wait", "applied", "refusal"} & set(first.json()), program.name
        body = last_request(program, lambda body: "wait" in body)
        assert (body["wait"], body["applied"], body.get("refusal")) == ("10s", body["after"], None), program.name
        cursors[program.name] = body["after"]

    shop.publish("bad", size=0)
    for program in programs:
        body = last_request(program, lambda body: "refusal" in body)
        assert body["applied"] == cursors[program.name] != body["after"], program.name

    shop.publish("bye")
    for program in programs.get("bye"):
        body = last_request(program, lambda body: body["applied"] != cursors[program.name])
        assert (body["applied"], body.get("refusal")) == (body["after"], None), program.name


def test_wait_without_a_change_is_repeated_on_the_same_connection(start, shop, stub_proxy):
    shop.publish("hello")
    programs = start(shop, servers=[stub_proxy]).get("hello")
    stub_proxy.respond_with(response(204), response(204), response(204), b"").wait_for(programs, 4)
    for program in programs:
        assert len({(request.connection, request.body) for request in stub_proxy.requests(program.name)}) == 1, (
            program.name
        )
    programs.assert_values_unchanged()


@pytest.mark.parametrize(
    "content, reason",
    [
        pytest.param({"greeting": "bad", "size": 0}, POSITIVE, id="check"),
        pytest.param({"greeting": "bad", "size": "many"}, "size", id="wrong type"),
        pytest.param({"greeting": "bad", "size": 1.5}, "size", id="fraction"),
        pytest.param({"greeting": "throw in check"}, "", id="exception in the check"),
    ],
)
def test_refused_change_keeps_the_old_values_and_is_reported(start, shop, content, reason):
    shop.publish("hello")
    programs = start(shop).get("hello")
    shop.publish(**content)
    shop.wait_state(programs, "refused", reason)
    programs.assert_values_unchanged()
    shop.publish("corrected")
    programs.get("corrected")
    shop.wait_state(programs, "applied")


def test_report_reaches_a_node_that_has_restarted(start, make_node):
    node = make_node()
    shop = Application.at(node)
    shop.publish("hello")
    programs = start(shop).get("hello")
    shop.publish("bad", size=0)
    shop.wait_state(programs, "refused", POSITIVE)
    node.kill()
    node.start()
    shop.wait_state(programs, "refused", POSITIVE)
    programs.assert_values_unchanged()


def test_secret_arrives_in_clear_text_and_is_in_no_reason_or_log(start, shop):
    shop.publish("t0ps3cret", secret="true")
    programs = start(shop).get("t0ps3cret")
    shop.publish("t0ps3cret", size="s3cret-too")
    listed = shop.wait_state(programs, "refused")
    for program in programs:
        assert "s3cret" not in program.log() + json.dumps(listed[program.name]), program.name


@pytest.mark.parametrize("selected_by", ["name", "label"])
def test_gray_release_reaches_only_the_selected_instances(start, shop, selected_by):
    shop.publish("hello")
    others = start(shop).get("hello")
    canaries = start(shop, instance="{name}-canary", labels="zone=a,blue").get("hello")
    audience = (
        {"labels": ["blue"]}
        if selected_by == "label"
        else {"members": [f"{canary.name}-canary" for canary in canaries]}
    )
    change = start_gray(shop.admin, shop.config, "greeting: gray\n", **audience)
    canaries.get("gray")
    stop(shop.admin, change)
    canaries.get("hello")
    shop.publish("bye")
    others.get("bye")


def test_rollout_of_a_refused_content_is_stopped_and_ends_no_instance(start, cluster, closing, tmp_path):
    def roll_out(*content, every, **kwargs):
        admin.put(
            "/v1/environments/prod", {"steps": {"instances": 1, "percents": [100], "interval": every}}, expect=200
        )
        path = change_path(shop.publish(*content, **kwargs)["changes"][0])
        return wait_until(lambda: (now := admin.get(path).json())["state"] != "rolling_out" and now, "it ends")

    balancer = closing(LoadBalancer(tmp_path / "haproxy", [node.port for node in cluster])).start()
    admin = Client(balancer, cluster.token, validate=False)
    shop = Application(admin)
    shop.publish("hello")
    programs = start(shop, servers=[f"http://{balancer.address}"]).get("hello")
    shop.wait_state(programs, "applied")

    rollout = roll_out("bad", size=0, every="1h")
    assert rollout["state"] == "stopped", rollout
    listed = shop.wait_state(programs, "applied")
    [reason] = [item["refusal"]["reason"] for item in listed.values() if item.get("refusal")]
    assert POSITIVE in reason
    programs.assert_values_unchanged()

    rollout = roll_out("good", every="2s")
    assert rollout["state"] == "published", rollout
    programs.get("good")
