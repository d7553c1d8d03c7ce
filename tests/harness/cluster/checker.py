"""Checks a history: did clients see a single config center that lost nothing and never returned older data?

check(operations, final) → a list of errors, one sentence each. `final` is {key: releases}: the complete history of
every config, read when all nodes were in sync again. The docstring of each check describes it. A history is correct if

* publishes, deletions and strong reads of each config are linearizable (linearize.py, register.py);
* revisions follow real time across configs, and none is used twice;
* the final history contains all acknowledged changes, no failed ones, and nothing twice;
* notifications of watchers have no gap, no repetition and no reversal, and reads respect their minimum revision;
* no node returns older data than before, as long as it runs."""

import bisect
import collections
import dataclasses

from harness.cluster.history import FAILED, OK, UNKNOWN, Release
from harness.cluster.linearize import linearize


def check(operations, final, skipped_releases=0):
    """After a restore, the versions of a new config begin above `skipped_releases`."""
    if skipped_releases:
        operations, final = _renumber(operations, final, skipped_releases)
    problems, resolved = [], list(_resolve_unknown(operations, final))
    problems += _check_durability(operations, final)
    problems += _check_final_histories(final)
    problems += _check_unique_revisions(operations, final)
    problems += _check_real_time_order(resolved)
    problems += _check_monotonic_reads(operations, final)
    problems += _check_reads(operations, final)
    problems += _check_watches(operations, final)
    problems += _check_linearizability(resolved)
    return problems


def _renumber(operations, final, skipped):
    def lower(item, **kwargs):
        return dataclasses.replace(item, release_number=item.release_number and item.release_number - skipped, **kwargs)

    operations = [lower(op, changes=[*map(lower, op.changes)]) for op in operations]
    return operations, {address: [*map(lower, releases)] for address, releases in final.items()}


def _check_linearizability(operations):
    """Checks each config separately: if each is linearizable, all of them are together."""
    by_address = collections.defaultdict(list)
    for op in operations:
        if op.mutates or op.kind == "read" and op.outcome == OK:
            by_address[op.address].append(op)
    for _, ops in sorted(by_address.items()):
        if stuck := linearize(ops):
            yield str(stuck)


def _resolve_unknown(operations, final):
    """Resolves unanswered operations with the final history: either they took effect as one of its releases, or never.
    That leaves few possibilities for the search."""
    effects = {release.operation: release for releases in final.values() for release in releases}
    for op in operations:
        if not op.mutates or op.outcome != UNKNOWN:
            yield op
        elif release := effects.get(op.id):
            yield dataclasses.replace(op, release_number=release.release_number, revision=release.revision)


def _observed_releases(operations, final):
    """(release, source) of everything that any client received."""
    for releases in final.values():
        for release in releases:
            yield release, "the final history"
    for op in operations:
        if op.outcome != OK:
            continue
        if op.kind == "watch":
            yield from ((change, op) for change in op.changes)
        elif op.revision:
            content = None if op.kind == "delete" else op.content
            yield Release(op.address, op.release_number, op.revision, content), op


def _check_unique_revisions(operations, final):
    """A revision belongs to one release of one config. A version has one revision, and another one if it was deleted."""
    by_revision, by_release_number = {}, {}
    for release, source in _observed_releases(operations, final):
        identity = (release.address, release.content)
        first, first_source = by_revision.setdefault(release.revision, (identity, source))
        if first != identity:
            yield f"revision {release.revision} is two things:\n    {first_source}\n    {source}"
        if release.release_number is None:
            continue
        first, first_source = by_release_number.setdefault(
            (release.address, release.release_number, release.content is None), (release.revision, source)
        )
        if first != release.revision:
            yield f"{release.address} version {release.release_number} has two revisions:\n    {first_source}\n    {source}"


def _check_final_histories(final):
    """Versions count from 1 without gaps. A deletion has the version that it deletes. Revisions increase."""
    for address, releases in final.items():
        release_number = 0
        for release in releases:
            if release.release_number != release_number + (release.content is not None):
                yield f"in the final history of {address} this comes after version {release_number}: {release}"
            release_number = release.release_number
        for before, after in zip(releases, releases[1:]):
            if before.revision >= after.revision:
                yield f"the final history of {address} goes back: {before}, {after}"


def _check_durability(operations, final):
    """Acknowledged changes are there unchanged, failed ones are not, and nothing is there twice."""
    by_operation = collections.defaultdict(list)
    for releases in final.values():
        for release in releases:
            by_operation[release.operation].append(release)
    for op in operations:
        if not op.mutates:
            continue
        releases = by_operation.pop(op.id, [])
        if len(releases) > 1:
            yield f"took effect {len(releases)} times: {op}"
        if op.outcome == OK and not releases:
            yield f"acknowledged and lost: {op}"
        if op.unchanged and releases:
            yield f"the nodes said that nothing was changed, and it took effect as {releases[0]}: {op}"
        if op.outcome == FAILED and releases:
            yield f"was refused and took effect as {releases[0]}: {op}"
        for release in releases:
            content = op.content if op.kind == "publish" else None
            if (release.address, release.content) != (op.address, content):
                yield f"took effect as something else, {release}: {op}"
            elif op.outcome == OK and (release.release_number, release.revision) != (op.release_number, op.revision):
                yield f"was acknowledged as another version than the final history has, {release}: {op}"
    for releases in by_operation.values():
        yield from (f"no client has done this: {release}" for release in releases)


