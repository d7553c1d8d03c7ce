"""Data directories that take minutes to fill. Each program has its own, and --keep keeps them for the next run."""

import json
import os
import shutil
import time

from common import BUILD, cpu_seconds, log_progress, use_binary
from harness.client import log_in
from harness.node import Node, wait_until

SETTINGS = {"server_timeout": "10m", "server_trusted_proxies": "127.0.0.1", "notifications_receivers": "any"}


def programs(options):
    """This build, and the other one if there is one."""
    return [BUILD / "config-center", *([options.against] if options.against else [])]


def wait_idle(node):
    """Waits until the search index is complete, and then up to 20 s for other work in the background."""
    # Builds before 1.1.0 have no index.
    wait_until(lambda: node.metrics().get("config_center_index_lag", 0) == 0, "the search index is complete", 720)
    for _ in range(40):
        before = cpu_seconds(node.process.pid)
        time.sleep(0.5)
        share = (cpu_seconds(node.process.pid) - before) / 0.5
        if share < 0.05:
            return
    log_progress(f"  the node still uses {share:.0%} of a core without requests")


class Installation:
    """One node of `binary`. If it does not exist yet, `fill(admin)` fills it, and returns its `facts`."""

    def __init__(self, directory, options, binary, name, fill):
        # Named by the path of the program, not by its content: a new build in the same place uses the same data.
        location = os.path.abspath(binary.parent).strip("/").replace("/", "-")
        self.binary, self.directory = binary, (options.keep or directory) / f"{location}-{name}"
        facts = self.directory / "facts.json"
        is_complete = facts.exists()
        if not is_complete:
            shutil.rmtree(self.directory, ignore_errors=True)
        self.node = Node(self.directory, **SETTINGS)
        if not is_complete:
            facts.write_text(json.dumps(self._build(fill)))
        self.facts = json.loads(facts.read_text())

    def _build(self, fill):
        log_progress(f"  building {self.directory}")
        admin = self.start()
        facts = fill(admin)
        wait_idle(self.node)
        counts = admin.get("/v1/cluster", expect=200).json()["counts"]
        log_progress(f"  built with {cpu_seconds(self.node.process.pid):.0f} s of the node's processor time: {counts}")
        self.node.stop()
        return facts

    def start(self):
        """Returns a client of the administrator, when the node is idle."""
        with use_binary(self.binary):
            self.node.start()
        admin = self.log_in("admin")
        wait_idle(self.node)
        return admin

    def log_in(self, user):
        client = log_in(self.node, user, validate=False)
        client.close()  # the next connection has the longer timeout
        client.timeout = 600
        return client
