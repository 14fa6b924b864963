#!/usr/bin/env python3
"""Broadcast that survives partitions: a node tells its neighbours each new value, until they acknowledge."""

from __future__ import annotations

from node import Body, CallError, Node


class Broadcast(Node):
    def __init__(self) -> None:
        super().__init__()
        self.values: set[int] = set()
        self.neighbours: list[str] = []

    async def on_topology(self, sender: str, request: Body) -> None:
        self.neighbours = request["topology"][self.name]

    async def on_read(self, sender: str, request: Body) -> Body:
        return {"messages": sorted(self.values)}

    async def on_broadcast(self, sender: str, request: Body) -> None:
        value = request["message"]
        if value not in self.values:
            self.values.add(value)
            for neighbour in self.neighbours:
                if neighbour != sender:
                    self.start(self.tell(neighbour, value))

    async def tell(self, neighbour: str, value: int) -> None:
        while True:
            try:
                await self.call(neighbour, {"type": "broadcast", "message": value})
                return
            except CallError:
                continue


if __name__ == "__main__":
    Broadcast().run()
