"""What a program uses after the start. The real client and the fake share it."""

import asyncio
import contextlib
import inspect
import json
import logging
import threading
from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Generic, Literal, TypeVar

from ._decode import make_decoder, refusal_reason
from ._snapshot import RawSnapshot
from ._errors import CALLBACK_ERRORS, RefusedError
from ._settings import LOGGER
from ._values import Decoder, build_node

T = TypeVar("T")
_Self = TypeVar("_Self", bound="Client[Any]")


@dataclass(frozen=True)
class Snapshot(Generic[T]):
    """Holds the merged configs of an application at one revision. Its repr omits the value, which may be secret."""

    value: T = field(repr=False)
    revision: int
    sources: tuple[str, ...]
    """Names the merged configs, highest priority first."""
    secret: bool
    """Indicates that the value may contain secrets, and should not be logged."""


@dataclass(eq=False)
class _Listener(Generic[T]):
    callback: Callable[[T], object]
    seen: Snapshot[T] | None = None
    lock: threading.RLock = field(default_factory=threading.RLock)


class Client(Generic[T]):
    """Holds the current config of an application, and is thread-safe.

    `open`, `open_async` and `Fake` create one. Call `close`, or use it as a context manager, to stop its background
    thread.
    """

    _snapshot: Snapshot[T]

    def __init__(self, decode: Decoder, check: Callable[[T], object] | None, logger: logging.Logger) -> None:
        if inspect.iscoroutinefunction(check):
            raise TypeError("The check is a coroutine function, and would never run. Use a plain function.")
        self._decode = decode
        self._check = check
        self._logger = logger
        self._closed = False
        self._logged_keys: set[str] = set()
        # Single operations of a list are atomic, so subscribing needs no lock. Iterate over a copy.
        self._listeners: list[_Listener[T]] = []
        self._wakeups: list[Callable[[], None]] = []

    @property
    def value(self) -> T:
        """The last accepted value, also after `close`. All threads share it, so do not modify it.

        A change replaces the value. Keep it in a variable to read several keys of the same revision.
        """
        return self.snapshot.value

    @property
    def snapshot(self) -> Snapshot[T]:
        """Holds the last accepted value together with its revision."""
        return self._snapshot

    def on_change(self, listener: Callable[[T], object]) -> Callable[[], None]:
        """Calls the listener with the current value before it returns, and then with each new value.

        Later calls come from the client's thread, in order and one at a time. A slow listener delays the next change,
        but no read. An exception is logged. Returns a function that removes the listener.
        """
        if inspect.iscoroutinefunction(listener):
            raise TypeError("The listener is a coroutine function, and would never run. Use `async for` with watch().")
        entry = _Listener(listener)

        def remove() -> None:
            with contextlib.suppress(ValueError):
                self._listeners.remove(entry)

        self._listeners.append(entry)
        self._call_listener(entry)
        return remove

    async def watch(self) -> AsyncGenerator[T, None]:
        """Yields the current value and then each new one, until `close`. A slow consumer skips to the latest."""
        loop, changed = asyncio.get_running_loop(), asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(changed.set)

        self._wakeups.append(wake)
        try:
            seen = None
            while not self._closed:
                if seen is not self.snapshot:
                    seen = self.snapshot
                    yield seen.value
                else:
                    await changed.wait()
                    changed.clear()
        finally:
            with contextlib.suppress(ValueError):  # removed by a fork
                self._wakeups.remove(wake)

    def close(self) -> None:
        """Stops following changes. Can be called again, and from a listener.

        Interrupts a request or a retry delay. Waits at most one second for a listener that runs.
        """
        self._closed = True
        for wake in self._wakeups.copy():
            wake()

    async def aclose(self) -> None:
        """Closes the client as `close` does, without blocking the event loop."""
        await asyncio.to_thread(self.close)

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self: _Self) -> _Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    def _apply(self, raw: RawSnapshot) -> None:
        """Makes the snapshot the current value, or raises RefusedError."""
        unused: list[str] = []
        try:
            value = self._decode(raw.values, unused)
            self._log_unused(unused)
            if self._check and self._check(value) is False:
                raise ValueError("the check returned False")
        except CALLBACK_ERRORS as error:
            raise RefusedError(refusal_reason(error)) from None  # the cause can quote values
        if not self._closed:
            self._snapshot = Snapshot(value, raw.revision, raw.sources, raw.secret)

    def _log_unused(self, keys: list[str]) -> None:
        if keys := sorted(set(keys) - self._logged_keys):
            self._logged_keys.update(keys)
            self._logger.warning("No field takes these keys, so they have no effect: %s", ", ".join(keys))

    def _notify(self) -> None:
        for wake in self._wakeups.copy():
            wake()
        for listener in self._listeners.copy():
            self._call_listener(listener)

    def _call_listener(self, listener: _Listener[T]) -> None:
        with listener.lock:
            snapshot = self.snapshot
            if listener.seen is snapshot or (self._closed and listener.seen) or listener not in self._listeners:
                return
            listener.seen = snapshot
            try:
                listener.callback(snapshot.value)
            except CALLBACK_ERRORS:
                self._logger.exception("A listener failed at revision %d", snapshot.revision)


class Fake(Client[T]):
    """A client for unit tests, without a server, a thread or files. It decodes and checks as the real one does.

    `values` is what a server would send: anything that JSON can represent. `format` is that of the config they
    stand for: with "env", `{"PORT": "80"}` fills `port: int`. Raises RefusedError.
    """

    def __init__(
        self,
        type: type[T],
        values: Mapping[str, Any] | None = None,
        *,
        format: Literal["json", "yaml", "toml", "properties", "env"] = "json",
        check: Callable[[T], object] | None = None,
        logger: logging.Logger | None = None,
    ) -> None:
        super().__init__(make_decoder(type), check, logger or LOGGER)
        self._format = format
        self._revision = 0
        self._lock = threading.RLock()
        self.set(values or {})

    def set(self, values: Mapping[str, Any]) -> None:
        """Replaces all values, and calls the listeners on this thread before it returns.

        If the values are refused, it raises RefusedError and keeps the old value.
        """
        received = build_node(json.loads(json.dumps(dict(values))), {}, {}, self._format)
        with self._lock:
            self._revision += 1
            self._apply(RawSnapshot(b"", "", self._revision, (), False, received))
            self._notify()
