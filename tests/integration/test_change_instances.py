"""The instances of a change that creates or deletes a config, the record of a stop, and their metrics."""

import contextlib
import json
import urllib.parse

import pytest

from harness import changes
from harness.accounts import make_key
from harness.client import Client, config_path, log_in
from harness.merging_library import MergingLibrary
from harness.node import Node, wait_until
from harness.raw_http import RawConnection, request


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("changes")).start()
    yield node
    node.stop()
    node.check_log()


class Shop:
    def __init__(self, node, admin, app, closing):
        self.node, self.admin, self.app, self.closing = node, admin, app, closing
        admin.put("/v1/environments/prod", {"steps": None}, expect=200)
        admin.publish(self.address("db.yaml"), b"pool: 4\n")
        admin.publish(self.address("old.yaml"), b"legacy: true\n")
        self.token = make_key(admin, app, environment="prod")["key"]

    def address(self, name, cluster="default"):
        """The cluster "shared" stands for the shared application. APP in a name keeps it apart from other tests."""
        directory = "application/default" if cluster == "shared" else f"{self.app}/{cluster}"
        return f"prod/{directory}/{name.replace('APP', self.app)}"

    def start(self, cluster="default", **selection):
        scope = f"prod/{self.app}/{cluster}"
        libraries = [MergingLibrary(self.node, self.token, scope, f"shop-{number}", selection) for number in range(3)]
        for library in libraries:
            library.start()
            self.closing.callback(library.stopping.set)
        wait_until(lambda: [item["state"] for item in self.programs()] == ["applied"] * 3, "all are listed")
        return libraries

    def programs(self, **query):
        return self.admin.items("/v1/instances", **(query or {"prefix": f"prod/{self.app}/"}))

    def require_steps(self, interval="1h"):
        steps = {"instances": 1, "percents": [100], "interval": interval}
        self.admin.put("/v1/environments/prod", {"steps": steps}, expect=200)

    def put(self, name, content, cluster="default", expect=202, **query):
        return self.admin.put(config_path(self.address(name, cluster)), content, query=query, expect=expect).json()

    def delete(self, name, expect=202):
        return self.admin.delete(config_path(self.address(name)), expect=expect)

    def wait_for(self, response, state):
        [change] = response["changes"]
        wait_until(lambda: changes.read(self.admin, change)["state"] == state, f"it is {state}")
        return changes.read(self.admin, change)


@pytest.fixture
def shop(node, admin, app):
    with contextlib.ExitStack() as closing:
        yield Shop(node, admin, app, closing)


def test_program_is_one_row_on_any_page(shop, cli):
    shop.start()
    rows = shop.programs(prefix=f"prod/{shop.app}/", limit=2)
    assert [(row["instance"], len(row["configs"])) for row in rows] == [(f"shop-{n}", 2) for n in range(3)]
    assert "3 applied" in cli("instances", f"prod/{shop.app}").stderr


def test_refusal_stops_a_new_config(shop):
    shop.put("merge-order.yaml", b"merge: [db.yaml, old.yaml, limits.yaml]\n", expect=201)
    libraries = shop.start()
    shop.require_steps()
    change = shop.wait_for(shop.put("limits.yaml", b"pool: 0\nburst: 1\n"), "stopped")
    stop = change["stop"]
    assert (stop["kind"], stop["config"], stop["key"]) == ("refused", shop.address("limits.yaml"), "pool")
    assert (len(stop["instances"]), stop["spared_count"], stop["text"]) == (1, 2, "pool must be positive")
    wait_until(lambda: {(row["state"], row["behind"]) for row in shop.programs()} == {("applied", False)}, "all run")
    assert all(library.values == {"pool": 4, "legacy": True} for library in libraries)


def test_change_lists_the_programs_that_would_read_its_new_config(shop):
    shop.start()
    shop.require_steps()
    [change] = shop.put("limits.yaml", b"burst: 1\n")["changes"]
    wait_until(lambda: changes.read(shop.admin, change)["instances"]["states"]["applied"] == 1, "one applies it")
    assert changes.read(shop.admin, change)["instances"]["total"] == 3
    assert sorted(row["has_change"] for row in shop.programs(change=change["number"])) == [False, False, True]
    stranger = Client(shop.node, make_key(shop.admin, f"{shop.app}-other")["key"])
    assert stranger.items("/v1/instances", change=change["number"]) == []


