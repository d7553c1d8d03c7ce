"""Decoding into classes of pydantic-settings, by its own sources. Imported only if the program uses one."""

import copy
from collections.abc import Iterator
from contextvars import ContextVar
from dataclasses import replace
from typing import Any, get_origin

import pydantic_settings.sources
from pydantic import AliasChoices, AliasPath
from pydantic._internal._utils import deep_update
from pydantic.fields import FieldInfo
from pydantic_settings import (
    BaseSettings,
    DotEnvSettingsSource,
    EnvSettingsSource,
    InitSettingsSource,
    PydanticBaseSettingsSource,
)

from ._errors import SettingsError
from ._keys import KeyUsage
from ._pydantic import prepare_input, with_safe_errors
from ._values import DecodeError, Decoder, Node, join_key, match_names, note_unused

# The class that is being decoded, the values of the snapshot, and the record of the keys that its fields take.
_decoding: ContextVar[tuple[type[BaseSettings], Node, KeyUsage] | None] = ContextVar("decoding", default=None)


class SnapshotSource(PydanticBaseSettingsSource):
    """Provides the snapshot that is being decoded: env configs as a .env file, and the others as a YAML file."""

    dotenv: DotEnvSettingsSource | None = None
    """The class's own source for .env files, which can be a subclass or have arguments."""

    def get_field_value(self, field: FieldInfo, field_name: str) -> tuple[Any, str, bool]:
        """Required by the base class. `__call__` returns all fields at once."""
        return None, field_name, False

    def __call__(self) -> dict[str, Any]:
        if type(self).__name__ in self.settings_sources_data:
            raise SettingsError(f"{self.settings_cls.__name__} has two ConfigCenterSources. Use a class for each.")
        decoding = _decoding.get()
        node, keys = decoding[1:] if decoding and decoding[0] is self.settings_cls else (self._fetch(), KeyUsage())
        if (members := node.as_map()) is None:
            raise DecodeError(f"{node.key} must be a map")
        variables: dict[str, Node] = {}
        members = _extract_variables(members, variables, "")
        values = self._read_members(members, keys)
        if not variables:
            return values
        source = copy.copy(self.dotenv) if self.dotenv else DotEnvSettingsSource(self.settings_cls, env_file=None)
        overrides, taken = _read_variables(source, variables, keys)
        note_unused(keys, (node for name, node in variables.items() if name not in taken))
        return deep_update(values, overrides)

    def _fetch(self) -> Node:
        """Returns the values when the program itself creates the settings."""
        raise NotImplementedError

    def _read_members(self, members: dict[str, Node], keys: KeyUsage) -> dict[str, Any]:
        section: Any = self.config.get("yaml_config_section") or ""
        table: Any = self.config.get("toml_table_header") or ()
        for name in [section] if section in members else table or section.split("."):
            if name in members and isinstance(members[name].value, dict):
                note_unused(keys, (member for other, member in members.items() if other != name))
                members = members[name].value
        names = [key for name in self.settings_cls.model_fields for key in _field_keys(self.settings_cls, name)]
        members = match_names(members, names, ignore_case=not self.config.get("case_sensitive"))
        if self.config.get("extra") == "forbid":
            # BaseSettings forbids unknown keys by default, but a snapshot also has those of shared configs.
            note_unused(keys, (member for name, member in members.items() if name not in names))
            members = {name: member for name, member in members.items() if name in names}
        values = prepare_input(self.settings_cls.__pydantic_core_schema__, Node("", "", "json", members), keys)
        return InitSettingsSource(self.settings_cls, values)()


def _field_keys(kind: type[BaseSettings], name: str) -> Iterator[str]:
    alias = kind.model_fields[name].validation_alias or name
    for choice in alias.choices if isinstance(alias, AliasChoices) else [alias]:
        yield str(choice.path[0]) if isinstance(choice, AliasPath) else choice
    if kind.model_config.get("populate_by_name") or kind.model_config.get("validate_by_name"):
        yield name


