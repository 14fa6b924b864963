"""The exact snapshot of a state machine, format 2: `MARK`, then a dict of its fields as graph.py writes it.

A field beside `state` that is as ``__init__`` left it, and shares no object with another field, is left out.
Loading gives it the first value of the loading machine. So nodes may differ in such a field, it may be a
lock, and a new version may add one. The key "" has the fields of ``__init__`` that were deleted.
"""

from __future__ import annotations

import io
import pickle
from collections import Counter
from collections.abc import Set
from contextlib import suppress
from typing import Any, NamedTuple

from quorate._user.canonical import glance
from quorate._user.contents import contents
from quorate._user.graph import Code
from quorate._user.state import SCALARS, NotStateError, attributes, fill_object, is_lock

MARK = b"#Quorate snapshot, format 2\n"


class _Pickler(pickle.Pickler):
    def reducer_override(self, one: Any) -> Any:
        """Pickle may ask an object for hooks, and a ``__getattr__`` may create what it is asked for."""
        asks = hasattr(type(one), "__getattr__") and not isinstance(one, type)
        return (bytes, (glance(one),)) if asks else NotImplemented


def pickled(value: Any) -> bytes | None:
    """Bytes by which a change shows. None for what cannot be pickled, such as a lock or a file."""
    try:
        _Pickler(file := io.BytesIO()).dump(value)
    except Exception:  # a user's class may raise anything
        return None
    return file.getvalue()


def _outline(value: Any) -> tuple[type, Any] | int | None:
    """What is quickly compared: all of a simple scalar, or the length of a container."""
    if value is None or type(value) in (bool, int, str, bytes):
        return type(value), value
    return len(value) if type(value) in (list, dict, set) else None


class Form(NamedTuple):
    """One field by itself."""

    exact: bytes | None  # None: a snapshot cannot keep it
    visible: bytes | None  # in that case: bytes by which a change shows


class Fields:
    """Saves and loads the fields of a machine that has just been made."""

    def __init__(self, code: Code, machine: Any) -> None:
        self._code, self._machine = code, machine
        self._objects = self._now()
        self._first = {name: self._form(one)[0] for name, one in self._objects.items() if name != "state"}
        self._outlines = {name: _outline(one) for name, one in self._objects.items()}
        self._objects = {name: self._objects[name] for name, form in self._first.items() if not form.exact}
        self._unsaved = sum(len(form.exact or form.visible or b"") for form in self._first.values())

    def _now(self) -> dict[str, Any]:
        fields = attributes(self._machine)
        fields.pop("_begun", None)
        default = type(self._machine).state
        return fields if hasattr(default, "__get__") else {"state": default} | fields

    def _form(self, value: Any) -> tuple[Form, Set[int]]:
        try:
            data, ids = self._code.write(value, self._machine)
        except (NotStateError, RecursionError):
            return Form(None, pickled(value) or self._visible(value)), set()
        return Form(data, None), ids

    def _visible(self, value: Any) -> bytes:
        """What can be seen in a value that hides a part of its state."""
        return repr(contents(value, lambda one: one is self._machine or is_lock(one))[0]).encode()

    def _unchanged(self, fields: dict[str, Any]) -> dict[str, Set[int]]:
        """The fields that are as at first, with the ids of their objects."""
        found: dict[str, Set[int]] = {}
        for name in self._first.keys() & fields.keys():
            value = fields[name]
            if (outline := _outline(value)) != self._outlines[name]:
                continue
            form, ids = (self._first[name], set()) if type(outline) is tuple else self._form(value)
            if form == self._first[name]:
                found[name] = ids
        return found

    def save(self) -> bytes:
        now = self._now()
        names = sorted(now, key=lambda name: (0, name) if name in self._first or name == "state" else (1, ""))
        deleted = sorted(self._first.keys() - now.keys())
        left = self._unchanged(now)
        holders = Counter(one for ids in left.values() for one in ids) if len(left) > 1 else None
        left = {
            name: ids for name, ids in left.items() if not holders or all(holders[one] == 1 for one in ids)
        }
        while True:
            fields = {name: now[name] for name in names if name not in left} | (
                {"": deleted} if deleted else {}
            )
            data, ids = self._write(fields)
            apart = {name: own for name, own in left.items() if own.isdisjoint(ids)}
            if len(apart) == len(left):
                return MARK + data
            left = apart

    def check(self) -> int:
        """Raises what `save` raises. Returns about how many bytes it has read."""
        return len(self.save()) + self._unsaved

    def _write(self, fields: dict[str, Any]) -> tuple[bytes, Set[int]]:
        try:
            return self._code.write(fields, self._machine)
        except (NotStateError, RecursionError) as error:
            name = next((name for name, one in fields.items() if not self._form(one)[0].exact), None)
            found = {name: fields[name]} if name else fields
            path = _path(found, getattr(error, "value", error), self._machine) or f"self.{name}"
            what = "nested too deeply" if isinstance(error, RecursionError) else error
            raise NotStateError(
                f"{path} is {what}; a snapshot cannot keep that: store other data, or write snapshot() and "
                "restore()"
            ) from None

    def load(self, data: bytes) -> None:
        """Loads either format. After an error the fields are as before."""
        machine, exact, before = self._machine, data.startswith(MARK), self._now()
        try:
            saved = self._code.read(data[len(MARK) :], machine) if exact else {}
            if type(saved) is not dict or not all(type(name) is str and name != "_begun" for name in saved):
                raise TypeError("it holds no fields")
            same = self._unchanged(before)
            fields = {"state": before["state"]} if "state" in before else {}
            for name, form in self._first.items():
                if name in same and not (exact and form.exact):
                    fields[name] = before[name]
                else:
                    fields[name] = self._code.read(form.exact, machine) if form.exact else self._objects[name]
            for name in saved.pop("", ()):
                fields.pop(name, None)
            self._become(fields | saved)
            if not exact:
                machine.restore(data)
        except Exception as error:
            self._become(before)
            raise ValueError(f"the snapshot is damaged, or is of other code: {error!r}") from error

    def _become(self, fields: dict[str, Any]) -> None:
        for name in attributes(self._machine).keys() - {"_begun"}:
            if vars(self._machine).pop(name, self) is self:
                object.__delattr__(self._machine, name)  # a slot
        fill_object(self._machine, (fields,))


def _path(fields: dict[str, Any], wanted: Any, machine: Any) -> str | None:
    """Where the fields hold an object. Its class counts too."""
    met, seen = [(f"self.{name}", one) for name, one in fields.items()], {id(machine)}
    for path, value in met:
        if value is wanted or type(value) is wanted:
            return path
        if type(value) in SCALARS or id(value) in seen or isinstance(value, type):
            continue
        seen.add(id(value))
        if isinstance(value, dict | list | tuple):
            items = value.items() if isinstance(value, dict) else enumerate(value)
            met += [(f"{path}[{key!r:.40}]", one) for key, one in items]
        with suppress(NotStateError, TypeError):
            met += [(f"{path}.{name}", one) for name, one in attributes(value).items()]
    return None
