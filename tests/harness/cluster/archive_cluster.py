"""A cluster with an archive, under load while faults happen to either, and the checks afterwards."""

from harness.archive_rows import ArchiveRows
from harness.client import releases_path
from harness.cluster.history import OK
from harness.cluster.nemesis import verify_history
from harness.cluster.under_load import ClusterUnderLoad
from harness.command import Command
from harness.node import wait_until

# Settings of nodes that delete old history as soon as the archive has it.
SHORT_RETENTION = {"history_releases": 3, "history_audit": "1s"}


class ArchiveCluster(ClusterUnderLoad):
    """`cluster` has `postgres` as its archive."""

    def __init__(self, cluster, postgres, seed):
        super().__init__(cluster, seed)
        self.postgres = postgres

    # --- position of the archive ---

    def status(self, number=None):
        """As a node sees it, or the leader."""
        return self.cluster.client(number or self.cluster.wait_leader()).get("/v1/archive", expect=200).json()

    def wait_initialized(self):
        """Waits until the tables exist and contain the initial data of the cluster."""
        wait_until(
            lambda: self.postgres.sql("SELECT to_regclass('config_center.position')") != [(None,)],
            "the archive is begun",
            60,
        )
        self.wait_caught_up()

    def wait_behind(self, number=None):
        """Waits until this node reports that the archive is behind."""
        wait_until(lambda: "error" in self.status(number), "the archive is known not to go on", 60)

    def wait_caught_up(self):
        """Waits until the archive has everything from before this call. The cluster may be under load."""
        latest = self.cluster.latest_revision()
        wait_until(lambda: self._archived("revision") >= latest, f"the archive has revision {latest}", 120)

    def _archived(self, column):
        [[number]] = self.postgres.sql(f"SELECT COALESCE(max({column}), 0) FROM config_center.position")
        return int(number)

    # --- checks ---

    def check(self):
        """After the load has ended, checks that clients saw a correct history, that the archive has every release and
        every audit record once and in order, and that each node reports this."""
        verify_history(self.cluster, self.workload)
        self.wait_caught_up()
        client = self.cluster.client(self.cluster.wait_leader())
        reported = client.items("/v1/audit", limit=1000)
        wait_until(lambda: self._archived("audit") >= reported[0]["id"], "the archive has all audit records", 60)
        for number in self.cluster.nodes:
            report = self.verify(number)
            assert report["equal"] and report["differences"] == [], report
        rows = ArchiveRows.load(self.postgres)
        rows.assert_complete()
        rows.assert_contains(
            [
                (op.address, op.release_number, op.revision)
                for op in self.workload.operations
                if op.kind == "publish" and op.outcome == OK
            ]
        )
        for address in self.workload.keys:
            rows.assert_matches_history(address, client.items(releases_path(address), limit=1000))
        rows.assert_matches_audit(reported)
        print(
            f"{len(rows.releases)} releases and {len(rows.audit)} audit records archived, each once; "
            f"the longest wait for an answer: {self.max_latency():.2f} s",
            flush=True,
        )
        return rows

    def verify(self, number):
        """The output of `cluster archive verify` on this node."""
        command = Command(self.cluster.directory / "home", self.cluster[number], CONFIG_CENTER_TOKEN=self.cluster.token)
        return command.json("cluster", "archive", "verify")
