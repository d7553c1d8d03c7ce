"""The manifests of examples/kubernetes: applications that get their configs from the agent."""

import base64
import json
import urllib.error
import urllib.request

import pytest

from harness import ROOT
from harness.errors import has_reason
from harness.kubernetes.kube import RESTRICTED, TIMEOUT, eventually, url_host

SHOP = "prod/shop/default"


@pytest.fixture(scope="module")
def release(make_namespace, images):
    return make_namespace().install(images.server, {"replicas": 1})


@pytest.fixture
def apply_example(namespace, release, images):
    """apply_example(file, service account) does what the comment of the file says."""

    def apply(name, account):
        claims = [f"kubernetes.io/namespace={namespace.name}", f"kubernetes.io/serviceaccount/name={account}"]
        release.cli(
            "key", "create", "shop", "--environment=prod", "--issuer=kubernetes", *(f"--claim={c}" for c in claims)
        )
        text = (ROOT / "examples/kubernetes" / name).read_text()
        text = text.replace("http://config-center.config-center.svc:8848", release.url)
        namespace.apply(text.replace("config-center-agent:VERSION", images.agent).replace(":1.37", ":local"))

    return apply


def publish(release, name, content, *options):
    release.cli("publish", f"{SHOP}/{name}", "--file", "-", "--yes", *options, input=content)


def wait_for_log(namespace, pod, text, container="agent"):
    eventually(lambda: text in namespace.kubectl("logs", pod, "-c", container, check=False), f"{pod} logs {text}")


def wait_for_agent_error(namespace, pod, reason, **values):
    eventually(
        lambda: has_reason(namespace.kubectl("logs", pod, "-c", "agent", check=False), reason, **values),
        f"{pod} logs {reason}",
    )


def test_application_starts_when_the_sidecar_has_written_its_file(namespace, release, apply_example):
    apply_example("sidecar.yaml", "shop")
    wait_for_agent_error(namespace, "shop", "agent_config_not_found")
    eventually(lambda: "Startup probe failed" in namespace.kubectl("get", "events"), "the probe fails")
    assert "waiting" in namespace.get("pod", "shop")["status"]["containerStatuses"][0]["state"]

    publish(release, "application.yaml", "password: one\n", "--secret")
    namespace.wait_ready("shop")
    wait_for_log(namespace, "shop", "password: one", container="shop")
    file = "/config/application.yaml"
    assert namespace.exec("shop", "sh", "-c", f"id -u; stat -c '%u %g %a' {file}") == "101\n10001 2000 640\n"

    publish(release, "application.yaml", "password: two\n")
    eventually(lambda: namespace.exec("shop", "cat", file) == "password: two\n", "the change arrives")
    assert namespace.get("pod", "shop")["status"]["containerStatuses"][0]["restartCount"] == 0


def test_sidecar_signals_a_process_of_another_container(namespace, release, apply_example):
    publish(release, "httpd.conf", "A:*\n")
    apply_example("signal.yaml", "web")
    namespace.wait_ready("web")
    url = f"http://{url_host(namespace.get('pod', 'web')['status']['podIP'])}:8080/"

    def status():
        try:
            return urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=TIMEOUT).status
        except urllib.error.HTTPError as error:
            return error.code

    assert eventually(status, "httpd responds") == 404
    publish(release, "httpd.conf", "D:*\n")
    eventually(lambda: status() == 403, "httpd has read the new file")
    assert namespace.get("pod", "web")["status"]["containerStatuses"][0]["restartCount"] == 0


def test_agent_keeps_objects_up_to_date_and_restarts_the_deployment(namespace, release, apply_example):
    def rolled_out(name):
        """The only pod of the Deployment."""
        namespace.kubectl("rollout", "status", f"deployment/{name}", f"--timeout={TIMEOUT}s")
        (pod,) = (
            pod["metadata"]["name"]
            for pod in namespace.get("pods")
            if pod["metadata"]["labels"]["app"] == name and "deletionTimestamp" not in pod["metadata"]
        )
        return pod

    def generation():
        return namespace.get("deployment", "shop")["metadata"]["generation"]

    def variables():
        return namespace.exec(rolled_out("shop"), "sh", "-c", 'echo "$POOL_SIZE $DB_PASSWORD [${DB_EMPTY-unset}]"')

    publish(release, "shop.properties", "pool.size=10\n")
    publish(release, "passwords.properties", "db.password=one\ndb.empty=\n", "--secret")
    publish(release, "pages/index.html", "你好 <b>\n")
    apply_example("objects.yaml", "config-agent")
    rolled_out("config-agent")
    assert variables() == "10 one []\n"

    before = generation()
    publish(release, "passwords.properties", "db.password=two\ndb.empty=\n")
    eventually(lambda: generation() > before, "the Deployment is restarted")
    assert variables() == "10 two []\n"
    accepted = base64.b64encode(b"two").decode()
    eventually(lambda: namespace.get("secret", "shop-passwords")["data"]["DB_PASSWORD"] == accepted, "it is accepted")

    # None of this restarts the application: a file, a comment, a deleted and an edited object, another agent.
    pod, before = rolled_out("shop"), generation()
    assert namespace.exec(pod, "cat", "/pages/index.html") == "你好 <b>\n"
    namespace.kubectl("delete", "configmap", "shop-variables")
    namespace.kubectl(
        "patch", "secret", "shop-passwords", "-p", json.dumps({"stringData": {"DB_PASSWORD": "x", "B": ""}})
    )
    publish(release, "shop.properties", "# comment\npool.size=10\n")
    publish(release, "pages/about.html", "about\n")
    eventually(lambda: "about.html" in namespace.get("configmap", "shop-pages")["data"], "the file is added")
    assert namespace.get("configmap", "shop-variables")["data"] == {"POOL_SIZE": "10"}
    passwords = namespace.get("secret", "shop-passwords")["data"]
    assert {key: base64.b64decode(value) for key, value in passwords.items()} == {
        "DB_PASSWORD": b"two",
        "DB_EMPTY": b"",
    }
    namespace.kubectl("rollout", "restart", "deployment/config-agent")
    agent = rolled_out("config-agent")
    assert "object updated" not in namespace.logs(agent)
    assert (rolled_out("shop"), generation()) == (pod, before)
    namespace.kubectl("annotate", "pod", pod, "refresh=1")  # otherwise the kubelet takes a minute
    eventually(lambda: "about.html" in namespace.exec(pod, "ls", "/pages"), "the volume has the file")

    # The limit is exactly that of Kubernetes.
    size = (1 << 20) - len("你好 <b>\n".encode())
    publish(release, "pages/about.html", "x" * size)
    eventually(lambda: len(namespace.get("configmap", "shop-pages")["data"]["about.html"]) == size, "1 MiB is written")
    publish(release, "pages/about.html", "x" * (size + 1))
    wait_for_agent_error(namespace, agent, "kubernetes_data_too_large", limit=1048576)

    namespace.kubectl("delete", "rolebinding", "config-agent")
    publish(release, "shop.properties", "pool.size=20\n")
    wait_for_agent_error(namespace, agent, "kubernetes_forbidden")


