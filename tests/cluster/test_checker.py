"""Tests of the checker: it accepts correct histories and detects inserted errors."""

import contextlib
import dataclasses
import math
import random

import pytest

from harness.cluster.checker import check
from harness.cluster.history import ABSENT, FAILED, OK, UNKNOWN, Operation, Release, load, save
from harness.cluster.linearize import linearize
from harness.cluster.register import State, step
from harness.cluster.simulation import Simulation

ADDRESS = "dev/shop/default/a"
OTHER = "dev/shop/default/b"


class HistoryBuilder:
    """Builds a short history from operations with times (start, end)."""

    def __init__(self):
        self.operations, self.final = [], {}

    def _add(self, kind, times, **fields):
        start, end = times if isinstance(times, tuple) else (times, times + 0.5)
        op = Operation(
            id=f"op{len(self.operations)}",
            client=0,
            kind=kind,
            start=start,
            end=end,
            **{"address": ADDRESS, "outcome": OK, **fields},
        )
        self.operations.append(op)
        return op

    def publish(self, times, content, revision=None, release_number=None, happened=True, **fields):
        op = self._add("publish", times, content=content, revision=revision, release_number=release_number, **fields)
        return self._happened(op, content, revision, release_number) if happened and op.outcome == OK else op

    def delete(self, times, revision=None, release_number=None, **fields):
        op = self._add("delete", times, revision=revision, release_number=release_number, **fields)
        return self._happened(op, None, revision, release_number) if op.outcome == OK else op

    def _happened(self, op, content, revision, release_number):
        op.release_number = release_number or self._next(op)
        self.final.setdefault(op.address, []).append(Release(op.address, op.release_number, revision, content, op.id))
        return op

    def _next(self, op):
        releases = self.final.setdefault(op.address, [])
        return (releases[-1].release_number if releases else 0) + (op.kind == "publish")

    def took_effect(self, op, revision):
        """Adds an unanswered operation that took effect."""
        release_number = self._next(op)
        self.final[op.address].append(Release(op.address, release_number, revision, op.content, op.id))

    def read(self, times, content, revision, **fields):
        return self._add("read", times, content=content, revision=revision, **fields)

    def read_at(self, times, content, revision, after, **fields):
        return self._add("read_at", times, content=content, revision=revision, after=after, **fields)

    def watch(self, times, after, changes=(), until=None, **fields):
        reported = [release for releases in self.final.values() for release in releases if release.revision in changes]
        return self._add(
            "watch",
            times,
            after=after,
            until=until,
            changes=sorted(reported, key=lambda r: changes.index(r.revision)),
            **fields,
        )

    def problems(self):
        return list(check(self.operations, self.final))

    def passes(self):
        assert self.problems() == []

    def is_caught(self, words):
        assert words in "\n".join(self.problems())


@pytest.fixture
def builder():
    return HistoryBuilder()


# --- correct histories ---


def test_accepts_sequential_operations(builder):
    builder.read(0, None, 0)
    builder.publish(1, "a", 10)
    builder.read(2, "a", 10)
    builder.publish(3, "b", 12, precondition=10)
    builder.delete(4, 15)
    builder.read(5, None, 15)
    builder.publish(6, "c", 16, precondition=ABSENT)
    builder.read(7, "c", 16)
    builder.passes()


def test_accepts_any_order_of_concurrent_operations(builder):
    builder.publish((0, 10), "a", 11, release_number=2, happened=False)
    builder.publish((0, 10), "b", 10, release_number=1, happened=False)
    builder.final[ADDRESS] = [Release(ADDRESS, 1, 10, "b", "op1"), Release(ADDRESS, 2, 11, "a", "op0")]
    builder.read((1, 2), "b", 10)
    builder.read((3, 4), "a", 11)
    builder.passes()


@pytest.mark.parametrize("final_is_known", [True, False])
def test_accepts_an_unanswered_operation_that_took_effect_later(builder, final_is_known):
    late = builder.publish((0, math.inf), "late", outcome=UNKNOWN)
    builder.publish(1, "a", 10)
    builder.read(2, "a", 10)
    builder.took_effect(late, 20)
    builder.read(50, "late", 20)
    builder.passes() if final_is_known else None
    assert linearize(builder.operations) is None


@pytest.mark.parametrize("final_is_known", [True, False])
def test_accepts_an_unanswered_operation_without_effect(builder, final_is_known):
    for number in range(30):
        builder.publish((0, math.inf), f"never {number}", outcome=UNKNOWN)
    builder.publish(1, "a", 10)
    builder.read(2, "a", 10)
    builder.passes() if final_is_known else None
    assert linearize(builder.operations) is None


