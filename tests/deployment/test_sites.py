"""A site of two observers with load balancers of its own: it is added, upgraded, cut off, left out, restored and removed,
and the secrets of the nodes are changed, while clients use it."""

import contextlib
import json
import pathlib
import signal
import time

from harness.deployment.installation import VIRTUAL_IP, Installation
from harness.deployment.load import Load
from harness.errors import format_message
from harness.upgrade.installed import under_real_clients
from harness.upgrade.next_release import GATED_PATH

VOTERS, OBSERVERS = ["app1", "app2", "app3"], ["far1", "far2"]
HOSTS = VOTERS + OBSERVERS
COMPONENTS = """  load_balancer: {hosts: [app1]}
  app: {hosts: [app1, app2, app3]}
  prometheus: {host: app2}
"""
SITE = f"""sites:
  far:
    observers: [far1, far2]
    load_balancer: {{hosts: [far1, far2], virtual_address: {VIRTUAL_IP}/24, interface: eth0, router_id: 63}}
"""
CONFIG = "/v1/configs/dev/shop/default/a.txt"


def eventually(condition, description):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, description
        time.sleep(0.5)


@contextlib.contextmanager
def no_failure(shop, address=VIRTUAL_IP, methods=("GET", "PUT")):
    password = (shop.directory / "secrets/admin").read_text().strip()
    with Load(address, password, shop.ca_file, methods) as load:
        yield
    assert load.failures == []


@contextlib.contextmanager
def link_cut(testbed):
    """The site does not reach the voters. Its clients and the operator still reach the site."""

    def routes(mode):
        return "; ".join(f"ip route {mode} blackhole {testbed.address(voter)}" for voter in VOTERS)

    with (
        testbed.temporary_change("far1", routes("add"), routes("del")),
        testbed.temporary_change("far2", routes("add"), routes("del")),
    ):
        yield


def read_secrets(testbed, host):
    """The secrets that the node is given, by their settings."""
    names = testbed.run(
        host, r"sed -n 's,.*_file: /etc/config-center/secrets/,,p' /etc/config-center/config.yaml"
    ).split()
    return {name: testbed.run(host, f"cat /etc/config-center/secrets/{name}") for name in names}


def add_site(shop, testbed):
    shop.file.write_text(shop.file.read_text() + SITE)
    # The voters get certificates, and cannot connect to those without: only reads go on throughout.
    with no_failure(shop, testbed.address("app1"), ["GET"]):
        assert f"in the site far: --server https://{VIRTUAL_IP}" in shop("deploy", "apply")
    assert shop.pending_steps() == []
    shop.request("PUT", CONFIG, b"first")  # with a login, through the site
    members = shop.request("GET", "/v1/cluster")[1].decode()
    assert members.count('"membership":"observer"') == members.count('"site":"far"') == 2, members
    assert {check["host"] for check in shop.json("deploy", "verify", "--site", "far")["checks"]} == set(OBSERVERS)


def upgrade(shop, packages):
    with no_failure(shop):
        shop("deploy", "apply", "--package", packages.other)


def cut_link(shop, testbed):
    token = shop.log_in()
    with no_failure(shop, methods=["GET"]):
        with link_cut(testbed):
            eventually(
                lambda: format_message("observer_cut_off") in shop("deploy", "verify", "--site", "far", expect=None),
                "verify tells of the cut",
            )
            shop("deploy", "restart", "--site", "far", "--component", "app")
            shop.request("PUT", CONFIG, b"refused", expect=503, token=token)
            shop.request("PUT", CONFIG, b"second", token=token, address=testbed.address("app1"))
        eventually(lambda: shop.request("GET", CONFIG, token=token)[1] == b"second", "the site catches up")


def roll_back_without_site(shop, testbed):
    with testbed.cut("far2"):
        for command in (["apply"], ["rollback", "--yes"]):
            assert "add --skip-site far" in shop("deploy", *command, expect=1)
        assert "the site far was skipped" in shop("deploy", "rollback", "--yes", "--skip-site", "far")
        assert "no secret was changed" in shop("deploy", "apply", "--rotate", "raft", "--skip-site", "far", expect=1)
    assert not (shop.directory / "secrets/raft.next").exists()
    assert {host for host, _ in shop.pending_steps()} == set(OBSERVERS)
    eventually(lambda: " 0 failed" in shop("deploy", "verify", "--site", "far", expect=None), "far2 is back")


