"""The stage of a story: a node that requires the default steps, shortened, and supervised programs of service.py."""

import contextlib
import dataclasses
import itertools
import json
import signal
import subprocess
import sys
import threading
import time

from harness import ROOT, TESTS
from harness.accounts import make_key
from harness.changes import read
from harness.client import log_in
from harness.node import BINARY, KILL_WITH_PARENT, Node, environment, free_port, wait_until
from harness.outages.scenarios import STEP_SECONDS
from harness.outages.shop import ADDRESS
from harness.outages.stories import Config


class Instance:
    """One program with its supervisor."""

    def __init__(self, stage, number):
        self.directory, port = stage.directory / f"shop-{number}", free_port()
        self.directory.mkdir()
        self._variables = environment(
            self.directory,
            PYTHONPATH=f"{TESTS}:{ROOT}/clients/python/src",
            CONFIG_CENTER_SERVER=stage.node.url,
            CONFIG_CENTER_TOKEN=stage.token,
            CONFIG_CENTER_INSTANCE=self.directory.name,
            CONFIG_CENTER_METRICS_URL=f"http://127.0.0.1:{port}/metrics" if stage.story.page else "",
        )
        self.process, self.is_removed, self._ended = None, False, threading.Event()
        threading.Thread(target=self._supervise, args=(stage.story, number, port), daemon=True).start()

    def config(self):
        """The config that it runs with, or None while it is down."""
        with contextlib.suppress(FileNotFoundError):
            return Config(**json.loads((self.directory / "running").read_text()))

    def restart(self):
        old = self.process
        old.terminate()
        wait_until(lambda: self.process is not old and self.config(), f"{self.directory} runs again")

    def close(self):
        self._ended.set()

    def _spawn(self, *command):
        with open(self.directory / "log", "ab") as log:
            streams = {"stdin": subprocess.DEVNULL, "stdout": log, "stderr": log}
            return subprocess.Popen([*KILL_WITH_PARENT, *command], env=self._variables, cwd=self.directory, **streams)

    def _supervise(self, story, number, port):
        """Its processes are killed when this thread ends."""
        if story.page:
            self._spawn(BINARY, "agent", "--file", f"{ADDRESS}={self.directory}/shop.json")
        for backoff in itertools.chain((0, 1, 2), itertools.repeat(4)):  # as in Kubernetes, in units of 10 s
            self.process = self._spawn(
                sys.executable, "-m", "harness.outages.service", story.name, str(number), str(port)
            )
            while self.process.poll() is None and not self._ended.wait(0.2):
                pass
            (self.directory / "running").unlink(missing_ok=True)
            if self._ended.wait(backoff * STEP_SECONDS / 6) or self.is_removed:
                return


class Stage:
    def __init__(self, story, directory):
        self.story, self.directory, self.instances, self._numbers = story, directory, [], itertools.count()
        self.node = Node(directory / "node", server_port=free_port())

    def start(self):
        self.admin = log_in(self.node.start())
        self.admin.publish(ADDRESS, json.dumps(dataclasses.asdict(Config())))
        self.token = make_key(self.admin, "shop", environment="prod")["key"]
        steps = {"interval": f"{STEP_SECONDS}s", "bake_time": self.story.bake_time}
        self.admin.put("/v1/environments/prod", {"steps": steps}, expect=200)
        self.add(self.story.size)

    def publish(self):
        content = json.dumps(dataclasses.asdict(self.story.changed))
        self._number = self.admin.publish(ADDRESS, content, expect=202)["changes"][0]["number"]

    def add(self, count):
        for _ in range(count):
            self.instances.append(instance := Instance(self, next(self._numbers)))
            wait_until(instance.config, f"{instance.directory} runs")

    def remove(self, instance, number=signal.SIGTERM):
        self.instances.remove(instance)
        instance.is_removed = True
        instance.process.send_signal(number)
        instance.process.wait()

    def canary(self):
        def find():
            return next((each for each in self.instances if each.config() == self.story.changed), None)

        return wait_until(find, "an instance has the change")

    def restart_node(self):
        self.node.stop()
        self.wait(0.2)
        self.admin = log_in(self.node.start())

    def begin(self, event):
        (self.directory / event).touch()

    def end(self, event):
        (self.directory / event).unlink()

    def wait(self, steps):
        """Lets time pass in the story."""
        time.sleep(steps * STEP_SECONDS)

    def wait_for(self, predicate, description):
        """Returns the change, once it satisfies the predicate."""

        def find():
            if predicate(change := read(self.admin, self._number)):
                return change
            time.sleep(0.5)  # Many stories run at once.

        return wait_until(find, description, 20 * STEP_SECONDS)

    def wait_for_steps(self):
        return self.wait_for(lambda change: change["state"] != "rolling_out", "the steps end")

    def close(self):
        for instance in self.instances:
            instance.close()
        self.node.close()
