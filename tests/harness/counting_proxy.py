"""A TCP proxy that counts the bytes between clients and a node, and can change those of the node."""

import contextlib
import socket
import threading


class CountingProxy:
    """Can be used in place of its node by Client and Command. `change` gets each piece that the node sends."""

    def __init__(self, node):
        self.node, self.change = node, lambda chunk: chunk
        self._bytes, self._lock = 0, threading.Lock()
        self._listener = socket.create_server(("127.0.0.1", 0))
        self.host, self.port = self._listener.getsockname()
        self.url = f"http://{self.host}:{self.port}"
        threading.Thread(target=self._accept, daemon=True).start()

    def take(self):
        """The bytes of both directions since the last call."""
        with self._lock:
            counted, self._bytes = self._bytes, 0
        return counted

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=[self._listener.accept()[0]], daemon=True).start()

    def _serve(self, client):
        with client, contextlib.suppress(OSError), socket.create_connection((self.node.host, self.node.port)) as node:
            requests = threading.Thread(target=self._forward, args=[client, node, lambda chunk: chunk], daemon=True)
            requests.start()
            self._forward(node, client, lambda chunk: self.change(chunk))
            requests.join()

    def _forward(self, source, target, change):
        with contextlib.suppress(OSError):
            while chunk := source.recv(1 << 16):
                with self._lock:
                    self._bytes += len(chunk)
                target.sendall(change(chunk))
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)
