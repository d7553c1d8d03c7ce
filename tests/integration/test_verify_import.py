"""apply --verify and --verify-only, with simulated servers. tests/originals has the real server of Spring."""

import base64
import hashlib
import hmac
import json

import pytest

import foreign_servers
from client import Client
from foreign_servers import StandIn
from node import Node, free_port
from test_import_from import NACOS, packed


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("verify"), protocols_nacos="true", protocols_nacos_grpc_port=free_port())
    yield node.start()
    node.stop()
    node.check_log()


@pytest.fixture
def cli(command, admin):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    return command


@pytest.fixture
def environment(admin, app):
    admin.put(f"/v1/environments/env-{app}", {}, expect=201)
    return f"env-{app}"


def findings(result):
    return {(each["request"], each.get("key"), each["kind"]) for each in result["differences"] + result["unchecked"]}


# --- Spring Cloud Config ---

REPOSITORY = {"shop.yml": "pool: 5\npassword: hunter2\n", "shop-dev.yml": "debug: false\n", "map.json": "{}"}


def spring_server():
    def sources(*keys):
        return 200, {"propertySources": [{"name": "a file", "source": each} for each in keys]}

    shop = {"pool": 5, "password": "hunter2"}
    return StandIn(
        {
            ("GET", "/application/default"): sources(),
            ("GET", "/shop/default"): sources(shop),
            ("GET", "/shop/dev"): sources({"debug": False}, shop),
            ("GET", "/application/default/map.json?useDefaultLabel"): (200, "{}"),
            ("GET", "/shop/default/map.json?useDefaultLabel"): (200, "{}"),
            ("GET", "/shop/dev/map.json?useDefaultLabel"): (200, "{}"),
        }
    )


def test_spring_is_verified_by_keys_types_and_plain_files_without_showing_values(cli, admin, environment, tmp_path):
    (tmp_path / "repo.zip").write_bytes(packed(REPOSITORY))
    source = tmp_path / "repo.zip", "--to", environment, "--from", "spring"
    assert "--source-server" in cli("apply", *source, "--verify", expect=2).stderr
    assert cli.json("list", environment) == []
    with spring_server() as server:
        source += "--source-server", server.url
        assert "no differences; requests: 6, keys in them: 5" in cli("apply", *source, "--verify").stdout

        admin.publish(f"{environment}/shop/default/application.yml", b"pool: '5'\npassword: swordfish\n")
        admin.publish(f"{environment}/application/default/map.json", b"[]")
        server.answers["GET", "/application/default"] = 500, "cannot parse hunter2"
        result = cli.json("apply", *source, "--verify-only", expect=1)
        table = cli("apply", *source, "--verify", expect=1)
    assert findings(result) == {
        ("application/default", None, "old_server_failed"),
        ("application/default/map.json", None, "text"),
        *((f"shop/{profile}/map.json", None, "text") for profile in ("default", "dev")),
        *((f"shop/{profile}", "password", "value") for profile in ("default", "dev")),
        *((f"shop/{profile}", "pool", "type") for profile in ("default", "dev")),
    }
    assert "shop/default and 1 more" in table.stdout and "differences: 7, not checked: 1" in table.stdout
    printed = json.dumps(result) + table.stdout + table.stderr
    assert "hunter2" not in printed and "swordfish" not in printed


def test_a_file_of_a_spring_repository_is_served_to_other_applications_that_may_read_it(
    cli, admin, environment, tmp_path
):
    (tmp_path / "repo.zip").write_bytes(packed({"shop.yml": "a: 1\n", "card-template.properties": "b=2\n"}))
    cli("apply", tmp_path / "repo.zip", "--to", environment, "--from", "spring")
    path = f"/spring/{environment}/shop/default/main/card-template.properties"
    assert Client(admin.node, admin.token, checked=False).get(path, expect=200).text == "b=2\n"
    key = cli.json("key", "create", "shop", "--environment", environment)["key"]
    Client(admin.node, key, checked=False).get(path, expect=404)


# --- Apollo ---


