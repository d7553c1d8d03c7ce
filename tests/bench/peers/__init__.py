"""Compares this server with r-nacos and Consul, each in its own protocol, with many properties files of 1 kB."""

import functools

from peers import comparisons, own
from peers.servers import Consul, RNacos

MEASUREMENTS = {
    "rnacos": functools.partial(comparisons.measure_node, RNacos),
    "consul": functools.partial(comparisons.measure_node, Consul),
    "rnacos-cluster": functools.partial(comparisons.measure_cluster, RNacos),
    "consul-cluster": functools.partial(comparisons.measure_cluster, Consul),
    "import": own.measure_import,
    "snapshots": own.measure_snapshots,
    "builds": own.measure_builds,
}
