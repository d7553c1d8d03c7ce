"""Faults that moves from the real Apollo and Nacos have had. The verification of a whole move passes without them, and
fails for each one. A fault is planted by a proxy before the node, or by a change of one server after the move."""

import http.client
import json
import re

import pytest

from harness.client import log_in
from harness.command import Command
from harness.fake_apollo import FakeApollo, FakePortal
from harness.fake_nacos import FakeNacos
from harness.fake_server import FakeServer
from harness.node import Node, free_port
from harness.zip_files import make_uncompressed_zip

pytestmark = pytest.mark.ci


class Proxy(FakeServer):
    """Before a node. `target` changes the target of a request, and `body` that of a response. `headers` replaces
    headers of both; None removes one."""

    def __init__(self, node, target=str, body=str, headers=()):
        super().__init__()
        self.node, self.target, self.body, self.headers = node, target, body, dict(headers)

    def passed_on(self, headers):
        replaced = {name.lower(): value for name, value in self.headers.items()}
        replaced |= dict.fromkeys(["host", "content-length", "transfer-encoding", "accept-encoding"])
        changed = {name: replaced.get(name.lower(), value) for name, value in headers.items()}
        return {name: value for name, value in changed.items() if value is not None}

    def handle(self, request):
        connection = http.client.HTTPConnection(self.node.host, self.node.port)
        connection.request(request.method, self.target(request.target), request.body, self.passed_on(request.headers))
        response = connection.getresponse()
        body = response.read().decode()
        connection.close()
        return response.status, self.body(body), self.passed_on(response.headers)


class Migration:
    def __init__(self, node, directory):
        self.node, self.admin = node, log_in(node)
        self.cli = Command(directory, node, CONFIG_CENTER_TOKEN=self.admin.token)

    def execute(self, url, product, user=None, password=""):
        """It ends with the verification, which must pass."""
        (self.cli.home / "password").write_text(password)
        self.login = ("--user", user, "--password-file", "password") if user else ()
        self.cli("migrate", "plan", url, "--from", product, "--plan", "move.yaml", *self.login)
        assert "no differences" in self.cli("migrate", "run", "move.yaml", "--yes", *self.login).stdout

    def verify(self, *options, expect, **fault):
        with Proxy(self.node, **fault) as proxy:
            arguments = "move.yaml", "--server", proxy.url, *self.login, *options
            result = self.cli.json("migrate", "verify", *arguments, expect=expect)
        return result

    def causes(self, *options, **fault):
        """{cause: its requests} of a verification that fails."""
        result, found = self.verify(*options, expect=1, **fault), {}
        for difference in result["differences"] + result["unchecked"]:
            found.setdefault(difference["cause"], set()).add(difference["request"])
        return found


@pytest.fixture
def migration(tmp_path):
    node = Node(tmp_path / "node", protocols_nacos="true", protocols_nacos_grpc_port=free_port()).start()
    yield Migration(node, tmp_path / "home")
    node.stop()
    node.check_log()


def make_replacer(pattern, replacement):
    return lambda text: re.sub(pattern, replacement, text)


# --- Apollo ---

RULES = {"/login": "anon", "/admin/**": "roles[admin]", "/**": "authc"}


@pytest.fixture
def apollo(migration):
    released = {
        "base/default/redis": {"host": "r1", "port": "6379"},
        "shop/default/redis": {"host": "own"},
        "shop/default/application": {"db": "central"},
        "shop/SHAJQ/application": {"db": "shajq"},
        "shop/north/application.yml": {"content": "port: 9090\n"},
        "shop/default/rules": RULES,
        "boot/default/application.yml": {"content": "pool: 10\n"},
        "boot/default/odd": {"a=b:c": "#1\n\\ 二 ", "list[0]": "x,y", "empty": ""},
        "mail/default/application": None,
        "pay/default/application": {"merchant": "4711"},
    }
    with (
        FakeApollo(released, {"redis": "base"}, {"pay": "0123456789abcdef"}) as old,
        FakePortal({"DEV": old}) as portal,
    ):
        old.add_access_key("pay", "a-disabled-secret", enabled=False)
        old.start_gray_release("shop/default/rules", {"/**": "anon"}, ["10.0.0.7"], ["blue"])
        old.namespace("shop/SHAJQ/application").instances.add(("Shop", "blue", "ShaJQ", "10.0.0.1"))
        old.namespace("base/default/redis").instances.add(("mail", "default", "", "10.0.0.2"))
        migration.execute(portal.url, "apollo", "apollo", "admin")
        yield old


