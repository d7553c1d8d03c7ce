"""An experiment is in the state, so the next leader finishes it."""

import contextlib

import pytest

from harness.baking import NEW, OLD, Shop
from harness.client import Client


@pytest.mark.parametrize(("is_cause", "content"), [(True, OLD), (False, NEW)])
def test_an_experiment_survives_the_loss_of_its_leader(make_cluster, is_cause, content):
    cluster = make_cluster()
    leader = cluster.wait_leader()
    follower = next(node for node in cluster if node is not cluster[leader])
    with contextlib.closing(Shop(follower, Client(follower, cluster.token, validate=False), "shop", 4)) as shop:
        number = shop.publish()
        shop.fails = lambda values: values["pool"] == 2 or not is_cause
        shop.wait_for_experiment(number, "running")
        cluster[leader].kill()
        cluster.wait_leader(other_than=leader)
        assert shop.wait_for_experiment(number, "cause" if is_cause else "not_cause")["count"] == 1
        shop.wait_until_all_have(1 if is_cause else 2)
        assert shop.content() == content
