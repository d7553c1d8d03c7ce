"""An installation with the operator's own servers: a PostgreSQL without a superuser behind PgBouncer, and a Redis with a
restricted user. They run on a host that is not in the topology."""

import subprocess

from harness.deployment.installation import Installation
from harness.errors import format_message, has_reason

HOSTS = ["app1", "own"]
PASSWORD, NEW_PASSWORD, CACHE_PASSWORD = "it is $ecret #1", "another password", "password-of-redis"

SERVERS = """set -e
apt-get install -y -q pgbouncer >/dev/null 2>&1 || {{ apt-get update -q && apt-get install -y -q pgbouncer; }}
cat >/etc/own.pem <<'END'
{certificate}
END
pg_ctlcluster $(ls /etc/postgresql) main start
cd /
runuser -u postgres -- psql -c 'CREATE DATABASE center' -c "CREATE ROLE shop LOGIN PASSWORD 'behind the pooler'"
cat >/etc/pgbouncer/pgbouncer.ini <<'END'
[databases]
center = host=127.0.0.1 user=shop password='behind the pooler'
[pgbouncer]
listen_addr = *
listen_port = 6432
pool_mode = transaction
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
client_tls_sslmode = require
client_tls_cert_file = /etc/own.pem
client_tls_key_file = /etc/own.pem
END
echo '"shop" "{password}"' >/etc/pgbouncer/userlist.txt
systemctl restart pgbouncer
cat >/etc/redis/redis.conf <<'END'
dir /var/lib/redis
port 0
tls-port 6379
tls-cert-file /etc/own.pem
tls-key-file /etc/own.pem
tls-auth-clients no
unixsocket /run/redis/redis.sock
requirepass of-the-operator
user shop on >{cache_password} ~shop:* &shop:* +@all -config -flushall -flushdb -keys
END
systemctl restart redis-server
"""

EXTERNAL = """external:
  database: {{host: "{0}:6432", database: center, username: shop, password_file: secrets/own-database, root_certificate: own.pem}}
  cache: {{host: {0}, username: shop, password_file: /etc/config-center/redis, key_prefix: "other:", tls: {{ca_file: own.pem}}}}
"""


def start_servers(testbed, directory):
    subprocess.run(
        f"openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=own "
        f"-addext subjectAltName=IP:{testbed.address('own')} -keyout own.key -out own.pem".split(),
        cwd=directory,
        check=True,
        capture_output=True,
    )
    certificate = (directory / "own.pem").read_text() + (directory / "own.key").read_text()
    testbed.run("own", SERVERS.format(certificate=certificate, password=PASSWORD, cache_password=CACHE_PASSWORD))


def test_uses_the_servers_of_the_operator_and_never_changes_them(testbed, packages, tmp_path):
    start_servers(testbed, tmp_path)
    shop = Installation(
        testbed, tmp_path, "  app: {hosts: [app1]}\n", ["app1"], extra=EXTERNAL.format(testbed.address("own"))
    )
    (tmp_path / "secrets").mkdir()
    password_file = tmp_path / "secrets/own-database"
    password_file.write_text(PASSWORD + "\n")

    def run_check(name):
        [found] = [check for check in shop.json("deploy", "check", expect=None)["checks"] if check["check"] == name]
        return f"{found['result']}: {found['message']}"

    def sql(statement):
        return testbed.run("own", f'cd /; runuser -u postgres -- psql -XAtq center -c "{statement}"').strip()

    def node_process():
        return testbed.run("app1", "systemctl show -P MainPID config-center")

    # Each problem is reported with its remedy before a node starts.
    assert "GRANT CREATE ON DATABASE center TO shop" in run_check(format_message("step_login", server="PostgreSQL"))
    sql("GRANT CREATE ON DATABASE center TO shop")
    assert has_reason(shop("deploy", "apply", "--package", packages.good, expect=1), "node_file_missing")
    testbed.run("app1", f"mkdir -p /etc/config-center; umask 077; echo {CACHE_PASSWORD} >/etc/config-center/redis")
    assert has_reason(
        shop("deploy", "apply", "--package", packages.good, "--no-check", expect=1),
        "redis_command_refused",
        prefix="other:",
    )
    shop.replace("other:", "shop:")

    shop("deploy", "apply", "--package", packages.good, "--no-check")
    assert shop.pending_steps() == []
    assert run_check(format_message("step_login", server="Redis")).startswith("pass")
    assert testbed.run("app1", "stat -c '%a %U' /etc/config-center/secrets/database.password") == "600 config-center\n"
    assert sql("SELECT count(*) FROM pg_tables WHERE schemaname = 'public'") == "0"

    # A wrong password does not reach the node. A right one restarts it, and so does a changed file on its host.
    before = node_process()
    password_file.write_text(NEW_PASSWORD + "\n")
    assert PASSWORD not in shop("deploy", "plan")
    assert format_message("step_login", server="PostgreSQL") in shop("deploy", "apply", expect=1)
    assert node_process() == before
    testbed.run("own", f"""echo '"shop" "{NEW_PASSWORD}"' >/etc/pgbouncer/userlist.txt; systemctl restart pgbouncer""")
    shop("deploy", "apply")
    assert node_process() != before
    before = node_process()
    testbed.run("app1", "echo >>/etc/config-center/redis")
    shop("deploy", "apply", "--no-verify")
    assert node_process() != before
    for record in (tmp_path / "deployments").glob("*/0*/*"):
        assert not any(item in record.read_text() for item in (PASSWORD, NEW_PASSWORD, CACHE_PASSWORD)), record

    for words in ("failover database", "failover cache", "scale out --component database --host app1"):
        assert "is external" in shop("deploy", *words.split(), expect=2)
    assert "is external" in shop("deploy", "restart", "--component", "cache", expect=2)

    assert "still has the archive" in shop("deploy", "destroy", "--name", "shop")
    assert sql("SELECT count(*) > 0 FROM pg_tables WHERE schemaname = 'config_center'") == "t"
    assert (
        testbed.run("own", "REDISCLI_AUTH=of-the-operator redis-cli -s /run/redis/redis.sock exists shop:position")
        == "1\n"
    )
