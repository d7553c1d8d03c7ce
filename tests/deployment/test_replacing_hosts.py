"""Replaces the hosts of an installation on Debian 12 by hosts with Debian 13, one at a time, as docs/operators/deploy.md says.
Each test continues where the one before has ended."""

import json

import pytest

from harness.deployment.installation import VIRTUAL_IP, Installation
from harness.deployment.load import Load
from harness.errors import format_message, has_reason

pytestmark = pytest.mark.ordered

HOSTS = [f"{name}:12" for name in ("lb1", "lb2", "app1", "app2", "app3", "db1", "db2", "cache1", "cache2")]
COMPONENTS = f"""  load_balancer: {{hosts: [lb1, lb2], virtual_address: {VIRTUAL_IP}/24, interface: eth0, router_id: 63}}
  app: {{hosts: [app1, app2, app3], settings: {{history.releases: 1}}}}
  database: {{primary: db1, replicas: [db2]}}
  cache: {{primary: cache1, replicas: [cache2], sentinels: [cache1, cache2, app3]}}
"""
CONFIG = "dev/shop/default/a.txt"


@pytest.fixture(scope="module")
def shop(packages, current_testbed, tmp_path_factory):
    installation = Installation(current_testbed(), tmp_path_factory.mktemp("shop"), COMPONENTS)
    installation("deploy", "apply", "--package", packages.good)
    return installation


def load(shop):
    return Load(VIRTUAL_IP, (shop.directory / "secrets" / "admin").read_text().strip(), shop.ca_file)


def sql(shop, host, statement):
    """In the archive, as its owner."""
    return shop.testbed.run(
        host,
        f"""cd /; psql() {{ runuser -u postgres -- psql -XAtq -v ON_ERROR_STOP=1 "$@"; }}
        set -- $(psql -F ' ' -c 'SELECT datname, datdba::regrole FROM pg_database WHERE oid >= 16384')
        psql -d $1 -c "SET ROLE $2" -c "{statement}"
        """,
    ).strip()


def redis(shop, host, command, port=6379):
    password = (shop.directory / "secrets" / "cache").read_text().strip()
    client = f"REDISCLI_AUTH={password} redis-cli --tls --cacert /etc/ssl/config-center/ca.pem -p {port}"
    return shop.testbed.run(host, f"{client} {command}").split()


def test_a_node_and_a_load_balancer_are_replaced_without_a_failed_request(shop):
    shop("deploy", "stop", "--host", "lb2", "--yes")
    shop.wait_for_virtual_ip()
    with load(shop) as clients:
        shop("deploy", "stop", "--host", "app3", "--yes")
        shop.testbed.reinstall("lb2", 13)
        shop.testbed.reinstall("app3", 13)
        shop("deploy", "apply")
    assert clients.failures == []
    assert shop.pending_steps() == []


def test_redis_is_replaced_the_replica_first(shop):
    shop.testbed.reinstall("cache2", 13)
    shop("deploy", "apply")
    assert redis(shop, "cache1", "config get replica-priority") == ["replica-priority", "0"]
    shop("deploy", "failover", "cache", "--yes")
    assert redis(shop, "cache2", "role")[0] == "master"

    shop.testbed.reinstall("cache1", 12)
    assert has_reason(
        shop("deploy", "apply", expect=1), "found_cache_version_older", version=7, primary_version=8, primary="cache2"
    )
    shop.testbed.reinstall("cache1", 13)
    assert format_message("step_current_primary", file="/etc/redis/redis.conf") in shop("deploy", "apply"), (
        "cache1 was the initial primary"
    )
    assert redis(shop, "cache1", "role")[:2] == ["slave", shop.testbed.address("cache2")]
    state = redis(shop, "cache2", "sentinel masters", port=26379)
    assert state[state.index("num-other-sentinels") + 1] == "2", "the replaced ones do not count"
    assert shop.pending_steps() == []


def test_a_replica_with_a_newer_postgresql_is_rejected_before_any_change(shop):
    shop.testbed.reinstall("db2", 13)
    for command in ("check", "plan", "apply"):
        assert has_reason(
            shop("deploy", command, expect=1),
            "found_database_version_differs",
            version=17,
            primary_version=15,
            primary="db1",
        )
    assert shop.testbed.run("db2", "ls /var/lib/config-center-deployment", expect=2) == ""

    before = shop.file.read_text()
    shop.replace("primary: db1, replicas: [db2]", "primary: db2, replicas: []")
    assert "--move-to db2" in shop("deploy", "apply", expect=1), "the archive would be empty"
    shop.file.write_text(before)

    shop("deploy", "scale", "in", "--component", "database", "--host", "db2", "--yes")


def test_a_failed_move_of_the_database_is_undone(shop):
    before, restore = shop.file.read_text(), "/usr/lib/postgresql/17/bin/pg_restore"
    with shop.testbed.temporary_change("db2", f"chmod -x {restore}", f"chmod +x {restore}"):
        assert "all steps were undone" in shop("deploy", "failover", "database", "--move-to", "db2", "--yes", expect=1)
    assert shop.file.read_text() == before and shop.pending_steps() == []
    assert sql(shop, "db1", "SELECT pg_is_in_recovery()") == "f"


def test_the_database_moves_with_its_history(shop):
    for number in range(3):
        shop.request("PUT", f"/v1/configs/{CONFIG}", f"value {number}".encode())
    # The nodes would hide a loss by writing their own data again.
    sql(shop, "db1", "CREATE TABLE config_center.only_here AS SELECT 'kept' AS value")
    with load(shop) as clients:
        shop("deploy", "failover", "database", "--move-to", "db2", "--yes")
    assert clients.failures == []
    assert shop.component("database") == {"primary": "db2", "replicas": []}
    assert sql(shop, "db2", "SELECT value FROM config_center.only_here") == "kept"
    assert len(json.loads(shop.request("GET", f"/v1/releases/{CONFIG}")[1])["items"]) == 3
    assert "inactive" in shop.testbed.run("db1", "systemctl is-active postgresql@15-main", expect=3)


def test_the_old_primary_returns_as_a_replica_with_debian_13(shop):
    add = ("deploy", "scale", "out", "--component", "database", "--host", "db1")
    assert has_reason(
        shop(*add, expect=1), "found_database_version_differs", version=15, primary_version=17, primary="db2"
    )
    shop.testbed.reinstall("db1", 13)
    shop(*add)
    assert sql(shop, "db1", "SELECT value FROM config_center.only_here") == "kept"
    assert shop.pending_steps() == []
