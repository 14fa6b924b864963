"""Exhaustive search: every order of events of a small cluster, within bounds.

The core does the search. It calls a Watcher for progress, Ctrl-C and invariants. For a user's class, the core
also rebuilds nodes and tests that they are deterministic. Python adds the canonical form of a node, the check
for shared variables, and tracebacks.
"""

from __future__ import annotations

import json
import math
import os
import traceback
from collections.abc import Callable, Iterable, Mapping
from dataclasses import dataclass, field
from pathlib import Path
from types import FunctionType
from typing import TYPE_CHECKING, Any, Literal, TypeVar

from quorate._bridge.convert import several, with_byzantine, with_specification
from quorate._bridge.ffi import Seconds, encode, ffi, lib, library_text, note_made, shown
from quorate._bridge.json import written
from quorate._bridge.progress import Progress
from quorate._results.display import Report
from quorate._results.outcome import Checked
from quorate._runs.campaigns import Violation
from quorate._runs.seed_run import name_of
from quorate._user.attributes import form_of
from quorate._user.callbacks import Callbacks, explain
from quorate._user.canonical import Form
from quorate._user.lines import lines_of
from quorate._user.locate import code_of
from quorate._user.node import Node
from quorate._user.returns import answer_of, place_of, unwrapped
from quorate._user.scripts import Scripts, tell
from quorate._user.shared_watch import SharedWatch
from quorate._user.specification import changed
from quorate._user.state import attributes
from quorate.errors import ArgumentError, UnsupportedError, WrongTypeError

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from quorate.types import Claims, ExploreOptions, LeadsTo, ProtocolName, Steps


@dataclass(frozen=True)
class Exploration(Report, Checked, kind="exploration"):
    """What :func:`explore` found. ``print`` shows it in words.

    `verdict`: "ok" if every order was tried, "violated", or "unknown" if the memory or the time was used up,
    or a checker could not judge some run.
    No run of up to `depth` steps violates a property. `steps`: the shortest run that does, each step with
    ``says`` and ``then``. `collision`: the probability that the search took two different states for one.
    With ``eventually``, ``steps[repeats_after:]`` repeat for ever. If that list is empty, the run ends.
    `violations` has that run as a campaign would have it, for :func:`replay`.
    `confirmed`: whether the simulator has repeated it with the same violation; if not, there is no run.
    `evidence` and `judged`: what each property had to judge, in words and as a count. `bug`: the one that
    was on. `never`: what never happened in a complete search, and which bound would allow it.
    `cut`: all that has left runs out, such as "depth 5" or "the constraint". Then "ok" holds only within
    these, and `complete` is false. A goal that is still open where they cut is "unknown".
    `within`: the states that meet the constraint; `distinct` also counts those that are cut off.
    `traceback`: of the exception that violates ``no-exception``. `sometimes` has 1 for each such function
    that was reached, else 0, and `warnings` a line for each 0.
    """

    verdict: str
    complete: bool
    states: int
    distinct: int
    depth: int
    collision: float
    seconds: float
    properties: dict[str, str]
    steps: list[dict[str, Any]]
    repeats_after: int | None
    text: str
    violations: tuple[Violation, ...] = field(default=(), repr=False)
    confirmed: bool | None = None
    traceback: str = ""
    evidence: dict[str, str] = field(default_factory=dict, repr=False)
    judged: dict[str, int] = field(default_factory=dict, repr=False)
    bug: str | None = None
    never: list[str] = field(default_factory=list, repr=False)
    cut: list[str] = field(default_factory=list)
    sometimes: dict[str, int] = field(default_factory=dict, repr=False)
    warnings: list[str] = field(default_factory=list, repr=False)
    within: int = field(default=0, repr=False)

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Exploration:
        """From the JSON of ``qrt_explore``."""
        found = tuple(map(Violation.from_report, report["violations"]))
        return super().from_report({**report, "violations": found})

    @property
    def ok(self) -> bool:
        """Whether every order of events within the bounds was tried, and none violates a property."""
        return bool(self._outcome()["ok"])


