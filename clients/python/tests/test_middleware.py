import asyncio
import contextlib

import pytest

from config_center import Fake


class Recorder(Fake):
    def __init__(self):
        super().__init__(dict)
        self.failures = []

    def record_request(self, duration, failed=False):
        self.failures.append(failed)


@pytest.mark.parametrize("status, failed", [(404, False), (503, True), (None, True)])
@pytest.mark.parametrize("lazy", [False, True])
def test_wsgi_counts_a_stream_once_when_it_starts(status, failed, lazy):
    def eager_app(environ, start_response):
        start_response(f"{status + 0} Status", [])
        return [b"a", b"b"]

    def lazy_app(environ, start_response):
        yield from eager_app(environ, start_response)

    config = Recorder()
    app = config.wsgi_middleware(lazy_app if lazy else eager_app)
    with contextlib.nullcontext() if status else pytest.raises(TypeError):
        body = iter(app({}, lambda status, headers: None))
        assert (next(body), config.failures, list(body)) == (b"a", [failed], [b"b"])
    assert config.failures == [failed]


@pytest.mark.parametrize(
    "kind, status, failures",
    [("http", 200, [False]), ("http", 500, [True]), ("http", None, [True]), ("websocket", 101, [])],
)
def test_asgi_counts_http_requests_when_their_response_starts(kind, status, failures):
    async def app(scope, receive, send):
        await send({"type": "http.response.start", "status": status + 0})
        assert config.failures == failures and sent.qsize() == 1

    config, sent = Recorder(), asyncio.Queue()
    with contextlib.nullcontext() if status else pytest.raises(TypeError):
        asyncio.run(config.asgi_middleware(app)({"type": kind}, None, sent.put))
    assert config.failures == failures
