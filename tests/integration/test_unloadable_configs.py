"""A config that a node cannot load fails alone and by name, in every protocol, until it gets a new release."""

import pytest

from harness.changes import open_change, publish, read, review, start_gray
from harness.client import config_path, log_in, releases_path
from harness.errors import has_reason
from harness.state_file import edited_state

BROKEN, HEALTHY = "dev/shop/default/application.properties", "dev/cart/default/application.properties"
UNLOADABLE = "config_center_unloadable_configs"
DAMAGE = {
    "content": "UPDATE release SET content = x'00' WHERE version = 2",
    "edit": "UPDATE change_edit SET content = x'00'",
}
READS = [
    "/v1/configs/dev/{app}/default/application.properties",
    "/v1/merged/dev/{app}/default",
    "/v1/export/dev/{app}",
    "/v1/kv/dev/{app}/default/application.properties",
    "/v1/kv/dev/{app}/?recurse",
    "/apollo/dev/configs/{app}/default/application",
    "/apollo/dev/configfiles/json/{app}/default/application",
    "/nacos/v1/cs/configs?tenant=dev&group={app}&dataId=application.properties",
    "/spring/dev/{app}/default",
]


@pytest.fixture(params=DAMAGE)
def node(request, make_node):
    node = make_node(protocols_nacos="true")
    admin = log_in(node)
    for address, content in [(HEALTHY, "a=0"), (BROKEN, "a=1"), (BROKEN, "a=2")]:
        admin.publish(address, content)
    start_gray(admin, BROKEN, "a=3", percent=10)
    node.stop()
    with edited_state(node) as state:
        assert state.execute(DAMAGE[request.param]).rowcount == 1
    return node.start()


def test_only_its_reads_fail(node):
    admin = log_in(node, validate=False)
    for path in READS:
        admin.get(path.format(app="cart"), expect=200)
        assert BROKEN in admin.get(path.format(app="shop"), expect=500).text, path
    assert has_reason(admin.get(config_path(BROKEN)), "config_unloadable", address=BROKEN)
    assert [config["address"] for config in admin.items("/v1/configs")] == [HEALTHY, BROKEN]
    admin.get("/v1/changes", expect=200)
    assert node.metrics()[UNLOADABLE] == 1


@pytest.mark.parametrize(
    ("repair", "content"), [(("publish", BROKEN, "--file", "-"), b"a=2"), (("rollback", BROKEN, "1"), b"a=1")]
)
def test_a_new_release_repairs_it(node, cli, repair, content):
    admin = log_in(node)
    admin.put("/v1/environments/dev", {"steps": {}}, expect=200)
    cli(*repair, input="a=2")
    assert admin.read(BROKEN).body == content
    assert node.metrics()[UNLOADABLE] == 0
    assert log_in(node.restart()).read(BROKEN).body == content


def test_its_repair_is_reviewed_like_any_change(node):
    admin = log_in(node)
    admin.put("/v1/users/li", {"password": "a good password"}, expect=201)
    admin.post("/v1/users/li/grants", {"role": "publisher"}, expect=200)
    reviewer = log_in(node, "li", "a good password")
    admin.put("/v1/environments/dev", {"approvals": 1}, expect=200)
    assert admin.put(config_path(BROKEN), "a=4").status == 403
    request = open_change(admin, BROKEN, "a=4")
    assert "+a=4" in read(reviewer, request)["edits"][0]["diff"]
    review(reviewer, request)
    publish(admin, request)
    assert admin.read(BROKEN).body == b"a=4"


def test_verification_of_a_backup_names_it(node, cli):
    backup = cli.json("backup", "create", "--data-dir", node.data)["file"]
    assert BROKEN in cli("backup", "verify", backup, "--data-dir", node.data, expect=1).stderr


def test_it_cannot_be_restored_by_a_rollback_or_get_a_gray_release(node):
    admin = log_in(node)
    refused = admin.post("/v1/changes", {"edits": [{"address": BROKEN, "content": "a=5"}], "targeting": {"percent": 1}})
    assert has_reason(refused, "config_unloadable")
    admin.publish(BROKEN, "a=4")
    is_intact = admin.get(config_path(BROKEN), query={"release": 2}).status == 200
    admin.post(releases_path(BROKEN), query={"rollback": 2}, expect=200 if is_intact else 500)
    admin.publish(HEALTHY, "a=the log goes on")


def test_a_backup_with_it_can_be_restored(node, cli):
    backup = cli.json("backup", "create", "--data-dir", node.data)["file"]
    log_in(node).publish(BROKEN, "a=4")
    node.stop()
    cli("backup", "restore", backup, "--data-dir", node.data, "--replace", "--yes")
    admin = log_in(node.start())
    assert admin.read(HEALTHY).body == b"a=0"
    response = admin.get(config_path(BROKEN))
    assert response.body == b"a=2" or has_reason(response, "config_unloadable")