def explore(
    protocol: ProtocolName | type[Node],
    *,
    proposals: Iterable[str | float] = (),
    anywhere: bool | None = None,
    nodes: int = 3,
    crashes: int = 0,
    timeouts: int | Literal["any"] = 0,
    duplicates: int | None = None,
    disk_loss: bool = False,
    early_timeouts: bool = False,
    symmetry: bool | None = None,
    partial_order: bool | None = None,
    rounds: int | None = None,
    eventually: str | Claims | None = None,
    fixed_coins: bool = False,
    bug: str | None = None,
    memory: int = 1 << 30,
    seconds: Seconds = 0,
    jobs: int | None = None,
    save: str | Path | None = None,
    invariants: Claims = (),
    sometimes: Claims | None = None,
    must_reach: Claims | None = None,
    steps: Steps | None = None,
    leads_to: LeadsTo | None = None,
    settle: Seconds | None = None,
    deadlock: bool | None = None,
    ordered: bool = False,
    inputs: int | None = None,
    repeats: int | None = None,
    byzantine: Mapping[int, type[Node]] | None = None,
    links: str | None = None,
    capacity: int | None = None,
    depth: int | None = None,
    constraint: Callable[[dict[int, Any]], object] | None = None,
    clients: Iterable[str | Iterable[str]] | None = None,
    **options: Unpack[ExploreOptions],
) -> Exploration:
    """Tries every order in which messages, proposals, crashes and timeouts can meet, with the protocol's real
    code: paxos, benor, 2pc, 3pc or raft. Any message may be late, lost or repeated. In 3pc, a timer fires
    only when no message is under way, unless `early_timeouts` is set.

    With `anywhere`, any node may receive any proposal; that is the default for raft and for your own class.
    Otherwise the first proposal is made at n1, the second at n2, and so on. At most `crashes`
    nodes crash and restart, and at most `timeouts` timers fire, or "any" number. `memory` (bytes) and
    `seconds` (0: no limit) are budgets. `save`: a folder for the run file of a violation.
    `options`: those of the protocol that decide an outcome. Raises UnsupportedError for a
    protocol that cannot be explored or a bug that no search can reach, OptionError, RangeError.

    benor: every outcome of every coin is tried, in up to `rounds` rounds (default: 2).
    ``eventually="decided"`` checks progress instead of safety: no fair run leaves a running node waiting for
    ever. With `fixed_coins`, each node's coin then always has the same outcome.

    `duplicates`: how many messages may arrive once more; None: any number. `disk_loss`: one of the crashes
    may find its disk wiped or damaged. `symmetry` and `partial_order` leave fewer states and the same answer.
    `jobs`: threads, None: all cores; the result is the same for any number.

    `links`: "fifo", "reliable", "reliable fifo" or "any"; None: as the fault model of your class says.
    Three bounds cut runs off, and the result says if they did: `depth` (steps), `capacity` (messages on a
    FIFO link) and `constraint` (a function of the nodes that is true for the states whose steps are to be
    tried).

    `protocol` may be a class derived from Node, with `byzantine` as in a cluster;
    see docs/reference/searches.md.
    `invariants` are functions of its nodes, by id, that must hold in every state. `eventually` may be such
    functions too, which must become true and stay true in every fair run, and `sometimes` those that must be
    reached. With `deadlock`, a state violates ``no-deadlock`` if nothing can happen while a request is open.
    `must_reach` is violated if no run reaches it. `steps` are functions of the nodes before and after each
    step. `leads_to` has pairs: after the first function is true, the second becomes true in every fair run.
    All add to what the class declares (docs/guides/specification.md). A search ignores `settle`.
    `clients`: for a register, the operations of each client: ``[["write a"], ["read", "read"]]``, which is
    the default.
    `ordered`: the order of a dict is part of a state, even if no test has shown that it matters.
    `inputs`: how many inputs in a row may each lead a node to a new state; None: 100, and the timeouts.
    `repeats`: how many copies of a message that is sent again and again are under way in a fair run.
    A long search shows its progress. Ctrl-C ends it; the KeyboardInterrupt's ``result`` says how far it got.
    """
    note_made("search")
    spec = {
        "protocol": protocol,
        "proposals": [
            str(one) if type(one) in (int, float) else one
            for one in several("explore takes a list of proposals", proposals)
        ],
        "anywhere": anywhere,
        "nodes": nodes,
        "crashes": crashes,
        "timeouts": "any" if isinstance(timeouts, float) and timeouts == math.inf else timeouts,
        "duplicates": duplicates,
        "disk_loss": disk_loss,
        "early_timeouts": early_timeouts,
        "symmetry": symmetry,
        "partial_order": partial_order,
        "rounds": rounds,
        "eventually": eventually if isinstance(eventually, str) else None,
        "fixed_coins": fixed_coins,
        "bug": bug,
        "memory": memory,
        "seconds": seconds,
        "jobs": jobs,
        "save": os.fspath(save) if isinstance(save, os.PathLike) else save or None,
        **({"ordered": ordered} if ordered else {}),
        **{name: one for name, one in (("inputs", inputs), ("repeats", repeats)) if one is not None},
        "links": links,
        "capacity": capacity,
        "depth": depth,
        **({} if constraint is None else {"constraint": constraint}),
        **({} if clients is None else {"clients": clients}),
        **options,
    }
    functions = None if isinstance(eventually, str) else eventually
    claims: dict[str, Any] = {"invariants": invariants, "eventually": functions, "sometimes": sometimes}
    claims |= {"deadlock": deadlock, "must_reach": must_reach, "steps": steps, "leads_to": leads_to}
    own = {} if isinstance(protocol, str) else {"settle": settle}
    return _search(with_byzantine(protocol, byzantine), {**claims, **own}, spec)


