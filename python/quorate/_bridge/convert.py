"""Converts arguments for the core: node ids, whole numbers, lists and options."""

from __future__ import annotations

import operator
import weakref
from collections.abc import Iterable, Mapping
from os import PathLike, fspath
from typing import Any, SupportsIndex, cast

from quorate._bridge.extent import ITEMS_MAX
from quorate._bridge.ffi import Handle, brief, c_text, error_of, ffi, hint, lib, with_unit
from quorate.errors import RangeError, WrongTypeError

NodeName = SupportsIndex | str  # a number, "n1", "leader" or "follower"
# Begins a value that has no text. Only the core knows whether its option exists, so the core refuses it.
_NO_TEXT = "<no text> "


def node_id(node: NodeName | None, cluster: Handle | None = None) -> int:
    """Converts a node's id or name for C. None becomes 0. A role, such as "leader", needs the cluster."""
    if node is None:
        return 0
    if isinstance(node, str):
        place, pointer = ffi.new("uint16_t *"), cluster.pointer if cluster else ffi.NULL
        if (status := lib.qrt_node_number(c_text(node), pointer, place)) < 0:
            raise error_of(status, pointer)
        return int(place[0])
    if isinstance(node, bool):
        raise WrongTypeError(f"a node is a number, not {node!r}")
    number = whole("a node is a number", node)
    if not 1 <= number < lib.QRT_CLIENT:
        raise RangeError(f"there is no node {node}; ids count from 1")
    return number


def listed(nodes: Any) -> list[Any]:
    """One node or several, as a list."""
    return list(nodes) if isinstance(nodes, Iterable) and not isinstance(nodes, str) else [nodes]


def whole(what: str, number: Any) -> int:
    """Converts a Python or NumPy integer for C. `what` begins the error message."""
    try:
        value = operator.index(number)
    except TypeError:
        raise WrongTypeError(f"{what}, not {brief(number):.60}") from None
    if not -(2**63) <= value < 2**63:
        raise RangeError(f"{what}, and {value} does not fit 64 bits")
    return value


def several[T](what: str, given: Iterable[T]) -> list[T]:
    """Converts an iterable to a list. Refuses a single string, which Python would split into letters. `what`
    begins the error message.
    """
    if isinstance(given, str | bytes):
        raise WrongTypeError(f"{what}, not one text: write [{given!r:.60}]")
    if isinstance(given, range) and given[ITEMS_MAX:]:
        raise RangeError(f"{what}, and {given} has more than {ITEMS_MAX} items: give fewer")
    return list(given)


def with_byzantine[T](protocol: T, byzantine: Mapping[int, Any] | None) -> T:
    """The protocol to run: `protocol` itself, or a subclass with the Byzantine nodes that are given."""
    if byzantine is None:
        return protocol
    from quorate._user.protocols.byzantine import mixed

    return cast(T, mixed(protocol, byzantine))


def with_specification[T](protocol: T, **given: Any) -> T:
    """The protocol to run: `protocol` itself, or a subclass with the invariants and so on that are given."""
    given = {name: one for name, one in given.items() if one is not None and one not in ((), [])}
    if not given:
        return protocol
    from quorate._user.properties.specification import specified

    return cast(T, specified(protocol, **given))


def take_own_machine(options: Any) -> Any:
    """Removes the option `machine` and returns it, if it is a state machine of the user's own. Else None."""
    return options.pop("machine") if callable(options.get("machine")) else None


def _is_matrix(value: Any) -> bool:
    if isinstance(value, list | tuple):
        return any(isinstance(row, list | tuple) for row in value)
    return isinstance(value, Mapping) or getattr(value, "ndim", 0) == 2


def _is_built_in(name: str) -> bool:
    from quorate._results.catalogue import options, protocols

    return any(row["name"] == name for one in protocols() for row in options(one["name"]))


def option_text(name: str, value: Any) -> str:
    """Converts an option's value to the text that the core parses."""
    value = with_unit(value)
    if isinstance(value, bool):
        return "true" if value else "false"
    if isinstance(value, str | PathLike):
        return str(fspath(value))
    if name == "detector" and hasattr(value, "_settings"):
        return str(value._settings())
    if name in ("detector", "network") and hasattr(value, "to_json"):  # a mixture, a topology
        return str(value.to_json())
    if name == "network" and isinstance(value, Mapping):
        from quorate._cluster.topology import topology_text

        return topology_text(value)
    if _is_matrix(value) and _is_built_in(name) and (advice := hint(f"{name}_matrix", (), "argument")):
        raise WrongTypeError(f"option {name!r} takes no matrix{advice}")
    if name in ("election_timeout", "delay") and isinstance(value, tuple | list) and len(value) == 2:
        return "..".join(option_text(name, end) for end in value)
    if hasattr(value, "__index__") and not isinstance(value, type):
        return str(int(value))
    if hasattr(value, "__float__") and not isinstance(value, type):
        return repr(float(value))
    given = f"{type(value).__name__}: {brief(value)}"
    if "." not in name and not _is_built_in(name):  # with a dot, it is a field in a sweep
        return _NO_TEXT + given
    raise WrongTypeError(f"option {name!r} takes text, a number or a truth value, not {given}")


def option_choices(name: str, value: Any) -> str | list[str]:
    """Converts an option for a campaign or a sweep: one value, or a list of values."""
    if isinstance(value, list | tuple | set | frozenset | range):
        return [option_text(name, one) for one in several(f"option {name!r} takes a list", value)]
    return option_text(name, value)


# Keeps the strings of each option array alive for as long as the array lives.
_option_strings: weakref.WeakKeyDictionary[Any, Any] = weakref.WeakKeyDictionary()


def option_array(given: Mapping[str, Any]) -> Any:
    """Converts options to an array of qrt_option, which keeps its strings alive."""
    texts = [(c_text(name), c_text(option_text(name, value))) for name, value in given.items()]
    places = [(ffi.new("char[]", name), ffi.new("char[]", value)) for name, value in texts]
    array = ffi.new("qrt_option[]", [{"name": name, "value": value} for name, value in places])
    _option_strings[array] = places
    return array
