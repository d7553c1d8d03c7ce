"""`migrate import --verify` and `migrate verify`, with simulated servers. tests/differential has the real server of Spring,
and test_migration_faults.py the moves of whole servers."""

import json

import pytest

from harness import stub_servers
from harness.client import Client
from harness.errors import has_reason
from harness.fake_apollo import FakeApollo
from harness.fake_nacos import FakeNacos
from harness.node import Node, free_port
from harness.stub_servers import StubServer
from harness.zip_files import make_uncompressed_zip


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
    return {
        (difference["request"], difference.get("key"), difference["kind"])
        for difference in result["differences"] + result["unchecked"]
    }


def causes(result):
    return [cause["cause"] for cause in result["causes"]]


# --- Spring Cloud Config ---

REPOSITORY = {"shop.yml": "pool: 5\npassword: hunter2\n", "shop-dev.yml": "debug: false\n", "map.json": "{}"}


def spring_server(allowed=lambda headers: True):
    def sources(*keys):
        return 200, {"propertySources": [{"name": "a file", "source": key} for key in keys]}

    shop = {"pool": 5, "password": "hunter2"}
    return StubServer(
        {
            ("GET", "/application/default"): sources(),
            ("GET", "/shop/default"): sources(shop),
            ("GET", "/shop/dev"): sources({"debug": False}, shop),
            ("GET", "/application/default/map.json?useDefaultLabel"): (200, "{}"),
            ("GET", "/shop/default/map.json?useDefaultLabel"): (200, "{}"),
            ("GET", "/shop/dev/map.json?useDefaultLabel"): (200, "{}"),
        },
        allowed,
    )


def test_spring_is_verified_by_keys_types_and_plain_files_without_showing_values(cli, admin, environment, tmp_path):
    (tmp_path / "repo.zip").write_bytes(make_uncompressed_zip(REPOSITORY))
    source = tmp_path / "repo.zip", "--to", environment, "--from", "spring"
    assert "--source-server" in cli("migrate", "import", *source, "--verify", expect=2).stderr
    assert cli.json("list", environment) == []
    with spring_server() as server:
        source += "--source-server", server.url
        assert (
            f"app set shop --anonymous-read {environment}"
            in cli("migrate", "import", *source, "--verify", expect=1).stdout
        )
        (tmp_path / "keys").write_text(f"shop={cli.json('key', 'add', 'shop', '--environment', environment)['key']}")
        source += "--source-secrets-file", tmp_path / "keys"
        assert "no differences; requests: 6, keys in them: 5" in cli("migrate", "import", *source, "--verify").stdout

        admin.publish(f"{environment}/shop/default/application.yml", b"pool: '5'\npassword: swordfish\n")
        admin.publish(f"{environment}/application/default/map.json", b"[]")
        server.responses["GET", "/application/default"] = 500, "cannot parse hunter2"
        result = cli.json("migrate", "verify", *source, expect=1)
        table = cli("migrate", "import", *source, "--verify", expect=1)
    assert findings(result) == {
        ("application/default", None, "old_server_failed"),
        ("application/default/map.json", None, "text"),
        *((f"shop/{profile}/map.json", None, "text") for profile in ("default", "dev")),
        *((f"shop/{profile}", "password", "value") for profile in ("default", "dev")),
        *((f"shop/{profile}", "pool", "type") for profile in ("default", "dev")),
    }
    assert "pool  integer -> string" in table.stdout and "differences: 7, not compared: 1" in table.stdout
    printed = json.dumps(result) + table.stdout + table.stderr
    assert "hunter2" not in printed and "swordfish" not in printed


