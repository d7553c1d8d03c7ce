"""Gray releases: content for some instances first, identical through every protocol. The instances have different
addresses, which a trusted proxy forwards."""

import base64
import http.server
import json
import threading
import urllib.parse

import pytest

from harness.backups import back_up
from harness.client import Client, config_path, log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import Node, free_port, wait_until
from harness.receivers import Endpoint
from harness.terminal import run_on_terminal
from harness.watchers import BackgroundCall, wait_for_watchers

MAIN, GRAY = b"color=main\n", b"color=gray\n"
ADDRESSES = [f"10.9.0.{number}" for number in range(1, 101)]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(
        tmp_path_factory.mktemp("gray"),
        protocols_nacos="true",
        notifications_receivers="any",
        server_trusted_proxies="127.0.0.1/32",
    ).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def address(app):
    return f"dev/{app}/default/application.properties"


@pytest.fixture
def cli(node, admin, tmp_path):
    return Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)


def gray(key):
    return "/v1/gray/" + key


def start(admin, address, name="canary", content=GRAY, **rule):
    return admin.put(gray(address), {"content": content.decode(), **rule}, query={"gray": name}, expect=201).json()


class Instance:
    """An instance that reads with an access key of its application, with any protocol."""

    def __init__(self, node, admin, key, address="10.9.0.1", access_key=None, **headers):
        self.config_address, self.address = key, address
        self.app = key.split("/")[1]
        self.access_key = access_key or admin.post("/v1/keys", {"application": self.app}, expect=201).json()["key"]
        self.http = Client(node, validate=False)
        self.headers = {
            "Authorization": f"Bearer {self.access_key}",
            "X-Forwarded-For": address,
            **{name.replace("_", "-"): value for name, value in headers.items()},
        }

    def at(self, address):
        return Instance(self.http.node, None, self.config_address, address, self.access_key)

    def get(self, path, expect=200, **query):
        target = path + ("?" + urllib.parse.urlencode(query) if query else "")
        return self.http.get(target, headers=self.headers, expect=expect)

    def native(self):
        return self.get(config_path(self.config_address)).body

    def merged(self):
        return keys(self.get(f"/v1/merged/dev/{self.app}/default").json()["keys"])

    def apollo(self):
        return keys(
            self.get(f"/apollo/dev/configs/{self.app}/default/application", ip=self.address).json()["configurations"]
        )

    def apollo_file(self):
        return keys(self.get(f"/apollo/dev/configfiles/json/{self.app}/default/application", ip=self.address).json())

    def nacos(self):
        return self.get("/nacos/v1/cs/configs", dataId="application.properties", group=self.app).body

    def spring(self):
        return keys(self.get(f"/spring/dev/{self.app}/default").json()["propertySources"][0]["source"])

    def spring_file(self):
        return self.get(f"/spring/dev/{self.app}/default/default/application.properties").body

    def consul(self):
        return self.get(f"/v1/kv/{self.config_address}", raw="").body

    def consul_prefix(self):
        [pair] = self.get(f"/v1/kv/dev/{self.app}/", recurse="").json()
        return base64.b64decode(pair["Value"])

    def consul_transaction(self):
        result = self.http.put(
            "/v1/txn", [{"KV": {"Verb": "get", "Key": self.config_address}}], headers=self.headers, expect=200
        )
        return base64.b64decode(result.json()["Results"][0]["KV"]["Value"])

    WAYS = (native, merged, apollo, apollo_file, nacos, spring, spring_file, consul, consul_prefix, consul_transaction)


def keys(found):
    return "".join(f"{name}={value}\n" for name, value in found.items()).encode()


@pytest.fixture
def instance(node, admin, address):
    admin.publish(address, MAIN)
    return Instance(node, admin, address)


def find_recipients(instance, content=GRAY, addresses=ADDRESSES):
    return {address for address in addresses if instance.at(address).native() == content}


def test_an_instance_gets_the_same_release_through_every_protocol(admin, instance, address):
    start(admin, address, percent=50)
    have = find_recipients(instance, addresses=ADDRESSES[:20])
    assert 5 <= len(have) <= 15
    for ip in ADDRESSES[:20]:
        client = instance.at(ip)
        for method in Instance.WAYS:
            assert method(client) == (GRAY if ip in have else MAIN), (method.__name__, ip)
    admin.put(gray(address), {"content": "color=gray\nsize=2\n"}, query={"gray": "canary"}, expect=200)
    for ip in ADDRESSES[:20]:
        for method in Instance.WAYS:
            assert method(instance.at(ip)) == (b"color=gray\nsize=2\n" if ip in have else MAIN), (
                method.__name__,
                ip,
            )


