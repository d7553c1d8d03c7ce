"""Mappings of the names that clients of Nacos, Spring and Consul send: docs/users/mappings.md."""

import concurrent.futures
import hashlib
import urllib.parse

import pytest

from harness.client import Client, log_in
from harness.errors import has_reason
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port, wait_until
from harness.zip_files import make_zip


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("names"), protocols_nacos="true", protocols_nacos_grpc_port=free_port()).start()
    yield node
    node.stop()
    node.check_log()


@pytest.fixture
def cli(command, admin):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    return command


@pytest.fixture
def client(node, admin):
    """For the protocols of other products."""
    return Client(node, admin.token, validate=False)


@pytest.fixture
def group(app):
    return "GROUP-" + app


def read_as_nacos(client, group, data_id, tenant=""):
    query = {"tenant": tenant, "group": group, "dataId": data_id, "accessToken": client.token}
    response = client.get("/nacos/v1/cs/configs", query=query, expect=(200, 404))
    return response.text if response.status == 200 else None


def md5(text):
    return hashlib.md5(text.encode()).hexdigest()


def test_nacos_clients_read_the_targets_of_their_names(cli, admin, client, app, group):
    admin.publish(f"prod/{app}/default/db/url", "here")
    cli("app", "mapping", "set", "nacos-namespace", f"7f-{app}", "prod")
    cli("app", "mapping", "set", "nacos-data-id", f"{app}.url", "db/url")
    cli("app", "mapping", "set", "nacos-group", group, app, "--dry-run")
    assert read_as_nacos(client, group, f"{app}.url", f"7f-{app}") is None
    cli("app", "mapping", "set", "nacos-group", group, app)
    assert read_as_nacos(client, group, f"{app}.url", f"7f-{app}") == "here"
    assert {"kind": "nacos-group", "name": group, "target": app} in cli.json("app", "mapping", "list")

    cli("app", "mapping", "delete", "nacos-group", group, "--yes")
    assert read_as_nacos(client, group, f"{app}.url", f"7f-{app}") is None
    records = admin.items("/v1/audit", target=f"nacos-group/{group}")
    assert sorted((record["action"], record.get("before"), record.get("after")) for record in records) == [
        ("mapping.delete", {"target": app}, None),
        ("mapping.put", None, {"target": app}),
    ]


def test_invalid_mappings_are_rejected_with_advice(cli):
    assert "nacos-group" in cli("app", "mapping", "set", "group", "G", "shop", expect=2).stderr
    assert "prod" in cli("app", "mapping", "set", "nacos-namespace", "7f", "prdo", expect=1).stderr
    assert "local" in cli("app", "mapping", "set", "consul-datacenter", "eu", "dc1", expect=1).stderr


def test_a_long_poll_ends_when_its_name_gets_another_target(node, cli, admin, client, app, group):
    admin.publish(f"dev/{group}/default/a", "old")
    admin.publish(f"dev/{app}/default/a", "new")

    def poll():
        form = urllib.parse.urlencode({"Listening-Configs": f"a\2{group}\2{md5('old')}\1"}).encode()
        path = f"/nacos/v1/cs/configs/listener?accessToken={admin.token}"
        return client.post(path, form, headers={"Long-Pulling-Timeout": "300000"}, expect=200).text

    with concurrent.futures.ThreadPoolExecutor() as pool:
        waiting = pool.submit(poll)
        wait_until(lambda: node.metrics()["config_center_watchers"] == 1, "the poll waits")
        cli("app", "mapping", "set", "nacos-group", group, app)
        waiting.result()
    assert group in poll()


def test_grpc_clients_follow_the_new_target(node, cli, admin, app, group):
    admin.publish(f"dev/{group}/default/a", "old")
    admin.publish(f"dev/{app}/default/a", "new")
    config = {"dataId": "a", "group": group}
    grpc = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], admin.token)
    grpc.request("ConfigBatchListenRequest", {"configListenContexts": [config | {"md5": md5("old")}]})

    cli("app", "mapping", "set", "nacos-group", group, app)
    assert grpc.push()["group"] == group
    assert grpc.request("ConfigQueryRequest", config)["content"] == "new"
    admin.publish(f"dev/{app}/default/a", "newer")
    assert grpc.push()["group"] == group
    grpc.close()


def test_a_mapping_gives_no_access(node, cli, admin, app, group):
    admin.publish(f"dev/{group}/default/a", "own")
    admin.publish(f"dev/{app}/default/a", "foreign")
    key = admin.post("/v1/keys", {"application": group}, expect=201).json()["key"]
    cli("app", "mapping", "set", "nacos-group", group, app)
    query = {"group": group, "dataId": "a", "accessToken": key}
    Client(node, validate=False).get("/nacos/v1/cs/configs", query=query, expect=403)
    assert app not in Client(node, key).get("/v1/mappings", expect=200).text


