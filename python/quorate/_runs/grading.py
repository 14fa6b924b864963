"""Grades protocols of your own on many drawn seeds."""

from __future__ import annotations

import json
import os
import sys
from collections.abc import Iterable, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import redirect_stderr, suppress
from dataclasses import asdict, dataclass, field, fields
from io import StringIO
from pathlib import Path
from typing import TYPE_CHECKING, Any

from quorate._bridge.convert import with_specification
from quorate._bridge.extras import need_processes
from quorate._bridge.ffi import checked_path
from quorate._bridge.keywords import Specification, spelled_out, take_specification
from quorate._cluster.plan import Plan
from quorate._results.display import Report, Result
from quorate._results.outcome import Checked, Outcome, joined
from quorate._runs.campaigns import Campaign, whole_plan
from quorate._runs.seed_run import PropertyFunction, names_of
from quorate._runs.twice import enough
from quorate._runs.user_runs import OwnRuns
from quorate._system import split_place
from quorate._user.calls import watchdog
from quorate._user.hosting.locate import class_of
from quorate._user.hosting.unread import unheard
from quorate._user.protocols.node import Node
from quorate._user.source.project import home_of_file, is_beside
from quorate.errors import ArgumentError, NotFoundError, UnsupportedError

if TYPE_CHECKING:
    from typing import Unpack


@dataclass(frozen=True)
class Points(Result, Checked):
    """The points that an implementation earned for one property.

    A property earns its points if at least one seed exercised it, and it held in all such seeds.

    Attributes:
        name: The name of the property.
        points: The points that were earned.
        of: The maximum points for this property.
        held: The number of seeds in which the property held.
        seeds: The number of seeds that could have violated the property.
        first: The first seed that violated the property. If the seeds are secret, this is the seed's
            position, starting at 1.
        text: An explanation of the violation, or of another reason why the property earned no points.
        verdict: "ok", "violated" or "unknown".
        evidence: A description of how much was checked, such as "412 decisions in 97 instances".
        judged: The number of items that were checked, such as decisions. 0 means that there was nothing to
            check.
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
    """The grade of an implementation. ``grade["agreement"]`` returns the points for one property.

    Attributes:
        name: The name of the implementation or the submission.
        seeds: The number of seeds that ran.
        properties: The points for each property.
        events: The total number of events in all runs.
        seconds: The time that grading took, in seconds.
        points: The total points that were earned.
        of: The maximum total points.
        ok: Whether every seed ran, every event could be checked, and no property was violated.
        hints: Hints for the author, such as names that may be misspelt, or the reason why a file could not be
            loaded.
        not_judged: The properties that were not checked, as a dict from each name to the reason.
        raised: The ids of the nodes that an exception crashed, in the first seed that violated
            "no-exception".
        why_raised: The description of one exception that crashed a node.
        excluded: The kinds of faults that were not injected, because the class's `fault_model` rules them
            out.
        cause: The likely cause of the first failure. It is set only when :func:`~quorate.mark` writes
            feedback.
        timeout_hints: The hints that warn of a timeout that may be untested. Each gives the grade a caveat.
            It is None in a grade of release 0.7.0 or earlier.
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
    timeout_hints: Sequence[str] | None = field(default=None, hash=False)

    def __getitem__(self, name: str) -> Points:
        for p in self.properties:
            if p.name == name:
                return p
        raise KeyError(f"no property {name!r} was checked; there are {[p.name for p in self.properties]}")

    def _outcome(self) -> Outcome:
        return joined([self.data()])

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
    """Grades a custom protocol by a campaign, with points for each property that held in all seeds.

    The grade covers the checkers that the class names, the class's specification, and your `properties`. It
    also covers three standard properties. "progress" requires that the cluster answers a proposal after all
    faults have healed, if the class has `on_propose`. "no-exception" requires that no handler raises an
    exception. "determinism" requires that a seed gives the same run twice, and tests the first seed in two
    fresh processes.

    If nodes share variables of the class or its module, the property "no-sharing" is violated, because
    separate hosts cannot share memory. That violation forfeits all points, unless `points` assigns points to
    "no-sharing".

    A property that no run exercised earns no points, so code that answers no request earns nothing. Grading
    stops with zero points if the handlers of one seed exceed their time limit, which is 10 seconds plus 1 ms
    for each event that the argument `events` asks for.

    Args:
        implementation: A subclass of :class:`~quorate.Node`, or the path of a submission as a file, a
            directory or ``FILE:CLASS``. A submission runs in a separate process, unless you pass an
            `executor` or a property that cannot be pickled. A file that cannot be loaded earns no points, and
            the grade's `hints` say why.
        seeds: The number of seeds, or a range of seeds.
        properties: Custom properties to check after each run. Each is a function of a
            :class:`~quorate.SeedRun`.
        points: A dict from a property's name to its points. A property is worth 1 point by default.
        evidence: A dict from a property's name to the minimum number of items, such as decisions, that must
            be checked to earn its points.
        secret: A string from which the seeds are derived. The grade then does not reveal the seeds.
        nodes: The number of nodes. With None, each seed picks a number.
        events: The minimum number of events in each run.
        plan: A fault plan that replaces the generated faults.
        outside: Whether to also generate faults that are outside the class's `fault_model`.
        workload: The name of a workload, such as "broadcast". The grade then includes the properties of that
            workload.
        executor: A ``concurrent.futures.Executor`` whose workers run the seeds. The workers must be able to
            import the class.
        invariants: Functions of the nodes that must be true in every state (docs/guides/specification.md).
        eventually: Functions of the nodes that must become true after the last fault, and stay true.
        sometimes: Functions of the nodes that should be true in at least one state. A function that is never
            true gives a warning.
        must_reach: Functions of the nodes that must be true in at least one state. A function that is never
            true is reported as missed.
        steps: Rules for how a node's state may change, such as "a term never decreases". Each rule is a
            function ``f(before, after)`` that gets the nodes as they were before and after a handler ran, and
            returns True if that change is allowed.
        leads_to: Pairs of functions of the nodes. Whenever the first function is true, the second must be
            true then or later.
        settle: The time that `eventually` and `leads_to` have to become true, in seconds. None uses the
            `settle` of the protocol's class, which is 5 by default.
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
    spec["plan"] = whole_plan(plan) if plan else None
    spec.update({name: value for name, value in drawn.items() if value is not None})
    implementation = with_specification(implementation, **claims)
    return Campaign(spec, OwnRuns(implementation, judges))


def grade_of(report: Mapping[str, Any]) -> Grade:
    """Reads the grade from the report of a campaign of `graded`."""
    found = dict(report["grade"])
    names = {one.name for one in fields(Points)}  # a row has more, for marking
    rows = ({name: row[name] for name in row.keys() & names} for row in found["properties"])
    found["properties"] = tuple(Points(**row) for row in rows)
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
    if not split_place(where)[0].endswith(".py"):
        need_processes("this submission", "grade a class or a .py file, or install Quorate on your computer")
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
