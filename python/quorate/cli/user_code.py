"""Loads the protocols, properties and invariants that a command line names."""

from __future__ import annotations

from contextlib import AbstractContextManager
from typing import Any

from quorate._runs.campaigns import own_runs
from quorate._runs.seed_run import PropertyFunction
from quorate._runs.user_runs import OwnRuns
from quorate._system import split_place
from quorate._user.hosting.locate import class_of, loaded
from quorate._user.source.unguarded import needing
from quorate.cli.flags import names_code
from quorate.errors import ArgumentError, NotFoundError


def load_own(protocol: str, properties: list[str]) -> OwnRuns | None:
    """Loads the user code that a campaign's flags name. Returns None if they name no such code."""
    file = split_place(protocol)[0]
    own = names_code(protocol)
    with _needing_all(protocol, properties):
        judges = [load_function(one, file if own else "") for one in properties]
        return own_runs(class_of(protocol) if own else None, judges)


def load_invariants(protocol: str, invariants: list[str]) -> tuple[Any, list[Any]]:
    """The protocol and the invariants that a search's arguments name."""
    file = split_place(protocol)[0]
    own = names_code(protocol)
    with _needing_all(protocol, invariants):
        kind = class_of(protocol) if own else protocol
        return kind, [load_function(one, file if own else "", "--invariant") for one in invariants]


def _needing_all(protocol: str, functions: list[str]) -> AbstractContextManager[None]:
    """So that a script is loaded once."""
    classes = [split_place(protocol)[1]] if names_code(protocol) else []
    return needing([*classes, *(one.rpartition(":")[2] for one in functions)])


def load_function(where: str, file: str, flag: str = "--property") -> PropertyFunction:
    """Loads FILE.py:FUNCTION, MODULE:FUNCTION, or FUNCTION from the given file."""
    path, _, name = where.rpartition(":")
    if not path and not file:
        raise ArgumentError(f"{flag} takes FILE.py:FUNCTION where there is no other file, not {where!r}")
    with needing([name]):
        judged: PropertyFunction | None = getattr(loaded(path or file), name, None)
    if not callable(judged):
        raise NotFoundError(f"{path or file} has no function {name}")
    return judged
