"""Records each request of a WSGI or ASGI application once, when its response starts."""

import time
from collections.abc import Callable, Iterable, Iterator
from typing import Any

from ._requests import Outcome, http_outcome

Application = Callable[..., Any]
Record = Callable[[float, Outcome], None]
IsProbe = Callable[[str], bool]


class _Request:
    def __init__(self, record: Record) -> None:
        self._record: Record | None = record
        self._started_at = time.monotonic()
        self.duration: float | None = None
        self._outcome: Outcome = "ok"

    def respond(self, status: int) -> None:
        self.duration, self._outcome = time.monotonic() - self._started_at, http_outcome(str(int(status)))

    def finish(self, failed: bool = False) -> None:
        record, self._record = self._record, None
        if record:
            duration = time.monotonic() - self._started_at if self.duration is None else self.duration
            record(duration, "failed" if failed else self._outcome)


class _LazyBody:
    """The body of an application that calls start_response only when it is iterated."""

    def __init__(self, body: Iterable[bytes], request: _Request) -> None:
        self._body, self._request = body, request
        self.close = getattr(body, "close", lambda: None)

    def __iter__(self) -> Iterator[bytes]:
        try:
            for chunk in self._body:
                self._request.finish()
                yield chunk
        except Exception:
            self._request.finish(failed=True)
            raise
        self._request.finish()


def wrap_wsgi(app: Application, record: Record, is_probe: IsProbe) -> Application:
    def middleware(environ: Any, start_response: Callable[..., Any]) -> Any:
        if is_probe(environ.get("SCRIPT_NAME", "") + environ.get("PATH_INFO", "")):
            return app(environ, start_response)
        request = _Request(record)

        def start(status: str, *args: Any, **kwargs: Any) -> Any:
            request.respond(int(status[:3]))
            return start_response(status, *args, **kwargs)

        try:
            body = app(environ, start)
        except Exception:
            request.finish(failed=True)
            raise
        if request.duration is None:
            return _LazyBody(body, request)
        request.finish()
        return body  # unwrapped, so that the server can still use sendfile

    return middleware


def wrap_asgi(app: Application, record: Record, is_probe: IsProbe) -> Application:
    async def middleware(scope: Any, receive: Any, send: Any) -> Any:
        if scope["type"] != "http" or is_probe(scope.get("path", "")):
            return await app(scope, receive, send)
        request = _Request(record)

        async def send_and_record(message: Any) -> None:
            if message["type"] == "http.response.start":
                request.respond(message["status"])
                request.finish()
            await send(message)

        try:
            return await app(scope, receive, send_and_record)
        except Exception:
            request.finish(failed=True)
            raise
        finally:
            request.finish()  # The caller has left before the response.

    return middleware
