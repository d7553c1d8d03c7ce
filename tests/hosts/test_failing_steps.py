"""Each step fails once: checks the message and the rollback, and that another run succeeds after the cause is removed."""

import re
import shutil
import signal
import time

import pytest

from harness.errors import has_reason, message_for
from harness.hosts.bed import DEBS, RELEASE
from harness.hosts.installation import Installation

HOSTS = ["app1", "app2", "app3", "lb1"]
COMPONENTS = """  load_balancer: {hosts: [lb1]}
  app: {hosts: [app1, app2, app3]}
"""


@pytest.fixture
def shop(bed, packages, tmp_path):
    """The hosts are empty before and after the test."""
    it = Installation(bed, tmp_path, COMPONENTS)
    it.package = packages.good
    yield it
    it("deploy", "destroy", "--name", "shop")


def deploy(shop, *words, **more):
    return shop("deploy", "apply", "--package", shop.package, *words, **more)


def in_the_middle(shop):
    """A running deployment that has written its first file."""
    deployment = shop.start("deploy", "apply", "--package", shop.package, "--no-check")
    for line in deployment.stdout:
        if line.startswith("done") and "file" in line:
            return deployment
    raise AssertionError("it ended before")


def assert_as_before(shop):
    for host in HOSTS:
        told = shop.bed.run(
            host,
            "systemctl is-active config-center haproxy; ls /etc/config-center/config.yaml /etc/systemd/system/"
            "config-center.service 2>/dev/null; grep -l config-center /etc/haproxy/haproxy.cfg",
            expect=None,
        )
        assert set(told.split()) <= {"inactive", "unknown"}, (host, told)


def assert_goes_on(shop):
    assert " 0 failed" in deploy(shop, "--no-check"), "a deployment ends with the verification"
    assert shop.to_do() == []


def test_unknown_host_key(shop):
    with shop.bed.unknown_key("app2"):
        told = deploy(shop, expect=1)
    assert "app2" in told and "known_hosts" in told
    assert_as_before(shop)
    assert_goes_on(shop)


def test_unreachable_host(shop):
    with shop.bed.cut("app2"):
        told = deploy(shop, "--no-check", expect=1)
    assert has_reason(told, "host_unreachable", host="app2")
    assert_as_before(shop)
    assert_goes_on(shop)


def test_host_lost_during_a_deployment(shop):
    deployment = in_the_middle(shop)
    with shop.bed.cut("app2"):
        output, _ = deployment.communicate(timeout=300)
    assert deployment.returncode == 1 and "app2" in output, output
    assert_goes_on(shop)


def test_package_that_cannot_be_installed(shop):
    with shop.bed.without_package("lb1", "haproxy"):
        told = deploy(shop, "--no-check", expect=1)
    assert "lb1" in told and "haproxy" in told and "packages" in told
    assert_goes_on(shop)


def test_installs_packages_from_files_without_an_archive(shop, tmp_path):
    files = tmp_path / "debs"
    (files / RELEASE).mkdir(parents=True)
    (files / "11").mkdir()
    (files / "11" / "haproxy.deb").write_text("for other hosts")
    for each in DEBS.glob("*.deb"):
        if re.match("haproxy|liblua|libopentracing", each.name):
            shutil.copy(each, files / RELEASE)
    deploy(shop, "--no-check", "--no-verify")  # the nodes get their libraries
    shop("deploy", "destroy", "--name", "shop")
    shop.replace("name: shop\n", f"name: shop\npackages: {files}\n")
    with shop.bed.without_package("lb1", "haproxy"):
        assert ("lb1", message_for("step_package_files")) in shop.to_do("--package", shop.package)
        assert_goes_on(shop)


def test_missing_folder_of_packages(shop):
    shop.replace("name: shop\n", "name: shop\npackages: nowhere\n")
    told = deploy(shop, "--no-check", expect=1)
    assert "nowhere" in told and message_for("step_package_files") in told
    assert_as_before(shop)


def test_firewall_between_two_hosts(shop):
    shop.replace("name: shop\n", "name: shop\nrequirements: {hardware: {network: {bandwidth: 1}}}\n")
    with shop.bed.so(
        "app2",
        "nft 'table inet wall { chain in { type filter hook input priority 0; tcp dport 7848 drop; }; }'",
        "nft delete table inet wall",
    ):
        told = deploy(shop, expect=1)
    port = message_for("found_port_of", port=7848, owner=message_for("port_of_raft"))
    assert has_reason(told, "found_ports_not_reached", ports=port), told
    assert_as_before(shop)
    assert_goes_on(shop)


def test_full_disk(shop):
    with shop.bed.so("app2", "mount -t tmpfs -o size=1m full /opt", "umount /opt"):
        told = deploy(shop, "--no-check", expect=1)
    assert "app2" in told and has_reason(told, "release_needs_disk_space"), told
    assert_as_before(shop)
    assert_goes_on(shop)


def test_port_in_use(shop):
    takes = 'import socket, time; s = socket.create_server(("", 8848)); time.sleep(9999)'
    with shop.bed.so("app2", f"systemd-run --unit other python3 -c '{takes}'", "systemctl stop other"):
        told = deploy(shop, expect=1)
        forced = deploy(shop, "--no-check", expect=1)
    assert "port 8848" in told and has_reason(told, "found_port_in_use")
    assert "app2" in forced and "all steps were undone" in forced
    assert_as_before(shop)
    assert_goes_on(shop)


def test_invalid_settings(shop):
    shop.replace("[app1, app2, app3]}", "[app1, app2, app3], settings: {backup.storage.type: s3}}")
    told = deploy(shop, expect=1)
    assert "config.yaml" in told and "backup.storage" in told, "only the node knows that the bucket is missing"
    assert_as_before(shop)
    shop.replace("backup.storage.type: s3", "server.timeout: 20s")
    assert_goes_on(shop)


def test_service_that_does_not_start(shop, packages):
    told = shop("deploy", "apply", "--package", packages.broken, expect=1)
    assert "this version is broken" in told and "all steps were undone" in told
    assert_as_before(shop)
    assert_goes_on(shop)


def test_ctrl_c(shop):
    deployment = in_the_middle(shop)
    deployment.send_signal(signal.SIGINT)
    output, _ = deployment.communicate(timeout=300)
    assert deployment.returncode != 0 and "undone" in output
    time.sleep(0.5)
    assert "no operation holds the lock" in shop("deploy", "unlock")
    assert_as_before(shop)
    assert_goes_on(shop)