def test_only_the_first_new_pod_gets_a_bad_content_and_old_pods_keep_theirs(namespace, release, apply_example):
    def pods():
        """By name, without those that are being deleted."""
        return {
            pod["metadata"]["name"]: pod
            for pod in namespace.get("pods")
            if pod["metadata"]["labels"]["app"] == "shop" and "deletionTimestamp" not in pod["metadata"]
        }

    def states():
        items = release.admin.get("/v1/instances", query={"address": f"{SHOP}/shop.properties"}, expect=200).json()[
            "items"
        ]
        return [item["state"] for item in items if item["instance"] == agent]

    def events(reason):
        return [event for event in namespace.get("events") if event["reason"] == reason]

    publish(release, "shop.properties", "pool.size=10\n")
    publish(release, "passwords.properties", "db.password=one\n", "--secret")
    for page in ("index", "about"):  # Another test makes the node roll back one that is too large.
        publish(release, f"pages/{page}.html", "hello\n", "--force")
    apply_example("objects.yaml", "config-agent")
    namespace.kubectl("scale", "deployment/shop", "--replicas=3")
    namespace.kubectl("rollout", "status", "deployment/config-agent", f"--timeout={TIMEOUT}s")
    (agent,) = (pod["metadata"]["name"] for pod in namespace.get("pods") if pod["metadata"]["labels"]["app"] != "shop")
    eventually(lambda: states() == ["applied"], "the first content is applied")
    namespace.kubectl("rollout", "status", "deployment/shop", f"--timeout={TIMEOUT}s")
    old, created = set(pods()), {event["message"] for event in events("SuccessfulCreate")}

    # While the Deployment is paused, the bad content is published and not yet refused.
    namespace.kubectl("rollout", "pause", "deployment/shop")
    publish(release, "shop.properties", "pool.size=0\n")
    wait_for_log(namespace, agent, "it is paused")
    restarted = min(old)
    namespace.kubectl("exec", restarted, "--", "kill", "1", check=False)

    def runs_again():
        (container,) = pods()[restarted]["status"]["containerStatuses"]
        return container["restartCount"] == 1 and container["ready"]

    eventually(runs_again, "the old pod has restarted")
    assert namespace.exec(restarted, "sh", "-c", 'echo "$POOL_SIZE"') == "10\n"

    namespace.kubectl("rollout", "resume", "deployment/shop")
    eventually(lambda: states() == ["refused"], "the agent reports the refusal")
    namespace.kubectl("rollout", "status", "deployment/shop", f"--timeout={TIMEOUT}s")
    assert set(pods()) == old
    assert len({event["message"] for event in events("SuccessfulCreate")} - created) == 1
    assert [event["involvedObject"]["name"] for event in events("ConfigRefused")] == ["shop"]
    assert namespace.get("configmap", "shop-variables")["data"] == {"POOL_SIZE": "10"}


def test_random_secret_is_made_once(namespace, images):
    rules = [
        {"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]},
        {"apiGroups": [""], "resources": ["secrets"], "resourceNames": ["keys"], "verbs": ["get", "patch"]},
    ]
    namespace.apply(
        {"apiVersion": "rbac.authorization.k8s.io/v1", "kind": "Role", "metadata": {"name": "job"}, "rules": rules}
    )
    namespace.kubectl("create", "rolebinding", "job", "--role=job", f"--serviceaccount={namespace.name}:default")

    def run(name, *keys):
        arguments = ["deploy", "kubernetes", "secret", "keys", *(f"--key={key}" for key in keys)]
        container = {"name": "job", "image": images.server, "args": arguments, "securityContext": RESTRICTED}
        spec = {"restartPolicy": "OnFailure", "containers": [container]}
        namespace.apply({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec})
        eventually(lambda: namespace.get("pod", name)["status"]["phase"] == "Succeeded", f"{name} ends")
        return namespace.get("secret", "keys")["data"]

    first, second = run("first", "a"), run("second", "a", "b")
    assert second["a"] == first["a"] != second["b"]
