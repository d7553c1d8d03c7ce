"""From JSON values to the program's type. Errors name the key, and never quote the value."""

import dataclasses
import datetime
import decimal
import enum
import pathlib
import types
import typing
from collections import abc
from collections.abc import Callable
from typing import Any, TypeVar

from ._errors import SettingsError

T = TypeVar("T")
Decode = Callable[[Any, str], Any]  # gets a JSON value and its key


class Number(float):
    """A JSON number that keeps its spelling, so that `version=1.10` can still become a text."""

    text: str

    def __init__(self, text: str) -> None:
        self.text = text


class Mismatch(ValueError):
    """A value does not fit its type."""


class Unchanged(dict[str, Any]):
    """The type for values that keep their Numbers, because they are decoded later."""


def decoder(kind: type[T]) -> Callable[[dict[str, Any]], T]:
    """Inspects the whole type now, so that an unsupported field fails the start instead of a later change."""
    origin = typing.get_origin(kind) or kind
    if origin in _SCALARS or origin in _COLLECTIONS:
        raise SettingsError(f"Cannot decode into {kind!r}: a config is a map. Use a dataclass, a model or dict.")
    decode = _compile(kind, {})
    return lambda values: typing.cast(T, decode(values, ""))


def reason_of(error: BaseException) -> str:
    if type(error).__name__ == "ValidationError" and type(error).__module__.startswith("pydantic_core"):
        from ._pydantic import describe

        return describe(error, "")
    if isinstance(error, ValueError) and str(error):
        return str(error)
    return f"{type(error).__name__}: {error}".removesuffix(": ")


def spelling(raw: Any) -> str | None:
    """The text of a string, a number or a boolean."""
    if isinstance(raw, bool):
        return "true" if raw else "false"
    if isinstance(raw, Number):
        return raw.text
    return str(raw) if isinstance(raw, str | int | float) else None


def plain(raw: Any) -> Any:
    """A deep copy with built-in types only."""
    if isinstance(raw, dict):
        return {name: plain(item) for name, item in raw.items()}
    if isinstance(raw, list):
        return [plain(item) for item in raw]
    return float(raw) if isinstance(raw, Number) else raw


def _is_number(raw: Any) -> bool:
    return isinstance(raw, int | float) and not isinstance(raw, bool)


# For each type: what the value must be, and a conversion that returns None or raises if it is not.
_SCALARS: dict[Any, tuple[str, Callable[[Any], Any]]] = {
    str: ("a text", spelling),
    bool: ("true or false", lambda raw: raw if isinstance(raw, bool) else None),
    int: ("an integer", lambda raw: int(raw) if _is_number(raw) and raw == int(raw) else None),
    float: ("a number", lambda raw: float(raw) if _is_number(raw) else None),
    decimal.Decimal: ("a number", lambda raw: decimal.Decimal(spelling(raw) or "")),
    pathlib.Path: ("a path", pathlib.Path),
    datetime.date: ("a date such as 2030-12-31", datetime.date.fromisoformat),
    datetime.time: ("a time such as 23:59:00", datetime.time.fromisoformat),
    datetime.datetime: (
        "a time such as 2030-12-31T23:59:00Z",
        lambda raw: datetime.datetime.fromisoformat(str.replace(raw, "Z", "+00:00")),  # Python 3.10 does not know Z
    ),
}
_COLLECTIONS = {list: list, abc.Sequence: list, tuple: tuple, set: set, frozenset: frozenset, abc.Set: frozenset}


