"""The objects that the Helm chart renders. tests/kubernetes installs them on a real Kubernetes."""

import functools
import json
import pathlib
import re
import secrets
import shutil
import subprocess

import pytest
import yaml

from harness import ROOT
from harness.certificates import CertificateAuthority
from harness.conda_packages import DIRECTORY
from harness.errors import format_message
from harness.node import BINARY, environment

CHART = ROOT / "packaging/helm/config-center"
EXAMPLES = {
    name: yaml.safe_load(text)
    for name, text in re.findall(
        r"^```yaml\n# (\S+)\n(.*?)^```$", (ROOT / "docs/operators/kubernetes.md").read_text(), re.S | re.M
    )
}
EVERYTHING = {
    "replicas": 5,
    "image": {"registry": "registry.example.com/team", "tag": "1", "pullSecrets": ["pull"]},
    "settings": {
        "history": {"releases": 1_000_000},
        "server": {"tls": {"client_ca_file": "/tls/ca.crt"}},
        "security": {"anonymous_read": True, "anonymous_hosts": "own.example.com"},
        "protocols": {"apollo_port": 8080, "apollo_environment": "dev"},
        "monitoring": {"tls": True},
        "backup": {"storage": {"type": "s3", "path": "bucket"}},
        "workloads": {"issuers": ["github"]},
    },
    "serviceAccountTokens": {"enabled": False},
    "existingSecret": "own",
    "secrets": {
        "security_encryption_key": {"existingSecret": "vault", "key": "k"},
        "backup_storage_credentials": {"existingSecret": "backups", "key": "credentials"},
    },
    "restoreFrom": "latest",
    "tls": {"certManager": {"issuerRef": {"kind": "ClusterIssuer", "name": "company"}}},
    "service": {"type": "NodePort", "port": 443, "nodePort": 30848},
    "ingress": {"enabled": True, "host": "config.example.com", "tlsSecret": "public"},
    "networkPolicy": {"clientsFrom": [{"namespaceSelector": {}}]},
    "monitoring": {
        "job": "second",
        "podMonitor": {"enabled": True, "labels": {"release": "prometheus"}, "endpoint": {"interval": "10s"}},
        "rules": {"enabled": True, "backupIntervalSeconds": 7 * 86400 * 2},
        "dashboards": {"enabled": True},
    },
    "openshift": True,
    "podLabels": {"team": "platform"},
    "podAnnotations": {"a": "b"},
    "tolerations": [{"operator": "Exists"}],
    "extraEnv": [{"name": "TZ", "value": "UTC"}],
    "extraVolumes": [{"name": "more", "emptyDir": {}}],
    "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
}
# What the guide's first installation decides. The chart has no default for it.
DECISIONS = {"backups": {"accessMode": "ReadWriteOnce"}, "settings": {"security": {"trusted_network": True}}}
VALUES = {"defaults": {}, "one node": {"replicas": 1}, "everything": EVERYTHING, **EXAMPLES}
each_example = pytest.mark.parametrize("example", VALUES)


def merge(base, values):
    if not (isinstance(base, dict) and isinstance(values, dict)):
        return values
    return base | {name: merge(base.get(name), value) for name, value in values.items()}


def helm(*arguments, values=None, base=DECISIONS):
    program = shutil.which("helm") or max(DIRECTORY.glob("kubernetes-helm-*/bin/helm"), default=None)
    assert program, "Helm is not installed: install micromamba, and run script/bootstrap helm"
    command = [program, *arguments, "--namespace=space", "--kube-version=1.34.0", "--values=-"]
    return subprocess.run(command, input=json.dumps(merge(base, values or {})), capture_output=True, text=True)


def render(values, *options, base=DECISIONS):
    """(kind, name) → object."""
    result = helm("template", "cc", CHART, *options, values=values, base=base)
    assert result.returncode == 0, result.stderr
    objects = filter(None, yaml.load_all(result.stdout, yaml.CSafeLoader))
    return {(item["kind"], item["metadata"]["name"].removeprefix("cc-config-center")): item for item in objects}


@functools.cache
def render_example(example):
    is_complete = example in ("values.yaml", "observers.yaml", "everything")
    return render(VALUES[example], base={} if is_complete else DECISIONS)


