"""How load and data are spread over the shards of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Picture, Report, report_text


@dataclass(frozen=True)
class ShardBalance(Report, kind="balance"):
    """The distribution of load and data over shards and nodes, from :meth:`quorate.Cluster.balance`.

    Keys are hashed into slots, and a slot is the unit that moves between shards. Each row of `shards`,
    `nodes` and `moves` has the columns "load", "keys" and "bytes".

    Attributes:
        by: The quantity that the moves balance: "load", "keys" or "bytes".
        operations: The number of recent client operations whose key accesses are counted as load.
        shards: One row for each shard.
        nodes: One row for each node.
        moves: The suggested moves. Apply a move `m` with ``c.move(m["slot"], to=m["to"])``.
        before: The current imbalance, which is the size of the largest shard divided by the mean size.
        after: The imbalance that would remain after the suggested moves.
        unserved: The number of slots that are moving or whose shard is down. No moves are suggested unless
            this number is 0.
        cancelled: The slots whose last move was cancelled, as rows with "slot", "from" and "to".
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
        return Picture(report_text("balance-picture", self._data()))
