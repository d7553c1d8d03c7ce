"""Three voters and an observer behind HAProxy, which an operator upgrades by hand: docs/operators/cluster.md."""

import json

from harness.cluster.cluster import Cluster
from harness.cluster.network import LoopbackNetwork
from harness.cluster.restore import latest_comparison
from harness.command import Command
from harness.load_balancer import LoadBalancer
from harness.node import free_port
from harness.released_data import BACKUP, NO_EXPIRY_SETTINGS, load_recorded
from harness.upgrade import baseline, next_release

VOTERS, OBSERVER = (1, 2, 3), 4
SETTINGS = {
    **NO_EXPIRY_SETTINGS,
    "raft_election_timeout": "5s",  # only the test changes the leader
    "raft_heartbeat_interval": None,
    "raft_snapshot_entries": 100,  # a node without data gets a state, and not only the log
    "raft_site": "main",  # the observer shares the load balancer
    "raft_admit_observers": OBSERVER,
    "raft_observer_environments": f"{OBSERVER}=prod,dev",
    "server_drain": None,
    "server_timeout": None,
    "server_trusted_proxies": "127.0.0.1",
    "protocols_nacos": "true",
    "history_releases": 100_000,  # the checker reads all
}


def install(node, *, upgraded):
    """Selects the baseline, or the program under test as the next release, for the next start of the node."""
    node.program = next_release.PROGRAM if upgraded else baseline.PROGRAM


class ManualCluster:
    """They begin as the baseline, with the data of the released backup."""

    def __init__(self, directory):
        self._directory = directory
        key = load_recorded()["encryption_key"]
        self.cluster = Cluster(
            directory, len(VOTERS), network=LoopbackNetwork(), security_encryption_key=key, **SETTINGS
        )
        without_secrets = {"security_jwt_secret": None, "security_encryption_key": None}
        self.cluster.prepare(OBSERVER, raft_join_as="observer", raft_peers=self.cluster.peers(), **without_secrets)
        for node in self.cluster:
            install(node, upgraded=False)
        grpc_ports = [node.settings.setdefault("protocols_nacos_grpc_port", free_port()) for node in self.cluster]
        ports = [node.port for node in self.cluster]
        self.balancer = LoadBalancer(directory / "balancer", ports, grpc_ports, logs_requests=True)

    def start(self):
        self._start_from(BACKUP, "--nothing-newer")
        self.balancer.start()
        return self

    def close(self):
        self.balancer.close()
        self.cluster.close()

    # --- the steps of the page ---

    def back_up(self):
        file = self._directory / "before-upgrade.ccbackup"
        self._local_cli(self.cluster[1])("backup", "create", file)
        return file

    def upgrade(self, number):
        node = self._stop(number)
        install(node, upgraded=True)
        node.start()

    def roll_back_node(self, number):
        node = self._stop(number)
        install(node, upgraded=False)
        self._move_data_away(node)
        node.start()
        self.cluster.wait_caught_up()

    def roll_back_cluster(self, backup):
        """Returns the keys of the configs that `backup compare` has listed."""
        self.cluster.stop()
        for node in self.cluster:
            install(node, upgraded=False)
        comparisons = [self._local_cli(self.cluster[voter]).json("backup", "compare", backup) for voter in VOTERS]
        latest = latest_comparison(comparisons)
        since = self._directory / "since.json"
        since.write_text(json.dumps(latest))
        self._move_data_away(self.cluster[OBSERVER])
        self._start_from(backup, "--since", since, "--replace")
        self.balancer.wait_ready()  # it has taken all nodes out
        return {config["key"] for config in latest["configs"]}

    def transfer_leadership(self, number):
        self._remote_cli(self.cluster[number])("cluster", "transfer", number)
        assert self.cluster.wait_leader() == number

    def check_same_data(self):
        """Nothing may change meanwhile."""
        self.cluster.wait_converged()
        servers = ",".join(node.url for node in self.cluster)
        self._remote_cli(self.cluster[1])("cluster", "status", "--checksum", "--server", servers)
        for node in self.cluster:  # One that differs fetches the state again, and then has the right checksum.
            assert not (node.data / "damaged-state").exists(), f"node {node.number} has repaired itself"

    # --- their parts ---

    def _stop(self, number):
        node = self.cluster[number]
        self._remote_cli(node)("cluster", "status", "--wait", "1m")
        node.stop()
        return node

    def _move_data_away(self, node):
        node.data.rename(node.directory / f"data-of-start-{node.starts}")

    def _start_from(self, backup, *options):
        for number in VOTERS:
            self._local_cli(self.cluster[number])("backup", "restore", backup, "--yes", *options)
        self.cluster.token = None  # a restore ends all sessions
        self.cluster.start()
        self.cluster.wait_caught_up()

    def _local_cli(self, node):
        """The command line with the release and settings of a node."""
        settings = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in node.settings.items()}
        return Command(node.directory, program=node.program, **node.variables, **settings)

    def _remote_cli(self, node):
        """The command line of the baseline, which must work with all nodes."""
        return Command(self._directory / "home", node, baseline.PROGRAM, CONFIG_CENTER_TOKEN=self.cluster.token)