@pytest.mark.parametrize("kind", ["nacos-namespace", "nacos-group", "nacos-data-id", "spring-label"])
def test_approvals_apply_if_clients_would_read_other_configs(cli, admin, app, kind):
    admin.put(f"/v1/environments/{app}", {}, expect=201)
    admin.publish(f"{app}/{app}/default/{app}", "1")
    admin.publish(f"{app}/{app}/{app}/a", "1")
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=200)
    name = f"old-{app}"

    cli("app", "mapping", "set", kind, name, "staging")
    assert "--emergency" in cli("app", "mapping", "set", kind, name, app, expect=1).stderr
    cli("app", "mapping", "set", kind, name, app, "--emergency", "the move")
    assert "--emergency" in cli("app", "mapping", "delete", kind, name, "--yes", expect=1).stderr
    admin.put(f"/v1/environments/{app}", {"approvals": 0}, expect=200)


def test_asks_before_instances_lose_a_config(cli, admin, client, app, group):
    admin.publish(f"dev/{app}/default/a", "here")
    assert "warning" not in cli("app", "mapping", "set", "nacos-group", group, app).stderr
    listened = {"Listening-Configs": f"a\x02{group}\x02\x01"}
    client.post("/nacos/v1/cs/configs/listener", query={"accessToken": client.token, **listened}, expect=200)
    assert read_as_nacos(client, group, "a") == "here"
    wait_until(lambda: admin.items("/v1/instances", address=f"dev/{app}/default/a"), "the instance is known")

    output = cli("app", "mapping", "set", "nacos-group", group, app + "x", expect=2).stderr
    assert f"1 instance would lose dev/{app}/default/a: 127.0.0.1" in output and "--yes" in output
    assert read_as_nacos(client, group, "a") == "here"
    assert "warning" in cli("app", "mapping", "set", "nacos-group", group, app + "x", "--yes").stderr
    assert read_as_nacos(client, group, "a") is None


def losses(admin, method, mapping, target=None):
    """The preview, as tuples: the config, the one that they get instead, and the instances."""
    arguments = ({"target": target},) if target else ()
    response = getattr(admin, method)(
        f"/v1/mappings/{mapping}", *arguments, query={"dry_run": "true"}, expect=(200, 204)
    )
    found = response.json().get("losses", []) if response.body else []
    return [(item["address"], item.get("instead"), item["instances"]) for item in found]


def test_the_preview_names_only_the_instances_that_send_the_name(admin, client, app, group):
    key, other = f"dev/{app}/default/a", f"dev/{app}-2/default/a"
    for config_address in (key, other):
        admin.publish(config_address, "here")
    admin.put(f"/v1/mappings/nacos-group/{group}", {"target": app}, expect=201)
    for name, sent in (("mapped", group), ("direct", app)):
        query = {"accessToken": client.token, "group": sent, "dataId": "a"}
        client.get("/nacos/v1/cs/configs", query=query, headers={"X-Config-Instance": name}, expect=200)

    assert losses(admin, "delete", f"nacos-group/{group}") == [(key, None, ["mapped"])]
    assert losses(admin, "put", f"nacos-group/{app}", f"{app}-2") == [(key, other, ["direct"])]
    assert losses(admin, "put", f"nacos-group/{group}x", "nothing") == []
    assert (key, None, ["direct", "mapped"]) in losses(admin, "put", "nacos-data-id/a", "b")


def test_the_preview_knows_labels_and_data_centers(admin, client, app):
    key, eu_address = f"dev/{app}/default/application.yaml", f"dev/{app}/eu/application.yaml"
    for config_address in (key, eu_address):
        admin.publish(config_address, "a: 1\n")
    admin.put(f"/v1/mappings/spring-label/{app}", {"target": "default"}, expect=201)
    for name, path in (("plain", ""), ("labelled", f"/{app}")):
        client.get(f"/spring/dev/{app}/default{path}", headers={"X-Config-Instance": name}, expect=200)
    for name, query in (("any", {}), ("named", {"dc": "dc1"})):
        client.get(f"/v1/kv/{key}", query=query, headers={"X-Config-Instance": name}, expect=200)

    assert losses(admin, "delete", f"spring-label/{app}") == [(key, None, ["labelled"])]
    assert losses(admin, "put", f"spring-label/{app}", "eu") == [(key, eu_address, ["labelled"])]
    assert losses(admin, "put", f"spring-label/{app}", "main") == []
    assert losses(admin, "put", "consul-datacenter/eu", "local") == [(key, None, ["named"])]


