"""Warnings about a content are returned to the publisher, stored with the release, and refused where that is configured."""

import pytest

from harness.client import config
from harness.command import Command
from harness.errors import has_reason, message_for

AMBIGUOUS = b"country: CN\nmode: 0644\n"


def codes(warnings):
    return [(one["code"], one["line"], one["column"]) for one in warnings]


def test_every_way_to_publish_returns_the_same_warnings(admin, cli, app, key, tmp_path):
    wanted = [("yaml-leading-zero", 2, 7)]
    [warning] = admin.publish(key, AMBIGUOUS)["warnings"]
    assert codes([warning]) == wanted
    assert warning["text"] == "mode: 0644" and warning["write"] == message_for("fix_quote_string")
    assert {"parsers": ["serde_yaml"], "reads": '"0644"'} in warning["readings"]

    saved = admin.put(f"/v1/drafts/{key}", b"# draft\n" + AMBIGUOUS, expect=200).json()
    assert saved["valid"] and codes(saved["warnings"]) == [("yaml-leading-zero", 3, 7)]
    assert codes(admin.put(config(key), query={"from": "draft"}, expect=200).json()["warnings"]) == [
        ("yaml-leading-zero", 3, 7)
    ]

    folder = tmp_path / "configs"
    (folder / "default").mkdir(parents=True)
    (folder / "default" / "other.yaml").write_bytes(AMBIGUOUS)
    for dry_run in (["--dry-run"], []):
        done = cli("apply", str(folder), "--to", f"dev/{app}", *dry_run)
        assert f"warning: dev/{app}/default/other.yaml:2:7: " in done.stderr and "    2 | mode: 0644" in done.stderr

    file = tmp_path / "a.yaml"
    file.write_bytes(b"a: 0755\n")
    for dry_run in (["--dry-run"], []):
        done = cli("publish", key, "--file", str(file), *dry_run)
        assert f"warning: {key}:1:4: {message_for('lint_ambiguous_value', text='0755')}: " in done.stderr
    assert "warnings" not in admin.publish(key, b"a: 1\n")


def test_warnings_are_in_the_language_of_the_user(cli, node, app, key, tmp_path):
    chinese = Command(cli.home, node, LANG="zh_CN.UTF-8")
    file = tmp_path / "configs" / "default" / "other.yaml"
    file.parent.mkdir(parents=True)
    file.write_bytes(AMBIGUOUS)
    wanted = "值 0644 有歧义：Spring Boot、PyYAML 和 go-yaml 会解析为 420；"
    assert wanted in chinese("lint", file).stdout
    assert wanted in chinese("publish", key, "--file", file, "--dry-run").stderr
    assert wanted in chinese("publish", key, "--file", file).stderr
    assert wanted in chinese("apply", tmp_path / "configs", "--to", f"dev/{app}").stderr


def test_an_import_from_spring_warns_only_about_spring_boot(cli, app, tmp_path):
    (tmp_path / "repo").mkdir()
    (tmp_path / "repo" / f"{app}.yml").write_text("country: NO\n---\nday: 2026-12-18\n")
    told = cli("apply", tmp_path / "repo", "--to", "dev", "--from", "spring", "--dry-run").stderr
    problem = message_for("parsers_read_text", parsers="Spring Boot", count=1, text="NO", value="false")
    assert f"{problem}. {message_for('fix_quote_string')}" in told
    assert "PyYAML" not in told


def test_history_contains_the_warnings_of_a_release(admin, cli, key):
    admin.publish(key, b"a: 1\n")
    admin.publish(key, AMBIGUOUS)
    newest, first = admin.items(f"/v1/releases/{key}")
    assert newest["warnings"] == [{"code": "yaml-leading-zero", "line": 2, "column": 7}]
    assert "warnings" not in first
    assert "yaml-leading-zero (line 2)" in cli("history", key).stdout


def test_warnings_of_a_secret_config_contain_no_values(admin, key):
    [warning] = admin.put(config(key), b"pin: 0420\n", query={"secret": "true"}, expect=201).json()["warnings"]
    assert warning["code"] == "yaml-leading-zero" and "0420" not in str(warning)
    assert "warnings" not in admin.items(f"/v1/releases/{key}")[0]


