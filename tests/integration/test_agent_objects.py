"""The agent keeps ConfigMaps and Secrets up to date and restarts workloads; config-center deploy kubernetes secret."""

import base64
import contextlib
import json
import re

import pytest
import yaml

from harness.agent import BackgroundCommand, wait_for_state
from harness.certificates import CertificateAuthority
from harness.client import config_path
from harness.command import Command
from harness.errors import has_reason
from harness.kubernetes_api import ACCOUNT, FakeKubernetesApi
from harness.node import free_port

pytestmark = pytest.mark.ci

OWNED = {"metadata": {"annotations": {"config-center/owner": ACCOUNT}}}


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return CertificateAuthority(tmp_path_factory.mktemp("authority"))


@pytest.fixture
def api(command, authority, tmp_path):
    api = FakeKubernetesApi(tmp_path / "serviceaccount", authority)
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
def start_agent(request, settings):
    """start_agent(object, …) → a running agent."""
    return lambda *objects: request.getfixturevalue("start")(*settings(*objects))


@pytest.fixture
def run_once(request, settings):
    """run_once(object, …) → the log of one update."""
    return lambda *objects, expect=0: (
        request.getfixturevalue("reader")(*settings(*objects), "--once", expect=expect).stderr
    )


def wait_for_data(agent, api, name, data):
    agent.wait_for(lambda: api.data(name) == data, f"{name} has {data}")


def restarts(api, workload):
    return api.requests.count(("patch", workload))


def checksums(api, workload):
    return api.objects[workload]["spec"]["template"]["metadata"]["annotations"]


def test_objects_follow_configs_and_are_mended(api, start_agent, admin, address):
    admin.publish(address, b"pool: {size: 1}\nold: x\n")
    api.change("deployments/shop", {})
    agent = start_agent(
        {"config_map": "a", "files": [address]}, {"secret": "a", "variables": address, "restart": "deployment/shop"}
    )
    agent.wait_for_log("restart requested")
    assert api.data("secrets/a") == {"POOL_SIZE": "1", "OLD": "x"}
    api.renew_token()
    admin.publish(address, b"pool: {size: 2}\n")
    agent.wait_for(lambda: restarts(api, "deployments/shop") == 2, "the second restart")
    assert api.data("secrets/a") == {"POOL_SIZE": "2"}
    assert api.data("configmaps/a") == {"application.yaml": "pool: {size: 2}\n"}

    api.change("configmaps/a", {"data": {"application.yaml": "", "b": ""}, "metadata": {"labels": {"team": "a"}}})
    wait_for_data(agent, api, "configmaps/a", {"application.yaml": "pool: {size: 2}\n"})
    assert api.objects["configmaps/a"]["metadata"]["labels"]["team"] == "a"
    api.delete("secrets/a")
    wait_for_data(agent, api, "secrets/a", {"POOL_SIZE": "2"})
    assert agent.end() == 0 and restarts(api, "deployments/shop") == 2


def test_last_good_content_stays_and_is_mended(api, start_agent, admin, address):
    admin.publish(address, b"a: 1\n")
    agent = start_agent({"config_map": "a", "variables": address})
    wait_for_data(agent, api, "configmaps/a", {"A": "1"})
    admin.publish(address, b"a: password\n", secret="true")
    agent.wait_for_error("kubernetes_secret_in_config_map")
    admin.delete(config_path(address), expect=(200, 204))
    agent.wait_for_error("agent_config_not_found")
    api.delete("configmaps/a")
    wait_for_data(agent, api, "configmaps/a", {"A": "1"})
    assert ("patch", "configmaps/a") not in api.requests


