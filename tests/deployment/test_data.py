"""Rolls back an installation with its data after its nodes have changed."""

import pytest

from harness.deployment.installation import VIRTUAL_IP, Installation

HOSTS = ["app1", "app2", "app3", "app4", "app5", "lb1", "lb2"]
COMPONENTS = f"""  load_balancer: {{hosts: [lb1, lb2], virtual_address: {VIRTUAL_IP}/24, interface: eth0, router_id: 62}}
  app: {{hosts: [app1, app2, app3]}}
backup: {{priority: normal}}  # other beds may keep the machine busy
"""


@pytest.fixture
def shop(testbed, packages, tmp_path):
    installation = Installation(testbed, tmp_path, COMPONENTS)
    installation("deploy", "apply", "--package", packages.good, "--no-verify")
    installation.wait_for_virtual_ip()
    return installation


def test_all_nodes_are_rolled_back_also_after_scaling_and_failed_upgrades(shop, packages):
    path = "/v1/configs/dev/shop/default/a.txt"
    shop.request("PUT", path, b"before")
    shop("deploy", "scale", "out", "--host", "app4,app5")
    shop("deploy", "scale", "in", "--host", "app1,app5", "--yes")
    shop("deploy", "apply", "--package", packages.other)
    shop.request("PUT", path, b"after")
    for _ in range(3):
        assert "all steps were undone" in shop("deploy", "apply", "--package", packages.broken, expect=1)
    assert path.removeprefix("/v1/configs/") in shop("deploy", "rollback", "--restore-data", "--yes")
    assert shop.request("GET", path)[1] == b"before"
    assert shop.pending_steps() == []
    for host in ("app2", "app3", "app4"):
        reported = shop.testbed.run(
            host, "/opt/config-center/current/bin/config-center node health --for-writes --server http://127.0.0.1:8848"
        )
        assert "ok" in reported
    shop("deploy", "destroy", "--name", "shop")
