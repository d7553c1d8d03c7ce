"""Gray releases: content for some instances first, identical through every protocol. The instances have different
addresses, which a trusted proxy forwards."""

import base64
import contextlib
import hashlib
import http.server
import json
import threading
import urllib.parse

import pytest

from harness.backups import back_up
from harness.changes import CHANGES, open_change, pause, publish, read, resume, start_gray, stop, target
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


def start(admin, address, name="canary", content=GRAY, **targeting):
    """Starts a gray release, or replaces the content of the one with this name."""
    return start_gray(admin, address, content.decode(), name=name, **targeting)


def start_edits(admin, edits, **targeting):
    """`edits` maps addresses to contents, or to None for a deletion."""
    edits = [{"address": key, **({"content": text} if text else {"remove": True})} for key, text in edits.items()]
    return admin.post(CHANGES, {"edits": edits, "targeting": targeting}, expect=201).json()


def start_nacos_beta(admin, instance):
    """Returns the number of a gray release that keeps its content, whatever is published."""
    config = {"dataId": "application.properties", "group": instance.app, "accessToken": admin.token}
    beta = {"content": GRAY.decode(), "betaIps": instance.address}
    instance.http.post("/nacos/v1/cs/configs", query=config | beta, expect=200)
    return in_progress(admin, instance.config_address)[0]["number"]


def in_progress(admin, address):
    return admin.items(CHANGES, config=address, state="in_progress")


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
    start(admin, address, content=b"color=gray\nsize=2\n")
    for ip in ADDRESSES[:20]:
        for method in Instance.WAYS:
            assert method(instance.at(ip)) == (b"color=gray\nsize=2\n" if ip in have else MAIN), (
                method.__name__,
                ip,
            )


def test_users_see_the_published_content_by_default(admin, instance, address, make_user):
    number = start(admin, address)["number"]
    assert instance.native() == GRAY
    assert instance.get(config_path(address)).headers["X-Config-Change"] == str(number)
    assert admin.read(address).body == MAIN
    assert admin.read(address, change=number).body == GRAY
    assert admin.read(address, change=number).headers["X-Config-Change"] == str(number)
    assert instance.get(config_path(address), change=0).body == MAIN
    assert admin.get(config_path(address), headers={"X-Config-Instance": "shop-1"}).body == GRAY, (
        "it says that it is an instance"
    )
    admin.get(config_path(address), query={"change": number + 1000}, expect=404)
    make_user("viewer").get(config_path(address), query={"change": number}, expect=403)
    instance.get(config_path(address), change=number, expect=403)


def observe(one):
    """What the instance learns about its application through each protocol, without revisions."""
    app, file = one.app, "application.properties"

    def get(path, **query):
        return one.get(path, expect=(200, 404), **query)

    def content(response):
        return response.body if response.status == 200 else None

    def pairs(items):
        return {item["Key"]: item["Value"] for item in items}

    tree = [{"KV": {"Verb": "get-tree", "Key": f"dev/{app}/"}}]
    in_tree = one.http.put("/v1/txn", tree, headers=one.headers, expect=200).json()["Results"]
    events = one.http.post("/v1/watch", {"items": [{"prefix": f"dev/{app}/"}]}, headers=one.headers, expect=200).json()
    return {
        "native": content(get(config_path(one.config_address))),
        "watch": {event["address"]: event["md5"] for event in events["changes"] if not event.get("deleted")},
        "merged": get(f"/v1/merged/dev/{app}/default").json()["keys"],
        "library": one.http.post(f"/v1/merged/dev/{app}/default", {}, headers=one.headers).json()["values"],
        "apollo": content(get(f"/apollo/dev/configfiles/json/{app}/default/application", ip=one.address)),
        "nacos": content(get("/nacos/v1/cs/configs", dataId=file, group=app)),
        "spring": content(get(f"/spring/dev/{app}-default.properties")),
        "spring file": content(get(f"/spring/dev/{app}/default/default/{file}")),
        "consul": content(get(f"/v1/kv/{one.config_address}", raw="")),
        "consul keys": get(f"/v1/kv/dev/{app}/", keys="").json(),
        "consul prefix": pairs(get(f"/v1/kv/dev/{app}/", recurse="").json()),
        "consul tree": pairs(result["KV"] for result in in_tree),
    }


