"""From the values of a snapshot to the program's type."""

import dataclasses
import datetime
import decimal
import enum
import pathlib
import sys
import types
import typing
from collections import abc
from collections.abc import Callable
from typing import Any

from ._errors import SettingsError
from ._keys import KeyUsage
from ._values import DecodeError, Decoder, Node, filling_key, join_key, match_names, note_unused


def make_decoder(kind: Any) -> Decoder:
    """Inspects the whole type now, so that an unsupported field fails the start instead of a later change."""
    origin = typing.get_origin(kind) or kind
    if origin in _SCALARS or origin in _COLLECTIONS:
        raise SettingsError(f"Cannot decode into {kind!r}: a config is a map. Use a dataclass, a model or dict.")
    return _compile(kind, {})


def refusal_reason(error: BaseException) -> str:
    if type(error).__name__ == "ValidationError" and type(error).__module__.startswith("pydantic_core"):
        from ._pydantic import format_validation_error

        return format_validation_error(error, "")
    if isinstance(error, ValueError) and str(error):
        return str(error)
    return f"{type(error).__name__}: {error}".removesuffix(": ")


def _from_text(parse: Callable[[str], Any]) -> Callable[[Node], Any]:
    return lambda node: None if node.text is None else parse(node.text)


def _read_decimal(node: Node) -> decimal.Decimal | None:
    """Also takes a string, because JSON has no other way to keep an amount exact."""
    return decimal.Decimal(node.value) if isinstance(node.value, str) else node.as_decimal()


# For each type: what the value must be, and a conversion that returns None or raises if it is not.
_SCALARS: dict[Any, tuple[str, Callable[[Node], Any]]] = {
    str: ("a text", Node.as_text),
    bool: ("true or false", Node.as_bool),
    int: ("an integer", Node.as_int),
    float: ("a number", Node.as_float),
    decimal.Decimal: ("a number", _read_decimal),
    pathlib.Path: ("a path", _from_text(pathlib.Path)),
    datetime.date: ("a date such as 2030-12-31", _from_text(datetime.date.fromisoformat)),
    datetime.time: ("a time such as 23:59:00", _from_text(datetime.time.fromisoformat)),
    datetime.datetime: (
        "a time such as 2030-12-31T23:59:00Z",
        # Python 3.10 does not know Z.
        _from_text(lambda text: datetime.datetime.fromisoformat(text.replace("Z", "+00:00"))),
    ),
}
_COLLECTIONS: dict[Any, Callable[[Any], Any]] = {
    list: list,
    abc.Sequence: list,
    tuple: tuple,
    set: set,
    frozenset: frozenset,
    abc.Set: frozenset,
}


def _compile(kind: Any, cache: dict[type, Decoder]) -> Decoder:
    origin, arguments = typing.get_origin(kind) or kind, typing.get_args(kind)
    if kind is Any or kind is object:
        return lambda node, keys: node.to_builtin()
    if isinstance(kind, typing.NewType):
        return _compile(kind.__supertype__, cache)
    if hasattr(origin, "__pydantic_validator__"):
        return _pydantic_decoder(kind, origin)
    if origin in _SCALARS:
        return _scalar_decoder(*_SCALARS[origin])
    if origin is typing.Literal:
        return _choice_decoder(list(arguments), {})
    if isinstance(kind, enum.EnumMeta):
        members: dict[str, Any] = dict(kind.__members__)
        return _choice_decoder(list(dict.fromkeys(members.values())), members)
    if _is_union(kind):
        return _union_decoder(
            {member: _compile(member, cache) for member in arguments if member is not type(None)}, arguments
        )
    if origin is tuple and arguments and arguments[-1] is not ...:
        return _tuple_decoder([_compile(item, cache) for item in arguments])
    if origin in _COLLECTIONS:
        return _collection_decoder(_COLLECTIONS[origin], _compile(arguments[0] if arguments else Any, cache))
    if origin in (dict, abc.Mapping):
        name, item = arguments or (str, Any)
        return _map_decoder(_compile(name, cache), _compile(item, cache))
    if isinstance(kind, type) and dataclasses.is_dataclass(kind):
        return cache.get(kind) or _dataclass_decoder(kind, cache)
    raise SettingsError(f"Cannot decode into {kind!r}. Use a type that the README lists, or a pydantic model.")


def _pydantic_decoder(kind: Any, origin: type) -> Decoder:
    # Both packages are optional, so their modules are imported only for a type that needs them.
    settings = sys.modules.get("pydantic_settings")
    if settings and issubclass(origin, settings.BaseSettings):
        from ._pydantic_settings import settings_decoder

        return settings_decoder(kind)
    from ._pydantic import model_decoder

    return model_decoder(kind)


