"""Runs a hand-in that is written in Lua under an exam that is written in Python.

An interpreter with lua/quorate/hosted.lua has the nodes. Each handler of the class here is passed to it, and
the calls of the core that the handler makes come back. Frames are plain data after four bytes of length.

Fields arrive without metatables, and only with keys that are strings or integers. `math.huge` becomes the
largest float, and a function or a cycle a string such as "<function>". The file's own specification, `model`
and `byzantine` count only in Lua's `q.grade`.
"""

from __future__ import annotations

import itertools
import json
import os
import subprocess
from collections.abc import Collection
from pathlib import Path
from typing import Any, ClassVar

from quorate import plain
from quorate._bridge.ffi import encode, ffi, lib
from quorate._bridge.lua import interpreter
from quorate._marking.guards import Stopped
from quorate._user.protocols.attributes import copy_node
from quorate._user.protocols.node import Node
from quorate._user.protocols.requests import written
from quorate.errors import ArgumentError, NotFoundError

_CALLS = {name[7:]: getattr(lib, name) for name in dir(lib) if name.startswith("qrt_ctx_")}
_PARAMETERS = {name: [one.cname for one in ffi.typeof(call).args[1:]] for name, call in _CALLS.items()}


class LuaError(Exception):
    """An error of the hand-in. Its text has the file and the line."""


def _call(node: Node, name: str, given: list[Any]) -> Any:
    """Calls the core for a node. Lua passes bytes without their size, and has no unsigned numbers."""
    values = iter(given)
    arguments: list[Any] = []
    for kind in _PARAMETERS[name]:
        if kind == "size_t":
            arguments.append(len(arguments[-1]))
            continue
        value: Any = next(values, None) or (b"" if "*" in kind else 0)
        arguments.append(encode(value) if "*" in kind else value % 2**64 if kind == "uint64_t" else value)
    result = _CALLS[name](node._x, *arguments)
    return result - 2**64 if isinstance(result, int) and result >= 2**63 else result