@pytest.mark.parametrize("content", ["color=new\n", None], ids=["create", "delete"])
def test_a_config_is_created_or_deleted_only_for_the_audience(node, admin, app, address, content):
    admin.publish(f"dev/{app}/default/application.yaml", b"size: 1\n" if content else b"size: 2\n")
    admin.publish(f"dev/{app}/default/other.yaml", b"other: 1\n")
    if not content:
        admin.publish(address, MAIN)
    inside = Instance(node, admin, address)
    outside = inside.at("10.9.0.2")
    before = observe(inside)
    change = start_edits(admin, {address: content}, ip_ranges=[inside.address])
    changed = observe(inside)
    assert [way for way in before if changed[way] == before[way]] == []
    assert observe(outside) == before
    stop(admin, change)
    assert observe(inside) == observe(outside) == before
    publish(admin, start_edits(admin, {address: content}, ip_ranges=[inside.address]))
    assert observe(inside) == observe(outside) == changed


def test_others_learn_nothing_of_a_config_that_is_not_published(make_node, app, address):
    node = make_node(server_trusted_proxies="127.0.0.1/32")
    admin = log_in(node)
    admin.publish(address, MAIN)
    instance = Instance(node, admin, address)
    new = f"dev/{app}/default/application.yaml"
    outside = instance.at("10.9.0.2")

    def check():
        missing = outside.get(config_path(new), expect=404)
        assert has_reason(missing, "config_not_found") and "X-Config-Deleted" not in missing.headers
        assert outside.get(config_path(new), after=0, wait="1ms", expect=304).headers["X-Config-Missing"]
        assert has_reason(admin.get(config_path(new), expect=404), "config_not_found")
        assert new not in outside.get(f"/spring/dev/{app}/default").text
        assert new not in outside.http.post("/v1/watch", {"items": [{"prefix": ""}]}, headers=outside.headers).text
        assert new not in admin.get("/v1/configs", query={"application": app}, expect=200).text

    change = start_edits(admin, {new: "a: 1\n"}, ip_ranges=[instance.address])
    check()
    node.restart()
    assert instance.get(config_path(new)).body == b"a: 1\n"
    check()
    stop(admin, change)
    check()
    assert instance.get(config_path(new), expect=404).headers["X-Config-Deleted"]


def test_a_new_config_of_a_cluster_hides_the_default_only_for_the_audience(node, admin, instance, app):
    def colors(one):
        apollo = one.get(f"/apollo/dev/configfiles/json/{app}/north/application", ip=one.address).json()
        return {apollo["color"], one.get(f"/v1/merged/dev/{app}/north").json()["keys"]["color"]}

    def poll(known):
        watched = json.dumps([{"namespaceName": "application", "notificationId": known}])
        query = {"appId": app, "cluster": "north", "ip": instance.address, "notifications": watched}
        return instance.at(instance.address).get("/apollo/dev/notifications/v2", **query).json()[0]["notificationId"]

    known = poll(-1)
    waiting = BackgroundCall(lambda: poll(known))
    wait_for_watchers(node, 1)
    change = start_edits(admin, {f"dev/{app}/north/application.properties": "color=north"}, ip_ranges=["10.9.0.1"])
    known = waiting.result()
    assert (colors(instance), colors(instance.at("10.9.0.2"))) == ({"north"}, {"main"})
    stop(admin, change)
    assert poll(known) > known
    assert colors(instance) == {"main"}


def test_an_instance_in_two_audiences_gets_whole_changes(node, admin, instance, address, app):
    other = f"dev/{app}/default/other.properties"
    admin.publish(other, b"size=main\n")
    first = start_edits(admin, {address: "color=first\n"}, labels=["first"])
    start_edits(admin, {address: "color=second\n", other: "size=second\n"}, labels=["second"])
    both = Instance(node, None, address, access_key=instance.access_key, X_Config_Labels="first,second")
    assert (both.native(), both.get(config_path(other)).body) == (b"color=first\n", b"size=main\n")
    stop(admin, first)
    assert (both.native(), both.get(config_path(other)).body) == (b"color=second\n", b"size=second\n")


def test_a_pipeline_edits_the_published_content(node, admin, address, app, tmp_path):
    admin.publish(address, b"color=main\nsize=1\n")
    start(admin, address, content=b"color=gray\nsize=1\n")
    key = admin.post("/v1/keys", {"application": app, "role": "publisher"}, expect=201).json()["key"]
    Command(tmp_path / "pipeline", node, CONFIG_CENTER_TOKEN=key)("set", address, "size=2", "--yes")
    assert admin.read(address).body == b"color=main\nsize=2\n"
    assert admin.items("/v1/instances", address=address) == []


@pytest.fixture
def make_user(node, admin, app):
    def make(role):
        name = f"{role}-{app}"
        admin.put(f"/v1/users/{name}", {"password": "a good password"}, expect=201)
        admin.post(f"/v1/users/{name}/grants", {"role": role}, expect=200)
        return log_in(node, name, "a good password")

    return make


