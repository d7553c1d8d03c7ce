"""A node whose state is corrupt, or differs from those of the others, stops serving it and fetches another one."""

import collections
import contextlib
import http.client
import random
import time

import pytest

from harness.client import config_path, releases_path
from harness.node import TIME_SCALE, wait_until
from harness.state_file import edited_state, flip_bit

REVIEWED = "prod/shop/default/a.txt"
REPLACED = "config_center_state_replaced_timestamp_seconds"


def protect(client):
    """From now on, a publish of REVIEWED needs approvals."""
    client.publish(REVIEWED, b"reviewed")
    client.put("/v1/environments/prod", {"approvals": 2}, expect=200)


def was_replaced(node):
    return (node.data / "damaged-state/reason").exists()


def metrics_after_repair(node):
    serving = [record for record in node.records() if record["message"] == "serving"]
    node.metrics_port = serving[-1]["metrics_port"]  # the system chooses it at each start
    return node.metrics()


@pytest.mark.parametrize("leads", [False, True])
def test_node_with_other_results_fetches_the_state_of_the_majority(make_cluster, leads):
    cluster = make_cluster(raft_snapshot_entries=1)  # so its own snapshot is wrong, too
    protect(cluster.client(1))
    cluster.wait_converged()
    invalid = cluster[3]
    invalid.stop()
    with edited_state(invalid) as state:
        state.execute("UPDATE environment SET approvals = 0")
    invalid.start()
    chosen = 3 if leads else 1

    def chosen_node_leads():
        cluster.client(1).post("/v1/cluster/transfer", {"to": chosen})
        return cluster.leader() == chosen

    wait_until(chosen_node_leads, "the chosen node leads")
    assert not was_replaced(invalid)

    cluster.client(1).put(config_path(REVIEWED), b"not reviewed")

    wait_until(lambda: was_replaced(invalid), "it has set its state aside")
    cluster.wait_converged()
    assert cluster.client(3).read(REVIEWED, consistency="strong").body == b"reviewed"
    assert "majority" in (invalid.data / "damaged-state/reason").read_text()
    wait_until(lambda: invalid.log_since_start().count('"serving"') == 2, "it has logged that it serves again")
    assert metrics_after_repair(invalid)[REPLACED] > 0
    assert [cluster[number].metrics()[REPLACED] for number in (1, 2)] == [0, 0]