@pytest.mark.parametrize(
    ("status", "message", "state"),
    [
        (403, 'User "agent" cannot patch resource "configmaps"', "running"),
        (403, 'configmaps "a" is forbidden: exceeded quota: small', "running"),
        (403, "unable to create new content in namespace shop because it is being terminated", "running"),
        (403, 'admission webhook "policy.example" denied the request: A must be 1', "refused"),
        (422, 'ConfigMap "a" is invalid: data: Too long', "refused"),
    ],
    ids=["role", "quota", "namespace", "policy", "validation"],
)
def test_a_change_is_blamed_only_for_an_error_of_its_content(api, start_agent, admin, address, status, message, state):
    admin.publish(address, b"a: 1\n")
    agent = start_agent({"config_map": "a", "variables": address})
    wait_for_state(agent, admin, address, "delivered")
    api.refusals = {("patch", "configmaps/a"): (status, message)}
    revision = admin.publish(address, b"a: 2\n")["revision"]
    # The agent has reported its first attempt before it makes the second.
    agent.wait_for(lambda: api.requests.count(("patch", "configmaps/a")) > 1, "it tries again")
    agent.wait_for_error("kubernetes_forbidden" if "cannot patch" in message else "kubernetes_refused")
    wait_for_state(agent, admin, address, state)
    if state == "running":
        api.refusals = {}
        wait_for_state(agent, admin, address, "delivered", revision)
        assert api.data("configmaps/a") == {"A": "2"} and admin.read(address).text == "a: 2\n"


def test_workloads_restart_once_for_each_change_also_after_a_crash(api, run_once, admin, address):
    workloads = {"deployments/a": "deployment/a", "statefulsets/b": "statefulset/b", "daemonsets/c": "daemonset/c"}
    for name in workloads:
        api.change(name, {})
    objects = [
        {kind: name, "variables": address, "restart": list(workloads.values())}
        for kind, name in [("config_map", "a" * 253), ("secret", "a")]
    ]
    admin.publish(address, b"a: 1\n")
    run_once(*objects)
    assert all(len(name.partition("/")[2]) <= 63 for name in checksums(api, "deployments/a"))
    admin.publish(address, b"a: 1 # only a comment\n")
    run_once(*objects)
    assert [restarts(api, name) for name in workloads] == [1, 1, 1]

    # No restart with half of a change.
    admin.publish(address, b"a: 2\n")
    api.forbidden = {("patch", "secrets/a")}
    assert f"{ACCOUNT} may not patch secret/a" in run_once(*objects, expect=1)
    assert [restarts(api, name) for name in workloads] == [1, 1, 1]
    # The agent ends between the objects and a restart.
    api.forbidden = {("patch", "deployments/a")}
    run_once(*objects, expect=1)
    assert api.data("secrets/a") == {"A": "2"} and [restarts(api, name) for name in workloads] == [1, 2, 2]
    api.forbidden = set()
    run_once(*objects)
    assert [restarts(api, name) for name in workloads] == [2, 2, 2]


class Workload:
    """A workload of one pod that names configmaps/a and secrets/a in each way. The test is its controller."""

    def __init__(self, api, kind="deployment"):
        self.api, self.name = api, f"{kind}s/shop"
        variables = {
            "envFrom": [{"configMapRef": {"name": "a"}}, {"secretRef": {"name": "a"}}],
            "env": [{"valueFrom": {ref: {"name": "a", "key": "A"}}} for ref in ("configMapKeyRef", "secretKeyRef")],
        }
        volumes = [
            {"configMap": {"name": "a"}},
            {"secret": {"secretName": "a"}},
            {"projected": {"sources": [{"configMap": {"name": "a"}}, {"secret": {"name": "a"}}]}},
        ]
        other = {"name": "a", "envFrom": [{"configMapRef": {"name": "a-other"}}]}
        pod = {"initContainers": [variables], "containers": [variables, other], "volumes": volumes}
        self.manifest = {"spec": {"template": {"spec": pod}}}
        api.change(self.name, {"metadata": {"generation": 1}, **self.manifest})

    def template(self):
        return self.api.objects[self.name]["spec"]["template"]

    def values(self):
        """What a new pod gets, by all its references."""
        text = json.dumps(self.template()["spec"])
        found = re.findall(r'"(configMap|secret)\w*": {"\w+": "(a|a-[0-9a-f]{10})"', text)
        assert len(found) == 12 and '{"name": "a", "envFrom": [{"configMapRef": {"name": "a-other"}}]}' in text
        return {(self.api.data(f"{kind.lower()}s/{name}") or {}).get("A") for kind, name in found}

    def observe(self, **status):
        generation = self.api.objects[self.name]["metadata"]["generation"]
        self.api.change(self.name, {"status": {"observedGeneration": generation, **status}})

    def complete(self):
        """Without pods, so that the agent does not wait for them to stay available."""
        self.api.change(self.name, {"spec": {"replicas": 0}})
        self.observe()

    def roll(self, **status):
        self.api.change(self.name, {"spec": {"replicas": 1}})
        self.observe(**status)

    def run(self):
        self.roll(replicas=1, updatedReplicas=1, availableReplicas=1)

    def crash(self):
        container = {"name": "shop", "restartCount": 1, "state": {"terminated": {"exitCode": 9}}}
        metadata = {"name": "shop-0", "annotations": self.template()["metadata"]["annotations"]}
        self.api.change("pods/shop-0", {"metadata": metadata, "status": {"containerStatuses": [container]}})
        self.roll()


