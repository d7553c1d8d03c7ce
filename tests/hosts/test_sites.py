"""A site of two observers with load balancers of its own: it is added, upgraded, cut off, left out, restored and removed,
and the secrets of the nodes are changed, while clients use it."""

import contextlib
import json
import pathlib
import signal
import time

from harness.errors import message_for
from harness.hosts.installation import VIRTUAL, Installation
from harness.hosts.load import Load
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
    load_balancer: {{hosts: [far1, far2], virtual_address: {VIRTUAL}/24, interface: eth0, router_id: 63}}
"""
CONFIG = "/v1/configs/dev/shop/default/a.txt"


def eventually(condition, what):
    deadline = time.monotonic() + 120
    while not condition():
        assert time.monotonic() < deadline, what
        time.sleep(0.5)


@contextlib.contextmanager
def no_failure(shop, address=VIRTUAL, methods=("GET", "PUT")):
    password = (shop.folder / "secrets/admin").read_text().strip()
    with Load(address, password, shop.ca_file, methods) as load:
        yield
    assert load.failures == []


@contextlib.contextmanager
def link_cut(bed):
    """The site does not reach the voters. Its clients and the operator still reach the site."""

    def routes(how):
        return "; ".join(f"ip route {how} blackhole {bed.address(voter)}" for voter in VOTERS)

    with bed.so("far1", routes("add"), routes("del")), bed.so("far2", routes("add"), routes("del")):
        yield


def secrets_on(bed, host):
    """The secrets that the node is given, by their settings."""
    names = bed.run(host, r"sed -n 's,.*_file: /etc/config-center/secrets/,,p' /etc/config-center/config.yaml").split()
    return {name: bed.run(host, f"cat /etc/config-center/secrets/{name}") for name in names}


def add_the_site(shop, bed):
    shop.file.write_text(shop.file.read_text() + SITE)
    # The voters get certificates, and cannot connect to those without: only reads go on throughout.
    with no_failure(shop, bed.address("app1"), ["GET"]):
        assert f"in the site far: --server https://{VIRTUAL}" in shop("deploy", "apply")
    assert shop.to_do() == []
    shop.request("PUT", CONFIG, b"first")  # with a login, through the site
    members = shop.request("GET", "/v1/cluster")[1].decode()
    assert members.count('"membership":"observer"') == members.count('"site":"far"') == 2, members
    assert {each["host"] for each in shop.json("deploy", "verify", "--site", "far")["checks"]} == set(OBSERVERS)


def upgrade(shop, packages):
    with no_failure(shop):
        shop("deploy", "apply", "--package", packages.other)


def cut_the_link(shop, bed):
    token = shop.log_in()
    with no_failure(shop, methods=["GET"]):
        with link_cut(bed):
            eventually(
                lambda: message_for("observer_cut_off") in shop("deploy", "verify", "--site", "far", expect=None),
                "verify tells of the cut",
            )
            shop("deploy", "restart", "--site", "far", "--component", "app")
            shop.request("PUT", CONFIG, b"refused", expect=503, token=token)
            shop.request("PUT", CONFIG, b"second", token=token, address=bed.address("app1"))
        eventually(lambda: shop.request("GET", CONFIG, token=token)[1] == b"second", "the site catches up")


def roll_back_without_the_site(shop, bed):
    with bed.cut("far2"):
        assert "the site far was skipped" in shop("deploy", "rollback", "--yes")
        assert "no secret was changed" in shop("deploy", "apply", "--rotate", "raft", expect=None)
    assert not (shop.folder / "secrets/raft.next").exists()
    assert {host for host, _ in shop.to_do()} == set(OBSERVERS)
    eventually(lambda: " 0 failed" in shop("deploy", "verify", "--site", "far", expect=None), "far2 is back")


def rotate_the_secrets(shop, bed):
    before, token = secrets_on(bed, "far1"), shop.log_in()
    with no_failure(shop):
        running = shop.start("deploy", "apply", "--rotate", "raft,jwt", "--no-undo")
        for line in running.stdout:  # until one node uses the new secrets
            if (shop.folder / "secrets/raft.previous").exists() and "service config-center" in line:
                running.send_signal(signal.SIGINT)
                break
        assert "rerun the command to continue" in running.communicate()[0]
        assert "nobody is logged out" in shop("deploy", "apply")
    shop.request("GET", CONFIG, token=token)
    after = secrets_on(bed, "far1")
    assert before["raft.secret"] != after["raft.secret"] == secrets_on(bed, "app1")["raft.secret"]
    assert after.keys() == {"raft.secret"}, "an observer has neither the encryption key nor the secret of tokens"

    shop("deploy", "apply", "--end-sessions", "--no-verify")
    shop.request("GET", CONFIG, token=token, expect=401)


def restore(shop):
    backup = pathlib.Path(shop.json("deploy", "backup", shop.folder)["file"])
    shop.request("PUT", CONFIG, b"lost")
    shop("deploy", "restore", backup, "--yes")
    assert shop.request("GET", CONFIG)[1] == b"second"


def upgrade_the_command_version_and_go_back(shop, bed, packages):
    def process_ids():
        return [bed.run(host, "systemctl show -P MainPID config-center") for host in HOSTS]

    key = json.loads(shop.request("POST", "/v1/keys", b'{"application": "shop", "environment": "dev"}')[1])
    balancer, tls = bed.address("app1"), f"ssl verify required ca-file {shop.ca_file}"
    http, grpc = f"{balancer}:443 {tls}", f"{balancer}:1443 {tls} alpn h2"
    with under_real_clients(shop.folder / "clients", shop.log_in(), http, grpc), no_failure(shop):
        shop("deploy", "apply", "--package", packages.next_release)
    assert shop.to_do() == []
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
    assert [host for host in HOSTS if "damaged-state" in bed.run(host, "ls /var/lib/config-center")] == []


def remove_an_observer(shop):
    shop.replace("observers: [far1, far2]", "observers: [far1]")
    shop("deploy", "apply")
    assert shop.request("GET", "/v1/cluster")[1].count(b'"membership":"observer"') == 1


def plan_with_a_wrong_password(shop, bed):
    """Only a change of the members needs the administrator's password."""
    bed.run("app1", "sed -i s/=/=other/ /etc/config-center/secrets/administrator.env")
    assert [step for _, step in shop.to_do()] == ["file /etc/config-center/secrets/administrator.env"]
    bed.run("app1", "sed -i s/=other/=/ /etc/config-center/secrets/administrator.env")


def test_life_of_a_site(bed, packages, tmp_path):
    shop = Installation(bed, tmp_path, COMPONENTS, more="backup: {priority: normal}\n")
    shop("deploy", "apply", "--package", packages.good, "--no-verify")
    add_the_site(shop, bed)
    plan_with_a_wrong_password(shop, bed)
    upgrade(shop, packages)
    cut_the_link(shop, bed)
    roll_back_without_the_site(shop, bed)
    rotate_the_secrets(shop, bed)
    restore(shop)
    upgrade_the_command_version_and_go_back(shop, bed, packages)
    remove_an_observer(shop)