def _search(protocol: str | type[Node], claims: dict[str, Any], spec: dict[str, Any]) -> Exploration:
    """Runs the search. Functions cannot be sent as JSON. Where they are not allowed, the core gets a flag
    instead, and raises the error that explains it.
    """
    if "properties" in spec:
        spec["properties"] = True
    constraint = spec.get("constraint")
    if constraint is not None:
        spec["constraint"] = True
    if not isinstance(protocol, str):
        watcher = OwnWatcher(with_specification(protocol, **claims), constraint)
        return watcher.search(spec, Exploration.from_report)
    spec |= {name: True for name, given in claims.items() if given}
    return Watcher().search(spec, Exploration.from_report)


R = TypeVar("R")


class Watcher:
    """The callbacks of a search of a built-in protocol."""

    def __init__(self) -> None:
        self.callbacks = Callbacks()
        self.script = ffi.NULL
        self.progress = Progress("explore", unit=" states")
        self._handle = ffi.new_handle(self)
        self.struct = ffi.new("qrt_watcher *", [self._handle, lib.watcher_progress, lib.watcher_judge])

    def judge(self, numbers: list[int]) -> tuple[int, str]:
        """What the constraint returns for these nodes. Only a user's protocol has one."""
        raise NotImplementedError

    def report(self, text: str) -> dict[str, Any]:
        """Parses the core's report."""
        return dict(json.loads(text))

    def search(self, spec: Mapping[str, Any], result_of: Callable[[dict[str, Any]], R]) -> R:
        """Runs the search. After Ctrl-C, the KeyboardInterrupt has the findings so far as its `result`."""
        given, report = encode(written(spec)), ""
        try:
            with self.progress, self.callbacks.called():
                report = library_text(lib.qrt_explore_script(self.script, given, self.struct))
        except KeyboardInterrupt as stop:
            # An interrupted handler looks like a violation.
            if report and json.loads(report)["verdict"] != "violated":
                vars(stop)["result"] = so_far = result_of(self.report(report))
                stop.args = (str(so_far),)
            raise
        return result_of(self.report(report))


def _keep_callback_error(_: Any, error: BaseException, trace: Any) -> None:
    """Keeps what a callback raised until C has returned."""
    if trace is not None:
        ffi.from_handle(trace.tb_frame.f_locals["context"]).callbacks.interrupted = error


@ffi.def_extern(error=False, onerror=_keep_callback_error)  # type: ignore[untyped-decorator]
def watcher_progress(context: Any, distinct: int, depth: int) -> bool:
    watcher = ffi.from_handle(context)
    watcher.progress.update(distinct)
    return watcher.callbacks.interrupted is None


@ffi.def_extern(onerror=_keep_callback_error)  # type: ignore[untyped-decorator]
def watcher_judge(context: Any, invariant: int, nodes: Any, count: int, reply: Any) -> None:
    watcher = ffi.from_handle(context)
    if watcher.callbacks.interrupted is None:
        what, text = watcher.judge(ffi.unpack(nodes, count))
        if what:  # an empty reply is true
            tell(reply, what, text)


# Shared variables are compared after each of the first steps, then at intervals, and at the end. The
# intervals are primes, because each step runs twice, and the second run may undo a change.
_COMPARE_FIRST, _COMPARE_EVERY, _COMPARE_LARGE_EVERY = 500, 31, 499
_LARGE = 1000  # values in shared data


def _is_usual(name: str, value: object) -> bool:
    """Whether an attribute is as Node has made it, so that a description leaves it out."""
    if name == "state":
        return value is None
    return name in Node.__slots__ and not isinstance(value, dict | set)


