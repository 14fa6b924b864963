"""Data that no snapshot has: commands may write it through a handle or a file, and the machine reads it back.

What is only written, such as a log, or only read, such as a table of rates, is no such data.

A database counts as only read if each SQL statement of the commands is a literal SELECT, or each `connect`
has mode=ro. Only open handles and calls of `open`, `connect` and pathlib are seen.
"""

from __future__ import annotations

import ast
import builtins
import functools
import inspect
import io
import linecache
import re
import socket
import sys
from collections.abc import Iterable, Iterator
from contextlib import suppress
from types import FunctionType, ModuleType
from typing import Any, NamedTuple

from quorate._user.machines.commands import Calls, Commands
from quorate._user.machines.inventory import Kind
from quorate._user.objects.state import HOLDERS, NotStateError, parts_of, public_name
from quorate._user.sharing.shared_code import source_of

_PATH_METHODS = {"read_text": "r", "read_bytes": "r", "write_text": "w", "write_bytes": "w", "open": "r"}
# The modules whose objects hold no data, or show their changes.
_HIDE_NOTHING = {"builtins", "_thread", "_struct", "_contextvars", "_hashlib", "_queue", "weakref"}


class Opening(NamedTuple):
    """A call that opens a file or a database."""

    function: FunctionType
    name: str
    words: set[str]  # of its path, without local variables
    access: str  # "r", "w" or "rw"

    def may_be(self, other: Opening) -> bool:
        return self.words <= other.words or other.words <= self.words


@functools.cache
def _calls_in(file: str) -> list[ast.Call]:
    with suppress(SyntaxError):
        tree = ast.parse("".join(linecache.getlines(file)))
        return [node for node in ast.walk(tree) if isinstance(node, ast.Call)]
    return []


def _calls(functions: Iterable[FunctionType]) -> Iterator[tuple[FunctionType, str, ast.Call]]:
    """Each call in those of these functions that may use a file or a database, with its last name."""
    for function in functions:
        code, source = function.__code__, source_of(function.__code__)
        lines = range(code.co_firstlineno, code.co_firstlineno + len(source))
        may_have = any(word in line for line in source for word in ("connect", "execute", *_PATH_METHODS))
        for call in _calls_in(code.co_filename) if may_have else ():  # a file with a table is slow to parse
            if call.lineno in lines:
                yield function, ast.unparse(call.func).rpartition(".")[2], call


def _value(function: FunctionType, node: ast.expr) -> Any:
    """The value of a literal or a global, or the start of an f-string. None if it is not known."""
    match node:
        case ast.Constant(value) | ast.JoinedStr([ast.Constant(value), *_]):
            return value
        case ast.Name(name):
            return function.__globals__.get(name, vars(builtins).get(name) or sys.modules.get(name))
        case ast.Attribute(owner, name) if isinstance(module := _value(function, owner), ModuleType):
            return vars(module).get(name)
    return None


def _default_mode(opener: Any) -> Any:
    with suppress(TypeError, ValueError, IndexError):
        return list(inspect.signature(opener).parameters.values())[1].default
    return None


def _is_read_only(connect: ast.Call) -> bool:
    return bool(re.search(r"[?&]mode=ro\b.*uri=True", ast.unparse(connect)))


