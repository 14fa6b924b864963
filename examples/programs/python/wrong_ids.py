#!/usr/bin/env python3
"""A mistake: an id is the node's name and the time in milliseconds. Two requests can come in one of them."""

from __future__ import annotations

import time

from node import Body, Node


class ByClock(Node):
    async def on_generate(self, sender: str, request: Body) -> Body:
        return {"id": f"{self.name}-{time.time_ns() // 1_000_000}"}


if __name__ == "__main__":
    ByClock().run()
