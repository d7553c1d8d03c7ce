"""A full installation from empty hosts to all later operations.

The tests share the installation. Each one finds and leaves it working, with three nodes and an empty plan. The release,
the hosts of the nodes and the primaries may change, so a test asks for them. After a failed test the installation is
deployed again on new hosts. `deploy`, `deploy scale` and `deploy rollback` fail unless their verification passes."""

import base64
import functools
import json
import ssl
import stat
import subprocess
import time
import urllib.request

import pytest

from harness.deployment.installation import VIRTUAL_IP, Installation
from harness.deployment.load import Load
from harness.deployment.runbook_operator import Operator
from harness.deployment.testbed import NETWORK
from harness.errors import format_message, has_reason
from harness.nacos_follower import NacosFollower

pytestmark = pytest.mark.long

HOSTS = ["lb1", "lb2", "app1", "app2", "app3", "app4", "app5", "db1", "db2", "db3", "cache1", "cache2", "monitor1"]
COMPONENTS = f"""  load_balancer: {{hosts: [lb1, lb2], virtual_address: {VIRTUAL_IP}/24, interface: eth0, router_id: 61}}
  app: {{hosts: [app1, app2, app3]}}
  database: {{primary: db1, replicas: [db2, db3]}}  # the archive
  cache: {{primary: cache1, replicas: [cache2], sentinels: [cache1, cache2, monitor1]}}
  prometheus: {{host: monitor1}}
  alertmanager: {{host: monitor1}}
  grafana: {{host: monitor1, package: PACKAGE}}
  exporters: {{}}
backup: {{priority: normal}}  # other beds may keep the machine busy
"""


@pytest.fixture(scope="module")
def installations():
    """{bed: the installation on it}"""
    return {}


@pytest.fixture
def shop(packages, testbed, installations, tmp_path_factory):
    if testbed not in installations:
        installation = Installation(
            testbed, tmp_path_factory.mktemp("shop"), COMPONENTS.replace("PACKAGE", str(packages.grafana))
        )
        started_at = time.monotonic()
        installation("deploy", "apply", "--package", packages.good)
        print(f"from bare hosts to verified: {time.monotonic() - started_at:.1f} s", flush=True)
        installations[testbed] = installation
    return installations[testbed]


@pytest.fixture
def load(shop):
    return lambda: Load(VIRTUAL_IP, (shop.directory / "secrets" / "admin").read_text().strip(), shop.ca_file)


def upgrade(shop, packages):
    return shop("deploy", "apply", "--package", packages.other_than(shop.release()), "--no-verify")


def spare_hosts(shop):
    """The two hosts for nodes that have none."""
    return [host for host in HOSTS if host.startswith("app") and host not in shop.nodes()]


def test_plan_is_empty_and_a_second_deployment_changes_nothing(shop):
    started_at = time.monotonic()
    assert shop.pending_steps() == []
    print(f"an empty plan: {time.monotonic() - started_at:.1f} s", flush=True)
    assert "nothing to do" in shop("deploy", "apply", "--no-verify")
    assert shop.json("deploy", "show", shop.records()[-1]["number"])["steps"] == []


def test_it_works(shop):
    assert shop.json("deploy", "verify")["passed"]


def test_verify_needs_no_approval_and_changes_nothing(shop):
    def revision():
        return json.loads(shop.request("GET", "/v1/cluster?consistency=strong")[1])["revision"]

    shop.request("PUT", "/v1/environments/dev", b'{"approvals": 1}')
    try:
        before = revision()
        assert shop.json("deploy", "verify")["passed"]
        assert revision() == before
    finally:
        shop.request("PUT", "/v1/environments/dev", b'{"approvals": 0}')


