"""The class Cluster: builds and runs a cluster, injects faults, and checks the result.

A long call of the core returns after about 20 ms and is repeated here. In between, Python handles Ctrl-C and
draws progress bars.
"""

from __future__ import annotations

from collections import deque
from collections.abc import Callable, Iterable, Mapping
from contextlib import AbstractContextManager, nullcontext
from functools import partial
from typing import TYPE_CHECKING, Any
from weakref import ref

import quorate
from quorate import plain
from quorate._bridge.convert import (
    NodeName,
    listed,
    node_id,
    option_array,
    several,
    whole,
    with_byzantine,
    with_specification,
)
from quorate._bridge.ffi import (
    NEVER,
    Handle,
    Seconds,
    bytes_at,
    c_text,
    encode,
    encode_value,
    error_of,
    example,
    ffi,
    lib,
    plain_encode,
    to_ns,
    to_seconds,
    warn,
)
from quorate._bridge.progress import Progress
from quorate._cluster import run_report
from quorate._cluster.client import Client, Value, client_class
from quorate._cluster.faults import Faults
from quorate._cluster.pending import Pending, PendingTransaction, all_committed, committed, elected, worded
from quorate._cluster.plan import Plan, typed_directive
from quorate._cluster.slips import ClusterSlips, of_cluster
from quorate._results.balances import ShardBalance
from quorate._results.catalogue import Measures, Table
from quorate._results.display import counted, report_html
from quorate._results.plots import Between, Led, plot_of
from quorate.errors import (
    ArgumentError,
    FullError,
    NoLeaderError,
    NotFoundError,
    QuorateError,
    RangeError,
    ScriptError,
    WaitTimeout,
    WrongTypeError,
)

if TYPE_CHECKING:
    import asyncio

    from typing_extensions import Unpack

    from quorate._cluster.awaitables import AwaitableCluster
    from quorate._cluster.repairs import Repair
    from quorate._cluster.versioned import Merge
    from quorate._cluster.workload import Workload
    from quorate._results.diagnosis import Diagnosis
    from quorate._results.history import History
    from quorate._results.results import CheckResult, Committed, Elected, LoadReport, Transaction
    from quorate._results.status import NodeStatus, Status
    from quorate._results.trace import Trace
    from quorate._user.machine import MachineFactory, Machines
    from quorate._user.node import Node
    from quorate._user.program import Program
    from quorate._user.scripts import Scripts
    from quorate.types import Claims, ClusterOptions, LeadsTo, ProtocolName, Steps, WorkloadFields

Nodes = NodeName | Iterable[NodeName]
Work = Mapping[Any, Value] | Nodes  # the participants of a transaction, with their tasks
_step = lib.qrt_cluster_step  # looked up once, because 100 events take only as long as ten Python calls
_STEPS_PER_CALL = 10000  # events in one call of C, which takes a few milliseconds
_HOUR = 3600 * 10**9  # of virtual time: the limit of a wait without a timeout, as in the core
_STEPS_WITH_USER_CODE = 100  # fewer, because a user's machine or protocol may be slow


class _WithOptions:
    """The signature of Cluster, with every option as a keyword, for ``help`` and for editors that look at the
    running program. It is made on demand, because `inspect` is slow to load.
    """

    def __get__(self, instance: object, cls: type) -> Any:
        from inspect import Parameter, Signature, signature

        if instance is not None or cls is not Cluster:
            return None
        _, *own, rest = signature(Cluster.__init__).parameters.values()
        names = {option["name"]: None for p in quorate.protocols() for option in quorate.options(p["name"])}
        new = [name for name in names if name not in [parameter.name for parameter in own]]
        return Signature(
            [*own, *(Parameter(name, Parameter.KEYWORD_ONLY, default=...) for name in new), rest]
        )


