"""An installation on hosts of the bed, as its operator has it: a topology, packages, and the command line."""

import functools
import hashlib
import http.client
import json
import os
import pathlib
import re
import ssl
import subprocess
import time

import yaml

from harness import ROOT
from harness.deployment.testbed import NETWORK
from harness.packages import build_packages, build_variants, repack_deb
from harness.upgrade import next_release

BINARY = pathlib.Path(os.environ.get("CONFIG_CENTER_BINARY", ROOT / "build" / "release" / "config-center")).resolve()
VIRTUAL_IP = f"{NETWORK}.100"

# Grafana is in no Debian release. This is the part that a deployment uses: a user, a unit, and a page that requires a password.
GRAFANA = {
    "DEBIAN/control": "Package: grafana\nVersion: 12.0.0\nArchitecture: all\nMaintainer: tests <tests@example>\nDescription: stand-in\n",
    "DEBIAN/postinst": "#!/bin/sh\nid grafana >/dev/null 2>&1 || useradd --system --user-group --home-dir /usr/share/grafana grafana\n",
    "lib/systemd/system/grafana-server.service": "[Service]\nUser=grafana\nExecStart=/usr/share/grafana/serve\n[Install]\nWantedBy=multi-user.target\n",
    "usr/share/grafana/serve": """#!/usr/bin/python3
import os, re, socket, ssl
[password] = re.findall(r"^\\$__file\\{(.*)\\}$", os.environ["GF_SECURITY_ADMIN_PASSWORD"])
assert open(password).read().strip()
context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
context.load_cert_chain(os.environ["GF_SERVER_CERT_FILE"], os.environ["GF_SERVER_CERT_KEY"])
assert os.environ["GF_SERVER_PROTOCOL"] == "https"
with socket.create_server((os.environ["GF_SERVER_HTTP_ADDR"], int(os.environ["GF_SERVER_HTTP_PORT"]))) as server:
    while True:
        client, _ = server.accept()
        try:
            client = context.wrap_socket(client, server_side=True)
            asked = b""
            while b"\\r\\n\\r\\n" not in asked and (part := client.recv(4096)):
                asked += part
            path = (asked.split() + [b"", b""])[1]
            client.sendall(b"HTTP/1.0 200 OK\\r\\n\\r\\ngrafana_up 1\\n" if path in (b"/api/health", b"/metrics") else b"HTTP/1.0 404 No\\r\\n\\r\\n")
        except OSError:
            pass  # the client has disconnected
        client.close()
""",
}


class Packages:
    """A good package in both formats, another good one, one that does not start, and a replacement for Grafana's."""

    def __init__(self, package_directory, directory):
        self._directory = directory
        [self.good] = package_directory.glob("*.deb")
        [self.archive] = package_directory.glob("*.tar.gz")
        self.other, self.broken = build_variants(self.good, directory)

        for name, content in GRAFANA.items():
            file = directory / "grafana" / name
            file.parent.mkdir(parents=True, exist_ok=True)
            file.write_text(content)
            file.chmod(0o755)
        self.grafana = directory / "grafana.deb"
        subprocess.run(
            ["dpkg-deb", "--root-owner-group", "-b", directory / "grafana", self.grafana],
            check=True,
            capture_output=True,
        )

    @functools.cached_property
    def next_release(self):
        """A package with a higher version, whose program supports a newer command version."""

        def change(tree):
            control = tree / "DEBIAN/control"
            control.write_text(re.sub(r"(?m)^(Version: \d+)\..*", r"\1.999.0", control.read_text()))

        [package] = build_packages(next_release.PROGRAM, self._directory / "next-packages").glob("*.deb")
        return repack_deb(package, self._directory, "next-release", change)

    def other_than(self, release):
        """A good package that upgrades an installation with this release."""
        return self.other if release.endswith(hashlib.sha256(self.good.read_bytes()).hexdigest()[:12]) else self.good


