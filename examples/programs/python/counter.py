#!/usr/bin/env python3
"""A counter whose total is in the sequentially consistent store `seq-kv`."""

from __future__ import annotations

from node import NO_SUCH_KEY, PRECONDITION_FAILED, Body, CallError, Node


class Counter(Node):
    async def on_add(self, sender: str, request: Body) -> None:
        while True:
            total = await self.total()
            change = {"key": "total", "from": total, "to": total + request["delta"]}
            try:
                await self.call("seq-kv", {"type": "cas", "create_if_not_exists": True, **change})
                return
            except CallError as error:
                if error.code != PRECONDITION_FAILED:  # after a timeout, another try could add twice
                    raise

    async def on_read(self, sender: str, request: Body) -> Body:
        # The store may answer a read from an old state, but never from one before this node's last write.
        await self.call("seq-kv", {"type": "write", "key": self.name, "value": next(self.ids)})
        return {"value": await self.total()}

    async def total(self) -> int:
        try:
            return int((await self.call("seq-kv", {"type": "read", "key": "total"}))["value"])
        except CallError as error:
            if error.code != NO_SUCH_KEY:
                raise
            return 0


if __name__ == "__main__":
    Counter().run()
