"""The ways to install the chart."""

import contextlib
import json
import re
import secrets
import socket
import ssl
import subprocess

import pytest
import yaml

from harness.certificates import CertificateAuthority
from harness.client import Client, config_path
from harness.cluster.followers import APP
from harness.errors import has_reason
from harness.kubernetes.guide import run_guide_section, use_as_default, values_file
from harness.kubernetes.images import load_images
from harness.kubernetes.kube import CHART, DECISIONS, Release, eventually, run, url_host
from harness.kubernetes.traffic import VALUES, Traffic
from harness.object_stores import BUCKET, Swift
from harness.upgrade.installed import under_real_clients
from harness.upgrade.next_release import PROGRAM as NEXT_RELEASE
from harness.upgrade.next_release import assert_gate_is_closed, wait_until_gate_opens

SITE = "config-center-far"  # the release of an observer beside the voters


@pytest.fixture(scope="module", autouse=True)
def default_image(images):
    use_as_default(images.server)


@pytest.fixture
def object_store(namespace, tmp_path):
    """The settings of an S3 server that pods can reach."""
    [address] = [
        item["address"] for item in namespace.get("nodes")[0]["status"]["addresses"] if item["type"] == "InternalIP"
    ]
    with contextlib.closing(Swift(tmp_path / "swift")) as swift:
        listen = f"TCP{6 if ':' in address else 4}-LISTEN:{swift.port},bind={url_host(address)},fork"
        with subprocess.Popen(["socat", listen, f"TCP:127.0.0.1:{swift.port}"]) as relay:
            yield {"type": "s3", "path": BUCKET, "endpoint": f"http://{url_host(address)}:{swift.port}"}
            relay.terminate()


def test_install_without_values_gives_three_nodes_with_login(namespace):
    output = run_guide_section("install", namespace)
    release = Release(namespace)
    assert "Next steps" in output and release.password not in output
    assert release.members() == dict.fromkeys(release.pods, "voter") and len(release.pods) == 3
    assert release.cli("get", "dev/shop/default/application.yaml") == "limit: 100\n"
    Client(release, validate=False).get(config_path("dev/shop/default/application.yaml"), expect=401)
    for pod in release.pods:
        assert namespace.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"] == 0
    assert not namespace.get("roles"), "the right to create Secrets ends with the installation"


def test_rejected_installation_keeps_no_right_to_create_secrets(namespace):
    values = {"settings": {"backup": {"storage": {"type": "s3", "path": "bucket"}}}}
    rejected = Release(namespace).helm("install", values, check=False)
    assert rejected.returncode != 0 and has_reason(rejected.stdout + rejected.stderr, "s3_credentials_invalid")
    assert not namespace.get("statefulsets") and not namespace.get("roles")


def test_first_sync_of_argo_cd_brings_the_secret_under_a_limit_range(namespace):
    """Argo CD renders the chart, runs the hooks before an installation and an upgrade, and applies the rest."""
    limit = {"type": "Container", "maxLimitRequestRatio": {"cpu": "2", "memory": "2"}}
    namespace.apply({"apiVersion": "v1", "kind": "LimitRange", "metadata": {"name": "a"}, "spec": {"limits": [limit]}})
    resources = {"requests": {"memory": "1Gi"}, "limits": {"cpu": "200m"}}
    values = json.dumps({"replicas": 1, "existingSecret": "own", "resources": resources})
    text = run(
        "helm", "template", "config-center", CHART, "-n", namespace.name, "--values=-", *DECISIONS, input=values
    ).stdout
    objects = [*filter(None, yaml.safe_load_all(text))]

    def annotation(item, name):
        return (item["metadata"].get("annotations") or {}).get(f"helm.sh/{name}", "")

    def run_hooks(*events):
        hooks = [item for item in objects if {*annotation(item, "hook").split(",")} & {*events}]
        for hook in sorted(hooks, key=lambda item: int(annotation(item, "hook-weight"))):
            namespace.apply(hook)
            if hook["kind"] == "Job":
                namespace.kubectl("wait", "--for=condition=Complete", f"job/{hook['metadata']['name']}", "--timeout=5m")

    run_hooks("pre-install", "pre-upgrade")
    keys = ("raft_secret", "security_jwt_secret", "security_encryption_key", "admin_password")
    namespace.kubectl(
        "create", "secret", "generic", "own", *(f"--from-literal={key}={secrets.token_hex(32)}" for key in keys)
    )
    namespace.apply(*(item for item in objects if not annotation(item, "hook")))
    run_hooks("post-install", "post-upgrade")
    Release(namespace).wait_writable()


