#!/usr/bin/env python3
"""A mistake: a node takes a read of `seq-kv` for the newest total. The store may answer with an old one."""

from __future__ import annotations

from counter import Counter
from node import Body


class Stale(Counter):
    async def on_read(self, sender: str, request: Body) -> Body:
        return {"value": await self.total()}


if __name__ == "__main__":
    Stale().run()