def test_apollo_is_asked_as_its_instances_ask_and_gets_no_new_ones(migration, apollo):
    def addresses():
        return sorted(
            instance[3] for own in apollo.namespaces.values() for space in own.values() for instance in space.instances
        )

    before = migration.verify(expect=0)
    assert "/configs/Shop/blue/application?dataCenter=ShaJQ&ip=10.0.0.1" in {
        request.target for request in apollo.requests
    }
    assert addresses() == ["10.0.0.1", "10.0.0.2"]
    assert "apollo_from_releases" in {limit["limit"] for limit in before["limits"]}

    all_read = migration.verify("--source-read-all", expect=0)
    assert all_read["requests"] == before["requests"] and "0.0.0.0" in addresses()
    assert "apollo_from_releases" not in {limit["limit"] for limit in all_read["limits"]}


def test_apollo_client_gets_another_cluster(migration, apollo):
    without_data_center = make_replacer(r"(/shop/default/application)\?dataCenter=SHAJQ", r"\1")
    assert migration.causes(target=without_data_center) == {
        "data_center": {"shop+default+application?dataCenter=SHAJQ"}
    }
    assert migration.causes(target=make_replacer("shajq", "unknown")).keys() == {"capitals"}
    as_a_client_spells_it = migration.causes(target=make_replacer("ShaJQ", "unknown"))
    assert "Shop+blue+application?dataCenter=ShaJQ" in as_a_client_spells_it["capitals"]


def test_apollo_application_loses_its_lock(migration, apollo):
    migration.cli("app", "set", "pay", "--anonymous-read", "dev")
    assert migration.causes() == {"open": {"pay+default+application", "pay+default+redis"}}


def test_apollo_clients_without_a_secret_are_rejected(migration, apollo):
    migration.cli("app", "set", "mail", "--no-anonymous-read", "dev")
    assert migration.causes().keys() == {"anonymous_refused"}


def test_apollo_secret_stays_behind_and_a_disabled_one_still_works(migration, apollo):
    apollo.add_access_key("pay", "the-second-secret")
    assert migration.causes().keys() == {"credential_refused"}
    apollo.access_keys["pay"][0]["enabled"] = False
    assert migration.causes().keys() == {"credential_refused", "open"}


def test_apollo_yaml_answers_for_the_namespace_application(migration, apollo):
    hidden = migration.causes(target=make_replacer("/configs/shop/north/application$", r"\g<0>.yml"))
    assert hidden["missing"] == {"shop+north+application"}
    never_released = migration.causes(target=make_replacer("/boot/default/application$", r"\g<0>.yml"))
    assert never_released == {"extra": {"boot+default+application"}}


def test_apollo_keys_change_their_order(migration, apollo):
    migration.admin.publish(
        "dev/shop/default/rules.properties", "".join(f"{key}={RULES[key]}\n" for key in sorted(RULES)).encode()
    )
    assert migration.causes().keys() == {"order"}


def test_apollo_public_namespace_is_omitted_with_another_application(migration, apollo):
    source = apollo.export(migration.cli.home / "export.zip"), "--to", "dev", "--from", "apollo", "--exclude", "shop+*"
    migration.cli("migrate", "verify", *source, "--source-server", apollo.url)
    migration.cli("delete", "dev/application/default/redis.properties", "--yes")
    result = migration.cli.json("migrate", "verify", *source, "--source-server", apollo.url, expect=1)
    assert ("mail+default+redis", "missing") in {
        (difference["request"], difference["cause"]) for difference in result["differences"]
    }


def test_apollo_raw_file_has_only_the_overrides(migration, apollo):
    migration.admin.publish("staging/shop/default/redis.properties", b"host=own\n")
    migration.cli("app", "set", "shop", "--anonymous-read", "staging")
    only_overrides = make_replacer("/dev(/configfiles/raw/shop/default/redis)", r"/staging\1")
    assert migration.causes(target=only_overrides) == {"file": {"shop+default+redis (configfiles/raw)"}}


def test_apollo_gray_release_is_only_on_one_server(migration, apollo):
    assert migration.causes(target=make_replacer("label=blue", "")) == {"gray": {"shop+default+rules?label=blue"}}
    apollo.end_gray_release("shop/default/rules")
    assert migration.causes() == {"gray": {"shop+default+rules?label=blue", "shop+default+rules?ip=10.0.0.7"}}


def test_apollo_application_was_deleted(migration, apollo):
    del apollo.applications["boot"], apollo.namespaces["boot"]
    assert migration.causes() == {"extra": {"boot+default+application.yml", "boot+default+odd"}}


# --- Nacos ---


