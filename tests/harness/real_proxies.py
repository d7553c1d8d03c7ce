"""nginx, Traefik, Caddy and HAProxy before three nodes. Their settings are texts as in docs/operators/proxies.md, with the
nodes at 10.0.0.11 to 10.0.0.13 and the ports 8848 and 9848."""

import contextlib
import re
import socket

from harness import ROOT
from harness.client import Client
from harness.cluster.cluster import Cluster
from harness.conda_packages import package_bin_directory
from harness.daemon import Daemon
from harness.machine import require_program
from harness.ports import Ports

PAGE = (ROOT / "docs/operators/proxies.md").read_text()
NEXT_FILE = "\n---\n"  # between the two files of Traefik
NODES = "10.0.0.11:8848", "10.0.0.12:8848", "10.0.0.13:8848"


class NacosLoopbackNetwork:
    """A place for a Cluster: 127.0.0.1, with a free port 1000 above each."""

    def __init__(self):
        self._ports = Ports()

    def host(self, node):
        return "127.0.0.1"

    def port(self, node, service):
        return self._ports.take(paired_offset=1000)

    def exec_prefix(self, node):
        return []


def three_nodes(directory, **settings):
    defaults = {"protocols_nacos": "true", "raft_election_timeout": None, "raft_heartbeat_interval": None}
    return Cluster(directory, 3, network=NacosLoopbackNetwork(), **defaults, **settings).start()


class RealProxy(Daemon):
    defaults = ""  # settings with nothing but the addresses
    path = ""  # below which it serves the nodes
    _listen = "127.0.0.1:{port}"  # only there, because SourceAddressProxy takes the same port of other addresses

    def __init__(self, directory, nodes, settings, port=None):
        super().__init__(type(self).__name__, directory)
        self.port = port or self._ports.take(paired_offset=1000)
        self.url = f"http://127.0.0.1:{self.port}"
        above = {"8848": 0, "9848": 1000}
        ports = [node.port for node in nodes]

        def address(found):
            if found["node"]:
                return f"127.0.0.1:{ports[int(found['node']) - 1] + above[found['port']]}"
            if found["check"]:
                return (
                    f"127.0.0.1:{ports[int(found['checked']) - 1] + 1000} check port {ports[int(found['checked']) - 1]}"
                )
            return self._listen.format(port=self.port + above[found["own"]])

        pattern = (
            r"(?P<check>10\.0\.0\.1(?P<checked>\d):9848 check port 8848)|10\.0\.0\.1(?P<node>\d):(?P<port>[89]848)"
            r"|(?:listen |:)(?P<own>[89]848)"
        )
        self._write(re.sub(pattern, address, settings))

    @classmethod
    def documented_config(cls):
        section = re.search(rf"^## {cls.__name__}$(.*?)^## ", PAGE, re.M | re.S | re.I)[1]
        return NEXT_FILE.join(re.findall(r"^```\w+\n(.*?)^```", section, re.M | re.S))

    def _is_ready(self):
        """A node answers, or the proxy refuses the request in a way that a test has chosen."""
        with contextlib.suppress(OSError), contextlib.closing(Client(self, validate=False)) as client:
            response = client.get(self.path + "/openapi.json")
            return "X-Request-Id" in response.headers or response.status == 400


class Nginx(RealProxy):
    _listen = "listen 127.0.0.1:{port}"
    defaults = f"""
        http {{
          upstream nodes {{ {" ".join(f"server {node};" for node in NODES)} }}
          server {{ listen 8848; location / {{ proxy_pass http://nodes; }} }}
        }}"""

    def _write(self, settings):
        kinds = ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
        own_files = "access_log off; " + " ".join(f"{kind}_temp_path {self.directory}/{kind};" for kind in kinds)
        (self.directory / "nginx.conf").write_text(
            "load_module /usr/lib/nginx/modules/ngx_stream_module.so;\n"
            f"daemon off; master_process off; pid {self.directory}/pid; events {{}}\n"
            + settings.replace("http {", "http { " + own_files)
        )

    def _command(self):
        return [
            require_program("nginx"),
            "-c",
            str(self.directory / "nginx.conf"),
            "-p",
            str(self.directory),
            "-e",
            "stderr",
        ]


class Traefik(RealProxy):
    defaults = f"""
entryPoints: {{web: {{address: ":8848"}}}}
providers: {{file: {{filename: routes.yaml}}}}{NEXT_FILE}
http:
  routers: {{center: {{rule: "PathPrefix(`/`)", service: nodes}}}}
  services: {{nodes: {{loadBalancer: {{servers: [{", ".join(f'{{url: "http://{node}"}}' for node in NODES)}]}}}}}}
"""

    def _write(self, settings):
        static, routes = settings.split(NEXT_FILE)
        (self.directory / "traefik.yaml").write_text(static + "\nglobal: {checkNewVersion: false}\n")
        (self.directory / "routes.yaml").write_text(routes)

    def _command(self):
        return [str(package_bin_directory("traefik") / "traefik"), "--configFile", "traefik.yaml"]


class Caddy(RealProxy):
    _listen = ":{port}"
    defaults = f"http://:8848 {{\n  reverse_proxy {' '.join(NODES)}\n}}\n"

    def _write(self, settings):
        (self.directory / "Caddyfile").write_text(
            "{\n  admin off\n  default_bind 127.0.0.1\n  servers {\n    protocols h1 h2c\n  }\n}\n" + settings
        )

    def _command(self):
        return [str(package_bin_directory("caddy") / "caddy"), "run", "--config", "Caddyfile"]


class HAProxy(RealProxy):
    # The timeouts are those of Debian's /etc/haproxy/haproxy.cfg. HAProxy itself has none.
    defaults = """
defaults
    mode http
    timeout connect 5000
    timeout client 50000
    timeout server 50000
listen nodes
    bind :8848
""" + "".join(f"    server node{number} {node}\n" for number, node in enumerate(NODES))

    def _write(self, settings):
        (self.directory / "haproxy.cfg").write_text("global\n    maxconn 1000\n" + settings)

    def _command(self):
        return [require_program("haproxy"), "-db", "-f", "haproxy.cfg"]


PROXIES = [Nginx, Traefik, Caddy, HAProxy]


def replace_setting(settings, old, new=""):
    assert old in settings, f"the page no longer has: {old}"
    return settings.replace(old, new)


class TcpProxy(Nginx):
    """The block `stream` of the page, beside Caddy."""

    @classmethod
    def beside(cls, proxy, directory, nodes):
        return cls(directory, nodes, "stream {" + Nginx.documented_config().split("stream {")[1], proxy.port)

    def _is_ready(self):
        with contextlib.suppress(OSError), socket.create_connection((self.host, self.port + 1000)):
            return True
