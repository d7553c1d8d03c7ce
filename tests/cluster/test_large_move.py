"""The move of a large Apollo keeps the leader, and continues after an interruption."""

import time

import pytest

from harness.client import releases
from harness.command import Command
from harness.node import SLOWNESS, wait_until
from harness.old_apollo import OldApollo

RELEASES, CONFIGS_OF_APPLICATION = 10, 20
LONGEST_MOVE = 3600  # seconds


def fill(apollo, count):
    settings = {f"service.setting.{each}": f"the value of setting {each}" for each in range(25)}  # about 1 KB
    for number in range(count):
        application, namespace = divmod(number, CONFIGS_OF_APPLICATION)
        for release in range(RELEASES):
            apollo.release(f"app{application}/default/part{namespace}", settings | {"release": f"{number}.{release}"})


@pytest.mark.parametrize("count", [1000, pytest.param(20_000, marks=pytest.mark.stress)])
def test_large_move_keeps_the_leader_and_continues_after_a_kill(make_group, tmp_path, count):
    group = make_group(raft_election_timeout=f"{SLOWNESS}s", raft_heartbeat_interval="100ms")
    leader, term = group.wait_leader(), group.term()
    admin = group.client(leader)
    cli = Command(tmp_path / "home", group[leader % 3 + 1], CONFIG_CENTER_TOKEN=group.token)
    plan = tmp_path / "move.yaml"
    with OldApollo() as apollo:
        fill(apollo, count)
        cli("apply", apollo.url, "--from", "apollo", "--to", "prod", "--plan", plan, timeout=LONGEST_MOVE)
        began = time.monotonic()
        first = cli.start("apply", plan)
        try:
            wait_until(
                lambda: first.poll() is not None or admin.get("/v1/configs").json()["items"],
                "a first batch",
                LONGEST_MOVE,
            )
        finally:
            first.kill()
            first.communicate()
        moved = len(admin.items("/v1/configs", limit=1000))
        assert 0 < moved < count
        killed = time.monotonic()
        cli("apply", plan, timeout=LONGEST_MOVE)
    print(
        f"killed after {killed - began:.0f} s and {moved} configs; the rest and the proof: {time.monotonic() - killed:.0f} s"
    )
    print("memory of the nodes:", [each.resident() for each in group])

    configs = admin.items("/v1/configs", limit=1000)
    assert [each["release"] for each in configs] == [RELEASES] * count
    assert [each["author"] for each in admin.items(releases(configs[0]["address"]))] == ["apollo/apollo"] * RELEASES
    group.wait_one()
    assert (group.wait_leader(), group.term()) == (leader, term)
