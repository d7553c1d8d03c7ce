"""A change that times out may still be committed. Its error names a key with which a retry makes it only once."""

import re

import pytest

from harness.client import config_path, releases_path
from harness.cluster.publishing import ADDRESS
from harness.errors import has_reason
from harness.node import wait_until

pytestmark = pytest.mark.ci


def test_a_request_without_a_key_can_be_repeated_with_the_key_of_its_error(make_cluster):
    cluster = make_cluster()

    def publish_without_followers():
        leader = cluster.wait_leader()
        followers = [node for node in cluster if node.number != leader]
        for node in followers:
            node.pause()
        response = cluster.client(leader).send("PUT", config_path(ADDRESS), b"once")
        for node in followers:
            node.resume()
        return has_reason(response.json(), "change_may_have_been_made") and response.json()["error"]["message"]

    message = wait_until(publish_without_followers, "the outcome of a publish is unknown")
    headers = {"Idempotency-Key": re.search(r'"Idempotency-Key: ([^"]+)"', message)[1]}

    def repeat():
        client = cluster.client(cluster.wait_leader())
        status = client.send("PUT", config_path(ADDRESS), b"once", headers=headers).status
        return status < 500 and (client, status)

    client, status = wait_until(repeat, "the cluster commits again")
    assert status == 201
    assert len(client.items(releases_path(ADDRESS))) == 1
