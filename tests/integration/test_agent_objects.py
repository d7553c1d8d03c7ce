"""The agent keeps ConfigMaps and Secrets up to date and restarts workloads; config-center deploy kubernetes secret."""

import base64
import re

import pytest
import yaml

from authority import Authority
from client import config
from kubernetes_api import ACCOUNT, KubernetesApi
from node import free_port
from test_agent import reader, start  # noqa: F401 (fixtures)

OWNED = {"metadata": {"annotations": {"config-center/owner": ACCOUNT}}}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture
def api(command, authority, tmp_path):
    api = KubernetesApi(tmp_path / "serviceaccount", authority)
    command.variables.update(api.variables)
    yield api
    api.close()


@pytest.fixture
def settings(tmp_path):
    """settings(object, …) → the arguments of an agent that looks at its objects very often."""

    def write(*objects):
        (tmp_path / "agent.yaml").write_text(yaml.safe_dump({"resync_interval": "50ms", "objects": list(objects)}))
        return "agent", "--config", tmp_path / "agent.yaml"

    return write


@pytest.fixture
def begin(request, settings):
    """begin(object, …) → a running agent."""
    return lambda *objects: request.getfixturevalue("start")(*settings(*objects))


@pytest.fixture
def once(request, settings):
    """once(object, …) → the log of one update."""
    return lambda *objects, expect=0: (
        request.getfixturevalue("reader")(*settings(*objects), "--once", expect=expect).stderr
    )


def wait_for_data(agent, api, name, data):
    agent.wait_for(lambda: api.data(name) == data, f"{name} has {data}")


def restarts(api, workload):
    return api.requests.count(("patch", workload))


def checksums(api, workload):
    return api.objects[workload]["spec"]["template"]["metadata"]["annotations"]


def test_objects_follow_configs_and_are_mended(api, begin, admin, key):
    admin.publish(key, b"pool: {size: 1}\nold: x\n")
    api.change("deployments/shop", {})
    agent = begin({"config_map": "a", "files": [key]}, {"secret": "a", "variables": key, "restart": "deployment/shop"})
    agent.says("restart requested")
    assert api.data("secrets/a") == {"POOL_SIZE": "1", "OLD": "x"}
    api.renew_token()
    admin.publish(key, b"pool: {size: 2}\n")
    agent.wait_for(lambda: restarts(api, "deployments/shop") == 2, "the second restart")
    assert api.data("secrets/a") == {"POOL_SIZE": "2"}
    assert api.data("configmaps/a") == {"application.yaml": "pool: {size: 2}\n"}

    api.change("configmaps/a", {"data": {"application.yaml": "", "b": ""}, "metadata": {"labels": {"team": "a"}}})
    wait_for_data(agent, api, "configmaps/a", {"application.yaml": "pool: {size: 2}\n"})
    assert api.objects["configmaps/a"]["metadata"]["labels"]["team"] == "a"
    api.delete("secrets/a")
    wait_for_data(agent, api, "secrets/a", {"POOL_SIZE": "2"})
    assert agent.end() == 0 and restarts(api, "deployments/shop") == 2


def test_last_good_content_stays_and_is_mended(api, begin, admin, key):
    admin.publish(key, b"a: 1\n")
    agent = begin({"config_map": "a", "variables": key})
    wait_for_data(agent, api, "configmaps/a", {"A": "1"})
    admin.publish(key, b"a: password\n", secret="true")
    agent.says("never written to a ConfigMap")
    admin.delete(config(key), expect=(200, 204))
    agent.says("there is no config")
    api.delete("configmaps/a")
    wait_for_data(agent, api, "configmaps/a", {"A": "1"})
    assert ("patch", "configmaps/a") not in api.requests


def test_workloads_restart_once_for_each_change_also_after_a_crash(api, once, admin, key):
    workloads = {"deployments/a": "deployment/a", "statefulsets/b": "statefulset/b", "daemonsets/c": "daemonset/c"}
    for name in workloads:
        api.change(name, {})
    objects = [
        {kind: name, "variables": key, "restart": list(workloads.values())}
        for kind, name in [("config_map", "a" * 253), ("secret", "a")]
    ]
    admin.publish(key, b"a: 1\n")
    once(*objects)
    assert all(len(name.partition("/")[2]) <= 63 for name in checksums(api, "deployments/a"))
    admin.publish(key, b"a: 1 # only a comment\n")
    once(*objects)
    assert [restarts(api, name) for name in workloads] == [1, 1, 1]

    # No restart with half of a change.
    admin.publish(key, b"a: 2\n")
    api.forbidden = {("patch", "secrets/a")}
    assert f"{ACCOUNT} may not patch secret/a" in once(*objects, expect=1)
    assert [restarts(api, name) for name in workloads] == [1, 1, 1]
    # The agent ends between the objects and a restart.
    api.forbidden = {("patch", "deployments/a")}
    once(*objects, expect=1)
    assert api.data("secrets/a") == {"A": "2"} and [restarts(api, name) for name in workloads] == [1, 2, 2]
    api.forbidden = set()
    once(*objects)
    assert [restarts(api, name) for name in workloads] == [2, 2, 2]


