"""The network of the nodes: all on 127.0.0.1, or each node in a network of its own that can be partitioned.

These networks are Linux network namespaces on one bridge, which is in a namespace of the test: a bridge among the machine's
own interfaces would end the requests of every browser there. Packets are dropped by the receiver, by nftables rules in its
own namespace, so the rules disappear with the namespace."""

import ctypes
import itertools
import os
import re
import subprocess
import sys

from harness.machine import LOOPBACK_UP, require_program
from harness.ports import Ports

CLONE_NEWNET = 0x40000000  # linux/sched.h


class LoopbackNetwork:
    """The same interface without partitions. Needs no privileges."""

    supports_partitions = False

    def __init__(self):
        self._ports = Ports()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        pass

    def host(self, node):
        return "127.0.0.1"

    def port(self, node, service):
        return self._ports.take(paired_offset=1000 if service == "http" else 0)  # the default port of Nacos' gRPC

    def exec_prefix(self, node):
        return []


class NamespaceNetwork:
    """Node i has the address 10.213.0.i. Until the end, the calling thread and what it starts (threads, processes) can reach
    these nodes, but not the machine's own network."""

    supports_partitions = True
    PORTS = {"http": 8848, "raft": 7848, "raft_behind": 7948}
    _numbers = itertools.count()

    def __init__(self):
        self._nodes = set()
        self._lost = {}  # (from, to) → percent
        self._name = f"{PREFIX}{os.getpid()}-{next(self._numbers)}"

    def __enter__(self):
        require_program("ip"), require_program("nft")
        remove_stale_namespaces()
        self._before = os.open("/proc/thread-self/ns/net", os.O_RDONLY | os.O_CLOEXEC)
        try:
            call_libc("unshare", CLONE_NEWNET)
            run(sys.executable, "-c", LOOPBACK_UP)
            run("ip", "link", "add", "bridge", "type", "bridge")
            run("ip", "addr", "add", f"{self.gateway_ip}/24", "dev", "bridge")
            run("ip", "link", "set", "bridge", "up")
        except BaseException:
            self.close()
            raise
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        call_libc("setns", self._before, CLONE_NEWNET)
        os.close(self._before)
        for node in self._nodes:
            run("ip", "netns", "del", self._namespace(node), check=False)

    def host(self, node):
        if node not in self._nodes:
            self._add(node)
        return f"10.213.0.{node}"

    # The test itself, which cannot be partitioned.
    gateway_ip = "10.213.0.254"

    def port(self, node, service):
        return self.PORTS[service]

    def exec_prefix(self, node):
        """The beginning of a command that runs in the node's namespace."""
        self.host(node)
        return ["nsenter", f"--net=/run/netns/{self._namespace(node)}", "--"]

    def _namespace(self, node):
        return f"{self._name}-{node}"

    def _add(self, node):
        name, outside = self._namespace(node), f"node{node}"
        run("ip", "netns", "add", name)
        self._nodes.add(node)
        run("ip", "link", "add", outside, "type", "veth", "peer", "name", "eth0", "netns", name)
        run("ip", "link", "set", outside, "master", "bridge", "up")
        run("ip", "-n", name, "addr", "add", f"10.213.0.{node}/24", "dev", "eth0")
        run("ip", "-n", name, "link", "set", "eth0", "up")
        run("ip", "-n", name, "link", "set", "lo", "up")

    # --- packet loss between nodes; never between a node and its clients ---

    def drop_packets(self, senders, receivers, percent=100):
        """Packets from each of `senders` to each of `receivers`."""
        for sender in senders:
            for receiver in receivers:
                if sender != receiver:
                    self._lost[sender, receiver] = percent
        self._apply(receivers)

    def isolate(self, nodes):
        """Drops all packets between these nodes and the others."""
        others = self._nodes - set(nodes)
        self.drop_packets(nodes, others)
        self.drop_packets(others, nodes)

    def packets_lost(self):
        """The number of packets that the current rules have dropped."""
        tables = [
            run(*self.exec_prefix(receiver), "nft", "list", "table", "inet", "lost").stdout
            for receiver in {to for _, to in self._lost}
        ]
        return sum(int(count) for table in tables for count in re.findall(r"counter packets (\d+)", table))

    def heal(self):
        receivers = {receiver for _, receiver in self._lost}
        self._lost.clear()
        self._apply(receivers)

    def _apply(self, receivers):
        for receiver in receivers:
            rules = [
                f"ip saddr {self.host(sender)} "
                + ("counter drop" if percent == 100 else f"numgen random mod 100 < {percent} counter drop")
                for (sender, to), percent in sorted(self._lost.items())
                if to == receiver
            ]
            table = "table inet lost\ndelete table inet lost\n"  # also works if there is no table
            if rules:
                table += "\n".join(
                    ["table inet lost {", "chain in {", "type filter hook input priority 0;", *rules, "}", "}", ""]
                )
            run(*self.exec_prefix(receiver), "nft", "-f", "-", input=table)


PREFIX = "config-center-test-"  # then the process of the test, the number of the bed, and the node


def run(*command, check=True, **kwargs):
    result = subprocess.run(command, capture_output=True, text=True, **kwargs)
    if check and result.returncode != 0:
        raise AssertionError(f"{' '.join(command)}: {result.stderr}")
    return result


def call_libc(function, *arguments):
    """A function of libc that Python has since 3.12."""
    libc = ctypes.CDLL(None, use_errno=True)
    if getattr(libc, function)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), f"{function}: {os.strerror(ctypes.get_errno())}")


def remove_stale_namespaces():
    """Removes the networks of tests that were killed."""
    for line in run("ip", "netns", "list", check=False).stdout.splitlines():
        name = line.split()[0]
        process = re.match(PREFIX + r"(\d+)-", name)
        if process and not os.path.exists(f"/proc/{process[1]}"):
            run("ip", "netns", "del", name, check=False)
