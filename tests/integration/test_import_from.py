"""apply --from: configs of other products, from their exports and from running servers, which are simulated."""

import base64
import json

import pytest

from harness import stub_servers
from harness.changes import CHANGES, start_gray
from harness.errors import has_reason
from harness.fake_apollo import FakeApollo
from harness.fake_nacos import FakeNacos
from harness.zip_files import make_uncompressed_zip

SHOP = "server:\n  port: 8080   # the usual\ndb:\n  url: jdbc:mysql://${DB_HOST:db}/shop\n"


@pytest.fixture
def cli(command, admin):
    command.variables["CONFIG_CENTER_TOKEN"] = admin.token
    return command


@pytest.fixture
def environment(cli, app):
    """An environment that no other test uses."""
    cli("env", "add", f"env-{app}")
    return f"env-{app}"


def contents(cli, environment):
    """{application/cluster/name: (format, content)}"""
    return {
        item["address"].partition("/")[2]: (item["format"], cli("get", item["address"], binary=True).stdout.decode())
        for item in cli.json("list", environment)
    }


def rows(output):
    return [line.split() for line in output.splitlines()]


# --- Consul ---

CONSUL = {
    "config/": "",
    "config/application/data": "logging.level=info",
    "config/shop/data": SHOP,
    "config/shop,dev/data": "server:\n  port: 8081\n",
}
CONSUL_IMPORTED = {
    "application/default/application.properties": ("properties", "logging.level=info"),
    "shop/default/application.yml": ("yaml", SHOP),
    "shop/default/application-dev.yml": ("yaml", "server:\n  port: 8081\n"),
}


def test_repeated_import_keeps_later_changes(cli, admin, environment, tmp_path):
    def write(**values):
        (tmp_path / "kv.json").write_text(
            json.dumps(
                [
                    {"key": f"shop/default/{key}", "flags": 0, "value": base64.b64encode(value.encode()).decode()}
                    for key, value in values.items()
                ]
            )
        )
        return "migrate", "import", tmp_path / "kv.json", "--to", environment, "--from", "consul"

    def imported_configs():
        return {key.rpartition("/")[2]: content for key, (_, content) in contents(cli, environment).items()}

    cli(*write(a="1", b="1", c="1"))
    name = next(item["address"] for item in cli.json("list", environment)).rpartition("/")[0]
    admin.publish(f"{name}/a", b"changed here")
    cli(*write(a="1", b="2", c="1"))
    assert imported_configs() == {"a": "changed here", "b": "2", "c": "1"}
    rejected = cli(*write(a="2", b="2", c="2"), expect=1).stderr
    assert f"{name}/a" in rejected and f"{name}/c" not in rejected
    assert imported_configs() == {"a": "changed here", "b": "2", "c": "1"}
    cli(*write(a="2", b="2", c="2"), "--force")
    assert imported_configs() == {"a": "2", "b": "2", "c": "2"}
    assert "published 0 configs" in cli(*write(a="2", b="2", c="2")).stdout


@pytest.mark.parametrize("name", ["shop.txt", "cipher-aes-secret"])
def test_the_cluster_knows_what_was_imported_whatever_the_path_of_the_source(cli, admin, environment, tmp_path, name):
    def export(file, **kwargs):
        (tmp_path / file).write_bytes(
            make_uncompressed_zip({f"G/{candidate}": text for candidate, text in {name: "there", **kwargs}.items()})
        )
        return "migrate", "import", tmp_path / file, "--to", environment, "--from", "nacos"

    key = f"{environment}/G/default"
    cli(*export("monday.zip", gone="1"))
    admin.publish(f"{key}/{name}", b"changed here")
    admin.delete(f"/v1/configs/{key}/gone")
    assert set(cli.json(*export("friday.zip", gone="1"))["kept"]) == {f"{key}/gone", f"{key}/{name}"}
    assert cli("get", f"{key}/{name}").stdout.strip() == "changed here"

    admin.publish(f"{key}/own", b"made here")
    assert f"{key}/own" in cli(*export("sunday.zip", own="other"), expect=1).stderr
    assert "+other" in cli(*export("sunday.zip", own="other"), "--diff").stdout
    cli(*export("sunday.zip", own="made here"))
    cli(*export("sunday.zip", own="other"))
    assert cli("get", f"{key}/own").stdout.strip() == "other", "it counts as imported since it was found equal"


