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
Decoder = Callable[[Any, str], Any]  # gets a JSON value and its key


class RawNumber(float):
    """A JSON number that keeps its spelling, so that `version=1.10` can still become a text."""

    text: str

    def __init__(self, text: str) -> None:
        self.text = text


class DecodeError(ValueError):
    """A value does not fit its type."""


class RawValues(dict[str, Any]):
    """The type for values that keep their RawNumbers, because they are decoded later."""


def make_decoder(kind: type[T]) -> Callable[[dict[str, Any]], T]:
    """Inspects the whole type now, so that an unsupported field fails the start instead of a later change."""
    origin = typing.get_origin(kind) or kind
    if origin in _SCALARS or origin in _COLLECTIONS:
        raise SettingsError(f"Cannot decode into {kind!r}: a config is a map. Use a dataclass, a model or dict.")
    decode = _compile(kind, {})
    return lambda values: typing.cast(T, decode(values, ""))


def refusal_reason(error: BaseException) -> str:
    if type(error).__name__ == "ValidationError" and type(error).__module__.startswith("pydantic_core"):
        from ._pydantic import format_validation_error

        return format_validation_error(error, "")
    if isinstance(error, ValueError) and str(error):
        return str(error)
    return f"{type(error).__name__}: {error}".removesuffix(": ")


def scalar_text(raw: Any) -> str | None:
    """The text of a string, a number or a boolean."""
    if isinstance(raw, bool):
        return "true" if raw else "false"
    if isinstance(raw, RawNumber):
        return raw.text
    return str(raw) if isinstance(raw, str | int | float) else None


def to_builtin(raw: Any) -> Any:
    """A deep copy with built-in types only."""
    if isinstance(raw, dict):
        return {name: to_builtin(item) for name, item in raw.items()}
    if isinstance(raw, list):
        return [to_builtin(item) for item in raw]
    return float(raw) if isinstance(raw, RawNumber) else raw


def _is_number(raw: Any) -> bool:
    return isinstance(raw, int | float) and not isinstance(raw, bool)


# For each type: what the value must be, and a conversion that returns None or raises if it is not.
_SCALARS: dict[Any, tuple[str, Callable[[Any], Any]]] = {
    str: ("a text", scalar_text),
    bool: ("true or false", lambda raw: raw if isinstance(raw, bool) else None),
    int: ("an integer", lambda raw: int(raw) if _is_number(raw) and raw == int(raw) else None),
    float: ("a number", lambda raw: float(raw) if _is_number(raw) else None),
    decimal.Decimal: ("a number", lambda raw: decimal.Decimal(scalar_text(raw) or "")),
    pathlib.Path: ("a path", pathlib.Path),
    datetime.date: ("a date such as 2030-12-31", datetime.date.fromisoformat),
    datetime.time: ("a time such as 23:59:00", datetime.time.fromisoformat),
    datetime.datetime: (
        "a time such as 2030-12-31T23:59:00Z",
        lambda raw: datetime.datetime.fromisoformat(str.replace(raw, "Z", "+00:00")),  # Python 3.10 does not know Z
    ),
}
_COLLECTIONS = {list: list, abc.Sequence: list, tuple: tuple, set: set, frozenset: frozenset, abc.Set: frozenset}


def _compile(kind: Any, cache: dict[type, Decoder]) -> Decoder:
    origin, arguments = typing.get_origin(kind) or kind, typing.get_args(kind)
    if kind is Any or kind is object:
        return lambda raw, key: to_builtin(raw)
    if kind is RawValues:
        return lambda raw, key: RawValues(raw)
    if isinstance(kind, typing.NewType):
        return _compile(kind.__supertype__, cache)
    if hasattr(origin, "__pydantic_validator__"):
        from ._pydantic import model_decoder

        return model_decoder(kind)
    if origin in _SCALARS:
        return _scalar_decoder(*_SCALARS[origin])
    if origin is typing.Literal:
        return _choice_decoder({scalar_text(getattr(value, "value", value)): value for value in arguments})
    if isinstance(kind, enum.EnumMeta):
        members: dict[Any, Any] = dict(kind.__members__)
        return _choice_decoder({scalar_text(member.value): member for member in members.values()}, members)
    if is_union(kind):
        return _union_decoder(
            {member: _compile(member, cache) for member in arguments if member is not type(None)}, arguments
        )
    if origin is tuple and arguments and arguments[-1] is not ...:
        return _tuple_decoder([_compile(item, cache) for item in arguments])
    if origin in _COLLECTIONS:
        return _collection_decoder(_COLLECTIONS[origin], _compile(arguments[0] if arguments else Any, cache))
    if origin in (dict, abc.Mapping):
        name, item = arguments or (str, Any)
        return _map_decoder(
            _scalar_decoder("an integer key", int) if name is int else _compile(name, cache), _compile(item, cache)
        )
    if isinstance(kind, type) and dataclasses.is_dataclass(kind):
        return cache.get(kind) or _dataclass_decoder(kind, cache)
    raise SettingsError(f"Cannot decode into {kind!r}. Use a type that the README lists, or a pydantic model.")


