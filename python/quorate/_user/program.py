"""The class Program: an executable as a protocol."""

from __future__ import annotations

import json
import os
from collections.abc import Iterable, Mapping
from typing import Any

from quorate._bridge.ffi import encode, lib, library_text, warn
from quorate.errors import WrongTypeError

Word = str | os.PathLike[str]


class Program(str):
    """A program in any language as the nodes of a simulated cluster. It reads and prints one JSON message a
    line, as for Jepsen's Maelstrom, and stands wherever the name of a protocol does.

    >>> q.campaign(q.Program("./node"), seeds=20, workload="broadcast", nemesis="partition")

    `command` is a path, or a list of the path and its arguments; `arguments` follow it. The program gets a
    small fixed environment, to which `env` adds, and runs in the folder `cwd` (default: the current one). It
    is not sandboxed. As text, a Program is its name in reports. ``q.options(program)`` lists its options.

    Raises NotFoundError if the file or its interpreter is missing, and ArgumentError if it is not executable.
    """

    _given: tuple[list[str], dict[str, str], str]

    def __new__(
        cls,
        command: Word | Iterable[Word],
        *arguments: Word,
        env: Mapping[str, str] | None = None,
        cwd: Word | None = None,
    ) -> Program:
        try:
            first = [command] if isinstance(command, str | os.PathLike) else command
            words, folder = [os.fsdecode(word) for word in (*first, *arguments)], os.path.abspath(cwd or ".")
            given = json.dumps({"command": words, "environment": dict(env or {}), "folder": folder})
        except (TypeError, ValueError):
            raise WrongTypeError(
                "a Program takes a path and arguments, which are texts, and `env` with texts by name"
            ) from None
        program = super().__new__(cls, library_text(lib.qrt_program(encode(given))))
        warn()
        path = os.path.abspath(words[0]) if os.path.isfile(words[0]) else words[0]
        program._given = ([path, *words[1:]], dict(env or {}), folder)
        return program

    def __reduce__(self) -> tuple[Any, ...]:
        return _defined, self._given

    def __repr__(self) -> str:
        return f"Program({self._given[0]!r})"


def _defined(command: list[str], env: dict[str, str], cwd: str) -> Program:
    """Another process defines the program again."""
    return Program(command, env=env, cwd=cwd)