def test_selects_instances_by_label_address_or_name(node, admin, instance, address):
    start(admin, address, "blue", b"color=blue\n", labels=["blue"], ip_ranges=["10.7.0.0/16"])
    everyone = start(admin, address, "all", b"color=all\n", percent=100)

    def read_contents(ip="10.9.0.1", **headers):
        return Instance(node, None, address, ip, instance.access_key, **headers).native()

    assert read_contents() == b"color=all\n"
    assert read_contents(X_Config_Labels="green, blue") == b"color=blue\n", "what names labels is tried first"
    assert read_contents("10.7.3.4") == b"color=blue\n"
    stop(admin, everyone)
    half = start(admin, address, "half", b"color=half\n", percent=50)
    by_name = {name: read_contents(X_Config_Instance=name) for name in (f"shop-{number}" for number in range(20))}
    assert set(by_name.values()) == {b"color=half\n", MAIN}, "one address, many instances"
    listed = {
        item["instance"]: item.get("change")
        for item in admin.items("/v1/instances", address=address)
        if item["instance"]
    }
    assert listed == {name: half["number"] if content != MAIN else None for name, content in by_name.items()}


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
    changed = start(admin, address, content=b"color=gray 2\n")["start_revision"]
    assert waiting["native"].result() == 200 and waiting["apollo"].result() == 200
    assert waiting["consul"].result() == changed
    assert "application.properties" in waiting["nacos"].result()
    wait_for_watchers(node, 4)
    assert all(poll.running() for poll in undisturbed.values())
    admin.publish(address, MAIN + b"size=2\n")
    assert undisturbed["native"].result() == 200 and undisturbed["apollo"].result() == 200
    assert undisturbed["consul"].result() > changed
    assert "application.properties" in undisturbed["nacos"].result()


def test_raising_the_percentage_keeps_the_current_instances(admin, instance, address):
    change = start(admin, address, percent=10)
    had = find_recipients(instance)
    for percent in (30, 31.5, 80):
        target(admin, change, percent=percent)
        have = find_recipients(instance)
        assert had <= have
        assert abs(len(have) - percent) < 6
        had = have
    assert start(admin, address, "other", b"x=1\n", percent=30, expect=412)["error"]["details"] == {"left": 20}


def test_publishing_it_does_not_revert_a_later_publish(admin, address):
    admin.publish(address, MAIN)
    change = start(admin, address)
    admin.publish(address, b"color=main\nfix=1\n")
    publish(admin, change)
    assert admin.read(address).body == b"color=gray\nfix=1\n"


def test_publishing_it_changes_nothing_for_instances_that_had_it(admin, instance, address):
    body = {"title": "no errors", "edits": [{"address": address, "content": GRAY.decode()}]}
    change = admin.post(CHANGES, {**body, "targeting": {"percent": 50}}, expect=201).json()
    have = sorted(find_recipients(instance, addresses=ADDRESSES[:20]))
    before = instance.at(have[0]).get(config_path(address))
    assert publish(admin, change).json()["edits"][0]["release"] == 2
    assert admin.read(address).body == GRAY
    after = instance.at(have[0]).get(config_path(address))
    assert (after.etag, after.revision, after.body) == (before.etag, before.revision, GRAY)
    assert "X-Config-Change" not in after.headers
    assert find_recipients(instance, addresses=ADDRESSES[:20]) == set(ADDRESSES[:20])
    assert in_progress(admin, address) == []
    latest = admin.get(f"/v1/releases/{address}", expect=200).json()["items"][0]
    assert (latest["comment"], latest["change"]) == ("no errors", change["number"])
    assert [record["action"] for record in audit_records(admin, change)][:2] == ["change.publish", "change.start"]


def audit_records(admin, change, **query):
    return admin.items("/v1/audit", target=f"dev/{change['application']}/#{change['number']}", **query)


