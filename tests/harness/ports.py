"""Reserved ports of 127.0.0.1 for a test, also while nothing listens there."""

import random
import socket


class Ports:
    """Reserves its ports as long as this object exists, or until it is closed."""

    def __init__(self):
        self._locks = []  # the system releases them when the test process ends

    def take(self, paired_offset=0):
        """Returns a free port that the system assigns to no connection and that no other test has reserved. Also
        reserves the port `paired_offset` above it, which clients of Nacos use."""
        while True:
            port = random.randrange(15000, 31000)
            if all([self._take(candidate) for candidate in {port, port + paired_offset}]):
                return port

    def _take(self, port):
        lock = socket.socket(socket.AF_UNIX)
        try:
            lock.bind(f"\0config-center test, port {port}".ljust(108, "\0"))  # as Node.js 20 does
        except OSError:
            lock.close()
            return False
        self._locks.append(lock)
        with socket.socket() as probe:
            probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            return probe.connect_ex(("127.0.0.1", port)) != 0

    def close(self):
        while self._locks:
            self._locks.pop().close()

    __del__ = close
