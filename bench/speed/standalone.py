"""Three standalone nodes with keys: throughput, idle CPU time, and how fast one rejoins.

``python bench/speed/standalone.py NEW [OLD]``. Each is the directory of an installed package, such as
build/bench/site. They run in turn, each with its own clients. The figures are medians.
"""

from __future__ import annotations

import json
import os
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from pathlib import Path

import quorate as q
from quorate.remote import Remote, node_command

ROUNDS, SECONDS, IDLE = 11, 1.0, 60


def cluster_file(folder: Path) -> Path:
    """Writes the cluster file and its keys, and formats the nodes."""
    file, text = (
        folder / "cluster.toml",
        '[cluster]\nname = "a"\nlog = "info"\ntimeout = "60s"\n[client.a]\nrole = "admin"\n',
    )
    with ExitStack() as free:
        for i in (1, 2, 3):
            port = free.enter_context(socket.create_server(("127.0.0.1", 0))).getsockname()[1]
            text += f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{port}"\n'
    file.write_text(text)
    q.keygen(file)
    for i in (1, 2, 3):
        subprocess.run(node_command("format", file, i), check=True, stdout=subprocess.DEVNULL)
    return file


def writes(r: Remote, in_flight: int) -> float:
    """Acknowledged writes a second."""
    clients, count, began = [r.client() for _ in range(in_flight)], 0, time.perf_counter()
    while time.perf_counter() < began + SECONDS:
        for pending in [client.start("put", "key", "value") for client in clients]:
            pending.result()
        count += in_flight
    return count / (time.perf_counter() - began)


def idle_cpu(pids: list[int]) -> float:
    """The microseconds of CPU time that these processes take in a second."""
    threads = [file for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat")]
    before = sum(int(file.read_text().split()[0]) for file in threads)
    time.sleep(SECONDS)
    return (sum(int(file.read_text().split()[0]) for file in threads) - before) / 1000 / SECONDS


def measure(file: Path, stack: ExitStack) -> dict[str, float]:
    """One round with the imported package."""

    def start(node: int) -> subprocess.Popen[bytes]:
        process = subprocess.Popen(node_command("run", file, node), stderr=subprocess.PIPE)
        stack.callback(stack.enter_context(process).kill)
        return process

    def rejoin(idle: int) -> dict[str, float]:
        r.run_until(lambda: all(n.ready for n in r.status().nodes))
        node = r.wait_leader() % 3 + 1
        nodes[node].kill()
        nodes[node].wait()
        nodes[node], began = start(node), time.perf_counter()
        next(line for line in nodes[node].stderr or () if b" started" in line)
        figures = {f"ms to rejoin, {idle} idle": 1000 * (time.perf_counter() - began)}
        while (status := r.status().nodes[node - 1]).pid != nodes[node].pid or not status.ready:
            time.sleep(0.01)
        return figures | {f"ms until a client sees it, {idle} idle": 1000 * (time.perf_counter() - began)}

    nodes = {i: start(i) for i in (1, 2, 3)}
    r = stack.enter_context(q.connect(file))
    figures = rejoin(0)
    with ExitStack() as connections:
        for _ in range(IDLE):
            connections.enter_context(q.connect(file))
        figures |= rejoin(IDLE)
    figures |= {f"writes a second, {n} in flight": writes(r, n) for n in (1, 64, 512)}
    return figures | {"CPU us a second, idle after that": idle_cpu([node.pid for node in nodes.values()])}


def main(sites: list[str]) -> None:
    """Prints a column for each package, and the ratio of the first to the last."""
    rounds: dict[str, list[dict[str, float]]] = {site: [] for site in sites}
    for i in range(ROUNDS):
        for site in sites[:: 1 if i % 2 else -1]:
            command = [sys.executable, "-S", __file__, "--measure"]
            rounds[site].append(
                json.loads(subprocess.check_output(command, env=os.environ | {"PYTHONPATH": site}))
            )
    for name in rounds[sites[0]][0]:
        columns = [[one[name] for one in rounds[site]] for site in sites]
        ratio = statistics.median(new / old for new, old in zip(columns[0], columns[-1], strict=True))
        print(f"{name:36}", *(f"{statistics.median(column):8.0f}" for column in columns), f"{ratio:6.2f}")


if __name__ == "__main__":
    if sys.argv[1:] == ["--measure"]:
        with tempfile.TemporaryDirectory() as directory, ExitStack() as running:
            print(json.dumps(measure(cluster_file(Path(directory)), running)))
    else:
        main(sys.argv[1:] or ["build/bench/site"])
