"""A gray release with automatic steps, as the person who has started it sees it."""

import http.client
import time
import uuid

from harness.changes import CHANGES, change_path
from harness.fleet import content
from harness.node import wait_until


def retry_request(client, method, path, body=None, **query):
    """Repeats a request until the cluster answers it. A change is made once."""
    headers = {} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}

    def attempt():
        try:
            response = client.send(method, path, body, query=query, headers=headers)
        except OSError, http.client.HTTPException:
            return None
        return response if response.status < 500 else None

    return wait_until(attempt, f"{method} {path} is answered")


class SteppedRollout:
    """Starts to send `value` to the instances of a fleet's config: in the default steps, unless `plan` has others."""

    def __init__(self, client, key, value, every, plan=None, **rule):
        self.client, self.config_address, self.value = client, key, value
        self.reason = None  # why it was stopped or paused, in English
        self.last_status = None
        self.started_at = time.time()
        targeting = {"name": "canary", "steps": {"interval": every, **(plan or {})}, **rule}
        body = {"edits": [{"address": key, "content": content(value)}], "targeting": targeting}
        response = retry_request(client, "POST", CHANGES, body)
        assert response.status == 201, response
        self.number = response.json()["number"]

    def fetch_status(self):
        """The change, or None after its end. `last_status` has it in either case."""
        response = retry_request(self.client, "GET", change_path(self.number), consistency="strong", brief="true")
        assert response.status == 200, response
        self.last_status = response.json()
        return self.last_status if self.last_status["state"] in ("rolling_out", "paused") else None

    def outcome(self):
        """One of "published", "stopped" and "paused"; None while it runs."""
        self.fetch_status()
        state, stop = self.last_status["state"], self.last_status.get("stop")
        self.reason = stop["description"]["message"] if stop else self.last_status.get("problem")
        return None if state == "rolling_out" else state

    def stop(self):
        retry_request(self.client, "POST", change_path(self.number, "stop"), {})

    def expect(self, outcome, fleet, seconds=60):
        """Waits for its end."""
        actual = fleet.wait_for(self.outcome, f"the steps of {self.value} end", seconds)
        assert actual == outcome, f"{self.value} is {actual}: {self.reason}\n{fleet.timeline(self.started_at)}"
        return self