def test_survives_restarts_and_restores(make_node, tmp_path):
    node = make_node(server_trusted_proxies="127.0.0.1/32")
    admin = log_in(node)
    config_address = "dev/shop/default/application.properties"
    admin.publish(config_address, MAIN)
    admin.publish("dev/shop/default/secret.properties", b"password=old\n", secret="true")
    change = start(admin, config_address, percent=30)
    start(admin, config_address, "second", b"color=second\n", percent=30)
    start(admin, "dev/shop/default/secret.properties", content=b"password=new\n", percent=50)
    admin.publish(config_address, MAIN + b"size=2\n")
    instance = Instance(node, admin, config_address)

    def read_contents(one):
        responses = {address: one.at(address).get(config_path(config_address)) for address in ADDRESSES}
        return {address: (response.body, response.revision, response.etag) for address, response in responses.items()}

    before = read_contents(instance)
    assert {body for body, _, _ in before.values()} == {text + b"size=2\n" for text in (GRAY, b"color=second\n", MAIN)}
    node.restart()
    assert read_contents(instance) == before
    assert b"password=new" not in (node.data / "state.db").read_bytes(), "it is encrypted"
    cli = Command(tmp_path / "home")
    backup = back_up(cli, node, tmp_path / "backups")
    stop(admin, change)
    there = make_node(start=False, name="there", server_trusted_proxies="127.0.0.1/32")
    encryption = (node.data / "secrets" / "encryption_key").read_text().strip()
    restoring = Command(tmp_path / "there-home", CONFIG_CENTER_SECURITY_ENCRYPTION_KEY=encryption)
    restoring("backup", "restore", backup["file"], "--data-dir", there.data, "--yes")
    there.start()
    restored = read_contents(Instance(there, log_in(there), config_address))
    assert {address: value[0] for address, value in restored.items()} == {
        address: value[0] for address, value in before.items()
    }
    assert min(item[1] for item in restored.values()) > max(item[1] for item in before.values()), "each is told again"


def test_secret_configs_have_secret_gray_releases(node, admin, instance, address, make_user):
    admin.publish(address, b"password=old\n", secret="true")
    change = start(admin, address, content=b"password=new\n", percent=50)
    assert change["edits"][0]["secret"]
    publisher = make_user("publisher")
    [displayed] = read(publisher, change)["edits"]
    assert displayed["masked"] and "password=new" not in json.dumps(displayed)
    assert publisher.read(address, change=change["number"]).body == b"***"
    assert admin.read(address, change=change["number"]).body == b"password=new\n"
    start(publisher, address, content=b"***\n", expect=400)
    instance.get(config_path(address), expect=200)
    publish(admin, change)
    assert admin.read(address).body == b"password=new\n"
    assert admin.read(address).headers["X-Config-Secret"] == "true"


def test_a_secret_that_a_change_creates_is_withheld_like_a_published_one(node, admin, instance, app):
    new = f"dev/{app}/default/db.properties"
    edit = {"address": new, "content": "password=hunter2", "secret": True}
    admin.post(CHANGES, {"edits": [edit], "targeting": {"percent": 100}}, expect=201)
    key = admin.post("/v1/keys", {"application": app, "secrets": False}, expect=201).json()["key"]
    limited = Instance(node, None, new, access_key=key)
    assert instance.get(config_path(new)).body == b"password=hunter2"
    limited.get(config_path(new), expect=403)
    assert new not in limited.get(f"/v1/kv/dev/{app}/", recurse="").text
    limited.http.post(f"/v1/merged/dev/{app}/default", {}, headers=limited.headers, expect=403)


def test_deletion_of_the_config_ends_it(admin, instance, address):
    change = start(admin, address)
    admin.delete(config_path(address), expect=200)
    instance.get(config_path(address), expect=404)
    assert in_progress(admin, address) == []
    target(admin, change, percent=10, expect=412)
    admin.publish(address, b"color=new\n")
    assert instance.native() == b"color=new\n"


def test_rejects_invalid_requests(admin, instance, address):
    for targeting, reason in (
        ({"percent": 0}, "invalid_percent"),
        ({"percent": "20"}, "json_number"),
        ({"ip_ranges": ["10.0.0.1/8"]}, "invalid_audience_address"),
        ({"labels": ["a,b"]}, "invalid_audience_label"),
        ({"steps": {"percents": [50, 20]}}, "steps_not_increasing"),
        ({"steps": {"percents": [50], "guard": {"prometheus_url": "p"}}}, "guard_query_incomplete"),
        ({"name": "a b"}, "invalid_change_name"),
        ({"content": b""}, "empty_content_replaces_version"),
        ({"nonsense": 1}, "unknown_member"),
    ):
        rejected = start(admin, address, **targeting, expect=400)
        assert rejected["error"]["reason"] == reason or has_reason(rejected["error"]["message"], reason), rejected
    malformed = {"edits": [{"address": address, "content": "{", "format": "json"}], "targeting": {"percent": 10}}
    assert "application.properties" in admin.post(CHANGES, malformed, expect=400).error[1]
    target(admin, 1_000_000, percent=10, expect=404)


