"""Finds the keys that have changed since the start, among those that the program only reads then."""

import json
from collections.abc import Iterator

from ._settings import Settings
from ._values import Node

MAX_REPORTED = 20


class RestartKeys:
    def __init__(self, settings: Settings) -> None:
        self._settings = settings
        self._prefixes = tuple(f"{key}." for key in settings.restart_keys)
        self._first: set[tuple[str, str]] | None = None
        self._changed: set[str] = set()

    def update(self, values: Node) -> list[str]:
        """Takes each applied snapshot. Returns the keys to report, and logs those that are new among them."""
        leaves = set(self._find_leaves(values))
        if self._first is None:
            self._first = leaves
        earlier, self._changed = self._changed, {key for key, _ in leaves ^ self._first}
        if added := sorted(self._changed - earlier):
            message = "%s: these keys have changed, and need a restart: %s"
            self._settings.logger.warning(message, self._settings.application, ", ".join(added))
        return sorted(self._changed)[:MAX_REPORTED]

    def _find_leaves(self, node: Node) -> Iterator[tuple[str, str]]:
        if isinstance(node.value, dict):
            for member in node.value.values():
                yield from self._find_leaves(member)
        elif node.value is not None and f"{node.key}.".startswith(self._prefixes):
            yield node.key, json.dumps(node.to_builtin(), sort_keys=True)
