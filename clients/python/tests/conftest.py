import json
import os
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest

TIMEOUT = 120  # only ends a test that hangs


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        server = self.server
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        with server.changed:
            server.requests.append({**body, "port": self.client_address[1]})
            server.changed.notify_all()
            server.changed.wait_for(lambda: server.stopped or server.has_update(body))
            document = {"cursor": str(server.revision), "revision": server.revision, "values": server.values}
            if server.is_rollback:
                document["rollback"] = True
            if server.secrets:
                document.update(secret=True, secrets=server.secrets)
        content = json.dumps(document).encode()
        self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Length: %d\r\n\r\n%s" % (len(content), content))
        self.close_connection = server.stopped


class FakeServer(ThreadingHTTPServer):
    """Just enough of a server for threads, asyncio and fork. tests/conformance tests the protocol."""

    def __init__(self):
        super().__init__(("127.0.0.1", 0), Handler)
        self.changed = threading.Condition()
        self.requests, self.revision, self.values, self.stopped = [], 0, None, False
        self.is_rollback = False
        self.secrets = []

    def has_update(self, body):
        return self.revision and ("wait" not in body or body["after"] != str(self.revision))

    def publish(self, **values):
        with self.changed:
            self.revision, self.values, self.is_rollback = self.revision + 1, values, False
            self.changed.notify_all()

    def roll_back(self, **values):
        with self.changed:
            self.publish(**values)
            self.is_rollback = True

    def wait_for(self, count=1, **fields):
        """Returns the requests with these members, as soon as there are `count` of them."""

        def matching():
            return [request for request in self.requests if fields.items() <= request.items()]

        with self.changed:
            assert self.changed.wait_for(lambda: len(matching()) >= count, TIMEOUT)
            return matching()

    def handle_error(self, request, address):
        pass  # a client has closed its connection


@pytest.fixture(autouse=True)
def clean_environment(monkeypatch, tmp_path):
    for name in [name for name in os.environ if name.startswith("CONFIG_CENTER_")]:
        monkeypatch.delenv(name)
    monkeypatch.setenv("CONFIG_CENTER_COPIES", str(tmp_path / "copies"))


@pytest.fixture
def server(monkeypatch):
    with FakeServer() as server:
        threading.Thread(target=server.serve_forever, args=[0.02], daemon=True).start()
        monkeypatch.setenv("CONFIG_CENTER_SERVER", f"http://localhost:{server.server_port}")
        # No timeout expires during a test: only the event that it tests can end a request.
        monkeypatch.setattr("config_center._server_pool.REQUEST_TIMEOUT", 10 * TIMEOUT)
        yield server
        with server.changed:
            server.stopped = True
            server.changed.notify_all()
        server.shutdown()
