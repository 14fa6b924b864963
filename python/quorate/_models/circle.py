"""Where the nodes of a ring stand, and how far it is to them."""

from __future__ import annotations

from typing import Any

from quorate._bridge.ffi import Handle, encode, ffi, lib
from quorate._results.catalogue import Table


class Circle:
    """The circle of a ring, which is 1 long."""

    _handle: Handle

    @property
    def slots(self) -> tuple[str | None, ...]:
        """Names by slot: what `lookup_many` numbers. A slot stays a node's until it is removed."""
        raise NotImplementedError

    def _rows(self, fields: tuple[str, ...], function: Any, *args: Any) -> Table:
        points, count = ffi.new("const qrt_ring_point **"), ffi.new("size_t *")
        with self._handle.held():
            names = self.slots
            self._handle.call(function, *args, points, count)
            found = [points[0][i] for i in range(count[0])]
            rows = [{"node": names[p.slot], "position": p.position, "distance": p.distance} for p in found]
        return Table([{name: row[name] for name in fields} for row in rows], fields)

    def points(self) -> Table:
        """Where the nodes stand: rows of position and node, ascending."""
        return self._rows(("position", "node"), lib.qrt_ring_points)

    def position(self, key: str | bytes) -> float:
        """Where a key stands."""
        data, place = encode(key), ffi.new("double *")
        self._rows((), lib.qrt_ring_distances, data, len(data), place)
        return float(place[0])

    def distances(self, key: str | bytes) -> Table:
        """How far it is from a key to each node, by the ring's rule: rows of node, distance, and the position
        of the node's point that is meant. The key's own node is the first.
        """
        data = encode(key)
        fields = ("node", "distance", "position")
        return self._rows(fields, lib.qrt_ring_distances, data, len(data), ffi.NULL)
