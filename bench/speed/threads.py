"""What it costs that threads share a connection: eight write to three standalone nodes over TCP, through
one connection and through one each, in turn.

``python bench/speed/threads.py [SECONDS] [TURNS]`` (default: 2 s a turn, seven turns each). It also checks
that every write was executed once.
"""

from __future__ import annotations

import contextlib
import statistics
import subprocess
import sys
import tempfile
import threading
import time
from collections.abc import Iterator
from pathlib import Path

import quorate as q
from quorate.remote import Remote, node_command

THREADS = 8
CLUSTER = '[cluster]\nname = "threads"\n[client.app]\nrole = "write"\n'
NODES = "".join(f'[node.{i}]\nendpoint = "tcp://127.0.0.{i}:7390"\n' for i in (1, 2, 3))


@contextlib.contextmanager
def nodes() -> Iterator[Path]:
    """The cluster file of three nodes that run."""
    with tempfile.TemporaryDirectory() as folder, contextlib.ExitStack() as stack:
        file = Path(folder, "cluster.toml")
        file.write_text(CLUSTER + NODES, encoding="utf-8")
        q.keygen(file)
        for i in (1, 2, 3):
            subprocess.run(node_command("format", file, i), check=True, stdout=subprocess.DEVNULL)
            node = subprocess.Popen(node_command("run", file, i), stderr=subprocess.DEVNULL)
            stack.callback(node.wait)
            stack.callback(node.terminate)
        yield file


def write(connection: Remote, key: str, until: float, written: list[int]) -> None:
    """One thread's writes, of a byte each."""
    count = 0
    while time.monotonic() < until:
        connection.append(key, "x")
        count += 1
    written.append(count)


def turn(file: Path, connections: int, seconds: float) -> float:
    """Writes a second."""
    with contextlib.ExitStack() as stack:
        all_of_them = [stack.enter_context(q.connect(file)) for _ in range(connections)]
        key, written, until = f"{time.monotonic()}", list[int](), time.monotonic() + seconds
        given = [(all_of_them[i % connections], f"{key}/{i}", until, written) for i in range(THREADS)]
        threads = [threading.Thread(target=write, args=one) for one in given]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        executed = sum(len(value) for _, value in all_of_them[0].scan(key, key + "0"))
        assert executed == sum(written), f"{sum(written)} writes were answered and {executed} executed"
    return executed / seconds


def main() -> None:
    """A table, with the median of the turns and their range."""
    seconds = float(sys.argv[1]) if len(sys.argv) > 1 else 2.0
    turns = int(sys.argv[2]) if len(sys.argv) > 2 else 7
    rates: dict[int, list[float]] = {1: [], THREADS: []}
    with nodes() as file:
        with q.connect(file) as first:
            first.wait_leader(timeout=20)
        for i in range(2 * turns):
            connections = 1 if i % 4 in (0, 3) else THREADS  # neither is always the first
            rates[connections].append(turn(file, connections, seconds))
    print(f"{'connections':14}{'writes a second':>16}{'range':>20}{'ratio':>7}")
    for connections, seen in rates.items():
        middle = statistics.median(seen)
        ratio = middle / statistics.median(rates[THREADS])
        print(f"{connections:<14}{middle:16,.0f}{min(seen):11,.0f} to {max(seen):,.0f}{ratio:7.2f}")


if __name__ == "__main__":
    main()
