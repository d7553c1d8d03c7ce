"""Faults of nodes. Each fault starts on some nodes and ends. Afterwards only the effects that the cluster must repair
itself remain."""

import signal

from harness.cluster.cluster import ELECTION_TIMEOUT
from harness.cluster.log_tail import last_batch
from harness.machine import fill_disk
from harness.node import TIME_SCALE, wait_until

DAY = 86_400
MIN_FAULT_SECONDS = 0.5 * ELECTION_TIMEOUT / 1000  # seconds, in which clients notice
ELECTION = 2.5 * ELECTION_TIMEOUT / 1000  # after this time, disconnected nodes have elected another leader


class Fault:
    min_seconds = MIN_FAULT_SECONDS  # seconds that it lasts
    is_destructive = (
        False  # deletes acknowledged data: affects one node at a time, and only when all nodes have everything
    )

    def __init__(self, cluster, nodes, rng):
        self.cluster, self.nodes, self.rng = cluster, [cluster[number] for number in nodes], rng
        self.numbers = list(nodes)

    @classmethod
    def is_supported(cls, cluster):
        return True

    def begin(self):
        raise NotImplementedError

    def took_effect(self):
        """Whether it can be seen by now that it happened; it will be soon."""
        return True

    def end(self):
        raise NotImplementedError


class Kill(Fault):
    """kill -9"""

    def begin(self):
        for node in self.nodes:
            node.kill()

    def end(self):
        for node in self.nodes:
            node.start(wait=False)


class Restart(Fault):
    """SIGTERM; the node must stop with status 0"""

    def begin(self):
        for node in self.nodes:
            node.signal(signal.SIGTERM)
        for node in self.nodes:
            status = node.wait_for_exit()
            started = any(record["message"] == "serving" for record in node.records(since_start=True))
            assert status == 0 or status == -signal.SIGTERM and not started, (
                f"node {node.number} ended with status {status}"
            )

    def end(self):
        for node in self.nodes:
            node.start(wait=False)


class Pause(Fault):
    """SIGSTOP for longer than the election timeout"""

    min_seconds = ELECTION

    def begin(self):
        for node in self.nodes:
            node.pause()

    def took_effect(self):
        return all(node.state() == "T" for node in self.nodes)

    def end(self):
        for node in self.nodes:
            node.resume()


class _NetworkFault(Fault):
    min_seconds = ELECTION

    @classmethod
    def is_supported(cls, cluster):
        return cluster.network.supports_partitions and len(cluster.nodes) > 1

    def others(self):
        return [number for number in self.cluster.nodes if number not in self.numbers]

    def took_effect(self):
        return self.cluster.network.packets_lost() > 0

    def end(self):
        self.cluster.network.heal()


class Partition(_NetworkFault):
    """drops all packets between these nodes and the others, or between any two if it affects all"""

    def begin(self):
        if self.others():
            self.cluster.network.isolate(self.numbers)
        else:
            self.cluster.network.drop_packets(self.numbers, self.numbers)


class DropInbound(_NetworkFault):
    """drops all packets to these nodes"""

    def begin(self):
        self.cluster.network.drop_packets(self.others() or self.numbers, self.numbers)


class DropOutbound(_NetworkFault):
    """drops all packets from these nodes"""

    def begin(self):
        self.cluster.network.drop_packets(self.numbers, self.others() or self.numbers)


class PacketLoss(_NetworkFault):
    """30 % of all packets are lost, from and to them"""

    def begin(self):
        all_nodes = list(self.cluster.nodes)
        self.cluster.network.drop_packets(self.numbers, all_nodes, 30)
        self.cluster.network.drop_packets(all_nodes, self.numbers, 30)


class Delay(Fault):
    """delays data on connections to these nodes by 200 ms in each direction"""

    min_seconds = ELECTION

    @classmethod
    def is_supported(cls, cluster):
        return all(node.proxy for node in cluster)

    def begin(self):
        self._before = [node.proxy.delay(200) for node in self.nodes]

    def took_effect(self):
        return all(node.proxy.delay(200) > before for node, before in zip(self.nodes, self._before))

    def end(self):
        for node in self.nodes:
            node.proxy.delay(0)


class ThinLink(Fault):
    """connections to these nodes carry 10 or 100 kB/s in each direction"""

    min_seconds = ELECTION

    @classmethod
    def is_supported(cls, cluster):
        return all(node.proxy for node in cluster)

    def begin(self):
        self._speed = self.rng.choice([10_000, 100_000])
        self._before = [node.proxy.limit(self._speed) for node in self.nodes]

    def took_effect(self):
        return all(node.proxy.limit(self._speed) > before for node, before in zip(self.nodes, self._before))

    def end(self):
        for node in self.nodes:
            node.proxy.limit(0)


class ClockJump(Fault):
    """sets the wall clock forward by a minute to three days, and back again"""

    @classmethod
    def is_supported(cls, cluster):
        return all(node.clock for node in cluster)

    def begin(self):
        for node in self.nodes:
            node.set_clock(self.rng.choice([-1, 1]) * self.rng.choice([60, 3600, 3 * DAY]))

    def end(self):
        for node in self.nodes:
            node.set_clock(0)