class Host:
    """The interpreter. It ends when its input does."""

    def __init__(self) -> None:
        try:
            lua, paths = interpreter()
        except NotFoundError as error:
            raise NotFoundError(f"Lua does not run here, so this is not your mark: {error}") from None
        command = [lua, "-e", "require 'quorate.hosted'.serve()"]
        self._process = subprocess.Popen(command, env=paths, stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.numbers = itertools.count(1)
        self.made: set[int] = set()  # nodes that the interpreter has
        self.gone: list[int] = []  # nodes that the interpreter may forget
        self._stopped: Stopped | None = None  # why it has ended

    def _exchange(self, message: Any) -> Any:
        to, back, data = self._process.stdin, self._process.stdout, plain.encode(message)
        assert to is not None and back is not None
        try:
            to.write(len(data).to_bytes(4, "little") + data)
            to.flush()
            return plain.decode(back.read(int.from_bytes(back.read(4), "little")))
        except (OSError, ValueError):
            ended = f"Lua has ended with code {self._process.wait()}"
            raise self._stopped or Stopped("died", what=ended) from None

    def ask(self, node: Node | None, /, **request: Any) -> Any:
        """Sends a request, makes the calls that it causes, and returns its result."""
        gone, self.gone = self.gone, []
        answer, failed = self._exchange({**request, "gone": gone}), None
        while True:
            result = None
            for name, *given in answer["calls"] if node else ():
                try:
                    result = None if failed or not node else _call(node, name, given)
                except (TypeError, OverflowError) as error:
                    failed = LuaError(f"a wrong argument of {name[1:]}: {error}")
            if not answer.get("waits"):
                break
            answer = self._exchange([0 if result is None else result])
        if "loop" in answer:
            self._stopped = Stopped("loop", what="is there an endless loop?", where=answer["loop"])
        if "forbidden" in answer:
            self._stopped = Stopped("import", what=answer["forbidden"], where=answer["where"])
        if self._stopped:
            raise self._stopped
        if answer.get("error") == "not enough memory":
            raise MemoryError
        if failed or "error" in answer:
            raise failed or LuaError(answer["error"])
        return answer.get("result")


class LuaNode(Node):
    """Represents one node of the interpreter, which also has its `state` and other fields."""

    __slots__ = ("_number",)
    _host: ClassVar[Host]

    def __init__(self) -> None:
        vars(self).clear()
        self._number = next(self._host.numbers)

    def __del__(self) -> None:
        self._host.made.discard(self._number)
        self._host.gone.append(self._number)

    def _made(self) -> int:
        """Its number in the interpreter. It is made at its first use, so that a copy loads no file."""
        if self._number not in self._host.made:
            self._host.ask(None, create=self._number, id=self.id, peers=self.peers)
            self._host.made.add(self._number)
        return self._number

    def __getattr__(self, name: str) -> Any:
        if name[0] == "_":
            raise AttributeError(name)
        return self._host.ask(None, state=self._made(), field=name)

    def _handle(self, handler: str, *given: Any, **more: Any) -> None:
        self._host.ask(self, node=self._made(), handler=handler, given=_by_place(given), **more)

    def on_start(self) -> None:
        self._handle("on_start", how=self.how, stored=self.stored)

    def on_request(self, request: dict[str, Any]) -> None:
        self._handle("on_request", json=written(request))

    def on_answer(self, answer: dict[str, Any], context: Any) -> None:
        self._handle("on_answer", None, context, json=written(answer))


@copy_node.register(LuaNode)
def _copy(node: LuaNode, original: LuaNode) -> None:
    node._host.ask(None, copy=node._number, original=original._made())
    node._host.made.add(node._number)
    node.how = original.how


def _field_or(name: str, provided: Any) -> property:
    """For an exam, a node's own field hides what Node has under that name."""

    def get(node: LuaNode) -> Any:
        own = node.__getattr__(name) if node._x is None else None
        return provided.__get__(node) if own is None else own

    return property(get, lambda *_: None)  # a restart assigns `stored`, which on_start passes to Lua


for _name, _provided in vars(Node).items():
    if hasattr(_provided, "__get__") and not _name.startswith(("_", "on_")) and _name not in Node.__slots__:
        setattr(LuaNode, _name, _field_or(_name, _provided))


def _by_place(given: tuple[Any, ...]) -> dict[str, Any]:
    """A list in Lua has no room for nil."""
    return {"n": len(given), **{str(i + 1): value for i, value in enumerate(given) if value is not None}}


def _passed(handler: str) -> Any:
    return lambda self, *ticket: self._handle(handler, *ticket)


def _declarations(declared: dict[str, Any], claims: list[str]) -> dict[str, Any]:
    """Attributes for what Lua's driver would tell the core. `_unused` names the parts that are code."""
    declared.pop("source", None)
    clients = declared.pop("clients", {})
    workload = clients.pop("workload", "none")
    code = {"model": declared.pop("operations", None), "byzantine": declared.pop("byzantine", None)}
    unused = [*dict.fromkeys(claims), *(name for name in code if code[name])]
    served = {} if workload in ("none", "model") else {"workload": workload}
    return {"fault_model": declared, "_unused": unused, **served, **({"clients": clients} if clients else {})}


def lua_class(file: Path, forbidden: Collection[str]) -> type[Node]:
    """Loads a Lua file that returns a protocol, and returns a class that represents it."""
    host = Host()
    silent = [name for name, call in _CALLS.items() if ffi.typeof(call).result.cname == "void"]
    try:
        found = host.ask(None, load=os.fsencode(file), silent=silent, forbidden=list(forbidden))
    except LuaError as error:
        raise ArgumentError(f"{file} cannot be loaded: {error}") from None
    fields = {name: _passed(name) for name in found["handlers"] if name not in vars(LuaNode)}
    fields |= {"_host": host, "__module__": __name__, "_unheard": list(found["unheard"])}
    fields |= _declarations(json.loads(found["declared"]), list(found["claims"]))
    if "judged_by" in found:
        fields["judged_by"] = found["judged_by"]
    return type(found["name"], (LuaNode,), fields)