def test_config_that_no_program_would_read_needs_no_steps(shop):
    shop.start()
    shop.require_steps()
    shop.put("application-eu.yaml", b"pool: 0\n", expect=201)
    shop.put("db.yaml", b"pool: 0\n", cluster="north", expect=201)
    shop.wait_for(shop.put("notes.txt", b"no keys\n"), "published")


def start_with(shop, existing, cluster="default", configs=(), profiles=()):
    """Publishes `existing`, which maps "CLUSTER/NAME" to contents, starts the libraries, and requires steps."""
    for address, content in existing.items():
        directory, name = address.split("/")
        shop.put(name, content.replace("APP", shop.app).encode(), directory, expect=201)
    shop.start(cluster, configs=[name.replace("APP", shop.app) for name in configs], profiles=list(profiles))
    shop.require_steps()


GROUP = {"default/application.yaml": "spring.profiles.group.default: mq"}
IMPORT = {"default/application.yaml": "pool: 1\nspring.config.import: optional:APP.yaml"}
OWN, SHARED = {"default/APP.yaml": "pool: 1"}, {"shared/APP.yaml": "pool: 1"}


@pytest.mark.parametrize(
    ("existing", "selection", "new"),
    [
        (GROUP, {}, "default/application-mq.yaml"),
        (IMPORT, {}, "shared/APP.yaml"),
        (IMPORT, {"configs": ["application.yaml"]}, "default/APP.yaml"),
        (OWN, {"profiles": ["eu"]}, "shared/APP-eu.yaml"),
        (OWN, {"configs": ["APP.yaml"], "profiles": ["eu"]}, "default/APP-eu.yaml"),
        (OWN, {"configs": ["APP.yaml"], "cluster": "north"}, "north/APP.yaml"),
        (SHARED, {"configs": ["old.yaml", "APP.yaml"]}, "default/APP.yaml"),
    ],
)
def test_refusal_stops_any_new_config_that_a_library_would_merge(shop, existing, selection, new):
    start_with(shop, existing, **selection)
    cluster, name = new.split("/")
    # A single application can only pause a change to a shared config.
    stop = shop.wait_for(shop.put(name, b"pool: 0\n", cluster), "paused" if cluster == "shared" else "stopped")["stop"]
    assert (stop["kind"], stop["spared_count"]) == ("refused", 2)


@pytest.mark.parametrize("configs", [[], ["APP.yaml"]])
def test_libraries_are_the_instances_of_a_new_shared_config_with_the_name_of_their_own(shop, configs):
    start_with(shop, OWN, configs=configs)
    [change] = shop.put("APP.yaml", b"ttl: 1\n", "shared")["changes"]
    assert changes.read(shop.admin, change)["instances"]["total"] == 3


@pytest.mark.parametrize(
    ("existing", "selection", "new"),
    [
        ({"north/db.prod.yaml": "a: 1"}, {"cluster": "north"}, "default/db.prod.yaml"),
        (GROUP, {}, "default/application-eu.yaml"),
        ({}, {}, "shared/APP.yaml"),
        ({}, {"configs": ["db.yaml"]}, "default/APP.yaml"),
    ],
)
def test_new_config_that_no_library_would_merge_needs_no_steps(shop, existing, selection, new):
    start_with(shop, existing, **selection)
    cluster, name = new.split("/")
    shop.put(name, b"pool: 0\n", cluster, expect=201)


def test_instance_with_two_programs_would_read_what_either_selects(shop):
    shop.start()
    narrow = shop.start(configs=["db.yaml"])
    wait_until(lambda: all(library.has_polled for library in narrow), "the second programs have polled")
    shop.require_steps()
    [change] = shop.put("limits.yaml", b"burst: 1\n")["changes"]
    assert changes.read(shop.admin, change)["instances"]["total"] == 3


@pytest.mark.parametrize(("cluster", "name"), [("north", "x.yaml"), ("default", "x-dev.yaml")])
def test_change_does_not_wait_for_a_new_config_that_its_other_edit_hides(shop, cluster, name):
    libraries = shop.start(cluster)
    shop.require_steps("1s")
    edits = [
        {"address": address, "content": "x: 1"} for address in (shop.address("x.yaml"), shop.address(name, cluster))
    ]
    change = shop.admin.post("/v1/changes", {"title": "both", "edits": edits}, expect=201).json()
    changes.publish(shop.admin, change, expect=(200, 202))
    shop.wait_for({"changes": [change]}, "published")
    wait_until(lambda: all("x" in library.values for library in libraries), "all have it")


