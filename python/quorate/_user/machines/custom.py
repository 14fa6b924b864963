"""What the user's own snapshot() and restore() forget, on a standalone node. Neither is called for that.

A written value is omitted if the code of restore() does not reach it, or only resets it. The core also
compares a loose hash of each value across a restart.

It does not count if the machine never reads it, or if queries fill it. A `functools.cache` whose results
commands change counts, unless restore() uses it. At a stop or a start, large values are hashed for at most a
second, if the snapshot has at most 4 MiB. After a crash they are compared only if they were hashed in time
before it.
"""

from __future__ import annotations

from collections.abc import Callable, Set
from contextlib import suppress
from typing import Any
from zlib import crc32

from quorate._user.machines.commands import Calls, Commands
from quorate._user.machines.graph import without_collector
from quorate._user.machines.inventory import UNKNOWN, Kind, inventory, line
from quorate._user.machines.outside import Outside
from quorate._user.machines.variables import is_signal, variables_of, word_of
from quorate._user.objects.contents import contents
from quorate._user.objects.state import (
    CONTAINERS,
    HOLDERS,
    SCALARS,
    NotStateError,
    Parts,
    attributes,
    parts_of,
    public_name,
)
from quorate._user.sharing.shared_watch import SharedWatch

_SMALL = 1000  # items
_ITEM_NS = 1000  # less than hashing one takes


def _loose_hash(value: Any, closed: Set[int], ignored: Set[str], time_left: Callable[[], int]) -> int | None:
    """Ignores what a right restore() may change: order, the types of containers, and empty entries.
    None if the value is large, and the time is too short. `closed`, `ignored`: the ids and the keys that do
    not count."""
    total, met = 0, [(value, "", closed)]
    for at, (one, path, above) in enumerate(met):
        if at >= _SMALL and not at % 64 and time_left() <= 0:
            return None
        if type(one) in SCALARS:
            total += crc32(f"{path}={one!a}".encode()) if one else 0
            continue
        if id(one) in above or isinstance(one, HOLDERS) or public_name(one) or is_signal(one):
            continue
        inside: Any = one if type(one) in CONTAINERS else ()
        with suppress(NotStateError):
            if inside is not one and isinstance(parts := parts_of(one), Parts):
                inside = parts.args, parts.state
        if len(met) + len(inside) > _SMALL and time_left() <= len(inside) * _ITEM_NS:
            return None
        within = above | {id(one)}
        pairs = inside.items() if type(inside) is dict else [(None, part) for part in inside]
        for key, part in pairs:
            if key not in ignored:
                met.append((part, path + (ascii(key) if type(key) in (str, int, bytes) else ""), within))
    return total & 0xFFFFFFFF


