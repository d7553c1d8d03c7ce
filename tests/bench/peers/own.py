"""Compares this server with itself: busy and at rest, with many applications and one, and in its two builds."""

import functools
import json

from common import Measurement, alternate, format_rate, log_progress, ratio
from company import Request, send_all
from harness.client import config_path, log_in
from peers import loads
from peers.comparisons import Figure, compare
from peers.loads import PUBLISHED_CONFIGS, PUBLISHERS, READERS
from peers.servers import ConfigCenter
from peers.wire import ApolloProtocol, ConsulProtocol, NacosProtocol, NativeProtocol, SpringProtocol


def compare_rates(description, results, **bar):
    ours, theirs = ([throughput.rate for throughput in side] for side in results)
    log_progress(f"  {description}: {format_rate(ours)} and {format_rate(theirs)}")
    return Measurement(description, format_rate(ours), format_rate(theirs), ratio(ours, theirs), unit="×", **bar)


def measure_import(directory, options):
    """On a node of its own: in the comparison with a peer, these reads would count as CPU time of the import."""
    configs = loads.config_count(options)
    with ConfigCenter(directory / "import") as server:
        server.start()
        loads.create_configs(server, NacosProtocol, configs)
        # A load returns when the server is idle, so only the first one meets the work that the import has left.
        figures = [
            Figure([loads.read(server, NacosProtocol, configs, 3 * options.seconds).rate], "/s") for _ in range(2)
        ]
    return [compare(f"spread reads right after creating {configs:,} configs, against at rest", *figures, minimum=0.9)]


def create_applications(admin, count):
    """Each has two configs and an overlay, and its own access key. Returns a library's first request for each."""

    def publishes(name):
        contents = {
            "application.properties": loads.properties(name),
            "backends.properties": loads.properties(f"{name} backends").replace("service.", "backend."),
            "backends-dev.yaml": f"backend:\n  part00:\n    host: {name}.dev.internal\n",
        }
        return [Request("PUT", config_path(f"dev/{name}/default/{file}"), text) for file, text in contents.items()]

    def snapshot(number, name, key):
        headers = {"X-Config-Instance": f"{name}-1", "User-Agent": "config-center-bench"}
        return Request("POST", f"/v1/merged/dev/{name}/default", {"process": {"id": f"{number:016x}"}}, key, headers)

    names = [f"app{number:04}" for number in range(count)]
    send_all(admin, (request for name in names for request in publishes(name)))
    keys = send_all(admin, (Request("POST", "/v1/keys", {"environment": "dev", "application": name}) for name in names))
    return [snapshot(number, name, json.loads(keys[number])["key"]) for number, name in enumerate(names)]


def measure_snapshots(directory, options):
    def read(requests):
        script = f"""requests = {{{", ".join(json.dumps(request.encoded().decode()) for request in requests)}}}
        function request()
          n = (n + {loads.STRIDE}) % #requests
          return requests[n + 1]
        end"""
        return loads.run_script(server, script, READERS, options.seconds)

    with ConfigCenter(directory / "snapshots") as server:
        server.start()
        admin = log_in(server.nodes[0], validate=False)
        requests = create_applications(admin, options.applications)
        before = server.wait_idle()
        snapshots = send_all(admin, requests)
        first_read = (server.wait_idle() - before) / len(requests) * 1e6
        assert all(len(json.loads(body)["sources"]) == 3 for body in snapshots), "a config was not merged"
        results = alternate(read, (requests, requests[:1]), options.rounds)
    subject = f"merged snapshots of {options.applications:,} applications"
    costs = [Figure([throughput.cpu_microseconds for throughput in side], "µs") for side in results]
    return [
        compare_rates(f"{subject}, against those of one", results),
        compare(f"{subject}, against those of one: CPU time of each", *costs),
        Measurement(f"{subject}: CPU time of the first read of each", "", "", first_read, unit="µs"),
    ]


def protocol_loads():
    """Yields (description, load), where the load takes a server and `seconds`."""
    for protocol in (NativeProtocol, NacosProtocol, ConsulProtocol, ApolloProtocol, SpringProtocol):
        yield f"reads by {protocol.name}", functools.partial(loads.read, protocol=protocol, configs=PUBLISHED_CONFIGS)
    yield "reads by Nacos gRPC", functools.partial(loads.run_grpc, operation="query", clients=READERS)
    for protocol in (NativeProtocol, NacosProtocol, ConsulProtocol):
        yield (
            f"publishes by {protocol.name}",
            functools.partial(loads.publish, protocol=protocol, connections=PUBLISHERS),
        )
    yield "publishes by Nacos gRPC", functools.partial(loads.run_grpc, operation="publish", clients=PUBLISHERS)


def create_spring_configs(server):
    """Spring's clients only get configs with this name. Without them, its responses would be empty."""
    paths = (config_path(f"dev/{loads.GROUP_FORMAT % n}/default/application.properties") for n in range(loads.GROUPS))
    send_all(log_in(server.nodes[0], validate=False), (Request("PUT", path, loads.properties(path)) for path in paths))


def measure_builds(directory, options):
    with (
        ConfigCenter(directory / "server-build", program=options.server_build) as development,
        ConfigCenter(directory / "package-build") as package,
    ):
        for server in (development, package):
            server.start()
            loads.create_configs(server, ConsulProtocol, PUBLISHED_CONFIGS)
            create_spring_configs(server)
            server.wait_idle()
        return [
            compare_rates(
                f"`script/server`'s build, against the package's: {description}",
                alternate(functools.partial(load, seconds=options.seconds), (development, package), options.rounds),
                minimum=0.9,
            )
            for description, load in protocol_loads()
        ]