@pytest.fixture
def deploy(api, start_agent, admin, address):
    """deploy(kind) → an agent, and its workload, which has A=1."""

    def make(kind="deployment"):
        admin.publish(address, b"a: 1\n")
        workload = Workload(api, kind)
        agent = start_agent(
            *({name: "a", "variables": address, "restart": f"{kind}/shop"} for name in ("config_map", "secret"))
        )
        agent.wait_for_log("restart requested")
        workload.complete()
        wait_for_state(agent, admin, address, "applied")
        return agent, workload

    return make


def test_only_new_pods_get_a_content_until_its_rollout_is_complete(api, deploy, admin, address):
    agent, workload = deploy()
    (old,) = api.names("secrets/a-")
    for value in range(2, 8):
        revision = admin.publish(address, f"a: {value}\n")["revision"]
    agent.wait_for(lambda: workload.values() == {"7"}, "the template has the last content")
    assert restarts(api, workload.name) == 2, "changes that follow each other start one rollout"
    assert api.data(old) == api.data("secrets/a") == api.data("configmaps/a") == {"A": "1"}
    assert api.objects[old]["immutable"]

    api.change(workload.name, {"spec": {"paused": True}})
    workload.roll()
    agent.wait_for_log("it is paused")
    wait_for_state(agent, admin, address, "running", revision)
    workload.complete()
    wait_for_state(agent, admin, address, "applied", revision)
    assert api.data("secrets/a") == {"A": "7"} and old not in api.objects and len(api.names("configmaps/a-")) == 1

    # As after `helm upgrade`: the object itself has the content, so there is no further rollout.
    api.change(workload.name, workload.manifest)
    polls = api.requests.count(("get", workload.name))
    agent.wait_for(lambda: api.requests.count(("get", workload.name)) > polls + 1, "the agent has seen it")
    assert workload.values() == {"7"} and restarts(api, workload.name) == 2


def test_content_that_ends_new_pods_is_taken_back_also_after_a_restart(api, deploy, admin, address):
    agent, workload = deploy("statefulset")
    good = workload.template()
    admin.publish(address, b"a: 0\n")
    agent.wait_for(lambda: workload.values() == {"0"}, "the rollout starts")
    workload.crash()
    assert "pod shop-0 ends again and again" in wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    assert workload.template() == good and api.data("configmaps/a") == {"A": "1"}
    assert [api.objects[name]["reason"] for name in api.names("events/")] == ["ConfigRefused"]
    workload.observe()
    agent.wait_for(lambda: not api.names("pods/"), "the pod that blocks the StatefulSet is deleted")

    agent.end()
    workload.complete()
    agent.start()
    agent.wait_for(lambda: len(api.names("secrets/a-")) == 1, "the refused snapshot is deleted")
    assert workload.template() == good and restarts(api, workload.name) == 3
    admin.publish(address, b"a: 2\n")
    agent.wait_for(lambda: workload.values() == {"2"}, "the next content is tried")


@pytest.mark.parametrize("restarts_agent", [False, True])
def test_content_is_taken_back_if_pods_end_after_its_rollout(api, deploy, admin, address, restarts_agent):
    agent, workload = deploy()
    good = workload.template()
    revision = admin.publish(address, b"a: 0\n")["revision"]
    agent.wait_for(lambda: workload.values() == {"0"}, "the rollout starts")
    workload.run()
    wait_for_state(agent, admin, address, "applied", revision)
    assert api.data("secrets/a") == {"A": "0"} and len(api.names("secrets/a-")) == 2
    if restarts_agent:
        agent.end()
        agent.start()
    workload.crash()
    wait_for_state(agent, admin, address, "refused")
    assert workload.template() == good and api.data("secrets/a") == api.data("configmaps/a") == {"A": "1"}


