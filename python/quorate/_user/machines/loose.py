"""Hashes of a machine's fields that ignore what a right restore() may change: order, the types of containers,
and empty entries. By them the core names the field in which two states differ (QRT_SAVE_FIELDS).
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import suppress
from typing import Any
from zlib import crc32

from quorate._user.machines.exact import transient_names
from quorate._user.machines.graph import LateError
from quorate._user.machines.inventory import Kind, inventory, line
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

_PARTS_MAX = 1 << 21  # of one field: shared parts could expand without end


def _hash(value: Any, machine: Any, time_left: Callable[[], int], ordered: bool) -> int:
    total, met = 0, [(value, 0, frozenset([id(machine)]))]
    for at, (one, path, above) in enumerate(met):
        if at % 256 == 255 and (at > _PARTS_MAX or time_left() <= 0):
            raise LateError
        if type(one) in SCALARS:
            total += crc32(ascii(one).encode(), path) if one or (at == 0 and one is not None) else 0
        elif id(one) not in above and not isinstance(one, HOLDERS) and not public_name(one):
            inside: Any = one if isinstance(one, (*CONTAINERS, dict)) else ()
            with suppress(NotStateError):
                if inside is not one and isinstance(parts := parts_of(one), Parts):
                    inside = parts.args, parts.state
            within = above | {id(one)}
            if ordered and isinstance(inside, dict | list):
                inside = dict(enumerate(inside.items() if isinstance(inside, dict) else inside))
            for key, part in (
                inside.items() if isinstance(inside, dict) else ((None, item) for item in inside)
            ):
                named = type(key) in (str, int, bytes, tuple)
                met.append((part, crc32(ascii(key).encode(), path) if named else path, within))
    return total & 0xFFFFFFFF


def hashes(machine: Any, time_left: Callable[[], int] = lambda: 1, ordered: bool = False) -> dict[str, int]:
    """By the fields' names. `ordered`: order counts too. Raises LateError if the time is over."""
    left_out = transient_names(machine) | {"_begun"}
    fields = {name: one for name, one in attributes(machine).items() if name not in left_out}
    return {name: _hash(fields[name], machine, time_left, ordered) for name in sorted(fields)}


def reply(machine: Any, first: Mapping[str, int], time_left: Callable[[], int], ordered: bool) -> bytes:
    """The inventory. `first`: the hashes of the machine when it was new."""
    found = hashes(machine, time_left, ordered).items()
    kinds = {True: Kind.INITIAL, False: Kind.WRITTEN}
    return inventory([line(kinds[first.get(name) == one], f"self.{name}", one) for name, one in found])
