"""A web server with /order, /healthz and /metrics, whose scenario says what its config does to it.

usage: python3 -m harness.outages.server SCENARIO NUMBER PORT

It has a typed value and a listener, but no `check`, because nobody had foreseen these faults. It shares its state with
the test and the other servers through files in its working directory and the one above."""

import collections
import contextlib
import dataclasses
import http.server
import json
import os
import pathlib
import signal
import sys
import threading
import time

import config_center
from harness.outages.scenarios import SCENARIOS, STEP_SECONDS

scenario = SCENARIOS[sys.argv[1]]
fields = [(key, type(value), dataclasses.field(default_factory=type(value))) for key, value in scenario.good.items()]
Config = dataclasses.make_dataclass("Config", fields, frozen=True)


class Server:
    """What a scenario can see and do inside the process."""

    def __init__(self, number):
        self.number, self.config = number, None

    def load(self, config):
        if config != self.config:
            if config != Config(**scenario.good):
                pathlib.Path("reached").touch()
            self._loaded_at, self.config = time.monotonic(), config
            scenario.listener(self, config)

    def age(self):
        """The age of its config, in steps."""
        return (time.monotonic() - self._loaded_at) / STEP_SECONDS

    def crash(self):
        os._exit(1)

    def vanish(self):
        """Acts like a machine that has lost its network: its connections stay open, and nothing answers."""
        os.kill(os.getpid(), signal.SIGSTOP)

    def announce(self, wants_traffic):
        marker = pathlib.Path("unannounced")
        marker.unlink(missing_ok=True) if wants_traffic else marker.touch()

    def put_load(self, amount):
        """Sets its load on a service that all instances share."""
        pathlib.Path("load").write_bytes(b"." * amount)

    def total_load(self):
        return sum(file.stat().st_size for file in pathlib.Path("..").glob("shop-*/load"))

    def sees(self, event):
        return pathlib.Path("..", event).exists()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version, wbufsize = "HTTP/1.1", -1
    lock, samples = threading.Lock(), collections.Counter({'count{code="200"}': 0})

    def do_GET(self):
        status, text = {"/order": self.order, "/healthz": self.health, "/metrics": self.metrics}[self.path]()
        self.send_response_only(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text.encode())

    def order(self):
        started_at = time.monotonic()
        status = scenario.status(server, server.config)
        with self.lock:
            self.samples[f'count{{code="{status}"}}'] += 1
            for bound in ("1", "+Inf"):
                self.samples[f'bucket{{code="{status}",le="{bound}"}}'] += time.monotonic() - started_at <= float(bound)
        return status, ""

    def health(self):
        return 200 if scenario.is_healthy(server, server.config) else 503, ""

    def metrics(self):
        with self.lock:
            lines = [f"http_request_duration_seconds_{name} {count}\n" for name, count in self.samples.items()]
        return 200, "# TYPE http_request_duration_seconds histogram\n" + "".join(lines)


def read_file():
    with contextlib.suppress(FileNotFoundError):
        server.load(Config(**json.loads(pathlib.Path("shop.json").read_text())))


server, parent, client = Server(int(sys.argv[2])), os.getppid(), contextlib.nullcontext()
if scenario.via == "library":
    client = config_center.open("prod/shop", Config)
    client.on_change(server.load)
elif scenario.via == "run":
    server.load(Config(**{key: os.environ[key.upper()] for key in scenario.good}))
while not server.config:
    time.sleep(0.05)
    read_file()
scenario.start(server, server.config)
web = http.server.ThreadingHTTPServer(("127.0.0.1", int(sys.argv[3])), Handler)
threading.Thread(target=web.serve_forever, daemon=True).start()
signal.signal(signal.SIGTERM, lambda *_: sys.exit())
with client:  # A planned end closes the client, and a crash does not.
    while os.getppid() == parent:  # It must not outlive a `run` that the test has killed.
        time.sleep(0.25)
        if scenario.via == "agent":
            read_file()
        scenario.background(server, server.config)
