"""With all files and settings of an observer, only the secrets of its environments are opened: decision 0071."""

import base64

import pytest

from harness.apollo import signature
from harness.changes import CHANGES, change_path, open_change
from harness.client import Client, config_path, draft_path
from harness.cluster.cluster import SECRETS
from harness.cluster.members import add_observer
from harness.encryption import (
    can_decrypt,
    data_keys,
    query_state,
    read_data_bytes,
    read_wrapped_keys,
    wait_until_keys_retired,
)
from harness.errors import has_reason
from harness.node import wait_until

SERVED, OTHER = "dev/shop/default/application.properties", "prod/shop/default/application.properties"
VALUES = "prod/cart/default/application.properties"


@pytest.fixture
def cluster(make_cluster):
    """Voter 1, and observer 2 for `dev`. The observer asks for more in its own settings."""
    cluster = make_cluster(1, raft_secret=SECRETS["raft_secret"], raft_observer_environments="2=dev; 3=*")
    admin = cluster.client(1)
    admin.publish(SERVED, b"password=served-horse\n", secret="true")
    admin.publish(OTHER, b"password=other-horse\n", secret="true")
    value = admin.post("/v1/encrypt/prod/cart", b"other-horse", expect=200).json()["encrypted"]
    admin.publish(VALUES, f"password={value}\n")
    own = {"security_jwt_secret": None, "security_encryption_key": None, "raft_observer_environments": "2=*"}
    add_observer(cluster, 2, raft_join_as="observer", **own)
    return cluster


def create_key(cluster, **scope):
    key = cluster.client(1).post("/v1/keys", scope, expect=201).json()
    cluster.client(2).get("/v1/whoami", query={"consistency": "strong"}, expect=200)
    return key


def decryptable_scopes(site):
    """The places of all ciphertexts that the keys of the observer decrypt."""
    site.stop()
    keys = data_keys(site, (site.data / "secrets/encryption_key").read_text().strip())
    items = query_state(
        site,
        "SELECT key, content FROM release JOIN config ON number = config WHERE secret "
        "UNION SELECT './password/' || name, password_hash FROM user "
        "UNION SELECT iif(role = 'viewer', environment, '.') || '/' || id, sealed FROM access_key",
    )
    site.start()
    return {scope for scope, encrypted in items if can_decrypt(keys, scope, encrypted)}


def test_files_of_an_observer_open_only_what_it_serves(cluster):
    served = create_key(cluster, application="shop", environment="dev")
    others = [
        create_key(cluster, application="shop", environment="prod"),
        create_key(cluster, application="shop"),
        create_key(cluster, application="shop", environment="dev", role="publisher"),
    ]
    assert decryptable_scopes(cluster[2]) == {SERVED, f"dev/{served['id']}"}
    retained = read_data_bytes(cluster[2])
    for secret in ("other-horse", "$argon2", SECRETS["security_encryption_key"], *(key["key"] for key in others)):
        assert secret.encode() not in retained
    target = "/apollo/dev/configs/shop/default/application"
    signed = Client(cluster[2], validate=False).get(target, headers=signature(served["key"], target), expect=200)
    assert "served-horse" in signed.text
    assert cluster.client(1).get("/v1/encryption", expect=200).json()["observers"] == [
        {"node": 2, "environments": ["dev"], "has_voter_key": False}
    ]


def test_each_protocol_reports_that_a_secret_is_not_served(cluster):
    for application, address in (("shop", OTHER), ("cart", VALUES)):
        token = create_key(cluster, application=application, environment="prod")["key"]
        for client in (Client(cluster[2], token, validate=False), Client(cluster[2], cluster.token, validate=False)):
            for path in (
                config_path(address),
                config_path(OTHER) + "?release=1" if address == OTHER else config_path(address) + "?consistency=strong",
                "/v1/kv/" + address,
                f"/v1/kv/prod/{application}?recurse",
                f"/apollo/prod/configs/{application}/default/application",
                f"/spring/prod/{application}/default",
            ):
                assert has_reason(client.get(path, expect=403).text, "secret_not_served_here", environment="prod"), path


def test_a_voter_sends_a_site_no_secret_of_another_environment(cluster):
    def read(client, verb, key):
        return client.put("/v1/txn", [{"KV": {"Verb": verb, "Key": key}}])

    key = create_key(cluster, applications=["shop", "cart"])["key"]
    for token in (key, cluster.token):
        site = Client(cluster[2], token, validate=False)
        assert base64.b64encode(b"password=served-horse\n") in read(site, "get", SERVED).body
        for verb, name in (("get", OTHER), ("get", VALUES), ("get-tree", "prod/shop/"), ("get-tree", "prod/cart/")):
            response = read(site, verb, name)
            assert response.json()["Results"] is None, (verb, name)
            assert has_reason(response.json()["Errors"][0]["What"], "secret_not_sent_to_site", environment="prod")
            assert read(Client(cluster[1], token, validate=False), verb, name).status == 200


