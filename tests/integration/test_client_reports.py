"""A program that reads with another product's client reports in that client's terms, as our Spring Boot starter does:
docs/reference/client-protocol.md."""

import base64
import hashlib
import http.server
import threading
import time

import pytest

from harness.accounts import make_key
from harness.apollo import signature
from harness.changes import read, start_gray
from harness.client import Client, config_path, releases_path
from harness.encryption import encrypt
from harness.node import Node, wait_until

NAME = "application.properties"


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("reports"), protocols_nacos="true", notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


class Reader:
    """`read()` returns the version of the application's config, and `report()` sends it as the starter does."""

    def __init__(self, node, application, key):
        self.client, self.application, self.key = Client(node, validate=False), application, key

    def get(self, path):
        response = self.client.get(path, headers=self.headers(path), expect=(200, 404))
        self.has_config = "retries" in response.text or base64.b64encode(b"retrie") in response.body
        return response

    def report(self, expect=200, members=None, **versions):
        path, config = self.target()
        body = {"configs": [config | versions], **(members or {})}
        return self.client.post(path, body, headers=self.headers(path), expect=expect)


class Apollo(Reader):
    def headers(self, path):
        return signature(self.key, path)

    def read(self):
        response = self.get(f"/apollo/dev/configs/{self.application}/default/application?ip=10.0.0.7")
        return response.json().get("releaseKey", "")

    def target(self):
        return f"/apollo/dev/reports/{self.application}/default?ip=10.0.0.7", {"name": "application"}


class Nacos(Reader):
    def headers(self, path):
        return {"username": "key", "password": self.key, "X-Config-Instance": "10.0.0.7"}

    def read(self):
        response = self.get(f"/nacos/v1/cs/configs?tenant=dev&group={self.application}&dataId={NAME}")
        return hashlib.md5(response.body).hexdigest() if response.status == 200 else ""

    def target(self):
        return "/nacos/v1/cs/reports?tenant=dev", {"name": NAME, "group": self.application}


class Consul(Reader):
    def headers(self, path):
        return {"X-Consul-Token": self.key}

    def read(self):
        response = self.get(f"/v1/kv/dev/{self.application}/?recurse")
        return response.headers["X-Consul-Index"] if response.status == 200 else ""

    def target(self):
        return "/v1/kv-reports", {"name": f"dev/{self.application}/"}


class Spring(Reader):
    def headers(self, path):
        return {"X-Config-Token": self.key}

    def read(self):
        return self.get(f"/spring/dev/{self.application}/default").json()["version"] or ""

    def target(self):
        return "/spring/dev/reports", {"name": f"{self.application}/default"}


@pytest.fixture
def address(admin, app):
    admin.publish(address := f"dev/{app}/default/{NAME}", "retries=1\n")
    return address


@pytest.fixture
def key(admin, app, address):
    return make_key(admin, app, environment="dev")["key"]


@pytest.fixture(params=[Apollo, Nacos, Consul, Spring])
def reader(request, node, app, key):
    return request.param(node, app, key)


def test_a_query_tells_a_rollback_from_a_publish(admin, address, reader):
    def is_rollback(applied):
        return reader.report(members={"query": True}, received=reader.read(), applied=applied).json()["rollback"]

    first = reader.read()
    admin.publish(address, "retries=2\n")
    assert not is_rollback(first)
    second = reader.read()
    admin.post(releases_path(address), query={"rollback": 1}, expect=200)
    assert is_rollback(second)
    restored = reader.read()
    admin.publish(address, "retries=3\n")
    assert not is_rollback(restored)
    assert is_rollback(second)


def test_a_query_finds_a_rollback_from_before_a_restart(node, admin, app, address, reader):
    admin.publish(address, f"retries=2\npassword={encrypt(admin, f'dev/{app}', 'hunter22')}\n")
    applied = reader.read()
    admin.post(releases_path(address), query={"rollback": 1}, expect=200)
    admin.publish(address, "retries=3\n")
    node.restart()
    assert reader.report(members={"query": True}, received=reader.read(), applied=applied).json()["rollback"]