class Cluster(Faults, Led, ClusterSlips):
    """A running cluster of `nodes` members with the given `protocol`.

    >>> with q.Cluster("raft", nodes=5, seed=7) as c:
    ...     c.wait_leader()
    ...     c.propose("x = 1")

    With ``runtime="sim"`` (the default), time is virtual, and protocol, options, seed and script decide every
    event. With ``runtime="live"``, the cluster runs on ZeroMQ in real time. Each node is then a thread, or
    with ``transport="ipc"`` or ``"tcp"`` a process.

    `machine` is the replicated state machine: "kv", "register", "counter", "lock", or your own class (see
    :class:`quorate.StateMachine`). `protocol` may also be your own class (see :class:`quorate.Node`).
    `invariants`, `eventually`, `sometimes`, `must_reach`, `steps`, `leads_to` and `settle` add to its
    specification, which ``check()`` judges. `plan` is applied at the start.
    `repair` may be a function that takes a :class:`quorate.RepairRequest` and returns "restart", "replace",
    "hand-over" or None. Every other keyword is an option; ``q.options("raft")`` lists them. Times are
    seconds, or text with a unit: ``delay="2ms"``.

    Each fault has a method, such as ``crash`` or ``loss``; ``q.verbs()`` lists them. Without `link`, a link
    fault applies to every link. With ``link=(1, 2)`` it applies to messages from n1 to n2, and with
    ``both=True`` in both directions. Link faults last until ``heal()``. A fault begins now, or `at` a time
    from now, and `for_` ends it after a time. A node is its number, its name ("n1"), "leader" or "follower";
    a fault also takes a list of nodes.

    Raises OptionError for an unknown option (the message names the nearest one), WrongTypeError and
    RangeError for a bad value, and NotFoundError for an unknown protocol, machine or bug. Threads can share a
    live cluster; a simulated one raises BusyError if two threads use it at the same time. ``close()``, or the
    end of a ``with`` block, frees it.
    """

    __signature__ = _WithOptions()
    _owner = "cluster"
    _handle: Handle
    _user_code: Machines | Scripts | None  # the user's code that C calls back
    _timeout_ns: int
    _live: bool
    _nodes: list[int]
    _repair: Repair | None = None  # the user's function that decides repairs
    _merge: Merge | None = None  # the user's function that merges siblings
    _checking_now: bool = False  # an awaited check is in progress
    _closing: asyncio.Future[None] | None = None  # another thread is closing the cluster

    def __init__(
        self,
        protocol: ProtocolName | Program | type[Node] = "raft",
        *,
        nodes: int = 3,
        seed: int = 1,
        runtime: str = "sim",
        machine: str | MachineFactory = "kv",
        repair: str | Repair = "none",
        plan: Plan | str | None = None,
        byzantine: Mapping[int, type[Node]] | None = None,
        invariants: Claims | None = None,
        eventually: Claims | None = None,
        sometimes: Claims | None = None,
        must_reach: Claims | None = None,
        steps: Steps | None = None,
        leads_to: LeadsTo | None = None,
        settle: Seconds | None = None,
        **options: Unpack[ClusterOptions],
    ) -> None:
        protocol = with_byzantine(protocol, byzantine)
        claims = {"invariants": invariants, "eventually": eventually, "steps": steps, "leads_to": leads_to}
        protocol = with_specification(
            protocol, **claims, sometimes=sometimes, must_reach=must_reach, settle=settle
        )
        given: dict[str, Any] = {"nodes": nodes, "seed": seed, "runtime": runtime, **options}
        if callable(repair):
            self._repair, repair = repair, "ask"
        if repair != "none":
            given["repair"] = repair
        if isinstance(machine, str) and machine != "kv":
            given["machine"] = machine
        in_processes = runtime == "live" and options.get("transport") in ("ipc", "tcp")
        array = option_array(self._take_merge_function(given))
        own, constructor = _constructor(protocol, machine, array, in_processes)
        self._user_code = own
        try:
            with own.called() if own else nullcontext():
                handle = Handle.make("cluster", lib.qrt_cluster_free, *constructor, keep=(own, array))
        except ScriptError as error:
            if own is None or (raised := own.last_error) is None:
                raise
            raise ScriptError(f"{error}: {type(raised).__name__}: {raised}") from raised
        self._adopt(handle)
        try:
            if plan is not None:
                self.apply(plan)
        except BaseException:
            handle.close()
            raise

    def _take_merge_function(self, options: dict[str, Any]) -> dict[str, Any]:
        """Keeps a `merge` function here, and returns options that make the core return siblings for it."""
        if not callable(options.get("merge")):
            return options
        self._merge = options["merge"]
        return {**options, "merge": "siblings"}

    def _adopt(self, handle: Handle) -> None:
        """Takes over a handle, and reads the facts about the cluster that Python needs."""
        self._handle, self._pointer = handle, handle.pointer
        self._fast_steps_max = _STEPS_PER_CALL if self._user_code is None else -1
        status = handle.json(lib.qrt_cluster_status)
        self._nodes = [n["node"] for n in status["nodes"]]
        options, runtime = status["options"], status["runtime"]
        nodes = counted(len(self._nodes), "node")
        self._title = f"{status['protocol']}, {nodes}, seed {options.get('seed')}, {runtime}"
        self._live, self._client = runtime != "sim", client_class(status)
        self._dropped: list[int] = []  # ids of clients that were collected and are not closed yet
        self._abandoned: deque[int] = deque()  # tickets whose Pending was collected without a value
        self._worded = "outcomes" in status
        self._serves = options.get("workload", "none") != "none"
        self._timeout_ns = int(options.get("timeout", "5000000000ns").removesuffix("ns"))

    @classmethod
    def _from_handle(cls, handle: Handle, machines: Machines | Scripts | None = None) -> Cluster:
        cluster = cls.__new__(cls)
        cluster._user_code = machines
        cluster._adopt(handle)
        return cluster

    def __repr__(self) -> str:
        if self._handle.closed:
            return f"<Cluster {self._title}, closed>"
        return f"<Cluster {self._title}, at {self.now:.6g} s, {self.status().headline}>"

    def _repr_html_(self) -> str:
        closed = self._handle.closed
        return report_html("text", {"text": repr(self)}) if closed else self.status()._repr_html_()

    # --- closing and copying ---

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Frees the cluster. You can call it again. Traces, histories and arrays taken from it stay valid."""
        if not self._handle.closed and run_report.wanted():
            run_report.note(self.hash, {})
        was_open = not self._handle.closed
        self._handle.close()
        if was_open:
            self._warn_of_sharing(may_skip=True)

    def _warn_of_sharing(self, may_skip: bool = False) -> None:
        if self._user_code and self._user_code.watch:
            self._user_code.watch.look(may_skip)

    @property
    def aio(self) -> AwaitableCluster:
        """Awaitable forms of every call that waits: ``await c.aio.wait_leader()``; see :mod:`quorate.aio`."""
        from quorate._cluster.awaitables import AwaitableCluster

        return AwaitableCluster(self)

    async def __aenter__(self) -> Cluster:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aio.close()

    def fork(self) -> Cluster:
        """Returns an independent copy of a simulated cluster in its present state."""
        place = ffi.new("qrt_cluster **")
        self._call(lib.qrt_cluster_fork, place)
        fork = self._from_handle(Handle(place, lib.qrt_cluster_free, self._user_code), self._user_code)
        fork._repair, fork._merge = self._repair, self._merge
        return fork

    def rollback(self, to: Cluster) -> None:
        """Returns to the state of `to`, a fork of this cluster: time, clients, logs and trace.

        `to` does not change, so you can return to it again. Proposals made after the fork are no longer
        known. Raises ArgumentError if `to` is not a fork of this cluster.
        """
        with to._handle.held() as there:
            self._call(lib.qrt_cluster_rollback, there)
        self._dropped = []  # new clients may get the ids of earlier objects

    # --- time ---

    @property
    def now(self) -> float:
        """Seconds since the run began: virtual when simulated, real when live."""
        return self._now_ns() / 1e9

    def run(self, seconds: Seconds) -> None:
        """Runs the cluster for that time: virtual time if it is simulated, real time if it is live."""
        self._run(self._run_deadline(seconds))

    def run_until(
        self,
        condition: str | Callable[[Cluster], object] | Callable[[], object],
        timeout: Seconds | None = None,
        *,
        every: Seconds = 0.01,
    ) -> None:
        """Runs until the condition holds.

        A condition as text is checked after every event: ``"leader"``, ``"leader != 3"``, ``"commit >= 10"``,
        ``"applied >= 10"``, ``"term >= 4"``, ``"events >= 1000"``, ``"idle"`` (the load is done),
        ``"replicated"``, ``"violated"`` (a property is violated), ``"violated >= 2"`` (two are). A function
        is called every `every` seconds, with the cluster if it takes an argument.

        Raises WaitTimeout, with a likely reason, after `timeout` seconds. The default is the option
        `timeout`. Without a limit, a simulated cluster stops after an hour of virtual time.
        """
        deadline = self._deadline(timeout)
        if isinstance(condition, str):
            self._run(deadline, c_text(condition))
            return
        if deadline == NEVER and not self._live:
            deadline = self._now_ns() + _HOUR
        pause, condition = max(to_ns(every), 1), of_cluster(condition)
        with self._exclusive():
            while not condition(self):
                now = self._now_ns()
                if now >= deadline:
                    raise self._not_met(deadline)
                self._run(min(now + pause, deadline))

    def step(self, count: int = 1) -> int:
        """Runs `count` events of a simulated cluster. Returns how many ran."""
        if type(count) is int and 0 <= count <= self._fast_steps_max:
            done: int = _step(self._pointer, count)
            if done < 0:
                raise error_of(done, self._pointer)
            return done
        return self._step_in_slices(whole("step takes a number of events", count))

    def _step_in_slices(self, count: int) -> int:
        """Runs in pieces, so that Ctrl-C and the errors of machines and scripts are handled between them."""
        done, most = 0, _STEPS_PER_CALL if self._user_code is None else _STEPS_WITH_USER_CODE
        while True:
            made = self._call(_step, min(count - done, most))
            done += made
            if not made or done >= count:
                return done

    # --- leaders ---

    @property
    def leader(self) -> int | None:
        """The leader's id; None if there is no leader."""
        try:
            return self._number(lib.qrt_cluster_leader, "uint16_t")
        except NoLeaderError:
            return None

    def wait_leader(self, timeout: Seconds | None = None, other_than: NodeName | None = None) -> int:
        """Runs until there is a leader, and returns its id. With `other_than`, waits for a different leader.

        Raises NoLeaderError, with the reason, after `timeout`.
        """
        condition = "leader" if other_than is None else f"leader != {self._id(other_than)}"
        deadline = self._deadline(timeout)
        while True:
            try:
                self._run(deadline, c_text(condition))
            except WaitTimeout as error:
                if self.leader is not None:
                    raise
                raise NoLeaderError(str(error)) from None
            leader = self.leader  # a live leader may have stepped down since
            if leader is not None:
                return leader

    def _require_leader(self) -> int:
        """The leader's id. Raises NoLeaderError, with the reason, if there is no leader."""
        return self._number(lib.qrt_cluster_leader, "uint16_t")

    def elect(self, node: NodeName | None = None, timeout: Seconds | None = None) -> Elected:
        """Requests an election at `node` (default: any running node) and runs until that node knows the
        leader.

        Raises the errors of `propose`, and UnsupportedError if the protocol has no elections to request; the
        message names the protocols that have.
        """
        return self.elect_later(node).result(timeout)

    def elect_later(self, node: NodeName | None = None) -> Pending[Elected]:
        """Requests an election without waiting; ``result()`` or ``await`` gets the outcome."""
        ticket = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_elect, self._id(node), ticket)
        return Pending(self, int(ticket[0]), elected)

    def transfer(self, to: NodeName | None = None, timeout: Seconds | None = None) -> int:
        """Transfers leadership to node `to` (default: the node that can take over first) and runs until there
        is a leader. Returns the new leader's id.

        The leader takes no proposals until that node has its whole log. If this takes longer than an election
        timeout, the leader cancels the transfer and continues. Raises FailedError if the transfer was
        cancelled or another node was elected; NodeDownError, NoLeaderError; UnsupportedError if the protocol
        cannot transfer leadership.
        """
        leader = ffi.new("uint16_t *")
        self._call_until_done(lib.qrt_cluster_transfer, self._id(to), self._deadline(timeout), leader)
        return int(leader[0])

    # --- proposals ---

    def propose(
        self, value: Value, node: NodeName | None = None, timeout: Seconds | None = None
    ) -> Committed:
        """Proposes a value (at `node`, or at the leader as soon as there is one) and runs until it is
        committed. A number is proposed as its text.

        Raises NoLeaderError (never proposed), NotLeaderError (`node` does not lead), NodeDownError,
        FailedError (certainly not committed), UnknownOutcome (may be committed, now or later), TooLargeError.
        """
        return self.propose_later(value, node).result(timeout)

    def propose_later(self, value: Value, node: NodeName | None = None) -> Pending[Committed]:
        """Proposes without waiting; ``result()`` or ``await`` gets the outcome."""
        data = encode_value(value)
        ticket = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_propose, self._proposer(node), data, len(data), ticket)
        warn()
        return self._proposal(int(ticket[0]))

    def _proposal(self, ticket: int) -> Pending[Committed]:
        return Pending(self, ticket, partial(worded, self, ticket) if self._worded else committed)

    def propose_many(
        self, values: Iterable[Value], node: NodeName | None = None, timeout: Seconds | None = None
    ) -> list[Committed]:
        """Proposes all values at once and runs until each has ended. Returns the results in the order of the
        values.

        If one value cannot be proposed, no value is proposed. If values fail later, this raises the error of
        the first failure after all have ended. `error.outcomes` then has the outcome of each value, a
        :class:`Committed` or an error. `timeout` counts from the call.
        """
        pending = self._start_proposals(values, node)
        deadline = self._deadline(timeout)
        outcomes: list[Committed | QuorateError] = []
        with self._exclusive(), Progress("propose", len(pending), "values") as progress:
            for i, one in enumerate(pending):
                try:
                    outcomes.append(one.await_until(deadline))
                except QuorateError as error:
                    outcomes.append(error)
                progress.update(i + 1)
        return all_committed(outcomes)

    def _start_proposals(self, values: Iterable[Value], node: NodeName | None) -> list[Pending[Committed]]:
        data = [encode_value(value) for value in several("propose_many takes a list of values", values)]
        first = ffi.new("uint64_t *")
        sizes = ffi.new("uint32_t[]", [len(d) for d in data])
        self._call(
            lib.qrt_cluster_propose_many, self._proposer(node), b"".join(data), sizes, len(data), first
        )
        warn()
        return [self._proposal(int(first[0]) + i) for i in range(len(data))]

    def _proposer(self, node: NodeName | None) -> int:
        """0 is the leader, as soon as there is one."""
        return 0 if isinstance(node, str) and node == "leader" else self._id(node)

    # --- atomic commit ---

    def transaction(
        self,
        work: Work,
        *,
        refuse: Nodes = (),
        read_only: Nodes = (),
        coordinator: NodeName | None = None,
        timeout: Seconds | None = None,
    ) -> Transaction:
        """Runs a transaction: all participants commit, or no participant does.

        `work` maps each participant to its task (text or bytes), or just lists the participants. Nodes in
        `refuse` vote no; nodes in `read_only` leave after their vote. `coordinator`: default, the first
        participant. If it crashes before it answers, the cluster runs on until every running participant has
        decided, or for `timeout`; the result says which nodes are blocked.

        Raises NotFoundError for a node id that does not exist, NodeDownError for a node that is down or
        paused, UnsupportedError if the protocol has no transactions.
        """
        later = self.transaction_later(work, refuse=refuse, read_only=read_only, coordinator=coordinator)
        return later.result(timeout)

    def transaction_later(
        self,
        work: Work,
        *,
        refuse: Nodes = (),
        read_only: Nodes = (),
        coordinator: NodeName | None = None,
    ) -> Pending[Transaction]:
        """Starts a transaction without waiting; ``result()`` or ``await`` gets the outcome."""
        return PendingTransaction(self, self._begin_transaction(work, refuse, read_only, coordinator))

    def _transaction_result(self, ticket: int) -> Transaction:
        return quorate.Transaction.from_report(self._handle.json(lib.qrt_cluster_transaction, ticket))

    def _begin_transaction(
        self, work: Work, refuse: Nodes, read_only: Nodes, coordinator: NodeName | None
    ) -> int:
        votes = {self._id(n): lib.QRT_VOTE_NO for n in listed(refuse)}
        votes.update({self._id(n): lib.QRT_VOTE_READ_ONLY for n in listed(read_only)})
        given = work if isinstance(work, Mapping) else dict.fromkeys(map(self._id, listed(work)), b"")
        parts = {self._id(n): encode_value(what) for n, what in given.items()}
        parts.update({n: b"" for n in votes if n not in parts})
        kept = [
            (n, votes.get(n, lib.QRT_VOTE_YES), ffi.new("uint8_t[]", what), len(what))
            for n, what in parts.items()
        ]
        ticket = ffi.new("uint64_t *")
        array = ffi.new("qrt_participant[]", kept)
        self._call(lib.qrt_cluster_transact, self._id(coordinator), array, len(kept), ticket)
        return int(ticket[0])

    # --- clients ---

    def client(self) -> Client:
        """Makes a client with its own id, links and session; see :class:`quorate.Client`."""
        if self._live:
            self._close_dropped()
        try:
            id = self._number(lib.qrt_client_new, "uint16_t")
        except FullError:  # only now in a simulation, whose events must not depend on the collector
            self._close_dropped()
            id = self._number(lib.qrt_client_new, "uint16_t")
        made = self._client(self, id)
        made._finalize = partial(self._dropped.append, id)
        return made

    def _close_dropped(self) -> None:
        with self._handle.held():
            while self._dropped:
                Client(self, self._dropped.pop()).close()

    def load(
        self, workload: Workload | None = None, *, wait: bool = True, **fields: Unpack[WorkloadFields]
    ) -> LoadReport:
        """Starts a workload's clients and, with `wait`, runs until they are done.

        ``c.load(clients=4, duration=2)`` is short for a Workload with these fields. The report covers all
        workloads so far. In a cluster with the option `workload`, ``c.load()`` runs that workload to its end.
        """
        if isinstance(workload, str):
            raise WrongTypeError(
                f"a named workload is an option: q.Cluster(..., workload={workload!r}).load()"
            )
        named = self._serves and workload is None and not fields
        workload = quorate.Workload._with(workload, fields)
        if wait:
            workload.must_end()
        self._call(lib.qrt_cluster_load, b"{}" if named else encode(workload.to_json()))
        warn()
        if wait:
            self._run(NEVER, b"idle")
        return self.load_report()

    def stop_load(self) -> LoadReport:
        """Tells every client of a workload to stop after its current operation. Returns the results so far,
        in which these operations are `pending`.
        """
        self._call(lib.qrt_cluster_load_stop)
        return self.load_report()

    def load_report(self) -> LoadReport:
        """The results of all workload clients so far."""
        return quorate.LoadReport.from_report(self._handle.json(lib.qrt_cluster_load_report))

    # --- faults; the base class has one method for each verb ---

    def apply(self, plan: Plan | str) -> None:
        """Starts a fault plan, given as a :class:`quorate.Plan` or as JSON. Its times count from now."""
        text = (plan._to_use() if len(plan) else plan.to_json()) if isinstance(plan, Plan) else plan
        self._call(lib.qrt_cluster_plan, c_text(text))
        warn()

    def _fault(self, verb: str, /, *given: Any, **fields: Any) -> None:
        try:
            self._call(lib.qrt_cluster_fault, encode(typed_directive(verb, fields, given, self._pointer)))
        except (ArgumentError, RangeError, NotFoundError) as error:  # the boundary completes other errors
            if str(error).startswith("directive:") and "did you mean" not in str(error):
                error.args = (f"{error}{example('cluster', verb, self._pointer)}",)
            raise
        warn()

    # --- members ---

    @property
    def nodes(self) -> list[int]:
        """The members' ids: 1, 2, ..."""
        return list(self._nodes)

    @property
    def members(self) -> dict[int, str]:
        """The role of each member, as the leader knows it: "voter" or "learner"."""
        nodes = self._handle.json(lib.qrt_cluster_status)["nodes"]
        parts = {n["node"]: n.get("part", "voter") for n in nodes}
        self._nodes = list(parts)
        return {node: part for node, part in parts.items() if part}

    def add(self, timeout: Seconds | None = None) -> int:
        """Starts the next spare node and adds it as a learner, which gets all data and has no vote. Returns
        its id. With shards, returns when the node has its share of their replicas.

        The cluster needs the option `spares`: the number of nodes by which it may grow. Each change of
        members runs until it is committed; after an election it waits for the new leader.

        Raises BusyError if another change is in progress, FailedError if the change was cancelled, and
        ArgumentError if the change is impossible.
        """
        node = self._change(lib.QRT_CHANGE_ADD, (), timeout)
        self._nodes = list(range(1, max(node, len(self._nodes)) + 1))
        return node

    def promote(self, *nodes: Nodes, timeout: Seconds | None = None) -> None:
        """Makes learners voters, as soon as they have caught up. Several change at once, by joint consensus.

        Raises the errors of :meth:`add`.
        """
        self._change(lib.QRT_CHANGE_PROMOTE, nodes, timeout)

    def remove(self, *nodes: Nodes, timeout: Seconds | None = None) -> None:
        """Removes members permanently. A leader transfers its leadership first. Removed nodes keep running,
        without a vote.

        Raises the errors of :meth:`add`; ArgumentError for the last voter.
        """
        self._change(lib.QRT_CHANGE_REMOVE, nodes, timeout)

    def _change_arguments(self, nodes: tuple[Nodes, ...]) -> tuple[Any, int, Any]:
        ids = [self._id(node) for some in nodes for node in listed(some)]
        return ffi.new("uint16_t[]", ids), len(ids), ffi.new("uint16_t *")

    def _change(self, what: int, nodes: tuple[Nodes, ...], timeout: Seconds | None) -> int:
        (ids, count, node), deadline = self._change_arguments(nodes), self._deadline(timeout)
        self._call_until_done(lib.qrt_cluster_change, what, ids, count, deadline, node)
        return int(node[0])

    # --- checkpoints ---

    def checkpoint(self, timeout: Seconds | None = None) -> int:
        """Makes every running node save what it has applied, and runs until this is durable. Returns the
        index of the last log entry that all of them have saved.

        Raises NodeDownError if no node is up, FullError if a disk has no room, UnsupportedError if nodes take
        no checkpoints.
        """
        index, deadline = ffi.new("uint64_t *"), self._deadline(timeout)
        self._call_until_done(lib.qrt_cluster_checkpoint, deadline, index)
        return int(index[0])

    # --- verdicts and records of the run ---

    def check(self, seconds: Seconds = 60.0, memory: int = 0) -> CheckResult:
        """Judges the run so far: each property of the protocol, and the linearizability of what clients saw.

        A property that cannot be decided within `seconds` of work and `memory` bytes (0: 256 MiB) is
        "unknown".
        """
        with self._handle.held(), Progress("check") as progress:
            elapsed = 0
            while self._call(lib.qrt_cluster_check, to_seconds(seconds), memory) == lib.QRT_MORE:
                elapsed += 1
                progress.update(elapsed * 0.02)
        return self._check_result()

    def _check_result(self) -> CheckResult:
        result = quorate.CheckResult.from_report(self._handle.json(lib.qrt_cluster_report))
        run_report.note(result.hash, result.verdicts)
        self._warn_of_sharing()
        if result.violations:
            vars(result)["_view"] = partial(_notebook_view, ref(self), result.events)
        return result

    def measures(self) -> Measures:
        """Measures of the run so far. Times are in seconds; a value is None if its event never happened.

        Of leaders: leaderless (time without a leader), first_leader (time until the first leader), elections.
        Of nodes: messages, bytes, writes, syncs, events. Of clients: operations, ok, failed, unknown (by
        reason: aborted, refused, timed_out), pending (still under way), availability (the share of the ended
        ones that is ok), p50, p99, p999 and max of the latency of successes, unavailable (the longest time
        without a success), goodput (successes a second). Needs the whole trace recorded.
        """
        return Measures(self._handle.json(lib.qrt_cluster_measures))

    def __getstate__(self) -> Any:
        raise WrongTypeError(
            "a cluster cannot be pickled or copied: c.fork() copies a simulated one, and results such as "
            "c.history() and c.check() can be pickled"
        )

    def _plot_json(self, between: Between | None) -> str:
        return plot_of(self._handle, lib.qrt_cluster_plot, between)

    def diagnose(self) -> Diagnosis:
        """Faults that the nodes observe: dead, cut off, slow, full or skewed nodes, and faulty links with
        their direction. Needs the option `detector`. Raises ArgumentError, UnsupportedError."""
        return quorate.Diagnosis.from_report(self._handle.json(lib.qrt_cluster_diagnose))

    @property
    def trace(self) -> Trace:
        """A snapshot of the events recorded so far; see :class:`quorate.Trace`."""
        place = ffi.new("qrt_trace **")
        self._call(lib.qrt_cluster_trace, place)
        return quorate.Trace(Handle(place, lib.qrt_trace_free), self._user_code)

    def history(self) -> History:
        """A snapshot of the clients' requests and answers so far; see :class:`quorate.History`."""
        place = ffi.new("qrt_history **")
        self._call(lib.qrt_cluster_history, place)
        return quorate.History(Handle(place, lib.qrt_history_free))

    @property
    def hash(self) -> str:
        """The hash of all events so far, in hexadecimal, recorded or not.

        Zeros for a live cluster with ``record="none"`` and ``check=False``, which only counts its events.
        """
        place = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_hash, place, ffi.NULL)
        return f"{int(place[0]):016x}"

    @property
    def events(self) -> int:
        """The number of events so far."""
        place = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_hash, ffi.NULL, place)
        return int(place[0])

    def tell(self, first: int = 0) -> Table:
        """Describes the events from number `first` on, so that you can follow a run while it continues.

        Each row has number, time, node, kind, says ("appends 2"), all (every field of a message), message
        ("#10000000005") and more; quorate.h lists them. If you continue after the last row, the call costs
        only as much as the new events.
        """
        return Table(self._handle.json(lib.qrt_cluster_tell, first), ("time", "node", "kind", "says"))

    def under_way(self) -> Table:
        """The messages in flight in a simulated cluster, in the order in which they will arrive.

        Each row has message ("#10000000005"), from, to, sent, arrives, says and all.
        """
        shown = ("message", "from", "to", "arrives", "says")
        return Table(self._handle.json(lib.qrt_cluster_under_way), shown)

    @property
    def fingerprint(self) -> int:
        """A 64-bit hash of the state, without absolute time. A fork and its parent have the same fingerprint
        as long as they do the same.
        """
        return self._number(lib.qrt_cluster_fingerprint, "uint64_t")

    def status(self) -> Status:
        """The state of every node, the options, and the reason if there is no leader."""
        return quorate.Status.from_report(self._handle.json(lib.qrt_cluster_status))

    @property
    def metrics(self) -> dict[str, int]:
        """Counts of what the network and the faults did so far: delivered, dropped, crashes, ..."""
        return dict(self.status().counts)

    @property
    def tracebacks(self) -> list[str]:
        """Errors that your own state machine or protocol has raised, with tracebacks."""
        own = list(self._user_code.tracebacks) if self._user_code else []
        return own + list(self._handle.json(lib.qrt_cluster_tracebacks))

    # --- the data of one node ---

    def value(self, node: NodeName, key: str | bytes | int = "") -> str | None:
        """Reads a key, or the only value, from one node's state machine. Returns None if there is no value.
        Other nodes may have applied more.

        In a protocol that decides values, returns the node's decision for the instance `key`, or its last
        decision. The cluster does not run. Raises NodeDownError if the node is down, and Conflict if a node
        of "versions" has several values.
        """
        data, size = ffi.new("uint8_t **"), ffi.new("size_t *")
        name, node = encode_value(key), self._id(node)
        with self._handle.held():
            try:
                self._call(lib.qrt_cluster_value, node, name, len(name), data, size)
            except NotFoundError:
                if node in (n["node"] for n in self._handle.json(lib.qrt_cluster_status)["nodes"]):
                    return None
                raise
            return bytes_at(data[0], int(size[0])).decode("utf-8", "surrogateescape")

    def log(self, node: NodeName, first: int = 0, last: int = 0) -> Table:
        """The log of one node from entry `first` to `last` (0: all), or the decisions that it knows.

        Each row has index, term, committed, kind, says ("put x = 1"), operation, key and value. The cluster
        does not run. Raises NodeDownError if the node is down.
        """
        report = self._handle.json(lib.qrt_cluster_log, self._id(node), first, last)
        return Table(report["entries"], tuple(report["columns"]))

    def state(self, node: NodeName) -> Any:
        """A copy of a node's ``self.state`` in a protocol of your own. For a built-in protocol, use
        :meth:`node`. Raises NodeDownError if the node is down.
        """
        if not self._has_user_protocol:
            return dict(self._handle.json(lib.qrt_cluster_inspect, self._id(node)))
        if own := self._own_values(node, "state"):
            try:  # plain data as a live node gives it: tuples as lists, keys in order
                return plain.decode(plain_encode(own["state"]))
            except (TypeError, ValueError, OverflowError, RecursionError):
                return own["state"]
        data, size = ffi.new("uint8_t **"), ffi.new("size_t *")
        with self._handle.held():
            self._call(lib.qrt_cluster_state, self._id(node), data, size)
            return plain.decode(bytes_at(data[0], int(size[0])))

    def node(self, node: NodeName) -> NodeStatus:
        """The state of one node now: ``c.node(1).term``, ``c.node("leader").commit``. A running node also has
        the protocol's own fields, with numbers as numbers. A simulated node of your own class has a
        copy of each of its attributes, even if a field has that name. Only `node`, `up`, `paused` and `state`
        keep their meaning: :meth:`state` returns ``self.state``. Raises NotFoundError.
        """
        report = self._handle.json(lib.qrt_cluster_node, self._id(node))
        report["suspects"] = tuple(report["suspects"])
        own = self._own_values(report["node"]) if self._has_user_protocol else {}
        own = {name: value for name, value in own.items() if name not in ("state", "node", "up", "paused")}
        return quorate.NodeStatus.from_report({**report, **own, "_report": report} if own else report)

    def _own_node(self, node: NodeName) -> Node | None:
        """A user's node itself, if it is simulated and runs."""
        from quorate._user.scripts import node_of

        number = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_own, self._id(node), number)
        return node_of(number[0]) if number[0] else None

    def _own_values(self, node: NodeName, only: str = "") -> dict[str, Any]:
        """Copies of the attributes of such a node."""
        from quorate._user.attributes import own_attributes, shown

        with self._handle.held():
            if (own := self._own_node(node)) is None:
                return {}
            named = {only: getattr(own, only, None)} if only else own_attributes(own)  # it may be a property
            return {name: shown(own, one) for name, one in named.items()}

    def inspect(self, node: NodeName) -> dict[str, str]:
        """The protocol's own fields of one running node, as text. Raises NodeDownError, NotFoundError."""
        return dict(self._handle.json(lib.qrt_cluster_inspect, self._id(node)))

    def balance(self, by: str = "load") -> ShardBalance:
        """The load, keys and bytes of each shard and node, and the moves that would even them out.

        `by` is the quantity to even out: "load", "keys" or "bytes". Raises UnsupportedError in a cluster
        without shards.
        """
        return ShardBalance.from_report(self._handle.json(lib.qrt_cluster_balance, c_text(by)))

    # --- calls of the core ---

    @property
    def _has_user_protocol(self) -> bool:
        """Whether the protocol is a user's class."""
        return self._user_code is not None and hasattr(self._user_code, "specification")

    def _call(self, function: Any, *args: Any) -> int:
        """Calls the core. Raises what interrupted a user's callback, and answers a pending repair request."""
        if self._user_code is None:
            status = self._handle.call(function, *args)
        else:
            with self._user_code.called():
                status = self._handle.call(function, *args)
        if status == lib.QRT_MORE and self._repair is not None:
            from quorate._cluster.repairs import answer

            answer(self._handle, self._repair)
        return status

    def _call_until_done(self, function: Any, *args: Any) -> None:
        """Repeats a long call of the core, slice after slice, while this thread holds the cluster."""
        with self._handle.held():
            while self._call(function, *args) == lib.QRT_MORE:
                pass

    def _id(self, node: NodeName | None) -> int:
        return node_id(node, self._handle)

    def _number(self, function: Any, ctype: str) -> int:
        """Calls a function of the core that writes one number."""
        place = ffi.new(f"{ctype} *")
        self._call(function, place)
        return int(place[0])

    def _now_ns(self) -> int:
        return self._number(lib.qrt_cluster_now, "int64_t")

    def _deadline(self, seconds: Seconds | None) -> int:
        """The absolute time in ns at which a wait ends. None: the option `timeout`."""
        wait = self._timeout_ns if seconds is None else to_ns(seconds)
        if wait < 0:
            raise RangeError(f"a time to wait must not be negative: {seconds}")
        return min(self._now_ns() + wait, NEVER)

    @staticmethod
    def _not_met(deadline: int) -> WaitTimeout:
        """The error of a wait for a user's function."""
        ended = f"the wait ended at {deadline / 1e9:g} s: to wait longer, raise `timeout`"
        return WaitTimeout(f"the condition was not met in time; {ended}")

    def _run_deadline(self, seconds: Seconds) -> int:
        """The end of a run that has no other condition, so its length must be finite."""
        if to_ns(seconds) == NEVER:
            raise RangeError(f"a run of {seconds} seconds would never end: use run_until")
        if type(seconds) is int:
            lib.qrt_warn_of_run(seconds)
            warn()
        return self._deadline(seconds)

    def _exclusive(self) -> AbstractContextManager[object]:
        """Reserves a simulated cluster for this thread during a long call. A live cluster stays shared."""
        return nullcontext() if self._live else self._handle.held()

    def _run(self, until: int, condition: Any = ffi.NULL) -> None:
        start = self._now_ns()
        total = 0.0 if until == NEVER else (until - start) / 1e9
        with self._exclusive(), Progress("run", total) as progress:
            while self._call(lib.qrt_cluster_run, until, condition) == lib.QRT_MORE:
                progress.update((self._now_ns() - start) / 1e9)


