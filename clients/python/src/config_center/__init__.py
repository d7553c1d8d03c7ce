"""Client of config-center: the configs of an application as one typed value that follows changes.

config = config_center.open("prod/shop", Shop)
print(config.value.greeting)
"""

import typing as _typing

from . import _exits  # noqa: F401 (Its hooks must be there before the program copies os._exit or adds its own.)
from ._errors import Error, RefusedError, RejectedError, SettingsError, UnavailableError
from ._open import open, open_async
from ._options import VERSION, Options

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

if _typing.TYPE_CHECKING:
    from ._client import Client, Fake, Snapshot
else:
    # The classes of `_client` need the decoders and dataclasses, which take long to import.
    def __getattr__(name: str) -> object:
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        from . import _client

        return getattr(_client, name)

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})
