"""The values of a snapshot, and how the type of a field reads one. docs/reference/client-protocol.md has the rules."""

from __future__ import annotations

import decimal
import json
import math
import re
from collections.abc import Callable, Collection, Iterable, Mapping
from dataclasses import dataclass
from typing import Any

from ._keys import KeyUsage

_DECIMAL = re.compile(r"[+-]?(\d+\.?\d*|\.\d+)([eE][+-]?\d{1,4})?", re.ASCII)
_NOT_FINITE = {"yaml": r"[+-]?\.(inf|Inf|INF)|\.(nan|NaN|NAN)", "toml": r"[+-]?(inf|nan)"}
_YAML_BOOLEANS = {"y": True, "yes": True, "on": True, "n": False, "no": False, "off": False}
_UNTYPED_BOOLEANS = {**_YAML_BOOLEANS, "true": True, "t": True, "1": True, "false": False, "f": False, "0": False}


class DecodeError(ValueError):
    """A value does not fit its type. The message names the key, and never quotes the value."""


@dataclass(frozen=True, repr=False)
class Node:
    """A value of a config. The methods `as_*` return None if the value cannot be read as that type."""

    key: str
    """Names the value in messages, such as `pool.hosts[0]`."""
    pointer: str
    """Its JSON Pointer. Unlike the key, it tells the name `a.b` from a nested one."""
    format: str
    value: Any
    """A scalar, None, a list of nodes or a dict of nodes."""
    text: str | None = None
    """A scalar as it is written."""

    @property
    def is_untyped(self) -> bool:
        return self.format in ("env", "properties")

    def to_builtin(self) -> Any:
        if isinstance(self.value, dict):
            return {name: member.to_builtin() for name, member in self.value.items()}
        return [item.to_builtin() for item in self.value] if isinstance(self.value, list) else self.value

    def as_text(self) -> str | None:
        return self.text

    def as_bool(self) -> bool | None:
        if isinstance(self.value, bool):
            return self.value
        words = _UNTYPED_BOOLEANS if self.is_untyped else _YAML_BOOLEANS if self.format == "yaml" else {}
        return words.get((self.text or "").lower())

    def as_decimal(self) -> decimal.Decimal | None:
        if type(self.value) is int:
            return decimal.Decimal(self.value)
        text = (self.text or "").strip()
        if type(self.value) is float:
            return decimal.Decimal(text if _DECIMAL.fullmatch(text) else repr(self.value))
        return decimal.Decimal(text) if self.is_untyped and _DECIMAL.fullmatch(text) else None

    def as_int(self) -> int | None:
        number = self.as_decimal()
        return int(number) if number is not None and number.is_finite() and number == int(number) else None

    def as_float(self) -> float | None:
        if self.text and self.format in _NOT_FINITE and re.fullmatch(_NOT_FINITE[self.format], self.text):
            return float(self.text.replace(".", ""))
        number = self.as_decimal()
        return None if number is None or (number.is_finite() and math.isinf(number)) else float(number)

    def as_list(self) -> list[Node] | None:
        if not self.is_untyped or self.text is None:
            return self.value if isinstance(self.value, list) else None
        text = self.text.strip()
        if text.startswith("["):
            return self._parse_json().as_list()
        items = [item.strip() for item in text.split(",")] if text else []
        return [
            Node(f"{self.key}[{index}]", f"{self.pointer}/{index}", self.format, item, item)
            for index, item in enumerate(items)
        ]

    def as_map(self) -> dict[str, Node] | None:
        value = self._parse_json().value if self.is_untyped and self.text is not None else self.value
        return value if isinstance(value, dict) else None

    def find_choice(self, choices: Iterable[Any]) -> int | None:
        """Returns the index of the scalar that this value can be read as, and prefers one of its own type."""
        for index, choice in sorted(enumerate(choices), key=lambda entry: type(entry[1]) is not type(self.value)):
            read = READERS.get(type(choice))
            if read and read(self) == choice:
                return index
        return None

    def _parse_json(self) -> Node:
        try:
            value = json.loads(self.text or "", parse_float=lambda text: (float(text), text))
        except ValueError:
            value = None
        return build_node(value, {}, {}, self.format, self.key, self.pointer)


READERS: dict[type, Callable[[Node], Any]] = {
    str: Node.as_text,
    bool: Node.as_bool,
    int: Node.as_int,
    float: Node.as_float,
}

Decoder = Callable[[Node, KeyUsage], Any]
"""Returns the typed value, and notes which keys its fields take. Raises DecodeError."""


def build_node(
    value: Any, literals: Mapping[str, str], formats: Mapping[str, str], format: str, key: str = "", pointer: str = ""
) -> Node:
    """Joins the members `values`, `literals` and `formats` of a snapshot. A tuple is a number with its text."""
    format = formats.get(pointer, format)

    def child(value: Any, key: str, name: str) -> Node:
        token = name.replace("~", "~0").replace("/", "~1")
        return build_node(value, literals, formats, format, key, f"{pointer}/{token}")

    if isinstance(value, dict):
        return Node(
            key, pointer, format, {name: child(item, join_key(key, name), name) for name, item in value.items()}
        )
    if isinstance(value, list):
        return Node(
            key, pointer, format, [child(item, f"{key}[{index}]", str(index)) for index, item in enumerate(value)]
        )
    if isinstance(value, tuple):
        return Node(key, pointer, format, *value)
    if value is None or isinstance(value, str):
        return Node(key, pointer, format, value, value)
    return Node(key, pointer, format, value, literals.get(pointer) or json.dumps(value))


def match_names(members: Mapping[str, Node], names: Collection[str], *, ignore_case: bool = False) -> dict[str, Node]:
    """Returns the members, renamed to the fields in `names` that they fill. An exact match comes first.

    The keys of untyped formats also match regardless of case, `_` and `-`.
    """
    free = [name for name in names if name not in members]
    matched = {}
    for key, member in members.items():
        if key not in names and (member.is_untyped or ignore_case):
            normalize = _relax if member.is_untyped else str.lower
            if name := next((name for name in free if normalize(name) == normalize(key)), None):
                free.remove(name)
                key = name
        matched[key] = member
    return matched


def filling_key(member: Node | None) -> str | None:
    """Returns the key of a field's member, unless it is missing or null."""
    return member.key if member and member.value is not None else None


def note_unused(keys: KeyUsage, members: Iterable[Node]) -> None:
    for member in members:
        keys.unused.append(member.key)
        keys.unread_pointers.add(member.pointer)


def _relax(name: str) -> str:
    return name.lower().replace("_", "").replace("-", "")


def join_key(key: str, name: str) -> str:
    return f"{key}.{name}" if key else name