def test_spring_is_verified_by_access_order_and_what_was_deleted_there(cli, admin, environment, tmp_path):
    (tmp_path / "repo.zip").write_bytes(make_uncompressed_zip(REPOSITORY | {"gone.yml": "a: 1\n"}))
    (tmp_path / "token").write_text("t")
    source = tmp_path / "repo.zip", "--to", environment, "--from", "spring"
    cli("migrate", "import", *source)
    (tmp_path / "repo.zip").write_bytes(make_uncompressed_zip(REPOSITORY))
    admin.publish(f"{environment}/shop/default/application.yml", b"password: hunter2\npool: 5\n")
    cli("app", "set", "shop", "--anonymous-read", environment)
    with spring_server(lambda headers: headers["X-Config-Token"] == "t") as server:
        server.responses["GET", "/gone/default"] = 200, {"propertySources": []}
        source += "--source-server", server.url, "--token-file", tmp_path / "token"
        assert findings(cli.json("migrate", "verify", *source, expect=1)) == {
            ("shop/default", None, "open"),
            ("gone/default", "a", "extra"),
            ("gone/default/map.json", None, "extra"),
            *((f"shop/{profile}", "password", "order") for profile in ("default", "dev")),
        }


def test_a_file_of_a_spring_repository_is_served_to_other_applications_that_may_read_it(
    cli, admin, environment, tmp_path
):
    (tmp_path / "repo.zip").write_bytes(
        make_uncompressed_zip({"shop.yml": "a: 1\n", "card-template.properties": "b=2\n"})
    )
    cli("migrate", "import", tmp_path / "repo.zip", "--to", environment, "--from", "spring")
    path = f"/spring/{environment}/shop/default/main/card-template.properties"
    assert Client(admin.node, admin.token, validate=False).get(path, expect=200).text == "b=2\n"
    key = cli.json("key", "create", "shop", "--environment", environment)["key"]
    Client(admin.node, key, validate=False).get(path, expect=404)


# --- Apollo ---


def test_contents_are_compared_although_the_secret_of_apollo_is_rejected_here(cli, environment, tmp_path):
    with FakeApollo({"pay/default/application": {"a": "1"}}, secrets={"pay": "0123456789abcdef"}) as apollo:
        source = apollo.url, "--to", environment, "--from", "apollo"
        cli("migrate", "import", *source)
        apollo.release("pay/default/application", {"a": "2"})
        result = cli.json("migrate", "verify", *source, expect=1)
        assert causes(result) == ["credential_refused", "value"] and "0123456789abcdef" not in json.dumps(result)

        key = cli.json("key", "add", "pay", "--environment", environment)["key"]
        (tmp_path / "keys").write_text(f"other/pay=ck_wrong\n{environment}/pay={key}\n")
        cli("migrate", "import", *source, "--verify", "--source-secrets-file", tmp_path / "keys")


def test_an_export_of_apollo_is_not_verified_without_the_lists_of_the_server(cli, environment, tmp_path):
    with FakeApollo({"pay/default/application": {"a": "1"}}) as apollo:
        apollo.intercept = lambda request: request.parts[0] == "apps" and (401, "")
        source = apollo.export(tmp_path / "export.zip"), "--to", environment, "--from", "apollo"
        assert has_reason(
            cli("migrate", "import", *source, "--verify", "--source-server", apollo.url, expect=1).stderr,
            "verification_needs_admin_service",
        )


# --- Nacos ---


def test_export_of_nacos_is_compared_under_its_original_names(cli, admin, environment, tmp_path):
    (tmp_path / "export.zip").write_bytes(
        make_uncompressed_zip({"ORDERS/shop.yml": "a: 1\n", "ORDERS/cipher-aes-db": "word"})
    )
    source = tmp_path / "export.zip", "--to", environment, "--from", "nacos"
    cli("migrate", "import", *source, "--verify", "--exclude", "cipher-*")
    cli("migrate", "import", *source)
    key = f"{environment}/ORDERS/default"
    admin.publish(f"{key}/deleted-there", b"x")
    admin.publish(f"{environment}/made-here/default/a", b"x")
    cli("change", "open", f"{key}/shop.yml", "--name", "canary", "--file", "-", "--label", "blue", input="a: 2\n")
    result = cli.json("migrate", "verify", *source, expect=1)
    assert findings(result) == {
        (f"{key}/deleted-there", None, "extra"),
        (f"{key}/shop.yml", None, "new_gray_release"),
        ("ORDERS/cipher-aes-db", None, "encrypted_in_export"),
    }
    assert {"limit": "made_here", "names": ["made-here"]} in result["limits"]


