"""The CPU time of idle waits on one connection to three standalone nodes, in % of a core.

``python bench/speed/idle.py [WAITS] [SECONDS]`` (default: 100 waits, measured for 5 s). They wait for keys
that no client writes, or for a lock that stays held.
"""

from __future__ import annotations

import asyncio
import socket
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from typing import Any

import quorate as q
from quorate.remote import Remote, node_command

WAITS = int(sys.argv[1]) if sys.argv[1:] else 100
SECONDS = float(sys.argv[2]) if sys.argv[2:] else 5.0

Wait = Callable[[Any, int], Any]  # takes a connection or its `aio`, and the number of the wait


def cpu_seconds(pids: list[int]) -> tuple[float, float]:
    """The CPU time of this program, and of these processes together."""
    threads = [file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    return time.process_time(), sum(int(file.read_text().split()[0]) for file in threads) / 1e9


def measure(r: Remote) -> list[float]:
    """The shares of this program and of the nodes, once the waits have begun."""
    pids = [node.pid for node in r.status().nodes]
    time.sleep(2)
    before = cpu_seconds(pids)
    time.sleep(SECONDS)
    return [100 * (end - start) / SECONDS for start, end in zip(before, cpu_seconds(pids), strict=True)]


def threads(r: Remote, wait: Wait) -> list[float]:
    """Each wait has a thread. Closing the connection ends them."""
    with ThreadPoolExecutor(WAITS) as pool, r:
        waits = [pool.submit(wait, r, i) for i in range(WAITS)]
        shares = measure(r)
        assert not any(one.done() for one in waits)
    return shares


def tasks(r: Remote, wait: Wait) -> list[float]:
    """Each wait has an asyncio task."""

    async def run() -> list[float]:
        waits = [asyncio.ensure_future(wait(r.aio, i)) for i in range(WAITS)]
        shares = await asyncio.to_thread(measure, r)
        assert not any(one.done() for one in waits)
        return shares

    return asyncio.run(run())


def table(file: Path) -> None:
    """Prints a row for each kind of wait."""
    row = "{:24}{:8.2f}{:12.2f}".format
    with q.connect(file) as r:
        r.lock("held", ttl=3600)
        index = r.wait("key").index
        print(f"{'':24}{'program':>8}{'all nodes':>12}\n{row('no wait', *measure(r))}")
    kinds: dict[str, Wait] = {
        "keys": lambda r, i: r.wait(f"k{i}", index),
        "a lock": lambda r, _: r.lock("held"),
    }
    for name, wait in kinds.items():
        for waiters in (threads, tasks):
            with q.connect(file) as r:
                print(row(f"{WAITS} {waiters.__name__}, {name}", *waiters(r, wait)))


def main() -> None:
    """Runs the nodes while the table is measured."""
    with tempfile.TemporaryDirectory() as folder, ExitStack() as nodes:
        file = Path(folder) / "cluster.toml"
        text = '[cluster]\nname = "idle"\ninsecure = true\ntimeout = "60s"\n'
        with ExitStack() as free:
            for i in (1, 2, 3):
                port = free.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
                text += f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{port}"\n'
        file.write_text(text + '[options]\nelection_timeout = "1s"\n')
        for i in (1, 2, 3):
            subprocess.run(node_command("format", file, i), check=True, stdout=subprocess.DEVNULL)
            node = subprocess.Popen(node_command("run", file, i), stderr=subprocess.DEVNULL)
            nodes.callback(nodes.enter_context(node).kill)
        table(file)


if __name__ == "__main__":
    main()
