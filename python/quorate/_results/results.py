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

    In Paxos, Ben-Or and FloodSet, the further attribute `chosen` says whether the decided value is the value
    that you proposed.

    Attributes:
        index: The index of the proposal's log entry.
        term: The term of the proposal's log entry.
        latency: The time from the call to the answer, in seconds.
        node: The id of the node that proposed the value.
        answer: The answer of a custom state machine. A built-in machine does not execute proposals, so its
            answer is empty. In Paxos, Ben-Or and FloodSet, the answer is the decided value. For a
            transaction, it is ``b"commit"`` or ``b"abort"``.
        status: The status of the proposal, which is "ok".
    """

    index: int
    term: int
    latency: float
    node: int
    answer: bytes = b""
    status: str = "ok"


@dataclass(frozen=True)
class Elected(Report, kind="elected"):
    """The result of :meth:`quorate.Cluster.elect`.

    The winner may not have taken over yet. To wait until it has, call :meth:`quorate.Cluster.wait_leader`.
    If it has crashed before `node` learned the result, the printed result says so.

    Attributes:
        leader: The id of the node that won the election.
        epoch: The epoch, or term, for which the winner was elected.
        latency: The time until `node` learned the winner, in seconds.
        node: The id of the node that was asked to start the election.
    """

    leader: int
    epoch: int
    latency: float
    node: int


@dataclass(frozen=True, repr=False)
class CheckResult(Report, Checked, kind="check"):
    """The result of :meth:`quorate.Cluster.check`, with a verdict for each property.

    ``result["linearizability"]`` returns one :class:`~quorate.Property`, and iterating over the result yields
    all properties.

    Attributes:
        verdict: The overall verdict: "ok", "violated" or "unknown".
        hash: The trace hash, in hexadecimal. The same seed and script give the same hash.
        events: The number of events so far.
        time: The cluster's time at the check, in seconds.
        properties: The verdict on each property.
        consistency: The fraction of time in which all nodes had applied the same entries or knew the same
            decisions, and the first time at which they differed.
        consensus: A dict whose entry "at" is the time, in seconds, since which all nodes have had the same
            applied entries or decisions.
        history: The number of client operations with each outcome.
        counts: Counters of the network and the faults, such as dropped messages and crashes.
        transactions: For atomic commit, the number of transactions and the time for which each node was
            blocked.
        writes: For a versioned store, statistics of the writes (docs/protocols/versions.md).
        availability: The measured availability, as a fraction of time and of operations, and the predicted
            availability if nodes failed independently.
        assumption: The first of the protocol's assumptions that the run broke, such as a bound on delays.
            It has the keys `assumes`, `broken_by`, `time` and `text`.
        notes: Remarks on the run, for example that a plan started late.
        not_judged: The properties that were not checked, as a dict from each name to the reason.
        raised: The ids of the nodes that crashed because their code raised an exception.
        why_raised: The description of one exception that crashed a node.
        workload: For a named workload, the messages per operation, the availability, and the stable latencies
            (the time until an element appears in all later reads).
        sometimes: For each of your `sometimes` functions, 1 if it was true in some state, and otherwise 0.
        warnings: The warnings, such as one for each `sometimes` function that was never true.
        settles_in: How much longer the cluster must run before your `eventually` and `leads_to` properties
            are fully checked, in seconds.
        missed: The names of your `must_reach` functions that were never true.
        directives: One row for each step of your fault plan, with the effect that the step had
            (docs/reference/faults.md).
        idle: A report on the faults of your plan that never happened.
        limits: If the run of a :class:`~quorate.Program` failed, the limits of the simulator that may be to
            blame, such as a refused raw socket, with one line for each.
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
    writes: Mapping[str, Any] = field(default_factory=dict)
    availability: Mapping[str, Any] | None = None
    assumption: Mapping[str, Any] | None = None
    notes: Sequence[str] = ()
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
        """Whether every property holds, which means that no verdict is "violated" or "unknown"."""
        return bool(self._outcome()["ok"])

    @property
    def verdicts(self) -> dict[str, str]:
        """A dict from each property's name to its verdict."""
        return {p.name: p.verdict for p in self.properties}

    @property
    def violations(self) -> tuple[Property, ...]:
        """The violated properties."""
        return tuple(p for p in self.properties if p.verdict == "violated")

    def explain(self, name: str | None = None) -> Explanation:
        """Explains why a property is violated.

        Args:
            name: The name of the property. None selects the first violated property. In a replay with an
                injected bug, None prefers the property that the bug is known to violate.

        Example:
            >>> print(c.check().explain())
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

    def __repr__(self) -> str:
        if self.verdict == "ok" and self.caveats:
            return f"<CheckResult {self._outcome()['headline']}; trace hash {self.hash}>"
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
    """The results of one load (docs/reference/sweeps.md defines the outcomes).

    Attributes:
        clients: The number of clients.
        operations: The number of all operations. It is the sum of `ok`, `failed`, `unknown` and `pending`.
        ok: The number of successful operations. In a protocol such as Paxos, a proposal counts as successful
            once its client learns the decided value, even if another client's value won.
        failed: The number of operations that certainly had no effect.
        unknown: The number of operations that may or may not have taken effect.
        pending: The number of operations that are still in flight.
        aborted: The number of transactions that were aborted or met a conflict.
        refused: The number of operations that the cluster rejected.
        timed_out: The number of operations that got no answer in time and had no effect.
        latency: The percentiles of the latency, in seconds.
        by_operation: The number of operations of each kind, such as "put".
        availability: The uptime of the nodes in the whole run, as in :class:`~quorate.CheckResult`.
        goodput: The number of successful operations per second.
        throughput: The number of answers that the clients received per second.
        resent: The number of requests that were sent again because no answer came in time.
        busiest: The busiest simulated resource, with its `node`, the kind of `resource`, the fraction of time
            that it was `busy`, and whether it is a `bottleneck`.
        transactions: Counts of transactions, under the keys `begun`, `committed`, `first_try` and
            `conflicts`.
        backlog: With a `rate`, the fraction of the requests that are due, and still wait for a client. It is
            reported only above 1 %.
        chosen: In a protocol that decides one of several proposed values, such as Paxos, the number of
            proposals whose value won.
        session_wait: The longest wait of a client for its session, in seconds. A simulation reports it if no
            operation failed, and the wait exceeds all latencies by 100 ms.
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
    transactions: Mapping[str, int] | None = None
    pending: int = 0
    aborted: int = 0
    refused: int = 0
    timed_out: int = 0
    backlog: float = 0
    chosen: int | None = None
    session_wait: float | None = None


