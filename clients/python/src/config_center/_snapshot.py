"""A snapshot as the server sends it."""

import contextlib
import json
from dataclasses import dataclass

from ._values import Node, build_node


@dataclass(frozen=True, repr=False)
class RawSnapshot:
    body: bytes
    cursor: str
    revision: int
    sources: tuple[str, ...]
    secret: bool
    values: Node
    in_progress: bool = False
    rollback: bool = False
    omitted: tuple[str, ...] = ()
    """Has the JSON Pointers of the secrets that a copy on disk lacks."""


def parse_snapshot(body: bytes) -> RawSnapshot | None:
    """Returns None if the body is not a snapshot."""
    with contextlib.suppress(ValueError, TypeError, KeyError, AttributeError, OverflowError, RecursionError):
        payload = json.loads(body)
        cursor, values = payload["cursor"], payload["values"]
        if cursor and isinstance(cursor, str) and isinstance(values, dict):
            revision, sources = int(payload.get("revision", 0)), tuple(payload.get("sources", ()))
            root = build_node(values, payload.get("literals") or {}, payload.get("formats") or {}, "json")
            secret, in_progress = bool(payload.get("secret")), bool(payload.get("in_progress"))
            rollback = bool(payload.get("rollback"))
            return RawSnapshot(body, cursor, revision, sources, secret, root, in_progress, rollback)
    return None
