"""Tells the core what a user's function has returned. The core decides what that means
(docs/reference/specification.md).
"""

from __future__ import annotations

import contextlib
import inspect
import os
import sys
import traceback
from collections.abc import Iterator
from types import FunctionType, MethodType
from typing import Any

from quorate._bridge.ffi import lib
from quorate._user.calls.callbacks import note_origin, place_in_code
from quorate._user.calls.debuggers import interrupt_of
from quorate._user.objects.state import SCALARS
from quorate._user.properties.compiled import may_raise, results_of, unwrapped
from quorate._user.protocols.node import Node
from quorate.errors import ArgumentError

_TRUE = lib.QRT_RETURNED_TRUE, ""  # the usual answer
_ITEMS_SHOWN = 9


def place_of(function: Any) -> str:
    """Its file and line, or ""."""
    code = getattr(unwrapped(function), "__code__", None)
    return f"{os.path.basename(code.co_filename)}, line {code.co_firstlineno}" if code else ""


def _place_of_error(error: AssertionError, with_source: bool) -> str:
    """To read the source is slow, and a goal may fail in every step."""
    if with_source:
        return place_in_code(error)
    *_, (frame, line) = traceback.walk_tb(error.__traceback__)
    return f"{os.path.basename(frame.f_code.co_filename)}, line {line}"


def answer_of(function: Any, argument: object, none: int, *, shown: bool = True) -> tuple[int, str]:
    """Calls it, and returns a qrt_returned with its text. Without `shown`, an object's text is short."""
    try:
        answer = function(argument)
    except AssertionError as error:
        note_origin(error, asserted=True)
        why = str(error) or f"an assertion failed ({_place_of_error(error, shown)})"
        return lib.QRT_RETURNED_ASSERTION, why
    except Exception as error:
        if interrupt_of(error):
            raise KeyboardInterrupt from None
        raise
    if answer is True:
        return _TRUE
    if answer is False:
        return lib.QRT_RETURNED_FALSE, ""
    if answer is None:
        return none, ""
    if _is_truth(answer):
        return lib.QRT_RETURNED_TRUE if answer else lib.QRT_RETURNED_FALSE, ""
    if isinstance(answer, str):
        return lib.QRT_RETURNED_TEXT, answer
    not_run = isinstance(answer, Iterator) or _is_uncalled(answer, function)
    if not_run or inspect.iscoroutine(answer) or inspect.isasyncgen(answer):
        return lib.QRT_RETURNED_GENERATOR, place_of(function)
    if type(answer) is tuple and len(answer) == 2 and _is_truth(answer[0]) and not answer[0]:
        return lib.QRT_RETURNED_PAIR, place_of(function)
    text = str(answer) if shown else _short(answer)
    return lib.QRT_RETURNED_TRUTHY if answer else lib.QRT_RETURNED_FALSY, text


def _is_uncalled(answer: Any, function: Any) -> bool:
    """Whether it is a method of a node's class that the function names. A stored callback is a value."""
    if not isinstance(answer, MethodType) or not isinstance(answer.__self__, Node):
        return False
    names = getattr(getattr(unwrapped(function), "__code__", None), "co_names", ())
    return any(getattr(type(answer.__self__), name, None) is answer.__func__ for name in names)


def _short(value: Any) -> str:
    """A goal may return a whole log in every step. So this is quick, and calls none of the user's code."""
    kind = type(value)
    is_few = kind in (list, tuple) and len(value) <= _ITEMS_SHOWN
    if all(type(one) in SCALARS for one in (value if is_few else [value])):
        with contextlib.suppress(ValueError):  # an int with thousands of digits
            return repr(value)
    return f"a value of type {kind.__name__}"


def _is_truth(value: Any) -> bool:
    """Whether it is True or False, also NumPy's."""
    return type(value) is bool or (getattr(value, "shape", None) == () and str(value) in ("True", "False"))


def none_of(name: str, function: Any, kind: type) -> Any:
    """The qrt_returned that stands for a property's None. Refuses a function that can neither fail nor
    object. `kind` is the class of the nodes, whose methods the function may call."""
    if sys.flags.optimize:
        raise ArgumentError(
            f"the property {name} cannot be checked, because python -O removes assertions; "
            "run without -O and PYTHONOPTIMIZE"
        )
    own = unwrapped(function)
    own = own if isinstance(own, FunctionType) else type(own).__call__
    if not isinstance(own, FunctionType) or inspect.isgeneratorfunction(own):
        return lib.QRT_RETURNED_NOTHING
    can = results_of(own)
    outer = function if isinstance(function, FunctionType) else own  # a decorator may assert
    if can == {"nothing"} and not any(may_raise(one, kind, set()) for one in (own, outer)):
        raise ArgumentError(
            f"{name}() returns nothing and asserts nothing, so it checks nothing; "
            f"let it return true or false ({place_of(own)})"
        )
    if "truth" in can:
        return lib.QRT_RETURNED_NONE_VALUE
    return lib.QRT_RETURNED_NOTHING if "computed" in can else lib.QRT_RETURNED_NONE_HOLDS
