"""An HTTP proxy between a client and an object store, with typical errors of networks and stores."""

import collections
import contextlib
import http.client
import http.server
import re
import ssl
import threading

Request = collections.namedtuple("Request", "method path")
TAG = re.compile(r'"([0-9a-f])')


class FaultyProxy:
    """Forwards requests unchanged, except for the errors that a test requests. `requests` contains all of them."""

    KINDS = ("cut", "lost", "500", "503", "429", "slow", "half", "changed", "other sum")

    def __init__(self, target, certificate=None):
        """With a certificate, which is (file, key file), it speaks TLS with the client."""
        self._target, self._faults, self._lock = target, [], threading.Lock()
        self.requests, self.held, self.release = [], threading.Event(), threading.Event()
        proxy = self

        class RequestHandler(Handler):
            def handle_request(self, body):
                proxy._respond(self, body)

        self._server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), RequestHandler)
        if certificate:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(*certificate)
            self._server.socket = context.wrap_socket(self._server.socket, server_side=True)
        self._server.daemon_threads = True
        self.port = self._server.server_port
        threading.Thread(target=self._server.serve_forever, daemon=True).start()

    def fault(self, kind, times=1, method="", path=""):
        """The next `times` requests with this method and `path` in their path fail. Kinds:

        cut: the connection is closed; lost: processed without a response; 403, 429, 500, 503: has this status;
        slow: not answered before the end of the test; half: half of the response's body; changed: the body of the
        request is changed; other sum: another ETag or MD5; old: the start time in the response is years ago; forged:
        one changed byte in the response; held: waits until it is released; late 503: has that status after three
        seconds, as from a load balancer that has tried to connect."""
        with self._lock:
            self._faults += [(kind, method, path)] * times

    def clear(self):
        """Returns how many faults were left over."""
        with self._lock:
            left, self._faults = len(self._faults), []
            return left

    def close(self):
        self.release.set()
        self._server.shutdown()
        self._server.server_close()

    def _take(self, method, path):
        with self._lock:
            self.requests.append(Request(method, path))
            for fault in self._faults:
                if fault[1] in ("", method) and fault[2] in path:
                    self._faults.remove(fault)
                    return fault[0]
        return None

    def _respond(self, handler, body):
        kind = self._take(handler.command, handler.path)
        if kind == "cut":
            return handler.disconnect()
        if kind in ("slow", "held"):
            self.held.set()
            self.release.wait(60)
            if kind == "slow":
                return handler.disconnect()
        if kind == "late 503":
            self.release.wait(3)
            return handler.reply(503, {}, b"No server is available.")
        if kind == "403":
            return handler.reply(403, {}, b"<Error><Code>AccessDenied</Code><Message>Access Denied</Message></Error>")
        if kind in ("500", "503", "429"):
            extra = {"Retry-After": "1"} if kind == "429" else {}
            return handler.reply(
                int(kind),
                {"Content-Type": "application/xml", **extra},
                b"<Error><Code>SlowDown</Code><Message>Please reduce your request rate.</Message></Error>",
            )
        if kind == "changed" and body:
            body = bytes([body[0] ^ 1]) + body[1:]
        status, headers, response = self._request(handler, body)
        if kind == "lost":
            return handler.disconnect()
        if kind == "other sum":
            headers = {
                name: _corrupt_checksum(value) if name.lower() in ("etag", "content-md5") else value
                for name, value in headers.items()
            }
            response = re.sub(
                rb'"md5Hash": "(.)', lambda found: b'"md5Hash": "' + (b"A" if found[1] != b"A" else b"B"), response
            )
        if kind == "old":
            response = re.sub(rb"<Initiated>[^<]*", b"<Initiated>2001-01-01T00:00:00.000Z", response)
        if kind == "forged":
            response = response[:1000] + bytes([response[1000] ^ 1]) + response[1001:]
        if kind == "half":
            headers["Content-Length"] = str(len(response))
            handler.reply(status, headers, response[: len(response) // 2], complete=False)
            return handler.disconnect()
        return handler.reply(status, headers, response)

    def _request(self, handler, body):
        connection = http.client.HTTPConnection("127.0.0.1", self._target, timeout=60)
        with contextlib.closing(connection):
            connection.putrequest(handler.command, handler.path, skip_host=True, skip_accept_encoding=True)
            for name, value in handler.headers.items():
                connection.putheader(name, value)
            connection.endheaders(body or None)
            response = connection.getresponse()
            headers = {
                name: value
                for name, value in response.getheaders()
                if name.lower() not in ("transfer-encoding", "connection")
            }
            return response.status, headers, response.read()


def _corrupt_checksum(value):
    quoted = value.startswith('"')
    offset = 1 if quoted else 0
    return value[:offset] + ("0" if value[offset] != "0" else "1") + value[offset + 1 :]


class Handler(http.server.BaseHTTPRequestHandler):
    """One connection. Subclasses define handle_one(body)."""

    protocol_version = "HTTP/1.1"

    def _dispatch(self):
        size = int(self.headers.get("Content-Length") or 0)
        self.handle_request(self.rfile.read(size) if size else b"")

    do_GET = do_PUT = do_POST = do_HEAD = do_DELETE = _dispatch

    def reply(self, status, headers=None, body=b"", complete=True):
        self.send_response_only(status)
        headers = {
            name: value
            for name, value in (headers or {}).items()
            if not (complete and name.lower() == "content-length" and self.command != "HEAD")
        }
        for name, value in headers.items():
            self.send_header(name, value)
        if complete and self.command != "HEAD":
            self.send_header("Content-Length", str(len(body)))
        with contextlib.suppress(OSError):  # the client may have given up
            self.end_headers()
            if self.command != "HEAD":
                self.wfile.write(body)

    def disconnect(self):
        self.close_connection = True
        with contextlib.suppress(OSError):
            self.wfile.flush()
            self.connection.shutdown(2)

    def log_message(self, *_):
        pass