def test_export_of_consul_is_listed_before_the_import(cli, environment, tmp_path):
    export = tmp_path / "kv.json"
    export.write_text(
        json.dumps(
            [
                {"key": key, "flags": 0, "value": base64.b64encode(value.encode()).decode()}
                for key, value in CONSUL.items()
            ]
        )
    )
    seen = cli("migrate", "import", export, "--to", environment, "--from", "consul", "--dry-run")
    assert rows(seen.stdout)[:4] == [
        ["SOURCE", "CONFIG", "FORMAT", "CHANGE"],
        ["config/application/data", f"{environment}/application/default/application.properties", "properties", "new"],
        ["config/shop,dev/data", f"{environment}/shop/default/application-dev.yml", "yaml", "new"],
        ["config/shop/data", f"{environment}/shop/default/application.yml", "yaml", "new"],
    ]
    assert has_reason(seen.stderr, "import_note_spring_layout")
    assert contents(cli, environment) == {}

    result = cli.json("migrate", "import", export, "--to", environment, "--from", "consul")
    assert contents(cli, environment) == CONSUL_IMPORTED
    assert {release["source"] for release in result["published"]} == {key for key, value in CONSUL.items() if value}
    assert len({release["revision"] for release in result["published"]}) == 1, "one revision for all"
    assert "3 unchanged" in cli("migrate", "import", export, "--to", environment, "--from", "consul").stdout


def test_reads_a_running_consul_with_a_token_from_a_file(cli, environment, tmp_path):
    (tmp_path / "token").write_text("T0KEN\n")
    with stub_servers.consul(CONSUL, token="T0KEN") as server:
        rejected = cli("migrate", "import", server.url, "--to", environment, "--from", "consul", expect=1)
        assert "--token-file" in rejected.stderr
        result = cli(
            "migrate", "import", server.url, "--to", environment, "--from", "consul", "--token-file", tmp_path / "token"
        )
        assert "T0KEN" not in result.stdout + result.stderr
        cli.variables["CONSUL_HTTP_TOKEN"] = "T0KEN"
        assert "3 unchanged" in cli("migrate", "import", server.url, "--to", environment, "--from", "consul").stdout
    assert contents(cli, environment) == CONSUL_IMPORTED


def test_reads_through_the_proxy_of_the_environment_but_not_from_loopback(cli, environment):
    with stub_servers.consul(CONSUL) as direct:
        # A proxy gets the whole URL instead of the path.
        responses = {
            (method, f"http://consul.invalid{path}"): value for (method, path), value in direct.responses.items()
        }
        with stub_servers.StubServer(responses) as proxy:
            cli.variables.update(http_proxy=proxy.url, no_proxy="other.invalid")
            cli("migrate", "import", "http://consul.invalid", "--to", environment, "--from", "consul")
            assert contents(cli, environment) == CONSUL_IMPORTED
            proxy.requests.clear()
            same = "--from", "consul", "--name", "consul-consul.invalid"
            assert "3 unchanged" in cli("migrate", "import", direct.url, "--to", environment, *same).stdout
            assert not proxy.requests


def test_lists_all_invalid_keys_and_imports_nothing(cli, environment):
    with stub_servers.consul({"lonely": "x", "shop/a.txt": "x", "shop//b": "x"}) as server:
        rejected = cli("migrate", "import", server.url, "--to", environment, "--from", "consul", expect=1).stderr
        assert (
            "2 of 3 configs" in rejected
            and "lonely: " in rejected
            and "shop//b: " in rejected
            and "--exclude" in rejected
        )
        assert contents(cli, environment) == {}
        cli(
            "migrate",
            "import",
            server.url,
            "--to",
            environment,
            "--from",
            "consul",
            "--exclude",
            "lonely",
            "--exclude",
            "shop//*",
        )
    assert contents(cli, environment) == {"shop/default/a.txt": ("text", "x")}


def test_imports_everything_as_drafts(cli, environment):
    with stub_servers.consul(CONSUL) as server:
        result = cli("migrate", "import", server.url, "--to", environment, "--from", "consul", "--draft")
    assert "saved 3 drafts" in result.stdout
    assert contents(cli, environment) == {}
    assert len(cli.json("draft", "list", environment)) == 3


# --- Spring Cloud Config ---

