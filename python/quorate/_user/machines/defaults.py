"""Notices a new default inside a written object. A snapshot has the whole object, so the old value stays."""

from __future__ import annotations

from collections import deque
from contextlib import suppress
from datetime import timedelta
from enum import Enum
from numbers import Number
from typing import Any
from zlib import crc32

from quorate._user.machines.commands import Commands
from quorate._user.objects.state import HOLDERS, attributes

_SETTINGS = (Number, str, bytes, Enum, timedelta, type(None))
_MOST = 256  # parts of one object


class Defaults:
    """`first`: the new machine's fields and variables."""

    def __init__(self, commands: Commands, first: dict[str, Any]) -> None:
        self._commands = commands
        self._paths: dict[str, list[str]] = {}  # the keys of each object in `first` that no command writes
        self._first = self._hashes(first)
        self._old: dict[str, int] = {}

    def _parts(self, value: Any) -> dict[Any, Any]:
        if isinstance(value, dict):
            return value
        if isinstance(value, deque):
            return {"maxlen": value.maxlen}
        is_own = self._commands.shared.is_own(type(value).__module__) and not isinstance(
            value, (*HOLDERS, Enum)
        )
        return attributes(value) if is_own else {}

    def _unwritten(self, parts: dict[Any, Any]) -> list[str]:
        keys = [key for key in parts if type(key) is str] if len(parts) <= _MOST else []
        return [key for key in keys if not self._commands.later.assign(key)]

    def _hashes(self, values: dict[str, Any]) -> dict[str, int]:
        """Of the simple parts, by their paths."""
        found = {}
        for name, root in values.items():
            met = [] if self._commands.later.assign(name.rpartition(".")[2]) else [(name, root)]
            for path, value in met:
                parts = self._parts(value)
                if value is not root and isinstance(value, _SETTINGS):
                    with suppress(Exception):  # a user's class may raise anything
                        found[path] = crc32(ascii(value).encode())
                if path not in self._paths:
                    self._paths[path] = self._unwritten(parts) if len(met) < _MOST else []
                step = "{}[{!r}]" if parts is value else "{}.{}"
                met += [
                    (step.format(path, key), dict.get(parts, key))
                    for key in self._paths[path]
                    if key in parts
                ]
        return found

    def load(self, note: list[Any], code_hash: int | None) -> None:
        """The same code may have another value at each start, such as the time."""
        source, hashes = note
        is_same = source == self._commands.source_hash or (source and code_hash == self._commands.code_hash)
        changed = () if is_same else self._first.keys() & hashes
        self._old = {path: hashes[path] for path in sorted(changed) if hashes[path] != self._first[path]}

    def stale(self, values: dict[str, Any]) -> list[str]:
        """The parts that still have the default of earlier code."""
        now = self._hashes(values) if self._old else {}
        self._old = {path: hashed for path, hashed in self._old.items() if now.get(path) == hashed}
        return list(self._old)

    def note(self) -> list[Any]:
        """What a snapshot keeps for `load`."""
        return [None if self._old else self._commands.source_hash, self._first | self._old]
