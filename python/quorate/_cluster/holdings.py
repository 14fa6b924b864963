"""What a node of a cluster holds now: its log, the values of its state machine, its state."""

from __future__ import annotations

from typing import Any

from quorate import plain
from quorate._bridge.ffi import bytes_at, c_text, encode, ffi, lib
from quorate._results.balances import ShardBalance
from quorate._bridge.convert import ClusterBase, node_id
from quorate._results.catalogue import Table
from quorate.errors import NotFoundError

_LOG = ("index", "term", "committed", "says")


class Holdings(ClusterBase):
    """What nodes hold. These calls run nothing and change nothing; they raise NodeDownError for a node that
    is down."""

    def value(self, node: int, key: str | bytes | int = "") -> str | None:
        """The value of a key, or the only value, in one node's state machine; other nodes may have applied
        more. None: no value.

        In a protocol that decides values: the node's decision for the instance `key`, or its last one.
        """
        data, size = ffi.new("uint8_t **"), ffi.new("size_t *")
        name = encode(str(key) if isinstance(key, int) else key)
        with self._handle.held():
            try:
                self._call(lib.qrt_cluster_value, node_id(node), name, len(name), data, size)
            except NotFoundError:
                if node in (n["node"] for n in self._handle.json(lib.qrt_cluster_status)["nodes"]):
                    return None
                raise
            return bytes_at(data[0], int(size[0])).decode("utf-8", "surrogateescape")

    def log(self, node: int, first: int = 0, last: int = 0) -> Table:
        """The log of one node, from entry `first` to `last` (0: all), or its known decisions: rows of index,
        term, committed, kind, `says` ("put x = 1"), operation, key and value."""
        report = self._handle.json(lib.qrt_cluster_log, node_id(node), first, last)
        return Table(report["entries"], _LOG)

    def balance(self, by: str = "load") -> ShardBalance:
        """Load, keys and bytes of each shard and node, and the moves that would even out `by`: "load", "keys"
        or "bytes". Raises UnsupportedError in a cluster without shards."""
        return ShardBalance.from_report(self._handle.json(lib.qrt_cluster_balance, c_text(by)))

    def state(self, node: int) -> Any:
        """A copy of a node's `self.state` in a protocol of your own. For built-in protocols, the fields of
        `inspect`."""
        if not self._scripted:
            return dict(self._handle.json(lib.qrt_cluster_inspect, node_id(node)))
        data, size = ffi.new("uint8_t **"), ffi.new("size_t *")
        with self._handle.held():
            self._call(lib.qrt_cluster_state, node_id(node), data, size)
            return plain.decode(bytes_at(data[0], int(size[0])))
