"""What a process and its descendants have used, as Linux counts it."""

from __future__ import annotations

import os
from collections.abc import Collection
from typing import NamedTuple

COUNTED = os.path.exists("/proc/self/stat")  # elsewhere only the wall clock is known


class Usage(NamedTuple):
    """Of a family of processes."""

    work: float = 0.0  # seconds of processor time, with that of ended children
    busy: float = 0.0  # seconds in which their main threads ran, or waited for a processor
    ready: bool = False  # one of them runs now, or waits for a processor or for the disk
    memory: int = 0  # resident bytes of the largest


def _fields(pid: int, name: str) -> list[bytes]:
    """The fields of a file about a process, after its name. Empty if the process has ended."""
    try:
        with open(f"/proc/{pid}/{name}", "rb", buffering=0) as file:
            return file.read(2048).rpartition(b")")[2].split()
    except OSError:
        return []


class Families:
    """Knows from which of our children each process descends. It reads about each process only once."""

    def __init__(self) -> None:
        self._roots: dict[int, int] = {}  # 0: the process is not one of ours

    def look(self, roots: Collection[int]) -> None:
        """Finds the processes that have begun or ended since the last look."""
        alive = {int(name) for name in os.listdir("/proc") if name.isdigit()} if COUNTED else set()
        self._roots = {pid: root for pid, root in self._roots.items() if pid in alive}
        self._roots.update({pid: pid for pid in roots})
        for pid in sorted(alive - self._roots.keys()):
            stat = _fields(pid, "stat")
            parent, session = (int(stat[1]), int(stat[3])) if stat else (0, 0)
            self._roots[pid] = session if session in roots else self._roots.get(parent, 0)

    def members(self, root: int) -> list[int]:
        """The process and its descendants, at the last look."""
        return [pid for pid, of in self._roots.items() if of == root]

    def usage(self, root: int) -> Usage:
        """What they have used."""
        found = Usage()
        for pid in self.members(root):
            if stat := _fields(pid, "stat"):
                found = Usage(
                    found.work + sum(map(int, stat[11:15])) / os.sysconf("SC_CLK_TCK"),
                    found.busy + sum(map(int, _fields(pid, "schedstat")[:2])) / 1e9,
                    found.ready or stat[0] in b"RD",
                    max(found.memory, int(stat[21]) * os.sysconf("SC_PAGE_SIZE")),
                )
        return found
