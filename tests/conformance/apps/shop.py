"""Answers with its process ID and the greeting. The greeting "crash" kills the worker at each request."""

import os
import signal

import config_center

config = config_center.open(os.environ["APPLICATION"], dict)
__import__(os.environ.get("IMPORT", "os"))


def answer():
    if (greeting := config.value["greeting"]) == "crash":
        os.kill(os.getpid(), signal.SIGKILL)
    return f"{os.getpid()} {greeting}".encode()


@config.wsgi_middleware
def application(request, respond):
    body = answer()
    respond("200 OK", [])
    return [body]


@config.asgi_middleware
async def asgi(scope, receive, send):
    await send({"type": "http.response.start", "status": 200})
    await send({"type": "http.response.body", "body": answer()})
