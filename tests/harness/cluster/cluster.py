"""A cluster of real nodes, and operations on them."""

import contextlib
import http.client
import os
import shutil
import signal

from harness.client import Client, log_in
from harness.cluster.faulty_disk import FaultyDisk
from harness.machine import mounted_disk
from harness.node import ADMIN_PASSWORD, TIME_SCALE, Node, wait_until
from harness.proxy import Proxy
from harness.shifted_clock import ShiftedClock

ELECTION_TIMEOUT = 300 * TIME_SCALE  # milliseconds
SECRETS = {
    "raft_secret": "the secret of the nodes of one group, in tests",
    "security_jwt_secret": "signs the tokens of one group, in tests",
    "security_encryption_key": "seals what the nodes of one group keep, in tests",
    "security_jwt_expiration": "8760h",
}  # clocks jump


class Member(Node):
    """A node of a cluster. It keeps its ports, and can have its own disk, clock and slow network."""

    def __init__(self, directory, number, host, port, inside, **settings):
        super().__init__(directory, server_host=host, server_port=port, raft_node_id=number, **settings)
        self.number, self.host, self.port, self._exec_prefix = number, host, port, inside
        self.proxy = self.clock = self.disk = self.faulty_disk = None
        self.paused = False

    def start(self, wait=True, **kwargs):
        return super().start(wait, wrapper=self._exec_prefix, **kwargs)

    def preload(self, environment):
        """Adds the variables of a preloaded library to those of others."""
        libraries = f"{self.variables.get('LD_PRELOAD', '')} {environment['LD_PRELOAD']}".strip()
        self.variables.update(environment, LD_PRELOAD=libraries)

    @property
    def running(self):
        return self.process is not None

    def pause(self):
        """Returns when all threads have stopped: on a busy machine, some go on for a while after the signal."""
        self.signal(signal.SIGSTOP)
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        self.paused = True

    def resume(self):
        self.signal(signal.SIGCONT)
        self.paused = False

    def kill(self):
        self.paused = False
        super().kill()

    def check_running(self):
        """The process is running, or could not start because its disk is full."""
        if not self._exited_with_full_disk():
            super().check_running()

    def _exited_with_full_disk(self):
        if not (self.running and self.process.poll() == 1 and self.disk):
            return False
        reason = next(iter(self.records(since_start=True)[-1:]), {}).get("reason", "")
        return "disk" in reason and "full" in reason

    def close(self):
        """Also when it is paused; its proxy ends with it."""
        try:
            if self.faulty_disk:
                self.faulty_disk.heal()
            if self.running and self.paused:
                self.resume()
            super().close()
        finally:
            if self.proxy:
                self.proxy.close()

    def wipe(self):
        """Deletes the content of the data directory. The directory itself may be a mounted disk."""
        assert not self.running
        for path in self.data.iterdir():
            shutil.rmtree(path) if path.is_dir() and not path.is_symlink() else path.unlink()

    def expect_start_failure(self):
        """The reason why the node does not run: it must have stopped with an error."""
        self.start(wait=False)
        status = self.wait_for_exit(60)
        assert status == 1, f"status {status}"
        return self.log_since_start()

    def log_since_start(self):
        return self.log_file.read_bytes()[self._log_offset :].decode(errors="replace")

    def state(self):
        """Of its process, as the system calls it: R and S run, T is stopped."""
        with open(f"/proc/{self.process.pid}/stat") as file:
            return file.read().rpartition(")")[2].split()[0]

    def set_clock(self, seconds):
        """Sets the offset of its wall clock."""
        self.clock.set(seconds)