class Follower:
    """Flips bits in the files of a follower, and compares its answers with those of the leader."""

    KEYS = [f"dev/shop/default/{number}.txt" for number in range(4)]

    def __init__(self, cluster, rng):
        self.cluster, self.rng, self.flipped = cluster, rng, None
        leader = cluster.wait_leader()
        self.node, self.other = cluster[leader % 3 + 1], cluster.client(leader)
        self.published = collections.defaultdict(list, {REVIEWED: [b"reviewed"]})
        protect(self.other)
        for address in self.KEYS:
            self.publish(address)

    def publish(self, address):
        content = self.rng.randbytes(self.rng.choice([10, 100, 3000])).hex().encode()
        self.other.publish(address, content)
        self.published[address].append(content)

    def flip(self, running):
        """Returns whether the file belongs to the state, and not to the log."""
        in_state_file = self.rng.random() < 0.8
        files = self.node.data.glob("state.db*") if in_state_file else (self.node.data / "raft").rglob("*")
        # While the node runs, the -shm file is a part of its memory.
        files = sorted(file for file in files if file.is_file() and not (running and file.name.endswith("-shm")))
        while True:
            file = self.rng.choice(files)
            with contextlib.suppress(FileNotFoundError):
                if used := len(file.read_bytes().rstrip(b"\0")):
                    offset, bit = self.rng.randrange(used), self.rng.randrange(8)
                    flip_bit(file, offset, bit)
                    self.flipped = file, offset, bit
                    print(f"flipped bit {bit} of byte {offset} in {file.name}; running: {running}")
                    return in_state_file

    def serves_all_requests(self):
        """False if the node gives no answer to some request. Fails if it gives a wrong one."""
        client = self.cluster.client(self.node.number, timeout=30)
        try:
            for address, contents in self.published.items():
                response = client.get(config_path(address))
                if response.status >= 500:
                    return False
                # A follower may be behind. Only a node that says so may lack a config or the user.
                if response.status == 200 or "X-Config-Stale" not in response.headers:
                    assert response.body in contents, address
            for address, contents in self.published.items():
                response = client.get(config_path(address), query={"consistency": "strong"})
                if response.status >= 500 or (response.status != 200 and "X-Config-Stale" in response.headers):
                    return False
                assert response.body == contents[-1], address
            for path in ("/v1/environments", "/v1/users", releases_path(self.rng.choice(self.KEYS))):
                response = client.get(path, query={"consistency": "strong"})
                if response.status >= 500:
                    return False
                assert response.json() == self.other.get(path, query={"consistency": "strong"}).json(), path
            own, other = (caller.get("/v1/cluster", query={"checksum": "true"}) for caller in (client, self.other))
            if own.status >= 500 or own.json()["checksum"]["applied"] != other.json()["checksum"]["applied"]:
                return False
            assert own.json()["checksum"] == other.json()["checksum"]
            return True
        except OSError, http.client.HTTPException:
            return False
        finally:
            client.close()

    def recovers(self, seconds):
        """Whether it answers everything within this time, without help."""
        until = time.monotonic() + seconds
        wait_until(
            lambda: self.node.process.poll() is not None or time.monotonic() > until or self.serves_all_requests(),
            "it answers, or gives up",
            seconds,
        )
        return self.node.process.poll() is None and time.monotonic() <= until

    def repair_log(self):
        """Puts the bit back, which is fast. If that is not enough, the node joins again with an empty directory."""
        if self.node.process.poll() is not None:
            self.node.wait_for_exit()
            with contextlib.suppress(FileNotFoundError, ValueError):  # the node has renamed or shortened the file
                flip_bit(*self.flipped)
            self.node.start(wait=False)
            if self.recovers(3 * TIME_SCALE):
                return
        self.node.process.kill()
        self.node.wait_for_exit()
        self.node.wipe()
        self.node.start()
        self.cluster.wait_caught_up()


@pytest.mark.parametrize("flips", [5, pytest.param(1000, marks=pytest.mark.stress)])
def test_no_wrong_response_after_a_flipped_bit(make_cluster, seed, flips):
    rng = random.Random(seed)
    cluster = make_cluster(
        raft_snapshot_entries=50, raft_election_timeout=f"{TIME_SCALE}s", raft_heartbeat_interval="20ms"
    )
    follower = Follower(cluster, rng)
    node, outcomes = follower.node, collections.Counter()
    for _ in range(flips):
        follower.publish(rng.choice(follower.KEYS))
        wait_until(follower.serves_all_requests, "the follower has everything")
        end = rng.choice([node.kill, node.kill, node.stop])
        if rng.random() < 0.25:
            in_state_file = follower.flip(running=True)
            follower.serves_all_requests()
            node.kill()
        else:
            end()
            in_state_file = follower.flip(running=False)
        follower.other.put(config_path(REVIEWED), b"not reviewed", expect=403)
        node.start(wait=False)
        if follower.recovers(120 if in_state_file else 3 * TIME_SCALE):
            outcomes["replaced its state" if "the state is wrong" in node.log_since_start() else "continued"] += 1
        else:
            # A node does not repair its log. It may find an earlier flip only now.
            assert not in_state_file or "/raft" in node.log_since_start(), "it must repair its state by itself"
            outcomes["refused its log"] += 1
            follower.repair_log()
    cluster.wait_converged()
    print(f"{outcomes.total()} flipped bits, no wrong answer: {dict(outcomes)}")
