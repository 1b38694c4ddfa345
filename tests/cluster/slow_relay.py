# SPDX-License-Identifier: GPL-2.0-or-later
"""slow_relay.py HOST PORT TO_PORT SECONDS - pass TCP on, and delay the answers."""

import asyncio
import sys

host, port, to_port, seconds = sys.argv[1:]


async def carry(reader, writer, delay):
    loop = asyncio.get_running_loop()
    try:
        while data := await reader.read(65536):
            loop.call_later(delay, writer.write, data)
    finally:
        loop.call_later(delay, writer.close)


async def relay(from_client, to_client):
    from_server, to_server = await asyncio.open_connection(host, to_port)
    await asyncio.gather(carry(from_client, to_server, 0), carry(from_server, to_client, float(seconds)))


async def main():
    server = await asyncio.start_server(relay, host, port)
    await server.serve_forever()


asyncio.run(main())
