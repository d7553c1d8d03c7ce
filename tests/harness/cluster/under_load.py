"""A group that writes to a server beside it, which clients use while something happens to either."""

import contextlib
import os
import time

from harness.cluster.history import UNKNOWN
from harness.cluster.workload import Reader, Streamer, Workload, Writer
from harness.node import wait_until

# The maximum number of seconds for a response: shorter than the leader's timeout for such a server, and than its
# absence.
RESPONSE_TIMEOUT = 2.5

# How many seconds a server is absent in a test. For a longer run: CONFIG_CENTER_TEST_AWAY=60.
OUTAGE_SECONDS = float(os.environ.get("CONFIG_CENTER_TEST_AWAY", 4))


class ClusterUnderLoad:
    def __init__(self, cluster, seed):
        self.cluster, self._seed = cluster, seed
        self.workload, self._allow_node_failures = None, False

    @contextlib.contextmanager
    def load(self, keys=8, writers=6, readers=4, allow_node_failures=False):
        """Clients publish, delete, read and watch through all nodes. Each must get an immediate response every time.
        With `allow_node_failures` they retry on other nodes, and no acknowledged change is lost."""
        self.workload = Workload(
            self.cluster,
            self._seed,
            keys=keys,
            writers=writers,
            readers=readers,
            watchers=2,
            streamers=2,
            **({} if allow_node_failures else {"timeout": RESPONSE_TIMEOUT}),
        )
        self._allow_node_failures = allow_node_failures
        self.workload.start()
        try:
            self.wait_for_progress()
            yield
            self.wait_for_progress()
        finally:
            self.workload.stopping.set()
        self.workload.stop()
        if not allow_node_failures:
            assert self.workload.failed_requests == [], (
                f"of {len(self.workload.operations)} some were not answered: {self.workload.failed_requests[:10]}"
            )

    def wait_for_progress(self):
        """Checks that clients publish, delete and read several times from now on without waiting for the affected
        server. If no node fails, watchers also get responses, or new changes on an existing stream."""
        since, latest = (
            time.monotonic(),
            max((op.revision or 0 for op in self.workload.operations if op.mutates), default=0),
        )

        def wait_for_progress(client):
            times = 3 if isinstance(client, (Writer, Reader)) else 0 if self._allow_node_failures else 1
            return sum(
                op.outcome != UNKNOWN and op.start > since for op in client.operations[-200:]
            ) >= times or is_notified(client)

        def is_notified(client):
            return isinstance(client, Streamer) and any(
                change.revision > latest for op in client.operations[-2:] for change in op.changes
            )

        def all_progress():
            self.cluster.check_running()
            return all(map(wait_for_progress, self.workload.clients))

        wait_until(all_progress, "clients are answered", 60)

    def hold(self, seconds):
        """Keeps the current state for some time while clients continue."""
        end = time.monotonic() + seconds
        self.wait_for_progress()
        while time.monotonic() < end:
            time.sleep(0.1)
            self.cluster.check_running()
        self.wait_for_progress()

    def max_latency(self):
        """The longest time in seconds of a publish, deletion or read."""
        return max(
            op.end - op.start
            for client in self.workload.clients
            if isinstance(client, (Writer, Reader))
            for op in client.operations
            if op.outcome != UNKNOWN
        )
