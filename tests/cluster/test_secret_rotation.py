"""Changes raft.secret and security.jwt_secret node by node, by the steps of docs/operators/security.md."""

import base64
import hashlib
import hmac

from harness.client import Client, config_path, log_in
from harness.cluster.cluster import SECRETS
from harness.cluster.members import restart
from harness.cluster.nemesis import verify_history, wait_for_changes
from harness.cluster.workload import Workload
from harness.node import ADMIN_PASSWORD
from harness.signatures import sign

OLD = SECRETS["raft_secret"], SECRETS["security_jwt_secret"]
NEW = "the next secret of the nodes of one group", "signs the next tokens of one group, in tests"
RETRIED = config_path("dev/shop/default/retried")


def settings(used, accepted=(None, None)):
    names = "raft_secret", "security_jwt_secret", "raft_previous_secret", "security_previous_jwt_secret"
    return dict(zip(names, used + accepted))


def proves_secret(node, token):
    claims, _, signature = token.rpartition(".")
    proof = Client(node).post("/v1/login/proof", {"claims": claims, "challenge": "x"}, expect=200).json()["proof"]
    proven = f"proof of the secret\nx\naddress {node.host} {node.port}"
    expected = hmac.digest(signature.encode(), proven.encode(), hashlib.sha256)
    return proof == base64.urlsafe_b64encode(expected).decode().rstrip("=")


def accepts_probes(node, secret):
    signature = sign(secret, "probe one")
    return (
        Client(node, validate=False).get("/probes/one", headers={"X-Config-Probe-Signature": signature}).status == 200
    )


def assert_nodes_agree(cluster, one, other):
    """Each takes the tokens and probes of the other, and recognises a retry of its requests."""
    for first, second in ((one, other), (other, one)):
        assert accepts_probes(cluster[second], cluster[first].settings["security_jwt_secret"])
        token = log_in(cluster[first]).token
        assert proves_secret(cluster[second], token)
        key = {"Idempotency-Key": token[-20:]}
        responses = [
            Client(cluster[number], token).put(RETRIED, token.encode(), headers=key, expect=(200, 201))
            for number in (first, second)
        ]
        assert responses[0].json() == responses[1].json()
        assert Client(cluster[second], token).put(RETRIED, b"another", headers=key).status in (409, 422)


def test_changes_both_secrets_under_load(make_cluster, seed):
    cluster = make_cluster(server_drain="200ms")
    old_token = cluster.token

    def step(**changed):
        workload = Workload(cluster, seed).start()
        try:
            for number in (1, 2, 3):
                restart(cluster[number], **changed)
                wait_for_changes(workload)
                if number == 1:
                    assert_nodes_agree(cluster, 1, 3)
        finally:
            workload.stopping.set()
        workload.stop()
        return workload

    verify_history(cluster, step(**settings(OLD, accepted=NEW)))
    step(**settings(NEW, accepted=OLD))
    cluster.token = log_in(cluster[1]).token
    step(**settings(NEW))
    cluster.wait_converged()
    for node in cluster:
        Client(node, old_token).get("/v1/whoami", expect=401)
        assert not accepts_probes(node, OLD[1]) and not accepts_probes(node, "")


def test_known_device_stays_known_with_the_previous_secret(make_cluster):
    node = make_cluster(1)[1]

    def log_in_with(cookie, password=ADMIN_PASSWORD):
        return Client(node).post("/v1/session", {"username": "admin", "password": password}, headers={"Cookie": cookie})

    def device_cookie(login):
        assert login.status == 200
        return next(item for item in login.headers.get_all("Set-Cookie") if "-device=" in item).partition(";")[0]

    def lock_out_ip():
        assert 429 in (log_in_with("", "a wrong password").status for _ in range(10))

    old = device_cookie(log_in_with(""))
    restart(node, **settings(NEW, accepted=OLD))
    lock_out_ip()
    new = device_cookie(log_in_with(old))
    restart(node, **settings(NEW))
    lock_out_ip()
    assert (log_in_with(old).status, log_in_with(new).status) == (429, 200)
