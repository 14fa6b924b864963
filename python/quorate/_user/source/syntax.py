"""Checks a recorded source against the loaded function: its file may have changed at any time.

An edit between the import and the recording is noticed in a function, but not in a constant.
"""

from __future__ import annotations

import ast
import linecache
import sys
import warnings
from collections.abc import Iterable
from contextlib import suppress
from functools import lru_cache
from importlib.machinery import SourceFileLoader
from importlib.util import decode_source
from types import CodeType, FunctionType
from typing import Any

from quorate._user.objects.shared_code import codes
from quorate._user.source.code_hash import hash_of_bytes, kept_source

Start = tuple[str, int]  # a function's name and first line

_seen: dict[str, list[str]] = {}  # the versions of each file that were read, the newest last


def tree_of(function: Any) -> Any:
    """None if no version of its file has this function."""
    if not isinstance(function, FunctionType):
        return None
    code, versions = function.__code__, [*map(_parsed, reversed(_versions(function)))]
    found = [trees.get(shapes.get(_shape(code))) for trees, shapes in versions]
    if not _is_compiled_plainly(function):
        found += [trees.get((code.co_name, code.co_firstlineno)) for trees, _ in versions]
    for same in filter(None, found):
        return same[0] if len(same) == 1 else min(same, key=lambda one: _distance(one, code))
    return None


def is_unrecorded(function: FunctionType) -> bool:
    """Whether its module has a recorded source that would not define this function."""
    source, code = _recorded(function), function.__code__
    generated = code.co_name.startswith("__") and code.co_filename != function.__globals__.get("__file__")
    if source is None or generated or not _is_compiled_plainly(function):  # a dataclass generates methods
        return False
    return _shape(code) not in _parsed(source)[1]


def hash_of_functions(functions: Iterable[FunctionType]) -> str:
    """It covers neither comments nor positions. Without a source, it depends on the version of Python."""
    texts = {ast.unparse(tree) if (tree := tree_of(one)) else _shape(one.__code__) for one in functions}
    return hash_of_bytes(ascii(sorted(texts)).encode())


def _is_compiled_plainly(function: FunctionType) -> bool:
    """pytest, IPython and other import hooks change the code that they compile."""
    return type(function.__globals__.get("__loader__")) is SourceFileLoader


def _recorded(function: FunctionType) -> str | None:
    module = sys.modules.get(function.__globals__.get("__name__", ""))
    if module and vars(module) is function.__globals__ and (source := kept_source(module)) is not None:
        with suppress(SyntaxError, ValueError):
            return decode_source(source)
    return None


def _versions(function: FunctionType) -> list[str]:
    file = function.__code__.co_filename
    versions = _seen.setdefault(file, [])
    linecache.checkcache(file)
    sources = ["".join(linecache.getlines(file, function.__globals__))]
    if function.__globals__.get("__file__") == file and (recorded := _recorded(function)):
        sources.append(recorded)
    versions += [source for source in dict.fromkeys(sources) if source not in versions]
    return versions + sources[1:]


@lru_cache(maxsize=4096)
def _shape(code: CodeType) -> str:
    """A hash of a function's code, without its file and its lines."""
    names = code.co_name, code.co_names, code.co_varnames, code.co_freevars
    return hash_of_bytes(ascii((code.co_code, names, [*map(_constant, code.co_consts)])).encode())


def _constant(value: Any) -> str:
    if type(value) in (tuple, frozenset):
        return str((list if type(value) is tuple else sorted)(map(_constant, value)))
    return _shape(value) if type(value) is CodeType else hex(value) if type(value) is int else ascii(value)


@lru_cache(maxsize=256)
def _parsed(source: str) -> tuple[dict[Start | None, list[Any]], dict[str, Start]]:
    """The trees of a file's functions by their starts, and their starts by their shapes."""
    trees: dict[Start | None, list[Any]] = {}
    with suppress(SyntaxError, ValueError), warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the import has shown them
        for one in ast.walk(tree := ast.parse(source)):
            if isinstance(one, ast.FunctionDef | ast.Lambda):
                first = [*getattr(one, "decorator_list", ()), one][0]
                trees.setdefault((getattr(one, "name", "<lambda>"), first.lineno), []).append(one)
        compiled = codes(compile(tree, "", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True))
        return trees, {_shape(one): (one.co_name, one.co_firstlineno) for one in compiled}
    return {}, {}


def _distance(tree: ast.Lambda, code: CodeType) -> int:
    """Of several lambdas in a line, the function is the one with its names and constants."""
    return len(_words(compile(ast.Expression(tree), "", "eval")) ^ _words(code))


def _words(code: Any) -> set[object]:
    if not isinstance(code, CodeType):
        return {code}
    return {*code.co_names, *code.co_freevars}.union(*map(_words, code.co_consts))
