"""The base of the protocols whose rules a user changes. It marks the steps where a changed rule acts."""

from __future__ import annotations

import functools
import inspect
from collections.abc import Callable, Iterator
from types import CodeType, FunctionType
from typing import Any, ClassVar

from quorate._bridge.ffi import encode, lib, text_at
from quorate._user.protocols.node import Node
from quorate.errors import WrongTypeError

# What `return True` means where the paper's rule gives a number or a value.
_FOR_TRUE: dict[type, Any] = {int: 1, str: "true", bytes: "true"}


class Figure(Node):
    """A protocol as its paper prints it, with one method for each rule.

    A method that returns a value is a question, and has no effects. So the paper's answer can be compared
    with that of a subclass.
    """

    durable: ClassVar[tuple[str, ...]]
    bounds: ClassVar[Any]  # the arguments of a search, or a list of such dicts

    def __init_subclass__(cls, **named: Any) -> None:
        super().__init_subclass__(**named)
        for name in changed_rules(cls):
            if not hasattr(rule := getattr(cls, name), "__paper__"):
                setattr(cls, name, _marked(name, rule, paper_of(cls)))


def paper_of(kind: type[Node]) -> type[Figure]:
    """The class that has the paper's rules."""
    return next(one for one in kind.__mro__ if Figure in one.__bases__)


def changed_rules(kind: type[Node]) -> list[str]:
    """The methods of a subclass that replace one of the paper's, or that handle something new."""
    paper = paper_of(kind)
    names = [name for name in dir(kind) if name in vars(paper) or name.startswith("on_")]
    own = {name: inspect.getattr_static(kind, name) for name in names if not name.startswith("_")}
    functions = {name: rule for name, rule in own.items() if isinstance(rule, FunctionType)}
    return [name for name, rule in functions.items() if rule is not getattr(paper, name, None)]


def mark(node: Node, name: str, differs: bool) -> None:
    """Notes that a rule has answered otherwise than the paper's, or else that it runs."""
    lib.qrt_ctx_changed_rule(node._x, encode(name), differs)


def _marked(name: str, rule: Callable[..., Any], paper: type[Figure]) -> Callable[..., Any]:
    answers = getattr(vars(paper).get(name), "__annotations__", {}).get("return", "None") != "None"

    @functools.wraps(rule)
    def marked(self: Node, *arguments: Any, **named: Any) -> Any:
        if self._x is None or getattr(type(self), name) is not marked:  # a claim calls it, or a subclass
            return rule(self, *arguments, **named)
        if answers:
            return _compared(self, name, rule, arguments, named)
        mark(self, name, differs=False)
        return rule(self, *arguments, **named)

    vars(marked)["__paper__"] = paper
    return marked


def _compared(node: Node, name: str, rule: Any, arguments: tuple[Any, ...], named: dict[str, Any]) -> Any:
    try:
        usual = getattr(getattr(type(node), name).__paper__, name)(node, *arguments, **named)
    except Exception as error:  # the subclass may have states or arguments that the paper does not know
        usual = error
    answer = rule(node, *arguments, **named)
    if usual != (bool(answer) if isinstance(usual, bool) else answer):
        mark(node, name, differs=True)
    return _FOR_TRUE.get(type(usual), True) if answer is True else answer


def forgets(kind: type[Node]) -> bool:
    """Whether the class leaves out an attribute that its paper saves."""
    return issubclass(kind, Figure) and not set(paper_of(kind).durable) <= set(kind.durable)


def settings_of(kind: type[Node]) -> list[str]:
    """The names of a figure's numbers, such as its timeouts."""
    names = dir(kind) if issubclass(kind, Figure) else ()
    return [n for n in names if not hasattr(Node, n) and type(getattr(kind, n)) in (int, float)]


def _used_by(code: CodeType) -> Iterator[str]:
    """The attributes that the code uses. A string may name one, or the kind of a message."""
    yield from code.co_names
    for part in code.co_consts:
        for one in part if isinstance(part, tuple | frozenset) else [part]:
            if isinstance(one, CodeType):
                yield from _used_by(one)
            elif isinstance(one, str):
                yield from (one, "on_" + one)


def _additions(kind: type[Node]) -> list[str]:
    return [name for name in dir(kind) if not name.startswith("_") and not hasattr(paper_of(kind), name)]


def _is_used(kind: type[Node], name: str, functions: list[FunctionType]) -> bool:
    own = inspect.getattr_static(kind, name)
    return any(
        name in _used_by(one.__code__) for one in functions if one is not getattr(own, "__wrapped__", own)
    )


def unused_methods(kind: type[Node], functions: list[FunctionType]) -> list[str]:
    """The methods that override nothing, and that none of the other functions uses."""
    methods = [name for name in _additions(kind) if inspect.isfunction(getattr(kind, name))]
    return [name for name in methods if not _is_used(kind, name, functions)]


def refuse_misspelt_rules(kind: type[Node], functions: Callable[[], list[FunctionType]]) -> None:
    """Refuses a near miss of a rule or a setting that none of the other functions uses."""
    paper = paper_of(kind)
    known = [name for name in vars(paper) if not name.startswith("_")]
    for name in _additions(kind):
        rules = " ".join(
            one for one in known if callable(getattr(paper, one)) == callable(getattr(kind, name))
        )
        why = text_at(lib.qrt_misspelt_rule(encode(kind.__name__), encode(name), encode(rules)))
        if why and not _is_used(kind, name, functions()):
            raise WrongTypeError(why)