def test_a_site_changes_secrets_of_another_environment_without_seeing_them(cluster):
    voter, site = cluster.client(1), Client(cluster[2], cluster.token, validate=False)
    change = open_change(voter, OTHER, "password=proposed-horse\n")
    for response in (
        site.put(change_path(change), {"title": "New password"}),
        site.post(change_path(change, "reviews"), {"verdict": "comment", "text": "Fine"}),
        site.post("/v1/promote", {"from": "prod/shop", "to": "dev", "dry_run": True}),
        site.post("/v1/promote", {"from": "prod/cart", "to": "dev", "dry_run": True}),
        site.post(change_path(change, "publish"), {}, expect=200),
    ):
        assert "other-horse" not in response.text and "proposed-horse" not in response.text
    assert site.publish(OTHER, b"password=proposed-horse\n")["release"] == 3, "it must not confirm a guess"
    refused = site.put(config_path(OTHER), b"a=1\n", query={"secret": "false"}, expect=403)
    assert has_reason(refused, "secret_not_sent_to_site", environment="prod")


def test_an_observer_follows_a_rotation_and_the_setting_of_the_voters(cluster):
    voter, site = cluster
    wait_until(lambda: len(read_wrapped_keys(voter)) == 2, "the state file has the part of the observer")
    old_parts = [box for *_, box in read_wrapped_keys(voter)]
    voter.restart(raft_observer_environments="2=prod")
    wait_until(lambda: cluster.client(2).get(config_path(OTHER)).status == 200, "the site serves prod")
    cluster.client(1).post("/v1/encryption/rotate", expect=200)
    wait_until_keys_retired(cluster.client(1))
    wait_until(lambda: "removed the retired keys" in site.log(), "the site has removed the old keys")
    assert cluster.client(2).read(VALUES).text == "password=other-horse\n"
    cluster.client(2).get(config_path(SERVED), expect=403)
    assert decryptable_scopes(site) == {OTHER}
    assert not any(part in read_data_bytes(node) for part in old_parts for node in cluster)


def test_what_is_not_served_is_never_shown_as_empty_or_masked(cluster):
    admin, site = cluster.client(1), Client(cluster[2], cluster.token, validate=False)
    served, other = (open_change(admin, f"{scope}/shop/default/new.yaml", "evil: 1\n") for scope in ("dev", "prod"))
    admin.put(draft_path(OTHER), b"a=1\n", expect=200)
    response = site.get(f"{CHANGES}/{served['number']}", query={"consistency": "strong"}, expect=200)
    assert "evil: 1" in response.text
    for path in (f"{CHANGES}/{other['number']}", "/v1/export/prod/shop?reveal=true"):
        assert has_reason(site.get(path, expect=403).text, "secret_not_served_here", environment="prod"), path
    site.get("/v1/export/dev/shop?reveal=true", expect=200)
    site.get("/v1/export/prod/shop", expect=200)
    site.get(CHANGES, expect=200)
    assert not site.get("/v1/drafts", expect=200).json()["items"][0].get("md5")
    assert SERVED in site.get("/v1/configs", query={"q": "horse", "in": "content"}, expect=200).text


def test_an_observer_gets_no_reason_that_can_quote_a_secret_of_others(cluster):
    plain = "prod/shop/default/plain.properties"
    cluster.client(1).publish(plain, b"a=1\n")
    cluster.client(1).publish(plain, b"a=2\n")
    # The leader would undo a publish that its only instance refuses, but it leaves a rollback alone.
    cluster.client(1).post("/v1/rollback", query={"scope": plain, "release": 1}, expect=200)
    for number, (address, scope, is_notified) in enumerate(
        (
            (SERVED, {"environment": "dev"}, True),
            (plain, {"secrets": False}, True),
            (SERVED, {}, False),  # This access key also reads the secrets of prod.
            (plain, {"environment": "prod"}, False),
        )
    ):
        client = Client(cluster[1], create_key(cluster, application="shop", **scope)["key"], validate=False)
        instance, reason = {"X-Config-Instance": "one"}, f"bad value horse-{number}"
        revision = client.get(config_path(address), headers=instance, expect=200).revision
        report = {
            "state": "refused",
            "reason": reason,
            "configs": [{"address": address, "revision": revision}],
        }
        client.post("/v1/instances/reports", report, headers=instance)
        at_voter, at_site = (
            cluster.client(n).get("/v1/instances", query={"address": address}, expect=200).text for n in (1, 2)
        )
        assert reason in at_voter and "refused" in at_site
        assert (reason in at_site) == is_notified, (address, scope)

    client.post("/v1/instances/reports", report | {"reason": "bad value ***", "redacted": True}, headers=instance)
    publisher = Client(cluster[2], create_key(cluster, application="shop", environment="prod", role="publisher")["key"])
    assert "bad value ***" in publisher.get("/v1/instances", query={"address": plain}, expect=200).text
