"""Warnings about a content are returned to the publisher, stored with the release, and refused where that is configured."""

import pytest

from harness.client import config_path
from harness.command import Command
from harness.errors import format_message, has_reason

AMBIGUOUS = b"country: CN\nmode: 0644\n"


def codes(warnings):
    return [(warning["code"], warning["line"], warning["column"]) for warning in warnings]


def test_every_way_to_publish_returns_the_same_warnings(admin, cli, app, address, tmp_path):
    expected = [("yaml-leading-zero", 2, 7)]
    [warning] = admin.publish(address, AMBIGUOUS)["warnings"]
    assert codes([warning]) == expected
    assert warning["text"] == "mode: 0644" and warning["write"] == format_message("fix_quote_string")
    assert {"parsers": ["serde_yaml"], "reads": '"0644"'} in warning["readings"]

    saved = admin.put(f"/v1/drafts/{address}", b"# draft\n" + AMBIGUOUS, expect=200).json()
    assert saved["valid"] and codes(saved["warnings"]) == [("yaml-leading-zero", 3, 7)]
    assert codes(admin.put(config_path(address), query={"from": "draft"}, expect=200).json()["warnings"]) == [
        ("yaml-leading-zero", 3, 7)
    ]

    directory = tmp_path / "configs"
    (directory / "default").mkdir(parents=True)
    (directory / "default" / "other.yaml").write_bytes(AMBIGUOUS)
    for dry_run in (["--dry-run"], []):
        result = cli("apply", str(directory), "--to", f"dev/{app}", *dry_run)
        assert f"warning: dev/{app}/default/other.yaml:2:7: " in result.stderr and "    2 | mode: 0644" in result.stderr

    file = tmp_path / "a.yaml"
    file.write_bytes(b"a: 0755\n")
    for dry_run in (["--dry-run"], []):
        result = cli("publish", address, "--file", str(file), *dry_run)
        assert f"warning: {address}:1:4: {format_message('lint_ambiguous_value', text='0755')}: " in result.stderr
    assert "warnings" not in admin.publish(address, b"a: 1\n")


def test_warnings_are_in_the_language_of_the_user(cli, node, app, address, tmp_path):
    chinese = Command(cli.home, node, LANG="zh_CN.UTF-8")
    file = tmp_path / "configs" / "default" / "other.yaml"
    file.parent.mkdir(parents=True)
    file.write_bytes(AMBIGUOUS)
    expected = "值 0644 有歧义：Spring Boot、PyYAML 和 go-yaml 会解析为 420；"
    assert expected in chinese("lint", file).stdout
    assert expected in chinese("publish", address, "--file", file, "--dry-run").stderr
    assert expected in chinese("publish", address, "--file", file).stderr
    assert expected in chinese("apply", tmp_path / "configs", "--to", f"dev/{app}").stderr


def test_an_import_from_spring_warns_only_about_spring_boot(cli, app, tmp_path):
    (tmp_path / "repo").mkdir()
    (tmp_path / "repo" / f"{app}.yml").write_text("country: NO\n---\nday: 2026-12-18\n")
    output = cli("migrate", "import", tmp_path / "repo", "--to", "dev", "--from", "spring", "--dry-run").stderr
    problem = format_message("parsers_read_text", parsers="Spring Boot", count=1, text="NO", value="false")
    assert f"{problem}. {format_message('fix_quote_string')}" in output
    assert "PyYAML" not in output


def test_history_contains_the_warnings_of_a_release(admin, cli, address):
    admin.publish(address, b"a: 1\n")
    admin.publish(address, AMBIGUOUS)
    latest, first = admin.items(f"/v1/releases/{address}")
    assert latest["warnings"] == [{"code": "yaml-leading-zero", "line": 2, "column": 7}]
    assert "warnings" not in first
    assert "yaml-leading-zero (line 2)" in cli("history", address).stdout


def test_warnings_of_a_secret_config_contain_no_values(admin, address):
    [warning] = admin.put(config_path(address), b"pin: 0420\n", query={"secret": "true"}, expect=201).json()["warnings"]
    assert warning["code"] == "yaml-leading-zero" and "0420" not in str(warning)
    assert "warnings" not in admin.items(f"/v1/releases/{address}")[0]


