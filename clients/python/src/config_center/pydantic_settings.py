"""config-center as a source of pydantic-settings. Needs the extra `pydantic`."""

from __future__ import annotations

from collections.abc import Callable
from contextvars import ContextVar
from typing import TYPE_CHECKING, Any

from pydantic.fields import FieldInfo
from pydantic_settings import BaseSettings, InitSettingsSource, PydanticBaseSettingsSource

from ._decode import RawValues
from ._errors import SettingsError
from ._pydantic import field_keys, coerce_strings
from ._remote import open
from ._settings import Options

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["ConfigCenterSource"]

# The class that a client is decoding, and the values of the snapshot.
_decoding: ContextVar[tuple[type[BaseSettings], dict[str, Any]] | None] = ContextVar("decoding", default=None)


class ConfigCenterSource(PydanticBaseSettingsSource):
    """A source for `settings_customise_sources`. Takes the options of `open`, and raises its errors.

    `Settings()` reads the application once. `config_center.open(application, Settings)` follows changes: the source
    then provides the snapshots of that client, and its own application and options are not used.
    """

    def __init__(self, settings_cls: type[BaseSettings], application: str, **options: Unpack[Options]) -> None:
        super().__init__(settings_cls)
        self._application = application
        self._options = options

    def get_field_value(self, field: FieldInfo, field_name: str) -> tuple[Any, str, bool]:
        """Required by the base class. `__call__` returns all fields at once."""
        return None, field_name, False

    def __call__(self) -> dict[str, Any]:
        if type(self).__name__ in self.settings_sources_data:
            raise SettingsError(f"{self.settings_cls.__name__} has two ConfigCenterSources. Use a class for each.")
        decoding = _decoding.get()
        values = decoding[1] if decoding and decoding[0] is self.settings_cls else self._read()
        fields = self.settings_cls.model_fields
        by_name = self.config.get("populate_by_name") or self.config.get("validate_by_name")
        known = {key for name, field in fields.items() for key in field_keys(name, field)}
        known |= fields.keys() if by_name else set()
        if not self.config.get("case_sensitive"):  # the keys of an env config are in upper case
            canonical = {key.lower(): key for key in known}
            values = {key if key in known else canonical.get(key.lower(), key): item for key, item in values.items()}
        if self.config.get("extra") != "allow":  # BaseSettings forbids unknown keys by default
            values = {key: item for key, item in values.items() if key in known}
        return InitSettingsSource(self.settings_cls, coerce_strings(self.settings_cls, values))()

    def _read(self) -> dict[str, Any]:
        # Without the check, invalid values would replace the good copy on disk, and the server would not be told.
        def check(values: dict[str, Any]) -> None:
            _create_settings(self.settings_cls, values, self.current_state)

        with open(self._application, RawValues, check=check, **self._options) as client:
            return client.value


def _create_settings(kind: type[BaseSettings], values: dict[str, Any], arguments: dict[str, Any]) -> BaseSettings:
    token = _decoding.set((kind, values))
    try:
        return kind(**arguments)
    finally:
        _decoding.reset(token)


def _make_validator(kind: type[BaseSettings]) -> Callable[[dict[str, Any]], BaseSettings]:
    """Creates the settings from all their sources. The snapshot has the lowest priority, unless the class places it."""

    def customise(cls: type[BaseSettings], /, *args: Any, **kwargs: Any) -> tuple[PydanticBaseSettingsSource, ...]:
        sources = kind.settings_customise_sources(*args, **kwargs)
        has_source = any(isinstance(source, ConfigCenterSource) for source in sources)
        return sources if has_source else (*sources, ConfigCenterSource(cls, ""))

    # Only a subclass can add a source.
    namespace = {"__module__": kind.__module__, "settings_customise_sources": classmethod(customise)}
    subclass = type(kind.__name__, (kind,), namespace)

    def validate(values: dict[str, Any]) -> BaseSettings:
        settings = _create_settings(subclass, values, {})
        object.__setattr__(settings, "__class__", kind)  # == and pickle need the program's own class
        return settings

    return validate
