"""What the stand-ins for Apollo and Nacos have in common. The real servers are in no package registry."""

import dataclasses
import email.message
import http.server
import json
import threading
import urllib.parse

NOT_FOUND = 404, {"status": 404, "error": "Not Found"}


@dataclasses.dataclass
class Request:
    method: str
    target: str  # the path with its query
    headers: email.message.Message
    body: bytes

    def __post_init__(self):
        self.path, _, query = self.target.partition("?")
        self.parts = [urllib.parse.unquote(part) for part in self.path.split("/")[1:]]
        self.query = dict(urllib.parse.parse_qsl(f"{query}&{self.body.decode()}", keep_blank_values=True))


class FakeServer:
    """Serves handle(request), which returns (status, body) or (status, body, headers). A body that is no text is sent
    as JSON. `requests` has all requests. If `intercept(request)` returns an answer, that one is sent instead."""

    def __init__(self):
        self.requests, self.intercept = [], lambda request: None
        old = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                request = Request(self.command, self.path, self.headers, body)
                old.requests.append(request)
                status, response, *headers = old.intercept(request) or old.handle(request)
                is_text = isinstance(response, str)
                data = (response if is_text else json.dumps(response)).encode()
                self.send_response(status)
                self.send_header("Content-Type", f"{'text/plain' if is_text else 'application/json'};charset=UTF-8")
                self.send_header("Content-Length", str(len(data)))
                for name, value in dict(*headers).items():
                    self.send_header(name, value)
                self.end_headers()
                self.wfile.write(data)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        class Server(http.server.ThreadingHTTPServer):
            request_queue_size = 64

        self.server = Server(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, args=(0.02,), daemon=True).start()

    def handle(self, request):
        raise NotImplementedError

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()