def test_users_see_the_published_content_by_default(admin, instance, address, make_user):
    start(admin, address)
    assert instance.native() == GRAY
    assert admin.read(address).body == MAIN
    assert admin.read(address, gray="canary").body == GRAY
    assert admin.read(address, gray="canary").headers["X-Config-Gray"] == "canary"
    assert instance.get(config_path(address), gray="main").body == MAIN
    assert admin.get(config_path(address), headers={"X-Config-Instance": "shop-1"}).body == GRAY, (
        "it says that it is an instance"
    )
    admin.get(config_path(address), query={"gray": "none"}, expect=404)
    make_user("viewer").get(config_path(address), query={"gray": "canary"}, expect=403)
    instance.get(config_path(address), gray="canary", expect=403)


@pytest.fixture
def make_user(node, admin, app):
    def make(role):
        name = f"{role}-{app}"
        admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
        admin.post(f"/v1/users/{name}/grants", {"role": role}, expect=200)
        return log_in(node, name, "a good password")

    return make


def test_selects_instances_by_label_address_or_name(node, admin, instance, address):
    start(admin, address, "blue", b"color=blue\n", labels=["blue"], addresses=["10.7.0.0/16"])
    start(admin, address, "all", b"color=all\n", percent=100)

    def read_contents(ip="10.9.0.1", **headers):
        return Instance(node, None, address, ip, instance.access_key, **headers).native()

    assert read_contents() == b"color=all\n"
    assert read_contents(X_Config_Labels="green, blue") == b"color=blue\n", "what names labels is tried first"
    assert read_contents("10.7.3.4") == b"color=blue\n"
    admin.delete(gray(address), query={"gray": "all"}, expect=200)
    start(admin, address, "half", b"color=half\n", percent=50)
    by_name = {name: read_contents(X_Config_Instance=name) for name in (f"shop-{number}" for number in range(20))}
    assert set(by_name.values()) == {b"color=half\n", MAIN}, "one address, many instances"
    listed = {
        item["instance"]: item["gray"] for item in admin.items("/v1/instances", address=address) if item["instance"]
    }
    assert listed == {name: "half" if content != MAIN else "" for name, content in by_name.items()}


def test_address_as_instance_name_selects_the_same_instance(node, admin, instance, address):
    """As with CONFIG_CENTER_INSTANCE=$POD_IP, behind another address."""
    start(admin, address, percent=50)
    for ip in ADDRESSES[:50]:
        named = Instance(node, None, address, "10.8.0.1", instance.access_key, X_Config_Instance=ip)
        assert named.native() == instance.at(ip).apollo_file(), ip


def test_waiting_clients_are_notified_only_of_their_own_changes(node, admin, instance, address):
    """By long polls of each protocol; a poll that is answered at once would not wait."""
    start(admin, address, percent=50)
    have = sorted(find_recipients(instance, addresses=ADDRESSES[:20]))
    others = sorted(set(ADDRESSES[:20]) - set(have))
    concerned, unconcerned = instance.at(have[0]), instance.at(others[0])

    def polls(one):
        revision = one.get(config_path(address)).revision
        index = int(one.get(f"/v1/kv/{address}").headers["X-Consul-Index"])
        text = GRAY if one is concerned else MAIN
        import hashlib

        listened = f"application.properties\x02{one.app}\x02{hashlib.md5(text).hexdigest()}\x01"
        notifications = json.dumps([{"namespaceName": "application", "notificationId": revision}])

        def nacos():
            body = urllib.parse.urlencode({"Listening-Configs": listened}).encode()
            headers = {
                **one.headers,
                "Long-Pulling-Timeout": "30000",
                "Content-Type": "application/x-www-form-urlencoded",
            }
            return (
                Client(node, validate=False)
                .post("/nacos/v1/cs/configs/listener", body, headers=headers, expect=200)
                .text
            )

        def another():
            return instance.at(one.address)  # a connection of its own

        return {
            "native": BackgroundCall(lambda: another().get(config_path(address), after=revision, wait="60s").status),
            "consul": BackgroundCall(
                lambda: int(another().get(f"/v1/kv/{address}", index=index, wait="60s").headers["X-Consul-Index"])
            ),
            "apollo": BackgroundCall(
                lambda: (
                    another()
                    .get("/apollo/dev/notifications/v2", appId=one.app, ip=one.address, notifications=notifications)
                    .status
                )
            ),
            "nacos": BackgroundCall(nacos),
        }

    wait_for_watchers(node, 0)
    waiting, undisturbed = polls(concerned), polls(unconcerned)
    wait_for_watchers(node, 8)
    changed = admin.put(gray(address), {"content": "color=gray 2\n"}, query={"gray": "canary"}, expect=200).json()[
        "revision"
    ]
    assert waiting["native"].result() == 200 and waiting["apollo"].result() == 200
    assert waiting["consul"].result() == changed
    assert "application.properties" in waiting["nacos"].result()
    wait_for_watchers(node, 4)
    assert all(poll.running() for poll in undisturbed.values())
    admin.publish(address, b"color=main 2\n")
    assert undisturbed["native"].result() == 200 and undisturbed["apollo"].result() == 200
    assert undisturbed["consul"].result() > changed
    assert "application.properties" in undisturbed["nacos"].result()


