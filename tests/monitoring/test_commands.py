"""config-center deploy monitoring: the files for a topology, and the routes of alerts."""

import http.server
import json
import threading

import pytest
import yaml

from harness.command import Command
from harness.errors import has_reason
from harness.machine import installed
from harness.node import free_port

TOPOLOGY = """
name: shop
hosts: {app1: {address: 10.0.0.1}, monitor1: {address: 127.0.0.1}}
components:
  app: {hosts: [app1]}
  prometheus: {host: monitor1}
  alertmanager: {host: monitor1, port: %d}
monitoring:
  alerts:
    receivers: [{name: operators, type: webhook, config: {url: 'http://127.0.0.1:1/'}}]
"""


@pytest.fixture
def command(tmp_path):
    (tmp_path / "topology.yaml").write_text(TOPOLOGY % free_port())
    return Command(tmp_path)


def lacks_programs(command):
    """As on a machine without Prometheus's and Alertmanager's packages."""
    (command.home / "empty").mkdir()
    command.variables["PATH"] = str(command.home / "empty")
    return command


def test_render_writes_files_for_the_programs(command, tmp_path):
    said = command("deploy", "topology", "render", "rendered").stdout
    assert "/etc/prometheus/prometheus.yml" in said and "under rendered" in said
    place = tmp_path / "rendered/monitor1/etc/prometheus"
    assert yaml.safe_load((place / "prometheus.yml").read_text())["global"]["external_labels"] == {
        "installation": "shop"
    }
    assert {each["name"] for each in yaml.safe_load((place / "alertmanager.yml").read_text())["receivers"]} == {
        "nobody",
        "operators",
    }
    assert json.loads((place / "targets/config-center.json").read_text())[0]["targets"] == ["10.0.0.1:8849"]
    told = json.loads(command("-o", "json", "deploy", "topology", "render", "again").stdout)
    assert (
        told["directory"] == "again"
        and {"host": "monitor1", "file": "/etc/prometheus/prometheus.yml", "mode": "0644", "owner": "root"}
        in told["files"]
    )


def test_render_and_check_report_missing_values(command):
    assert "folder" in command("deploy", "topology", "render", expect=2).stderr.lower()
    assert "nowhere.yaml" in command("deploy", "monitoring", "check", "-t", "nowhere.yaml", expect=2).stderr


def test_check_names_missing_programs_and_their_packages(command):
    done = lacks_programs(command)("deploy", "monitoring", "check", expect=1)
    assert "not tested" in done.stdout and has_reason(
        done.stdout, "monitoring_program_missing", program="promtool", package="prometheus"
    )
    assert has_reason(done.stdout, "monitoring_program_missing", program="amtool", package="prometheus-alertmanager")
    assert has_reason(done.stderr, "monitoring_program_missing", package="prometheus")


def test_check_finds_errors(command, tmp_path):
    installed("promtool"), installed("amtool")
    file = tmp_path / "topology.yaml"
    file.write_text(
        file.read_text() + "    rules: [{name: Slow, expr: 'sum(x', duration: 5m}]\n"
        "    routes: [{receiver: operators, matchers: ['severity']}]\n"
    )
    done = command("deploy", "monitoring", "check", expect=1)
    wrong = {line.split()[1]: line for line in done.stdout.splitlines() if " fail " in line}
    assert wrong.keys() == {
        "/etc/prometheus/rules/topology.rules.yml",
        "/etc/prometheus/prometheus.yml",
        "/etc/prometheus/alertmanager.yml",
    }
    assert "unclosed left parenthesis" in wrong["/etc/prometheus/rules/topology.rules.yml"]


def test_routes_shows_receivers_and_their_types(command, tmp_path):
    done = command("deploy", "monitoring", "routes", "severity=critical")
    assert done.stdout.split() == ["RECEIVER", "NOTIFIED", "VIA", "operators", "webhook"]
    (tmp_path / "own.yml").write_text("route: {receiver: me}\nreceivers: [{name: me}]\n")
    assert "me" in command("deploy", "monitoring", "routes", "--settings", "own.yml").stdout
    done = lacks_programs(command)("deploy", "monitoring", "routes", expect=1)
    assert "apt-get install prometheus-alertmanager" in done.stderr


def test_query_names_the_prometheus_that_it_cannot_reach(command):
    done = command("deploy", "monitoring", "query", "up", "--prometheus", "http://127.0.0.1:1", expect=1)
    assert "http://127.0.0.1:1" in done.stderr


def test_test_alert_needs_an_alertmanager(command):
    assert "127.0.0.1:" in command("deploy", "monitoring", "test-alert", "operators", expect=1).stderr


def test_test_alert_reports_another_receiver(command):
    """An Alertmanager with other routes than ours."""
    settings = (
        "route: {receiver: everybody}\nreceivers: [{name: everybody, webhook_configs: [{url: 'http://a'}]}, "
        "{name: operators, webhook_configs: [{url: 'http://b'}]}]\n"
    )
    answers = {
        "/api/v2/status": {"config": {"original": settings}},
        "/api/v2/alerts": [{"receivers": [{"name": "everybody"}]}],
    }

    class Answering(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers["Content-Length"] or 0))
            path = self.path.split("?")[0]
            body = b"" if path == "/metrics" else json.dumps(answers[path]).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), Answering) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        url = f"http://127.0.0.1:{server.server_address[1]}"
        done = command("deploy", "monitoring", "test-alert", "operators", "--alertmanager", url, expect=1)
        server.shutdown()
        thread.join()
    assert 'send the test alert to "everybody"' in done.stderr and 'alertname="ConfigCenterTest"' in done.stderr
