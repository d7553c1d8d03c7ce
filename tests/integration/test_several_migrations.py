"""A company migrates its servers one after the other. Their names overlap, and their people do not."""

import contextlib
import re
import shlex

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.fake_apollo import FakeApollo, FakePortal
from harness.fake_nacos import FakeNacos
from harness.migration_samples import edit, read_as_apollo, read_as_nacos
from harness.node import free_port
from harness.zip_files import make_zip

pytestmark = pytest.mark.ci

ORDER = "/DEFAULT_GROUP/order.yml"


@pytest.fixture
def node(make_node):
    return make_node(protocols_nacos="true", protocols_nacos_grpc_port=free_port())


@pytest.fixture
def admin(node):
    return log_in(node)


@pytest.fixture
def cli(tmp_path, node, admin):
    return Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)


class Migration:
    def __init__(self, cli, name, url, product, user=None, password=""):
        self.cli, self.plan, self.source = cli, cli.home / f"{name}.yaml", (url, "--from", product)
        (cli.home / f"{name}.password").write_text(password)
        self.login = ("--user", user, "--password-file", f"{name}.password") if user else ()

    def write_plan(self, *options):
        return self.cli.json("migrate", "plan", *self.source, "--plan", self.plan, *self.login, *options)

    def run(self, *options, expect=0):
        return self.cli("migrate", "run", self.plan, *self.login, *options, expect=expect)


def nacos_with(content, password):
    """Each has a user `order`, who is another person."""
    old = FakeNacos(needs_login=True)
    old.publish(ORDER, content, type="yaml")
    old.add_user("order", password, "orders")
    old.permit("orders", ":DEFAULT_GROUP:config/order*", "rw")
    return old


def portal_with(name, environment, publisher):
    """A portal shows a plan only the environments whose token it has."""
    environment.add_application("pay", owner="wang")
    environment.release("pay/default/application", {"fee": name})
    portal = FakePortal({name: environment})
    for user in "wang", "coder", "operator":
        portal.add_user(user, user)
    portal.assign("wang", "master", "pay")
    portal.assign(publisher, "releaseRole", f"pay/envs/{name}/clusters/default")
    return portal


def run_suggested(cli, output, **placeholders):
    """Runs the first command that the output suggests."""
    words = shlex.split(re.search(r": config-center (.*?)(?:\. |$)", output, re.M)[1])
    return cli(*(placeholders.get(word, word) for word in words))


@pytest.mark.parametrize("step", [1, -1], ids=["production first", "tests first"])
def test_every_client_reads_what_it_read_before_and_nobody_gains_a_right(cli, node, admin, step):
    passwords = {"production": "order123", "tests": "pay123"}
    with contextlib.ExitStack() as stack:
        pro, fat = (stack.enter_context(FakeApollo()) for _ in range(2))
        portal = stack.enter_context(portal_with("PRO", pro, "operator"))
        portal.roles |= portal_with("FAT", fat, "coder").roles
        nacos = {name: stack.enter_context(nacos_with(f"db: {name}", word)) for name, word in passwords.items()}
        migrations = {name: Migration(cli, name, old.url, "nacos", "nacos", "nacos") for name, old in nacos.items()}
        migrations |= {name: Migration(cli, name, portal.url, "apollo", "apollo", "admin") for name in ("PRO", "FAT")}

        environments, collisions = {}, {}
        for is_repetition in False, True:
            revision = admin.get("/v1/revisions").json()["revision"]
            for name in ["production", "PRO", "FAT", "tests"][::step]:
                portal.environments = {name: {"PRO": pro, "FAT": fat}.get(name)}
                if not is_repetition:
                    plan = migrations[name].write_plan()
                    environments[name], collisions[name] = plan["environments"][0]["to"], plan["collisions"]
                assert "no differences" in migrations[name].run().stdout
        assert admin.get("/v1/revisions").json()["revision"] == revision
    assert len(set(environments.values())) == 4

    # Two servers cannot share a namespace ID or a user name, so the plan has given the second one others.
    first, second = ["production", "tests"][::step]
    assert collisions[first] == [] and any("order-2" in collision for collision in collisions[second])
    clients = {first: ("", "order"), second: (environments[second], "order-2")}
    for name, (namespace, user) in clients.items():
        for other, (other_namespace, _) in clients.items():
            expected = f"db: {name}" if other == name else 403
            assert read_as_nacos(node, other_namespace + ORDER, user, passwords[name]) == expected
        administrator = user.replace("order", "nacos")
        assert read_as_nacos(node, namespace + ORDER, administrator, "nacos") == f"db: {name}"
    for name in "PRO", "FAT":
        assert read_as_apollo(node, environments[name], "pay/default/application") == {"fee": name}

    addresses = {name: f"{environments[name]}/order/default/order.yml" for name in passwords}
    addresses |= {name: f"{environments[name]}/pay/default/application.properties" for name in ("PRO", "FAT")}
    rights = {"order": {first}, "nacos": {first}, "order-2": {second}, "nacos-2": {second}}
    rights |= {"operator": {"PRO"}, "coder": {"FAT"}, "wang": {"PRO", "FAT"}}
    for user, allowed in rights.items():
        admin.put(f"/v1/users/{user}/password", {"password": f"password of {user}"}, expect=204)
        client = log_in(node, user, f"password of {user}")
        for name, address in addresses.items():
            client.publish(address, f"by: {user}", expect=200 if name in allowed else 403)