def pods(objects):
    return [value["spec"]["template"] for (kind, _), value in objects.items() if kind in ("StatefulSet", "Job")]


def node_pod(objects):
    return objects["StatefulSet", ""]["spec"]["template"]


def program(*arguments, home, **variables):
    return subprocess.run([BINARY, *arguments], env=environment(home, **variables), capture_output=True, text=True)


def test_version_rules_and_dashboards_are_those_of_the_source():
    result = subprocess.run([ROOT / "script/chart", "--check", BINARY], capture_output=True, text=True)
    assert result.returncode == 0, result.stderr


def test_lint():
    result = helm("lint", "--strict", CHART, values=EVERYTHING)
    assert result.returncode == 0, result.stdout + result.stderr


class Cluster:
    """Gives a container its variables and files as Kubernetes does, below a directory. All Secrets and ConfigMaps of the
    user exist, except for those in `missing`."""

    def __init__(self, objects, directory, missing=()):
        self.objects, self.directory, self.missing = objects, directory, missing
        authority = CertificateAuthority(directory)
        files = (authority.certificate, *authority.issue("node", days=30))
        self.certificates = {name: file.read_text() for name, file in zip(("ca.crt", "tls.crt", "tls.key"), files)}

    def volume_files(self, volume, pod):
        if "downwardAPI" in volume:
            return {"config.yaml": pod["metadata"]["annotations"]["config-center/settings"]}
        if "projected" in volume:
            return {
                path: text
                for item in volume["projected"]["sources"]
                for path, text in self.volume_files(item, pod).items()
            }
        source = volume.get("secret") or volume.get("configMap")
        if not source:
            return {}
        name = source.get("secretName") or source["name"]
        if name in self.missing:
            assert source.get("optional"), f"the pod waits for {name}"
            return {}
        if "items" in source:
            return {item["path"]: self.secret_value(item["key"]) for item in source["items"]}
        return self.objects["ConfigMap", ""]["data"] if volume["name"] == "settings" else self.certificates

    @staticmethod
    def secret_value(key):
        return "KEY SECRET" if "credentials" in key else secrets.token_hex(32)

    def run(self, pod, *arguments):
        [container] = pod["spec"]["containers"]
        mounts = {mount["name"]: mount["mountPath"] for mount in container["volumeMounts"]}

        def local_path(text):
            text = text.replace("$(CONFIG_CENTER_RAFT_NODE_ID)", "cc-config-center-0")
            directories = "|".join(path for name, path in mounts.items() if name != "tmp")
            return re.sub(rf"(?<![\w/])({directories})(?![\w.-])", rf"{self.directory}\1", text)

        for volume in pod["spec"]["volumes"]:
            for name, text in self.volume_files(volume, pod).items():
                if name == "config.yaml":  # `workloads` needs the token of a real pod: tests/kubernetes/test_tokens.py
                    text = local_path(yaml.safe_dump({**yaml.safe_load(text), "workloads": {}}))
                file = pathlib.Path(local_path(f"{mounts[volume['name']]}/{name}"))
                file.parent.mkdir(exist_ok=True)
                file.touch(0o600)
                file.write_text(text)
        variables = dict(self.objects["ConfigMap", "-start"]["data"]) if "envFrom" in container else {}
        variables["CONFIG_CENTER_SERVER_HOST"] = "::"  # as in the image
        for variable in container["env"]:
            key = variable.get("valueFrom", {}).get("secretKeyRef")
            if not key:
                variables[variable["name"]] = local_path(variable.get("value", "cc-config-center-0"))
            elif key["name"] in self.missing:
                assert key.get("optional"), f"the pod waits for {key['name']}"
            else:
                variables[variable["name"]] = self.secret_value(key["key"])
        arguments = map(local_path, arguments or container["args"])
        return program(*arguments, home=self.directory, DATA_DIR=str(self.directory / "data"), **variables)

    def run_job(self, name):
        return self.run(self.objects["Job", f"-{name}"]["spec"]["template"])


@each_example
def test_the_program_accepts_what_a_pod_gives_it(example, tmp_path):
    result = Cluster(render_example(example), tmp_path).run(
        node_pod(render_example(example)), "node", "settings", "check"
    )
    assert result.returncode == 0, result.stderr