def test_one_node_becomes_three_and_one_again(namespace, images):
    release = namespace.install(images.server, {**VALUES, "replicas": 1})
    with Traffic(release):
        release.upgrade({"replicas": 3})
        assert release.members() == dict.fromkeys(release.pods, "voter")
        release.upgrade({"replicas": 1})
        assert release.members() == {"config-center-0": "voter"}


def install_for_production(namespace, object_store):
    values = yaml.safe_load(values_file("values.yaml"))
    values = {"secrets": values["secrets"], "settings": {**VALUES["settings"], "backup": {"storage": object_store}}}
    values["settings"]["raft"] = {"admit_observers": f"{SITE}-*", "observer_environments": f"{SITE}-*=prod,dev"}
    values["settings"]["security"] = {**values["settings"]["security"], "trusted_network": True}
    values["networkPolicy"] = {"peersFrom": [{"podSelector": {}}]}
    (namespace.directory / "values.yaml").write_text(json.dumps(values))
    run_guide_section("production", namespace, KEY_ID=Swift.USER, SECRET_KEY=Swift.KEY)
    return Release(namespace)


def install_observer(voters):
    site, domain = Release(voters.namespace, SITE), f"{voters.name}-nodes.{voters.namespace.name}.svc.cluster.local"
    observer = {"enabled": True, "voters": [f"{pod}@{pod}.{domain}:7848" for pod in voters.pods]}
    values = {**VALUES, "replicas": 1, "existingSecret": voters.name, "observer": observer}
    site.helm("install", {**values, "networkPolicy": {"peersFrom": [{"podSelector": {}}]}}, "--wait")
    site.wait_writable()
    return site


def test_upgrade_to_a_newer_command_version_goes_back_only_by_the_backup(namespace, object_store):
    def restarted_pods():
        statuses = {pod["metadata"]["name"]: pod["status"].get("containerStatuses") for pod in namespace.get("pods")}
        return [name for name in release.pods if statuses.get(name) and statuses[name][0]["restartCount"]]

    address = "dev/shop/default/upgrade.txt"
    repository, _, tag = load_images(NEXT_RELEASE, namespace.directory).server.rpartition(":")
    next_release = {"image": {"repository": repository, "tag": tag}}
    release = install_for_production(namespace, object_store)
    site = install_observer(release)
    release.admin.publish(address, "before")
    backup = re.search(r"\d{8}T\d{6}Z-r\d+", run_guide_section("backup", namespace))[0]
    service = namespace.get("service", release.name)["spec"]["clusterIP"]
    # Like Traffic, the relay avoids reusing a source port, for which conntrack may remember a pod that is gone.
    http, grpc = f"{service}:8848 source 0.0.0.0:3000-9999", f"{service}:9848"
    with (
        under_real_clients(namespace.directory / "clients", release.admin.token, http, grpc),
        Traffic(release) as traffic,
    ):
        release.upgrade(next_release)
        assert_gate_is_closed(Release(namespace).admin)
        site.upgrade(next_release)
        wait_until_gate_opens(Release(namespace).admin)

        # The first pod that goes back refuses its data, so Kubernetes replaces no other one.
        rollback = ("helm", "rollback", release.name, "--namespace", namespace.name, "--wait", "--timeout=60s")
        assert run(*rollback, check=False).returncode != 0
        assert eventually(restarted_pods, "a node exits") == ["config-center-2"]
        run_guide_section("rollback", namespace)
    traffic.check_nothing_lost(site)
    lost = Release(namespace).admin.publish(address, "after")

    run("helm", "uninstall", SITE, "--namespace", namespace.name, "--wait")
    namespace.kubectl("delete", "pvc", f"data-{SITE}-0")
    assert address in run_guide_section("downgrade", namespace, BACKUP=backup, REVISION="1", PREVIOUS_CHART=str(CHART))
    release.wait_writable()
    restored = Release(namespace).admin.read(address)
    assert restored.text == "before" and restored.revision > lost["revision"]
    observer = Client(install_observer(release), Release(namespace).admin.token, validate=False)
    assert observer.read(address, consistency="strong").text == "before"