def test_raising_the_percentage_keeps_the_current_instances(admin, instance, address):
    start(admin, address, percent=10)
    had = find_recipients(instance)
    for percent in (30, 31.5, 80):
        admin.put(gray(address), {"percent": percent}, query={"gray": "canary"}, expect=200)
        have = find_recipients(instance)
        assert had <= have
        assert abs(len(have) - percent) < 6
        had = have
    rejected = admin.put(gray(address), {"content": "x=1\n", "percent": 30}, query={"gray": "other"}, expect=412)
    assert rejected.json()["error"]["details"] == {"left": 20}


def test_promotion_does_not_revert_a_later_publish(admin, address):
    admin.publish(address, MAIN)
    start(admin, address)
    admin.publish(address, b"color=main\nfix=1\n")
    rejected = admin.post(gray(address), query={"gray": "canary"}, expect=412)
    assert "release 1" in rejected.text and rejected.json()["error"]["details"]["release"] == 2
    assert admin.read(address).body == b"color=main\nfix=1\n"
    admin.put(gray(address), {"content": "color=gray\nfix=1\n"}, query={"gray": "canary"}, expect=200)
    admin.post(gray(address), query={"gray": "canary"}, expect=200)
    assert admin.read(address).body == b"color=gray\nfix=1\n"


def test_promotion_changes_nothing_for_instances_that_had_it(admin, instance, address):
    start(admin, address, percent=50)
    have = sorted(find_recipients(instance, addresses=ADDRESSES[:20]))
    before = instance.at(have[0]).get(config_path(address))
    released = admin.post(gray(address), query={"gray": "canary", "comment": "no errors"}, expect=200).json()
    assert released["release"] == 2
    assert admin.read(address).body == GRAY
    after = instance.at(have[0]).get(config_path(address))
    assert (after.etag, after.revision, after.body) == (before.etag, before.revision, GRAY)
    assert find_recipients(instance, addresses=ADDRESSES[:20]) == set(ADDRESSES[:20])
    assert admin.get("/v1/gray", query={"address": address}, expect=200).json()["items"] == []
    latest = admin.get(f"/v1/releases/{address}", expect=200).json()["items"][0]
    assert latest["comment"] == "no errors"
    assert [
        record["action"] for record in admin.items("/v1/audit", target=address) if record["action"].startswith("gray.")
    ] == [
        "gray.promote",
        "gray.start",
    ]


def test_survives_restarts_and_restores(make_node, tmp_path):
    node = make_node(server_trusted_proxies="127.0.0.1/32")
    admin = log_in(node)
    config_address = "dev/shop/default/application.properties"
    admin.publish(config_address, MAIN)
    admin.publish("dev/shop/default/secret.properties", b"password=old\n", secret="true")
    start(admin, config_address, percent=30)
    start(admin, config_address, "second", b"color=second\n", percent=30)
    start(admin, "dev/shop/default/secret.properties", content=b"password=new\n", percent=50)
    admin.publish(config_address, b"color=main 2\n")
    instance = Instance(node, admin, config_address)

    def read_contents(one):
        responses = {address: one.at(address).get(config_path(config_address)) for address in ADDRESSES}
        return {address: (response.body, response.revision, response.etag) for address, response in responses.items()}

    before = read_contents(instance)
    assert {body for body, _, _ in before.values()} == {GRAY, b"color=second\n", b"color=main 2\n"}
    node.restart()
    assert read_contents(instance) == before
    assert b"password=new" not in (node.data / "state.db").read_bytes(), "it is encrypted"
    cli = Command(tmp_path / "home")
    backup = back_up(cli, node, tmp_path / "backups")
    admin.delete(gray(config_address), query={"gray": "canary"}, expect=200)
    target = make_node(start=False, name="there", server_trusted_proxies="127.0.0.1/32")
    encryption = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=encryption)
    restoring("backup", "restore", backup["file"], "--data-dir", target.data, "--yes")
    target.start()
    restored = read_contents(Instance(target, log_in(target), config_address))
    assert {address: value[0] for address, value in restored.items()} == {
        address: value[0] for address, value in before.items()
    }
    assert min(item[1] for item in restored.values()) > max(item[1] for item in before.values()), "each is told again"