class Installation:
    def __init__(self, testbed, directory, components, hosts=None, extra=""):
        self.testbed, self.directory = testbed, directory
        self.file = directory / "topology.yaml"
        hosts = "".join(f"  {name}: {{address: {testbed.address(name)}}}\n" for name in hosts or testbed.names)
        self.file.write_text(f"name: shop\nssh: {{user: deploy}}\nhosts:\n{hosts}components:\n{components}{extra}")

    def __call__(self, *args, expect=0):
        # The timeout only ends a hang. A backup has a low priority, and takes minutes on a busy machine.
        result = subprocess.run(
            [BINARY, *map(str, args), "-t", self.file],
            env=self.testbed.environment(),
            cwd=self.directory,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=1800,
        )
        self.assert_no_secret_leak(result.stdout + result.stderr)
        assert expect is None or result.returncode == expect, (
            f"{' '.join(map(str, args))}: {result.returncode}\n{result.stdout}\n{result.stderr}"
        )
        return result.stdout + result.stderr

    def json(self, *args, expect=0):
        # Progress follows, of standard error.
        reported, _ = json.JSONDecoder().raw_decode(self(*args, "-o", "json", expect=expect))
        return reported

    def start(self, *args):
        process = subprocess.Popen(
            [BINARY, *map(str, args), "-t", self.file],
            env=self.testbed.environment(),
            cwd=self.directory,
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
        )
        self.testbed.processes.append(process)
        return process

    def pending_steps(self, *args):
        """The steps of a deployment that would change something."""
        return [(change["host"], change["step"]) for change in self.json("deploy", "plan", *args)["changes"]]

    def secrets(self):
        directory = self.directory / "secrets"
        return [file.read_text().strip() for file in directory.glob("*") if file.is_file() and file.suffix != ".until"]

    @property
    def ca_file(self):
        return self.directory / "secrets/tls/ca.pem"

    def assert_no_secret_leak(self, text):
        for secret in self.secrets():
            assert secret not in text

    def _connect(self, address=VIRTUAL_IP):
        return http.client.HTTPSConnection(address, timeout=30, context=ssl.create_default_context(cafile=self.ca_file))

    def log_in(self):
        """A token of the administrator."""
        connection = self._connect()
        login = {"username": "admin", "password": (self.directory / "secrets" / "admin").read_text().strip()}
        connection.request("POST", "/v1/login", json.dumps(login), {"Content-Type": "application/json"})
        return json.loads(connection.getresponse().read())["token"]

    def request(self, method, path, body=None, expect=(200, 201), token=None, address=VIRTUAL_IP):
        """By the administrator, through the load balancers: (revision, body)."""
        token, connection = token or self.log_in(), self._connect(address)
        connection.request(method, path, body, {"Authorization": f"Bearer {token}"})
        response = connection.getresponse()
        content = response.read()
        assert response.status in (expect if isinstance(expect, tuple) else (expect,)), (
            method,
            path,
            response.status,
            content,
        )
        return json.loads(content).get("revision") if method == "PUT" else None, content

    def wait_for_virtual_ip(self):
        """keepalived needs a moment to choose the owner."""
        deadline = time.monotonic() + 30
        while True:
            try:
                return http.client.HTTPConnection(VIRTUAL_IP, timeout=2).connect()
            except OSError:
                assert time.monotonic() < deadline, "no host took the virtual address"
                time.sleep(0.2)

    def records(self):
        return self.json("deploy", "list")

    def release(self):
        """The one that the nodes should run."""
        return [record["release"] for record in self.records() if record["result"] == "good"][-1]

    def component(self, name):
        """As the topology file has it now."""
        return yaml.safe_load(self.file.read_text())["components"][name]

    def nodes(self):
        return self.component("app")["hosts"]

    def replace(self, old, new):
        text = self.file.read_text()
        assert old in text
        self.file.write_text(text.replace(old, new))
