"""Clients that use a cluster during faults, and record their operations with the results."""

import contextlib
import http.client
import itertools
import random
import threading
import time
import uuid

from harness.client import Client, config_path, releases_path
from harness.cluster.history import ABSENT, FAILED, OK, UNKNOWN, Operation, Release, digest
from harness.node import TIME_SCALE, TIMEOUT_FACTOR

PREFIX = "dev/workload/default/"
PAUSE = 0.02  # seconds between two calls of one client, on average
ATTEMPT_TIMEOUT = 1.5  # seconds for one attempt
HEALTHY_TIMEOUT = 60  # seconds for one attempt without faults
POLL_SECONDS = 0.5  # seconds for one long poll

# Allowed responses of a cluster with a fault. Any other unexpected response is an error.
RETRYABLE_STATUSES = (429, 503, 504)


def _changed_nothing(response):
    """Whether this attempt of a change will never take effect: it was not sent, or the node says so."""
    return response is False or response is not None and b'"changed":false' in response.body


class Workload:
    """Starts on start(); stop() ends all clients and waits for them. The operations are complete then."""

    def __init__(
        self,
        cluster,
        seed,
        keys=8,
        writers=5,
        readers=2,
        watchers=3,
        streamers=2,
        prefix=PREFIX,
        timeout=ATTEMPT_TIMEOUT,
        pause=PAUSE,
    ):
        self.cluster, self.prefix, self.timeout, self.pause = cluster, prefix, timeout, pause
        self.keys = [f"{prefix}k{number}" for number in range(keys)]
        self.run = uuid.uuid4().hex[:8]  # makes request IDs unique
        self.stopping = threading.Event()
        self.failed_requests = []  # (node, request, response or error) of each attempt without a valid response
        self.unexpected = []  # (operation, status, body)
        self.started_at = time.monotonic()
        kinds = [Writer] * writers + [Reader] * readers + [Watcher] * watchers + [Streamer] * streamers
        self.clients = [kind(self, number, random.Random(f"{seed} {number}")) for number, kind in enumerate(kinds)]

    @property
    def operations(self):
        return [op for client in self.clients for op in client.operations]

    @staticmethod
    def now():
        return time.monotonic()

    def start(self):
        for client in self.clients:
            client.start()
        return self

    def stop(self):
        self.stopping.set()
        for client in self.clients:
            client.join()
        self.duration = self.now() - self.started_at
        self._check_responses()
        self.timeout = HEALTHY_TIMEOUT
        return self

    def drain(self, revision):
        """When all nodes are in sync again, at least at this revision, each of them must answer: every watcher gets the
        changes that it lacks, a new one gets everything, and plain and strong reads work. Errors are not allowed any
        more."""
        watchers = [client for client in self.clients if isinstance(client, Watcher)]
        reader, new_watcher = self._add_client(Reader), self._add_client(Watcher)
        requested = []
        for number in self.cluster.nodes:
            requested += (left := [client.catch_up(number) for client in watchers])
            whole = new_watcher.poll(number, self.prefix)
            assert whole.outcome == OK and whole.until >= revision, f"revision {revision} is there: {whole}"
            requested += [
                reader.read(address, number, strong, after=revision)
                for address in self.keys
                for strong in (False, True)
            ]
        for client, rest in zip(watchers, left):
            if isinstance(client, Streamer):
                client.conclude(rest, revision)
        for client in self.clients:
            client.disconnect()
        self._check_responses()
        failed_requests = [str(op) for op in requested if op.outcome != OK]
        assert not failed_requests, "the group is whole and does not answer:\n" + "\n".join(failed_requests[:10])

    def _add_client(self, kind):
        client = kind(self, len(self.clients), random.Random(0))
        self.clients.append(client)
        return client

    def _check_responses(self):
        assert not self.unexpected, "\n".join(
            f"{status} {body[:300]!r} to {op}" for op, status, body in self.unexpected[:10]
        )

    def final(self):
        """{key: releases, oldest first} of the whole history."""
        client = self.cluster.client(next(iter(self.cluster.nodes)))
        final = {}
        for address in self.keys:
            if client.get(releases_path(address)).status == 404:
                continue
            final[address] = [
                Release(
                    address,
                    item["release"],
                    item["revision"],
                    None if item["deleted"] else item["sha256"],
                    item["comment"],
                )
                for item in reversed(client.items(releases_path(address), limit=1000))
            ]
        return final

    def acknowledged(self, since=0):
        """How many changes that began after that."""
        return sum(
            op.mutates and op.outcome == OK
            for client in self.clients
            for op in itertools.takewhile(lambda op: op.start > since, reversed(client.operations))
        )

    def max_write_gap(self):
        """Seconds that the group took at most between two acknowledged changes."""
        ends = sorted(op.end for op in self.operations if op.mutates and op.outcome == OK)
        return max((b - a for a, b in zip([self.started_at, *ends], ends)), default=0)


