"""The three products behind one interface. They have their default settings, but require a login and log only warnings."""

import json
import pathlib
import re
import subprocess
import time
import urllib.parse
import urllib.request

import nacos
from cluster import prepare_cluster
from common import BUILD, Process, cpu_seconds, use_binary
from harness import conda_packages
from harness.node import ADMIN_PASSWORD, KILL_WITH_PARENT, Node, environment, free_port
from peers.wire import ConsulProtocol, NacosProtocol

PEER_PASSWORD = "Beside-the-peers-1"


def retry(action, seconds=60):
    """The result of the first call that succeeds. The peers open their ports before they can serve."""
    deadline = time.monotonic() + seconds
    while True:
        try:
            return action()
        except OSError, AssertionError, KeyError:
            if time.monotonic() > deadline:
                raise
            time.sleep(0.05)


def fetch_json(port, target, body=None):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}{target}", body, timeout=10) as response:
        return json.load(response)


def nacos_login(port, password):
    form = urllib.parse.urlencode({"username": "admin", "password": password})
    return fetch_json(port, "/nacos/v1/auth/login", form.encode())["accessToken"]


class Server:
    """One node or a cluster of three, which runs from start() until the end of the block. After start(), `port` is the leader's
    HTTP port, `target` its gRPC address if it has one, and `token` a login."""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def cpu_seconds(self):
        return cpu_seconds(*self.pids())

    def memory_mib(self, field):
        statuses = [pathlib.Path(f"/proc/{pid}/status").read_text() for pid in self.pids()]
        return sum(int(re.search(rf"{field}:\s*(\d+)", status)[1]) for status in statuses) / 1024

    def has_pending_work(self):
        return False

    def wait_idle(self, window=0.2):
        """Waits until the nodes use under 5% of a core each for `window` seconds. Returns their CPU time so far."""
        deadline = time.monotonic() + 300
        while time.monotonic() < deadline:
            before = self.cpu_seconds()
            time.sleep(window)
            after = self.cpu_seconds()
            # In this order, because asking the server costs CPU time too.
            if after - before < 0.05 * window * len(self.pids()) and not self.has_pending_work():
                return after
        raise AssertionError(f"{self.name} does not become idle")


class ConfigCenter(Server):
    def __init__(self, directory, is_cluster=False, program=BUILD / "config-center", name="config-center"):
        self.directory, self.name = directory, name
        with use_binary(program):  # for default settings that every version accepts
            self._cluster = prepare_cluster(directory) if is_cluster else None
            self.nodes = list(self._cluster or [Node(directory, server_host="127.0.0.1", server_port=free_port())])
        for node in self.nodes:
            node.program = program
            node.variables["LOG_LEVEL"] = "warn"
            node.settings.update(
                protocols_nacos="true", protocols_nacos_grpc_port=free_port(), monitoring_prometheus_port=free_port()
            )

    def start(self):
        leader = self._cluster[self._cluster.start().wait_leader()] if self._cluster else self.nodes[0].start()
        self.port, self.target = leader.port, f"127.0.0.1:{leader.settings['protocols_nacos_grpc_port']}"
        self.token = retry(lambda: nacos_login(self.port, ADMIN_PASSWORD))

    def stop(self):
        if self._cluster:
            self._cluster.close()
        elif self.nodes[0].process:
            self.nodes[0].stop()

    def pids(self):
        return [node.process.pid for node in self.nodes]

    def has_pending_work(self):
        """An indexer that pauses looks idle."""
        return any(node.metrics().get("config_center_index_lag", 0) for node in self.nodes)