def _read_variables(
    source: DotEnvSettingsSource, variables: dict[str, Node], keys: KeyUsage, parent: str = ""
) -> tuple[dict[str, Any], set[str]]:
    """Returns what the source makes of a file with these variables, and the names of those that are taken."""
    kind, delimiter, extra = source.settings_cls, source.env_nested_delimiter, source.config.get("extra")
    cased = {name: name if source.case_sensitive else name.lower() for name in variables}
    taken = set(variables) if extra == "allow" else set()
    for field_name, field in kind.model_fields.items():
        names = {info[1] for info in source._extract_field_info(field, field_name)}
        prefixes = tuple(name + delimiter for name in names) if delimiter else ()
        own = [name for name in variables if cased[name] in names or cased[name].startswith(prefixes)]
        keys.note_field(parent, field_name, min(own, default=None))
        taken.update(own)
    texts = {name: node.text for name, node in variables.items() if name in taken or extra != "forbid"}
    source.env_vars = _parse_env_vars(texts, source.case_sensitive, source.env_ignore_empty, source.env_parse_none_str)
    values = source()

    # A field can be a class of settings that reads the same file by itself, with a prefix of its own.
    for name, field in kind.model_fields.items():
        inner: Any = field.annotation
        is_settings = isinstance(inner, type) and not get_origin(inner) and issubclass(inner, BaseSettings)
        if is_settings and (inner.model_config.get("env_prefix") or inner.model_config.get("env_file")):
            inner_source = DotEnvSettingsSource(inner, env_file=None)
            inner_values, inner_taken = _read_variables(inner_source, variables, keys, join_key(parent, name))
            if inner_taken:
                # These become its arguments, which must not override the variables of the process.
                inner_values = deep_update(inner_values, EnvSettingsSource(inner)())
                values = deep_update({next(_field_keys(kind, name)): inner_values}, values)
                taken |= inner_taken
    return values, taken


def _parse_env_vars(*arguments: Any) -> Any:
    sources: Any = pydantic_settings.sources
    return getattr(sources, "utils", sources).parse_env_vars(*arguments)  # it has moved to utils in version 2.9


def _extract_variables(members: dict[str, Node], variables: dict[str, Node], prefix: str) -> dict[str, Node]:
    """Adds the values of env configs to `variables`, under the names that they have there. Returns the others."""
    others = {}
    for name, member in members.items():
        if isinstance(member.value, dict) and member.value:
            if rest := _extract_variables(member.value, variables, f"{prefix}{name}."):
                others[name] = replace(member, value=rest)
        elif member.format == "env" and not isinstance(member.value, list):
            variables[prefix + name] = member
        else:
            others[name] = member
    return others


def create_settings(kind: type[BaseSettings], node: Node, keys: KeyUsage, arguments: dict[str, Any]) -> BaseSettings:
    token = _decoding.set((kind, node, keys))
    try:
        return kind(**arguments)
    finally:
        _decoding.reset(token)


def settings_decoder(kind: type[BaseSettings]) -> Decoder:
    """Creates the settings from all their sources. The snapshot has the lowest priority, unless the class places it."""

    def customise(cls: type[BaseSettings], /, *args: Any, **kwargs: Any) -> tuple[PydanticBaseSettingsSource, ...]:
        sources = kind.settings_customise_sources(*args, **kwargs)
        if any(isinstance(source, SnapshotSource) for source in sources):
            return sources
        added = SnapshotSource(cls)
        added.dotenv = next((source for source in sources if isinstance(source, DotEnvSettingsSource)), None)
        return (*sources, added)

    # Only a subclass can add a source.
    namespace = {"__module__": kind.__module__, "settings_customise_sources": classmethod(customise)}
    subclass = type(kind.__name__, (kind,), namespace)

    def decode(node: Node, keys: KeyUsage) -> BaseSettings:
        settings = create_settings(subclass, node, keys, {})
        object.__setattr__(settings, "__class__", kind)  # == and pickle need the program's own class
        return settings

    return with_safe_errors(decode)
