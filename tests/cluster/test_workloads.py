"""Tokens of workloads at all nodes."""

from harness.client import Client, config_path
from harness.token_issuer import FakeIssuer, get_when_keys_loaded, pod

ADDRESS = "dev/shop/default/a.yaml"


def test_every_node_accepts_the_token_until_its_key_is_revoked(make_cluster):
    with FakeIssuer() as issuer:
        cluster = make_cluster(workloads_issuers=issuer.setting)
        admin = cluster.client(cluster.wait_leader())
        rule = {"issuer": "ci", "claims": {"kubernetes.io/namespace": ["shop"]}}
        created = admin.post(
            "/v1/keys", {"application": "shop", "role": "publisher", "workload": rule}, expect=201
        ).json()
        cluster.wait_converged()
        token = issuer.token(**pod("shop"))
        pods = [Client(cluster[number], token, validate=False) for number in cluster.nodes]
        for number, item in enumerate(pods):
            assert get_when_keys_loaded(item).status == 200
            item.publish(ADDRESS, f"a: {number}\n")
        cluster.wait_converged()
        streams = [entry.events(config_path(ADDRESS)) for entry in pods]
        assert all(stream.next()["data"]["release"] == 3 for stream in streams)
        admin.delete(f"/v1/keys/{created['id']}", expect=200)
        assert all(stream.next() is None for stream in streams)
        for number in cluster.nodes:
            records = cluster.client(number).items("/v1/audit", action="config.publish")
            assert ["pod/name=web-0" in record["message"] for record in records] == [True] * 3
