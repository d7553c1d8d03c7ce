"""The move of a whole Apollo or Nacos: `migrate plan`, then `migrate run`."""

import itertools

import pytest
import yaml

from harness.changes import CHANGES, stop
from harness.client import draft_path, log_in, releases_path
from harness.command import Command
from harness.errors import format_message, has_reason
from harness.fake_apollo import FakeApollo
from harness.fake_nacos import FakeNacos
from harness.migration_samples import (
    DEV,
    DISABLED_SECRET,
    PAY_SECRET,
    PROD,
    RULES,
    edit,
    read_as_apollo,
    read_as_nacos,
    sample_apollo,
    sample_nacos,
)
from harness.node import free_port

pytestmark = pytest.mark.ci

SHOP = "prod/shop/default/application.properties"


@pytest.fixture
def node(make_node):
    """A move changes the whole cluster, so each test has its own."""
    return make_node(protocols_nacos="true", protocols_nacos_grpc_port=free_port())


@pytest.fixture
def admin(node):
    return log_in(node)


@pytest.fixture
def cli(tmp_path, node, admin):
    return Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)


@pytest.fixture
def plan(tmp_path):
    return tmp_path / "move.yaml"


@pytest.fixture
def pro(cli, plan):
    """The environment PRO of an Apollo whose move is planned."""
    with sample_apollo() as portal:
        cli(
            "migrate",
            "plan",
            portal.url,
            "--from",
            "apollo",
            "--user",
            "apollo",
            "--password-stdin",
            "--plan",
            plan,
            input="admin",
        )
        yield portal.environments["PRO"]


def history(admin, address):
    return [(item["author"], item["comment"]) for item in reversed(admin.items(releases_path(address)))]


def as_user(admin, name):
    admin.put(f"/v1/users/{name}/password", {"password": f"password of {name}"}, expect=204)
    return log_in(admin.node, name, f"password of {name}")


def revision(admin):
    return admin.get("/v1/revisions", expect=200).json()["revision"]


# --- Apollo ---


def test_apollo_moves_with_two_commands_and_one_edit(cli, node, admin, plan, pro):
    assert PAY_SECRET not in plan.read_text() and "db-1" not in plan.read_text()
    assert admin.items("/v1/applications") == []
    edit(plan, "to: fat", "to: staging")
    assert "no differences" in cli("migrate", "run", plan).stdout

    def read(location, secret=None):
        return read_as_apollo(node, "prod", location, secret)

    assert read_as_apollo(node, "staging", "shop/default/application")["pool"] == "5"
    assert read("shop/north/application") == {"db": "db-1", "pool": "10"}
    assert read("shop/default/application?dataCenter=shajq") == {"db": "db-shanghai"}
    assert list(read("shop/default/rules")) == list(RULES)
    assert read("shop/default/TEST1.common") == {"timeout": "60", "greeting": "你好"}

    assert read("pay/default/application.yml", PAY_SECRET) == {"content": "merchant: 4711\n"}
    assert read("pay/default/application.yml") == read("pay/default/application.yml", DISABLED_SECRET) == 401

    assert (
        read("shop/default/application?ip=10.0.0.7")["pool"]
        == read("shop/default/application?label=blue")["pool"]
        == "50"
    )
    assert (read("report/default/TEST1.common")["timeout"], read("base/default/TEST1.common")["timeout"]) == ("1", "5")
    assert admin.get(draft_path("prod/shop/default/planned.properties")).text == "soon=yes\n"
    assert read("shop/default/planned") == 404

    assert history(admin, SHOP) == [("apollo/zhang", "first"), ("apollo/li", "sale; more load")]
    assert admin.items(releases_path(SHOP))[0]["time"] == "2025-01-01T00:04:00.000Z"
    assert history(admin, "prod/shop/default/rules.properties") == [
        ("apollo/zhang", "good"),
        ("apollo/li", "bad (rolled back)"),
        ("apollo/wang", "rollback of bad; about rules"),
    ]
    cli("rollback", SHOP, "1", "--yes")
    assert read("shop/default/application")["pool"] == "5"


