"""Clusters in a test suite: made by a fixture, judged at the end of the test, run for many seeds.

A failing seed is run again with fewer and fewer of the test's faults, as long as it fails in the same way
(delta debugging; Zeller and Hildebrandt 2002). `quorate.pytest_plugin` connects this module to pytest.
"""

from __future__ import annotations

import json
import re
import sys
import tempfile
import warnings
from collections.abc import Collection, Iterable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

import pytest

from quorate._cluster.cluster import Cluster
from quorate._cluster.plan import Plan, directive
from quorate._results.catalogue import verbs, version
from quorate._system import relative_path, system

TRIES = 200  # the most runs of a test while its failure is shrunk
SETTLINGS = 3  # how often a cluster runs on for `eventually`; a fault or a request begins the wait again
# Exceptions that end a test without a failure.
ENDS = (pytest.skip.Exception, pytest.xfail.Exception, pytest.exit.Exception)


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


def _violations(cluster: Cluster, reached: dict[str, int], required: set[str]) -> str:
    """What a cluster has violated, in words. First it gets the time that its `eventually` needs."""
    result = cluster.check()
    for _ in range(SETTLINGS):
        if result.violations or not result.settles_in:
            break
        cluster.run(result.settles_in)
        result = cluster.check()
    for name, count in result.sometimes.items():
        reached[name] = reached.get(name, 0) + count
    required.update(result.missed)
    if not result.violations:
        return ""
    first = str(result.explain())
    others = [
        f"{p.name} is violated too: {p.text}" for p in result.violations if not first.startswith(f"{p.name} ")
    ]
    return "\n".join([first, *others])


class Watched(Cluster):
    """A cluster that is judged before it closes, and whose faults can be left out one by one."""

    _fixture: Clusters

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> None:
        taken = verbs()[verb]["fields"]
        in_parts = len(given) > 1 and taken and taken[0]["type"] in ("link", "groups")  # as in cut(1, 2)
        values = (given,) if in_parts else given
        named = {field["name"]: value for field, value in zip(taken, values, strict=False)}
        if self._fixture.happens(self.now, directive(verb, named | fields)):
            super()._fault(verb, *given, **fields)

    def apply(self, plan: Plan | str) -> None:
        """Starts a plan, without the directives that this run leaves out."""
        directives = list(Plan.from_json(plan._to_use() if isinstance(plan, Plan) else plan))
        kept = [d for d in directives if self._fixture.happens(self.now, d)]
        if kept or not directives:  # the core warns of an empty plan
            super().apply(Plan(kept))

    def fork(self) -> Cluster:
        """Forks the cluster. The copy is judged too."""
        other = super().fork()
        assert isinstance(other, Watched)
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
        self.begin(seed)

    def begin(self, seed: int, without: Collection[int] = (), draw: bool = False) -> None:
        """Resets the fixture for a run with that seed, `without` these faults. With `draw`, keeps the run's
        view.
        """
        self.seed = seed
        self.faults: list[str] = []  # in the order in which the test asked for them
        self.harm = ""  # the first violation, in words
        self.page = ""  # the view of the cluster with the violation, or of the last one
        self.told = False  # the violation has already failed the test
        self._without, self._draw = without, draw
        self._made: list[Watched] = []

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

    def look_at(self, cluster: Cluster) -> None:
        """Judges a cluster, and keeps its violation, unless there already is one."""
        if self.harm:
            return
        if not cluster.tracebacks:
            self.harm = _violations(cluster, self.reached, self.required)
        if cluster.tracebacks:
            self.harm = "code of the test's own has failed on a node:\n" + cluster.tracebacks[0].rstrip()
        if self._draw:
            self.page = cluster.trace.html(events=20000)

    def close(self) -> None:
        """Judges and closes them all."""
        for cluster in self._made:
            cluster.close()

    def warn_of_unreached(self) -> None:
        """Warns of each `sometimes` that no seed of a test has reached. Fails for one of `must_reach`."""
        __tracebackhide__ = True
        for name in () if self.harm else [name for name, count in self.reached.items() if not count]:
            if name in self.required:
                pytest.fail(f"{name} is in must_reach, but was never reached in this test", pytrace=False)
            warnings.warn(f"{name} was never reached in this test", stacklevel=2)

    def judge(self) -> None:
        """Closes all clusters, and fails the test if one of them has violated a property."""
        __tracebackhide__ = True
        self.close()
        if self.harm and not self.told:
            self.told = True
            pytest.fail(self.harm, pytrace=False)


