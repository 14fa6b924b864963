"""The classes of ``cluster.aio`` and ``client.aio``: awaitable forms of the calls that wait
(:mod:`quorate.aio`)."""

from __future__ import annotations

import asyncio
import functools
from collections.abc import Awaitable, Callable, Coroutine, Iterable
from typing import TYPE_CHECKING, Any, Concatenate, TypeVar, cast, overload

from quorate._bridge.convert import NodeName, whole
from quorate._bridge.ffi import NEVER, Seconds, checked_wait, ffi, lib, to_seconds
from quorate._cluster.blocking import block_later
from quorate._cluster.client import Client, Operations, Value
from quorate._cluster.event_loop import Turns, close, until_done
from quorate._cluster.key_transactions import AwaitableKeyTransaction, transact_later
from quorate._cluster.locking import enterable
from quorate._cluster.locks import Lock
from quorate._cluster.pending import Pending, all_committed
from quorate._cluster.versioned import Siblings, VersionedClient
from quorate._cluster.workload import Workload
from quorate.errors import QuorateError

if TYPE_CHECKING:
    from typing import Unpack

    from quorate._cluster.cluster import Cluster, Nodes, Work
    from quorate._deploy.remote import Remote
    from quorate._results.results import CheckResult, Committed, Elected, LoadReport, Transaction
    from quorate._runs.campaigns import Campaign, CampaignResult
    from quorate.types import WorkloadFields

T = TypeVar("T")
STEPS = 5000  # events of a simulated cluster in one turn