@pytest.mark.parametrize(
    "events, expected",
    [
        ("good bad rollback third", "good"),
        ("good bad worse rollback rollback third", "good"),
        ("good bad rollback", "first"),
    ],
)
def test_the_first_rollback_chooses_what_apollo_would_have_chosen(cli, node, plan, events, expected):
    with FakeApollo() as old:
        for event in ["first", *events.split()]:
            if event == "rollback":
                old.roll_back("shop/default/application")
            else:
                old.release("shop/default/application", {"pool": event})
        cli("migrate", "plan", old.url, "--from", "apollo", "--to", "prod", "--plan", plan)
        cli("migrate", "run", plan)
    assert has_reason(cli("rollback", "prod/shop", "--yes", expect=1).stderr, "rollback_of_migration")
    cli("rollback", SHOP, "--yes")
    assert read_as_apollo(node, "prod", "shop/default/application") == {"pool": expected}
    cli("publish", SHOP, "--file", "-", "--yes", input="pool=later")
    after_last_rollback = f"2025-01-01T00:0{len(events.removesuffix('third').split()) + 1}:30Z"
    cli("rollback", "prod/shop", "--to", after_last_rollback, "--yes")
    assert read_as_apollo(node, "prod", "shop/default/application") == {"pool": "good"}


def test_a_repeated_move_names_the_users_that_apollo_has_disabled(cli, plan):
    with sample_apollo() as portal:
        login = "--user", "apollo", "--password-stdin"
        cli("migrate", "plan", portal.url, "--from", "apollo", *login, "--plan", plan, input="admin")
        portal.add_user("li", "Li", enabled=False)
        notes = cli.json("migrate", "run", plan, *login, input="admin")["notes"]
    assert {"message": format_message("migration_users_disabled"), "names": ["li"]} in notes


def test_users_of_apollo_keep_their_rights_and_get_no_others(cli, admin, plan, pro):
    assert has_reason(plan.read_text(), "plan_left_partial_role", names="zhao", application="shop")
    assert has_reason(plan.read_text(), "plan_optional_team", application="shop")
    cli("migrate", "run", plan)
    shop = admin.get("/v1/applications/shop").json()
    assert (shop["team"], shop["description"]) == ("TEST1", "网上商店; Sales; owner: zhang")
    admin.get("/v1/users/gone", expect=404)
    zhang, li, zhao = (as_user(admin, name) for name in ("zhang", "li", "zhao"))
    zhang.publish(SHOP, admin.read(SHOP).text + "\na=1")
    zhang.publish("prod/pay/default/application.yml", "a: 1", expect=403)
    li.publish("fat/pay/default/application.yml", "a: 1")
    li.put(draft_path("prod/pay/default/application.yml"), "a: 1", expect=200)
    li.publish("prod/pay/default/application.yml", "a: 1", expect=403)
    common = "prod/application/default/TEST1.common.properties"
    zhao.publish(common, admin.read(common).text + "\na=1")
    zhao.publish("prod/base/default/application.properties", "a=1", expect=403)
    zhao.publish(SHOP, "a=2", expect=403)


def test_no_team_takes_over_the_clients_that_spell_an_application_in_other_case(cli, node, admin, plan, pro):
    cli("migrate", "run", plan)
    wang = as_user(admin, "wang")
    wang.put("/v1/applications/SHOP", {"team": "FIN"}, expect=403)
    wang.put("/v1/applications/PAY", {"team": "FIN"}, expect=403)
    admin.put("/v1/applications/PAY", {"team": "FIN"}, expect=201)
    assert read_as_apollo(node, "prod", "SHOP/default/application")["db"] == "db-1"


