"""What happens to three nodes in their life, under publishes and watchers of each protocol. The tests share one
release, and each leaves it healthy."""

import os

import pytest

from harness.errors import format_message, has_reason
from harness.kubernetes.guide import run_guide_section
from harness.kubernetes.images import load_images
from harness.kubernetes.kube import TESTKUBE, Release, eventually, run
from harness.kubernetes.traffic import VALUES, Traffic

MAX_PAUSE = 1.1  # seconds without a change in a rolling update


@pytest.fixture(scope="module")
def release(make_namespace, images):
    return make_namespace().install(images.server, VALUES)


@pytest.fixture
def other_image(images, tmp_path):
    """That of the program in CONFIG_CENTER_OTHER_BINARY. Without one, only the name of the image differs."""
    if program := os.environ.get("CONFIG_CENTER_OTHER_BINARY"):
        return load_images(program, tmp_path).server
    run(TESTKUBE, "tag", images.server, f"{images.server}-other")
    return f"{images.server}-other"


def pod_ids(release):
    pods = release.namespace.get("pods")
    return {pod["metadata"]["uid"] for pod in pods if pod["metadata"]["name"] in release.pods}


def images_in_use(release):
    return {release.namespace.get("pod", pod)["spec"]["containers"][0]["image"] for pod in release.pods}


def all_vote(release):
    return release.members() == dict.fromkeys(release.pods, "voter")


def test_rolling_update_fails_no_request(release):
    before = pod_ids(release)
    with Traffic(release) as traffic:
        release.upgrade({"settings": {"history": {"releases": 1_000_000}}})
    assert not pod_ids(release) & before
    assert traffic.max_write_gap() <= MAX_PAUSE


def test_upgrade_to_another_build_and_back(release, images, other_image):
    with Traffic(release):
        run_guide_section("upgrade", release.namespace, VERSION=other_image.rpartition(":")[2])
        assert images_in_use(release) == {other_image}
        run_guide_section("rollback", release.namespace)
        assert images_in_use(release) == {images.server}


def test_upgrade_from_another_major_version_is_rejected(release):
    namespace, label = release.namespace, "app.kubernetes.io/version"
    before = namespace.get("statefulset", release.name)
    relabel = ("label", "--overwrite", "statefulset", release.name)
    namespace.kubectl(*relabel, f"{label}=1.1.0")
    try:
        rejected = release.helm("upgrade", {"settings": {"log": {"level": "debug"}}}, "--reuse-values", check=False)
    finally:
        namespace.kubectl(*relabel, f"{label}={before['metadata']['labels'][label]}")
    assert rejected.returncode != 0 and "compatibility.md" in rejected.stderr
    assert namespace.get("statefulset", release.name)["spec"] == before["spec"]


def test_scaling_changes_the_members_and_restarts_no_pod(release):
    before = pod_ids(release)
    with Traffic(release) as traffic:
        run_guide_section("scale-up", release.namespace)
        assert len(release.pods) == 5 and all_vote(release)
        traffic.wait_for_progress()
        run_guide_section("scale-down", release.namespace)
        assert len(release.pods) == 3 and all_vote(release)
        release.namespace.kubectl("wait", "--for=delete", "pod/config-center-3", "pod/config-center-4", "--timeout=5m")
    assert pod_ids(release) == before


def test_all_pods_deleted(release):
    with Traffic(release, allow_failures=True):
        release.namespace.kubectl("delete", "pod", *release.pods)
        release.namespace.wait_ready(*release.pods)


def test_one_volume_lost(release):
    volume = release.namespace.get("pvc", "data-config-center-1")["spec"]["volumeName"]
    with Traffic(release):
        run_guide_section("one-volume", release.namespace)
        eventually(lambda: all_vote(release), "the node votes again")
    assert release.namespace.get("pvc", "data-config-center-1")["spec"]["volumeName"] != volume


def test_two_volumes_lost(release):
    namespace = release.namespace
    with Traffic(release) as traffic:
        pass  # the check at its end shows that the survivor has all changes
    namespace.kubectl("delete", "pvc", "data-config-center-0", "data-config-center-1", "--wait=false")
    # If one pod returned before the other has stopped, the cluster would keep its majority and repair itself.
    namespace.kubectl("cordon", "node1")
    try:
        namespace.kubectl("delete", "pod", "config-center-0", "config-center-1")
    finally:
        namespace.kubectl("uncordon", "node1")
    eventually(
        lambda: has_reason(namespace.logs("config-center-2"), "majority_lost_data"), "the survivor says what to do"
    )
    run_guide_section("majority", namespace)
    with Traffic(release):
        eventually(lambda: all_vote(release), "all nodes vote again")
    traffic.check_nothing_lost(release)


def test_upgrade_is_rejected_while_a_member_is_down(release):
    namespace = release.namespace
    # Its image cannot be pulled, so the node stays down.
    namespace.kubectl("set", "image", "pod/config-center-0", "node=config-center:missing")
    try:
        eventually(lambda: "Image" in namespace.kubectl("get", "pod", "config-center-0"), "the node is down")
        before = namespace.get("statefulset", release.name)["spec"]
        values = {"settings": {"log": {"level": "debug"}}, "hooks": {"healthTimeout": "3s"}}
        rejected = release.helm("upgrade", values, "--reuse-values", check=False)
        assert rejected.returncode != 0 and "config-center-health" in rejected.stderr
        assert "config-center-0" in rejected.stdout + rejected.stderr
        assert namespace.get("statefulset", release.name)["spec"] == before
    finally:
        namespace.kubectl("delete", "pod", "config-center-0")
        namespace.wait_ready(*release.pods)


@pytest.mark.parametrize(
    ("values", "words"),
    [
        ({"settings": {"log": {"levl": "debug"}}}, "log.level"),
        (
            {"settings": {"backup": {"storage": {"type": "s3", "path": "bucket"}}}},
            format_message("s3_credentials_invalid"),
        ),
        ({"secrets": {"database_password": {"existingSecret": "misspelled"}}}, "/secrets/database_password"),
    ],
)
def test_wrong_setting_is_rejected_before_a_node_gets_it(release, values, words):
    before = release.namespace.get("statefulset", release.name)["spec"]
    rejected = release.helm("upgrade", values, "--reuse-values", check=False)
    assert rejected.returncode != 0 and words in rejected.stdout + rejected.stderr
    assert "levl" not in release.namespace.get("configmap", release.name)["data"]["config.yaml"]
    assert release.namespace.get("statefulset", release.name)["spec"] == before


def test_enlarging_the_volumes_restarts_no_pod(release):
    before = pod_ids(release)
    with Traffic(release):
        run_guide_section("enlarge", release.namespace)
    claims = [release.namespace.get("pvc", f"data-{pod}") for pod in release.pods]
    claims += release.namespace.get("statefulset", release.name)["spec"]["volumeClaimTemplates"]
    assert {claim["spec"]["resources"]["requests"]["storage"] for claim in claims} == {"20Gi"}
    assert pod_ids(release) == before


def test_uninstall_and_install_over_the_kept_volumes(release, images):
    release.admin.publish("dev/shop/default/password", "only with the old key", secret="true")
    with Traffic(release, allow_failures=True):
        run_guide_section("uninstall", release.namespace)
        assert not release.namespace.get("statefulsets")
        release.namespace.install(images.server, VALUES)
    assert Release(release.namespace).cli("get", "dev/shop/default/password") == "only with the old key"
