"""The growth soak: counts file descriptors, threads and memory while nodes and clusters come and go.

The first part uses one cluster of processes. In each round, all nodes except the last are killed, restarted,
paused or isolated, so the last node must reconnect each time. The second part opens and closes clusters, of
threads and of processes in turn. Each part is measured at its middle, after all one-time allocations, and at
its end.
"""

from __future__ import annotations

import os
from collections.abc import Callable
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import Any

from quorate._bridge.progress import Progress
from quorate._cluster.client import Client
from quorate._cluster.cluster import Cluster
from quorate._soak.soak import at_least, kill_processes

SPARE = 4 << 20  # bytes by which memory may grow, because an allocator keeps freed memory
SETTLE = 5.0  # seconds to wait for reconnections
TRACE = 1000  # events that are kept


@dataclass(frozen=True)
class Amounts:
    """The resources that a process uses."""

    descriptors: int
    threads: int
    memory: int  # bytes, resident

    def __str__(self) -> str:
        memory = self.memory / 2**20
        return f"{self.descriptors} descriptors, {self.threads} threads, {memory:.1f} MiB"

    def exceeds(self, other: Amounts) -> bool:
        """Whether any resource has grown beyond `other`."""
        more = self.descriptors > other.descriptors or self.threads > other.threads
        return more or self.memory > other.memory + SPARE


@dataclass(frozen=True)
class Growth:
    """The result of a growth soak: the name of each part, with its amounts at the middle and at the end."""

    rounds: int
    parts: tuple[tuple[str, Amounts, Amounts], ...]

    @property
    def grown(self) -> tuple[str, ...]:
        """The parts that grew."""
        return tuple(name for name, middle, end in self.parts if end.exceeds(middle))

    def to_data(self) -> list[dict[str, Any]]:
        """The parts as plain data for JSON."""
        return [{"part": name, "middle": asdict(m), "end": asdict(e)} for name, m, e in self.parts]

    @property
    def ok(self) -> bool:
        """Whether no part has grown."""
        return not self.grown

    def __str__(self) -> str:
        lines = [f"{name}: {middle} at the middle, {end} at the end" for name, middle, end in self.parts]
        verdict = f"GROWN: {', '.join(self.grown)}" if self.grown else "nothing grows"
        return "\n".join([*lines, f"{self.rounds} rounds: {verdict}"])


def amounts(pid: int) -> Amounts:
    """Reads a process's resources from /proc."""
    folder = Path(f"/proc/{pid}")
    pages = int((folder / "statm").read_text(encoding="ascii").split()[1])
    tasks, descriptors = os.listdir(folder / "task"), os.listdir(folder / "fd")
    return Amounts(len(descriptors), len(tasks), pages * os.sysconf("SC_PAGESIZE"))


def _settled(c: Cluster, take: Callable[[], Amounts], most: Amounts | None) -> Amounts:
    """Measures until the amounts are at most `most`, or until SETTLE seconds have passed."""
    end = c.now + SETTLE
    now = take()
    while c.now < end and (most is None or now.exceeds(most)):
        c.run(0.1)
        fewer = take()
        if most is None and fewer.descriptors >= now.descriptors and c.now > end - SETTLE + 1:
            break
        now = fewer
    return now


def _fault_round(c: Cluster, client: Client, number: int) -> None:
    """One round, with every fault that can hit a node except its removal."""
    others = c.nodes[:-1]
    victim, second = others[number % len(others)], others[(number + 1) % len(others)]
    kill_processes(c, others if number % 5 == 0 else [victim])
    c.restart("all")
    c.wait_leader()
    c.crash(second)
    c.pause(c.nodes[-1])
    c.isolate(victim)
    c.loss(0.1)
    c.restart(second)
    c.resume(c.nodes[-1])
    c.heal()
    c.wait_leader()
    client.put("round", str(number))  # the client retries if the leader fails meanwhile


def _parts_of(c: Cluster) -> dict[str, Callable[[], Amounts]]:
    last = c.nodes[-1]
    return {
        "owner": lambda: amounts(os.getpid()),
        f"n{last}": lambda: amounts(next(n.pid for n in c.status().nodes if n.node == last)),
    }


def _one_cluster(rounds: int, nodes: int, progress: Progress) -> list[tuple[str, Amounts, Amounts]]:
    with Cluster(
        nodes=nodes, runtime="live", transport="tcp", record="last", record_last=TRACE, timeout=60
    ) as c:
        c.wait_leader()
        parts, middle, client = _parts_of(c), {}, c.client()
        for number in range(rounds):
            _fault_round(c, client, number)
            progress.update(number + 1)
            if number + 1 == (rounds + 1) // 2:
                middle = {name: _settled(c, take, None) for name, take in parts.items()}
        end = {name: _settled(c, take, middle[name]) for name, take in parts.items()}
        return [(name, middle[name], end[name]) for name in parts]


def _many_clusters(rounds: int, progress: Progress) -> tuple[str, Amounts, Amounts]:
    middle = end = amounts(os.getpid())
    for number in range(rounds):
        for transport in ("inproc", "tcp", "ipc"):
            with Cluster(runtime="live", transport=transport, record="none") as c:
                c.wait_leader()
                c.propose("x = 1")
        progress.update(rounds + number + 1)
        end = amounts(os.getpid())
        if number + 1 == (rounds + 1) // 2:
            middle = end
    return "clusters opened and closed", middle, end


def growth(rounds: int = 50, *, nodes: int = 5) -> Growth:
    """Injects faults for `rounds` rounds, opens three times as many clusters, and reports what has grown.

    Raises UnsupportedError if this build has no live runtime.
    """
    rounds, nodes = at_least(1, "growth", "rounds", rounds), at_least(3, "growth", "nodes", nodes)
    with Progress("growth", 2 * rounds, "rounds") as progress:
        parts = _one_cluster(rounds, nodes, progress)
        parts.append(_many_clusters(rounds, progress))
    return Growth(rounds, tuple(parts))