class Peer(Server):
    def __init__(self, directory, is_cluster=False):
        assert self.program().exists(), f"{self.name} is not installed: script/bootstrap peers"
        self.directory, self._processes = directory, []
        self._ports = [{name: free_port() for name in self.port_names} for _ in range(3 if is_cluster else 1)]

    def __exit__(self, error_type, error, _):
        if error:  # the directories are about to be removed
            for node in self._processes:
                error.add_note(f"{node.directory}/log:\n{(node.directory / 'log').read_text()[-1000:]}")
        self.stop()

    def _spawn(self, number, *arguments, **variables):
        home = self.directory / f"node{number}"
        command = [*KILL_WITH_PARENT, self.program(), *arguments]
        self._processes.append(Process(command, home, url=None, env=environment(home, **variables)))

    def stop(self):
        for node in self._processes:
            node.process.terminate()
        while self._processes:
            process = self._processes.pop().process
            try:
                process.wait(5)
            except subprocess.TimeoutExpired:
                process.kill()
                process.wait()

    def pids(self):
        return [node.process.pid for node in self._processes]


class RNacos(Peer):
    name, protocol, port_names = "r-nacos", NacosProtocol, ("HTTP_PORT", "GRPC_PORT", "HTTP_CONSOLE_PORT")

    @staticmethod
    def program():
        return conda_packages.DIRECTORY / f"rnacos-{nacos.VERSION}/bin/rnacos"

    def start(self):
        self.port, self.target = self._ports[0]["HTTP_PORT"], f"127.0.0.1:{self._ports[0]['GRPC_PORT']}"
        self._start_node(1)
        self.token = retry(lambda: nacos_login(self.port, PEER_PASSWORD))
        # One at a time: a node asks to join only once, and that fails during another change of the members.
        for number in range(2, len(self._ports) + 1):
            self._start_node(number, RAFT_JOIN_ADDR=self.target)
            retry(self._check_members)

    def _start_node(self, number, **settings):
        settings |= self._ports[number - 1] | {
            "SDK_HOST": "127.0.0.1",
            "RAFT_NODE_ID": number,
            "DATA_DIR": self.directory / f"node{number}/data",
            "ENABLE_OPEN_API_AUTH": "true",
            "INIT_ADMIN_USERNAME": "admin",
            "INIT_ADMIN_PASSWORD": PEER_PASSWORD,
            "API_LOGIN_ONE_MINUTE_LIMIT": 10000,  # start() polls by logging in
        }
        self._spawn(number, RUST_LOG="warn", **{f"RNACOS_{name}": str(value) for name, value in settings.items()})

    def _check_members(self):
        raft = fetch_json(self.port, f"/nacos/v1/raft/metrics?accessToken={self.token}")
        assert raft["current_leader"] == 1, raft
        assert len(raft["membership_config"]["members"]) == len(self._processes), raft


class Consul(Peer):
    name, protocol, port_names = "Consul", ConsulProtocol, ("http", "serf_lan", "server")
    token = PEER_PASSWORD

    @staticmethod
    def program():
        return conda_packages.package_bin_directory("consul") / "consul"

    def start(self):
        self.directory.mkdir(parents=True, exist_ok=True)
        for number, ports in enumerate(self._ports, 1):
            settings = {
                "server": True,
                "bootstrap_expect": len(self._ports),
                "retry_join": [f"127.0.0.1:{other['serf_lan']}" for other in self._ports if other != ports],
                "retry_interval": "1s",
                "node_name": f"node{number}",
                "data_dir": "data",
                "bind_addr": "127.0.0.1",
                "client_addr": "127.0.0.1",
                "ports": ports | {"dns": -1, "serf_wan": -1},
                "log_level": "warn",
                "disable_update_check": True,
                "limits": {"http_max_conns_per_client": 100_000},  # all listeners have one address
                "primary_datacenter": "dc1",
                "acl": {
                    "enabled": True,
                    "default_policy": "deny",
                    "tokens": {"master": self.token, "agent": self.token},
                },
            }
            file = self.directory / f"node{number}.json"
            file.write_text(json.dumps(settings))
            self._spawn(number, "agent", "-config-file", file)
        http_ports = {f"127.0.0.1:{ports['server']}": ports["http"] for ports in self._ports}
        self.port = retry(lambda: http_ports[fetch_json(self._ports[0]["http"], "/v1/status/leader")])
