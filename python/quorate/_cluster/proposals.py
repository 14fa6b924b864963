"""Proposals, elections and transfers of leadership."""

from __future__ import annotations

from collections.abc import Iterable
from typing import TYPE_CHECKING

from quorate._bridge.ffi import Seconds, encode, ffi, lib
from quorate._bridge.convert import ClusterBase, node_id, several
from quorate.errors import QuorateError
from quorate._cluster.pending import Pending, committed, elected
from quorate._bridge.progress import Progress

if TYPE_CHECKING:
    from quorate._results.results import Committed, Elected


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


class Proposals(ClusterBase):
    """Requests to a cluster's protocol."""

    def propose(
        self, value: str | bytes, node: int | None = None, timeout: Seconds | None = None
    ) -> Committed:
        """Proposes a value (at `node`, or at the leader as soon as there is one) and runs until it is
        committed.

        Raises NoLeaderError (never proposed), NotLeaderError (`node` does not lead), NodeDownError,
        FailedError (certainly not committed), UnknownOutcome (may be committed, now or later), TooLargeError.
        """
        return self.propose_later(value, node).result(timeout)

    def propose_later(self, value: str | bytes, node: int | None = None) -> Pending[Committed]:
        """Proposes without waiting; ``result()`` or ``await`` gets the outcome."""
        data = encode(value)
        ticket = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_propose, node_id(node), data, len(data), ticket)
        return Pending(self, int(ticket[0]), committed)

    def propose_many(
        self, values: Iterable[str | bytes], node: int | None = None, timeout: Seconds | None = None
    ) -> list[Committed]:
        """Proposes all values at once and runs until each has ended. Returns the results in the order of the
        values.

        If one value cannot be proposed, no value is proposed. If values fail later, this raises the error of
        the first failure after all have ended. `error.outcomes` then has the outcome of each value, a
        :class:`Committed` or an error. `timeout` counts from the call.
        """
        pending = self._propose_all(values, node)
        deadline = self._deadline(timeout)
        outcomes: list[Committed | QuorateError] = []
        with self._alone(), Progress("propose", len(pending), "values") as progress:
            for i, one in enumerate(pending):
                try:
                    outcomes.append(one.await_until(deadline))
                except QuorateError as error:
                    outcomes.append(error)
                progress.update(i + 1)
        return all_committed(outcomes)

    def _propose_all(self, values: Iterable[str | bytes], node: int | None) -> list[Pending[Committed]]:
        data = [encode(value) for value in several("propose_many takes a list of values", values)]
        first = ffi.new("uint64_t *")
        sizes = ffi.new("uint32_t[]", [len(d) for d in data])
        self._call(lib.qrt_cluster_propose_many, node_id(node), b"".join(data), sizes, len(data), first)
        return [Pending(self, int(first[0]) + i, committed) for i in range(len(data))]

    def elect(self, node: int | None = None, timeout: Seconds | None = None) -> Elected:
        """Requests an election at `node` (default: any running node) and runs until that node knows the
        leader.

        Raises the errors of `propose`, and UnsupportedError if the protocol has no elections to request; the
        message names the protocols that have.
        """
        return self.elect_later(node).result(timeout)

    def elect_later(self, node: int | None = None) -> Pending[Elected]:
        """Requests an election without waiting; ``result()`` or ``await`` gets the outcome."""
        ticket = ffi.new("uint64_t *")
        self._call(lib.qrt_cluster_elect, node_id(node), ticket)
        return Pending(self, int(ticket[0]), elected)

    def transfer(self, to: int | None = None, timeout: Seconds | None = None) -> int:
        """Transfers leadership to node `to` (default: the node that can take over first) and runs until there
        is a leader. Returns the new leader's id.

        The leader takes no proposals until that node has its whole log. If this takes longer than an election
        timeout, the leader cancels the transfer and continues. Raises FailedError if the transfer was
        cancelled or another node was elected; NodeDownError, NoLeaderError; UnsupportedError if the protocol
        cannot transfer leadership.
        """
        return self._transfer(node_id(to), self._deadline(timeout))

    def _transfer(self, to: int, deadline: int) -> int:
        leader = ffi.new("uint16_t *")
        with self._handle.held():
            while self._call(lib.qrt_cluster_transfer, to, deadline, leader) == lib.QRT_MORE:
                pass
        return int(leader[0])
