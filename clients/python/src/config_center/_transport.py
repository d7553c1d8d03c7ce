"""An HTTP connection with deadlines, which another thread can interrupt.

http.client parses the responses. Its connections are not used: their timeout applies to each read instead of the
whole request, does not cover DNS, and they hide the socket until it is connected.
"""

import contextlib
import http.client
import io
import os
import queue
import socket
import ssl
import threading
import time
from collections.abc import Callable
from typing import Any, cast
from urllib.parse import SplitResult

from ._settings import Settings

CONNECT_TIMEOUT = 2.0
MAX_BODY_BYTES = 256 << 20


class Transport:
    """Sends requests over one connection.

    Only `abort` and `interrupt` may be called from another thread. Deadlines are time.monotonic() values.
    """

    def __init__(self, settings: Settings) -> None:
        self.aborted = threading.Event()
        self.interrupted = False
        # Held while the resolver or OpenSSL set up a connection. They take locks that a forked child could not release.
        self.fork_lock = threading.RLock()
        self._settings = settings
        self._socket: socket.socket | None = None
        self._close_lock = threading.RLock()  # keeps `abort` from using a descriptor that was closed and reused

    def post(self, url: SplitResult, body: bytes, deadline: float) -> tuple[http.client.HTTPResponse, bytes]:
        """Uses the open connection if there is one: call `close` after an error, and before changing the server."""
        headers = {"Content-Length": str(len(body)), **self._settings.headers()}
        sock = self._socket or self._connect(url, deadline, self._settings.tls_context)
        return self._send(
            sock, f"POST {url.path}{self._settings.path}", {"Host": url.netloc, **headers}, body, deadline
        )

    def get(self, url: SplitResult, deadline: float) -> tuple[http.client.HTTPResponse, bytes]:
        """Opens a connection, and uses none of the settings' credentials."""
        sock = self._connect(url, deadline, ssl.create_default_context)
        target = (url.path or "/") + (url.query and f"?{url.query}")
        return self._send(sock, f"GET {target}", {"Host": url.netloc, "Connection": "close"}, b"", deadline)

    def _send(
        self, sock: socket.socket, request: str, headers: dict[str, str], body: bytes, deadline: float
    ) -> tuple[http.client.HTTPResponse, bytes]:
        lines = [f"{request} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items()), "", ""]
        sock.settimeout(self._remaining(deadline))
        sock.sendall("\r\n".join(lines).encode() + body)

        def receive(buffer: Any) -> int:
            sock.settimeout(self._remaining(deadline))
            return sock.recv_into(buffer)

        with http.client.HTTPResponse(cast(socket.socket, _SocketReader(receive))) as response:
            response.begin()
            content = response.read(MAX_BODY_BYTES)
        if response.length:
            raise ConnectionError("the response is incomplete or too large")
        if response.will_close:
            self.close()
        return response, content

    def close(self) -> None:
        with self._close_lock:
            sock, self._socket = self._socket, None
            if sock:
                sock.close()

    def abort(self) -> None:
        """Makes the current request and all later ones fail."""
        self.aborted.set()
        self.interrupt()

    def resume(self) -> None:
        with self._close_lock:
            if self.interrupted:
                self.interrupted = False
                self.close()

    def interrupt(self) -> None:
        """Makes the current request fail, and later ones until `resume`."""
        with self._close_lock, contextlib.suppress(OSError):
            self.interrupted = True
            if self._socket:
                # SSLSocket.shutdown would turn encryption off while the other thread can still send.
                socket.socket.shutdown(self._socket, socket.SHUT_RDWR)

    def close_after_fork(self) -> None:
        """In a forked child: closes its descriptor, without a lock and without sending anything."""
        self.aborted = threading.Event()
        self.aborted.set()
        self._close_lock = threading.RLock()
        sock, self._socket = self._socket, None
        if sock:
            with contextlib.suppress(OSError):
                os.close(sock.detach())

    def _remaining(self, deadline: float) -> float:
        seconds = deadline - time.monotonic()
        if seconds <= 0 or self.interrupted or self.aborted.is_set():
            raise TimeoutError("timed out")
        return seconds

    def _connect(self, url: SplitResult, deadline: float, tls_context: Callable[[], ssl.SSLContext]) -> socket.socket:
        port = url.port or (443 if url.scheme == "https" else 80)
        with self.fork_lock:
            addresses = _resolve(url.hostname, port, self._remaining(deadline))
        for number, (family, kind, protocol, _, address) in enumerate(addresses, 1):
            connect_deadline = min(deadline, time.monotonic() + CONNECT_TIMEOUT)
            try:
                self._socket = sock = socket.socket(family, kind, protocol)
                sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                sock.settimeout(self._remaining(connect_deadline))
                sock.connect(address)
                break
            except OSError:
                self.close()
                if number == len(addresses):
                    raise
        if url.scheme != "https":
            return sock
        with self.fork_lock:
            context = tls_context()
            self._socket = tls = context.wrap_socket(sock, server_hostname=url.hostname, do_handshake_on_connect=False)
            tls.settimeout(self._remaining(connect_deadline))
            tls.do_handshake()
        return tls


class _SocketReader(io.RawIOBase):
    """As much of a socket as HTTPResponse needs."""

    def __init__(self, receive: Callable[[Any], int]) -> None:
        self._receive = receive

    def makefile(self, mode: str) -> io.BufferedIOBase:
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        return self._receive(buffer)


def _resolve(host: str | None, port: int, timeout: float) -> list[Any]:
    """getaddrinfo has no timeout. A DNS server that is down must not delay the start from the copy."""
    with contextlib.suppress(socket.gaierror):
        return socket.getaddrinfo(host, port, type=socket.SOCK_STREAM, flags=socket.AI_NUMERICHOST)
    results: queue.Queue[list[Any] | OSError] = queue.Queue()

    def look_up() -> None:
        try:
            results.put(socket.getaddrinfo(host, port, type=socket.SOCK_STREAM))
        except OSError as error:
            results.put(error)

    try:
        threading.Thread(target=look_up, name="config-center-dns", daemon=True).start()
    except RuntimeError:  # Python 3.12 starts no thread during atexit.
        look_up()
    try:
        result = results.get(timeout=timeout)
    except queue.Empty:
        raise TimeoutError("the DNS lookup timed out") from None
    if isinstance(result, OSError):
        raise result
    return result