class _Client:
    """One client with its own thread: runs one operation at a time."""

    def __init__(self, workload, number, rng):
        self.workload, self.number, self.rng = workload, number, rng
        self.operations = []
        self.failure = None
        self._latest = 0  # of the revisions that it has seen
        self._http = {}
        self._thread = threading.Thread(target=self._run, daemon=True)

    def start(self):
        self._thread.start()

    def join(self):
        self._thread.join(60 * TIMEOUT_FACTOR)
        assert not self._thread.is_alive(), f"client {self.number} hangs"
        self.disconnect()
        if self.failure:
            raise self.failure

    def disconnect(self):
        for client in self._http.values():
            client.close()
        self._http.clear()

    def _run(self):
        try:
            while not self.workload.stopping.wait(self.rng.uniform(0, 2 * self.workload.pause * TIME_SCALE)):
                self.act()
        except BaseException as error:
            self.failure = error

    def _begin(self, kind, address, **fields):
        op = Operation(
            f"{self.workload.run}-{self.number}-{len(self.operations)}",
            self.number,
            kind,
            address,
            time.monotonic(),
            **fields,
        )
        self.operations.append(op)
        return op

    def _end(self, op, outcome, response):
        op.end, op.outcome, op.node, op.run = time.monotonic(), outcome, response.node, response.run
        self._latest = max([self._latest, op.revision or 0, op.until or 0, *(change.revision for change in op.changes)])

    def _node(self, other_than=None):
        return self.rng.choice(
            [number for number in list(self.workload.cluster.nodes) if number != other_than] or [other_than]
        )

    def _send(self, number, method, path, body=b"", **kwargs):
        """Returns the response; None if there was none, whatever happened to the request; False if it was never sent."""
        return self._request(number, f"{method} {path}", lambda client: client.send(method, path, body, **kwargs))

    def _request(self, number, description, fetch):
        node = self.workload.cluster.nodes.get(number)
        if node is None:  # it has left the cluster
            return False
        run = node.starts
        client = self._http.get(node)
        if client is None:
            client = self._http[node] = Client(
                node, self.workload.cluster.token, validate=False, timeout=self.workload.timeout
            )
        try:
            response = fetch(client)
        except (OSError, http.client.HTTPException) as error:
            self.workload.failed_requests.append((number, description, repr(error)))
            return False if isinstance(error, ConnectionRefusedError) else None
        response.node, response.run = number, run if run == node.starts else None
        if response.status in RETRYABLE_STATUSES:
            self.workload.failed_requests.append((number, description, f"{response.status} {response.headers}"))
        return response

    def _record_unexpected(self, op, response):
        self.workload.unexpected.append((op, response.status, getattr(response, "body", b"")))


