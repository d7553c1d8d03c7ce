"""Real clients of a cluster that Helm or `deploy` upgrades. Run as a module, it only downloads their libraries."""

import concurrent.futures
import contextlib
import threading
import types

from harness import real_clients
from harness.accounts import make_key
from harness.client import Client
from harness.load_balancer import LoadBalancer
from harness.real_clients import ADDRESS, RealClient, content
from harness.upgrade import shop

RELAY = """global
    log stdout format raw local0 info
    maxconn 1000
defaults
    retries 0
    timeout connect 10s
    timeout client 6m
    timeout server 6m
listen config_center
    mode http
    bind 127.0.0.1:{port}
    log global
    option httplog
    option dontlognull
    option abortonclose
    http-reuse never
    server entry {http}
listen nacos
    bind 127.0.0.1:{grpc_port}
    server entry {grpc}
"""


def apollo_java(client):
    """Skips service discovery, at which an installation with TLS would name an https URL for the plain relay."""
    return ["env", f"APOLLO_CONFIG_SERVICE={client.url}/apollo/prod", *real_clients.apollo_java(client)]


# These upgrades do not start from the baseline, so it is not built.
_REPLACEMENTS = {
    real_clients.apollo_java: apollo_java,
    shop.baseline_agent: real_clients.agent,
    shop.baseline_python_library: real_clients.python_library,
}
CLIENTS = [_REPLACEMENTS.get(kind, kind) for kind in shop.CLIENTS]


class Relay(LoadBalancer):
    """Brings an installation's entry point to 127.0.0.1 and logs each response. It never retries, so it hides nothing."""

    def __init__(self, directory, http, grpc):
        super().__init__(directory, nodes=())
        settings = RELAY.format(port=self.port, grpc_port=self.port + 1000, http=http, grpc=grpc)
        (directory / "haproxy.cfg").write_text(settings)


@contextlib.contextmanager
def under_real_clients(directory, admin_token, http, grpc):
    """Publishes one value after another during the block. A client of each protocol must get all of them in order, and
    no HTTP request may fail. `http` and `grpc` are the entry point's addresses, with HAProxy's server options."""
    clients, published, done = [], [], threading.Event()

    def publish():
        published.append(f"value-{len(published)}")
        admin.publish(ADDRESS, content(published[-1]))
        for client in clients:
            client.wait_for_value(published[-1], 60)

    def keep_publishing():
        while not done.wait(1):
            publish()
        publish()

    with contextlib.ExitStack() as stack:
        relay = stack.enter_context(contextlib.closing(Relay(directory, http, grpc))).start()
        admin = Client(relay, admin_token, validate=False)
        publish()
        key = make_key(admin, "shop", environment="prod")["key"]
        for number, kind in enumerate(CLIENTS, 1):
            client = RealClient(kind, directory / kind.__name__, f"127.0.7.{number}", relay, key)
            clients.append(stack.enter_context(contextlib.closing(client)))
            client.wait_for_value(published[0], 60)

        earlier = len(relay.responses())
        publishing = stack.enter_context(concurrent.futures.ThreadPoolExecutor()).submit(keep_publishing)
        try:
            yield
        finally:
            done.set()
        publishing.result()

        responses = relay.responses()[earlier:]
        assert len(responses) > len(published), "the relay logs the requests"
        assert [line for status, line in responses if shop.is_failure(status, line)] == []
        for client in clients:
            assert [value for value, _ in client.values] == published, client.kind.__name__


if __name__ == "__main__":
    for kind in CLIENTS:
        kind(types.SimpleNamespace(address="", port=0, path="", url="", directory="", token=""))