def test_conditional_write_uses_the_revision_of_the_instance(node, admin, instance, address):
    """For an instance with a gray release, the revision of the published content can differ from that of others."""
    pipeline = admin.post("/v1/keys", {"application": instance.app, "role": "publisher"}, expect=201).json()["key"]
    change = start(admin, address, percent=50)
    have = sorted(find_recipients(instance, addresses=ADDRESSES[:20]))
    writer = Instance(node, None, address, have[0], pipeline)
    tag = writer.get(config_path(address)).etag
    rejected = writer.http.put(
        config_path(address), b"color=mine\n", headers={**writer.headers, "If-Match": tag}, expect=412
    )
    assert has_reason(rejected, "instance_has_change", number=change["number"])
    stop(admin, change)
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


def steps(*percents, interval="1s", then_publish=False, **guard):
    return {"percents": percents, "interval": interval, "then_publish": then_publish} | (
        {"guard": guard} if guard else {}
    )


def percent(change):
    return change["audience"]["percent"]


def wait_for(admin, change, predicate, description):
    return wait_until(lambda: predicate(now := read(admin, change)) and now, description)


def wait_for_state(admin, change, state):
    return wait_for(admin, change, lambda now: now["state"] == state, f"it is {state}")


def wait_for_problem(admin, change, text):
    return wait_for(admin, change, lambda now: text in now.get("problem", ""), "it waits")


def test_automatic_steps_start_with_the_first_one(admin, instance, address):
    rejected = start(admin, address, percent=30, steps=steps(5, 100, interval="1h"), expect=400)
    assert rejected["error"]["reason"] == "first_step_too_small"
    started = start(admin, address, steps=steps(5, 100, interval="1h"))
    assert (percent(started), started["steps"]["percents"]) == (5, [5, 100])


def test_automatic_steps_end_with_a_publish(admin, instance, address, guard):
    change = start(admin, address, steps=steps(10, 50, 100, then_publish=True, webhook_url=guard.url + "/ok"))
    assert find_recipients(instance, addresses=ADDRESSES[:30])
    wait_for_state(admin, change, "published")
    assert admin.read(address).body == GRAY and admin.read(address).release_number == 2
    requested = guard.at("/ok")
    assert {request["percent"] for request in requested} >= {"10", "50", "100"} and requested[0]["next_percent"] == "50"
    taken = [record for record in audit_records(admin, change, action="change.step") if record["outcome"] == "done"]
    assert [record["actor"] for record in taken] == ["system"] * 2


def test_a_guard_is_quoted_in_the_language_of_the_reader(admin, address, guard, cli):
    cli.variables["LANG"] = "zh_CN.UTF-8"
    guard.status = 503
    change = start(admin, address, steps=steps(10, 100, webhook_url=guard.url))
    wait_for_problem(admin, change, "the webhook returned status 503")
    assert "外部检查没有给出有效响应：webhook 响应的状态码为 503" in cli("change", "show", change["number"]).stdout
    guard.status = 409
    assert wait_for_state(admin, change, "paused")["stop"]["text"] == "the webhook reports a problem"
    assert "外部检查未通过：webhook 报告存在问题" in cli("change", "show", change["number"]).stdout


def test_automatic_publish_waits_for_an_instance(admin, instance, address):
    instance.native()
    change = start(admin, address, labels=["canray"], steps=steps(100, then_publish=True))
    assert change["selects_no_instance"]
    assert admin.read(address, change=change["number"]).body == GRAY, "a user is not an instance"
    explained = admin.get("/v1/explain/" + address.rsplit("/", 1)[0], query={"key": "color", "labels": "canray"}).json()
    assert explained["source"]["change"] == change["number"], "nor is an explanation"
    wait_for_problem(admin, change, "no instance")
    assert "selects_no_instance" not in target(admin, change, labels=[]).json()
    assert instance.consul_prefix() == GRAY
    wait_for_state(admin, change, "published")


def test_read_in_a_consul_transaction_is_that_of_an_instance(admin, instance, address):
    change = start(admin, address)
    assert instance.consul_transaction() == GRAY
    assert read(admin, change)["instances"]["updated_instances"] == 1


def test_automatic_steps_need_the_permissions_of_their_author(admin, instance, address, make_user, guard):
    guard.status = 503  # no step is taken before the user is deleted
    change = start(make_user("publisher"), address, steps=steps(10, 100, webhook_url=guard.url))
    admin.delete(f"/v1/users/{change['publisher']}", expect=200)
    make_user("publisher")  # another user with the same name
    guard.status = 200
    paused = wait_for_state(admin, change, "paused")
    assert percent(paused) == 10 and change["publisher"] in paused["stop"]["text"]
    resume(admin, change)
    wait_for(admin, change, lambda now: percent(now) == 100, "it goes on with the permissions of the admin")


