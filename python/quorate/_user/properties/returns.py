"""Tells the core what a user's function has returned, and what its source says about None.

The core decides what that means (docs/reference/specification.md).

Without a source, a function that reports only failures still holds by None, and a lambda's None is a result
like any other. An invariant without the literal True holds by None, with a warning: that may be an early
`return`. An invariant may call a method only for its error; a stored callback counts as an object.
"""

from __future__ import annotations

import ast
import contextlib
import dis
import inspect
import itertools
import os
import sys
import traceback
from collections.abc import Callable, Iterator
from types import CodeType, FunctionType, MethodType
from typing import Any

from quorate._bridge.ffi import lib
from quorate._user.calls.callbacks import note_origin, place_in_code
from quorate._user.calls.debuggers import interrupt_of
from quorate._user.objects.state import SCALARS
from quorate._user.protocols.node import Node
from quorate._user.source.syntax import tree_of

_TRUE = lib.QRT_RETURNED_TRUE, ""  # the usual answer
_ITEMS_SHOWN = 9
_ResultTest = Callable[[ast.expr], bool]


def unwrapped(function: Any) -> Any:
    """The function within a partial, a method or a decorator's wrapper."""
    function = getattr(function, "func", function)
    return inspect.unwrap(getattr(function, "__func__", function))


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


def meaning_of_none(function: Any, kind: type, is_answer: _ResultTest = lambda result: True) -> Any:
    """None is true if the function says only what is wrong: it returns no value but False or a text, or it
    ends with an assertion. `kind` is the class of the nodes, whose methods the function may call.
    `is_answer`: whether it is a bug to drop that result of a method."""
    function = unwrapped(function)
    function = function if isinstance(function, FunctionType) else type(function).__call__
    if (tree := tree_of(function)) is None:
        if isinstance(function, FunctionType) and _only_objects(function, kind):
            return lib.QRT_RETURNED_NONE_HOLDS
        expression = getattr(function, "__name__", "") == "<lambda>"
        return lib.QRT_RETURNED_NONE_PASSED if expression else lib.QRT_RETURNED_NOTHING
    results = list(_results(tree.body, last=True))
    values = [one for one in results if not _is(one, None, False, str)]
    asserts = [one.lineno for one in ast.walk(tree) if isinstance(one, ast.Assert | ast.Raise)]
    last = tree.body[-1] if isinstance(tree.body, list) else None
    drops = not asserts and isinstance(last, ast.Expr) and _is_condition(last.value)
    if all(_is(one, None) for one in results) and (
        drops or not _may_object(function, kind, set(), is_answer)
    ):
        return lib.QRT_RETURNED_NONE_FORGOTTEN
    if all(_is(one, None) for one in results) and _drops_an_answer(last, function, kind, is_answer):
        return lib.QRT_RETURNED_NONE_VALUE
    if not any(_is(one, None) for one in results):
        calls = all(isinstance(one, ast.Call) for one in values)
        return lib.QRT_RETURNED_NONE_PASSED if calls else lib.QRT_RETURNED_NONE_VALUE
    if all(one.lineno < max(asserts, default=0) for one in values):
        return lib.QRT_RETURNED_NONE_HOLDS
    affirms = not asserts and any(_is(one, True) for one in values)
    return lib.QRT_RETURNED_NONE_VALUE if affirms else lib.QRT_RETURNED_NONE_GUARDED


def _drops_an_answer(
    last: ast.stmt | None, function: FunctionType, kind: type, is_answer: _ResultTest
) -> bool:
    """Whether its last statement only computes a truth value, whatever it has asserted before."""
    match last:
        case ast.Expr(ast.Call(ast.Name(name))) if tree := tree_of(helper := outer_names(function).get(name)):
            return all(map(_is_condition, _results(tree.body, last=True))) and not _may_object(
                helper, kind, set(), is_answer
            )
    return isinstance(last, ast.Expr) and isinstance(last.value, ast.Compare)


def meaning_for_property(function: Any, kind: type) -> Any:
    """As `meaning_of_none`, if an error is a violation. Then a method may be called only for its error."""
    return meaning_of_none(function, kind, lambda result: False)


