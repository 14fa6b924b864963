"""What must hold in a user's protocol: collects the functions, and calls them for the core.

A claim is one function of `invariants`, `eventually` or `sometimes`. The core decides when to call it, and
what its answers mean (docs/guides/specification.md).
"""

from __future__ import annotations

import difflib
import inspect
import itertools
import os
import traceback
from collections.abc import Callable, Iterable, Iterator, Mapping
from functools import partial
from types import MemberDescriptorType
from typing import Any, NamedTuple

from quorate._bridge.ffi import lib, to_ns, warn
from quorate._user.attributes import look_at
from quorate._user.callbacks import explain, is_library
from quorate._user.derived import as_written, derive, given_to
from quorate._user.lines import line_of_attribute
from quorate._user.node import Node
from quorate._user.returns import answer_of, may_be_guarded, meaning_of_none, place_of
from quorate._user.watchdog import EndlessLoop
from quorate.errors import ArgumentError, OptionError, UsageError, WrongTypeError

KINDS = ("invariants", "eventually", "sometimes")
_DECLARED = (*KINDS, "settle", "deadlock", "judged_by", "fault_model", "symmetric")
# Bytes of nodes that may be compared to see that claims change nothing: in a run, and more with each call.
_COMPARED_FIRST, _COMPARED_EACH = 1 << 20, 1024

Function = Callable[[dict[int, Any]], object]


class Claim(NamedTuple):
    """One function of a specification."""

    kind: str
    name: str
    function: Function
    given: bool  # as an argument; else the class declares it


def specified(protocol: Any, **given: Any) -> Any:
    """The protocol with these arguments: `KINDS`, `settle` and `deadlock`. None is left out."""
    given = {name: value for name, value in given.items() if value is not None}
    if not (isinstance(protocol, type) and issubclass(protocol, Node)):
        if not isinstance(protocol, str):
            return protocol  # its caller refuses it
        raise OptionError(
            f"{', '.join(given)} can be given only for a protocol of your own: {protocol} is judged by its "
            "checkers, and in a campaign by your `properties`"
        )
    frame = [one for one in traceback.extract_stack() if not is_library(one.filename)][-1]
    place = f"{os.path.basename(frame.filename)}, line {frame.lineno}"
    if callable(given.get("invariants")):
        raise WrongTypeError(f"invariants are a list of functions, not {given['invariants']!r:.80} ({place})")
    listed = {kind: _listed(kind, given[kind], lambda: place) for kind in KINDS if kind in given}
    return derive(protocol, {**given, **listed})


def _listed(kind: str, given: Any, place: Callable[[], str]) -> list[tuple[str, Function]]:
    """Functions with their names. A lambda in a list has the name ""."""
    pairs: list[tuple[Any, Any]]
    if isinstance(given, Mapping):
        pairs = list(given.items())
    else:
        several = isinstance(given, Iterable) and not isinstance(given, str | bytes)
        pairs = [(None, one) for one in (given if several else [given])]
    if isinstance(given, Iterator) and not pairs:
        raise ArgumentError(f"{kind} is an iterator that is empty or used up; pass a list ({place()})")
    found = []
    for name, one in pairs:
        function = one.__func__ if isinstance(one, staticmethod) else one
        if not callable(function):
            raise WrongTypeError(
                f"{kind} takes functions of the nodes, but {one!r:.80} is no function ({place()})"
            )
        own = str(name or getattr(function, "__name__", "<lambda>"))
        if not _takes_nodes(function):
            raise WrongTypeError(
                f"{own} of {kind} must take one argument, the nodes ({place_of(function) or place()})"
            )
        found.append(("" if own == "<lambda>" else own.replace("_", "-"), function))
    return found


def _takes_nodes(function: Any) -> bool:
    try:
        inspect.signature(function).bind({})
    except TypeError:
        return False
    except ValueError:  # a function in C without a signature
        pass
    return True


def _place_in(kind: type, name: str) -> str:
    return line_of_attribute(kind, name).get(name, f"class {kind.__name__}")


def _declared(kind: type, name: str) -> Any:
    """A class's attribute. A method or property of that name is the class's own, and no specification."""
    value = getattr(kind, name, None)
    if name in KINDS and isinstance(value, Iterator):  # it can be read only once
        value = list(value)
        setattr(next(base for base in kind.__mro__ if name in vars(base)), name, value)
    code = getattr(value, "__code__", None)
    method = code is not None and code.co_varnames[:1] == ("self",) and not inspect.ismethod(value)
    if method and name in KINDS:
        where = place_of(value)
        warn(f"{kind.__name__}.{name} takes self, so it is not judged; let it take the nodes ({where})")
    own = isinstance(value, property | MemberDescriptorType) or (name not in KINDS and callable(value))
    return None if method or own else value


