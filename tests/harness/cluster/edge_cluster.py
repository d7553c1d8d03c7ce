"""A cluster with a copy in Redis, under load while faults happen to either, and the checks afterwards."""

from harness.cluster.nemesis import verify_history
from harness.cluster.under_load import ClusterUnderLoad
from harness.edge_copy import EdgeCopy, next_message
from harness.node import wait_until

# Requests are counted, through Redis, and never too many.
RATE_LIMIT_SETTINGS = {"limits_requests_per_user": 1_000_000}


class EdgeCluster(ClusterUnderLoad):
    """`cluster` has its copy in `redis`."""

    def __init__(self, cluster, redis, seed):
        super().__init__(cluster, seed)
        self.redis = redis
        self._subscription = None

    @property
    def copy(self):
        """The copy, read from the primary."""
        return EdgeCopy(self.redis.client())

    # --- position of the copy ---

    def status(self, number=None):
        """As a node sees it, or the leader."""
        return self.cluster.client(number or self.cluster.wait_leader()).get("/v1/edge", expect=200).json()

    def wait_behind(self, number=None):
        """Waits until this node reports that the copy is behind."""
        wait_until(lambda: "error" in self.status(number), "the copy is known not to go on", 60)

    def wait_caught_up(self):
        """Waits until the copy has everything from before this call. The cluster may be under load."""
        latest = self.cluster.latest_revision()
        wait_until(
            lambda: int(self.copy.position().get("revision", 0)) >= latest, f"the copy has revision {latest}", 60
        )

    def subscribe(self):
        """From now on, subscribers of this primary must get a message for each change."""
        self._subscription = self.copy.subscribe()
        self._subscribed = self.cluster.latest_revision()

    # --- checks ---

    def check(self):
        """After the load has ended, checks that clients saw a correct history, that the copy contains exactly the
        published configs, and that each node reports this. Subscribers must have received every change since then once
        and in order."""
        revision = verify_history(self.cluster, self.workload).revision
        self.wait_caught_up()
        assert self.copy.matches_published(self.cluster.client(self.cluster.wait_leader()))
        for number in self.cluster.nodes:
            wait_until(
                lambda: (
                    (status := self.status(number))["lag_revisions"] == 0
                    and status["revision"] == revision
                    and "error" not in status
                ),
                f"node {number} says that the copy has everything",
            )
        if self._subscription:
            self._check_messages()
        print(
            f"the copy has everything up to revision {revision}; the longest wait for an answer: {self.max_latency():.2f} s",
            flush=True,
        )

    def _check_messages(self):
        changes, reported = self._changes(), []
        while not reported or reported[-1]["revision"] < changes[-1]["revision"]:
            reported.append(next_message(self._subscription))
        assert reported == changes[-len(reported) :]
        assert len(reported) >= sum(change["revision"] > self._subscribed for change in changes)

    def _changes(self):
        """All releases, according to the messages."""
        changes = [
            {
                "key": release.address,
                "revision": release.revision,
                "version": release.release_number,
                "deleted": release.content is None,
            }
            for releases in self.workload.final().values()
            for release in releases
        ]
        return sorted(changes, key=lambda change: change["revision"])