class AwaitableCluster:
    """The awaitable forms of a cluster's methods that wait. Arguments, results and errors are those of the
    cluster's method with the same name.
    """

    __slots__ = ("_cluster", "_turns")

    def __init__(self, cluster: Cluster) -> None:
        self._cluster = cluster
        self._turns = Turns(cluster)

    async def _run(self, until: int, condition: Any) -> None:
        await self._turns.call(lib.qrt_cluster_run, until, condition)

    async def run(self, seconds: Seconds) -> None:
        """Runs the cluster for that time."""
        await self._run(self._cluster._run_deadline(seconds), ffi.NULL)

    async def run_until(
        self,
        condition: str | Callable[[Cluster], object] | Callable[[], object],
        timeout: Seconds | None = None,
        *,
        every: Seconds = 0.01,
    ) -> None:
        """Runs until the condition holds."""
        for run in self._cluster._runs_until(condition, timeout, every):
            await self._run(*run)

    async def step(self, count: int = 1) -> int:
        """Runs `count` events of a simulated cluster. Returns how many ran."""
        count = whole("step takes a number of events", count)
        done = 0
        while True:
            made = self._cluster.step(min(count - done, STEPS))
            done += made
            await asyncio.sleep(0)
            if not made or done >= count:
                return done

    async def wait_leader(self, timeout: Seconds | None = None, other_than: NodeName | None = None) -> int:
        """Runs until there is a leader, and returns its id. With `other_than`, waits for a
        different leader.
        """
        return await self._number(lib.qrt_cluster_wait_leader, timeout, self._cluster._id(other_than))

    async def propose(
        self, value: Value, node: NodeName | None = None, timeout: Seconds | None = None
    ) -> Committed:
        """Proposes a value and waits until it is committed."""
        checked_wait(timeout)
        return await self._cluster.propose_later(value, node).aio.result(timeout)

    async def propose_many(
        self, values: Iterable[Value], node: NodeName | None = None, timeout: Seconds | None = None
    ) -> list[Committed]:
        """Proposes all values at once and waits until each has ended. Returns the results in the order of the
        values."""
        checked_wait(timeout)
        everything = self._cluster._start_proposals(values, node)
        deadline = self._cluster._deadline(timeout)
        outcomes: list[Committed | QuorateError] = []
        for pending in everything:
            try:
                outcomes.append(await pending.aio.await_until(deadline))
            except QuorateError as error:
                outcomes.append(error)
        return all_committed(outcomes)

    async def elect(self, node: NodeName | None = None, timeout: Seconds | None = None) -> Elected:
        """Requests an election and waits until the node knows the leader."""
        checked_wait(timeout)
        return await self._cluster.elect_later(node).aio.result(timeout)

    async def transfer(self, to: NodeName | None = None, timeout: Seconds | None = None) -> int:
        """Transfers leadership and waits until there is a leader. Returns the new leader's id."""
        return await self._number(lib.qrt_cluster_transfer, timeout, self._cluster._id(to))

    async def checkpoint(self, timeout: Seconds | None = None) -> int:
        """Makes every running node save what it has applied. Returns the last log index that all have
        saved."""
        return await self._number(lib.qrt_cluster_checkpoint, timeout, ctype="uint64_t *")

    async def add(self, timeout: Seconds | None = None) -> int:
        """Starts the next node and adds it as a learner. Returns its id."""
        return await self._change(lib.QRT_CHANGE_ADD, (), timeout)

    async def promote(self, *nodes: Nodes, timeout: Seconds | None = None) -> None:
        """Gives learners a vote, as soon as they have caught up."""
        await self._change(lib.QRT_CHANGE_PROMOTE, nodes, timeout)

    async def remove(self, *nodes: Nodes, timeout: Seconds | None = None) -> None:
        """Removes members permanently."""
        await self._change(lib.QRT_CHANGE_REMOVE, nodes, timeout)

    async def _change(self, what: int, nodes: tuple[Nodes, ...], timeout: Seconds | None) -> int:
        return await self._number(lib.qrt_cluster_change, timeout, what, *self._cluster._ids(nodes))

    async def _number(
        self, function: Any, timeout: Seconds | None, *args: Any, ctype: str = "uint16_t *"
    ) -> int:
        await self._turns.call(function, *args, self._cluster._deadline(timeout), place := ffi.new(ctype))
        return int(place[0])

    async def load(self, workload: Workload | None = None, **fields: Unpack[WorkloadFields]) -> LoadReport:
        """Starts a workload's clients and waits until they are done."""
        self._cluster._start_load(workload, fields, True)
        await self._run(NEVER, b"loaded")
        return self._cluster.load_report()

    async def transaction(
        self,
        work: Work,
        *,
        refuse: Nodes = (),
        read_only: Nodes = (),
        coordinator: NodeName | None = None,
        timeout: Seconds | None = None,
    ) -> Transaction:
        """Runs a transaction: all participants commit, or no participant does."""
        checked_wait(timeout)
        start = self._cluster.transaction_later
        return await start(work, refuse=refuse, read_only=read_only, coordinator=coordinator).aio.result(
            timeout
        )

    async def check(self, seconds: Seconds = 60.0, memory: int = 0) -> CheckResult:
        """Checks the run so far."""
        c = self._cluster
        await self._turns.judge(lambda: c._more(lib.qrt_cluster_check, to_seconds(seconds), memory))
        return c._check_result()

    async def close(self) -> None:
        """Frees the cluster; waits for its processes on another thread."""
        await close(self._cluster)


class _Awaiting(Operations):
    """The driver for asyncio: each operation starts its request, and returns a coroutine for the result."""

    def __init__(self, client: Client) -> None:
        self._client = client

    def _as_client(self) -> Client:
        return self._client

    def _finish(self, timeout: Seconds | None, pending: Pending[Any]) -> Any:
        return pending.aio.result(timeout)

    def _block(self, pending: Pending[Any]) -> Any:
        return block_later(pending)


def _awaitable[**P, T](
    operation: Callable[Concatenate[Any, P], T],
) -> Callable[Concatenate[Any, P], Coroutine[Any, Any, T]]:
    """The operation as a coroutine method, with its signature and its docstring."""

    @functools.wraps(operation)
    async def awaited(self: AwaitableOperations, /, *args: P.args, **named: P.kwargs) -> T:
        return await cast("Awaitable[T]", operation(_Awaiting(self._client), *args, **named))

    return awaited


