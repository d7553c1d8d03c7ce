"""Restarts one node after the other behind a load balancer without any failed request."""

import collections
import subprocess

import pytest

from harness.client import Client
from harness.cluster.fault_budget import FAULTS
from harness.cluster.nemesis import verify_history, wait_for_changes
from harness.cluster.workload import Workload
from harness.machine import require_program
from harness.node import wait_until

CONFIGURATION = """
global
  maxconn 1000
defaults
  mode http
  timeout connect 1s
  timeout client 60s
  timeout server 60s
  retries 5
  option redispatch 1
  option httpchk GET /readyz
  default-server check inter 100ms fall 1 rise 1
frontend clients
  bind 127.0.0.1:{port}
  default_backend nodes
backend nodes
  balance roundrobin
{servers}
"""


class Balancer:
    """HAProxy in front of a cluster."""

    number, host = 0, "127.0.0.1"
    starts = None  # the responding node is unknown

    def __init__(self, cluster, directory):
        program = require_program("haproxy")
        self.port = cluster.network.port(None, "balancer")
        self.nodes, self.token = {0: self}, cluster.token
        servers = "\n".join(f"  server node{node.number} {node.host}:{node.port}" for node in cluster)
        file = directory / "haproxy.cfg"
        file.write_text(CONFIGURATION.format(port=self.port, servers=servers))
        self.process = subprocess.Popen([program, "-db", "-q", "-f", str(file)])

    def client(self, number=0, **kwargs):
        return Client(self, self.token, validate=False, **kwargs)

    def ready(self):
        try:
            return self.client().get("/readyz").status == 200
        except OSError:
            return False

    def close(self):
        self.process.terminate()
        self.process.wait()


@pytest.fixture
def balancer(make_cluster, tmp_path):
    cluster = make_cluster(server_drain="2s")
    balancer = Balancer(cluster, tmp_path)
    yield cluster, balancer
    balancer.close()


def assert_handed_over(node):
    """A leader that stops transfers leadership before it waits for load balancers."""
    records = node.records(since_start=True)
    stopping, waiting = (
        [record["message"].startswith(words) for record in records].index(True)
        for words in ("stopping", "still serving")
    )
    before, after = (
        [item["role"] for item in part if item["message"] == "role changed"]
        for part in (records[:stopping], records[stopping:waiting])
    )
    if before[-1:] == ["leader"]:
        assert after and after[-1] != "leader", f"node {node.number} led to its end:\n{node.log()[-4000:]}"


def test_rolling_restart_fails_no_request(balancer, seed):
    cluster, balancer = balancer
    wait_until(balancer.ready, "the balancer has found the nodes")
    workload = Workload(balancer, seed, writers=6, readers=4, watchers=4, timeout=60).start()
    done = collections.Counter()
    try:
        for _ in range(2):
            for node in list(cluster):
                done["Restart", "leader" if node.number == cluster.wait_leader() else "follower"] += 1
                node.stop()
                assert_handed_over(node)
                node.start()
                cluster.wait_caught_up()
                wait_for_changes(workload)
    finally:
        workload.stopping.set()
    workload.stop()
    assert workload.failed_requests == []
    workload.cluster = cluster  # checks the data of each node directly
    verdict = verify_history(cluster, workload, done)
    assert verdict.faults.total() == FAULTS["a rolling restart"] and verdict.faults["Restart", "leader"] > 0