@pytest.fixture(params=[2, 3])
def nacos(migration, request):
    with FakeNacos({"7f": "prod"}, version=request.param, needs_login=True) as old:
        old.publish("/DEFAULT_GROUP/order.yml", "db: of-public", type="yaml")
        old.publish("7f/DEFAULT_GROUP/order.yml", "db: 1\ndb: 2\n", type="yaml", beta=("10.0.0.7", "db: 3"))
        old.publish("7f/DEFAULT_GROUP/pay.yml", "provider: old", type="text")
        old.publish_for_tag("7f/DEFAULT_GROUP/pay.yml", "canary", "provider: new")
        old.publish("7f/DEFAULT_GROUP/cipher-kms-pay.properties", "YnkgYSBjbGllbnQ=", key="b896")
        old.publish("7f/DEFAULT_GROUP/cipher-aes-pay.properties", "YnkgTmFjb3M=", key="a1", plain="password=1")
        old.publish("7f/SENTINEL_GROUP/flow-rules", "[]", type="json")
        old.add_user("order", "order123", "orders")
        old.permit("orders", "7f:DEFAULT_GROUP:config/order*", "r")
        old.clients["10.0.0.1"] = (
            {"Vipserver-Tag": "blue"},
            ["7f/DEFAULT_GROUP/order.yml", "7f/DEFAULT_GROUP/order-eu.yml"],
        )
        migration.execute(old.url, "nacos", "nacos", "nacos")
        yield old


def test_nacos_secret_arrives_without_its_key(migration, nacos):
    migration.verify(expect=0)
    assert migration.causes(headers={"Encrypted-Data-Key": None}) == {
        "data_key": {"DEFAULT_GROUP/cipher-kms-pay.properties"}
    }


def test_nacos_namespace_overwrites_another(migration, nacos):
    assert migration.causes(body=make_replacer("^db: 1\ndb: 2\n", "db: of-public")) == {
        "text": {"DEFAULT_GROUP/order.yml"}
    }
    migration.cli("app", "mapping", "set", "nacos-namespace", "public", "prod")
    assert migration.causes()["shared_environment"] == {"public"}


def test_nacos_namespace_that_was_never_created_is_not_in_the_plan(migration, nacos):
    nacos.publish("unlisted/DEFAULT_GROUP/order.yml", "db: 4")
    assert migration.causes() == {"namespace_not_moved": {"unlisted"}}


def test_nacos_group_was_emptied(migration, nacos):
    nacos.delete("7f/SENTINEL_GROUP/flow-rules")
    [(cause, [key])] = migration.causes().items()
    assert cause == "extra" and key.endswith("/flow-rules")


def test_nacos_clients_without_a_login_are_rejected(migration):
    with FakeNacos({"7f": "prod"}) as nacos:
        nacos.publish("7f/shop/shop.yml", "a: 1")
        migration.execute(nacos.url, "nacos")
        migration.cli("env", "set", "prod", "--no-anonymous-read")
        assert migration.causes() == {"anonymous_refused": {"shop/shop.yml"}}


def test_nacos_user_reads_more_or_less_than_before(migration, nacos):
    (migration.cli.home / "users").write_text("order=order123\n")
    migration.verify("--source-secrets-file", "users", expect=0)
    nacos.permissions[0]["resource"] = "7f:DEFAULT_GROUP:config/pay*"
    assert migration.causes("--source-secrets-file", "users") == {
        "open": {"DEFAULT_GROUP/order.yml"},
        "credential_refused": {"DEFAULT_GROUP/pay.yml"},
    }


def test_nacos_type_changes(migration, nacos):
    assert "DEFAULT_GROUP/order.yml" in migration.causes(headers={"Config-Type": "text"})["type"]
    assert "DEFAULT_GROUP/pay.yml" in migration.causes(headers={"Config-Type": "yaml"})["type"]


def test_nacos_gray_releases_that_no_list_shows(migration, nacos):
    nacos.publish_for_tag("7f/SENTINEL_GROUP/flow-rules", "green", "[1]")
    assert migration.causes() == {"gray": {"SENTINEL_GROUP/flow-rules?tag=green"}}

    nacos.config("7f/DEFAULT_GROUP/order.yml").tags["blue"] = "older than the history"
    assert "DEFAULT_GROUP/order.yml?tag=blue" in migration.causes()["gray"]

    nacos.only_beta["7f", "DEFAULT_GROUP", "order-eu.yml"] = "10.0.0.1", "never published for all"
    assert "DEFAULT_GROUP/order-eu.yml?ip=10.0.0.1" in migration.causes()["gray"]


def test_nacos_export_loses_a_data_id_that_begins_with_a_dot(migration):
    listed = [{"dataId": name, "group": "shop", "type": "text"} for name in (".env", "a")]
    files = {".metadata.yml": json.dumps({"metadata": listed}), "shop/a": "1"}
    (migration.cli.home / "all.zip").write_bytes(make_uncompressed_zip(files | {"shop/.env": "SIZE=5"}))
    (migration.cli.home / "lost.zip").write_bytes(make_uncompressed_zip(files))
    migration.cli("migrate", "import", "all.zip", "--to", "dev", "--from", "nacos", "--verify")
    result = migration.cli.json(
        "migrate", "import", "lost.zip", "--to", "staging", "--from", "nacos", "--verify", expect=1
    )
    assert [(difference["request"], difference["cause"]) for difference in result["verification"]["differences"]] == [
        ("shop/.env", "missing")
    ]
