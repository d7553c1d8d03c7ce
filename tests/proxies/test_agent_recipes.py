"""The recipes of docs/users/agent.md with the real servers. Each bad content passes the recipe's syntax check."""

import contextlib
import json
import os
import re
import shutil
import socket
import subprocess
import urllib.error
import urllib.request

import pytest
import yaml

from harness import ROOT
from harness.agent import BackgroundCommand, wait_for_state
from harness.conda_packages import package_bin_directory
from harness.daemon import Daemon
from harness.node import wait_until
from harness.postgres import as_owner, scratch

PATH = f"{os.environ['PATH']}:/usr/sbin"


class Server(Daemon):
    """Subclasses define content(), whose `value` is what in_use() returns. With `bad`, the reload fails."""

    def __init__(self):
        self.scratch = scratch()  # PgBouncer does not run as root, and must reach it
        super().__init__(type(self).__name__, self.scratch.path / "server")
        self.admin_port = self._ports.take()
        self.taken = socket.create_server(("127.0.0.1", 0))
        self.taken_port = self.taken.getsockname()[1]
        page = (ROOT / "docs/users/agent.md").read_text()
        text = re.search(rf"### {self.name}\n.*?```yaml\n(.*?)```", page, re.S | re.I)[1]
        text = re.sub(r"/(etc/\w+|run(/postgresql)?|var/log/postgresql)/", f"{self.directory}/", text)
        text = re.sub(r"9090|6432", str(self.port), text).replace("8080", str(self.admin_port))
        (self.recipe,) = yaml.safe_load(text)
        self.file = self.directory / os.path.relpath(self.recipe["path"], self.directory)
        self.file.parent.mkdir(exist_ok=True)
        self.file.write_text(self.content(1))

    def get(self, path="/"):
        with urllib.request.urlopen(f"http://{self.address}{path}", timeout=10) as response:
            return response.read().decode()

    def in_use(self):
        return self.get()

    def uses(self, value):
        with contextlib.suppress(OSError, subprocess.CalledProcessError):
            return self.in_use() == str(value)

    def _is_ready(self):
        return self.uses(1)

    def close(self):
        self.taken.close()
        super().close()
        self.scratch.close()


class Nginx(Server):
    def _command(self):
        # The recipe's commands find this one first, in place of nginx's built-in paths.
        wrapper = self.directory / "nginx"
        wrapper.write_text(f'#!/bin/sh\nexec {shutil.which("nginx", path=PATH)} -e stderr -c {self.file} "$@"\n')
        wrapper.chmod(0o755)
        (self.directory / "relative.conf").write_text("access_log off;")
        return [wrapper]

    def content(self, value, bad=None):
        paths = " ".join(
            f"{kind}_temp_path {self.directory}/temp;" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        )
        return f"""daemon off; pid {self.directory}/nginx.pid; error_log stderr; events {{}}
            http {{ include relative.conf; {paths}
              limit_req_zone {"$http_x_user" if bad else "$binary_remote_addr"} zone=users:1m rate=100r/s;
              server {{ listen {self.address}; return 200 {value}; }} }}"""


class HAProxy(Server):
    def _command(self):
        socket_file = self.directory / "haproxy-master.sock"
        return [shutil.which("haproxy", path=PATH), "-W", "-S", socket_file, "-f", self.file]

    def content(self, value, bad=None):
        return f"""frontend web
            mode http
            timeout client 10s
            bind {self.address}{f",127.0.0.1:{self.taken_port}" if bad else ""}
            http-request return status 200 content-type text/plain string {value}\n"""


class Prometheus(Server):
    def _command(self):
        options = f"--config.file={self.file}", f"--web.listen-address={self.address}", "--storage.tsdb.path=data"
        return ["prometheus", "--web.enable-lifecycle", *options]

    def content(self, value, bad=None):
        log = {"query_log_file": "/no/such/directory/log"} if bad else {}
        return json.dumps({"global": {"external_labels": {"value": f"v{value}"}, **log}})

    def in_use(self):
        return re.search(r"value: v(\d)", self.get("/api/v1/status/config"))[1]


class Traefik(Server):
    def _command(self):
        return [
            package_bin_directory("traefik") / "traefik",
            f"--entrypoints.web.address={self.address}",
            f"--entrypoints.traefik.address=127.0.0.1:{self.admin_port}",
            f"--providers.file.directory={self.file.parent}",
            "--api.insecure",
            "--global.checknewversion=false",
        ]

    def content(self, value, bad=None):
        router = {
            "rule": "Path(`/`)",
            "entryPoints": ["web"],
            "middlewares": ["value"],
            "service": "noop@internal",
        } | (bad or {})
        headers = {"headers": {"customResponseHeaders": {"X-Value": str(value)}}}
        return json.dumps({"http": {"routers": {"shop": router}, "middlewares": {"value": headers}}})

    def in_use(self):
        try:
            self.get()
        except urllib.error.HTTPError as response:  # the service answers with 418
            return response.headers["X-Value"]


class PgBouncer(Server):
    def _command(self):
        return [shutil.which("pgbouncer", path=PATH), self.file]

    def start(self):
        self.as_user = as_owner()
        self.directory.chmod(0o777)
        return super().start()

    def content(self, value, bad=None):
        settings = {
            "logfile": "pgbouncer.log",
            "pidfile": "pgbouncer.pid",
            "listen_addr": self.host,
            "listen_port": self.port,
            "unix_socket_dir": "",
            "pool_mode": "wrong" if bad else "session",
            "auth_type": "any",
            "admin_users": "admin",
            "default_pool_size": value,
        }
        return "[databases]\n[pgbouncer]\n" + "".join(f"{name} = {text}\n" for name, text in settings.items())

    def in_use(self):
        psql = ["psql", "-At", f"postgresql://admin@{self.address}/pgbouncer", "-c", "SHOW CONFIG"]
        return re.search(r"^default_pool_size\|(\d+)", subprocess.check_output(psql, text=True), re.M)[1]


@pytest.mark.parametrize(
    "kind, bad",
    [
        (Nginx, "another key for a rate limit"),
        (HAProxy, "a port that is taken"),
        (Prometheus, "a log in a missing directory"),
        (Traefik, {"service": "misspelled"}),
        (Traefik, {"unknownField": 1}),
        (PgBouncer, "a bad value"),
    ],
)
def test_recipe_applies_a_good_content_and_takes_a_rejected_one_back(command, admin, app, tmp_path, kind, bad):
    address = f"dev/{app}/default/server.txt"
    with contextlib.closing(kind()) as server:
        server.start()
        admin.publish(address, server.content(2))
        (tmp_path / "agent.yaml").write_text(json.dumps({"files": [server.recipe | {"config": address}]}))
        variables = {"PATH": f"{server.directory}:{PATH}", "CONFIG_CENTER_TOKEN": admin.token}
        with contextlib.closing(
            BackgroundCommand(command, "agent", "--config", tmp_path / "agent.yaml", **variables)
        ) as agent:
            wait_for_state(agent, admin, address, "applied")
            wait_until(lambda: server.uses(2), "it uses the good content")

            admin.publish(address, server.content(3, bad))
            assert "the check" not in wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
            agent.wait_for_log("the last good content is back")
            assert server.file.read_text() == server.content(2)
            wait_until(lambda: server.uses(2), "it uses the last good content")

            # Only the text differs from what the server has.
            for content in server.content(4), server.content(4) + "\n":
                wait_for_state(agent, admin, address, "applied", admin.publish(address, content)["revision"])
            wait_until(lambda: server.uses(4), "it uses the next content")