def test_only_the_operator_can_read_secrets(shop):
    directory = shop.directory / "secrets"
    assert stat.S_IMODE(directory.stat().st_mode) == 0o700
    assert all(
        stat.S_IMODE(file.stat().st_mode) == (0o700 if file.is_dir() else 0o600) for file in directory.rglob("*")
    )
    assert len(shop.secrets()) > 8
    for file in (shop.directory / "deployments").rglob("*.json"):
        shop.assert_no_secret_leak(file.read_text())
    shop("deploy", "diagnose", "--output-file", shop.directory / "diagnosis.tar.gz")
    output = subprocess.run(
        ["tar", "-xzOf", shop.directory / "diagnosis.tar.gz"], capture_output=True, text=True, check=True
    ).stdout
    assert "config_center_revision" in output
    shop.assert_no_secret_leak(output)


def test_node_is_restricted(shop):
    reported = shop.testbed.run(shop.nodes()[0], "systemd-analyze security config-center | tail -1")
    assert float(reported.split(":")[1].split()[0]) <= 2.0, reported


def test_shows_manual_changes_and_asks_before_overwriting_them(shop):
    file = "/etc/haproxy/haproxy.cfg"
    shop.testbed.run("lb1", f"echo '# by hand' >>{file}")
    [change] = shop.json("deploy", "plan")["changes"]
    assert change["state"] == "changed by hand" and "-# by hand" in change["message"]
    assert f"lb1: file {file}" in shop("deploy", "apply", expect=1)
    assert "# by hand" in shop.testbed.run("lb1", f"cat {file}")
    shop("deploy", "apply", "--overwrite", "--no-verify")
    assert "# by hand" not in shop.testbed.run("lb1", f"cat {file}")
    assert shop.pending_steps() == []


def test_runs_one_operation_at_a_time(shop):
    restart = shop.start("deploy", "restart", "--component", "exporters")
    assert restart.stdout.readline().startswith("done")
    rejected = shop("deploy", "restart", "--component", "exporters", expect=1)
    assert "restart" in rejected and has_reason(rejected, "deployment_locked")
    broken = shop("deploy", "unlock", "--yes")
    output, _ = restart.communicate(timeout=120)
    assert "removed the lock held by" in broken and restart.returncode == 0, output
    assert "no operation holds the lock" in shop("deploy", "unlock")


def test_reloads_settings_without_a_restart(shop):
    node = shop.nodes()[0]

    def since():
        return {
            name: shop.testbed.run(host, f"systemctl show -P ExecMainStartTimestampMonotonic {name}")
            for host, name in (("lb1", "haproxy"), (node, "config-center"), ("db1", "'postgresql@*-main.service'"))
        }

    before = since()
    assert "done" in shop("deploy", "reload")
    assert since() == before
    assert "reloaded the log level and the TLS files" in shop("deploy", "logs", "--component", "app", "--host", node)


def test_restarts_for_settings_that_cannot_be_reloaded(shop):
    """HAProxy's limits are in its unit, so a reload is not enough."""
    unit = "/etc/systemd/system/haproxy.service.d/config-center.conf"
    shop.testbed.run("lb1", f"sed -i 's/^/# /' {unit}")
    shop.testbed.run(
        "lb1", "sed -i '1s/-.*/-of-another-unit/' /var/lib/config-center-deployment/started/haproxy.service"
    )
    assert {"host": "lb1", "message": format_message("service_outdated", command="restart")}.items() <= next(
        change for change in shop.json("deploy", "plan")["changes"] if change["step"] == "service haproxy.service"
    ).items()
    shop("deploy", "apply", "--overwrite", "--no-verify")
    assert shop.pending_steps() == []


def test_raises_the_memory_limit_of_redis(shop):
    """Redis rewrites its own file, so the file is not replaced."""
    shop.replace("sentinels: [cache1, cache2, monitor1]", "sentinels: [cache1, cache2, monitor1], max_memory: 600mb")
    assert shop.pending_steps() == [
        ("cache1", format_message("step_cache_memory")),
        ("cache2", format_message("step_cache_memory")),
    ]
    shop("deploy", "apply", "--no-verify")
    assert shop.testbed.run("cache2", "grep ^maxmemory' ' /etc/redis/redis.conf").split() == ["maxmemory", "600mb"]
    assert shop.pending_steps() == []


