"""Clusters in a test suite: made by a fixture, judged at the end of the test, run for many seeds.

A failing seed is run again with fewer and fewer of the test's faults, as long as it fails in the same way
(delta debugging; Zeller and Hildebrandt 2002). `quorate.pytest_plugin` connects this module to pytest.
"""

from __future__ import annotations

import bdb
import json
import re
import signal
import sys
import tempfile
import traceback
import unittest
import zlib
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan, directive
from quorate._pytest_item import RepeatedItem
from quorate._results.catalogue import verbs, version
from quorate._results.display import report_text
from quorate._results.results import CheckResult
from quorate._system import relative_path, system

TRIES = 200  # the most runs of a test while its failure is shrunk
SETTLINGS = 3  # how often a cluster runs on for `eventually`; a fault or a request begins the wait again
# Exceptions that end a seed without a failure.
ENDS = (pytest.skip.Exception, pytest.xfail.Exception, unittest.SkipTest)
# In a traceback of Python: each frame, and after the last the exception's type.
_RAISED = re.compile(r'^  File (".*", line \d+).*\n(?:  (?!File ).*\n)*([\w.<>]*)', re.MULTILINE)


@contextmanager
def hidden() -> Iterator[None]:
    """Removes this package from tracebacks, so that you see only your own lines."""
    ours = [module for name, module in sys.modules.items() if name.partition(".")[0] == "quorate"]
    for module in ours:
        vars(module)["__tracebackhide__"] = True
    try:
        yield
    finally:
        for module in ours:
            vars(module).pop("__tracebackhide__", None)  # some modules have two names


def _settled(cluster: Cluster) -> CheckResult:
    """Checks a cluster, after the time that its `eventually` needs."""
    result = cluster.check()
    for _ in range(SETTLINGS):
        if result.violations or not result.settles_in:
            break
        cluster.run(result.settles_in)
        result = cluster.check()
    return result


def _violations(result: CheckResult) -> str:
    """The violations, in words."""
    first = str(result.explain())
    others = [
        f"{p.name} is violated too: {p.text}" for p in result.violations if not first.startswith(f"{p.name} ")
    ]
    return "\n".join([first, *others])


class Watched(Cluster):
    """A cluster that is judged before it closes, and whose faults can be left out one by one."""

    _fixture: Clusters
    _calls: tuple[str, ...] = ()  # for each directive, the lines of the test that have asked for it

    def _note_call(self, directives: int) -> None:
        lines = hash(_own_lines(traceback.walk_stack(sys._getframe())))
        self._calls += tuple(f"{lines} {step}" for step in range(directives))

    def _with_calls(self, rows: Sequence[Mapping[str, Any]]) -> list[dict[str, Any]]:
        """Adds its call to each row of `directives`; or its position, if the core has other rows."""
        calls = self._calls if len(self._calls) == len(rows) else range(len(rows))
        return [{**row, "call": str(call)} for row, call in zip(rows, calls, strict=True)]

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> None:
        taken = verbs()[verb]["fields"]
        in_parts = len(given) > 1 and taken and taken[0]["type"] in ("link", "groups")  # as in cut(1, 2)
        values = (given,) if in_parts else given
        named = {field["name"]: value for field, value in zip(taken, values, strict=False)}
        if self._fixture.happens(self.now, directive(verb, named | fields)):
            super()._fault(verb, *given, **fields)
            self._note_call(1)

    def apply(self, plan: Plan | str) -> None:
        """Starts a plan, without the directives that this run leaves out."""
        directives = list(Plan.from_json(plan._to_use() if isinstance(plan, Plan) else plan))
        kept = [d for d in directives if self._fixture.happens(self.now, d)]
        if kept or not directives:  # the core warns of an empty plan
            super().apply(Plan(kept))
            self._note_call(len(kept))

    def fork(self) -> Cluster:
        """Forks the cluster. The copy is judged too."""
        other = super().fork()
        assert isinstance(other, Watched)
        other._calls = self._calls
        self._fixture.take(other)
        return other

    def close(self) -> None:
        """Judges the cluster, and then closes it."""
        try:
            if not self._handle.closed:
                self._fixture.look_at(self)
        finally:
            super().close()