def test_a_query_names_the_passwords_that_spring_could_change(admin, app, address, reader):
    values = ["k9${x:y}T2", "é#{1+1}", "hunter22"]
    lines = [f"p{n}={encrypt(admin, f'dev/{app}', value)}\n" for n, value in enumerate(values)]
    admin.publish(address, "retries=${other:1}\n" + "".join(lines))
    response = reader.report(members={"query": True}, received=reader.read())
    assert [base64.urlsafe_b64decode(each + "==").decode() for each in response.json()["passwords"]] == values[:2]
    assert "no-store" in response.headers["Cache-Control"]

    reader.key = make_key(admin, app, environment="dev", secrets=False)["key"]
    # Spring's protocol merges the configs to name them, so it refuses this key as it does for a read.
    response = reader.report(403 if isinstance(reader, Spring) else 200, members={"query": True}, received="")
    assert not response.json().get("passwords")


@pytest.mark.parametrize("event", ["publish", "delete"])
def test_a_query_names_the_passwords_of_what_was_replaced_after_the_read(admin, app, address, reader, event):
    def ask(received):
        passwords = reader.report(members={"query": True}, received=received).json()["passwords"]
        return [base64.urlsafe_b64decode(each + "==").decode() for each in passwords]

    admin.publish(address, f"password={encrypt(admin, f'dev/{app}', 'k9${x:y}T2')}\n")
    received = reader.read()
    admin.publish(address, "retries=2\n")
    if event == "delete":
        admin.delete(config_path(address), expect=200)
    else:
        assert ask(reader.read()) == []
    assert ask(received) == ["k9${x:y}T2"]


def find_instance(admin, address):
    [instance] = admin.items("/v1/instances", address=address)
    return instance


def test_a_report_reaches_the_instance_that_reads(admin, reader, address):
    good = reader.read()
    assert reader.report(received=good, applied=good).json() == {"interval": 10}
    assert find_instance(admin, address)["state"] == "applied"

    admin.publish(address, "retries=-1\n")
    reader.report(received=reader.read(), applied=good, members={"refusal": "retries violates @Min(1)"})
    instance = find_instance(admin, address)
    assert (instance["state"], instance["refusal"]["reason"]) == ("refused", "retries violates @Min(1)")

    admin.publish(address, "retries=2\n")
    better = reader.read()
    reader.report(received=better, applied=better)
    assert find_instance(admin, address)["state"] == "applied"


def test_a_late_report_says_nothing_about_newer_content(admin, reader, address):
    good = reader.read()
    admin.publish(address, "retries=-1\n")
    bad = reader.read()
    admin.publish(address, "retries=2\n")
    reader.read()
    reader.report(received=bad, applied=good, members={"refusal": "no"})
    assert find_instance(admin, address)["state"] == "unknown"


def test_a_refusal_stops_a_change_and_work_is_reported_more_often_meanwhile(admin, reader, address):
    good, process = reader.read(), {"id": "1", "healthy": True}
    change = start_gray(admin, address, "retries=-1\n", percent=100)
    response = reader.report(received=reader.read(), applied=good, members={"refusal": "no", "process": process})
    assert response.json() == {"interval": 2}
    wait_until(lambda: read(admin, change)["state"] == "stopped", "the change is stopped")
    evidence = read(admin, change)["evidence"]
    assert [evidence[level] for level in ("healthy", "validated", "running", "unobserved")] == [0, 0, 0, 0]


def test_a_refused_deletion_is_stopped(admin, reader, address):
    good = reader.read()
    body = {"edits": [{"address": address, "remove": True}], "targeting": {"percent": 100}}
    change = admin.post("/v1/changes", body, expect=201).json()
    reader.report(received=reader.read(), applied=good, members={"refusal": "retries is missing"})
    wait_until(lambda: read(admin, change)["state"] == "stopped", "the change is stopped")


@pytest.mark.long
@pytest.mark.parametrize("action", ["create", "delete"])
@pytest.mark.parametrize("protocol", [Apollo, Nacos, Consul, Spring])
def test_failing_requests_stop_a_change_that_creates_or_deletes_a_config(node, admin, app, protocol, action):
    address = f"dev/{app}/default/{NAME}"
    admin.publish(*((address, "retries=1\n") if action == "delete" else (f"dev/{app}/other/notes.txt", "notes\n")))
    reader = protocol(node, app, make_key(admin, app, environment="dev")["key"])
    requests = {"completed": 0, "failed": 0}

    def work():
        time.sleep(0.3)
        version = reader.read()
        requests["completed"] += 30
        requests["failed"] += 30 if reader.has_config == (action == "create") else 0
        reader.report(received=version, applied=version, members={"process": {"id": "1", "requests": requests}})

    for _ in range(5):
        work()
    edit = {"address": address} | ({"remove": True} if action == "delete" else {"content": "retries=0\n"})
    targeting = {"steps": {"percents": [100], "interval": "6s", "then_publish": True}}
    change = admin.post("/v1/changes", {"edits": [edit], "targeting": targeting}, expect=201).json()
    stop = wait_until(lambda: work() or read(admin, change).get("stop"), "the change is stopped", 20)
    assert (stop["kind"], read(admin, change)["evidence"]["experiment"]["result"]) == ("failing", "cause")


