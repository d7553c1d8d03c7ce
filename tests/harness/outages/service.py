"""The program of a story. It makes up its own requests, so that many stories can run at once.

usage: python3 -m harness.outages.service STORY NUMBER PORT

It sees the story's events as files in the directory above its own, and writes the config that it runs to `running`."""

import contextlib
import dataclasses
import http.server
import json
import pathlib
import sys
import threading
import time

import config_center
from harness.outages.scenarios import STEP_SECONDS
from harness.outages.stories import STORIES, Config


class Service:
    """What a story can see inside the process."""

    def __init__(self, number):
        self.number, self.config, self.is_new_version = number, None, self.sees("new-version")
        self.good = self.failed = self.probes = 0
        self._started_at = time.monotonic()

    def age(self):
        """The age of the process, in steps."""
        return (time.monotonic() - self._started_at) / STEP_SECONDS

    def sees(self, event):
        return pathlib.Path("..", event).exists()

    def one_in(self, count):
        return (self.good + self.failed) % count == count - 1


class Metrics(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        service.probes += 1
        self.send_response_only(200)
        self.end_headers()
        self.wfile.write(story.page(service.good, service.failed, service.probes).encode())


def read_config():
    if client:
        return client.value
    while True:
        with contextlib.suppress(FileNotFoundError):
            return Config(**json.loads(pathlib.Path("shop.json").read_text()))
        time.sleep(0.1)


def serve():
    has_failed, seconds = story.fails(service), story.seconds(service)
    service.good += not has_failed
    service.failed += has_failed
    if client and seconds is not None:
        client.record_request(seconds, has_failed)


story, service, client = STORIES[sys.argv[1]], Service(int(sys.argv[2])), None
if story.page:
    web = http.server.HTTPServer(("127.0.0.1", int(sys.argv[3])), Metrics)
    threading.Thread(target=web.serve_forever, daemon=True).start()
else:
    client = config_center.open("prod/shop", Config, restart_keys=["password"])
if read_config().password != "right":
    raise PermissionError("the database refuses the password")
due, previous_age = 0, service.age()
while True:
    if (config := read_config()) != service.config:
        service.config = config
        pathlib.Path("next").write_text(json.dumps(dataclasses.asdict(config)))
        pathlib.Path("next").replace("running")
    age = service.age()
    due, previous_age = due + story.rate(service) * (age - previous_age), age
    while due >= 1:
        due -= 1
        serve()
    time.sleep(0.2)
