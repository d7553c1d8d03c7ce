"""All rules together, for failures of a full installation: exactly the alerts about the broken part fire. Includes the
failures that test_playground_alerts.py cannot cause: hosts, exporters, and the network."""

import json
import re

from harness.monitoring import rules
from harness.monitoring.rule_checks import promtool

NODES, DATABASES, CACHES = ("app1", "app2", "app3"), ("db1", "db2", "db3"), ("cache1", "cache2")


def healthy():
    """{series: value}. app1, db1 and cache1 lead. The Sentinel on db3 is queried through the exporter on cache1."""
    series = {}

    def add(job, host, *values):
        for name, value in (("up", 1), *values):
            metric, _, labels = name.partition(" ")
            series[f'{metric}{{job="{job}", host="{host}", instance="{host}:{job}", {labels}}}'] = value

    for host in (*NODES, *DATABASES, *CACHES, "lb1", "lb2"):
        add("node", host)
    for number, host in enumerate(NODES, 1):
        add("config-center", host, (f'config_center_info node_id="{number}"', 1))
        add(
            "config-center",
            host,
            *((f"config_center_{name}", 1) for name in ("raft_has_leader", "archive_up", "edge_up")),
        )
    add("config-center", "app1", ('config_center_raft_role role="leader"', 1), ("config_center_archive_writing", 1))
    add(
        "config-center",
        "app1",
        ('config_center_raft_members membership="voter"', 3),
        ("config_center_raft_voters_reachable", 3),
    )
    add("config-center", "app1", ('config_center_raft_peer_reachable peer="3"', 1))
    for host in ("lb1", "lb2"):
        add("haproxy", host, ('haproxy_server_status proxy="nodes", server="app3", state="DOWN"', 0))
    for host in DATABASES:
        add("postgres", host, ("pg_up", 1), ("pg_settings_in_hot_standby", int(host != "db1")))
    for host in DATABASES[1:]:
        add("postgres", "db1", (f'pg_stat_replication_pg_wal_lsn_diff application_name="{host}", state="streaming"', 0))
    add("redis", "cache1", ("redis_up", 1), ('redis_instance_info role="master"', 1))
    add("redis", "cache2", ("redis_up", 1), ('redis_instance_info role="slave"', 1), ("redis_master_link_up", 1))
    for host in (*CACHES, "db3"):
        add("sentinel", host, ("redis_up", 1), ("redis_sentinel_master_ckquorum_status", 1))
    return series


# A change is a pattern for series, and their new value; None: they are gone.
def unreachable(pattern):
    return [(f"^(?!up).*{pattern}", None), (f"^up.*{pattern}", 0)]


def stopped(job, hosts):
    """The exporter still responds."""
    labels = f'job="{job}", host="({hosts})"'
    return [(rf"^(?!up|\w+_up\b(?<!link_up)).*{labels}", None), (f"^(pg|redis)_up.*{labels}", 0)]


def down(job, *hosts):
    return {f"ComponentDown {job} {host}" for host in hosts}


NO_ARCHIVE, NO_COPY = [("^config_center_archive_up", 0)], [("^config_center_edge_up", 0)]
WITHOUT_APP3 = [("voters_reachable", 2), ("peer_reachable", 0), ("haproxy_server_status", 1)]
# Alerts are written as their name, job and host, with one blank between them.
ARCHIVE, COPY = "ConfigCenterArchiveDown config-center", "ConfigCenterEdgeCopyDown config-center"
QUORUM, NO_PRIMARY = "ConfigCenterQuorumAtRisk config-center", "PostgresNoPrimary postgres"
FAILURES = {
    "nothing": ([], set()),
    "a node": (
        unreachable('job="config-center", host="app3"') + WITHOUT_APP3,
        {"ConfigCenterNodeDown config-center app3", QUORUM},
    ),
    "the network of a running node": (
        WITHOUT_APP3,
        {"ConfigCenterPeerUnreachable config-center", "LoadBalancerNodeDown haproxy", QUORUM},
    ),
    "the passwords": (NO_ARCHIVE + NO_COPY, {ARCHIVE, COPY}),
    "the primary of PostgreSQL": (
        stopped("postgres", "db1") + NO_ARCHIVE,
        {NO_PRIMARY, ARCHIVE} | down("postgres", "db1"),
    ),
    "all of PostgreSQL": (
        stopped("postgres", "db.") + NO_ARCHIVE,
        {NO_PRIMARY, ARCHIVE} | down("postgres", *DATABASES),
    ),
    "the host of the primary": (
        unreachable('host="db1"') + NO_ARCHIVE,
        {NO_PRIMARY, ARCHIVE, "HostDown  db1"} | down("postgres", "db1"),
    ),
    "the exporter of the primary": (unreachable('job="postgres", host="db1"'), down("postgres", "db1")),
    "the host of a Sentinel without Redis": (
        unreachable('job="(node|postgres)", host="db3"')
        + stopped("sentinel", "db3")
        + [('application_name="db3"', None)],
        {"HostDown  db3"} | down("postgres", "db3") | down("sentinel", "db3"),
    ),
    "the exporter for Redis and two Sentinels": (
        unreachable('job="(redis|sentinel)", host="(cache1|db3)"'),
        down("redis", "cache1"),
    ),
    "the primary of Redis, without a failover": (
        stopped("redis", "cache1") + NO_COPY + [("link_up", 0)],
        {"RedisNoPrimary redis", COPY} | down("redis", "cache1"),
    ),
    "all of Redis": (stopped("redis", "cache.") + NO_COPY, {"RedisNoPrimary redis", COPY} | down("redis", *CACHES)),
    "all Sentinels": (stopped("sentinel", r"\w+"), {"SentinelNoQuorum sentinel"} | down("sentinel", *CACHES, "db3")),
}


def promtool_test(name, changes, alerts):
    """Healthy at first, and broken from minute 5 to 20."""
    inputs = []
    for series, value in healthy().items():
        later = value
        for pattern, changed in changes:
            later = changed if re.search(pattern, series) else later
        inputs.append({"series": series, "values": f"{value} " + ("stale" if later is None else f"{later}x3")})
    query = 'group by (alertname, job, host) (ALERTS{alertstate="firing", alertname!="Watchdog"})'
    expected = [
        ", ".join(f'{label}="{value}"' for label, value in zip(("alertname", "job", "host"), alert.split(" ")) if value)
        for alert in alerts
    ]
    return {
        "name": name,
        "interval": "5m",
        "input_series": inputs,
        "promql_expr_test": [
            {
                "expr": query,
                "eval_time": "20m",
                "exp_samples": [{"labels": f"{{{item}}}", "value": 1} for item in expected],
            }
        ],
    }


def test_only_the_alerts_about_the_broken_part_fire(tmp_path):
    tests = [promtool_test(name, *failure) for name, failure in FAILURES.items()]
    file = tmp_path / "failures.yml"
    file.write_text(
        json.dumps({"rule_files": list(map(str, rules.files())), "evaluation_interval": "5m", "tests": tests})
    )
    promtool("test", "rules", file)