@dataclass(frozen=True, repr=False)
class Transaction(Report, kind="transaction"):
    """The outcome or the current state of an atomic commit.

    Attributes:
        outcome: "commit", "abort", or "unknown" if the coordinator crashed before it answered.
        index: The number of the transaction.
        latency: The time from the call to the answer, in seconds. For an unknown outcome, it is the time
            since the call.
        coordinator: The id of the coordinator.
        votes: The vote of each participant: "yes", "no", "read-only" or "none".
        states: The state of each participant: "committed", "aborted", "prepared", "blocked", "down" or
            "none".
        blocked: The time for which each participant has been blocked, in seconds. A participant is blocked if
            it voted yes and finds no node that knows the decision.
        why: The reason for an abort or an unknown outcome.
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

    def __repr__(self) -> str:
        return f"<{str(self).partition(chr(10))[0]}>"


@dataclass(frozen=True)
class NodeEvent(Report, kind="text"):
    """One event in the result of :meth:`quorate.Remote.last_events`.

    Attributes:
        number: The event's number in the node's trace.
        time: The time of the event by the clock of the node's host, in seconds since 1970.
        node: The id of the node.
        kind: The kind of event, such as "send".
        peer: The id of the other node that is involved, such as the receiver of a message.
        term: The term that the event refers to.
        index: The log index that the event refers to.
        text: A one-line description of the event.
    """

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
    """A key pair that :func:`~quorate.keygen` created.

    Attributes:
        name: The name of the node or client that owns the key.
        public: The public key.
        file: The path of the file that holds the secret key.
    """

    name: str
    public: str
    file: str
