"""Which server is asked and when, and what its response means."""

import contextlib
import json
import random
import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import SplitResult

from ._connection import Connection
from ._document import Document, parse
from ._errors import SettingsError
from ._settings import Settings

WAIT = 10
REQUEST_TIMEOUT = 5  # in addition to the wait

_random = random.SystemRandom()  # independent of the program's random.seed()


@dataclass
class Reply:
    """Without a document and an error, nothing has changed."""

    document: Document | None = None
    error: str | None = None
    rejected: bool = False
    stale: bool = False
    retry_after: float = 0


@dataclass
class _Server:
    url: SplitResult
    not_before: float = float("-inf")
    backoff: float = 0
    asked: bool = False


class Servers:
    """For one thread."""

    def __init__(self, settings: Settings) -> None:
        self.connection = Connection(settings)
        self._settings = settings
        self._servers = [_Server(url) for url in settings.servers]
        _random.shuffle(self._servers)
        self._current = self._servers[0]

    def all_asked(self) -> bool:
        return all(server.asked for server in self._servers)

    def ask(self, report: dict[str, str | None], *, wait: bool, deadline: float = float("inf")) -> Reply | None:
        """Waits until a server may be asked, and sends one request. None after the deadline or an abort."""
        server = self._current
        pause = max(0, min(server.not_before, deadline) - time.monotonic())
        if self.connection.aborted.wait(pause) or max(server.not_before, time.monotonic()) >= deadline:
            return None
        began = time.monotonic()
        members = {**self._settings.selection, **report, "wait": f"{WAIT}s" if wait else None}
        reply = self._request(server.url, members, min(deadline, began + REQUEST_TIMEOUT + (WAIT if wait else 0)))
        if self.connection.aborted.is_set():
            return None

        server.asked = True
        server.backoff = min(1, server.backoff * 2 or 0.1) if reply.error and not reply.rejected else 0
        pause = (5 if reply.rejected else server.backoff) * _random.uniform(0.5, 1)
        server.not_before = time.monotonic() + max(pause, min(reply.retry_after, 60) * _random.uniform(1, 1.2))
        if wait and not reply.error and (not reply.document or reply.document.cursor == report["after"]):
            server.not_before = max(server.not_before, began + 0.1)  # no busy loop if a proxy ends each wait at once
        if reply.error or reply.stale:
            self.connection.close()
            self._current = min(self._servers, key=lambda other: other.not_before)
        return reply

    def _request(self, url: SplitResult, members: dict[str, Any], deadline: float) -> Reply:
        body = json.dumps({name: value for name, value in members.items() if value}).encode()
        try:
            response, content = self.connection.post(url, body, deadline)
        except Exception as error:
            # The text of another error, such as BadStatusLine, can quote the response.
            known = isinstance(error, OSError | SettingsError)
            return Reply(error=f"{url.geturl()}: {str(error).rstrip('.') if known else type(error).__name__}")

        reply = Reply(stale=response.getheader("X-Config-Stale", "").strip() == "true")
        if (seconds := response.getheader("Retry-After", "").strip()).isdecimal():
            reply.retry_after = float(seconds)
        if response.status == 200:
            reply.document = parse(content)
        if not reply.document and not (response.status == 204 and members["wait"]):
            message = _error_message(content)
            reply.rejected = response.status in (400, 401, 403, 404) and message is not None and not reply.stale
            reply.error = f"{url.geturl()}: status {response.status}: {message or 'not a snapshot'}"
        return reply


def _error_message(body: bytes) -> str | None:
    with contextlib.suppress(ValueError, RecursionError):
        match json.loads(body):
            case {"error": {"message": str(message)}}:
                return message.rstrip(".")
    return None
