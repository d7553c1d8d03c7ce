"""Injects faults into a cluster by a schedule derived from a seed, and checks what its clients saw."""

import collections
import dataclasses
import random
import time

from harness.cluster import faults
from harness.cluster.checker import check
from harness.cluster.cluster import ELECTION_TIMEOUT
from harness.cluster.history import save
from harness.cluster.workload import Workload
from harness.node import wait_until

TIMEOUT = ELECTION_TIMEOUT / 1000  # seconds


@dataclasses.dataclass
class Step:
    kind: type
    count: int  # of nodes that it happens to
    leader: bool  # whether the leader is among them
    wide: bool  # may affect a majority
    hold: float  # seconds until it ends
    gap: float  # seconds until the next step
    rng: int  # the seed for its random choices

    def __str__(self):
        return f"{self.kind.__name__} of {self.count}{' with the leader' if self.leader else ''} for {self.hold:.2f} s"


def plan(seed, cluster, length, kinds=faults.ALL, majority_ratio=0.0):
    """Creates `length` steps. Most affect a minority of the nodes; a part of them, `majority_ratio`, may affect all."""
    rng = random.Random(seed)
    possible = [(kind, leader) for kind in kinds if kind.is_supported(cluster) for leader in (True, False)]
    size, minority = len(cluster.nodes), max(1, (len(cluster.nodes) - 1) // 2)
    order, steps = [], []
    while len(steps) < length:
        order = order or rng.sample(possible, len(possible))  # uses each kind once before repeating any
        kind, leader = order.pop()
        wide = not kind.is_destructive and size > minority and rng.random() < majority_ratio
        count = 1 if kind.is_destructive else rng.randint(minority + 1, size) if wide else rng.randint(1, minority)
        hold = kind.min_seconds + rng.choice([0, rng.uniform(0, TIMEOUT)])
        steps.append(
            Step(kind, count, leader, wide, hold, rng.choice([0, rng.uniform(0, TIMEOUT)]), rng.randrange(1 << 32))
        )
    return steps


class Nemesis:
    """Runs the steps of a plan one after the other while `workload` uses the cluster, which must accept changes while
    only a minority is affected. `done` counts the steps by (kind, whether the leader was affected)."""

    def __init__(self, cluster, steps, workload, log=print):
        self.cluster, self.steps, self.workload, self.log = cluster, steps, workload, log
        self.done = collections.Counter()
        self._started_at = time.monotonic()

    def run(self):
        for step in self.steps:
            self._execute(step)
            time.sleep(step.gap)

    def _execute(self, step):
        self.cluster.check_running()
        if step.kind.is_destructive:  # the other nodes must have what this one loses
            self.cluster.wait_caught_up()
        # A fault of a majority may start at any time, also during the start of a node; one of a minority affects only
        # healthy nodes.
        leader = self.cluster.leader() if step.wide else self.cluster.wait_leader()
        rng = random.Random(step.rng)
        fault = step.kind(self.cluster, self._victims(step, leader, rng), rng)
        if not step.wide:
            self.cluster.wait_serving(fault.numbers)
        self.log(f"{time.monotonic() - self._started_at:7.2f} s  {step}: nodes {fault.numbers}")
        try:
            fault.begin()
            started = time.monotonic()
            time.sleep(step.hold)
            wait_until(fault.took_effect, f"{step} takes effect")
            if len(fault.numbers) <= (len(self.cluster.nodes) - 1) // 2:
                wait_for_changes(self.workload, started, f"{step}: the others go on")
        finally:
            fault.end()
        self.done[step.kind.__name__, "leader" if leader in fault.numbers else "follower"] += 1
        if step.kind.is_destructive:
            self.cluster.wait_caught_up()

    def _victims(self, step, leader, rng):
        numbers = rng.sample(list(self.cluster.nodes), len(self.cluster.nodes))
        if leader is not None:
            numbers.remove(leader)
            numbers.insert(0 if step.leader else len(numbers), leader)
        return sorted(numbers[: step.count])


@dataclasses.dataclass
class Verdict:
    faults: collections.Counter  # (kind, leader or follower) → in how many steps
    operations: collections.Counter  # (kind, outcome) → how many
    seconds: float
    silence: float  # the longest without an acknowledged change
    revision: int

    def hit_leaders_and_followers(self, kinds):
        return self.faults.keys() == {(kind.__name__, role) for kind in kinds for role in ("leader", "follower")}

    def __str__(self):
        kinds = ", ".join(f"{kind} of a {role} {count}" for (kind, role), count in sorted(self.faults.items()))
        acknowledged = sum(count for (kind, outcome), count in self.operations.items() if outcome == "ok")
        return (
            f"{self.faults.total()} faults ({kinds}), "
            f"{sum(self.operations.values())} operations, {acknowledged} answered, {acknowledged / self.seconds:.0f}/s; "
            f"{self.seconds:.1f} s, {self.silence:.2f} s at most without a change; linearizable up to revision {self.revision}"
        )


def run_with_faults(cluster, seed, steps, **load):
    """Runs one schedule under load: injects faults, ends them, waits until all nodes are in sync, and checks the
    history. If that fails, the schedule is in the directory of the cluster."""
    print(f"{len(cluster.nodes)} nodes, seed {seed}", flush=True)
    workload = Workload(cluster, seed, **load).start()
    nemesis = Nemesis(cluster, steps, workload)
    try:
        nemesis.run()
        cluster.wait_caught_up()
        wait_for_changes(workload)  # the cluster accepts changes again
    finally:
        workload.stopping.set()
    workload.stop()
    return verify_history(cluster, workload, nemesis.done)


def wait_for_changes(workload, since=None, description="changes are acknowledged"):
    """Until some that began after that, or from now on, are acknowledged."""
    since = since or workload.now()
    wait_until(lambda: workload.acknowledged(since) >= 3, description, 60)


def verify_history(cluster, workload, done=None, skipped_releases=0):
    revision = cluster.wait_converged()
    workload.drain(revision)
    operations, final = workload.operations, workload.final()
    problems = check(operations, final, skipped_releases)
    if problems:
        save(cluster.directory / "history", operations, final)
        (cluster.directory / "problems").write_text("\n".join(problems))
        raise AssertionError(
            f"{len(problems)} problems, all of them in {cluster.directory}:\n" + "\n".join(problems[:20])
        )
    counts = collections.Counter((op.kind, op.outcome) for op in operations)
    assert counts["publish", "ok"] > 0 and counts["read", "ok"] > 0 and counts["watch", "ok"] > 0, counts
    verdict = Verdict(collections.Counter(done), counts, workload.duration, workload.max_write_gap(), revision)
    print(verdict, flush=True)
    return verdict
