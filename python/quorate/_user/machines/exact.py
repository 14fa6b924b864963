"""The exact snapshot of a state machine, format 2: `MARK`, a dict of its fields as graph.py writes it, and
`VALUES` with the hash of values.py.

A field beside `state` that is as ``__init__`` left it is left out, and loading gives it the first value of
the loading machine. So nodes may differ in such a field, it may be a lock, and a new version may change it.
Where it holds the object of another field, it gets the loaded one. It is saved if it shares any other object
with a saved field. The key "" has the fields of ``__init__`` that were deleted; the key "=" has those that
have their first value, but no longer hold the same other fields.

A command may have written that first value. So a standalone node adds "name=hash" to "=", and loading warns
if its first value is different. standalone.py goes further.

Every node refuses to leave out a changed field that may hold data. If all else that has changed is plain
data, a resource such as a lock is left out, and a plain value of a class that cannot be kept loses that
class, with a warning. The simulator only warns of a library's value, such as an address, until a snapshot is
due.
"""

from __future__ import annotations

import io
import json
import pickle
import warnings
from collections import OrderedDict
from collections.abc import Iterable, Mapping, MappingView, Set
from contextlib import suppress
from types import FunctionType, GeneratorType, MappingProxyType
from typing import Any, NamedTuple

from quorate._user.machines import values
from quorate._user.machines.graph import Code, Written, hashed_by_value
from quorate._user.objects.contents import contents, is_bookkeeping
from quorate._user.objects.state import (
    CACHE,
    SCALARS,
    NotStateError,
    attributes,
    fill_object,
    is_lock,
    items_of,
    parts_of,
    public_name,
)
from quorate._user.objects.state_bytes import glance
from quorate._user.sharing.shared_code import mentions

MARK = b"#Quorate snapshot, format 2\n"
VALUES = b"\n#values "
_ITEMS = "[]"  # the field for the items of a machine that is a container itself
_ADVICE = "a snapshot cannot keep that: store other data, or write snapshot() and restore()"
_CONCURRENCY = {"threading", "_thread", "queue", "_queue", "concurrent", "asyncio"}
_VIEWS = (MappingView, MappingProxyType, memoryview)  # after a load, they would show the old state
_LEFT_OUT = "snapshots leave all of it out, so no answer may depend on it"
_NEVER_AGAIN = 1 << 62  # as the bytes that a check has read
_AS_PLAIN = "snapshots keep it only as plain data, so no answer may depend on more"
_OTHER_DEFAULT = (
    "has changed by loading a snapshot: the snapshot omits it because it had its initial value, and __init__ "
    "now sets a different value; if commands write this field, keep the old value in __init__, and change it "
    "in migrate()"
)


class _LibraryValueError(NotStateError):
    """The state holds a library's value that a snapshot cannot keep."""


class _Pickler(pickle.Pickler):
    def reducer_override(self, one: Any) -> Any:
        """Pickle may ask an object for hooks, and a ``__getattr__`` may create what it is asked for."""
        if not hasattr(type(one), "__getattr__") or isinstance(one, type):
            return NotImplemented
        inside = getattr(parts_of(one), "state", None)  # so that a wrapped file cannot be pickled either
        return bytes, (glance(one),), inside


def pickled(value: Any) -> bytes | None:
    """Bytes by which a change shows. None for what cannot be pickled, such as a lock or a file."""
    try:
        _Pickler(file := io.BytesIO()).dump(value)
    except Exception:  # a user's class may raise anything
        return None
    return file.getvalue()


def _is_plain(value: Any) -> bool:
    with suppress(TypeError, RecursionError):
        values.check_plain(value, "")
        return True
    return False


def _is_tool(value: Any) -> bool:
    """Whether it belongs to a process, as an event, a cache, a file or a connection does."""
    kind = type(value)
    closes = hasattr(kind, "close") and kind is not GeneratorType
    return closes or kind is CACHE or kind.__module__.partition(".")[0] in _CONCURRENCY


def _outline(value: Any) -> tuple[type, Any] | int | None:
    """What is quickly compared: all of a simple scalar, or the length of a container."""
    if value is None or type(value) in (bool, int, str, bytes):
        return type(value), value
    return len(value) if type(value) in (list, dict, set) else None


