"""Changes of members while a cluster runs."""

from __future__ import annotations

from typing import Any

from quorate._bridge.ffi import Seconds, ffi, lib
from quorate._bridge.convert import ClusterBase, node_id


class Membership(ClusterBase):
    """The members of a cluster made with ``spares=4``, or as many nodes as it may grow by.

    Each change runs until it is committed, one at a time; after an election it waits for the new leader.
    Raises BusyError if another change is under way; FailedError if the change was cancelled; ArgumentError
    for an impossible change, such as removing the last voter.
    """

    _nodes: list[int]

    @property
    def members(self) -> dict[int, str]:
        """The role of each member, as the leader knows it: "voter" or "learner"."""
        nodes = self._handle.json(lib.qrt_cluster_status)["nodes"]
        parts = {n["node"]: n.get("part", "voter") for n in nodes}
        self._nodes = list(parts)
        return {node: part for node, part in parts.items() if part}

    def add(self, timeout: Seconds | None = None) -> int:
        """Starts the next node and adds it as a learner, which gets all data and has no vote. Returns its
        id. With shards, returns when the node has its share of their replicas."""
        node = self._change(lib.QRT_CHANGE_ADD, (), timeout)
        self._nodes = list(range(1, max(node, len(self._nodes)) + 1))
        return node

    def promote(self, *nodes: int, timeout: Seconds | None = None) -> None:
        """Gives learners a vote, as soon as they have caught up; several at once, by joint consensus."""
        self._change(lib.QRT_CHANGE_PROMOTE, nodes, timeout)

    def remove(self, *nodes: int, timeout: Seconds | None = None) -> None:
        """Removes members for good. A leader transfers its leadership first. Removed nodes go on running,
        without a vote."""
        self._change(lib.QRT_CHANGE_REMOVE, nodes, timeout)

    def _wish(self, nodes: tuple[int, ...]) -> tuple[Any, int, Any]:
        ids = [node_id(node) for node in nodes]
        return ffi.new("uint16_t[]", ids), len(ids), ffi.new("uint16_t *")

    def _change(self, what: int, nodes: tuple[int, ...], timeout: Seconds | None) -> int:
        (ids, count, node), deadline = self._wish(nodes), self._deadline(timeout)
        with self._handle.held():
            while self._call(lib.qrt_cluster_change, what, ids, count, deadline, node) == lib.QRT_MORE:
                pass
        return int(node[0])
