"""The ways around required steps that a publisher could try: pauses, gray releases, mappings, clusters and limits."""

import concurrent.futures
import itertools

import pytest

from harness.changes import CHANGES, publish, read, start_gray, stop, target
from harness.client import Client, config_path
from harness.errors import has_reason
from harness.node import Node, wait_until
from harness.receivers import Endpoint

OLD, NEW = b"a: 1\n", "a: 2\n"
STEPS = {"instances": 1, "percents": [100], "interval": "1h", "then_publish": True}
EMERGENCY = {"X-Config-Emergency": "a test"}
_numbers = itertools.count()


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("avoided"), protocols_nacos="true", notifications_receivers="any").start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def failing_guard():
    endpoint = Endpoint()
    endpoint.status = 409
    yield {"webhook_url": endpoint.url}
    endpoint.close()


class Shop:
    """An application with one config, in a new environment that requires steps."""

    def __init__(self, node, admin):
        number = next(_numbers)
        self.admin, self.environment, self.application = admin, f"live{number}", f"shop{number}"
        self.scope = f"{self.environment}/{self.application}"
        self.address = f"{self.scope}/default/application.yaml"
        admin.put(f"/v1/environments/{self.environment}", {"steps": STEPS}, expect=201)
        admin.publish(self.address, OLD)
        self.key = self.create_key("viewer")["key"]
        self.program = Client(node, self.key, validate=False)

    def create_key(self, role):
        body = {"application": self.application, "environment": self.environment, "role": role}
        return self.admin.post("/v1/keys", body, expect=201).json()

    def require(self, **steps):
        self.admin.put(f"/v1/environments/{self.environment}", {"steps": STEPS | steps}, expect=200)

    def get(self, path, instance="shop-0", expect=200, **query):
        return self.program.get(path, query=query, headers={"X-Config-Instance": instance}, expect=expect)

    def add_instances(self, count):
        for number in range(count):
            self.get(config_path(self.address), f"shop-{number}")

    def list_names(self, percent, selected):
        """The instances that a first gray release with this percentage would select, or not."""
        body = {"configs": [self.address], "targeting": {"percent": percent}}
        items = self.admin.post(f"{CHANGES}/audience", body, expect=200).json()["items"]
        return [item["name"] for item in items if item["selected"] == selected]

    def gray(self, expect=201, **targeting):
        return start_gray(self.admin, self.address, NEW, expect=expect, **targeting)

    def assert_too_wide(self, **targeting):
        assert self.gray(403, **targeting)["error"]["reason"] == "gray_reaches_too_many"

    def start_rollout(self, client=None):
        return (client or self.admin).publish(self.address, NEW.encode(), expect=202)["changes"][0]

    def wait_until_paused(self, change):
        wait_until(lambda: read(self.admin, change)["state"] == "paused", "the change is paused")
        return read(self.admin, change)["stop"]

    def assert_keeps_its_steps(self, change):
        assert has_reason(publish(self.admin, change, expect=403), "rollout_keeps_its_steps")

    def read_with_label(self, label, expect=200):
        return self.get(f"/spring/{self.environment}/{self.application}/default/{label}", expect=expect)


@pytest.fixture
def shop(node, admin):
    return Shop(node, admin)


# --- pauses ---


def test_a_pause_by_the_publishers_own_guard_keeps_the_steps(shop, admin, failing_guard):
    shop.add_instances(3)
    change = shop.gray(steps=STEPS | {"guard": failing_guard})
    assert shop.wait_until_paused(change)["kind"] == "guard"
    shop.assert_keeps_its_steps(change)
    publish(admin, change, headers=EMERGENCY)


def test_a_pause_by_the_guard_of_a_team_keeps_the_steps(shop, admin, failing_guard):
    shop.add_instances(3)
    admin.put(f"/v1/teams/{shop.application}", {}, expect=201)
    admin.put(f"/v1/applications/{shop.application}", {"team": shop.application}, expect=200)
    rules = {"steps": STEPS | {"guard": failing_guard}}
    admin.put(f"/v1/teams/{shop.application}/rules/{shop.environment}", rules, expect=200)
    change = shop.start_rollout()
    shop.wait_until_paused(change)
    shop.assert_keeps_its_steps(change)


def test_a_person_may_overrule_the_guard_of_the_environment(shop, admin, failing_guard):
    shop.add_instances(3)
    shop.require(guard=failing_guard)
    change = shop.start_rollout()
    shop.wait_until_paused(change)
    assert publish(admin, change).json()["state"] == "published"


def test_the_required_steps_do_not_inherit_the_pause_of_a_gray_release(shop, admin, failing_guard):
    shop.add_instances(3)
    change = shop.gray(steps={"percents": [1, 2], "interval": "1h", "guard": failing_guard})
    shop.wait_until_paused(change)
    for _ in range(2):
        assert publish(admin, change, expect=202).json()["state"] == "rolling_out"


