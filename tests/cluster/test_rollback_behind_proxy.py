"""A rollback to a time on three nodes behind HAProxy."""

from harness.accounts import make_key
from harness.client import Client, config
from harness.load_balancer import LoadBalancer

KEY = "prod/shop/default/a.yaml"


def test_all_nodes_end_a_gray_release_by_a_rollback_after_a_change_of_leader(make_group, tmp_path):
    group = make_group()
    balancer = LoadBalancer(tmp_path / "balancer", [node.port for node in group])
    try:
        admin = Client(balancer.start(), group.token, checked=False)
        then = admin.publish(KEY, b"a: good\n")["revision"]
        token = make_key(admin, "shop")["key"]
        admin.put("/v1/gray/" + KEY, {"content": "a: bad\n", "labels": ["blue"]}, query={"gray": "blue"}, expect=201)

        def contents():
            group.wait_caught_up()
            headers = {"X-Config-Labels": "blue"}
            return {Client(node, token).get(config(KEY), headers=headers, expect=200).body for node in group}

        assert contents() == {b"a: bad\n"}
        target = {"scope": "prod/shop", "to": then}
        seen = admin.get("/v1/rollback", query=target, expect=200).json()
        assert seen["abandons"] == [{"address": KEY, "name": "blue"}]
        group[group.wait_leader()].restart()
        group.wait_caught_up()
        admin.post("/v1/rollback", query=target | {"previewed": seen["revision"]}, expect=200)
        assert contents() == {b"a: good\n"}
    finally:
        balancer.close()