def _read(node: Node, expected: str, convert: Callable[[Node], Any]) -> Any:
    try:
        value = convert(node)
    except (ValueError, ArithmeticError):
        value = None
    if value is None:
        raise DecodeError(f"{node.key} must be {expected}")
    return value


def _scalar_decoder(expected: str, convert: Callable[[Node], Any]) -> Decoder:
    return lambda node, keys: _read(node, expected, convert)


def _choice_decoder(choices: list[Any], names: dict[str, Any]) -> Decoder:
    values = [getattr(choice, "value", choice) for choice in choices]

    def convert(node: Node) -> Any:
        index = node.find_choice(values)
        return names.get(node.text or "") if index is None else choices[index]

    expected = [str(value) for value in values if isinstance(value, str | int | float)] or names
    return _scalar_decoder(f"one of {', '.join(expected)}", convert)


def _union_decoder(members: dict[Any, Decoder], arguments: tuple[Any, ...]) -> Decoder:
    # A text takes any scalar, and a list takes any untyped one, so they come last.
    ordered = sorted(members, key=lambda kind: ((typing.get_origin(kind) or kind) in _COLLECTIONS, kind is str))

    def decode(node: Node, keys: KeyUsage) -> Any:
        if node.value is None and type(None) in arguments:
            return None
        errors: list[DecodeError] = []
        for member in sorted(ordered, key=lambda member: member is not type(node.value)):
            try:
                value = members[member](node, trial := KeyUsage())
            except DecodeError as error:
                errors.append(error)
            else:
                if errors:  # An earlier type may have failed only because a copy on disk lacks a secret.
                    trial.unread_pointers.clear()
                keys.merge(trial)
                return value
        raise errors[0]

    return decode


def _tuple_decoder(items: list[Decoder]) -> Decoder:
    def decode(node: Node, keys: KeyUsage) -> Any:
        nodes = node.as_list()
        if nodes is None or len(nodes) != len(items):
            raise DecodeError(f"{node.key} must be a list of {len(items)} items")
        return tuple(item(child, keys) for item, child in zip(items, nodes))

    return decode


def _collection_decoder(factory: Callable[[Any], Any], item: Decoder) -> Decoder:
    return lambda node, keys: factory(item(child, keys) for child in _read(node, "a list", Node.as_list))


def _map_decoder(name: Decoder, item: Decoder) -> Decoder:
    def decode(node: Node, keys: KeyUsage) -> Any:
        # A key is always sent as a text, so it is read as an untyped value is.
        return {
            name(Node(member.key, member.pointer, "properties", text, text), keys): item(member, keys)
            for text, member in _read(node, "a map", Node.as_map).items()
        }

    return decode


def _dataclass_decoder(kind: Any, cache: dict[type, Decoder]) -> Decoder:
    def decode(node: Node, keys: KeyUsage) -> Any:
        members = match_names(_read(node, "a map", Node.as_map), names)
        note_unused(keys, (member for name, member in members.items() if name not in names))
        arguments = {}
        for name, field, decode_field in fields:
            member, hint = members.get(name), hints[field.name]
            required = field.default is dataclasses.MISSING and field.default_factory is dataclasses.MISSING
            nullable = hint is Any or (type(None) in typing.get_args(hint) and _is_union(hint))
            keys.note_field(node.key, name, filling_key(member))
            if member and member.value is not None:
                arguments[field.name] = decode_field(member, keys)
            elif nullable and (required or member):
                arguments[field.name] = None
            elif required and dataclasses.is_dataclass(hint):  # its fields can have defaults
                empty = dataclasses.replace(node, key=join_key(node.key, name), value={}, text=None)
                arguments[field.name] = decode_field(empty, KeyUsage())
            elif required:
                raise DecodeError(f"{join_key(node.key, name)} is missing")
        return kind(**arguments)

    cache[kind] = decode  # a type can contain itself
    try:
        hints = typing.get_type_hints(kind)
    except NameError as error:
        raise SettingsError(f"Cannot decode into {kind!r}: {error}. Define the types at module level.") from None
    fields = [
        (field.metadata.get("key", field.name), field, _compile(hints[field.name], cache))
        for field in dataclasses.fields(kind)
        if field.init
    ]
    names = dict.fromkeys(name for name, _, _ in fields)
    return decode


def _is_union(kind: Any) -> bool:
    return typing.get_origin(kind) in (typing.Union, types.UnionType)
