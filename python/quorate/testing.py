"""Clusters in a test suite: made by a fixture, judged at the end of the test, run for many seeds.

A failing seed is run again with fewer and fewer of the test's faults, as long as it fails in the same way
(delta debugging; Zeller and Hildebrandt 2002). `quorate.pytest_plugin` connects this module to pytest.
"""

from __future__ import annotations

import bdb
import json
import re
import sys
import tempfile
import traceback
import unittest
import warnings
import zlib
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from types import FrameType
from typing import Any

import pytest

from quorate._bridge.files import save_file
from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan, directive
from quorate._results.catalogue import verbs, version
from quorate._results.display import report_text
from quorate._results.results import CheckResult
from quorate._system import relative_path, system

TRIES = 200  # the most runs of a test while its failure is shrunk
SETTLINGS = 3  # how often a cluster runs on for `eventually`; a fault or a request begins the wait again
FIRST_WAIT = 0.1  # seconds for pending work; it doubles, so that a live cluster need not wait to the end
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
    """Checks a cluster, after the time that its `eventually` and its pending work need."""
    result = cluster.check()
    for _ in range(SETTLINGS):
        if result.violations or not result.settles_in:
            break
        cluster.run(result.settles_in)
        result = cluster.check()
    deadline, step = cluster.now + _patience(result), FIRST_WAIT
    while _patience(result) and not result.violations and (left := deadline - cluster.now) > 1e-6:
        cluster.run(min(step, left))
        result, step = cluster.check(), 2 * step
    return result


def _patience(result: CheckResult) -> float:
    """How long a campaign would wait for what the nodes still owe, such as a delivery."""
    return float(vars(result).get("patience", 0))


def _violations(result: CheckResult) -> str:
    """The violations, in words."""
    first = str(result.explain())
    others = [
        f"{p.name} is violated too: {p.text}" for p in result.violations if not first.startswith(f"{p.name} ")
    ]
    return "\n".join([first, *others])


class Watched(Cluster):
    """A cluster that is judged before it closes, and whose faults can be left out one by one."""

    _prints_raised = False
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
        whole = plan if isinstance(plan, Plan) else Plan.from_json(plan)
        whole._to_use()  # refuses a plan that has lost a step
        directives = list(whole)
        kept = [d for d in directives if self._fixture.happens(self.now, d)]
        if kept or not directives:  # the core warns of an empty plan
            super().apply(whole if kept == directives else Plan(kept))  # `whole` knows of a name like n1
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
        self.reached: dict[str, int] = {}  # how many clusters of the test have reached each `sometimes`
        self.required: set[str] = set()  # those of `must_reach` that some cluster has missed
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
        last = self._checks.get(cluster)
        checked = last is not None and (last.time, last.events) == (cluster.now, cluster.events)
        if not cluster.tracebacks and not checked:
            counted = {} if last is None else last.sometimes
            result = self._checks[cluster] = _settled(cluster)
            for name, count in result.sometimes.items():
                self.reached[name] = self.reached.get(name, 0) + count - counted.get(name, 0)
            self.required.update(result.missed)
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

    def warn_of_unreached(self) -> None:
        """Warns of each `sometimes` that no seed of a test has reached. Fails for one of `must_reach`."""
        for name in () if self.harm else [name for name, count in self.reached.items() if not count]:
            if name in self.required:
                pytest.fail(f"{name} is in must_reach, but was never reached in this test", pytrace=False)
            warnings.warn(f"{name} was never reached in this test", stacklevel=2)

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
        caveats += [self._sum["warning"]] if self._sum["warning"] else []
        if caveats and item.config.getoption("--quorate-strict"):
            pytest.fail("--quorate-strict: " + "\n".join(caveats), pytrace=False)
        for text in caveats:
            _summarize(item, text)


def _summarize(item: pytest.Item, text: str) -> None:
    """Adds a warning to pytest's summary. A filter may hide it, but cannot make it fail the test."""
    try:
        item.warn(UserWarning(text))
    except UserWarning:
        with warnings.catch_warnings():
            warnings.simplefilter("always")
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