@pytest.mark.parametrize("protocol", [Apollo, Nacos, Consul, Spring])
def test_work_is_reported_more_often_while_others_try_a_new_config(node, admin, app, protocol):
    admin.publish(f"dev/{app}/other/notes.txt", "retries=1\n")
    reader = protocol(node, app, make_key(admin, app, environment="dev")["key"])
    start_gray(admin, f"dev/{app}/default/{NAME}", "retries=0\n", members=["another"])
    version, process = reader.read(), {"id": "1", "healthy": True}
    assert reader.report(received=version, applied=version, members={"process": process}).json() == {"interval": 2}


@pytest.mark.parametrize("protocol", [Consul, Spring])
def test_a_refusal_counts_only_against_the_configs_that_have_changed(node, admin, app, key, address, protocol):
    admin.publish(other := address.replace(".properties", ".yaml"), "pool: 1\n")
    reader = protocol(node, app, key)
    good = reader.read()
    admin.publish(other, "pool: 0\n")
    reader.report(received=reader.read(), applied=good, members={"refusal": "no"})
    assert [find_instance(admin, each)["state"] for each in (address, other)] == ["applied", "refused"]


def test_the_key_of_another_application_reports_nothing(node, admin, app, reader, address):
    version = reader.read()
    admin.publish(f"dev/{app}-other/default/{NAME}", "a=1\n")
    stranger = type(reader)(node, app, make_key(admin, f"{app}-other", environment="dev")["key"])
    stranger.report(expect=(200, 401, 403), received=version, members={"refusal": "no"})
    assert find_instance(admin, address)["state"] == "unknown"


def test_a_report_without_configs_is_rejected(reader):
    reader.report(expect=400, members={"configs": []})


def test_a_refresh_that_fails_is_a_refusal(node, admin, app, key, address):
    reader = Spring(node, app, key)
    reader.read()

    class Actuator(http.server.BaseHTTPRequestHandler):
        def do_POST(self):
            is_bad = b"many" in reader.get(f"/spring/dev/{app}/default").body
            self.send_response(500 if is_bad else 200)
            self.end_headers()

    with http.server.HTTPServer(("127.0.0.1", 0), Actuator) as service:
        threading.Thread(target=service.serve_forever, args=(0.05,), daemon=True).start()
        receiver = {"address": f"http://127.0.0.1:{service.server_port}", "form": "spring-refresh"}
        admin.put(f"/v1/notifications/subscriptions/{app}", receiver | {"application": app}, expect=201)
        change = start_gray(admin, address, "retries=many\n", percent=100)
        stop = wait_until(lambda: read(admin, change).get("stop"), "the change is stopped")
        assert (stop["kind"], stop["instances"]) == ("refused", ["127.0.0.1"])
        wait_until(lambda: find_instance(admin, address)["state"] != "refused", "the next refresh works")
        service.shutdown()


@pytest.mark.parametrize(
    ("name", "readers"), [("application-default.yaml", 1), ("application-other.yaml", 0), ("application.txt", 0)]
)
def test_a_spring_report_counts_only_for_new_configs_that_its_sender_would_read(node, admin, app, key, name, readers):
    reader = Spring(node, app, key)
    version = reader.read()
    reader.report(received=version, applied=version, members={"process": {"id": "1", "healthy": True}})
    change = start_gray(admin, f"dev/{app}/default/{name}", "retries: 0\n", percent=100)
    assert read(admin, change)["instances"]["total"] == readers


@pytest.mark.parametrize("directive", ["spring.profiles.group.default=mq", "spring.config.import=application-mq.yaml"])
def test_a_spring_report_counts_for_new_configs_that_a_directive_selects(node, admin, app, key, address, directive):
    admin.publish(address, directive)
    reader = Spring(node, app, key)
    version = reader.read()
    reader.report(received=version, applied=version, members={"process": {"id": "1", "healthy": True}})
    change = start_gray(admin, f"dev/{app}/default/application-mq.yaml", "retries: 0\n", percent=100)
    assert read(admin, change)["instances"]["total"] == 1
