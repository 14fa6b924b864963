"""Awaitable forms of every call that waits: put ``aio.`` before its name.

>>> async with q.aio.cluster("raft", nodes=5, runtime="live", transport="tcp") as c:
...     await c.aio.wait_leader()
...     await c.aio.propose("x = 1")
...     await c.client().aio.put("k", "v")
...     print(await c.aio.check())

Arguments, answers and errors are those of the call without ``aio.``. Nothing blocks the event loop, so a
notebook stays responsive. A live cluster runs by itself and is checked from time to time; a simulated one
runs about a thousand events at a time, in the same pieces in every run. Another thread is used only for calls
that the core cannot split: making and closing a cluster, a measurement of `bench`, a protocol of `compare`,
`twice`.

Cancelling a task stops the waiting and nothing else: the cluster stays usable, and a proposal that was made
may still be committed. Several tasks may wait for one cluster at the same time.
"""

from __future__ import annotations

import asyncio
import os
import sys
from collections.abc import Generator, Iterable, Mapping
from concurrent.futures import Executor
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast

from quorate._bench import benchmarks
from quorate._bridge import boundary
from quorate._bridge.convert import several, take_own_machine, with_byzantine, with_specification
from quorate._bridge.ffi import Handle, Seconds, c_text, lib
from quorate._cluster.cluster import Cluster
from quorate._cluster.event_loop import BRIEF_NS, close, in_thread, until_done
from quorate._cluster.plan import Plan
from quorate._cluster.workload import Workload
from quorate._results.catalogue import Table
from quorate._runs import campaigns, captures, grading, replays, shrinking
from quorate._runs.campaigns import CampaignResult, Run
from quorate._runs.compare import Comparison, compare as run_compare
from quorate._runs.grading import Grade
from quorate._runs.seed_run import PropertyFunction
from quorate._runs.sweeps import SweepResult, sweep as run_sweep
from quorate._runs.twice import Twice, twice as run_twice
from quorate._soak.soak import Soak, plan_soak
from quorate._user.machine import MachineFactory
from quorate._user.node import Node
from quorate.errors import ArgumentError, QuorateError

if TYPE_CHECKING:
    from typing_extensions import Unpack

    from quorate.types import CampaignOptions, Claims, ProtocolName

__all__ = ["bench", "campaign", "cluster", "compare", "grade", "replay", "soak", "sweep", "twice"]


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
            await close(self._cluster)


def cluster(*args: Any, **named: Any) -> Opening:
    """Makes a :class:`quorate.Cluster` without blocking the event loop. Await the result, or use
    ``async with``.
    """
    return Opening(args, named)


async def campaign(
    protocol: ProtocolName | type[Node] = "raft",
    seeds: int | range = 1000,
    *,
    nodes: int | None = None,
    bug: str | None = None,
    plan: Plan | str | Mapping[str, Any] | None = None,
    jobs: int | None = None,
    outside: bool | None = None,
    damage: bool | None = None,
    changes: bool | None = None,
    aim: bool | None = None,
    events: int | None = None,
    save: str | Path | None = None,
    workload: Workload | Mapping[str, Any] | None = None,
    properties: Iterable[PropertyFunction] = (),
    executor: Executor | None = None,
    byzantine: Mapping[int, type[Node]] | None = None,
    invariants: Claims | None = None,
    eventually: Claims | None = None,
    sometimes: Claims | None = None,
    settle: Seconds | None = None,
    **options: Unpack[CampaignOptions],
) -> CampaignResult:
    """Like :func:`quorate.campaign`. Cancelling it stops its threads."""
    fields: dict[str, Any] = {"nodes": nodes, "bug": bug, "plan": plan, "jobs": jobs, "outside": outside}
    fields |= {"damage": damage, "changes": changes, "events": events, "save": str(save) if save else None}
    fields |= {"aim": aim, "workload": workload, "options": options}
    protocol, machine = with_byzantine(protocol, byzantine), take_own_machine(options)
    protocol = with_specification(
        protocol, invariants=invariants, eventually=eventually, sometimes=sometimes, settle=settle
    )
    name = protocol if isinstance(protocol, str) else "script"
    spec = campaigns.campaign_spec(name, seeds, fields)
    whole = campaigns.Campaign(spec, campaigns.own_runs(protocol, properties, machine))
    try:
        return await (in_thread(lambda: whole.run(executor)) if executor else whole.aio.run())
    except BaseException:
        whole.close()
        raise


