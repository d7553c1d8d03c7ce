"""Namespaces and Helm releases on the cluster of testkube, in whose network the tests run."""

import contextlib
import functools
import json
import secrets
import subprocess
import time
import types

import yaml

from harness import ROOT
from harness.client import log_in
from harness.node import BINARY, environment

CHART = ROOT / "packaging/helm/config-center"
TESTKUBE = ROOT / "tests/kubernetes/testkube"
TIMEOUT = 300  # seconds; only ends a test that hangs
# As in the guide's first installation.
DECISIONS = ("--set=backups.accessMode=ReadWriteOnce", "--set=settings.security.trusted_network=true")

# What the Pod Security level "restricted" requires of a container.
RESTRICTED = {
    "runAsNonRoot": True,
    "allowPrivilegeEscalation": False,
    "capabilities": {"drop": ["ALL"]},
    "seccompProfile": {"type": "RuntimeDefault"},
}


def run(*command, check=True, **kwargs):
    result = subprocess.run([str(argument) for argument in command], capture_output=True, text=True, **kwargs)
    assert not check or result.returncode == 0, (
        f"{result.args}: status {result.returncode}\n{result.stdout}{result.stderr}"
    )
    return result


def url_host(address):
    return f"[{address}]" if ":" in address else address


def eventually(predicate, description):
    """Like wait_until(), but slowly: most conditions here start kubectl. An error of the network counts as false."""
    end = time.monotonic() + TIMEOUT
    while True:
        with contextlib.suppress(OSError):
            if result := predicate():
                return result
        assert time.monotonic() < end, f"{description}: not within {TIMEOUT} s"
        time.sleep(1)


class Namespace:
    """A new namespace that enforces the Pod Security level "restricted". `directory` is for files of the test."""

    existing = []  # so that a failing test can show them

    def __init__(self, directory):
        self.name, self.directory = f"test-{secrets.token_hex(3)}", directory
        labels = {"pod-security.kubernetes.io/enforce": "restricted"}
        self.apply({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": self.name, "labels": labels}})
        eventually(lambda: self.get("serviceaccounts"), "the namespace has its service account")
        Namespace.existing.append(self)

    def close(self):
        Namespace.existing.remove(self)
        self.kubectl("delete", "namespace", self.name, "--wait=false")

    def kubectl(self, *arguments, input=None, check=True):
        return run("kubectl", "--namespace", self.name, *arguments, input=input, check=check).stdout

    def get(self, kind, name=None):
        """The object with this name, or a list of all."""
        found = json.loads(self.kubectl("get", kind, *([name] if name else []), "-o", "json"))
        return found if name else found["items"]

    def apply(self, *manifests):
        """Each is a dictionary or a YAML text."""
        texts = [manifest if isinstance(manifest, str) else yaml.safe_dump(manifest) for manifest in manifests]
        self.kubectl("apply", "-f", "-", input="\n---\n".join(texts))

    def wait_ready(self, *pods):
        def ready():
            return {
                pod["metadata"]["name"]
                for pod in self.get("pods")
                if "deletionTimestamp" not in pod["metadata"]
                and ("Ready", "True")
                in ((condition["type"], condition["status"]) for condition in pod["status"].get("conditions", ()))
            }

        eventually(lambda: ready() >= set(pods), f"{', '.join(pods)} ready")

    def logs(self, pod, container=None):
        return self.kubectl("logs", pod, *(["-c", container] if container else []))

    def exec(self, pod, *command, container=None):
        return self.kubectl("exec", pod, *(["-c", container] if container else []), "--", *command)

    def install(self, image, values=None):
        release = Release(self)
        # The test bed has few processors for many pods.
        release.helm("install", values, "--set=resources.requests.cpu=10m", *image_options(image))
        release.wait_writable()
        return release

    def report(self):
        """Pods, warnings and the ends of logs."""
        kubectl = functools.partial(self.kubectl, check=False)
        parts = [kubectl("get", "pods", "-o", "wide"), kubectl("get", "events", "--field-selector=type=Warning")]
        for pod in kubectl("get", "pods", "-o", "name").split():
            parts += [f"--- {pod}", kubectl("logs", pod, "--all-containers", "--tail=25")]
        return "\n".join(parts)


class Release:
    """A release of the chart. With `host` and `port` it is a node for client.Client."""

    port = 8848

    def __init__(self, namespace, name="config-center"):
        self.namespace, self.name, self.host = namespace, name, f"{name}.{namespace.name}.svc"
        self.url = f"http://{self.host}:{self.port}"

    def helm(self, verb, values, *options, check=True):
        return run(
            *("helm", verb, self.name, CHART, "--namespace", self.namespace.name),
            *("--values", "-", f"--timeout={TIMEOUT}s", *options),
            "--set=settings.workloads.audiences={config-center-prod}",  # as the guide and the examples need
            *(DECISIONS if verb == "install" else ()),
            input=json.dumps(values or {}),
            check=check,
        )

    def upgrade(self, values, *options):
        """Changes these values, and keeps the others."""
        self.helm("upgrade", values, "--reuse-values", *options)
        self.wait_rolled_out()

    def wait_rolled_out(self):
        self.namespace.kubectl("rollout", "status", f"statefulset/{self.name}", f"--timeout={TIMEOUT}s")

    def wait_writable(self):
        def writable():
            return self._command("node", "health", "--for-writes", check=False).returncode == 0

        eventually(writable, "the Service accepts changes")

    @property
    def pods(self):
        replicas = self.namespace.get("statefulset", self.name)["spec"]["replicas"]
        return [f"{self.name}-{number}" for number in range(replicas)]

    def node(self, pod):
        """One pod, as a node for client.Client."""
        return types.SimpleNamespace(host=self.namespace.get("pod", pod)["status"]["podIP"], port=self.port)

    def members(self):
        """Name → voter, observer or another membership."""
        members = self.admin.get("/v1/cluster", expect=200).json()["members"]
        return {member["node"]: member["membership"] for member in members}

    def secret(self, key):
        template = f'go-template={{{{index .data "{key}" | base64decode}}}}'
        return self.namespace.kubectl("get", "secret", self.name, "-o", template)

    @functools.cached_property
    def password(self):
        return self.secret("admin_password")

    @functools.cached_property
    def admin(self):
        return log_in(self, password=self.password, validate=False)

    def cli(self, *arguments, input=None):
        """The output of the command line, as the administrator."""
        return self._command(*arguments, input=input, token=self.admin.token).stdout

    def _command(self, *arguments, token=None, **kwargs):
        variables = environment(self.namespace.directory, CONFIG_CENTER_SERVER=self.url)
        if token:
            variables["CONFIG_CENTER_TOKEN"] = token
        return run(BINARY, *arguments, env=variables, **kwargs)


def image_options(image):
    repository, _, tag = image.rpartition(":")
    return [f"--set=image.repository={repository}", f"--set-string=image.tag={tag}"]
