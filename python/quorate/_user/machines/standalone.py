"""The snapshots of a standalone node: those of exact.py, and the inventory by which nodes compare fields.

Newer code may give a field another first value. So a field that a command has written is saved from then on,
even if it has its first value again. Each assignment is noticed, and each change of a small value.

The key "=" is a dict, whose keys are those of exact.py, and "+". That has "written": these fields; and
"known": the fields that ``__init__`` has made.
"""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from functools import cached_property
from typing import Any
from zlib import crc32

from quorate._bridge.ffi import lib
from quorate._user.machines import values
from quorate._user.machines.exact import MARK, VALUES, Fields, Form, Scope
from quorate._user.machines.graph import LateError, without_collector
from quorate._user.machines.inventory import Kind, inventory, line
from quorate._user.objects.state_bytes import glance

_PROBED = 2048  # bytes of unwritten fields that are compared after each command


def _glance(value: Any) -> bytes:
    try:
        return bytes(glance(value))
    except Exception:  # a user's class may raise anything
        return b""


class Standalone(Fields):
    """`base`: the class whose ``__setattr__`` it sets while a field is unwritten."""

    @without_collector()
    def __init__(self, scope: Scope, machine: Any, base: Any) -> None:
        super().__init__(scope, machine)
        self._base, now = base, self._now()
        members = [item for _, variables in self._code.shared.holders.values() for item in variables.items()]
        self._cached = {name for (_, name), one in members if isinstance(one, cached_property)}
        exact = [name for name, form in self._alone.items() if form.is_exact]
        self._initial = {name: self._hash(name, now[name]) for name in exact if name not in self._transient}
        self._written: set[str] = set()
        self._as_first: set[str] = set()  # those of them that had their first value at the last look
        self._renamed: list[str] = []
        self._is_kept = False  # the snapshot that is being written
        self._arm()

    # Noticing writes

    def _arm(self) -> None:
        pending, base, own = self._initial.keys() - self._written, self._base, self._machine
        inherited: Any = super(base, type(own)).__setattr__

        def assign(machine: Any, name: str, value: Any) -> None:
            if machine is own:
                inherited(machine, name, value)
            else:
                super(base, machine).__setattr__(name, value)
            if name in pending and machine is own:
                self._written.add(name)
                self._arm()

        self.disarm()
        if pending:
            base.__setattr__ = assign
        now, room, self._probed = self._now(), _PROBED, []
        for name in sorted(pending & now.keys(), key=lambda name: (len(self._alone[name].data), name)):
            if self._alone[name].ids and (room := room - len(self._alone[name].data)) > 0:
                self._probed.append(now[name])
        self._seen = _glance(self._probed)

    def disarm(self) -> None:
        with suppress(AttributeError):
            del self._base.__setattr__

    def watch(self, command: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        """A later command may undo what this one changes."""
        answer = self._variables.watch(command, args)
        if self._probed and _glance(self._probed) != self._seen:
            self._unchanged(self._kept_fields())
            self._arm()
        return answer

    def _unchanged(self, now: dict[str, Any]) -> tuple[dict[str, Form], list[str]]:
        same, alone = super()._unchanged(now)
        self._as_first = same.keys() & self._written
        self._written |= self._initial.keys() - same.keys()
        for name in self._as_first:
            del same[name]
        return same, [name for name in alone if name in same]

    # Saving

    def _hash(self, name: str, value: Any) -> int:
        try:
            written = self._code.write({name: value}, self._machine, named=True)
            text = values.plain_texts({name: value}, written.is_tree).get(name)
            return crc32(text or values.WideHashes(written.data, self._cached).of(name))
        except LateError:
            raise
        except Exception:  # also if another thread changes it meanwhile
            return 0

    def _remarks(self, alone: list[str]) -> dict[str, Any]:
        # A node of 0.12.0 reads "variables".
        more = {"written": sorted(self._written), "known": sorted(self._first), "variables": {}}
        return {"=": dict.fromkeys(alone) | {"+": more}} if self._is_kept else {}

    @without_collector()
    def save(self, purpose: int = lib.QRT_SAVE_KEPT) -> bytes:
        self._is_kept = bool(purpose & lib.QRT_SAVE_KEPT)
        written, changed, fields = self._save()
        plain = values.plain_texts(fields, changed.is_tree)
        hashed = values.digest(b"".join([plain[name] for name in plain if name not in self._as_first]))
        lines = [line(Kind.PLAIN, f"self.{name}", crc32(text)) for name, text in plain.items()]
        lines += [line(Kind.TRANSIENT, f"self.{name}") for name in sorted(self._transient)]
        if purpose & lib.QRT_SAVE_COMPARED and (others := [name for name in fields if name not in plain]):
            wide = values.WideHashes(changed.data, self._cached)
            lines += [line(Kind.WRITTEN, f"self.{name}", crc32(wide.of(name))) for name in others]
        initial = [name for name in self._initial if name not in self._written]
        lines += [line(Kind.INITIAL, f"self.{name}", self._initial[name]) for name in initial]
        lines += self._renamed + (self._losses(self._is_kept) if purpose else [])
        return b"".join((MARK, written.data, VALUES, hashed, inventory(lines)))

    # Loading

    def _read(self, data: bytes) -> dict[str, Any]:
        saved = super()._read(data)
        more = saved["="]["+"] if type(saved.get("=")) is dict else {"written": saved}
        known = set(more.get("known", ()))
        dropped = (known & saved.keys()) - self._first.keys() - self._code.shared.words
        is_renamed = not known >= self._first.keys()  # the code also has a new field
        self._renamed = [line(Kind.RENAMED, f"self.{name}") for name in sorted(dropped) if is_renamed]
        self._written = self._initial.keys() & more["written"]
        return saved

    def load(self, data: bytes) -> bytes:
        with without_collector():  # as a decorator, it would be named as the place of an error
            super().load(data)
        self._arm()
        self._omitted = []
        return inventory(self._renamed + self._losses(all_sizes=False))