def test_content_is_checked_again_before_more_instances_get_it(admin, instance, address, guard):
    guard.status = 503  # no step is taken before the schema exists
    change = start(admin, address, percent=10, steps=steps(100, webhook_url=guard.url))
    pause(admin, change)
    guard.status = 200
    admin.put(f"/v1/schemas/{address}", {"properties": {"color": {"enum": ["main"]}}}, expect=201)
    for wider in ({"percent": 50}, {"labels": ["blue"]}, {"ip_ranges": ["10.0.0.0/8"]}):
        assert "color" in target(admin, change, **wider, expect=400).error[1]
    publish(admin, change, expect=400)
    target(admin, change, percent=5)
    resume(admin, change)
    assert percent(wait_for_problem(admin, change, "color")) == 5
    pause(admin, change)
    admin.put(f"/v1/schemas/{address}", {"properties": {"color": {"enum": ["main", "gray"]}}}, expect=200)
    target(admin, change, percent=50)


@pytest.mark.parametrize("end", [publish, stop])
def test_an_instance_has_the_release_of_a_published_gray_release_without_asking(admin, instance, address, end):
    """After a stop, the instance has the content of the change until it asks."""
    change = start(admin, address)
    assert change["author"] == "admin"
    instance.get(config_path(address))
    end(admin, change)
    for path in ("/v1/instances", "/v1/instances/counts"):
        [item] = admin.get(path, query={"address": address}, expect=200).json()["items"]
        assert (item["release"], item.get("change")) == ((2, None) if end is publish else (1, change["number"]))


def test_automatic_steps_pause_on_errors(admin, instance, address, guard):
    guard.status = 409
    change = start(admin, address, steps=steps(10, 100, webhook_url=guard.url, on_failure="pause"))
    paused = wait_for_state(admin, change, "paused")
    assert (percent(paused), paused["stop"]["kind"]) == (10, "guard") and "webhook" in paused["stop"]["text"]
    guard.status = 200
    resume(admin, change)
    wait_for(admin, change, lambda now: percent(now) == 100, "it goes on")


def test_automatic_steps_stop_on_errors(admin, instance, address, guard):
    guard.status = 409
    change = start(admin, address, steps=steps(10, 100, webhook_url=guard.url, on_failure="stop"))
    wait_for_state(admin, change, "stopped")
    assert admin.read(address).body == MAIN and not find_recipients(instance, addresses=ADDRESSES[:20])


def test_automatic_steps_wait_for_a_check_that_does_not_respond(admin, instance, address):
    change = start(admin, address, steps=steps(10, 100, webhook_url=f"http://127.0.0.1:{free_port()}"))
    waits = wait_for_problem(admin, change, "no valid response")
    assert (percent(waits), waits["state"]) == (10, "rolling_out")


def test_automatic_steps_do_not_go_on_where_changes_need_approvals(admin, instance, address, guard):
    guard.status = 503  # no step is taken before the policy changes
    change = start(admin, address, steps=steps(10, 100, webhook_url=guard.url))
    pause(admin, change)
    guard.status = 200
    emergency = {"X-Config-Emergency": "down"}
    admin.put("/v1/environments/dev", {"approvals": 1}, expect=200)
    try:
        resume(admin, change, headers=emergency)
        assert percent(wait_for_problem(admin, change, "approval")) == 10
        refused = target(admin, change, steps=steps(50, 100), headers=emergency, expect=412)
        assert has_reason(refused, "steps_without_approvals")
        target(admin, change, steps=None, percent=100, headers=emergency)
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
        guard = {"prometheus_url": f"http://127.0.0.1:{server.server_port}/", "query": "rate(errors[1m]) > 5"}
        change = start(admin, address, steps=steps(10, *range(51, 100), **guard))
        has_warnings = lambda now: has_reason(now.get("problem", ""), "guard_result_has_warnings")  # noqa: E731
        waits = wait_for(admin, change, has_warnings, "it waits")
        assert percent(waits) == 10, "an empty result with warnings is no evidence"
        Prometheus.warnings = []
        wait_for(admin, change, lambda now: percent(now) >= 50, "it goes on")
        Prometheus.series = [{"metric": {}, "value": [0, "7"]}]
        paused = wait_for_state(admin, change, "paused")
        assert percent(paused) >= 50 and "Prometheus" in paused["stop"]["text"]
    finally:
        server.shutdown()
        server.server_close()


EMPTY = {"status": "success", "data": {"resultType": "vector", "result": []}}
MANY = [{"metric": {"pod": "x" * 500}, "value": [0, "7"]}] * 3000


