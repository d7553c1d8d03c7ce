"""Which keys the fields of a type have taken, and what that says about a misspelled key."""

from __future__ import annotations

import re
from dataclasses import dataclass, field

MAX_REPORTED = 200
MAX_NAMED = 3  # The reason of a refusal is short, and must have room for both kinds of keys.


@dataclass
class KeyUsage:
    """A decoder fills it for one snapshot."""

    unused: list[str] = field(default_factory=list)
    unread_pointers: set[str] = field(default_factory=set)
    """Has the JSON Pointers of the unused keys whose values cannot reach the program in any other way."""
    fields: dict[tuple[str, str], str | None] = field(default_factory=dict)
    """Has the key that has filled each field, or None, by the key of the field's map and the field's name."""

    def note_field(self, parent: str, name: str, key: str | None) -> None:
        """A field can have several sources, and has a key if any of them has one."""
        self.fields[parent, name] = key or self.fields.get((parent, name))

    def merge(self, other: KeyUsage) -> None:
        self.unused += other.unused
        self.unread_pointers |= other.unread_pointers
        for (parent, name), key in other.fields.items():
            self.note_field(parent, name, key)

    def to_report(self) -> list[str] | None:
        """Returns None for a type without fields, which takes every key."""
        return sorted(set(self.unused))[:MAX_REPORTED] if self.fields or self.unused else None

    def find_misspelling(self, applied: KeyUsage) -> str | None:
        """Returns the reason for a refusal if a field has lost its key, and a new key is unused."""
        lost = sorted({old for name, key in self.fields.items() if not key and (old := applied.fields.get(name))})
        known = set(map(_without_indexes, applied.unused))
        new = sorted({key for key in self.unused if _without_indexes(key) not in known})
        if not lost or not new:
            return None
        gone = f"{', '.join(lost[:MAX_NAMED])} {'are' if lost[1:] else 'is'} gone"
        return f"{gone}, and no field takes the new {'keys' if new[1:] else 'key'} {', '.join(new[:MAX_NAMED])}"


def _without_indexes(key: str) -> str:
    """An unused key that moves with its item is not new."""
    return re.sub(r"\[\d+\]", "[]", key)
