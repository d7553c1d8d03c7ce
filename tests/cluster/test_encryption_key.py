"""Changes security.encryption_key on one node after the other while the cluster is used."""

from harness.client import Client, config_path, log_in
from harness.cluster.cluster import SECRETS
from harness.cluster.members import restart
from harness.cluster.nemesis import wait_for_changes
from harness.cluster.workload import Workload
from harness.encryption import wait_until_keys_retired
from harness.errors import has_reason
from harness.node import wait_until

PASSWORD = "dev/shop/default/password.txt"
NEW = "the next key of the nodes of one group, in tests"


def rotate(cluster, number):
    """Returns the response when all nodes have the new keys, so that they can start without the previous one."""
    client = Client(cluster[number], cluster.token)
    response = wait_until(
        lambda: (reported := client.post("/v1/encryption/rotate")).status == 200 and reported, "the new key is used"
    )
    for node in cluster.nodes:  # a rotation has no revision to wait for
        cluster.client(node).read(PASSWORD, consistency="strong")
        wait_until_keys_retired(cluster.client(node))
    return response.json()


def test_changes_the_encryption_key_under_load(make_cluster, seed):
    cluster = make_cluster(server_drain="2s")
    admin = Client(cluster[1], cluster.token)
    admin.publish(PASSWORD, b"correct-horse-1", secret="true")
    created = {"Idempotency-Key": "one-access-key"}
    access_key = admin.post("/v1/keys", {"application": "shop"}, headers=created, expect=201).json()["key"]
    workload = Workload(cluster, seed).start()
    try:
        restart(
            cluster[1], security_encryption_key=NEW, security_previous_encryption_key=SECRETS["security_encryption_key"]
        )
        rejected = Client(cluster[1], cluster.token).post("/v1/encryption/rotate")
        assert rejected.status == 503 and has_reason(rejected, "rotation_nodes_not_ready", nodes=["2", "3"]), rejected
        for number in (2, 3):
            restart(
                cluster[number],
                security_encryption_key=NEW,
                security_previous_encryption_key=SECRETS["security_encryption_key"],
            )
        cluster.wait_caught_up()
        assert rotate(cluster, 2)["current"]
        for node in cluster:
            restart(node, security_previous_encryption_key=None)
            wait_for_changes(workload)
    finally:
        workload.stopping.set()
    workload.stop()
    for number in cluster.nodes:
        assert Client(cluster[number], access_key).get(config_path(PASSWORD), expect=200).body == b"correct-horse-1"
    assert admin.post("/v1/keys", {"application": "shop"}, headers=created).json()["key"] == access_key, (
        "it is encrypted with the new key, too"
    )


def test_changes_the_secret_from_which_the_others_are_derived(make_cluster):
    """In development, raft.secret is enough."""
    cluster = make_cluster(security_encryption_key=None, security_jwt_secret=None)
    admin = Client(cluster[1], cluster.token)
    admin.publish(PASSWORD, b"correct-horse-1", secret="true")
    access_key = admin.post("/v1/keys", {"application": "shop"}, expect=201).json()["key"]
    for node in cluster:
        restart(node, raft_previous_secret=NEW)
    for node in cluster:
        restart(node, raft_secret=NEW, raft_previous_secret=SECRETS["raft_secret"])
    cluster.client(1).get("/v1/whoami", expect=200)
    cluster.token = log_in(cluster[1]).token
    cluster.wait_caught_up()
    rotate(cluster, 1)
    for node in cluster:
        restart(node, raft_previous_secret=None)
    for number in cluster.nodes:
        assert Client(cluster[number], access_key).get(config_path(PASSWORD), expect=200).body == b"correct-horse-1"
