"""The real client: its start, its loop and forks. docs/reference/client-protocol.md is the specification."""

from __future__ import annotations

import _thread
import asyncio
import contextlib
import os
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from . import _uwsgi
from ._client import Client, Snapshot, T
from ._decode import make_decoder
from ._transport import CONNECT_TIMEOUT
from ._snapshot import DiskCopy, RawSnapshot
from ._errors import RefusedError, RejectedError, UnavailableError
from ._server_pool import REQUEST_TIMEOUT, PollResult, ServerPool
from ._settings import Options, Settings
from ._values import Decoder

if TYPE_CHECKING:
    from typing_extensions import Unpack

# Most children call exec or _exit sooner than this, and the server never hears of them.
CHILD_DELAY = 0.25


def open(
    application: str, type: type[T], *, check: Callable[[T], object] | None = None, **options: Unpack[Options]
) -> Client[T]:
    """Returns after the first accepted snapshot. A daemon thread then follows changes, also in forked children.

    `application` is "prod/shop", "prod/shop/north", or "shop" with CONFIG_CENTER_ENVIRONMENT.
    `type` is a dataclass, a pydantic model, a class of pydantic-settings, or dict.
    `check` refuses a value by raising an exception or returning False. The program then keeps its old value. The
    exception's text goes to the log and the server, so leave secrets out of it.

    Raises SettingsError, RejectedError, RefusedError or UnavailableError.
    """
    client = RemoteClient(Settings(application, options), make_decoder(type), check)
    client.start()
    return client


async def open_async(
    application: str, type: type[T], *, check: Callable[[T], object] | None = None, **options: Unpack[Options]
) -> Client[T]:
    """Like `open`, but does not block the event loop, and can be cancelled. The check runs in another thread."""
    client = RemoteClient(Settings(application, options), make_decoder(type), check)
    try:
        await asyncio.to_thread(client.start)
    except asyncio.CancelledError:
        client.abort()
        raise
    return client


