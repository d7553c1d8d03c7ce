"""Finds the secrets in the body of a snapshot."""

import json
from collections.abc import Iterable, Iterator, Sequence
from typing import Any


def secret_texts(body: bytes) -> Iterator[str]:
    """Yields each secret as the program gets it, and as it was written."""
    snapshot = json.loads(body)
    literals = snapshot.get("literals") or {}
    for parent, name, pointer in _secret_leaves(snapshot):
        value = parent[name]
        yield value if isinstance(value, str) else json.dumps(value)
        if pointer in literals:
            yield literals[pointer]


def omit_secrets(body: bytes) -> bytes | None:
    """Returns the content of a copy that lacks the secrets, or None if there are none."""
    snapshot = json.loads(body)
    omitted = []
    for parent, name, pointer in _secret_leaves(snapshot):
        parent[name] = "***"
        (snapshot.get("literals") or {}).pop(pointer, None)
        omitted.append(pointer)
    return json.dumps({"omitted": omitted, "snapshot": snapshot}).encode() if omitted else None


def takes_any(pointers: Sequence[str], unused_pointers: Iterable[str]) -> bool:
    """Returns whether one of the values is neither an unused key nor below one."""
    prefixes = tuple(f"{pointer}/" for pointer in unused_pointers)
    return not all(f"{pointer}/".startswith(prefixes) for pointer in pointers)


def _secret_leaves(snapshot: dict[str, Any]) -> Iterator[tuple[Any, Any, str]]:
    """Yields the parent, the name and the pointer of each secret scalar. Without a list of them, all are secret."""
    listed = snapshot.get("secrets")
    secrets = set(listed) if isinstance(listed, list) else {""}

    def walk(parent: Any, path: str, is_secret: bool) -> Iterator[tuple[Any, Any, str]]:
        for name, value in parent.items() if isinstance(parent, dict) else enumerate(parent):
            pointer = f"{path}/{str(name).replace('~', '~0').replace('/', '~1')}"
            if isinstance(value, (dict, list)):
                yield from walk(value, pointer, is_secret or pointer in secrets)
            elif value is not None and (is_secret or pointer in secrets):
                yield parent, name, pointer

    return walk(snapshot["values"], "", "" in secrets)
