"""An access key does not bring back what a person has taken away, in any protocol: docs/users/pipelines.md."""

import base64
import hashlib
import urllib.parse

import pytest

from harness.accounts import make_key
from harness.changes import CHANGES, stop
from harness.client import Client, config_path, releases_path
from harness.command import Command
from harness.errors import has_reason
from harness.nacos_grpc import NacosGrpc
from harness.node import Node, free_port


@pytest.fixture(scope="module")
def node(tmp_path_factory):
    node = Node(tmp_path_factory.mktemp("keys"), protocols_nacos="true", protocols_nacos_grpc_port=free_port()).start()
    yield node
    node.stop()
    node.check_log()


class Script:
    """Writes one config with an access key. Each protocol's method deletes for None, and returns "" or the refusal."""

    def __init__(self, node, admin, app):
        self.node, self.admin, self.address = node, admin, f"dev/{app}/default/a.properties"
        self.token = make_key(admin, app, role="publisher")["key"]
        self.http = Client(node, self.token, validate=False)
        self.nacos_name = {"tenant": "dev", "group": app, "dataId": "a.properties"}

    @staticmethod
    def refusal(response):
        assert response.text != "false"
        return "" if response.status < 300 else response.text

    def published(self):
        response = self.admin.get(config_path(self.address), expect=(200, 404))
        return response.text if response.status == 200 else None

    def native(self, content):
        path = config_path(self.address)
        return self.refusal(self.http.delete(path) if content is None else self.http.put(path, content))

    def consul(self, content, **query):
        method = "DELETE" if content is None else "PUT"
        return self.refusal(self.http.send(method, f"/v1/kv/{self.address}", content, query=query))

    def consul_transaction(self, content, verb="set", index=0):
        operation = {"Verb": "delete-tree", "Key": self.address}
        if content is not None:
            operation |= {"Verb": verb, "Value": base64.b64encode(content.encode()).decode(), "Index": index}
        return self.refusal(self.http.put("/v1/txn", [{"KV": operation}]))

    def nacos(self, content, **parameters):
        form = self.nacos_name | parameters | {"accessToken": self.token, "content": content or ""}
        target = "/nacos/v1/cs/configs?" + urllib.parse.urlencode(form)
        return self.refusal(self.http.send("DELETE" if content is None else "POST", target, b""))

    def nacos_grpc(self, content):
        grpc = NacosGrpc(self.node.host, self.node.settings["protocols_nacos_grpc_port"], self.token)
        kind = "ConfigRemoveRequest" if content is None else "ConfigPublishRequest"
        response = grpc.request(kind, self.nacos_name | {"content": content})
        grpc.close()
        return "" if response["success"] else response["message"]


@pytest.fixture
def script(node, admin, app):
    return Script(node, admin, app)


@pytest.fixture(params=["native", "consul", "consul_transaction", "nacos", "nacos_grpc"])
def write(script, request):
    return getattr(script, request.param)


@pytest.fixture
def rolled_back(script, cli):
    """The script has written pool=0 over pool=4, and a person has rolled that back."""
    assert script.consul("pool=4") == script.consul("pool=0") == ""
    cli("rollback", script.address, "--yes")
    return script


def test_a_rollback_holds_and_a_new_value_passes(rolled_back, write):
    for content in ("pool=0", "b=1\npool = 0"):
        assert has_reason(write(content), "pipeline_rolled_back", author="admin")
    assert rolled_back.published() == "pool=4"
    assert write("pool=5") == ""


def test_a_rollback_still_holds_after_corrected_values(rolled_back, write):
    assert write("pool=5") == write("pool=6") == write("pool=7") == ""
    assert has_reason(write("pool=0"), "pipeline_rolled_back", author="admin")
    assert write("pool=5") == ""


def test_the_writes_of_another_access_key_do_not_end_the_check(rolled_back, write, node, admin, app):
    other = Script(node, admin, app)
    assert other.consul("pool=5") == other.consul("pool=6") == other.consul("pool=7") == write("pool=8") == ""
    assert has_reason(write("pool=0"), "pipeline_rolled_back", author="admin")


def test_a_script_that_writes_often_notices_a_person_in_between(script, write, admin):
    assert write("pool=1") == write("pool=2") == write("pool=3") == ""
    admin.publish(script.address, "pool=4")
    assert write("pool=5") == ""
    assert has_reason(write("pool=3"), "pipeline_changed_by_hand", author="admin")


@pytest.mark.parametrize("target", ["{address} 2", "{scope} --to {revision}", "--change {change}"])
def test_a_script_rolls_back_a_rollback_only_with_force(rolled_back, admin, node, tmp_path, target):
    rollback, bad, _ = admin.items(releases_path(rolled_back.address))
    scope = rolled_back.address.removesuffix("/default/a.properties")
    words = target.format(
        address=rolled_back.address, scope=scope, revision=bad["revision"], change=rollback["change"]
    ).split()
    run = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=rolled_back.token)
    refused = run("rollback", *words, "--yes", expect=1).stderr
    assert has_reason(refused, "access_key_undoes_rollback", release=2) and "--force" in refused
    run("rollback", *words, "--yes", "--force")
    assert rolled_back.published() == "pool=0"


