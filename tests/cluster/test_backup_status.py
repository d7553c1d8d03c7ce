"""Failing backups are visible on every node, with the reason."""

import contextlib
import time
from xml.sax.saxutils import escape

import pytest

from harness.client import log_in
from harness.command import Command
from harness.errors import has_reason
from harness.node import TIMEOUT_FACTOR, wait_until
from harness.object_stores import BUCKET, FakeAzure

SIGNATURE = "secret-signature"


class Store(FakeAzure):
    """Accepts any shared access signature. It quotes the requests that it refuses, signature and all."""

    refused_methods, is_silent = (), False

    def settings(self):
        endpoint = f"http://127.0.0.1:{self.port}/{self.ACCOUNT}"
        return {
            "backup_storage_type": "azure",
            "backup_storage_path": BUCKET,
            "backup_storage_credentials": f"BlobEndpoint={endpoint};SharedAccessSignature=sv=1&sig={SIGNATURE}",
        }

    def _is_known(self, handler, query):
        return True

    def handle(self, handler, body):
        if self.is_silent:
            time.sleep(60)
            return handler.disconnect()
        if handler.command not in self.refused_methods:
            return super().handle(handler, body)
        error = f"<Error><Code>AuthorizationFailure</Code><Message>{escape(handler.path)}</Message></Error>"
        return handler.reply(403, {}, error.encode())


@pytest.fixture
def store():
    with contextlib.closing(Store()) as store:
        yield store


def test_each_node_says_why_the_backups_of_the_leader_fail_until_one_succeeds(make_cluster, store, tmp_path):
    store.refused_methods = ("PUT",)
    cluster = make_cluster(backup_schedule_cron="* * * * *", raft_election_timeout="5s", **store.settings())
    follower = cluster.wait_leader() % 3 + 1

    def backups(number):
        return cluster.client(number).get("/v1/cluster", expect=200).json().get("backups", {})

    def cluster_status():
        cli = Command(tmp_path / "home", cluster[follower], CONFIG_CENTER_TOKEN=cluster.token)
        return cli("cluster", "status", "--wait", "1m").stdout

    for number in cluster.nodes:
        failing = wait_until(lambda n=number: "failure" in (now := backups(n)) and now, "a backup has failed", 120)
        assert has_reason(failing, "store_refused_with_text", status=403) and "last_success" not in failing
        assert SIGNATURE not in str(failing) + cluster[number].log()
    output = cluster_status()
    assert "failing since" in output and has_reason(output, "latest_backup_failed") and "AuthorizationFailure" in output

    store.refused_methods = ()
    assert "failure" not in wait_until(lambda: "last_success" in (now := backups(follower)) and now, "it works", 120)
    output = cluster_status()
    assert "the latest verified one is from" in output and "failing" not in output


def test_only_operators_see_the_status_of_backups(make_node):
    node = make_node(backup_schedule_enabled="false")
    admin = log_in(node)
    assert admin.get("/v1/cluster", expect=200).json()["backups"] == {"scheduled": False}
    admin.put("/v1/users/anna", {"password": "a good password"}, expect=201)
    assert "backups" not in log_in(node, "anna", "a good password").get("/v1/cluster", expect=200).json()


def test_the_list_says_within_seconds_why_the_storage_cannot_be_read(make_node, store):
    admin = log_in(make_node(**store.settings()))
    store.refused_methods = ("GET",)
    refused = admin.get("/v1/backups", expect=503)
    assert has_reason(refused, "store_refused_with_text", status=403) and SIGNATURE not in refused.text
    store.is_silent, started_at = True, time.monotonic()
    assert has_reason(admin.get("/v1/backups", expect=503), "store_unreachable")
    assert time.monotonic() - started_at < 20 * TIMEOUT_FACTOR
