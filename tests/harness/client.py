"""A client that checks every response against the server's OpenAPI document."""

import functools
import gzip
import http.client
import json
import select
import socket
import threading
import urllib.parse

from harness.contract import Contract
from harness.node import ADMIN_PASSWORD, TIME_SCALE, TIMEOUT_FACTOR
from harness.raw_http import unzstd

_contracts = {}  # by node: the document is fetched once


@functools.cache
def _parse_contract(document):
    return Contract(json.loads(document))


def load_contract(node):
    if id(node) not in _contracts:
        connection = http.client.HTTPConnection(node.host, node.port, timeout=30)
        connection.request("GET", "/openapi.json")
        _contracts[id(node)] = node, _parse_contract(connection.getresponse().read()).fresh_copy()
        connection.close()
    return _contracts[id(node)][1]


class Response:
    def __init__(self, status, headers, body):
        self.status, self.headers, self.body = status, headers, body

    @classmethod
    def load(cls, status, headers, body):
        """Converts the result of RawConnection.read_response()."""
        message = http.client.HTTPMessage()
        for name, value in headers.items():
            message[name] = value
        return cls(status, message, body)

    @property
    def content(self):
        """The body without its compression."""
        mode = self.headers.get("Content-Encoding")
        return {None: bytes, "gzip": gzip.decompress, "zstd": unzstd}[mode](self.body)

    def json(self):
        return json.loads(self.content)

    @property
    def text(self):
        return self.content.decode()

    @property
    def revision(self):
        return int(self.headers["X-Config-Revision"])

    @property
    def release_number(self):
        return int(self.headers["X-Config-Release"])

    @property
    def etag(self):
        return self.headers["ETag"]

    @property
    def error(self):
        """(code, message) of an error's body."""
        error = self.json()["error"]
        return error["code"], error["message"]

    def __repr__(self):
        return f"<{self.status} {self.body[:300]!r}>"


class Client:
    """Connections are persistent, one per thread. Every response is checked against the document unless `validate` is
    off."""

    def __init__(self, node, token=None, validate=True, timeout=60):
        self.node, self.token, self.timeout = node, token, timeout * TIME_SCALE
        self.contract = load_contract(node) if validate else None
        self._local = threading.local()
        self.source_address = None  # (host, port) of the next connection

    def _connection(self):
        connection = getattr(self._local, "connection", None)
        if connection is not None and connection.port == self.node.port and connection.sock is not None:
            readable = select.poll()  # select() fails with more than 1,024 open files
            readable.register(connection.sock, select.POLLIN)
            if not readable.poll(0):
                return connection
            connection.close()  # the server has closed it
        connection = http.client.HTTPConnection(self.node.host, self.node.port, self.timeout, self.source_address)
        connection.connect()
        connection.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._local.connection = connection
        return connection

    def close(self):
        connection = getattr(self._local, "connection", None)
        if connection is not None:
            connection.close()
        self._local.connection = None

    def send(self, method, path, body=None, *, query=None, headers=None, expect=None):
        """`body` may be bytes, text, or a JSON value; `expect` is the status (or statuses) that it must be."""
        headers = dict(headers or {})
        if self.token and "Authorization" not in headers:
            headers["Authorization"] = f"Bearer {self.token}"
        if isinstance(body, (dict, list)):
            body = json.dumps(body).encode()
            headers.setdefault("Content-Type", "application/json")
        if isinstance(body, str):
            body = body.encode()
        query = {name: str(value) for name, value in (query or {}).items() if value is not None}
        target = path + ("?" + urllib.parse.urlencode(query, quote_via=urllib.parse.quote) if query else "")
        connection = self._connection()
        try:
            connection.request(method, target, body=body, headers=headers)
            raw_response = connection.getresponse()
            response = Response(raw_response.status, raw_response.headers, raw_response.read())
        except BaseException:
            self.close()
            raise
        if self.contract is not None:
            self.contract.check(method, path, query, response)
        if expect is not None:
            expected = expect if isinstance(expect, tuple) else (expect,)
            assert response.status in expected, (
                f"{method} {target}: expected {expect}, got {response.status}: {response.body[:1000]!r}"
            )
        return response

    def get(self, path, **kwargs):
        return self.send("GET", path, **kwargs)

    def head(self, path, **kwargs):
        return self.send("HEAD", path, **kwargs)

    def put(self, path, body=b"", **kwargs):
        return self.send("PUT", path, body, **kwargs)

    def post(self, path, body=b"", **kwargs):
        return self.send("POST", path, body, **kwargs)

    def delete(self, path, **kwargs):
        return self.send("DELETE", path, **kwargs)

    # --- common operations ---

    def publish(self, address, content, expect=(200, 201), headers=None, **query):
        return self.put(config_path(address), content, query=query, headers=headers, expect=expect).json()

    def read(self, address, **query):
        return self.get(config_path(address), query=query, expect=200)

    def items(self, path, **query):
        """All pages of a list."""
        items = []
        while True:
            page = self.get(path, query=query, expect=200).json()
            items += page["items"]
            if "next" not in page:
                return items
            query["cursor"] = page["next"]

    def events(self, path, body=None, *, method="GET", query=None, headers=None):
        return EventStream(self, method, path, body, query, headers)


def log_in(node, name="admin", password=ADMIN_PASSWORD, validate=True):
    client = Client(node, validate=validate)
    client.token = client.post("/v1/login", {"username": name, "password": password}, expect=200).json()["token"]
    return client


class EventStream:
    """Server-sent events on a separate connection."""

    def __init__(self, client, method, path, body, query, headers):
        headers = {"Accept": "text/event-stream", **(headers or {})}
        if client.token:
            headers["Authorization"] = f"Bearer {client.token}"
        if body is not None:
            body = json.dumps(body).encode()
            headers["Content-Type"] = "application/json"
        target = path + ("?" + urllib.parse.urlencode(query) if query else "")
        self.connection = http.client.HTTPConnection(client.node.host, client.node.port, timeout=30 * TIMEOUT_FACTOR)
        self.connection.request(method, target, body=body, headers=headers)
        self.response = self.connection.getresponse()
        self.status, self.headers = self.response.status, self.response.headers

    def next(self):
        """The next event: {"event", "id", "data"}; None when the stream has ended. Comments are skipped."""
        event = {}
        while line := self.response.readline():
            line = line.decode().rstrip("\r\n")
            if line == "":
                if event:
                    event["data"] = json.loads(event["data"])
                    return event
            elif not line.startswith(":"):
                name, _, value = line.partition(":")
                event[name] = value.removeprefix(" ")
        return None

    def line(self):
        """The next line, including comments."""
        return self.response.readline().decode().rstrip("\r\n")

    def close(self):
        self.connection.close()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()


def quote(address):
    return urllib.parse.quote(address, safe="/")


def config_path(address):
    return "/v1/configs/" + quote(address)


def draft_path(address):
    return "/v1/drafts/" + quote(address)


def releases_path(address):
    return "/v1/releases/" + quote(address)
