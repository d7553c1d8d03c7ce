"""How nodes form a cluster, and which nodes are rejected."""

import concurrent.futures
import itertools
import random
import shutil
import socket

import pytest

from harness.cluster.publishing import publish
from harness.errors import has_reason
from harness.node import wait_until


def form(cluster, order):
    """Starts the nodes in this order, each after the previous one is running."""
    for number in order:
        cluster[number].start(wait=False)
        wait_until(lambda: is_listening(cluster.raft_addresses[number]), f"node {number} listens for the others")
    cluster.start()


def is_listening(address):
    host, _, port = address.rpartition(":")
    with socket.socket() as connection:
        return connection.connect_ex((host, int(port))) == 0


@pytest.mark.parametrize("order", list(itertools.permutations([1, 2, 3])), ids=str)
def test_nodes_form_a_cluster_in_any_order(make_cluster, order):
    cluster = make_cluster(start=False)
    form(cluster, order)
    for number in order:
        publish(cluster, number, f"by {number}")
    cluster.wait_converged()
    assert len({cluster.fetch_status(number)["cluster_id"] for number in order}) == 1


@pytest.mark.parametrize("size", [2, 5])
def test_clusters_of_other_sizes(make_cluster, size):
    cluster = make_cluster(size)
    for number in cluster.nodes:
        publish(cluster, number, f"by {number}")
    cluster.wait_converged()


def test_stopped_cluster_restarts_in_any_order(make_cluster):
    raft_cluster = make_cluster()
    revision = publish(raft_cluster, 1, "before")
    cluster = raft_cluster.fetch_status(1)["cluster_id"]
    for order in ([3, 1, 2], [2, 3, 1]):
        raft_cluster.stop()
        form(raft_cluster, order)
        assert raft_cluster.fetch_status(order[-1])["cluster_id"] == cluster
        assert raft_cluster.wait_converged() >= revision
        revision = publish(raft_cluster, order[0], f"after {order}")


def test_rejects_a_node_with_the_data_of_another_cluster(make_cluster):
    ours, others = make_cluster(), make_cluster()
    publish(ours, 1, "ours")
    publish(others, 1, "theirs")
    others.stop()
    node = ours[2]
    node.kill()
    node.wipe()
    shutil.copytree(others[2].data, node.data, dirs_exist_ok=True)
    assert has_reason(node.expect_start_failure(), "peer_of_other_cluster")
    publish(ours, 3, "ours goes on")
    node.wipe()
    ours.start()
    ours.wait_converged()


def test_rejects_a_second_node_with_the_same_id(make_cluster):
    cluster = make_cluster()
    second = cluster[2]
    intruder = cluster.prepare(
        2,
        directory=cluster.directory / "intruder",
        raft_peers=cluster.peers(),
        raft_listen=f"127.0.0.1:{cluster.network.port(2, 'raft')}",
    )
    try:
        output = intruder.expect_start_failure()
    finally:
        cluster.nodes[2] = second
        intruder.close()
    assert "2" in output and (has_reason(output, "node_id_taken") or has_reason(output, "node_id_already_running")), (
        output
    )
    publish(cluster, 2, "the first goes on")
    cluster.wait_converged()


def test_rejects_a_node_with_another_secret(make_cluster):
    cluster = make_cluster()
    revision = publish(cluster, 1, "before")
    node = cluster[3]
    node.kill()
    node.settings["raft_secret"] = "some other secret, which is as long as it must be"
    node.start(wait=False)
    reasons = ("peer_rejects_secret", "peer_authentication_failed", "peer_secret_or_certificates_differ")
    wait_until(lambda: any(has_reason(node.log(), reason) for reason in reasons), "the log has the reason")
    assert "some other secret, which" not in node.log()
    publish(cluster, 2, "goes on")
    node.kill()
    node.settings["raft_secret"] = cluster[1].settings["raft_secret"]
    cluster.start()
    assert cluster.wait_converged() > revision


# --- clients without the secret ---


def garbage(rng):
    yield b""
    yield b"GET / HTTP/1.1\r\nHost: x\r\n\r\n"
    yield b"\0" * 4096
    yield b"\xff" * 4096
    for size in (1, 3, 100, 5000, 1 << 20):
        yield rng.randbytes(size)
    for prefix in (b"\xff\xff\xff\x7f", b"\x7f\xff\xff\xff"):  # announces a long message
        yield prefix + rng.randbytes(100)


def send(address, data):
    """Sends data on a new connection, and waits until the node closes it, or disconnects if the node keeps waiting."""
    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        connection.settimeout(2)
        try:
            connection.sendall(data)
            while connection.recv(1 << 16):
                pass
        except OSError:
            pass


def send_all(messages):
    with concurrent.futures.ThreadPoolExecutor(16) as message:
        for done in [message.submit(send, *item) for item in messages]:
            done.result()


def test_rejects_clients_without_the_secret(make_cluster, seed):
    cluster = make_cluster(raft_election_timeout="5s")  # so that a new term has a cause
    publish(cluster, 1, "before")
    before = cluster.fetch_status(1)
    send_all(itertools.product(cluster.raft_addresses.values(), garbage(random.Random(seed))))
    assert_unaffected(cluster, before)


def test_rejects_replayed_messages(make_cluster, tmp_path):
    output = tmp_path / "said"
    output.mkdir()
    cluster = make_cluster(delayed=True, recorded=output, raft_election_timeout="5s")
    for number in range(20):
        publish(cluster, 1 + number % 3, f"before {number}")
    cluster.wait_converged()
    before = cluster.fetch_status(1)
    recorded = {
        number: [file.read_bytes() for file in (output / address).iterdir()]
        for number, address in cluster.raft_addresses.items()
    }
    for number, data in recorded.items():
        assert sum(map(len, data)) > 1000, f"hardly anything was said to node {number}"
    send_all(
        (node.settings["raft_listen"], data[:much])
        for node in cluster  # to the original receiver and to the others
        for item in recorded.values()
        for data in item
        for much in (len(data), len(data) // 2)
    )
    assert_unaffected(cluster, before)


def assert_unaffected(cluster, before):
    cluster.check_running()
    after = cluster.fetch_status(1)
    unmoved = ("term", "leader_id", "revision", "cluster_id")
    assert {name: after[name] for name in unmoved} == {name: before[name] for name in unmoved}
    assert [member["node"] for member in after["members"]] == [member["node"] for member in before["members"]]
    publish(cluster, 2, "goes on")
    cluster.wait_converged()
