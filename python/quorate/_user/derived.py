"""Classes that carry the arguments of a call, such as ``byzantine=`` or ``invariants=``, with a protocol."""

from __future__ import annotations

import copyreg
from abc import ABCMeta
from collections.abc import Mapping
from typing import Any
from weakref import WeakKeyDictionary

# Not in the class: a search takes a change in anything that the class refers to for shared state.
_given: WeakKeyDictionary[type, Mapping[str, Any]] = WeakKeyDictionary()


class Derived(ABCMeta):
    """The metaclass of such a class. The class is in no module, so it is pickled and saved as its parts."""


def derive(kind: Any, given: Mapping[str, Any]) -> Any:
    """A class that is `kind` with these arguments, and with those that `kind` carries already."""
    given, base = {**given_to(kind), **given}, as_written(kind)
    fields = {"__module__": base.__module__, "__qualname__": base.__qualname__}
    if "byzantine" in given:
        fields["byzantine"] = given["byzantine"]
    made = Derived(base.__name__, (base,), fields)
    _given[made] = given
    return made


def given_to(kind: Any) -> Mapping[str, Any]:
    """The arguments that a class carries."""
    return _given.get(kind, {}) if isinstance(kind, Derived) else {}


def as_written(kind: Any) -> Any:
    """Undoes `derive`. Any other class is returned unchanged."""
    return kind.__base__ if isinstance(kind, Derived) else kind


def _reduce(kind: Any) -> tuple[Any, ...]:
    return derive, (as_written(kind), given_to(kind))


copyreg.pickle(Derived, _reduce)