def claims_of(protocol: type[Node]) -> list[Claim]:
    """In the order of `KINDS`. An argument replaces a declared function of the same name."""
    claims: list[Claim] = []
    written = as_written(protocol)
    for kind in KINDS:
        value, given = _declared(written, kind), given_to(protocol).get(kind, [])
        declared = [] if value is None else _listed(kind, value, partial(_place_in, written, kind))
        names, functions = [name for name, _ in given if name], [function for _, function in given]
        declared = [(name, one) for name, one in declared if name not in names and one not in functions]
        for at, (name, function) in enumerate([*declared, *given]):
            claims.append(Claim(kind, _free_name(kind, name, claims), function, at >= len(declared)))
    return claims


def _free_name(kind: str, name: str, claims: list[Claim]) -> str:
    taken = {claim.name: claim.kind for claim in claims}
    if name and taken.get(name) == kind:
        raise ArgumentError(f"two properties are called {name}: give each a name of its own")
    if name:
        return f"{kind}-{name}" if name in taken else name
    name = "<lambda>" if kind == "invariants" else kind
    return next(
        one
        for one in itertools.chain([name], (f"{name}-{i}" for i in itertools.count(2)))
        if one not in taken
    )


def warn_of_misspelt(kind: type[Node]) -> None:
    """Warns of an attribute that is nearly one of `_DECLARED`. Nothing would be judged by it."""
    for base in as_written(kind).__mro__:
        missing = [name for name in _DECLARED if name not in vars(base)]
        for name in vars(base) if base not in Node.__mro__ else ():
            if name in _DECLARED or name.startswith("_") or name.endswith("ed"):  # "settled" is a node's own
                continue
            if meant := difflib.get_close_matches(name.lower(), missing, 1, 0.85):
                warn(
                    f"{base.__name__} has {name}, which Quorate never reads ({_place_in(base, name)}); "
                    f"did you mean '{meant[0]}'?"
                )


class Specification:
    """The claims of a class, for the runs or the search of one call."""

    def __init__(self, kind: type[Node], lenient: bool) -> None:
        """`lenient`: None is true for all invariants that are arguments, as in `explore`."""
        self.claims = claims_of(kind)
        self.fields: dict[str, Any] = {one: [c.name for c in self.claims if c.kind == one] for one in KINDS}
        for name in ("settle", "deadlock"):
            value = given_to(kind).get(name, _declared(kind, name))
            if value is not None:
                self.fields[name] = f"{to_ns(value)}ns" if name == "settle" else value
        self.fields["places"] = {claim.name: place_of(claim.function) for claim in self.claims}
        invariants = [c for c in self.claims if c.kind == KINDS[0]]
        excused = [c for c in invariants if (lenient and c.given) or may_be_guarded(c.function)]
        self.fields["lenient"] = [c.name for c in excused]
        self._none_means = [meaning_of_none(claim.function, kind) for claim in self.claims]
        self.begin()

    def begin(self) -> None:
        """Prepares for a run. What is compared in it must not depend on earlier runs."""
        self._credit = _COMPARED_FIRST

    def judge(self, number: int, nodes: dict[int, Node], count: int) -> tuple[int, str]:
        """What a claim returns: a qrt_returned, and its text."""
        claim = self.claims[number]
        self._credit += _COMPARED_EACH
        before = [*map(look_at, nodes.values())] if self._credit > 0 else None
        answer = self._call(number, dict(nodes), count)
        if before is None:
            return answer
        self._credit -= sum(map(len, before))
        after = [*map(look_at, nodes.values())]
        if after == before:
            return answer
        changed = next(at for at, a, b in zip(nodes, before, after, strict=True) if a != b)
        why = f"{claim.name}() changes n{changed}, but may only read the nodes ({place_of(claim.function)})"
        return lib.QRT_RETURNED_MISUSE, why

    def _call(self, number: int, nodes: dict[int, Node], count: int) -> tuple[int, str]:
        claim, none = self.claims[number], self._none_means[number]
        try:
            return answer_of(claim.function, nodes, none, shown=claim.kind == "invariants")
        except (Exception, EndlessLoop) as error:
            text = explain(claim.name, error)
            missing = error.args[0] if isinstance(error, KeyError) and error.args else None
            if missing in range(1, count + 1) and missing not in nodes:
                text += f"; n{missing} is down or Byzantine, and so not among the nodes"
            misuse = isinstance(error, EndlessLoop | UsageError)
            return lib.QRT_RETURNED_MISUSE if misuse else lib.QRT_RETURNED_ERROR, text
