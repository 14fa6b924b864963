"""The snapshots of a standalone node: those of exact.py, with all else that commands have written.

A written field is saved even if it has its first value. The key "=" is a dict, whose keys are those of
exact.py, and "+". That has "written": these fields; "variables" and "keys": see variables.py;
"noted": the hash of each omitted value that a command may have written unnoticed; "known": the names that the
code has; "memos": the values that a query has changed, in which right nodes differ; "flags": the booleans
that are omitted with a file; and "defaults" with "code": see defaults.py.

`save` and `load` end with the inventory for the core (docs/reference/c-api.md), which words all warnings.

Each assignment to a field is noticed, and each change of a small value. Other writes that leave a value equal
are missed.
"""

from __future__ import annotations

import io
import marshal
import sys
from collections.abc import Callable, Collection, Iterable
from contextlib import suppress
from functools import cache, partial
from typing import Any
from zlib import crc32

from quorate._bridge.ffi import lib
from quorate._user.machines import values
from quorate._user.machines.commands import Commands
from quorate._user.machines.defaults import Defaults
from quorate._user.machines.exact import MARK, VALUES, Fields, Form
from quorate._user.machines.graph import Code, LateError, Written, without_collector
from quorate._user.machines.inventory import UNKNOWN, Kind, inventory, line
from quorate._user.machines.outside import Outside
from quorate._user.machines.variables import Variable, is_signal, variables_of, word_of
from quorate._user.objects.contents import contents
from quorate._user.objects.state import CONTAINERS
from quorate._user.objects.state_bytes import glance
from quorate._user.sharing.shared_watch import SharedWatch

_PROBED = 1024  # bytes: a value up to this size is compared after each command, until it has changed


def _glance(read: Callable[[], Any]) -> bytes:
    try:
        return glance(read())
    except Exception:  # a user's class may raise anything
        return b""


def _length(read: Callable[[], Any]) -> int | None:
    return len(value) if isinstance(value := read(), dict | list | set) else None


def _is_empty(value: Any) -> bool:
    return (type(value) in CONTAINERS or type(value).__module__ == "collections") and not value


def _holds_data(variable: Variable) -> bool:
    """A log file, or a queue or a metric that commands only feed, belongs to the program around it."""
    value = variable.get()
    is_log = isinstance(value, io.IOBase) and getattr(value, "mode", "") in ("a", "ab", "w", "wb", "x", "xb")
    return not (is_log or is_signal(value) or (variable.only_fed and type(value) not in CONTAINERS))


