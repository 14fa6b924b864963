"""This module makes Quorate's blocking calls awaitable with asyncio. Put ``aio.`` before the name of a call.

An awaitable call has the same arguments, results and errors as the blocking call. It does not block the event
loop, so a notebook stays responsive. A live cluster runs by itself while the task sleeps. A simulated
cluster runs in batches of about a thousand events, and the batches are the same in every run. Work that
cannot be split runs on another thread. This applies to creating and closing a cluster, and to `bench`,
`compare`, `sweep` and `twice`.

Cancelling a task only ends its wait. The cluster stays usable, and a proposal that was already made may still
be committed. Several tasks may wait for one cluster at the same time. In a simulation they then take
turns of one millisecond, so a wait may end late by two milliseconds for each other task. A request may
end within its first turn: to make requests overlap, send them with `propose_later` or `start`, then await.

Example:
    >>> async with q.aio.cluster("raft", nodes=5, runtime="live", transport="tcp") as c:
    ...     await c.aio.wait_leader()
    ...     await c.aio.propose("x = 1")
    ...     await c.client().aio.put("k", "v")
    ...     print(await c.aio.check())
"""

from __future__ import annotations

import asyncio
import functools
import inspect
import os
import sys
from collections.abc import Awaitable, Callable, Coroutine, Generator, Iterable, Mapping
from concurrent.futures import Executor
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from quorate._bench import benchmarks
from quorate._bridge import boundary
from quorate._bridge.convert import several
from quorate._bridge.ffi import Handle, Seconds, c_text, lib
from quorate._bridge.keywords import OwnCode, spelled_out
from quorate._cluster.cluster import Cluster
from quorate._cluster.event_loop import BRIEF_NS, in_thread
from quorate._results.catalogue import Table
from quorate._runs import campaigns, grading, replays, shrinking
from quorate._runs.campaigns import CampaignResult, Run
from quorate._runs.compare import Comparison, compare as run_compare
from quorate._runs.grading import Grade
from quorate._runs.sweeps import SweepResult, sweep as run_sweep
from quorate._runs.twice import Twice, twice as run_twice
from quorate._soak.soak import Soak, plan_soak
from quorate._user.protocols.node import Node
from quorate.errors import ArgumentError, QuorateError

if TYPE_CHECKING:
    from typing import Unpack


__all__ = ["bench", "campaign", "cluster", "compare", "grade", "replay", "shrink", "soak", "sweep", "twice"]



class Opening:
    """A cluster that is not made yet. ``await`` it, or use it in an ``async with`` block, which closes it."""

    def __init__(self, args: tuple[Any, ...], named: dict[str, Any]) -> None:
        self._args, self._named = args, named
        self._cluster: Cluster | None = None

    async def _make(self) -> Cluster:
        return await in_thread(lambda: Cluster(*self._args, **self._named), Cluster.close)

    def __await__(self) -> Generator[Any, None, Cluster]:
        return self._make().__await__()

    async def __aenter__(self) -> Cluster:
        self._cluster = await self._make()
        return self._cluster

    async def __aexit__(self, *_: object) -> None:
        if self._cluster is not None:
            await self._cluster.__aexit__()


def cluster(*args: Any, **named: Any) -> Opening:
    """Makes a :class:`quorate.Cluster` without blocking the event loop. Await the result, or use
    ``async with``.
    """
    return Opening(args, named)


def _like[**P, T](
    plain: Callable[P, T],
) -> Callable[[Callable[..., Awaitable[T]]], Callable[P, Coroutine[Any, Any, T]]]:
    """Gives a coroutine function the signature of its plain form. It receives every argument by name."""

    def decorate(function: Callable[..., Awaitable[T]]) -> Callable[P, Coroutine[Any, Any, T]]:
        async def awaited(*args: P.args, **named: P.kwargs) -> T:
            call = inspect.signature(plain).bind(*args, **named)
            call.apply_defaults()
            return await function(**call.arguments)

        vars(functools.update_wrapper(awaited, function))["__wrapped__"] = plain  # for inspect.signature
        return awaited

    return decorate


