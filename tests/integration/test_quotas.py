"""Quotas have one owner, and count what a request really costs."""

import concurrent.futures
import json

import pytest

from harness.apollo import signature
from harness.client import Client, config, log_in
from harness.errors import has_reason
from harness.expensive_requests import aliases, delegated_keys


def key_of(admin, application):
    return admin.post("/v1/keys", {"application": application}, expect=201).json()["key"]


def test_keys_share_the_rate_limit_of_their_application(make_node):
    node = make_node()
    admin = log_in(node)
    shop, bill = [key_of(admin, "shop") for _ in range(20)], key_of(admin, "bill")
    node.restart(limits_requests_per_user=1)
    assert 429 in [Client(node, key).get("/v1/whoami").status for key in shop]
    Client(node, bill).get("/v1/whoami", expect=200)


def test_document_that_becomes_too_large_is_refused(admin, key):
    assert has_reason(admin.put(config(key), aliases(6), expect=400), "flat_size_too_large")
    checked = admin.post("/v1/check", {"address": key, "content": aliases(6)}, expect=200).json()
    assert has_reason(json.dumps(checked["problems"]), "flat_size_too_large")
    admin.publish(key, aliases(3))


@pytest.mark.unsanitized  # with a sanitizer, one document takes longer than the time limit
def test_work_for_people_ends_at_its_deadline_and_delays_no_application(make_node):
    node = make_node()
    admin = log_in(node)
    admin.publish("dev/costly/default/a.yaml", "items:\n" + "- name: value\n" * 15_000)
    admin.publish("dev/shop/default/application.yaml", "".join(f"key{number}: value\n" for number in range(1200)))
    keys = [key for user in ("ann", "bob") for key in delegated_keys(node, admin, user, 2)]
    shop = key_of(admin, "shop")
    node.restart(server_timeout="1s")

    def propose(key):
        return Client(node, key).post("/v1/schemas/propose", {"configs": ["dev/costly/default/a.yaml"] * 100})

    with concurrent.futures.ThreadPoolExecutor(len(keys)) as threads:
        proposals = [threads.submit(propose, key) for key in keys]
        Client(node, shop, checked=False).get("/spring/dev/shop/default", expect=200)
        assert [each.result().error[0] for each in proposals] == ["timeout"] * len(keys)


def test_each_of_many_keys_can_sign_for_apollo(node, admin):
    anyone = Client(node, checked=False)
    admin.publish("dev/costly/default/application.properties", "a=1\n")
    poll = "notifications/v2?appId=costly&notifications=%5B%7B%22namespaceName%22:%22application%22%7D%5D"
    targets = ["/apollo/dev/configs/costly/default/application", f"/apollo/dev/{poll}"]
    for number, key in enumerate(delegated_keys(node, admin, "ann", 20)):
        target = targets[number % 2]
        anyone.get(target, headers=signature(key, target), expect=200)
    for target in targets:
        anyone.get(target, headers=signature("another key", target), expect=401)
