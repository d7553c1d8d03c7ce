"""A scheduled change request is published once, by the current leader."""

import datetime

from harness.client import log_in
from harness.node import wait_until

KEY = "prod/shop/default/a.yaml"


def test_next_leader_publishes_a_scheduled_change(make_group):
    group = make_group(clocks=True)
    admin = log_in(group[1], checked=False)
    admin.publish(KEY, b"a: 1\n")
    request = admin.post(
        "/v1/change-requests", {"title": "Raise a", "configs": [{"address": KEY, "content": "a: 2\n"}]}, expect=201
    ).json()
    at = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    admin.post(f"/v1/change-requests/{request['number']}/publish", {"at": at}, expect=202)
    group.wait_one()

    group[group.wait_leader()].kill()
    group.wait_leader()
    for node in group:
        node.set_clock(3601)
    others = [number for number in group.nodes if group[number].running]
    wait_until(lambda: group.client(others[0]).get(f"/v1/configs/{KEY}").body == b"a: 2\n", "it is published", 60)
    group.start()
    group.wait_one()
    for number in group.nodes:
        history = group.client(number).items(f"/v1/releases/{KEY}")
        assert [release["release"] for release in history] == [2, 1] and history[0]["author"] == "admin"