def test_stops_and_starts_services_by_component_and_host(shop):
    first, second, third = shop.nodes()
    shop("deploy", "stop", "--component", "app", "--host", third, "--yes")
    checks = shop.json("deploy", "verify", "--component", "app", expect=1)["checks"]
    states = {check["host"]: check["result"] == "pass" for check in checks if "config-center.service" in check["check"]}
    assert states == {first: True, second: True, third: False}
    shop("deploy", "start")
    assert shop.json("deploy", "verify")["passed"]


def test_upgrade_fails_no_request(shop, packages, load):
    with load() as clients:
        started_at = time.monotonic()
        reported = upgrade(shop, packages)
        print(f"upgrade of three nodes: {time.monotonic() - started_at:.1f} s", flush=True)
    assert reported.count(format_message("other_voters_in_step")) == 3, reported
    assert clients.failures == [] and clients.count > 50
    assert shop.json("deploy", "verify")["passed"]


def test_upgrade_under_a_client_of_nacos_loses_no_change(shop, packages, tmp_path):
    password = (shop.directory / "secrets" / "admin").read_text().strip()
    token = shop.log_in()

    def request(method, path, body):
        return shop.request(method, path + ("?consistency=strong" if method == "GET" else ""), body, token=token)[1]

    with NacosFollower(tmp_path, "3.2.1", f"https://{VIRTUAL_IP}:443", password, shop.ca_file, request) as follower:
        upgrade(shop, packages)
    assert follower.count > 10
    records = json.loads(shop.request("GET", "/v1/audit?action=config.publish")[1])["items"]
    assert {record["address"] for record in records if record["target"].endswith("/echo")} == {f"{NETWORK}.1"}


def test_failed_upgrade_is_rolled_back_and_fails_no_request(shop, packages, load):
    before = shop.release()
    with load() as clients:
        output = shop("deploy", "apply", "--package", packages.broken, expect=1)
    assert "this version is broken" in output and "all steps were undone" in output
    assert clients.failures == [] and clients.count > 50
    assert shop.pending_steps() == []
    assert shop.records()[-1]["result"] == "failed" and before in shop.testbed.run(
        shop.nodes()[0], "readlink /opt/config-center/current"
    )
    assert shop.json("deploy", "verify")["passed"]


def test_rollback_fails_no_request(shop, packages, load):
    before = shop.release()
    upgrade(shop, packages)
    with load() as clients:
        started_at = time.monotonic()
        shop("deploy", "rollback", "--yes")
        print(f"rollback with its verification: {time.monotonic() - started_at:.1f} s", flush=True)
    assert clients.failures == []
    assert before in shop.testbed.run(shop.nodes()[1], "readlink /opt/config-center/current")
    assert shop.pending_steps() == []


def test_rollback_with_data_reports_what_is_lost(shop, packages):
    """Settings and program are rolled back, and the data is restored from the backup before the upgrade."""
    retained, changed, new = (f"/v1/configs/dev/data/default/{name}.txt" for name in ("kept", "changed", "new"))
    shop("deploy", "apply", "--package", packages.broken, expect=1)  # the backup of this attempt is too old
    for path in (retained, changed):
        shop.request("PUT", path, b"before")
    upgrade(shop, packages)
    _, before = shop.request("GET", retained)
    shop.request("PUT", changed, b"after")
    latest, _ = shop.request("PUT", new, b"after")
    assert "dev/data/default/changed.txt" in shop("deploy", "rollback", "--restore-data", expect=2)
    started_at = time.monotonic()
    output = shop("deploy", "rollback", "--restore-data", "--yes")
    print(f"rollback with the data, verified: {time.monotonic() - started_at:.1f} s", flush=True)
    assert "2 configs" in output and "dev/data/default/new.txt" in output and "dev/data/default/kept.txt" not in output
    assert shop.pending_steps() == []
    assert shop.request("GET", retained)[1] == before
    assert shop.request("GET", changed)[1] == b"before"
    assert shop.request("GET", new, expect=404)
    revision, _ = shop.request("PUT", retained, b"afterwards")
    assert revision > latest, "the revision never goes back"