SPRING = {
    "application.yml": "logging:\n  level: info\n",
    "shop.yml": SHOP,
    "shop-dev.yml": "server:\n  port: 8081\n",
    "order-service.properties": "greeting=hello\n",
}
SPRING_IMPORTED = {
    "application/default/application.yml": ("yaml", SPRING["application.yml"]),
    "shop/default/application.yml": ("yaml", SHOP),
    "shop/default/application-dev.yml": ("yaml", SPRING["shop-dev.yml"]),
    "order-service/default/application.properties": ("properties", "greeting=hello\n"),
}


@pytest.mark.parametrize("form", ["folder", "zip"])
def test_imports_a_repository_of_spring(cli, environment, tmp_path, form):
    source = tmp_path / ("repo" if form == "folder" else "repo.zip")
    if form == "folder":
        source.mkdir()
        for name, content in {**SPRING, "README.md": "about"}.items():
            (source / name).write_text(content)
    else:
        source.write_bytes(make_uncompressed_zip(SPRING))
    cli("migrate", "import", source, "--to", environment, "--from", "spring")
    assert contents(cli, environment) == SPRING_IMPORTED


def test_reads_files_with_comments_and_placeholders_from_a_spring_server(cli, environment):
    sources = {
        ("shop", "default"): ["shop.yml", "application.yml"],
        ("shop", "dev"): ["shop-dev.yml", "shop.yml", "application.yml"],
        ("order-service", "default"): ["order-service.properties", "application.yml"],
        ("order-service", "dev"): ["order-service.properties", "application.yml"],
    }
    with stub_servers.spring(SPRING, sources) as server:
        rejected = cli("migrate", "import", server.url, "--to", environment, "--from", "spring", expect=1)
        assert "--application" in rejected.stderr
        cli(
            "migrate",
            "import",
            server.url,
            "--to",
            environment,
            "--from",
            "spring",
            "--application",
            "shop",
            "--application",
            "order-service",
            "--profile",
            "dev",
        )
    assert contents(cli, environment) == SPRING_IMPORTED


def test_reads_the_directory_of_each_application_from_a_spring_server(cli, environment):
    files = {"application.yml": "a: all\n", "shop/application.yml": "a: shop\n", "order/application.yml": "a: order\n"}
    sources = {
        (application, "default"): [f"{application}/application.yml", "application.yml"]
        for application in ("shop", "order")
    }
    with stub_servers.spring(files, sources) as server:
        cli(
            "migrate",
            "import",
            server.url,
            "--to",
            environment,
            "--from",
            "spring",
            "--application",
            "shop",
            "--application",
            "order",
        )
    assert contents(cli, environment) == {
        f"{application}/default/application.yml": ("yaml", files[name])
        for application, name in (
            ("application", "application.yml"),
            ("shop", "shop/application.yml"),
            ("order", "order/application.yml"),
        )
    }


def test_target_application_imports_only_its_own_configs(cli, environment, tmp_path):
    source = tmp_path / "repo.zip"
    source.write_bytes(make_uncompressed_zip(SPRING))
    result = cli("migrate", "import", source, "--to", f"{environment}/shop", "--from", "spring")
    assert "2 configs" in result.stdout or "published 2" in result.stdout
    assert has_reason(result.stderr, "import_note_shared_skipped", count=1)
    assert set(contents(cli, environment)) == {"shop/default/application.yml", "shop/default/application-dev.yml"}


def test_url_needs_the_kind_of_server(cli, environment):
    assert "config-center migrate" in cli("apply", "http://127.0.0.1:1", "--to", environment, expect=2).stderr


# --- Apollo ---

APOLLO_IMPORTED = {
    "application/default/TEST.common.properties": ("properties", "currency=EUR\n"),
    "shop/default/application.properties": ("properties", "# the shop\n# where it is\nurl=http://x\na=1\n"),
    "shop/default/rules.yaml": ("yaml", "a: 1 # one\nb: [x]\n"),
    "shop/north/application.properties": ("properties", "a=2\n"),
}


@pytest.mark.parametrize("service", ["admin", "portal"])
def test_reads_releases_of_a_running_apollo_in_order_with_comments(cli, environment, tmp_path, service):
    (tmp_path / "token").write_text("T0KEN")
    with stub_servers.replay_server(
        f"apollo-2.5.2-{service}", lambda headers: headers["Authorization"] == "T0KEN"
    ) as server:
        result = cli(
            "migrate", "import", server.url, "--to", environment, "--from", "apollo", "--token-file", tmp_path / "token"
        )
    assert has_reason(result.stderr, "import_note_unreleased_changes", count=1)
    assert contents(cli, environment) == APOLLO_IMPORTED


