"""The load balancer of examples/three-nodes."""

import contextlib
import re

from harness import ROOT
from harness.client import Client
from harness.daemon import Daemon
from harness.machine import require_program

# As in docs/operators/proxies.md.
GRPC = """
listen nacos
    mode tcp
    bind 127.0.0.1:{port}
    balance leastconn
    option httpchk GET /readyz
"""


class LoadBalancer(Daemon):
    """HAProxy with the settings of examples/three-nodes, for nodes at these ports. With their ports for the gRPC of
    Nacos, it forwards `grpc_port` to these, which is 1000 above its own. `logs_requests` is needed for responses()."""

    def __init__(self, directory, nodes, grpc_ports=(), logs_requests=False):
        super().__init__("HAProxy", directory)
        self._program = require_program("haproxy")
        self.port = self.listen_port = self._ports.take(paired_offset=1000)
        example = (ROOT / "examples/three-nodes/haproxy.cfg").read_text()
        settings = example.replace(":8800", f":{self.port}").replace(":8801", f":{self._ports.take()}")
        servers = "".join(f"    server node{number} 127.0.0.1:{port}\n" for number, port in enumerate(nodes, 1))
        settings = re.sub(r"(    server .*\n)+", servers, settings)
        if logs_requests:
            settings = settings.replace("local0 notice", "local0 info")
        if grpc_ports:
            self.grpc_port = self.port + 1000
            settings += GRPC.format(port=self.grpc_port)
            for http, grpc in zip(nodes, grpc_ports):
                settings += f"    server node{http} 127.0.0.1:{grpc} check port {http} send-proxy-v2\n"
        (directory / "haproxy.cfg").write_text(settings)

    def responses(self):
        """(status, line of the log) of each HTTP request, except those that their client has given up."""
        found = re.finditer(r"^.* config_center \S+ \S+ (-?\d+) \d+ - - [^C]\S{3} .*$", self.log(), re.M)
        return [(int(item[1]), item[0]) for item in found]

    def _command(self):
        return [self._program, "-f", "haproxy.cfg"]

    def _is_ready(self):
        with contextlib.suppress(OSError):
            return Client(self, validate=False).get("/readyz").status == 200
