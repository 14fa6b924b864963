#!/usr/bin/env python3
"""A mistake: a node tells each neighbour only once. A value that a partition drops is never sent again."""

from __future__ import annotations

import contextlib

from broadcast import Broadcast
from node import CallError


class Once(Broadcast):
    async def tell(self, neighbour: str, value: int) -> None:
        with contextlib.suppress(CallError):
            await self.call(neighbour, {"type": "broadcast", "message": value})


if __name__ == "__main__":
    Once().run()