def _owners(fields: dict[str, Any]) -> dict[int, str]:
    """The first field that has each object which can change, by the object's id."""
    return {
        id(one): name
        for name, one in sorted(
            fields.items(), key=lambda field: (field[0] != "state", field[0]), reverse=True
        )
        if not hashed_by_value(type(one)) and one is not None and not public_name(one)
    }


def _sharing(ids: Mapping[str, Iterable[int]]) -> dict[str, list[tuple[str, int]]]:
    """For each object of each field: the first place that has it."""
    places: dict[int, tuple[str, int]] = {}
    return {name: [places.setdefault(one, (name, at)) for at, one in enumerate(ids[name])] for name in ids}


def _closed_over(kind: type, code: Code) -> list[Any]:
    """The cells and the data of a class that a factory has made for one machine."""
    common = [one for one, _ in code.shared.holders.values() if isinstance(one, FunctionType)]
    seen = {id(cell) for function in common for cell in function.__closure__ or ()}
    met: list[Any] = [kind]
    for one in met:
        if code.shared.knows(one):
            continue
        if isinstance(one, type):
            inside = [*one.__bases__, *(v for name, v in vars(one).items() if not is_bookkeeping(name))]
        elif isinstance(one, FunctionType):
            inside = list(one.__closure__ or ())
        else:
            inside = [part for part in contents(one, code.shared.knows)[1] if isinstance(part, FunctionType)]
        met += [part for part in inside if id(part) not in seen]
        seen.update(map(id, inside))
    return met[1:]


def _writable(fields: dict[str, Any], code: Code) -> list[str]:
    """The fields that code outside ``__init__`` may assign, or change in place."""
    later = [mentions(one.__code__) for one in code.shared.functions() if one.__name__ != "__init__"]
    words = {word for one in later for word in one.words}
    assigned = {name for one in later for where, name in one.assigned if where == "attribute"}
    if words & {"setattr", "vars", "__dict__"}:
        return list(fields)
    return [name for name, one in fields.items() if name in (assigned if type(one) in SCALARS else words)]


class Form(NamedTuple):
    """One field by itself."""

    is_exact: bool  # else a snapshot cannot keep it, and the bytes only show a change
    data: bytes
    ids: Set[int]


