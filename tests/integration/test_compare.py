"""config-center diff: differences between environments, applications, clusters and configs, also over time."""

import pytest

from harness.client import config_path
from harness.errors import format_message, has_reason


@pytest.fixture
def scopes(admin, app):
    """The same application in two environments; prod has another port, no cache, and its keys in another order."""
    test, prod = f"staging/{app}", f"prod/{app}"
    admin.publish(f"{test}/default/application.yaml", b"server: {port: 8080}\ncache: on-disk\nname: shop\n")
    admin.publish(f"{prod}/default/application.yaml", b"name: shop\nserver:\n  port: 80  # behind the load balancer\n")
    admin.publish(f"{test}/default/log.properties", b"a=1\nb=2\n")
    admin.publish(f"{prod}/default/log.properties", b"# in production\nb=2\na=1\n")
    admin.publish(f"{test}/default/new.txt", b"x\n")
    admin.publish(f"{test}/default/same.txt", b"x\n")
    admin.publish(f"{prod}/default/same.txt", b"x\n")
    return test, prod


def compare(admin, left, right, **query):
    found = admin.get("/v1/compare", query={"left": left, "right": right, **query}, expect=200).json()
    return {config["name"]: config for config in found["configs"]}, found["equal"]


def test_compares_keys_and_ignores_their_order(admin, cli, scopes):
    found, equal = compare(admin, *scopes)
    assert {name: value["difference"] for name, value in found.items()} == {
        "default/application.yaml": "keys",
        "default/log.properties": "text",
        "default/new.txt": "left_only",
    }
    assert equal == 1
    assert found["default/application.yaml"]["keys"] == [
        {"key": "cache", "left": "on-disk"},
        {"key": "server.port", "left": "8080", "right": "80"},
    ]
    output = cli("diff", *scopes).stdout
    assert "server.port" in output and "8080" in output and "3 configs differ, 1 equal" in output
    assert cli("diff", *scopes, "--exit-code", expect=1).stdout == output
    [only] = cli.json("diff", f"{scopes[0]}/default/application.yaml", f"{scopes[1]}/default/application.yaml")[
        "configs"
    ]
    assert only["name"] == "" and len(only["keys"]) == 2


def test_shows_types_and_list_items(admin, cli, app):
    left, right = f"staging/{app}", f"prod/{app}"
    admin.publish(f"{left}/default/a.yaml", b"n: '7'\nl: [{id: a, n: 1}, {id: b}, {id: c}]\n")
    admin.publish(f"{right}/default/a.yaml", b"n: 7\nl: [{id: c}, {id: new}, {id: a, n: 2}, {id: b}]\n")
    assert compare(admin, left, right)[0]["default/a.yaml"]["keys"] == [
        {"key": "l[0]", "left": "l[2]", "right": "l[0]", "item": "c", "moved": True},
        {"key": "l[1]", "right": "{id: new}", "item": "new"},
        {"key": "l[2].n", "left": "1", "right": "2", "item": "a"},
        {"key": "n", "left": '"7"', "right": "7"},
    ]
    assert "l[0] (c), moved" in cli("diff", left, right).stdout


def test_lists_environment_specific_values_without_passwords(admin, cli, app):
    for env in ("staging", "prod"):
        text = f"host: {env}.example.com\npassword: horse-{env}\nenv: [{{name: DB_PASSWORD, value: horse-{env}}}]\n"
        admin.publish(f"{env}/{app}/default/a.yaml", text.encode())
        admin.publish(f"{env}/{app}/default/db-password.txt", f"horse-{env}\n".encode())
        admin.publish(f"{env}/{app}/default/a.env", f"DB_PASSWORD=horse-{env}\n".encode())
    output = cli("diff", f"staging/{app}", f"prod/{app}", "--exit-code").stdout
    assert "prod.example.com" in output and "no other differences" in output
    assert output.count("***") == 8 and "horse" not in output


def test_masks_a_password_that_one_environment_lacks(admin, cli, app):
    admin.publish(f"staging/{app}/default/a.yaml", b"a: 1\npassword: horse\n")
    admin.publish(f"prod/{app}/default/a.yaml", b"a: 1\n")
    output = cli("diff", f"staging/{app}", f"prod/{app}").stdout
    assert "***" in output and "horse" not in output


def test_shows_the_differing_lines_of_a_long_value(admin, cli, app):
    for env, limit in (("staging", 5), ("prod", 9)):
        admin.publish(f"{env}/{app}/default/a.yaml", f"expr: |\n  first\n  above {limit}\n  last\n".encode())
    output = cli("diff", f"staging/{app}", f"prod/{app}").stdout
    assert "…above 5…" in output and "…above 9…" in output and "first" not in output


