"""config-center lint: how common parsers read files, without a server."""

import json
import os

import pytest

from harness.command import Command
from harness.errors import format_message


@pytest.fixture
def lint(tmp_path):
    command = Command(tmp_path)
    return lambda *arguments, **kwargs: command("lint", *arguments, **kwargs)


def test_prints_one_line_of_json_per_file(lint, tmp_path):
    (tmp_path / "good.yaml").write_text("port: 8080\n")
    (tmp_path / "differs.yaml").write_text("files:\n  mode: 0644\n")
    (tmp_path / "broken.json").write_text('{"a": 1, "a": 2}')
    result = lint("good.yaml", "differs.yaml", "broken.json", "-o", "json", expect=1)
    good, differs, broken = map(json.loads, result.stdout.splitlines())
    assert good == {"file": "good.yaml", "verdict": "ok", "problems": []}
    assert differs["verdict"] == "warn" and broken["verdict"] == "refuse"
    [problem] = differs["problems"]
    assert (problem["code"], problem["line"], problem["column"]) == ("yaml-leading-zero", 2, 9)
    assert {"parsers": ["serde_yaml"], "reads": '"0644"'} in problem["readings"]


def test_can_reject_warnings_for_the_parsers_in_use(lint, tmp_path):
    (tmp_path / "a.yaml").write_text("country: NO\n")
    assert "a.yaml:1:10: warning: " in lint("a.yaml").stdout
    lint("a.yaml", "--strict", expect=1)
    assert lint("a.yaml", "--strict", "--parser", "go-yaml", "--parser", "js-yaml@4").stdout == ""
    assert "spring-boot" in lint("a.yaml", "--parser", "spring", expect=2).stderr


def test_some_warnings_need_a_given_parser(lint, tmp_path):
    (tmp_path / "a.properties").write_text("log=x\nlog.level=y\n")
    (tmp_path / "a.yaml").write_text("port: 1\nPort: 2\n")
    assert lint("a.properties", "a.yaml").stdout == ""
    reported = lint("a.properties", "a.yaml", "--parser", "typesafe-config", "--parser", "go-yaml").stdout.splitlines()

    def warning(problem, parser, treated_as, fix):
        reading = format_message("parsers_treat_it", parsers=parser, count=1, what=format_message(treated_as))
        return f"warning: {format_message(problem)}: {reading}. {format_message(fix)}"

    parent_key = warning("lint_parent_key", "Typesafe Config", "as_no_value", "fix_rename_one")
    key_case = warning("lint_key_case", "go-yaml", "as_same_key_in_viper", "fix_keep_one")
    assert reported == [
        f"a.properties:1:1: {parent_key} [properties-parent-key]",
        f"a.yaml:2:1: {key_case} [yaml-case]",
    ]


def test_corrects_only_unambiguous_problems(lint, tmp_path):
    file = tmp_path / "a.yaml"
    file.write_bytes(b"# pool\r\nday: 2026-12-18\t# now\r\ncountry: NO\r\nversion: 1.10\r\n")
    os.chmod(file, 0o640)
    result = lint("a.yaml", "--fix")
    assert "fixed" in result.stderr and "country" not in result.stderr and "NO" in result.stdout
    assert file.read_bytes() == b'# pool\r\nday: "2026-12-18" # now\r\ncountry: NO\r\nversion: 1.10\r\n'
    assert file.stat().st_mode & 0o777 == 0o640


def test_writes_a_report_for_editors(lint, tmp_path):
    (tmp_path / "a.yaml").write_text("a: 1\nday: 2026-12-18\n")
    [run] = json.loads(lint("a.yaml", "--sarif").stdout)["runs"]
    [result] = run["results"]
    assert result["ruleId"] == "yaml-date" and result["level"] == "warning"
    assert result["locations"][0]["physicalLocation"]["region"] == {"startLine": 2, "startColumn": 6}


def test_report_names_files_as_uris(lint, tmp_path):
    (tmp_path / "my café.yaml").write_text("a: NO\n")
    [run] = json.loads(lint("my café.yaml", "--sarif").stdout)["runs"]
    assert run["results"][0]["locations"][0]["physicalLocation"]["artifactLocation"] == {"uri": "my%20caf%C3%A9.yaml"}


def test_masked_export_of_a_secret_config_has_no_problems(lint, tmp_path):
    for name in ("a.yaml", "a.json", "a.toml", "a.xml", "a.properties"):
        (tmp_path / name).write_text("***\n")
        assert lint(name, "--strict").stdout == ""


def test_does_not_correct_standard_input(lint):
    assert "needs a file" in lint("-", "--fix", "--format", "yaml", input="a: 1\n", expect=2).stderr


def test_reports_an_unknown_version(lint, tmp_path):
    (tmp_path / "a.yaml").write_text("a: 1\n")
    assert "go-yaml@9 is unknown" in lint("a.yaml", "--parser", "go-yaml@9").stderr
    assert lint("a.yaml", "--parser", "go-yaml@3").stderr == ""


def test_standard_input_uses_the_given_format(lint):
    assert "warning" in lint("-", "--format", "yaml", input="a: no\n").stdout
    lint("-", "--format", "json", input="{", expect=1)