def test_the_way_back_replaces_no_pod_that_names_the_object(api, deploy, admin, address):
    agent, workload = deploy()
    api.change(workload.name, workload.manifest)
    good = workload.template()
    admin.publish(address, b"a: 0\n")
    agent.wait_for(lambda: workload.values() == {"0"}, "the rollout starts")
    workload.crash()
    wait_for_state(agent, admin, address, "refused")
    assert workload.template() == good and not api.objects[workload.name]["metadata"]["annotations"]


def test_rollout_in_place_is_still_watched_after_a_restart(api, deploy, admin, address):
    for name in ("configmaps/a", "secrets/a"):
        api.change(name, OWNED)
    api.forbidden = {("create", "configmaps"), ("create", "secrets")}
    agent, workload = deploy()
    admin.publish(address, b"a: 0\n")
    agent.wait_for(lambda: restarts(api, workload.name) == 2, "the rollout starts")
    agent.end()
    workload.crash()
    agent.start()
    wait_for_state(agent, admin, address, "refused")
    admin.publish(address, b"a: 1\n")
    agent.wait_for(lambda: workload.values() == {"1"}, "a rollback mends it")


def test_with_few_permissions_the_deadline_takes_a_content_back(api, deploy, admin, address):
    for name in ("configmaps/a", "secrets/a"):
        api.change(name, OWNED)
    api.forbidden = {("create", kind) for kind in ("configmaps", "secrets", "events")} | {("list", "pods")}
    agent, workload = deploy()
    agent.wait_for_log("old pods can get a new content, too")
    admin.publish(address, b"a: 0\n")
    agent.wait_for(lambda: restarts(api, workload.name) == 2, "the rollout starts")
    assert workload.values() == {"0"}
    workload.roll(conditions=[{"type": "Progressing", "reason": "ProgressDeadlineExceeded"}])
    wait_for_state(agent, admin, address, "refused")
    assert workload.values() == {"1"} and "cannot see the pods" in agent.log()


def test_of_two_agents_for_one_object_the_earlier_one_stops(
    api, start_agent, settings, command, admin, address, tmp_path
):
    other = address.replace("application", "other")
    admin.publish(address, b"a: 1\n")
    admin.publish(other, b"a: 2\n")
    first = start_agent({"config_map": "a", "variables": address, "restart": "deployment/not-yet"})
    wait_for_state(first, admin, address, "delivered")
    second = Command(tmp_path / "second", command.node, **command.variables)
    with contextlib.closing(BackgroundCommand(second, *settings({"config_map": "a", "variables": other}))):
        first.wait_for_error("kubernetes_other_writer")
        wait_for_state(first, admin, address, "running")  # A refusal would roll back a change that is baking.
    assert api.data("configmaps/a") == {"A": "2"} and api.requests.count(("patch", "configmaps/a")) == 1


@pytest.mark.parametrize(
    ("options", "variables"),
    [
        ({}, {"DB_HOST": "h", "DB_URL": "h:1"}),
        ({"variable_style": "dotnet"}, {"db__host": "h", "db__url": "h:1"}),
        ({"variable_style": "unchanged"}, {"db.host": "h", "db.url": "h:1"}),
        ({"keep_placeholders": True}, {"DB_HOST": "h", "DB_URL": "${db.host}:${db.port:1}"}),
    ],
)
def test_names_and_placeholders_of_variables_follow_the_settings(api, run_once, admin, address, options, variables):
    admin.publish(address, b"db: {host: h, url: '${db.host}:${db.port:1}'}\n")
    run_once({"config_map": "a", "variables": address})
    run_once({"config_map": "a", "variables": address, **options}, {"secret": "a", "variables": address, **options})
    assert api.data("configmaps/a") == api.data("secrets/a") == variables


def test_an_object_gets_no_variable_that_loads_code_unless_it_is_allowed(api, run_once, admin, address):
    admin.publish(address, b"ld.preload: /nowhere.so\n")
    refused = run_once({"config_map": "a", "variables": address}, expect=1)
    assert has_reason(refused, "agent_variable_loads_code", name="LD_PRELOAD")
    run_once({"config_map": "a", "variables": address, "allow_variables": "LD_PRELOAD"})
    assert api.data("configmaps/a") == {"LD_PRELOAD": "/nowhere.so"}


