"""Changes with the default steps, for fleets of real clients. Each is a process with an address of its own."""

import contextlib
import os
import subprocess
import threading

import pytest

from harness import TESTS
from harness.accounts import make_key
from harness.client import log_in
from harness.fleet import content, parse_value
from harness.node import KILL_WITH_PARENT, Node, wait_until
from harness.ports import Ports
from harness.public_clients import go, java
from harness.source_address_proxy import SourceAddressProxy
from harness.stepped_rollout import SteppedRollout

SMALL_JVM = ["-Xmx48m", "-Xss512k", "-XX:-UsePerfData"]


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    with contextlib.closing(Ports()) as ports:
        port = ports.take(paired_offset=1000)
        directory = tmp_path_factory.mktemp("clients")
        node = Node(directory, server_host="127.0.0.1", server_port=port, protocols_nacos="true").start()
        yield node
        node.stop()
        node.check_log()


class Instance:
    """A program that prints its values. Like a supervisor, it starts the program again a second after its end."""

    def __init__(self, directory, node, address, command):
        self.address, self.values = address, []
        self._directory, self._command = directory, [*KILL_WITH_PARENT, *map(str, command)]
        self._own_address = SourceAddressProxy(address, (node.port, node.port + 1000))
        self._stopping, self._lock, self._process = threading.Event(), threading.Lock(), None
        directory.mkdir()
        self._thread = threading.Thread(target=self._supervise)
        self._thread.start()

    def _supervise(self):
        with open(self._directory / "errors", "w") as errors:
            while True:
                with self._lock:
                    if self._stopping.is_set():
                        return
                    self._process = subprocess.Popen(
                        self._command,
                        stdout=subprocess.PIPE,
                        stderr=errors,
                        text=True,
                        cwd=self._directory,
                        env={**os.environ, "HOME": str(self._directory)},
                    )
                with self._process:
                    for line in self._process.stdout:  # libraries write there, too
                        if line.startswith("value="):
                            self.values.append(parse_value(line))
                self._stopping.wait(1)

    def close(self):
        with self._lock:
            self._stopping.set()
            if self._process:
                self._process.kill()
        self._thread.join()
        self._own_address.close()


class RealFleet:
    def __init__(self, admin, key, instances):
        self.admin, self.config_address, self.instances = admin, key, instances

    def wait_all_run_with(self, value):
        def run():
            states = {
                instance["ip"]: instance["state"]
                for instance in self.admin.items("/v1/instances", address=self.config_address)
            }
            return all(
                instance.values[-1:] == [value] and states.get(instance.address) == "running"
                for instance in self.instances
            )

        wait_until(run, f"all instances run with {value}", 120)

    def roll_out(self, value, every):
        steps = SteppedRollout(self.admin, self.config_address, value, every)
        return wait_until(steps.outcome, f"the steps of {value} end", 120), steps.reason

    def check_harmless_changes(self, count):
        for number in range(count):
            outcome, reason = self.roll_out(f"good-{number}", "1s")
            assert outcome == "published", reason
        self.wait_all_run_with(f"good-{count - 1}")

    def check_bad_change(self):
        before = self.instances[0].values[-1]
        outcome, reason = self.roll_out("bad", "1h")
        assert outcome == "stopped", reason
        self.wait_all_run_with(before)
        affected = [instance.address for instance in self.instances if "bad" in instance.values]
        print(f"{len(affected)} got it: {reason}")
        assert 1 <= len(affected) <= 2


@pytest.fixture
def make_fleet(tmp_path, node, app):
    """make_fleet(count, command) → a running fleet; command(number, address, directory, access key) starts an instance."""

    def make(count, command):
        admin, config_address = log_in(node), f"prod/{app}/default/application.properties"
        admin.publish(config_address, content("old"))
        token, instances = make_key(admin, app, environment="prod")["key"], []
        for number in range(count):
            address, directory = f"127.0.7.{number + 1}", tmp_path / f"instance{number}"
            instances.append(Instance(directory, node, address, command(number, address, directory, token)))
            closing.callback(instances[-1].close)
            wait_until(lambda: instances[-1].values, "the instance has started", 60)
        fleet = RealFleet(admin, config_address, instances)
        fleet.wait_all_run_with("old")
        return fleet

    with contextlib.ExitStack() as closing:
        yield make


def test_ten_java_clients_of_apollo(tmp_path, node, app, make_fleet):
    jvm = [*java(tmp_path, "apollo", TESTS / "apollo_clients/Instance.java"), *SMALL_JVM]

    def command(number, address, directory, token):
        properties = {
            "app.id": app,
            "host.ip": address,
            "apollo.meta": f"http://{address}:{node.port}/apollo/prod",
            "apollo.cache-dir": directory,
            "apollo.access-key.secret": token,
        }
        return [*jvm, *(f"-D{name}={value}" for name, value in properties.items()), "Instance"]

    fleet = make_fleet(10, command)
    fleet.check_harmless_changes(20)
    fleet.check_bad_change()


def test_ten_java_clients_of_nacos(tmp_path, node, app, make_fleet):
    """Half of them use gRPC, and half HTTP."""
    source = TESTS / "nacos_clients/NacosInstance.java"
    jvms = [java(tmp_path / item, "nacos", source, f"-Dnacos.version={item}") for item in ("2.5.2", "1.4.8")]

    def command(number, address, directory, token):
        properties = dict.fromkeys(("user.home", "JM.LOG.PATH", "JM.SNAPSHOT.PATH"), directory)
        properties["com.alibaba.nacos.client.local.ip"] = address
        options = [f"-D{name}={value}" for name, value in properties.items()]
        return [*jvms[number % 2], *SMALL_JVM, *options, "NacosInstance", f"{address}:{node.port}", app, token]

    fleet = make_fleet(10, command)
    fleet.check_harmless_changes(20)
    fleet.check_bad_change()


def test_agollo_is_not_taken_for_lost_when_it_asks_instead_of_waiting(tmp_path, node, app, make_fleet):
    program = tmp_path / "agollo"
    go(TESTS / "apollo_clients", program, "./instance")

    def command(number, address, directory, token):
        return [program, f"http://{address}:{node.port}/apollo/prod", app, token, address]

    make_fleet(5, command).check_harmless_changes(5)
