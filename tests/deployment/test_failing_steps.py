"""Each step fails once: checks the message and the rollback, and that another run succeeds after the cause is removed."""

import re
import shutil
import signal
import time

import pytest

from harness.deployment.installation import Installation
from harness.deployment.testbed import DEBS, RELEASE
from harness.errors import format_message, has_reason

HOSTS = ["app1", "app2", "app3", "lb1"]
COMPONENTS = """  load_balancer: {hosts: [lb1]}
  app: {hosts: [app1, app2, app3]}
"""


@pytest.fixture
def shop(testbed, packages, tmp_path):
    """The hosts are empty before and after the test."""
    installation = Installation(testbed, tmp_path, COMPONENTS)
    installation.package = packages.good
    yield installation
    installation("deploy", "destroy", "--name", "shop")


def deploy(shop, *args, **kwargs):
    return shop("deploy", "apply", "--package", shop.package, *args, **kwargs)


def start_partial_deployment(shop):
    """A running deployment that has written its first file."""
    deployment = shop.start("deploy", "apply", "--package", shop.package, "--no-check")
    for line in deployment.stdout:
        if line.startswith("done") and "file" in line:
            return deployment
    raise AssertionError("it ended before")


def assert_unchanged(shop):
    for host in HOSTS:
        reported = shop.testbed.run(
            host,
            "systemctl is-active config-center haproxy; ls /etc/config-center/config.yaml /etc/systemd/system/"
            "config-center.service 2>/dev/null; grep -l config-center /etc/haproxy/haproxy.cfg",
            expect=None,
        )
        assert set(reported.split()) <= {"inactive", "unknown"}, (host, reported)


def assert_resumes(shop):
    assert " 0 failed" in deploy(shop, "--no-check"), "a deployment ends with the verification"
    assert shop.pending_steps() == []


def test_unknown_host_key(shop):
    with shop.testbed.unknown_key("app2"):
        output = deploy(shop, expect=1)
    assert "app2" in output and "known_hosts" in output
    assert_unchanged(shop)
    assert_resumes(shop)


def test_unreachable_host(shop):
    with shop.testbed.cut("app2"):
        output = deploy(shop, "--no-check", expect=1)
    assert has_reason(output, "host_unreachable", host="app2")
    assert_unchanged(shop)
    assert_resumes(shop)


def test_host_lost_during_a_deployment(shop):
    deployment = start_partial_deployment(shop)
    with shop.testbed.cut("app2"):
        output, _ = deployment.communicate(timeout=300)
    assert deployment.returncode == 1 and "app2" in output, output
    assert_resumes(shop)


def test_package_that_cannot_be_installed(shop):
    with shop.testbed.without_package("lb1", "haproxy"):
        output = deploy(shop, "--no-check", expect=1)
    assert "lb1" in output and "haproxy" in output and "packages" in output
    assert_resumes(shop)


def test_installs_packages_from_files_without_an_archive(shop, tmp_path):
    files = tmp_path / "debs"
    (files / RELEASE).mkdir(parents=True)
    (files / "11").mkdir()
    (files / "11" / "haproxy.deb").write_text("for other hosts")
    for path in DEBS.glob("*.deb"):
        if re.match("haproxy|liblua|libopentracing", path.name):
            shutil.copy(path, files / RELEASE)
    deploy(shop, "--no-check", "--no-verify")  # the nodes get their libraries
    shop("deploy", "destroy", "--name", "shop")
    shop.replace("name: shop\n", f"name: shop\npackages: {files}\n")
    with shop.testbed.without_package("lb1", "haproxy"):
        assert ("lb1", format_message("step_package_files")) in shop.pending_steps("--package", shop.package)
        assert_resumes(shop)


def test_missing_directory_of_packages(shop):
    shop.replace("name: shop\n", "name: shop\npackages: nowhere\n")
    output = deploy(shop, "--no-check", expect=1)
    assert "nowhere" in output and format_message("step_package_files") in output
    assert_unchanged(shop)


def test_firewall_between_two_hosts(shop):
    shop.replace("name: shop\n", "name: shop\nrequirements: {hardware: {network: {bandwidth: 1}}}\n")
    with shop.testbed.temporary_change(
        "app2",
        "nft 'table inet wall { chain in { type filter hook input priority 0; tcp dport 7848 drop; }; }'",
        "nft delete table inet wall",
    ):
        output = deploy(shop, expect=1)
    port = format_message("found_port_of", port=7848, owner=format_message("port_of_raft"))
    assert has_reason(output, "found_ports_not_reached", ports=port), output
    assert_unchanged(shop)
    assert_resumes(shop)


def test_full_disk(shop):
    with shop.testbed.temporary_change("app2", "mount -t tmpfs -o size=1m full /opt", "umount /opt"):
        output = deploy(shop, "--no-check", expect=1)
    assert "app2" in output and has_reason(output, "release_needs_disk_space"), output
    assert_unchanged(shop)
    assert_resumes(shop)


def test_port_in_use(shop):
    takes = 'import socket, time; s = socket.create_server(("", 8848)); time.sleep(9999)'
    with shop.testbed.temporary_change(
        "app2", f"systemd-run --unit other python3 -c '{takes}'", "systemctl stop other"
    ):
        output = deploy(shop, expect=1)
        forced = deploy(shop, "--no-check", expect=1)
    assert "port 8848" in output and has_reason(output, "found_port_in_use")
    assert "app2" in forced and "all steps were undone" in forced
    assert_unchanged(shop)
    assert_resumes(shop)


def test_invalid_settings(shop):
    shop.replace("[app1, app2, app3]}", "[app1, app2, app3], settings: {backup.storage.type: s3}}")
    output = deploy(shop, expect=1)
    assert "config.yaml" in output and "backup.storage" in output, "only the node knows that the bucket is missing"
    assert_unchanged(shop)
    shop.replace("backup.storage.type: s3", "server.timeout: 20s")
    assert_resumes(shop)


def test_service_that_does_not_start(shop, packages):
    output = shop("deploy", "apply", "--package", packages.broken, expect=1)
    assert "this version is broken" in output and "all steps were undone" in output
    assert_unchanged(shop)
    assert_resumes(shop)


def test_ctrl_c(shop):
    deployment = start_partial_deployment(shop)
    deployment.send_signal(signal.SIGINT)
    output, _ = deployment.communicate(timeout=300)
    assert deployment.returncode != 0 and "undone" in output
    time.sleep(0.5)
    assert "no operation holds the lock" in shop("deploy", "unlock")
    assert_unchanged(shop)
    assert_resumes(shop)
