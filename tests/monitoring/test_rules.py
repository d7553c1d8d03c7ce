"""The alerting rules: Prometheus accepts them, each alert fires when it should and only then, and each has a runbook
with working commands."""

import functools
import os
import re
import shlex
import subprocess

import pytest
import yaml

from harness import ROOT
from harness.command import parse_subcommands
from harness.monitoring import rules, runbooks
from harness.monitoring.promql import extract_names
from harness.monitoring.rule_checks import all_series, find_unknown_names, promtool
from harness.node import BINARY

TESTS = sorted((rules.DATA.parent / "rules").glob("*_test.yml"))
RUNBOOKS = ROOT / "docs/runbooks"


@pytest.mark.parametrize("file", rules.files(), ids=lambda file: file.name)
def test_prometheus_accepts_them(file):
    assert "SUCCESS" in promtool("check", "rules", "--lint=all", "--lint-fatal", file)


@pytest.mark.parametrize("file", TESTS, ids=lambda file: file.stem)
def test_alerts_fire_when_they_should(file):
    promtool("test", "rules", file.name, cwd=file.parent, env={**os.environ, "GOGC": "800"})  # a quarter faster


def test_each_alert_has_a_case_that_fires_and_one_that_does_not():
    fires, silent = set(), set()
    for file in TESTS:
        for test in yaml.safe_load(file.read_text())["tests"]:
            for case in test["alert_rule_test"]:
                (fires if case["exp_alerts"] else silent).add(case["alertname"])
    names = {alert["alert"] for alert in rules.alerts()}
    assert names - fires == set()
    assert names - silent == {"Watchdog"}  # which always fires
    assert fires | silent == names, "tests of alerts that there are not"
    assert len(names) == len(rules.alerts())


@pytest.mark.parametrize("alert", rules.alerts(), ids=lambda alert: alert["alert"])
def test_alerts_contain_the_necessary_information(alert):
    assert alert["labels"]["severity"] in (("none",) if alert["alert"] == "Watchdog" else ("critical", "warning"))
    assert "for" in alert
    assert alert["annotations"].keys() == {"summary", "description", "runbook_url"}
    assert alert["annotations"]["runbook_url"] == f"/docs/runbooks.html#{alert['alert'].lower()}"
    assert re.match(r"[A-Z{/]", alert["annotations"]["summary"])
    # Alerts about a host, node or environment must name it.
    labels = extract_names(alert["expr"]).labels
    for label in labels & {"host", "environment"}:
        assert f"$labels.{label}" in alert["annotations"]["summary"] + alert["annotations"]["description"], label


# --- runbooks ---


def test_each_alert_has_exactly_one_runbook():
    assert {path.stem for path in RUNBOOKS.iterdir()} == {alert["alert"] for alert in rules.alerts()}


@pytest.mark.parametrize("alert", rules.alerts(), ids=lambda alert: alert["alert"])
def test_runbooks_are_complete(alert):
    text = (RUNBOOKS / f"{alert['alert']}.md").read_text()
    assert text.startswith(f"# {alert['alert']}\n")
    assert re.findall(r"^## (.*)$", text, re.M) == ["Confirm", "What to do", "False alarms"]
    assert "```sh\n" in text.partition("## What to do")[0]
    assert len(text.splitlines()) <= 40


@functools.cache
def help_text(*command):
    result = subprocess.run([BINARY, *command, "--help"], capture_output=True, text=True, timeout=60)
    assert result.returncode == 0, f"{command}: {result.stderr}"
    return result.stdout


def list_subcommands(*command):
    return parse_subcommands(help_text(*command))


@functools.cache
def shared_options():
    result = subprocess.run([BINARY, "help", "options"], capture_output=True, text=True, timeout=60, check=True)
    return set(re.findall(r"--[a-z][-a-z]*", result.stdout))


def test_commands_in_runbooks_need_only_the_program():
    """It knows the addresses, certificates and logins of the installation. tests/deployment runs the commands."""
    for command in runbooks.commands():
        assert command.startswith("config-center "), command
        assert not re.search(r"http://|\b(curl|jq|lsof|iostat)\b|postgresql[/@-]\d", command), command


