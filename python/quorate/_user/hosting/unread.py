"""Finds a name in a user's class that Quorate never calls or reads. Such a class would pass another
experiment than its author's. In doubt, a name is accepted.
"""

from __future__ import annotations

import inspect
import re
from collections.abc import Iterable, Iterator
from typing import Any

from quorate._bridge.ffi import hint
from quorate._user.objects.shared_code import Shared, mentions
from quorate._user.properties.specification import refuse_misspelt
from quorate._user.protocols import requests
from quorate._user.protocols.node import Node
from quorate.errors import ArgumentError

_HANDLERS = ("on_start", "on_message", "on_timer", "on_propose")
_OTHERWISE = (
    ". Quorate calls on_start (also after a restart), on_message, on_timer and on_propose: "
    "call it from one of them, or take it out"
)


def _words(kind: type[Node], shared: Shared, claims: Iterable[Any]) -> set[str]:
    """The names and texts in the class's code, in that of a library's base, and in the claims."""
    members = [one for base in kind.__mro__ if base not in Node.__mro__ for one in vars(base).values()]
    foreign = [one for one in filter(inspect.isfunction, members) if not shared.is_own(one.__module__)]
    return shared.words.union(Shared(claims).words, *(mentions(one.__code__)[0] for one in foreign))


def _may_call(shared: Shared, words: set[str], name: str, method: Any, meant: list[str]) -> bool:
    """Whether the user's code names the method, has it in a table, or builds names such as "on_" + kind.
    `meant`: the missing handlers that it may stand for."""
    in_tables = (one for _, met in shared.data.values() for one in met[1:])
    if name in words or not inspect.isfunction(method) or any(one is method for one in in_tables):
        return True
    parameters = inspect.signature(method).parameters.keys()
    like_a_handler = any(
        inspect.signature(getattr(Node, one)).parameters.keys() == parameters for one in meant
    )
    builds = any(re.match("on_?($|[{%])", word) for word in words)
    return not shared.is_own(method.__module__) or (builds and not like_a_handler)


def _missing(kind: type[Node]) -> list[str]:
    return [name for name in _HANDLERS if getattr(kind, name) is getattr(Node, name)]


def _uncalled(kind: type[Node], shared: Shared, words: set[str]) -> Iterator[str]:
    missing = _missing(kind)
    for name in (one for one in dir(kind) if one.startswith("on_") and not hasattr(Node, one)):
        method = getattr(kind, name)
        is_called = _may_call(shared, words, name, method, missing if hint(name, missing) else [])
        if not is_called and not requests.may_deliver_to(kind, method):
            yield name


def unheard(kind: type[Node], workload: object = None) -> list[str]:
    """For a grade, the methods ``on_...`` that nothing calls. A named workload's clients may call any."""
    if isinstance(workload, str) or getattr(kind, "workload", None) or getattr(kind, "model", None):
        return []
    if hasattr(kind, "_unheard"):  # it represents a protocol in another language
        return list(kind._unheard)
    shared = Shared([kind])
    return list(_uncalled(kind, shared, _words(kind, shared, ())))


def refuse_slips(kind: type[Node], shared: Shared, claims: Iterable[Any], takes_requests: bool) -> None:
    """`claims`: the functions of the specification."""
    missing = _missing(kind)
    for base in kind.__mro__[kind.__mro__.index(Node) + 1 :]:
        for name in sorted(vars(base).keys() & missing):
            raise ArgumentError(
                f"{kind.__name__} has {name} from {base.__name__}, but Node hides it: name {base.__name__} "
                "before Node among the bases"
            )
    words = _words(kind, shared, claims)
    for name in _uncalled(kind, shared, words):
        advice = hint(name, missing) or _OTHERWISE
        raise ArgumentError(f"{kind.__name__} has {name}, which nothing calls{advice}")
    is_reader = "on_propose" in missing and kind.on_read is not Node.on_read and not takes_requests
    if is_reader and not _may_call(shared, words, "on_read", kind.on_read, []):
        raise ArgumentError(
            f"{kind.__name__} takes no requests: on_read of a register has one parameter, the ticket"
        )
    refuse_misspelt(kind, words)