def test_plan_that_was_written_before_the_other_migration_is_refused(cli, node):
    with FakeNacos() as production, FakeNacos() as tests:
        migrations = []
        for name, old in ("production", production), ("tests", tests):
            old.publish(ORDER, f"db: {name}")
            migrations.append(Migration(cli, name, old.url, "nacos"))
            migrations[-1].write_plan()
        migrations[0].run()
        for options in ["--dry-run"], [], ["--force"]:
            assert has_reason(migrations[1].run(*options, expect=1).stderr, "migration_environment_taken")
    assert read_as_nacos(node, ORDER) == "db: production"


def test_plan_that_is_pointed_at_another_server_is_refused_unless_it_is_the_same(cli, node):
    with FakeNacos() as before, FakeNacos() as after:
        before.publish(ORDER, "db: before")
        after.publish(ORDER, "db: after")
        migration = Migration(cli, "nacos", before.url, "nacos")
        migration.write_plan()
        migration.run()
        edit(migration.plan, before.url, after.url)
        assert has_reason(migration.run(expect=1).stderr, "migration_from_other_address")
        assert read_as_nacos(node, ORDER) == "db: before"
        migration.run("--same-server")
    assert read_as_nacos(node, ORDER) == "db: after"


def test_import_from_another_server_replaces_nothing_unless_it_has_the_same_name(cli, node):
    with FakeNacos() as first, FakeNacos() as second:
        first.publish("/G/a", "first")
        second.publish("/G/a", "second")
        target = "--from", "nacos", "--to", "dev", "--source-environment", "public"
        cli("migrate", "import", first.url, *target, "--name", "ours")
        assert "name this migration ours" in cli("migrate", "import", second.url, *target, expect=1).stderr
        assert cli("get", "dev/G/default/a").stdout == "first"
        cli("migrate", "import", second.url, *target, "--name", "ours")
    assert cli("get", "dev/G/default/a").stdout == "second"


def test_user_whose_name_is_taken_gets_another_and_a_dry_run_fails_like_the_real_one(cli, node):
    with nacos_with("db: 1", "order123") as old:
        old.add_user("admin", "pay123", "orders")
        migration = Migration(cli, "nacos", old.url, "nacos", "nacos", "nacos")
        migration.write_plan()
        edit(migration.plan, "    to: admin-2\n", "")
        for options in ["--dry-run"], []:
            assert has_reason(migration.run(*options, expect=1).stdout, "migration_name_taken")
        migration.write_plan("--force")
        migration.run()
    assert read_as_nacos(node, ORDER, "admin-2", "pay123") == "db: 1"


def test_plans_that_overlap_in_one_environment_do_not_share_the_teams_of_the_others(cli, node, admin):
    with FakeApollo() as pro, FakeApollo() as dev, FakeApollo() as uat, portal_with("PRO", pro, "operator") as portal:
        portal.roles |= portal_with("DEV", dev, "coder").roles
        portal_with("UAT", uat, "coder")
        for name, environment in ("PRO", pro), ("DEV", dev):
            portal.environments = {name: environment, "UAT": uat}
            migration = Migration(cli, name, portal.url, "apollo", "apollo", "admin")
            migration.write_plan()
            migration.run()
    for user, status in ("operator", 200), ("coder", 403):
        admin.put(f"/v1/users/{user}/password", {"password": f"password of {user}"}, expect=204)
        log_in(node, user, f"password of {user}").publish(
            "prod/pay/default/application.properties", "a=1", expect=status
        )


