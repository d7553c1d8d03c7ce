"""An application whose programs follow the client protocol, for tests of baking and of experiments."""

import contextlib
import secrets
import threading
import time

from harness.accounts import make_key
from harness.changes import read
from harness.client import Client
from harness.node import wait_until

STEPS = {"percents": [100], "interval": "1s", "bake_time": "1h"}
OLD, NEW = "pool: 1\nport: 80\npassword: first-one\n", "pool: 2\nport: 80\npassword: first-one\n"


class Program(threading.Thread):
    """Serves 20 requests for each poll, and only reads `port` at its start. A supervisor restarts it."""

    def __init__(self, shop, name, token):
        super().__init__(daemon=True)
        self.shop, self.name, self.token = shop, name, token
        self.values, self.pools, self.poll_count = None, [], 0
        self.is_stopping = self.is_restarting = self.has_started = False
        self.start()

    def post(self, body):
        path, headers = f"/v1/merged/{self.shop.scope}/default", {"X-Config-Instance": self.name}
        while not self.is_stopping:
            with (
                contextlib.suppress(OSError),
                contextlib.closing(Client(self.shop.node, self.token, validate=False)) as client,
            ):
                if (response := client.post(path, body, headers=headers)).status in (200, 204):
                    return response
            time.sleep(0.2)
        return None

    def run(self):
        while not self.is_stopping:
            self.run_process()
            self.has_started = False
            time.sleep(0 if self.is_stopping else 1)

    def run_process(self):
        counts, report, port = {"completed": 0, "failed": 0, "slow": 0}, {}, None
        process = {"id": secrets.token_hex(8), "says_goodbye": True, "requests": counts}
        while self.shop.is_reachable.wait() and (response := self.post({**report, "process": process})):
            if response.status == 200:
                snapshot = response.json()
                report |= {"after": snapshot["cursor"], "wait": "1s", "refusal": "no"}
                if port is None and not self.shop.starts(snapshot["values"]):
                    return
                if not self.shop.refuses(self, snapshot["values"]):
                    self.values, port = snapshot["values"], port or snapshot["values"]["port"]
                    self.pools.append(self.values["pool"])
                    keys = ["port"] * (self.values["port"] != port)
                    report |= {"applied": snapshot["cursor"], "refusal": "", "restart_keys": keys}
            self.has_started = True
            if self.is_restarting or self.shop.exits(self.values):
                self.is_stopping, self.is_restarting = not self.is_restarting, False
                process["goodbye"] = True
                Client(self.shop.node, self.token, validate=False).post(
                    f"/v1/merged/{self.shop.scope}/default",
                    {"process": process},
                    headers={"X-Config-Instance": self.name},
                )
                return
            counts["completed"] += 20
            counts["failed"] += 10 if self.shop.fails(self.values) or self.name in self.shop.bad_hosts else 0
            self.poll_count += 1


class Shop:
    """An application in an environment of its own, with programs that have a past."""

    def __init__(self, node, admin, name, size=3):
        self.node, self.admin, self.name, self.scope = node, admin, name, f"{name}/{name}"
        self.address = f"{self.scope}/default/application.yaml"
        self.fails, self.refuses = lambda values: False, lambda program, values: False
        self.starts, self.exits, self.bad_hosts = lambda values: True, lambda values: False, set()
        self.is_reachable = threading.Event()
        self.is_reachable.set()
        admin.put(f"/v1/environments/{name}", {}, expect=201)
        admin.publish(self.address, OLD)
        self.token = make_key(admin, name, environment=name)["key"]
        self.programs = [Program(self, f"shop-{number}", self.token) for number in range(size)]
        self.wait_for_polls(3)
        self.set_policy(steps=STEPS)

    def close(self):
        self.is_reachable.set()
        for program in self.programs:
            program.is_stopping = True
        for program in self.programs:
            program.join()

    def wait_for_polls(self, count):
        goals = {program: program.poll_count + count for program in self.programs}
        wait_until(lambda: all(program.poll_count >= goal for program, goal in goals.items()), "the programs poll")

    def set_policy(self, **policy):
        self.admin.put(f"/v1/environments/{self.name}", policy, expect=200)

    def wait_for(self, number, predicate, description):
        return wait_until(lambda: predicate(change := read(self.admin, number)) and change, description, 120)

    def publish(self, content=NEW, address=None, **query):
        """Returns the number of the change, once it is baking."""
        number = self.admin.publish(address or self.address, content, expect=202, **query)["changes"][0]["number"]
        self.wait_for(number, lambda change: "baking_until" in change, "the change bakes")
        return number

    def wait_for_experiment(self, number, result):
        def find(change):
            return change.get("evidence", {}).get("experiment", {}).get("result") == result

        return self.wait_for(number, find, f"an experiment is {result}")["evidence"]["experiment"]

    def wait_until_all_have(self, pool):
        wait_until(lambda: all(program.values["pool"] == pool for program in self.programs), "all have one content")

    def start_refusing_program(self, token=None):
        self.refuses = lambda program, values: program.name == "new" and values["pool"] != 1
        self.programs.append(Program(self, "new", token or self.token))

    def wait_for_stop(self, number):
        return self.wait_for(number, lambda change: "stop" in change, "the change fails")

    def content(self):
        return self.admin.read(self.address).body.decode()