def meaning_for_safety(function: Any, kind: type) -> Any:
    """The same for an invariant or a property of steps: one that cannot fail is in doubt."""
    meaning, plain = meaning_for_property(function, kind), unwrapped(function)
    if meaning == lib.QRT_RETURNED_NONE_HOLDS:
        in_doubt = meaning_of_none(function, kind, _is_flag) != meaning
    else:
        is_unread = meaning == lib.QRT_RETURNED_NOTHING and isinstance(plain, FunctionType)
        in_doubt = is_unread and _returned_constants(plain) == [] and not _is_opaque(plain, set())
    return lib.QRT_RETURNED_NONE_VALUE if in_doubt else meaning


def _is_flag(result: ast.expr) -> bool:
    return _is_condition(result) or isinstance(result, ast.Attribute)


def _is_opaque(function: FunctionType, seen: set[FunctionType]) -> bool:
    """Whether its bytecode, or that of a function that it names, may reach code that `_raises` misses."""
    seen.add(function)
    code, outer = function.__code__, outer_names(function)
    calls_a_method = any(
        step.opname == "LOAD_METHOD" or "NULL|self" in step.argrepr for step in dis.get_instructions(code)
    )
    if calls_a_method or any(isinstance(one, CodeType) for one in code.co_consts):
        return True
    named = [one for one in map(outer.get, code.co_names + code.co_freevars) if type(one) not in SCALARS]
    return any(
        not isinstance(one, FunctionType) or (one not in seen and _is_opaque(one, seen)) for one in named
    )


def _returned_constants(function: FunctionType) -> list[object] | None:
    """Those beside None, by its bytecode. None: it also computes a result."""
    results: list[object] = []
    for before, step in itertools.pairwise(dis.get_instructions(function)):
        if step.opname == "RETURN_CONST":
            results.append(step.argval)
        elif step.opname == "RETURN_VALUE":
            is_text = before.opname == "BUILD_STRING"
            if step.is_jump_target or not (is_text or "_CONST" in before.opname):
                return None
            results.append("text" if is_text else before.argval)
    return [one for one in results if one is not None]


def _only_objects(function: FunctionType, kind: type) -> bool:
    """Whether its bytecode says what is wrong, and nothing else. `python -c` keeps no source."""
    if values := _returned_constants(function):
        return all(one is False or isinstance(one, str) for one in values)
    return values is not None and _raises(function, kind, set())


def computes_result(function: FunctionType) -> bool:
    return _returned_constants(function) is None


def can_object(function: FunctionType) -> bool:
    """Whether it has a way of its own to object, without a helper."""
    values = _returned_constants(function)
    raises = any(step.opname == "RAISE_VARARGS" for step in dis.get_instructions(function))
    return values is None or raises or any(one is not True for one in values)


def returns_nothing(function: FunctionType, kind: type) -> bool:
    """Whether its bytecode has no way to object."""
    return _returned_constants(function) == [] and not _raises(function, kind, set())


def _raises(function: FunctionType, kind: type, seen: set[FunctionType]) -> bool:
    """Whether it asserts or raises, or a function or method that it names does."""
    seen.add(function)
    names, outer = function.__code__.co_names + function.__code__.co_freevars, outer_names(function)
    if any(step.opname == "RAISE_VARARGS" for step in dis.get_instructions(function)):
        return True
    named = [outer.get(name, getattr(kind, name, None)) for name in names]
    helpers = [one for one in named if isinstance(one, FunctionType)]
    by_library = any(name.startswith("assert") for name in names)
    return by_library or any(one not in seen and _raises(one, kind, seen) for one in helpers)


def may_be_guarded(function: Any) -> bool:
    """Whether it has no source, and no constant True. So its None may come from a guard, and mean no harm."""
    function = unwrapped(function)
    if not isinstance(function, FunctionType) or function.__name__ == "<lambda>" or tree_of(function):
        return False
    return not any(one is True for one in function.__code__.co_consts)


