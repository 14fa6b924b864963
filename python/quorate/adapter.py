"""Turns a small class into the client through which Quorate tests a server (docs/guides/servers.md).

Each method of the class is named after a type of request, and takes the request's fields. ``read(key)``
returns None if the key is missing. ``cas(key, old, new)`` returns whether it wrote the new value. Leave `cas`
out if the store has no compare-and-set.

After an exception or a timeout, the outcome of the request is unknown. The next request then gets a new
instance of the class, with a new connection.

Example:
    >>> class Client:
    ...     def __init__(self, node):
    ...         self.db = connect(node.address, timeout=node.timeout)
    ...     def read(self, key):
    ...         return self.db.get(key)
    ...     def write(self, key, value):
    ...         self.db.put(key, value)
    >>> serve(Client)
"""

from __future__ import annotations

import json
import os
import signal
import sys
import warnings
from collections.abc import Awaitable, Callable, Generator
from contextlib import suppress
from typing import Any, NamedTuple

__all__ = ["Node", "NothingHappened", "serve"]

# Codes of errors: after the first two, the request may have had its effect.
_TIMEOUT, _CRASH, _UNSUPPORTED, _UNAVAILABLE, _NO_KEY, _PRECONDITION = 0, 13, 10, 11, 20, 22
_RENAMED = {"from": "old", "to": "new"}


class Node(NamedTuple):
    """The server to which a client connects.

    Attributes:
        name: The name of the server's node.
        address: The network address of this server.
        addresses: The network addresses of all servers.
        timeout: The time that a request may take, in seconds.
    """

    name: str
    address: str
    addresses: list[str]
    timeout: float


class NothingHappened(Exception):  # noqa: N818
    """Raise this exception if the request has certainly had no effect, and never will."""


class _Late(BaseException):
    """It passes a library's ``except Exception``."""


def serve(connect: Callable[[Node], object]) -> None:
    """Reads Quorate's requests from standard input, and answers them by calling your client.

    Args:
        connect: Your client class, or a function that takes a :class:`Node` and returns a client.
    """
    node = _own_node()
    replies = os.fdopen(os.dup(1), "w")
    os.dup2(2, 1)  # what the client and its child processes print goes to the log
    sys.stdout = sys.stderr
    session = _Session(lambda: connect(node))
    signal.signal(signal.SIGALRM, _interrupt)
    for line in sys.stdin:
        request = json.loads(line)
        reply = {"in_reply_to": request.pop("msg_id"), **session.answer(request, node.timeout)}
        print(json.dumps(reply, default=_plain), file=replies, flush=True)


def _own_node() -> Node:
    if "QUORATE_NODE" not in os.environ:
        sys.exit("this is the client of a server: name it as `client`, and run quorate test --server")
    name, address, addresses, timeout = (
        os.environ[f"QUORATE_{name}"] for name in ("NODE", "ADDRESS", "ADDRESSES", "TIMEOUT_MS")
    )
    return Node(
        name, address, addresses.split(","), 0.9 * int(timeout) / 1000
    )  # before the workload gives up


def _interrupt(*_: object) -> None:
    raise _Late("timed out")


def _plain(value: object) -> list[Any]:
    if isinstance(value, set | frozenset):
        return list(value)
    sys.exit(f"a method has returned {value!r}, which is not JSON: convert it, for example with int()")


def _error(code: int, text: str) -> dict[str, Any]:
    return {"type": "error", "code": code, "text": text}


def _reply(kind: str, field: str | None, arguments: dict[str, Any], result: object) -> dict[str, Any]:
    if isinstance(result, Awaitable | Generator):
        warnings.simplefilter("ignore")  # "never awaited" would be the last line of the log
        sys.exit(f"{kind} has returned before its work was done: use a plain def that waits for the answer")
    if result is NotImplemented:
        return _error(_UNSUPPORTED, f"the client has no {kind}")
    if kind == "cas" and result not in (True, False):
        sys.exit(f"cas has returned {result!r}: return True if it has written, and False if not")
    if kind == "cas" and not result:
        return _error(_PRECONDITION, "the key has another value, or none")
    if kind == "read" and "key" in arguments and result is None:
        return _error(_NO_KEY, "the key is missing")
    return {"type": f"{kind}_ok", **({field: result} if field else {})}


class _Session:
    """A client is used until its first failure, because a late answer would pass for the next one."""

    def __init__(self, connect: Callable[[], object]) -> None:
        self.connect = connect
        self.client: Any = None

    def answer(self, request: dict[str, Any], timeout: float) -> dict[str, Any]:
        kind, field = request.pop("type"), request.pop("answer", None)
        arguments = {_RENAMED.get(name, name): value for name, value in request.items()}
        try:
            result = _within(timeout, lambda: self.call(kind, arguments))
        except (Exception, _Late) as error:
            if _is_own_mistake(error):
                raise
            return self.fail(kind, error, timeout)
        return _reply(kind, field, arguments, result)

    def call(self, kind: str, arguments: dict[str, Any]) -> object:
        if self.client is None:
            self.client = self.connect()
        if kind == "cas" and not hasattr(self.client, kind):
            return NotImplemented  # the only request that a workload can omit
        if not hasattr(self.client, kind):
            sys.exit(f"this workload needs the method {kind}({', '.join(arguments)}): add it to the client")
        return getattr(self.client, kind)(**arguments)

    def fail(self, kind: str, error: BaseException, timeout: float) -> dict[str, Any]:
        client, self.client = self.client, None
        late = isinstance(error, _Late)
        text = str(error) if late else f"{type(error).__name__}: {error}"
        print(f"{kind}: {text}")
        with suppress(Exception, _Late):
            _within(timeout / 20, client.close)
        harmless = client is None or isinstance(error, NothingHappened)
        timed_out = late or isinstance(error, TimeoutError)
        return _error(_UNAVAILABLE if harmless else _TIMEOUT if timed_out else _CRASH, text)


def _is_own_mistake(error: BaseException) -> bool:
    """Whether the client's own file has a slip, such as a misspelt name. That must not accuse the server."""
    last = error.__traceback__
    while last and last.tb_next:
        last = last.tb_next
    own = last is not None and last.tb_frame.f_globals.get("__name__") in ("__main__", __name__)
    return own and isinstance(error, NameError | AttributeError | TypeError | ImportError)


def _within(seconds: float, function: Callable[[], object]) -> object:
    signal.setitimer(signal.ITIMER_REAL, seconds)
    try:
        return function()
    finally:
        signal.setitimer(signal.ITIMER_REAL, 0)
