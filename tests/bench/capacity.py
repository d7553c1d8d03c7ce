"""The figures of docs/operators/capacity.md. All nodes share this machine, so these are processor time and bytes of single processes,
not rates. They have no bars."""

import pathlib
import subprocess
import time

from common import CLIENTS, CONFIGS, SIZE, Measurement, cpu_seconds, import_configs, log_progress, run_http_load
from harness.accounts import make_key
from harness.certificates import CertificateAuthority
from harness.client import config_path, log_in
from harness.cluster.network import NamespaceNetwork
from harness.node import wait_until
from instances import ADDRESS, PROTOCOLS, content
from multi_site import MultiSiteCluster, revision
from worst_minute import start_with_nacos

# The sites that are added to reach each number of nodes.
STEPS = {3: [], 10: [2, 2, 3], 25: [2, 2, 2, 2, 2, 2, 3]}
RECORDS = 40_000  # of each node: a million with 25
CLIENT_COUNT = 1_000


def load_average():
    return pathlib.Path("/proc/loadavg").read_text().split()[0]


def report_metric(description, value, unit, remark=""):
    measurement = Measurement(description, f"{remark}{'; ' * bool(remark)}load {load_average()}", "", value, unit=unit)
    log_progress("  {measurement}: {result}; {config-center}".format_map(measurement.cells()))
    return measurement


def usage(node):
    """Processor seconds, and the bytes that it has sent, with the headers of TCP/IP. Needs a node with its own network."""
    devices = pathlib.Path(f"/proc/{node.process.pid}/net/dev").read_text()
    return cpu_seconds(node.process.pid), int(devices.partition("eth0:")[2].split()[8])


def measure_costs(roles, action):
    """Seconds that `action` took, and {role: (processor seconds, bytes sent)} as the mean of each role's nodes."""
    started_at, before = time.monotonic(), {node: usage(node) for nodes in roles.values() for node in nodes}
    action()
    used = {node: [now - earlier for now, earlier in zip(usage(node), before[node])] for node in before}
    means = {
        role: [sum(column) / len(nodes) for column in zip(*(used[node] for node in nodes))]
        for role, nodes in roles.items()
        if nodes
    }
    return time.monotonic() - started_at, means


def measure_idle_and_publishes(cluster, options):
    leader = cluster[cluster.wait_leader()]
    followers = [node for node in cluster.voters if node is not leader]
    roles, size = {"leader": [leader], "follower": followers, "observer": cluster.observers}, len(cluster.nodes)
    admin, measurements = cluster.client(leader.number), []
    elapsed, used = measure_costs(roles, lambda: time.sleep(options.seconds))
    idle = {role: [item / elapsed for item in both] for role, both in used.items()}
    for role, (seconds, sent) in idle.items():
        measurements.append(
            report_metric(f"{size} nodes, idle: {role}", seconds * 1000, "ms/s", f"sends {sent / 1000:.1f} kB/s")
        )

    def publish_serially():
        for number in range(options.seconds * 30):
            admin.publish(ADDRESS, content(number) + str(size))
            time.sleep(0.02)

    def publish_concurrently():
        load = ["--connections", CLIENTS, "--size", SIZE, "--keep", "--warmup", "0s"]
        run_http_load(leader, cluster.token, "publish", *load, "--duration", f"{options.seconds * 400}ms")

    for mode, publish in (("one at a time", publish_serially), (f"of {CLIENTS} clients", publish_concurrently)):

        def replicate():
            publish()
            time.sleep(0.5)  # asking the nodes costs them more than waiting
            last = revision(leader)
            while cluster.observers and min(map(revision, cluster.observers[-2:])) < last:
                time.sleep(0.5)

        first = revision(leader)
        elapsed, used = measure_costs(roles, replicate)
        count = revision(leader) - first
        cluster.wait_caught_up()
        for role, both in used.items():
            seconds, sent = ((item - rate * elapsed) / count for item, rate in zip(both, idle[role]))
            remark = f"sends {sent:,.0f} B; {count:,.0f} publishes"
            measurements.append(report_metric(f"{size} nodes, a publish {mode}: {role}", seconds * 1e6, "µs", remark))
    assert cluster.leader() == leader.number, "the leader has changed: the machine is too busy"
    return measurements