class Writer(_Client):
    """Publishes and deletes. Sometimes reads the revision for If-Match."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._read = {}  # key → the last revision that it has read; None if there was nothing

    def act(self):
        address = self.rng.choice(self.workload.keys)
        kind = self.rng.choices(["publish", "if_match", "make", "delete"], [60, 25, 5, 10])[0]
        if kind == "delete":
            self._change(self._begin("delete", address))
        elif kind == "make":
            self._publish(address, ABSENT)
        elif kind == "if_match" and self._read.get(address):
            self._publish(address, self._read[address])
        else:
            self._publish(address, None)

    def _publish(self, address, precondition):
        content = (
            f"client {self.number}, operation {len(self.operations)} of {self.workload.run}\n".encode()
            * self.rng.randrange(1, 20)
        )
        self._change(self._begin("publish", address, content=digest(content), precondition=precondition), content)

    def _change(self, op, content=b""):
        """An operation without a response is usually repeated on another node with the same request ID, which makes it
        the same operation."""
        headers = {"Idempotency-Key": op.id}
        if op.precondition == ABSENT:
            headers["If-None-Match"] = "*"
        elif op.precondition is not None:
            headers["If-Match"] = f'"{op.precondition}"'
        method = "PUT" if op.kind == "publish" else "DELETE"
        number, in_doubt = self._node(), False
        for _ in range(self.rng.choice([1, 3, 6, 6])):
            response = self._send(
                number, method, config_path(op.address), content, headers=headers, query={"comment": op.id}
            )
            if response and response.status not in RETRYABLE_STATUSES:
                return self._record_response(op, response, in_doubt)
            in_doubt = in_doubt or not _changed_nothing(response)
            if self.workload.stopping.wait(0.05):
                break
            number = self._node(other_than=number)
        op.unchanged = not in_doubt

    def _record_response(self, op, response, in_doubt):
        if response.status in (200, 201):
            body = response.json()
            op.release_number, op.revision = body["release"], body["revision"]
            self._end(op, OK, response)
            self._read[op.address] = op.revision if op.kind == "publish" else None
        elif response.status == 412 or response.status == 404 and op.kind == "delete":
            # An earlier attempt may still be running and succeed where this one has failed. A revision never appears
            # again.
            self._end(op, UNKNOWN if in_doubt and not isinstance(op.precondition, int) else FAILED, response)
            self._read.pop(op.address, None)
        else:
            self._record_unexpected(op, response)


class Reader(_Client):
    """Reads from any node: strongly, or with its last revision as the minimum, or without conditions."""

    def act(self):
        address, number = self.rng.choice(self.workload.keys), self._node()
        mode = self.rng.choices(["strong", "min_revision", "plain"], [50, 30, 20])[0]
        if mode == "min_revision":
            self.read(address, number, False, self._latest, {"min_revision": self._latest})
        else:
            self.read(address, number, mode == "strong")

    def read(self, address, number, strong, after=0, query=None):
        """The response must include everything up to the revision `after`, also if the query does not request that."""
        op = self._begin("read" if strong else "read_at", address, after=after, node=number)
        response = self._send(number, "GET", config_path(address), query={"consistency": "strong"} if strong else query)
        if not response or response.status in RETRYABLE_STATUSES:
            return op
        if response.status == 200:
            op.release_number, op.revision, op.content = (
                response.release_number,
                response.revision,
                digest(response.body),
            )
        elif response.status == 404:
            op.revision = int(response.headers.get("X-Config-Revision", 0))
        else:
            self._record_unexpected(op, response)
            return op
        self._end(op, OK, response)
        return op


class Watcher(_Client):
    """Watches all configs, or every other time a single one, on changing nodes."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._watched = self.workload.prefix if self.number % 2 else self.rng.choice(self.workload.keys)
        self._after = 0

    def act(self):
        self._advance_cursor(self.poll(self._node(), self._watched, self._after, f"{int(POLL_SECONDS * 1000)}ms"))

    def _advance_cursor(self, op):
        self._after = max([self._after, op.until or 0, *(change.revision for change in op.changes)])

    def catch_up(self, number):
        """Reads what it has not received yet. Any other node can be used afterwards."""
        return self.poll(number, self._watched, self._after)

    def poll(self, number, watched, after=0, wait="0s"):
        op = self._begin("watch", watched, after=after, node=number)
        response = (
            self._poll_prefix(op, number, wait) if op.address.endswith("/") else self._poll_config(op, number, wait)
        )
        if response and response.status not in RETRYABLE_STATUSES:
            self._end(op, OK, response)
        return op

    def _poll_config(self, op, number, wait):
        response = self._send(number, "GET", config_path(op.address), query={"after": op.after, "wait": wait})
        if response and response.status == 304:
            op.until = response.revision
        elif response and response.status == 200:
            op.changes = [Release(op.address, response.release_number, response.revision, digest(response.body))]
        elif response and response.status == 404 and "X-Config-Deleted" in response.headers:
            op.changes = [Release(op.address, None, response.revision, None)]
        elif (
            response and response.status not in RETRYABLE_STATUSES
        ):  # also a 404 without details: a missing config has no newer release (304)
            self._record_unexpected(op, response)
            return None
        return response

    def _poll_prefix(self, op, number, wait):
        response = self._send(
            number, "POST", "/v1/watch", {"wait": wait, "items": [{"prefix": op.address, "revision": op.after}]}
        )
        if response and response.status == 200:
            body = response.json()
            op.until = body["revision"]
            op.changes = [parse_change(change) for change in body["changes"]]
        elif response and response.status not in RETRYABLE_STATUSES:
            self._record_unexpected(op, response)
            return None
        return response


class Streamer(Watcher):
    """The same with event streams, each of which continues after the previous one. Releases that were replaced before
    they could be sent are skipped, so missing ones are only detected at the end."""

    def __init__(self, *arguments):
        super().__init__(*arguments)
        self._all = []

    def act(self):
        op = self._begin("watch", self._watched, after=self._after, node=self._node())
        stream = self._request(op.node, f"a stream of {op.address}", self._open)
        if not stream:
            return
        with stream:
            if stream.status == 200:
                self._follow(stream, op)
                self._end(op, OK, stream)
                self._advance_cursor(op)
                self._all += op.changes
            elif stream.status not in RETRYABLE_STATUSES:
                self._record_unexpected(op, stream)

    def _open(self, client):
        if self._watched.endswith("/"):
            return client.events(
                "/v1/watch", {"items": [{"prefix": self._watched, "revision": self._after}]}, method="POST"
            )
        return client.events(config_path(self._watched), headers={"Last-Event-ID": str(self._after)})

    def _follow(self, stream, op):
        """Reads events until none has arrived for some time, or the node has stopped."""
        if stream.connection.sock:
            stream.connection.sock.settimeout(POLL_SECONDS * TIME_SCALE)
        with contextlib.suppress(OSError, http.client.HTTPException):
            for _ in range(self.rng.randrange(1, 50)):
                event = stream.next()
                if event is None or self.workload.stopping.is_set():
                    return
                assert int(event["id"]) == event["data"]["revision"], event
                op.changes.append(parse_change(event["data"]))

    def conclude(self, rest, revision):
        """Records all notifications as one operation, with the missing ones when the cluster had this revision."""
        combined = self._begin("watch", self._watched)
        combined.changes = self._all + rest.changes
        combined.until = rest.until or max([revision, *(change.revision for change in rest.changes)])
        combined.end, combined.outcome = time.monotonic(), OK


def parse_change(change):
    """A notification about one config."""
    return Release(
        change["address"], change["release"], change["revision"], None if change["deleted"] else change["sha256"]
    )
