"""Checkpoints: what a node has applied is saved, so that its log can be shortened."""

from __future__ import annotations

from quorate._bridge.ffi import Seconds, ffi, lib
from quorate._bridge.convert import ClusterBase


class Checkpoints(ClusterBase):
    """Checkpoints on request; nodes also take them by themselves."""

    def checkpoint(self, timeout: Seconds | None = None) -> int:
        """Makes every running node save what it has applied, and runs until this is durable. Returns the
        index of the last log entry that all of them have saved.

        Raises NodeDownError if no node is up, FullError if a disk has no room, UnsupportedError if nodes take
        no checkpoints.
        """
        index, deadline = ffi.new("uint64_t *"), self._deadline(timeout)
        with self._handle.held():
            while self._call(lib.qrt_cluster_checkpoint, deadline, index) == lib.QRT_MORE:
                pass
        return int(index[0])
