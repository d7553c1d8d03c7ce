"""The real client: its start, its loop and forks. docs/reference/client-protocol.md is the specification."""

from __future__ import annotations

import _thread
import contextlib
import os
import threading
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass, replace
from typing import Any

from . import _exits, _logged_errors, _uwsgi
from ._client import Client, Snapshot, T
from ._disk_copy import DiskCopy
from ._transport import CONNECT_TIMEOUT
from ._snapshot import RawSnapshot
from ._errors import RefusedError, RejectedError, UnavailableError
from ._probes import Probes
from ._requests import Counts
from ._restart_keys import RestartKeys
from ._server_pool import REQUEST_TIMEOUT, PollResult, ServerPool
from ._settings import Settings
from ._values import Decoder

# Most children call exec or _exit sooner than this, and the server never hears of them.
CHILD_DELAY = 0.25
LONG_POLL_WAIT = 10
APPLYING_WAIT = 1
# Listeners that finish within this time cost no request of their own.
APPLYING_DELAY = 0.1


@dataclass(frozen=True)
class _Outcome:
    """What became of a snapshot. It is replaced as a whole, so that no thread and no fork sees half of it."""

    snapshot: RawSnapshot
    applied: str | None
    restart_keys: Sequence[str] = ()
    unused_keys: Sequence[str] | None = None
    refusal: str | None = None


class _Process:
    """The part of a client that a forked child must not share with its parent."""

    def __init__(self, settings: Settings) -> None:
        self.id = os.urandom(8).hex()
        self.pool = ServerPool(settings)
        self.probes = Probes(settings)
        self.owes_goodbye = False
        self.has_ended = False
        self.has_snapshot = threading.Event()  # wakes the thread of the listeners
        self.has_outcome = threading.Event()  # wakes the threads that wait for it


