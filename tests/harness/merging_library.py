"""A program that reads merged configs as our client libraries do."""

import threading

from harness.client import Client


class MergingLibrary(threading.Thread):
    """Follows the protocol of the libraries, and refuses a snapshot without a positive `pool`."""

    def __init__(self, node, token, scope, name, selection):
        super().__init__(name=name, daemon=True)
        self.client, self.path, self.body = Client(node, token, validate=False), f"/v1/merged/{scope}", dict(selection)
        self.values, self.stopping = None, threading.Event()
        self.has_polled = False  # whether the node has answered a wait, which is short the first time

    def run(self):
        while not self.stopping.is_set():
            try:
                response = self.client.send("POST", self.path, self.body, headers={"X-Config-Instance": self.name})
            except OSError:
                return
            if response.status == 204:
                self.has_polled, self.body["wait"] = True, "20s"
            if response.status != 200:
                self.stopping.wait(0 if response.status == 204 else 0.2)
                continue
            snapshot = response.json()
            self.body.update(after=snapshot["cursor"], refusal="pool must be positive")
            self.body.setdefault("wait", "1ms")
            if snapshot["values"].get("pool", 0) > 0:
                del self.body["refusal"]
                self.body["applied"], self.values = snapshot["cursor"], snapshot["values"]
