"""Commits of a Python state machine for each CPU second of its standalone node.

``python bench/speed/machines.py NEW [OLD]``. Each is the directory of an installed package, such as
build/bench/site. Their nodes get commands in turn. The figures are medians.
"""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import tempfile
import time
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

import quorate as q
from quorate.remote import Remote, node_command

ROUNDS, BATCHES = 31, 128


@dataclass
class Account:
    balance: int


class Plain(q.StateMachine):
    """No command reaches its last branch, so the node keeps watching two fields."""

    def __init__(self) -> None:
        self.state, self.count, self.quota = {}, 0, 100
        self.refunds: list[int] = []

    def value(self, index: int) -> object:
        return index

    def apply(self, index: int, command: bytes) -> None:
        self.state[str(index % 50)] = self.value(index)
        self.count += 1
        if not command:
            self.quota = 0
            self.refunds.append(index)

    def query(self, command: bytes) -> str:
        return str(time.process_time())


class Objects(Plain):
    def value(self, index: int) -> object:
        return Account(index)


def served(site: str, machine: str, stack: ExitStack) -> Remote:
    file = Path(stack.enter_context(tempfile.TemporaryDirectory()), "cluster.toml")
    file.write_text(f'[cluster]\nname = "a"\ntimeout = "60s"\n[node.1]\nendpoint = "ipc://{file}.socket"\n')
    subprocess.run(node_command("format", file, 1), check=True, stdout=subprocess.DEVNULL)
    command = [sys.executable, "-S", __file__, "--serve", str(file), machine]
    path = os.pathsep.join([site, *sys.path])
    node = subprocess.Popen(command, env=os.environ | {"PYTHONPATH": path}, stderr=subprocess.DEVNULL)
    stack.enter_context(node)
    stack.callback(node.kill)
    return stack.enter_context(q.connect(file))


def rate(clients: list[q.Client]) -> float:
    began = float(clients[0].call("", read=True))
    for _ in range(BATCHES):
        for pending in [client.start_call("pay") for client in clients]:
            pending.result()
    return BATCHES * len(clients) / (float(clients[0].call("", read=True)) - began)


def main(sites: list[str]) -> None:
    for machine, in_flight in (("Plain", 1), ("Plain", 64), ("Objects", 1), ("Objects", 64)):
        with ExitStack() as stack:
            remotes = [served(site, machine, stack) for site in sites]
            clients = [[remote.client() for _ in range(in_flight)] for remote in remotes]
            rounds = [[rate(some) for some in clients] for _ in range(ROUNDS)]
        rates = [round(statistics.median(column)) for column in zip(*rounds, strict=True)]
        ratio = statistics.median(row[0] / row[-1] for row in rounds)
        print(f"{machine}, {in_flight} in flight: {rates}, ratio {ratio:.2f}", flush=True)


if __name__ == "__main__":
    if sys.argv[1] == "--serve":
        q.serve(sys.argv[2], 1, machine=globals()[sys.argv[3]])
    else:
        main(sys.argv[1:])
