"""Campaigns run thousands of seeds on all cores, inside C, and judge each run."""

from __future__ import annotations

import json
import os
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping, Sequence
from concurrent.futures import Executor
from contextlib import closing
from dataclasses import dataclass, field
from functools import partial
from pathlib import Path
from typing import TYPE_CHECKING, Any, Literal

from quorate._bridge.convert import option_choices, take_own_machine, with_byzantine, with_specification
from quorate._bridge.extras import need
from quorate._bridge.ffi import Handle, Seconds, encode, ffi, lib, library_text, view
from quorate._bridge.json import written
from quorate._bridge.keywords import take_specification
from quorate._bridge.progress import Progress
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Workload
from quorate._results.display import Report
from quorate._results.outcome import Checked, Outcome, joined
from quorate._runs.executors import in_order, ranges, spread
from quorate._runs.workers import in_workers, workers_for
from quorate.errors import ArgumentError, WrongTypeError

if TYPE_CHECKING:
    import numpy
    import pandas
    from typing_extensions import Unpack

    from quorate._cluster.awaitables import AwaitableCampaign
    from quorate._runs.seed_run import PropertyFunction
    from quorate._runs.user_runs import OwnRuns
    from quorate._user.machine import MachineFactory
    from quorate._user.node import Node
    from quorate._user.program import Program
    from quorate.types import CampaignOptions, Claims, LeadsTo, ProtocolName, Steps

Run = dict[str, Any]  # a failing run's file: versions, options, profile, workload, plan, seed, hash

_ROW_FIELDS = {
    "seed": "<u8",
    "hash": "<u8",
    "events": "<u8",
    "faults": "<u8",
    "violated": "<u8",
    "seconds": "<f8",
    "nodes": "<u2",
    "clients": "<u2",
    "verdict": "u1",
}


@dataclass(frozen=True)
class Violation(Report, kind="violation"):
    """A seed that violated properties.

    `properties` are their names, `time` is when, and `run` is the run as data for :func:`replay`. `file` is
    the run file, if the campaign has saved one. `raised` has the nodes that died of an exception, and
    `why_raised` one such exception.

    If the plan went beyond the protocol's fault model, `assumption` has the first assumption that it broke:
    assumes, broken_by (a verb) and time (s).
    """

    seed: int
    properties: tuple[str, ...]
    time: float | None
    run: Run = field(repr=False)
    assumption: Mapping[str, Any] | None = None
    file: str | None = None
    raised: Sequence[int] = ()
    why_raised: str = ""

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Violation:
        """From one of the violations of ``qrt_campaign_report``."""
        return super().from_report({**report, "properties": tuple(report["properties"])})

    def _data(self) -> Mapping[str, Any]:
        return {**vars(self), "run": None}

    def save(self, path: str | Path) -> Path:
        """Writes the run to a file for ``quorate replay``."""
        path = Path(path)
        path.write_text(json.dumps(self.run, indent=1) + "\n", encoding="utf-8", newline="\n")
        return path


