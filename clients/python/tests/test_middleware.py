import asyncio
import contextlib

import pytest

import config_center
from config_center import Fake


class Recorder(Fake):
    def __init__(self):
        super().__init__(dict)
        self.outcomes = []

    def _record(self, duration, outcome):
        self.outcomes.append(outcome)


@pytest.mark.parametrize("status, outcome", [(304, "ok"), (404, "declined"), (503, "failed"), (None, "failed")])
@pytest.mark.parametrize("lazy", [False, True])
def test_wsgi_counts_a_stream_once_when_it_starts(status, outcome, lazy):
    def eager_app(environ, start_response):
        start_response(f"{status + 0} Status", [])
        return [b"a", b"b"]

    def lazy_app(environ, start_response):
        yield from eager_app(environ, start_response)

    config = Recorder()
    app = config.wsgi_middleware(lazy_app if lazy else eager_app)
    with contextlib.nullcontext() if status else pytest.raises(TypeError):
        body = iter(app({}, lambda status, headers: None))
        assert (next(body), config.outcomes, list(body)) == (b"a", [outcome], [b"b"])
    assert config.outcomes == [outcome]


@pytest.mark.parametrize(
    "kind, status, outcomes",
    [
        ("http", 200, ["ok"]),
        ("http", 302, ["declined"]),
        ("http", 500, ["failed"]),
        ("http", None, ["failed"]),
        ("websocket", 101, []),
    ],
)
def test_asgi_counts_http_requests_when_their_response_starts(kind, status, outcomes):
    async def app(scope, receive, send):
        await send({"type": "http.response.start", "status": status + 0})
        assert config.outcomes == outcomes and sent.qsize() == 1

    config, sent = Recorder(), asyncio.Queue()
    with contextlib.nullcontext() if status else pytest.raises(TypeError):
        asyncio.run(config.asgi_middleware(app)({"type": kind}, None, sent.put))
    assert config.outcomes == outcomes


def test_probes_are_served_but_not_counted(server):
    async def asgi_app(scope, receive, send):
        served.append(scope["path"])

    def wsgi_app(environ, start_response):
        served.append(environ["PATH_INFO"])
        start_response("404 Not Found", [])

    server.publish(n=1)
    served, paths = [], ["/ping", "/actuator/info", "/q/health/live", "/metrics/", "/streams/live"]
    with config_center.open("prod/shop", dict, health_url=f"http://localhost:{server.server_port}/ping?deep") as config:
        for path in paths:
            config.wsgi_middleware(wsgi_app)({"PATH_INFO": path}, lambda *_: None)
            asyncio.run(config.asgi_middleware(asgi_app)({"type": "http", "path": path}, None, None))
        config.record_request(float("nan"))
    [counts] = [request["process"]["requests"] for request in server.requests if "goodbye" in request["process"]]
    assert (len(served), counts["completed"], counts["declined"]) == (10, 3, 1)
