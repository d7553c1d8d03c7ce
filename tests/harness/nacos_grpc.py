"""A minimal gRPC client of Nacos: one request at a time, on HTTP/2 without compression of headers."""

import json
import socket
import struct

from harness.node import TIMEOUT_FACTOR

DATA, HEADERS, SETTINGS, PING, WINDOW_UPDATE = 0, 1, 4, 6, 8  # types of frames
END_STREAM, ACK, END_HEADERS = 1, 1, 4  # their flags
INITIAL_WINDOW_SIZE = 4  # a setting
WINDOW = 1 << 30  # bytes, of the connection and of each stream; they are never renewed


def field(number, content):
    """A field of Protocol Buffers that is a string or a message."""
    size, length = len(content), b""
    while size >= 128:
        size, length = size >> 7, length + bytes([size & 127 | 128])
    return bytes([number << 3 | 2]) + length + bytes([size]) + content


def frame(kind, flags, stream, content=b""):
    return struct.pack(">IBBI", len(content), kind, flags, stream)[1:] + content


def headers_frame(stream, path, extra_headers=()):
    """The frame that opens a stream."""
    headers = {":method": "POST", ":scheme": "http", ":path": path, ":authority": "node"}
    headers |= {"content-type": "application/grpc", "te": "trailers", **dict(extra_headers)}
    block = "".join(f"\0{chr(len(name))}{name}{chr(len(value))}{value}" for name, value in headers.items())
    return frame(HEADERS, END_HEADERS, stream, block.encode())


def payload(kind, body, headers, address=""):
    """A message of Nacos, as the content of a DATA frame."""
    metadata = field(3, kind.encode()) + (field(8, address.encode()) if address else b"")
    for name, value in headers.items():
        metadata += field(7, field(1, name.encode()) + field(2, value.encode()))
    message = field(2, metadata) + field(3, field(2, json.dumps(body).encode()))
    return struct.pack(">BI", 0, len(message)) + message


def decode_json(message):
    return json.loads(message[message.index(b'{"') :])


PREFACE = (
    b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n"
    + frame(SETTINGS, 0, 0, struct.pack(">HI", INITIAL_WINDOW_SIZE, WINDOW))
    + frame(WINDOW_UPDATE, 0, 0, struct.pack(">I", WINDOW))
)


class NacosGrpc:
    def __init__(self, host, port, token, connection=None, setup=None, address="", proxy_headers=()):
        """`address` is the one that the client names in each message."""
        self.address, self.proxy_headers = address, proxy_headers
        self.headers, self.stream, self.pushed = {"accessToken": token or ""}, -1, b""
        self.socket = connection or socket.create_connection((host, port), timeout=30 * TIMEOUT_FACTOR)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.received = self.socket.makefile("rb")
        self.socket.sendall(PREFACE)
        self._call("/BiRequestStream/requestBiStream", "ConnectionSetupRequest", setup or {}, 0)

    def request(self, name, body):
        """The JSON of the response; None if the call ends without one."""
        self._call("/Request/request", name, body, END_STREAM)
        message = b""
        while True:
            kind, flags, stream, content = self._receive()
            if stream == self.stream and kind == DATA:
                message += content
            if stream == self.stream and kind in (DATA, HEADERS) and flags & END_STREAM:
                return decode_json(message) if message else None

    def push(self):
        """Waits for the next message on the stream of the server, and returns its JSON."""
        while len(self.pushed) < (end := 5 + int.from_bytes(self.pushed[1:5], "big")):
            self._receive()
        message, self.pushed = self.pushed[:end], self.pushed[end:]
        return decode_json(message)

    def _receive(self):
        if len(header := self.received.read(9)) < 9:
            raise ConnectionError("the server has closed the connection")
        length, kind, flags, stream = struct.unpack(">IBBI", b"\0" + header)
        content = self.received.read(length)
        if kind == SETTINGS and not flags & ACK:
            self._send(SETTINGS, ACK, 0, b"")
        if kind == DATA and stream == 1:
            self.pushed += content
        return kind, flags, stream, content

    def close(self):
        self.received.close()
        self.socket.close()

    def _call(self, path, kind, body, flags):
        self.stream += 2
        self.socket.sendall(headers_frame(self.stream, path, self.proxy_headers))
        self._send(DATA, flags, self.stream, payload(kind, body, self.headers, self.address))

    def _send(self, kind, flags, stream, content):
        self.socket.sendall(frame(kind, flags, stream, content))