def _scalar_decoder(expected: str, convert: Callable[[Any], Any]) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        try:
            value = convert(raw)
        except (ValueError, TypeError, ArithmeticError):
            value = None
        if value is None:
            raise DecodeError(f"{key} must be {expected}")
        return value

    return decode


def _choice_decoder(choices: dict[str | None, Any], aliases: dict[str | None, Any] | None = None) -> Decoder:
    choices.pop(None, None)
    accepted = {**(aliases or {}), **choices}
    return _scalar_decoder(
        f"one of {', '.join(map(str, choices or accepted))}", lambda raw: accepted.get(scalar_text(raw))
    )


def _union_decoder(members: dict[Any, Decoder], arguments: tuple[Any, ...]) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        if raw is None and type(None) in arguments:
            return None
        errors = []
        # First the value's own type. Last str, because it takes any scalar.
        for member in sorted(members, key=lambda member: (member is not type(raw), member is str)):
            try:
                return members[member](raw, key)
            except DecodeError as error:
                errors.append(error)
        raise errors[0]

    return decode


def _tuple_decoder(items: list[Decoder]) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, list) or len(raw) != len(items):
            raise DecodeError(f"{key} must be a list of {len(items)} items")
        return tuple(item(raw[index], f"{key}[{index}]") for index, item in enumerate(items))

    return decode


def _collection_decoder(factory: Callable[[Any], Any], item: Decoder) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, list):
            raise DecodeError(f"{key} must be a list")
        return factory(item(value, f"{key}[{index}]") for index, value in enumerate(raw))

    return decode


def _map_decoder(name: Decoder, item: Decoder) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, dict):
            raise DecodeError(f"{key} must be a map")
        return {name(text, join_key(key, text)): item(value, join_key(key, text)) for text, value in raw.items()}

    return decode


def _dataclass_decoder(kind: Any, cache: dict[type, Decoder]) -> Decoder:
    def decode(raw: Any, key: str) -> Any:
        if not isinstance(raw, dict):
            raise DecodeError(f"{key} must be a map")
        arguments = {}
        for field, decode_field in fields:
            name, hint = field.metadata.get("key", field.name), hints[field.name]
            required = field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
            nullable = hint is Any or (type(None) in typing.get_args(hint) and is_union(hint))
            if raw.get(name) is not None:
                arguments[field.name] = decode_field(raw[name], join_key(key, name))
            elif nullable and (required or name in raw):
                arguments[field.name] = None
            elif required and dataclasses.is_dataclass(hint):  # its fields can have defaults
                arguments[field.name] = decode_field({}, join_key(key, name))
            elif required:
                raise DecodeError(f"{join_key(key, name)} is missing")
        return kind(**arguments)

    cache[kind] = decode  # a type can contain itself
    try:
        hints = typing.get_type_hints(kind)
    except NameError as error:
        raise SettingsError(f"Cannot decode into {kind!r}: {error}. Define the types at module level.") from None
    fields = [(field, _compile(hints[field.name], cache)) for field in dataclasses.fields(kind) if field.init]
    return decode


def is_union(kind: Any) -> bool:
    return typing.get_origin(kind) in (typing.Union, types.UnionType)


def join_key(key: str, name: str) -> str:
    return f"{key}.{name}" if key else name
