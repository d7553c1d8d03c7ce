"""An application at a server, as its developer sees it."""

import itertools
import json

from harness.accounts import make_key
from harness.client import log_in
from harness.conformance.subjects import values
from harness.node import wait_until
from harness.stepped_rollout import retry_request

_numbers = itertools.count(1)


class Application:
    """Has a name that no other test uses, and an access key. Its usual config is order.yaml."""

    def __init__(self, admin, environment="prod"):
        self.admin, self.environment, self.name = admin, environment, f"shop-{next(_numbers)}"
        self.path = f"{environment}/{self.name}"
        self.config = self.config_address("order.yaml")
        # In production, the node would undo the changes that the tests make all programs refuse.
        admin.put(f"/v1/environments/{environment}", {"production": False}, expect=(200, 201))
        self.renew_access_key()

    @classmethod
    def at(cls, node):
        return cls(log_in(node))

    def renew_access_key(self):
        self.access_key = make_key(self.admin, self.name, environment=self.environment)

    def revoke_access_key(self):
        self.admin.delete(f"/v1/keys/{self.access_key['id']}", expect=200)

    def config_address(self, name):
        """`name` is that of a config, or CLUSTER/NAME."""
        return f"{self.path}/{name if '/' in name else f'default/{name}'}"

    def publish(self, *content, secret=None, **kwargs):
        """Publishes values() as order.yaml. Also works during an election."""
        text = json.dumps(values(*content, **kwargs), ensure_ascii=False)
        response = retry_request(self.admin, "PUT", f"/v1/configs/{self.config}", text, secret=secret)
        assert response.status in (200, 201, 202), response
        return response.json()

    def commit(self, contents):
        """Publishes {name: text} in one commit. None deletes a config."""
        changes = [
            {"address": self.config_address(name), **({"delete": True} if text is None else {"content": text})}
            for name, text in contents.items()
        ]
        self.admin.post("/v1/configs", {"configs": changes}, expect=200)

    def wait_state(self, programs, state, reason=""):
        """Waits until the list of instances shows this about the latest release. Returns {name: item}."""

        def has_state(name):
            item = listed.get(name, {})
            if state == "refused":
                return item.get("state") == state and reason in item["refusal"]["reason"]
            # No program confirms the agent's file.
            is_delivery = state == "applied" and item.get("client", "").startswith("config-center-agent/")
            return item.get("state") == ("delivered" if is_delivery else state) and not item["behind"]

        def all_have_state():
            listed.update(
                (instance.get("instance"), instance)
                for instance in self.admin.items("/v1/instances", address=self.config)
            )
            return all(has_state(program.name) for program in programs)

        listed = {}
        try:
            wait_until(all_have_state, f"all instances are shown as {state} {reason}", 12)
        except AssertionError as error:
            others = {program.name: listed.get(program.name) for program in programs if not has_state(program.name)}
            raise AssertionError(f"{error}: {others}") from None
        return listed
