"""A TCP proxy that can delay, limit and block data, for slow or interrupted networks, and for recording what nodes send.

As a program: proxy.py LISTEN TARGET [RECORD]. Each line on its standard input is a new delay in milliseconds for each
direction, "limit" with bytes per second, or one of the words cut, refuse and heal. The response is the number of chunks
that were delayed so far. With RECORD, a directory, the first data of each client is stored there, one file per connection, in
a subdirectory named LISTEN."""

import asyncio
import contextlib
import itertools
import pathlib
import subprocess
import sys

MAX_RECORDED_BYTES = 1 << 16  # bytes of each connection that are recorded


class Proxy:
    """The process, as its owner sees it."""

    def __init__(self, listen, target, inside=(), record=None):
        command = [*inside, sys.executable, __file__, listen, target, *([str(record)] if record else [])]
        self._process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        assert self._process.stdout.readline() == "ready\n", f"no proxy at {listen}"

    def delay(self, milliseconds):
        """Sets the delay, and returns the number of chunks that were delayed so far."""
        return self._send_command(milliseconds)

    def limit(self, bytes_per_second):
        """Sets the speed of each direction of each connection; 0: no limit. Returns the same as delay()."""
        return self._send_command(f"limit {bytes_per_second}")

    def cut(self):
        """Blocks all data, also the end of a connection. New connections wait for a response."""
        self._send_command("cut")

    def refuse(self):
        """Resets all connections, and refuses new ones from now on."""
        self._send_command("refuse")

    def heal(self):
        """Restores the network. Blocked data of existing connections is delivered late, also from a side that has
        disconnected."""
        self._send_command("heal")

    def _send_command(self, command):
        self._process.stdin.write(f"{command}\n")
        self._process.stdin.flush()
        return int(self._process.stdout.readline())

    def close(self):
        self._process.kill()
        self._process.communicate()


class _Forwarder:
    def __init__(self, listen, target, record):
        self.delay, self.bytes_per_second, self.delayed_chunks = 0, 0, 0
        self._listen, self._target = listen, target
        self._record, self._numbers = record, itertools.count()
        if record:
            record.mkdir()
        self._connections, self._server = set(), None
        self._link_up = asyncio.Event()  # not set while the network is cut

    async def heal(self):
        self._link_up.set()
        if self._server is None:
            self._server = await asyncio.start_server(self._connection, *self._listen)

    async def cut(self):
        self._link_up.clear()

    async def refuse(self):
        if self._server is not None:
            self._server.close()
            self._server = None
        for connection in self._connections:
            connection.cancel()
        await asyncio.gather(*self._connections, return_exceptions=True)

    async def _connection(self, reader, writer):
        self._connections.add(asyncio.current_task())
        recording = open(self._record / f"{next(self._numbers):04}", "wb") if self._record else None
        try:
            await self._link_up.wait()
            far_reader, far_writer = await asyncio.open_connection(*self._target)
            try:
                with contextlib.suppress(OSError):
                    await asyncio.gather(
                        self._forward(reader, far_writer, recording), self._forward(far_reader, writer)
                    )
                await self._link_up.wait()  # also delays the end of the connection
            finally:
                far_writer.transport.abort()
        except OSError, asyncio.CancelledError:
            pass
        finally:
            if recording:
                recording.close()
            writer.transport.abort()
            self._connections.discard(asyncio.current_task())

    async def _forward(self, reader, writer, recording=None):
        """Chunks are sent in order, each after its delay."""
        chunks = asyncio.Queue(64)
        loop = asyncio.get_running_loop()

        async def receive():
            passed = loop.time()  # when the data so far has passed a link with the limit
            # With a limit, a chunk takes at most 20 ms: the receiver sees a steady flow, as on a real link.
            while data := await reader.read(min(1 << 16, self.bytes_per_second // 50 or 1 << 16)):
                if self.bytes_per_second:
                    self.delayed_chunks += 1
                    passed = max(passed, loop.time() - 0.02) + len(data) / self.bytes_per_second
                    await asyncio.sleep(passed - loop.time())
                if recording and recording.tell() < MAX_RECORDED_BYTES:
                    recording.write(data)
                    recording.flush()
                await chunks.put((loop.time() + self.delay, data))
            await chunks.put((loop.time() + self.delay, b""))

        async def send():
            while True:
                due, data = await chunks.get()
                if (wait := due - loop.time()) > 0:
                    self.delayed_chunks += 1
                    await asyncio.sleep(wait)
                await self._link_up.wait()
                if not data:
                    return writer.write_eof()
                writer.write(data)
                await writer.drain()

        await asyncio.gather(receive(), send())


def _address(text):
    host, _, port = text.rpartition(":")
    return host, int(port)


async def _main(listen, target, record=None):
    forwarder = _Forwarder(_address(listen), _address(target), record and pathlib.Path(record) / listen)
    await forwarder.heal()
    commands = asyncio.StreamReader()
    loop = asyncio.get_running_loop()
    await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(commands), sys.stdin)
    print("ready", flush=True)
    while line := (await commands.readline()).decode().strip():
        if line in ("cut", "refuse", "heal"):
            await getattr(forwarder, line)()
        elif line.startswith("limit "):
            forwarder.bytes_per_second = int(line.split()[1])
        else:
            forwarder.delay = float(line) / 1000
        print(forwarder.delayed_chunks, flush=True)


if __name__ == "__main__":
    asyncio.run(_main(*sys.argv[1:]))
