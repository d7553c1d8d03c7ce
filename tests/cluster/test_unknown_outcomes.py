"""A change that times out may still be committed. Its error names a key with which a retry makes it only once."""

import re
import urllib.parse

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


def test_a_nacos_publish_can_be_repeated_with_the_key_of_its_error(make_cluster):
    cluster = make_cluster(protocols_nacos="true")
    form = urllib.parse.urlencode({"tenant": "dev", "group": "shop", "dataId": "a.txt", "content": "once"}).encode()

    def publish(number, headers):
        headers = {"Content-Type": "application/x-www-form-urlencoded", **headers}
        return cluster.client(number).send("POST", "/nacos/v1/cs/configs", form, headers=headers)

    def publish_without_followers():
        leader = cluster.wait_leader()
        followers = [node for node in cluster if node.number != leader]
        for node in followers:
            node.pause()
        response = publish(leader, {})
        for node in followers:
            node.resume()
        return re.search(r'"Idempotency-Key: ([^"]+)"', response.text)

    key = wait_until(publish_without_followers, "the outcome of a publish is unknown")[1]

    def repeat():
        response = publish(cluster.wait_leader(), {"Idempotency-Key": key})
        return response.status < 500 and (response.status, response.text)

    assert wait_until(repeat, "the cluster commits again") == (200, "true")