def test_a_replaced_value_stays_replaced(script, write, admin):
    assert write("url=a b\npool=4") == ""
    admin.publish(script.address, "url=a c\npool=4")
    admin.publish(script.address, "url=a c\npool=5")
    assert has_reason(write("url=a b\npool=5"), "pipeline_changed_by_hand", author="admin", version=2)
    assert write("url=a d\npool=5") == ""


def test_a_deleted_config_stays_deleted_and_a_restored_one_stays(script, write, admin):
    assert write("pool=4") == ""
    admin.delete(config_path(script.address), expect=200)
    assert has_reason(write("pool=4"), "import_config_deleted", author="admin")
    assert write("pool=5") == write(None) == ""
    admin.publish(script.address, "pool=5")
    assert has_reason(write(None), "access_key_undoes_change")
    assert script.published() == "pool=5"


def test_access_keys_may_undo_each_other_but_hide_no_rollback(rolled_back, write, node, admin, app):
    other = Script(node, admin, app)
    assert other.consul("pool=4\nb=1") == ""
    assert has_reason(write("pool=0\nb=1"), "pipeline_rolled_back")
    assert write("pool=4\nb=2") == other.consul("pool=4\nb=1") == write("pool=4\nb=2") == ""


def test_a_secret_of_others_is_not_compared_and_not_replaced(script, write, admin):
    admin.publish(script.address, "pin=1111", secret="true")
    admin.publish(script.address, "pin=2222")
    refusals = [write(f"pin={guess}") for guess in (1111, 2222, 3333)]
    assert all(has_reason(refusal, "pipeline_cannot_compare") and "pin" not in refusal for refusal in refusals)


@pytest.mark.parametrize("protocol", ["consul", "consul_transaction", "nacos"])
def test_a_compare_and_set_on_the_current_release_passes(rolled_back, admin, protocol):
    revision = admin.read(rolled_back.address).revision
    condition = {
        "consul": {"cas": revision},
        "consul_transaction": {"verb": "cas", "index": revision},
        "nacos": {"casMd5": hashlib.md5(b"pool=4").hexdigest()},
    }[protocol]
    assert getattr(rolled_back, protocol)("pool=0", **condition) == ""
    assert rolled_back.published() == "pool=0"


@pytest.mark.parametrize("is_secret", [False, True])
def test_a_person_lifts_the_refusal_as_the_error_says(rolled_back, admin, cli, is_secret):
    address = rolled_back.address
    if is_secret:
        admin.publish(address, "pool=4", secret="true")
    assert has_reason(rolled_back.consul("pool=0"), "access_key_undoes_change", key=address)
    cli("publish", address, "--file", "-", "--force", input=cli("get", address).stdout)
    assert rolled_back.consul("pool=0") == ""
    assert rolled_back.published() == "pool=0"


def test_a_beta_brings_back_neither_a_rollback_nor_a_stopped_beta(rolled_back, admin, app):
    assert has_reason(rolled_back.nacos("pool=0", betaIps="10.0.0.7"), "access_key_undoes_change")
    assert rolled_back.nacos("pool=5") == rolled_back.nacos("pool=1", betaIps="10.0.0.7") == ""
    stop(admin, admin.items(CHANGES, application=app, state="active")[0])
    assert has_reason(rolled_back.nacos("pool=1", betaIps="10.0.0.7"), "pipeline_change_stopped", author="admin")
    assert rolled_back.nacos("pool=2", betaIps="10.0.0.7") == ""


@pytest.mark.parametrize("method", ["publish", "set", "gray release", "change"])
def test_the_commands_of_a_script_stop_until_they_are_forced(script, admin, node, tmp_path, method):
    run = Command(tmp_path / "runner", node, CONFIG_CENTER_TOKEN=script.token)
    file = tmp_path / "a.properties"
    file.write_text("pool=4")
    assert script.native("pool=4") == ""
    admin.publish(script.address, "pool=5")
    words = {
        "publish": ["publish", script.address, "--file", file],
        "set": ["set", script.address, "pool=4"],
        "gray release": ["change", "open", script.address, "--name", "canary", "--percent", "100", "--file", file],
        "change": ["change", "open", script.address, "--title", "Release", "--file", file],
    }[method]
    if method == "change":
        words = ["change", "publish", run.json(*words)["number"]]
    assert has_reason(run(*words, expect=1).stderr, "pipeline_changed_by_hand", author="admin")
    run(*words, "--force")