def _is(result: ast.expr, *constants: object) -> bool:
    """Whether it is one of these constants; `str` stands for every text."""
    match result:  # a text that is formatted, joined or extended
        case ast.Call(ast.Attribute(text, "format" | "join")) | ast.BinOp(text, ast.Mod() | ast.Add()):
            return str in constants and _is(text, str)
    value: object = result.value if isinstance(result, ast.Constant) else ...
    value = str if isinstance(result, ast.JoinedStr) or isinstance(value, str) else value
    return any(one is value for one in constants)


def _is_condition(code: ast.expr) -> bool:
    """Whether an expression only gives a truth value."""
    match code:
        case ast.BoolOp(values=[*_, last]):
            return _is_condition(last)
        case ast.Call(ast.Name(name)):
            return name in ("all", "any")
    return isinstance(code, ast.Compare | ast.UnaryOp)


def _results(code: Any, last: bool) -> Iterator[ast.expr]:
    """What an expression or a list of statements may return. `last`: the function ends after them."""
    if isinstance(code, ast.IfExp):
        yield from (*_results(code.body, last), *_results(code.orelse, last))
    elif not isinstance(code, list):
        yield code or ast.Constant(None)
    else:
        for one in code:
            if isinstance(one, ast.Return):
                yield from _results(one.value, last)
            elif isinstance(one, ast.If):
                for branch in (one.body, one.orelse):
                    yield from _results(branch, last and one is code[-1])
            elif not isinstance(one, ast.FunctionDef | ast.AsyncFunctionDef | ast.expr):
                yield from _results(list(ast.iter_child_nodes(one)), False)
        if last and not (code and isinstance(code[-1], ast.Return | ast.Raise | ast.If)):
            yield ast.Constant(None)


def outer_names(function: FunctionType) -> dict[str, Any]:
    """The variables around a function."""
    outer = dict(function.__globals__)
    for name, cell in zip(function.__code__.co_freevars, function.__closure__ or (), strict=True):
        with contextlib.suppress(ValueError):  # the cell is empty
            outer[name] = cell.cell_contents
    return outer


def _queries(name: str, kind: type, is_answer: _ResultTest) -> list[Any]:
    """The methods of that name in the node's class and the classes beside it, if each returns an answer."""
    modules = [sys.modules.get(base.__module__) for base in kind.__mro__[:-1]]
    beside = [one for module in modules if module for one in vars(module).values() if isinstance(one, type)]
    methods = [getattr(owner, name) for owner in (kind, *beside) if hasattr(owner, name)]
    for tree in map(tree_of, methods):
        if tree is None or any(
            _is(one, None) or not is_answer(one) for one in _results(tree.body, last=True)
        ):
            return []
    return methods


def _may_object(function: Any, kind: type, seen: set[int], is_answer: _ResultTest) -> bool:
    """Whether it, or a function that it names, raises an error or may have an effect outside of itself."""
    if id(function) in seen or (tree := tree_of(function)) is None:
        return id(function) not in seen
    seen.add(id(function))
    outer = outer_names(function)
    named, used = [], {"__init__", *(one.attr for one in ast.walk(tree) if isinstance(one, ast.Attribute))}
    for one in ast.walk(tree):
        match one:
            case ast.Assert() | ast.Raise() | ast.Global() | ast.Nonlocal():
                return True
            case ast.Expr(ast.Call(ast.Attribute(attr=name))):
                if not (queries := _queries(name, kind, is_answer)):
                    return True
                named += queries
            case ast.Expr(ast.Call(ast.Name(name))) if name in function.__code__.co_varnames:
                return True
            case ast.Attribute(attr=name) if inspect.isfunction(getattr(kind, name, None)):
                named.append(getattr(kind, name))
            case ast.Name(name) if isinstance(helper := outer.get(name), type):
                methods = (inspect.getattr_static(helper, one, None) for one in used)
                named += () if issubclass(helper, Node) else filter(tree_of, methods)
            case ast.Name(name) if not isinstance(outer.get(name), int | float | str | None):
                named.append(outer[name])
    return any(_may_object(unwrapped(one), kind, seen, is_answer) for one in named)