@_like(campaigns.campaign)
async def campaign(executor: Executor | None, **given: Any) -> CampaignResult:
    """Runs a campaign like :func:`quorate.campaign`. Cancelling the task stops the campaign's threads."""
    whole = campaigns.campaign_of(**given)
    try:
        return await (in_thread(lambda: whole.run(executor)) if executor else whole.aio.run())
    except BaseException:
        whole.close()
        raise


@spelled_out(OwnCode)
async def replay(
    run: str | Path | Run, bug: str | None = None, record: int | None = None, **own: Unpack[OwnCode]
) -> Any:
    """Replays a saved run or a capture (a recording of live nodes), like :func:`quorate.replay`."""
    return await _run_steps(replays.file_steps(run, bug, record, BRIEF_NS, **own))


@spelled_out(OwnCode)
async def shrink(
    run: str | Path | Run, keep: str | None = None, *, seconds: Seconds | None = None, **own: Unpack[OwnCode]
) -> Run:
    """Shrinks a failing run like :func:`quorate.shrink`, but regularly yields to the event loop."""
    return await _run_steps(shrinking.shrink_steps(run, keep, BRIEF_NS, seconds=seconds, **own))


async def _run_steps[T](steps: Generator[Any, None, T]) -> T:
    """Runs a generator to its end, and returns its result. Other tasks run between its steps."""
    with closing(steps):
        while True:
            try:
                next(steps)
            except StopIteration as ended:
                return cast(T, ended.value)
            await asyncio.sleep(0)


async def bench(name: str = "sim") -> Table:
    """Runs benchmarks like :func:`quorate.bench`. The measurements run one at a time on another thread."""
    handle = Handle.make("bench", lib.qrt_bench_free, lib.qrt_bench_new, c_text(name))
    while await in_thread(lambda: handle.more(lib.qrt_bench_run)):
        pass
    return benchmarks.table(handle)


async def compare(protocols: Iterable[str], **fields: Any) -> Comparison:
    """Compares protocols like :func:`quorate.compare`. The protocols run one at a time on another thread."""
    result = Comparison()
    names = several("compare takes a list of protocols", protocols)
    if not names:
        raise ArgumentError("a comparison needs at least one protocol")
    for name in names:
        result.update(await in_thread(lambda name=name: run_compare([name], **fields)))  # type: ignore[misc]
    return result


async def sweep(*args: Any, **fields: Any) -> SweepResult:
    """Runs a parameter sweep like :func:`quorate.sweep`, but on another thread."""
    return await in_thread(lambda: run_sweep(*args, **fields))


async def grade(
    implementation: type[Node] | str | os.PathLike[str],
    seeds: int | range = 400,
    *,
    executor: Executor | None = None,
    **fields: Any,
) -> Grade:
    """Grades a custom protocol like :func:`quorate.grade`, and runs one seed at a time."""
    if not isinstance(implementation, type):
        return await in_thread(lambda: grading.grade(implementation, seeds, executor=executor, **fields))
    whole = grading.graded(implementation, seeds, **fields)
    found = await (in_thread(lambda: whole.run(executor)) if executor else whole.aio.run())
    return grading.grade_of(found.report)


async def soak(
    rounds: int = 100,
    *,
    protocol: str = "raft",
    faults: Iterable[str] | None = None,
    transport: str = "tcp",
    nodes: int = 5,
    clients: int = 8,
    seed: int = 1,
    capture: str | None = None,
    **options: Any,
) -> Soak:
    """Runs a soak test like :func:`quorate.soak`. Cancelling the task ends the test's processes."""
    plan = plan_soak(rounds, protocol, faults, transport, nodes, clients, seed, capture, options)
    async with cluster(**plan.options) as c:
        waited: Any = None
        with closing(plan.steps(c)) as steps:
            try:
                while True:
                    wait = steps.throw(waited) if isinstance(waited, QuorateError) else steps.send(waited)
                    try:
                        waited = await wait(lambda o: o.aio)
                    except QuorateError as error:
                        waited = error
            except StopIteration as ended:
                done: Soak = ended.value
    return replace(done, replay=await replay(capture)) if capture else done


async def twice(kind: type[Node], seed: int | None = None, *, spec: Mapping[str, Any] | None = None) -> Twice:
    """Checks determinism like :func:`quorate.twice`, but waits for the runs on another thread."""
    return await in_thread(lambda: run_twice(kind, seed, spec=spec))


boundary.watch(sys.modules[__name__], __all__)