def test_secret_configs_have_secret_gray_releases(node, admin, instance, address, make_user):
    admin.publish(address, b"password=old\n", secret="true")
    started = start(admin, address, content=b"password=new\n", percent=50)
    assert started["secret"] and started["size"] == 0
    publisher = make_user("publisher")
    [displayed] = publisher.get("/v1/gray", query={"address": address}, expect=200).json()["items"]
    assert (displayed["size"], displayed["md5"], displayed["sha256"]) == (0, "", "")
    assert publisher.read(address, gray="canary").body == b"***"
    assert admin.read(address, gray="canary").body == b"password=new\n"
    publisher.put(gray(address), {"content": "***\n"}, query={"gray": "canary"}, expect=400)
    instance.get(config_path(address), expect=200)  # masked: an access key of a viewer
    admin.post(gray(address), query={"gray": "canary"}, expect=200)
    assert admin.read(address).body == b"password=new\n"
    assert admin.read(address).headers["X-Config-Secret"] == "true"


def test_deletion_of_the_config_ends_it(admin, instance, address):
    start(admin, address)
    admin.delete(config_path(address), expect=200)
    instance.get(config_path(address), expect=404)
    assert admin.get("/v1/gray", query={"address": address}, expect=200).json()["items"] == []
    admin.put(gray(address), {"content": "a=1\n"}, query={"gray": "canary"}, expect=404)
    admin.publish(address, b"color=new\n")
    assert instance.native() == b"color=new\n"


def test_rejects_invalid_requests(admin, instance, address):
    for body, reason in (
        ({"content": "a=1\n", "percent": 0}, "invalid_gray_percent"),
        ({"content": "a=1\n", "percent": "20"}, "json_number"),
        ({"content": "a=1\n", "addresses": ["10.0.0.1/8"]}, "invalid_gray_address"),
        ({"content": "a=1\n", "labels": ["a,b"]}, "invalid_gray_label"),
        ({"content": "a=1\n", "steps": {"percents": [50, 20], "every": "1m"}}, "gray_steps_not_increasing"),
        (
            {"content": "a=1\n", "steps": {"percents": [50], "every": "1m", "prometheus": "p"}},
            "gray_guard_query_incomplete",
        ),
        ({"content": ""}, "empty_content_replaces_version"),
        ({"nonsense": 1}, "unknown_member"),
    ):
        rejected = admin.put(gray(address), body, query={"gray": "canary"}, expect=400)
        assert has_reason(rejected, reason), (body, rejected)
    malformed = admin.put(gray(address), {"content": "{", "format": "json"}, query={"gray": "canary"}, expect=400)
    assert "application.properties" in malformed.error[1]
    admin.put(gray(address), {"content": "a=1\n"}, query={"gray": "main"}, expect=400)
    admin.put(gray(address), {"content": "a=1\n"}, expect=400)
    admin.put(gray(address), {"percent": 10}, query={"gray": "canary"}, expect=404)


def test_conditional_write_uses_the_revision_of_the_instance(node, admin, instance, address):
    """For an instance with a gray release, the revision of the published content can differ from that of others."""
    pipeline = admin.post("/v1/keys", {"application": instance.app, "role": "publisher"}, expect=201).json()["key"]
    start(admin, address, percent=50)
    have = sorted(find_recipients(instance, addresses=ADDRESSES[:20]))
    writer = Instance(node, None, address, have[0], pipeline)
    tag = writer.get(config_path(address)).etag
    rejected = writer.http.put(
        config_path(address), b"color=mine\n", headers={**writer.headers, "If-Match": tag}, expect=412
    )
    assert has_reason(rejected, "instance_has_gray_release", name="canary")
    admin.delete(gray(address), query={"gray": "canary"}, expect=200)
    back = writer.get(config_path(address))
    assert back.body == MAIN and back.revision > admin.read(address).revision
    writer.http.put(
        config_path(address), b"color=mine\n", headers={**writer.headers, "If-Match": back.etag}, expect=200
    )
    index = writer.get(f"/v1/kv/{address}").json()[0]["ModifyIndex"]
    assert (
        writer.http.put(f"/v1/kv/{address}?cas={index}", b"color=again\n", headers=writer.headers, expect=200).json()
        is True
    )


# --- steps ---


@pytest.fixture
def guard():
    endpoint = Endpoint()
    yield endpoint
    endpoint.close()


