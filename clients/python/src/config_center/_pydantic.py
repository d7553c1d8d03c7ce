"""Decoding into pydantic models. Imported only if the program uses one."""

import json
import typing
from collections.abc import Callable, Mapping
from dataclasses import dataclass, replace
from typing import Any

from pydantic import TypeAdapter, ValidationError

from ._keys import KeyUsage
from ._values import READERS, DecodeError, Decoder, Node, filling_key, join_key, match_names, note_unused

Schema = Mapping[str, Any]  # a core schema of pydantic

# Parameters of pydantic's messages that come from the type. Others, such as `tag`, can quote the value.
_SAFE_PARAMETERS = {"gt", "ge", "lt", "le", "multiple_of", "pattern", "expected", "expected_schemes", "class_name"}
_SAFE_PARAMETERS |= {"min_length", "max_length", "actual_length", "field_type", "discriminator"}

_SCALARS: dict[str, Callable[[Node], Any]] = {kind.__name__: read for kind, read in READERS.items()}
_SCALARS["bytes"] = Node.as_text
_SCALARS["decimal"] = lambda node: node.text if isinstance(node.value, float) else None
_OBJECTS = ("model-fields", "typed-dict", "dataclass-args")
_PARSERS = ("function-before", "function-wrap", "function-plain")
_ANY: Schema = {"type": "any"}


def model_decoder(kind: Any) -> Decoder:
    adapter = TypeAdapter(kind)

    def decode(node: Node, keys: KeyUsage) -> Any:
        # As JSON, because a strict model takes an enum or a date only from there.
        return adapter.validate_json(json.dumps(prepare_input(adapter.core_schema, node, keys)))

    return with_safe_errors(decode)


def with_safe_errors(decoder: Decoder) -> Decoder:
    """Replaces pydantic's errors, which quote values."""

    def decode(node: Node, keys: KeyUsage) -> Any:
        try:
            return decoder(node, keys)
        except ValidationError as error:
            raise DecodeError(format_validation_error(error, node.key)) from None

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


def prepare_input(schema: Schema, node: Node, keys: KeyUsage) -> Any:
    """Returns the values as the types of their fields read them. What does not fit is left for pydantic to judge.

    The core schema is used instead of annotations, because it has resolved aliases, generics and forward references.
    """
    return _Walker({}).prepare(schema, node, keys)


