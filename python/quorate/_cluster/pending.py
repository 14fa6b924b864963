"""Proposals and operations that are in progress, and the conversion of their results."""

from __future__ import annotations

import threading
from collections.abc import Callable, Generator
from contextlib import nullcontext, suppress
from functools import partial
from typing import TYPE_CHECKING, Any, Generic, TypeVar

import quorate
from quorate._bridge.ffi import NOTHING, Finalized, Seconds, bytes_at, error_of, ffi, lib, status_name, to_ns
from quorate._bridge.progress import Progress
from quorate.errors import NotFoundError, QuorateError, UnknownOutcome

if TYPE_CHECKING:
    from quorate._cluster.client import Client
    from quorate._cluster.cluster import Cluster
    from quorate._results.results import Committed, Elected, Transaction

T = TypeVar("T")
Convert = Callable[[Any, QuorateError | None], T]  # takes a qrt_result, and its error if it failed


def _fetch_abandoned(cluster: Cluster) -> None:
    """The core keeps an answer until it is fetched. Two tries for each new request let the queue shrink."""
    for _ in range(2):
        with suppress(IndexError, QuorateError):
            ticket = cluster._abandoned.popleft()
            if cluster._handle.call(lib.qrt_cluster_result, ticket, ffi.new("qrt_result *")) == lib.QRT_MORE:
                cluster._abandoned.append(ticket)


class Pending(Finalized, Generic[T]):
    """A request to the cluster that may not have an answer yet, similar to a future.

    :meth:`result` runs the cluster until the answer arrives. ``await pending`` also waits for the answer, but
    lets the other tasks of the event loop run. Both forms raise the same errors as the blocking call. After a
    timeout you can wait again, because an unknown outcome may become known.
    """

    __slots__ = ("_client", "_cluster", "_convert", "_error", "_rollbacks", "_value", "ticket")

    def __init__(
        self, cluster: Cluster, ticket: int, convert: Convert[T], client: Client | None = None
    ) -> None:
        self.ticket = ticket
        self._cluster = cluster
        self._client = client  # a dropped client is closed, which would end its wait
        self._convert = convert
        self._value: list[T] = []  # empty until it has succeeded
        self._error: QuorateError | None = None
        self._rollbacks = cluster._rollbacks
        # A simulation must not depend on the collector.
        self._finalize = partial(cluster._abandoned.append, ticket) if cluster._live else NOTHING
        if cluster._abandoned:
            _fetch_abandoned(cluster)

    def _poll(self, function: Any, *args: Any) -> bool:
        """Asks the core for the result, and stores it. Returns whether there is a result."""
        result = ffi.new("qrt_result *")
        own = self._cluster._user_code
        with own.called() if own else nullcontext(), self._cluster._handle.held() as pointer:
            status = function(pointer, self.ticket, *args, result)
            if status == lib.QRT_ENOTFOUND and self._error:  # the core keeps only its latest results
                return True
            if status < 0:
                raise error_of(status, pointer)
            if status == lib.QRT_OK:
                self._store(result, error_of(result.status, pointer) if result.status < 0 else None)
        return bool(status == lib.QRT_OK)

    def _store(self, result: Any, error: QuorateError | None) -> None:
        try:
            self._value = [self._convert(result, error)]
            self._error, self._finalize = None, NOTHING
        except QuorateError as raised:
            self._error = raised

    def _follow_rollback(self) -> None:
        """A rollback may have undone the stored result. It stays only if the core cannot be asked again."""
        if self._rollbacks != self._cluster._rollbacks:
            self._rollbacks = self._cluster._rollbacks
            with suppress(QuorateError):
                self._cluster._call(lib.qrt_cluster_result, self.ticket, ffi.new("qrt_result *"))
                self._value, self._error = [], None
                self._poll(lib.qrt_cluster_result)

    @property
    def done(self) -> bool:
        """Whether the request has ended. This does not run the cluster."""
        self._follow_rollback()
        return bool(self._value) or self._poll(lib.qrt_cluster_result)

    def result(self, timeout: Seconds | None = None) -> T:
        """Runs the cluster until the request has ended, and returns its result.

        Args:
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`. If you
                pass a longer time than that option, the client keeps resending its request for the longer
                time.
        """
        self._follow_rollback()
        if self._value:
            return self._value[0]
        return self.await_until(self._deadline(timeout))

    def _deadline(self, timeout: Seconds | None) -> int:
        """The end of a wait. A client gets as much time for its operation."""
        self._follow_rollback()
        if timeout is not None and not self._value and (wait := to_ns(timeout)) > self._cluster._timeout_ns:
            with suppress(NotFoundError):  # it has ended long ago
                self._cluster._call(lib.qrt_cluster_extend, self.ticket, wait)
        return self._cluster._deadline(timeout)

    def await_until(self, deadline_ns: int) -> T:
        """Waits like :meth:`result`, but until an absolute time.

        Args:
            deadline_ns: The time at which the wait ends, in nanoseconds since the run began.
        """
        self._follow_rollback()
        cluster = self._cluster
        if cluster._live and not self._value and threading.current_thread() is not threading.main_thread():
            # Only the main thread needs slices, for Ctrl-C.
            self._poll(lib.qrt_cluster_await_for, max(deadline_ns - cluster._now_ns(), 0))
            return self._outcome()
        with cluster._exclusive():
            while not self._value and not self._poll(lib.qrt_cluster_await, deadline_ns):
                pass
        return self._outcome()

    def _outcome(self) -> T:
        if self._value:
            return self._value[0]
        assert self._error is not None
        raise self._error

    @property
    def aio(self) -> AwaitablePending[T]:
        """Provides ``await pending.aio.result(timeout)``. ``await pending`` uses the default timeout."""
        return AwaitablePending(self)

    def __await__(self) -> Generator[Any, None, T]:
        return self.aio.result().__await__()

    def __repr__(self) -> str:
        self._follow_rollback()
        state = f": {self._value[0]}" if self._value else f" raised {self._error}" if self._error else ""
        return f"<Pending {self.ticket}{state}>"


