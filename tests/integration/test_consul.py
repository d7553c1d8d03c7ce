"""Consul's KV API as its clients use it. Its own Go client: test_protocol_clients.py."""

import base64
import json
import threading

import pytest

from harness.client import Client, log_in
from harness.node import TIMEOUT_FACTOR, wait_until


class Consul:
    """Sends requests like a client of Consul, with the token in a separate header."""

    def __init__(self, node, token):
        self.token = token
        self.http = Client(node, validate=False)

    def send(self, method, path, body=None, expect=200):
        return self.http.send(method, "/v1/" + path, body, headers={"X-Consul-Token": self.token}, expect=expect)

    def get(self, key, expect=200):
        return self.send("GET", "kv/" + key, expect=expect)

    def put(self, key, value):
        return self.send("PUT", "kv/" + key, value).json()

    def value(self, key):
        return base64.b64decode(self.get(key).json()[0]["Value"] or "").decode()


def index(response):
    return int(response.headers["X-Consul-Index"])


@pytest.fixture
def consul(node, admin):
    return Consul(node, admin.token)


@pytest.fixture
def prefix(app):
    return f"dev/{app}/default/"


def run_in_background(call):
    responses = []
    thread = threading.Thread(target=lambda: responses.append(call()), daemon=True)
    thread.start()

    def result():
        thread.join(60 * TIMEOUT_FACTOR)
        assert responses, "no answer"
        return responses[0]

    return result


def test_both_protocols_read_what_the_other_published(consul, admin, prefix):
    admin.publish(prefix + "a.yaml", b"a: 1\n")
    assert consul.value(prefix + "a.yaml") == "a: 1\n"
    assert consul.put(prefix + "a.yaml", "a: 2\n") is True
    assert admin.read(prefix + "a.yaml").body == b"a: 2\n"
    assert admin.items("/v1/releases/" + prefix + "a.yaml")[0]["author"] == "admin"


def test_access_key_reads_only_its_application(node, consul, admin, prefix, app):
    consul.put(prefix + "a", "1")
    consul.put("dev/other/default/a", "1")
    key = admin.post("/v1/keys", {"application": app, "environment": "dev"}, expect=201).json()["key"]
    reader = Consul(node, key)
    assert reader.value(prefix + "a") == "1"
    assert reader.get("dev/?keys").json() == [prefix + "a"]
    assert b"Permission denied" in reader.get("dev/other/default/a", expect=403).body
    assert b"Permission denied" in reader.send("PUT", f"kv/{prefix}a", "2", expect=403).body


def test_waiting_client_misses_nothing(node, consul, admin, prefix):
    consul.put(prefix + "n", "0")
    seen, last = index(consul.get(prefix + "n")), 0
    writer = run_in_background(lambda: [Consul(node, admin.token).put(prefix + "n", str(i)) for i in range(1, 51)])
    while last < 50:
        response = consul.get(f"{prefix}n?index={seen}&wait=60s")
        value = int(base64.b64decode(response.json()[0]["Value"]))
        assert value > last and index(response) > seen, "never back, never the same again"
        last, seen = value, index(response)
    assert all(writer())


def test_waiting_clients_continue_after_a_restart(make_node):
    node = make_node()
    consul = Consul(node, log_in(node).token)
    consul.put("dev/shop/default/a", "1")
    seen = index(consul.get("dev/shop/default/a"))
    waiting = run_in_background(lambda: Consul(node, consul.token).get(f"dev/shop/default/a?index={seen}&wait=60s"))
    wait_until(lambda: node.metrics()["config_center_watchers"] == 1, "it waits")
    node.stop()
    assert index(waiting()) == seen, "it is answered before the node ends"
    node.start()
    assert consul.get("dev/shop/default/a").json()[0]["ModifyIndex"] == seen
    waiting = run_in_background(lambda: Consul(node, consul.token).get(f"dev/?recurse&index={seen}&wait=60s"))
    consul.put("dev/shop/default/a", "2")
    assert index(waiting()) > seen


def test_concurrent_check_and_set_transactions_lose_no_update(node, admin, prefix):
    """Four clients count up by check and set, in transactions."""

    def count():
        consul, done = Consul(node, admin.token), 0
        while done < 10:
            pair = consul.get(prefix + "n").json()[0]
            value = str(int(base64.b64decode(pair["Value"])) + 1)
            operation = {
                "Verb": "cas",
                "Key": prefix + "n",
                "Index": pair["ModifyIndex"],
                "Value": base64.b64encode(value.encode()).decode(),
            }
            response = consul.send("PUT", "txn", json.dumps([{"KV": operation}]), expect=(200, 409))
            done += response.status == 200
        return done

    Consul(node, admin.token).put(prefix + "n", "0")
    assert [result() for result in [run_in_background(count) for _ in range(4)]] == [10] * 4
    assert Consul(node, admin.token).value(prefix + "n") == "40"


def test_empty_body_and_form_replace_nothing(node, consul, admin, prefix):
    address = f"{prefix}a.txt"
    admin.publish(address, b"good")
    headers = {"X-Consul-Token": admin.token, "Content-Type": "multipart/form-data; boundary=x"}
    consul.http.put(f"/v1/kv/{address}", b"--x\r\n\r\nvalue\r\n--x--\r\n", headers=headers, expect=400)
    consul.send("PUT", f"kv/{address}", b"", expect=400)
    assert admin.read(address).body == b"good"
    consul.send("PUT", f"kv/{address}?empty=true", b"")
    assert admin.read(address).body == b""


def test_a_setting_allows_empty_values(make_node):
    node = make_node(protocols_consul_allow_empty="true")
    consul = Consul(node, log_in(node).token)
    assert [consul.put("dev/shop/default/a", value) for value in ("1", "")] == [True, True]
    assert consul.value("dev/shop/default/a") == ""


def test_accepts_a_large_value_with_the_token_header_of_consul(consul, prefix):
    value = "x" * 1_000_000
    assert consul.put(prefix + "large.txt", value) is True
    assert consul.value(prefix + "large.txt") == value
    assert len(consul.get(prefix + "?recurse").json()[0]["Value"]) > 1_000_000
    consul.send("PUT", f"kv/{prefix}larger.txt", value * 2, expect=413)


def test_can_be_disabled(make_node):
    node = make_node(protocols_consul="false")
    Consul(node, log_in(node).token).get("dev/?keys", expect=404)
