"""The people and programs that use a cluster through its load balancer while it is upgraded, and what they must see.

Nothing here starts or stops a node, so it does not depend on how the cluster is installed."""

import contextlib
import itertools
import types

from harness import changes, real_clients
from harness.client import Client, config_path, log_in
from harness.cluster.nemesis import verify_history, wait_for_changes
from harness.cluster.workload import HEALTHY_TIMEOUT, Workload
from harness.node import wait_until
from harness.real_clients import ADDRESS, RealClient, content
from harness.released_data import GRAY, fetch_body, load_recorded
from harness.upgrade import baseline

RECORDED = load_recorded()


# The nodes are upgraded first, so programs still have the agent and the libraries of the baseline.
def baseline_agent(client):
    return real_clients.agent(client, baseline.PROGRAM)


def baseline_python_library(client):
    return real_clients.python_library(client, baseline.extract(client.directory, "clients/python", "examples/python"))


CLIENTS = [
    real_clients.apollo_java,
    real_clients.nacos_http,
    real_clients.nacos_grpc,
    real_clients.spring_config,
    real_clients.consul_go,
    baseline_agent,
    baseline_python_library,
    real_clients.event_stream,
]
STEPS = {"instances": 1, "percents": [50, 100], "interval": "5s"}
SMALL_LOAD = {"writers": 2, "readers": 1, "watchers": 2, "streamers": 1, "pause": 0.1}


def is_failure(status, log_line):
    # A stopping node sends a waiting library elsewhere with 503: docs/reference/client-protocol.md. The termination
    # state "----" excludes the 503 of a load balancer that has reached no node.
    if status == 503 and "POST /v1/merged/" in log_line and " ---- " in log_line:
        return False
    return status not in (200, 201, 202, 204, 304, 404, 412)


class EntryPoint:
    """A load balancer, as a Workload needs it: a cluster of one node, whose starts are unknown."""

    starts = None

    def __init__(self, balancer, token):
        self.host, self.port, self.token, self.nodes = balancer.host, balancer.port, token, {0: self}


class Shop:
    """`cluster` has the data of the released backup: in prod, each change needs an approval."""

    def __init__(self, cluster, balancer, directory):
        self.cluster, self.balancer, self._directory = cluster, balancer, directory
        self.clients, self._numbers = [], itertools.count(1)
        self.value = "first"  # of the config that the clients follow
        self._stages = []  # those that were checked, and not undone by a restore
        directory.mkdir()

    def start(self):
        """Starts a client of each protocol."""
        self.log_in()
        self._publish(self._open(ADDRESS, content(self.value)))
        self.admin.put("/v1/environments/prod", {"steps": STEPS}, expect=200)
        for kind in CLIENTS:
            self._start_client(kind)
        return self

    def close(self):
        for client in self.clients:
            client.close()

    def log_in(self):
        self.admin = Client(self.balancer, self.cluster.token, validate=False)
        self._author = log_in(self.balancer, "maria", RECORDED["passwords"]["maria"], validate=False)

    def _start_client(self, kind):
        number = next(self._numbers)
        location = self._directory / str(number), f"127.0.7.{number}"
        client = RealClient(kind, *location, self.balancer, RECORDED["keys"]["valid"])
        self.clients.append(client)
        client.wait_for_value(self.value, 60)

    @contextlib.contextmanager
    def in_use(self, stage):
        """The body runs under publishes, reads and watches, in the middle of a rollout to the real clients, and while a
        secret waits for its approval. No request may fail, and each node must have all of it afterwards."""
        responses = len(self.balancer.responses())
        values = {client: len(client.values) for client in self.clients}
        entry = EntryPoint(self.balancer, self.cluster.token)
        workload = Workload(entry, stage, prefix=f"dev/{stage}/default/", timeout=HEALTHY_TIMEOUT, **SMALL_LOAD).start()
        try:
            secret = f"prod/billing/default/{stage}.properties"
            request = self._open(secret, f"password={stage}\n", secret=True)
            rollout = self._start_rollout(stage)
            yield
            wait_for_changes(workload)
            self._publish(request, expect=(200, 202))  # It takes the steps unless it is known to have no instances.
            self._wait_finished(request)
            self._wait_published(rollout, stage)
        finally:
            workload.stopping.set()
        workload.stop()

        assert workload.failed_requests == []
        statuses = self.balancer.responses()[responses:]
        assert len(statuses) > len(workload.operations) / 2, "the load balancer logs the requests"
        assert [line for status, line in statuses if is_failure(status, line)] == []
        for client, before in values.items():
            assert [value for value, _ in client.values[before:]] == [stage], client.kind.__name__

        print(f"{stage}: {len(statuses)} requests over HTTP; ", end="")
        workload.cluster = self.cluster  # from here on, it asks each node directly
        new = self.admin.put(config_path(f"dev/{stage}/other/new"), "new", expect=201).json()
        verify_history(self.cluster, workload, skipped_releases=new["release"] - 1)
        self._stages.append(types.SimpleNamespace(name=stage, secret=secret, load=workload, history=workload.final()))
        self.check_data()

    def check_data(self):
        """Each node has the recorded configs with their secrets and gray release, and what each stage has added."""
        for node in self.cluster:
            admin = self.cluster.client(node.number)
            for path, earlier in RECORDED["answers"].items():
                if path.startswith("/v1/configs/") and "?gray=" not in path:
                    assert fetch_body(admin, path) == earlier, f"node {node.number}: {path}"
            assert admin.get(config_path(GRAY), headers={"X-Config-Labels": "beta"}).json() == {"checkout": "new"}
            assert admin.read(ADDRESS).text == content(self.value)
            for stage in self._stages:
                assert admin.read(stage.secret).text == f"password={stage.name}\n"
        for stage in self._stages:
            assert stage.load.final() == stage.history

    def expect_restore(self, value):
        """The cluster was restored to a time before all stages, at which the clients had `value`. Returns the keys of
        the configs that the stages had left."""
        self.log_in()
        lost = {ADDRESS, *(stage.secret for stage in self._stages)}
        lost |= {key for stage in self._stages for key, releases in stage.history.items() if releases[-1].content}
        self.value, self._stages = value, []
        for client in self.clients:
            client.wait_for_value(value, 60)
        for address in lost - {ADDRESS}:
            self.admin.get(config_path(address), expect=404)
        self.check_data()
        return lost

    def _open(self, key, text, **kwargs):
        return changes.open_change(self._author, key, text, **kwargs)

    def _publish(self, request, expect=200):
        changes.review(self.admin, request)
        return changes.publish(self._author, request, expect).json()

    def _start_rollout(self, value):
        """Returns its change when the first instance has the value."""
        change = self._publish(self._open(ADDRESS, content(value)), expect=202)
        wait_until(lambda: any(client.value == value for client in self.clients), f"an instance gets {value}")
        assert changes.read(self.admin, change)["state"] == "rolling_out"
        return change

    def _wait_finished(self, change):
        def poll_finished():
            body = changes.read(self.admin, change)
            return body["state"] != "rolling_out" and body

        end = wait_until(poll_finished, f"change {change['number']} ends", 60)
        assert end["state"] == "published", end

    def _wait_published(self, rollout, value):
        self._wait_finished(rollout)
        self.value = value
        for client in self.clients:
            client.wait_for_value(value)