def test_data_that_cannot_be_restored_is_kept(shop, packages):
    path, node = "/v1/configs/dev/data/default/stays.txt", shop.nodes()[1]
    upgrade(shop, packages)
    shop.request("PUT", path, b"stays")
    limits = "/etc/security/limits.d/test.conf"  # of files that the node's user writes when it is no service
    with shop.testbed.temporary_change(node, f"echo 'config-center hard fsize 50' >{limits}", f"rm {limits}"):
        output = shop("deploy", "rollback", "--restore-data", "--yes", expect=1)
    assert f"{node}, data from" in output and "all steps were undone" in output
    assert shop.json("deploy", "plan")["changes"] == []
    assert shop.json("deploy", "verify")["passed"]  # also waits until the load balancers see the nodes
    assert shop.request("GET", path)[1] == b"stays"


def test_virtual_address_moves_when_a_load_balancer_fails(shop, load):
    holder = "lb1" if VIRTUAL_IP in shop.testbed.run("lb1", "ip -o addr") else "lb2"
    shop.testbed("crash", holder)
    crashed = time.monotonic()
    while True:
        assert time.monotonic() < crashed + 20, "no host took the address"
        try:
            with load() as clients:
                time.sleep(1)
        except OSError, ValueError:  # not there yet, or it has no node yet
            continue
        if clients.count > 10 and not clients.failures:
            break
    print(f"the address works again after {time.monotonic() - crashed - 1:.1f} s", flush=True)
    shop.testbed("start", holder)
    assert shop.json("deploy", "verify")["passed"]


def test_installs_security_updates_host_by_host(shop, load, tmp_path):
    """Newer packages of the primary, of a replica and of a node's host."""
    database, node = shop.component("database"), shop.nodes()[0]
    primary, replica = database["primary"], database["replicas"][0]
    server = "postgresql-" + shop.testbed.run(primary, "basename /etc/postgresql/[0-9]*").strip()
    offers = {primary: server, replica: server, node: "prometheus-node-exporter"}
    with shop.testbed.offer_security_updates(offers, tmp_path):
        found = shop.json("deploy", "maintenance", "run", "--dry-run", "--only", "updates")["due"]
        assert {item["host"]: item["message"].split()[0] for item in found} == offers
        with load() as clients:
            output = shop("deploy", "maintenance", "run", "--yes")
        assert clients.failures == []
        done = [
            line.split()[1]
            for line in output.splitlines()
            if line.startswith("done") and format_message("step_security_updates") in line
        ]
        assert done == [replica, node, primary]
        for host, package in offers.items():
            assert "+newer" in shop.testbed.run(host, f"dpkg-query -W {package}")
        assert (
            shop.json("deploy", "maintenance", "status", "--only", "updates")["due"] == []
            and shop.pending_steps() == []
        )
    assert "of_hosts_last_success" in shop.testbed.run(
        primary, "cat /var/lib/prometheus/node-exporter/config-center-maintenance.prom"
    )


def test_adds_and_removes_nodes_under_load(shop, load):
    nodes, added = shop.nodes(), spare_hosts(shop)
    with load() as clients:
        shop("deploy", "scale", "out", "--host", ",".join(added))
        assert shop.nodes() == nodes + added
        shop("deploy", "scale", "in", "--host", f"{nodes[0]},{added[0]}", "--yes")
    assert clients.failures == []
    assert shop.nodes() == nodes[1:] + added[1:] and "# the archive" in shop.file.read_text()
    assert shop.pending_steps() == []


def test_added_node_is_saved_also_if_the_verification_fails(shop):
    """The verification fails, because a target that the operator has added to Prometheus is down."""
    nodes, added = shop.nodes(), spare_hosts(shop)
    targets = "/etc/prometheus/custom.d/down.targets.json"
    with shop.testbed.temporary_change(
        "monitor1", f"""echo '[{{"targets": ["127.0.0.1:1"]}}]' >{targets}""", f"rm {targets}"
    ):
        assert "http://127.0.0.1:1/metrics" in shop("deploy", "scale", "out", "--host", ",".join(added), expect=1)
    assert shop.nodes() == nodes + added and shop.pending_steps() == []
    shop("deploy", "scale", "in", "--host", ",".join(added), "--yes")


