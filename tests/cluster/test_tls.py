"""Mutual TLS between nodes, in addition to raft.secret."""

import socket

import pytest

from harness.certificates import CertificateAuthority, peer_tls_settings
from harness.cluster.publishing import publish
from harness.errors import has_reason
from harness.node import wait_until


@pytest.fixture
def authority(tmp_path):
    return CertificateAuthority(tmp_path / "authority")


@pytest.fixture
def cluster(make_cluster, authority):
    cluster = make_cluster(start=False)
    for node in cluster:
        node.settings.update(peer_tls_settings(authority, node.number))
    return cluster.start()


def certificate_at(address, authority):
    """The name in the certificate of the node, which must be of that authority."""
    context = authority.trust()
    context.check_hostname = False
    host, _, port = address.rpartition(":")
    with socket.create_connection((host, int(port)), timeout=60) as connection:
        with context.wrap_socket(connection) as tls:
            return dict(part for parts in tls.getpeercert()["subject"] for part in parts)["commonName"]


def test_nodes_with_certificates_form_a_cluster(cluster, authority):
    for number, address in cluster.raft_addresses.items():
        assert certificate_at(address, authority) == f"node{number}"
        publish(cluster, number, f"by {number}")
    leader = cluster.wait_leader()
    cluster[leader].kill()
    revision = publish(cluster, cluster.wait_leader(other_than=leader), "the others go on")
    cluster.start()
    assert cluster.wait_converged() >= revision


def test_renewed_certificate_is_used_without_a_signal(cluster, authority):
    authority.issue("renewed", file_stem="node1", names="DNS:1")
    wait_until(
        lambda: certificate_at(cluster.raft_addresses[1], authority) == "renewed",
        "new connections get the new certificate",
    )
    cluster[2].restart()
    publish(cluster, 2, "connected again")
    cluster.wait_converged()


def test_node_with_a_certificate_of_another_name_reports_what_to_do(make_cluster, authority):
    cluster = make_cluster(start=False)
    cluster[1].settings.update(peer_tls_settings(authority, 2))
    cluster[1].start(wait=False)
    assert cluster[1].wait_for_exit() == 2
    assert has_reason(cluster[1].log() + cluster[1].output(), "raft_certificate_missing_node_id", node=1)


@pytest.mark.parametrize(
    ("other", "reason"),
    [(True, "peer_certificate_not_trusted"), (False, "peer_secret_or_certificates_differ")],
    ids=["of another authority", "without a certificate"],
)
def test_rejects_a_client_with_the_secret_but_without_a_certificate(cluster, tmp_path, other, reason):
    publish(cluster, 1, "before")
    node, settings = cluster[3], dict(cluster[3].settings)
    node.kill()
    node.settings = {name: value for name, value in settings.items() if not name.startswith("raft_tls")}
    if other:
        node.settings.update(peer_tls_settings(CertificateAuthority(tmp_path / "other"), 3))
    node.start(wait=False)
    wait_until(lambda: has_reason(node.log_since_start(), reason), "the log has the reason")
    revision = publish(cluster, 1, "goes on")
    assert "connected to a node" not in node.log_since_start()
    node.kill()
    node.settings = settings
    cluster.start()
    assert cluster.wait_converged() == revision
