"""The exact snapshot of a state machine, format 2: `MARK`, a dict of its fields as graph.py writes it, and
`VALUES` with the hash of values.py.

A field beside `state` that is as ``__init__`` left it is left out, and loading gives it the first value of
the loading machine. So nodes may differ in such a field, it may be a lock, and a new version may change it.
Where it holds the object of another field, it gets the loaded one. It is saved if it shares any other object
with a saved field. The key "" has the fields of ``__init__`` that were deleted; the key "=" has those that
have their first value, but no longer hold the same other fields.

A field that `transient` names is never saved. Any other field that cannot be saved is a loss, even if it
shows no change, and so is a variable with data (variables.py). The inventory names the losses, and the core
then keeps no snapshot.
"""

from __future__ import annotations

import io
import pickle
from collections import OrderedDict
from collections.abc import Callable, Iterable, Mapping, Set
from contextlib import suppress
from functools import partial
from typing import Any, NamedTuple

from quorate._user.machines import values
from quorate._user.machines.graph import Code, Written, hashed_by_value
from quorate._user.machines.inventory import Kind, inventory, line
from quorate._user.machines.old_variables import OldVariables
from quorate._user.machines.variables import Variables
from quorate._user.objects.contents import contents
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

MARK = b"#Quorate snapshot, format 2\n"
VALUES = b"\n#values "
_ITEMS = "[]"  # the field for the items of a machine that is a container itself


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


def transient_names(machine: Any) -> frozenset[str]:
    given = getattr(machine, "transient", ())
    names = (
        given.split() if isinstance(given, str) else given if isinstance(given, list | tuple | Set) else ()
    )
    return frozenset(name.removeprefix("self.") for name in names if type(name) is str) - {"state"}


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


class Form(NamedTuple):
    """One field by itself."""

    is_exact: bool  # else a snapshot cannot keep it, and it has no bytes
    data: bytes
    ids: Set[int]
    has_lock: bool = False


class Scope(NamedTuple):
    """What a machine reaches beside its fields. `old`: only if it has its process to itself."""

    code: Code
    variables: Variables
    old: OldVariables | None = None


