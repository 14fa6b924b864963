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
from typing import Any

import quorate
import quorate.types
from quorate._bridge.extent import check_extent
from quorate._bridge.ffi import example as example_of, hint
from quorate._bridge.hinted import Hinted
from quorate.errors import ArgumentError, QuorateError, RangeError, WrongTypeError

_BY_NAME = (inspect.Parameter.POSITIONAL_OR_KEYWORD, inspect.Parameter.KEYWORD_ONLY)
_SHOWN_MAX = 60  # characters of a value in a message
_LIBRARIES = (str(Path(__file__).parents[1]), sysconfig.get_path("stdlib"), "<frozen")
_DESCRIPTIONS: dict[Any, str] = {
    int: "a whole number",
    typing.SupportsIndex: "a whole number",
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
        if name in vars(quorate)["__all__"]:
            return getattr(quorate, name)
        if typing.get_origin(vars(quorate.types).get(name)) is typing.Literal:
            return str  # the core knows the names, and suggests the nearest
        raise KeyError(name)


def explain(
    function: Callable[..., Any],
    shown: str,
    args: tuple[Any, ...],
    named: dict[str, Any],
    error: Exception,
) -> Exception:
    """Returns an error that names the wrong argument, and shows a correct call. If user code caused `error`,
    returns it unchanged.
    """
    signature = inspect.signature(function)
    by_name = [p.name for p in signature.parameters.values() if p.kind in _BY_NAME and p.name != "self"]
    unknown = [name for name in named if name not in signature.parameters]
    example, is_python = _example(shown, args)
    if isinstance(error, QuorateError):
        if _raised_in_library(error):
            _complete(error, unknown, by_name, example, is_python)
        return error
    try:
        given = signature.bind(*args, **named).arguments
    except TypeError:  # Python's own message says what is missing or too much
        said = str(error).partition(". Did you mean")[0]
        meant = ""
        if unknown and "unexpected keyword" in said:
            meant = hint(unknown[0], (), f"{shown}()") or hint(unknown[0], by_name, "argument")
        ending = example or f"; it takes: {shown}({', '.join(by_name + _keywords(signature, args))})"
        wrong = WrongTypeError(_joined(said + meant, ending))
        wrong._example, wrong._example_is_python = example, is_python
        wrong._meant = "" if meant and hint(unknown[0], by_name) else None  # it may be other advice
        return _caused(wrong, None)
    for name, value, wanted in _annotated(function, given):
        if not _fits(value, wanted):
            wrong = WrongTypeError(f"{shown} takes {_describe(wanted)} as {name}, not {_show(value)}")
            _complete(wrong, unknown, by_name, example, is_python)
            return _caused(wrong, None)
    if not _raised_in_library(error) or isinstance(error, AttributeError | LookupError | OSError):
        return error
    if isinstance(error, OverflowError):
        return _caused(RangeError(f"{shown}: a number is out of range: {error}"), error)
    if isinstance(error, TypeError):
        return _caused(WrongTypeError(f"{shown}: {error}"), error)
    return _caused(ArgumentError(f"{shown}: {error}"), error)


def _caused(error: Exception, cause: Exception | None) -> Exception:
    error.__cause__ = cause
    return error


def _example(shown: str, args: tuple[Any, ...]) -> tuple[str, bool]:
    """The core's example of the call, as the end of a message, or ""; and whether it calls the package."""
    if not (args and shown[0].islower() and hasattr(type(args[0]), shown)):  # no method
        derived = args and shown in (base.__name__ for base in type(args[0]).__bases__)  # inherits __init__
        return (derived and example_of("module", type(args[0]).__name__)) or example_of("module", shown), True
    if shown == "propose" and args[1:] and isinstance(args[1], list | tuple):
        shown = "propose_many"
    if not isinstance(args[0], Hinted):
        return "", False
    return example_of(args[0]._owner, shown, args[0]._hinted_cluster()), False


def _keywords(signature: inspect.Signature, args: tuple[Any, ...]) -> list[str]:
    """What the ``**options`` of a call stand for."""
    if all(p.kind is not p.VAR_KEYWORD for p in signature.parameters.values()):
        return []
    if args and isinstance(args[0], quorate.Detector) and (kind := getattr(type(args[0]), "kind", "")):
        return [f"{option['name']}=" for option in quorate.detector_options(kind)]
    return ["options by name"]


def _joined(message: str, ending: str) -> str:
    return f"{message} {ending[2].upper()}{ending[3:]}" if message.endswith("?") else message + ending


def _complete(
    error: QuorateError, unknown: list[str], parameters: list[str], example: str, is_python: bool
) -> None:
    """Adds an example to the message. The core knows only options, so an unknown one may still mean a
    parameter of the function.
    """
    if error._option in unknown:
        options = [error._meant] if error._meant else []
        advice = hint(error._option, parameters + options)
        if advice and advice != hint(error._option, options):
            error.args = (str(error).removesuffix(error._example).removesuffix(error._advice) + advice,)
            error._advice, error._meant = advice, error._meant or ""
    elif example and error._meant is None:
        # The example of an inner call gives way to that of the user's call.
        error.args = (str(error).removesuffix(error._example) + example,)
        error._example, error._example_is_python = example, is_python


def _annotated(function: Callable[..., Any], given: Mapping[str, Any]) -> Iterable[tuple[str, Any, Any]]:
    """Yields name, value and annotation of each argument whose annotation can be evaluated."""
    names = _Names(function.__globals__ | inspect.unwrap(function).__globals__)  # of a decorator too
    for name, parameter in inspect.signature(function).parameters.items():
        written = parameter.annotation
        if name not in given or written is inspect.Parameter.empty:
            continue
        try:
            wanted = eval(written, {}, names) if isinstance(written, str) else written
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
    if wanted is int or wanted is typing.SupportsIndex:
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
        return len(value) == len(parts) and all(map(_fits, value, parts, strict=False))
    if isinstance(value, list | tuple | set | frozenset):
        return all(_fits(one, parts[0]) for one in value)
    return True


def _describe(wanted: Any) -> str:
    origin, parts = typing.get_origin(wanted), typing.get_args(wanted)
    if origin in (types.UnionType, typing.Union):
        shown = [part for part in parts if part is not float or bytes not in parts]  # a number counts as text
        words = list(dict.fromkeys(map(_describe, shown)))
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
        check_extent("it", value)
        text = repr(value)
    except Exception:
        text = "something"
    text = text if len(text) <= _SHOWN_MAX else f"{text[:_SHOWN_MAX]}..."
    return f"{text} ({type(value).__name__})"