def rotate_secrets(shop, testbed):
    before, token = read_secrets(testbed, "far1"), shop.log_in()
    with no_failure(shop):
        running = shop.start("deploy", "apply", "--rotate", "raft,jwt", "--no-undo")
        for line in running.stdout:  # until one node uses the new secrets
            if (shop.directory / "secrets/raft.previous").exists() and "service config-center" in line:
                running.send_signal(signal.SIGINT)
                break
        assert "rerun the command to continue" in running.communicate()[0]
        assert "nobody is logged out" in shop("deploy", "apply")
    shop.request("GET", CONFIG, token=token)
    after = read_secrets(testbed, "far1")
    assert before["raft.secret"] != after["raft.secret"] == read_secrets(testbed, "app1")["raft.secret"]
    assert after.keys() == {"raft.secret"}, "an observer has neither the encryption key nor the secret of tokens"

    shop("deploy", "apply", "--end-sessions", "--no-verify")
    shop.request("GET", CONFIG, token=token, expect=401)


def restore(shop):
    backup = pathlib.Path(shop.json("deploy", "backup", shop.directory)["file"])
    shop.request("PUT", CONFIG, b"lost")
    shop("deploy", "restore", backup, "--yes")
    assert shop.request("GET", CONFIG)[1] == b"second"


def upgrade_command_version_and_roll_back(shop, testbed, packages):
    def process_ids():
        return [testbed.run(host, "systemctl show -P MainPID config-center") for host in HOSTS]

    key = json.loads(shop.request("POST", "/v1/keys", b'{"application": "shop", "environment": "dev"}')[1])
    balancer, tls = testbed.address("app1"), f"ssl verify required ca-file {shop.ca_file}"
    http, grpc = f"{balancer}:443 {tls}", f"{balancer}:1443 {tls} alpn h2"
    with under_real_clients(shop.directory / "clients", shop.log_in(), http, grpc), no_failure(shop):
        shop("deploy", "apply", "--package", packages.next_release)
    assert shop.pending_steps() == []
    eventually(lambda: b"reason" not in shop.request("PUT", GATED_PATH, b"{}", (200, 201, 503))[1], "the gate opens")
    shop.request("DELETE", f"/v1/keys/{key['id']}")
    shop.request("PUT", CONFIG, b"lost")

    before = process_ids()
    with no_failure(shop):
        assert "--restore-data" in shop("deploy", "rollback", "--yes", expect=1)
    assert process_ids() == before, "no node was restarted"

    assert CONFIG.removeprefix("/v1/configs/") in shop("deploy", "rollback", "--restore-data", "--yes")
    assert shop.request("GET", CONFIG)[1] == b"second"
    shop.request("GET", CONFIG, token=key["key"], expect=401)
    assert [host for host in HOSTS if "damaged-state" in testbed.run(host, "ls /var/lib/config-center")] == []


def remove_observer(shop):
    shop.replace("observers: [far1, far2]", "observers: [far1]")
    shop("deploy", "apply")
    assert shop.request("GET", "/v1/cluster")[1].count(b'"membership":"observer"') == 1


def plan_with_wrong_password(shop, testbed):
    """Only a change of the members needs the administrator's password."""
    testbed.run("app1", "sed -i s/=/=other/ /etc/config-center/secrets/administrator.env")
    assert [step for _, step in shop.pending_steps()] == ["file /etc/config-center/secrets/administrator.env"]
    testbed.run("app1", "sed -i s/=other/=/ /etc/config-center/secrets/administrator.env")


def test_life_of_a_site(testbed, packages, tmp_path):
    shop = Installation(testbed, tmp_path, COMPONENTS, extra="backup: {priority: normal}\n")
    shop("deploy", "apply", "--package", packages.good, "--no-verify")
    add_site(shop, testbed)
    plan_with_wrong_password(shop, testbed)
    upgrade(shop, packages)
    cut_link(shop, testbed)
    roll_back_without_site(shop, testbed)
    rotate_secrets(shop, testbed)
    restore(shop)
    upgrade_command_version_and_roll_back(shop, testbed, packages)
    remove_observer(shop)
