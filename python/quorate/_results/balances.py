"""How load and data are spread over the shards of a cluster."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from typing import Any

from quorate._results.display import Report, report_text


@dataclass(frozen=True)
class ShardBalance(Report, kind="balance"):
    """Each row of `shards`, `nodes` and `moves` has "load", "keys" and "bytes". Load counts the uses of keys
    by the last `operations` operations of clients. Each move is for ``c.move(m["slot"], to=m["to"])``.

    `before` is the largest shard in times the mean, measured `by` one of the three; `after` is the same after
    the moves. No moves are proposed while slots are `unserved`: they are moving, or their shard is down.
    """

    by: str
    operations: int
    shards: Sequence[Mapping[str, Any]]
    nodes: Sequence[Mapping[str, Any]]
    moves: Sequence[Mapping[str, int]]
    before: float
    after: float
    unserved: int

    @property
    def svg(self) -> str:
        """The picture: one bar for each shard and node."""
        return report_text("balance-picture", self._data())