class RemoteClient(Client[T]):
    """One thread polls, and another runs the check and the listeners, so that a slow one does not look like a crash."""

    _received: RawSnapshot
    _outcome: _Outcome

    def __init__(self, settings: Settings, decode: Decoder, check: Callable[[T], object] | None) -> None:
        super().__init__(decode, check, settings.logger)
        self._settings = settings
        self._application = settings.application
        self._probe_paths = settings.probe_paths
        self._copy = DiskCopy(settings)
        self._restart_keys = RestartKeys(settings)
        self._logged_errors: dict[str, set[str | None]] = {}  # errors by kind, since the last good response
        self._refused_current: tuple[Snapshot[T], str] | None = None
        self._process = _Process(settings)
        self._pid: int | None = os.getpid()  # of `_process`; None while uWSGI has yet to fork
        self._claims: dict[int, object] = {}
        _logged_errors.start_counting()
        _exits.add(self._say_goodbye)  # here, because open_async starts the client outside the main thread

    def start(self) -> None:
        # Runs in the caller's thread: a program often opens its client during an import, and a check in another
        # thread would wait for that import's lock.
        process = self._process
        try:
            _uwsgi.require_threads()
            self._settings.headers()  # invalid files fail now, instead of after the start timeout
            if any(url.scheme == "https" for url in self._settings.servers):
                self._settings.tls_context()
            self._initialize()
        except BaseException:
            process.pool.transport.close()
            _exits.remove(self._say_goodbye)
            raise
        process.owes_goodbye = True
        _running_clients.add(self)
        if _uwsgi.is_before_fork():
            self._pid = None
            process.pool.transport.close()
            _uwsgi.call_after_fork(self._check_process)
        else:
            for target in (self._poll, self._apply_changes):
                threading.Thread(target=target, args=[process], name="config-center", daemon=True).start()

    def abort(self) -> None:
        super()._close(None)
        _running_clients.discard(self)
        if self._pid == os.getpid():  # Otherwise the connection is still the parent's.
            self._process.pool.transport.abort()
            self._process.has_snapshot.set()

    def _close(self, error: BaseException | None) -> None:
        deadline, was_closed = time.monotonic() + _exits.GOODBYE_TIMEOUT, self._closed
        self.abort()
        if was_closed or self._pid != os.getpid():
            return
        self._wait_for_outcome(self._process, APPLYING_DELAY)
        if not _exits.is_failing(error):
            self._say_goodbye(deadline, is_clean=not _exits.is_exiting())
            _exits.remove(self._say_goodbye)
        elif isinstance(error, SystemExit):  # The program may catch any other error, and then end as planned.
            _exits.remove(self._say_goodbye)
        self._wait_for_outcome(self._process, deadline - time.monotonic())

    def _say_goodbye(self, deadline: float, is_clean: bool) -> None:
        process = self._process
        if self._pid == os.getpid() and process.owes_goodbye and not process.has_ended:
            process.has_ended = True
            if is_clean:  # Otherwise the content may be what has ended the program.
                self._copy.save_if_proven(at_planned_end=True)
            # The probes are not read again: the program may have closed its port already.
            process.pool.send_last(self._build_report(goodbye=True), deadline)

    def _describe_process(self, goodbye: bool = False) -> dict[str, Any]:
        members: dict[str, Any] = {
            "id": self._process.id,
            "says_goodbye": _exits.sees_sigterm() or None,
            "goodbye": goodbye or None,
            "logged_errors": _logged_errors.count,
            **self._process.probes.latest,
        }
        if self._healthy is not None:
            members["healthy"] = self._healthy and members["healthy"] is not False
        if counts := self._counts:
            members.update(requests=counts.to_report(), metrics_problem=None)
        return {name: value for name, value in members.items() if value is not None}

    def _build_report(self, goodbye: bool = False) -> dict[str, Any]:
        outcome, received, refused = self._outcome, self._received, self._refused_current
        applied, refusal, applying = outcome.applied, outcome.refusal, received is not outcome.snapshot
        if refused and refused[0] is self._accepted:
            applied, refusal = None, refusal or refused[1]
        return {
            "after": received.cursor,
            "applied": applied,
            "applying": applying,
            "refusal": None if applying else refusal,
            "redacted": bool(refusal) and not applying,
            "restart_keys": outcome.restart_keys,
            "unused_keys": outcome.unused_keys,
            "process": self._describe_process(goodbye),
        }

    def _note_applied(self, snapshot: RawSnapshot) -> None:
        restart_keys = self._restart_keys.update(snapshot.values)
        self._outcome = _Outcome(snapshot, snapshot.cursor, restart_keys, self._accepted_keys.to_report())

    def _report_now(self) -> None:
        self._process.pool.transport.interrupt()

    def _refuse_current(self, snapshot: Snapshot[T], reason: str) -> None:
        self._refused_current = snapshot, reason
        if snapshot is self._accepted:
            self._copy.cancel_trial()
        self._report_now()

    def _initialize(self) -> None:
        copy = self._copy.load()
        try:
            self._received = snapshot = self._fetch_initial_snapshot(copy.cursor if copy else None)
        except UnavailableError as error:
            if not copy or not self._start_from_copy(copy):
                if self._copy.problem:
                    raise UnavailableError(f"{error} {self._copy.problem}") from None
                raise
            self._received = copy
            return
        try:
            self._apply(snapshot)
        except RefusedError as error:
            if not copy or not self._start_from_copy(copy):
                self._outcome = _Outcome(snapshot, None, refusal=error.reason)
                self._process.pool.poll(self._build_report(), deadline=time.monotonic() + REQUEST_TIMEOUT)
                raise
            self._outcome = replace(self._outcome, snapshot=snapshot, refusal=error.reason)
            self._log_refusal(snapshot, error)
        else:
            self._note_applied(snapshot)
            if copy:
                self._copy.start_trial(snapshot)
            else:
                self._copy.save(snapshot)

    def _fetch_initial_snapshot(self, after: str | None) -> RawSnapshot:
        timeout = self._settings.start_timeout
        deadline = time.monotonic() + timeout
        snapshot = error = None
        pool = self._process.pool
        while result := pool.poll({"after": after, "process": self._describe_process()}, deadline=deadline):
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
            if (result.snapshot and not result.stale) or (snapshot and pool.all_tried()):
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
        self._note_applied(copy)
        return True

    def _poll(self, process: _Process, delay: float = 0) -> None:
        pool = process.pool
        with contextlib.closing(pool.transport):
            pool.transport.aborted.wait(delay)
            while pool.pause():
                process.probes.read()
                pool.transport.resume()
                if process.has_ended or process is not self._process:  # gevent's greenlets survive a fork
                    return
                report = self._build_report()
                process.owes_goodbye = True
                self._receive(pool.poll(report, wait=APPLYING_WAIT if report["applying"] else LONG_POLL_WAIT))

    def _receive(self, result: PollResult | None) -> None:
        if result:
            self._log_result(result)
            if result.snapshot and result.snapshot.cursor != self._received.cursor:
                self._received = result.snapshot
                self._process.has_snapshot.set()
                self._wait_for_outcome(self._process, APPLYING_DELAY)

    def _wait_for_outcome(self, process: _Process, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        while self._received is not self._outcome.snapshot and process.has_outcome.wait(deadline - time.monotonic()):
            process.has_outcome.clear()

    def _apply_changes(self, process: _Process, delay: float = 0) -> None:
        process.pool.transport.aborted.wait(delay)
        while not self._closed and process is self._process:
            if (snapshot := self._received) is self._outcome.snapshot:
                self._copy.save_if_proven()
                process.has_snapshot.wait(self._copy.remaining_trial())
                process.has_snapshot.clear()
                continue
            try:
                self._apply(snapshot)
            except RefusedError as error:
                self._log_refusal(snapshot, error)
                self._outcome = replace(self._outcome, snapshot=snapshot, refusal=error.reason)
            else:
                if self._decoded is not snapshot:  # closed during the check
                    return
                self._copy.start_trial(snapshot)
                self._note_applied(snapshot)
            process.has_outcome.set()

    def _log_refusal(self, snapshot: RawSnapshot, error: RefusedError) -> None:
        message = "%s: refused revision %d: %s. Keeping revision %d."
        self._logger.error(message, self._application, snapshot.revision, error.reason, self._snapshot.revision)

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
        self._process.pool.transport.fork_lock.acquire(timeout=CONNECT_TIMEOUT)

    def after_fork_in_parent(self) -> None:
        with contextlib.suppress(RuntimeError):  # not acquired
            self._process.pool.transport.fork_lock.release()

    def after_fork_in_child(self) -> None:
        """It must not wait, not even as Thread.start does: gevent would run the parent's other greenlets in the child."""
        if self._adopt():
            self._start_threads(CHILD_DELAY)

    def _check_process(self) -> None:
        """C code can fork without Python's hooks."""
        if self._pid == os.getpid():
            return
        was_following = self._pid is not None
        if self._adopt():
            self._start_threads(0, catch_up=not was_following)

    def _adopt(self) -> bool:
        """The child has none of the other threads. Replaces all that they can have locked or be using."""
        pid, claim = os.getpid(), object()
        if _uwsgi.is_before_fork() or self._claims.setdefault(pid, claim) is not claim:  # A lock could be held.
            return False
        self._process.pool.transport.close_after_fork()
        self._process = _Process(self._settings)
        self._counts, self._counts_lock = self._counts and Counts(), threading.RLock()
        self._wakeups.clear()  # they would wake the parent's event loops
        for listener in self._listeners:
            listener.lock = threading.RLock()
        self._pid, self._claims = pid, {pid: claim}
        return not self._closed

    def _start_threads(self, delay: float, catch_up: bool = False) -> None:
        process = self._process
        _thread.start_new_thread(self._apply_changes, (process, delay))
        if catch_up:  # The worker has the value with which uWSGI started, maybe days ago.
            process.owes_goodbye = True
            report = {"after": self._received.cursor, "process": self._describe_process()}
            self._receive(process.pool.poll(report, deadline=time.monotonic() + 1))
        _thread.start_new_thread(self._poll, (process, delay))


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
