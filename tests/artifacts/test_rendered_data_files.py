"""Runs PostgreSQL, Redis and the monitoring programs with their generated files, and checks the effects."""

import concurrent.futures
import contextlib
import json
import os
import re
import shutil
import subprocess
import time

import pytest
import redis

from harness import ROOT, postgres, redis_servers
from harness.artifacts import golden
from harness.certificates import CertificateAuthority
from harness.machine import require_program
from harness.node import TIMEOUT_FACTOR, environment, wait_until
from harness.scratch import ScratchDirectory

SETTINGS = "/etc/postgresql/VERSION/main/conf.d/config-center.conf"
ACCESS = "/etc/postgresql/VERSION/main/pg_hba.conf"
PASSWORDS = "/var/lib/postgresql/config-center.pgpass"


def read_golden(host, path):
    return (golden.GOLDEN / host / path.lstrip("/")).read_text()


def check_output(*command, cwd="/"):
    result = subprocess.run(
        list(map(str, command)),
        cwd=cwd,
        env=environment(cwd),
        stdin=subprocess.DEVNULL,
        stdout=subprocess.PIPE,
        stderr=subprocess.STDOUT,
        text=True,
        timeout=60 * TIMEOUT_FACTOR,
    )
    assert result.returncode == 0, f"{command} ends with status {result.returncode}:\n{result.stdout}"
    return result.stdout


def require(program):
    if program.startswith("/usr/lib/postgresql/"):
        return postgres.program(os.path.basename(program))  # of this machine's release of Debian
    return require_program(program)


def validated_files(component):
    return [file for file in golden.files(component) if file.validator]


# --- each file by its program's own check ---


@pytest.mark.parametrize("file", validated_files("database") + validated_files("monitoring"), ids=str)
def test_files_pass_their_own_check(file, tmp_path):
    existing = tmp_path / file.local_path.name
    existing.write_text(golden.with_certificate(file.local_path.read_text(), golden.certificate(tmp_path / "tls")))
    program, *arguments = file.validator.split()
    check_output(require(program), *(argument.replace("{}", str(existing)) for argument in arguments))


@pytest.mark.parametrize(
    "line", ["wal_levle = 'replica'", "max_wal_senders = 'many'", "synchronous_standby_names = 'ANY 1 (a'"]
)
def test_check_of_postgresql_settings_detects_errors(line, tmp_path):
    [file] = [file for file in validated_files("database") if file.host == "db1"]
    invalid = tmp_path / "config-center.conf"
    invalid.write_text(file.local_path.read_text() + line + "\n")
    program, *arguments = file.validator.replace("{}", str(invalid)).split()
    result = subprocess.run([require(program), *arguments], capture_output=True, text=True)
    assert result.returncode != 0 and line.split()[0] in result.stderr


# --- Prometheus and Alertmanager ---


@pytest.fixture
def prometheus_directory(tmp_path):
    """/etc/prometheus of the host with Prometheus, with paths that lead there."""
    shutil.copytree(golden.GOLDEN / "monitor1/etc/prometheus", tmp_path / "prometheus")
    settings = tmp_path / "prometheus/prometheus.yml"
    settings.write_text(settings.read_text().replace("/etc/prometheus", str(tmp_path / "prometheus")))
    return tmp_path / "prometheus"


def test_prometheus_finds_its_rules_and_targets(prometheus_directory):
    output = check_output(
        require("promtool"), "check", "config", "--lint=all", "--lint-fatal", prometheus_directory / "prometheus.yml"
    )
    rules = sorted([*(path.name for path in (ROOT / "monitoring/rules").iterdir()), "topology.rules.yml"])
    assert sorted(re.findall(r"Checking .*/(\S+\.rules\.yml)", output)) == rules and output.count("rules found") == len(
        rules
    )
    assert re.findall(r"WARNING: file .*/(\S+)\"", output) == ["*.targets.json"], (
        output
    )  # files of the operator, which do not exist here


def test_prometheus_accepts_rules_and_targets_of_the_operator(prometheus_directory):
    (prometheus_directory / "custom.d/own.rules.yml").write_text(
        "groups: [{name: own, rules: [{record: 'own:up:sum', expr: sum(up)}]}]\n"
    )
    (prometheus_directory / "custom.d/own.targets.json").write_text('[{"targets": ["10.0.0.99:80"]}]\n')
    output = check_output(require("promtool"), "check", "config", prometheus_directory / "prometheus.yml")
    assert "own.rules.yml" in output and "WARNING" not in output


