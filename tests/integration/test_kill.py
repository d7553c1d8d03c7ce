"""kill -9 at random moments under load: all acknowledged changes are there, complete and once, and revisions only
increase. KILL_SEED sets the moments; a failure prints it."""

import hashlib
import os
import random
import re
import threading
import uuid

import pytest

from harness.client import Client, config_path, log_in, releases_path
from harness.node import TIME_SCALE, TIMEOUT_FACTOR
from harness.zip_files import make_zip

pytestmark = [pytest.mark.disk, pytest.mark.ci]

SEED = int(os.environ.get("KILL_SEED", str(random.randrange(1 << 32))))


class Attempt:
    """One request for a change, with its response if there was one."""

    def __init__(self, client, contents):
        self.client, self.contents = client, contents  # {key: content}, all in one commit
        self.request_id = str(uuid.uuid4())
        self.outcome = None  # [{"address", "release", "revision", …}]

    def send(self, client):
        headers = {"Idempotency-Key": self.request_id}
        if len(self.contents) == 1:
            ((address, content),) = self.contents.items()
            response = client.put(config_path(address), content, headers=headers)
        else:
            files = {key.split("/", 2)[2]: content for key, content in self.contents.items()}
            environment, application, _ = next(iter(self.contents)).split("/", 2)
            response = client.post(f"/v1/import/{environment}/{application}", make_zip(files), headers=headers)
        if response.status in (200, 201):
            body = response.json()
            self.outcome = body.get("published", [body])
        return response

    @property
    def revision(self):
        return self.outcome[0]["revision"]


class Publisher:
    """Publishes until its server stops. Odd ones publish their own configs and a shared one; even ones import three
    files at a time, completely or not at all."""

    def __init__(self, number, seed, node, token):
        self.number, self.rng = number, random.Random(seed)
        self.client = Client(
            node, token, validate=False
        )  # without checks against the OpenAPI document, which would take too long here
        self.acknowledged, self.lost, self.failure = [], None, None
        self._thread = threading.Thread(target=self._run)

    def _contents(self):
        marker = f"{self.number} {uuid.uuid4()}\n"
        content = (marker * self.rng.randrange(1, 120)).encode()
        if self.number % 2:
            name = self.rng.choice(["shared", f"own{self.number}-0", f"own{self.number}-1", f"own{self.number}-2"])
            return {f"dev/kill/default/{name}": content}
        return {f"dev/import{self.number}/default/{part}": content for part in ("a", "b", "c")}

    def _run(self):
        try:
            while True:
                attempt = Attempt(self.number, self._contents())
                try:
                    response = attempt.send(self.client)
                except OSError:  # the connection ended without an answer
                    self.lost = attempt
                    return
                except Exception as error:
                    if type(error).__module__ == "http.client":
                        self.lost = attempt
                        return
                    raise
                assert response.status in (200, 201), response
                self.acknowledged.append(attempt)
        except BaseException as error:
            self.failure = error

    def start(self):
        self._thread.start()

    def join(self):
        self._thread.join(60 * TIMEOUT_FACTOR)
        assert not self._thread.is_alive(), "a publisher hangs after the server is gone"
        if self.failure:
            raise self.failure


def check_present(reader, attempt):
    """Every config has the acknowledged version and content, and all have the same revision."""
    assert len({item["revision"] for item in attempt.outcome}) == 1
    for item in attempt.outcome:
        content = attempt.contents[item["address"]]
        response = reader.read(item["address"], release=item["release"])
        assert response.body == content, f"{item['address']} version {item['release']} is not what was acknowledged"
        assert response.revision == item["revision"]


def check_once(reader, attempt):
    """Its content is in each config's history exactly once."""
    for address, content in attempt.contents.items():
        digest = hashlib.sha256(content).hexdigest()
        found = [r for r in reader.items(releases_path(address), limit=1000) if r["sha256"] == digest]
        assert len(found) == 1, f"{address} has the content of one request {len(found)} times"


