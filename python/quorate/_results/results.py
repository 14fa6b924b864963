"""Results of calls: frozen data that prints as text. Times are seconds, node ids count from 1."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from typing import Any

from quorate._results.display import Report, Result, counted
from quorate._results.explanation import Explanation, Property
from quorate._results.outcome import Checked


@dataclass(frozen=True)
class Committed(Report, kind="committed"):
    """A proposal that was committed.

    `index` and `term` are its place in the log, `latency` the seconds from the call to the answer, `node` the
    node that proposed it, and `status` its result: "ok". `answer` comes from your own state machine. It is
    b"" from a built-in one, which does not execute a proposed value, and b"commit" or b"abort" from a
    transaction. In Paxos, Ben-Or and FloodSet, `answer` is the decided value, and `chosen` says whether
    that is the proposed one.
    """

    index: int
    term: int
    latency: float
    node: int
    answer: bytes = b""
    status: str = "ok"


@dataclass(frozen=True)
class Elected(Report, kind="elected"):
    """The result of an election: `leader` has won `epoch`. The node that was asked, `node`, learned this
    after `latency` seconds. The winner may lead only later: `wait_leader()` waits for that.
    """

    leader: int
    epoch: int
    latency: float
    node: int


@dataclass(frozen=True, repr=False)
class CheckResult(Report, Checked, kind="check"):
    """The verdict on the run so far.

    ``result["linearizability"]`` is one property; iterating gives all. `hash` is the hash of the whole trace,
    in hexadecimal: the same seed and script give the same hash. `consistency` has the share of time during
    which the nodes agreed, and the first moment when they did not; `consensus` the time when all had agreed;
    `history` the numbers of client operations by outcome; `counts` those of what the network and the faults
    did. `transactions`, for atomic commit, has their number, and for how long each node was blocked.
    `availability` has the share of the time and of operations, and the prediction for independent failures.
    `assumption`, for a live protocol that needs a bound on delays, has the first assumption that was broken
    (assumes, broken_by, time, text). `not_judged` has the properties that are left out of the verdict, each
    with the reason. `raised` has the nodes that died of an exception, and `why_raised` one such exception.
    `workload` has the figures of a named workload: messages per operation, stable latencies, availability.
    `sometimes` has 1 for each such function of yours that was reached, else 0, and `warnings` a line for each
    0. `missed` names those of `must_reach` with a 0. `settles_in`: the seconds that the cluster must still
    run to show that your `eventually` stays true, and that no `leads_to` waits too long.
    `directives` has what each of your directives did, and `idle` the faults that never happened.
    `limits` has a line for each limit of Quorate that a program met, if the run has failed.
    """

    verdict: str
    hash: str
    events: int
    time: float
    properties: tuple[Property, ...]
    consistency: Mapping[str, Any] = field(default_factory=dict)
    consensus: Mapping[str, Any] = field(default_factory=dict)
    history: Mapping[str, Any] = field(default_factory=dict)
    counts: Mapping[str, Any] = field(default_factory=dict)
    transactions: Mapping[str, Any] = field(default_factory=dict)
    writes: Mapping[str, Any] = field(default_factory=dict)  # versioned stores: docs/protocols/versions.md
    availability: Mapping[str, Any] | None = None
    assumption: Mapping[str, Any] | None = None
    notes: Sequence[str] = ()  # remarks, such as a broken assumption or a plan that started late
    not_judged: Mapping[str, str] = field(default_factory=dict)
    raised: Sequence[int] = ()
    why_raised: str = ""
    workload: Mapping[str, Any] = field(default_factory=dict)
    sometimes: Mapping[str, int] = field(default_factory=dict)
    warnings: Sequence[str] = ()
    settles_in: float = 0.0
    missed: Sequence[str] = ()
    directives: Sequence[Mapping[str, Any]] = ()
    idle: Mapping[str, Any] = field(default_factory=dict)
    limits: Sequence[str] = ()

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> CheckResult:
        """From the JSON of ``qrt_cluster_report``."""
        properties = tuple(map(Property.from_report, report["properties"]))
        return super().from_report({**report, "properties": properties})

    @property
    def ok(self) -> bool:
        """Whether every property holds: no verdict is "violated" or "unknown"."""
        return bool(self._outcome()["ok"])

    @property
    def verdicts(self) -> dict[str, str]:
        """Each property's name with its verdict."""
        return {p.name: p.verdict for p in self.properties}

    @property
    def violations(self) -> tuple[Property, ...]:
        """The violated properties."""
        return tuple(p for p in self.properties if p.verdict == "violated")

    def explain(self, name: str | None = None) -> Explanation:
        """Explains why a property is violated. Default: the property that a replay's mistake is known for,
        otherwise the first violated one.

        >>> print(c.check().explain())  # doctest: +SKIP
        """
        if name is not None:
            return self[name].explain()
        if not self.violations:
            return Explanation(text="nothing is violated")
        return min(self.violations, key=lambda p: (p.explain().act is None, p.time or 0.0)).explain()

    def __getitem__(self, name: str) -> Property:
        for p in self.properties:
            if p.name == name:
                return p
        raise KeyError(f"no property {name!r} was checked; there are {', '.join(self.verdicts)}")

    def __iter__(self) -> Iterator[Property]:
        return iter(self.properties)

    def __bool__(self) -> bool:
        return self.ok

    def __repr__(self) -> str:
        bad = "".join(f", {p.name} {p.verdict}" for p in self.properties if p.verdict != "ok")
        properties = counted(len(self.properties), "property", "properties")
        return f"<CheckResult {self.verdict}: {properties}{bad}; trace hash {self.hash}>"

    def _repr_html_(self) -> str:
        view: str = vars(self).get("_view", str)()  # set only if a property is violated
        return super()._repr_html_() + view

    def __getstate__(self) -> dict[str, Any]:
        return {name: value for name, value in vars(self).items() if name != "_view"}