def test_targets_include_all_hosts_by_name():
    targets = {
        path.stem: [(group["targets"], group["labels"]) for group in json.loads(path.read_text())]
        for path in (golden.GOLDEN / "monitor1/etc/prometheus/targets").iterdir()
    }
    assert targets["config-center"] == [([f"10.0.0.2{number}:8849"], {"host": f"app{number}"}) for number in (1, 2, 3)]
    assert targets["haproxy"] == [([f"10.0.0.1{number}:8404"], {"host": f"lb{number}"}) for number in (1, 2)]
    assert len(targets["node"]) == 11


def test_all_alerts_reach_the_operators():
    settings = golden.GOLDEN / "monitor1/etc/prometheus/alertmanager.yml"
    for severity in ("warning", "critical"):
        assert (
            check_output(
                require("amtool"), "config", "routes", "test", f"--config.file={settings}", f"severity={severity}"
            ).splitlines()[-1]
            == "operators"
        )


# --- PostgreSQL ---


class RenderedPostgres(postgres.Server):
    """With the files of a host, adapted to a directory and to ports of a test's own."""

    def __init__(self, host, directory, certificate, authority):
        super().__init__(host, directory)
        self.disk.mkdir()
        self.settings_file = directory / "postgresql.conf"
        self.passwords = directory / "pgpass"
        key = directory / "server.key"
        shutil.copy(certificate[1], key)
        key.chmod(0o600)
        for path in (self.disk, key):
            postgres.chown_to_owner(path)
        shutil.copy(certificate[0], directory / "server.pem")
        shutil.copy(authority, directory / "ca.pem")

    def configure(self, ports):
        """`ports`: of the other servers, by their address in the files."""
        settings = read_golden(self.name, SETTINGS)
        settings = self._adapt(settings, "listen_addresses = '*'", "listen_addresses = '127.0.0.1'")
        settings = self._adapt(settings, "port = '5432'", f"port = '{self.listen_port}'")
        settings = settings.replace(PASSWORDS, str(self.passwords)).replace(
            "/etc/ssl/config-center/ca.pem", f"{self.directory}/ca.pem"
        )
        settings = self._adapt(settings, "/etc/postgresql/config-center.", f"{self.directory}/server.")
        for address, port in ports.items():
            settings = settings.replace(f"host={address} port=5432", f"host=127.0.0.1 port={port}")
        (self.directory / "config-center.conf").write_text(settings)
        # Only the user postgres can connect to the socket, and the test runs as another user.
        access = re.sub(
            r"\b10\.0\.0\.\d+/32", "127.0.0.1/32", self._adapt(read_golden(self.name, ACCESS), "peer ", "trust")
        )
        (self.directory / "pg_hba.conf").write_text(access)
        passwords = read_golden(self.name, PASSWORDS)
        for address, port in ports.items():
            passwords = passwords.replace(f"{address}:5432", f"127.0.0.1:{port}")
        self.passwords.write_text(passwords)
        self.passwords.chmod(0o600)
        postgres.chown_to_owner(self.passwords)
        (self.directory / "pg_ident.conf").touch()
        # Settings of Debian's own file, or of the test.
        self.settings_file.write_text(f"""
data_directory = '{self.data}'
hba_file = '{self.directory}/pg_hba.conf'
ident_file = '{self.directory}/pg_ident.conf'
unix_socket_directories = '{self.directory}'
fsync = off
shared_buffers = 32MB
dynamic_shared_memory_type = mmap
include '{self.directory}/config-center.conf'
""")

    @staticmethod
    def _adapt(text, description, to):
        assert description in text
        return text.replace(description, to)

    def copy_from(self, primary):
        """As a deployment does it: pg_basebackup without -R, since the files name the primary."""
        primary.make_slot(self.name)
        postgres.run_as_owner(
            "pg_basebackup",
            "-D",
            self.data,
            "-X",
            "stream",
            "-c",
            "fast",
            "-S",
            self.name,
            "-d",
            f"host=127.0.0.1 port={primary.listen_port} user=replicator passfile={self.passwords} sslmode=require",
            cwd=self.directory,
        )
        (self.data / "standby.signal").touch()

    def connect(self, user, password, database, sslmode="prefer"):
        """Connects over the network, and returns the output of psql."""
        result = subprocess.run(
            [
                postgres.program("psql"),
                "-X",
                "-A",
                "-t",
                "-c",
                "SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()",
                "-d",
                f"host=127.0.0.1 port={self.listen_port} user={user} dbname={database} sslmode={sslmode}",
            ],
            env=environment(self.directory, PGPASSWORD=password),
            capture_output=True,
            text=True,
            timeout=60 * TIMEOUT_FACTOR,
        )
        return result.stdout.strip() or result.stderr

    def _command(self):
        return [postgres.program("postgres"), "-c", f"config_file={self.settings_file}"]