async def replay(
    run: str | Path | Run,
    bug: str | None = None,
    record: int | None = None,
    *,
    protocol: type[Node] | None = None,
    properties: Iterable[PropertyFunction] | None = None,
    machine: MachineFactory | None = None,
    invariants: Claims | None = None,
    eventually: Claims | None = None,
    sometimes: Claims | None = None,
    settle: Seconds | None = None,
) -> Any:
    """Like :func:`quorate.replay`, for a run or a capture."""
    if captures.is_capture(run):
        captured = captures.capture_handle(cast("str | Path", run), bug, record)
        await until_done(captured, False, lambda: captured.more(lib.qrt_replay_run))
        return captures.capture_report(captured)
    begun = replays.replay_begun(
        run,
        bug,
        record,
        protocol=protocol,
        properties=properties,
        machine=machine,
        invariants=invariants,
        eventually=eventually,
        sometimes=sometimes,
        settle=settle,
    )
    begun[0].call(lib.qrt_slice, BRIEF_NS)
    cluster = await _run_steps(replays.replay_steps(*begun))
    begun[0].call(lib.qrt_slice, -1)
    return cluster


async def shrink(
    run: str | Path | Run,
    keep: str | None = None,
    *,
    seconds: Seconds | None = None,
    protocol: type[Node] | None = None,
    properties: Iterable[PropertyFunction] | None = None,
    machine: MachineFactory | None = None,
    invariants: Claims | None = None,
    eventually: Claims | None = None,
    sometimes: Claims | None = None,
    settle: Seconds | None = None,
) -> Run:
    """Like :func:`quorate.shrink`, in short slices."""
    own = {"protocol": protocol, "properties": properties, "machine": machine}
    steps = shrinking.shrink_steps(
        run,
        keep,
        BRIEF_NS,
        seconds=seconds,
        invariants=invariants,
        eventually=eventually,
        sometimes=sometimes,
        settle=settle,
        **own,
    )
    small: Run = await _run_steps(steps)
    return small


async def _run_steps(steps: Generator[Any, None, Any]) -> Any:
    """Runs a generator to its end, and returns its result. Other tasks run between its steps."""
    with closing(steps):
        while True:
            try:
                next(steps)
            except StopIteration as ended:
                return ended.value
            await asyncio.sleep(0)


async def bench(name: str = "sim") -> Table:
    """Like :func:`quorate.bench`, one measurement at a time, on another thread."""
    handle = Handle.make("bench", lib.qrt_bench_free, lib.qrt_bench_new, c_text(name))
    while await in_thread(lambda: handle.more(lib.qrt_bench_run)):
        pass
    return benchmarks.table(handle)


async def compare(protocols: Iterable[str], **fields: Any) -> Comparison:
    """Like :func:`quorate.compare`, one protocol at a time, on another thread."""
    result = Comparison()
    names = several("compare takes a list of protocols", protocols)
    if not names:
        raise ArgumentError("a comparison needs at least one protocol")
    for name in names:
        result.update(await in_thread(lambda name=name: run_compare([name], **fields)))  # type: ignore[misc]
    return result


async def sweep(*args: Any, **fields: Any) -> SweepResult:
    """Like :func:`quorate.sweep`, on another thread."""
    return await in_thread(lambda: run_sweep(*args, **fields))


async def grade(
    implementation: type[Node] | str | os.PathLike[str],
    seeds: int | range = 400,
    *,
    executor: Executor | None = None,
    **fields: Any,
) -> Grade:
    """Like :func:`quorate.grade`, one seed at a time."""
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
    """Like :func:`quorate.soak`. Cancelling it ends its processes."""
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


async def twice(kind: type[Node], seed: int = 1, *, spec: Mapping[str, Any] | None = None) -> Twice:
    """Like :func:`quorate.twice`; another thread waits for its two processes."""
    return await in_thread(lambda: run_twice(kind, seed, spec=spec))


boundary.watch(sys.modules[__name__], __all__)
