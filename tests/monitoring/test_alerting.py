"""Alerts reach the operators: rules, routes and receivers of a topology, in a real Prometheus and a real Alertmanager,
with real nodes that fail."""

import contextlib
import json
import os
import pathlib
import re
import signal
import subprocess

import pytest

from harness import ROOT
from harness.command import Command
from harness.errors import has_reason
from harness.machine import require_program
from harness.monitoring import rules
from harness.monitoring.stack import CONFIG_DIRECTORY, MonitoringStack, fetch
from harness.node import BINARY, wait_until
from harness.periodic_task import PeriodicTask
from harness.receivers import Endpoint, MailServer

MONITORING = """
  metrics: {{scrape_interval: 1s}}
  alerts:
    receivers:
      - {{name: operators, type: webhook, config: {{url: '{http}/operators'}}}}
      - {{name: chat, type: slack, config: {{api_url_file: '{directory}/slack_url', channel: '#operators'}}}}
      - {{name: on-call, type: pagerduty, config: {{routing_key_file: '{directory}/pagerduty_key', url: '{http}/pagerduty'}}}}
      - {{name: mail, type: email, config: {{to: operators@example.org, from: alerts@example.org, smarthost: '{smtp}',
                                            require_tls: 'false', hello: localhost}}}}
      - {{name: watchdog, type: webhook, config: {{url: '{http}/watchdog'}}}}
    routes:
      - {{receiver: chat, matchers: ['team="both"'], group_wait: 1s, continue: true}}
      - {{receiver: chat, matchers: ['team="chat"'], group_wait: 1s, group_interval: 2s}}
      - {{receiver: on-call, matchers: ['team=~"on-call|both"'], group_wait: 1s, group_interval: 2s}}
      - {{receiver: mail, matchers: ['team="mail"'], group_wait: 1s, group_interval: 2s}}
      - {{receiver: operators, matchers: ['severity=~"critical|warning"'], group_wait: 2s, group_interval: 2s}}
"""


@pytest.fixture
def endpoint():
    with contextlib.closing(Endpoint()) as endpoint:
        yield endpoint


@pytest.fixture
def mail_server():
    with contextlib.closing(MailServer()) as server:
        yield server


@pytest.fixture
def make_stack(tmp_path, endpoint, mail_server):
    """make_stack(nodes) → a stopped Prometheus and Alertmanager, with receivers of the test."""
    stacks = []

    def make(nodes=()):
        directory = tmp_path / "stack"
        directory.mkdir()
        (directory / "slack_url").write_text(f"{endpoint.url}/slack")
        (directory / "pagerduty_key").write_text("a-routing-key")
        stacks.append(
            MonitoringStack(
                directory, MONITORING.format(http=endpoint.url, smtp=mail_server.address, directory=directory), nodes
            )
        )
        return stacks[-1]

    yield make
    for stack in stacks:
        stack.close()


@pytest.fixture
def alertmanager(make_stack):
    """Alone: the test posts its alerts."""
    stack = make_stack()
    return stack.start(stack.alertmanager)


def alert_matcher(name, status="firing"):
    return lambda body: body["status"] == status and body["commonLabels"]["alertname"] == name


def make_alert(name, **labels):
    """The alert of a rule, with its own labels."""
    rule = next(alert for alert in rules.alerts() if alert["alert"] == name)
    annotations = {
        key: text.replace("{{ $labels.host }}", labels.get("host", "")) for key, text in rule["annotations"].items()
    }
    return {"alertname": name, **rule["labels"], **labels}, annotations


# --- from a failed node to a notification, and back ---


def kill_processes(directory):
    for path in pathlib.Path("/proc").glob("[0-9]*"):
        with contextlib.suppress(OSError):
            if os.readlink(path / "cwd") == directory:
                os.kill(int(path.name), signal.SIGKILL)


def metrics_port(log):
    return next(
        record["metrics_port"]
        for record in map(json.loads, log.read_text().splitlines())
        if record["message"] == "serving"
    )