def test_cluster_of_the_portal_must_be_a_name(cli, environment):
    path = "/openapi/v1/apps/shop/envclusters"
    responses = {
        ("GET", "/openapi/v1/apps"): (200, [{"appId": "shop"}]),
        ("GET", path): (200, [{"env": "DEV", "clusters": [{"name": "default"}]}]),
    }
    with stub_servers.StubServer(responses) as server:
        result = cli("migrate", "import", server.url, "--to", environment, "--from", "apollo", expect=1)
    assert has_reason(result.stderr, "import_response_unexpected", url=path)


def test_owner_of_a_public_namespace_is_sought_in_all_applications_of_the_portal(cli, environment):
    def portal(**applications):
        responses = {("GET", "/openapi/v1/apps"): (200, [{"appId": name} for name in applications])}
        for name, namespaces in applications.items():
            path = f"/openapi/v1/envs/DEV/apps/{name}/clusters/default/namespaces"
            responses["GET", f"/openapi/v1/apps/{name}/envclusters"] = 200, [{"env": "DEV", "clusters": ["default"]}]
            responses["GET", path] = (
                200,
                [{"namespaceName": namespace, "isPublic": "." in namespace} for namespace in namespaces],
            )
            for namespace in namespaces:
                responses["GET", f"{path}/{namespace}/releases/latest"] = 200, {"configurations": {"of": name}}
        return stub_servers.StubServer(responses)

    with portal(base=["application", "T.common", "T.alone"], shop=["T.common"], pay=["application"]) as server:
        source = "migrate", "import", server.url, "--to", environment, "--from", "apollo", "--application"
        assert has_reason(
            cli(*source, "shop", expect=1).stderr,
            "apollo_namespace_ambiguous",
            name="T.common",
            applications="base, shop",
        )
        assert has_reason(cli(*source, "pay").stderr, "import_note_public_namespace", name="T.common")
    assert contents(cli, environment) == {
        "application/default/T.alone.properties": ("properties", "of=base\n"),
        "pay/default/application.properties": ("properties", "of=pay\n"),
    }


@pytest.mark.parametrize("mode", [("apply",), ("migrate", "import", "--from", "apollo")], ids=["recognised", "named"])
def test_export_of_the_apollo_portal_becomes_text(cli, environment, tmp_path, mode):
    """Seen with version 2.5.2: a file NAME.properties or NAME.yaml contains the JSON of its items."""

    def items(*all):
        return json.dumps(
            [
                {"id": 0, "namespaceId": 0, "key": key, "type": 0, "value": value, "comment": comment, "lineNum": line}
                for line, (key, value, comment) in enumerate(all, 1)
            ]
        )

    directory = "apollo/shop/LOCAL/shop+"
    source = tmp_path / "export.zip"
    source.write_bytes(
        make_uncompressed_zip(
            {
                "apollo/shop/app.metadata": "{}",
                "shop+TEST.common.appnamespace.metadata": json.dumps(
                    {"name": "TEST.common", "appId": "shop", "format": "properties", "isPublic": True}
                ),
                directory + "default+application.properties": items(
                    ("", "", "# the shop"), ("url", "http://x", "where it is"), ("a", "1", "")
                ),
                directory + "default+rules.yaml": items(("content", "a: 1 # one\nb: [x]\n", "")),
                directory + "default+TEST.common.properties": items(("currency", "EUR", "")),
                directory + "north+application.properties": items(("a", "2", "")),
                directory + "north+rules.yaml": "",
                directory + "north+TEST.common.properties": "[]",
            }
        )
    )
    cli(*mode, source, "--to", environment)
    assert contents(cli, environment) == APOLLO_IMPORTED


def test_a_public_namespace_of_an_export_belongs_to_its_owner(cli, environment, tmp_path):
    with FakeApollo({"archive/default/T.all": {"a": "2"}, "base/default/T.all": {"a": "一"}}, {"T.all": "base"}) as old:
        result = cli(
            "migrate",
            "import",
            old.export(tmp_path / "a.zip"),
            "--to",
            environment,
            "--from",
            "apollo",
            "--exclude",
            "archive+*",
        )
    assert contents(cli, environment) == {"application/default/T.all.properties": ("properties", "a=一\n")}
    assert "properties-not-ascii" not in result.stderr


# --- Nacos ---