@dataclass(frozen=True, repr=False)
class CampaignResult(Report, Checked, kind="campaign"):
    """The result of a campaign. `properties` counts violations by name. `evidence` says, by name, how much
    each property judged ("4120 decisions in 10 seeds"), and `judged` has the first of these numbers.
    `not_judged` has the properties that are left out, each with the reason. `sometimes` counts the seeds that
    met each condition; a condition with 0 was never exercised. `unknown` counts the seeds in which a
    property is unknown, and `why_unknown` has the reason for each such property. `hash` covers all trace
    hashes, in the order of the seeds, and does not depend on `jobs`. `version` and `commit` are Quorate's.
    `unreached` lists the "handlers" and the kinds of "messages" that no seed reached, and `missed` such
    functions of your `must_reach`.
    `directives` has what each of your directives did, and `idle` the faults that never happened.
    `limits` has the limits of Quorate that a program met, in the first seed that met any and is not ok."""

    seeds: int
    violations: tuple[Violation, ...]
    stuck: tuple[Any, ...]
    unknown: int
    properties: Mapping[str, int]
    sometimes: Mapping[str, int]
    events: int
    seconds: float
    hash: str
    report: Mapping[str, Any] = field(repr=False)
    _rows: memoryview = field(repr=False, compare=False)
    version: str = ""
    commit: str = field(default="", compare=False)
    judged: Mapping[str, int] = field(default_factory=dict)
    evidence: Mapping[str, str] = field(default_factory=dict)
    why_unknown: Mapping[str, str] = field(default_factory=dict)
    not_judged: Mapping[str, str] = field(default_factory=dict)
    warnings: Sequence[str] = ()  # a line for each `sometimes` of yours that no seed has reached
    unreached: Mapping[str, Sequence[str]] = field(default_factory=dict)
    missed: Sequence[str] = ()
    searchable: bool = False  # nothing was found, and `explore` may take the protocol
    directives: Sequence[Mapping[str, Any]] = ()
    idle: Mapping[str, Any] = field(default_factory=dict)
    unreached_names: Sequence[str] = ()  # the messages of `unreached`, as diagrams name them
    limits: Sequence[str] = ()

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> CampaignResult:
        """From the JSON of ``qrt_campaign_report``, with its `report` and `_rows`."""
        found = tuple(map(Violation.from_report, report["violations"]))
        return super().from_report({**report, "violations": found, "stuck": tuple(report["stuck"])})

    def _data(self) -> Mapping[str, Any]:
        """The data without the runs, of which there may be thousands."""
        stuck = [{**entry, "run": None} for entry in self.stuck]
        failed = {"violations": [v._data() for v in self.violations], "stuck": stuck}
        return {**vars(self), **failed, "ok": self.ok, "report": None, "_rows": None}

    def _fields(self) -> Any:
        return self.report

    def _outcome(self) -> Outcome:
        return vars(self).get("outcome") or joined("campaign", [{"ok": True, **self.report}])

    def __getstate__(self) -> dict[str, Any]:
        return {**vars(self), "_rows": bytes(self._rows)}

    @property
    def ok(self) -> bool:
        """Whether no seed violated a property or got stuck, the checkers could judge every event, and nothing
        is `missed`."""
        return bool(self._outcome()["ok"])

    @property
    def rows(self) -> numpy.ndarray[Any, Any]:
        """One row for each seed, as a read-only structured array of shape ``(seeds,)`` over the campaign's
        own memory: seed, hash, events, faults, violated (a bit for each of the first 64 properties), seconds,
        nodes, clients, verdict (0 ok, 1 violated, 2 unknown, 3 stuck).
        """
        need("numpy")
        import numpy

        offsets = [ffi.offsetof("qrt_campaign_row", name) for name in _ROW_FIELDS]
        size = ffi.sizeof("qrt_campaign_row")
        dtype = numpy.dtype(
            {
                "names": list(_ROW_FIELDS),
                "formats": list(_ROW_FIELDS.values()),
                "offsets": offsets,
                "itemsize": size,
            }
        )
        return numpy.frombuffer(self._rows, dtype=dtype)

    def to_pandas(self) -> pandas.DataFrame:
        """The rows as a DataFrame with the seed as its index, the verdict in words and, as `violates`, the
        names of the properties that the seed violates.
        """
        need("pandas")
        import numpy
        import pandas

        rows = self.rows
        frame: pandas.DataFrame = pandas.DataFrame({name: rows[name] for name in _ROW_FIELDS}).set_index(
            "seed"
        )
        codes: Any = rows["verdict"].astype("int8")
        categorical: Any = pandas.Categorical
        frame["verdict"] = categorical.from_codes(codes, ["ok", "violated", "unknown", "stuck"])
        sets, which = numpy.unique(rows["violated"], return_inverse=True)
        names = [
            ", ".join(p for i, p in enumerate(self.properties) if bits >> i & 1) for bits in sets.tolist()
        ]
        frame["violates"] = categorical.from_codes(which, names)
        return frame

    def __repr__(self) -> str:
        bad = f"{len(self.violations)} violated, {len(self.stuck)} stuck, {self.unknown} unknown"
        return f"<CampaignResult of {self.seeds} seeds: {bad}; hash {self.hash}>"


