"""Changes of whole environments and applications reach all nodes."""

from harness.client import Client, config_path


def test_copy_promotion_and_deletion_each_at_another_node(make_cluster):
    cluster = make_cluster()
    first, second, third = (Client(node, cluster.token) for node in cluster)
    first.publish("dev/shop/default/a.yaml", b"a: 1\n")
    first.publish("dev/shop/default/b.yaml", b"b: 1\n", secret="true")
    second.post("/v1/environments/qa", {"from": "dev"}, expect=200)
    assert third.get(config_path("qa/shop/default/b.yaml"), query={"consistency": "strong"}).body == b"b: 1\n"
    assert third.post("/v1/promote", {"from": "qa", "to": "prod", "take": ["*"]}, expect=200).json()["saved"]
    first.delete("/v1/applications/shop", query={"with_configs": "true"}, expect=200)
    for client in (first, second, third):
        assert client.items("/v1/configs", consistency="strong") == []
        assert client.items("/v1/drafts", consistency="strong") == []
