"""A node behind a real HAProxy sees the addresses of its clients with each method of the proxy, and ignores these
fields from other addresses. The clients use different addresses of 127.0.0.0/8."""

import contextlib
import csv
import http.client
import io
import json
import socket

import pytest

from harness.certificates import CertificateAuthority
from harness.client import log_in
from harness.daemon import Daemon
from harness.machine import require_program
from harness.node import TIMEOUT_FACTOR, StartError, wait_until

ANN, BOB = "127.0.0.7", "127.0.0.8"

# One health check, at the start. `inter` is also its time limit, and there is no result while a check runs.
CONFIGURATION = """
global
    stats socket ipv4@127.0.0.1:{stats}
    max-spread-checks 10
defaults
    mode {mode}
    timeout connect 60s
    timeout client 600s
    timeout server 600s
frontend clients
    bind 127.0.0.1:{port}
    default_backend nodes
backend nodes
    option httpchk GET /readyz
    {option}
    server node 127.0.0.1:{node} check inter 60s {server}
"""


class HAProxy(Daemon):
    def __init__(self, directory, node, mode="http", option="", server=""):
        super().__init__("HAProxy", directory)
        self._program = require_program("haproxy")
        self._stats = self._ports.take()
        (directory / "haproxy.cfg").write_text(
            CONFIGURATION.format(
                stats=self._stats, mode=mode, port=self.port, node=node.port, option=option, server=server
            )
        )

    def _command(self):
        return [self._program, "-db", "-f", "haproxy.cfg"]

    def _is_ready(self):
        return self.check() is not None

    def check(self):
        """The result of the node's last health check: "L7OK", "L7STS", …; None if there was none."""
        with contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", self._stats)) as stats:
            stats.sendall(b"show stat\n")
            text = stats.makefile().read()
            rows = csv.DictReader(io.StringIO(text.lstrip("# ")))
            status = next(row["check_status"] for row in rows if row["svname"] == "node")
            return None if status in ("", "INI") or status.startswith("*") else status
        return None


@pytest.fixture
def proxy(tmp_path):
    """proxy(node, …) → a running HAProxy before it."""
    created = []

    def make(node, **settings):
        created.append(HAProxy(tmp_path / f"haproxy{len(created)}", node, **settings))
        return created[-1].start()

    yield make
    for item in created:
        item.close()


def fetch(proxy, source, path, body=None, **headers):
    """(status, body) for a client with this address."""
    connection = http.client.HTTPConnection(
        "127.0.0.1", proxy.port, source_address=(source, 0), timeout=60 * TIMEOUT_FACTOR
    )
    headers = {name.replace("_", "-"): value for name, value in headers.items()}
    if body is not None:
        headers["Content-Type"] = "application/json"
    connection.request("POST" if body else "GET", path, json.dumps(body) if body else None, headers)
    response = connection.getresponse()
    reply = response.status, response.read()
    connection.close()
    return reply


def log_in_as(proxy, source, password, **headers):
    return fetch(proxy, source, "/v1/login", {"username": "lin", "password": password}, **headers)[0]


@pytest.fixture
def make_proxied(make_node, tmp_path):
    def make(tls=False, trusted="127.0.0.1"):
        extra = {}
        if tls:
            certificate, key = CertificateAuthority(tmp_path / "authority").issue("node")
            extra = {"server_tls_certificate_file": certificate, "server_tls_key_file": key}
        return make_node(server_trusted_proxies=trusted, security_login_failures=2, security_login_lock="24h", **extra)

    return make


METHODS = {
    "PROXY protocol": {"server": "send-proxy-v2"},
    "PROXY protocol, for TCP": {"mode": "tcp", "server": "send-proxy-v2"},
    "PROXY protocol, version 1": {"server": "send-proxy"},
    "PROXY protocol before TLS": {"server": "send-proxy-v2 ssl verify none check-ssl"},
    "X-Forwarded-For": {"option": "option forwardfor"},
}


@pytest.mark.parametrize("method", METHODS)
def test_limits_access_keys_and_audit_records_use_the_address_of_the_client(make_proxied, proxy, tmp_path, method):
    tls = "ssl" in METHODS[method].get("server", "")
    node = make_proxied(tls)
    admin = log_in(node, validate=not tls) if not tls else None
    before = proxy(node, **METHODS[method])
    assert before.check() == "L7OK", "health checks of the proxy are its own"
    if admin is None:
        admin = log_in(before, validate=False)
    admin.put("/v1/users/lin", {"password": "password of lin"}, expect=201)
    key = admin.post("/v1/keys", {"application": "shop", "addresses": [ANN]}, expect=201).json()["key"]

    assert fetch(before, ANN, "/v1/whoami", Authorization=f"Bearer {key}")[0] == 200
    assert fetch(before, BOB, "/v1/whoami", Authorization=f"Bearer {key}")[0] == 401
    forged = {"X_Forwarded_For": ANN}
    assert fetch(before, BOB, "/v1/whoami", Authorization=f"Bearer {key}", **forged)[0] == 401, (
        "a client cannot say who it is"
    )

    assert [log_in_as(before, BOB, "wrong") for _ in range(3)] == [401, 401, 429]
    assert log_in_as(before, ANN, "password of lin") == 200
    wait_until(
        lambda: {BOB, ANN} == {record["address"] for record in admin.items("/v1/audit", action="login", target="lin")},
        "records have the addresses of the clients",
    )


def test_ignores_fields_from_untrusted_addresses(make_proxied, proxy):
    node = make_proxied(trusted="127.0.0.9")
    admin = log_in(node)
    admin.put("/v1/users/lin", {"password": "password of lin"}, expect=201)
    plain = proxy(node, option="option forwardfor")
    assert log_in_as(plain, ANN, "wrong", Forwarded=f"for={ANN}") == 401
    wait_until(
        lambda: (
            [record["address"] for record in admin.items("/v1/audit", action="login", target="lin")] == ["127.0.0.1"]
        ),
        "the proxy is the client",
    )
    with_header = proxy(node, server="send-proxy-v2")
    assert with_header.check() != "L7OK"
    wait_until(
        lambda: any(
            "server.trusted_proxies" in record["message"] and record["address"] == "127.0.0.1"
            for record in node.records()
        ),
        "the log says why",
    )


def test_rejects_invalid_ranges(make_node):
    with pytest.raises(StartError) as failed:
        make_node(server_trusted_proxies="10.0.0.0/8,lb1")
    assert "server.trusted_proxies" in failed.value.output and "lb1" in failed.value.output