def find_gray_release(admin, address):
    items = admin.get("/v1/gray", query={"address": address}, expect=200).json()["items"]
    return items[0] if items else None


def test_automatic_steps_start_with_the_first_one(admin, instance, address):
    steps = {"percents": [5, 100], "every": "1h"}
    rejected = admin.put(
        gray(address), {"content": GRAY.decode(), "percent": 30, "steps": steps}, query={"gray": "canary"}, expect=400
    )
    assert has_reason(rejected, "gray_first_step_too_small")
    started = start(admin, address, steps=steps)
    assert (started["percent"], started["steps"]["percents"]) == (5, [100])


def test_automatic_steps_end_with_a_promotion(admin, instance, address, guard):
    start(
        admin,
        address,
        percent=10,
        steps={"percents": [50, 100], "every": "1s", "webhook": guard.url + "/ok", "then_promote": True},
    )
    assert find_recipients(instance, addresses=ADDRESSES[:30])
    wait_until(lambda: find_gray_release(admin, address) is None, "it is promoted")
    assert admin.read(address).body == GRAY and admin.read(address).release_number == 2
    requested = guard.at("/ok")
    assert {request["percent"] for request in requested} >= {"10", "50", "100"} and requested[0]["next_percent"] == "50"
    changes = [
        record
        for record in admin.items("/v1/audit", target=address, action="gray.change")
        if record["outcome"] == "done"
    ]
    assert len(changes) == 2 and all(change["actor"] == "system" for change in changes)


def test_automatic_promotion_waits_for_an_instance(admin, instance, address):
    instance.native()
    steps = {"percents": [], "every": "1s", "then_promote": True}
    assert start(admin, address, labels=["canray"], steps=steps)["selects_no_instance"]
    assert admin.read(address, gray="canary").body == GRAY, "a user is not an instance"
    explained = admin.get("/v1/explain/" + address.rsplit("/", 1)[0], query={"key": "color", "labels": "canray"}).json()
    assert explained["source"]["gray"] == "canary", "nor is an explanation"
    wait_until(lambda: "no instance has read" in find_gray_release(admin, address).get("problem", ""), "it waits")
    changed = admin.put(gray(address), {"labels": []}, query={"gray": "canary"}, expect=200).json()
    assert "selects_no_instance" not in changed
    assert instance.consul_prefix() == GRAY
    wait_until(lambda: find_gray_release(admin, address) is None, "it is promoted")


def test_read_in_a_consul_transaction_is_that_of_an_instance(admin, instance, address):
    start(admin, address)
    assert instance.consul_transaction() == GRAY
    assert find_gray_release(admin, address)["instances"] == 1


def test_automatic_steps_need_the_permissions_of_their_author(admin, instance, address, make_user, guard):
    guard.status = 503  # no step is taken before the user is deleted
    steps = {"percents": [100], "every": "1s", "webhook": guard.url}
    author = start(make_user("publisher"), address, percent=10, steps=steps)["steps"]["by"]
    admin.delete(f"/v1/users/{author}", expect=200)
    make_user("publisher")  # another user with the same name
    guard.status = 200
    held = wait_until(lambda: (now := find_gray_release(admin, address))["held"] and now, "it is held")
    assert held["percent"] == 10 and author in held["problem"]
    admin.put(gray(address), {"held": False}, query={"gray": "canary"}, expect=200)
    wait_until(
        lambda: find_gray_release(admin, address)["percent"] == 100, "it goes on with the permissions of the admin"
    )


def test_content_is_checked_again_before_more_instances_get_it(admin, instance, address):
    start(admin, address, percent=10, steps={"percents": [100], "every": "1s"}, held=True)
    canary = {"query": {"gray": "canary"}}
    admin.put(f"/v1/schemas/{address}", {"properties": {"color": {"enum": ["main"]}}}, expect=201)
    for wider in ({"percent": 50}, {"labels": ["blue"]}, {"addresses": ["10.0.0.0/8"]}):
        assert "color" in admin.put(gray(address), wider, **canary, expect=400).error[1]
    admin.post(gray(address), **canary, expect=400)
    admin.put(gray(address), {"percent": 5, "held": False}, **canary, expect=200)
    waits = wait_until(lambda: (now := find_gray_release(admin, address)).get("problem") and now, "it waits")
    assert "color" in waits["problem"] and waits["percent"] == 5
    admin.put(f"/v1/schemas/{address}", {"properties": {"color": {"enum": ["main", "gray"]}}}, expect=200)
    admin.put(gray(address), {"percent": 50}, **canary, expect=200)