def test_a_revoked_key_keeps_the_steps(node, shop, admin):
    shop.add_instances(3)
    shop.require(instances=0, percents=[*range(1, 50), 100], interval="1s")
    key = shop.create_key("publisher")
    change = shop.start_rollout(Client(node, key["key"]))
    admin.delete(f"/v1/keys/{key['id']}", expect=200)
    assert shop.wait_until_paused(change)["kind"] == "blocked"
    shop.assert_keeps_its_steps(change)


# --- gray releases ---


def test_names_and_a_percentage_count_together_in_any_order(shop, admin):
    shop.add_instances(10)
    audiences = [{"members": shop.list_names(40, selected=False)[:4]}, {"percent": 40}]
    for first, second in itertools.permutations(audiences):
        change = shop.gray(**first)
        shop.assert_too_wide(**second)
        stop(admin, change)


@pytest.mark.parametrize(("content", "status"), [("pool-size=9\n", 403), ("timeout=9\n", 201)])
def test_gray_releases_of_different_configs_count_together_if_they_edit_one_key(shop, admin, content, status):
    shop.add_instances(10)
    other = f"{shop.scope}/default/other.properties"
    admin.publish(other, b"b=1\n")
    for number in range(10):
        shop.get(config_path(other), f"shop-{number}")
    start_gray(admin, shop.address, "a: 1\npoolSize: 9\n", members=[f"shop-{number}" for number in range(5)])
    start_gray(admin, other, "b=1\n" + content, expect=status, members=[f"shop-{number}" for number in range(5, 10)])


def test_a_percentage_cannot_grow_beside_names(shop, admin):
    shop.add_instances(10)
    spared = shop.list_names(50, selected=False)[:3]
    change = shop.gray(percent=1)
    shop.gray(members=spared)
    assert has_reason(target(admin, change, percent=50, expect=403), "gray_reaches_too_many")


def test_the_later_steps_of_a_gray_release_count(shop):
    shop.add_instances(10)
    spared = shop.list_names(50, selected=False)[:3]
    shop.gray(steps={"percents": [1, 50], "interval": "1h"})
    shop.assert_too_wide(members=spared)


def test_the_instances_that_the_leader_will_choose_count(shop):
    shop.add_instances(10)
    shop.assert_too_wide(ip_ranges=["0.0.0.0/0"], steps={"instances": 10, "percents": [1], "interval": "1h"})


def test_a_gray_release_counts_while_it_takes_the_required_steps(shop, admin):
    shop.add_instances(10)
    publish(admin, shop.gray(members=[f"shop-{number}" for number in range(5)]), expect=202)
    shop.assert_too_wide(members=[f"shop-{number}" for number in range(5, 10)])


def test_simultaneous_gray_releases_count_together(node, shop, admin):
    shop.add_instances(8)

    def start(first):
        members = [f"shop-{first}", f"shop-{first + 1}"]
        return start_gray(Client(node, admin.token), shop.address, NEW, expect=(201, 403), members=members)

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        assert sum("error" not in result for result in pool.map(start, range(0, 8, 2))) == 2


# --- reads that are too large to track ---


def add_keys(shop, count):
    configs = [{"address": f"{shop.scope}/default/key{number}", "content": "0"} for number in range(count)]
    shop.admin.post("/v1/configs", {"configs": configs}, expect=200)


@pytest.mark.parametrize("folder", ["{scope}/default/", "{scope}", "{environment}/", ""])
@pytest.mark.parametrize("waits", [False, True])
def test_the_reader_of_a_large_folder_is_not_absent(shop, admin, folder, waits):
    add_keys(shop, 101)
    other = f"{shop.environment}/unread/default/a.yaml"
    path = "/v1/kv/" + folder.format(scope=shop.scope, environment=shop.environment)
    index = admin.publish(other, OLD)["revision"]
    shop.get(path, recurse="", **({"index": index, "wait": "1s"} if waits else {}))
    assert admin.publish(other, NEW.encode())["steps_skipped"] == "no_instances", "its key cannot read this one"
    admin.publish(f"{shop.scope}/default/new", b"1", expect=202)
    admin.publish(f"{shop.scope}/default/key1", b"1", expect=202)


def test_the_leader_does_not_skip_the_steps_of_a_large_folder(shop, admin):
    add_keys(shop, 101)
    shop.require(instances=0, percents=[1, 100], interval="1s")
    shop.get(f"/v1/kv/{shop.scope}/", recurse="")
    change = shop.start_rollout()
    wait_until(lambda: read(admin, change)["state"] == "published", "the steps end")
    assert [event["text"] for event in read(admin, change)["events"] if event["action"] == "step"] == ["100"]


def test_the_readers_of_a_large_folder_count_for_gray_releases(shop):
    add_keys(shop, 101)
    for number in range(3):
        shop.get(f"/v1/kv/{shop.scope}/", f"shop-{number}", recurse="")
    shop.assert_too_wide(ip_ranges=["0.0.0.0/0"])
    shop.gray(members=["shop-0"])