def test_a_node_that_dies_is_told_of_and_that_it_is_back(start_playground, make_stack, endpoint):
    cluster = start_playground("--nodes", 3)
    logs = pathlib.Path(cluster.info["logs"])
    stack = make_stack([(f"app{number}", metrics_port(logs / f"node{number}.log")) for number in (1, 2, 3)]).start()
    wait_until(
        lambda: b'"value"' in fetch(f"{stack.prometheus.url}/api/v1/query", query='sum(up{job="config-center"}) == 3'),
        "all are up",
    )
    query = ("deploy", "monitoring", "query", "--prometheus", stack.prometheus.url)
    table = stack.command(*query, 'up{job="config-center"}')
    assert ["app2", 'up{job="config-center"}', "1"] in [line.split() for line in table.splitlines()]
    assert "no series" in stack.command(*query, "up > 1")
    assert "parse error" in stack.command(*query, "up >", expect=1)
    endpoint.wait_at("/watchdog", alert_matcher("Watchdog"), "the watchdog alert arrives")
    assert {body["commonLabels"]["alertname"] for body in endpoint.at("/operators")} <= rules.SLOW

    # It is started again half a second later, and killed before it serves.
    with PeriodicTask(0.02, lambda: kill_processes(f"{cluster.directory}/node2")):
        reported = endpoint.wait_at("/operators", alert_matcher("ConfigCenterNodeDown"), "the alert arrives", 30)
    [alert] = reported["alerts"]
    assert (
        alert["labels"]["host"] == "app2"
        and alert["labels"]["severity"] == "critical"
        and alert["labels"]["installation"] == "shop"
    )
    assert alert["annotations"]["summary"] == "The node on app2 is down"
    assert alert["annotations"]["runbook_url"] == "http://127.0.0.1:8848/docs/runbooks.html#configcenternodedown"
    copy, anchor = alert["annotations"]["runbook_copy_url"].split("#")
    assert copy.startswith(stack.prometheus.url) and f'<h2 id="{anchor}">ConfigCenterNodeDown' in fetch(copy).decode()

    endpoint.wait_at("/operators", alert_matcher("ConfigCenterNodeDown", "resolved"), "the resolved alert arrives", 60)
    matching = [
        body for body in endpoint.at("/operators") if body["commonLabels"]["alertname"] == "ConfigCenterNodeDown"
    ]
    assert [body["status"] for body in matching] == ["firing", "resolved"]
    cluster.stop()


def test_many_alerts_with_one_cause_become_one_notification(alertmanager, endpoint):
    services = [make_alert("ComponentDown", host="db1", job=f"exporter{number}") for number in range(20)]
    hosts = [make_alert("ConfigCenterNodeDown", host=f"app{number}", job="config-center") for number in range(40)]
    alertmanager.post_alerts([make_alert("HostDown", host="db1", job="node")])
    alertmanager.post_alerts([make_alert("PostgresNoPrimary", job="postgres")])
    alertmanager.post_alerts(
        services + hosts + [make_alert("ConfigCenterArchiveDown"), make_alert("ConfigCenterArchiveBehind")]
    )
    # This alert starts later than the others, so they would have been sent before it.
    endpoint.wait_at("/operators", alert_matcher("HostDown"), "the alert of the dead host arrives")
    endpoint.wait_at("/operators", alert_matcher("ConfigCenterNodeDown"), "the alert of the nodes arrives")
    alertmanager.post_alerts([make_alert("ConfigCenterNoLeader", host="app1", job="config-center")])
    endpoint.wait_at("/operators", alert_matcher("ConfigCenterNoLeader"), "the last alert arrives")
    reported = {body["commonLabels"]["alertname"]: len(body["alerts"]) for body in endpoint.at("/operators")}
    assert reported == {"HostDown": 1, "ConfigCenterNodeDown": 40, "ConfigCenterNoLeader": 1, "PostgresNoPrimary": 1}
    assert len(endpoint.at("/operators")) == 4


# --- notifications, by each type of receiver ---

DISK = ("DiskNearlyFull", "app1")


def assert_actionable(text):
    assert (
        DISK[1] in text and f"/docs/runbooks.html#{DISK[0].lower()}" in text and "warning" in text and DISK[0] in text
    )


def test_email_contains_the_necessary_information(alertmanager, mail_server):
    labels, annotations = make_alert("DiskNearlyFull", host="app1", team="mail")
    alertmanager.post_alerts([(labels, annotations)])
    message = mail_server.wait_for(lambda _: True, "the mail arrives")
    assert message["To"] == "operators@example.org" and message["From"] == "alerts@example.org"
    assert message["Subject"] == f"FIRING (warning): {annotations['summary']}"
    assert_actionable(message.get_body(("html", "plain")).get_content())


def test_slack_message_contains_the_necessary_information(alertmanager, endpoint):
    labels, annotations = make_alert("DiskNearlyFull", host="app1", team="chat")
    alertmanager.post_alerts([(labels, annotations)])
    body = endpoint.wait_at("/slack", lambda _: True, "Slack gets a message")
    [displayed] = body["attachments"]
    assert body["channel"] == "#operators"
    assert (
        displayed["title"] == "FIRING (warning): DiskNearlyFull, shop" and annotations["summary"] in displayed["text"]
    )
    assert_actionable(displayed["title"] + displayed["text"])


def test_pagerduty_event_contains_the_necessary_information(alertmanager, endpoint):
    labels, annotations = make_alert("DiskNearlyFull", host="app1", team="on-call")
    alertmanager.post_alerts([(labels, annotations)])
    body = endpoint.wait_at("/pagerduty", lambda _: True, "PagerDuty gets a message")
    assert (body["routing_key"], body["event_action"]) == ("a-routing-key", "trigger")
    assert body["payload"]["summary"] == annotations["summary"] and body["payload"]["severity"] == "warning"
    assert body["payload"]["custom_details"]["runbook"] == annotations["runbook_url"]
    assert_actionable(json.dumps(body))


# --- the tools ---


def run_tool(program, *arguments):
    result = subprocess.run([require_program(program), *arguments], capture_output=True, text=True, timeout=120)
    assert result.returncode == 0, result.stdout + result.stderr
    return result.stdout