def test_warnings_concern_only_the_parsers_of_the_application(admin, cli, app, key):
    norway = b"country: NO\n"
    assert admin.publish(key, norway)["warnings"]
    cli("app", "set", app, "--parser", "go-yaml@3", "--parser", "js-yaml@4")
    assert admin.get(f"/v1/applications/{app}", expect=200).json()["parsers"] == ["go-yaml@3", "js-yaml@4"]
    assert "warnings" not in admin.publish(key, norway + b"#\n")
    cli("app", "set", app, "--parser", "spring-boot")
    assert codes(admin.publish(key, norway)["warnings"]) == [("yaml-yes-no", 1, 10)]
    assert "go-yaml" in cli("app", "set", app, "--parser", "yaml", expect=1).stderr
    cli("app", "set", app, "--parser", "none")
    assert "parsers" not in admin.get(f"/v1/applications/{app}", expect=200).json()


def test_parsers_are_detected_from_connected_clients(admin, make_user, app, key):
    norway = b"country: NO\n"
    admin.publish(key, norway)
    reader = make_user("viewer")

    def read_with(client):
        reader.get(config(key), headers={"User-Agent": client, "X-Config-Instance": "a"}, expect=200)

    read_with("Go-http-client/1.1")
    assert "warnings" not in admin.publish(key, norway + b"#\n"), "go-yaml reads a text"
    read_with("python-requests/2.32")
    [warning] = admin.publish(key, norway)["warnings"]
    assert {tuple(one["parsers"]) for one in warning["readings"]} == {("PyYAML",), ("go-yaml",)}
    read_with("unknown")
    assert "Spring Boot" in str(admin.publish(key, norway + b"#\n")["warnings"]), (
        "the parser of that application is unknown"
    )


@pytest.fixture
def strict(admin, cli):
    """A separate environment."""
    cli("env", "add", "strict")
    yield "strict"


def test_environment_can_reject_warnings(admin, cli, app, strict, tmp_path):
    key = f"{strict}/{app}/default/a.yaml"
    admin.publish(key, AMBIGUOUS)
    cli("env", "set", strict, "--refuse-warnings", "yaml-leading-zero")
    refused = admin.put(config(key), b"mode: 0755\n", expect=400).error[1]
    assert (
        has_reason(refused, "content_refused", line=1, column=7) and "strict refuses this: yaml-leading-zero" in refused
    )
    [problem] = admin.post("/v1/check", {"address": key, "content": "mode: 0755\n"}, expect=200).json()["problems"]
    assert problem["severity"] == "error"
    saved = admin.put(f"/v1/drafts/{key}", b"mode: 0755\n", expect=200).json()
    assert not saved["valid"], "a draft may be unfinished"
    admin.put(config(key), query={"from": "draft"}, expect=400)
    admin.put(config(key), b"mode: 0755\n", query={"format": "text"}, expect=400)
    secret = admin.put(config(key), b"mode: 0755\n", query={"secret": "true"}, expect=400).error[1]
    assert "0755" not in secret and "strict refuses this: yaml-leading-zero" in secret
    assert admin.publish(key, b"country: NO\n")["warnings"], "others are told only"
    cli("rollback", key, "1")  # a rollback must work in an emergency
    cli("env", "set", strict, "--refuse-warnings", "all")
    admin.put(config(key), b"country: NO\n#\n", expect=400)
    assert "yaml-leading-zero" in cli("env", "set", strict, "--refuse-warnings", "yaml-typo", expect=1).stderr
    cli("env", "set", strict, "--refuse-warnings", "none")
    admin.publish(key, AMBIGUOUS)


def test_every_way_to_publish_rejects_what_no_common_parser_accepts(admin, key):
    refused = admin.put(config(key), b"1: a\n0x1: b\n", expect=400).error[1]
    problem = message_for("lint_same_key", text="0x1", first=1)
    assert has_reason(refused, "content_refused", line=2, column=1, problem=problem)