@dataclass
class Failure:
    """How a run of a test has failed."""

    error: BaseException
    faults: list[str]
    harm: str
    page: str

    @property
    def kind(self) -> tuple[type, str]:
        """The part of a failure that stays the same while the run is made smaller: a message without its
        numbers."""
        says = self.harm or str(self.error)
        return type(self.error), re.sub(r"[\d.]+", "", says.partition("\n")[0])


class Seeds:
    """A test that runs for many seeds."""

    def __init__(self, item: pytest.Function, clusters: Clusters | None) -> None:
        self._item = item
        self._clusters = clusters or Clusters(1)
        self._given = {name: item.funcargs[name] for name in item._fixtureinfo.argnames}

    def run(self, instead: int | None, count: int | Iterable[int] = ()) -> bool:
        """Runs the test for each seed until one fails. `count` is a number of seeds, or the seeds. `instead`,
        from the command line, overrides it.
        """
        __tracebackhide__ = True
        count = count if instead is None else instead
        given = range(1, count + 1) if isinstance(count, int) else count
        numbers = list(given) if isinstance(given, Iterable) else []
        if not numbers or not all(isinstance(number, int) for number in numbers):
            if instead is not None:
                pytest.fail(f"--quorate-seeds takes how many, not {count}", pytrace=False)
            pytest.fail(f"the marker seeds takes how many, or which, not {count!r}", pytrace=False)
        for number in numbers:
            failure = self._fails(number)
            if failure:
                self._report(number, failure)
        return True

    def replay(self, file: Mapping[str, Any]) -> bool:
        """Runs the test with the seed and the faults of a saved failure."""
        __tracebackhide__ = True
        failure = self._fails(file["seed"], file.get("without", ()))
        if failure:
            raise failure.error
        return True

    def _fails(self, number: int, without: Collection[int] = (), draw: bool = False) -> Failure | None:
        __tracebackhide__ = True
        clusters = self._clusters
        clusters.begin(number, without, draw)
        given = {**self._given, **({"seed": number} if "seed" in self._given else {})}
        try:
            self._item.obj(**given)
            clusters.judge()
        except ENDS:
            raise
        except (Exception, pytest.fail.Exception) as error:
            clusters.close()
            clusters.told = True
            return Failure(error, clusters.faults, clusters.harm, clusters.page)
        finally:
            clusters.close()
        return None

    def _report(self, number: int, first: Failure) -> None:
        """Shrinks the failure, saves it, says how to repeat it, and raises it."""
        __tracebackhide__ = True
        last = self._fails(number)
        if last is None or last.kind != first.kind:
            text = f"seed {number} failed, but not in the same way again: part of the test ignores the seed"
            self._item.add_report_section("call", "quorate", text)
            raise first.error
        without, tries = self._shrink(number, last)
        last = self._fails(number, without, draw=True) or last
        lines = [f"seed {number} fails"]
        if last.faults:
            kept = [text for i, text in enumerate(last.faults, 1) if i not in without]
            lines[0] += f"; {len(kept)} of its {len(last.faults)} faults are enough ({tries} runs tried)"
            lines += [f"  {text}" for text in kept[:20]]
        if last.harm and last.harm not in str(last.error):
            lines.append(last.harm)
        lines += self._save(number, without, last)
        self._item.add_report_section("call", "quorate", "\n".join(lines))
        raise last.error

    def _shrink(self, number: int, failure: Failure) -> tuple[list[int], int]:
        """Finds the faults that can be left out, in chunks that halve down to single faults. Also returns the
        number of runs.
        """
        kept, tries = list(range(1, len(failure.faults) + 1)), 0
        without: list[int] = []
        size = len(kept)
        while size and tries < TRIES:
            start = 0
            while start < len(kept) and tries < TRIES:
                some = kept[start : start + size]
                found = self._fails(number, {*without, *some})
                tries += 1
                if found and found.kind == failure.kind:
                    without += some
                    del kept[start : start + size]
                else:
                    start += size
            size //= 2
        return sorted(without), tries

    def _save(self, number: int, without: list[int], failure: Failure) -> list[str]:
        """Writes the files of a failure. Returns the lines that tell the user about them."""
        item = self._item
        cache = getattr(item.config, "cache", None)
        folder = Path(cache.mkdir("quorate") if cache else tempfile.mkdtemp(prefix="quorate-"))
        name = re.sub(r"[^-.\w]+", "-", item.name).strip("-")
        file = folder / f"{name}-{number}.json"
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
