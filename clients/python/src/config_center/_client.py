"""What a program uses after the start. The real client and the fake share it."""

import contextlib
import json
import logging
import math
import sys
import threading
from collections.abc import AsyncGenerator, Callable, Mapping
from dataclasses import dataclass, field
from typing import Any, Generic, Literal, TypeVar

from ._decode import make_decoder, refusal_reason
from ._snapshot import RawSnapshot
from ._errors import RefusedError, callback_errors
from ._keys import KeyUsage
from ._middleware import Application, wrap_asgi, wrap_wsgi
from ._options import LOGGER
from ._redaction import redact
from ._requests import Counts, Outcome, is_probe
from ._secrets import secret_texts, takes_any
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


def _is_coroutine_function(function: object) -> bool:
    import inspect  # It takes long, and only a program with a check or a listener needs it.

    return inspect.iscoroutinefunction(function)


class Client(Generic[T]):
    """Holds the current config of an application, and is thread-safe.

    `open`, `open_async` and `Fake` create one. Call `close`, or use it as a context manager, to stop its background
    thread.
    """

    _snapshot: Snapshot[T]
    _accepted: Snapshot[T]  # differs from `_snapshot` while listeners run
    _keys: KeyUsage  # of `_decoded`
    _probe_paths: frozenset[str] = frozenset()

    def __init__(self, decode: Decoder, check: Callable[[T], object] | None, logger: logging.Logger) -> None:
        if check and _is_coroutine_function(check):
            raise TypeError("The check is a coroutine function, and would never run. Use a plain function.")
        self._decode = decode
        self._check = check
        self._logger = logger
        self._closed = False
        self._logged_keys: set[str] = set()
        # Single operations of a list are atomic, so subscribing needs no lock. Iterate over a copy.
        self._listeners: list[_Listener[T]] = []
        self._wakeups: list[Callable[[], None]] = []
        self._decoded: RawSnapshot | None = None
        self._accepted_keys = KeyUsage()
        self._accepted_raw: RawSnapshot | None = None
        self._healthy: bool | None = None
        self._counts: Counts | None = None  # replaced as a whole, so that reading needs no lock
        self._counts_lock = threading.RLock()

    @property
    def value(self) -> T:
        """The last accepted value, also after `close`. All threads share it, so do not modify it.

        A change replaces the value. Keep it in a variable to read several keys of the same revision.
        """
        return self.snapshot.value

    @property
    def snapshot(self) -> Snapshot[T]:
        """Holds the last accepted value together with its revision."""
        self._check_process()
        return self._snapshot

    def on_change(self, listener: Callable[[T], object]) -> Callable[[], None]:
        """Calls the listener with the current value before it returns, and then with each new value.

        Later calls come from the client's thread, in order and one at a time. A slow listener delays the next change,
        but no read. Returns a function that removes the listener.

        An exception refuses the change: the previous value returns, and the listeners that got the new one are called
        with it. In the first call, an exception is reported as a refusal, too, but the value stays.
        """
        if _is_coroutine_function(listener):
            raise TypeError("The listener is a coroutine function, and would never run. Use `async for` with watch().")
        entry = _Listener(listener)

        def remove() -> None:
            with contextlib.suppress(ValueError):
                self._listeners.remove(entry)

        self._check_process()
        self._listeners.append(entry)
        if failure := self._call_listener(entry):
            self._refuse_current(*failure)
        return remove

    def record_request(self, duration: float, failed: bool = False) -> None:
        """Counts a finished unit of work that took `duration` seconds. Rollouts compare these counts."""
        self._record(duration, "failed" if failed else "ok")

    def set_healthy(self, healthy: bool) -> None:
        """Reports whether the process can do its work, until the next call. Do not call it for a shutdown."""
        self._check_process()
        is_first, self._healthy = self._healthy is None, bool(healthy)
        if is_first:
            self._report_now()

    def wsgi_middleware(self, app: Application) -> Application:
        """Returns a WSGI application that records the requests of `app`, by the time until each response starts.

        Requests for health checks and metrics are not counted.
        """
        self._count(Counts())
        return wrap_wsgi(app, self._record, self._is_probe)

    def asgi_middleware(self, app: Application) -> Application:
        """Like `wsgi_middleware`, for ASGI. WebSockets pass through, and are not counted."""
        self._count(Counts())
        return wrap_asgi(app, self._record, self._is_probe)

    async def watch(self) -> AsyncGenerator[T, None]:
        """Yields the current value and then each new one, until `close`. A slow consumer skips to the latest."""
        import asyncio

        self._check_process()
        loop, changed = asyncio.get_running_loop(), asyncio.Event()

        def wake() -> None:
            with contextlib.suppress(RuntimeError):  # the loop is closed
                loop.call_soon_threadsafe(changed.set)

        self._wakeups.append(wake)
        try:
            seen = None
            while not self._closed:
                if seen is not self._accepted:
                    seen = self._accepted
                    yield seen.value
                else:
                    await changed.wait()
                    changed.clear()
        finally:
            with contextlib.suppress(ValueError):  # removed by a fork
                self._wakeups.remove(wake)

    def close(self) -> None:
        """Stops following changes. Can be called again, and from a listener.

        Interrupts a request or a retry delay. Tells the server that this end is planned, unless an exception is on its
        way. Waits at most one second for that and for a listener that runs.
        """
        self._close(sys.exc_info()[1])

    async def aclose(self) -> None:
        """Closes the client as `close` does, without blocking the event loop."""
        import asyncio

        await asyncio.to_thread(self._close, sys.exc_info()[1])

    def __enter__(self: _Self) -> _Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self: _Self) -> _Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    def _close(self, error: BaseException | None) -> None:
        self._closed = True
        self._wake_watchers()

    def _check_process(self) -> None:
        """Lets the real client notice a fork."""

    def _report_now(self) -> None:
        """Lets the real client tell the server of news before its wait ends."""

    def _refuse_current(self, snapshot: Snapshot[T], reason: str) -> None:
        """Lets the real client report that the first call of a listener has failed."""

    def _is_probe(self, path: str) -> bool:
        return is_probe(path, self._probe_paths)

    def _record(self, duration: float, outcome: Outcome) -> None:
        seconds = float(duration) if 0 < duration < math.inf else 0  # One NaN would spoil the sum for good.
        self._count(Counts(1, outcome == "failed", outcome == "declined", duration > 1, seconds))

    def _count(self, counts: Counts) -> None:
        self._check_process()
        with self._counts_lock:
            is_first, self._counts = self._counts is None, counts.plus(self._counts or Counts())
        if is_first:
            self._report_now()

    def _apply(self, raw: RawSnapshot) -> None:
        """Makes the snapshot the current value and calls the listeners, or raises RefusedError."""
        if raw is not self._decoded:  # A forked child goes on where its parent was, and repeats no listener.
            keys = KeyUsage()
            snapshot = Snapshot(self._decode_and_check(raw, keys), raw.revision, raw.sources, raw.secret)
            if self._closed:
                return
            self._snapshot, self._keys, self._decoded = snapshot, keys, raw
        if failure := next(filter(None, map(self._call_listener, self._listeners.copy())), None):
            self._snapshot, self._decoded = self._accepted, None
            for listener in self._listeners.copy():
                self._call_listener(listener)
            raise RefusedError(failure[1])
        self._accepted, self._accepted_keys, self._accepted_raw = self._snapshot, self._keys, raw
        self._wake_watchers()

    def _decode_and_check(self, raw: RawSnapshot, keys: KeyUsage) -> T:
        try:
            value: T = self._decode(raw.values, keys)
            if raw.omitted and takes_any(raw.omitted, keys.unread_pointers):
                raise ValueError("it lacks a secret that the program takes")
            self._log_unused(keys.unused)
            # A rollback may bring back a misspelled key, and must get through all the same.
            if not raw.rollback and (reason := keys.find_misspelling(self._accepted_keys)):
                raise ValueError(reason)
            if self._check and self._check(value) is False:
                raise ValueError("the check returned False")
        except callback_errors() as error:
            secrets = (
                text for held in (raw, self._accepted_raw) if held and held.secret for text in secret_texts(held.body)
            )
            raise RefusedError(redact(refusal_reason(error), secrets)) from None  # the cause can quote values
        return value

    def _log_unused(self, keys: list[str]) -> None:
        if keys := sorted(set(keys) - self._logged_keys):
            self._logged_keys.update(keys)
            self._logger.warning("No field takes these keys, so they have no effect: %s", ", ".join(keys))

    def _wake_watchers(self) -> None:
        for wake in self._wakeups.copy():
            wake()

    def _call_listener(self, listener: _Listener[T]) -> tuple[Snapshot[T], str] | None:
        """Calls it unless it has seen the current value. If it fails, returns what it has refused, and the reason."""
        with listener.lock:
            snapshot = self._snapshot
            if listener.seen is snapshot or (self._closed and listener.seen) or listener not in self._listeners:
                return None
            listener.seen = snapshot
            try:
                listener.callback(snapshot.value)
            except callback_errors() as error:
                self._logger.exception("A listener failed at revision %d", snapshot.revision)
                # The error's text and the listener's repr can quote values.
                name = getattr(listener.callback, "__qualname__", type(listener.callback).__name__)
                return snapshot, RefusedError(f"the listener {name} raised {type(error).__name__}").reason
            return None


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
