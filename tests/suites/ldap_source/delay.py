"""Relays TCP to another port of a loopback address, as if that were far away: delay.py ADDRESS PORT TARGET_PORT ROUND_TRIP_MS

It prints `listening`, and then `connection` for each one that it accepts. Not every kernel has `tc netem`.
"""

import asyncio
import sys
import time

address, port, target_port = sys.argv[1], int(sys.argv[2]), int(sys.argv[3])
round_trip_s = int(sys.argv[4]) / 1000


async def copy(source: asyncio.StreamReader, target: asyncio.StreamWriter) -> None:
    """Reads on while earlier data is under way, so that the delays do not add up."""
    under_way: asyncio.Queue[tuple[float, bytes]] = asyncio.Queue()

    async def receive() -> None:
        try:
            while data := await source.read(65536):
                under_way.put_nowait((time.monotonic() + round_trip_s / 2, data))
        finally:
            under_way.put_nowait((time.monotonic() + round_trip_s / 2, b""))

    async def deliver() -> None:
        while True:
            due, data = await under_way.get()
            await asyncio.sleep(due - time.monotonic())
            if not data:
                return
            target.write(data)
            await target.drain()

    await asyncio.gather(receive(), deliver(), return_exceptions=True)
    target.close()


async def relay(from_client: asyncio.StreamReader, to_client: asyncio.StreamWriter) -> None:
    print("connection", flush=True)
    # The TCP handshake.
    await asyncio.sleep(round_trip_s)
    from_server, to_server = await asyncio.open_connection(address, target_port)
    await asyncio.gather(copy(from_client, to_server), copy(from_server, to_client))


async def main() -> None:
    server = await asyncio.start_server(relay, address, port)
    print("listening", flush=True)
    await server.serve_forever()


asyncio.run(main())