@pytest.fixture
def databases(tmp_path):
    """The primary with its roles and one of two replicas, both stopped."""
    postgres.program("postgres")
    scratch = postgres.scratch()
    authority = CertificateAuthority(tmp_path)
    certificate = authority.issue("postgres")
    servers = [
        RenderedPostgres(host, scratch.path / host, certificate, authority.certificate) for host in ("db1", "db2")
    ]
    ports = {"10.0.0.31": servers[0].listen_port, "10.0.0.32": servers[1].listen_port}
    for server in servers:
        server.configure(ports)
    servers[0].copy_template()
    yield servers
    with contextlib.ExitStack() as closing:
        closing.callback(scratch.close)
        for server in servers:
            closing.callback(server.close)


def make_roles(primary):
    passwords = {
        fields[3]: fields[4]
        for line in primary.passwords.read_text().splitlines()
        if len(fields := line.split(":")) == 5
    }
    primary.sql(
        "SET synchronous_commit = local;"
        f"CREATE ROLE replicator LOGIN REPLICATION PASSWORD '{passwords['replicator']}';"
        f"CREATE ROLE rewind LOGIN PASSWORD '{passwords['rewind']}';"
        "CREATE ROLE prometheus LOGIN; GRANT pg_monitor TO prometheus"
    )
    return passwords


def test_replica_follows_the_primary_and_has_committed_data(databases):
    primary, replica = databases
    primary.start()
    make_roles(primary)
    replica.copy_from(primary)
    replica.start()
    wait_until(
        lambda: primary.sql("SELECT application_name, sync_state FROM pg_stat_replication") == [("db2", "quorum")],
        "the replica streams",
    )
    assert primary.sql("SELECT slot_name FROM pg_replication_slots WHERE active") == [("db2",)]
    assert primary.sql("SELECT ssl FROM pg_stat_ssl JOIN pg_stat_replication USING (pid)") == [("t",)]
    primary.sql("CREATE TABLE committed AS SELECT 42 AS answer")
    wait_until(lambda: replica.position() >= primary.position(), "the replica has replayed it")
    assert replica.sql("SELECT answer FROM committed") == [("42",)]
    assert replica.role() == "replica"


def test_commit_waits_for_a_replica(databases):
    primary, _ = databases
    primary.start()
    with concurrent.futures.ThreadPoolExecutor() as others:
        committing = others.submit(primary.sql, "CREATE TABLE committed ()")
        wait_until(
            lambda: primary.sql("SELECT pid FROM pg_stat_activity WHERE wait_event = 'SyncRep'"), "a commit waits"
        )
        assert not committing.done()
        primary.sql("SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'")
        committing.result()


def test_primary_uses_its_settings(databases):
    primary, _ = databases
    primary.start()
    assert primary.sql("SELECT * FROM pg_hba_file_rules WHERE error IS NOT NULL") == []
    assert primary.sql("SELECT * FROM pg_file_settings WHERE error IS NOT NULL") == []
    assert primary.sql("SELECT name FROM pg_settings WHERE pending_restart") == []
    settings = dict(primary.sql("SELECT name, setting FROM pg_settings WHERE sourcefile LIKE '%config-center.conf'"))
    assert settings["wal_log_hints"] == "on" and settings["max_slot_wal_keep_size"] == "8192"


def test_database_accepts_only_hosts_of_the_installation_with_tls(databases):
    primary, _ = databases
    primary.start()
    passwords = make_roles(primary)
    assert primary.connect(postgres.ROLE, postgres.PASSWORD, postgres.DATABASE) == "t"
    assert primary.connect("rewind", passwords["rewind"], "postgres") == "t"
    assert "no pg_hba.conf entry" in primary.connect(
        postgres.ROLE, postgres.PASSWORD, postgres.DATABASE, sslmode="disable"
    )
    assert "no pg_hba.conf entry" in primary.connect(postgres.ROLE, postgres.PASSWORD, "postgres")
    assert "no pg_hba.conf entry" in primary.connect("postgres", "", "postgres")
    assert "password authentication failed" in primary.connect(postgres.ROLE, "wrong", postgres.DATABASE)


# --- Redis ---