class Fields:
    """Saves and loads the fields of a machine that has just been made."""

    def __init__(self, scope: Scope, machine: Any) -> None:
        self._code, self._variables, self._old = scope
        self._machine, code = machine, scope.code
        now = self._now()
        tools = {name for name, one in now.items() if self._needs_no_listing(one)}
        self._transient = transient_names(machine) | tools
        self._omitted: list[str] = []  # by the latest snapshot, in words
        owners = _owners(now)
        self._kept: list[str] = []
        self._first = {name: self._linked(name, now, owners) for name in now if name != "state"}
        self._alone = {name: self._form(now[name]) for name in self._first}
        self._outlines = {name: _outline(one) for name, one in now.items()}
        # A lock, and what cannot be copied, stays the same object. So do the fields that it holds.
        held = {
            one for form in self._first.values() if form.has_lock or not form.is_exact for one in form.ids
        }
        self._kept = [name for name, form in self._first.items() if not held.isdisjoint(form.ids)]
        self._objects = {name: now[name] for name, form in self._alone.items() if not form.is_exact}
        copied = {name: now[name] for name in self._first if name not in self._kept}
        links = {one: name for one, name in owners.items() if name not in copied}
        try:
            self._born = code.write(copied, machine, links).data
        except NotStateError:  # only together, as an array and a slice of it
            self._kept, self._born = list(self._first), code.write({}, machine).data
        self._first |= {name: self._alone[name] for name in self._kept}

    def _needs_no_listing(self, value: Any) -> bool:
        """Locks, the loggers of `logging` and most caches can be saved."""
        return public_name(value) == "a logger" or (type(value) is CACHE and not self._form(value).is_exact)

    def watch(self, command: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        """Executes a command."""
        return self._variables.watch(command, args)

    def _now(self) -> dict[str, Any]:
        fields = attributes(self._machine)
        fields.pop("_begun", None)
        fields |= {_ITEMS: items} if (items := items_of(self._machine)) else {}
        default = type(self._machine).state
        return fields if hasattr(default, "__get__") else {"state": default} | fields

    def _kept_fields(self) -> dict[str, Any]:
        return {name: one for name, one in self._now().items() if name not in self._transient}

    def _form(self, value: Any, fields: Mapping[int, str] = {}) -> Form:
        try:
            written = self._code.write(value, self._machine, fields)
        except NotStateError, RecursionError:
            met = contents(value, lambda one: one is self._machine or is_lock(one))[1]
            return Form(False, b"", {id(one): one for one in met}.keys())
        return Form(True, written.data, written.ids, written.has_lock)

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
            if (
                name not in now
                or not first.is_exact
                or (outline := _outline(now[name])) != self._outlines[name]
            ):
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
        now = _sharing({name: form.ids for name, form in same.items() if form.ids})
        first = _sharing({name: self._first[name].ids for name in now if name not in alone})
        for name in alone:
            first |= _sharing({name: same[name].ids})
        return {name for name in now if now[name] != first[name]}

    def _save(self) -> tuple[Written, Written, dict[str, Any]]:
        """All that is saved, and the fields that have changed: written, and as they are."""
        now, self._omitted = self._kept_fields(), []
        names = sorted(now, key=lambda name: (0, name) if name in self._first or name == "state" else (1, ""))
        same, alone = self._unchanged(now)
        deleted = sorted(self._first.keys() - now.keys() - self._transient)
        fields = {name: now[name] for name in names if name not in same} | ({"": deleted} if deleted else {})
        fields |= self._remarks([])
        written = changed = self._write(fields)
        changed_fields = {name: one for name, one in fields.items() if name != "="}
        more = {name: now[name] for name in sorted(self._parted(same, alone))}
        more |= self._remarks(alone) if alone else {}
        while True:
            if more:
                fields |= more
                written = self._write(fields)
            left = {name: form for name, form in same.items() if name not in more}
            shares = {name: form.ids & written.ids for name, form in left.items()}
            same, more = (
                left,
                {name: now[name] for name in left if not all(map(self._is_constant, shares[name]))},
            )
            if not more:
                return written, changed, changed_fields

    def _remarks(self, alone: list[str]) -> dict[str, Any]:
        return {"=": alone} if alone else {}

    def _is_constant(self, number: int) -> bool:
        return number in self._code.names.of

    def _losses(self, all_sizes: bool) -> list[str]:
        """Lines of the inventory. Call it after `_save`."""
        return [line(Kind.OMITTED, one) for one in self._omitted] + self._variables.losses(all_sizes)

    def save(self, purpose: int = 1) -> bytes:
        """`purpose`: see qrt_reply_purpose."""
        written, changed, _ = self._save()
        hashed = values.digest(changed.data) if changed.is_tree else values.of_rows(changed.data)
        losses = self._losses(all_sizes=True) if purpose else []
        return MARK + written.data + VALUES + hashed + (inventory(losses) if losses else b"")

    def check(self) -> tuple[int, bytes]:
        """About how many bytes it has read, and the inventory. Raises if loading the snapshot would."""
        written = self._save()[0]
        try:
            if written.runs_code:
                self._code.read(written.data, self._machine)
        except Exception as error:
            self._omitted.append(f"the state cannot be restored ({error!r})")
        size = len(written.data) + sum(len(form.data) for form in self._first.values())
        size += self._variables.size // 16 + 16 * self._variables.cached()
        return size, inventory(self._losses(all_sizes=True))

    def _write(self, fields: dict[str, Any]) -> Written:
        """Removes the fields that cannot be kept, and notes them."""
        try:
            return self._code.write(fields, self._machine, named=self._old is not None)
        except (NotStateError, RecursionError) as error:
            what = "nested too deeply" if isinstance(error, RecursionError) else str(error)
            culprit = getattr(error, "value", error)
        unfit = {name: one for name, one in fields.items() if not self._form(one).is_exact} or dict(fields)
        paths = {name: path for name in unfit if (path := _path({name: unfit[name]}, culprit, self._machine))}
        name = next(iter(paths or unfit))
        self._omitted.append(f"{paths.get(name, f'self.{name}')} is {what}")
        del fields[name]
        return self._write(fields)

    def load(self, data: bytes) -> bytes | None:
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
        return None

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
        read = partial(self._read_fields, data)
        return self._old.load(read) if self._old else read()

    def _read_fields(self, data: bytes) -> dict[str, Any]:
        saved = self._code.read(data, self._machine)
        if type(saved) is not dict or not all(type(name) is str and name != "_begun" for name in saved):
            raise TypeError("it holds no fields")
        return saved

    def _loaded(self, data: bytes, before: dict[str, Any]) -> dict[str, Any]:
        code, machine = self._code, self._machine
        saved = self._read(data)
        deleted, alone = saved.pop("", ()), self._first.keys() & saved.pop("=", ())
        given = {name: self._first_value(name, before) for name in self._kept}
        given |= {name: self._first_value(name, {}) for name in alone} | saved
        # A copy of the first fields is written once more, so that it refers to the given ones.
        stand_ins: dict[str, Any] = {name: [] for name in ("state", *self._kept)}
        born = code.read(self._born, machine, stand_ins)
        links = {one: name for one, name in _owners(born | stand_ins).items() if name in given}
        rest = code.write({name: one for name, one in born.items() if name not in given}, machine, links)
        fields = code.read(rest.data, machine, given) | given
        if self._old and getattr(machine, "_begun", None):  # a copy may pickle differently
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
