"""An application at a server, as its developer sees it."""

import itertools
import json

from harness.accounts import make_key
from harness.client import log_in
from harness.conformance.subjects import values
from harness.node import wait_until
from harness.steps import insist

_numbers = itertools.count(1)


class Application:
    """Has a name that no other test uses, and an access key. Its usual config is order.yaml."""

    def __init__(self, admin, environment="prod"):
        self.admin, self.environment, self.name = admin, environment, f"shop-{next(_numbers)}"
        self.path = f"{environment}/{self.name}"
        self.config = self.key_of("order.yaml")
        self.renew_access_key()

    @classmethod
    def at(cls, node):
        return cls(log_in(node))

    def renew_access_key(self):
        self.access_key = make_key(self.admin, self.name, environment=self.environment)

    def revoke_access_key(self):
        self.admin.delete(f"/v1/keys/{self.access_key['id']}", expect=200)

    def key_of(self, name):
        """`name` is that of a config, or CLUSTER/NAME."""
        return f"{self.path}/{name if '/' in name else f'default/{name}'}"

    def publish(self, *content, secret=None, **more):
        """Publishes values() as order.yaml. Also works during an election."""
        text = json.dumps(values(*content, **more), ensure_ascii=False)
        answer = insist(self.admin, "PUT", f"/v1/configs/{self.config}", text, secret=secret)
        assert answer.status in (200, 201, 202), answer
        return answer.json()

    def commit(self, contents):
        """Publishes {name: text} in one commit. None deletes a config."""
        changes = [
            {"address": self.key_of(name), **({"delete": True} if text is None else {"content": text})}
            for name, text in contents.items()
        ]
        self.admin.post("/v1/configs", {"configs": changes}, expect=200)

    def wait_state(self, programs, state, reason=""):
        """Waits until the list of instances shows this about the newest release. Returns {name: item}."""

        def shown(name):
            item = listed.get(name, {})
            if state == "refused":
                return item.get("state") == state and reason in item["refusal"]["reason"]
            return item.get("state") == state and not item["behind"]

        def all_are_shown():
            listed.update((each.get("instance"), each) for each in self.admin.items("/v1/instances", address=self.config))
            return all(shown(each.name) for each in programs)

        listed = {}
        try:
            wait_until(all_are_shown, f"all instances are shown as {state} {reason}", 12)
        except AssertionError as error:
            others = {each.name: listed.get(each.name) for each in programs if not shown(each.name)}
            raise AssertionError(f"{error}: {others}") from None
        return listed
