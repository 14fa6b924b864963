"""Clusters whose nodes are processes, and what Linux says about those."""

import functools
import os
import sys
import threading
from pathlib import Path

import pytest
import quorate as q
from live_support import PatientCluster
from sizes import cases

APART = cases(["tcp"], ["ipc"])  # transports between processes


def cluster(transport: str, **options: object) -> q.Cluster:
    """A cluster of processes, or a skip where the build has no live runtime."""
    try:
        return PatientCluster("raft", runtime="live", transport=transport, **options)
    except q.UnsupportedError as error:
        pytest.skip(str(error))


@functools.cache
def needs_processes() -> None:
    """Skips where the build has no live runtime."""
    cluster("tcp", nodes=1).close()


def state(pid: int) -> str:
    """The process's state as Linux has it: "S", "R", "T"; "" if it is gone or a zombie."""
    try:
        found = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return ""
    return "" if found in "ZX" else found


def pids(c: q.Cluster) -> list[int]:
    """Of all nodes."""
    return [n.pid for n in c.status().nodes]


def children() -> set[int]:
    """Our own processes of the node program, the janitor among them."""
    if sys.platform != "linux":  # Wine shows its host's /proc, where no thread is ours
        pytest.skip("needs Linux: the test reads /proc")
    found = set()
    for task in Path("/proc/self/task").iterdir():
        try:
            found |= {int(pid) for pid in (task / "children").read_text(encoding="utf-8").split()}
        except (FileNotFoundError, ProcessLookupError):
            # The thread has ended, and another has its children now.
            return children()
    return found


def own_things() -> set[str]:
    """Descriptors, threads and children of this process. Those of an earlier test may go at any time."""
    descriptors = {f"descriptor {i}" for i, _ in enumerate(os.listdir("/proc/self/fd"))}
    shared = {str(one.native_id) for one in threading.enumerate() if one.name == "quorate-watchdog"}
    threads = {f"thread {number}" for number in os.listdir("/proc/self/task") if number not in shared}
    return descriptors | threads | {f"child {pid}" for pid in children()}