def record_instances(node, token, count):
    """Reads KEY at this node, as `count` instances that no other node has."""
    script = node.directory / "instances.lua"
    script.write_text(f"""
local sent, answered = 0, 0
function request()
  sent = sent + 1
  wrk.headers["X-Config-Instance"] = string.format("shop-7d9c5b6f4-%06d-{node.directory.name}", sent % {count})
  return wrk.format()
end
function response()
  answered = answered + 1
  if answered == {count} + 1 then os.exit(0) end
end""")
    headers = ["-H", f"Authorization: Bearer {token}", "-H", "User-Agent: Java/21.0.5"]
    command = ["wrk", "-t1", "-c1", "-d10m", "-s", script, *headers, node.url + config_path(ADDRESS)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def measure_instance_queries(cluster, records):
    """Asked at a follower."""
    requested = next(node for node in cluster.voters if node.number != cluster.wait_leader())
    roles, total = (
        {"asked": [requested], "other": [node for node in cluster if node is not requested]},
        records * len(cluster.nodes),
    )
    client, measurements = cluster.client(requested.number), []
    for description, path in (("a page", "/v1/instances"), ("the count", "/v1/instances/counts")):
        response = {}
        elapsed, used = measure_costs(
            roles, lambda: response.update(client.get(path, query={"address": ADDRESS}, expect=200).json())
        )
        assert "missing_nodes" not in response, response["missing_nodes"]
        assert description == "a page" or sum(item["instances"] for item in response["items"]) == total, response
        remark = (
            f"{used['asked'][0] * 1000:.0f} ms of the asked node; "
            f"{used['other'][0] * 1000:.1f} ms and {used['other'][1] / 1000:.0f} kB of each other"
        )
        measurements.append(
            report_metric(f"{len(cluster.nodes)} nodes, {description} of {total:,} instances", elapsed, "s", remark)
        )
    return measurements


def measure_nodes(directory, options):
    """One cluster grows. Its sites are 100 ms away."""
    records, measurements, filled = RECORDS // 10 if options.quick else RECORDS, [], set()
    with NamespaceNetwork() as testbed, MultiSiteCluster(directory / "nodes", testbed) as cluster:
        for size, sites in STEPS.items():
            log_progress(f"  {size} nodes")
            cluster.add_sites(*sites)
            cluster.client(1).publish(ADDRESS, content(0))
            cluster.wait_caught_up()
            for node in set(cluster) - filled:
                record_instances(node, cluster.token, records)
            filled = set(cluster)
            measurements += measure_instance_queries(cluster, records) + measure_idle_and_publishes(cluster, options)
    return measurements


def measure_instances(directory, options):
    """One node with TLS. Each instance has a connection, reads a config of 256 bytes, and waits for its change."""
    directory.mkdir(parents=True, exist_ok=True)
    certificate, private_key = CertificateAuthority(directory / "authority").issue("127.0.0.1")
    client_count, measurements = CLIENT_COUNT // 10 if options.quick else CLIENT_COUNT, []
    for number, (name, protocol) in enumerate(PROTOCOLS.items()):
        node = start_with_nacos(directory / f"instances{number}")
        admin = log_in(node, validate=False)
        key = make_key(admin, "shop", environment="dev")["key"]
        admin.publish(ADDRESS, content(0))
        node.restart(
            server_tls_certificate_file=certificate, server_tls_key_file=private_key, server_tls_plain_http_from="all"
        )
        instances, empty = [], node.resident_bytes()

        def measure_per_instance(description, *steps):
            before = cpu_seconds(node.process.pid)
            for step in steps:
                step()
            seconds = (cpu_seconds(node.process.pid) - before) / client_count
            measurements.append(report_metric(f"{name}: {description}", seconds * 1e6, "µs"))

        def connect():
            instances.extend(protocol(node, key, f"shop-7d9c5b6f4-{index:06}") for index in range(client_count))

        def call_all(method):
            return lambda: [getattr(instance, method)() for instance in instances]

        def start_watches():
            call_all("watch")()
            wait_until(lambda: node.metrics()["config_center_watchers"] >= client_count, "all wait")

        measure_per_instance("connect and first read", connect, call_all("read"))
        measure_per_instance("a read", call_all("read"))
        if protocol.watch:
            measure_per_instance("begin to wait", start_watches)
        measurements.append(
            report_metric(
                f"{name}: memory of a connected instance", (node.resident_bytes() - empty) / client_count / 1024, "KiB"
            )
        )
        if protocol.watch:
            measure_per_instance("wake-up", lambda: admin.publish(ADDRESS, content(1)), call_all("wait_for_change"))
        call_all("close")()
        node.stop()
    return measurements


def measure_records(directory, options):
    """The memory of the table of instances."""
    records = 10_000 if options.quick else 100_000
    node = start_with_nacos(directory / "records")
    admin = log_in(node, validate=False)
    admin.publish(ADDRESS, content(0))
    node.restart()
    empty = node.resident_bytes()
    record_instances(node, admin.token, records)
    bytes_per_record = (node.resident_bytes() - empty) // records
    node.stop()
    return [report_metric("memory of the record of an instance", bytes_per_record, "B")]


def measure_snapshot(directory, options):
    """A new observer, 100 ms away, gets all data."""
    configs = CONFIGS // 10 if options.quick else CONFIGS
    with (
        NamespaceNetwork() as testbed,
        MultiSiteCluster(directory / "snapshot", testbed, raft_snapshot_entries=50) as cluster,
    ):
        leader = cluster[cluster.wait_leader()]
        admin = cluster.client(leader.number)
        import_configs(admin, configs)
        for number in range(1200):  # more entries than the log keeps
            admin.publish(ADDRESS, content(number))
        cluster.wait_caught_up()
        elapsed, used = measure_costs({"leader": [leader]}, lambda: cluster.add_sites(1))
        (observer,) = cluster.observers
        assert "fetching a snapshot" in observer.log()
        remark = (
            f"leader {used['leader'][0]:.2f} s and {used['leader'][1] / 1e6:.0f} MB; "
            f"observer {cpu_seconds(observer.process.pid):.2f} s, {observer.resident_bytes() / 2**20:.0f} MiB of memory"
        )
        return [report_metric(f"a new observer is ready with {configs:,} configs, by snapshot", elapsed, "s", remark)]


MEASUREMENTS = {
    "nodes": measure_nodes,
    "instances": measure_instances,
    "records": measure_records,
    "snapshot": measure_snapshot,
}
