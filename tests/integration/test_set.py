"""config-center set changes single values in several configs; config-center instances shows which instances have them."""

import pytest

from harness.client import config_path
from harness.errors import has_reason


@pytest.fixture
def keys(app):
    """Configs of two applications."""
    return f"dev/{app}-shop/default/application.yaml", f"dev/{app}-pay/default/application.yaml"


def test_changes_one_key_in_all_configs_in_one_revision(admin, cli, app, keys):
    shop, pay = keys
    admin.publish(shop, b"# pool\npool:\n  size: 10  # connections\n")
    admin.publish(pay, b"{pool: {size: 7}, x: y}\n")
    admin.publish(f"dev/{app}-log/default/application.yaml", b"level: info\n")
    planned = cli("set", f"dev/{app}-*/default/application.yaml", "pool.size=20", "--dry-run")
    assert "+  size: 20  # connections" in planned.stdout and "nothing was changed" in planned.stdout
    assert admin.read(shop).body == b"# pool\npool:\n  size: 10  # connections\n"

    result = cli.json("set", f"dev/{app}-*/default/application.yaml", "pool.size=20", "-m", "more", "--yes")
    assert {release["address"] for release in result["published"]} == {shop, pay}
    assert {release["revision"] for release in result["published"]} == {result["revision"]}
    assert admin.read(shop).body == b"# pool\npool:\n  size: 20  # connections\n"
    assert admin.read(pay).body == b"{pool: {size: 20}, x: y}\n"
    assert "nothing was changed" in cli("set", shop, pay, "pool.size=20").stdout


def test_pattern_needs_a_confirmation_and_an_error_changes_nothing(admin, cli, app, keys):
    shop, pay = keys
    admin.publish(shop, b"a: 1\n")
    admin.publish(pay, b"b: 1\n")
    assert "--yes" in cli("set", f"dev/{app}-*/default/*", "a=2", expect=2).stderr
    rejected = cli("set", shop, pay, "a=2", expect=1).stderr
    assert pay in rejected and has_reason(rejected, "key_not_in_document", key="a") and "--add" in rejected
    assert "no config matches" in cli("set", "dev/none/*/*", "a=2", "--yes", expect=1).stderr
    cli("set", shop, expect=2)
    assert admin.read(shop).body == b"a: 1\n"


def test_adds_a_new_property_only_on_request(admin, cli, app):
    address = f"dev/{app}/default/shop.properties"
    admin.publish(address, b"# x\na=1")
    assert "--add" in cli("set", address, "b=2", expect=1).stderr
    cli("set", address, "b=2", "a=3", "--add")
    assert admin.read(address).body == b"# x\na=3\nb=2\n"


def test_instances_shows_outdated_clients(admin, make_user, cli, app, address):
    reader = make_user("viewer")
    admin.publish(address, b"a: 1\n")
    reader.get(config_path(address), headers={"User-Agent": "shop/1", "X-Config-Instance": "a"}, expect=200)
    admin.publish(address, b"a: 2\n")
    reader.get(config_path(address), headers={"User-Agent": "shop/2", "X-Config-Instance": "b"}, expect=200)
    displayed = {item["client"]: item for item in cli.json("instances", address)}
    assert (displayed["shop/1"]["release"], displayed["shop/1"]["behind"]) == (1, True)
    assert (displayed["shop/2"]["release"], displayed["shop/2"]["behind"]) == (2, False)
    second = f"dev/{app}/default/second.yaml"
    admin.publish(second, b"a: 1\n")
    reader.get(config_path(second), headers={"User-Agent": "shop/1", "X-Config-Instance": "a"}, expect=200)
    behind = cli("instances", f"dev/{app}", "--behind")
    assert "shop/1" in behind.stdout and "shop/2" not in behind.stdout and "1 of 2 instances behind" in behind.stderr


def test_instances_includes_waiting_clients(admin, cli, address):
    revision = admin.publish(address, b"a: 1\n")["revision"]
    headers = {"User-Agent": "waiting/1", "X-Config-Instance": "a"}
    admin.get(config_path(address), query={"after": revision, "wait": "1ms"}, headers=headers, expect=304)
    assert [item["release"] for item in cli.json("instances", address) if item["client"] == "waiting/1"] == [1]