@each_example
def test_the_job_that_checks_the_settings_accepts_them(example, tmp_path):
    result = Cluster(render_example(example), tmp_path).run_job("settings")
    assert result.returncode == 0 and result.stdout.endswith(": valid\n"), result.stdout + result.stderr


BUCKET = {"backup": {"storage": {"type": "s3", "path": "bucket"}}}


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"settings": {"backup": {"storage": {"type": "s3"}}}}, format_message("store_bucket_missing")),
        ({"settings": BUCKET}, format_message("s3_credentials_invalid")),
        (
            {"settings": BUCKET, "existingSecret": "own", "tls": {"existingSecret": "tls"}},
            format_message("s3_credentials_invalid"),
        ),
        ({"tls": {"existingSecret": "tls"}, "settings": {"server": {"tls": {"client_ca_file": "/etc/ca"}}}}, "/etc/ca"),
        ({"extraEnv": [{"name": "CONFIG_CENTER_LOG_LEVEL", "value": "loud"}]}, "loud"),
        (
            {
                "settings": {
                    "security": {"trusted_network": False},
                    "server": {"tls": {"ends_at_proxy": True}},
                    "database": {"host": "postgres", "sslmode": "disable"},
                }
            },
            format_message("database_in_clear_text", mode="disable"),
        ),
    ],
)
def test_the_job_rejects_what_a_node_would_reject(values, words, tmp_path):
    result = Cluster(render(values), tmp_path).run_job("settings")
    assert result.returncode != 0 and words in result.stderr, result.stdout + result.stderr


def secret_variable(name):
    return {"name": name, "valueFrom": {"secretKeyRef": {"name": "late", "key": name}}}