def _constructor(
    protocol: str | type[Node], machine: str | MachineFactory, options: Any, in_processes: bool
) -> tuple[Machines | Scripts | None, tuple[Any, ...]]:
    """Returns the user's code, if any, and the C function that makes the cluster, with its arguments.

    `in_processes`: each node is its own interpreter, so the user's class must be packed for it.
    """
    if not isinstance(protocol, str):
        if machine != "kv":
            raise ArgumentError("a protocol of your own has no state machine: leave out machine")
        from quorate._user.scripts import Scripts

        scripts = Scripts(protocol)
        if in_processes:
            scripts.launch()
        return scripts, (lib.qrt_cluster_new_script, scripts.struct, options, len(options))
    arguments = (c_text(protocol), options, len(options))
    if isinstance(machine, str):
        return None, (lib.qrt_cluster_new, *arguments, ffi.NULL)
    from quorate._user.machine import Machines

    machines = Machines(machine)
    if in_processes:
        machines.launched()
    return machines, (lib.qrt_cluster_new_machine, *arguments, machines.struct, machines.launch)


def _notebook_view(cluster: ref[Cluster], events: int) -> str:
    """The run's view as HTML for a notebook. Empty if the cluster was closed or has run on
    since the check.
    """
    judged = cluster()
    if judged is None or judged._handle.closed:
        return ""
    trace = judged.trace
    return trace._repr_html_() if trace.first + len(trace) == events else ""