@pytest.mark.parametrize("method, held", [("post", (2, "")), ("delete", (1, "canary"))])
def test_an_instance_has_the_new_version_of_a_promoted_gray_release_without_asking(
    admin, instance, address, method, held
):
    """After it is abandoned, the instance has its content until it asks."""
    assert start(admin, address)["started_by"] == "admin"
    instance.get(config_path(address))
    getattr(admin, method)(gray(address), query={"gray": "canary"}, expect=200)
    for path in ("/v1/instances", "/v1/instances/counts"):
        [item] = admin.get(path, query={"address": address}, expect=200).json()["items"]
        assert (item["release"], item["gray"]) == held


def test_automatic_steps_stop_on_errors(admin, instance, address, guard):
    guard.status = 409
    start(
        admin, address, percent=10, steps={"percents": [100], "every": "1s", "webhook": guard.url, "on_failure": "hold"}
    )
    held = wait_until(lambda: (now := find_gray_release(admin, address))["held"] and now, "it is held")
    assert held["percent"] == 10 and "webhook" in held["problem"]
    guard.status = 200
    admin.put(gray(address), {"held": False}, query={"gray": "canary"}, expect=200)
    wait_until(lambda: find_gray_release(admin, address)["percent"] == 100, "it goes on")


def test_automatic_steps_roll_back_on_errors(admin, instance, address, guard):
    guard.status = 409
    start(
        admin,
        address,
        percent=10,
        steps={"percents": [100], "every": "1s", "webhook": guard.url, "on_failure": "abandon"},
    )
    wait_until(lambda: find_gray_release(admin, address) is None, "it is abandoned")
    assert admin.read(address).body == MAIN and not find_recipients(instance, addresses=ADDRESSES[:20])


def test_automatic_steps_wait_for_a_check_that_does_not_respond(admin, instance, address):
    start(
        admin,
        address,
        percent=10,
        steps={"percents": [100], "every": "1s", "webhook": f"http://127.0.0.1:{free_port()}"},
    )
    waits = wait_until(lambda: (now := find_gray_release(admin, address)).get("problem") and now, "it says so")
    assert "no valid response" in waits["problem"] and waits["percent"] == 10 and not waits["held"]


def test_automatic_steps_cannot_resume_where_changes_need_approvals(admin, instance, address):
    """Each step would be rejected."""
    start(admin, address, percent=10, steps={"percents": [100], "every": "1h"})
    resume = {"query": {"gray": "canary"}, "headers": {"X-Config-Emergency": "down"}}
    admin.put("/v1/environments/dev", {"approvals": 1}, expect=200)
    try:
        assert "--no-steps" in admin.put(gray(address), {"held": False}, **resume, expect=412).error[1]
        changed = admin.put(gray(address), {"content": "color=fixed\n"}, **resume, expect=200).json()
        assert changed["held"] and "no approvals" in changed["problem"]
        admin.put(gray(address), {"steps": None, "percent": 100}, **resume, expect=200)
    finally:
        admin.put("/v1/environments/dev", {"approvals": 0}, expect=200)


class Prometheus(http.server.BaseHTTPRequestHandler):
    series = []
    warnings = []
    logins = []

    def do_GET(self):
        self.logins.append(self.headers["Authorization"])
        query = urllib.parse.parse_qs(urllib.parse.urlparse(self.path).query)["query"][0]
        found = self.series if query == "rate(errors[1m]) > 5" else []
        data = {"resultType": "vector", "result": found}
        body = json.dumps({"status": "success", "data": data, "warnings": self.warnings}).encode()
        self.send_response(200)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def log_message(self, *_):
        pass


def test_prometheus_can_decide_the_steps(admin, instance, address):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Prometheus)
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    Prometheus.warnings = ["a remote store did not respond"]
    try:
        start(
            admin,
            address,
            percent=10,
            steps={
                "percents": [*range(50, 100)],
                "every": "1s",
                "prometheus": f"http://127.0.0.1:{server.server_port}/",
                "query": "rate(errors[1m]) > 5",
            },
        )
        wait_until(
            lambda: has_reason(find_gray_release(admin, address).get("problem", ""), "guard_result_has_warnings"),
            "it waits",
        )
        assert find_gray_release(admin, address)["percent"] == 10, "an empty result with warnings is no evidence"
        Prometheus.warnings = []
        wait_until(lambda: find_gray_release(admin, address)["percent"] >= 50, "it goes on")
        Prometheus.series = [{"metric": {}, "value": [0, "7"]}]
        held = wait_until(lambda: (now := find_gray_release(admin, address))["held"] and now, "it is held")
        assert held["percent"] >= 50 and "Prometheus" in held["problem"]
    finally:
        server.shutdown()
        server.server_close()


