"""An observer as a site: far away, sometimes cut off, and not trusted with the cluster."""

from concurrent.futures import ThreadPoolExecutor

import pytest

from harness.certificates import CertificateAuthority, peer_tls_settings
from harness.client import Client, config_path, log_in
from harness.cluster.members import add_observer
from harness.cluster.publishing import ADDRESS, publish
from harness.errors import has_reason
from harness.frozen_threads import frozen_threads
from harness.node import ADMIN_PASSWORD, wait_until
from harness.zip_files import make_zip

PASSWORD = "dev/shop/default/password.txt"


@pytest.mark.root
def test_site_that_is_cut_off_serves_and_catches_up(make_cluster, testbed):
    cluster = make_cluster(1, network=testbed, start=False, raft_snapshot_entries=50)
    secret = {"raft_secret": "the secret of a voter and its observer, in tests"}
    cluster[1].settings.update(secret)
    cluster.start()
    site = add_observer(cluster, 2, **secret)
    admin = log_in(site)
    admin.publish(PASSWORD, b"correct-horse-1", secret="true")
    before = admin.publish(ADDRESS, b"before")["revision"]
    application = Client(site, admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"])

    testbed.isolate([2])
    wait_until(
        lambda: application.read(ADDRESS).headers.get("X-Config-Stale") == "true", "the site says that it is stale"
    )
    site.kill()
    site.start()
    Client(site).post("/v1/login", {"username": "admin", "password": ADMIN_PASSWORD}, expect=503)
    for client in (admin, application):
        client.close()
        response = client.read(PASSWORD)
        assert response.headers["X-Config-Stale"] == "true"
    assert application.read(PASSWORD).body == b"correct-horse-1"
    assert cluster.fetch_status(2)["stale"] and site.metrics()["config_center_stale"] == 1

    voter = cluster.client(1)
    with ThreadPoolExecutor(16) as threads:  # more entries than the log keeps
        after = max(threads.map(lambda number: voter.publish(ADDRESS, f"after {number}")["revision"], range(1200)))
    with application.events(config_path(ADDRESS), query={"after": before}) as events:
        testbed.heal()

        def caught_up():
            assert site.probe("/readyz") == 200
            reply = application.read(ADDRESS)
            return reply.revision == after and "X-Config-Stale" not in reply.headers

        wait_until(caught_up, "the site has caught up", 60)
        while int(events.next()["id"]) < after:
            pass
    assert "fetching a snapshot" in site.log_since_start()


def test_observer_with_certificates_has_no_say_about_the_cluster(make_cluster, tmp_path):
    authority = CertificateAuthority(tmp_path / "authority")
    cluster = make_cluster(2, start=False)
    for node in cluster:
        node.settings.update(peer_tls_settings(authority, node.number))
    cluster.start()
    add_observer(
        cluster,
        3,
        raft_peers=f"{cluster.peers()},3@{cluster.address(3)}",
        **peer_tls_settings(authority, 3, "observer"),
    )
    publish(cluster, 3, "through the observer")

    for rejected in (
        cluster.client(3).put("/v1/cluster/members/3", {"membership": "voter"}),
        cluster.client(3).delete("/v1/cluster/members/2"),
        cluster.client(3).post("/v1/encryption/rotate"),
    ):
        assert rejected.status == 403 and has_reason(rejected, "not_through_observer"), rejected
    rejected = cluster.client(1).put("/v1/cluster/members/3", {"membership": "voter"})
    assert rejected.status == 400 and "OU=observer" in rejected.error[1], rejected
    assert [member["membership"] for member in cluster.fetch_status(1)["members"]] == ["voter", "voter", "observer"]
    assert cluster.client(3).get(config_path(ADDRESS), query={"consistency": "strong"}).status == 200


def test_forwarded_rollback_and_import_get_their_own_threads_at_the_voter(make_cluster):
    cluster = make_cluster(1, start=False)
    secret = {"raft_secret": "the secret of a voter and its observer, in tests"}
    cluster[1].settings.update(secret)
    cluster.start()
    admin = log_in(add_observer(cluster, 2, **secret))
    for content in (b"first", b"second"):
        admin.publish(ADDRESS, content)
    with frozen_threads(cluster[1], "cc-background"):
        admin.post("/v1/import/dev/cart", make_zip({"default/a.txt": b"a"}), expect=200)
        with frozen_threads(cluster[1], "cc-bulk"):
            admin.post("/v1/rollback", query={"scope": ADDRESS, "release": 1}, expect=200)
    assert cluster.client(1).read(ADDRESS).body == b"first"