def test_the_configs_beyond_the_limit_of_a_watch_are_not_unread(shop, admin):
    names = [f"key{number}" for number in range(1001)]
    listening = "".join(f"{name}\x02{shop.application}\x02\x02{shop.environment}\x01" for name in names)
    shop.program.post(
        "/nacos/v1/cs/configs/listener",
        f"Listening-Configs={listening}".encode(),
        headers={"Long-Pulling-Timeout": "1000", "Content-Type": "application/x-www-form-urlencoded"},
        expect=200,
    )
    admin.publish(f"{shop.scope}/default/{names[-1]}", b"1", expect=202)
    refused = admin.put(f"/v1/mappings/nacos-group/{shop.application}", {"target": "cart"}, expect=403)
    assert has_reason(refused, "redirection_unknown")


# --- mappings and clusters ---


def assert_needs_emergency(response):
    assert response.status == 403 and has_reason(response, "redirection_skips_steps")


def test_a_mapping_cannot_give_instances_other_contents(shop, admin):
    admin.publish(f"{shop.scope}/default/same.yaml", OLD)
    admin.publish(f"{shop.scope}/default/other.yaml", NEW.encode())
    mapping = f"/v1/mappings/nacos-data-id/{shop.application}.yaml"
    admin.publish(f"{shop.scope}/default/first.yaml", OLD)
    admin.put(mapping, {"target": "other.yaml"}, expect=201)
    admin.put(mapping, {"target": "first.yaml"}, expect=200)
    shop.get("/nacos/v1/cs/configs", tenant=shop.environment, group=shop.application, dataId=f"{shop.application}.yaml")
    assert_needs_emergency(admin.put(mapping, {"target": "other.yaml"}))
    assert_needs_emergency(admin.delete(mapping))
    assert_needs_emergency(admin.put(f"/v1/mappings/nacos-namespace/{shop.environment}", {"target": "dev"}))
    assert_needs_emergency(admin.put(f"/v1/mappings/nacos-group/{shop.application}", {"target": "cart"}))
    admin.put(mapping, {"target": "same.yaml"}, expect=200)
    admin.put(mapping, {"target": "other.yaml"}, headers=EMERGENCY, expect=200)


def test_a_label_cannot_be_mapped_to_a_cluster_that_adds_configs(shop, admin):
    admin.publish(f"{shop.scope}/eu/application.properties", b"b=1\n")
    shop.read_with_label("main")
    assert_needs_emergency(admin.put("/v1/mappings/spring-label/main", {"target": "eu"}))


def test_a_new_cluster_cannot_draw_instances_away_at_once(shop, admin):
    admin.publish(f"{shop.scope}/eu/application.yaml", NEW.encode())
    shop.read_with_label("berlin", expect=404)
    shop.read_with_label("eu")
    admin.put(f"/v1/clusters/{shop.scope}/paris", {}, expect=201)
    assert_needs_emergency(admin.put(f"/v1/clusters/{shop.scope}/berlin", {}))
    [change] = admin.publish(f"{shop.scope}/berlin/notes.txt", b"hello", expect=202)["changes"]
    stop(admin, change)
    start_gray(admin, f"{shop.scope}/berlin/application.yaml", "a: 3\n", members=["shop-0"])
    assert '"a":3' in shop.read_with_label("berlin").text
    shop.get(f"/spring/{shop.scope}/default/berlin", "shop-1", expect=404)


@pytest.mark.parametrize("path", ["configs", "configfiles/json"])
def test_a_reader_of_apollo_that_never_polls_counts_for_its_cluster(shop, admin, path):
    admin.publish(f"{shop.scope}/frankfurt/application.yaml", OLD, headers=EMERGENCY)
    shop.get(f"/apollo/{shop.environment}/{path}/{shop.application}/eu/application.yaml", dataCenter="frankfurt")
    for cluster, names in (("eu", ["shop-0"]), ("us", [])):
        body = {"configs": [f"{shop.scope}/{cluster}/application.yaml"], "targeting": {"percent": 50}}
        assert [item["name"] for item in admin.post(f"{CHANGES}/audience", body, expect=200).json()["items"]] == names


def test_a_rollback_cannot_uncover_a_content_that_took_no_steps(shop, admin):
    override = f"{shop.scope}/eu/application.yaml"
    admin.publish(override, OLD, headers=EMERGENCY)
    assert "refusal" not in admin.get("/v1/rollback", query={"scope": override}, expect=200).json()
    # A node that has just started does not know that the config has no instances, so this stands for that case.
    admin.put(f"/v1/environments/{shop.environment}", {"steps": None}, expect=200)
    admin.publish(shop.address, NEW.encode())
    shop.require()
    refused = admin.post("/v1/rollback", query={"scope": override}, expect=403)
    assert has_reason(refused, "rollback_uncovers_untested", release=2)
    admin.post("/v1/rollback", query={"scope": override}, headers=EMERGENCY, expect=200)


def test_a_cluster_cannot_be_deleted_under_its_instances(shop, admin):
    cluster = f"/v1/clusters/{shop.scope}/eu"
    admin.put(cluster, {}, expect=201)
    shop.read_with_label("eu")
    assert_needs_emergency(admin.delete(cluster))
    admin.delete(cluster, headers=EMERGENCY, expect=200)
