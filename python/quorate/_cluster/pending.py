"""Proposals and operations that are in progress, and the conversion of their results."""

from __future__ import annotations

import threading
from collections.abc import Callable, Generator
from functools import partial
from typing import TYPE_CHECKING, Any, TypeVar

import quorate
from quorate._bridge.ffi import NOTHING, Finalized, Seconds, bytes_at, error_of, ffi, lib, status_name, to_ns
from quorate.errors import QuorateError, UnknownOutcome

if TYPE_CHECKING:
    from quorate._cluster.client import Client
    from quorate._cluster.cluster import Cluster
    from quorate._results.results import Committed, Elected, Transaction

T = TypeVar("T")
Convert = Callable[[Any, QuorateError | None], T]  # takes a qrt_result, and its error if it failed


class Pending[T](Finalized):
    """A request to the cluster that may not have an answer yet, similar to a future.

    :meth:`result` runs the cluster until the answer arrives. ``await pending`` also waits for the answer, but
    lets the other tasks of the event loop run. Both forms raise the same errors as the blocking call. After a
    timeout you can wait again, because an unknown outcome may become known.
    """

    __slots__ = ("_client", "_cluster", "_convert", "_kept", "ticket")

    def __init__(
        self, cluster: Cluster, ticket: int, convert: Convert[T], client: Client | None = None
    ) -> None:
        self.ticket = ticket
        self._cluster = cluster
        self._client = client  # a dropped client is closed, which would end its wait
        self._convert = convert
        self._kept: list[T | QuorateError] = []  # the last outcome, which outlives the core's record
        self._finalize = partial(cluster._abandoned.append, ticket) if cluster._live else NOTHING
        if cluster._abandoned:
            with cluster._handle.held() as pointer:
                while cluster._abandoned:
                    lib.qrt_cluster_abandon(pointer, cluster._abandoned.pop())

    def _stands(self) -> bool:
        return bool(self._kept) and not lib.qrt_cluster_outdated(self._cluster._pointer, self.ticket)

    def _poll(self, function: Any, *args: Any) -> bool:
        """Asks the core for the outcome, and keeps it. Returns whether there is one."""
        if self._stands():
            return True
        result, pointer = ffi.new("qrt_result *"), self._cluster._handle.pointer
        if (status := lib.qrt_hold(pointer)) < 0:  # `held()` is too slow for every request
            raise error_of(status, pointer)
        error = None
        try:
            if self._cluster._call(function, self.ticket, *args, result) == lib.QRT_MORE:
                return False
            error = error_of(result.status, pointer) if result.status < 0 else None
            try:
                self._kept, self._finalize = [self._convert(result, error)], NOTHING
            except QuorateError as raised:
                self._kept = [raised]
        finally:
            lib.qrt_release(pointer)
            if self._cluster._user_code is not None:  # a wait raises the error; `done` does not
                self._cluster._print_raised(error if args else None)
        return True

    @property
    def done(self) -> bool:
        """Whether the request has ended. This does not run the cluster."""
        return self._poll(lib.qrt_cluster_result)

    def result(self, timeout: Seconds | None = None) -> T:
        """Runs the cluster until the request has ended, and returns its result.

        Args:
            timeout: The longest time to wait, in seconds. None uses the cluster's option `timeout`. If you
                pass a longer time than that option, the client keeps resending its request for the longer
                time.
        """
        return self.await_until(self._deadline(timeout))

    def _deadline(self, timeout: Seconds | None) -> int:
        """The end of a wait. A client gets as much time for its operation."""
        if self._stands():
            return 0
        try:
            deadline = self._cluster._deadline(timeout)
        except QuorateError:
            if self.done:  # so it needs no valid timeout
                return 0
            raise
        if timeout is not None:
            self._cluster._call(lib.qrt_cluster_extend, self.ticket, to_ns(timeout))
        return deadline

    def await_until(self, deadline_ns: int) -> T:
        """Waits like :meth:`result`, but until an absolute time.

        Args:
            deadline_ns: The time at which the wait ends, in nanoseconds since the run began.
        """
        cluster = self._cluster
        if self._stands():
            return self._outcome()
        if cluster._live and threading.current_thread() is not threading.main_thread():
            # Only the main thread needs slices, for Ctrl-C.
            self._poll(lib.qrt_cluster_await_for, max(deadline_ns - cluster._now_ns(), 0))
            return self._outcome()
        with cluster._exclusive():
            while not self._poll(lib.qrt_cluster_await, deadline_ns):
                pass
        return self._outcome()

    async def _await_later(self, deadline_ns: int) -> T:
        from quorate._cluster.event_loop import Turns

        if not self.done:
            poll = partial(self._poll, lib.qrt_cluster_await, deadline_ns)
            await Turns(self._cluster).reach(lambda: not poll(), self, deadline_ns)
        return self._outcome()

    def _outcome(self) -> T:
        if isinstance(outcome := self._kept[0], QuorateError):
            raise outcome
        return outcome

    @property
    def aio(self) -> AwaitablePending[T]:
        """Provides ``await pending.aio.result(timeout)``. ``await pending`` uses the default timeout."""
        return AwaitablePending(self)

    def __await__(self) -> Generator[Any, None, T]:
        return self.aio.result().__await__()

    def __repr__(self) -> str:
        if not (self._kept and self.done):
            return f"<Pending {self.ticket}>"
        how = " raised" if isinstance(self._kept[0], QuorateError) else ":"
        return f"<Pending {self.ticket}{how} {self._kept[0]}>"


