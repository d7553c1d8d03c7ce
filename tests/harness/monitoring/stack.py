"""A real Prometheus and a real Alertmanager, with the files that `config-center deploy topology render` creates from a
topology."""

import json
import re
import subprocess
import urllib.parse
import urllib.request

from harness.daemon import Daemon
from harness.machine import require_program
from harness.node import BINARY, environment

CONFIG_DIRECTORY = "/etc/prometheus/"


def fetch(url, **arguments):
    query = "?" + urllib.parse.urlencode(arguments) if arguments else ""
    with urllib.request.urlopen(url + query, timeout=30) as response:
        return response.read()


def post(url, body):
    request = urllib.request.Request(url, json.dumps(body).encode(), {"Content-Type": "application/json"})
    with urllib.request.urlopen(request, timeout=30) as response:
        return response.read()


class Program(Daemon):
    def __init__(self, name, directory, arguments):
        super().__init__(name, directory)
        self._arguments = arguments
        self.url = f"http://{self.address}"

    def _command(self):
        return [require_program(self.name), f"--web.listen-address={self.address}", *self._arguments]

    def _is_ready(self):
        try:
            return fetch(f"{self.url}/-/ready")
        except OSError:
            return False


class MonitoringStack:
    """`monitoring`: that section of the topology, as YAML. Paths lead into the directory, and rules wait `waits` instead of
    minutes."""

    def __init__(self, directory, monitoring, nodes=(), waits="2s"):
        self.directory = directory
        self.prometheus = Program(
            "prometheus",
            directory / "prometheus",
            [
                f"--config.file={directory}/prometheus.yml",
                f"--storage.tsdb.path={directory}/prometheus/data",
                f"--web.user-assets={directory}/pages",
                # Alerts from before Prometheus has found Alertmanager are lost, and by default repeated only after a
                # minute.
                "--rules.alert.resend-delay=5s",
            ],
        )
        self.alertmanager = Program(
            "prometheus-alertmanager",
            directory / "alertmanager",
            [
                f"--config.file={directory}/alertmanager.yml",
                f"--storage.path={directory}/alertmanager/data",
                "--cluster.listen-address=",
            ],
        )
        self.topology = directory / "topology.yaml"
        self.topology.write_text(f"""
name: shop
hosts:
  app1: {{address: 127.0.0.1}}
  monitor1: {{address: 127.0.0.2}}
components:
  app: {{hosts: [app1]}}
  prometheus: {{host: monitor1, port: {self.prometheus.listen_port}}}
  alertmanager: {{host: monitor1, port: {self.alertmanager.listen_port}}}
security: {{tls: {{enabled: false}}}}  # there is no authority here
monitoring:
{monitoring}""")
        self.command("deploy", "topology", "render", directory / "rendered")
        rendered = directory / "rendered/monitor1" / CONFIG_DIRECTORY.lstrip("/")
        for path in sorted(rendered.rglob("*")):
            if path.is_file():
                self._adapt(path, directory / path.relative_to(rendered), waits)
        (directory / "targets/config-center.json").write_text(
            json.dumps([{"targets": [f"127.0.0.1:{port}"], "labels": {"host": host}} for host, port in nodes])
        )

    def _adapt(self, path, to, waits):
        to.parent.mkdir(exist_ok=True)
        text = path.read_text().replace(CONFIG_DIRECTORY, f"{self.directory}/").replace("127.0.0.2:", "127.0.0.1:")
        if path.name.endswith(".rules.yml"):
            text = re.sub(r"^( +for:) [1-9]\d*[smh]$", rf"\1 {waits}", text, flags=re.M)
        to.write_text(text)

    def command(self, *arguments, expect=0):
        result = subprocess.run(
            [BINARY, *map(str, arguments)],
            capture_output=True,
            text=True,
            timeout=120,
            cwd=self.directory,
            env=environment(self.directory),
        )
        assert result.returncode == expect, (
            f"{arguments}: exit status {result.returncode}\n{result.stdout}{result.stderr}"
        )
        return result.stdout + result.stderr

    def start(self, *programs):
        for program in programs or (self.alertmanager, self.prometheus):
            program.start()
        return self

    def post_alerts(self, alerts):
        """As Prometheus does: pairs of labels and annotations."""
        post(
            f"{self.alertmanager.url}/api/v2/alerts",
            [
                {"labels": {"installation": "shop", **labels}, "annotations": annotations}
                for labels, annotations in alerts
            ],
        )

    def close(self):
        for program in (self.prometheus, self.alertmanager):
            program.close()