def test_checksum_of_a_secret_cannot_be_computed_from_a_guess(api, once, admin, key):
    admin.publish(key, b"password: 1\n")
    api.change("deployments/a", {})
    once(*({"secret": name, "variables": key, "restart": "deployment/a"} for name in "ab"))
    assert len(set(checksums(api, "deployments/a").values())) == 2


def test_objects_of_others_are_not_changed(api, once, admin, key):
    admin.publish(key, b"a: 1\n")
    wanted, theirs = {"config_map": "a", "variables": key}, {"data": {"theirs": "1"}}
    api.before_write = lambda: api.change("configmaps/a", theirs)
    assert "status 409" in once(wanted, expect=1)
    assert f"kubectl annotate --overwrite configmap/a config-center/owner={ACCOUNT}" in once(wanted, expect=1)
    api.change("configmaps/a", OWNED)
    api.before_write = lambda: api.change("configmaps/a", {"metadata": {"annotations": {"config-center/owner": "b"}}})
    assert "status 409" in once(wanted, expect=1)
    assert api.data("configmaps/a") == theirs["data"]
    api.before_write = lambda: None
    api.change("configmaps/a", {**OWNED, "immutable": True})
    assert "is immutable" in once(wanted, expect=1)
    api.change("configmaps/a", {"immutable": None})
    once(wanted)
    assert api.data("configmaps/a") == {"A": "1"}


def test_older_configs_do_not_replace_newer_ones(api, once, admin, key):
    revision = admin.publish(key, b"a: 1\n")["revision"]
    once({"config_map": "a", "variables": key})
    assert int(api.objects["configmaps/a"]["metadata"]["annotations"]["config-center/revision"]) >= revision
    newer = {"annotations": {"config-center/revision": str(revision + 1000)}}
    api.change("configmaps/a", {"metadata": newer, "data": {"A": "2"}})
    assert "only knows revision" in once({"config_map": "a", "variables": key}, expect=1)
    assert api.data("configmaps/a") == {"A": "2"}
    api.change("configmaps/a", {"metadata": {"annotations": {"config-center/timeline": "before a restore"}}})
    once({"config_map": "a", "variables": key})
    assert api.data("configmaps/a") == {"A": "1"}


def test_last_copy_does_not_replace_configs_of_another_timeline(api, once, settings, request, admin, key):
    admin.publish(key, b"a: 1\n")
    wanted = {"config_map": "a", "variables": key}
    once(wanted)
    restored = {"annotations": {"config-center/revision": "1", "config-center/timeline": "after a restore"}}
    api.change("configmaps/a", {"metadata": restored, "data": {"A": "2"}})
    away = ("--server", f"http://127.0.0.1:{free_port()}", "--start-timeout", "1ms")
    refused = request.getfixturevalue("reader")(*settings(wanted), "--once", *away, expect=1)
    assert "was restored or replaced" in refused.stderr
    assert api.data("configmaps/a") == {"A": "2"}


def test_api_server_must_be_known_and_trusted(api, command, once, admin, key, tmp_path):
    admin.publish(key, b"a: 1\n")
    (tmp_path / "serviceaccount/ca.crt").write_bytes(Authority(tmp_path / "other").certificate.read_bytes())
    assert "not trusted" in once({"secret": "a", "variables": key}, expect=1)
    del command.variables["KUBERNETES_SERVICE_HOST"]
    assert "only be written from a pod" in once({"secret": "a", "variables": key}, expect=1)
    assert not api.requests


def test_random_secret_never_changes_a_value(api, command):
    output = command(
        "deploy", "kubernetes", "secret", "keys", "--key", "a", "--key", "b", "--label", "team=shop"
    ).stdout
    first = api.data("secrets/keys")
    assert all(re.fullmatch("[0-9a-f]{64}", first[key]) and first[key] not in output for key in "ab")
    assert first["a"] != first["b"] and api.objects["secrets/keys"]["metadata"]["labels"] == {"team": "shop"}
    assert command.json("deploy", "kubernetes", "secret", "keys", "--key", "a")["added"] == []

    def add_at_the_same_time():
        api.before_write = lambda: None
        api.change("secrets/keys", {"data": {"c": base64.b64encode(b"theirs").decode()}})

    api.before_write = add_at_the_same_time
    assert command.json("deploy", "kubernetes", "secret", "keys", "--key", "c", "--key", "d")["added"] == ["d"]
    assert api.data("secrets/keys").items() > {**first, "c": "theirs"}.items()
    command("deploy", "kubernetes", "secret", "keys", "--key", "a/b", expect=2)