class Outside:
    def __init__(self, commands: Commands) -> None:
        self._commands, self._shared = commands, commands.shared
        self._running = commands.later.functions
        statements = [
            str(_value(function, call.args[0])).lstrip().lower()
            for function, name, call in _calls(self._running)
            if name.startswith("execute") and call.args
        ]
        self._only_selects = bool(statements) and all(one.startswith("select") for one in statements)
        files = {one.__code__.co_filename for one in self._shared.functions() if statements}
        connects = [one for file in files for one in _calls_in(file) if "connect" in ast.unparse(one.func)]
        self._only_selects |= bool(statements and connects) and all(map(_is_read_only, connects))
        self._openings = [one for call in _calls(self._shared.functions()) if (one := self._opening(*call))]
        self._holds_output = False

    def _opening(self, function: FunctionType, name: str, call: ast.Call) -> Opening | None:
        opener, args = _value(function, call.func), list(call.args)
        owner = ast.unparse(call.func).rpartition(".")[0]
        of_library = opener and not self._shared.is_own(getattr(opener, "__module__", None))
        imported_later = not opener and owner in self._commands.imported
        if name in ("open", "connect") and (of_library or imported_later):
            mode = _default_mode(opener) if name == "open" else "r" if self._only_selects else None
        elif name in _PATH_METHODS and isinstance(call.func, ast.Attribute):
            if any(one.__name__ == name for one in self._shared.functions()):
                return None
            mode, args, owner = _PATH_METHODS[name], [call.func.value, *args], ""
        else:
            return None
        modes = args[1:2] + [one.value for one in call.keywords if one.arg in ("mode", "flag")]
        mode = str(_value(function, modes[0]) if modes and name == "open" else mode)
        access = "r" if re.fullmatch("r[bt]?", mode) else "rw"
        if re.fullmatch("[wax][bt]?", mode) and not (owner and mode == "w"):  # a database reads in that mode
            access = "w"
        path = ast.unparse(args[0]) if args else ""
        local = {*function.__code__.co_varnames, *function.__code__.co_cellvars}
        words = {word.lstrip(".") for word in re.findall(r"\.?\w+", path) if word not in local}
        return Opening(function, f"the data in {owner or path or name}", words, access)

    def kind_of(self, word: str, objects: Iterable[Any]) -> str:
        """For a value that commands use by that name: OMITTED if it has a handle of such data, UNSURE if
        it has any other object in which no change shows, or else ""."""
        return min((self._kind_of_handle(word, one) for one in objects if _is_opaque(one)), default="")

    def is_only_read(self, word: str, objects: list[Any]) -> bool:
        """Whether it is a database that commands only read. Its connection changes even so."""
        has_database = any(hasattr(type(one), "execute") and _is_opaque(one) for one in objects)
        return self._only_selects and has_database and not self._commands.change_objects(word, objects)

    def _kind_of_handle(self, word: str, handle: Any) -> str:
        commands = self._commands
        if isinstance(handle, io.IOBase):
            mode = str(getattr(handle, "mode", "r"))
            self._holds_output |= "r" not in mode and handle not in (sys.stdout, sys.stderr)
            holds_data = "+" in mode and not commands.only_feed(word)
        elif isinstance(handle, socket.socket):
            holds_data = any(one.startswith("recv") for one in self._shared.words)
        elif hasattr(type(handle), "execute"):
            holds_data = not self._only_selects
        else:
            is_store = hasattr(type(handle), "close") or hasattr(type(handle), "flush")
            holds_data = (is_store or commands.feed(word)) and not commands.only_feed(word)
        return Kind.OMITTED if holds_data else Kind.UNSURE

    def files(self, restore: Calls | None = None) -> dict[str, str]:
        """The files and databases with such data, unless `restore` writes them. Call `kind_of` first."""
        if not self._commands.has_source and self._commands.words & {"connect", *_PATH_METHODS}:
            return {"the files that commands open": Kind.UNSURE}
        later = self._running | self._commands.queries.functions
        readers = [one for one in self._openings if "r" in one.access]
        writers = [one for one in self._openings if "w" in one.access]
        if not self._holds_output:
            writers = [one for one in writers if one.function in self._running]
        elif not writers:  # the module has opened it, so its path is not known
            writers = [one for one in readers if one.function in later]
        if restore:
            restored = [one for one in self._openings if one.function in restore.functions]
            writers = [w for w in writers if not (w.words & restore.words or any(map(w.may_be, restored)))]
        return {
            writer.name: Kind.OMITTED
            for writer in writers
            for reader in readers
            if reader.may_be(writer)
            and (reader.function in later or bool(reader.words) == bool(writer.words))
        }


def _is_opaque(value: Any) -> bool:
    if type(value).__module__ in _HIDE_NOTHING or isinstance(value, HOLDERS) or public_name(value):
        return hasattr(type(value), "close") and not inspect.isgenerator(value)
    try:
        parts_of(value)
    except NotStateError:
        return True
    return False
