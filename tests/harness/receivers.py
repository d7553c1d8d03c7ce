"""Receivers of alerts and notifications: HTTP endpoints for webhooks, Slack and PagerDuty, and mail servers. They store
all messages."""

import base64
import email
import email.policy
import http.server
import json
import socketserver
import ssl
import threading

from harness.node import wait_until


class _Receiver:
    """A server of socketserver on a free port of 127.0.0.1, with its own thread. `received` contains the messages."""

    def __init__(self, server_class, handler):
        self.received = []
        self._server = server_class(("127.0.0.1", 0), handler)
        self._server.daemon_threads = True
        self._server.received = self.received
        self._thread = threading.Thread(target=self._server.serve_forever, kwargs={"poll_interval": 0.05})
        self._thread.start()

    @property
    def address(self):
        return "127.0.0.1:%d" % self._server.server_address[1]

    def wait_for(self, predicate, description, seconds=60):
        """The first that fits."""
        return wait_until(lambda: next(filter(predicate, list(self.received)), None), description, seconds)

    def close(self):
        self._server.shutdown()
        self._server.server_close()
        self._thread.join()


class Endpoint(_Receiver):
    """`received`: pairs of a path and the JSON that was posted to it. As long as `status` is none of 200, it refuses."""

    def __init__(self):
        super().__init__(http.server.ThreadingHTTPServer, _EndpointHandler)
        self.status = 200

    @property
    def status(self):
        return self._server.status

    @status.setter
    def status(self, status):
        self._server.status = status

    @property
    def url(self):
        return f"http://{self.address}"

    def at(self, path):
        return [body for item, body in list(self.received) if item == path]

    def wait_at(self, path, predicate, description, seconds=60):
        return self.wait_for(lambda item: item[0] == path and predicate(item[1]), description, seconds)[1]


class _EndpointHandler(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        if self.server.status == 200:
            self.server.received.append((self.path, body))
        response = b"ok"
        self.send_response(self.server.status)
        self.send_header("Content-Length", str(len(response)))
        self.end_headers()
        self.wfile.write(response)

    def log_message(self, *_):
        pass


class MailServer(_Receiver):
    """`received`: messages as email has them. It refuses recipients that begin with "unknown"."""

    def __init__(self):
        super().__init__(socketserver.ThreadingTCPServer, _SmtpHandler)


class _SmtpHandler(socketserver.StreamRequestHandler):
    def handle(self):
        self._send_line("220 test")
        for line in self.rfile:
            word = line.split()[0].upper() if line.split() else b""
            if word == b"DATA":
                self._send_line("354 go on")
                self.server.received.append(email.message_from_bytes(self._message(), policy=email.policy.default))
                self._send_line("250 taken")
            elif word == b"QUIT":
                return self._send_line("221 bye")
            elif line.startswith(b"RCPT TO:<unknown"):
                self._send_line("550 no such user")
            else:
                self._send_line("250 ok")

    def _send_line(self, text):
        self.wfile.write(text.encode() + b"\r\n")

    def _message(self):
        lines = []
        for line in self.rfile:
            if line == b".\r\n":
                break
            lines.append(line.removeprefix(b".") if line.startswith(b"..") else line)
        return b"".join(lines)


class WebhookRequest:
    """One request to a WebhookReceiver."""

    def __init__(self, path, headers, body):
        self.path, self.headers, self.body = path, headers, body

    def json(self):
        return json.loads(self.body)


class WebhookReceiver(_Receiver):
    """`requests`: all requests; `received`: the accepted ones, which are all as long as `status` is below 300. `response_body`
    is the body of the responses, `headers` are added to them. While `hangs` is set, it does not respond."""

    def __init__(self, status=200, response_body=b"ok"):
        super().__init__(http.server.ThreadingHTTPServer, _WebhookHandler)
        self.requests = self._server.requests = []
        self._server.hook = self
        self.status, self.response_body, self.headers = status, response_body, {}
        self._unblocked = threading.Event()
        self._unblocked.set()

    @property
    def hangs(self):
        return not self._unblocked.is_set()

    @hangs.setter
    def hangs(self, hangs):
        (self._unblocked.clear if hangs else self._unblocked.set)()

    def at(self, path):
        return f"http://{self.address}{path}"

    def wait_for_count(self, count, description="they are accepted", seconds=60):
        wait_until(lambda: len(self.received) >= count, f"{description}: {count}", seconds)
        return list(self.received)

    def close(self):
        self.hangs = False
        super().close()


class _WebhookHandler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_POST(self):
        hook = self.server.hook
        posted = WebhookRequest(self.path, self.headers, self.rfile.read(int(self.headers.get("Content-Length") or 0)))
        self.server.requests.append(posted)
        hook._unblocked.wait(60)
        status = hook.status  # once: the test may change it meanwhile
        if status < 300:
            self.server.received.append(posted)
        self.send_response(status)
        for name, value in hook.headers.items():
            self.send_header(name, value)
        self.send_header("Content-Length", str(len(hook.response_body)))
        self.end_headers()
        self.wfile.write(hook.response_body)

    def log_message(self, *_):
        pass


class SecureMailServer(MailServer):
    """Accepts mails only after STARTTLS and a login. `logins` contains the credentials."""

    def __init__(self, certificate, key):
        _Receiver.__init__(self, socketserver.ThreadingTCPServer, _SecureSmtpHandler)
        self._server.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        self._server.context.load_cert_chain(certificate, key)
        self.logins = self._server.logins = []


class _SecureSmtpHandler(_SmtpHandler):
    def handle(self):
        self._send_line("220 test")
        secure = known = False
        while line := self.rfile.readline():
            word, _, rest = line.decode().strip().partition(" ")
            if word.upper() == "EHLO":
                self._send_line("250-test\r\n250 " + ("AUTH PLAIN" if secure else "STARTTLS"))
            elif word.upper() == "STARTTLS":
                self._send_line("220 go on")
                self.request = self.server.context.wrap_socket(self.request, server_side=True)
                self.rfile, self.wfile = self.request.makefile("rb"), self.request.makefile("wb", buffering=0)
                secure = True
            elif word.upper() == "AUTH" and secure:
                token = rest.partition(" ")[2]
                if not token:
                    self._send_line("334 ")
                    token = self.rfile.readline().decode().strip()
                _, user, password = base64.b64decode(token).decode().split("\0")
                self.server.logins.append((user, password))
                known = True
                self._send_line("235 known")
            elif word.upper() == "QUIT":
                return self._send_line("221 bye")
            elif not known:
                self._send_line("530 log in first")
            elif word.upper() == "DATA":
                self._send_line("354 go on")
                self.server.received.append(email.message_from_bytes(self._message(), policy=email.policy.default))
                self._send_line("250 taken")
            else:
                self._send_line("250 ok")