def test_refusal_stops_a_config_that_gains_keys_by_its_format(shop):
    shop.put("tuning.yaml", b"pool: 0\n", format="text", expect=201)
    start_with(shop, {"default/merge-order.yaml": "merge: [db.yaml, old.yaml, tuning.yaml]"})
    assert shop.wait_for(shop.put("tuning.yaml", b"pool: 0\n", format="yaml"), "stopped")["stop"]["spared_count"] == 2


@pytest.mark.parametrize("configs", [[], ["db.yaml"]])
def test_refusal_stops_a_config_that_loses_its_keys_by_its_format(shop, configs):
    start_with(shop, {}, configs=configs)
    stop = shop.wait_for(shop.put("db.yaml", b"pool: 4\n", format="text"), "stopped")["stop"]
    assert (stop["kind"], stop["spared_count"]) == ("refused", 2)


def test_config_that_nobody_needs_can_become_text(shop):
    shop.start()
    shop.require_steps("1s")
    shop.wait_for(shop.put("old.yaml", b"legacy: true\n", format="text"), "published")


@pytest.mark.parametrize(
    ("name", "readers"), [("application-eu.yaml", 1), ("application.properties", 1), ("application-us.yaml", 0)]
)
def test_spring_client_without_the_starter_is_an_instance_of_the_new_configs_of_its_profiles(shop, name, readers):
    shop.put("application.yaml", b"pool: 4\n", expect=201)
    for profile in ("eu", "mq"):
        Client(shop.node, shop.token, validate=False).get(f"/spring/prod/{shop.app}/{profile}")
    shop.require_steps()
    shop.put(name, b"pool: 0\n", expect=202 if readers else 201)


@pytest.mark.parametrize("prefix", ["", "/default", "/default/", "/default/d"])
def test_consul_watcher_is_an_instance_of_any_new_config_with_its_prefix(shop, prefix):
    revision = shop.admin.publish(shop.address("d"), b"1")["revision"]
    path = f"/v1/kv/prod/{shop.app}{prefix}?recurse&index={revision}&wait=60s"
    shop.closing.enter_context(RawConnection(shop.node).send(request("GET", path, shop.token)))
    wait_until(shop.programs, "it waits")
    shop.require_steps()
    shop.put("driver", b"1")


@pytest.mark.parametrize(
    ("namespace", "old", "new", "status"),
    [
        ("application", "application.yaml", "default/application.properties", 202),
        ("application", "application.properties", "default/application.yaml", 201),
        ("APP", "APP.properties", "shared/APP.json", 202),
        ("APP", "APP.properties", "shared/APP.pool.json", 201),
        ("APP.json", "APP.json", "shared/APP.json", 201),
        ("APP.json", "other.json", "shared/APP.json", 202),
    ],
)
def test_apollo_client_is_an_instance_of_a_new_config_only_if_it_would_get_it(shop, namespace, old, new, status):
    revision = shop.admin.publish(shop.address(old), b'{"pool": 4}')["revision"]
    names = (namespace.replace("APP", shop.app), "db")  # only the instances of configs that exist are listed
    followed = [{"namespaceName": name, "notificationId": revision} for name in names]
    query = urllib.parse.urlencode({"appId": shop.app, "cluster": "default", "notifications": json.dumps(followed)})
    path = f"/apollo/prod/notifications/v2?ip=10.0.0.1&{query}"
    shop.closing.enter_context(RawConnection(shop.node).send(request("GET", path, shop.token)))
    wait_until(shop.programs, "it waits")
    shop.require_steps()
    cluster, name = new.split("/")
    shop.put(name, b'{"pool": 0}', cluster, expect=status)


