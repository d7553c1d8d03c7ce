"""The preview of a mapping knows the names that instances have sent to other nodes."""

from harness.client import Client


def test_names_the_instances_of_other_nodes(make_cluster):
    cluster = make_cluster()
    first, second, third = (Client(node, cluster.token, validate=False) for node in cluster)
    address = "dev/shop/default/application.yaml"
    first.publish(address, b"a: 1\n")
    first.put("/v1/mappings/spring-label/develop", {"target": "default"}, expect=201)
    second.get("/spring/dev/shop/default/develop", headers={"X-Config-Instance": "labelled"}, expect=200)
    third.get("/spring/dev/shop/default", headers={"X-Config-Instance": "plain"}, expect=200)
    preview = first.delete("/v1/mappings/spring-label/develop", query={"dry_run": "true"}, expect=200).json()
    assert preview["losses"] == [{"address": address, "count": 1, "instances": ["labelled"]}]
