"""The agent and the command line at a node that is cut off."""

import contextlib

import pytest

from harness.agent import BackgroundCommand
from harness.cluster.publishing import ADDRESS
from harness.command import Command
from harness.node import wait_until


def watchers(node):
    return node.metrics()["config_center_watchers"]


@pytest.mark.root
def test_clients_leave_a_stale_node_and_never_go_back(make_cluster, testbed, tmp_path):
    cluster = make_cluster(network=testbed)
    cluster.client(cluster.wait_leader()).publish(ADDRESS, "old")
    cluster.wait_converged()
    file, hooked = tmp_path / "file", tmp_path / "hooked"

    def command(name, nodes):
        servers = ",".join(node.url for node in nodes)
        return Command(tmp_path / name, CONFIG_CENTER_SERVER=servers, CONFIG_CENTER_TOKEN=cluster.token)

    def has(path, content):
        return lambda: path.exists() and path.read_text() == content

    with contextlib.ExitStack() as running:
        agent = BackgroundCommand(command("agent", cluster), "agent", "--file", f"{ADDRESS}={file}")
        running.callback(agent.close)
        agent.wait_for(has(file, "old"), "the agent has started")
        away = wait_until(
            lambda: next((number for number in cluster.nodes if watchers(cluster[number])), None), "it waits"
        )
        others = [number for number in cluster.nodes if number != away]
        away_first = [cluster[number] for number in (away, *others)]
        watch = BackgroundCommand(
            command("watch", away_first), "watch", ADDRESS, "--initial", "--exec", f"cat > {hooked}"
        )
        running.callback(watch.close)
        watch.wait_for(has(hooked, "old"), "the watch has started")

        cluster.network.isolate([away])
        wait_until(lambda: "X-Config-Stale" in cluster.client(away).read(ADDRESS).headers, "the node is stale")
        cluster.wait_leader(other_than=away)
        cluster.client(others[0]).publish(ADDRESS, "new")
        agent.wait_for(has(file, "new"), "the agent has left the node")
        watch.wait_for(has(hooked, "new"), "the watch has left the node")

    assert command("person", away_first)("get", ADDRESS).stdout == "new"
    command("person", away_first)("publish", "dev/shop/default/other.txt", "--file", "-", input="x")
    alone = command("person", [cluster[away]])("get", ADDRESS)
    assert alone.stdout == "old" and alone.stderr.count("are stale") == 1

    file.unlink()
    again = command("agent", [cluster[away]])(
        "agent", "--once", "--start-timeout", "1ms", "--file", f"{ADDRESS}={file}"
    )
    assert file.read_text() == "new" and "no server is current" in again.stderr
