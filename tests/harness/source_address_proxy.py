"""An address of its own in 127.0.0.0/8 for a program that cannot choose the source address of its connections."""

import asyncio
import contextlib

from harness.fleet import run_async


class SourceAddressProxy:
    """Connections to `address` at one of `ports` go on to that port of 127.0.0.1, from `address`."""

    def __init__(self, address, ports):
        self._servers = [run_async(_forward(address, port)).result() for port in ports]

    def close(self):
        async def close_all():
            for server in self._servers:
                server.close()

        run_async(close_all()).result()


async def _forward(address, port):
    async def copy(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            while data := await reader.read(1 << 16):
                writer.write(data)

    async def on_connect(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(OSError):
            from_server, to_server = await asyncio.open_connection("127.0.0.1", port, local_addr=(address, 0))
            await asyncio.gather(copy(reader, to_server), copy(from_server, writer))

    return await asyncio.start_server(on_connect, address, port)