class Campaign:
    """A campaign that you can run in steps or stop early; :func:`campaign` is the short form. Closing it ends
    its threads. `spec` is a dict with the arguments of :func:`campaign`, as in
    ``{"protocol": "raft", "seeds": 100}``.

    If its runs call your own code, `own` holds that code. They then run in this thread, one after another;
    with the field "jobs", :meth:`run` spreads them over that many processes.
    """

    def __init__(self, spec: Mapping[str, Any], own: OwnRuns | None = None) -> None:
        if own is not None:
            from quorate._runs.user_runs import OwnRuns

            if not isinstance(own, OwnRuns):
                raise WrongTypeError("pass your own class or properties to campaign(), not to Campaign()")
        code = own.fields() if own and "code" not in spec else {}  # a part has that of its whole campaign
        self.spec, self._user_runs = {**spec, **code, **(own.reach() if own else {})}, own
        if own is not None and "grade" in spec:
            own.repeats(spec)
        text = encode(written(self.spec))
        make: tuple[Any, ...] = (lib.qrt_campaign_new,)
        if own:
            make = own.choose(lib.qrt_campaign_new_script, lib.qrt_campaign_new_machine)
        self._handle = Handle.make("campaign", lib.qrt_campaign_free, *make, text, keep=own)

    def run(self, executor: Executor | None = None) -> CampaignResult:
        """Runs every seed, in this process or in an executor's workers, and returns the result. Ctrl-C stops
        it at once.
        """
        if executor is not None:
            return self._run_in_parts(partial(spread, executor))
        if self._user_runs and (jobs := workers_for(self.spec.get("jobs"))):
            return self._run_in_parts(partial(in_workers, jobs))
        with self._handle.held(), Progress("campaign", self.spec.get("seeds", 0), "seeds") as progress:
            for done in self.steps():
                progress.update(done)
        return self._result()

    def steps(self) -> Iterator[int]:
        """Runs every seed, and yields from time to time how many are done."""
        done, total = ffi.new("uint64_t *"), ffi.new("uint64_t *")
        while self._handle.more(lib.qrt_campaign_run, done, total):
            yield int(done[0])
            if self._user_runs and (handle := self._user_runs.next(self._handle, lib.qrt_campaign_next)):
                for _ in self._user_runs.steps(handle):
                    yield int(done[0])
                self._handle.call(lib.qrt_campaign_enter, handle.pointer)
                handle.close()
        if self._user_runs and self._user_runs.callbacks and self._user_runs.callbacks.watch:
            self._user_runs.callbacks.watch.look()

    def _run_in_parts(self, run_all: Callable[..., Generator[tuple[int, Any], None, None]]) -> CampaignResult:
        """Runs one generation of seeds after the other. Enters their parts in the order of the seeds, so that
        the result is that of one process."""
        given = {name: value for name, value in self.spec.items() if name not in ("save", "jobs", "seconds")}
        runs = self._user_runs
        own = (runs.kind, runs.properties, runs.machine) if runs else None
        ready, done = partial(self._handle.json, lib.qrt_campaign_generation), 0
        with self._handle.held(), Progress("campaign", self.spec.get("seeds", 0), "seeds") as progress:
            while (generation := ready())["seeds"]:
                shares = ranges(range(generation["first"], generation["first"] + generation["seeds"]))
                tasks = [(given | generation, some, own) for some in shares]
                with closing(run_all(run_part, tasks)) as parts:
                    for some, (part, warning) in zip(shares, in_order(parts), strict=True):
                        if warning and runs and runs.callbacks and runs.callbacks.watch:
                            runs.callbacks.watch.tell(warning)
                        self._handle.call(lib.qrt_campaign_add, encode(part))
                        done += len(some)
                        progress.update(done)
                        if not ready()["seeds"]:
                            break  # it may end early
        return self._result()

    def stop(self) -> CampaignResult:
        """Ends the campaign after the seeds that are running, and returns the results so far."""
        self._handle.call(lib.qrt_campaign_stop)
        return self._result()

    @property
    def aio(self) -> AwaitableCampaign:
        """The awaitable form of :meth:`run`: ``await campaign.aio.run()``; see :mod:`quorate.aio`."""
        from quorate._cluster.awaitables import AwaitableCampaign

        return AwaitableCampaign(self)

    def _result(self) -> CampaignResult:
        report = self._handle.json(lib.qrt_campaign_report)
        count = ffi.new("size_t *")
        with self._handle.held() as pointer:
            rows = lib.qrt_campaign_rows(pointer, count)
        memory = view(self._handle, rows, int(count[0]) * ffi.sizeof("qrt_campaign_row"), "B")
        return CampaignResult.from_report({**report, "report": report, "_rows": memory})

    def close(self) -> None:
        """Stops the campaign's threads and frees it. Do not call it while arrays over its rows are in use."""
        self._handle.close()