class Searched(Scripts):
    """The nodes of a search of a user's class."""

    searched = True

    def __init__(self, kind: type[Node]) -> None:
        super().__init__(kind)
        self.quiet = True  # each step runs many times
        self._shared = SharedWatch([kind, *self.byzantine.values()])
        self._steps, self._every = 0, _COMPARE_EVERY if self._shared.size < _LARGE else _COMPARE_LARGE_EVERY
        self.errors: dict[str, BaseException] = {}  # by the beginning of the core's text for each

    def raised(self, method: str, error: BaseException) -> bytes:
        words = super().raised(method, error)
        self.errors.setdefault(shown(words.decode()).partition("\n")[0][:100], error)
        return words

    def changed(self) -> str:
        """A message that names a shared variable that a handler has changed, or ""."""
        name = self._shared.changed()
        return name and (
            f"a handler changes {name}, which all nodes share and a search cannot undo; "
            "keep what a node knows in the node itself"
        )

    def save(self, node: Node) -> bytes:
        self._steps += 1
        due = self._steps < _COMPARE_FIRST or self._steps % self._every == 0
        if due and (why := self.changed()):
            raise TypeError(why)
        return form_of(node)

    def describe(self, node: Node) -> bytes:
        form = Form([node], for_people=True)
        named = [(name, value) for name, value in attributes(node).items() if not _is_usual(name, value)]
        parts = [f"{name}={form.of(value)}" for name, value in named]
        return encode(", ".join(parts))


class OwnWatcher(Watcher):
    """The callbacks of a search of a user's class."""

    def __init__(self, kind: type[Node], constraint: Any) -> None:
        super().__init__()
        if constraint is not None and not callable(constraint):
            raise WrongTypeError(f"constraint is a function of the nodes, not {constraint!r:.80}")
        self._constraint = constraint
        self.callbacks = self._nodes = Searched(kind)
        self.script = self._nodes.struct
        functions = [unwrapped(claim.function) for claim in self._nodes.specification.claims if claim.given]
        self._kept = SharedWatch([one for one in functions if isinstance(one, FunctionType)])

    def search(self, spec: Mapping[str, Any], result_of: Callable[[dict[str, Any]], R]) -> R:
        kinds = [self._nodes.kind, *self._nodes.kind.byzantine.values()]
        passive = all(kind.on_propose is Node.on_propose for kind in kinds)
        spec = {**spec, "protocol": None, "passive": passive}
        if (symmetric := self._nodes.kind.symmetric) is not False:
            functions = {claim.name: claim.function for claim in self._nodes.specification.claims}
            lines = lines_of(self._nodes.kind, {**functions, "constraint": self._constraint})
            spec |= {"symmetric": symmetric, "lines": lines}
        try:
            result = super().search({**spec, "code": code_of(self._nodes.kind, ())}, result_of)
        except UnsupportedError as error:  # the core may have seen the effect of a change first
            if self._nodes.changed() in str(error):
                raise
        if why := self._nodes.changed():
            raise UnsupportedError(f"{self._nodes.kind.__name__} cannot be explored: {why}")
        return result

    def judge(self, numbers: list[int]) -> tuple[int, str]:
        nodes = self._nodes.by_id(numbers)
        seen = self._nodes.specification.look(nodes)
        try:
            what, text = answer_of(self._constraint, nodes, lib.QRT_RETURNED_NOTHING, shown=False)
        except Exception as error:
            return lib.QRT_RETURNED_ERROR, explain(name_of(self._constraint), error)
        if seen and changed(seen):
            line = lines_of(self._nodes.kind, {"constraint": self._constraint}).get(
                "constraint", "in no file"
            )
            raise ArgumentError(f"the constraint ({line}) changes a node; it may only read the nodes")
        if what == lib.QRT_RETURNED_ASSERTION:  # it ends the search, so it needs a place
            text = f"{text or 'an assertion failed'} ({place_of(self._constraint)})"
        return what, text

    def report(self, text: str) -> dict[str, Any]:
        report = super().report(text)
        error = next((one for words, one in self._nodes.errors.items() if words in report["text"]), None)
        error = error or self._nodes.last_error  # an error of a constructor
        if report["properties"].get("no-exception") == "violated" and error and error.__traceback__:
            own = error.__traceback__.tb_next  # the first frame is the library's
            report["traceback"] = "".join(traceback.format_exception(type(error), error, own))
            report["text"] += "\n" + report["traceback"].rstrip()
        warnings = []
        if name := self._kept.changed():
            warnings.append(
                f"warning: a function of the specification changes {name}. A search jumps between runs, so a "
                "verdict that depends on it is wrong; keep history in the nodes"
            )
        report["warnings"] = [*report.get("warnings", ()), *warnings]
        report["text"] = "\n".join([report["text"], *warnings])
        return report