def test_accepts_a_missing_config_after_an_unanswered_deletion(builder):
    builder.publish(0, "a", 10)
    deletion = builder.delete((1, math.inf), outcome=UNKNOWN)
    builder.read(2, "a", 10)
    builder.took_effect(deletion, 11)
    builder.read(3, None, 11)
    builder.delete(4, outcome=FAILED)
    builder.publish(5, "b", 12, precondition=10, outcome=FAILED)
    builder.passes()


def test_accepts_watchers_that_skip_replaced_releases(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.publish(2, "c", 12, address=OTHER)
    builder.watch(3, 0, [11])
    builder.watch(3, 0, [11, 12], until=12, address="dev/shop/default/")
    builder.watch(3, 10, [], until=10)
    builder.watch(3, 11, [], until=12)
    builder.passes()


@pytest.mark.parametrize("unknown", [0, 0.05, 0.5])
def test_accepts_every_history_of_a_correct_server(unknown, seed):
    for number in range(40):
        rng = random.Random(f"{seed} {number}")
        simulation = Simulation(
            rng.random(),
            clients=rng.choice([1, 3, 8, 20]),
            keys=rng.choice([1, 2, 5]),
            operations=rng.choice([10, 100, 400]),
            unknown=unknown,
        )
        operations, final = simulation.run()
        assert list(check(operations, final)) == [], f"number {number}"


def test_accepts_a_correct_history_without_the_final_one():
    for seed in range(20):
        operations, _ = Simulation(seed, clients=4, operations=150, keys=1, unknown=0.03).run()
        assert linearize([op for op in operations if op.mutates or op.kind == "read"]) is None, seed


def _random_operation(rng, number):
    """A random operation with any result, also an impossible one."""
    start = rng.randrange(8)
    op = Operation(
        f"op{number}",
        number,
        rng.choice(["publish", "publish", "read", "delete"]),
        ADDRESS,
        start,
        start + rng.randrange(1, 6),
        rng.choice([OK, OK, OK, FAILED, UNKNOWN]),
    )
    if op.kind == "read":
        op.outcome, op.revision, op.content = (
            OK,
            *rng.choice([(0, None), (1, None), (1, "c0"), (1, "c1"), (2, "c1"), (2, "c2")]),
        )
        return op
    op.content = f"c{number}" if op.kind == "publish" else None
    op.precondition = rng.choice([None, None, ABSENT, 1, 2]) if op.kind == "publish" else rng.choice([None, 1])
    if op.outcome == OK:
        op.release_number = op.revision = rng.randrange(1, 4)
    if op.outcome == UNKNOWN:
        op.end = math.inf
    return op


def _has_valid_order(operations, state=State()):
    """The result of linearize(), computed by trying every order."""
    if all(op.outcome == UNKNOWN for op in operations):
        return True
    first_end = min(op.end for op in operations)
    for op in operations:
        if op.start <= first_end and (after := step(state, op)) is not None:
            if _has_valid_order([other for other in operations if other is not op], after):
                return True
    return False


def test_search_agrees_with_trying_every_order(seed):
    verdicts = {True: 0, False: 0}
    for number in range(20_000):
        rng = random.Random(f"{seed} {number}")
        operations = [_random_operation(rng, n) for n in range(rng.randrange(1, 7))]
        predicate = _has_valid_order(operations)
        assert (linearize(operations) is None) == predicate, f"number {number}: {[str(op) for op in operations]}"
        verdicts[predicate] += 1
    assert min(verdicts.values()) > 1000, verdicts


def test_checks_twenty_thousand_operations():
    operations, final = Simulation(7, clients=24, operations=20_000, keys=8, unknown=0.02).run()
    assert list(check(operations, final)) == []


def test_checks_twenty_thousand_operations_on_one_config():
    operations, final = Simulation(8, clients=24, operations=20_000, keys=1, unknown=0.02).run()
    assert list(check(operations, final)) == []


# --- incorrect histories ---


def test_detects_a_lost_write(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "lost", 11, release_number=2, happened=False)
    builder.publish(2, "b", 12)
    builder.is_caught("acknowledged and lost: publish dev/shop/default/a by client 0 at 1.0")


def test_detects_a_lost_write_without_a_final_history(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "lost", 11)
    read = builder.read(2, "a", 10)
    assert linearize(builder.operations).first is read


def test_detects_a_stale_strong_read(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.read(2, "a", 10)
    builder.is_caught("no order explains: read")


def test_detects_a_strong_read_that_the_next_one_contradicts(builder):
    builder.publish(0, "a", 10)
    builder.publish((1, 9), "b", 11)
    builder.read((2, 3), "b", 11)
    builder.read((4, 5), "a", 10)
    builder.is_caught("no order explains: read")


def test_detects_a_strong_read_of_a_future_value(builder):
    builder.publish(0, "a", 10)
    builder.read(1, "b", 11)
    builder.publish(2, "b", 11)
    builder.is_caught("no order explains: read")


def test_detects_a_publish_that_took_effect_twice(builder):
    builder.publish(0, "a", 10)
    twice = builder.publish(1, "b", 11)
    builder.took_effect(twice, 12)
    builder.is_caught("took effect 2 times")


def test_detects_a_lost_update(builder):
    """Two clients update revision 10, and both succeed."""
    builder.publish(0, "a", 10)
    builder.publish((1, 3), "b", 11, precondition=10)
    builder.publish((1, 3), "c", 12, precondition=10)
    builder.is_caught("no order explains: publish")


def test_detects_two_successful_creations(builder):
    builder.publish((0, 3), "a", 10, precondition=ABSENT)
    builder.publish((0, 3), "b", 11, precondition=ABSENT)
    builder.is_caught("no order explains: publish")


def test_detects_a_rejection_without_a_reason(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", precondition=10, outcome=FAILED)
    builder.read(2, "a", 10)
    builder.is_caught("no order explains: publish")


def test_detects_a_rejection_that_took_effect(builder):
    builder.publish(0, "a", 10)
    rejected = builder.publish(1, "b", precondition=9, outcome=FAILED)
    builder.took_effect(rejected, 11)
    builder.is_caught("was refused and took effect")


def test_detects_an_effect_of_a_change_without_one_according_to_the_nodes(builder):
    builder.publish(0, "a", 10)
    failed_requests = builder.publish((1, math.inf), "b", outcome=UNKNOWN, unchanged=True)
    builder.passes()
    builder.took_effect(failed_requests, 11)
    builder.is_caught("the nodes said that nothing was changed")


def test_detects_a_repeated_revision(builder):
    builder.publish(0, "a", 10)
    builder.publish((0, 1), "b", 10, address=OTHER)
    builder.is_caught("revision 10 is two things")


def test_detects_a_revision_older_than_a_previous_one(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 9, address=OTHER)
    builder.is_caught("revision 10 was there before this began")


def test_detects_a_revision_older_than_one_that_was_read(builder):
    builder.publish((0, 9), "a", 10)
    builder.read((1, 2), "a", 10)
    builder.publish((3, 9), "b", 9, address=OTHER)
    builder.is_caught("revision 10 was there before this began")


def test_detects_an_unanswered_change_with_a_revision_from_before_its_start(builder):
    builder.publish(0, "a", 10)
    late = builder.publish((1, math.inf), "b", outcome=UNKNOWN, address=OTHER)
    builder.took_effect(late, 9)
    builder.is_caught("revision 10 was there before this began")


def test_accepts_revisions_older_than_unreturned_ones(builder):
    builder.took_effect(builder.publish((0, math.inf), "late", outcome=UNKNOWN, address=OTHER), 12)
    builder.publish(1, "a", 10)
    builder.passes()


def test_detects_a_node_that_returns_older_data(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.read_at(2, "b", 11, after=0, node=1, run=1)
    builder.read_at(3, "a", 10, after=0, node=1, run=2)
    builder.read_at(3, "a", 10, after=0, node=2, run=1)
    builder.passes()
    builder.read_at(4, "a", 10, after=0, node=1, run=1)
    builder.is_caught("the node had Release(address='dev/shop/default/a', release_number=2")


def test_detects_a_node_that_returns_older_data_than_its_watcher_got(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.watch(2, 12, until=12, node=1, run=1)  # it returns the revision of the watcher
    builder.read_at(3, "a", 10, after=0, node=1, run=1)
    builder.passes()
    builder.watch(4, 10, [11], until=11, node=1, run=1)
    builder.watch(5, 9, [10], until=10, node=1, run=1)
    builder.is_caught("the node had revision 11 before this began")


def test_detects_a_response_that_differs_from_the_history(builder):
    op = builder.publish(0, "a", 10)
    builder.final[ADDRESS] = [Release(ADDRESS, 1, 10, "something else", op.id)]
    builder.is_caught("took effect as something else")


def test_detects_a_gap_in_the_final_history(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11, release_number=3)
    builder.is_caught("comes after version 1: Release(address='dev/shop/default/a', release_number=3")


def test_detects_releases_without_a_publish(builder):
    builder.final[ADDRESS] = [Release(ADDRESS, 1, 10, "a", None)]
    builder.is_caught("no client has done this")


def test_detects_a_repeated_notification(builder):
    builder.publish(0, "a", 10)
    builder.watch(1, 10, [10])
    builder.is_caught("told again of revision 10")


def test_detects_notifications_in_the_wrong_order(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11, address=OTHER)
    builder.watch(2, 0, [11, 10], until=11, address="dev/shop/default/")
    builder.is_caught("told of revision 10 after 11")


def test_detects_a_missing_notification(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11, address=OTHER)
    builder.watch(2, 0, [11], until=11, address="dev/shop/default/")
    builder.is_caught("not told of Release(address='dev/shop/default/a'")


def test_detects_a_notification_after_the_timeout(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.watch(2, 10, [], until=11)
    builder.is_caught("not told of")


def test_detects_a_notification_of_an_unknown_release(builder):
    builder.publish(0, "a", 10)
    watch = builder.watch(1, 0, [10])
    watch.changes = [dataclasses.replace(watch.changes[0], content="x")]
    builder.is_caught("told of what was never there")


def test_detects_a_read_older_than_its_minimum_revision(builder):
    builder.publish(0, "a", 10)
    builder.publish(1, "b", 11)
    builder.read_at(2, "a", 10, after=10)
    assert builder.problems() == []
    builder.read_at(3, "a", 10, after=12)
    builder.is_caught("is older than revision 12")


def test_detects_a_read_of_an_unknown_release(builder):
    builder.publish(0, "a", 10)
    builder.read_at(1, "x", 10, after=0)
    builder.is_caught("read what was never there")


class NoInjectionTarget(Exception):
    """This history has no place for the fault."""


def _pick(rng, positions):
    if not positions:
        raise NoInjectionTarget
    return rng.choice(positions)


def _inject_lost_write(rng, operations, final):
    """Removes an acknowledged latest release of a config."""
    acknowledged = {op.id for op in operations if op.outcome == OK}
    address = _pick(
        rng, [address for address in final if final[address] and final[address][-1].operation in acknowledged]
    )
    final[address].pop()


def _before(op, final):
    """The release before that of this operation."""
    if op.kind != "publish" or op.outcome != OK:
        return None
    position = next(position for position, release in enumerate(final[op.address]) if release.operation == op.id)
    return final[op.address][position - 1] if position else None


def _inject_stale_read(rng, operations, final):
    """A strong read returns the release before the one that it must see."""
    for op in rng.sample(operations, len(operations)):
        before = _before(op, final)
        if before is None or op.end > operations[-1].start - 1:
            continue
        operations.append(
            Operation(
                "stale",
                0,
                "read",
                op.address,
                op.end + 0.1,
                op.end + 0.2,
                OK,
                before.content,
                release_number=before.release_number,
                revision=before.revision,
            )
        )
        return
    raise NoInjectionTarget


def _inject_lost_update(rng, operations, final):
    """A publish with an outdated If-Match succeeds."""
    for op in rng.sample(operations, len(operations)):
        if (before := _before(op, final)) and before.release_number > 1:
            op.precondition = next(
                r.revision for r in final[op.address] if r.release_number == before.release_number - 1
            )
            return
    raise NoInjectionTarget


def _drop_notification(rng, operations, final):
    """Removes one change from the notifications of a watcher."""
    op = _pick(rng, [op for op in operations if op.kind == "watch" and op.changes])
    op.changes.remove(rng.choice(op.changes))


@pytest.mark.parametrize("plant", [_inject_lost_write, _inject_stale_read, _inject_lost_update, _drop_notification])
def test_detects_errors_inserted_into_a_correct_history(plant, seed):
    planted = 0
    for number in range(200):
        rng = random.Random(f"{seed} {number}")
        operations, final = Simulation(rng.random(), operations=400, unknown=0.05).run()
        with contextlib.suppress(NoInjectionTarget):
            plant(rng, operations, final)
            assert list(check(operations, final)), f"number {number}"
            planted += 1
        if planted == 25:
            return
    raise AssertionError(f"there was a place for it in {planted} of 200 histories only")


def test_history_round_trips(tmp_path):
    operations, final = Simulation(3).run()
    save(tmp_path / "history", operations, final)
    assert load(tmp_path / "history") == (
        operations,
        {address: releases for address, releases in final.items() if releases},
    )
