"""The bytes on the wire, in both directions and with headers, when one line of a large config changes."""

import json
import random

from common import Measurement
from harness.accounts import make_key
from harness.client import Client, log_in
from harness.command import Command
from harness.counting_proxy import CountingProxy
from harness.node import Node, wait_until

ADDRESS = "prod/shop/default/application.properties"
SIZE = 500_000


def two_contents(seed):
    rng = random.Random(seed)
    lines = [f"service.setting{i:05}={rng.getrandbits(108):027x}\n" for i in range(SIZE // 49)]
    before = "".join(lines)
    changed = rng.randrange(len(lines))
    lines[changed] = f"service.setting{changed:05}=changed\n"
    return before, "".join(lines)


def bytes_to_apollo(proxy, admin, token, before, after):
    """Makes the requests of apollo-client 2.5: a poll, then a read with the release key that it has."""
    admin.publish(ADDRESS, before)
    client = Client(proxy, token, validate=False)
    incremental = client.get("/apollo/prod/incremental/services/config").status == 200
    base = "/apollo/prod/incremental" if incremental else "/apollo/prod"

    def poll(known):
        watched = json.dumps([{"namespaceName": "application", "notificationId": known}])
        query = {"appId": "shop", "cluster": "default", "notifications": watched}
        return client.get(base + "/notifications/v2", query=query, expect=200).json()[0]["notificationId"]

    def read(**query):
        return client.get(base + "/configs/shop/default/application", query=query, expect=200).json()

    first, known = read(), poll(-1)
    proxy.take()
    admin.publish(ADDRESS, after)
    poll(known)
    second = read(releaseKey=first["releaseKey"])
    changes = {change["key"]: change["newValue"] for change in second.get("configurationChanges", [])}
    keys = second.get("configurations") or first["configurations"] | changes
    assert keys == dict(line.split("=") for line in after.splitlines())
    return proxy.take()


def bytes_to_agent(proxy, admin, token, before, after, directory):
    admin.publish(ADDRESS, before)
    command, file = Command(directory, proxy, CONFIG_CENTER_TOKEN=token), directory / "application.properties"
    with command.start("agent", "--file", f"{ADDRESS}={file}") as agent:
        try:
            wait_until(lambda: file.exists() and file.read_text() == before, "the agent has the first content")
            proxy.take()
            admin.publish(ADDRESS, after)
            wait_until(lambda: file.read_text() == after, "the agent has the change")
            return proxy.take()
        finally:
            agent.terminate()


def measure_transfer(directory, options):
    before, after = two_contents(options.seed)
    node = Node(directory / "transfer").start()
    admin = log_in(node, validate=False)
    token = make_key(admin, "shop", environment="prod")["key"]
    with CountingProxy(node) as proxy:
        sent = {
            "Apollo's client": bytes_to_apollo(proxy, admin, token, before, after),
            "the agent": bytes_to_agent(proxy, admin, token, before, after, directory / "transfer-agent"),
        }
    node.stop()
    return [
        Measurement(
            f"bytes sent for one changed line in 500 kB, to {client}",
            f"{count:,} B",
            f"{len(after):,} B",
            count / len(after),
            maximum=0.02,
            unit="×",
        )
        for client, count in sent.items()
    ]