def test_warnings_concern_only_the_parsers_of_the_application(admin, cli, app, address):
    norway = b"country: NO\n"
    assert admin.publish(address, norway)["warnings"]
    cli("app", "set", app, "--parser", "go-yaml@3", "--parser", "js-yaml@4")
    assert admin.get(f"/v1/applications/{app}", expect=200).json()["parsers"] == ["go-yaml@3", "js-yaml@4"]
    assert "warnings" not in admin.publish(address, norway + b"#\n")
    cli("app", "set", app, "--parser", "spring-boot")
    assert codes(admin.publish(address, norway)["warnings"]) == [("yaml-yes-no", 1, 10)]
    assert "go-yaml" in cli("app", "set", app, "--parser", "yaml", expect=1).stderr
    cli("app", "set", app, "--parser", "none")
    assert "parsers" not in admin.get(f"/v1/applications/{app}", expect=200).json()


def test_parsers_are_detected_from_connected_clients(admin, make_user, app, address):
    norway = b"country: NO\n"
    admin.publish(address, norway)
    reader = make_user("viewer")

    def read_with(client):
        reader.get(config_path(address), headers={"User-Agent": client, "X-Config-Instance": "a"}, expect=200)

    read_with("Go-http-client/1.1")
    assert "warnings" not in admin.publish(address, norway + b"#\n"), "go-yaml reads a text"
    read_with("python-requests/2.32")
    [warning] = admin.publish(address, norway)["warnings"]
    assert {tuple(reading["parsers"]) for reading in warning["readings"]} == {("PyYAML",), ("go-yaml",)}
    read_with("unknown")
    assert "Spring Boot" in str(admin.publish(address, norway + b"#\n")["warnings"]), (
        "the parser of that application is unknown"
    )


@pytest.fixture
def strict(admin, cli):
    """A separate environment."""
    cli("env", "add", "strict")
    yield "strict"


def test_environment_can_reject_warnings(admin, cli, app, strict, tmp_path):
    address = f"{strict}/{app}/default/a.yaml"
    admin.publish(address, AMBIGUOUS)
    cli("env", "set", strict, "--refuse-warnings", "yaml-leading-zero")
    rejected = admin.put(config_path(address), b"mode: 0755\n", expect=400).error[1]
    assert (
        has_reason(rejected, "content_refused", line=1, column=7)
        and "strict refuses this: yaml-leading-zero" in rejected
    )
    [problem] = admin.post("/v1/check", {"address": address, "content": "mode: 0755\n"}, expect=200).json()["problems"]
    assert problem["severity"] == "error"
    saved = admin.put(f"/v1/drafts/{address}", b"mode: 0755\n", expect=200).json()
    assert not saved["valid"], "a draft may be unfinished"
    admin.put(config_path(address), query={"from": "draft"}, expect=400)
    admin.put(config_path(address), b"mode: 0755\n", query={"format": "text"}, expect=400)
    secret = admin.put(config_path(address), b"mode: 0755\n", query={"secret": "true"}, expect=400).error[1]
    assert "0755" not in secret and "strict refuses this: yaml-leading-zero" in secret
    assert admin.publish(address, b"country: NO\n")["warnings"], "others are told only"
    cli("rollback", address, "1")  # a rollback must work in an emergency
    cli("env", "set", strict, "--refuse-warnings", "all")
    admin.put(config_path(address), b"country: NO\n#\n", expect=400)
    assert "yaml-leading-zero" in cli("env", "set", strict, "--refuse-warnings", "yaml-typo", expect=1).stderr
    cli("env", "set", strict, "--refuse-warnings", "none")
    admin.publish(address, AMBIGUOUS)


def test_every_way_to_publish_rejects_what_no_common_parser_accepts(admin, address):
    rejected = admin.put(config_path(address), b"1: a\n0x1: b\n", expect=400).error[1]
    problem = format_message("lint_same_key", text="0x1", first=1)
    assert has_reason(rejected, "content_refused", line=2, column=1, problem=problem)
