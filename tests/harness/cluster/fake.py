"""A config center that is small enough to be right, as a group of three addresses; faults can be planted into it."""

import contextlib
import hashlib
import http.server
import json
import random
import threading
import urllib.parse

from harness.client import Client
from harness.cluster.history import Release


class FakeCluster:
    """A fake cluster for clients. `fault` is an error that it makes from time to time: loses (a write), forgets (a
    request ID), stale, ignores (If-Match), skips (a watched change), repeats (a revision), refuses (reads), hangs up
    (which is allowed)."""

    token = "token"

    def __init__(self, seed, fault=None):
        self.fault, self.injected, self._rng = fault, 0, random.Random(seed)
        self._releases, self._responses, self.revision = {}, {}, 0  # key → [Release]
        self._changed = threading.Condition()
        self._servers = [_Server(self) for _ in range(3)]
        self.nodes = {number: server for number, server in enumerate(self._servers, 1)}

    def __enter__(self):
        for server in self._servers:
            threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        return self

    def __exit__(self, *_):
        for server in self._servers:
            server.shutdown()
            server.server_close()

    def client(self, number, **kwargs):
        return Client(self.nodes[number], self.token, validate=False, **kwargs)

    def wait_converged(self):
        return self.revision

    def should_inject(self, fault, probability=0.05):
        injected = self.fault == fault and self._rng.random() < probability
        self.injected += injected
        return injected

    # --- each of these returns (status, headers, body) ---

    def change(self, address, content, headers, comment):
        with self._changed:
            return self._change(address, content, headers, comment)

    def _change(self, address, content, headers, comment):
        name = headers["Idempotency-Key"]
        if name in self._responses:
            return self._responses[name]
        releases = self._releases.setdefault(address, [])
        exists = releases and releases[-1].content is not None
        match = headers.get("If-Match", "").strip('"')
        if match and not (exists and releases[-1].revision == int(match)) and not self.should_inject("ignores", 0.5):
            return 412, {}, b""
        if "If-None-Match" in headers and exists:
            return 412, {}, b""
        if content is None and not exists:
            return 404, {}, b""
        self.revision += 0 if self.revision and self.should_inject("repeats") else 1
        release_number = (releases[-1].release_number if releases else 0) + (content is not None)
        release = Release(address, release_number, self.revision, content, comment)
        if not self.should_inject("loses"):
            releases.append(release)
        response = (
            200,
            {},
            json.dumps({"address": address, "release": release.release_number, "revision": release.revision}).encode(),
        )
        if not self.should_inject("forgets", 0.5):
            self._responses[name] = response
        self._changed.notify_all()
        return response

    def read(self, address, query, wait):
        with self._changed:
            after = int(query.get("after", -1))
            self._changed.wait_for(lambda: after < 0 or self._latest(address) > after, wait)
            if self._latest(address) <= after:
                return 304, {"X-Config-Revision": self.revision}, b""
            releases = self._releases.get(address)
            if not releases:
                return 404, {}, b""
            release = releases[-2 if len(releases) > 1 and after < 0 and self.should_inject("stale", 0.2) else -1]
            headers = {"X-Config-Revision": release.revision, "X-Config-Release": release.release_number}
            if release.content is None:
                return 404, {**headers, "X-Config-Deleted": "true"}, b""
            return 200, headers, release.content

    def _latest(self, address):
        return max((release.revision for release in self._releases.get(address, ())), default=0)

    def watch(self, prefix, after, wait):
        with self._changed:

            def changes():
                latest = [
                    releases[-1]
                    for address, releases in self._releases.items()
                    if releases and address.startswith(prefix)
                ]
                return sorted((r for r in latest if r.revision > after), key=lambda r: r.revision)

            self._changed.wait_for(changes, wait)
            reported = [
                {
                    "address": r.address,
                    "release": r.release_number,
                    "revision": r.revision,
                    "deleted": r.content is None,
                    "sha256": _sha256(r.content),
                }
                for r in changes()
                if not self.should_inject("skips", 0.3)
            ]
            return 200, {}, json.dumps({"revision": self.revision, "changes": reported}).encode()

    def stream(self, prefix, after):
        """Ends after the existing changes."""
        _, _, body = self.watch(prefix, after, 0.2)
        changes = json.loads(body)["changes"]
        return (
            200,
            {},
            "".join(f"id: {change['revision']}\ndata: {json.dumps(change)}\n\n" for change in changes).encode(),
        )

    def history(self, address):
        with self._changed:
            items = [
                {
                    "address": r.address,
                    "release": r.release_number,
                    "revision": r.revision,
                    "deleted": r.content is None,
                    "sha256": _sha256(r.content),
                    "comment": r.operation,
                }
                for r in reversed(self._releases.get(address, ()))
            ]
        return (200, {}, json.dumps({"items": items}).encode()) if items else (404, {}, b"")


def _sha256(content):
    return hashlib.sha256(content or b"").hexdigest()


def _seconds(text):
    return float(text.removesuffix("ms")) / 1000 if text.endswith("ms") else float(text.removesuffix("s"))


class _Server(http.server.ThreadingHTTPServer):
    daemon_threads = True

    def __init__(self, fake):
        super().__init__(("127.0.0.1", 0), _Handler)
        self.fake, self.host, self.port = fake, *self.server_address
        self.starts = 1


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def _dispatch(self):
        fake = self.server.fake
        path, _, query = self.path.partition("?")
        query = dict(urllib.parse.parse_qsl(query))
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        wait = _seconds(query.get("wait", "0s"))
        root, _, address = path.removeprefix("/v1/").partition("/")
        if self.headers.get("Accept") == "text/event-stream":
            requested = (
                json.loads(body)["items"][0]
                if body
                else {"prefix": address, "revision": int(self.headers["Last-Event-ID"])}
            )
            response = fake.stream(requested["prefix"], requested["revision"])
            self.close_connection = True
        elif root == "releases":
            response = fake.history(address)
        elif root == "watch":
            requested = json.loads(body)
            response = fake.watch(
                requested["items"][0]["prefix"], requested["items"][0]["revision"], _seconds(requested["wait"])
            )
        elif self.command == "GET" and fake.should_inject("refuses", 0.5):
            response = 503, {}, b""
        elif self.command == "GET":
            response = fake.read(address, query, wait)
        else:
            response = fake.change(address, body if self.command == "PUT" else None, self.headers, query["comment"])
            if fake.should_inject("hangs up", 0.2) or fake.should_inject("forgets", 0.2):
                self.close_connection = True
                return
        status, headers, body = response
        with contextlib.suppress(OSError):
            self.send_response(status)
            for name, value in headers.items():
                self.send_header(name, str(value))
            self.send_header("Content-Length", str(len(body)))
            self.end_headers()
            self.wfile.write(body)

    do_GET = do_PUT = do_DELETE = do_POST = _dispatch

    def log_message(self, *_):
        pass
