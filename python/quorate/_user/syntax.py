"""The syntax tree of a loaded function. Its file may have been edited, moved or deleted since."""

from __future__ import annotations

import ast
import linecache
import warnings
from contextlib import suppress
from functools import lru_cache
from importlib.util import decode_source
from types import CodeType, FunctionType
from typing import Any

from quorate._user.code_hash import _KEPT
from quorate._user.shared_code import codes

_seen: dict[str, list[str]] = {}  # the versions of each file that were read, the newest last


def tree_of(function: Any) -> Any:
    """None if no version of its file has this function."""
    if not isinstance(function, FunctionType):
        return None
    code, versions = function.__code__, _versions(function)
    is_cell = linecache.cache.get(code.co_filename, ())[1:2] == (None,)  # no file that could be edited
    exact = [source for source in versions if code in _parsed(source)[1]]
    for source in exact or reversed(versions):  # pytest and IPython compile a source in their own ways
        trees, compiled = _parsed(source)
        fits = any(_start(one) == _start(code) and {*one.co_names} <= {*code.co_names} for one in compiled)
        if (fits or is_cell) and (found := trees.get(_start(code))):
            return found[0] if len(found) == 1 else min(found, key=lambda one: _distance(one, code))
    return None


def _versions(function: FunctionType) -> list[str]:
    file, module = function.__code__.co_filename, function.__globals__
    versions = _seen.setdefault(file, [])
    linecache.checkcache(file)
    sources = ["".join(linecache.getlines(file, module))]
    if _KEPT in module and module.get("__file__") == file:
        with suppress(SyntaxError, ValueError):
            sources.append(decode_source(module[_KEPT][1]))
    versions += [source for source in dict.fromkeys(sources) if source not in versions]
    return versions + sources[1:]


def _start(code: CodeType) -> tuple[str, int]:
    return code.co_name, code.co_firstlineno


@lru_cache(maxsize=32)
def _parsed(source: str) -> tuple[dict[tuple[str, int], list[Any]], set[CodeType]]:
    """The trees of a file's functions, by their names and first lines; and their code."""
    found: dict[tuple[str, int], list[Any]] = {}
    with suppress(SyntaxError, ValueError), warnings.catch_warnings():
        warnings.simplefilter("ignore")  # the import has shown them
        for one in ast.walk(tree := ast.parse(source)):
            if isinstance(one, ast.FunctionDef | ast.Lambda):
                first = [*getattr(one, "decorator_list", ()), one][0]
                found.setdefault((getattr(one, "name", "<lambda>"), first.lineno), []).append(one)
        return found, {*codes(compile(tree, "", "exec", ast.PyCF_ALLOW_TOP_LEVEL_AWAIT, dont_inherit=True))}
    return {}, set()


def _distance(tree: ast.Lambda, code: CodeType) -> int:
    """Of several lambdas in a line, the function is the one with its names and constants."""
    return len(_words(compile(ast.Expression(tree), "", "eval")) ^ _words(code))


def _words(code: Any) -> set[object]:
    if not isinstance(code, CodeType):
        return {code}
    return {*code.co_names, *code.co_freevars}.union(*map(_words, code.co_consts))
