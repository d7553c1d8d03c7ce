"""monitoring.alert_rules: a node evaluates rules on its own metrics, and notifies webhooks as Alertmanager does."""

import contextlib
import re
import socket

import pytest

from harness import ROOT
from harness.client import config_path, log_in
from harness.command import Command
from harness.errors import format_message
from harness.node import StartError, wait_until
from harness.receivers import Endpoint

RULES = """
interval: 1s
webhooks: ['{url}/alerts']
rules:
  - name: SomethingPublished
    expr: config_center_configs > 0
    duration: 1s
    labels: {{severity: warning}}
    annotations: {{summary: '{{{{ $labels.host }}}} has {{{{ $value }}}} configs', runbook: docs/runbooks/own.md}}
  - name: NoLeader
    expr: config_center_raft_has_leader == 0
    labels: {{severity: critical}}
"""


@pytest.fixture
def endpoint():
    with contextlib.closing(Endpoint()) as endpoint:
        yield endpoint


@pytest.fixture
def make_alerting(make_node, tmp_path):
    def make(url, **settings):
        file = tmp_path / "alerts.yml"
        file.write_text(RULES.format(url=url))
        return make_node(monitoring_alert_rules=file, **settings)

    return make


def wait_for_alert(endpoint, status, seconds=60):
    return endpoint.wait_at("/alerts", lambda body: body["status"] == status, f"it is told to be {status}", seconds)


def test_sends_the_start_and_end_of_an_alert_once(make_alerting, endpoint):
    node = make_alerting(endpoint.url)
    admin = log_in(node)
    admin.publish("dev/shop/default/a.txt", b"a")
    firing = wait_for_alert(endpoint, "firing")
    assert (firing["version"], firing["groupLabels"], firing["truncatedAlerts"]) == (
        "4",
        {"alertname": "SomethingPublished"},
        0,
    )
    [alert] = firing["alerts"]
    assert alert["labels"] == {
        "alertname": "SomethingPublished",
        "severity": "warning",
        "host": socket.gethostname(),
        "instance": f"127.0.0.1:{node.port}",
    }
    assert alert["annotations"] == {
        "summary": f"{socket.gethostname()} has 1 configs",
        "runbook": "docs/runbooks/own.md",
    }
    admin.delete(config_path("dev/shop/default/a.txt"), expect=200)
    [finished] = wait_for_alert(endpoint, "resolved")["alerts"]
    assert finished["status"] == "resolved" and finished["endsAt"] > finished["startsAt"] == alert["startsAt"]
    assert finished["fingerprint"] == alert["fingerprint"]
    assert [body["status"] for body in endpoint.at("/alerts")] == ["firing", "resolved"]


@pytest.mark.parametrize("status", [503, 429])
def test_repeats_rejected_alerts_in_order(make_alerting, endpoint, status):
    endpoint.status = status
    node = make_alerting(endpoint.url)
    admin = log_in(node)
    admin.publish("dev/shop/default/a.txt", b"a")
    wait_until(
        lambda: any(record["message"] == "a notification failed and is retried" for record in node.records()),
        "it is tried again",
        60,
    )
    admin.delete(config_path("dev/shop/default/a.txt"), expect=200)
    wait_until(lambda: any(record["message"] == "alert resolved" for record in node.records()), "it has ended", 60)
    endpoint.status = 200
    wait_for_alert(endpoint, "resolved")
    assert [body["status"] for body in endpoint.at("/alerts")] == ["firing", "resolved"]


def test_node_stops_while_a_webhook_hangs(make_alerting):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        node = make_alerting("http://127.0.0.1:%d" % silent.getsockname()[1])
        admin = log_in(node)
        admin.publish("dev/shop/default/a.txt", b"a")
        connection, _ = silent.accept()  # open until the end, or the request would fail at once
        with connection:
            node.stop()


def test_needs_no_metrics_port(make_alerting, endpoint):
    node = make_alerting(endpoint.url, monitoring_enabled="false")
    admin = log_in(node)
    admin.publish("dev/shop/default/a.txt", b"a")
    wait_for_alert(endpoint, "firing")


@pytest.mark.parametrize(
    "text, message",
    [
        (
            "webhooks: ['http://a']\nrules: [{name: A, expr: 'nothing > 1'}]",
            "line 2: rules.1.expr: " + format_message("metric_unknown", metric="nothing", suggestion=""),
        ),
        ("webhooks: ['http://a:b']\nrules: []", "alerts.yml"),
        ("webhooks: {a: b}\nrules: []", "line 1: webhooks: " + format_message("field_not_list_of_values")),
    ],
)
def test_rejects_an_invalid_file_with_the_line(make_node, tmp_path, text, message):
    file = tmp_path / "alerts.yml"
    file.write_text(text)
    with pytest.raises(StartError) as failed:
        make_node(monitoring_alert_rules=file)
    output = failed.value.output.replace('\\"', '"')  # The log escapes quotation marks.
    assert message in output and "monitoring.alert_rules" in output


def test_accepts_the_examples_of_the_documentation(tmp_path):
    command = Command(tmp_path)
    text = (ROOT / "docs/operators/monitoring.md").read_text().partition("## Without Prometheus")[2]
    settings, file = re.findall(r"```yaml\n(.*?)```", text, re.S)
    (tmp_path / "alerts.yml").write_text(file)
    for item in (settings, f"monitoring: {{alert_rules: {tmp_path}/alerts.yml}}\n"):
        (tmp_path / "config.yaml").write_text(item)
        (tmp_path / "config.yaml").chmod(0o600)
        command("node", "settings", "check", tmp_path / "config.yaml")


def test_rules_in_the_settings_link_to_the_runbook_of_their_name(make_node, endpoint):
    node = make_node(
        monitoring_alert_rules="[{name: DiskLow, expr: config_center_disk_free_bytes / 2 > 1 and config_center_stale < 2}]",
        monitoring_alert_webhooks=f"{endpoint.url}/alerts",
    )
    [alert] = wait_for_alert(endpoint, "firing")["alerts"]
    assert alert["annotations"]["runbook_url"] == f"http://127.0.0.1:{node.port}/docs/runbooks.html#configcenterdisklow"


def test_log_contains_no_token_of_a_webhook(make_node, endpoint, tmp_path):
    endpoint.status = 503
    (tmp_path / "webhooks").write_text(f"\n{endpoint.url}/hooks/token-of-a-webhook?key=token-in-a-query\n")
    file = tmp_path / "alerts.yml"
    file.write_text(RULES.format(url="").replace("webhooks: ['/alerts']", f"webhooks_file: {tmp_path}/webhooks"))
    node = make_node(monitoring_alert_rules=file)
    log_in(node).publish("dev/shop/default/a.txt", b"a")
    [reported, *_] = wait_until(lambda: [r for r in node.records() if "webhook" in r], "the log tells of the webhook")
    assert reported["webhook"] == endpoint.url
    assert "token-" not in node.log()