def test_the_output_begins_with_cause_and_cure_and_ends_with_what_was_not_checked(cli, environment):
    with FakeNacos({"7f3a": environment}) as nacos:
        for number in range(100):
            nacos.publish(f"7f3a/many/{number}.txt", "x")
        source = nacos.url, "--to", environment, "--from", "nacos"
        published, cause, remedy, *rest = cli("migrate", "import", *source, "--verify", expect=1).stdout.splitlines()
        assert "100 configs" in published and "do not read the environment" in cause and len(rest) < 10
        cli(*remedy.partition("config-center ")[2].split())
        cli("app", "set", "many", "--anonymous-read", environment)
        cli("migrate", "verify", *source)

        for number in range(100):
            nacos.publish(f"7f3a/many/{number}.txt", "y")
        lines = cli("migrate", "verify", *source, expect=1).stdout.splitlines()
    assert lines[0] == "A config has different text (100)" and "rerun the import" in lines[1] and len(lines) < 20
    assert all(line.startswith("  - ") for line in lines[lines.index("Not checked:") + 1 :])


def test_nacos_3_is_verified_without_the_reads_of_version_1(cli, environment):
    with FakeNacos({environment: environment}, version=3, needs_login=True) as nacos:
        nacos.intercept = lambda request: request.path == "/nacos/v1/cs/configs" and (404, "")
        nacos.publish(f"{environment}/shop/a.yml", "a: 1", type="yaml")
        nacos.publish(f"{environment}/shop/cipher-aes-db", "d29yZA==", key="k", plain="word")
        source = nacos.url, "--to", environment, "--from", "nacos", "--user", "nacos", "--password-stdin"
        cli("migrate", "import", *source, "--verify", input="nacos")
        nacos.publish(f"{environment}/shop/a.yml", "a: 1", type="text")
        nacos.publish_for_tag(f"{environment}/shop/a.yml", "canary", "a: 2")
        assert causes(cli.json("migrate", "verify", *source, input="nacos", expect=1)) == [
            "type",
            "old_gray_release",
        ]


# --- Consul ---


def test_consul_is_compared_by_values_flags_and_what_was_deleted_there(cli, environment):
    pairs = {"config/shop,dev/db/url": "x", "gone/a": "1", "shop/db/url": "x", "shop/pool": "5"}
    with stub_servers.consul(pairs) as server:
        source = server.url, "--to", environment, "--from", "consul"
        assert causes(cli.json("migrate", "import", *source, "--verify", expect=1)["verification"]) == [
            "anonymous_refused"
        ]
        for application in ("shop", "gone"):
            cli("app", "set", application, "--anonymous-read", environment)
        assert "new names" in cli("migrate", "verify", *source).stdout
        [(_, entries)] = server.responses.values()
        entries[0]["Value"], entries[2]["Flags"], entries[3]["Value"] = None, 42, None
        del entries[1]
        assert findings(cli.json("migrate", "verify", *source, expect=1)) == {
            ("config/shop,dev/…", "db.url", "value"),
            (f"{environment}/gone/default/a", None, "extra"),
            ("shop/db/url", "Flags", "value"),
            ("shop/pool", None, "text"),
        }


def test_a_key_that_needs_a_token_in_consul_must_need_one_here(cli, environment):
    cli.variables["CONSUL_HTTP_TOKEN"] = "t"
    with stub_servers.consul({"shop/pool": "5"}, token="t") as server:
        server.responses["GET", "/v1/kv/shop/pool"] = 403, "Permission denied"
        source = server.url, "--to", environment, "--from", "consul"
        cli("migrate", "import", *source, "--verify")
        cli("app", "set", "shop", "--anonymous-read", environment)
        assert findings(cli.json("migrate", "verify", *source, expect=1)) == {("shop/pool", None, "open")}


def test_an_empty_source_proves_nothing(cli, environment):
    with stub_servers.consul({}) as server:
        assert (
            "nothing to compare"
            in cli("migrate", "verify", server.url, "--to", environment, "--from", "consul", expect=1).stderr
        )
