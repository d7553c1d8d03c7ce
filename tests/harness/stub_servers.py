"""Replacements for servers of other products. They return recorded responses of the real ones; comments name the
source."""

import base64
import http.server
import json
import threading
import urllib.parse

from harness import TESTS


class StubServer:
    """Answers GET and POST from a table {(method, path with its query): (status, body)}. `requests` contains the requests:
    (method, path with its query, headers, body)."""

    def __init__(self, responses, allowed=lambda headers: True):
        self.responses, self.requests = responses, []
        stand_in = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def do_GET(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                stand_in.requests.append((self.command, self.path, self.headers, body))
                status, response = stand_in.responses.get((self.command, self.path), (404, b""))
                if status == 200 and not allowed(self.headers):
                    status, response = 403, b"Permission denied"
                if callable(response):
                    status, response = response(self.headers, body)
                if isinstance(response, (dict, list)):
                    response = json.dumps(response)
                response = response.encode() if isinstance(response, str) else response
                self.send_response(status)
                self.send_header("Content-Length", str(len(response)))
                self.end_headers()
                self.wfile.write(response)

            do_POST = do_GET

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.server.shutdown()
        self.server.server_close()


def consul(pairs, prefix="", token=None):
    """Consul 1.7.3, GET /v1/kv/PREFIX?recurse: a directory and an empty value have the value null."""
    found = [
        {
            "LockIndex": 0,
            "Key": key,
            "Flags": 0,
            "Value": base64.b64encode(value.encode()).decode() if value else None,
            "CreateIndex": index,
            "ModifyIndex": index,
        }
        for index, (key, value) in enumerate(sorted(pairs.items()), 12)
        if key.startswith(prefix)
    ]
    path = f"/v1/kv/{urllib.parse.quote(prefix)}?recurse&consistent"
    return StubServer(
        {("GET", path): (200, found) if found else (404, b"")},
        lambda headers: token is None or headers["X-Consul-Token"] == token,
    )


def spring(files, sources, label=None):
    """Spring Cloud Config Server 4.3.0 over a Git repository. `files`: {name: text}. `sources`: {(application, profile): [name]}.
    With the search path {application}, a file in that directory hides one with the same name above it."""
    responses = {
        ("GET", f"/application/default/{name}?resolvePlaceholders=false&useDefaultLabel"): (200, text)
        for name, text in files.items()
        if "/" not in name
    }
    for (application, profile), names in sources.items():
        responses["GET", f"/{application}/{profile}"] = (
            200,
            {
                "name": application,
                "profiles": [profile],
                "label": label,
                "version": "86f6fd09ea6ffb16dc96efc5e5a34f225466d8a3",
                "state": "",
                "propertySources": [{"name": f"file:///srv/repo/{name}", "source": {"not": "used"}} for name in names],
            },
        )
        for name in names:
            if name in files:
                path = f"/{application}/default/{name.rpartition('/')[2]}?resolvePlaceholders=false&useDefaultLabel"
                responses["GET", path] = 200, files.get(f"{application}/{name}", files[name])
    return StubServer(responses)


def replay_server(name, allowed=lambda headers: True):
    """The recorded responses of a real server to import --from, without times and users: tests/data/foreign/NAME.json."""
    path = TESTS / "data/foreign" / f"{name}.json"
    responses = {}
    for request, (status, body) in json.loads(path.read_text()).items():
        body = base64.b64decode(body["base64"]) if isinstance(body, dict) and list(body) == ["base64"] else body
        responses[tuple(request.split(" ", 1))] = status, body
    return StubServer(responses, allowed)
