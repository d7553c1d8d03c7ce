"""Mappings of names are replicated state."""

from harness.client import Client
from harness.nacos_grpc import NacosGrpc
from harness.node import free_port


def test_a_mapping_reaches_the_clients_of_all_nodes(make_cluster):
    cluster = make_cluster(start=False, protocols_nacos="true")
    for node in cluster:
        node.settings["protocols_nacos_grpc_port"] = free_port()
    cluster.start()
    admin = Client(cluster[1], cluster.token)
    admin.publish("dev/shop/default/a", b"1")
    cluster.wait_caught_up()
    config = {"dataId": "a", "group": "G"}
    listener = NacosGrpc(cluster[2].host, cluster[2].settings["protocols_nacos_grpc_port"], cluster.token)
    listener.request("ConfigBatchListenRequest", {"configListenContexts": [config | {"md5": ""}]})

    admin.put("/v1/mappings/nacos-group/G", {"target": "shop"}, expect=201)
    assert listener.push()["group"] == "G"
    listener.close()
    cluster[3].kill()
    cluster[3].wipe()
    cluster[3].start()
    cluster.wait_caught_up()
    cluster.wait_converged()
    for node in cluster:
        read = Client(node, validate=False).get("/nacos/v1/cs/configs", query=config | {"accessToken": cluster.token})
        assert read.text == "1"