def run_part(spec: Mapping[str, Any], seeds: range, own: tuple[Any, ...] | None = None) -> tuple[str, str]:
    """Runs some seeds of a campaign in this process. Returns the text for `qrt_campaign_add`, and the warning
    of shared variables, which the whole campaign gives once."""
    runs = own_runs(*own or (None, ()))
    if watch := runs and runs.callbacks and runs.callbacks.watch:
        watch.silent = True
    part = Campaign({**spec, "first": seeds.start, "seeds": len(seeds), "jobs": 1}, runs)
    part.run()
    text = part._handle.text(lib.qrt_campaign_part)
    part.close()
    return text, watch.warning if watch else ""


def property_list(given: Iterable[PropertyFunction]) -> tuple[PropertyFunction, ...]:
    if callable(given) or not all(map(callable, properties := tuple(given))):
        raise WrongTypeError(f"properties are a list of functions, not {given!r:.80}")
    return properties


def own_runs(
    protocol: str | type[Node] | None,
    properties: Iterable[PropertyFunction],
    machine: MachineFactory | None = None,
) -> OwnRuns | None:
    """The object that runs a user's protocol, properties or state machine. None if there is no such code."""
    properties = property_list(properties)
    if not properties and machine is None and (protocol is None or isinstance(protocol, str)):
        return None
    from quorate._runs.user_runs import OwnRuns

    return OwnRuns(None if protocol is None or isinstance(protocol, str) else protocol, properties, machine)


def campaign_spec(protocol: str, seeds: int | range | None, fields: Mapping[str, Any]) -> dict[str, Any]:
    """Builds the campaign's specification for the core. Fields that are None are left out."""
    if seeds is None and fields.get("seconds") is None:
        seeds = 1000
    if isinstance(seeds, range):
        if seeds.step != 1 or not seeds:
            raise ArgumentError(f"seeds must be a count or a range of step 1 that is not empty, not {seeds}")
        fields = {**fields, "first": seeds.start}
        seeds = len(seeds)
    plan, workload = fields.get("plan"), fields.get("workload")
    if isinstance(workload, Workload):
        fields = {**fields, "workload": json.loads(workload.to_json())}
    options = {name: option_choices(name, value) for name, value in (fields.get("options") or {}).items()}
    given = {**fields, "plan": list_plan(plan) if plan is not None else None, "options": options or None}
    return {"protocol": protocol, **{k: v for k, v in ({"seeds": seeds} | given).items() if v is not None}}


def list_plan(plan: Plan | str | Mapping[str, Any]) -> dict[str, Any]:
    """Converts a plan in any accepted form to a JSON object."""
    if isinstance(plan, Plan):
        return dict(json.loads(plan._to_use()))
    return dict(json.loads(Plan.from_json(plan).to_json()) if isinstance(plan, str) else plan)


