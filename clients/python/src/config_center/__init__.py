"""Client of config-center: the configs of an application as one typed value that follows changes.

config = config_center.open("prod/shop", Shop)
print(config.value.greeting)
"""

from ._client import Client, Fake, Snapshot
from ._errors import Error, RefusedError, RejectedError, SettingsError, UnavailableError
from ._remote import open, open_async
from ._settings import VERSION, Options

__version__ = VERSION
__all__ = [
    "Client",
    "Error",
    "Fake",
    "Options",
    "RefusedError",
    "RejectedError",
    "SettingsError",
    "Snapshot",
    "UnavailableError",
    "open",
    "open_async",
]