def _check_real_time_order(operations):
    """After a client has seen a revision, all later changes of any config have a higher one, even if only the final history
    contains them. A revision that was not returned to its client does not count as seen."""
    reported = [op for op in operations if op.outcome == OK]
    ends = sorted(((op.end, seen, op) for op in reported if (seen := _max_seen_revision(op))), key=lambda item: item[0])
    latest, source_op, position = 0, None, 0
    for op in sorted((op for op in operations if op.mutates and op.revision is not None), key=lambda op: op.start):
        while position < len(ends) and ends[position][0] < op.start:
            if ends[position][1] > latest:
                _, latest, source_op = ends[position]
            position += 1
        if op.revision <= latest:
            yield f"revision {latest} was there before this began:\n    {source_op}\n    {op}"


def _check_monotonic_reads(operations, final):
    """A node never returns older data than before in the same run. A watcher may be ahead of the node."""
    histories = {address: _History(releases) for address, releases in final.items()}
    runs = collections.defaultdict(list)
    for op in operations:
        if op.outcome == OK and op.run is not None:
            runs[op.node, op.run].append(op)
    for ops in runs.values():
        ends = sorted(ops, key=lambda op: op.end)
        latest, source_op, position = 0, None, 0
        for op in sorted(ops, key=lambda op: op.start):
            while ends[position].end < op.start:
                if _min_node_revision(ends[position]) > latest:
                    latest, source_op = _min_node_revision(ends[position]), ends[position]
                position += 1
            if op.kind == "watch" and op.until is not None and op.until < latest:
                yield f"the node had revision {latest} before this began:\n    {source_op}\n    {op}"
            if op.kind in ("read", "read_at") and (existing := histories.get(op.address, _History([])).at(latest)):
                if existing.revision > (op.revision or 0):
                    yield f"the node had {existing} before this began:\n    {source_op}\n    {op}"


def _min_node_revision(op):
    """The revision that a node must have had to return this result. A response may also repeat the revision of a
    watcher that is ahead of the node."""
    until = op.until if op.until is not None and op.until > op.after else 0
    return max([op.revision or 0, until, *(change.revision for change in op.changes)])


def _max_seen_revision(op):
    return max([op.revision or 0, op.until or 0, *(change.revision for change in op.changes)])


class _History:
    """The final history of one config, with access by revision."""

    def __init__(self, releases):
        self._releases = releases
        self._revisions = [release.revision for release in releases]

    def at(self, revision):
        """The release that is the latest at a revision."""
        position = bisect.bisect_right(self._revisions, revision)
        return self._releases[position - 1] if position else None

    def has(self, release):
        position = bisect.bisect_left(self._revisions, release.revision)
        if position == len(self._revisions):
            return False
        existing = self._releases[position]
        return (existing.revision, existing.content) == (
            release.revision,
            release.content,
        ) and release.release_number in (
            None,
            existing.release_number,
        )


def _check_reads(operations, final):
    """Every read, strong or not, returns an existing release that is not older than the requested revision."""
    histories = {address: _History(releases) for address, releases in final.items()}
    for op in operations:
        if op.kind not in ("read", "read_at") or op.outcome != OK:
            continue
        history = histories.get(op.address, _History([]))
        if op.revision and not history.has(Release(op.address, op.release_number, op.revision, op.content)):
            yield f"read what was never there: {op}"
        latest = history.at(op.after)
        if latest and latest.revision > (op.revision or 0):
            yield f"is older than revision {op.after}, at which there was {latest}: {op}"


def _check_watches(operations, final):
    """A watcher gets existing releases, newer than what it has (no repetition), in order (no reversal), including
    everything that is the latest at the revision up to which it was notified (no gap). Replaced releases may be
    skipped."""
    histories = {address: _History(releases) for address, releases in final.items()}
    for op in operations:
        if op.kind != "watch" or op.outcome != OK:
            continue
        before = op.after
        reported = {}
        for change in op.changes:
            history = histories.get(change.address, _History([]))
            if not _watches(op, change.address):
                yield f"told of {change.address}, which it does not watch: {op}"
            if not history.has(change):
                yield f"told of what was never there, {change}: {op}"
            if change.revision <= op.after:
                yield f"told again of revision {change.revision}: {op}"
            elif change.revision <= before:
                yield f"told of revision {change.revision} after {before}: {op}"
            before = reported[change.address] = change.revision
        if op.until is None:
            continue
        if before > op.until:
            yield f"told of revision {before}, beyond {op.until}: {op}"
        for address in histories:
            latest = histories[address].at(op.until) if _watches(op, address) else None
            if latest and latest.revision > op.after and reported.get(address, 0) < latest.revision:
                yield f"not told of {latest}: {op}"


def _watches(op, address):
    return address == op.address or op.address.endswith("/") and address.startswith(op.address)
