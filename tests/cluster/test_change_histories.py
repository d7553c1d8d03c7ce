"""Replays random histories of changes on three nodes while the leader changes. After each action, every protocol must
serve each instance what the reference model says. src/store/state/changes/model_test.cc writes the histories."""

import base64
import itertools
import json

import pytest

from harness import ROOT, changes
from harness.client import Client, config_path

LINES = [json.loads(line) for line in (ROOT / "tests/data/change_histories.jsonl").read_text().splitlines()]
HISTORIES = [(app, [action for _, action in lines]) for app, lines in itertools.groupby(LINES, lambda line: line[0])]
# Not every protocol has labels, so addresses stand for those of the model.
AUDIENCES = {"blue": "10.0.0.1-10.0.0.2", "green": "10.0.0.2-10.0.0.3"}
NAMES = [f"{name}.yaml" for name in "abcdz"]


class Reader:
    """One instance on one node. Each method returns its configs by name."""

    def __init__(self, node, app, access_key, ip):
        self.client, self.app, self.ip = Client(node, access_key, validate=False), app, ip

    def get(self, path, expect=(200, 404), **query):
        return self.client.get(path, query=query, headers={"X-Forwarded-For": self.ip}, expect=expect)

    def each(self, request, content=lambda response: response.text):
        responses = {name: request(name) for name in NAMES}
        return {name: content(response) for name, response in responses.items() if response.status == 200}

    @staticmethod
    def by_name(values):
        """Each config has one key, which is named like it."""
        return {f"{key}.yaml": f"{key}: {value}\n" for key, value in values.items()}

    def library(self):
        path, headers = f"/v1/merged/prod/{self.app}/default", {"X-Forwarded-For": self.ip}
        return self.by_name(self.client.post(path, {}, headers=headers, expect=200).json()["values"])

    def native(self):
        return self.each(lambda name: self.get(config_path(f"prod/{self.app}/default/{name}")))

    def apollo(self):
        return self.each(
            lambda name: self.get(f"/apollo/prod/configs/{self.app}/default/{name}", ip=self.ip),
            lambda response: response.json()["configurations"]["content"],
        )

    def nacos(self):
        return self.each(lambda name: self.get("/nacos/v1/cs/configs", dataId=name, group=self.app, tenant="prod"))

    def spring(self):
        return self.each(lambda name: self.get(f"/spring/prod/{self.app}/default/default/{name}"))

    def consul(self):
        pairs = self.get(f"/v1/kv/prod/{self.app}/", expect=200, recurse="").json()
        return {pair["Key"].rpartition("/")[2]: base64.b64decode(pair["Value"]).decode() for pair in pairs}

    PROTOCOLS = (library, native, apollo, nacos, spring, consul)


def perform(admin, reviewer, app, numbers, action):
    """Appends the change that it makes, if any, to `numbers`."""
    kind, expect = action["do"], (200, 201, 202) if action["accepted"] else (403, 412)
    headers = {"X-Config-Emergency": "test"} if action.get("emergency") else {}
    if kind == "policy":
        steps = {"percents": [40, 100], "interval": "1h"} if action["steps"] else None
        return admin.put("/v1/environments/prod", {"approvals": action["approvals"], "steps": steps}, expect=expect)
    if kind in ("open", "gray"):
        edits = [
            {"address": f"prod/{app}/default/{name}", **({"content": content} if content else {"remove": True})}
            for name, content in action["edits"].items()
        ]
        body = {"title": f"change {len(numbers)}", "edits": edits}
        if kind == "gray":
            audience = {"ip_ranges": [AUDIENCES[action["label"]]], "percent": 100, "steps": None}
            body["targeting"] = audience | ({"name": action["name"]} if action["name"] else {})
        response = admin.post(changes.CHANGES, body, expect=expect)
        if action["accepted"]:
            numbers.append(response.json()["number"])
        return response
    number = numbers[action["change"]]
    if kind in ("approve", "close"):
        return changes.review(reviewer if kind == "approve" else admin, changes.read(admin, number), kind, expect)
    if kind == "roll_back":
        response = admin.post("/v1/rollback", query={"change": number}, headers=headers, expect=expect)
        numbers.append(changes.read(admin, number)["rolled_back_by"])
        return response
    # The model does not know the check for values that were stopped, which a deletion can trip.
    body = {"force": True} if kind == "publish" else {}
    return admin.post(changes.change_path(number, kind), body, headers=headers, expect=expect)


@pytest.mark.parametrize("histories", [HISTORIES[::2], HISTORIES[1::2]], ids=["odd", "even"])
def test_every_protocol_serves_what_the_model_says(make_cluster, histories):
    cluster = make_cluster(protocols_nacos="true", server_trusted_proxies="127.0.0.0/8")
    first = cluster.client(1)
    first.put("/v1/users/zhang", {"password": "a good password"}, expect=201)
    first.post("/v1/users/zhang/grants", {"role": "publisher"}, expect=200)
    token = first.post("/v1/login", {"username": "zhang", "password": "a good password"}, expect=200).json()["token"]
    nodes = itertools.cycle(cluster.nodes)
    for app, actions in histories:
        access_key = first.post("/v1/keys", {"application": app}, expect=201).json()["key"]
        numbers = []
        for index, action in enumerate(actions):
            if index == len(actions) // 2:
                leader = cluster.wait_leader()
                cluster[leader].kill()
                cluster.wait_leader(other_than=leader)
                cluster[leader].start()
            number = next(nodes)
            cluster.wait_caught_up()
            perform(cluster.client(number), Client(cluster[number], token), app, numbers, action)
            cluster.wait_caught_up()
            for instance, expected in enumerate(action["reads"], 1):
                reader = Reader(cluster[next(nodes)], app, access_key, f"10.0.0.{instance}")
                for protocol in Reader.PROTOCOLS if expected else ():
                    assert protocol(reader) == expected, (app, index, reader.ip, protocol.__name__)
    cluster.wait_converged()