class Cluster:
    """Nodes 1 to `size`. `delayed` puts a proxy in front of each node, which records received data in the directory
    `recorded`. `clocks` allows changes of their clocks. `disks` (like "112m") gives each a small disk, and `faulty_disks`
    one that can be slow, hang or fail. `settings` apply to every node."""

    def __init__(
        self,
        directory,
        size=3,
        *,
        network,
        delayed=False,
        recorded=None,
        clocks=False,
        disks=None,
        faulty_disks=False,
        **settings,
    ):
        self.directory, self.network = directory, network
        self._delayed, self._recorded, self._clocks, self._disks = delayed, recorded, clocks, disks
        self._faulty_disks = faulty_disks
        self._settings = {
            "raft_election_timeout": f"{ELECTION_TIMEOUT}ms",
            "raft_heartbeat_interval": f"{ELECTION_TIMEOUT // 6}ms",
            "server_timeout": f"{10 * TIME_SCALE}s",
            **SECRETS,
            **settings,
        }
        if size > 1:
            self._settings = {"server_drain": "0s", **self._settings}
        elif "raft_secret" not in settings:
            self._settings.pop("raft_secret")
        self._disks_mounted = contextlib.ExitStack()
        self.raft_addresses, self.nodes = {}, {}
        self.token = None
        for number in range(1, size + 1):
            self.address(number)
        for number in range(1, size + 1):
            self.prepare(number, raft_peers=self.peers() if size > 1 else None)

    def address(self, number):
        return self.raft_addresses.setdefault(
            number, f"{self.network.host(number)}:{self.network.port(number, 'raft')}"
        )

    def peers(self):
        return ",".join(f"{number}@{address}" for number, address in self.raft_addresses.items())

    def prepare(self, number, directory=None, **settings):
        """Creates another node without starting it. `raft_peers` or `raft_join` determines how it joins the cluster."""
        host, address = self.network.host(number), self.address(number)
        settings = {
            name: value
            for name, value in {**self._settings, "raft_address": address, **settings}.items()
            if value is not None
        }
        behind = f"{host}:{self.network.port(number, 'raft_behind')}" if self._delayed else None
        if behind:
            settings["raft_listen"] = behind
        directory = directory or self.directory / f"node{number}"
        node = Member(
            directory,
            number,
            host,
            self.network.port(number, "http"),
            self.network.exec_prefix(number),
            **settings,
        )
        if self._clocks:
            node.clock = ShiftedClock(directory / "clock")
            node.preload(node.clock.environment)
        if self._faulty_disks:
            node.faulty_disk = FaultyDisk(directory / "disk-faults", node.data)
            node.preload(node.faulty_disk.environment)
        if self._disks:
            node.disk = self._disks_mounted.enter_context(mounted_disk(node.data, self._disks))
        if behind:
            node.proxy = Proxy(address, behind, self.network.exec_prefix(number), self._recorded)
        self.nodes[number] = node
        return node

    # --- start and stop ---

    def __iter__(self):
        return iter(self.nodes.values())

    def __getitem__(self, number):
        return self.nodes[number]

    def start(self):
        for node in self:
            if not node.running:
                node.start(wait=False)
        for node in self:
            node.wait_ready()
        if self.token is None:
            self.token = log_in(next(iter(self)), "admin", ADMIN_PASSWORD, validate=False).token
        return self

    def stop(self):
        for node in self:
            if node.running:
                node.signal(signal.SIGTERM)
        for node in self:
            if node.running:
                node.wait_for_exit()

    def close(self):
        """Cleans up at the end of a test, in any state."""
        with (
            self._disks_mounted,
            contextlib.ExitStack() as closing,
        ):  # an error of one does not prevent closing the others
            for node in self:
                closing.callback(node.close)

    def remove(self, number):
        """Removes the node permanently."""
        self.raft_addresses.pop(number)
        self.nodes.pop(number).close()

    def check_running(self):
        """Checks that no node has stopped unexpectedly. A node without disk space may do so at its start; it is
        restarted, as a supervisor would do."""
        for node in self:
            node.check_running()
            if node.running and node.process.poll() is not None:
                node.wait_for_exit()
                node.start(wait=False)

    # --- status ---

    def client(self, number, **kwargs):
        return Client(self.nodes[number], self.token, validate=False, **kwargs)

    def fetch_status(self, number, checksum=False):
        """The status of the cluster from this node; None if it does not answer."""
        client = self.client(number, timeout=60 if checksum else 5)  # a checksum reads the whole state
        try:
            response = client.get("/v1/cluster", query={"checksum": "true"} if checksum else {})
            return response.json() if response.status == 200 else None
        except OSError, http.client.HTTPException:
            return None
        finally:
            client.close()

    def _live_nodes(self):
        return [node.number for node in self if node.running and not node.paused]

    def leader(self):
        """The leader according to itself and most nodes; None if there is none."""
        statuses = [statuses for number in self._live_nodes() if (statuses := self.fetch_status(number))]
        for status in sorted(statuses, key=lambda item: item["term"], reverse=True):
            if (
                status["role"] == "leader"
                and sum(other["leader_id"] == status["node_id"] for other in statuses) > len(self.nodes) // 2
            ):
                return status["node_id"]
        return None

    def wait_leader(self, other_than=None):
        return wait_until(lambda: (leader := self.leader()) != other_than and leader, "the group has a leader", 60)

    def term(self):
        """The highest of all nodes, which must answer. Each election and each transfer of the leadership raises it."""
        return max(
            wait_until(lambda: self.fetch_status(number), f"node {number} answers")["term"] for number in self.nodes
        )

    def wait_serving(self, numbers):
        """Waits until these nodes have started and know the leader."""

        def serve():
            self.check_running()
            return all((status := self.fetch_status(number)) and status["leader_id"] for number in numbers)

        wait_until(serve, f"nodes {numbers} serve", 60)

    def latest_revision(self):
        """The latest revision of all reachable nodes."""
        return max(
            (status["revision"] for number in self._live_nodes() if (status := self.fetch_status(number))), default=0
        )

    def wait_caught_up(self):
        """Waits until every node is a full member again and has everything from before this call. The cluster may be
        under load."""
        latest = self.latest_revision()

        def caught_up():
            self.check_running()
            statuses = [self.fetch_status(node.number) for node in self]
            if not all(statuses) or any(status["revision"] < latest or not status["leader_id"] for status in statuses):
                return False
            return all(member["membership"] != "joining" for status in statuses for member in status["members"])

        wait_until(caught_up, "all nodes have caught up", 120)

    def wait_converged(self):
        """Waits until all nodes have the same revision and identical data. Nothing may change meanwhile."""
        checksums = []

        def have_same_revision():
            self.check_running()
            statuses = [self.fetch_status(node.number, checksum=True) for node in self]
            checksums[:] = [status and status["checksum"] for status in statuses]
            return all(checksums) and len({(checksum["revision"], checksum["applied"]) for checksum in checksums}) == 1

        try:
            wait_until(have_same_revision, "all nodes are at one revision", 120)
        except AssertionError as error:
            error.add_note(f"the last checksums (None: no answer): {checksums}")
            raise
        assert len({checksum["sha256"] for checksum in checksums}) == 1, (
            f"nodes differ: {dict(zip(self.nodes, checksums))}"
        )
        return checksums[0]["revision"]