class AwaitablePending[T]:
    """The awaitable forms of the methods of a Pending; see :mod:`quorate.aio`."""

    __slots__ = ("_pending",)

    def __init__(self, pending: Pending[T]) -> None:
        self._pending = pending

    async def result(self, timeout: Seconds | None = None) -> T:
        """Waits until the request has ended, and returns its result."""
        return await self.await_until(self._pending._deadline(timeout))

    async def await_until(self, deadline_ns: int) -> T:
        """Like :meth:`result`, with a deadline in nanoseconds of the cluster's time."""
        return await self._pending._await_later(deadline_ns)


class Answered(Pending[T]):
    """A result that needs no request."""

    __slots__ = ()

    def __init__(self, cluster: Cluster, result: T) -> None:
        super().__init__(cluster, 0, lambda *_: result)
        self._kept, self._finalize = [result], NOTHING

    def _stands(self) -> bool:
        return True


class PendingTransaction(Pending["Transaction"]):
    """A transaction that may not be decided yet. If its coordinator crashed, the result lists the blocked
    nodes.
    """

    __slots__ = ()

    def __init__(self, cluster: Cluster, ticket: int) -> None:
        super().__init__(cluster, ticket, partial(_reported, cluster, ticket))

    def _stands(self) -> bool:
        return super()._stands() and getattr(self._kept[0], "outcome", None) != "unknown"

    def _waits(self, deadline_ns: int) -> bool:
        if self._stands():
            return False
        with self._cluster._handle.held():
            if self._cluster._more(lib.qrt_cluster_transaction_await, self.ticket, deadline_ns):
                return True
            self._kept = [self._convert(None, None)]
        return False

    def await_until(self, deadline_ns: int) -> Transaction:
        """Like `result`, with an absolute deadline in nanoseconds."""
        while self._waits(deadline_ns):
            pass
        return self._outcome()

    async def _await_later(self, deadline_ns: int) -> Transaction:
        from quorate._cluster.event_loop import Turns

        await Turns(self._cluster).reach(partial(self._waits, deadline_ns))
        return self._outcome()


def _reported(cluster: Cluster, ticket: int, _: Any, error: QuorateError | None) -> Transaction:
    if error is not None and not isinstance(error, UnknownOutcome):
        raise error
    return quorate.Transaction.from_report(cluster._handle.json(lib.qrt_cluster_transaction, ticket))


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


def elected(cluster: Cluster, ticket: int, result: Any, error: QuorateError | None) -> Elected:
    """Converts the result of an election, or raises its error."""
    if error is not None:
        raise error
    made = quorate.Elected(result.leader, result.term, result.latency_ns / 1e9, result.node)
    if "crashed" in cluster._handle.json(lib.qrt_cluster_outcome, ticket):
        vars(made)["crashed"] = True
    return made
