"""The restore drill for the chart, with the commands of its guide, and the upgrade from the chart of 2.0.0."""

import re

import pytest

from harness import ROOT
from harness.errors import has_reason
from harness.kubernetes.guide import run_guide_section, use_as_default
from harness.kubernetes.kube import CHART, DECISIONS, Release, eventually, image_options, run
from harness.packages import TRUST_REPOSITORY
from harness.restore_drill import RestoreDrill

RELEASE_2_0_0 = "d587e0e7e"
DATA_CLAIMS = "app.kubernetes.io/instance=config-center"


@pytest.fixture(scope="module", autouse=True)
def default_image(images):
    use_as_default(images.server)


def back_up(namespace):
    return re.search(r"\d{8}T\d{6}Z-r\d+", run_guide_section("backup", namespace))[0]


def test_restore_in_place_and_after_the_volumes_are_deleted(namespace):
    release = Release(namespace)
    run("helm", "install", release.name, CHART, "-n", namespace.name, *DECISIONS, "--wait")
    run_guide_section("keep-secret", namespace)
    values = namespace.directory / "values.yaml"
    values.write_text(run("helm", "get", "values", release.name, "-n", namespace.name, "-o", "yaml").stdout)
    drill = RestoreDrill(namespace.directory, {"CONFIG_CENTER_SERVER": release.url}, release.password)
    drill.fill()
    backup = back_up(namespace)
    drill.change_access()
    run_guide_section("go-back", namespace, BACKUP=backup)
    drill.check_present_is_kept()

    drill.remember()
    back_up(namespace)
    run_guide_section("uninstall", namespace)
    namespace.kubectl("delete", "pvc", "-l", DATA_CLAIMS)
    namespace.kubectl("delete", "secret", release.name)
    namespace.kubectl("create", "-f", namespace.directory / "secret.json")
    run("helm", "install", release.name, CHART, "-n", namespace.name, "--values", values, "--no-hooks")
    eventually(
        lambda: has_reason(namespace.kubectl("logs", "config-center-0", check=False), "waits_beside_backups"),
        "an empty node says what to do",
    )
    run_guide_section("restore", namespace)
    drill.check_nothing_is_missing()


def test_upgrade_from_the_chart_of_2_0_moves_the_backups(namespace, images):
    """Both charts run this build, which needs a trusted network from the start. tests/upgrade covers the programs."""
    archive, path = namespace.directory / "old.tar", CHART.relative_to(ROOT)
    run("git", "archive", "--output", archive, RELEASE_2_0_0, path, cwd=ROOT, env=TRUST_REPOSITORY)
    run("tar", "-xf", archive, "-C", namespace.directory)
    release, (claim, network) = Release(namespace), DECISIONS
    old = (release.name, namespace.directory / path, "-n", namespace.name, *image_options(images.server))
    run("helm", "install", *old, network, "--wait")
    release.admin.publish("dev/shop/default/a.txt", "before")
    backup = back_up(namespace)

    upgrade = ("helm", "upgrade", release.name, CHART, "-n", namespace.name, "--reset-then-reuse-values", "--wait")
    before = namespace.get("statefulset", release.name)["spec"]
    assert "backups.accessMode" in run(*upgrade, check=False).stderr
    assert namespace.get("statefulset", release.name)["spec"] == before
    run(*upgrade, claim)
    release.wait_rolled_out()
    assert Release(namespace).admin.read("dev/shop/default/a.txt").text == "before"
    namespace.exec("config-center-2", "config-center", "backup", "verify", backup)
