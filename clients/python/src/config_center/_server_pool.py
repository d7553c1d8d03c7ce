"""Which server is asked and when, and what its response means."""

import contextlib
import json
import random
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import SplitResult

from ._transport import Transport
from ._snapshot import RawSnapshot, parse_snapshot
from ._errors import SettingsError
from ._settings import Settings

REQUEST_TIMEOUT = 5  # in addition to the wait

_random = random.SystemRandom()  # independent of the program's random.seed()


@dataclass
class PollResult:
    """Describes the outcome of one request. If it has neither a snapshot nor an error, nothing has changed."""

    snapshot: RawSnapshot | None = None
    error: str | None = None
    rejected: bool = False
    stale: bool = False
    retry_after: float = 0


@dataclass
class _Server:
    url: SplitResult
    not_before: float = float("-inf")
    backoff: float = 0
    tried: bool = False
    failed: bool = False


class ServerPool:
    """Selects the server for each request, and backs off from servers that fail. It is not thread-safe."""

    def __init__(self, settings: Settings) -> None:
        self.transport = Transport(settings)
        self._settings = settings
        self._servers = [_Server(url) for url in settings.servers]
        _random.shuffle(self._servers)
        self._current = self._servers[0]

    def all_tried(self) -> bool:
        return all(server.tried for server in self._servers)

    def pause(self, deadline: float = float("inf")) -> bool:
        """Waits out the current server's backoff. Returns False after an abort, or if the deadline passes first."""
        not_before = self._current.not_before
        delay = max(0, min(not_before, deadline) - time.monotonic())
        return not self.transport.aborted.wait(delay) and max(not_before, time.monotonic()) < deadline

    def poll(self, report: dict[str, Any], *, wait: int = 0, deadline: float = float("inf")) -> PollResult | None:
        """Pauses, and sends one request that the server may hold for `wait` seconds.

        Returns None after an abort or an interruption, or if the deadline, a time.monotonic() value, passes before the
        request is sent.
        """
        if not self.pause(deadline):
            return None
        server, started_at = self._current, time.monotonic()
        payload = {**report, "wait": wait and f"{wait}s"}
        result = self._request(self.transport, server.url, payload, min(deadline, started_at + REQUEST_TIMEOUT + wait))
        if self.transport.aborted.is_set() or (result.error and self.transport.interrupted):
            return None

        server.failed = bool(result.error)
        server.tried = True
        server.backoff = min(1, server.backoff * 2 or 0.1) if result.error and not result.rejected else 0
        delay = (5 if result.rejected else server.backoff) * _random.uniform(0.5, 1)
        server.not_before = time.monotonic() + max(delay, min(result.retry_after, 60) * _random.uniform(1, 1.2))
        if wait and not result.error and (not result.snapshot or result.snapshot.cursor == report["after"]):
            server.not_before = max(
                server.not_before, started_at + 0.1
            )  # no busy loop if a proxy ends each wait at once
        if result.error or result.stale:
            self.transport.close()
            self._current = min(self._servers, key=lambda other: other.not_before)
        return result

    def send_last(self, report: dict[str, Any], deadline: float) -> None:
        """Sends a report on a new connection, unless it is backing off after an error. Any thread may call it."""
        server = self._current
        if not server.failed or time.monotonic() >= server.not_before:
            with contextlib.closing(Transport(self._settings)) as transport:
                self._request(transport, server.url, report, deadline)

    def _request(self, transport: Transport, url: SplitResult, payload: dict[str, Any], deadline: float) -> PollResult:
        members = {**self._settings.selection, **payload}
        # An empty list of unused keys says that the program has a type, and takes all keys.
        sent = {name: value for name, value in members.items() if value or (name, value) == ("unused_keys", [])}
        body = json.dumps(sent).encode()
        try:
            response, content = transport.post(url, body, deadline)
        except Exception as error:
            # The text of another error, such as BadStatusLine, can quote the response.
            known = isinstance(error, OSError | SettingsError)
            return PollResult(error=f"{url.geturl()}: {str(error).rstrip('.') if known else type(error).__name__}")

        result = PollResult(stale=response.getheader("X-Config-Stale", "").strip() == "true")
        if (seconds := response.getheader("Retry-After", "").strip()).isdecimal():
            result.retry_after = float(seconds)
        if response.status == 200:
            result.snapshot = parse_snapshot(content)
        if not result.snapshot and not (response.status == 204 and payload.get("wait")):
            message = _parse_error_message(content)
            result.rejected = response.status in (400, 401, 403, 404) and message is not None and not result.stale
            result.error = f"{url.geturl()}: status {response.status}: {message or 'not a snapshot'}"
        return result


def _parse_error_message(body: bytes) -> str | None:
    with contextlib.suppress(ValueError, RecursionError):
        match json.loads(body):
            case {"error": {"message": str(message)}}:
                return message.rstrip(".")
    return None