class Clusters:
    """The fixture `cluster`. Calling it makes a cluster with the test's seed, unless the call
    gives a seed.
    """

    def __init__(self, seed: int) -> None:
        self._sum: dict[str, Any] = {}  # of the runs that have passed; the core keeps it
        self.begin(seed)

    def begin(self, seed: int, without: Collection[int] = (), draw: bool = False) -> None:
        """Resets the fixture for a run with that seed, `without` these faults. With `draw`, keeps the run's
        view.
        """
        self.seed = seed
        self.faults: list[str] = []  # in the order in which the test asked for them
        self.harm = ""  # the first violation, in words
        self.cause: object = None  # its property, or the origin of a node's exception
        self.page = ""  # the view of the cluster with the violation, or of the last one
        self.told = False  # the violation has already failed the test
        self._without, self._draw = without, draw
        self._made: list[Watched] = []
        self._checks: dict[Watched, CheckResult] = {}

    def __call__(self, protocol: Any = "raft", **options: Any) -> Cluster:
        return self.take(Watched(protocol, **{"seed": self.seed, **options}))

    def take(self, cluster: Watched) -> Cluster:
        """Registers a cluster, to judge and close it at the end of the test."""
        cluster._fixture = self
        self._made.append(cluster)
        return cluster

    def happens(self, now: float, fault: Mapping[str, Any]) -> bool:
        """Notes a fault. Returns whether it is to happen."""
        self.faults.append(json.dumps(fault if "id" in fault else {"at": now, **fault}))
        return len(self.faults) not in self._without

    def look_at(self, cluster: Watched) -> None:
        """Judges a cluster, and keeps its violation, unless there already is one."""
        if self.harm:
            return
        checked = cluster in self._checks and self._checks[cluster].time == cluster.now
        if not cluster.tracebacks and not checked:
            result = self._checks[cluster] = _settled(cluster)
            if result.verdict == "violated":
                self.harm, self.cause = _violations(result), result.violations[0].name
        if cluster.tracebacks:  # a live node sends only this text
            self.harm = "code of the test's own has failed on a node:\n" + cluster.tracebacks[0].rstrip()
            self.cause = tuple(_RAISED.findall(cluster.tracebacks[0]))
        if self._draw:
            self.page = cluster.trace.html(events=20000)

    def close(self) -> None:
        """Judges and closes them all."""
        with ExitStack() as stack:
            for cluster in reversed(self._made):
                stack.callback(cluster.close)

    def check(self) -> None:
        """Checks the open clusters. Fails the test, once, if any cluster has violated a property."""
        for cluster in self._made:
            if not cluster._handle.closed:
                self.look_at(cluster)
        if self.harm and not self.told:
            self.told = True
            pytest.fail(self.harm, pytrace=False)

    def judge(self) -> None:
        """Closes all clusters, and fails the test if one of them has violated a property."""
        self.close()
        self.check()

    def count_run(self) -> None:
        """Adds a run that has passed to the outcome of the test."""
        names = ("outcome", "idle", "sometimes", "missed")
        checks = [
            {name: getattr(result, name) for name in names}
            | {"directives": cluster._with_calls(result.directives)}
            for cluster, result in self._checks.items()
        ]
        request = {"sum": self._sum, "seed": str(self.seed), "checks": checks}
        self._sum = json.loads(report_text("seeds", request))

    def conclude(self, item: pytest.Item) -> None:
        """Fails the test, or warns of its caveats, as the outcome of all its runs says."""
        outcome = self._sum["outcome"]
        caveats = [caveat["text"] for caveat in outcome["caveats"]]
        if outcome["exit_code"]:
            pytest.fail("\n".join(caveats), pytrace=False)
        if outcome["strict_exit_code"] and item.config.getoption("--quorate-strict"):
            pytest.fail("--quorate-strict: " + "\n".join(caveats), pytrace=False)
        for text in caveats:
            item.warn(UserWarning(text))


def _own_lines(frames: Iterable[tuple[FrameType, int]]) -> frozenset[tuple[str, int]]:
    return frozenset(
        (frame.f_code.co_filename, line)
        for frame, line in frames
        if frame.f_globals.get("__name__", "").partition(".")[0] not in ("quorate", "_pytest", "pluggy")
    )


