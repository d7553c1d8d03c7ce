"""A scheduled change is published once, by the current leader."""

import datetime

from harness.changes import change_path, open_change
from harness.client import log_in
from harness.node import wait_until

ADDRESS = "prod/shop/default/a.yaml"


def test_next_leader_publishes_a_scheduled_change(make_cluster):
    cluster = make_cluster(clocks=True)
    admin = log_in(cluster[1], validate=False)
    admin.publish(ADDRESS, b"a: 1\n")
    change = open_change(admin, ADDRESS)
    at = (datetime.datetime.now(datetime.timezone.utc) + datetime.timedelta(hours=1)).strftime("%Y-%m-%dT%H:%M:%SZ")
    admin.post(change_path(change, "publish"), {"publish_at": at}, expect=202)
    cluster.wait_converged()

    cluster[cluster.wait_leader()].kill()
    cluster.wait_leader()
    for node in cluster:
        node.set_clock(3601)
    others = [number for number in cluster.nodes if cluster[number].running]
    wait_until(lambda: cluster.client(others[0]).get(f"/v1/configs/{ADDRESS}").body == b"a: 2\n", "it is published", 60)
    cluster.start()
    cluster.wait_converged()
    for number in cluster.nodes:
        history = cluster.client(number).items(f"/v1/releases/{ADDRESS}")
        assert [release["release"] for release in history] == [2, 1] and history[0]["author"] == "admin"
