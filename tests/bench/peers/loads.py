"""The loads. Each returns when the server is idle again, so that its CPU time includes the work that was deferred."""

import hashlib
import json
import random
import re
import time
import typing

import nacos
from common import wrk_report
from peers.servers import retry
from peers.wire import Connections, exchange

GROUPS = 500
IMPORTERS, READERS, PUBLISHERS = 64, 32, 16  # connections
PUBLISHED_CONFIGS = 1000
GROUP_FORMAT, NAME_FORMAT = "g%03d", "c%05d.properties"  # for both Python and Lua
STRIDE = 7919  # a prime, so that reads visit all configs, but not in the order of their creation
FIRST_CONFIG = ("bench", "first")


class Throughput(typing.NamedTuple):
    rate: float  # per second
    cpu_microseconds: float  # per request


def config_count(options):
    return PUBLISHED_CONFIGS if options.quick else 50_000


def config_name(number):
    return GROUP_FORMAT % (number % GROUPS), NAME_FORMAT % number


def properties(seed):
    """32 properties in 1 kB, with different values for each seed."""
    digits = hashlib.shake_128(str(seed).encode()).hexdigest(64)
    return "".join(f"service.part{line:02}.host=hosts-{digits[4 * line : 4 * line + 4]}x\n" for line in range(32))


def start_and_publish(server, protocol):
    server.start()
    retry(lambda: exchange(server.port, protocol(server.token).publish(*FIRST_CONFIG, properties(0))))


def create_configs(server, protocol, count):
    """Unlike the other loads, it returns with the last response."""
    client = protocol(server.token)
    requests = (client.publish(*config_name(number), properties(number)) for number in range(count))
    with Connections(server.port, IMPORTERS) as connections:
        for descriptor, message in zip(connections, requests):
            connections.send(descriptor, message)
        for descriptor, _, body in connections.responses(count):
            assert body.strip() == b"true", body
            if message := next(requests, None):
                connections.send(descriptor, message)


def run_script(server, script, connections, seconds):
    """`script` defines wrk's request(). It can use the counter `n`, and `round`, which differs in each call."""
    file, before = server.directory / "load.lua", server.cpu_seconds()
    file.write_text(f"round = {random.randrange(10**8)}\nn = 0\n{script}")
    url, flags = f"http://127.0.0.1:{server.port}", ("--timeout", "10s", "--script", file)
    report = wrk_report(url, seconds, {}, threads=1, connections=connections, flags=flags)
    rate = float(re.search(r"Requests/sec:\s+([\d.]+)", report)[1])
    requests = int(re.search(r"(\d+) requests in", report)[1])
    return Throughput(rate, (server.wait_idle() - before) / requests * 1e6)


def read(server, protocol, configs, seconds):
    template = json.dumps(protocol(server.token).read(GROUP_FORMAT, NAME_FORMAT))
    script = f"""n = round % {configs}
    function request()
      n = (n + {STRIDE}) % {configs}
      return string.format({template}, n % {GROUPS}, n)
    end"""
    return run_script(server, script, READERS, seconds)


def publish(server, protocol, connections, seconds):
    """Each publish changes the first line of one of PUBLISHED_CONFIGS configs."""
    # The placeholders are as long as their values, so that Content-Length is right.
    group, name, serial = "g###", "c#####.properties", "#" * 16
    content = f"service.number={serial}\n" + properties(0).partition("\n")[2]
    template = json.dumps(protocol(server.token).publish(group, name, content))
    template = template.replace(serial, "%08d%08d").replace(name, NAME_FORMAT).replace(group, GROUP_FORMAT)
    script = f"""function request()
      n = n + 1
      return string.format({template}, n % {GROUPS}, n % {PUBLISHED_CONFIGS}, round, n)
    end"""
    return run_script(server, script, connections, seconds)


def notify(server, protocol, count):
    """From a publish until the last listener has the content: elapsed and CPU time, in milliseconds."""
    client = protocol(server.token)
    read_request = client.read(*FIRST_CONFIG)
    with Connections(server.port, count) as listeners, Connections(server.port, 1) as publisher:
        listeners.broadcast(client.listen(*FIRST_CONFIG, *exchange(server.port, read_request)))
        assert listeners.is_silent_for(0.8), "a listener was answered without a change"
        started_at, before = time.monotonic(), server.cpu_seconds()
        publisher.broadcast(client.publish(*FIRST_CONFIG, properties(started_at)))
        responses = list(listeners.responses(count))
        if not client.notifies_with_content:
            listeners.broadcast(read_request)
            responses = list(listeners.responses(count))
        elapsed = time.monotonic() - started_at
        next(publisher.responses(1))
        used = server.wait_idle() - before
        _, current = exchange(server.port, read_request)
        assert all(body == current for _, _, body in responses), "a listener has another content"
    server.wait_idle()  # it closes their connections
    return elapsed * 1000, used * 1000


def run_grpc(server, operation, clients, seconds):
    before = server.cpu_seconds()
    rate = nacos.load(server, operation, "--clients", clients, "--size", 1024, "--seconds", seconds)["per_second"]
    return Throughput(rate, (server.wait_idle() - before) / (rate * seconds) * 1e6)


def notify_grpc(server, count):
    """The milliseconds from a publish until the last listener has the content."""
    report = nacos.load(server, "listen", "--clients", count, "--size", 1024, "--rounds", 1)
    server.wait_idle()
    return report["all_fetched_ms"][0]