def test_guard_logs_in_with_encrypted_credentials(node, cli, admin, instance, address):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Prometheus)
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    host = f"127.0.0.1:{server.server_port}"
    steps = {"percents": [100], "every": "1h", "query": "up == 0"}
    basic = "Basic " + base64.b64encode(b"me:guard-password").decode()
    try:
        started = start(admin, address, percent=10, steps={**steps, "prometheus": f"http://me:guard-password@{host}"})
        displayed = started["steps"]["prometheus"]
        assert displayed == f"http://{host}/…"
        wait_until(lambda: basic in Prometheus.logins, "the password is sent")
        change = ("gray", "change", address, "canary", "--steps", "100%", "--every", "1h", "--guard-query", "up == 0")
        cli(*change, "--guard-prometheus", f"http://{host}", "--guard-token-file", "-", input="guard-token\n")
        wait_until(lambda: "Bearer guard-token" in Prometheus.logins, "the token is sent")
        Prometheus.logins.clear()
        cli(*change, "--guard-prometheus", displayed)
        wait_until(lambda: "Bearer guard-token" in Prometheus.logins, "the shortened address keeps the guard")
        assert has_reason(
            cli(*change, "--guard-prometheus", "http://other/…", expect=1).stderr, "gray_guard_address_shortened"
        )
        stored = b"".join(file.read_bytes() for file in node.data.rglob("*") if file.is_file())
        assert b"guard-password" not in stored and b"guard-token" not in stored
    finally:
        admin.delete(gray(address), query={"gray": "canary"})
        server.shutdown()
        server.server_close()


def test_operators_can_list_the_hosts_of_guards(make_node, guard):
    admin = log_in(make_node(notifications_guard_hosts=f"prometheus,{guard.address}"))
    address = "dev/shop/default/application.properties"
    admin.publish(address, MAIN)
    steps = {"percents": [100], "every": "1h"}
    for url in ("http://127.0.0.1:1/", "http://prometheus@other/", "http://prometheus.example.com/"):
        body = {"content": "a=1\n", "percent": 10, "steps": {**steps, "webhook": url}}
        assert "guard_hosts" in admin.put(gray(address), body, query={"gray": "canary"}, expect=403).error[1]
    start(admin, address, percent=10, steps={**steps, "webhook": guard.url + "/listed"})
    wait_until(lambda: guard.at("/listed"), "the listed guard is asked, although it is on the same machine")


# --- the command line ---


def test_changes_name_the_gray_releases_that_keep_them_from_instances(cli, admin, instance, address):
    second = admin.publish(address, b"color=bad\n")
    assert "gray_releases" not in second
    start(admin, address)
    third = admin.publish(address, b"color=worse\n")
    assert third["gray_releases"] == ["canary"]
    warning = f"the gray release canary of {address} do not get this change"
    for command in (("rollback", "--revision", third["revision"]), ("rollback", address, 1)):
        assert warning in cli(*command, "--dry-run").stderr
        assert warning in cli(*command).stderr
    assert warning in cli("publish", address, "--file", "-", "--dry-run", input="color=new\n").stderr
    assert instance.native() == GRAY
    output = cli("rollback", address, 1, "--abandon-gray").stderr
    assert "abandoned the gray release canary" in output and warning not in output
    assert instance.native() == MAIN


def test_rollback_asks_whether_to_abandon_gray_releases(cli, admin, instance, address):
    admin.publish(address, b"color=bad\n")
    start(admin, address)
    for response, content in (("\n", GRAY), ("y\n", MAIN)):
        status, displayed = run_on_terminal(cli, "rollback", address, "1", prompt="Abandon it? [y/N]", reply=response)
        assert (status, instance.native()) == (0, content), displayed


def test_writes_of_other_protocols_name_the_gray_releases(node, admin, instance, address):
    client, login = Client(node, validate=False), {"Authorization": f"Bearer {admin.token}"}
    form = {**login, "Content-Type": "application/x-www-form-urlencoded"}
    by_nacos = f"dataId=application.properties&group={instance.app}&content=a%3D1".encode()
    in_transaction = [{"KV": {"Verb": "set", "Key": address, "Value": base64.b64encode(b"a=3").decode()}}]

    def gray_headers():
        responses = (
            client.post("/nacos/v1/cs/configs", by_nacos, headers=form, expect=200),
            client.put(f"/v1/kv/{address}", b"a=2", headers=login, expect=200),
            client.put("/v1/txn", in_transaction, headers=login, expect=200),
        )
        return {response.headers.get("X-Config-Gray-Releases") for response in responses}

    assert gray_headers() == {None}
    start(admin, address)
    assert gray_headers() == {f"{address}?gray=canary"}