def test_apollo_is_verified_by_its_config_service_with_signed_requests(cli, environment, tmp_path):
    released = {
        ("default", "application"): {"url": "http://x", "a": "1"},
        ("north", "application"): {"a": "2"},
        **{(cluster, "rules.yaml"): {"content": "a: 1 # one\nb: [x]\n"} for cluster in ("default", "north")},
        **{(cluster, "TEST.common"): {"currency": "EUR"} for cluster in ("default", "north")},
    }

    def signed(path, keys):
        def answer(headers, _):
            digest = hmac.digest(b"s3cret", f"{headers['Timestamp']}\n{path}".encode(), hashlib.sha1)
            is_signed = headers["Authorization"] == f"Apollo shop:{base64.b64encode(digest).decode()}"
            return (200, {"configurations": keys}) if is_signed else (401, "")

        return 200, answer

    paths = {f"/configs/shop/{cluster}/{name}": keys for (cluster, name), keys in released.items()}
    (tmp_path / "secrets").write_text("shop=s3cret\n")
    with (
        foreign_servers.recorded("apollo-2.5.2-admin") as admin_service,
        StandIn({("GET", path): signed(path, keys) for path, keys in paths.items()}) as config_service,
    ):
        config_service.answers["GET", "/services/admin"] = 200, [{"homepageUrl": admin_service.url}]
        source = config_service.url, "--to", environment, "--from", "apollo"
        unsigned = cli.json("apply", *source, "--verify", expect=1)["verification"]
        assert [each["detail"] for each in unsigned["unchecked"]] == ["401"] * 6

        source += "--source-secrets-file", tmp_path / "secrets"
        assert "no differences; requests: 6" in cli("apply", *source, "--verify-only").stdout

        admin_service.answers["GET", "/apps/shop/clusters/north/namespaces/application/branches"] = 200, {"id": 9}
        released["north", "TEST.common"]["currency"] = "CNY"
        assert findings(cli.json("apply", *source, "--verify-only", expect=1)) == {
            ("shop+north+application", None, "old_gray_release"),
            ("shop+north+TEST.common", "currency", "value"),
        }
        refused = cli("apply", admin_service.url, "--to", environment, "--verify-only", "--from", "apollo", expect=2)
        assert "--source-server" in refused.stderr


# --- Nacos ---


def test_export_of_nacos_is_compared_under_its_original_names(cli, admin, environment, tmp_path):
    (tmp_path / "export.zip").write_bytes(packed({"ORDERS/shop.yml": "a: 1\n", "ORDERS/cipher-aes-db": "word"}))
    source = tmp_path / "export.zip", "--to", environment, "--from", "nacos"
    cli("apply", *source, "--verify")
    assert findings(cli.json("apply", *source, "--verify-only", "--source-environment", "not-mapped", expect=1)) == {
        ("ORDERS/shop.yml", None, "missing"),
        ("ORDERS/cipher-aes-db", None, "missing"),
    }
    key = f"{environment}/ORDERS/default"
    admin.publish(f"{key}/deleted-there", b"x")
    cli("gray", "start", f"{key}/shop.yml", "--name", "canary", "--file", "-", "--percent", "10", input="a: 2\n")
    assert findings(cli.json("apply", *source, "--verify-only", expect=1)) == {
        (f"{key}/deleted-there", None, "extra"),
        (f"{key}/shop.yml", None, "new_gray_release"),
    }


@pytest.mark.parametrize("version", [2, 3])
def test_running_nacos_is_asked_as_its_clients_ask(cli, environment, version):
    with foreign_servers.nacos(NACOS, version) as server:
        for (group, name), (_, content) in NACOS.items():
            content = "not yet in the database" if name == "plain" else content
            older = f"/nacos/v1/cs/configs?dataId={name}&group={group}&tenant=7f", content
            newer = f"/nacos/v3/client/cs/config?dataId={name}&groupName={group}&namespaceId=7f"
            path, answer = older if version == 2 else (newer, {"code": 0, "data": {"content": content}})
            server.answers["GET", path] = 200, answer
        cli("app", "mapping", "set", "nacos-namespace", "7f", environment)
        result = cli.json("apply", server.url, "--to", environment, "--from", "nacos", "--verify", expect=1)
        cli("app", "mapping", "delete", "nacos-namespace", "7f", "--yes")
    assert findings(result["verification"]) == {("ORDERS/plain", None, "text")}


# --- Consul ---


def test_consul_is_compared_by_values_and_flags(cli, environment):
    with foreign_servers.consul({"shop/db/url": "x", "shop/pool": "5"}) as server:
        source = server.url, "--to", environment, "--from", "consul"
        assert "new names" in cli("apply", *source, "--verify").stderr
        [(_, entries)] = server.answers.values()
        entries[0]["Flags"], entries[1]["Value"] = 42, None
        assert findings(cli.json("apply", *source, "--verify-only", expect=1)) == {
            ("shop/db/url", "Flags", "value"),
            ("shop/pool", None, "text"),
        }


def test_an_empty_source_proves_nothing(cli, environment):
    with foreign_servers.consul({}) as server:
        assert (
            "nothing to compare"
            in cli("apply", server.url, "--to", environment, "--verify-only", "--from", "consul", expect=1).stderr
        )
