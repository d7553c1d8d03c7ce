"""A gray release with automatic steps, as the person who has started it sees it."""

import http.client
import time
import uuid

from harness.client import config
from harness.fleet import content, value_in
from harness.node import wait_until

NAME = {"gray": "canary"}


def insist(client, method, path, body=None, **query):
    """Repeats a request until the cluster answers it. A change is made once."""
    headers = {} if method == "GET" else {"Idempotency-Key": str(uuid.uuid4())}

    def attempt():
        try:
            answer = client.send(method, path, body, query=query, headers=headers)
        except (OSError, http.client.HTTPException):
            return None
        return answer if answer.status < 500 else None

    return wait_until(attempt, f"{method} {path} is answered")


class Steps:
    """Starts to send `value` to the instances of a fleet's config: in the default steps, unless `plan` has others."""

    def __init__(self, client, key, value, every, plan=None, **rule):
        self.client, self.key, self.value = client, key, value
        self.reason = None  # why it was stopped
        self.last_shown = None
        self.began = time.time()
        body = {"content": content(value), "steps": {"every": every, **(plan or {})}, **rule}
        answer = insist(client, "PUT", f"/v1/gray/{key}", body, **NAME)
        assert answer.status == 201, answer

    def _get(self, path, **query):
        answer = insist(self.client, "GET", path, consistency="strong", **query)
        assert answer.status == 200, answer
        return answer

    def shown(self):
        """None after its end."""
        self.last_shown = next(iter(self._get("/v1/gray", address=self.key).json()["items"]), None)
        return self.last_shown

    def outcome(self):
        """One of "published", "abandoned" and "paused"; None while it runs."""
        if shown := self.shown():
            self.reason = shown.get("problem")
            return "paused" if shown["held"] else None
        if value_in(self._get(config(self.key)).text) == self.value:
            return "published"
        changes = self._get("/v1/changes", application=self.key.split("/")[1]).json()["items"]
        self.reason = next(each["comment"] for each in changes if each["action"] == "gray.abandon")
        return "abandoned"

    def abandon(self):
        insist(self.client, "DELETE", f"/v1/gray/{self.key}", **NAME)

    def expect(self, outcome, fleet, seconds=60):
        """Waits for its end."""
        actual = fleet.wait_for(self.outcome, f"the steps of {self.value} end", seconds)
        assert actual == outcome, f"{self.value} is {actual}: {self.reason}\n{fleet.timeline(self.began)}"
        return self
