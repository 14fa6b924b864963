"""Grades protocols of your own on many drawn seeds."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import redirect_stderr, suppress
from dataclasses import asdict, dataclass, field
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.convert import with_specification
from quorate._bridge.ffi import checked_path
from quorate._bridge.keywords import Specification, spelled_out, take_specification
from quorate._cluster.plan import Plan
from quorate._results.display import Report, Result
from quorate._results.outcome import Checked, Outcome, joined
from quorate._runs.campaigns import Campaign, list_plan
from quorate._runs.seed_run import PropertyFunction, names_of
from quorate._runs.twice import enough
from quorate._runs.user_runs import OwnRuns
from quorate._system import split_place
from quorate._user import watchdog
from quorate._user.locate import class_of
from quorate._user.node import Node
from quorate._user.project import home_of_file, is_beside
from quorate._user.unheard import unheard
from quorate.errors import ArgumentError, NotFoundError, UnsupportedError

if TYPE_CHECKING:
    from typing_extensions import Unpack


@dataclass(frozen=True)
class Points(Result, Checked):
    """The points for one property: `points` of `of`.

    A property earns its points if it `held` on all `seeds` that could have violated it, and there was at
    least one such seed. `first` is the first seed that violates it; with a secret, it is the seed's number,
    from 1. `text` explains the violation, or why a property without a violation earns no points. `verdict` is
    "ok", "violated" or "unknown". `evidence` says how much it judged, and `judged` is its first number.
    """

    name: str
    points: float
    of: float
    held: int
    seeds: int
    first: int | None
    text: str
    verdict: str = "unknown"
    judged: int = 0
    evidence: str = ""


@dataclass(frozen=True, repr=False)
class Grade(Report, Checked, kind="grade"):
    """The grade of an implementation: `points` of `of`.

    ``grade["agreement"]`` gives the :class:`Points` for one property. `ok` is true if nothing was violated,
    every seed has run and every event could be judged. `hints` lists names that may be misspelt, and why a
    file could not be loaded. `not_judged` has the properties that the checkers leave out, with the reasons.
    `raised` has the nodes that died of an exception in the first seed that violates no-exception, and
    `why_raised` one such exception. `excluded` has the faults that the class's `fault_model` has kept out of
    the runs. `cause` is the likely cause of the first failure, if :func:`mark` has written feedback.
    """

    name: str
    seeds: int
    properties: tuple[Points, ...]
    events: int
    seconds: float
    points: float = 0.0
    of: float = 0.0
    ok: bool = False
    hints: tuple[str, ...] = ()
    not_judged: Mapping[str, str] = field(default_factory=dict, hash=False)
    raised: Sequence[int] = field(default=(), hash=False)
    why_raised: str = ""
    excluded: Sequence[str] = field(default=(), hash=False)
    cause: str = ""

    def __getitem__(self, name: str) -> Points:
        for p in self.properties:
            if p.name == name:
                return p
        raise KeyError(f"no property {name!r} was judged; there are {[p.name for p in self.properties]}")

    def _outcome(self) -> Outcome:
        return joined("check", [self.data()])

    def data(self) -> dict[str, Any]:
        """The whole grade as plain data."""
        return asdict(self)

    def to_json(self) -> str:
        """The whole grade as JSON text."""
        return json.dumps(self.data(), indent=1)

    def __repr__(self) -> str:
        return f"<Grade of {self.name}: {self.points:g} of {self.of:g} points on {self.seeds} seeds>"


@spelled_out(Specification)
def grade(
    implementation: type[Node] | str | os.PathLike[str],
    seeds: int | range = 400,
    *,
    properties: Iterable[PropertyFunction] = (),
    points: Mapping[str, float] | None = None,
    evidence: Mapping[str, int] | None = None,
    secret: str | None = None,
    nodes: int | None = None,
    events: int = 10000,
    plan: Plan | str | Mapping[str, Any] | None = None,
    outside: bool = False,
    workload: str | None = None,
    executor: Executor | None = None,
    **claims: Unpack[Specification],
) -> Grade:
    """Grades a class derived from Node: runs `seeds` seeds as a campaign does, with faults drawn inside its
    `fault_model` (with `outside`, beyond it), and gives points for each property that held on all of them.

    `implementation` may be the path of a hand-in: a file, a folder, or ``FILE:CLASS``. It runs in a process
    of its own, as with :func:`mark`, unless there is an `executor` or a property cannot be pickled. A file
    that cannot be loaded earns no points; `hints` says why.

    Judged properties: the checkers that the class names; "progress" (after healing, a proposal is answered;
    for classes that take proposals); "no-exception"; "determinism" (a seed runs twice, the first in two fresh
    processes); and your own `properties`, functions of a :class:`quorate.SeedRun`. "no-sharing" is added, as
    violated, if nodes share variables of the class or its module, which separate machines cannot; that
    forfeits all points, unless it has points itself. `points` sets the points of each property (default: 1),
    and `evidence` the least that it must judge to earn them. With a `secret`, seeds are drawn from it, and
    the grade does not name them. `executor`: any ``concurrent.futures.Executor`` runs the seeds; its workers
    must be able to import the class. With a `workload`, such as "broadcast", its properties are judged.
    Each of the class's `invariants` and `eventually`, and of those given here, is a property too.

    A property that nothing could have violated earns no points: code that answers no request earns none. The
    grade ends without points at the first seed on which the handlers take longer than 10 s plus a millisecond
    for each of the `events`.
    """
    given: dict[str, Any] = {"properties": list(properties), "points": points, "evidence": evidence}
    given |= {"secret": secret, "nodes": nodes, "events": events, "plan": plan, "outside": outside}
    given["workload"] = workload
    if not isinstance(implementation, type) and executor is None:
        from quorate._marking.marks import grade_one

        enough()
        with suppress(UnsupportedError):  # then its properties can run only here
            return grade_one(os.fspath(implementation), {**given, "seeds": seeds, "claims": claims})
    return grade_of(graded(implementation, seeds, **claims, **given).run(executor).report)


def grade_spec(
    seeds: int | range,
    properties: Iterable[PropertyFunction],
    points: Mapping[str, float] | None,
    evidence: Mapping[str, int] | None,
    secret: str | None,
) -> dict[str, Any]:
    """The fields that make a campaign a grade."""
    numbers = seeds if isinstance(seeds, range) else range(1, seeds + 1)
    if not numbers:
        raise ArgumentError(f"a grade needs at least one seed, not {seeds}")
    wanted = {
        "first": numbers.start,
        "step": numbers.step,
        "secret": secret,
        "points": dict(points or {}),
        "evidence": dict(evidence or {}),
        "properties": names_of(properties),
    }
    return {"seeds": len(numbers), "first": 0, "grade": wanted}


def graded(
    implementation: type[Node] | str | os.PathLike[str],
    seeds: int | range = 400,
    *,
    properties: Iterable[PropertyFunction] = (),
    points: Mapping[str, float] | None = None,
    evidence: Mapping[str, int] | None = None,
    secret: str | None = None,
    plan: Plan | str | Mapping[str, Any] | None = None,
    **drawn: Any,
) -> Campaign:
    """Builds the campaign whose report contains the grade. It runs in this process."""
    enough()
    judges, claims = list(properties), take_specification(drawn)
    spec = grade_spec(seeds, judges, points, evidence, secret)
    wanted = spec["grade"]
    if not isinstance(implementation, type):
        wanted["name"] = os.fspath(implementation)
        implementation, wanted["unloaded"] = _load_submission(implementation)
    wanted["unheard"] = unheard(implementation, drawn.get("workload"))
    spec["plan"] = list_plan(plan) if plan else None
    spec.update({name: value for name, value in drawn.items() if value is not None})
    implementation = with_specification(implementation, **claims)
    return Campaign(spec, OwnRuns(implementation, judges))


def grade_of(report: Mapping[str, Any]) -> Grade:
    """Reads the grade from the report of a campaign of `graded`."""
    found = dict(report["grade"])
    found["properties"] = tuple(Points(**row) for row in found["properties"])
    return Grade(**{**found, "hints": tuple(found["hints"])})


class _Loading:
    """Limits the time to load a hand-in, which may contain an endless loop."""

    time_limit = 10.0

    def __call__(self, where: str) -> type[Node]:
        with redirect_stderr(StringIO()):  # it gets what a file prints while it loads
            return class_of(where)


watchdog.HANDLERS |= {_Loading.__call__.__code__}
_BROUGHT: list[str] = []  # the modules of the last hand-in, which the next must not get


def _load_submission(file: str | os.PathLike[str]) -> tuple[type[Node], str]:
    """Loads the class of a submitted file. If that fails, returns a class that does nothing,
    and the reason.
    """
    where, loading = os.fspath(file), _Loading()
    checked_path(split_place(where)[0])
    watchdog.watch(loading)
    for name in _BROUGHT:
        sys.modules.pop(name, None)
    before, folder = set(sys.modules), str(home_of_file(split_place(where)[0]).root)
    try:
        return loading(where), ""
    except (ArgumentError, NotFoundError) as error:
        why = str(error)
    except watchdog.EndlessLoop:
        why = f'{where} takes longer than 10 s to load: put what runs it below if __name__ == "__main__"'
    finally:
        _BROUGHT[:] = [name for name in sys.modules.keys() - before if is_beside(sys.modules[name], folder)]
    return type(Path(where).stem, (Node,), {"judged_by": ""}), why