@pytest.mark.parametrize(
    ("status", "answer", "expected"),
    [
        (200, EMPTY | {"warnings": ["PromQL info: metric might not be a counter"]}, '"percent": 50'),
        (200, EMPTY | {"isPartial": True}, "data may be missing"),
        (200, EMPTY | {"data": {"resultType": "vector", "result": MANY}}, "has 3000 results"),
        (400, {"status": "error", "errorType": "bad_data", "error": "1:26: unclosed parenthesis"}, "1:26: unclosed"),
    ],
)
def test_guard_reads_responses_as_their_servers_define_them(admin, instance, address, status, answer, expected):
    class Server(Prometheus):
        def do_GET(self):
            counted = EMPTY | {"data": {"resultType": "vector", "result": [{"metric": {}, "value": [0, "3000"]}]}}
            self.send_response(status)
            self.end_headers()
            with contextlib.suppress(OSError):
                self.wfile.write(json.dumps(counted if "count%28" in self.path else answer).encode())

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Server) as server:
        threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
        try:
            guard = {"prometheus_url": f"http://127.0.0.1:{server.server_port}/", "query": "up == 0"}
            change = start(admin, address, steps=steps(10, 50, **guard))
            wait_for(
                admin,
                change,
                lambda now: expected in json.dumps(now.get("stop") or now.get("problem") or now["audience"]),
                expected,
            )
        finally:
            server.shutdown()


def test_guard_logs_in_with_encrypted_credentials(node, cli, admin, instance, address):
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Prometheus)
    threading.Thread(target=server.serve_forever, kwargs={"poll_interval": 0.05}, daemon=True).start()
    host = f"127.0.0.1:{server.server_port}"
    basic = "Basic " + base64.b64encode(b"me:guard-password").decode()
    guard = {"prometheus_url": f"http://me:guard-password@{host}", "query": "up == 0"}
    started = start(admin, address, steps=steps(10, 100, interval="1h", **guard))
    try:
        displayed = started["steps"]["guards"][0]["prometheus_url"]
        assert displayed == f"http://{host}/…"
        wait_until(lambda: basic in Prometheus.logins, "the password is sent")
        change = ("change", "publish", started["number"], "--steps", "10%,100%", "--every", "1h", "--no-wait")
        change += ("--guard-query", "up == 0")
        cli(*change, "--guard-prometheus", f"http://{host}", "--guard-token-file", "-", input="guard-token\n")
        wait_until(lambda: "Bearer guard-token" in Prometheus.logins, "the token is sent")
        Prometheus.logins.clear()
        cli(*change, "--guard-prometheus", displayed)
        wait_until(lambda: "Bearer guard-token" in Prometheus.logins, "the shortened address keeps the guard")
        assert has_reason(
            cli(*change, "--guard-prometheus", "http://other/…", expect=1).stderr, "guard_address_shortened"
        )
        stored = b"".join(file.read_bytes() for file in node.data.rglob("*") if file.is_file())
        assert b"guard-password" not in stored and b"guard-token" not in stored
    finally:
        stop(admin, started)
        server.shutdown()
        server.server_close()


def test_operators_can_list_the_hosts_of_guards(make_node, guard):
    admin = log_in(make_node(notifications_guard_hosts=f"prometheus,{guard.address}"))
    address = "dev/shop/default/application.properties"
    admin.publish(address, MAIN)
    for url in ("http://127.0.0.1:1/", "http://prometheus@other/", "http://prometheus.example.com/"):
        refused = start(admin, address, steps=steps(10, 100, interval="1h", webhook_url=url), expect=403)
        assert "guard_hosts" in refused["error"]["message"]
    start(admin, address, steps=steps(10, 100, interval="1h", webhook_url=guard.url + "/listed"))
    wait_until(lambda: guard.at("/listed"), "the listed guard is asked, although it is on the same machine")


# --- the command line ---


def test_changes_name_the_gray_releases_that_keep_them_from_instances(cli, admin, instance, address):
    second = admin.publish(address, b"color=bad\n")
    assert "overlays" not in second
    number = start_nacos_beta(admin, instance)
    third = admin.publish(address, b"color=worse\n")
    assert third["overlays"] == [number]
    warning = "do not get"
    for command in (("rollback", "--revision", third["revision"]), ("rollback", address, 1)):
        assert warning in cli(*command, "--dry-run").stderr
        assert warning in cli(*command).stderr
    assert warning in cli("publish", address, "--file", "-", "--dry-run", input="color=new\n").stderr
    assert instance.native() == GRAY
    output = cli("rollback", address, 1, "--stop-gray").stderr
    assert warning not in output and read(admin, number)["state"] == "stopped"
    assert instance.native() == MAIN