def test_a_repeated_move_follows_the_old_server(cli, node, admin, plan, pro):
    cli("migrate", "run", plan)
    before = revision(admin)
    assert cli.json("migrate", "run", plan)["other_changes"] == 0
    assert revision(admin) == before

    for pool in "11", "12":
        pro.release("shop/default/application", {"db": "db-1", "pool": pool}, title=pool)
    pro.release("shop/default/planned", {"soon": "yes"})
    pro.release("shop/default/TEST1.common", {})
    pro.end_gray_release("base/default/TEST1.common")
    pro.add_access_key("report", "a-secret-for-report")
    for key in pro.access_keys["pay"]:
        key["enabled"] = not key["enabled"]
    cli("migrate", "run", plan)
    assert [comment for _, comment in history(admin, SHOP)] == ["first", "sale; more load", "11", "12"]
    admin.get(draft_path("prod/shop/default/planned.properties"), expect=404)
    assert read_as_apollo(node, "prod", "report/default/TEST1.common") == 401
    assert read_as_apollo(node, "prod", "report/default/TEST1.common", "a-secret-for-report")["timeout"] == "5"
    assert read_as_apollo(node, "prod", "pay/default/application.yml", PAY_SECRET) == 401

    pro.release("shop/default/application", {"db": "db-2", "pool": "12"})
    cli("migrate", "run", plan)
    assert read_as_apollo(node, "prod", "shop/default/application?label=blue") == {"db": "db-2", "pool": "50"}

    pro.end_gray_release("shop/default/application")
    cli("migrate", "run", plan)
    assert read_as_apollo(node, "prod", "shop/default/application?label=blue") == {"db": "db-2", "pool": "12"}


@pytest.mark.parametrize("how", ["release", "rollback"])
def test_a_repeated_move_brings_releases_that_end_in_the_same_content(cli, admin, plan, pro, how):
    location = "shop/default/application"
    pro.release(location, {"pool": "2"})
    cli("migrate", "run", plan)
    pro.release(location, {"pool": "3"})
    if how == "rollback":
        pro.roll_back(location)
    else:
        pro.release(location, {"pool": "2"})
    for _ in range(2):
        cli("migrate", "run", plan)
        latest = admin.items(releases_path(SHOP))[:3]
        assert ["pool=3" in admin.read(SHOP, release=item["release"]).text for item in latest] == [False, True, False]


def test_a_repeated_move_takes_back_nothing_that_was_changed_here(cli, admin, plan, pro):
    cli("migrate", "run", plan)
    admin.publish("prod/shop/SHAJQ/application.properties", "db=hotfix\n")
    cli("delete", "prod/shop/default/broken.xml", "--yes")
    stop(admin, admin.items(CHANGES, config=SHOP, state="in_progress")[0])
    admin.delete(draft_path("prod/shop/default/planned.properties"), expect=200)
    admin.put(draft_path("prod/shop/default/rules.properties"), "mine=1", expect=200)
    cli("key", "delete", admin.items("/v1/keys")[0]["id"], "--yes")
    cli("app", "set", "shop", "--no-anonymous-read", "prod", "--description", "ours", "--team", "FIN")
    cli("app", "delete", "report", "--yes")
    cli("user", "delete", "zhao", "--yes")
    cli("team", "member", "delete", "FIN", "wang", "--yes")
    cli("team", "revoke", "pay-developers", "publisher", "--environment", "fat", "--application", "pay", "--yes")
    pro.release("shop/SHAJQ/application", {"db": "also changed there"})

    before = len(admin.items("/v1/audit"))
    result = cli.json("migrate", "run", plan, expect=1)
    changes = {record["action"] for record in admin.items("/v1/audit")[:-before] if record.get("revision")}
    assert changes <= {"import.mark"}
    assert [problem["names"] for problem in result["problems"]] == [["prod/shop/SHAJQ/application.properties"]]
    assert {"user/zhao", "application/report", "prod/shop/default/broken.xml"} < set(result["notes"][0]["names"])


def test_a_right_that_is_removed_from_the_plan_ends(cli, admin, plan, pro):
    cli("migrate", "run", plan)
    edit(plan, "      - {role: publisher, environment: FAT, application: pay}\n", "")
    edit(plan, "admins: [wang]", "admins: []")
    cli("migrate", "run", plan)
    for user in "li", "wang":
        as_user(admin, user).publish("fat/pay/default/application.yml", "a: 1", expect=403)


def test_a_user_who_only_has_the_same_name_gets_no_rights(cli, admin, plan, pro):
    admin.put("/v1/users/zhang", {"password": "another person"}, expect=201)
    assert "existing: true" in cli("migrate", "run", plan, expect=1).stdout
    log_in(admin.node, "zhang", "another person").publish(SHOP, "a=1", expect=403)
    edit(plan, "  zhang:\n", "  zhang:\n    existing: true\n")
    cli("migrate", "run", plan)
    log_in(admin.node, "zhang", "another person").publish(SHOP, admin.read(SHOP).text + "\na=1")


