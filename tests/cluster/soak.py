#!/usr/local/lib/config-center-python/bin/python3
"""Tests groups with random schedules of faults for a given time, and checks each history.

  soak.py [MINUTES] [SEED]     one hour, and a seed of its own, when not given

Called by script/soak, which builds. The first schedule that is not passed ends it, with status 1; the logs of its nodes and
the history stay in the directory that it names, and the nodes' data where they had no small disks of their own: those are in
memory. Schedule N of a seed is always the same: SEED:N repeats it alone."""

import collections
import os
import pathlib
import random
import shutil
import sys
import tempfile
import time

sys.dont_write_bytecode = True

from harness.cluster.cluster import Cluster  # noqa: E402
from harness.cluster.nemesis import plan, run_with_faults  # noqa: E402
from harness.cluster.network import LoopbackNetwork, NamespaceNetwork  # noqa: E402

STEPS = 30


def schedule(seed, directory):
    """Runs one schedule on a new cluster, and returns the result."""
    rng = random.Random(seed)
    size = rng.choice([3, 3, 3, 5])
    root = os.getuid() == 0
    shape = {
        "clocks": rng.random() < 0.5,
        "disks": "112m" if root and rng.random() < 0.5 else None,
        "faulty_disks": rng.random() < 0.7,
        "delayed": rng.random() < 0.4,
        "raft_snapshot_entries": rng.choice([100, 500, 5000]),
    }
    majority_ratio = rng.choice([0, 0, 0.1, 0.6])
    print(f"schedule {seed}: {size} nodes, {shape}, {majority_ratio:.0%} of the faults may hit all", flush=True)
    network = NamespaceNetwork() if root and rng.random() < 0.7 else LoopbackNetwork()
    with network:
        cluster = Cluster(directory, size, network=network, **shape)
        try:
            cluster.start()
            return run_with_faults(
                cluster,
                seed,
                plan(seed, cluster, STEPS, majority_ratio=majority_ratio),
                keys=rng.choice([1, 4, 16]),
                writers=rng.choice([3, 6, 12]),
                readers=rng.choice([1, 4]),
                watchers=rng.choice([2, 6]),
            )
        finally:
            cluster.close()


def main(minutes="60", seed=None):
    seed = seed or str(random.randrange(1 << 32))
    seed, _, alone = seed.partition(":")
    end = time.monotonic() + 60 * float(minutes)
    kinds, operations, seconds, number = collections.Counter(), 0, 0, 0
    print(f"seed {seed}", flush=True)
    while number == 0 or not alone and time.monotonic() < end:
        name = f"{seed}:{alone or number}"
        directory = pathlib.Path(tempfile.mkdtemp(prefix="config-center-soak-"))
        try:
            verdict = schedule(name, directory)
        except BaseException:
            print(f"schedule {name} failed; what there is of it is in {directory}", flush=True)
            raise
        shutil.rmtree(directory)
        kinds += verdict.faults
        operations += sum(verdict.operations.values())
        seconds += verdict.seconds
        number += 1
    print(
        f"{number} schedules, {sum(kinds.values())} faults, {operations} operations, {operations / seconds:.0f}/s: nothing lost, all linearizable"
    )
    for (kind, role), count in sorted(kinds.items()):
        print(f"  {kind:12} of a {role:8} {count}")


if __name__ == "__main__":
    main(*sys.argv[1:])
