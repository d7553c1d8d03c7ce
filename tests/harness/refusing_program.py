"""A program that reads its application's merged configs in prod, and can refuse them."""

import contextlib
import http.client
import threading

from harness.client import Client

REASON = "pool must be positive"


class Program(threading.Thread):
    """An instance that follows the protocol of the libraries, and refuses a pool below 1."""

    def __init__(self, node, key, application, name):
        super().__init__(name=name, daemon=True)
        self.node, self.key, self.application = node, key, application
        self.values, self.offered, self.stopping = None, [], threading.Event()

    def run(self):
        body = {}
        while not self.stopping.is_set():
            client = Client(self.node, self.key, validate=False)
            with contextlib.closing(client), contextlib.suppress(OSError, http.client.HTTPException):
                while not self.stopping.is_set() and self.poll(client, body):
                    pass
            self.stopping.wait(0.2)

    def poll(self, client, body):
        path = f"/v1/merged/prod/{self.application}/default"
        response = client.post(path, body, headers={"X-Config-Instance": self.name})
        if response.status != 200:
            return response.status < 400
        snapshot = response.json()
        body.update(after=snapshot["cursor"], wait="2s")
        self.offered.append(snapshot["values"])
        if snapshot["values"].get("pool", 1) < 1:
            body["refusal"] = REASON
        else:
            body.pop("refusal", None)
            body["applied"], self.values = snapshot["cursor"], snapshot["values"]
        return True
