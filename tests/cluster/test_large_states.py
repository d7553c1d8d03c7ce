"""States that are too large to be copied each time the log is compacted (`raft.copied_state`)."""

import pytest

ADDRESS = "dev/shop/default/{}.txt"


@pytest.mark.parametrize("leads", [False, True])
def test_node_that_lost_its_state_fetches_it_from_another(make_cluster, leads):
    cluster = make_cluster(raft_copied_state=0, raft_snapshot_entries=50)
    writer = cluster.client(1)
    for number in range(300):
        writer.publish(ADDRESS.format(number % 10), b"%d" % number)
    leader = cluster.wait_leader()
    lost = leader if leads else leader % 3 + 1
    cluster[lost].kill()
    for file in cluster[lost].data.glob("state.db*"):
        file.unlink()
    other = cluster.client(lost % 3 + 1)
    revision = other.publish(ADDRESS.format("meanwhile"), b"x")["revision"]
    cluster[lost].start()
    for number in range(290, 300):
        assert cluster.client(lost).read(ADDRESS.format(number % 10), min_revision=revision).body == b"%d" % number
    cluster.wait_converged()
