"""The figures of docs/operators/capacity.md. All nodes share this machine, so these are processor time and bytes of single processes,
not rates. They have no bars."""

import pathlib
import subprocess
import time

from common import CLIENTS, CONFIGS, SIZE, Bar, import_configs, own_load, processor_seconds, say
from distant import Cluster, revision
from harness.accounts import make_key
from harness.authority import Authority
from harness.client import config, log_in
from harness.cluster.bed import Bed
from harness.node import wait_until
from instances import KEY, PROTOCOLS, content
from worst_minute import start_with_nacos

# The sites that are added to reach each number of nodes.
STEPS = {3: [], 10: [2, 2, 3], 25: [2, 2, 2, 2, 2, 2, 3]}
RECORDS = 40_000  # of each node: a million with 25
CROWD = 1_000


def load_average():
    return pathlib.Path("/proc/loadavg").read_text().split()[0]


def figure(what, value, unit, remark=""):
    bar = Bar(what, f"{remark}{'; ' * bool(remark)}load {load_average()}", "", value, unit=unit)
    say("  {what}: {figure}; {here}".format_map(bar.cells()))
    return bar


def usage(node):
    """Processor seconds, and the bytes that it has sent, with the headers of TCP/IP. Needs a node with its own network."""
    devices = pathlib.Path(f"/proc/{node.process.pid}/net/dev").read_text()
    return processor_seconds(node.process.pid), int(devices.partition("eth0:")[2].split()[8])


def costs(roles, action):
    """Seconds that `action` took, and {role: (processor seconds, bytes sent)} as the mean of each role's nodes."""
    began, before = time.monotonic(), {node: usage(node) for nodes in roles.values() for node in nodes}
    action()
    used = {node: [now - then for now, then in zip(usage(node), before[node])] for node in before}
    means = {
        role: [sum(column) / len(nodes) for column in zip(*(used[node] for node in nodes))]
        for role, nodes in roles.items()
        if nodes
    }
    return time.monotonic() - began, means


def idle_and_publishes(cluster, options):
    leader = cluster[cluster.wait_leader()]
    followers = [node for node in cluster.voters if node is not leader]
    roles, size = {"leader": [leader], "follower": followers, "observer": cluster.observers}, len(cluster.nodes)
    admin, bars = cluster.client(leader.number), []
    took, used = costs(roles, lambda: time.sleep(options.seconds))
    idle = {role: [each / took for each in both] for role, both in used.items()}
    for role, (seconds, sent) in idle.items():
        bars.append(figure(f"{size} nodes, idle: {role}", seconds * 1000, "ms/s", f"sends {sent / 1000:.1f} kB/s"))

    def single():
        for number in range(options.seconds * 30):
            admin.publish(KEY, content(number) + str(size))
            time.sleep(0.02)

    def together():
        load = ["--connections", CLIENTS, "--size", SIZE, "--keep", "--warmup", "0s"]
        own_load(leader, cluster.token, "publish", *load, "--duration", f"{options.seconds * 400}ms")

    for how, publish in (("one at a time", single), (f"of {CLIENTS} clients", together)):

        def replicate():
            publish()
            time.sleep(0.5)  # asking the nodes costs them more than waiting
            last = revision(leader)
            while cluster.observers and min(map(revision, cluster.observers[-2:])) < last:
                time.sleep(0.5)

        first = revision(leader)
        took, used = costs(roles, replicate)
        count = revision(leader) - first
        cluster.wait_caught_up()
        for role, both in used.items():
            seconds, sent = ((each - rate * took) / count for each, rate in zip(both, idle[role]))
            remark = f"sends {sent:,.0f} B; {count:,.0f} publishes"
            bars.append(figure(f"{size} nodes, a publish {how}: {role}", seconds * 1e6, "µs", remark))
    assert cluster.leader() == leader.number, "the leader has changed: the machine is too busy"
    return bars


def record_instances(node, token, count):
    """Reads KEY at this node, as `count` instances that no other node has."""
    script = node.folder / "instances.lua"
    script.write_text(f"""
local sent, answered = 0, 0
function request()
  sent = sent + 1
  wrk.headers["X-Config-Instance"] = string.format("shop-7d9c5b6f4-%06d-{node.folder.name}", sent % {count})
  return wrk.format()
end
function response()
  answered = answered + 1
  if answered == {count} + 1 then os.exit(0) end
end""")
    headers = ["-H", f"Authorization: Bearer {token}", "-H", "User-Agent: Java/21.0.5"]
    command = ["wrk", "-t1", "-c1", "-d10m", "-s", script, *headers, node.url + config(KEY)]
    subprocess.run(command, check=True, stdout=subprocess.DEVNULL)


