"""The memory of a program that stays connected: how much it grows after the first tenth of the work.

``python bench/speed/connection.py [OPERATIONS] [CLIENTS]`` (default: 1,000,000 operations through one
connection, and 100,000 clients that come, write once, and go). A standalone node serves them, 200 at a time.
"""

from __future__ import annotations

import os
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from pathlib import Path

import quorate as q
from quorate.remote import Remote, node_command

AT_ONCE = 200


def resident(pid: int) -> float:
    """The memory of a process, in MiB."""
    return int(Path(f"/proc/{pid}/statm").read_text().split()[1]) * os.sysconf("SC_PAGE_SIZE") / 2**20


def operations(r: Remote) -> Callable[[int], None]:
    """A round of reads and writes, by the same clients each time."""
    clients = [r.client() for _ in range(AT_ONCE)]

    def one_round(number: int) -> None:
        operation = "get" if number % 2 else "put"
        for pending in [client.start(operation, client.name, "value") for client in clients]:
            pending.result()

    return one_round


def visitors(r: Remote) -> Callable[[int], None]:
    """A round of writes by new clients, which are closed in odd rounds and only dropped in even ones."""

    def one_round(number: int) -> None:
        clients = [r.client() for _ in range(AT_ONCE)]
        for pending in [client.start("put", f"k{i}", "value") for i, client in enumerate(clients)]:
            pending.result()
        for client in clients if number % 2 else ():
            client.close()

    return one_round


def measure(file: Path, node: int, work: Callable[[Remote], Callable[[int], None]], count: int) -> None:
    """Prints a row: the program's memory after a tenth, and the most that it and the node grew afterwards."""
    with q.connect(file) as r:
        r.wait_leader()
        one_round, rounds, began = work(r), count // AT_ONCE, time.monotonic()
        seen = []
        for number in range(rounds):
            one_round(number)
            if number >= rounds // 10:
                seen.append((resident(os.getpid()), resident(node)))
        ours, nodes = (max(sizes) - sizes[0] for sizes in zip(*seen, strict=True))
        seconds = time.monotonic() - began
        print(f"{count:>10,} {work.__name__:12}{seen[0][0]:15.1f}{ours:10.1f}{nodes:14.1f}{seconds:9.0f}")


def main() -> None:
    """A table, in MiB."""
    counts = [*map(int, sys.argv[1:]), *[1_000_000, 100_000][len(sys.argv) - 1 :]]
    with tempfile.TemporaryDirectory() as folder:
        with socket.create_server(("127.0.0.1", 0)) as free:
            endpoint = f"tcp://127.0.0.1:{free.getsockname()[1]}"
        file = Path(folder) / "cluster.toml"
        cluster = '[cluster]\nname = "one"\ninsecure = true\ntimeout = "60s"\n'
        file.write_text(f'{cluster}[node.1]\nendpoint = "{endpoint}"\n')
        subprocess.run(node_command("format", file, 1), check=True, stdout=subprocess.DEVNULL)
        with subprocess.Popen(node_command("run", file, 1), stderr=subprocess.DEVNULL) as node:
            try:
                print(f"{'':23}{'after a tenth':>15}{'grows by':>10}{'the node by':>14}{'seconds':>9}")
                for work, count in zip((operations, visitors), counts, strict=True):
                    measure(file, node.pid, work, count)
            finally:
                node.terminate()


if __name__ == "__main__":
    main()