def test_each_file_of_an_object_has_its_own_style_and_placeholders(api, run_once, admin, address):
    admin.publish(address, b"db: {host: '${db.main:h}'}\n")
    options = {"usual": {}, "dotnet": {"variable_style": "dotnet"}, "kept": {"keep_placeholders": True}}
    files = [{"key": name, "config": address, "format": "env", **extra} for name, extra in options.items()]
    run_once({"config_map": "a", "files": files})
    assert api.data("configmaps/a") == {
        "usual": 'DB_HOST="h"\n',
        "dotnet": 'db__host="h"\n',
        "kept": "DB_HOST='${db.main:h}'\n",
    }


def test_secret_and_its_snapshots_have_the_type_and_only_the_secret_has_the_labels(api, run_once, admin, address):
    def labels(name):
        return api.objects[name]["metadata"]["labels"]

    admin.publish(address, b"a: 1\n")
    Workload(api)
    desired = {
        "secret": "a",
        "type": "example.com/own",
        "labels": {"example.com/a": "1", "b": ""},
        "variables": address,
    }
    api.change("deployments/shop", {"status": {"observedGeneration": 99}})
    run_once({**desired, "restart": "deployment/shop"})
    secret, snapshot = api.names("secrets/")
    assert api.objects[secret]["type"] == api.objects[snapshot]["type"] == "example.com/own"
    assert labels(secret) == desired["labels"] | labels(snapshot) and "b" not in labels(snapshot)

    api.change(secret, {"metadata": {"labels": {"example.com/a": "2", "b": None, "theirs": "1"}}})
    run_once(desired)
    assert labels(secret).items() >= {**desired["labels"], "theirs": "1"}.items()
    assert has_reason(run_once({**desired, "type": "Opaque"}, expect=1), "kubernetes_other_type", wanted="Opaque")


class ArgoRollout(Workload):
    def __init__(self, api):
        super().__init__(api, "rollout")
        steps = [{"pause": {"duration": "1m"}}, {"pause": {}}]
        api.change(self.name, {"spec": {"strategy": {"canary": {"steps": steps}}}})

    def observe(self, phase, **status):
        generation = str(self.api.objects[self.name]["metadata"]["generation"])
        super().observe(observedGeneration=generation, phase=phase, **status)


def test_argo_rollout_gets_a_content_and_an_abort_refuses_it(api, start_agent, admin, address):
    def publish(value):
        admin.publish(address, f"a: {value}\n")
        agent.wait_for(lambda: rollout.values() == {value}, "the template has the content")

    rollout = ArgoRollout(api)
    admin.publish(address, b"a: 1\n")
    agent = start_agent(
        *({name: "a", "variables": address, "restart": "rollout/shop"} for name in ("config_map", "secret"))
    )
    agent.wait_for_log("restart requested")
    rollout.observe("Healthy", stableRS="one", currentPodHash="one")
    wait_for_state(agent, admin, address, "applied")

    publish("2")
    rollout.observe("Paused", message="CanaryPauseStep", currentStepIndex=1, currentPodHash="two")
    agent.wait_for_log("kubectl argo rollouts promote")
    assert api.data("configmaps/a") == {"A": "1"}
    rollout.observe("Degraded", message="RolloutAborted: the analysis has failed")
    assert "the analysis has failed" in wait_for_state(agent, admin, address, "refused")["refusal"]["reason"]
    assert rollout.values() == {"1"}
    [event] = api.names("events/")
    assert api.objects[event]["involvedObject"]["apiVersion"] == "argoproj.io/v1alpha1"

    publish("3")
    rollout.observe("Healthy", stableRS="three", currentPodHash="three")
    wait_for_data(agent, api, "configmaps/a", {"A": "3"})


def test_argo_rollout_without_its_own_template_is_not_changed(api, run_once, admin, address):
    admin.publish(address, b"a: 1\n")
    api.change("rollouts/shop", {"spec": {"workloadRef": {"kind": "Deployment", "name": "shop"}}})
    assert "workloadRef" in run_once({"config_map": "a", "variables": address, "restart": "rollout/shop"}, expect=1)
    assert restarts(api, "rollouts/shop") == 0


def test_checksum_of_a_secret_cannot_be_computed_from_a_guess(api, run_once, admin, address):
    admin.publish(address, b"password: 1\n")
    api.change("deployments/a", {})
    run_once(*({"secret": name, "variables": address, "restart": "deployment/a"} for name in "ab"))
    assert len(set(checksums(api, "deployments/a").values())) == 2