class ClockDrift(Fault):
    """the monotonic clock is too fast and then too slow, by 5 or 20 %. It ends by itself, during the next faults"""

    @classmethod
    def is_supported(cls, cluster):
        return all(node.clock for node in cluster)

    def begin(self):
        for node in self.nodes:
            node.clock.drift(self.rng.choice([5, 20]), 4 * ELECTION)

    def end(self):
        pass


class _DiskFault(Fault):
    min_seconds = ELECTION

    @classmethod
    def is_supported(cls, cluster):
        return all(node.faulty_disk for node in cluster)

    def disturb(self, disk):
        raise NotImplementedError

    def begin(self):
        self._before = self._faulted_sync_count()
        for node in self.nodes:
            self.disturb(node.faulty_disk)

    def took_effect(self):
        """At one node: while the leader cannot write, the others may get nothing to write."""
        return self._faulted_sync_count() > self._before

    def _faulted_sync_count(self):
        return sum(node.faulty_disk.faulted_sync_count() for node in self.nodes)

    def end(self):
        for node in self.nodes:
            node.faulty_disk.heal()


class SlowDisk(_DiskFault):
    """each sync takes 50 to 500 ms"""

    def disturb(self, disk):
        disk.set_sync_delay(self.rng.choice([50, 150, 500]) * TIME_SCALE)


class HungDisk(_DiskFault):
    """syncs neither end nor fail"""

    def disturb(self, disk):
        disk.hang()


class FailingDisk(_DiskFault):
    """syncs fail with EIO"""

    def begin(self):
        self.cluster.wait_serving(self.numbers)  # a node does not start on such a disk
        super().begin()

    def disturb(self, disk):
        disk.fail()


class FullDisk(Fault):
    """not a byte is left on the disk"""

    @classmethod
    def is_supported(cls, cluster):
        return all(node.disk for node in cluster)

    def begin(self):
        self._fillers = [fill_disk(node.disk) for node in self.nodes]

    def took_effect(self):
        """The node knows of it, if it answers."""
        unaware = [
            node
            for node, number in zip(self.nodes, self.numbers)
            if (status := self.cluster.fetch_status(number)) is not None and "error" not in status
        ]
        for node in unaware:  # a starting node frees its reserve of disk space
            fill_disk(node.disk)
        return not unaware

    def end(self):
        for filler in self._fillers:
            filler.unlink(missing_ok=True)


class Wipe(Fault):
    """kill -9, and the data directory is deleted"""

    is_destructive = True

    @classmethod
    def is_supported(cls, cluster):
        return len(cluster.nodes) > 1

    def begin(self):
        for node in self.nodes:
            node.kill()
            node.wipe()

    def end(self):
        for node in self.nodes:
            node.start(wait=False)


class CorruptTail(Fault):
    """kill -9, and a changed bit in the last complete write of the log: the node reports the damage and does not start.
    With an empty data directory it joins again"""

    is_destructive = True

    @classmethod
    def is_supported(cls, cluster):
        return len(cluster.nodes) > 1

    def begin(self):
        for node, (segment, content, last) in zip(self.nodes, kill_and_read_tails(self.cluster, self.nodes)):
            corrupt = bytearray(content)
            corrupt[self.rng.randrange(last.start, last.end)] ^= 1 << self.rng.randrange(8)
            segment.write_bytes(corrupt)
            reason = node.expect_start_failure()
            assert "corrupt" in reason and str(segment) in reason, reason
            node.wipe()

    def end(self):
        for node in self.nodes:
            node.start(wait=False)


class TornTail(Fault):
    """kill -9 during a write, so the log ends with an incomplete one: the node starts, and reports what it removes,
    which was never acknowledged"""

    def begin(self):
        for segment, content, last in kill_and_read_tails(self.cluster, self.nodes):
            write = content[last.start : last.end]
            segment.write_bytes(content[: last.end] + write[: self.rng.randrange(8, len(write))])

    def end(self):
        for node in self.nodes:
            node.start(wait=False)
            wait_until(lambda: "dropped an unfinished write" in node.log_since_start(), f"node {node.number} starts")


def kill_and_read_tails(cluster, nodes):
    """Kills the nodes and returns last_batch() of each."""
    while True:
        cluster.wait_serving([node.number for node in nodes])
        wait_until(lambda: all(map(last_batch, nodes)), "the nodes write to their logs")
        for node in nodes:
            node.kill()
        if all(found := [last_batch(node) for node in nodes]):
            return found
        for node in nodes:  # it has begun a segment in between, as after a snapshot, and not written to it
            node.start(wait=False)


PARTIAL = [SlowDisk, HungDisk, FailingDisk, ThinLink, ClockDrift]  # the node runs, and reaches the others
NON_DESTRUCTIVE = [
    Kill,
    Restart,
    Pause,
    Partition,
    DropInbound,
    DropOutbound,
    PacketLoss,
    Delay,
    ClockJump,
    FullDisk,
    TornTail,
    *PARTIAL,
]
ALL = [*NON_DESTRUCTIVE, Wipe, CorruptTail]
