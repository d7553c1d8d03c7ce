"""config-center deploy monitoring: the files for a topology, queries and test alerts."""

import http.server
import json
import threading

import pytest
import yaml

from harness.command import Command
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


def test_render_writes_files_for_the_programs(command, tmp_path):
    output = command("deploy", "topology", "render", "rendered").stdout
    assert "/etc/prometheus/prometheus.yml" in output and "under rendered" in output
    scope = tmp_path / "rendered/monitor1/etc/prometheus"
    assert yaml.safe_load((scope / "prometheus.yml").read_text())["global"]["external_labels"] == {
        "installation": "shop"
    }
    assert {receiver["name"] for receiver in yaml.safe_load((scope / "alertmanager.yml").read_text())["receivers"]} == {
        "nobody",
        "operators",
    }
    assert json.loads((scope / "targets/config-center.json").read_text())[0]["targets"] == ["10.0.0.1:8849"]
    report = json.loads(command("-o", "json", "deploy", "topology", "render", "again").stdout)
    assert (
        report["directory"] == "again"
        and {"host": "monitor1", "file": "/etc/prometheus/prometheus.yml", "mode": "0644", "owner": "root"}
        in report["files"]
    )


def test_render_needs_a_directory(command):
    assert "directory" in command("deploy", "topology", "render", expect=2).stderr.lower()


def test_query_names_the_prometheus_that_it_cannot_reach(command):
    result = command("deploy", "monitoring", "query", "up", "--prometheus", "http://127.0.0.1:1", expect=1)
    assert "http://127.0.0.1:1" in result.stderr


def test_test_alert_needs_an_alertmanager(command):
    assert "127.0.0.1:" in command("deploy", "monitoring", "test-alert", "operators", expect=1).stderr


def test_test_alert_reports_another_receiver(command):
    """An Alertmanager with other routes than ours."""
    settings = (
        "route: {receiver: everybody}\nreceivers: [{name: everybody, webhook_configs: [{url: 'http://a'}]}, "
        "{name: operators, webhook_configs: [{url: 'http://b'}]}]\n"
    )
    responses = {
        "/api/v2/status": {"config": {"original": settings}},
        "/api/v2/alerts": [{"receivers": [{"name": "everybody"}]}],
    }

    class StubHandler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.rfile.read(int(self.headers["Content-Length"] or 0))
            path = self.path.split("?")[0]
            body = b"" if path == "/metrics" else json.dumps(responses[path]).encode()
            self.send_response(200)
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

        do_POST = do_GET

        def log_message(self, *_):
            pass

    with http.server.HTTPServer(("127.0.0.1", 0), StubHandler) as server:
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        url = f"http://127.0.0.1:{server.server_address[1]}"
        result = command("deploy", "monitoring", "test-alert", "operators", "--alertmanager", url, expect=1)
        server.shutdown()
        thread.join()
    assert 'send the test alert to "everybody"' in result.stderr and 'alertname="ConfigCenterTest"' in result.stderr