def check_atomic(reader, attempt):
    """An unanswered request took effect completely or not at all."""
    existing = 0
    for address, content in attempt.contents.items():
        response = reader.get(releases_path(address), query={"limit": 1000})
        if response.status == 200:
            existing += hashlib.sha256(content).hexdigest() in {r["sha256"] for r in response.json()["items"]}
    assert existing in (0, len(attempt.contents)), (
        f"{existing} of {len(attempt.contents)} configs of one import are there"
    )


def check_histories(reader):
    """Versions without gaps, increasing revisions, and correct checksums."""
    for item in reader.items("/v1/configs", limit=1000):
        history = reader.items(releases_path(item["address"]), limit=1000)
        assert [r["release"] for r in history] == list(range(len(history), 0, -1)), item["address"]
        revisions = [r["revision"] for r in history]
        assert revisions == sorted(set(revisions), reverse=True), item["address"]
        assert item["revision"] == revisions[0]
        content = reader.read(item["address"]).body
        assert hashlib.sha256(content).hexdigest() == history[0]["sha256"] == item["sha256"]


@pytest.mark.parametrize("rounds", [20, pytest.param(100, marks=pytest.mark.stress)])
def test_kill_9_at_random_moments_loses_nothing(make_node, rounds):
    print(f"KILL_SEED={SEED}")
    rng = random.Random(SEED)
    node = make_node(raft_snapshot_entries=32, variables={"LOG_LEVEL": "info"})
    admin = log_in(node)
    everything, latest = [], 0
    for _ in range(rounds):
        publishers = [Publisher(number, rng.random(), node, admin.token) for number in range(4)]
        for publisher in publishers:
            publisher.start()
        threading.Event().wait(rng.uniform(0.01, 0.25) * TIME_SCALE)
        node.kill()
        for publisher in publishers:
            publisher.join()
        node.start()
        reader = Client(node, admin.token, validate=False)
        acknowledged = [a for publisher in publishers for a in publisher.acknowledged]
        lost = [publisher.lost for publisher in publishers if publisher.lost]
        # in the order of each publisher, and after everything from before
        for publisher in publishers:
            revisions = [a.revision for a in publisher.acknowledged]
            assert revisions == sorted(set(revisions)), "a publisher saw revisions go back"
            assert all(revision > latest for revision in revisions), "a revision was given twice"
        revision = reader.get("/v1/cluster", expect=200).json()["revision"]
        latest = max([latest, *(a.revision for a in acknowledged)])
        assert revision >= latest, "the node went back"
        for attempt in acknowledged:
            check_present(reader, attempt)
        # unanswered requests took effect completely or not at all, and have one result when repeated
        for attempt in lost:
            check_atomic(reader, attempt)
            response = attempt.send(reader)
            assert response.status in (200, 201), response
            check_present(reader, attempt)
            check_once(reader, attempt)
            first = attempt.outcome
            assert attempt.send(reader).headers["X-Config-Repeated"] == "true"
            assert attempt.outcome == first
        latest = max([latest, *(a.revision for a in lost)])
        everything += acknowledged + lost
        for attempt in rng.sample(everything, min(10, len(everything))):
            check_present(reader, attempt)
    assert len(everything) > rounds, "hardly anything was published"
    seen = [a.revision for a in everything]
    assert len(seen) == len(set(seen)), "two commits have one revision"
    check_histories(Client(node, admin.token, validate=False))
    node.stop()
    node.start()
    reader = Client(node, admin.token, validate=False)
    for attempt in everything:
        check_present(reader, attempt)
    taken = len(re.findall(r'"took a snapshot"', node.log()))
    assert taken >= rounds / 10, "hardly any snapshot was taken: a kill in the middle of one is not tried"
    print(f"{len(everything)} commits over {rounds} kills, {taken} snapshots")