def test_change_request_warns_if_its_gray_release_selects_no_instance(cli, admin, instance, address):
    instance.native()
    request = {"title": "gray", "configs": [{"address": address, "content": GRAY.decode()}]}
    number = admin.post("/v1/change-requests", request, expect=201).json()["number"]
    publish = ("change", "publish", number, "--gray", "canary", "--yes")
    assert "matches no instance" in cli(*publish, "--label", "canray").stderr
    assert "matches no instance" not in cli(*publish, "--address", instance.address).stderr


def test_works_on_the_command_line(cli, admin, instance, address, tmp_path):
    new = tmp_path / "new.properties"
    new.write_bytes(GRAY)
    canary = ("--name", "canary", "--percent", "20%", "--file", new)
    assert "+color=gray" in cli("gray", "start", address, *canary, "--dry-run").stdout
    assert find_gray_release(admin, address) is None
    assert "20% of all instances" in cli("gray", "start", address, *canary, "-m", "try it").stdout
    assert "already" in cli("gray", "start", address, *canary, expect=1).stderr
    have = find_recipients(instance)
    output = cli("gray", "list", address).stdout
    assert "canary" in output and "try it" in output
    [listed] = cli.json("gray", "list", address)
    assert listed["instances"] == len(have)
    assert cli("get", address, "--gray", "canary", binary=True).stdout == GRAY
    assert cli("instances", address).stdout.count("canary") == len(have)
    assert (
        "50%"
        in cli("gray", "change", address, "canary", "--percent", "50", "--steps", "75%,100%", "--every", "1h").stdout
    )
    assert "75% at" in cli("gray", "list", address).stdout
    assert (
        "label blue, 10.0.0.0/24"
        in cli("gray", "change", address, "canary", "--label", "blue", "--address", "10.0.0.0/24", "--hold").stdout
    )
    assert "held" in cli("gray", "list", address.rsplit("/", 1)[0]).stdout
    cli("gray", "change", address, "canary", "--for-all", "--no-steps", "--percent", "12.5")
    assert "12.5" in cli("gray", "list", address).stdout
    assert "+color=gray" in cli("gray", "promote", address, "canary", "--dry-run").stdout
    assert "release 2" in cli("gray", "promote", address, "canary").stdout
    assert "no gray releases" in cli("gray", "list", address).stdout
    cli("gray", "start", address, "--name", "again", "--file", new)
    assert "all instances get the published release" in cli("gray", "abandon", address, "again", "-m", "errors").stdout
    assert has_reason(cli("gray", "abandon", address, "again", expect=1).stderr, "gray_release_not_found")
    cli("gray", "start", address, "--name", "x", "--file", new, "--percent", "200", expect=2)
    cli("gray", "start", address, "--name", "x", "--file", new, "--steps", "5,10", expect=2)


def test_variables_can_name_an_instance(node, admin, instance, address, tmp_path):
    start(admin, address, labels=["blue"])
    reads = Command(
        tmp_path / "labelled",
        node,
        CONFIG_CENTER_TOKEN=instance.access_key,
        CONFIG_CENTER_LABELS="blue",
        CONFIG_CENTER_INSTANCE="shop-7",
    )
    assert reads("get", address, binary=True).stdout == GRAY
    [known] = [item for item in admin.items("/v1/instances", address=address) if item["instance"]]
    assert (known["instance"], known["gray"]) == ("shop-7", "canary")


def test_single_encrypted_values_stay_encrypted(admin, instance, address, make_user):
    """The user who changes the gray release has seen them in plain text."""
    encrypted = admin.post(f"/v1/encrypt/dev/{instance.app}", b"correct horse", expect=200).json()["encrypted"]
    start(admin, address, content=f"color=gray\npassword={encrypted}\n".encode())
    assert instance.native() == b"color=gray\npassword=correct horse\n"
    displayed = admin.read(address, gray="canary").text
    assert "correct horse" in displayed
    published = admin.get(
        config_path(address), query={"gray": "canary"}, headers={"X-Config-Values": "encrypted"}, expect=200
    ).text
    assert published == f"color=gray\npassword={encrypted}\n"
    admin.put(gray(address), {"content": displayed.replace("gray", "grey")}, query={"gray": "canary"}, expect=200)
    assert instance.native() == b"color=grey\npassword=correct horse\n"
    assert "correct horse" not in make_user("developer").read(address, gray="canary").text
    admin.post(gray(address), query={"gray": "canary"}, expect=200)
    assert "correct horse" not in make_user("viewer").read(address).text