class RemoteClient(Client[T]):
    def __init__(self, settings: Settings, decode: Decoder, check: Callable[[T], object] | None) -> None:
        super().__init__(decode, check, settings.logger)
        self._settings = settings
        self._application = settings.application
        self._copy = DiskCopy(settings)
        self._pool = ServerPool(settings)
        self._report: dict[str, str | None] = {}  # replaced as a whole, so a fork never sees half of it
        self._logged_errors: dict[str, set[str | None]] = {}  # errors by kind, since the last good response
        self._pid: int | None = os.getpid()  # of the process that follows changes
        self._claims: dict[int, object] = {}
        self._ended = threading.Event()

    @property
    def snapshot(self) -> Snapshot[T]:
        if self._pid != os.getpid():  # C code can fork without Python's hooks
            self.after_fork_in_child(0)
        return self._snapshot

    def start(self) -> None:
        # Runs in the caller's thread: a program often opens its client during an import, and a check in another
        # thread would wait for that import's lock.
        try:
            _uwsgi.require_threads()
            self._settings.headers()  # invalid files fail now, instead of after the start timeout
            if any(url.scheme == "https" for url in self._settings.servers):
                self._settings.tls_context()
            self._initialize()
            _running_clients.add(self)
            if _uwsgi.is_before_fork():
                self._pid = None
                self._ended.set()
                self._pool.transport.close()
                _uwsgi.call_after_fork(lambda: self.after_fork_in_child(0))
            else:
                threading.Thread(target=self._run, args=[self._pool], name="config-center", daemon=True).start()
        except BaseException:
            self._pool.transport.close()
            raise

    def abort(self) -> None:
        super().close()
        self._pool.transport.abort()

    def close(self) -> None:
        self.abort()
        if self._pid == os.getpid():
            self._ended.wait(1)  # lets it finish the copy before the program ends

    def _initialize(self) -> None:
        copy = self._copy.load()
        try:
            snapshot = self._fetch_initial_snapshot(copy.cursor if copy else None)
        except UnavailableError:
            if not copy or not self._start_from_copy(copy):
                raise
            self._report = {"after": copy.cursor, "applied": copy.cursor}
            return
        try:
            self._apply(snapshot)
        except RefusedError as error:
            self._report = {"after": snapshot.cursor, "refusal": error.reason}
            if not copy or not self._start_from_copy(copy):
                self._pool.poll(self._report, wait=False, deadline=time.monotonic() + REQUEST_TIMEOUT)
                raise
            self._report["applied"] = copy.cursor
            self._log_refusal(snapshot, error)
        else:
            self._report = {"after": snapshot.cursor, "applied": snapshot.cursor}
            self._copy.save(snapshot)

    def _fetch_initial_snapshot(self, after: str | None) -> RawSnapshot:
        timeout = self._settings.start_timeout
        deadline = time.monotonic() + timeout
        snapshot = error = None
        while result := self._pool.poll({"after": after}, wait=False, deadline=deadline):
            if result.rejected:
                raise RejectedError(
                    f"Cannot read {self._application}: {result.error}. "
                    "Check CONFIG_CENTER_TOKEN and the name of the application."
                )
            if error and result.error and time.monotonic() >= deadline:
                break  # a request that the deadline cut short explains nothing
            self._log_result(result)
            error = result.error
            if result.snapshot:
                snapshot, after = result.snapshot, result.snapshot.cursor
            if (result.snapshot and not result.stale) or (snapshot and self._pool.all_tried()):
                break
        if not snapshot:
            raise UnavailableError(
                f"Cannot read {self._application} within {timeout:g} s: {error or 'timed out'}. "
                "Check CONFIG_CENTER_SERVER and the servers."
            )
        return snapshot

    def _start_from_copy(self, copy: RawSnapshot) -> bool:
        if self._closed:
            return False
        try:
            self._apply(copy)
        except RefusedError as error:
            self._logger.warning("%s: refused the copy on disk: %s", self._application, error.reason)
            return False
        self._logger.warning("%s: starting with the copy on disk, of revision %d", self._application, copy.revision)
        return True

    def _run(self, pool: ServerPool, delay: float = 0) -> None:
        try:
            pool.transport.aborted.wait(delay)
            self._notify()  # a fork can come between a change and its listeners
            while result := pool.poll(self._report, wait=True):
                self._log_result(result)
                if result.snapshot and result.snapshot.cursor != self._report["after"]:
                    self._handle_snapshot(result.snapshot)
        finally:
            pool.transport.close()
            if self._closed:
                self._ended.set()
                _running_clients.discard(self)

    def _handle_snapshot(self, snapshot: RawSnapshot) -> None:
        try:
            self._apply(snapshot)
        except RefusedError as error:
            self._report = {**self._report, "after": snapshot.cursor, "refusal": error.reason}
            self._log_refusal(snapshot, error)
        else:
            self._report = {"after": snapshot.cursor, "applied": snapshot.cursor}
            self._notify()
            self._copy.save(snapshot)

    def _log_refusal(self, snapshot: RawSnapshot, error: RefusedError) -> None:
        message = "%s: refused revision %d: %s. Keeping revision %d."
        self._logger.error(message, self._application, snapshot.revision, error.reason, self.snapshot.revision)

    def _log_result(self, result: PollResult) -> None:
        if result.error or result.stale:
            kind = "request rejected" if result.rejected else "request failed" if result.error else "stale response"
            # The first error is often only a closed connection, and the next one names the cause.
            errors = self._logged_errors.setdefault(kind, set())
            if result.error not in errors and len(errors) < 4:
                errors.add(result.error)
                self._logger.warning(
                    "%s: %s: %s. Trying again.", self._application, kind, result.error or "may lack changes"
                )
        elif self._logged_errors:
            self._logged_errors.clear()
            self._logger.info("%s: recovered, following changes again", self._application)

    def before_fork(self) -> None:
        self._pool.transport.fork_lock.acquire(timeout=CONNECT_TIMEOUT)

    def after_fork_in_parent(self) -> None:
        with contextlib.suppress(RuntimeError):  # not acquired
            self._pool.transport.fork_lock.release()

    def after_fork_in_child(self, delay: float = CHILD_DELAY) -> None:
        """The child has none of the other threads. Replaces all that they can have locked or be using.

        It must not wait, not even as Thread.start does: gevent would run the parent's other greenlets in the child.
        """
        pid, claim = os.getpid(), object()
        if _uwsgi.is_before_fork() or self._claims.setdefault(pid, claim) is not claim:  # a lock could be held
            return
        self._pid, self._claims, self._ended = pid, {pid: claim}, threading.Event()
        self._pool.transport.close_after_fork()
        self._pool = ServerPool(self._settings)
        if self._closed:
            self._pool.transport.abort()
        self._wakeups.clear()  # they would wake the parent's event loops
        for listener in self._listeners:
            listener.lock = threading.RLock()
        _thread.start_new_thread(self._run, (self._pool, delay))


_running_clients: set[RemoteClient[Any]] = set()


def _for_each_client(method: Callable[[RemoteClient[Any]], None]) -> Callable[[], None]:
    def call() -> None:
        for client in _running_clients.copy():
            method(client)

    return call


if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(
        before=_for_each_client(RemoteClient.before_fork),
        after_in_parent=_for_each_client(RemoteClient.after_fork_in_parent),
        after_in_child=_for_each_client(RemoteClient.after_fork_in_child),
    )
