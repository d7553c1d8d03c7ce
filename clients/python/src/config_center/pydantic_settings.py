"""config-center as a source of pydantic-settings. Needs the extra `pydantic`."""

from __future__ import annotations

from typing import TYPE_CHECKING

from pydantic_settings import BaseSettings

from ._keys import KeyUsage
from ._options import Options
from ._pydantic_settings import SnapshotSource, create_settings
from ._remote import RemoteClient
from ._settings import Settings
from ._values import Node

if TYPE_CHECKING:
    from typing_extensions import Unpack

__all__ = ["ConfigCenterSource"]


class ConfigCenterSource(SnapshotSource):
    """A source for `settings_customise_sources`. Takes the options of `open`, and raises its errors.

    `Settings()` reads the application once. `config_center.open(application, Settings)` follows changes: the source
    then provides the snapshots of that client, and its own application and options are not used.
    """

    def __init__(self, settings_cls: type[BaseSettings], application: str, **options: Unpack[Options]) -> None:
        super().__init__(settings_cls)
        self._application = application
        self._options = options

    def _fetch(self) -> Node:
        # Without a trial, invalid values would replace the good copy on disk, and the server would not be told.
        def decode(node: Node, keys: KeyUsage) -> Node:
            create_settings(self.settings_cls, node, keys, self.current_state)
            return node

        client: RemoteClient[Node] = RemoteClient(Settings(self._application, self._options), decode, None)
        client.start()
        with client:
            return client.value