def test_queries_in_runbooks_use_only_exported_metrics():
    series = {**all_series(), "ALERTS": set()}
    queries = [
        words[4] for words in map(shlex.split, runbooks.commands()) if words[1:4] == ["deploy", "monitoring", "query"]
    ]
    assert queries
    for query in queries:
        if pattern := re.match(r'\{__name__=~"(.*?)"', query):
            assert any(re.fullmatch(pattern[1], name) for name in series), query
        else:
            assert list(find_unknown_names(query, series)) == []


def extract_commands(text):
    """The words after config-center, without those for other programs."""
    for command in runbooks.extract_commands(text):
        for found in re.finditer(r"(?:^|/bin/|&& )config-center (.*?)(?= -- | && | \| | '|$)", command):
            yield found[1]


@pytest.mark.parametrize("path", sorted(RUNBOOKS.iterdir()) + sorted(rules.files()), ids=lambda path: path.stem)
def test_commands_in_runbooks_exist(path):
    text = path.read_text()
    if path.suffix == ".yml":
        text = "\n".join(f"`{command}`" for command in re.findall(r"config-center [a-z][^\";:]*", text))
    for command in set(extract_commands(text)) - {"--version"}:
        words = command.split()
        file_path = []
        while words and words[0] in list_subcommands(*file_path):
            file_path.append(words.pop(0))
        assert file_path, f"there is no command {command!r}"
        known = set(re.findall(r"(?<![\w-])--?[a-z][-a-z]*", help_text(*file_path))) | shared_options() | {"--help"}
        assert {word for word in words if word.startswith("-")} <= known, command
        if list_subcommands(*file_path):
            assert "--help" in words or not words, f"there is no command {command!r}"


# --- names ---


@pytest.mark.parametrize("rule", rules.all_rules(), ids=lambda rule: rule.get("alert") or rule["record"])
def test_rules_use_only_exported_metrics(rule):
    assert list(find_unknown_names(rule["expr"], all_series())) == []


@pytest.mark.parametrize(
    "expression, problem",
    [
        ("config_center_typo > 1", "nothing exports config_center_typo"),
        (
            "rate(config_center_http_request_duration_seconds[5m])",
            "nothing exports config_center_http_request_duration_seconds",
        ),
        ('config_center_raft_peer_lag{node="2"} > 1', "config_center_raft_peer_lag has no label node"),
        ("sum by (environment) (rate(config_center_logins_total[5m]))", "there is no label environment to group by"),
        ("up == 0 and on (host, peer) pg_up", "there is no label peer to group by"),
        ("abs(node_timex_offset) > 1", "nothing exports node_timex_offset"),
    ],
)
def test_detects_a_wrong_metric_name(expression, problem):
    assert list(find_unknown_names(expression, all_series())) == [problem]


@pytest.mark.parametrize("rule", rules.all_rules(), ids=lambda rule: rule.get("alert") or rule["record"])
def test_annotations_use_only_existing_labels(rule):
    """A label that is left out by aggregation is an empty place in the sentence."""
    found = extract_names(rule["expr"])
    existing = rules.TARGET.union(found.labels, *(all_series().get(metric, set()) for metric in found.metrics))
    for text in rule.get("annotations", {}).values():
        assert set(re.findall(r"\$labels\.(\w+)", text)) <= existing


def test_queries_name_no_bucket_by_a_whole_number():
    """Prometheus 3 stores le="1" as le="1.0", so such a query would work with only one of the versions."""
    for path in (ROOT / "monitoring").rglob("*.yml"):
        assert not re.search(r'le="\d+(\.0)?"', path.read_text()), path


def test_recorded_series_follow_the_naming_conventions():
    for rule in rules.recordings():
        assert re.fullmatch(r"[a-z_]+:[a-z_]+:[a-z0-9_]+", rule["record"]), rule["record"]
