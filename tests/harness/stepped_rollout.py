"""A gray release with automatic steps, as the person who has started it sees it."""

import http.client
import time
import uuid

from harness.client import config_path
from harness.fleet import content, parse_value
from harness.node import wait_until

NAME = {"gray": "canary"}


def retry_request(client, method, path, body=None, **query):
    """Repeats a request until the cluster answers it. A change is made once."""
    headers = {} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}

    def attempt():
        try:
            response = client.send(method, path, body, query=query, headers=headers)
        except (OSError, http.client.HTTPException):
            return None
        return response if response.status < 500 else None

    return wait_until(attempt, f"{method} {path} is answered")


class SteppedRollout:
    """Starts to send `value` to the instances of a fleet's config: in the default steps, unless `plan` has others."""

    def __init__(self, client, key, value, every, plan=None, **rule):
        self.client, self.config_address, self.value = client, key, value
        self.reason = None  # why it was stopped
        self.last_status = None
        self.started_at = time.time()
        body = {"content": content(value), "steps": {"every": every, **(plan or {})}, **rule}
        response = retry_request(client, "PUT", f"/v1/gray/{key}", body, **NAME)
        assert response.status == 201, response

    def _get(self, path, **query):
        response = retry_request(self.client, "GET", path, consistency="strong", **query)
        assert response.status == 200, response
        return response

    def fetch_status(self):
        """None after its end."""
        self.last_status = next(iter(self._get("/v1/gray", address=self.config_address).json()["items"]), None)
        return self.last_status

    def outcome(self):
        """One of "published", "abandoned" and "paused"; None while it runs."""
        if status := self.fetch_status():
            self.reason = status.get("problem")
            return "paused" if status["held"] else None
        if parse_value(self._get(config_path(self.config_address)).text) == self.value:
            return "published"
        changes = self._get("/v1/changes", application=self.config_address.split("/")[1]).json()["items"]
        self.reason = next(change["comment"] for change in changes if change["action"] == "gray.abandon")
        return "abandoned"

    def abandon(self):
        retry_request(self.client, "DELETE", f"/v1/gray/{self.config_address}", **NAME)

    def expect(self, outcome, fleet, seconds=60):
        """Waits for its end."""
        actual = fleet.wait_for(self.outcome, f"the steps of {self.value} end", seconds)
        assert actual == outcome, f"{self.value} is {actual}: {self.reason}\n{fleet.timeline(self.started_at)}"
        return self
