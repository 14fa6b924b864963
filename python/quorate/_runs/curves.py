"""Latency over throughput: the sweep that most papers begin their evaluation with."""

from __future__ import annotations

from collections.abc import Iterable, Mapping
from typing import Any

from quorate.errors import ArgumentError
from quorate._user.node import Node
from quorate._runs.sweeps import SweepResult, sweep


def curve(
    protocol: str | type[Node] = "raft",
    *,
    clients: Iterable[int] | None = None,
    rates: Iterable[float] | None = None,
    over: Mapping[str, Iterable[Any]] | None = None,
    **others: Any,
) -> SweepResult:
    """Measures goodput and latency under a growing load. ``print`` shows the table, ``plot()`` the curve.

    The load is each number of `clients` (1, 2, 4, ... 128), or each of the `rates`, in operations a second.
    `over` gives a curve for each combination of further axes. The `others` are those of :func:`sweep`, with
    other defaults: 6 seeds, a time of 2 s, of which 1 s is warmup, and the measures goodput, p50 and p99.
    Protocols saturate only if messages cost time: give ``message_time``.
    """
    if rates is not None and clients is not None:
        raise ArgumentError("a curve varies clients or rates; with rates, write workload={'clients': 100}")
    counts = [2**i for i in range(8)] if clients is None else clients
    load = {"workload.clients": counts} if rates is None else {"workload.rate": rates}
    usual: dict[str, Any] = {"seeds": 6, "time": 2, "warmup": 1, "measure": ("goodput", "p50", "p99")}
    return sweep(protocol, over={**(over or {}), **load}, **{**usual, **others})