class Standalone(Fields):
    """`base`: the class whose ``__setattr__`` it sets while a command may assign an unwritten field."""

    @without_collector()
    def __init__(self, code: Code, machine: Any, base: Any, by_hand: bool = True) -> None:
        super().__init__(code, machine, live=True, by_hand=by_hand)
        self._base, now = base, self._now()
        inside = {name: contents(one, lambda one: one is machine)[1] for name, one in now.items()}
        held = [one for met in inside.values() for one in met if one is not machine]
        common = [one for one in code.shared.functions() if not one.__closure__]  # such as its factory
        watch = SharedWatch([type(machine), *common, *filter(code.shared.knows, filter(callable, held))])
        commands = self._commands = Commands(watch, machine, held)
        self._variables = variables_of(watch, commands, machine, set(map(id, held)))
        self._cached = commands.cached

        exact = [name for name, form in self._alone.items() if form.is_exact]
        any_field = "setattr" in commands.words or commands.bypass_setattr
        self._assignable = {name for name in exact if any_field or ("attribute", name) in commands.assigned}
        self._suspect = {name for name in exact if self._alone[name].ids and commands.may_change(name)}
        self._suspect |= self._assignable if commands.bypass_setattr else set()
        self._hashes = {f"self.{name}": self._hash(name, now[name]) for name in exact}
        self._initial = dict.fromkeys(exact)
        self._hashes |= {name: self._hash_of(one) for name, one in self._variables.items() if one.suspect}
        used = {f"self.{name}": inside[name] for name in self._objects if name in commands.words}
        used |= {name: one.objects for name, one in self._variables.items() if one.used}
        self._hidden, self._only_read = {UNKNOWN: Kind.UNSURE}, set()
        with suppress(Exception):  # a user's object may raise anything
            outside = Outside(commands)
            handles = {name: outside.kind_of(word_of(name), objects) for name, objects in used.items()}
            self._only_read = {name for name in used if outside.is_only_read(word_of(name), used[name])}
            self._hidden = handles | outside.files()
        self._watch = watch
        self._defaults = Defaults(commands, self._values())
        self._memos: set[str] = set()
        self._queried = self._query_probes()
        self._tables: dict[str, bytes] = {}  # large plain variables that seem constant, marshalled
        self._first_variables: dict[str, Form] = {}  # the others
        for name, one in self._variables.items():
            if one.is_large and not one.suspect and code.is_plain(one.original):
                self._tables[name] = marshal.dumps(one.original)
                continue
            first = self._first_variables[name] = self._form(one.saved())
            one.guarded = (
                first.is_exact and bool(one.objects) and not one.suspect and len(first.data) <= _PROBED
            )

        self._written: set[str] = set()
        self._as_first: set[str] = set()  # those of them that had their first value at the last look
        self._doubted: set[str] = set()  # noted in the loaded snapshot
        self._reset: list[str] = []
        self._orphans: dict[str, Any] = {}  # the saved variables that this code seems to have renamed
        self._omitted: list[str] = []  # like `_more`, of the snapshot that is being written
        self._more: Callable[[], dict[str, Any]] | None = None
        self._unchecked: Collection[str] = ()  # its variables that were not written alone first
        self._flags: list[str] = []  # the flags that it omits
        self._guesses: list[str] = []  # lines of the inventory about the loaded snapshot
        self._arm()

    def _values(self) -> dict[str, Any]:
        fields = {f"self.{name}": one for name, one in self._now().items()}
        return fields | {name: one.get() for name, one in self._variables.items()}

    def _log(self, text: str) -> None:
        """Unlike a Python warning, this raises nothing under ``-W error``."""
        if text not in self._warned:
            self._warned.add(text)
            print(f"quorate: warning: {text}", file=sys.stderr, flush=True)

    def _warn(self, text: str) -> None:
        """A snapshot must not fail where warnings are errors."""
        try:
            super()._warn(text)
        except UserWarning:
            self._warned.discard(text)
            self._log(text)

    # Noticing writes

    def _query_probes(self) -> dict[str, partial[Any]]:
        """What shows a change of each value that a query may change. Most queries write nothing."""
        queries = self._commands.queries
        if not (written := set(filter(queries.write, queries.words))):
            return {}
        fields = written | self._outlines.keys()
        reads: dict[str, Any] = {f"self.{name}": partial(vars(self._machine).get, name) for name in fields}
        reads |= {name: one.get for name, one in self._variables.items()}
        return {
            name: partial(_glance, read) for name, read in reads.items() if word_of(name) in queries.words
        }

    def watch_query(self, method: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        before = [(name, probe, probe()) for name, probe in self._queried.items()]
        try:
            return method(*args)
        finally:
            for name, probe, seen in before:
                if probe() != seen:
                    self._memos.add(name)
                    del self._queried[name]
                elif type(seen) is bytes and len(seen) > 4 * _PROBED:
                    self._queried[name] = partial(_length, *probe.args)

    def _suspects(self) -> dict[str, Callable[[], Any]]:
        """How to read each value that commands seem to change, and have not changed yet."""
        found: dict[str, Callable[[], Any]] = {
            f"self.{name}": partial(getattr, self._machine, name, None)
            for name in sorted(self._suspect - self._written)
        }
        return found | {
            name: one.get
            for name, one in self._variables.items()
            if one.suspect and not (one.written or one.only_fed)
        }

    def _arm(self) -> None:
        seen = [(read, _glance(read)) for read in self._suspects().values()]
        self._probes = [probe for probe in seen if len(probe[1]) <= _PROBED]
        self._guarded = [one for one in self._variables.values() if one.guarded and not one.written]
        pending, base, own = self._assignable - self._written, self._base, self._machine
        inherited: Any = super(base, type(own)).__setattr__

        def assign(machine: Any, name: str, value: Any) -> None:
            if machine is own:
                inherited(machine, name, value)
            else:
                super(base, machine).__setattr__(name, value)
            if name in pending and machine is own:
                self._written.add(name)
                pending.discard(name)
                if not pending:
                    self.disarm()

        if pending:
            base.__setattr__ = assign

    def disarm(self) -> None:
        with suppress(AttributeError):
            del self._base.__setattr__

    def watch(self, method: Callable[..., Any], args: tuple[Any, ...]) -> Any:
        """Executes a command, and notes what it changes. A later command may undo that."""
        before = [_glance(one.get) for one in self._guarded] if self._guarded else ()
        try:
            return method(*args)
        finally:
            if before:
                self._compare_guarded(before)
            for read, seen in self._probes:
                if _glance(read) != seen:
                    self._note_probes()
                    break

    def _compare_guarded(self, before: Iterable[bytes]) -> None:
        """One that the program has made large is compared with its first value again."""
        for one, seen in zip(self._guarded, before, strict=True):
            one.written |= _glance(one.get) != seen
            one.guarded = len(seen) <= 16 * _PROBED
        self._guarded = [one for one in self._guarded if one.guarded and not one.written]

    def _note_probes(self) -> None:
        self._probes = [(read, seen) for read, seen in self._probes if _glance(read) == seen]
        self._unchanged(self._now())
        self._written_variables(all_sizes=False)

    def _unchanged(self, now: dict[str, Any]) -> tuple[dict[str, Form], list[str]]:
        same, alone = super()._unchanged(now)
        self._as_first = same.keys() & self._written
        self._written |= self._initial.keys() - same.keys()
        for name in self._as_first:
            del same[name]
        return same, [name for name in alone if name in same]

    def _written_variables(self, all_sizes: bool) -> dict[str, Variable]:
        for one in self._variables.values():
            if all_sizes or one.suspect or not one.is_large:
                one.look()
        return {name: one for name, one in self._variables.items() if one.written}

    # Saving

    def _hash(self, name: str, value: Any) -> int | None:
        """None if a snapshot cannot keep the value."""
        try:
            written = self._code.write({name: value}, self._machine, named=True)
            text = values.plain_texts({name: value}, written.is_tree).get(name)
            return crc32(text or values.WideHashes(written.data, self._cached).of(name))
        except LateError:
            raise
        except Exception:  # also if another thread changes it meanwhile
            return None

    def _hash_of(self, variable: Variable) -> int | None:
        saved, compared = variable.saved()[1:], variable.compared()
        if not saved or compared is saved[0]:
            return self._hash("", saved)
        is_kept = type(saved[0]) is dict or self._hash("", saved) is not None
        return self._hash("", [compared]) if is_kept else None

    def _hash_in(self, wide: Callable[[], values.WideHashes], name: str) -> int | None:
        """The same for an unchecked variable, from the snapshot that has it."""
        saved = self._variables[name].saved()[1:]
        if self._variables[name].compared() is not saved[0]:
            return self._hash_of(self._variables[name])
        return crc32(values.plain_texts({"": saved}, False).get("") or wide().of_variable(name))

    def _is_slow(self, value: Any) -> bool:
        """Whether it is worth the bet that a snapshot can keep the value, in order to write it only once."""
        module = type(value).__module__
        is_data = type(value) in CONTAINERS or module == "collections" or self._watch.is_own(module)
        return is_data and self._code.tree([value]) is None

    def _write(self, fields: dict[str, Any], changed: dict[str, Any]) -> Written:
        if self._unchecked:
            return self._code.write(fields, self._machine, named=True)
        return super()._write(fields, changed)

    def _savable(self, variables: dict[str, Variable]) -> tuple[dict[str, int], list[str]]:
        """The hashes of those that a snapshot keeps, and the names of the others that hold data. A flag such
        as `opened` must not return without its file."""
        hashes = {
            name: hashed
            for name, one in variables.items()
            if (hashed := 0 if name in self._unchecked else self._hash_of(one)) is not None
        }
        lost = [name for name in variables if name not in hashes]
        flags = self._flags = [
            name
            for name in (hashes if lost else ())
            if type(variables[name].get()) is bool
            and self._commands.later.assign_only_with(word_of(name), set(map(word_of, lost)))
        ]
        omitted = [name for name in lost if _holds_data(variables[name])]
        omitted += [name for name in flags if word_of(name) in self._commands.queries.words]
        return {name: hashes[name] for name in hashes if name not in flags}, omitted

    def _check_closures(self, changed: dict[str, Any], same: dict[str, Form]) -> None:
        """The variables of a factory are saved like others."""
        self._omitted = [name for name in changed if not is_signal(changed[name])]
        self._omitted += self._changed_closures(same) if self._closures else []

    def _are_plain(self, changed: dict[str, Any]) -> bool:
        return super()._are_plain({name: changed[name] for name in changed.keys() - self._as_first})

    def _remarks(self, notes: list[str]) -> dict[str, Any]:
        return {"=": dict.fromkeys(notes) | {"+": self._more()}} if self._more else {}

    def _additions(self, variables: dict[str, Variable]) -> dict[str, Any]:
        saved = {*variables, *(f"self.{name}" for name in self._written)}
        noted = sorted({*self._suspects(), *self._doubted} - saved)
        return {
            "known": sorted({*self._first, *self._variables}),
            "memos": sorted(self._memos),
            "defaults": self._defaults.note(),
            "code": self._commands.code_hash,
            "flags": self._flags,
            "written": sorted(self._written),
            "variables": {name: one.saved() for name, one in variables.items()} | self._orphans,
            "keys": {name: one.keys() for name, one in variables.items()},
            "noted": {name: self._hashes.get(name) for name in noted},
        }

    @without_collector()
    def save(self, purpose: int = lib.QRT_SAVE_KEPT) -> bytes:
        is_kept = bool(purpose & lib.QRT_SAVE_KEPT)
        variables = self._written_variables(is_kept) if purpose else {}
        try:
            self._unchecked = [name for name in variables if is_kept and self._is_slow(variables[name].get())]
            if self._unchecked:
                return self._snapshot(purpose, variables)
        except LateError:
            raise
        except Exception:  # the second attempt finds out which value is at fault
            pass
        finally:
            self._unchecked = ()
        return self._snapshot(purpose, variables)

    def _snapshot(self, purpose: int, variables: dict[str, Variable]) -> bytes:
        is_kept = purpose & lib.QRT_SAVE_KEPT
        hashes, lost = self._savable(variables)
        self._more = partial(self._additions, {name: variables[name] for name in hashes}) if is_kept else None
        try:
            written, changed, fields = self._save()
        except RuntimeError:  # another thread has changed a variable meanwhile
            if self._unchecked:
                raise
            lost += [name for name in hashes if _holds_data(variables[name])]
            self._more, hashes = partial(self._additions, {}), {}
            written, changed, fields = self._save()

        plain = values.plain_texts(fields, changed.is_tree)
        released = values.digest(b"".join([plain[name] for name in plain if name not in self._as_first]))
        found = {f"self.{name}": (Kind.PLAIN, crc32(text)) for name, text in plain.items()}
        if purpose & lib.QRT_SAVE_COMPARED:
            wide = cache(partial(values.WideHashes, changed.data, self._cached))
            hashes |= {name: self._hash_in(wide, name) or 0 for name in self._unchecked}
            found |= {
                f"self.{name}": (Kind.WRITTEN, crc32(wide().of(name))) for name in fields if name not in plain
            }
            found |= {
                name: (Kind.WRITTEN, 0) if variables[name].only_fed else (Kind.VARIABLE, one)
                for name, one in hashes.items()
            }
        unwritten = [f"self.{name}" for name in self._initial if name not in fields]
        unwritten += [name for name in self._suspects() if name in self._variables] if purpose else []
        found |= {name: (Kind.INITIAL, self._hashes[name] or 0) for name in unwritten}
        for name in self._memos & found.keys():
            kind, hashed = found[name]
            if kind == Kind.PLAIN:
                found[name] = Kind.MEMO, hashed
            elif kind != Kind.INITIAL:
                del found[name]
        lines = [line(kind, name, hashed) for name, (kind, hashed) in found.items()]
        if purpose:
            omitted = [f"self.{name}" for name in self._omitted if name not in fields] + lost
            lines += self._losses(name for name in omitted if name not in self._only_read)
            lines += [one for name in self._flags if (one := line(Kind.OPENED, name)) not in self._guesses]
        return b"".join((MARK, written.data, VALUES, released, inventory(lines)))

    def _losses(self, omitted: Iterable[str]) -> list[str]:
        """A write that leaves an empty container empty is too rare to keep a stop from saving."""
        kinds = {name: Kind.UNSURE for name, read in self._suspects().items() if not _is_empty(read())}
        kinds |= {name: kind for name, kind in self._hidden.items() if kind}
        kinds |= self._commands.cache_losses(self._commands.caches)
        kinds |= dict.fromkeys(self._defaults.stale(self._values()), Kind.STALE)
        kinds |= dict.fromkeys(omitted, Kind.OMITTED) | dict.fromkeys(self._reset, Kind.RESET)
        return [line(kind, name) for name, kind in kinds.items()] + self._guesses

    # Loading

    def undo_variables(self, kept: Iterable[str] = ()) -> None:
        """Gives the written variables their first values, as a new process has them. What no snapshot
        could give back stays."""
        written = self._written_variables(all_sizes=True)
        for name in self._savable({name: written[name] for name in written if name not in kept})[0]:
            one = written[name]
            if name in self._tables:
                one.refill([True, self._first_copy(name)])
                one.assign([True, one.original])
                one.written = False
            elif (first := self._first_variables[name]).is_exact:
                with suppress(ValueError):  # it was a bare object, which has only a name
                    one.refill(self._code.read(first.data, self._machine))
                    one.assign(self._code.read(first.data, self._machine))
                    one.written = False

    def _read(self, data: bytes) -> dict[str, Any]:
        saved = super()._read(data)
        if type(saved.get("=")) is not dict:
            return saved
        names = [name for name in saved["="]["+"]["variables"] if name in self._variables]
        self._guesses = [line(Kind.LOADED, name) for name in names]
        self._guesses += [line(Kind.OPENED, name) for name in saved["="]["+"].get("flags", ())]
        for name in names:
            self._variables[name].refill(saved["="]["+"]["variables"][name])
            self._variables[name].written = True
        if self._written_variables(all_sizes=True):
            self.undo_variables(kept=names)
            saved = super()._read(data)
        for name in names:
            self._variables[name].assign(saved["="]["+"]["variables"][name])
        for name in saved["="]["+"].get("keys", {}).keys() & names:
            if name in self._tables or self._first_variables[name].is_exact:
                self._variables[name].merge(saved["="]["+"]["keys"][name], partial(self._first_copy, name))
        return saved

    def _first_copy(self, name: str) -> Any:
        if name in self._tables:
            return marshal.loads(self._tables[name])
        return self._code.read(self._first_variables[name].data, self._machine)[1]

    def _renamed(self, added: dict[str, Any], saved: dict[str, Any]) -> list[str]:
        """The saved names that this code has dropped, if it also has a new one."""
        known = set(added.get("known", ()))
        if known >= {*self._first, *self._variables}:
            return []
        fields = (known & saved.keys()) - self._first.keys() - self._watch.words
        return sorted(
            {f"self.{name}" for name in fields}
            | ((known & added["variables"].keys()) - self._variables.keys())
        )

    def _check_notes(self, notes: Any, saved: dict[str, Any]) -> None:
        if type(notes) is dict:
            written, noted = notes["+"]["written"], notes["+"]["noted"]
            self._doubted = noted.keys() & self._hashes.keys()
            self._reset = [name for name in sorted(self._doubted) if noted[name] != self._hashes[name]]
            self._reset += self._renamed(notes["+"], saved)
            self._orphans = {
                name: one
                for name, one in notes["+"]["variables"].items()
                if name not in self._variables and (name in self._reset or name not in notes["+"]["known"])
            }
            self._memos |= self._queried.keys() & notes["+"]["memos"]
            self._defaults.load(notes["+"]["defaults"], notes["+"].get("code"))
        else:  # of an earlier release, which noticed no writes
            super()._check_notes(notes, saved)
            self._orphans = {}
            written, by_name = saved, {note.rpartition("=")[0]: note for note in notes}
            doubted = sorted((self._assignable | self._suspect) & (by_name.keys() - saved.keys()))
            self._doubted = {f"self.{name}" for name in doubted}
            self._reset = [f"self.{name}" for name in doubted if by_name[name] != self._note(name)]
        self._written = self._initial.keys() & written

    def load(self, data: bytes) -> Any:
        self._guesses = []
        with without_collector():  # as a decorator, it would be named as the place of an error
            super().load(data)
        self._arm()
        return inventory(self._losses([]))


class Live(Standalone):
    """A node of a live cluster also has its process to itself. It adds only the written variables."""

    _unchanged = Fields._unchanged

    def __init__(self, code: Code, machine: Any) -> None:
        super().__init__(code, machine, None, by_hand=False)
        self._queried = {}

    def _arm(self) -> None:
        self._probes, self._guarded = [], []
        for one in self._variables.values():
            one.guarded = False

    def _check_closures(self, changed: dict[str, Any], same: dict[str, Form]) -> None:
        for name in self._changed_closures(same):
            self._log(f"self.{name} holds a closure that has changed; no answer may depend on it")

    def _remarks(self, notes: list[str]) -> dict[str, Any]:
        return super()._remarks(notes) or Fields._remarks(self, notes)

    def save(self, purpose: int = lib.QRT_SAVE_KEPT) -> bytes:
        written = self._written_variables(all_sizes=True) if purpose else {}
        kept, lost = self._savable(written)
        for name in lost:
            self._log(f"{name} has changed, and a snapshot cannot keep it; no answer may depend on it")
        additions = partial(self._additions, {name: written[name] for name in kept})
        self._more = additions if kept or self._orphans else None
        return Fields.save(self)