def test_labels_of_spring(cli, admin, client, app):
    def read(label):
        response = client.get(f"/spring/dev/{app}/default/{label}", expect=(200, 404))
        if response.status == 404:
            assert "mapping set spring-label" in response.text
            return None
        assert response.json()["label"] == label.replace("(_)", "/")
        return next(source["source"]["at"] for source in response.json()["propertySources"] if source["source"])

    for cluster in ("default", "main", "eu"):
        admin.publish(f"dev/{app}/{cluster}/application.properties", f"at={cluster}\n")
    assert [read(label) for label in ("master", "main", "release(_)1")] == ["default", "main", None]
    cli("app", "mapping", "set", "spring-label", "release/1", "eu")
    assert read("release(_)1") == "eu"
    assert client.get(f"/spring/dev/release(_)1/{app}-default.properties", expect=200).text.strip() == "at=eu"
    assert client.get(f"/spring/dev/{app}/default/release(_)1/application.properties", expect=200).text == "at=eu\n"


def test_consul_answers_only_for_its_data_centers(cli, client, app):
    path = f"/v1/kv/dev/{app}/default/region"
    client.put(path + "?dc=dc1", b"europe", expect=200)
    for method, target in (("PUT", path), ("DELETE", path), ("GET", path), ("PUT", "/v1/txn")):
        for parameter in ("dc", "datacenter"):
            rejected = client.send(method, f"{target}?{parameter}=eu", b"[]", expect=500).text
            assert rejected.startswith("No path to datacenter") and "mapping set consul-datacenter" in rejected

    cli("app", "mapping", "set", "consul-datacenter", "eu", "local", "--yes")
    assert client.get(path + "?dc=eu&raw", expect=200).text == "europe"
    client.get(path + "?dc=dc1", expect=500)
    assert client.get("/v1/catalog/datacenters", expect=200).json() == ["eu"]
    assert client.get("/v1/agent/self", expect=200).json()["Config"]["Datacenter"] == "eu"


@pytest.mark.parametrize("scope", ["prod", "prod/{}", "prod/{}/default"])
@pytest.mark.parametrize("words", [("apply",), ("migrate", "import", "--from", "nacos")])
def test_clients_find_what_was_imported(cli, client, app, group, tmp_path, scope, words):
    export = tmp_path / "export.zip"
    export.write_bytes(make_zip({f"{group}/{app}.yaml": "a: 1\n", ".meta.yml": ""}))
    cli("app", "mapping", "set", "nacos-group", group, app)
    cli("app", "mapping", "set", "nacos-data-id", f"{app}.yaml", "application.yaml")
    assert "Nacos client" not in cli(*words, export, "--to", scope.format(app)).stderr
    assert read_as_nacos(client, group, f"{app}.yaml", "prod") == "a: 1\n"


def test_the_server_imports_by_the_mappings_too(cli, admin, client, app, group):
    export = make_zip({f"{group}/a.yaml": "a: 1\n", ".meta.yml": ""})
    rejected = admin.post(f"/v1/import/prod/{app}", export, expect=400)
    assert has_reason(rejected, "nacos_export_group_not_mapped", group=group, application=app)
    cli("app", "mapping", "set", "nacos-group", group, app)
    admin.post("/v1/import/prod", export, expect=200)
    assert read_as_nacos(client, group, "a.yaml", "prod") == "a: 1\n"


def test_an_import_names_the_mapping_that_clients_need(cli, client, app, group, tmp_path):
    export = tmp_path / "export.zip"
    export.write_bytes(make_zip({f"{group}/a.yaml": "a: 1\n"}))
    notes = cli(
        "migrate", "import", export, "--to", f"prod/{app}", "--from", "nacos", "--source-environment", f"id-{app}"
    ).stderr
    for line in notes.splitlines():
        if "Run: config-center " in line:
            assert read_as_nacos(client, group, "a.yaml", f"id-{app}") is None
            cli(*line.partition("Run: config-center ")[2].split())
    assert read_as_nacos(client, group, "a.yaml", f"id-{app}") == "a: 1\n"


