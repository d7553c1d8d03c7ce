"""A cluster with distant sites on one machine. Needs root.

Each node has a network namespace (tests/harness/cluster/network.py). Packets between nodes of different sites are routed through
delay_line, also if the delay is 0. Packets within a site, and those of clients, go directly."""

import contextlib
import subprocess

from common import build_go
from harness.cluster.cluster import Cluster
from harness.cluster.network import run
from harness.node import wait_until

DELAY = 0.1  # seconds in each direction
GRPC_PORT = 9848
# The program's defaults instead of the short times of tests.
SETTINGS = {"raft_election_timeout": None, "raft_heartbeat_interval": None, "server_timeout": None}
NACOS = {"protocols_nacos": "true", "protocols_nacos_grpc_port": GRPC_PORT}


def revision(node):
    return node.metrics()["config_center_revision"]


class AddressRange:
    """The addresses of a NamespaceNetwork from `first` on, so that it can hold several clusters."""

    def __init__(self, testbed, first):
        self._testbed, self._offset, self.port = testbed, first - 1, testbed.port

    def host(self, node):
        return self._testbed.host(node + self._offset)

    def exec_prefix(self, node):
        return self._testbed.exec_prefix(node + self._offset)


class MultiSiteCluster(Cluster):
    """Three voters, to which sites are added. They run until the end of the `with` block."""

    def __init__(self, directory, testbed, delay=DELAY, first=1, **settings):
        super().__init__(directory, network=AddressRange(testbed, first), **SETTINGS, **NACOS, **settings)
        self.voters, self.sites = list(self), []
        self._router, self._delay, self._line = testbed.gateway_ip, delay, 100 + first

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            device = f"line{self._line}"
            command = [build_go("delay_line", self.directory.parent), device, f"{self._delay}s"]
            self.delay_line = stack.enter_context(
                subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
            )
            stack.callback(self.close)
            assert self.delay_line.stdout.readline() == b"ready\n"
            run(
                "sysctl",
                "net.ipv4.ip_forward=1",
                "net.ipv4.conf.all.rp_filter=0",
                f"net.ipv4.conf.{device}.rp_filter=0",
            )
            run("ip", "link", "set", device, "up", "txqueuelen", "10000")
            run("ip", "route", "add", "default", "dev", device, "table", str(self._line))
            for node in self:
                self._route(node, [])
            self.start()
            self._stack = stack.pop_all()
        return self

    def __exit__(self, *_):
        self._stack.close()

    def _route(self, node, distant):
        run("ip", "rule", "add", "iif", "bridge", "to", node.host, "lookup", str(self._line))
        self._via_router(node, distant)

    def _via_router(self, node, targets):
        routes = "".join(f"route add {target.host} via {self._router}\n" for target in targets)
        run(*self.network.exec_prefix(node.number), "ip", "-batch", "-", input=routes)

    def add_sites(self, *sizes):
        """Adds a site with each of these numbers of observers, and waits until they serve."""
        added = []
        for size in sizes:
            others, name = list(self), f"site{len(self.sites) + 1}"
            site = [self.prepare(len(self.nodes) + 1, raft_join="true", raft_site=name) for _ in range(size)]
            for node in others:
                self._via_router(node, site)
            for node in site:
                self._route(node, others)
                node.start(wait=False)
            self.sites.append(site)
            added += site
        for node in added:
            member = {"node": node.number, "address": self.raft_addresses[node.number], "observer": True}
            self.client(1).post("/v1/cluster/members", member, expect=(200, 201))
        for node in added:
            node.wait_ready()
        self.wait_caught_up()

    # Those of MultiSiteCluster ask each node for its status, for which a distant node asks the leader.

    def leader(self):
        return next((node.number for node in self.voters if self.fetch_status(node.number)["role"] == "leader"), None)

    def wait_caught_up(self):
        latest = max(map(revision, self.voters))
        for node in self:
            wait_until(lambda: revision(node) >= latest, f"node {node.number} has caught up", 120)

    @property
    def observers(self):
        return [node for site in self.sites for node in site]