class AwaitablePending(Generic[T]):
    """The awaitable forms of the methods of a Pending; see :mod:`quorate.aio`."""

    __slots__ = ("_pending",)

    def __init__(self, pending: Pending[T]) -> None:
        self._pending = pending

    async def result(self, timeout: Seconds | None = None) -> T:
        """Waits until the request has ended, and returns its result."""
        return await self.await_until(self._pending._deadline(timeout))

    async def await_until(self, deadline_ns: int) -> T:
        """Like :meth:`result`, with a deadline in nanoseconds of the cluster's time."""
        from quorate._cluster.event_loop import STEP_NS, Turns

        p = self._pending
        turns = Turns(p._cluster)
        if turns.live:
            if not p._value:
                await turns.reach(deadline_ns, lambda end: not p._poll(lib.qrt_cluster_await, end), p.ticket)
            return p._outcome()
        while not p.done and (now := p._cluster._now_ns()) < deadline_ns:
            await turns.turn(p.ticket, min(now + STEP_NS, deadline_ns), lambda: p.done)
        return p.await_until(deadline_ns)


class PendingTransaction(Pending["Transaction"]):
    """A transaction that may not be decided yet. If its coordinator crashed, the result lists the blocked
    nodes.
    """

    __slots__ = ("_last",)

    def __init__(self, cluster: Cluster, ticket: int) -> None:
        super().__init__(cluster, ticket, self._convert_result)
        self._last: Transaction | None = None

    def _report(self) -> Transaction:
        """The core keeps only its latest results. After that, the last report stays if it has a decision."""
        try:
            report = self._cluster._transaction_result(self.ticket)
        except NotFoundError:
            if self._last is None:
                raise
            return self._last
        self._last = None if report.outcome == "unknown" else report
        return report

    def _poll(self, function: Any, *args: Any) -> bool:
        with suppress(NotFoundError) if self._last is not None else nullcontext():
            return super()._poll(function, *args)
        self._value = [self._report()]
        return True

    def _convert_result(self, _: Any, error: QuorateError | None) -> Transaction:
        if error is not None:
            raise error
        return self._report()

    def _outcome(self) -> Transaction:
        if isinstance(self._error, UnknownOutcome):
            return self._report()
        return super()._outcome()

    def await_until(self, deadline_ns: int) -> Transaction:
        """Like `result`, with an absolute deadline in nanoseconds."""
        cluster = self._cluster
        with cluster._handle.held(), Progress("transaction") as progress, suppress(NotFoundError):
            turns = 0
            while cluster._call(lib.qrt_cluster_transaction_await, self.ticket, deadline_ns) == lib.QRT_MORE:
                turns += 1
                progress.update(turns * 0.02)
        return self._report()


def all_committed(outcomes: list[Committed | QuorateError]) -> list[Committed]:
    """The outcomes of `propose_many`. If one failed, raises its error, which says whether others were
    committed."""
    done = [one for one in outcomes if not isinstance(one, QuorateError)]
    failed = [one for one in outcomes if isinstance(one, QuorateError)]
    if not failed:
        return done
    error = failed[0]
    if done:
        text = f"{len(done)} of {len(outcomes)} values were committed, the others were not: {error}"
        error = type(error)(text)
    error.outcomes = tuple(outcomes)
    raise error


def committed(result: Any, error: QuorateError | None) -> Committed:
    """Converts the result of a proposal that was executed, whatever its answer. Otherwise
    raises the error.
    """
    if error is not None and result.status not in (lib.QRT_ECAS, lib.QRT_ENOTFOUND):
        raise error
    answer = bytes_at(result.data, result.size)
    latency = result.latency_ns / 1e9
    return quorate.Committed(
        result.index, result.term, latency, result.node, answer, status_name(result.status)
    )


def worded(cluster: Cluster, ticket: int, result: Any, error: QuorateError | None) -> Committed:
    """The same, with what the protocol says of it."""
    made = committed(result, error)
    vars(made).update(cluster._handle.json(lib.qrt_cluster_outcome, ticket))
    return made


def elected(result: Any, error: QuorateError | None) -> Elected:
    """Converts the result of an election, or raises its error."""
    if error is not None:
        raise error
    return quorate.Elected(result.leader, result.term, result.latency_ns / 1e9, result.node)
