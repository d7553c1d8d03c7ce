"""Decoding into pydantic models. Imported only if the program uses one."""

import dataclasses
import json
import sys
import typing
from collections.abc import Callable
from typing import Any

from pydantic import AliasChoices, AliasPath, RootModel, SecretStr, TypeAdapter, ValidationError
from pydantic.fields import FieldInfo

from ._decode import Decoder, DecodeError, is_union, join_key, to_builtin, scalar_text

# Parameters of pydantic's messages that come from the type. Others, such as `tag`, can quote the value.
_SAFE_PARAMETERS = {"gt", "ge", "lt", "le", "multiple_of", "pattern", "expected", "expected_schemes", "class_name"}
_SAFE_PARAMETERS |= {"min_length", "max_length", "actual_length", "field_type", "discriminator"}


def model_decoder(kind: Any) -> Decoder:
    validate: Callable[[Any], Any]
    settings = sys.modules.get("pydantic_settings")
    if settings and issubclass(kind, settings.BaseSettings):
        from .pydantic_settings import _make_validator

        validate = _make_validator(kind)
    else:
        adapter = TypeAdapter(kind)

        def validate(raw: Any) -> Any:
            # As JSON, because a strict model takes an enum or a date only from there.
            return adapter.validate_json(json.dumps(coerce_strings(kind, raw)))

    def decode(raw: Any, key: str) -> Any:
        try:
            return validate(raw)
        except ValidationError as error:
            raise DecodeError(format_validation_error(error, key)) from None

    return decode


def format_validation_error(error: BaseException, key: str) -> str:
    messages = []
    for detail in typing.cast(ValidationError, error).errors():
        parameters = detail.get("ctx", {}).keys()
        # The program's own validators write their reasons, as its check does.
        custom = detail["type"] in ("value_error", "assertion_error") and parameters == {"error"}
        location = key
        for part in detail["loc"]:
            location = f"{location}[{part}]" if isinstance(part, int) else join_key(location, part)
        message = detail["msg"] if custom or parameters <= _SAFE_PARAMETERS else f"Input is invalid ({detail['type']})"
        messages.append(f"{location}: {message}" if location else message)
    return "; ".join(messages)


def field_keys(name: str, field: FieldInfo) -> set[str]:
    """The aliases of the field, or else its name."""
    alias = field.validation_alias or name
    choices = alias.choices if isinstance(alias, AliasChoices) else [alias]
    return {str(choice.path[0]) if isinstance(choice, AliasPath) else choice for choice in choices}


def coerce_strings(kind: Any, raw: Any) -> Any:
    """A copy with texts where the type needs them. pydantic does not take `password=1234` as a text."""
    origin, arguments = typing.get_origin(kind), typing.get_args(kind)
    if origin is typing.Annotated:
        return coerce_strings(arguments[0], raw)
    if is_union(kind):
        # Only if the members agree: `int | str` keeps its number.
        first, *others = (coerce_strings(member, raw) for member in arguments if member is not type(None))
        return first if all(other == first for other in others) else to_builtin(raw)
    if kind is str or kind is SecretStr:
        return scalar_text(raw) or to_builtin(raw)
    if isinstance(kind, type) and not origin and issubclass(kind, RootModel):
        return coerce_strings(kind.model_fields["root"].annotation, raw)
    if isinstance(raw, list) and (len(arguments) == 1 or arguments[1:] == (...,)):
        return [coerce_strings(arguments[0], item) for item in raw]
    if isinstance(raw, dict) and len(arguments) == 2:
        return {name: coerce_strings(arguments[1], item) for name, item in raw.items()}
    if isinstance(raw, dict):
        hints: dict[str, Any] = {}
        if fields := getattr(kind, "__pydantic_fields__", None) or getattr(kind, "model_fields", None):
            hints = {
                key: field.annotation for name, field in fields.items() for key in (name, *field_keys(name, field))
            }
        elif dataclasses.is_dataclass(kind):
            hints = {field.name: field.type for field in dataclasses.fields(kind)}
        return {name: coerce_strings(hints.get(name), item) for name, item in raw.items()}
    return to_builtin(raw)
