"""A change that times out may still be committed. Its error names a key with which a retry makes it only once."""

import re
import urllib.parse

import pytest

from harness.client import config_path, releases_path
from harness.cluster.publishing import ADDRESS
from harness.errors import has_reason
from harness.node import wait_until

pytestmark = pytest.mark.ci


def send_without_followers(cluster, send):
    """Returns the response to `send(leader)`, while the leader cannot commit."""
    leader = cluster.wait_leader()
    followers = [node for node in cluster if node.number != leader]
    for node in followers:
        node.pause()
    response = send(leader)
    for node in followers:
        node.resume()
    return response


def test_a_request_without_a_key_can_be_repeated_with_the_key_of_its_error(make_cluster):
    cluster = make_cluster()

    def publish(number, headers=None):
        return cluster.client(number).send("PUT", config_path(ADDRESS), b"once", headers=headers)

    def publish_without_followers():
        response = send_without_followers(cluster, publish)
        return has_reason(response.json(), "change_may_have_been_made") and response.json()["error"]["message"]

    message = wait_until(publish_without_followers, "the outcome of a publish is unknown")
    headers = {"Idempotency-Key": re.search(r'"Idempotency-Key: ([^"]+)"', message)[1]}

    def repeat():
        leader = cluster.wait_leader()
        status = publish(leader, headers).status
        return status < 500 and (leader, status)

    leader, status = wait_until(repeat, "the cluster commits again")
    assert status == 201
    assert len(cluster.client(leader).items(releases_path(ADDRESS))) == 1


def test_a_nacos_publish_can_be_repeated_with_the_key_of_its_error(make_cluster):
    cluster = make_cluster(protocols_nacos="true")
    form = urllib.parse.urlencode({"tenant": "dev", "group": "shop", "dataId": "a.txt", "content": "once"}).encode()

    def publish(number, headers=None):
        headers = {"Content-Type": "application/x-www-form-urlencoded", **(headers or {})}
        return cluster.client(number).send("POST", "/nacos/v1/cs/configs", form, headers=headers)

    def publish_without_followers():
        response = send_without_followers(cluster, publish)
        return re.search(r'"Idempotency-Key: ([^"]+)"', response.text)

    key = wait_until(publish_without_followers, "the outcome of a publish is unknown")[1]

    def repeat():
        response = publish(cluster.wait_leader(), {"Idempotency-Key": key})
        return response.status < 500 and (response.status, response.text)

    assert wait_until(repeat, "the cluster commits again") == (200, "true")