def test_rollback_asks_whether_to_stop_gray_releases(cli, admin, instance, address):
    admin.publish(address, b"color=bad\n")
    start_nacos_beta(admin, instance)
    for response, content in (("\n", GRAY), ("y\n", MAIN)):
        status, displayed = run_on_terminal(cli, "rollback", address, "1", prompt="Stop it? [y/N]", reply=response)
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
    number = start_nacos_beta(admin, instance)
    assert gray_headers() == {f"{address}?change={number}"}


def test_warns_if_an_audience_selects_no_instance(cli, admin, instance, address):
    instance.native()
    publish = ("change", "publish", open_change(admin, address, GRAY.decode())["number"], "--yes")
    assert "matches no instance" in cli(*publish, "--label", "canray").stderr
    assert "matches no instance" not in cli(*publish, "--address", instance.address).stderr


def test_works_on_the_command_line(cli, admin, instance, address, tmp_path):
    new = tmp_path / "new.properties"
    new.write_bytes(GRAY)
    canary = ("--name", "canary", "--percent", "20%", "--file", new)
    assert "+color=gray" in cli("change", "open", address, *canary, "--dry-run").stdout
    assert in_progress(admin, address) == []
    assert "20% of all instances" in cli("change", "open", address, *canary, "-m", "try it").stdout
    have = find_recipients(instance)
    scope = f"dev/{instance.app}"
    output = cli("change", "list", scope).stdout
    assert "canary" in output and "try it" in output
    [listed] = cli.json("change", "list", scope)
    number = listed["number"]
    assert listed["instances"]["updated_instances"] == len(have)
    assert cli("get", address, "--change", number, binary=True).stdout == GRAY
    assert cli("instances", address).stdout.split().count(str(number)) == len(have)
    alter = ("change", "publish", number, "--no-wait")
    assert "50%" in cli(*alter, "--percent", "50", "--steps", "75%,100%", "--every", "1h").stdout
    assert "75% at" in cli("change", "show", number).stdout
    assert "label blue, 10.0.0.0/24" in cli(*alter, "--label", "blue", "--address", "10.0.0.0/24").stdout
    cli("change", "pause", number)
    assert "paused" in cli("change", "list", scope).stdout
    cli(*alter, "--for-all", "--steps", "none", "--percent", "12.5")
    assert "12.5% of all instances" in cli("change", "show", number).stdout
    assert "+color=gray" in cli(*alter, "--dry-run").stdout
    cli(*alter)
    assert admin.read(address).release_number == 2 and cli.json("change", "list", scope) == []
    new.write_bytes(b"color=again\n")
    again = cli.json("change", "open", address, "--name", "again", "--file", new)["number"]
    cli("change", "stop", again, "-m", "errors")
    assert read(admin, again)["stop"]["text"] == "errors" and instance.native() == GRAY
    cli("change", "open", address, "--name", "x", "--file", new, "--percent", "200", expect=2)
    cli("change", "open", address, "--name", "x", "--file", new, "--steps", "5,10", expect=2)


def test_variables_can_name_an_instance(node, admin, instance, address, tmp_path):
    change = start(admin, address, labels=["blue"])
    reads = Command(
        tmp_path / "labelled",
        node,
        CONFIG_CENTER_TOKEN=instance.access_key,
        CONFIG_CENTER_LABELS="blue",
        CONFIG_CENTER_INSTANCE="shop-7",
    )
    assert reads("get", address, binary=True).stdout == GRAY
    [known] = [item for item in admin.items("/v1/instances", address=address) if item["instance"]]
    assert (known["instance"], known["change"]) == ("shop-7", change["number"])


def test_single_encrypted_values_stay_encrypted(admin, instance, address, make_user):
    """The user who changes the gray release has seen them in plain text."""
    encrypted = admin.post(f"/v1/encrypt/dev/{instance.app}", b"correct horse", expect=200).json()["encrypted"]
    number = start(admin, address, content=f"color=gray\npassword={encrypted}\n".encode())["number"]
    assert instance.native() == b"color=gray\npassword=correct horse\n"
    displayed = admin.read(address, change=number).text
    assert "correct horse" in displayed
    published = admin.get(
        config_path(address), query={"change": number}, headers={"X-Config-Values": "encrypted"}, expect=200
    ).text
    assert published == f"color=gray\npassword={encrypted}\n"
    number = start(admin, address, content=displayed.replace("gray", "grey").encode())["number"]
    assert instance.native() == b"color=grey\npassword=correct horse\n"
    assert "correct horse" not in make_user("developer").read(address, change=number).text
    publish(admin, number)
    assert "correct horse" not in make_user("viewer").read(address).text