class Fields:
    """Saves and loads the fields of a machine that has just been made."""

    def __init__(self, code: Code, machine: Any, live: bool = False, by_hand: bool = False) -> None:
        self._code, self._machine, self._live, self._by_hand = code, machine, live, by_hand
        now = self._now()
        self._pickles = {name: pickled(one) for name, one in now.items() if name != "state"}
        self._warned: set[str] = set()
        owners = _owners(now)
        self._kept: list[str] = []
        self._first = {name: self._linked(name, now, owners) for name in now if name != "state"}
        self._alone = {name: self._form(now[name]) for name in self._first}
        self._outlines = {name: _outline(one) for name, one in now.items()}
        # What cannot be copied stays the same object, and so do the fields that it holds.
        held = {one for form in self._first.values() if not form.is_exact for one in form.ids}
        self._kept = [name for name, form in self._first.items() if not held.isdisjoint(form.ids)]
        self._objects = {name: now[name] for name, form in self._alone.items() if not form.is_exact}
        self._closures = {name: self._in_closures(one) for name, one in self._objects.items()}
        copied = {name: now[name] for name in self._first if name not in self._kept}
        links = {one: name for one, name in owners.items() if name not in copied}
        try:
            self._born = code.write(copied, machine, links).data
        except NotStateError:  # only together, as an array and a slice of it
            self._kept, self._born = list(self._first), code.write({}, machine).data
        self._first |= {name: self._alone[name] for name in self._kept}
        self._closed = _closed_over(type(machine), code)
        self._beside = self._beside_fields()
        exact = {name: now[name] for name, form in self._alone.items() if form.is_exact}
        self._notes = {name: self._note(name) for name in _writable(exact, code)} if by_hand else {}

    def _note(self, name: str) -> str:
        return f"{name}={values.digest(self._alone[name].data).decode()}"

    def _check_notes(self, notes: Iterable[str], saved: dict[str, Any]) -> None:
        for note in notes:
            name = note.rpartition("=")[0]
            if name in self._alone and name not in saved and note != self._note(name):
                with suppress(UserWarning):  # the snapshot must also load where warnings are errors
                    self._warn(f"self.{name} {_OTHER_DEFAULT}")

    def _now(self) -> dict[str, Any]:
        fields = attributes(self._machine)
        fields.pop("_begun", None)
        fields |= {_ITEMS: items} if (items := items_of(self._machine)) else {}
        default = type(self._machine).state
        return fields if hasattr(default, "__get__") else {"state": default} | fields

    def _beside_fields(self) -> list[Any]:
        """What can be seen of the machine's data that is in no field."""
        return contents(self._closed, lambda one: one is self._machine or self._code.shared.knows(one))[0]

    def _form(self, value: Any, fields: Mapping[int, str] = {}) -> Form:
        try:
            return Form(True, *self._code.write(value, self._machine, fields)[:2])
        except (NotStateError, RecursionError):
            marks, met = contents(value, lambda one: one is self._machine or is_lock(one))
            return Form(False, repr(marks).encode(), {id(one): one for one in met}.keys())

    def _linked(self, name: str, now: dict[str, Any], owners: dict[int, str]) -> Form:
        """A field's form, in which other fields are only named if loading can replace them."""
        if name in self._kept:
            return self._form(now[name])
        return self._form(now[name], {one: owner for one, owner in owners.items() if owner != name})

    def _unchanged(self, now: dict[str, Any]) -> tuple[dict[str, Form], list[str]]:
        """The fields that are as at first, and those among them that are so only by themselves."""
        found, alone = {}, []
        owners = _owners({name: one for name, one in now.items() if name in self._outlines})
        for name, first in self._first.items():
            if name not in now or (outline := _outline(now[name])) != self._outlines[name]:
                continue
            if type(outline) is tuple:
                found[name] = first
            elif (form := self._linked(name, now, owners)).data == first.data:
                found[name] = form
            elif (form := self._form(now[name])).data == self._alone[name].data and form.is_exact:
                found[name] = form
                alone.append(name)
        return found, alone

    def unchanged(self) -> Iterable[str]:
        return self._unchanged(self._now())[0]

    def _parted(self, same: dict[str, Form], alone: list[str]) -> set[str]:
        """The unchanged fields that share other objects with each other than loading would give them."""
        now = _sharing({name: form.ids for name, form in same.items() if form.is_exact and form.ids})
        first = _sharing({name: self._first[name].ids for name in now if name not in alone})
        for name in alone:
            first |= _sharing({name: same[name].ids})
        return {name for name in now if now[name] != first[name]}

    def _save(self) -> tuple[Written, Written, dict[str, Any]]:
        """All that is saved, and the fields that have changed: written, and as they are."""
        now = self._now()
        names = sorted(now, key=lambda name: (0, name) if name in self._first or name == "state" else (1, ""))
        same, alone = self._unchanged(now)
        deleted = sorted(self._first.keys() - now.keys())
        fields = {name: now[name] for name in names if name not in same} | ({"": deleted} if deleted else {})
        self._check_closures(fields, same)
        notes = [note for name, note in self._notes.items() if name in same]
        data = dict(fields)
        fields |= self._remarks(notes)
        written = changed = self._write(fields, data)
        changed_fields = {name: one for name, one in fields.items() if name != "="}
        more = {name: now[name] for name in sorted(self._parted(same, alone))} | (
            self._remarks(alone + notes) if alone else {}
        )
        while True:
            if more:
                fields |= more
                written = self._write(fields, changed_fields)
            left = {name: form for name, form in same.items() if name not in more}
            shares = {name: form.ids & written.ids for name, form in left.items()}
            same, more = (
                left,
                {name: now[name] for name in left if not all(map(self._is_constant, shares[name]))},
            )
            if not more:
                return written, changed, changed_fields

    def _remarks(self, notes: list[str]) -> dict[str, Any]:
        return {"=": notes} if notes else {}

    def _in_closures(self, value: Any) -> list[Any]:
        """What can be seen in the closures of a field. Its form has them only if it is exact."""
        known = self._code.shared.knows
        others = {id(self._machine), *map(id, self._now().values())} - {id(value)}

        def closed(one: Any) -> bool:
            return id(one) in others or known(one) or is_lock(one)

        met, seen, marks = contents(value, closed)[1], set(), []
        for one in met:
            is_own = type(one) is FunctionType and self._code.shared.is_own(one.__module__)
            if is_own and not closed(one) and id(one) not in seen:
                seen.add(id(one))
                cells = contents(one.__closure__, closed)
                marks += [mark for mark in cells[0] if type(mark) is tuple]  # loading changes the ids
                met += cells[1]
        return marks

    def _changed_closures(self, same: Iterable[str]) -> list[str]:
        return [
            name
            for name, first in self._closures.items()
            if first and name in same and self._in_closures(self._objects[name]) != first
        ]

    def _check_closures(self, changed: dict[str, Any], same: dict[str, Form]) -> None:
        for name in self._changed_closures(same):
            self._warn(f"self.{name} holds a closure that has changed; {_LEFT_OUT}")
        if self._closed and self._beside_fields() != self._beside:
            raise NotStateError(f"the machine has changed a variable of its factory; {_ADVICE}")

    def _is_constant(self, number: int) -> bool:
        return number in self._code.names.of

    def save(self) -> bytes:
        written, changed, fields = self._save()
        if self._by_hand:
            hashed = values.digest(b"".join(values.plain_texts(fields, changed.is_tree).values()))
        else:
            hashed = values.digest(changed.data) if changed.is_tree else values.of_rows(changed.data)
        return MARK + written.data + VALUES + hashed

    def check(self) -> int:
        """Raises if `save` would, or loading its bytes. Returns about how many bytes it has read."""
        try:
            written = self._save()[0]
        except _LibraryValueError as error:
            self._warn(f"{error}. The node will stop at its first snapshot")
            return _NEVER_AGAIN
        try:
            if written.runs_code:
                self._code.read(written.data, self._machine)
        except Exception as error:
            raise NotStateError(f"the state cannot be restored ({error!r}); {_ADVICE}") from error
        return len(written.data) + sum(len(form.data) for form in self._first.values())

    def _write(self, fields: dict[str, Any], changed: dict[str, Any]) -> Written:
        """Replaces or removes the fields that cannot be kept exactly."""
        try:
            return self._code.write(fields, self._machine, named=self._live)
        except (NotStateError, RecursionError) as error:
            what = "nested too deeply" if isinstance(error, RecursionError) else str(error)
            culprit = getattr(error, "value", error)
        unfit = {name: one for name, one in fields.items() if not self._form(one).is_exact} or dict(fields)
        paths = {name: path for name in unfit if (path := _path({name: unfit[name]}, culprit, self._machine))}
        name = min(paths or unfit, key=lambda name: _is_plain(unfit[name]))
        loses_data = not _is_plain(fields[name]) and (
            isinstance(culprit, _VIEWS) or (name in changed and not _is_tool(fields[name]))
        )
        if loses_data or not self._are_plain(changed):
            refusal = _LibraryValueError if self._is_library_value(culprit) else NotStateError
            raise refusal(f"{paths.get(name, f'self.{name}')} is {what}; {_ADVICE}")
        if _is_plain(fields[name]):
            fields[name] = self._plain_copy(fields[name])
        else:
            del fields[name]
        self._warn(f"self.{name} holds {what}; {_AS_PLAIN if name in fields else _LEFT_OUT}")
        return self._write(fields, changed)

    def _is_library_value(self, value: Any) -> bool:
        module = type(value).__module__
        return not (module == "builtins" or self._code.shared.is_own(module) or _is_tool(value))

    def _are_plain(self, changed: dict[str, Any]) -> bool:
        """A field beside `state` in which pickling shows no change does not count."""
        return all(
            _is_plain(one) or (name != "state" and pickled(one) == self._pickles.get(name))
            for name, one in changed.items()
        )

    def _plain_copy(self, value: Any) -> Any:
        """Only a text or number that cannot be kept loses its class. So a node that has loaded the copy goes
        on to write the same values as one that has not."""
        if type(value) is dict:
            return dict(zip(map(self._plain_copy, value), map(self._plain_copy, value.values()), strict=True))
        if type(value) is list:
            return list(map(self._plain_copy, value))
        with suppress(NotStateError):
            if type(value) in SCALARS or self._code.write(value, self._machine):
                return value
        return json.loads(json.dumps(value))

    def _warn(self, text: str) -> None:
        if text not in self._warned:
            self._warned.add(text)
            warnings.warn(text, stacklevel=1)

    def load(self, data: bytes) -> None:
        """Loads either format. After an error the fields are as before."""
        before = self._now()
        try:
            if data.startswith(MARK):
                self._become(self._loaded(data[len(MARK) : data.rindex(VALUES, 0, -16)], before))
            else:
                first = {name: self._first_value(name, before) for name in self._first}
                self._become(({"state": before["state"]} if "state" in before else {}) | first)
                self._machine.restore(data)
                if self._lacks_state() and self._machine.state is not None:
                    raise TypeError("a snapshot() of your own wrote it: put snapshot() and restore() back")
        except Exception as error:
            self._become(before)
            raise ValueError(f"the snapshot is damaged, or is of other code: {error!r}") from error

    def _lacks_state(self) -> bool:
        """Format 1 does not say who wrote it, and a command may be the first to assign `state`."""
        shared, was_none = self._code.shared, self._outlines.get("state") == _outline(None)
        is_read = shared.is_own(getattr(self._machine.apply, "__module__", None))  # a library's code is not
        return was_none and is_read and "state" not in shared.words

    def _first_value(self, name: str, before: dict[str, Any]) -> Any:
        """A field by itself as ``__init__`` made it. What cannot be copied stays as it is."""
        first, now = self._alone[name], self._form(before.get(name))
        if name in before and (now.data == first.data or not (first.is_exact or now.is_exact)):
            return before[name]
        return self._code.read(first.data, self._machine) if first.is_exact else self._objects[name]

    def _read(self, data: bytes) -> dict[str, Any]:
        saved = self._code.read(data, self._machine)
        if type(saved) is not dict or not all(type(name) is str and name != "_begun" for name in saved):
            raise TypeError("it holds no fields")
        return saved

    def _loaded(self, data: bytes, before: dict[str, Any]) -> dict[str, Any]:
        code, machine = self._code, self._machine
        saved = self._read(data)
        self._check_notes(saved.get("=", ()), saved)
        deleted, alone = saved.pop("", ()), self._first.keys() & saved.pop("=", ())
        given = {name: self._first_value(name, before) for name in self._kept}
        given |= {name: self._first_value(name, {}) for name in alone} | saved
        # A copy of the first fields is written once more, so that it refers to the given ones.
        stand_ins: dict[str, Any] = {name: [] for name in ("state", *self._kept)}
        born = code.read(self._born, machine, stand_ins)
        links = {one: name for one, name in _owners(born | stand_ins).items() if name in given}
        rest = code.write({name: one for name, one in born.items() if name not in given}, machine, links)
        fields = code.read(rest.data, machine, given) | given
        if self._by_hand and getattr(machine, "_begun", None):  # a copy may pickle differently
            machine._begun |= {name: pickled(fields[name]) for name in fields.keys() - saved.keys()}
        return {name: fields[name] for name in (*self._outlines, *saved) if name in fields.keys() - deleted}

    def _become(self, fields: dict[str, Any]) -> None:
        for name in attributes(self._machine).keys() - {"_begun"}:
            if vars(self._machine).pop(name, self) is self:
                object.__delattr__(self._machine, name)  # a slot
        items = fields.pop(_ITEMS, ())
        if isinstance(self._machine, dict):  # filling empties only the other containers
            (OrderedDict if isinstance(self._machine, OrderedDict) else dict).clear(self._machine)
        fill_object(self._machine, (fields, *items))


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
