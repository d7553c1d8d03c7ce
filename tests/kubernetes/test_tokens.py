"""Tokens of real service accounts in place of access keys: docs/users/workloads.md."""

import contextlib
import json
import re
import time

import pytest
import yaml

from harness import ROOT
from harness.client import Client, config_path, log_in
from harness.errors import has_reason
from harness.kubernetes.kube import RESTRICTED, eventually
from harness.node import Node
from harness.token_issuer import get_when_keys_loaded

ADDRESS = "prod/shop/default/application.yaml"
AGENT = "/app/config-center-agent"


@pytest.fixture(scope="module")
def release(make_namespace, images):
    return make_namespace().install(images.server, values={"replicas": 1})


@pytest.fixture
def key_id(release, namespace):
    """A key for the service account web, which is created."""
    namespace.kubectl("create", "serviceaccount", "web")
    release.admin.publish(ADDRESS, "color: green\n")
    claim = f"sub=system:serviceaccount:{namespace.name}:web"
    created = release.cli(
        "key", "create", "shop", "--all-environments", "--issuer", "kubernetes", "--claim", claim, "-o", "json"
    )
    return json.loads(created)["id"]


def start_documented_pod(namespace, release, images):
    """With the agent as its program. The container `shell` sees the same files."""
    pod = yaml.safe_load(
        re.search(r"```yaml\n(apiVersion.*?)```", (ROOT / "docs/users/workloads.md").read_text(), re.S)[1]
    )
    pod["metadata"]["namespace"] = namespace.name
    spec, shared = pod["spec"], {"name": "configs", "mountPath": "/configs"}
    spec["securityContext"] = {"runAsUser": 10001}
    spec["terminationGracePeriodSeconds"] = 1
    spec["volumes"].append({"name": "configs", "emptyDir": {}})
    web = spec["containers"][0]
    web.update(image=images.agent, command=[AGENT, "--file", f"{ADDRESS}=/configs/a.yaml"], securityContext=RESTRICTED)
    web["env"][0]["value"] = release.url
    web["volumeMounts"].append(shared)
    shell = {"name": "shell", "image": "busybox:local", "command": ["sleep", "3600"], "securityContext": RESTRICTED}
    spec["containers"].append({**shell, "volumeMounts": web["volumeMounts"]})
    namespace.apply(pod)
    namespace.wait_ready("web")


def exec_in_pod(namespace, file):
    return namespace.kubectl("exec", "web", "-c", "shell", "--", "cat", file, check=False)


def test_a_pod_reads_with_its_projected_token_until_the_key_is_revoked(release, namespace, images, key_id):
    start_documented_pod(namespace, release, images)
    eventually(lambda: exec_in_pod(namespace, "/configs/a.yaml") == "color: green\n", "the agent has written the file")
    release.admin.publish(ADDRESS, "color: blue\n")
    eventually(lambda: exec_in_pod(namespace, "/configs/a.yaml") == "color: blue\n", "the agent has the change")

    pod = Client(release, exec_in_pod(namespace, "/var/run/secrets/config-center/token"), validate=False)
    pod.put(config_path(ADDRESS), "color: red\n", expect=403)
    (record,) = eventually(lambda: release.admin.items("/v1/audit", actor=f"key:{key_id}"), "the refusal is recorded")
    assert f":{namespace.name}:web kubernetes.io/pod/name=web" in record["message"]

    default_token = "/var/run/secrets/kubernetes.io/serviceaccount/token"
    api_server_client = Client(release, exec_in_pod(namespace, default_token), validate=False)
    assert "workloads.audiences" in api_server_client.get(config_path(ADDRESS), expect=401).error[1]
    once = f"--once --no-copy --token-file {default_token} --file {ADDRESS}=/configs/b.yaml".split()
    with pytest.raises(AssertionError) as failed:
        namespace.exec("web", AGENT, *once, container="web")
    assert has_reason(str(failed.value), "token_for_other_audience")
    other = namespace.kubectl("create", "token", "default", "--audience", "config-center-prod").strip()
    Client(release, other, validate=False).get(config_path(ADDRESS), expect=401)

    release.cli("key", "revoke", key_id, "--yes")
    eventually(
        lambda: has_reason(namespace.logs("web", "web"), "workload_key_unusable"), "the watch of the agent has ended"
    )
    assert "eyJ" not in namespace.logs("web", "web") + release.namespace.logs(release.pods[0])


def test_a_node_outside_of_the_cluster_uses_a_file_with_its_keys(namespace, tmp_path):
    issuer = json.loads(namespace.kubectl("get", "--raw", "/.well-known/openid-configuration"))["issuer"]
    (tmp_path / "east.json").write_text(namespace.kubectl("get", "--raw", "/openid/v1/jwks"))
    issuers = json.dumps([{"name": "east", "issuer": issuer, "jwks_file": str(tmp_path / "east.json")}])
    with contextlib.closing(Node(tmp_path / "node", workloads_issuers=issuers).start()) as node:
        rule = {"issuer": "east", "claims": {"kubernetes.io/namespace": [namespace.name]}}
        log_in(node).post("/v1/keys", {"application": "shop", "workload": rule}, expect=201)
        token = namespace.kubectl("create", "token", "default", "--audience", "config-center").strip()
        assert get_when_keys_loaded(Client(node, token)).status == 200


@pytest.mark.stress
def test_the_agent_goes_on_with_the_token_that_the_kubelet_renews(release, namespace, images, key_id):
    start_documented_pod(namespace, release, images)
    first = Client(release, exec_in_pod(namespace, "/var/run/secrets/config-center/token"), validate=False)
    while first.get("/v1/whoami", expect=(200, 401)).status == 200:
        time.sleep(5)
    assert "expired" in first.get("/v1/whoami").error[1]
    release.admin.publish(ADDRESS, "color: blue\n")
    eventually(lambda: exec_in_pod(namespace, "/configs/a.yaml") == "color: blue\n", "the agent has the change")
    assert "cannot check" not in namespace.logs("web", "web")
