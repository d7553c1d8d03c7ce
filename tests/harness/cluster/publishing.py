"""Publishes through a node of a cluster."""

import itertools

ADDRESS = "dev/shop/default/a"
_numbers = itertools.count()


def publish(cluster, number, content, key=ADDRESS):
    """Publishes unique content through this node, and returns the revision."""
    return cluster.client(number).publish(key, f"{content}, {next(_numbers)}")["revision"]