def test_a_migration_does_not_open_configs_that_were_here_before(cli, anonymous_client, admin, plan, pro):
    admin.publish("prod/application/default/ours.yaml", "a: 1")
    assert "anyone could then also read" in cli("migrate", "run", plan, expect=1).stdout
    anonymous_client.get("/v1/configs/prod/application/default/ours.yaml", expect=401)


def test_what_cannot_move_is_named_and_stops_nothing_else(cli, node, plan):
    released = {
        "base/default/T.all": {"a": "1"},
        "shop/default/application": {"a": "1"},
        "shop/default/big.txt": {"content": "x" * 1_900_000},
    }
    with FakeApollo(released, public={"T.all": "base"}) as old:
        old.start_gray_release("base/default/T.all", {"a": "2"}, addresses=["10.0.0.7"], application="shop")
        cli("migrate", "plan", old.url, "--from", "apollo", "--to", "prod", "--plan", plan)
        assert "server.max_content" in plan.read_text() and has_reason(plan.read_text(), "import_gray_too_narrow")
        old.release("later/default/application", {"a": "1"})
        problems = cli.json("migrate", "run", plan, expect=1)["problems"]
        assert sorted(name for problem in problems for name in problem["names"]) == [
            "later+default+application",
            "prod/application/default/T.all.properties",
            "prod/shop/default/big.txt",
        ]
        assert read_as_apollo(node, "prod", "shop/default/application") == {"a": "1"}

        old.end_gray_release("base/default/T.all")
        edit(plan, "exclude: []", "exclude: [later+*, big.txt]")
        cli("migrate", "run", plan)


def test_an_interrupted_move_continues_and_reads_no_history_twice(cli, admin, plan):
    with FakeApollo() as old:
        for number in range(210):
            for value in "12":
                old.release(f"shop/default/n{number:03}", {"a": value})
        cli("migrate", "plan", old.url, "--from", "apollo", "--to", "prod", "--plan", plan)
        old.intercept = lambda request: (503, "restarting") if "/n205/" in request.path else None
        assert "Run it again to continue" in cli("migrate", "run", plan, expect=1).stderr
        arrived = len(cli.json("list", "prod"))
        assert 0 < arrived < 210

        old.intercept, old.requests = lambda request: None, []
        cli("migrate", "run", plan)
        assert sum(request.path.endswith("/releases/all") for request in old.requests) == 210 - arrived
    assert [item["release"] for item in cli.json("list", "prod")] == [2] * 210


def test_mistakes_in_the_plan_and_a_dry_run_change_nothing(cli, admin, plan, pro):
    before = revision(admin)
    assert SHOP in cli("migrate", "run", plan, "--dry-run").stdout
    cli("migrate", "verify", plan, expect=1)
    assert (
        "may have your edits"
        in cli("migrate", "plan", pro.url, "--from", "apollo", "--to", "prod", "--plan", plan, expect=1).stderr
    )
    edit(plan, "to: fat", "to: prod")
    assert has_reason(cli("migrate", "run", plan, expect=2).stderr, "plan_value_twice")
    assert revision(admin) == before


# --- Nacos ---