def test_plan_does_not_become_the_owner_of_an_application_that_was_imported(cli, admin):
    with FakeNacos() as nacos, FakeApollo({"pay/default/application": {"a": "1"}}) as apollo:
        nacos.publish("/pay/db.yml", "a: 1")
        cli("migrate", "import", nacos.url, "--from", "nacos", "--to", "prod", "--source-environment", "public")
        cli("migrate", "plan", apollo.url, "--from", "apollo", "--to", "dev")
        assert has_reason(cli("migrate", "run", "plan.yaml").stdout, "migration_not_owner")
    assert not admin.get("/v1/applications/pay").json().get("team")


def test_configs_that_need_a_login_do_not_arrive_in_an_open_environment(cli):
    cli("env", "set", "dev", "--anonymous-read")
    with nacos_with("db: 1", "order123") as old:
        migration = Migration(cli, "nacos", old.url, "nacos", "nacos", "nacos")
        migration.write_plan()
        imported = cli("migrate", "import", *migration.source, *migration.login, "--to", "dev", expect=1)
        for refused in imported, migration.run(expect=1):
            assert has_reason(refused.stderr, "migration_environment_open")
        assert cli.json("list", "dev") == []
        run_suggested(cli, imported.stderr)
        migration.run()


def test_prune_keeps_a_mapping_that_another_migration_needs(cli, node):
    with FakeNacos() as first, FakeNacos({"7f": "prod"}) as second:
        first.publish(ORDER, "db: first")
        second.publish("7f" + ORDER, "db: second")
        migrations = Migration(cli, "first", first.url, "nacos"), Migration(cli, "second", second.url, "nacos")
        for migration in migrations:
            migration.write_plan()
            migration.run()
        edit(migrations[0].plan, '  "DEFAULT_GROUP/order*": order\n', "")
        migrations[0].run("--prune", "--yes")
    assert read_as_nacos(node, "7f" + ORDER) == "db: second"


def test_list_that_is_not_understood_deletes_nothing(cli, node):
    with FakeNacos() as old:
        old.publish(ORDER, "db: 1")
        migration = Migration(cli, "nacos", old.url, "nacos")
        migration.write_plan()
        migration.run()
        old.intercept = lambda request: (200, {"error": "rate limited"}) if "search" in request.query else None
        assert has_reason(migration.run("--prune", "--yes", expect=1).stderr, "import_response_unexpected")
    assert read_as_nacos(node, ORDER) == "db: 1"


def test_dry_run_names_the_secrets_and_gray_releases_that_cannot_be_imported(cli):
    with FakeApollo({"pay/default/application": {"a": "1"}}, secrets={"pay": "short"}) as old:
        old.start_gray_release("pay/default/application", {"a": "2"}, addresses=["host-a"])
        cli("migrate", "plan", old.url, "--from", "apollo", "--to", "prod")
        output = cli("migrate", "run", "plan.yaml", "--dry-run", expect=1).stdout
    assert has_reason(output, "migration_secret_invalid") and has_reason(output, "gray_address_invalid")


# --- the commands that messages suggest ---


def test_plan_ends_with_the_command_that_runs_it(cli, node):
    with nacos_with("db: 1", "order123") as old:
        (cli.home / "password").write_text("nacos")
        planned = cli("migrate", "plan", old.url, "--from", "nacos", "--user", "nacos", "--password-file", "password")
        assert "no differences" in run_suggested(cli, planned.stdout).stdout


def test_environment_with_other_configs_is_opened_only_by_the_suggested_command(cli, node, admin):
    admin.publish("dev/ours/default/a.yml", "a: 1")
    with FakeNacos() as old:
        old.publish(ORDER, "db: 1")
        migration = Migration(cli, "nacos", old.url, "nacos")
        migration.write_plan()
        output = migration.run().stdout
    assert [read_as_nacos(node, name) for name in (ORDER, "/ours/a.yml", "/dubbo/none")] == ["db: 1", 403, 403]
    run_suggested(cli, output)
    assert read_as_nacos(node, "/dubbo/none") == 404


def test_r_nacos_is_refused_with_the_command_that_imports_its_export(cli, admin):
    with FakeNacos() as old:
        old.publish("/shop/limits.json", '{"max":5}')
        old.intercept = lambda request: (200, '{"max":5}') if "show" in request.query else None
        refused = cli(
            "migrate", "import", old.url, "--from", "nacos", "--to", "dev", "--source-environment", "public", expect=1
        )
    assert has_reason(refused.stderr, "nacos_details_missing") and cli.json("list", "dev") == []
    (cli.home / "FILE.zip").write_bytes(make_zip({"shop/limits.json": '{"max":5}'}))
    run_suggested(cli, refused.stderr, ENVIRONMENT="dev")
    assert admin.read("dev/shop/default/limits.json").text == '{"max":5}'
