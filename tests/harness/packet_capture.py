"""Captures the traffic of the loopback interface."""

import collections
import os
import re
import socket
import struct
import threading

ALL_PROTOCOLS, OUTGOING, TCP = 0x0003, 4, 6
BUFFER_BYTES = 64 << 20  # of the kernel's buffer: this thread may have to wait for a processor


class PacketCapture:
    """`with PacketCapture() as wire:` records all of TCP over IPv4; wire.has(words) returns those that were sent. Needs root."""

    def __init__(self):
        self.streams = collections.defaultdict(bytearray)  # by addresses and ports
        self._socket = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ALL_PROTOCOLS))
        self._socket.setsockopt(socket.SOL_SOCKET, getattr(socket, "SO_RCVBUFFORCE", 33), BUFFER_BYTES)
        self._socket.bind(("lo", ALL_PROTOCOLS))
        self._end = os.urandom(16)  # a datagram, after which it listens no more
        self._thread = threading.Thread(target=self._listen, daemon=True)

    def __enter__(self):
        self._thread.start()
        return self

    def __exit__(self, *_):
        with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as last:
            last.sendto(self._end, ("127.0.0.1", 9))
        self._thread.join()
        self._socket.close()

    def _listen(self):
        while True:
            packet, (_, _, kind, _, _) = self._socket.recvfrom(1 << 17)
            if packet.endswith(self._end):
                return
            if kind != OUTGOING and len(packet) >= 40 and packet[0] >> 4 == 4 and packet[9] == TCP:
                begin = (packet[0] & 15) * 4
                self.streams[packet[12:20] + packet[begin : begin + 4]] += packet[
                    begin + (packet[begin + 12] >> 4) * 4 :
                ]

    def has(self, words):
        one_of = re.compile(b"|".join(re.escape(word.encode()) for word in words))
        return {found.decode() for stream in list(self.streams.values()) for found in one_of.findall(bytes(stream))}

    def ports(self, words):
        """Where these words were sent: (word, from port, to port)."""
        return {
            (word, *struct.unpack("!HH", at[8:12]))
            for word in words
            for at, stream in list(self.streams.items())
            if word.encode() in stream
        }
