"""A proxy in front of a node, which records the requests of programs, and can answer in place of the node."""

import asyncio
import contextlib
import dataclasses
import email
import json
import time

from harness.fleet import run_async
from harness.node import wait_until

NO_RESPONSE = b""  # the request gets no response


def response(status, body="", **headers):
    """Bytes for StubProxy.answer(). A dict is sent as JSON. `Retry_After` is the header Retry-After."""
    if isinstance(body, dict):
        body, headers = json.dumps(body), {"Content_Type": "application/json", **headers}
    headers = {"Content_Length": len(body.encode()), **headers}
    head = "".join(f"{name.replace('_', '-')}: {value}\r\n" for name, value in headers.items())
    return f"HTTP/1.1 {status} Status\r\n{head}\r\n{body}".encode()


def error(status, message="try again later", **headers):
    return response(status, {"error": {"code": "unavailable", "message": message}}, **headers)


@dataclasses.dataclass
class Request:
    time: float  # monotonic, before any response
    line: str
    headers: email.message.Message
    body: bytes
    connection: asyncio.Task  # not the port of the client, which the kernel can reuse after a second

    def json(self):
        return json.loads(self.body)


class StubProxy:
    """Each change of its behavior closes all connections, and clears the record. With `path`, its URL has that path."""

    def __init__(self, node, path=""):
        self._node, self._path, self._responses = node, path, ()
        self._requests, self._connections = [], set()
        self._server = run_async(asyncio.start_server(self._serve, "127.0.0.1", 0)).result()
        self.url = f"http://127.0.0.1:{self._server.sockets[0].getsockname()[1]}{path}"

    def respond_with(self, *responses):
        """Each instance gets these bytes for its requests in turn, and then the last ones again and again. After bytes
        that contain "Connection: close", the connection is closed."""
        return self._change(self._node, responses)

    def forward(self, node=None):
        return self._change(node or self._node, ())

    def requests(self, instance):
        """Without the reports of the agent, which has separate requests for them."""
        sent = [request for request in list(self._requests) if request.headers["X-Config-Instance"] == instance]
        return [request for request in sent if "/v1/instances/reports" not in request.line]

    def reports(self, instance):
        """The bodies of the agent's reports."""
        sent = [request for request in list(self._requests) if request.headers["X-Config-Instance"] == instance]
        return [request.json() for request in sent if "/v1/instances/reports" in request.line]

    def wait_for(self, programs, count=1):
        """Waits until each program has sent so many requests."""
        for program in programs:
            wait_until(lambda: len(self.requests(program.name)) >= count, f"{program.name} sends {count} requests", 12)

    def pauses(self, instance):
        """The seconds between its requests."""
        times = [request.time for request in self.requests(instance)]
        return [later - earlier for earlier, later in zip(times, times[1:])]

    def close(self):
        async def close():
            self._server.close()

        run_async(close()).result()
        self.forward()

    def _change(self, node, responses):
        async def change():
            self._node, self._responses, self._requests = node, responses, []
            for connection in self._connections:
                connection.cancel()

        run_async(change()).result()
        return self

    async def _serve(self, reader, writer):
        with contextlib.ExitStack() as closing, contextlib.suppress(OSError, EOFError, asyncio.CancelledError):
            self._connections.add(asyncio.current_task())
            closing.callback(self._connections.discard, asyncio.current_task())
            closing.callback(writer.close)
            to_node = None
            while True:
                head = await reader.readuntil(b"\r\n\r\n")
                line, _, fields = head.partition(b"\r\n")
                headers = email.message_from_bytes(fields)
                body = await reader.readexactly(int(headers["Content-Length"] or 0))
                earlier = len(self.requests(headers["X-Config-Instance"]))
                self._requests.append(Request(time.monotonic(), line.decode(), headers, body, asyncio.current_task()))
                if self._responses:
                    writer.write(response := self._responses[min(earlier, len(self._responses) - 1)])
                    if b"Connection: close" in response:
                        return
                    continue
                if not to_node:
                    from_node, to_node = await asyncio.open_connection(self._node.host, self._node.port)
                    closing.callback(to_node.close)
                    closing.callback(asyncio.create_task(_copy(from_node, writer)).cancel)
                to_node.write(head.replace(f" {self._path}/".encode(), b" /", 1) + body)


async def _copy(reader, writer):
    with contextlib.closing(writer), contextlib.suppress(OSError):
        while data := await reader.read(1 << 16):
            writer.write(data)
