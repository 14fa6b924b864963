"""A simulated network: regions and their round trips, measured jitter, and bursts of loss."""

from __future__ import annotations

import os
from collections.abc import Iterable, Mapping
from typing import Any

from quorate._bridge.convert import several
from quorate._bridge.extent import check_extent
from quorate._bridge.ffi import DEPTH_MAX, encode, lib, library_text
from quorate._bridge.json import read, written
from quorate._results.display import report_html, report_text
from quorate.errors import ArgumentError, NotFoundError


class Topology:
    """A simulated wide-area network (docs/guides/networks.md).

    Pass it as the option `network` of a cluster, a sweep, a campaign or a comparison.

    Args:
        regions: A dict from each region's name to the ids of its nodes.
        round_trips: The round-trip time of every pair of regions. Give nested dicts as in the example, or a
            square matrix in the order of `regions`.
        clients: The region of all clients, or a list of regions that are assigned to the clients in turn.
            With None, a client is in the region of the node that it talks to.
        jitter: A random delay that is added to each message. Give a maximum time for uniform jitter, a
            distribution such as ``{"exponential": "2ms"}``, a list of measured delays, or
            ``{"csv": path, "column": name}``.
        bursts: Periods of message loss, such as ``{"every": "10s", "lasts": "200ms"}``, or a list of such
            dicts.
        unit: The unit of times that are plain numbers, such as "ms". None means seconds.
        name: The name of this network in tables of results.

    Raises:
        UsageError: The topology is invalid, for example because a pair of regions has no round-trip time.

    Example:
        >>> wan = q.Topology({"virginia": [1, 2], "tokyo": [3]}, {"virginia": {"tokyo": "160ms"}})
    """

    _order: tuple[str, ...] = ()  # of the regions as given; the JSON sorts them, so runs do not depend on it

    def __init__(
        self,
        regions: Mapping[str, Iterable[int]] | None = None,
        round_trips: Any = None,
        *,
        clients: str | Iterable[str] | None = None,
        jitter: Any = None,
        bursts: Mapping[str, Any] | Iterable[Mapping[str, Any]] | None = None,
        unit: str | None = None,
        name: str | None = None,
    ) -> None:
        if hasattr(round_trips, "columns"):  # a DataFrame
            round_trips = round_trips.to_dict("index")
        given = {"regions": regions, "round_trips": round_trips, "clients": clients, "jitter": jitter}
        given |= {"bursts": bursts, "unit": unit, "name": name}
        self._text = topology_text({field: value for field, value in given.items() if value is not None})
        self._order = tuple(map(str, regions or ()))

    @property
    def regions(self) -> dict[str, list[int]]:
        """The nodes of each region, in the order in which the regions were given."""
        regions = read(self._text).get("regions", {})
        return {name: regions[name] for name in self._order or regions}

    def apart(self, *names: str) -> list[list[int]]:
        """Returns two groups for a network partition: the nodes of the given regions, and all other nodes.

        Args:
            *names: The names of the regions to cut off.
        """
        regions = self.regions
        for name in names:
            if name not in regions:
                raise NotFoundError(f"there is no region {name!r}; there are: {', '.join(regions)}")
        return [
            sorted(node for name, nodes in regions.items() if (name in names) == inside for node in nodes)
            for inside in (True, False)
        ]

    def to_json(self) -> str:
        """Returns the network as JSON for the option ``network``. Samples from a CSV file are included."""
        return self._text

    def __eq__(self, other: object) -> bool:
        return isinstance(other, Topology) and self._text == other._text

    def __hash__(self) -> int:
        return hash(self._text)

    def __str__(self) -> str:
        return report_text("network", {**read(self._text), "order": self._order})

    def _repr_html_(self) -> str:
        return report_html("network", {**read(self._text), "order": self._order})

    def __repr__(self) -> str:
        return f"<Topology {self._text:.200}{'...' if len(self._text) > 200 else ''}>"


def topology_text(given: Mapping[str, Any]) -> str:
    """Checks the fields of a Topology, and returns them as JSON for the core."""
    check_extent("network: it", dict(given))
    fields = _plain(given)
    regions, matrix = fields.get("regions"), fields.get("round_trips")
    if isinstance(regions, dict) and isinstance(matrix, list):
        size = len(regions)
        if len(matrix) != size or any(not isinstance(row, list) or len(row) != size for row in matrix):
            raise ArgumentError(f"network: 'round_trips' of {size} regions is {size} rows of {size} times")
        fields["round_trips"] = {
            name: {other: time for other, time in zip(regions, row, strict=True) if time is not None}
            for name, row in zip(regions, matrix, strict=True)
        }
    return library_text(lib.qrt_topology(encode(written(fields))))


def _plain(value: Any, depth: int = 0) -> Any:
    """Converts arrays, ranges and tuples to lists, and paths to text."""
    if depth > DEPTH_MAX:
        raise ArgumentError(f"network: it is nested deeper than {DEPTH_MAX}, or holds itself")
    if isinstance(value, Mapping):
        return {name: _plain(one, depth + 1) for name, one in value.items()}
    if isinstance(value, os.PathLike):
        return os.fspath(value)
    if hasattr(value, "tolist"):
        return value.tolist()
    if isinstance(value, Iterable) and not isinstance(value, str | bytes):
        return [_plain(one, depth + 1) for one in several("a network takes lists", value)]
    return value