class AwaitableOperations:
    """The awaitable operations that a client and a connection share."""

    _client: Client

    get = _awaitable(Operations.get)
    get_bytes = _awaitable(Operations.get_bytes)
    put = _awaitable(Operations.put)
    append = _awaitable(Operations.append)
    cas = _awaitable(Operations.cas)
    scan = _awaitable(Operations.scan)
    wait = _awaitable(Operations.wait)
    locks = _awaitable(Operations.locks)
    read = _awaitable(Operations.read)
    write = _awaitable(Operations.write)
    acquire = _awaitable(Operations.acquire)
    release = _awaitable(Operations.release)
    get_many = _awaitable(Operations.get_many)
    call = _awaitable(Operations.call)
    _lock = _awaitable(Operations.lock)

    if TYPE_CHECKING:  # _awaitable keeps only the first overload

        @overload
        async def delete(
            self, key: Value, timeout: Seconds | None = None, *, token: int | None = None
        ) -> bool: ...
        @overload
        async def delete(
            self, *, prefix: Value, timeout: Seconds | None = None, token: int | None = None
        ) -> int: ...
        async def delete(self, *args: Any, **named: Any) -> int: ...
    else:
        delete = _awaitable(Operations.delete)

    @enterable
    async def lock(self, name: Value, ttl: Seconds = 10, timeout: Seconds | None = None) -> Lock:
        """Takes a lock that expires. Await it, or write ``async with client.aio.lock("leader") as lock``."""
        return await self._lock(name, ttl, timeout)

    async def transact(
        self, work: Callable[[AwaitableKeyTransaction], Awaitable[T]], timeout: Seconds | None = None
    ) -> T:
        """Runs ``await work(t)`` in a transaction, again after each conflict; ``await t.get(key)`` reads."""
        return await transact_later(self._client, work, timeout)


class AwaitableClient(AwaitableOperations):
    """The operations of a client. Arguments, results and errors are those of the client's method with the
    same name."""

    def __init__(self, client: Client) -> None:
        self._client = client

    add = _awaitable(Client.add)


class AwaitableVersionedClient(AwaitableClient):
    """The operations of a :class:`~quorate.VersionedClient`."""

    _client: VersionedClient

    put = _awaitable(VersionedClient.put)  # type: ignore[arg-type]

    async def get(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str = "", read: str | None = None
    ) -> Siblings:
        """Reads all concurrent values of a key."""
        checked_wait(timeout)
        sent = self._client.start("get", key, context=context, read=read)
        return self._client._merged(await sent.aio.result(timeout))

    async def delete(  # type: ignore[override]
        self, key: Value, timeout: Seconds | None = None, *, context: str | None = None
    ) -> Siblings:
        """Removes the values that `context` covers. None reads the key first."""
        checked_wait(timeout)
        if context is None:
            context = (await self._client.start("get", key).aio.result(timeout)).context
        return cast("Siblings", await self._client.start("delete", key, context=context).aio.result(timeout))


class AwaitableRemote(AwaitableOperations, AwaitableCluster):
    """The awaitable forms of a connection's operations, and of its methods as a cluster. Tasks can share
    them."""

    def __init__(self, remote: Remote) -> None:
        super().__init__(remote)
        self._client = remote._as_client()


class AwaitableCampaign:
    """The awaitable form of :meth:`quorate.Campaign.run`."""

    def __init__(self, campaign: Campaign) -> None:
        self._campaign = campaign

    async def run(self) -> CampaignResult:
        """Runs every seed on the campaign's threads, and returns the result."""
        if self._campaign._user_runs:  # user code must be called on this thread
            for _ in self._campaign.steps():
                await asyncio.sleep(0)
            return self._campaign._result()
        handle = self._campaign._handle
        done, total = ffi.new("uint64_t *"), ffi.new("uint64_t *")
        await until_done(handle, True, lambda: handle.more(lib.qrt_campaign_run, done, total))
        return self._campaign._result()