def nacos(configs, version=2, betas=None, **kwargs):
    """`configs`: {(group, dataId): (type, content)} of the namespace dev. `betas`: {(group, dataId): (addresses, content)}."""
    old = FakeNacos({"7f": "dev"}, version, **kwargs)
    for (group, name), (kind, content) in configs.items():
        old.publish(f"7f/{group}/{name}", content, type=kind, beta=(betas or {}).get((group, name)))
    return old


def test_a_namespace_that_was_never_created_comes_with_history_and_description(cli, environment):
    with FakeNacos() as old:
        old.publish("unlisted/G/a", "1")
        old.publish("unlisted/G/a", "2", by="li", desc="ask Li")
        cli("migrate", "import", old.url, "--to", environment, "--from", "nacos", "--source-environment", "unlisted")
    [config] = cli.json("list", environment)
    assert (config["release"], config["author"], config["comment"]) == (2, "nacos/li", "ask Li")


def test_export_of_nacos_keeps_descriptions_and_names_with_a_dot(cli, environment, tmp_path):
    metadata = "metadata:\n- {dataId: .env, group: G, type: text, desc: ask Li}\n"
    (tmp_path / "a.zip").write_bytes(make_uncompressed_zip({"G/.env": "A=1", ".metadata.yml": metadata}))
    cli("migrate", "import", tmp_path / "a.zip", "--to", environment, "--from", "nacos")
    assert [(item["name"], item["comment"]) for item in cli.json("list", environment)] == [(".env", "ask Li")]


def test_export_of_nacos_keeps_its_types(cli, environment, tmp_path):
    source = tmp_path / "export.zip"
    source.write_bytes(
        make_uncompressed_zip(
            {
                "ORDERS/shop.yml": "a: 1\n",
                "ORDERS/plain": "x",
                "PAY/rates": "eur=1\n",
                ".metadata.yml": "metadata:\n- {dataId: shop.yml, group: ORDERS, type: text}\n- {dataId: plain, group: ORDERS, type: text}\n"
                "- {dataId: rates, group: PAY, type: properties}\n",
            }
        )
    )
    seen = cli("migrate", "import", source, "--to", environment, "--from", "nacos", "--dry-run").stdout
    assert ["ORDERS/shop.yml", f"{environment}/ORDERS/default/shop.yml", "yaml", "new"] in rows(seen)
    cli("migrate", "import", source, "--to", environment, "--from", "nacos")
    assert contents(cli, environment) == {
        "ORDERS/default/shop.yml": ("yaml", "a: 1\n"),
        "ORDERS/default/plain": ("text", "x"),
        "PAY/default/rates": ("properties", "eur=1\n"),
    }
    assert (
        "PAY"
        in cli("migrate", "import", source, "--to", f"{environment}/shop/default", "--from", "nacos", expect=1).stderr
    )
    cli("migrate", "import", source, "--to", f"{environment}/shop/default", "--from", "nacos", "--application", "PAY")
    assert "shop/default/rates" in contents(cli, environment)


def test_accepts_an_export_of_nacos_without_metadata(cli, environment, tmp_path):
    """Seen with 2.5.1: its older export has a .meta.yml only when a config names an application."""
    source = tmp_path / "export.zip"
    source.write_bytes(make_uncompressed_zip({"ORDERS/shop.yml": "a: 1\n", "PAY/rates": "eur=1\n"}))
    cli("migrate", "import", source, "--to", environment, "--from", "nacos")
    assert contents(cli, environment) == {
        "ORDERS/default/shop.yml": ("yaml", "a: 1\n"),
        "PAY/default/rates": ("text", "eur=1\n"),
    }
    source.write_bytes(make_uncompressed_zip({"ORDERS/shop.yml": "a: 1\n", "PAY/one/rates": "eur=1\n"}))
    assert has_reason(
        cli("migrate", "import", source, "--to", environment, "--from", "nacos", expect=1).stderr, "not_nacos_export"
    )


NACOS = {
    ("ORDERS", "shop.yml"): ("text", "a: 1\n"),
    ("ORDERS", "plain"): ("text", "x"),
    ("PAY", "rates"): ("properties", "eur=1\n"),
}

SAME_NACOS = "--from", "nacos", "--name", "ours"  # each stand-in has another port


