"""What the Python programs share: a node that answers requests, and calls other nodes and services."""

from __future__ import annotations

import asyncio
import itertools
import json
import sys
from collections.abc import Coroutine
from typing import Any

Body = dict[str, Any]
TIMEOUT, NO_SUCH_KEY, PRECONDITION_FAILED = 0, 20, 22


class CallError(Exception):
    """A call ended with an error, or without a reply. `code` says which."""

    def __init__(self, code: int) -> None:
        super().__init__(f"error {code}")
        self.code = code


class Node:
    """A request of type T goes to the coroutine `on_T(sender, request)`, which returns its reply's fields."""

    def __init__(self) -> None:
        self.name = ""
        self.names: list[str] = []
        self.ids = itertools.count(1)
        self.calls: dict[int, asyncio.Future[Body]] = {}
        self.tasks: set[asyncio.Task[None]] = set()

    async def on_init(self, sender: str, request: Body) -> None:
        self.name, self.names = request["node_id"], request["node_ids"]

    def send(self, to: str, body: Body) -> None:
        print(json.dumps({"src": self.name, "dest": to, "body": body}), flush=True)

    async def call(self, to: str, body: Body, timeout: float = 1.0) -> Body:
        """Sends a request once, and returns its reply."""
        number = next(self.ids)
        self.calls[number] = asyncio.get_running_loop().create_future()
        self.send(to, {**body, "msg_id": number})
        try:
            reply = await asyncio.wait_for(self.calls[number], timeout)
        except TimeoutError:
            raise CallError(TIMEOUT) from None
        finally:
            del self.calls[number]
        if reply["type"] == "error":
            raise CallError(reply["code"])
        return reply

    def start(self, work: Coroutine[Any, Any, None]) -> None:
        """Runs a coroutine beside the others."""
        task = asyncio.create_task(work)
        self.tasks.add(task)
        task.add_done_callback(self.tasks.discard)

    async def answer(self, sender: str, request: Body) -> None:
        try:
            fields = await getattr(self, "on_" + request["type"])(sender, request)
            reply = {"type": request["type"] + "_ok", **(fields or {})}
        except CallError as error:  # the request may have had an effect
            reply = {"type": "error", "code": TIMEOUT, "text": str(error)}
        self.send(sender, {**reply, "in_reply_to": request["msg_id"]})

    async def serve(self) -> None:
        lines = asyncio.StreamReader(limit=1 << 24)
        loop = asyncio.get_running_loop()
        await loop.connect_read_pipe(lambda: asyncio.StreamReaderProtocol(lines), sys.stdin)
        async for line in lines:
            message = json.loads(line)
            body = message["body"]
            if "in_reply_to" not in body:
                self.start(self.answer(message["src"], body))
            elif (call := self.calls.get(body["in_reply_to"])) and not call.done():
                call.set_result(body)

    def run(self) -> None:
        asyncio.run(self.serve())