class Custom:
    """Watches a machine that has just been made."""

    @without_collector()
    def __init__(self, factory: Any, machine: Any) -> None:
        self._machine = machine
        held = contents(attributes(machine), lambda one: one is machine)[1]
        watch = SharedWatch([type(machine), factory])
        commands = self._commands = Commands(watch, machine, held)
        snapshot, restore = (Calls.of(watch, method) for method in ("snapshot", "restore"))
        self._variables = variables_of(watch, commands, machine, set(map(id, held)))
        self._snapshot, self._restore = snapshot, restore
        by_list = "getattr" in snapshot.words and not snapshot.words & {
            "vars",
            "__dict__",
            "__slots__",
            "fields",
        }
        self._saves_all = snapshot.reach_any_field and not (
            by_list and snapshot.words & {*attributes(machine)}
        )
        applied = Calls.of(watch, "apply").functions
        self._readers = Calls(watch, (commands.queries.functions | snapshot.functions) - applied)
        self._memos = {word for word in watch.words if commands.queries.write(word)} | commands.cached
        self._rebuilt = {
            word for word in restore.words if word in self._memos or not restore.only_reset(word)
        }

        outside, first = Outside(commands), self._values()
        self._first = {name: self._look(name, first) for name in first}
        inside = {name: contents(one, lambda one: one is machine)[1] for name, one in first.items()}
        self._suspects = {name for name in first if commands.change_objects(word_of(name), inside[name])}
        forgotten = [name for name in first if not self._is_restored(name)]
        self._losses = {
            name: Kind.OMITTED
            for name in forgotten
            if outside.kind_of(word_of(name), inside[name]) == Kind.OMITTED
        }
        self._losses |= outside.files(restore)
        self._losses |= {} if commands.has_source else {UNKNOWN: Kind.UNSURE}
        self._caches = {name: one for name, one in commands.caches.items() if name not in restore.words}

    def _values(self) -> dict[str, Any]:
        """The fields and variables that commands use. A field that does not exist yet is None."""
        commands = self._commands
        assigned = [name for where, name in commands.later.assigned if where == "attribute"]
        fields = dict.fromkeys(assigned) | attributes(self._machine)
        used = [name for name in fields if name in commands.words or commands.reach_any_field]
        found = {f"self.{name}": fields[name] for name in used if name != "_begun"}
        found |= {name: one.get() for name, one in self._variables.items() if one.used}
        return {name: found[name] for name in sorted(found) if not is_signal(found[name])}

    def _is_restored(self, name: str) -> bool:
        word, is_field = word_of(name), name.startswith("self.")
        is_saved = word in self._snapshot.words or (is_field and self._saves_all)
        return word in self._rebuilt or (is_saved and self._restore.reach_any_field)

    def _closed(self, name: str, values: dict[str, Any]) -> set[int]:
        """Restored objects inside a value do not count."""
        restored = [] if self._is_restored(name) else filter(self._is_restored, values)
        return {id(self._machine), *(id(values[other]) for other in restored)}

    def _look(self, name: str, values: dict[str, Any]) -> tuple[int | None, Any]:
        """A small value's loose hash, and what shows a change of it."""
        value, closed = values[name], self._closed(name, values)
        with suppress(RuntimeError, ValueError):  # another thread changes it, or a number is too long
            if (hashed := _loose_hash(value, closed, self._memos, lambda: 0)) is not None:
                return hashed, contents(value, lambda one: id(one) in closed)[0]
        return None, len(value) if type(value) in CONTAINERS else None

    def _is_data(self, word: str, value: Any) -> bool:
        """Not so a metric, a memo, or the queue and the listeners of the program around the machine."""
        commands, queries = self._commands, self._commands.queries
        if self._readers.write(word) or (commands.only_feed(word) and not queries.reach_any_field):
            return False
        is_queue = "queue" in type(value).__module__
        has_listeners = type(value) in (list, set) and callable(next(iter(value), None))
        return word in queries.words or not (is_queue or has_listeners)

    @without_collector()
    def inventory(self, machine: Any, time_left: Callable[[], int]) -> bytes:
        self._machine = machine  # loading an exact snapshot may have replaced it
        commands, values, lines = self._commands, self._values(), []
        for name in values:
            word = word_of(name)
            if not self._is_data(word, values[name]):
                continue
            hashed, _ = now = self._look(name, values)
            is_written = now != self._first.get(name) or (hashed is None and name in self._suspects)
            if is_written and not self._is_restored(name):
                self._losses[name] = Kind.OMITTED
            if word in self._memos:
                continue
            if hashed is not None:
                kind = Kind.CUSTOM if is_written else Kind.INITIAL
                lines.append(line(kind, f"{name}\0{commands.source_hash}", hashed))
            elif is_written or self._is_restored(name):
                with suppress(RuntimeError, ValueError):
                    hashed = _loose_hash(values[name], self._closed(name, values), self._memos, time_left)
            if hashed is None:  # nothing is compared with this name, but the core allows for the time
                lines.append(line(Kind.LASTING_INITIAL, f"{name}\0"))
            else:
                lines.append(line(Kind.LASTING if is_written else Kind.LASTING_INITIAL, name, hashed))
        lines.sort()
        if "pickle" in self._snapshot.words:  # its bytes depend on which objects are identical
            source, code = commands.source_hash, commands.code_hash
            lines[:0] = line(Kind.LOOSE, "pickle", source), line(Kind.LOOSE, "code", code)
        losses = self._losses | commands.cache_losses(self._caches)
        return inventory(lines + [line(kind, name) for name, kind in losses.items()])