def test_settings_only_seed_a_new_cluster_and_backups_keep_mappings(make_node, command, tmp_path):
    def targets():
        return {item["name"]: item["target"] for item in log_in(node).get("/v1/mappings", expect=200).json()["items"]}

    node = make_node(protocols_nacos_namespaces="public=dev, N=staging")
    assert targets() == {"public": "dev", "N": "staging"} and "has no effect" not in node.log()
    log_in(node).put("/v1/mappings/nacos-namespace/N", {"target": "prod"}, expect=200)
    node.restart()
    assert targets()["N"] == "prod" and "a mapping in the settings has no effect" in node.log()

    backup = command.json("backup", "create", tmp_path, "--data-dir", node.data)["file"]
    log_in(node).delete("/v1/mappings/nacos-namespace/N", expect=200)
    node.stop()
    command("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    node.start()
    assert targets()["N"] == "prod"


@pytest.fixture
def order(node, cli, admin, client, app, group):
    """Divides the group between two services, and returns a client with the key of the first."""
    for service in ("order", "pay"):
        cli("app", "mapping", "set", "nacos-group", f"{group}/{service}*", f"{app}-{service}")
    for data_id in ("order.yml", "pay.yml", "rest.yml"):
        client.post("/nacos/v1/cs/configs", query={"group": group, "dataId": data_id, "content": data_id}, expect=200)
    key = admin.post("/v1/keys", {"application": f"{app}-order", "role": "publisher"}, expect=201).json()["key"]
    return Client(node, key, validate=False)


def test_a_service_reads_and_writes_only_its_part_of_a_group(admin, order, app, group):
    assert admin.read(f"dev/{app}-pay/default/pay.yml").text == "pay.yml"
    assert read_as_nacos(order, group, "order.yml") == "order.yml"
    assert read_as_nacos(order, group, "order-dev.yml") is None
    for send in (order.get, order.post, order.delete):
        for data_id, status in (("order.yml", 200), ("pay.yml", 403), ("pay-dev.yml", 403), ("rest.yml", 403)):
            send("/nacos/v1/cs/configs", query={"group": group, "dataId": data_id, "content": "x"}, expect=status)
    order.get("/nacos/v1/cs/configs", query={"group": f"{group}/order*", "dataId": "order.yml"}, expect=400)


def test_lists_and_fuzzy_watches_of_a_divided_group_have_what_the_caller_can_read(
    node, admin, client, order, app, group
):
    # No name of the group leads to these two.
    admin.publish(f"dev/{group}/default/order-old.yml", "1")
    admin.publish(f"dev/{app}-order/default/pay-copy.yml", "1")
    for caller, names in ((client, ["order.yml", "pay.yml", "rest.yml"]), (order, ["order.yml"])):
        page = caller.get("/nacos/v3/admin/cs/config/list", query={"groupName": group}, expect=200).json()["data"]
        assert sorted(item["dataId"] for item in page["pageItems"]) == names

    grpc = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], order.token)
    grpc.request("ConfigFuzzyWatchRequest", {"groupKeyPattern": f"dev>>{group}>>*", "watchType": "WATCH"})
    assert [context["groupKey"] for context in grpc.push()["contexts"]] == [f"order.yml+{group}+dev"]
    for service in ("pay", "order"):
        admin.publish(f"dev/{app}-{service}/default/{service}-2.yml", "1")
    assert grpc.push()["groupKey"] == f"order-2.yml+{group}+dev"
    grpc.close()


def test_listeners_and_the_preview_follow_a_more_specific_pattern(node, admin, client, order, app, group):
    old, new = f"dev/{app}-pay/default/pay.yml", f"dev/{app}/default/pay.yml"
    admin.publish(new, "new")
    read_as_nacos(client, group, "pay.yml")
    assert losses(admin, "put", f"nacos-group/{group}%2Fp*", app) == []
    assert losses(admin, "put", f"nacos-group/{group}%2Fpay.*", app) == [(old, new, ["127.0.0.1"])]

    config = {"dataId": "pay.yml", "group": group}
    grpc = NacosGrpc(node.host, node.settings["protocols_nacos_grpc_port"], admin.token)
    grpc.request("ConfigBatchListenRequest", {"configListenContexts": [config | {"md5": md5("pay.yml")}]})
    admin.put(f"/v1/mappings/nacos-group/{group}%2Fpay.*", {"target": app}, expect=201)
    assert grpc.push()["dataId"] == "pay.yml"
    assert grpc.request("ConfigQueryRequest", config)["content"] == "new"
    grpc.close()


def test_approvals_apply_if_a_pattern_takes_a_config_from_another_or_gives_it_back(cli, admin, order, app, group):
    admin.put(f"/v1/environments/{app}", {}, expect=201)
    admin.publish(f"{app}/{app}-pay/default/pay.yml", "1")
    cli("app", "mapping", "set", "nacos-data-id", f"pay-{app}", "pay.yml")
    admin.put(f"/v1/environments/{app}", {"approvals": 1}, expect=200)

    cli("app", "mapping", "set", "nacos-group", f"{group}/payroll*", app)
    for pattern in ("pay.*", "pay-*"):
        name = ("nacos-group", f"{group}/{pattern}")
        assert "--emergency" in cli("app", "mapping", "set", *name, app, expect=1).stderr
        cli("app", "mapping", "set", *name, app, "--emergency", "the move")
        assert "--emergency" in cli("app", "mapping", "delete", *name, "--yes", expect=1).stderr
    admin.put(f"/v1/environments/{app}", {"approvals": 0}, expect=200)
