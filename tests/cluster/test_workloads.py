"""Tokens of workloads at all nodes."""

from harness.client import Client, config
from harness.token_issuer import Issuer, answer_with_keys, pod

KEY = "dev/shop/default/a.yaml"


def test_every_node_accepts_the_token_until_its_key_is_revoked(make_group):
    with Issuer() as issuer:
        group = make_group(workloads_issuers=issuer.setting)
        admin = group.client(group.wait_leader())
        rule = {"issuer": "ci", "claims": {"kubernetes.io/namespace": ["shop"]}}
        made = admin.post("/v1/keys", {"application": "shop", "role": "publisher", "workload": rule}, expect=201).json()
        group.wait_one()
        token = issuer.token(**pod("shop"))
        pods = [Client(group[number], token, checked=False) for number in group.nodes]
        for number, each in enumerate(pods):
            assert answer_with_keys(each).status == 200
            each.publish(KEY, f"a: {number}\n")
        group.wait_one()
        streams = [each.events(config(KEY)) for each in pods]
        assert all(stream.next()["data"]["release"] == 3 for stream in streams)
        admin.delete(f"/v1/keys/{made['id']}", expect=200)
        assert all(stream.next() is None for stream in streams)
        for number in group.nodes:
            records = group.client(number).items("/v1/audit", action="config.publish")
            assert ["pod/name=web-0" in record["message"] for record in records] == [True] * 3
