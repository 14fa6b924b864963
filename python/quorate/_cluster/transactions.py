"""Transactions of a protocol of atomic commit."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import TYPE_CHECKING, Any

import quorate
from quorate._bridge.ffi import Seconds, encode, ffi, lib
from quorate._bridge.convert import ClusterBase, node_id
from quorate.errors import QuorateError, UnknownOutcome
from quorate._cluster.pending import Pending
from quorate._bridge.progress import Progress

if TYPE_CHECKING:
    from quorate._results.results import Transaction

Work = Mapping[int, str | bytes] | Iterable[int]


class Transactions(ClusterBase):
    """The methods of a cluster that runs two-phase commit or a similar protocol."""

    def transaction(
        self,
        work: Work,
        *,
        refuse: Iterable[int] = (),
        read_only: Iterable[int] = (),
        coordinator: int | None = None,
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
        refuse: Iterable[int] = (),
        read_only: Iterable[int] = (),
        coordinator: int | None = None,
    ) -> Pending[Transaction]:
        """Starts a transaction without waiting; ``result()`` or ``await`` gets the outcome."""
        return PendingTransaction(self, self._begin(work, refuse, read_only, coordinator))

    def _transaction(self, ticket: int) -> Transaction:
        return quorate.Transaction.from_report(self._handle.json(lib.qrt_cluster_transaction, ticket))

    def _begin(
        self, work: Work, refuse: Iterable[int], read_only: Iterable[int], coordinator: int | None
    ) -> int:
        votes = {node_id(n): lib.QRT_VOTE_NO for n in refuse}
        votes.update({node_id(n): lib.QRT_VOTE_READ_ONLY for n in read_only})
        given = work if isinstance(work, Mapping) else dict.fromkeys(work, b"")
        parts = {node_id(n): encode(what) for n, what in given.items()}
        parts.update({n: b"" for n in votes if n not in parts})
        kept = [
            (n, votes.get(n, lib.QRT_VOTE_YES), ffi.new("uint8_t[]", what), len(what))
            for n, what in parts.items()
        ]
        ticket = ffi.new("uint64_t *")
        array = ffi.new("qrt_participant[]", kept)
        self._call(lib.qrt_cluster_transact, node_id(coordinator), array, len(kept), ticket)
        return int(ticket[0])


class PendingTransaction(Pending["Transaction"]):
    """A transaction that may not be decided yet. If its coordinator crashed, the result says who waits."""

    __slots__ = ()
    _cluster: Transactions

    def __init__(self, cluster: Transactions, ticket: int) -> None:
        super().__init__(cluster, ticket, self._told)

    def _told(self, _: Any, error: QuorateError | None) -> Transaction:
        if error is not None:
            raise error
        return self._cluster._transaction(self.ticket)

    def _outcome(self) -> Transaction:
        if isinstance(self._error, UnknownOutcome):
            return self._cluster._transaction(self.ticket)
        return super()._outcome()

    def await_until(self, deadline_ns: int) -> Transaction:
        """Like `result`, with an absolute deadline in nanoseconds."""
        cluster = self._cluster
        with cluster._handle.held(), Progress("transaction") as progress:
            turns = 0
            while cluster._call(lib.qrt_cluster_transaction_await, self.ticket, deadline_ns) == lib.QRT_MORE:
                turns += 1
                progress.update(turns * 0.02)
        return cluster._transaction(self.ticket)
