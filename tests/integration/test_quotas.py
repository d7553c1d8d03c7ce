"""Quotas have one owner, and count what a request really costs."""

import concurrent.futures
import json

import pytest

from harness.apollo import signature
from harness.client import Client, config_path, log_in
from harness.errors import has_reason
from harness.expensive_requests import aliases, delegated_keys


def create_access_key(admin, application):
    return admin.post("/v1/keys", {"application": application}, expect=201).json()["key"]


def test_keys_share_the_rate_limit_of_their_application(make_node):
    node = make_node()
    admin = log_in(node)
    shop, bill = [create_access_key(admin, "shop") for _ in range(20)], create_access_key(admin, "bill")
    node.restart(limits_requests_per_user=1)
    assert 429 in [Client(node, key).get("/v1/whoami").status for key in shop]
    Client(node, bill).get("/v1/whoami", expect=200)


def test_document_that_becomes_too_large_is_rejected(admin, address):
    assert has_reason(admin.put(config_path(address), aliases(6), expect=400), "flat_size_too_large")
    checked = admin.post("/v1/check", {"address": address, "content": aliases(6)}, expect=200).json()
    assert has_reason(json.dumps(checked["problems"]), "flat_size_too_large")
    admin.publish(address, aliases(3))


@pytest.mark.unsanitized  # with a sanitizer, one document takes longer than the time limit
def test_work_for_people_ends_at_its_deadline_and_delays_no_application(make_node):
    node = make_node()
    admin = log_in(node)
    sizes = (15_000, 70_000)  # a fast machine finishes the smaller one in time
    for size in sizes:
        admin.publish(f"dev/costly/default/{size}.yaml", "items:\n" + "- name: value\n" * size)
    admin.publish("dev/shop/default/application.yaml", "".join(f"key{number}: value\n" for number in range(1200)))
    keys = [key for user in ("ann", "bob") for key in delegated_keys(node, admin, user, 2)]
    shop = create_access_key(admin, "shop")
    node.restart(server_timeout="1s")

    def all_time_out(size):
        request = {"configs": [f"dev/costly/default/{size}.yaml"] * 100}
        with concurrent.futures.ThreadPoolExecutor(len(keys)) as threads:
            proposals = [threads.submit(Client(node, key).post, "/v1/schemas/propose", request) for key in keys]
            Client(node, shop, validate=False).get("/spring/dev/shop/default", expect=200)
        failures = [proposal.result().error[0] for proposal in proposals if proposal.result().status != 200]
        assert set(failures) <= {"timeout"}
        return len(failures) == len(keys)

    assert any(all_time_out(size) for size in sizes)


def test_each_of_many_keys_can_sign_for_apollo(node, admin):
    anonymous_client = Client(node, validate=False)
    admin.publish("dev/costly/default/application.properties", "a=1\n")
    poll = "notifications/v2?appId=costly&notifications=%5B%7B%22namespaceName%22:%22application%22%7D%5D"
    targets = ["/apollo/dev/configs/costly/default/application", f"/apollo/dev/{poll}"]
    for number, key in enumerate(delegated_keys(node, admin, "ann", 20)):
        target = targets[number % 2]
        anonymous_client.get(target, headers=signature(key, target), expect=200)
    for target in targets:
        anonymous_client.get(target, headers=signature("another key", target), expect=401)
