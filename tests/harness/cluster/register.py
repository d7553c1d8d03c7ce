"""The sequential specification of a single config, for checking histories."""

from typing import NamedTuple

from harness.cluster.history import ABSENT, OK, UNKNOWN


class State(NamedTuple):
    release_number: int = 0
    revision: int | None = 0  # None: a release whose revision was not returned to any client
    content: str | None = None  # None: not there

    def __str__(self):
        description = (
            "nothing" if self.release_number == 0 else f"version {self.release_number}, revision {self.revision}"
        )
        return description + (", deleted" if self.release_number and self.content is None else "")


def step(state, operation):
    """The state after the operation, or None if its result is impossible in this state."""
    return _steps[operation.kind](state, operation)


def _publish(state, op):
    if op.outcome not in (OK, UNKNOWN):
        return state if _can_reject(state, op.precondition) else None
    return _next(state, op, state.release_number + 1, op.content) if _can_accept(state, op.precondition) else None


def _delete(state, op):
    exists = state.content is not None
    if op.outcome not in (OK, UNKNOWN):
        return state if not exists or _can_reject(state, op.precondition) else None
    return _next(state, op, state.release_number, None) if exists and _can_accept(state, op.precondition) else None


def _read(state, op):
    if op.content != state.content or op.release_number not in (None, state.release_number):
        return None
    if None in (op.revision, state.revision) or op.revision == state.revision:
        return state
    return None


def _next(state, op, release_number, content):
    if op.release_number not in (None, release_number):
        return None
    if op.revision is not None and state.revision is not None and op.revision <= state.revision:
        return None
    return State(release_number, op.revision, content)


def _can_accept(state, precondition):
    if precondition is None:
        return True
    if precondition == ABSENT:
        return state.content is None
    return state.content is not None and state.revision in (None, precondition)


def _can_reject(state, precondition):
    if precondition is None:
        return False
    if precondition == ABSENT:
        return state.content is not None
    return state.content is None or state.revision is None or state.revision != precondition


_steps = {"publish": _publish, "delete": _delete, "read": _read}