@dataclass(frozen=True)
class _Walker:
    definitions: dict[str, Schema]
    extra: str | None = None
    """What the enclosing model does with keys that are not its fields."""
    by_name: bool = False
    """Whether the enclosing model also takes a field with an alias by its name."""

    def prepare(self, schema: Schema, node: Node, keys: KeyUsage) -> Any:
        kind = schema["type"]
        self.definitions.update((entry["ref"], entry) for entry in schema.get("definitions", ()))
        if kind in ("model", "dataclass", "typed-dict"):
            config = schema.get("config", {})
            by_name = bool(config.get("validate_by_name") or config.get("populate_by_name"))
            self = replace(self, extra=config.get("extra_fields_behavior"), by_name=by_name)
        if node.value is None:
            return None
        if node.text is not None and (kind == "json" or (kind in _PARSERS and node.is_untyped)):
            return node.text  # the program's own parser gets the text, as it did from the file
        if kind in _PARSERS and node.text is None:
            value = self.prepare(schema.get("schema", _ANY), node, trial := KeyUsage())
            # The parser is likely to take a key of its own map, and can read any value below it.
            own = {member.key for member in node.value.values()} if isinstance(node.value, dict) else set()
            keys.merge(replace(trial, unused=[key for key in trial.unused if key not in own], unread_pointers=set()))
            return value
        if schema.get("custom_init") and not schema["cls"].__init__.__module__.startswith("pydantic_settings."):
            # The model's own __init__ gets all keys, and can read any value below them.
            value = self.prepare(schema["schema"], node, trial := KeyUsage())
            keys.merge(replace(trial, unread_pointers=set()))
            return value
        if kind in _SCALARS and (value := _SCALARS[kind](node)) is not None:
            return value
        if kind in ("literal", "enum"):
            choices = [getattr(choice, "value", choice) for choice in schema.get("expected") or schema["members"]]
            if (index := node.find_choice(choices)) is not None:
                return choices[index]
        if kind in ("union", "tagged-union"):
            return self._prepare_union(schema, node, keys)
        if kind in _OBJECTS and (members := node.as_map()) is not None:
            return self._prepare_object(schema, node.key, members, keys)
        if "values_schema" in schema and (members := node.as_map()) is not None:
            return {name: self.prepare(schema["values_schema"], item, keys) for name, item in members.items()}
        if (schemas := _item_schemas(schema)) and (items := node.as_list()) is not None:
            schemas += schemas[-1:] * len(items)
            return [self.prepare(item_schema, item, keys) for item_schema, item in zip(schemas, items)]
        inner = self._unwrap(schema)
        return self.prepare(inner, node, keys) if inner else node.to_builtin()

    def _unwrap(self, schema: Schema) -> Schema | None:
        """Returns the schema that gets the same input."""
        if schema["type"] == "definition-ref":
            return self.definitions[schema["schema_ref"]]
        if schema["type"] == "chain":
            return typing.cast(Schema, schema["steps"][0])
        return schema.get("schema") or schema.get("lax_schema") or schema.get("json_schema")

    def _prepare_object(self, schema: Schema, key: str, members: dict[str, Node], keys: KeyUsage) -> dict[str, Any]:
        fields = schema["fields"]
        schemas: dict[str, Schema] = {}
        owners: dict[str, str] = {}
        for name, field in fields.items() if isinstance(fields, dict) else ((field["name"], field) for field in fields):
            alias = field.get("validation_alias") or name
            paths = [[alias]] if isinstance(alias, str) else alias if isinstance(alias[0], list) else [alias]
            for head, *rest in [*paths, [name]] if self.by_name else paths:
                schemas[head], owners[head] = _ANY if rest else field["schema"], name
        members = match_names(members, schemas)
        for head, name in owners.items():
            keys.note_field(key, name, filling_key(members.get(head)))
        if (schema.get("extra_behavior") or self.extra) != "allow":
            note_unused(keys, (member for name, member in members.items() if name not in schemas))
        other: Schema = schema.get("extras_schema", _ANY)
        return {name: self.prepare(schemas.get(name, other), member, keys) for name, member in members.items()}

    def _prepare_union(self, schema: Schema, node: Node, keys: KeyUsage) -> Any:
        choices, tag, members = schema["choices"], schema.get("discriminator"), node.as_map()
        if isinstance(choices, dict):
            tags = [getattr(value, "value", value) for value in choices]
            names = [tag] if isinstance(tag, str) else [path[0] for path in tag] if isinstance(tag, list) else []
            matched = match_names(members or {}, names)
            index = next((matched[name].find_choice(tags) for name in names if name in matched), None)
            choices = list(choices.values()) if index is None else [list(choices.values())[index]]
        choices = [choice[0] if isinstance(choice, tuple) else choice for choice in choices]
        if node.text is not None and any(self._takes_unchanged(choice, node) for choice in choices):
            return node.value  # `int | str` keeps its number
        candidates = []
        for choice in choices:
            if self._takes_shape(choice, node):
                candidates.append((self.prepare(choice, node, trial := KeyUsage()), trial))
        if not candidates:
            return node.to_builtin()
        # pydantic prefers the model that takes the most keys.
        best = min((trial for _, trial in candidates), key=lambda trial: len(trial.unused))
        # It takes another one if that model is invalid, so a value is unread only if no model takes it.
        unread = set.intersection(*(trial.unread_pointers for _, trial in candidates))
        keys.merge(replace(best, unread_pointers=unread))
        first, *others = (value for value, trial in candidates if len(trial.unused) == len(best.unused))
        if node.text is not None:
            return next((value for value in (first, *others) if type(value) is not type(node.value)), first)
        return first if all(other == first for other in others) else node.to_builtin()

    def _innermost(self, schema: Schema) -> Schema:
        inner = self._unwrap(schema)
        return self._innermost(inner) if inner else schema

    def _takes_unchanged(self, schema: Schema, node: Node) -> bool:
        schema, own = self._innermost(schema), type(node.value).__name__
        is_number = (own, schema["type"]) == ("int", "float")
        return is_number or schema["type"] in (own, "any") or node.value in schema.get("expected", ())

    def _takes_shape(self, schema: Schema, node: Node) -> bool:
        schema = self._innermost(schema)
        if schema["type"] in _OBJECTS or "values_schema" in schema:
            return node.as_map() is not None
        if _item_schemas(schema):
            return node.as_list() is not None
        return node.text is not None or schema["type"] in ("any", "union", "tagged-union", "function-plain")


def _item_schemas(schema: Schema) -> list[Schema]:
    """Returns the schema of each item of a sequence. The last one also applies to further items."""
    items = schema.get("items_schema", [])
    if schema["type"] == "named-tuple":
        items = [field["schema"] for field in schema["fields"]]
    return list(items) if isinstance(items, list) else [items]