def _origin(error: BaseException) -> object:
    """An exception's type, and the lines of the user's code that it has passed."""
    lines = _own_lines(traceback.walk_tb(error.__traceback__))
    grouped = error.exceptions if type(error).__name__.endswith("ExceptionGroup") else ()  # type: ignore[attr-defined]
    return type(error), lines, frozenset(map(_origin, grouped))


def _alarm_is_set() -> bool:
    return hasattr(signal, "getitimer") and signal.getitimer(signal.ITIMER_REAL)[0] > 0


def _numbers(count: int | Iterable[int]) -> list[int]:
    """The seeds that the marker's argument names."""
    given = range(1, count + 1) if isinstance(count, int) else count
    numbers = list(given) if isinstance(given, Iterable) else []
    return numbers if all(isinstance(number, int) for number in numbers) else []


@dataclass
class Failure:
    """How a run of a test has failed, or was skipped."""

    error: BaseException
    faults: list[str]
    harm: str
    page: str
    kind: object = None  # what shrinking must keep


class Seeds:
    """A test that runs for the seeds of its marker, or as in the file of a failure that is `replayed`."""

    def __init__(self, item: pytest.Function, marker: pytest.Mark, replayed: Mapping[str, Any] | None):
        self._item, self._replayed = item, replayed
        if (count := item.config.getoption("--quorate-seeds")) is not None:
            self._numbers, self._refusal = _numbers(count), f"--quorate-seeds takes how many, not {count}"
        else:
            given = [*marker.args, *marker.kwargs.values()]
            self._numbers = _numbers(*given) if len(given) == 1 and set(marker.kwargs) <= {"count"} else []
            shown = ", ".join([*map(repr, marker.args), *(f"{k}={v!r}" for k, v in marker.kwargs.items())])
            self._refusal = f"the marker seeds takes how many, or which, not {shown or '()'}"
        self.repeated = RepeatedItem(item)
        self.clusters = Clusters(self._numbers[0] if self._numbers else 1)
        if replayed:
            self._numbers = [replayed["seed"]]
            self.clusters.begin(replayed["seed"], replayed.get("without", ()))
        self.setup_error: BaseException | None = None  # of a fixture of the first seed
        self.begun = False
        self.used = False  # the test or a fixture has requested the seed
        self._shadowed = False  # the suite has its own fixture or parameter `seed`
        self.note = ""  # for the report of a failure
        self._timed = _alarm_is_set()

    def run(self) -> None:
        """Runs the test for each seed until one fails."""
        self._timed |= _alarm_is_set()
        if not self._numbers:
            pytest.fail(self._refusal, pytrace=False)
        ended = []
        for number in self._numbers:
            self.note = f"seed {number} fails"
            failure = self._fails(number)
            if failure is None:
                self.clusters.count_run()
            elif isinstance(failure.error, ENDS):
                ended.append(failure.error)
            else:
                raise failure.error if self._replayed else self._report(number, failure)
        self.note = ""
        expected = [error for error in ended if isinstance(error, pytest.xfail.Exception)]
        if expected or len(ended) == len(self._numbers):
            raise (expected or ended)[0]
        if ended:
            self._item.warn(UserWarning(f"skipped {len(ended)} of {len(self._numbers)} seeds: {ended[0]}"))
        if self._shadowed:
            self._item.warn(UserWarning("your own `seed` hides the marker's seeds from fixtures: rename it"))
        elif not self.used:
            self._item.warn(UserWarning("no seed reaches this test: use the fixture cluster or seed"))
        self.clusters.conclude(self._item)

    def _timed_out(self) -> bool:
        """Whether an alarm, as of pytest-timeout, has fired. Nothing would then end a run that hangs."""
        return self._timed and not _alarm_is_set()

    def _call(self) -> None:
        error, self.setup_error = self.setup_error, None
        if error:
            raise error
        self.repeated.set_up()
        if self._item.funcargs.get("seed", self.clusters.seed) is not self.clusters.seed:
            self._shadowed = True
            self._item.funcargs["seed"] = self.clusters.seed
        self.repeated.call()

    def _fails(self, number: int, without: Collection[int] = (), draw: bool = False) -> Failure | None:
        clusters = self.clusters
        if self.begun:  # the first run began with pytest's setup
            clusters.begin(number, without, draw)
        self.begun = True
        errors = []
        for step in (self._call, self.repeated.tear_down, clusters.judge):
            try:
                step()
            except (pytest.exit.Exception, bdb.BdbQuit):
                raise
            except (Exception, pytest.fail.Exception, pytest.skip.Exception) as raised:
                errors.append(raised)
        if not errors:
            return None
        error = next((one for one in errors if not isinstance(one, ENDS)), errors[0])
        return Failure(error, clusters.faults, clusters.harm, clusters.page, (_origin(error), clusters.cause))

    def _fails_alike(
        self, first: Failure, number: int, without: Collection[int] = (), draw: bool = False
    ) -> Failure | None:
        found = None if self._timed_out() else self._fails(number, without, draw)
        return found if found and found.kind == first.kind else None

    def _report(self, number: int, first: Failure) -> BaseException:
        """Shrinks the failure, saves it, and says how to repeat it. Returns the exception to show."""
        last, lines = first, [f"seed {number} fails"]
        without: list[int] = []
        if self._fails_alike(first, number):
            last, without, tries = self._shrink(number, first)
            last = self._fails_alike(first, number, without, draw=True) or last
            if last.faults:
                kept = [text for i, text in enumerate(last.faults, 1) if i not in without]
                lines[0] += f"; {len(kept)} of its {len(last.faults)} faults are enough ({tries} runs tried)"
                lines += [f"  {text}" for text in kept[:20]]
        elif not self._timed_out():
            why = "part of the test ignores the seed"
            lines = [f"seed {number} failed, but not in the same way again: {why}"]
        if self._timed_out():
            lines.append("the timeout, which is for all runs of the test together, left no time to shrink it")
        if last.harm and last.harm not in str(last.error):
            lines.append(last.harm)
        self.note = "\n".join(lines + self._save(number, without, last))
        return last.error

    def _shrink(self, number: int, failure: Failure) -> tuple[Failure, list[int], int]:
        """Leaves out faults, in chunks that halve down to single faults. Returns the smallest failure, the
        faults that it lacks, and the number of runs.
        """
        kept, tries = list(range(1, len(failure.faults) + 1)), 0
        without: list[int] = []
        size = len(kept)
        while size and tries < TRIES:
            start = 0
            while start < len(kept) and tries < TRIES and not self._timed_out():
                some = kept[start : start + size]
                tries += 1
                if found := self._fails_alike(failure, number, {*without, *some}):
                    failure = found
                    without += some
                    del kept[start : start + size]
                else:
                    start += size
            size //= 2
        return failure, sorted(without), tries

    def _save(self, number: int, without: list[int], failure: Failure) -> list[str]:
        """Writes the files of a failure. Returns the lines that tell the user about them."""
        item = self._item
        cache = getattr(item.config, "cache", None)
        folder = Path(cache.mkdir("quorate") if cache else tempfile.mkdtemp(prefix="quorate-"))
        name = re.sub(r"[^-.\w]+", "-", item.name).strip("-")
        file = folder / f"{name[:60]}-{zlib.crc32(item.nodeid.encode()):08x}-{number}.json"
        data = {"quorate": version(), "test": item.nodeid, "seed": number, "without": without}
        data["failure"] = failure.harm or repr(failure.error)
        file.write_text(json.dumps(data, indent=1) + "\n", encoding="utf-8", newline="\n")
        here = item.config.invocation_params.dir
        test = "::".join([relative_path(item.path, here), *item.nodeid.split("::")[1:]])
        lines = []
        if failure.page:
            page = file.with_suffix(".html")
            page.write_text(failure.page, encoding="utf-8", newline="\n")
            lines = [f"what happened: {relative_path(page, here)}"]
        replay = ["pytest", test, f"--quorate-replay={relative_path(file, here)}"]
        return [*lines, f"again: {' '.join(map(system.quoted, replay))}"]