def with_client_ca(volume):
    return {
        "tls": {"existingSecret": "tls"},
        "settings": {"server": {"tls": {"client_ca_file": "/more/ca.crt"}}},
        "extraVolumes": [{"name": "more", **volume}],
        "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    }


@pytest.mark.parametrize(
    "values",
    [
        {"existingSecret": "late"},
        {"settings": BUCKET, "secrets": {"backup_storage_credentials": {"existingSecret": "late"}}},
        {"settings": BUCKET, "extraEnv": [*map(secret_variable, ("AWS_ACCESS_KEY_ID", "AWS_SECRET_ACCESS_KEY"))]},
        {"tls": {"certManager": {"issuerRef": {"name": "company"}}}},
        with_client_ca({"configMap": {"name": "late"}}),
        with_client_ca({"csi": {"driver": "secrets-store.csi.k8s.io"}}),
    ],
)
def test_without_the_files_that_come_after_the_hooks_the_job_checks_names_and_values(values, tmp_path):
    missing = {"late", "cc-config-center-tls"}
    result = Cluster(render(values), tmp_path, missing).run_job("settings")
    assert result.returncode == 0 and "is not mounted yet" in result.stdout, result.stdout + result.stderr
    invalid = {**values, "settings": {**values.get("settings", {}), "log": {"levl": "debug"}}}
    assert "log.level" in Cluster(render(invalid), tmp_path, missing).run_job("settings").stderr


def test_the_job_does_not_take_the_claim_for_backups_and_still_checks_everything(tmp_path):
    values = {
        "settings": {"backup": {"storage": {"path": "/more/backups"}}},
        "extraVolumes": [{"name": "more", "persistentVolumeClaim": {"claimName": "backups"}}],
        "extraVolumeMounts": [{"name": "more", "mountPath": "/more"}],
    }
    objects = render(values)
    assert "persistentVolumeClaim" not in json.dumps(objects["Job", "-settings"])
    assert Cluster(objects, tmp_path).run_job("settings").stdout.endswith(": valid\n")


def test_on_eks_the_job_accepts_a_bucket_without_credentials(tmp_path):
    objects = render({"settings": BUCKET}, "--api-versions=vpcresources.k8s.aws/v1beta1")
    assert Cluster(objects, tmp_path).run_job("settings").returncode == 0
    assert "AWS_" not in json.dumps(node_pod(objects))


def test_the_secret_is_generated_before_the_job_reads_it():
    def weight(kind, name):
        return int(render_example("defaults")[kind, name]["metadata"]["annotations"]["helm.sh/hook-weight"])

    assert weight("RoleBinding", "-secrets") < weight("Job", "-secrets") < weight("Job", "-settings")
    assert weight("ServiceAccount", "-settings") < weight("Job", "-settings") < weight("Job", "-health")


@pytest.mark.parametrize("job", ["health", "prepare"])
def test_jobs_before_the_first_sync_of_argo_cd_need_no_secret(job, tmp_path):
    # No name server is asked for this name, because one of its labels is too long.
    objects = render({"existingSecret": "late", "tls": {"existingSecret": "late", "host": "a" * 64}})
    result = Cluster(objects, tmp_path, missing={"late"}).run_job(job)
    assert result.returncode == 0 and "nothing to do" in result.stdout, result.stderr


def test_resources_of_the_jobs_pass_each_ratio_of_a_limit_range_and_can_be_changed():
    def resources(objects):
        return [pod["spec"]["containers"][0]["resources"] for pod in pods(objects) if pod != node_pod(objects)]

    assert {resource["requests"] == resource["limits"] for resource in resources(render_example("defaults"))} == {True}
    changed = resources(render({"hooks": {"resources": {"limits": {"cpu": "2"}}}}))
    assert {item["limits"]["cpu"] for item in changed} == {"2"}


def test_all_pods_use_the_registry_of_a_parent_chart():
    parent = {"imageRegistry": "mirror.example.com", "imagePullSecrets": ["a", {"name": "b"}]}
    for pod in pods(render({"global": parent, "image": EVERYTHING["image"]})):
        assert pod["spec"]["containers"][0]["image"] == "mirror.example.com/config-center:1"
        assert pod["spec"]["imagePullSecrets"] == [{"name": "pull"}, {"name": "a"}, {"name": "b"}]


def test_the_program_has_the_commands_and_options_of_the_jobs(tmp_path):
    jobs = [pod["spec"]["containers"][0] for pod in pods(render_example("defaults"))]
    for arguments in (job["args"] for job in jobs if "args" in job):
        path = arguments[: 3 if arguments[0] in ("deploy", "node") else 2]
        usage = program(*path, "--help", home=tmp_path).stdout
        assert f"Usage: config-center {' '.join(path)} " in usage
        assert {argument.partition("=")[0] for argument in arguments if argument.startswith("--")} <= {
            *re.findall(r"--[\w-]+", usage)
        }


@each_example
def test_all_pods_are_restricted(example):
    for pod in (item["spec"] for item in pods(render_example(example))):
        context = pod["securityContext"]
        assert context["runAsNonRoot"] and context["seccompProfile"] == {"type": "RuntimeDefault"}
        assert ("runAsUser" in context) == ("fsGroup" in context) == (not VALUES[example].get("openshift"))
        volumes = {volume["name"]: set(volume) - {"name"} for volume in pod.get("volumes", ())}
        allowed = {"configMap", "downwardAPI", "emptyDir", "persistentVolumeClaim", "projected", "secret"}
        assert set().union(*volumes.values()) <= allowed
        for container in pod["containers"] + pod.get("initContainers", []):
            assert container["securityContext"] == {
                "allowPrivilegeEscalation": False,
                "capabilities": {"drop": ["ALL"]},
                "readOnlyRootFilesystem": True,
            }
            assert {mount["name"] for mount in container.get("volumeMounts", ())} <= {*volumes, "data"}


def test_rendering_is_repeatable_and_contains_no_secret():
    assert render({}) == render_example("defaults")
    assert "Secret" not in {kind for kind, _ in render_example("defaults")}


def test_only_secrets_that_the_user_does_not_bring_are_generated():
    objects = render({"secrets": {"admin_password": {"existingSecret": "own"}}})
    arguments = objects["Job", "-secrets"]["spec"]["template"]["spec"]["containers"][0]["args"]
    assert "--key=raft_secret" in arguments and "--key=admin_password" not in arguments
    assert not {"Role", "RoleBinding"} & {kind for kind, _ in render_example("everything")}


def test_settings_restart_the_pods_and_the_number_of_nodes_does_not():
    before = node_pod(render_example("defaults"))
    assert node_pod(render({"replicas": 5, "recover": "a:1:2:3", "restoreFrom": "/file"})) == before
    assert node_pod(render({"settings": {"log": {"level": "debug"}}})) != before


def test_fields_that_kubernetes_cannot_change_depend_only_on_the_name():
    labels = {
        "app.kubernetes.io/name": "config-center",
        "app.kubernetes.io/instance": "cc",
        "app.kubernetes.io/component": "node",
    }
    spec = render_example("everything")["StatefulSet", ""]["spec"]
    assert spec["selector"] == {"matchLabels": labels}
    for claims in (spec["volumeClaimTemplates"], render({})["StatefulSet", ""]["spec"]["volumeClaimTemplates"]):
        assert [claim["metadata"] for claim in claims] == [{"name": "data", "labels": labels}]
    assert (spec["podManagementPolicy"], spec["serviceName"]) == ("Parallel", "cc-config-center-nodes")
    assert [labels.items() <= pod["metadata"]["labels"].items() for pod in pods(render_example("everything"))].count(
        True
    ) == 1


def test_backups_and_clear_text_need_a_decision():
    refused = helm("template", "cc", CHART, base={})
    assert refused.returncode != 0 and "backups.accessMode" in refused.stderr and "trusted_network" in refused.stderr
    at_proxy = {"replicas": 1, "settings": {"server": {"tls": {"ends_at_proxy": True}}}}
    assert render(at_proxy, base={})["PersistentVolumeClaim", "-backups"]["spec"]["accessModes"] == ["ReadWriteOnce"]


def backup_claim_of_nodes(objects):
    """The claim at the path to which the nodes write their backups."""
    path = yaml.safe_load(objects["ConfigMap", ""]["data"]["config.yaml"])["backup"]["storage"]["path"]
    pod = node_pod(objects)["spec"]
    [name] = [mount["name"] for mount in pod["containers"][0]["volumeMounts"] if mount["mountPath"] == path]
    [claim] = [volume["persistentVolumeClaim"]["claimName"] for volume in pod["volumes"] if volume["name"] == name]
    return claim


@pytest.mark.parametrize("mode", ["ReadWriteOnce", "ReadWriteMany"])
def test_the_claim_for_backups_outlives_the_release_and_its_data(mode):
    objects = render({"backups": {"accessMode": mode}})
    claim = objects["PersistentVolumeClaim", "-backups"]
    assert backup_claim_of_nodes(objects) == claim["metadata"]["name"] and claim["spec"]["accessModes"] == [mode]
    assert claim["metadata"]["annotations"]["helm.sh/resource-policy"] == "keep"
    assert "app.kubernetes.io/instance" not in claim["metadata"]["labels"]
    assert ("podAffinity" in node_pod(objects)["spec"].get("affinity", {})) == (mode == "ReadWriteOnce")


def test_no_claim_is_created_for_another_place_of_the_backups():
    own = render({"backups": {"existingClaim": "own"}})
    assert backup_claim_of_nodes(own) == "own"
    for objects in (own, render({"settings": BUCKET}), render_example("observers.yaml")):
        assert "PersistentVolumeClaim" not in {kind for kind, _ in objects}


def test_a_pod_moves_the_backups_off_its_data_volume(tmp_path):
    pod = node_pod(render_example("defaults"))
    old = tmp_path / "var/lib/config-center/backups/20261128T031500Z-r1042.ccbackup"
    old.parent.mkdir(parents=True)
    old.touch()
    [container] = pod["spec"]["initContainers"]
    result = Cluster(render_example("defaults"), tmp_path).run({"spec": {**pod["spec"], "containers": [container]}})
    assert (result.returncode, result.stderr) == (0, "")
    assert not old.exists() and (tmp_path / "var/lib/config-center-backups" / old.name).exists()


def test_settings_of_the_user_and_of_the_chart_are_merged():
    provided = {"security": EVERYTHING["settings"]["security"], "workloads": {"issuers": "github, gitlab"}}
    settings = yaml.safe_load(render({"settings": provided})["ConfigMap", ""]["data"]["config.yaml"])
    assert {"own.example.com", "cc-config-center.space"} <= {*settings["security"]["anonymous_hosts"].split(",")}
    assert settings["workloads"]["issuers"] == ["github", "gitlab", "kubernetes"]
    provided = {
        "workloads": {"issuers": ["github", {"name": "kubernetes", "issuer": "kubernetes", "max_lifetime": "1h"}]}
    }
    settings = yaml.safe_load(render({"settings": provided})["ConfigMap", ""]["data"]["config.yaml"])
    assert settings["workloads"] == provided["workloads"]


def test_the_nodes_get_an_identity_for_backups_and_for_vault():
    role = {"eks.amazonaws.com/role-arn": "arn:aws:iam::123456789012:role/backups"}
    objects = render({"serviceAccount": {"annotations": role, "tokenAudiences": ["vault", "sts.amazonaws.com"]}})
    pod = node_pod(objects)["spec"]
    assert objects["ServiceAccount", ""]["metadata"]["annotations"] == role
    assert role.items() <= objects["ServiceAccount", "-settings"]["metadata"]["annotations"].items()
    assert {"name": "tokens", "mountPath": "/tokens"} in pod["containers"][0]["volumeMounts"]
    [sources] = [volume["projected"]["sources"] for volume in pod["volumes"] if volume["name"] == "tokens"]
    tokens = [source["serviceAccountToken"] for source in sources]
    assert {token["path"]: token["audience"] for token in tokens} == {
        name: name for name in ("vault", "sts.amazonaws.com")
    }


def test_ports_of_nacos_differ_by_1000():
    ports = render_example("everything")["Service", ""]["spec"]["ports"]
    assert {port["name"]: (port["port"], port.get("nodePort")) for port in ports} == {
        "http": (443, 30848),
        "nacos-grpc": (1443, 31848),
        "apollo": (8080, None),
    }


def test_a_mesh_is_told_the_protocol_of_each_port():
    def protocols(example):
        services = [value for (kind, _), value in render_example(example).items() if kind == "Service"]
        return {(port["name"], port["appProtocol"]) for service in services for port in service["spec"]["ports"]}

    streams = {("nacos-grpc", "tcp"), ("raft", "tcp")}
    assert protocols("voters.yaml") == {("http", "http"), *streams}
    assert protocols("everything") == {("http", "https"), ("apollo", "https"), *streams}


def test_services_can_have_both_kinds_of_addresses():
    both = {"ipFamilyPolicy": "PreferDualStack"}
    objects = render({"service": {"spec": both}, "peers": {"services": {"enabled": True, "spec": both}}})
    for name in ("", "-0", "-2"):
        assert both.items() <= objects["Service", name]["spec"].items()


def test_the_ingress_uses_https_if_the_nodes_require_it():
    def protocol(annotations=None, **values):
        objects = render({"ingress": {"enabled": True, "host": "a", "annotations": annotations or {}}, **values})
        return objects["Ingress", ""]["metadata"]["annotations"].get(name)

    name, tls = "nginx.ingress.kubernetes.io/backend-protocol", {"existingSecret": "tls"}
    assert (protocol(), protocol(tls=tls), protocol({name: "own"}, tls=tls)) == (None, "HTTPS", "own")
    assert protocol(tls=tls, settings={"server": {"tls": {"plain_http_from": "all"}}}) is None


def test_only_nodes_reach_the_port_of_raft():
    policy = render_example("defaults")["NetworkPolicy", ""]["spec"]
    [rule] = [item for item in policy["ingress"] if {"port": 7848} in item["ports"]]
    assert rule["from"] == [{"podSelector": policy["podSelector"]}]


def test_rules_and_dashboards_use_the_labels_of_the_monitor(tmp_path):
    objects = render_example("everything")
    [endpoint] = objects["PodMonitor", ""]["spec"]["podMetricsEndpoints"]
    assert {"action": "replace", "targetLabel": "job", "replacement": "second"} in endpoint["relabelings"]
    groups = objects["PrometheusRule", ""]["spec"]["groups"]
    rules = [rule for group in groups for rule in group["rules"]]
    queries = [rule["expr"] for rule in rules] + [
        target["expr"]
        for text in objects["ConfigMap", "-dashboards"]["data"].values()
        for panel in json.loads(text)["panels"]
        for target in panel["targets"]
    ]
    assert set(re.findall(r'job="([^"]*)"', " ".join(queries))) == {"second"} and "vector(1209600)" in queries
    for alert in (rule for rule in rules if "alert" in rule):
        assert alert["annotations"]["runbook_url"].startswith("https://config.example.com/docs/runbooks.html#")
    (tmp_path / "rules.yaml").write_text(yaml.safe_dump({"groups": groups}))
    subprocess.run(["promtool", "check", "rules", tmp_path / "rules.yaml"], check=True)


def test_every_secret_setting_is_rejected_in_the_config_map(tmp_path):
    reference = program("node", "settings", "reference", home=tmp_path).stdout
    names = re.findall(r"^\| `([\w.]+)` .*; secret \|$", reference, re.M)
    rejections = (CHART / "templates/validation.yaml").read_text()
    assert names and [name for name in names if f'"{name}"' not in rejections] == []


OBSERVERS = EXAMPLES["observers.yaml"]


def test_observers_get_only_the_raft_secret_of_the_voters():
    volumes = node_pod(render_example("observers.yaml"))["spec"]["volumes"]
    [sources] = [volume["projected"]["sources"] for volume in volumes if volume["name"] == "secrets"]
    assert {source["secret"]["items"][0]["key"]: source["secret"]["name"] for source in sources} == {
        "raft_secret": "voters"
    }


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"replicas": 4}, "1, 3, 5 or 7 voters"),
        ({"replica": 3}, "replica"),
        ({"persistence": {"size": "ten"}}, "size"),
        ({"fullnameOverride": "a.b"}, "contain no dot"),
        ({"settings": {"raft": {"peers": "a@b:1"}}}, "settings.raft.peers cannot be set. Use replicas"),
        ({"settings": {"monitoring": {"enabled": False}}}, "The probes need"),
        ({"settings": {"database": {"password": "x"}}}, "secrets.database_password.existingSecret"),
        ({"settings": {"monitoring": {"tls": True}}}, "there is no certificate"),
        ({"tls": {"existingSecret": "a", "certManager": {"issuerRef": {"name": "b"}}}}, "only one certificate"),
        ({"service": {"type": "NodePort"}}, "differ by 1000"),
        ({"service": {"nodePort": 30848}}, "no effect with the type ClusterIP"),
        ({"ingress": {"enabled": True}}, "Set ingress.host"),
        ({"spread": {"machines": "required"}}, "cannot be spread"),
        ({"settings": {"backup": {"storage": {"path": "/var/lib/config-center/more"}}}}, "apart from the data"),
        ({"peers": {"address": "one.example.com:7848"}}, "each pod its own host name"),
        ({"monitoring": {"rules": {"enabled": True}}}, "Set monitoring.podMonitor.enabled"),
        ({"podLabels": {"app.kubernetes.io/name": "x"}}, "selects its pods by it"),
        ({"observer": {"enabled": True}}, "Set observer.voters"),
        ({"observer": {"voters": ["a@b:1"]}}, "Set observer.enabled"),
        ({**OBSERVERS, "existingSecret": ""}, "Copy only that key"),
        ({**OBSERVERS, "secrets": {"security_jwt_secret": {"existingSecret": "x"}}}, "Only voters log users in"),
        ({**OBSERVERS, "secrets": {"ldap_bind_password": {"existingSecret": "x"}}}, "Only voters log users in"),
        ({"settings": {"ldap": {"bind_password": "x"}}}, "secrets.ldap_bind_password"),
        ({**OBSERVERS, "fullnameOverride": "config-center"}, "the names of the voters"),
        ({**OBSERVERS, "networkPolicy": {}}, "networkPolicy.peersFrom"),
        ({**OBSERVERS, "settings": {"workloads": {"issuers": ["github", "kubernetes"]}}}, "the cluster of the voters"),
        ({**OBSERVERS, "settings": {"workloads": {"issuers": "github, kubernetes"}}}, "the cluster of the voters"),
        ({**OBSERVERS, "recover": "x"}, "in the release of the voters"),
    ],
)
def test_wrong_values_are_rejected(values, words):
    result = helm("template", "cc", CHART, values=values)
    assert result.returncode != 0 and words in result.stderr, result.stderr
