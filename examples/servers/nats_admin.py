"""ADDRESS create REPLICAS makes the stream, and ADDRESS leader prints its leader."""

import asyncio
import sys

import nats


async def main(address, verb, replicas=None):
    async with await nats.connect(address, allow_reconnect=False) as connection:
        if verb == "create":
            await connection.jetstream().add_stream(name="set", num_replicas=int(replicas))
        else:
            print((await connection.jetstream().stream_info("set")).cluster.leader)


asyncio.run(main(*sys.argv[1:]))