class RenderedRedis(redis_servers._Program):
    """With the file of a host, adapted to a directory and to ports of a test's own."""

    def __init__(self, host, directory, authority, path="/etc/redis/redis.conf"):
        super().__init__(host, directory)
        self.authority, self.certificate = authority.certificate, authority.issue(directory.name)
        self.text = read_golden(host, path)
        self.password = re.search(r"^requirepass (\S+)$", self.text, re.M)[1]
        self.sentinel = path.endswith("sentinel.conf")
        self.file = directory / "redis.conf"

    def configure(self, ports):
        """`ports`: of the servers of Redis, by their address in the files."""
        text = re.sub(r"^bind .*$", "bind 127.0.0.1", self.text, flags=re.M)
        assert "port 0\n" in text, "nothing is in clear"
        text = re.sub(r"^tls-port \d+$", f"tls-port {self.listen_port}", text, flags=re.M)
        text = text.replace("/etc/ssl/config-center/ca.pem", str(self.authority))
        for description, file in zip(("pem", "key"), self.certificate):
            text = re.sub(rf"/etc/redis/tls/\w+\.{description}", str(file), text)
        text = text.replace("dir /var/lib/redis", f"dir {self.directory}").replace(
            "/var/log/redis/", f"{self.directory}/"
        )
        text = re.sub(
            r"^(replica-announce|sentinel announce)-port \d+$", rf"\1-port {self.listen_port}", text, flags=re.M
        )
        for address, port in ports.items():
            text = text.replace(f"{address} 6379", f"127.0.0.1 {port}")
        text = re.sub(r"\b10\.0\.0\.\d+\b", "127.0.0.1", text)
        self.file.write_text(text)

    def client(self, **kwargs):
        return super().client(ssl=True, ssl_ca_certs=str(self.authority), **kwargs)

    def _command(self):
        return [require_program("redis-server"), str(self.file), *(["--sentinel"] if self.sentinel else [])]


@pytest.fixture
def caches(tmp_path):
    """The primary, its replica and the Sentinels by host; none is started."""
    require_program("redis-server")
    scratch = ScratchDirectory("rendered-redis")
    authority = CertificateAuthority(tmp_path / "authority")
    servers = {host: RenderedRedis(host, scratch.path / host, authority) for host in ("cache1", "cache2")}
    for host in ("cache1", "cache2", "monitor1"):
        servers[f"sentinel on {host}"] = RenderedRedis(
            host, scratch.path / f"sentinel-{host}", authority, "/etc/redis/sentinel.conf"
        )
    ports = {"10.0.0.41": servers["cache1"].listen_port, "10.0.0.42": servers["cache2"].listen_port}
    for server in servers.values():
        server.configure(ports)
    yield servers
    with contextlib.ExitStack() as closing:
        closing.callback(scratch.close)
        for server in servers.values():
            closing.callback(server.close)


def replicates(primary):
    return primary.info("replication").get("slave0", {}).get("state") == "online"


def test_redis_uses_its_settings(caches):
    with caches["cache1"].start().client() as client:
        for name, value in {
            "maxmemory": str(512 << 20),
            "maxmemory-policy": "noeviction",
            "appendonly": "yes",
            "protected-mode": "yes",
            "min-replicas-to-write": "0",
        }.items():
            assert client.config_get(name) == {name: value}
    with caches["cache1"].client(password=None) as stranger, pytest.raises(redis.exceptions.AuthenticationError):
        stranger.get("a")


def test_redis_accepts_writes_with_and_without_its_only_replica(caches):
    primary, replica = caches["cache1"].start().client(), caches["cache2"]
    assert primary.set("a", "1")
    replica.start()
    wait_until(lambda: replicates(primary), "the replica follows")
    primary.set("a", "2")
    assert primary.wait(1, 30_000 * TIMEOUT_FACTOR) == 1
    assert replica.client().get("a") == "2"


def test_sentinels_promote_the_replica(caches):
    primary = caches["cache1"].start().client()
    caches["cache2"].start()
    wait_until(lambda: replicates(primary), "the replica follows")
    sentinels = [server.start().client() for name, server in caches.items() if name.startswith("sentinel")]

    def agree():
        seen = [sentinel.sentinel_master("config-center") for sentinel in sentinels]
        return all(item["num-other-sentinels"] == 2 and item["num-slaves"] == 1 for item in seen)

    wait_until(agree, "the Sentinels know of each other", 60)
    assert sentinels[0].execute_command("SENTINEL", "CKQUORUM", "config-center")

    def has_failed_over():
        with contextlib.suppress(redis.exceptions.ResponseError):  # not yet, or already
            sentinels[0].execute_command("SENTINEL", "FAILOVER", "config-center")
        time.sleep(0.2)
        return sentinels[0].sentinel_get_master_addr_by_name("config-center")[1] == caches["cache2"].listen_port

    wait_until(has_failed_over, "the replica is the primary", 60)
    wait_until(
        lambda: "replicaof" not in caches["cache2"].file.read_text(),
        "Sentinel has written it into the server's own file",
    )
    caches["cache1"].close()
    assert caches["cache2"].client().set("a", "1"), "the last server accepts writes"
