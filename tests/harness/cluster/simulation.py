"""Histories that are right by construction: clients of a config center that is only simulated, in simulated time."""

import bisect
import heapq
import itertools
import random

from harness.cluster.history import ABSENT, FAILED, OK, UNKNOWN, Operation, Release
from harness.cluster.register import State, step


class Simulation:
    """run() → (operations, final). Each operation takes effect at one moment between its start and its end. One with an
    unknown result can also take effect long after its client has given up, or never."""

    def __init__(self, seed, clients=8, operations=400, keys=3, unknown=0.05):
        self._rng = random.Random(seed)
        self._clients, self._count, self._unknown = clients, operations, unknown
        self._keys = [f"dev/simulated/default/k{number}" for number in range(keys)]
        self._final = {address: [] for address in self._keys}
        self._states = {address: State() for address in self._keys}
        self._revision = 0
        self._seen = {}  # (client, key) → the result of its last read
        self._latest = [0] * clients
        self._operations, self._events, self._ties = [], [], itertools.count()

    def run(self):
        for client in range(self._clients):
            self._at(self._rng.random(), lambda client=client: self._start(client))
        while self._events:
            self._now, _, event = heapq.heappop(self._events)
            event()
        return self._operations, self._final

    def _at(self, time, event):
        heapq.heappush(self._events, (time, next(self._ties), event))

    def _next_time(self):
        return self._now + self._rng.expovariate(1)

    def _start(self, client):
        if len(self._operations) == self._count:
            return
        address = self._rng.choice(self._keys)
        kind = self._rng.choices(["publish", "delete", "read", "read_at", "watch"], [10, 2, 8, 4, 4])[0]
        op = Operation(f"op{len(self._operations)}", client, kind, address, self._now)
        if kind == "publish":
            op.content = f"content of {op.id}"
        if op.mutates and self._rng.random() < 0.4:
            op.precondition = self._seen.get((client, address), ABSENT if kind == "publish" else None)
        if kind in ("read_at", "watch"):
            op.after = self._latest[client]
        if kind == "watch" and self._rng.random() < 0.5:
            op.address = address.rsplit("/", 1)[0] + "/"
        self._operations.append(op)
        if op.mutates and self._rng.random() < self._unknown:
            if self._rng.random() < 0.6:
                self._at(self._now + self._rng.expovariate(0.05), lambda: self._mutate(op, acknowledged=False))
            self._at(self._now + 10, lambda: self._start(client))
        else:
            self._at(self._next_time(), lambda: self._effect(op))

    def _effect(self, op):
        {
            "publish": self._mutate,
            "delete": self._mutate,
            "read": self._read,
            "read_at": self._read_at,
            "watch": self._watch,
        }[op.kind](op)
        self._at(self._next_time(), lambda: self._end(op))

    def _end(self, op):
        op.end = self._now
        if op.outcome == UNKNOWN:
            op.outcome = OK
        if op.outcome == OK:
            self._latest[op.client] = max(
                [self._latest[op.client], op.revision or 0, op.until or 0, *(change.revision for change in op.changes)]
            )
            if op.kind in ("publish", "read") and op.revision:
                self._seen[op.client, op.address] = op.revision
        self._at(self._next_time(), lambda: self._start(op.client))

    def _mutate(self, op, acknowledged=True):
        after = step(self._states[op.address], op)  # its outcome is unknown so far, and its revision open
        if after is None:
            op.outcome = FAILED if acknowledged else UNKNOWN
            return
        self._revision += self._rng.randrange(1, 4)
        state = self._states[op.address] = after._replace(revision=self._revision)
        self._final[op.address].append(Release(op.address, state.release_number, state.revision, state.content, op.id))
        if acknowledged:
            op.release_number, op.revision = state.release_number, state.revision

    def _read(self, op):
        state = self._states[op.address]
        op.release_number, op.revision, op.content = state.release_number or None, state.revision, state.content

    def _at_revision(self, address, revision):
        position = bisect.bisect_right(self._final[address], revision, key=lambda release: release.revision)
        return self._final[address][position - 1] if position else None

    def _read_at(self, op):
        release = self._at_revision(op.address, self._rng.randint(op.after, self._revision))
        op.revision = 0
        if release:
            op.release_number, op.revision, op.content = release.release_number, release.revision, release.content

    def _watch(self, op):
        until = self._rng.randint(op.after, self._revision)
        latest = [
            self._at_revision(address, until)
            for address in self._keys
            if address == op.address or op.address.endswith("/")
        ]
        op.changes = sorted((r for r in latest if r and r.revision > op.after), key=lambda r: r.revision)
        op.until = until