@dataclass(frozen=True)
class LoadReport(Report, kind="load"):
    """The results of a workload's clients.

    `operations` counts all operations; each ended `ok`, `failed` or `unknown`, or is `pending`: still under
    way. `aborted`, `refused` and `timed_out` say why operations were not ok. `latency` has percentiles
    in seconds, and `by_operation` the count of each kind. `goodput` is the number of
    successful operations a second. Where proposals compete, as in Paxos, each that learns a decision is
    `ok`, and `chosen` counts those whose own value was decided.
    """

    clients: int
    operations: int
    ok: int
    failed: int
    unknown: int
    latency: Mapping[str, float | None]
    by_operation: Mapping[str, int]
    availability: Mapping[str, Any] | None = None
    goodput: float | None = None
    throughput: float | None = None
    resent: int = 0
    busiest: Mapping[str, Any] | None = None
    transactions: Mapping[str, int] | None = None  # begun, committed, first_try, conflicts
    pending: int = 0
    aborted: int = 0
    refused: int = 0
    timed_out: int = 0
    backlog: float = 0  # the share of the latest load that was due but never began, if above 1 %
    chosen: int | None = None


@dataclass(frozen=True)
class Transaction(Report, kind="transaction"):
    """The result of a transaction, or its state.

    `outcome` is "commit", "abort", or "unknown" if its coordinator crashed before it answered. `why` has
    the reason for an abort or an unknown outcome. `index` is its number, `latency` the seconds from the call
    to the answer (unknown: until now).
    `votes` has the vote of each participant ("yes", "no", "read-only", "none"), `states` its state
    ("committed", "aborted", "prepared", "blocked", "down", "none"). `blocked` has the seconds for which a
    participant was blocked so far: it voted yes and then found no node that knew the decision.
    """

    outcome: str
    index: int
    latency: float
    coordinator: int
    votes: Mapping[int, str] = field(default_factory=dict)
    states: Mapping[int, str] = field(default_factory=dict)
    blocked: Mapping[int, float] = field(default_factory=dict)
    why: str = ""

    @classmethod
    def from_report(cls, report: Mapping[str, Any]) -> Transaction:
        """From the JSON of ``qrt_cluster_transaction``."""
        parts = report["participants"]
        votes, states = ({p["node"]: p[name] for p in parts} for name in ("vote", "state"))
        blocked = {p["node"]: p["blocked"] for p in parts if p["blocked"]}
        return super().from_report({**report, "votes": votes, "states": states, "blocked": blocked})

    @property
    def committed(self) -> bool:
        """Whether the transaction has committed."""
        return self.outcome == "commit"

    def __bool__(self) -> bool:
        return self.committed


@dataclass(frozen=True)
class NodeEvent(Report, kind="text"):
    """One event in a node's own trace: its `number` there, `time` in seconds since 1970 by that host's clock,
    `kind`, and `text`, a line that describes it."""

    number: int
    time: float
    node: int
    kind: str
    peer: int
    term: int
    index: int
    text: str


@dataclass(frozen=True)
class NewKey(Result):
    """A key that :func:`quorate.keygen` made: its owner's `name`, the `public` key, and the `file` with the
    secret.
    """

    name: str
    public: str
    file: str