@dataclass
class Failure:
    """How a run of a test has failed, or was skipped."""

    error: BaseException
    faults: list[str]
    harm: str
    page: str
    origin: object = None  # what shrinking must keep

    @property
    def kind(self) -> tuple[type, str]:
        """The exception's type, and the first line of its message without numbers."""
        says = self.harm or str(self.error)
        return type(self.error), re.sub(r"[\d.]+", "", says.partition("\n")[0])


class Seeds:
    """Runs a test function for many seeds, with the same fixtures, and shrinks its first failure."""

    def __init__(self, item: pytest.Function, clusters: Clusters | None) -> None:
        self._item = item
        self.clusters = clusters or Clusters(1)
        self.note = ""  # for the report of a failure

    def run(self, instead: int | None, count: int | Iterable[int] = ()) -> bool:
        """Runs the test for each seed until one fails. `count` is a number of seeds, or the seeds. `instead`,
        from the command line, overrides it.
        """
        numbers = self._numbers_of(count if instead is None else instead)
        if not numbers:
            self._refuse(instead, repr(count))
        try:
            self._run_each(numbers)
        finally:
            self._item.add_report_section("call", "quorate", self.note)
        return True

    def replay(self, file: Mapping[str, Any]) -> bool:
        """Runs the test with the seed and the faults of a saved failure."""
        self._run_each([file["seed"]], file.get("without", ()), shrink=False)
        return True

    @staticmethod
    def _numbers_of(count: int | Iterable[int]) -> list[int]:
        given = range(1, count + 1) if isinstance(count, int) else count
        numbers = list(given) if isinstance(given, Iterable) else []
        return numbers if all(isinstance(number, int) for number in numbers) else []

    @staticmethod
    def _refuse(instead: int | None, given: str) -> None:
        if instead is not None:
            pytest.fail(f"--quorate-seeds takes how many, not {instead}", pytrace=False)
        pytest.fail(f"the marker seeds takes how many, or which, not {given}", pytrace=False)

    def _run_each(self, numbers: Sequence[int], without: Collection[int] = (), shrink: bool = True) -> None:
        ended = []
        for number in numbers:
            self.note = f"seed {number} fails"
            failure = self._fails(number, without)
            if failure is None:
                self.clusters.count_run()
            elif isinstance(failure.error, ENDS):
                ended.append(failure.error)
            else:
                raise self._report(number, failure) if shrink else failure.error
        self.note = ""
        expected = [error for error in ended if isinstance(error, pytest.xfail.Exception)]
        if expected or len(ended) == len(numbers):
            raise (expected or ended)[0]
        if ended:
            _summarize(self._item, f"skipped {len(ended)} of {len(numbers)} seeds: {ended[0]}")

    def _timed_out(self) -> bool:
        return False

    def _prepare(self, number: int, without: Collection[int], draw: bool) -> list[Callable[[], object]]:
        """Begins a run. Returns its steps, of which each runs even if an earlier one raises."""
        self.clusters.begin(number, without, draw)
        values = {**self._item.funcargs, "seed": number}
        return [lambda: self._item.obj(**{name: values[name] for name in self._item._fixtureinfo.argnames})]

    def _fails(self, number: int, without: Collection[int] = (), draw: bool = False) -> Failure | None:
        clusters = self.clusters
        errors = []
        for step in (*self._prepare(number, without, draw), clusters.judge):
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
        return found if found and found.origin == first.origin else None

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
        save_file(file, json.dumps(data, indent=1) + "\n")
        here = item.config.invocation_params.dir
        test = "::".join([relative_path(item.path, here), *item.nodeid.split("::")[1:]])
        lines = []
        if failure.page:
            page = file.with_suffix(".html")
            save_file(page, failure.page)
            lines = [f"what happened: {relative_path(page, here)}"]
        replay = ["pytest", test, f"--quorate-replay={relative_path(file, here)}"]
        return [*lines, f"again: {' '.join(map(system.quoted, replay))}"]
