"""`open` and `open_async`.

The real client takes long to import, so only these functions load it. Its modules import at their top all that its
threads, a forked child and the exit hooks need, because an import there could wait for a lock forever.
"""

from __future__ import annotations

import importlib
from collections.abc import Callable
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from ._client import Client, T
    from ._options import Options
    from ._remote import RemoteClient


def open(
    application: str, type: type[T], *, check: Callable[[T], object] | None = None, **options: Unpack[Options]
) -> Client[T]:
    """Returns after the first accepted snapshot. Daemon threads then follow changes, also in forked children.

    `application` is "prod/shop", "prod/shop/north", or "shop" with CONFIG_CENTER_ENVIRONMENT.
    `type` is a dataclass, a pydantic model, a class of pydantic-settings, or dict.
    `check` refuses a value by raising an exception or returning False. The program then keeps its old value. The
    exception's text goes to the log and the server, without the secrets of the configs.

    Raises SettingsError, RejectedError, RefusedError or UnavailableError.
    """
    client = _create_client(application, type, check, options)
    client.start()
    return client


async def open_async(
    application: str, type: type[T], *, check: Callable[[T], object] | None = None, **options: Unpack[Options]
) -> Client[T]:
    """Like `open`, but does not block the event loop, and can be cancelled. The check runs in another thread."""
    import asyncio

    await asyncio.to_thread(importlib.import_module, "._remote", __package__)
    client = _create_client(application, type, check, options)
    try:
        await asyncio.to_thread(client.start)
    except asyncio.CancelledError:
        client.abort()
        raise
    return client


def _create_client(
    application: str, type: type[T], check: Callable[[T], object] | None, options: Options
) -> RemoteClient[T]:
    from ._decode import make_decoder
    from ._remote import RemoteClient
    from ._settings import Settings

    return RemoteClient(Settings(application, options), make_decoder(type), check)