def questions(cluster, records):
    """Asked at a follower."""
    asked = next(node for node in cluster.voters if node.number != cluster.wait_leader())
    roles, total = (
        {"asked": [asked], "other": [node for node in cluster if node is not asked]},
        records * len(cluster.nodes),
    )
    client, bars = cluster.client(asked.number), []
    for what, path in (("a page", "/v1/instances"), ("the count", "/v1/instances/counts")):
        answer = {}
        took, used = costs(roles, lambda: answer.update(client.get(path, query={"address": KEY}, expect=200).json()))
        assert "missing_nodes" not in answer, answer["missing_nodes"]
        assert what == "a page" or sum(each["instances"] for each in answer["items"]) == total, answer
        remark = (
            f"{used['asked'][0] * 1000:.0f} ms of the asked node; "
            f"{used['other'][0] * 1000:.1f} ms and {used['other'][1] / 1000:.0f} kB of each other"
        )
        bars.append(figure(f"{len(cluster.nodes)} nodes, {what} of {total:,} instances", took, "s", remark))
    return bars


def measure_nodes(folder, options):
    """One cluster grows. Its sites are 100 ms away."""
    records, bars, filled = RECORDS // 10 if options.quick else RECORDS, [], set()
    with Bed() as bed, Cluster(folder / "nodes", bed) as cluster:
        for size, sites in STEPS.items():
            say(f"  {size} nodes")
            cluster.add_sites(*sites)
            cluster.client(1).publish(KEY, content(0))
            cluster.wait_caught_up()
            for node in set(cluster) - filled:
                record_instances(node, cluster.token, records)
            filled = set(cluster)
            bars += questions(cluster, records) + idle_and_publishes(cluster, options)
    return bars


def measure_instances(folder, options):
    """One node with TLS. Each instance has a connection, reads a config of 256 bytes, and waits for its change."""
    folder.mkdir(parents=True, exist_ok=True)
    certificate, private_key = Authority(folder / "authority").issue("127.0.0.1")
    crowd, bars = CROWD // 10 if options.quick else CROWD, []
    for number, (name, protocol) in enumerate(PROTOCOLS.items()):
        node = start_with_nacos(folder / f"instances{number}")
        admin = log_in(node, checked=False)
        key = make_key(admin, "shop", environment="dev")["key"]
        admin.publish(KEY, content(0))
        node.restart(
            server_tls_certificate_file=certificate, server_tls_key_file=private_key, server_tls_plain_http_from="all"
        )
        instances, empty = [], node.resident()

        def each_costs(what, *steps):
            before = processor_seconds(node.process.pid)
            for step in steps:
                step()
            seconds = (processor_seconds(node.process.pid) - before) / crowd
            bars.append(figure(f"{name}: {what}", seconds * 1e6, "µs"))

        def connect():
            instances.extend(protocol(node, key, f"shop-7d9c5b6f4-{each:06}") for each in range(crowd))

        def all_call(method):
            return lambda: [getattr(instance, method)() for instance in instances]

        def all_wait():
            all_call("watch")()
            wait_until(lambda: node.metrics()["config_center_watchers"] >= crowd, "all wait")

        each_costs("connect and first read", connect, all_call("read"))
        each_costs("a read", all_call("read"))
        if protocol.watch:
            each_costs("begin to wait", all_wait)
        bars.append(figure(f"{name}: memory of a connected instance", (node.resident() - empty) / crowd / 1024, "KiB"))
        if protocol.watch:
            each_costs("wake-up", lambda: admin.publish(KEY, content(1)), all_call("told"))
        all_call("close")()
        node.stop()
    return bars


def measure_records(folder, options):
    """The memory of the table of instances."""
    records = 10_000 if options.quick else 100_000
    node = start_with_nacos(folder / "records")
    admin = log_in(node, checked=False)
    admin.publish(KEY, content(0))
    node.restart()
    empty = node.resident()
    record_instances(node, admin.token, records)
    each = (node.resident() - empty) // records
    node.stop()
    return [figure("memory of the record of an instance", each, "B")]


def measure_snapshot(folder, options):
    """A new observer, 100 ms away, gets all data."""
    configs = CONFIGS // 10 if options.quick else CONFIGS
    with Bed() as bed, Cluster(folder / "snapshot", bed, raft_snapshot_entries=50) as cluster:
        leader = cluster[cluster.wait_leader()]
        admin = cluster.client(leader.number)
        import_configs(admin, configs)
        for number in range(1200):  # more entries than the log keeps
            admin.publish(KEY, content(number))
        cluster.wait_caught_up()
        took, used = costs({"leader": [leader]}, lambda: cluster.add_sites(1))
        (observer,) = cluster.observers
        assert "fetching a snapshot" in observer.log()
        remark = (
            f"leader {used['leader'][0]:.2f} s and {used['leader'][1] / 1e6:.0f} MB; "
            f"observer {processor_seconds(observer.process.pid):.2f} s, {observer.resident() / 2**20:.0f} MiB of memory"
        )
        return [figure(f"a new observer is ready with {configs:,} configs, by snapshot", took, "s", remark)]


MEASUREMENTS = {
    "nodes": measure_nodes,
    "instances": measure_instances,
    "records": measure_records,
    "snapshot": measure_snapshot,
}
