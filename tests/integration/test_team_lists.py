"""The option --team of lists."""

import json
import re

import pytest

from harness.agent import BackgroundCommand
from harness.client import draft_path, log_in
from harness.command import Command
from harness.errors import has_reason

OF_SALES = ["dev/application/default/tax.yaml", "dev/cart/default/a.yaml", "dev/orders/default/a.yaml"]
LISTS = ["list", "search value", "history", "instances", *(f"{noun} list" for noun in ("change", "draft", "app"))]
ADMINISTRATIVE_LISTS = ["schema list", "key list", "notify list"]


@pytest.fixture(scope="module")
def root(node, admin, tmp_path_factory):
    """The command line of the administrator of a company in which the applications of two teams alternate."""
    cli = Command(tmp_path_factory.mktemp("home"), node, CONFIG_CENTER_TOKEN=admin.token)
    for team in ("sales", "search", "founded"):
        cli("team", "add", team)
    for name, team in (
        ("billing", ""),
        ("cart", "sales"),
        ("index", "search"),
        ("orders", "sales"),
        ("rank", "search"),
    ):
        admin.put(f"/v1/applications/{name}", {"team": team}, expect=201)
        admin.publish(f"dev/{name}/default/a.yaml", b"a: value\n")
        admin.put(draft_path(f"dev/{name}/default/a.yaml"), b"a: draft\n", expect=(200, 201))
        cli("change", "open", f"dev/{name}/b.yaml", "--file", "-", "--title", name, input="b: 1\n")
    # One change has more configs than a list shows, and that of the team comes last.
    shared = cli.home / "shared/application/default"
    shared.mkdir(parents=True)
    for name in (*"abcdef", "tax"):
        (shared / f"{name}.yaml").write_text(f"{name}: value\n")
    cli("apply", cli.home / "shared", "--to", "dev", "--yes")
    admin.publish("dev/application/default/a.yaml", b"a: another value\n")
    admin.put("/v1/applications/application", {"config_teams": {"tax.yaml": "sales"}}, expect=200)
    return cli


@pytest.fixture
def as_user(node, directories):
    return lambda user: Command(next(directories), node, CONFIG_CENTER_TOKEN=user.token)


def collect(items, member):
    return [item[member] for item in items]


def test_lists_have_the_applications_and_shared_configs_of_the_team(root):
    def of_sales(*arguments):
        return root.json(*arguments, "--team", "sales")

    assert collect(of_sales("app", "list"), "name") == ["cart", "orders"]
    assert collect(of_sales("list"), "address") == collect(of_sales("search", "value"), "address") == OF_SALES
    assert collect(of_sales("list", "dev/cart"), "address") == ["dev/cart/default/a.yaml"]
    assert collect(of_sales("draft", "list"), "address") == OF_SALES[1:]
    assert collect(of_sales("change", "list"), "application") == ["orders", "cart"]
    assert collect(of_sales("history")["changes"], "application") == ["application", "orders", "cart"]
    assert of_sales("list", "dev/index") == of_sales("change", "list", "dev/index") == []
    assert root.json("list", "--team", "founded") == root.json("history", "--team", "founded")["changes"] == []


@pytest.mark.parametrize("limit", [1, 2, 3])
@pytest.mark.parametrize("arguments", ["list", "search value", "app list", "change list --state all"])
def test_a_limit_counts_only_the_items_of_the_team_and_its_cursor_skips_none(root, arguments, limit):
    command = (*arguments.split(), "--team", "sales", "-o", "json")
    everything = json.loads(root(*command).stdout)
    pages, cursor = [], []
    while not pages or cursor:
        result = root(*command, "--limit", limit, *cursor)
        pages.append(json.loads(result.stdout))
        cursor = [f"--cursor={value}" for value in re.findall(r"--cursor (\S+)", result.stderr)]
    assert pages == [everything[start : start + limit] for start in range(0, len(everything), limit)]


def test_keys_subscriptions_and_schemas_are_those_that_name_the_team_or_its_applications(make_node, tmp_path):
    node = make_node(notifications_receivers="any")  # The subscriptions name the node itself as their receiver.
    admin = log_in(node)
    root = Command(tmp_path / "home", node, CONFIG_CENTER_TOKEN=admin.token)
    for team, applications in (("sales", ["cart", "orders"]), ("search", ["index"])):
        root("team", "add", team)
        for application in applications:
            root("app", "add", application, "--team", team)
    for name, kind, owner in (("a", "team", "sales"), ("b", "application", "cart"), ("c", "application", "index")):
        admin.post("/v1/keys", {"name": name, "environment": "dev", kind: owner}, expect=201)
        root("notify", "add", name, f"--{kind}", owner, "--environment", "prod", "--address", root.node.url)
    admin.post("/v1/keys", {"name": "d", "environment": "dev", "role": "viewer"}, expect=201)
    for application in ("cart", "ord*", "index", "*"):
        root("schema", "set", f"prod/{application}/*/*", "--file", "-", input="{}")
    for noun in ("key", "notify"):
        assert sorted(collect(root.json(noun, "list", "--team", "sales"), "name")) == ["a", "b"]
    assert collect(root.json("schema", "list", "--team", "sales"), "pattern") == ["prod/cart/*/*", "prod/ord*/*/*"]


def test_instances_are_those_that_read_a_config_of_the_team(root, closing):
    watcher = closing(BackgroundCommand(root, "run", "--from", OF_SALES[1], "--restart", "--", "sleep", "600"))
    instances = watcher.wait_for(lambda: root.json("instances", "--team", "sales"), "the instance is listed")
    assert collect(instances, "address") == [OF_SALES[1]]
    assert root.json("instances", "--team", "search") == []


@pytest.mark.parametrize("arguments", LISTS + ADMINISTRATIVE_LISTS)
def test_a_mistyped_team_is_an_error(root, arguments):
    refusal = root(*arguments.split(), "--team", "slaes", expect=1).stderr
    assert has_reason(refusal, "team_not_visible", name="slaes") and refusal.count('"sales"') == 1


def test_a_hidden_team_looks_like_none_and_a_visible_one_shows_only_what_one_may_read(root, as_user, make_user):
    outsider = as_user(make_user("developer", application="cart"))
    for arguments in map(str.split, LISTS):
        hidden, absent = (outsider(*arguments, "--team", team, expect=1).stderr for team in ("search", "seerch"))
        assert hidden == absent.replace("seerch", "search") and "search" not in absent.split(": ", 1)[1]
        assert "orders" not in outsider(*arguments, "--team", "sales", "-o", "json").stdout
    assert collect(outsider.json("change", "list", "--team", "sales"), "application") == ["cart"]


def test_a_team_without_applications_is_known_to_those_who_have_a_role_for_it(root, as_user, make_user):
    assert as_user(make_user("viewer", team="founded")).json("app", "list", "--team", "founded") == []
