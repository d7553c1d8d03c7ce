"""A cluster with a copy in Redis, under load while faults happen to either, and the checks afterwards."""

from harness.cluster.nemesis import judge
from harness.cluster.under_load import UnderLoad
from harness.edge_copy import Copy, next_message
from harness.node import wait_until

# Requests are counted, through Redis, and never too many.
COUNTING = {"limits_requests_per_user": 1_000_000}


class Edged(UnderLoad):
    """`group` has its copy in `redis`."""

    def __init__(self, group, redis, seed):
        super().__init__(group, seed)
        self.redis = redis
        self._subscription = None

    @property
    def copy(self):
        """The copy, read from the primary."""
        return Copy(self.redis.client())

    # --- position of the copy ---

    def status(self, number=None):
        """As a node sees it, or the leader."""
        return self.group.client(number or self.group.wait_leader()).get("/v1/edge", expect=200).json()

    def wait_behind(self, number=None):
        """Waits until this node reports that the copy is behind."""
        wait_until(lambda: "error" in self.status(number), "the copy is known not to go on", 60)

    def wait_caught_up(self):
        """Waits until the copy has everything from before this call. The cluster may be under load."""
        newest = self.group.newest()
        wait_until(
            lambda: int(self.copy.position().get("revision", 0)) >= newest, f"the copy has revision {newest}", 60
        )

    def subscribe(self):
        """From now on, subscribers of this primary must get a message for each change."""
        self._subscription = self.copy.subscribe()
        self._subscribed = self.group.newest()

    # --- checks ---

    def check(self):
        """After the load has ended, checks that clients saw a correct history, that the copy contains exactly the
        published configs, and that each node reports this. Subscribers must have received every change since then once
        and in order."""
        revision = judge(self.group, self.workload).revision
        self.wait_caught_up()
        assert self.copy.is_what_is_published(self.group.client(self.group.wait_leader()))
        for number in self.group.nodes:
            wait_until(
                lambda: (
                    (told := self.status(number))["lag_revisions"] == 0
                    and told["revision"] == revision
                    and "error" not in told
                ),
                f"node {number} says that the copy has everything",
            )
        if self._subscription:
            self._check_messages()
        print(
            f"the copy has everything up to revision {revision}; the longest wait for an answer: {self.longest_wait():.2f} s",
            flush=True,
        )

    def _check_messages(self):
        changes, told = self._changes(), []
        while not told or told[-1]["revision"] < changes[-1]["revision"]:
            told.append(next_message(self._subscription))
        assert told == changes[-len(told) :]
        assert len(told) >= sum(change["revision"] > self._subscribed for change in changes)

    def _changes(self):
        """All releases, according to the messages."""
        changes = [
            {"key": each.key, "revision": each.revision, "version": each.version, "deleted": each.content is None}
            for releases in self.workload.final().values()
            for each in releases
        ]
        return sorted(changes, key=lambda change: change["revision"])
