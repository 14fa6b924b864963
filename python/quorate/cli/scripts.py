"""The commands about scripts and mistakes: bugs, grade, twice."""

from __future__ import annotations

import argparse
from typing import Any

from quorate._results.catalogue import Table
from quorate._runs.campaigns import own_runs
from quorate._runs.grading import grade as run_grade
from quorate._runs.seed_run import PropertyFunction
from quorate._runs.twice import twice as run_twice
from quorate._runs.user_runs import OwnRuns
from quorate._user.locate import class_of, loaded
from quorate.cli.output import EXIT, show, tell
from quorate.errors import ArgumentError, NotFoundError
from quorate.prove import HEADER, listed, prove


def bugs(arguments: argparse.Namespace) -> int:
    """Lists the mistakes, or proves that each is caught; it fails if one is not."""
    table = listed(arguments.protocol)
    if not arguments.prove and not arguments.only:
        show(arguments, {"bugs": list(table)}, table)
        return EXIT["ok"]
    for name in arguments.only:
        if name not in [row["name"] for row in table]:
            raise NotFoundError(f"there is no mistake '{name}'; `quorate bugs` lists them all")
    proofs = []
    for proof in prove(
        arguments.only, protocol=arguments.protocol, seeds=arguments.seeds, jobs=arguments.jobs
    ):
        proofs.append(proof)
        where = f"seed {proof.first}, {proof.seconds:.1f} s"
        tell(f"{proof.row['verdict']}: {proof.name} by {proof.violates}, {where}")
    rows = [proof.row for proof in proofs]
    caught = all(proof.caught for proof in proofs)
    show(arguments, {"caught": caught, "proofs": rows}, Table(rows, HEADER))
    return EXIT["ok" if caught else "violated"]


def load_own(protocol: str, properties: list[str]) -> OwnRuns | None:
    """Your own code that a campaign's options name; None: there is no such code."""
    file = protocol.partition(":")[0]
    own = file.endswith((".py", ".lua"))
    judges = [_load_function(one, file if own else "") for one in properties]
    return own_runs(class_of(protocol) if own else None, judges)


def load_invariants(protocol: str, invariants: list[str]) -> tuple[Any, list[Any]]:
    """The protocol and the invariants that a search's arguments name."""
    file = protocol.partition(":")[0]
    own = file.endswith(".py")
    if file.endswith(".lua"):
        raise ArgumentError(f"{file}: a protocol in Lua is searched by a script in Lua, with q.explore")
    kind = class_of(protocol) if own else protocol
    return kind, [_load_function(one, file if own else "", "--invariant") for one in invariants]


def _load_function(where: str, file: str, flag: str = "--property") -> PropertyFunction:
    """FILE.py:FUNCTION, or FUNCTION of the given file."""
    path, _, name = where.rpartition(":")
    if not path and not file:
        raise ArgumentError(f"{flag} takes FILE.py:FUNCTION where there is no other file, not {where!r}")
    judged: PropertyFunction | None = getattr(loaded(path or file), name, None)
    if not callable(judged):
        raise NotFoundError(f"{path or file} has no function {name}")
    return judged


def grade(arguments: argparse.Namespace) -> int:
    """Grades each file; it fails if a property does not hold."""
    only = arguments.file[0] if len(arguments.file) == 1 else ""
    options = {
        "properties": [_load_function(one, only.partition(":")[0]) for one in arguments.property],
        "points": dict(map(_points, arguments.points)),
        **{name: getattr(arguments, name) for name in ("seeds", "secret", "nodes", "events")},
    }
    grades = []
    for file in arguments.file:
        found = run_grade(file, **options)
        grades.append(found)
        if not arguments.json:
            show(arguments, None, found)
        if not found.seeds:
            tell(f"quorate: {found.hints[0]}")
    if arguments.json:
        show(arguments, grades[0].data() if only else {"grades": [found.data() for found in grades]}, None)
    if not all(found.seeds for found in grades):
        return 2
    return EXIT["ok" if all(found.ok for found in grades) else "violated"]


def _points(given: str) -> tuple[str, float]:
    name, _, number = given.rpartition("=")
    try:
        return name, float(number)
    except ValueError:
        raise ArgumentError(f"--points takes PROPERTY=NUMBER, not {given!r}") from None


def twice(arguments: argparse.Namespace) -> int:
    """Compares two runs of a seed."""
    result = run_twice(class_of(arguments.file), arguments.seed)
    data = {"same": result.same, "hashes": result.hashes, "event": result.event, "lines": result.lines}
    show(arguments, data, f"the same: {result.hashes[0]}" if result else f"not the same: {result.text}")
    return EXIT["ok" if result else "violated"]