def test_objects_of_others_are_not_changed(api, run_once, admin, address):
    admin.publish(address, b"a: 1\n")
    expected, theirs = {"config_map": "a", "variables": address}, {"data": {"theirs": "1"}}
    api.before_write = lambda: api.change("configmaps/a", theirs)
    assert "status 409" in run_once(expected, expect=1)
    assert has_reason(
        run_once(expected, expect=1),
        "kubernetes_not_owned",
        object="configmap/a",
        annotation="config-center/owner",
        account=ACCOUNT,
    )
    api.change("configmaps/a", OWNED)
    api.before_write = lambda: api.change("configmaps/a", {"metadata": {"annotations": {"config-center/owner": "b"}}})
    assert "status 409" in run_once(expected, expect=1)
    assert api.data("configmaps/a") == theirs["data"]
    api.before_write = lambda: None
    api.change("configmaps/a", {**OWNED, "immutable": True})
    assert has_reason(run_once(expected, expect=1), "kubernetes_immutable")
    api.change("configmaps/a", {"immutable": None})
    run_once(expected)
    assert api.data("configmaps/a") == {"A": "1"}


def test_older_configs_do_not_replace_newer_ones(api, run_once, admin, address):
    revision = admin.publish(address, b"a: 1\n")["revision"]
    run_once({"config_map": "a", "variables": address})
    assert int(api.objects["configmaps/a"]["metadata"]["annotations"]["config-center/revision"]) >= revision
    newer = {"annotations": {"config-center/revision": str(revision + 1000)}}
    api.change("configmaps/a", {"metadata": newer, "data": {"A": "2"}})
    assert has_reason(run_once({"config_map": "a", "variables": address}, expect=1), "kubernetes_object_newer")
    assert api.data("configmaps/a") == {"A": "2"}
    api.change("configmaps/a", {"metadata": {"annotations": {"config-center/timeline": "before a restore"}}})
    run_once({"config_map": "a", "variables": address})
    assert api.data("configmaps/a") == {"A": "1"}


def test_last_copy_does_not_replace_configs_of_another_timeline(api, run_once, settings, request, admin, address):
    admin.publish(address, b"a: 1\n")
    desired = {"config_map": "a", "variables": address}
    run_once(desired)
    restored = {"annotations": {"config-center/revision": "1", "config-center/timeline": "after a restore"}}
    api.change("configmaps/a", {"metadata": restored, "data": {"A": "2"}})
    away = ("--server", f"http://127.0.0.1:{free_port()}", "--start-timeout", "1ms")
    rejected = request.getfixturevalue("reader")(*settings(desired), "--once", *away, expect=1)
    assert has_reason(rejected.stderr, "kubernetes_object_of_other_timeline")
    assert api.data("configmaps/a") == {"A": "2"}


def test_api_server_must_be_known_and_trusted(api, command, run_once, admin, address, tmp_path):
    admin.publish(address, b"a: 1\n")
    (tmp_path / "serviceaccount/ca.crt").write_bytes(CertificateAuthority(tmp_path / "other").certificate.read_bytes())
    assert has_reason(run_once({"secret": "a", "variables": address}, expect=1), "server_not_trusted")
    del command.variables["KUBERNETES_SERVICE_HOST"]
    assert has_reason(run_once({"secret": "a", "variables": address}, expect=1), "kubernetes_not_in_pod")
    assert not api.requests


def test_random_secret_never_changes_a_value(api, command):
    output = command(
        "deploy", "kubernetes", "secret", "keys", "--key", "a", "--key", "b", "--label", "team=shop"
    ).stdout
    first = api.data("secrets/keys")
    assert all(re.fullmatch("[0-9a-f]{64}", first[key]) and first[key] not in output for key in "ab")
    assert first["a"] != first["b"] and api.objects["secrets/keys"]["metadata"]["labels"] == {"team": "shop"}
    assert command.json("deploy", "kubernetes", "secret", "keys", "--key", "a")["added"] == []

    def add_concurrently():
        api.before_write = lambda: None
        api.change("secrets/keys", {"data": {"c": base64.b64encode(b"theirs").decode()}})

    api.before_write = add_concurrently
    assert command.json("deploy", "kubernetes", "secret", "keys", "--key", "c", "--key", "d")["added"] == ["d"]
    assert api.data("secrets/keys").items() > {**first, "c": "theirs"}.items()
    command("deploy", "kubernetes", "secret", "keys", "--key", "a/b", expect=2)
