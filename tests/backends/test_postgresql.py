"""The archive and its backups with PostgreSQL 18, behind PgBouncer, and with a user that only owns a prepared schema.
No node of these tests has a superuser."""

import pytest

from harness.archive_rows import ArchiveRows
from harness.backends import PgBouncer
from harness.client import log_in
from harness.cluster.archive_cluster import SHORT_RETENTION, ArchiveCluster
from harness.command import Command
from harness.conda_packages import package_bin_directory
from harness.node import wait_until
from harness.postgres import ROLE

ADDRESS = "dev/shop/default/application.yaml"


@pytest.fixture
def make_postgres_version(make_postgres):
    """make_postgres_version("18" or "debian", **more) → a database."""
    return lambda version, **kwargs: make_postgres(
        programs=package_bin_directory("postgresql") if version == "18" else None, **kwargs
    )


def make_command(node, home, settings):
    variables = {f"CONFIG_CENTER_{name.upper()}": str(value) for name, value in {**node.settings, **settings}.items()}
    return Command(home, DATA_DIR=str(node.data), **variables)


def wait_archived(admin):
    revision = admin.get("/v1/cluster", expect=200).json()["revision"]
    wait_until(lambda: admin.get("/v1/archive").json()["revision"] >= revision, "the archive has everything", 60)


@pytest.mark.parametrize("mode", ["direct", "session", "transaction"])
def test_three_nodes_follow_a_promotion(make_postgres_version, make_cluster, closing, mode):
    postgres = make_postgres_version("18", replicas=1)
    postgres.prepare_schema()
    stub_proxies = [
        server if mode == "direct" else closing(PgBouncer(server, mode)).start() for server in postgres.servers
    ]
    settings = {
        **postgres.settings(),
        "database_host": ",".join(stub_proxy.address for stub_proxy in reversed(stub_proxies)),
    }
    scenario = ArchiveCluster(make_cluster(**settings, **SHORT_RETENTION), postgres, seed="stack")
    scenario.wait_initialized()
    with scenario.load(writers=1, readers=1):
        scenario.wait_caught_up()
    postgres.wait_replicas()
    postgres.primary.kill()
    scenario.cluster.client(1).publish(ADDRESS, "a: 1")
    postgres.promote(postgres.replicas[0])
    scenario.wait_caught_up()
    ArchiveRows.load(postgres).assert_complete()
    for number in scenario.cluster.nodes:
        assert scenario.verify(number)["equal"]
    assert postgres.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'") == []


@pytest.mark.parametrize("mode", ["session", "transaction"])
def test_backs_up_verifies_and_restores_through_pgbouncer(make_postgres_version, make_node, closing, tmp_path, mode):
    """While the node runs."""
    postgres = make_postgres_version("18")
    postgres.prepare_schema()
    pooler = closing(PgBouncer(postgres.primary, mode)).start()
    node = make_node(**{**postgres.settings(), "database_host": pooler.address}, backup_archive="included")
    admin, cli = log_in(node), make_command(node, tmp_path / "home", {})
    admin.publish(ADDRESS, "a: 1")
    wait_archived(admin)
    name = cli.json("backup", "create")["name"]
    assert cli.json("backup", "verify", name, "--level", "restored")["history_restored"]
    admin.publish(ADDRESS, "a: 2")
    wait_archived(admin)
    assert cli.json("backup", "restore", name, "--only-archive", "--replace", "--yes")["history"]["set_aside"]
    admin.publish(ADDRESS, "a: 3")
    wait_archived(admin)
    rows = ArchiveRows.load(postgres)
    rows.assert_complete()
    assert [release["content"] for release in rows.releases] == [b"a: 1", b"a: 2", b"a: 3"]
    assert postgres.sql("SELECT FROM pg_locks WHERE locktype = 'advisory'") == []


@pytest.mark.parametrize("source, target", [("18", "debian"), ("debian", "18")])
def test_restores_the_history_into_another_version(make_postgres_version, make_node, tmp_path, source, target):
    old, new = make_postgres_version(source), make_postgres_version(target)
    node = make_node(**old.settings(), backup_archive="included")
    admin = log_in(node)
    for number in range(12):  # more than one batch
        admin.publish(ADDRESS + ".txt", f"{number} é 配置 \\ \t\n" * 50_000, format="text")
    wait_archived(admin)
    node.stop()
    old.sql(
        "CREATE TABLE config_center.audit_2001_01 PARTITION OF config_center.audit "
        "FOR VALUES FROM ('2001-01-01 00:00+00') TO ('2001-02-01 00:00+00');"
        "UPDATE config_center.audit SET time = '2001-01-31 23:59:59.999+00' WHERE id = 1"
    )
    name = make_command(node, tmp_path / "home", {}).json("backup", "create")["name"]
    existing = make_command(node, tmp_path / "home", new.settings())
    existing("backup", "verify", name)
    existing("backup", "restore", name, "--only-archive", "--yes")
    assert ArchiveRows.load(new) == ArchiveRows.load(old)


@pytest.mark.parametrize(
    "fault, message",
    [
        ("ALTER ROLE config_center PASSWORD 'another'", "database.password"),
        ("ALTER ROLE config_center SET default_transaction_read_only = on", "The status on the leader"),
    ],
)
def test_every_node_reports_an_archive_that_is_not_written(make_postgres_version, make_cluster, fault, message):
    """With a read-only database, only the leader gets an error."""
    postgres = make_postgres_version("18")
    scenario = ArchiveCluster(make_cluster(**postgres.settings()), postgres, seed="stack")
    scenario.wait_initialized()
    revision = scenario.cluster.latest_revision()
    for number in scenario.cluster.nodes:
        wait_until(lambda: scenario.status(number)["revision"] == revision, f"node {number} knows the position")
    postgres.sql(fault)
    postgres.sql(f"SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{ROLE}'")
    scenario.cluster.client(1).publish(ADDRESS, "a: 1")
    for node in scenario.cluster:
        wait_until(lambda: node.metrics()["config_center_archive_lag_seconds"] > 10, "the lag grows", 60)
        wait_until(lambda: node.metrics()["config_center_archive_up"] == 0, "it is reported")
        assert node.metrics()["config_center_archive_revision"] == revision
    follower = next(number for number in scenario.cluster.nodes if number != scenario.cluster.wait_leader())
    assert message in str(scenario.status(follower))
