"""The load balancer of examples/three-nodes."""

import contextlib
import pathlib
import re

from client import Client
from daemon import Daemon
from machine import installed


class LoadBalancer(Daemon):
    """HAProxy with the settings of examples/three-nodes, for nodes at these three ports."""

    def __init__(self, folder, nodes):
        super().__init__("HAProxy", folder)
        self._program = installed("haproxy")
        ports = {"8800": self.port, "8801": self._ports.take(), **dict(zip(("8858", "8868", "8878"), nodes))}
        example = (pathlib.Path(__file__).parents[2] / "examples/three-nodes/haproxy.cfg").read_text()
        (folder / "haproxy.cfg").write_text(
            re.sub(r"127\.0\.0\.1:(\d+)", lambda found: f"127.0.0.1:{ports[found[1]]}", example)
        )

    def _command(self):
        return [self._program, "-f", "haproxy.cfg"]

    def _ready(self):
        with contextlib.suppress(OSError):
            return Client(self, checked=False).get("/readyz").status == 200
