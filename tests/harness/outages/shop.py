"""The stage of a scenario: a node, and web servers that are supervised and get traffic. All scenarios have this setup."""

import concurrent.futures
import contextlib
import http.client
import itertools
import json
import subprocess
import sys
import threading
import time

from harness import ROOT, TESTS
from harness.accounts import make_key
from harness.changes import read
from harness.client import config_path, log_in
from harness.node import BINARY, KILL_WITH_PARENT, Node, environment, free_port, wait_until
from harness.outages.scenarios import STEP_SECONDS

SIZE = 10
REQUESTS_PER_STEP = 100  # for each instance
PROBE_SECONDS = STEP_SECONDS / 6  # Kubernetes probes every 10 s
ADDRESS = "prod/shop/default/shop.json"


class Instance:
    """One server with its supervisor, and with the part of a load balancer that sends it requests."""

    def __init__(self, shop, number):
        self._scenario, self._number, self._port = shop.scenario, number, free_port()
        self.directory = shop.directory / f"shop-{number}"
        self.directory.mkdir()
        self._variables = environment(
            self.directory,
            PYTHONPATH=f"{TESTS}:{ROOT}/clients/python/src",
            CONFIG_CENTER_SERVER=shop.node.url,
            CONFIG_CENTER_TOKEN=shop.token,
            CONFIG_CENTER_INSTANCE=self.directory.name,
            CONFIG_CENTER_LABELS=shop.scenario.labels(number),
            CONFIG_CENTER_HEALTH_URL=f"http://127.0.0.1:{self._port}/healthz",
            CONFIG_CENTER_METRICS_URL=f"http://127.0.0.1:{self._port}/metrics",
        )
        self.process, self.is_ready, self._ended = None, False, threading.Event()
        for work in (self._supervise, self._send_requests):
            threading.Thread(target=work, daemon=True).start()

    @property
    def was_reached(self):
        """Whether the server has ever loaded the change."""
        return (self.directory / "reached").exists()

    def _spawn(self, *command):
        with open(self.directory / "log", "ab") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            return subprocess.Popen([*KILL_WITH_PARENT, *command], env=self._variables, cwd=self.directory, **streams)

    def _supervise(self):
        """Its processes are killed when this thread ends."""
        scenario = self._scenario
        command = [sys.executable, "-m", "harness.outages.server", scenario.name, str(self._number), str(self._port)]
        if scenario.via == "run":
            command = [BINARY, "run", "--from", ADDRESS, "--restart", "--", *command]
        if scenario.via == "agent":
            self._spawn(BINARY, "agent", "--file", f"{ADDRESS}={self.directory}/shop.json")
        for backoff in (0, 1, 2, 4, 8, 16, 30, 30):  # as in Kubernetes
            self.process = self._spawn(*command)
            while self.process.poll() is None and not self._ended.wait(0.1):
                pass
            if self._ended.wait(0.3 + backoff * PROBE_SECONDS if scenario.restarts else None):
                return

    def _send_requests(self):
        def succeeds(path):
            try:
                connection.request("GET", path)
                (response := connection.getresponse()).read()
                return response.status == 200
            except OSError, http.client.HTTPException:
                connection.close()
                return False

        connection, next_probe = http.client.HTTPConnection("127.0.0.1", self._port, timeout=PROBE_SECONDS), 0
        while not self._ended.wait(STEP_SECONDS / REQUESTS_PER_STEP):
            if time.monotonic() > next_probe:
                is_healthy = succeeds("/healthz")
                self.is_ready |= is_healthy
                next_probe = time.monotonic() + PROBE_SECONDS * self.is_ready
            if is_healthy and not (self.directory / "unannounced").exists():
                succeeds("/order")
        connection.close()

    def close(self):
        self._ended.set()


class Shop:
    """An application in an environment that requires the default steps, shortened. It has no guard."""

    def __init__(self, scenario, directory):
        self.scenario, self.directory, self.node = scenario, directory, Node(directory / "node")
        self.instances, self._numbers, self._is_over = [], itertools.count(), threading.Event()

    def start(self):
        self._admin = log_in(self.node.start())
        self._admin.publish(ADDRESS, json.dumps(self.scenario.good))
        self.token = make_key(self._admin, "shop", environment="prod")["key"]
        self._admin.put("/v1/environments/prod", {"steps": {"interval": f"{STEP_SECONDS}s"}}, expect=200)
        for _ in range(SIZE):
            self.add_instance()

    def add_instance(self):
        self.instances.append(instance := Instance(self, next(self._numbers)))
        wait_until(lambda: instance.is_ready, f"the server in {instance.directory} is ready")

    def remove_instance(self, instance):
        self.instances.remove(instance)
        instance.process.terminate()
        instance.process.wait()
        instance.close()

    def wait(self, steps):
        """Lets time pass in the scenario. Raises CancelledError once the change has ended."""
        if self._is_over.wait(steps * STEP_SECONDS):
            raise concurrent.futures.CancelledError

    def wait_for_event(self, event):
        while not (self.directory / event).exists():
            self.wait(0.01)

    def published_values(self):
        return self._admin.post("/v1/merged/prod/shop/default", {}, expect=200).json()["values"]

    def make_change(self):
        """Returns the change once it has ended and is no longer baking. If it could not begin, its state is "refused"."""
        path = config_path(f"prod/shop/default/{self.scenario.config}")
        values = self.scenario.changed
        response = self._admin.delete(path) if values is None else self._admin.put(path, json.dumps(values))
        if 400 <= response.status < 500:
            return {"state": "refused", "stop": response.json()["error"]}

        def find_end():
            change = read(self._admin, response.json()["changes"][0])
            if change["state"] == "published":
                (self.directory / "published").touch()
            is_baking = change["state"] == "published" and "baking_until" in change
            if change["state"] != "rolling_out" and not is_baking:
                return change
            time.sleep(0.5)  # Many scenarios run at once.

        with concurrent.futures.ThreadPoolExecutor(1) as thread:
            meanwhile = thread.submit(self.scenario.meanwhile, self)
            try:
                change = wait_until(find_end, "the change ends", 20 * STEP_SECONDS)
            finally:
                self._is_over.set()
        with contextlib.suppress(concurrent.futures.CancelledError):
            meanwhile.result()
        return change

    def close(self):
        for instance in self.instances:
            instance.close()
        self.node.close()