def campaign(
    protocol: ProtocolName | Program | type[Node] = "raft",
    seeds: int | range | None = None,
    *,
    seconds: Seconds | None = None,
    fail_fast: bool | None = None,
    nodes: int | None = None,
    bug: str | None = None,
    plan: Plan | str | Mapping[str, Any] | None = None,
    jobs: int | None = None,
    outside: bool | None = None,
    damage: bool | None = None,
    changes: bool | None = None,
    aim: bool | None = None,
    learn: bool | None = None,
    draws: Literal["latest", "0.4", "0.5"] | None = None,
    events: int | None = None,
    save: str | Path | None = None,
    workload: Workload | Mapping[str, Any] | str | None = None,
    properties: Iterable[PropertyFunction] = (),
    executor: Executor | None = None,
    byzantine: Mapping[int, type[Node]] | None = None,
    invariants: Claims | None = None,
    eventually: Claims | None = None,
    sometimes: Claims | None = None,
    must_reach: Claims | None = None,
    steps: Steps | None = None,
    leads_to: LeadsTo | None = None,
    settle: Seconds | None = None,
    **options: Unpack[CampaignOptions],
) -> CampaignResult:
    """Runs that many seeds (or a range of them) and judges every run. Each has at least `events` events, and
    faults drawn inside the protocol's fault model (with `outside`, beyond it). Some seeds aim their faults at
    what nodes do (docs/reference/campaigns.md); with `aim` True all do, with False none. Some seeds of a
    built-in protocol take the least values of options. With `draws` "0.4" or "0.5", each seed draws as in
    that release.

    Without `seeds`, 1,000 run, or as many as begin within `seconds`. With `fail_fast`, the campaign ends with
    its first seed that fails. With `learn`, some seeds of your own protocol continue earlier runs that
    reached something rare.

    `nodes`: None draws mostly 3 to 7. `bug` switches on a published mistake; see :func:`bugs`. `damage` also
    draws damaged disks, if the fault model tolerates a lost disk. `changes` also draws changes of members,
    leases, and every kind of read. `plan` replaces the drawn faults. `jobs`: threads, None: all cores; the
    result is the same with any number. `save`: a folder for failing runs. `workload`: the load during each
    run; fields that it leaves out are drawn; for a class or a program, the name of a workload, such as
    "broadcast". `options` of the clusters are fixed, ``election_timeout="50ms"``, or a list from which each
    seed draws a value. `executor`: any ``concurrent.futures.Executor`` runs the seeds, with the same result.

    `protocol` may be a class derived from Node. `properties` are your own functions of a
    :class:`quorate.SeedRun`, which judge each run in addition to the protocol's properties. A function
    reports a violation by an AssertionError, by False or by a text. Both run here, one seed after another.
    With `jobs` above 1 they run in that many copies of this process, so what they change stays there. The
    workers of an `executor` must be able to import them. `byzantine` gives some nodes classes
    of their own: ``{4: Liar}``. The option `machine` may be your own class too; the workload's `commands` say
    what clients send to it. `invariants`, `eventually`, `sometimes`, `must_reach`, `steps`, `leads_to` and
    `settle` add to the specification of your class (docs/guides/specification.md).

    Raises NotFoundError, ArgumentError, RangeError; StorageError if no file can be written to `save`.
    """
    whole = campaign_of(**{name: value for name, value in locals().items() if name != "executor"})
    try:
        return whole.run(executor)
    except BaseException:
        whole.close()
        raise


def campaign_of(
    protocol: Any,
    seeds: int | range | None,
    properties: Iterable[PropertyFunction],
    byzantine: Mapping[int, type[Node]] | None,
    save: str | Path | None,
    **fields: Any,
) -> Campaign:
    """Builds the campaign of a call of :func:`campaign`, from its arguments. `options` is one of them."""
    machine = take_own_machine(fields["options"])
    protocol = with_specification(with_byzantine(protocol, byzantine), **take_specification(fields))
    name = protocol if isinstance(protocol, str) else "script"
    folder = os.fspath(save) if isinstance(save, os.PathLike) else save or None
    spec = campaign_spec(name, seeds, {**fields, "save": folder})
    return Campaign(spec, own_runs(protocol, properties, machine))


def run_file(spec: Mapping[str, Any], seed: int) -> Run:
    """The run file of one seed of a campaign, as data for :func:`replay`."""
    text = library_text(lib.qrt_campaign_run_file(encode(written(dict(spec))), seed))
    run: Run = json.loads(text)
    return run