def _compile(kind: Any, known: dict[type, Decode]) -> Decode:
    origin, arguments = typing.get_origin(kind) or kind, typing.get_args(kind)
    if kind is Any or kind is object:
        return lambda raw, key: plain(raw)
    if kind is Unchanged:
        return lambda raw, key: Unchanged(raw)
    if isinstance(kind, typing.NewType):
        return _compile(kind.__supertype__, known)
    if hasattr(origin, "__pydantic_validator__"):
        from ._pydantic import model_decoder

        return model_decoder(kind)
    if origin in _SCALARS:
        return _scalar(*_SCALARS[origin])
    if origin is typing.Literal:
        return _choice({spelling(getattr(value, "value", value)): value for value in arguments})
    if isinstance(kind, enum.EnumMeta):
        members: dict[Any, Any] = dict(kind.__members__)
        return _choice({spelling(member.value): member for member in members.values()}, members)
    if is_union(kind):
        return _union({member: _compile(member, known) for member in arguments if member is not type(None)}, arguments)
    if origin is tuple and arguments and arguments[-1] is not ...:
        return _tuple([_compile(item, known) for item in arguments])
    if origin in _COLLECTIONS:
        return _collection(_COLLECTIONS[origin], _compile(arguments[0] if arguments else Any, known))
    if origin in (dict, abc.Mapping):
        name, item = arguments or (str, Any)
        return _map(_scalar("an integer key", int) if name is int else _compile(name, known), _compile(item, known))
    if isinstance(kind, type) and dataclasses.is_dataclass(kind):
        return known.get(kind) or _dataclass(kind, known)
    raise SettingsError(f"Cannot decode into {kind!r}. Use a type that the README lists, or a pydantic model.")


def _scalar(expected: str, convert: Callable[[Any], Any]) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        try:
            value = convert(raw)
        except (ValueError, TypeError, ArithmeticError):
            value = None
        if value is None:
            raise Mismatch(f"{key} must be {expected}")
        return value

    return decode


def _choice(choices: dict[str | None, Any], aliases: dict[str | None, Any] | None = None) -> Decode:
    choices.pop(None, None)
    accepted = {**(aliases or {}), **choices}
    return _scalar(f"one of {', '.join(map(str, choices or accepted))}", lambda raw: accepted.get(spelling(raw)))


def _union(members: dict[Any, Decode], arguments: tuple[Any, ...]) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        if raw is None and type(None) in arguments:
            return None
        problems = []
        # First the value's own type. Last str, because it takes any scalar.
        for member in sorted(members, key=lambda member: (member is not type(raw), member is str)):
            try:
                return members[member](raw, key)
            except Mismatch as problem:
                problems.append(problem)
        raise problems[0]

    return decode


def _tuple(items: list[Decode]) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, list) or len(raw) != len(items):
            raise Mismatch(f"{key} must be a list of {len(items)} items")
        return tuple(item(raw[index], f"{key}[{index}]") for index, item in enumerate(items))

    return decode


def _collection(make: Callable[[Any], Any], item: Decode) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, list):
            raise Mismatch(f"{key} must be a list")
        return make(item(value, f"{key}[{index}]") for index, value in enumerate(raw))

    return decode


def _map(name: Decode, item: Decode) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, dict):
            raise Mismatch(f"{key} must be a map")
        return {name(text, join(key, text)): item(value, join(key, text)) for text, value in raw.items()}

    return decode


def _dataclass(kind: Any, known: dict[type, Decode]) -> Decode:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, dict):
            raise Mismatch(f"{key} must be a map")
        arguments = {}
        for field, decode_field in fields:
            name, hint = field.metadata.get("key", field.name), hints[field.name]
            required = field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
            nullable = hint is Any or (type(None) in typing.get_args(hint) and is_union(hint))
            if raw.get(name) is not None:
                arguments[field.name] = decode_field(raw[name], join(key, name))
            elif nullable and (required or name in raw):
                arguments[field.name] = None
            elif required and dataclasses.is_dataclass(hint):  # its fields can have defaults
                arguments[field.name] = decode_field({}, join(key, name))
            elif required:
                raise Mismatch(f"{join(key, name)} is missing")
        return kind(**arguments)

    known[kind] = decode  # a type can contain itself
    try:
        hints = typing.get_type_hints(kind)
    except NameError as error:
        raise SettingsError(f"Cannot decode into {kind!r}: {error}. Define the types at module level.") from None
    fields = [(field, _compile(hints[field.name], known)) for field in dataclasses.fields(kind) if field.init]
    return decode


def is_union(kind: Any) -> bool:
    return typing.get_origin(kind) in (typing.Union, types.UnionType)


def join(key: str, name: str) -> str:
    return f"{key}.{name}" if key else name