def test_install_from_a_backup_in_an_object_store(namespace, object_store):
    release = install_for_production(namespace, object_store)
    release.admin.publish("dev/shop/default/password", "only with the old key", secret="true")
    with Traffic(release) as traffic:
        pass
    run_guide_section("backup", namespace)
    run_guide_section("restore", namespace)

    restored = Release(namespace)
    assert restored.cli("get", "dev/shop/default/password") == "only with the old key"
    with Traffic(restored) as later:
        traffic.token = later.token  # a restore ends all sessions
    traffic.check_nothing_lost(restored)

    # restoreFrom is still set, and has no effect on nodes with data.
    namespace.kubectl("delete", "pod", *restored.pods)
    namespace.wait_ready(*restored.pods)
    restored.wait_writable()
    later.check_nothing_lost(restored)


def test_tls_is_turned_on_and_the_certificate_renewed_without_a_restart(namespace, images):
    release, authority = namespace.install(images.server), CertificateAuthority(namespace.directory)

    def issue():
        certificate, key = authority.issue("tls", names=f"DNS:{release.host}")
        run_guide_section("certificate", namespace)
        return ssl.PEM_cert_to_DER_cert(certificate.read_text()), authority.trust((certificate, key))

    def fetch_certificate(pod):
        node = release.node(pod)
        with trust.wrap_socket(
            socket.create_connection((node.host, node.port), 10), server_hostname=release.host
        ) as connection:
            return connection.getpeercert(binary_form=True)

    first, trust = issue()
    tls = {"client_ca_file": "/tls/ca.crt", "plain_http_from": "all"}  # the latter for Traffic
    release.upgrade(
        {"tls": {"existingSecret": "config-center-tls"}, "settings": {**VALUES["settings"], "server": {"tls": tls}}}
    )
    assert {fetch_certificate(pod) for pod in release.pods} == {first}
    with Traffic(release):
        renewed, _ = issue()
        # This makes the kubelet update the volume at once, instead of within a minute.
        namespace.kubectl("annotate", "pod", *release.pods, "renewed=true")
        eventually(lambda: {fetch_certificate(pod) for pod in release.pods} == {renewed}, "all use the new certificate")
    for pod in release.pods:
        assert namespace.get("pod", pod)["status"]["containerStatuses"][0]["restartCount"] == 0
    release.upgrade({})  # the Jobs reach the nodes with a client certificate


def test_observers_as_a_second_release(namespace, make_namespace, images):
    """The test bed is one Kubernetes cluster. A namespace stands for the other one, and the Service of each pod for
    its load balancer."""
    voters, site = namespace.install(images.server, VALUES), make_namespace()
    for name in ("voters.yaml", "observers.yaml"):
        text = values_file(name).replace("main.example.com", f"{namespace.name}.svc.cluster.local")
        values = yaml.safe_load(text.replace("singapore.example.com", f"{site.name}.svc.cluster.local"))
        values["peers"]["services"]["type"] = "ClusterIP"
        (namespace.directory / name).write_text(json.dumps(values))

    with Traffic(voters) as traffic:
        run_guide_section("observers", namespace, {"main": namespace, "singapore": site})
    observers = {"config-center-singapore-0": "observer", "config-center-singapore-1": "observer"}
    assert voters.members() == dict.fromkeys(voters.pods, "voter") | observers

    release = Release(site, "config-center-singapore")
    traffic.check_nothing_lost(release)
    client = Client(release, traffic.token, validate=False)
    client.publish(APP, "n=0\n")
    assert voters.admin.read(APP, consistency="strong").text == "n=0\n"

    voters.upgrade({})
    assert voters.members().items() >= observers.items(), "the Jobs of the voters leave the observers alone"
