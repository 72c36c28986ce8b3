"""A TCP link between two ports of loopback. While nothing listens behind it, it accepts connections and resets them.

    await start_link(24702, 24701)  # The member listens on 24701, and advertises 24702.
"""
import asyncio
import contextlib
import socket
import struct


def reset(writer: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        linger = struct.pack("ii", 1, 0)
        writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, linger)
    writer.transport.abort()


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    with contextlib.suppress(OSError):
        while data := await source.read(1 << 16):
            target.write(data)
            await target.drain()
    target.close()


async def start_link(port: int, target_port: int) -> asyncio.Server:
    """It runs until the event loop ends."""

    async def relay(reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        try:
            target_reader, target_writer = await asyncio.open_connection("127.0.0.1", target_port)
        except OSError:
            reset(writer)
            return
        with contextlib.suppress(asyncio.CancelledError):
            await asyncio.gather(copy(reader, target_writer), copy(target_reader, writer))

    return await asyncio.start_server(relay, "127.0.0.1", port)