def test_restores_a_node_that_lost_its_disk(shop):
    node = shop.nodes()[1]
    shop.testbed.run(node, "systemctl stop config-center; rm -rf /var/lib/config-center /opt/config-center")
    assert (node, "service config-center.service") in shop.pending_steps()
    shop("deploy", "apply")


def test_switches_the_primary_of_the_database(shop, load):
    database = shop.component("database")
    old, (new, other) = database["primary"], database["replicas"]
    with load() as clients:
        shop("deploy", "failover", "database", "--to", new, "--yes")
    assert clients.failures == []
    assert f"primary: {new}, replicas: [{old}, {other}]}}  # the archive" in shop.file.read_text()
    assert shop.json("deploy", "verify")["passed"] and shop.pending_steps() == []
    assert shop.testbed.run(old, "ls /var/lib/postgresql/*/main/pg_replslot").split() == [], (
        "its slots would keep the WAL"
    )


def test_fails_over_when_the_primary_of_the_database_is_lost(shop, load):
    primary = shop.component("database")["primary"]
    shop.testbed("crash", primary)
    with load() as clients:
        shop("deploy", "failover", "database", "--lost", "--yes")
    assert clients.failures == []
    shop.testbed("start", primary)
    shop("deploy", "apply")
    assert shop.pending_steps() == []


def test_switches_the_primary_of_the_cache(shop):
    shop("deploy", "failover", "cache", "--yes")
    assert shop.json("deploy", "verify")["passed"]


def test_each_alert_links_to_its_runbook_also_while_the_nodes_are_down(shop):
    login = base64.b64encode(b"admin:" + (shop.directory / "secrets/monitoring").read_bytes().strip()).decode()

    @functools.cache
    def page(url):
        request = urllib.request.Request(url, headers={} if VIRTUAL_IP in url else {"Authorization": f"Basic {login}"})
        direct = urllib.request.ProxyHandler({})
        tls = urllib.request.HTTPSHandler(context=ssl.create_default_context(cafile=shop.ca_file))
        with urllib.request.build_opener(direct, tls).open(request, timeout=30) as response:
            return response.read().decode()

    groups = json.loads(page(f"https://{shop.testbed.address('monitor1')}:9090/api/v1/rules?type=alert"))["data"][
        "groups"
    ]
    alerts = [rule for group in groups for rule in group["rules"]]
    assert len(alerts) > 70

    def assert_opens(annotation):
        for alert in alerts:
            url, anchor = alert["annotations"][annotation].split("#")
            assert f'<h2 id="{anchor}">{alert["name"]}<' in page(url), alert["name"]

    assert_opens("runbook_url")
    shop("deploy", "stop", "--component", "app", "--yes")
    assert_opens("runbook_copy_url")
    shop("deploy", "start")
    assert shop.json("deploy", "verify")["passed"]


def test_every_command_of_the_runbooks_runs(shop, packages):
    installed = packages.good if packages.other_than(shop.release()) == packages.other else packages.other
    operator = Operator(shop, installed, spare_hosts(shop))
    with operator.busy_installation():
        errors = operator.run_all()
        assert not errors, "\n\n".join(errors)
    assert shop.pending_steps() == []


def test_removes_and_deploys_again_with_the_other_package_format(shop, packages):
    assert 'installation is shop, not "other"' in shop("deploy", "destroy", "--name", "other", expect=2)
    shop("deploy", "destroy", "--name", "shop")
    for host in ("lb1", shop.nodes()[0], "db1", "cache1", "monitor1"):
        assert shop.testbed.run(host, "ls -A /opt /var/lib/config-center-deployment").split() == [
            "/opt:",
            "/var/lib/config-center-deployment:",
        ]
    assert "config-center" not in shop.testbed.run("db1", "cat /etc/postgresql/*/main/pg_hba.conf")
    for host in shop.nodes():
        shop.testbed.run(host, "rm -rf /var/lib/config-center-backups")  # of earlier tests
    shop("deploy", "apply", "--package", packages.archive)