def test_compares_a_place_with_its_earlier_state(admin, cli, app, scopes):
    test = scopes[0]
    earlier = admin.publish(f"{test}/default/same.txt", b"y\n")["revision"]
    admin.publish(f"{test}/default/application.yaml", b"server: {port: 9090}\nname: shop\ncache: on-disk\n")
    admin.delete(config_path(f"{test}/default/new.txt"), expect=200)
    admin.publish(f"{test}/default/later.txt", b"z\n")
    found, _ = compare(admin, test, test, left_at=earlier)
    assert {name: value["difference"] for name, value in found.items()} == {
        "default/application.yaml": "keys",
        "default/new.txt": "left_only",
        "default/later.txt": "right_only",
    }
    assert found["default/application.yaml"]["keys"] == [{"key": "server.port", "left": "8080", "right": "9090"}]
    assert compare(admin, test, test, left_at="2020-01-01T00:00:00Z")[1] == 0


def test_does_not_show_or_confirm_secrets(admin, make_user, scopes):
    for scope, password in zip(scopes, (b"password=a\nuser=x\n", b"password=b\nuser=x\n")):
        admin.put(config_path(f"{scope}/default/secret.properties"), password, query={"secret": "true"}, expect=201)
    found, _ = compare(admin, *scopes)
    assert found["default/secret.properties"]["keys"] == [{"key": "password", "left": "***", "right": "***"}]
    found, _ = compare(make_user("viewer"), *scopes)
    assert (found["default/secret.properties"]["difference"], found["default/secret.properties"]["keys"]) == (
        "hidden",
        [],
    )
    one_side = make_user("viewer", environment="staging")
    one_side.get("/v1/compare", query={"left": scopes[0], "right": scopes[1]}, expect=403)


def test_compares_only_places_of_the_same_kind(admin, cli, scopes):
    assert has_reason(cli("diff", "staging", scopes[1], expect=1).stderr, "compare_different_kinds")
    admin.get("/v1/compare", query={"left": "staging"}, expect=400)
    assert has_reason(cli("diff", "stagin", "prod", expect=1).stderr, "unknown_environment", name="stagin")
    assert "specify a second scope to compare with" in cli("diff", "staging", expect=2).stderr


def test_shows_the_texts_of_configs_with_the_same_keys(admin, cli, scopes):
    left, right = (f"{scope}/default/log.properties" for scope in scopes)
    output = cli("diff", left, right, "--text").stdout
    assert f"--- {left} (release 1)\n+++ {right} (release 1)\n" in output and "+# in production\n" in output
    found = {config["name"]: config["diff"] for config in cli.json("diff", *scopes, "--text")["configs"]}
    assert found["default/new.txt"].endswith("\n-x\n")
    for scope in scopes:
        admin.put(
            config_path(f"{scope}/default/log.properties"),
            f"a={scope}\n".encode(),
            query={"secret": "true"},
            expect=200,
        )
    output = cli("diff", left, right, "--text", "--all").stdout
    assert "secret, content not shown" in output and f"a={scopes[0]}" not in output


def test_mistyped_names_are_an_error(admin, cli, scopes):
    """Otherwise there would be no differences, and a check in a pipeline would always succeed."""
    test, prod = scopes
    environment, application = test.split("/")
    no_application = format_message("application_not_found", name=application + "x")
    for left, right, missing in (
        (test + "x", prod + "x", no_application),
        (test, prod + "x", no_application),
        (
            f"{test}/defualt",
            f"{prod}/defualt",
            format_message(
                "compared_cluster_not_found", environment=environment, application=application, cluster="defualt"
            ),
        ),
        (
            f"{test}/default/aplication.yaml",
            f"{prod}/default/aplication.yaml",
            format_message("config_not_found", key=f"{test}/default/aplication.yaml"),
        ),
    ):
        assert missing in cli("diff", left, right, "--exit-code", expect=1).stderr
    assert no_application in cli("diff", prod + "x", "--left-at", "2026-01-01", "--exit-code", expect=1).stderr
    # A config or a cluster that only one environment has is a difference.
    assert "new.txt" in cli("diff", test, prod).stdout
    assert len(compare(admin, f"{test}/default/new.txt", f"{prod}/default/new.txt")[0]) == 1
    admin.publish(f"{test}/beijing/a.txt", b"x\n")
    assert len(compare(admin, f"{test}/beijing", f"{prod}/beijing")[0]) == 1
    empty = scopes[0].split("/")[1] + "-empty"
    admin.put(f"/v1/applications/{empty}", {}, expect=201)
    assert compare(admin, f"staging/{empty}", f"prod/{empty}") == ({}, 0)
