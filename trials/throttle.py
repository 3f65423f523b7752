# Copyright 2026 The redis-k8s Authors
# See LICENSE file for licensing details.

"""A TCP proxy that slows uploads: ``throttle.py HOST PORT TARGET_PORT RATE``.

All connections together pass at most RATE bytes a second to the target.
"""

import asyncio
import contextlib
import sys


async def serve(host: str, port: int, target_port: int, rate: int) -> None:
    turn = asyncio.Lock()

    async def copy(source: asyncio.StreamReader, to: asyncio.StreamWriter, is_slow: bool) -> None:
        with contextlib.closing(to), contextlib.suppress(ConnectionError):
            while block := await source.read(1 << 16):
                if is_slow:
                    async with turn:
                        await asyncio.sleep(len(block) / rate)
                to.write(block)
                await to.drain()

    async def forward(requests: asyncio.StreamReader, client: asyncio.StreamWriter) -> None:
        replies, target = await asyncio.open_connection(host, target_port)
        await asyncio.gather(copy(requests, target, True), copy(replies, client, False))

    await (await asyncio.start_server(forward, host, port)).serve_forever()


if __name__ == "__main__":
    asyncio.run(serve(sys.argv[1], *map(int, sys.argv[2:])))
