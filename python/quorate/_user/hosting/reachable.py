"""Finds in a class what a campaign should reach: its handlers, and the kinds of messages that it sends."""

from __future__ import annotations

import ast
import linecache
from collections.abc import Iterator
from contextlib import suppress
from functools import lru_cache
from types import CodeType
from typing import Any

from quorate._user.objects.shared_code import Shared
from quorate._user.properties.compiled import unwrapped
from quorate._user.properties.specification import claims_of
from quorate._user.protocols.figure import Figure, unused_methods
from quorate._user.protocols.node import Node

_HANDLERS = ("on_message", "on_timer", "on_propose", "on_opinion")
_SENDS = {"send": 1, "send_all": 0}  # the place of the message among the arguments


def reachable(kind: type[Node], operations: list[str]) -> dict[str, list[str]]:
    """The field "reach" of a campaign. A kind of message counts if it is written out in a call of `send` or
    `send_all`. If the class has a method for such a kind, as `on_vote` for "vote", it dispatches by name:
    then all such methods are handlers, except those that it calls directly.
    """
    methods = _methods(kind)
    parts = [part for code in methods.values() for part in _parts(code)]
    sent = {name for part in parts if isinstance(part, ast.Call) for name in _kinds_sent(part)}
    mentioned = {part.attr for part in parts if isinstance(part, ast.Attribute)}
    own = [name for name in methods if name.startswith("on_") and not hasattr(Node, name)]
    handlers = [name for name in _HANDLERS if name in methods] + [f"on_{name}" for name in operations]
    if any(name[3:] in sent for name in own):
        handlers += sorted(name for name in own if name[3:] in sent or name not in mentioned)
    unused = unused_methods(kind, Shared([kind]).functions()) if issubclass(kind, Figure) else []
    claims = [unwrapped(claim.function) for claim in claims_of(kind)]
    idle = [name for name in unused if name not in handlers and getattr(kind, name) not in claims]
    return {"handlers": handlers, "messages": sorted(sent)} | ({"methods": idle} if idle else {})


def _methods(kind: type[Node]) -> dict[str, CodeType]:
    """The code of the methods that the class does not inherit from Node."""
    members: dict[str, Any] = {}
    for base in reversed(kind.__mro__):
        members.update(vars(base) if base not in Node.__mro__ else {})
    functions = {name: getattr(member, "__wrapped__", member) for name, member in members.items()}
    codes = {name: getattr(function, "__code__", None) for name, function in functions.items()}
    return {name: code for name, code in codes.items() if isinstance(code, CodeType)}


def _parts(code: CodeType) -> list[ast.AST]:
    """All nodes of a function's syntax tree; none if its source is not known."""
    return _functions("".join(linecache.getlines(code.co_filename))).get(code.co_firstlineno, [])


@lru_cache(maxsize=8)
def _functions(source: str) -> dict[int, list[ast.AST]]:
    """By the first line of each."""
    with suppress(SyntaxError, ValueError):
        found = [node for node in ast.walk(ast.parse(source)) if isinstance(node, ast.FunctionDef)]
        return {min([f.lineno, *(d.lineno for d in f.decorator_list)]): list(ast.walk(f)) for f in found}
    return {}


def _kinds_sent(call: ast.Call) -> Iterator[str]:
    """Follows cbor_type in the core: the first item of a list, or the entry "type" or "kind" of a dict."""
    place = _SENDS.get(call.func.attr) if isinstance(call.func, ast.Attribute) else None
    if place is None:
        return
    message = next(iter(call.args[place:] or [k.value for k in call.keywords if k.arg == "message"]), None)
    if isinstance(message, ast.List | ast.Tuple) and message.elts:
        message = message.elts[0]
    elif isinstance(message, ast.Dict):
        named = {getattr(k, "value", None): v for k, v in zip(message.keys, message.values, strict=True)}
        message = named.get("type", named.get("kind"))
    for one in [message.body, message.orelse] if isinstance(message, ast.IfExp) else [message]:
        if isinstance(one, ast.Constant) and isinstance(one.value, str) and one.value.isprintable():
            yield from filter(None, [one.value])
