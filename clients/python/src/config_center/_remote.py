"""The real client: its start, its loop and forks. docs/reference/client-protocol.md is the specification."""

from __future__ import annotations

import asyncio
import contextlib
import os
import threading
import time
from collections.abc import Callable
from typing import TYPE_CHECKING, Any

from ._client import Client, T
from ._connection import CONNECT_TIMEOUT
from ._document import Copy, Document
from ._errors import RefusedError, RejectedError, UnavailableError
from ._servers import REQUEST_TIMEOUT, Reply, Servers
from ._settings import Options, Settings

if TYPE_CHECKING:
    from typing_extensions import Unpack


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
    client = _RemoteClient(Settings(application, options), type, check)
    client.start()
    return client


async def open_async(
    application: str, type: type[T], *, check: Callable[[T], object] | None = None, **options: Unpack[Options]
) -> Client[T]:
    """Like `open`, but does not block the event loop, and can be cancelled. The check runs in another thread."""
    client = _RemoteClient(Settings(application, options), type, check)
    try:
        await asyncio.to_thread(client.start)
    except asyncio.CancelledError:
        client.abort()
        raise
    return client


class _RemoteClient(Client[T]):
    def __init__(self, settings: Settings, type: type[T], check: Callable[[T], object] | None) -> None:
        super().__init__(type, check, settings.logger)
        self._settings = settings
        self._name = settings.application
        self._copy = Copy(settings)
        self._servers = Servers(settings)
        self._report: dict[str, str | None] = {}  # replaced as a whole, so a fork never sees half of it
        self._logged: dict[str, set[str | None]] = {}  # errors by kind, since the last good response

    def start(self) -> None:
        # Runs in the caller's thread: a program often opens its client during an import, and a check in another
        # thread would wait for that import's lock.
        try:
            self._settings.headers()  # invalid files fail now, instead of after the start timeout
            if any(url.scheme == "https" for url in self._settings.servers):
                self._settings.tls_context()
            self._load()
            self._start_thread()
        except BaseException:
            self._servers.connection.close()
            raise

    def abort(self) -> None:
        super().close()
        self._servers.connection.abort()

    def close(self) -> None:
        self.abort()
        if self._thread is not threading.current_thread():
            self._thread.join(1)  # lets it finish the copy before the program ends

    def _load(self) -> None:
        copy = self._copy.load()
        try:
            document = self._first_document(copy.cursor if copy else None)
        except UnavailableError:
            if not copy or not self._accept_copy(copy):
                raise
            self._report = {"after": copy.cursor, "applied": copy.cursor}
            return
        try:
            self._accept(document)
        except RefusedError as error:
            self._report = {"after": document.cursor, "refusal": error.reason}
            if not copy or not self._accept_copy(copy):
                self._servers.ask(self._report, wait=False, deadline=time.monotonic() + REQUEST_TIMEOUT)
                raise
            self._report["applied"] = copy.cursor
            self._log_refusal(document, error)
        else:
            self._report = {"after": document.cursor, "applied": document.cursor}
            self._copy.save(document)

    def _first_document(self, after: str | None) -> Document:
        timeout = self._settings.start_timeout
        deadline = time.monotonic() + timeout
        document = error = None
        while reply := self._servers.ask({"after": after}, wait=False, deadline=deadline):
            if reply.rejected:
                raise RejectedError(
                    f"Cannot read {self._name}: {reply.error}. "
                    "Check CONFIG_CENTER_TOKEN and the name of the application."
                )
            if error and reply.error and time.monotonic() >= deadline:
                break  # a request that the deadline cut short explains nothing
            self._log(reply)
            error = reply.error
            if reply.document:
                document, after = reply.document, reply.document.cursor
            if (reply.document and not reply.stale) or (document and self._servers.all_asked()):
                break
        if not document:
            raise UnavailableError(
                f"Cannot read {self._name} within {timeout:g} s: {error or 'timed out'}. "
                "Check CONFIG_CENTER_SERVER and the servers."
            )
        return document

    def _accept_copy(self, copy: Document) -> bool:
        if self._closed:
            return False
        try:
            self._accept(copy)
        except RefusedError as error:
            self._logger.warning("%s: refused the copy on disk: %s", self._name, error.reason)
            return False
        self._logger.warning("%s: starting with the copy on disk, of revision %d", self._name, copy.revision)
        return True

    def _start_thread(self) -> None:
        self._thread = threading.Thread(target=self._follow, args=[self._servers], name="config-center", daemon=True)
        _running.add(self)
        self._thread.start()

    def _follow(self, servers: Servers) -> None:
        try:
            self._notify()  # a fork can come between a change and its listeners
            while reply := servers.ask(self._report, wait=True):
                self._log(reply)
                if reply.document and reply.document.cursor != self._report["after"]:
                    self._apply(reply.document)
        finally:
            servers.connection.close()
            if self._closed:
                _running.discard(self)

    def _apply(self, document: Document) -> None:
        try:
            self._accept(document)
        except RefusedError as error:
            self._report = {**self._report, "after": document.cursor, "refusal": error.reason}
            self._log_refusal(document, error)
        else:
            self._report = {"after": document.cursor, "applied": document.cursor}
            self._notify()
            self._copy.save(document)

    def _log_refusal(self, document: Document, error: RefusedError) -> None:
        message = "%s: refused revision %d: %s. Keeping revision %d."
        self._logger.error(message, self._name, document.revision, error.reason, self.snapshot.revision)

    def _log(self, reply: Reply) -> None:
        if reply.error or reply.stale:
            kind = "request rejected" if reply.rejected else "request failed" if reply.error else "stale response"
            # The first error is often only a closed connection, and the next one names the cause.
            errors = self._logged.setdefault(kind, set())
            if reply.error not in errors and len(errors) < 4:
                errors.add(reply.error)
                self._logger.warning("%s: %s: %s. Trying again.", self._name, kind, reply.error or "may lack changes")
        elif self._logged:
            self._logged.clear()
            self._logger.info("%s: recovered, following changes again", self._name)

    def before_fork(self) -> None:
        self._servers.connection.fork_lock.acquire(timeout=CONNECT_TIMEOUT)

    def after_fork_in_parent(self) -> None:
        with contextlib.suppress(RuntimeError):  # not acquired
            self._servers.connection.fork_lock.release()

    def after_fork_in_child(self) -> None:
        """The child has none of the other threads. Replaces all that they can have locked or be using."""
        self._servers.connection.abandon()
        self._servers = Servers(self._settings)
        self._wakeups.clear()  # they would wake the parent's event loops
        for listener in self._listeners:
            listener.lock = threading.RLock()
        if not self._closed:
            self._start_thread()


_running: set[_RemoteClient[Any]] = set()


def _for_all(method: Callable[[_RemoteClient[Any]], None]) -> Callable[[], None]:
    def call() -> None:
        for client in _running.copy():
            method(client)

    return call


if hasattr(os, "register_at_fork"):  # not on Windows
    os.register_at_fork(
        before=_for_all(_RemoteClient.before_fork),
        after_in_parent=_for_all(_RemoteClient.after_fork_in_parent),
        after_in_child=_for_all(_RemoteClient.after_fork_in_child),
    )
