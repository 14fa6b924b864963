"""After a call has failed, finds the argument that does not match its annotation, and names it
in an error.
"""

from __future__ import annotations

import collections.abc
import inspect
import os
import sysconfig
import types
import typing
from collections.abc import Callable, Iterable, Mapping
from pathlib import Path
from typing import Any, NoReturn

import quorate
from quorate.errors import ArgumentError, RangeError, WrongTypeError

_SHOWN_MAX = 60  # characters of a value in a message
_LIBRARIES = (str(Path(__file__).parents[1]), sysconfig.get_path("stdlib"), "<frozen")
_DESCRIPTIONS: dict[Any, str] = {
    int: "a whole number",
    float: "a number",
    str: "text",
    bytes: "bytes",
    bool: "a truth value",
    type(None): "None",
    dict: "a dict",
    list: "a list",
    tuple: "a tuple",
    range: "a range",
    os.PathLike: "a path",
    Path: "a path",
    collections.abc.Callable: "a function",
    collections.abc.Mapping: "a mapping",
    collections.abc.Iterable: "an iterable",
    collections.abc.Sequence: "a sequence",
}


class _Names(dict[str, Any]):
    """The namespace of a module's annotations: its globals, then the public names of the package. The module
    may have imported those only for type checkers.
    """

    def __missing__(self, name: str) -> Any:
        if name in dir(quorate):
            return getattr(quorate, name)
        raise KeyError(name)


def explain(
    function: Callable[..., Any],
    shown: str,
    args: tuple[Any, ...],
    named: dict[str, Any],
    error: Exception,
) -> NoReturn:
    """Raises an error that names the wrong argument. If user code caused `error`, raises it unchanged."""
    try:
        given = inspect.signature(function).bind(*args, **named).arguments
    except TypeError:  # too many or too few arguments: Python's own message is clear
        raise error from None
    for name, value, wanted in _annotated(function, given):
        if not _fits(value, wanted):
            raise WrongTypeError(f"{shown} takes {_describe(wanted)} as {name}, not {_show(value)}") from None
    if not _raised_in_library(error) or isinstance(error, AttributeError | LookupError | OSError):
        raise error
    if isinstance(error, OverflowError):
        raise RangeError(f"{shown}: a number is out of range: {error}") from error
    if isinstance(error, TypeError):
        raise WrongTypeError(f"{shown}: {error}") from error
    raise ArgumentError(f"{shown}: {error}") from error


def _annotated(function: Callable[..., Any], given: Mapping[str, Any]) -> Iterable[tuple[str, Any, Any]]:
    """Yields name, value and annotation of each argument whose annotation can be evaluated."""
    for name, parameter in inspect.signature(function).parameters.items():
        written = parameter.annotation
        if name not in given or written is inspect.Parameter.empty:
            continue
        try:
            wanted = eval(written, {}, _Names(function.__globals__)) if isinstance(written, str) else written
        except NameError:  # a private name that is imported only for type checkers
            continue
        value = given[name]
        if parameter.kind is parameter.VAR_KEYWORD:
            yield from ((key, one, wanted) for key, one in value.items())
        elif parameter.kind is parameter.VAR_POSITIONAL:
            yield from ((name, one, wanted) for one in value)
        else:
            yield name, value, wanted


def _raised_in_library(error: BaseException) -> bool:
    """Whether the traceback has only frames of libraries, and no frame of user code."""
    at = error.__traceback__
    while at is not None:
        file = at.tb_frame.f_code.co_filename
        if not file.startswith(_LIBRARIES) and "site-packages" not in file:
            return False
        at = at.tb_next
    return True


def _fits(value: Any, wanted: Any) -> bool:
    """Whether a value matches an annotation. Iterators are not consumed, so their items are not checked."""
    if wanted is Any or isinstance(wanted, typing.TypeVar) or wanted is object:
        return True
    origin, parts = typing.get_origin(wanted), typing.get_args(wanted)
    if origin in (types.UnionType, typing.Union):
        return any(_fits(value, part) for part in parts)
    if origin is typing.Literal:
        return value in parts
    if wanted is float:
        return hasattr(value, "__float__") or (hasattr(value, "__index__") and not isinstance(value, type))
    if wanted is int:
        return hasattr(value, "__index__") and not isinstance(value, type)
    if wanted is None:
        return value is None
    kind = origin or wanted
    if kind is collections.abc.Callable:
        return callable(value)
    if not isinstance(kind, type):
        return True
    if kind is type:
        return isinstance(value, type)
    return isinstance(value, kind) and _all_fit(value, kind, parts)


def _all_fit(value: Any, kind: type, parts: tuple[Any, ...]) -> bool:
    if not parts or isinstance(value, str | bytes):
        return True
    if isinstance(value, collections.abc.Mapping):
        if len(parts) < 2:
            return all(_fits(key, parts[0]) for key in value)
        return all(_fits(key, parts[0]) and _fits(one, parts[1]) for key, one in value.items())
    if isinstance(value, tuple) and kind is tuple and Ellipsis not in parts:
        return len(value) == len(parts) and all(map(_fits, value, parts))
    if isinstance(value, list | tuple | set | frozenset):
        return all(_fits(one, parts[0]) for one in value)
    return True


def _describe(wanted: Any) -> str:
    origin, parts = typing.get_origin(wanted), typing.get_args(wanted)
    if origin in (types.UnionType, typing.Union):
        words = list(dict.fromkeys(_describe(part) for part in parts))
        return " or ".join([", ".join(words[:-1]), words[-1]] if len(words) > 1 else words)
    if origin is typing.Literal:
        return " or ".join(map(repr, parts))
    kind = origin or wanted
    if wanted is None:
        return "None"
    word = _DESCRIPTIONS.get(kind, f"a {kind.__name__}" if isinstance(kind, type) else str(kind))
    of = [part for part in parts if part is not Ellipsis and part is not Any]
    if origin is type:
        return f"a class derived from {parts[0].__name__}" if inspect.isclass(parts[0]) else "a class"
    if of and kind in (list, tuple, collections.abc.Iterable, collections.abc.Sequence):
        return f"{word} of which each is {_describe(of[0])}"
    if len(of) == 2 and kind in (dict, collections.abc.Mapping):
        return f"{word} of which each value is {_describe(of[1])}"
    return word


def _show(value: Any) -> str:
    try:
        text = repr(value)
    except Exception:
        text = "something"
    text = text if len(text) <= _SHOWN_MAX else f"{text[:_SHOWN_MAX]}..."
    return f"{text} ({type(value).__name__})"
