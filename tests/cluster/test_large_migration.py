"""The move of a large Apollo keeps the leader, and continues after an interruption."""

import time

import pytest

from harness.client import releases_path
from harness.command import Command
from harness.fake_apollo import FakeApollo
from harness.node import TIME_SCALE, wait_until

RELEASES, CONFIGS_PER_APPLICATION = 10, 20
MAX_MIGRATION_SECONDS = 3600  # seconds


def fill(apollo, count):
    settings = {f"service.setting.{index}": f"the value of setting {index}" for index in range(25)}  # about 1 KB
    for number in range(count):
        application, namespace = divmod(number, CONFIGS_PER_APPLICATION)
        for release in range(RELEASES):
            apollo.release(f"app{application}/default/part{namespace}", settings | {"release": f"{number}.{release}"})


@pytest.mark.parametrize("count", [1000, pytest.param(20_000, marks=pytest.mark.stress)])
def test_large_move_keeps_the_leader_and_continues_after_a_kill(make_cluster, tmp_path, count):
    cluster = make_cluster(raft_election_timeout=f"{TIME_SCALE}s", raft_heartbeat_interval="100ms")
    leader, term = cluster.wait_leader(), cluster.term()
    admin = cluster.client(leader)
    cli = Command(tmp_path / "home", cluster[leader % 3 + 1], CONFIG_CENTER_TOKEN=cluster.token)
    plan = tmp_path / "move.yaml"
    with FakeApollo() as apollo:
        fill(apollo, count)
        cli(
            "migrate",
            "plan",
            apollo.url,
            "--from",
            "apollo",
            "--to",
            "prod",
            "--plan",
            plan,
            timeout=MAX_MIGRATION_SECONDS,
        )
        started_at = time.monotonic()
        first = cli.start("migrate", "run", plan)
        try:
            wait_until(
                lambda: first.poll() is not None or admin.get("/v1/configs").json()["items"],
                "a first batch",
                MAX_MIGRATION_SECONDS,
            )
        finally:
            first.kill()
            first.communicate()
        moved = len(admin.items("/v1/configs", limit=1000))
        assert 0 < moved < count
        killed = time.monotonic()
        cli("migrate", "run", plan, timeout=MAX_MIGRATION_SECONDS)
    print(
        f"killed after {killed - started_at:.0f} s and {moved} configs; the rest and the proof: {time.monotonic() - killed:.0f} s"
    )
    print("memory of the nodes:", [node.resident_bytes() for node in cluster])

    configs = admin.items("/v1/configs", limit=1000)
    assert [config["release"] for config in configs] == [RELEASES] * count
    assert [item["author"] for item in admin.items(releases_path(configs[0]["address"]))] == [
        "apollo/apollo"
    ] * RELEASES
    cluster.wait_converged()
    assert (cluster.wait_leader(), cluster.term()) == (leader, term)
