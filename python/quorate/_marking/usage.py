"""What a process and its descendants have used.

Without /proc, a submission counts as asleep if it has used no CPU since the last list.
On Windows, one that is stopped inside a long C call gets no source line in its message.
"""

from __future__ import annotations

import os
import time
from collections.abc import Collection
from contextlib import suppress
from typing import NamedTuple

from quorate._system import PROC_FILES, PSUTIL

COUNTED = PROC_FILES  # elsewhere there is only a list of all processes
LIST_PERIOD = 0.2  # seconds between two such lists, which are costly
UNCOUNTED_FACTOR = 10  # where even that list is missing, real time counts divided by this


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
        alive = {int(name) for name in os.listdir("/proc") if name.isdigit()}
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

    def forget(self, root: int) -> None:
        """The family has ended, and a new process may get its id."""


def _listed(root: int) -> dict[int, tuple[float, int]]:
    """The processor time and the resident bytes of a process and of its descendants, by their ids."""
    import psutil

    found = {}
    with suppress(psutil.Error):  # a process may end at any time
        first = psutil.Process(root)
        for one in (first, *first.children(recursive=True)):
            with suppress(psutil.Error):
                found[one.pid] = sum(one.cpu_times()[:2]), one.memory_info().rss
    return found


def family_of(root: int) -> list[int]:
    """A process and its descendants, now."""
    if not PROC_FILES:
        return list(_listed(root)) if PSUTIL else [root]
    families = Families()
    families.look([root])
    return families.members(root)


class ListedFamilies(Families):
    """The same without /proc. The time in the queue for a processor is unknown there, so a family counts as
    ready if it has worked since the last list.
    """

    def __init__(self) -> None:
        super().__init__()
        self._listed = time.monotonic()
        self._usage: dict[int, Usage] = {}
        self._work: dict[int, float] = {}  # of each member

    def look(self, roots: Collection[int]) -> None:
        passed = time.monotonic() - self._listed
        if passed < LIST_PERIOD:
            return
        self._listed += passed
        before, self._work, self._roots = self._work, {}, {}
        for root in roots:
            members = _listed(root) if PSUTIL else {}
            self._roots |= dict.fromkeys(members, root)
            self._work |= {pid: work for pid, (work, _) in members.items()}
            more = sum(max(self._work[pid] - before.get(pid, 0), 0) for pid in members)
            more = more if members else min(passed, 2 * LIST_PERIOD) / UNCOUNTED_FACTOR
            work = self.usage(root).work + more
            memory = max((size for _, size in members.values()), default=0)
            self._usage[root] = Usage(work, work, more > 0, memory)

    def usage(self, root: int) -> Usage:
        return self._usage.get(root, Usage(ready=True))

    def forget(self, root: int) -> None:
        self._usage.pop(root, None)
        self._work.pop(root, None)