def assert_valid_files(directory):
    """`directory` holds the files of /etc/prometheus, and their paths lead into it."""
    run_tool("promtool", "check", "config", directory / "prometheus.yml")
    run_tool("amtool", "check-config", directory / "alertmanager.yml")


def find_receivers(stack, *labels):
    settings = f"--config.file={stack.directory}/alertmanager.yml"
    return run_tool("amtool", "config", "routes", "test", settings, *labels, "installation=shop").strip().split(",")


def test_route_with_continue_passes_the_alert_on(make_stack):
    assert find_receivers(make_stack(), "team=both", "severity=critical") == ["chat", "on-call"]


@pytest.mark.parametrize(
    "monitoring, reason, values",
    [
        ("{metrics: {scrape_interval: 10m}}", "topology_scrape_interval", {}),
        ("{metrics: {retention_period: 1.5d}}", "topology_not_duration", {}),
        (
            "{metrics: {scrape_interval: 1m}, alerts: {rules: [{name: A, expr: 'rate(a[1m]) > 1'}]}}",
            "topology_range_too_short",
            {"range": "1m"},
        ),
        (
            "{dashboards: {templates: [{name: A, panels: [{title: a, type: graph, query: 'rate(a[20s])'}]}]}}",
            "topology_range_too_short",
            {"range": "20s"},
        ),
    ],
)
def test_durations_that_cannot_work_are_rejected(tmp_path, monitoring, reason, values):
    file = tmp_path / "topology.yaml"
    file.write_text(
        f"name: shop\nhosts: {{a: {{address: 10.0.0.1}}}}\ncomponents: {{app: {{hosts: [a]}}}}\nmonitoring: {monitoring}\n"
    )
    result = subprocess.run(
        [BINARY, "deploy", "topology", "check", "-t", file], capture_output=True, text=True, timeout=60
    )
    assert result.returncode == 2 and has_reason(result.stderr, reason, **values)


@pytest.mark.parametrize(
    "receiver, method", [("operators", "webhook"), ("chat", "slack"), ("on-call", "pagerduty"), ("mail", "email")]
)
def test_test_alert_reaches_only_its_receiver(alertmanager, endpoint, mail_server, receiver, method):
    report = json.loads(
        alertmanager.command(
            "deploy",
            "monitoring",
            "test-alert",
            receiver,
            "--alertmanager",
            alertmanager.alertmanager.url,
            "-o",
            "json",
        )
    )
    assert report["receiver"] == receiver and report["by"] == [method]
    paths = {path for path, _ in endpoint.received}
    assert (
        paths == {"operators": {"/operators"}, "chat": {"/slack"}, "on-call": {"/pagerduty"}, "mail": set()}[receiver]
    )
    assert len(mail_server.received) == (receiver == "mail")
    # A second one is sent although it is identical.
    alertmanager.command(
        "deploy", "monitoring", "test-alert", receiver, "--alertmanager", alertmanager.alertmanager.url
    )
    assert len(endpoint.received) + len(mail_server.received) == 2


def test_test_alert_that_does_not_arrive_fails(alertmanager, endpoint):
    endpoint.status = 400
    output = alertmanager.command(
        "deploy",
        "monitoring",
        "test-alert",
        "operators",
        "--alertmanager",
        alertmanager.alertmanager.url,
        "--timeout",
        "6s",
        expect=1,
    )
    assert "sending via webhook failed" in output
    output = alertmanager.command(
        "deploy", "monitoring", "test-alert", "opreators", "--alertmanager", alertmanager.alertmanager.url, expect=1
    )
    assert has_reason(
        output,
        "alertmanager_receiver_not_found",
        name="opreators",
        names="nobody, operators, chat, on-call, mail, watchdog",
    )


def test_accepts_the_example_of_the_documentation(tmp_path):
    section = re.search(r"```yaml\n(monitoring:.*?)```", (ROOT / "docs/operators/monitoring.md").read_text(), re.S)[1]
    (tmp_path / "topology.yaml").write_text(
        "name: shop\nhosts: {one: {address: 10.0.0.1}}\ncomponents: {app: {hosts: [one]}, "
        "prometheus: {host: one}, alertmanager: {host: one}, grafana: {host: one}}\n" + section
    )
    Command(tmp_path)("deploy", "topology", "render", "rendered")
    directory = tmp_path / "rendered/one/etc/prometheus"
    for file in directory.glob("*.yml"):
        file.write_text(file.read_text().replace(CONFIG_DIRECTORY, f"{directory}/"))
    assert_valid_files(directory)


def test_alerts_are_routed_as_the_topology_says(make_stack):
    stack = make_stack()
    assert_valid_files(stack.directory)
    for labels, receivers in (
        (["severity=critical"], ["operators"]),
        (["team=chat"], ["chat"]),
        (["team=on-call"], ["on-call"]),
        (["team=mail", "severity=critical"], ["mail"]),
        (["alertname=Watchdog"], ["watchdog"]),
        (["severity=none"], ["operators"]),
        (["alertname=ConfigCenterTest", "receiver=chat"], ["chat"]),
        (["alertname=ConfigCenterTest", "receiver=another"], ["nobody"]),
    ):
        assert find_receivers(stack, *labels) == receivers, labels
