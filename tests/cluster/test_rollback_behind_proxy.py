"""A rollback to a time on three nodes behind HAProxy."""

from harness.accounts import make_key
from harness.changes import start_gray
from harness.client import Client, config_path
from harness.load_balancer import LoadBalancer

ADDRESS = "prod/shop/default/a.yaml"


def test_all_nodes_end_a_gray_release_by_a_rollback_after_a_change_of_leader(make_cluster, tmp_path):
    cluster = make_cluster()
    balancer = LoadBalancer(tmp_path / "balancer", [node.port for node in cluster])
    try:
        admin = Client(balancer.start(), cluster.token, validate=False)
        earlier = admin.publish(ADDRESS, b"a: good\n")["revision"]
        token = make_key(admin, "shop")["key"]
        gray = start_gray(admin, ADDRESS, "a: bad\n", labels=["blue"])

        def contents():
            cluster.wait_caught_up()
            headers = {"X-Config-Labels": "blue"}
            return {Client(node, token).get(config_path(ADDRESS), headers=headers, expect=200).body for node in cluster}

        assert contents() == {b"a: bad\n"}
        target = {"scope": "prod/shop", "to": earlier}
        seen = admin.get("/v1/rollback", query=target, expect=200).json()
        assert [(change["number"], change["configs"]) for change in seen["stops"]] == [(gray["number"], [ADDRESS])]
        cluster[cluster.wait_leader()].restart()
        cluster.wait_caught_up()
        admin.post("/v1/rollback", query=target | {"previewed": seen["revision"]}, expect=200)
        assert contents() == {b"a: good\n"}
    finally:
        balancer.close()