@pytest.mark.parametrize("version", [2, 3])
def test_nacos_moves_with_two_commands_and_one_edit(cli, node, admin, plan, version):
    with sample_nacos(version) as old:
        cli(
            "migrate",
            "plan",
            old.url,
            "--from",
            "nacos",
            "--user",
            "nacos",
            "--password-stdin",
            "--plan",
            plan,
            input="nacos",
        )
        assert "$2a$" not in plan.read_text() and "of-pay" not in plan.read_text()
        edit(plan, ": common\n", ": application\n")
        assert "no differences" in cli("migrate", "run", plan, "--password-stdin", input="nacos").stdout

    def read(data_id, *login, **kwargs):
        return read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/{data_id}", *login, **kwargs)

    for namespace, name in (DEV, "dev"), (PROD, "prod"), ("", "public"), ("never-created", "unlisted"):
        assert read_as_nacos(node, f"{namespace}/DEFAULT_GROUP/order.yml", "nacos", "nacos") == f"db: of-{name}\n"
    assert read("order.yml") == 403
    assert read("cipher-aes-pay.properties", "pay", "pay123") == "password=of-pay\n"
    assert read("order.yml", "order", "order123", headers={"Vipserver-Tag": "canary"}) == "db: of-canary\n"

    key = admin.post("/v1/keys", {"application": "order", "environment": "prod"}, expect=201).json()["key"]
    for login in ("order", "order123"), ("any", key):
        assert read("order-prod.yml", *login) == "size: 3\n"
        assert read("order-eu.yml", *login) == 404
        for other in "pay-prod.yml", "cipher-aes-pay.properties", "routes.json", ".env":
            assert read(other, *login) == 403
        assert read_as_nacos(node, f"{PROD}/application/private.yml", *login) == 403
    assert read("common.yml", "any", key) == "log: info\n"
    log_in(node, "order", "order123").publish(
        "prod/order/default/order.yml", "a: 1\n" + admin.read("prod/order/default/order.yml").text
    )
    log_in(node, "pay", "pay123").publish("prod/pay/default/pay.yml", "a: 1", expect=403)
    log_in(node, "nacos", "nacos").get("/v1/users", expect=403)

    order = "prod/order/default/order-prod.yml"
    assert history(admin, order) == [("nacos/zhang", ""), ("nacos/li", ""), ("nacos/wang", "ask Wang")]
    assert [admin.read(order, release=number).text for number in (1, 2)] == ["size: 1\n", "size: 2\n"]
    [beta] = admin.items(CHANGES, config=order, state="in_progress")
    assert beta["name"] == "beta" and admin.read(order, change=beta["number"]).text == "size: 9\n"


def test_the_administrator_of_nacos_gets_no_configs_that_were_here_before(cli, node, admin, plan):
    admin.publish("dev/ours/default/a.yml", "a: 1")
    with FakeNacos(needs_login=True) as old:
        old.publish("/G/a", "1")
        cli(
            "migrate",
            "plan",
            old.url,
            "--from",
            "nacos",
            "--user",
            "nacos",
            "--password-stdin",
            "--plan",
            plan,
            input="nacos",
        )
        assert "team grant" in cli("migrate", "run", plan, "--password-stdin", input="nacos", expect=1).stdout
        assert read_as_nacos(node, "/ours/a.yml", "nacos", "nacos") == 403
        for role in "publisher", "secrets":
            cli("team", "grant", "ROLE_ADMIN", role, "--environment", "dev", "--all-applications")
        cli("migrate", "run", plan, "--password-stdin", input="nacos")


def test_a_permission_for_a_group_covers_more_services_than_a_team_has_roles(cli, node, plan):
    with FakeNacos(needs_login=True) as old:
        for number in range(101):
            old.publish(f"/DEFAULT_GROUP/s{number:03}.yml", "a: 1")
        old.add_user("order", "order123", "readers")
        old.permit("readers", ":DEFAULT_GROUP:*", "r")
        cli(
            "migrate",
            "plan",
            old.url,
            "--from",
            "nacos",
            "--user",
            "nacos",
            "--password-stdin",
            "--plan",
            plan,
            input="nacos",
        )
        cli("migrate", "run", plan, "--password-stdin", input="nacos")
    assert read_as_nacos(node, "/DEFAULT_GROUP/s100.yml", "order", "order123") == "a: 1"


@pytest.fixture
def nacos():
    with sample_nacos() as old:
        yield old


def plan_nacos(cli, plan, old):
    cli(
        "migrate",
        "plan",
        old.url,
        "--from",
        "nacos",
        "--user",
        "nacos",
        "--password-stdin",
        "--plan",
        plan,
        input="nacos",
    )


def migrate_nacos(cli, plan, expect=0):
    return cli("migrate", "run", plan, "--password-stdin", input="nacos", expect=expect).stdout