def test_waiters_are_the_instances_of_a_config_that_does_not_exist(shop):
    revision = shop.admin.publish(shop.address("application.properties"), b"a=1\n")["revision"]
    followed = urllib.parse.quote(json.dumps([{"namespaceName": "application", "notificationId": revision}]))
    waits = {
        ("default", "late.yaml"): f"{config_path(shop.address('late.yaml'))}?after={revision}&wait=60s",
        ("blue", "any.txt"): f"/v1/kv/prod/{shop.app}/blue/?recurse&index={revision}&wait=60s",
        ("north", "application.properties"): (
            f"/apollo/prod/notifications/v2?appId={shop.app}&cluster=north&ip=10.0.0.7&notifications={followed}"
        ),
    }
    for target in waits.values():
        shop.closing.enter_context(RawConnection(shop.node).send(request("GET", target, shop.token)))
    wait_until(lambda: shop.programs(), "the client of Apollo waits")
    assert [len(row["configs"]) for row in shop.programs()] == [1]
    shop.require_steps()
    for cluster, name in waits:
        [change] = shop.put(name, b"a=2\n" if name.endswith("properties") else b"a: 2\n", cluster)["changes"]
        assert len(shop.programs(change=change["number"])) == 1, name


@pytest.mark.parametrize("selection", [{}, {"configs": ["db.yaml", "old.yaml"]}], ids=["all", "named"])
def test_refusal_stops_a_deletion(shop, selection):
    shop.start(**selection)
    shop.require_steps()
    stop = shop.wait_for(shop.delete("db.yaml").json(), "stopped")["stop"]
    assert (stop["kind"], stop["config"], stop["spared_count"]) == ("refused", shop.address("db.yaml"), 2)


def test_harmless_deletion_takes_its_steps_and_loses_nobody(shop):
    libraries = shop.start()
    shop.require_steps("1s")
    change = shop.wait_for(shop.delete("old.yaml").json(), "published")
    assert all(library.values == {"pool": 4} for library in libraries) and "stop" not in change
    rows = shop.programs()
    assert [(row["state"], row["behind"], len(row["configs"])) for row in rows] == [("applied", False, 1)] * 3


def test_refusal_undoes_a_deletion_that_was_published_at_once(shop):
    shop.start()
    shop.delete("db.yaml", expect=(200, 204))
    wait_until(lambda: shop.admin.items("/v1/changes", application=shop.app)[0]["kind"] == "rollback", "it is undone")
    _, deletion, *earlier = shop.admin.items("/v1/changes", application=shop.app)
    assert deletion["stop"]["config"] == shop.address("db.yaml") and not any("stop" in item for item in earlier)
    wait_until(lambda: [row["state"] for row in shop.programs()] == ["applied"] * 3, "all have it again")


def test_text_of_a_stop_is_hidden_only_if_it_can_quote_a_secret(shop, make_user):
    shop.start()
    publisher = make_user("publisher")
    pipeline = Client(shop.node, make_key(shop.admin, shop.app, environment="prod", role="publisher")["key"])
    shop.require_steps()
    change = shop.wait_for(shop.put("db.yaml", b"pool: 0\n"), "stopped")
    for client in (publisher, pipeline):
        assert changes.read(client, change)["stop"]["text"] == "pool must be positive"

    shop.admin.put("/v1/environments/prod", {"steps": None}, expect=200)
    value = shop.admin.post(f"/v1/encrypt/prod/{shop.app}", b"hunter2", expect=200).json()["encrypted"]
    shop.admin.publish(shop.address("login.properties", "north"), f"password={value}\n")
    stop = changes.read(publisher, change)["stop"]
    assert "text" not in stop and stop["text_hidden"] and stop["key"] == "pool"
    assert changes.read(shop.admin, change)["stop"]["text"] == "pool must be positive"
    reveals = {"action": "config.reveal", "target": shop.address("db.yaml")}
    wait_until(lambda: shop.admin.items("/v1/audit", **reveals), "the reveal is audited")


def test_stop_is_in_the_metrics_and_survives_a_restart(make_node, app):
    node = make_node()
    with contextlib.ExitStack() as closing:
        shop = Shop(node, log_in(node), app, closing)
        shop.start()
        shop.require_steps()
        change = shop.wait_for(shop.put("db.yaml", b"pool: 0\n"), "stopped")
        changes.pause(shop.admin, shop.put("db.yaml", b"pool: 5\n")["changes"][0])
        expected = {
            'config_center_changes_total{environment="prod",outcome="published"}': 2,
            'config_center_changes_total{environment="prod",outcome="stopped"}': 1,
            'config_center_changes{environment="prod",state="paused"}': 1,
            'config_center_instances{state="applied"}': 3,
        }
        wait_until(lambda: expected.items() <= node.metrics().items(), "the metrics show it")
    node.restart()
    assert changes.read(log_in(node), change)["stop"] == change["stop"]
    assert not [file for file in node.directory.rglob("state.db*") if b"must be positive" in file.read_bytes()]
