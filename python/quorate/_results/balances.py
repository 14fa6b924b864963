"""How load and data are spread over the shards of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report, report_text


@dataclass(frozen=True)
class ShardBalance(Report, kind="balance"):
    """How load and data are spread over shards and nodes; the result of ``cluster.balance()``.

    Each row of `shards`, `nodes` and `moves` has "load", "keys" and "bytes". Load counts the uses of keys by
    the last `operations` client operations. Apply a move with ``c.move(m["slot"], to=m["to"])``.

    `before` is the size of the largest shard divided by the mean, measured `by` one of the three. `after` is
    the same after the moves. No moves are proposed while slots are `unserved`: they are moving, or their
    shard is down. `cancelled` lists the slots whose last move was cancelled, with "slot", "from" and "to".
    """

    by: str
    operations: int
    shards: Sequence[Mapping[str, Any]]
    nodes: Sequence[Mapping[str, Any]]
    moves: Sequence[Mapping[str, int]]
    before: float
    after: float
    unserved: int
    cancelled: Sequence[Mapping[str, int]] = ()

    @property
    def svg(self) -> str:
        """A bar chart as SVG, with one bar for each shard and node."""
        return report_text("balance-picture", self._data())