def test_a_user_of_ldap_does_not_get_the_password_that_nacos_stores_for_all_of_them(cli, node, plan, nacos):
    for user in "LDAP_wang", "LDAP_order":
        nacos.add_user(user, "nacos", "payments")
    plan_nacos(cli, plan, nacos)
    migrate_nacos(cli, plan)
    for login in ("LDAP_wang", "nacos"), ("wang", "nacos"), ("LDAP_order", "nacos"), ("order", "order123"):
        assert read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/cipher-aes-pay.properties", *login) == 403
    assert yaml.safe_load(plan.read_text())["users"]["wang"]["existing"]


def test_a_permission_of_nacos_is_a_regular_expression(cli, node, plan, nacos):
    nacos.add_user("report", "pay123", "reports")
    nacos.permit("reports", f"{PROD}:DEFAULT_GROUP:config/order.*", "r")
    nacos.permit("reports", f"{PROD}:(A|B):*", "r")
    plan_nacos(cli, plan, nacos)
    migrate_nacos(cli, plan)
    assert read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/order-prod.yml", "report", "pay123") == "size: 3\n"
    assert read_as_nacos(node, f"{PROD}/DEFAULT_GROUP/pay-prod.yml", "report", "pay123") == 403
    assert "(A|B)" in plan.read_text().partition(format_message("plan_about_left_behind"))[2]


def test_a_repeated_move_names_the_logins_that_have_changed_in_nacos(cli, plan, nacos):
    plan_nacos(cli, plan, nacos)
    migrate_nacos(cli, plan)
    nacos.users = {"nacos": "nacos", "order": "pay123", "later": "order123"}
    output = migrate_nacos(cli, plan)
    assert "cannot log in here\n  later\n" in output and "the same changes here\n  order, pay\n" in output


def test_a_repeated_move_names_the_users_whose_role_nacos_has_removed(cli, plan, nacos):
    plan_nacos(cli, plan, nacos)
    nacos.roles.remove({"role": "payments", "username": "pay"})
    assert format_message("migration_permissions_changed") + "\n  pay\n" in migrate_nacos(cli, plan)


def test_imported_history_of_nacos_says_what_was_served_when(cli, node, admin, plan):
    with FakeNacos() as old:
        old.publish("/G/order.yml", "pool: good", "ops")  # at 00:01, and each further change a minute later
        old.publish("/G/log.yml", "level: info")
        old.publish("/G/order.yml", "pool: bad", "coder")
        old.delete("/G/log.yml")
        old.publish("/G/log.yml", "level: debug")
        old.history["", "G", "order.yml"].pop()  # Nacos cleans up its oldest rows
        cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan)
        cli("migrate", "run", plan)
    assert [author for author, _ in history(admin, "dev/G/default/order.yml")] == ["nacos/ops", "nacos/coder"]
    for time, served in ("02:30", ["pool: good", "level: info"]), ("04:30", ["pool: bad", 404]):
        result = cli("rollback", "dev/G", "--to", f"2025-01-01T00:{time}Z", "--yes")
        assert "mapping delete" not in result.stdout + result.stderr
        assert [read_as_nacos(node, f"/G/{name}.yml") for name in ("order", "log")] == served


def test_a_team_gets_no_configs_by_taking_the_name_of_their_application(cli, admin, plan, nacos):
    plan_nacos(cli, plan, nacos)
    cli("team", "add", "others")
    cli("app", "add", "pay", "--team", "others")
    assert "belong to the team others" in migrate_nacos(cli, plan, expect=1)
    admin.get("/v1/configs/prod/pay/default/pay-prod.yml", expect=404)
    edit(plan, "pay-prod.yml\n  pay:\n", "pay-prod.yml\n  pay:\n    team: others\n")
    edit(plan, "\nteams:\n", "\nteams:\n  others:\n    existing: true\n")
    migrate_nacos(cli, plan)


def test_what_was_deleted_after_a_killed_move_stays_deleted(cli, admin, plan):
    with FakeNacos() as old:
        for number in range(15):
            old.add_user(f"u{number:02}", "pay123")
        old.publish("/G/a", "1")
        cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan)
        with cli.start("migrate", "run", plan) as move:
            while move.poll() is None and admin.get("/v1/users/u01").status == 404:
                pass
            move.kill()
        cli("user", "delete", "u00", "--yes")
        cli("migrate", "run", plan)
    admin.get("/v1/users/u00", expect=404)
    admin.get("/v1/users/u14", expect=200)