@pytest.mark.parametrize("version", [2, 3])
def test_a_beta_release_of_nacos_is_a_gray_release_while_it_runs(cli, admin, environment, version):
    address = f"{environment}/ORDERS/default/shop.yml"
    with nacos(NACOS, version, betas={("ORDERS", "shop.yml"): ("10.0.0.7,127.0.0.1", "a: 2\n")}) as old:
        assert "would start" in cli("migrate", "import", old.url, "--to", environment, *SAME_NACOS, "--dry-run").stderr
        for _ in range(2):
            cli("migrate", "import", old.url, "--to", environment, *SAME_NACOS)
    [gray] = admin.items(CHANGES, config=address, state="in_progress,stopped")
    assert (gray["name"], gray["audience"]["ip_ranges"]) == ("beta", ["10.0.0.7", "127.0.0.1"])
    assert admin.read(address, change=gray["number"]).text == "a: 2\n"

    with nacos(NACOS, version) as old:
        assert "stopped" in cli("migrate", "import", old.url, "--to", environment, *SAME_NACOS).stderr
    assert admin.items(CHANGES, config=address, state="in_progress") == []


def test_a_beta_release_of_nacos_does_not_replace_one_that_was_started_here(cli, admin, environment):
    address = f"{environment}/ORDERS/default/shop.yml"
    with nacos(NACOS, 2) as old:
        cli("migrate", "import", old.url, "--to", environment, *SAME_NACOS)
    start_gray(admin, address, "a: 3\n", percent=5, name="beta")
    with nacos(NACOS, 2, betas={("ORDERS", "shop.yml"): ("10.0.0.7", "a: 2\n")}) as old:
        assert (
            "was started here" in cli("migrate", "import", old.url, "--to", environment, *SAME_NACOS, expect=1).stderr
        )
    [gray] = admin.items(CHANGES, config=address, state="in_progress")
    assert admin.read(address, change=gray["number"]).text == "a: 3\n"


def test_invalid_content_of_nacos_is_imported_as_text(cli, environment):
    with nacos({("G", "a.yml"): ("yaml", "a: [\n")}) as old:
        assert has_reason(
            cli("migrate", "import", old.url, "--to", environment, "--from", "nacos").stderr,
            "import_note_invalid_format",
            source="G/a.yml",
            format="yaml",
        )
    assert contents(cli, environment) == {"G/default/a.yml": ("text", "a: [\n")}


def test_encrypted_configs_of_nacos_become_secret(cli, environment, tmp_path):
    source = tmp_path / "export.zip"
    source.write_bytes(
        make_uncompressed_zip(
            {
                "PAY/cipher-aes-key": "a password",
                ".metadata.yml": "metadata:\n- {dataId: cipher-aes-key, group: PAY, type: text}\n",
            }
        )
    )
    seen = cli("migrate", "import", source, "--to", environment, "--from", "nacos", "--diff")
    assert "content not shown" in seen.stdout and "a password" not in seen.stdout + seen.stderr
    cli("migrate", "import", source, "--to", environment, "--from", "nacos")
    assert [item["secret"] for item in cli.json("list", environment)] == [True]


@pytest.mark.parametrize("version", [2, 3])
def test_reads_a_running_nacos_after_a_login(cli, environment, tmp_path, version):
    (tmp_path / "password").write_text("secret word\n")
    with nacos(NACOS, version, needs_login=True) as server:
        server.users["nacos"] = "secret word"
        assert "--user" in cli("migrate", "import", server.url, "--to", environment, "--from", "nacos", expect=1).stderr
        login = ("--user", "nacos", "--password-file", tmp_path / "password")
        result = cli("migrate", "import", server.url, "--to", environment, "--from", "nacos", *login)
        assert has_reason(result.stderr, "import_note_namespace", name="dev")
        assert "secret word" not in result.stdout + result.stderr
        (tmp_path / "wrong").write_text("another word\n")
        assert (
            "password"
            in cli(
                "migrate",
                "import",
                server.url,
                "--to",
                environment,
                "--from",
                "nacos",
                "--user",
                "nacos",
                "--password-file",
                tmp_path / "wrong",
                expect=1,
            ).stderr
        )
        missing = cli(
            "migrate",
            "import",
            server.url,
            "--to",
            environment,
            "--from",
            "nacos",
            "--source-environment",
            "prod",
            *login,
            expect=1,
        )
        assert "public, dev" in missing.stderr
        assert not any("secret" in request.target for request in server.requests), "an address contains no password"
    assert contents(cli, environment) == {
        "ORDERS/default/shop.yml": ("yaml", "a: 1\n"),
        "ORDERS/default/plain": ("text", "x"),
        "PAY/default/rates": ("properties", "eur=1\n"),
    }
