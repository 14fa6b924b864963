"""Builds and runs a cluster, injects faults, and checks the result."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from contextlib import nullcontext
from typing import TYPE_CHECKING, Any, TypeAlias

import quorate
from quorate._cluster import run_report
from quorate._bridge.ffi import NEVER, Handle, Seconds, c_text, encode, error_of, ffi, lib, text_at, to_ns, warn
from quorate._bridge.convert import option_array, whole, with_byzantine
from quorate._cluster.checkpoints import Checkpoints
from quorate._cluster.client import Client, client_class
from quorate._results.display import report_html
from quorate.errors import ArgumentError, ScriptError, WaitTimeout
from quorate._cluster.faults import Faults
from quorate._cluster.holdings import Holdings
from quorate._cluster.membership import Membership
from quorate._cluster.proposals import Proposals
from quorate._cluster.transactions import Transactions
from quorate._cluster.views import Views

if TYPE_CHECKING:
    from quorate._cluster.awaitables import AwaitableCluster
    from quorate._user.machine import MachineFactory, Machines
    from quorate._models.mixture import GaussianMixture
    from quorate._user.node import Node
    from quorate._cluster.repairs import Repair
    from quorate._results.results import LoadReport
    from quorate._user.scripts import Scripts
    from quorate._cluster.workload import Workload

Option: TypeAlias = "Seconds | tuple[Seconds, Seconds] | GaussianMixture | quorate.Topology | dict[str, Any]"

_step = lib.qrt_cluster_step  # looked up once: a step of a hundred events lasts as long as ten calls
_STEPS = 10000  # events in one call of C: some milliseconds
_HOUR = 3600 * 10**9  # of virtual time: a wait without an end ends then, as the core's own do
_FEW = 100  # where a machine or a protocol is the user's own, and may take its time


class Cluster(Faults, Views, Holdings, Proposals, Checkpoints, Membership, Transactions):
    """A running cluster of `nodes` members with the given `protocol`.

    >>> with q.Cluster("raft", nodes=5, seed=7) as c:
    ...     c.wait_leader()
    ...     c.propose("x = 1")

    With ``runtime="sim"`` (the default), time is virtual, and protocol, options, seed and script decide every
    event. With ``runtime="live"``, the cluster runs on ZeroMQ in real time. Each node is then a thread, or
    with ``transport="ipc"`` or ``"tcp"`` a process.

    `machine` is the replicated state machine: "kv", "register", "counter", "lock", or your own class (see
    :class:`quorate.StateMachine`). `protocol` may also be your own class (see :class:`quorate.Node`).
    `repair` may be a function that takes a :class:`quorate.Ill` and returns "restart", "replace", "hand-over"
    or None. Every other keyword is an option; ``q.options("raft")`` lists them. Times are seconds, or text
    with a unit: ``delay="2ms"``.

    Raises OptionError for an unknown option (the message names the nearest one), WrongTypeError and
    RangeError for a bad value, and NotFoundError for an unknown protocol, machine or bug. Threads can share a
    live cluster; a simulated one raises BusyError if two threads use it at the same time. ``close()``, or the
    end of a ``with`` block, frees it.
    """

    def __init__(
        self,
        protocol: str | type[Node] = "raft",
        *,
        nodes: int = 3,
        seed: int = 1,
        runtime: str = "sim",
        machine: str | MachineFactory = "kv",
        repair: str | Repair = "none",
        byzantine: Mapping[int, type[Node]] | None = None,
        **options: Option | quorate.Merge,
    ) -> None:
        protocol = with_byzantine(protocol, byzantine)
        given: dict[str, Any] = {"nodes": nodes, "seed": seed, "runtime": runtime, **options}
        if callable(repair):
            self._repair, repair = repair, "ask"
        if repair != "none":
            given["repair"] = repair
        own: Machines | Scripts | None = None
        if not isinstance(machine, str):
            from quorate._user.machine import Machines

            own = machines = Machines(machine)
        elif machine != "kv":
            given["machine"] = machine
        array = option_array(self._keep_merge(given))
        apart = runtime == "live" and options.get("transport") in ("ipc", "tcp")  # interpreters
        if isinstance(protocol, str):
            make: tuple[Any, ...] = (lib.qrt_cluster_new, c_text(protocol), array, len(array), ffi.NULL)
            if own is not None:
                if apart:
                    machines.launched()
                make = (lib.qrt_cluster_new_machine, *make[1:4], machines.struct, machines.launch)
        else:
            if machine != "kv":
                raise ArgumentError("a protocol of your own has no state machine: leave out machine")
            from quorate._user.scripts import Scripts

            scripts = own = Scripts(protocol)
            if apart:
                scripts.launch()
            make = (lib.qrt_cluster_new_script, scripts.struct, array, len(array))
        self._machines = own
        try:
            with own.called() if own else nullcontext():
                handle = Handle.make("cluster", lib.qrt_cluster_free, *make, keep=(own, array))
        except ScriptError as error:
            if own is None or (raised := own.last_error) is None:
                raise
            raise ScriptError(f"{error}: {type(raised).__name__}: {raised}") from raised
        self._adopt(handle)

    def _adopt(self, handle: Handle) -> None:
        self._handle, self._pointer = handle, handle.pointer
        self._quick = _STEPS if self._machines is None else -1
        status = handle.json(lib.qrt_cluster_status)
        self._nodes = [n["node"] for n in status["nodes"]]
        options, runtime = status["options"], status["runtime"]
        self._title = f"{status['protocol']}, {len(self._nodes)} nodes, seed {options.get('seed')}, {runtime}"
        self._live, self._client = runtime != "sim", client_class(status)
        self._timeout_ns = int(options.get("timeout", "5000000000ns").removesuffix("ns"))

    @classmethod
    def _from_handle(cls, handle: Handle, machines: Machines | Scripts | None = None) -> Cluster:
        cluster = cls.__new__(cls)
        cluster._machines = machines
        cluster._adopt(handle)
        return cluster

    if not TYPE_CHECKING:  # which knows every name

        def __getattr__(self, name: str) -> Any:
            """Gives a hint for a misspelt name, or for a method that only a client has."""
            known = " ".join(n for n in dir(self) if n[0] != "_")
            hint = text_at(lib.qrt_hint(encode(name), encode(known)))
            if hasattr(Client, name):
                hint = f"; a client has: c.client().{name}(..)"
            raise AttributeError(f"a cluster has no {name!r}{hint}", name=name)

    # --- life ---

    def __enter__(self) -> Cluster:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Frees the cluster. You can call it again. Traces, histories and arrays taken from it stay valid."""
        if not self._handle.closed and run_report.wanted():
            run_report.note(self.hash, {})
        self._handle.close()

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
        """An independent copy of a simulated cluster in its present state."""
        place = ffi.new("qrt_cluster **")
        self._call(lib.qrt_cluster_fork, place)
        fork = self._from_handle(Handle(place, lib.qrt_cluster_free, self._machines), self._machines)
        fork._repair, fork._merge = self._repair, self._merge
        return fork

    def rollback(self, to: Cluster) -> None:
        """Returns to the state of `to`, a fork of this cluster: time, clients, logs and trace.

        `to` does not change, so you can return to it again. Proposals made after the fork are no longer
        known. Raises ArgumentError if `to` is not a fork of this cluster.
        """
        with to._handle.held() as there:
            self._call(lib.qrt_cluster_rollback, there)

    # --- time ---

    @property
    def nodes(self) -> list[int]:
        """The members' ids: 1, 2, ..."""
        return list(self._nodes)

    def run(self, seconds: Seconds) -> None:
        """Runs the cluster for that time."""
        self._run(self._span(seconds))

    def run_until(
        self,
        condition: str | Callable[[Cluster], object],
        timeout: Seconds | None = None,
        *,
        every: Seconds = 0.01,
    ) -> None:
        """Runs until the condition holds.

        Text is checked after every event: "leader", "leader != 3", "commit >= 10", "applied >= 10", "term >=
        4", "events >= 1000", "idle" (the load is done), "replicated", "violated" (a property is), "violated
        >= 2" (two). A function is called with the cluster every `every` seconds. Raises WaitTimeout, with a
        likely reason, after `timeout` (default: the option's; without a limit, an hour of virtual time).
        """
        deadline = self._deadline(timeout)
        if isinstance(condition, str):
            self._run(deadline, c_text(condition))
            return
        if deadline == NEVER and not self._live:
            deadline = self._now_ns() + _HOUR
        pause = max(to_ns(every), 1)
        with self._alone():
            while not condition(self):
                now = self._now_ns()
                if now >= deadline:
                    raise WaitTimeout("the condition was not met in time")
                self._run(min(now + pause, deadline))

    def step(self, count: int = 1) -> int:
        """Runs that many events of a simulated cluster. Returns how many there were."""
        if type(count) is int and 0 <= count <= self._quick:
            done: int = _step(self._pointer, count)
            if done < 0:
                raise error_of(done, self._pointer)
            return done
        return self._step_slowly(whole("step takes a number of events", count))

    def _step_slowly(self, count: int) -> int:
        """Runs in pieces, so that Ctrl-C and the errors of machines and scripts are handled between them."""
        done, most = 0, _STEPS if self._machines is None else _FEW
        while True:
            made = self._call(_step, min(count - done, most))
            done += made
            if not made or done >= count:
                return done

    # --- leaders ---

    def wait_leader(self, timeout: Seconds | None = None, other_than: int | None = None) -> int:
        """Runs until there is a leader, with `other_than` a different one. Returns its id.

        Raises NoLeaderError, with the reason, after `timeout`.
        """
        condition = "leader" if other_than is None else f"leader != {int(other_than)}"
        try:
            self._run(self._deadline(timeout), c_text(condition))
        except WaitTimeout:
            if self.leader is not None:
                raise
        return self._leader_or_why()

    def _leader_or_why(self) -> int:
        return self._number(lib.qrt_cluster_leader, "uint16_t")

    # --- clients ---

    def client(self) -> Client:
        """A client with its own id, links and session; see :class:`quorate.Client`."""
        return self._client(self, self._number(lib.qrt_client_new, "uint16_t"))

    def load(self, workload: Workload | None = None, *, wait: bool = True, **fields: Any) -> LoadReport:
        """Starts a workload's clients and, with `wait`, runs until they are done.

        ``c.load(clients=4)`` is short for a Workload with these fields. The report covers all workloads so
        far.
        """
        workload = quorate.Workload(**fields) if workload is None else workload
        if wait:
            workload.must_end()
        self._call(lib.qrt_cluster_load, encode(workload.to_json()))
        warn()
        if wait:
            self._run(NEVER, b"idle")
        return self.load_report()

    def stop_load(self) -> LoadReport:
        """Tells every client of a workload to stop after its current operation."""
        self._call(lib.qrt_cluster_load_stop)
        return self.load_report()

    def load_report(self) -> LoadReport:
        """The results of all clients so far."""
        return quorate.LoadReport.from_report(self._handle.json(lib.qrt_cluster_load_report))

    def __repr__(self) -> str:
        if self._handle.closed:
            return f"<Cluster {self._title}, closed>"
        return f"<Cluster {self._title}, at {self.now:.6g} s, {self.status().headline}>"

    def _repr_html_(self) -> str:
        closed = self._handle.closed
        return report_html("text", {"text": repr(self)}) if closed else self.status()._repr_html_()