@pytest.mark.parametrize("fault", ["expired history", "clock ahead"])
def test_a_repeated_move_adds_no_release_twice(cli, admin, plan, fault):
    with FakeNacos() as old:
        if fault == "clock ahead":
            old.numbers = itertools.count(100 * 365 * 24 * 60)
        for content in "12":
            old.publish("/G/a", content)
        cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan)
        cli("migrate", "run", plan)
        if fault == "expired history":
            old.history.clear()
        for content in "34":
            old.publish("/G/a", content)
        cli("migrate", "run", plan)
    address = "dev/G/default/a"
    assert [admin.read(address, release=item["release"]).text for item in admin.items(releases_path(address))] == list(
        "4321"
    )


@pytest.fixture
def open_nacos(cli, plan):
    """A Nacos without a login, after its move."""
    with FakeNacos({"old": "old"}) as old:
        for location in "/DEFAULT_GROUP/order.yml", "/DEFAULT_GROUP/cart.yml", "/SENTINEL_GROUP/rules", "old/G/a":
            old.publish(location, "a: 1")
        old.publish("/DEFAULT_GROUP/cipher-kms-order.yml", "wteTbw9Oj61cWwIn", key="b896195a22834176")
        cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan)
        edit(plan, "to: old", 'to: ""')
        cli("migrate", "run", plan)
        yield old


def test_a_server_without_a_login_becomes_an_environment_that_is_open_for_reading(node, admin, plan, open_nacos):
    assert has_reason(plan.read_text(), "plan_left_anonymous_writes")
    admin.publish("prod/order/default/a.yml", "a: 1")
    assert read_as_nacos(node, "/DEFAULT_GROUP/order.yml") == "a: 1"
    assert read_as_nacos(node, "/DEFAULT_GROUP/missing.yml") == read_as_nacos(node, "/no-such-group/a.yml") == 404
    assert read_as_nacos(node, "prod/order/a.yml") == 403
    admin.get("/v1/environments/old", expect=404)


def test_what_the_old_server_has_deleted_goes_with_prune(cli, node, plan, open_nacos):
    open_nacos.delete("/SENTINEL_GROUP/rules")
    assert "--prune" in cli("migrate", "run", plan, expect=1).stdout
    cli("migrate", "run", plan, "--prune", "--yes")
    assert read_as_nacos(node, "/SENTINEL_GROUP/rules") == 404


def test_prune_deletes_no_config_that_has_slipped_between_two_pages(cli, admin, plan):
    with FakeNacos() as old:
        for number in range(201):
            old.publish(f"/G/n{number}", "1")
        cli("migrate", "plan", old.url, "--from", "nacos", "--plan", plan)
        cli("migrate", "run", plan)

        def replace_first(request):
            if request.query.get("pageNo") == "2" and ("", "G", "n5") in old.configs:
                old.delete("/G/n5")
                old.publish("/G/new", "1")

        old.intercept = replace_first
        cli("migrate", "run", plan, "--prune", "--yes", expect=1)
    admin.get("/v1/configs/dev/G/default/n200", expect=200)


def test_another_division_moves_configs_unless_they_were_changed_here(cli, node, admin, plan, open_nacos):
    edit(plan, ": cart\n", ": basket\n")
    cli("migrate", "run", plan, "--prune", "--yes")
    assert {item["application"] for item in cli.json("list", "dev")} == {"order", "basket", "SENTINEL_GROUP"}

    admin.publish("dev/basket/default/cart.yml", "a: hotfix")
    edit(plan, ": basket\n", ": order\n")
    assert "dev/basket/default/cart.yml was changed here" in cli("migrate", "run", plan, expect=1).stderr
    assert read_as_nacos(node, "/DEFAULT_GROUP/cart.yml") == "a: hotfix"


def test_a_mapping_that_was_changed_here_stays(cli, admin, plan, open_nacos):
    cli("app", "mapping", "set", "nacos-group", "DEFAULT_GROUP/cart*", "order", "--yes")
    mappings = admin.get("/v1/mappings").json()
    cli("migrate", "run", plan, "--prune", "--yes")
    assert admin.get("/v1/mappings").json() == mappings
