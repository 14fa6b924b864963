"""CPU seconds that a standalone node with a Python state machine takes to stop and to start.

``python bench/speed/stops.py NEW [OLD]``. Each is the directory of an installed package, such as
build/bench/site. Their nodes run in turn. The figures are medians, and include the node's child processes.
"""

from __future__ import annotations

import os
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import quorate as q

ROUNDS = 3
NODE = """
import os, time
from dataclasses import dataclass
import quorate as q

@dataclass
class Order:
    number: int
    customer: str
    items: list

ORDERS = dict()
RATES = {rates}

class Shop(q.StateMachine):
    def __init__(self):
        self.orders = dict()

    def apply(self, index, command):
        for number in range(len({place}), len({place}) + int(command)):
            {place}[number] = Order(number, "c%d" % number, [RATES.get("r1", dict()).get("price"), 2])

    def query(self, command):
        return str(time.process_time() + sum(os.times()[2:4]))

q.serve("cluster.toml", 1, machine=Shop)
print(Shop().query(b""))
"""
ROW = '{"name": "rate %d" % n, "price": n, "zones": [n, n + 1]}'
COMPUTED = f'{{"r%d" % n: {ROW} for n in range(30_000)}}'


class Node:
    def __init__(self, site: str, folder: Path, place: str, rates: str) -> None:
        self.site, self.folder, self.file = site, folder, folder / "cluster.toml"
        self.file.write_text(
            f'[cluster]\nname = "a"\ntimeout = "120s"\n[node.1]\nendpoint = "ipc://{folder}/socket"\n'
        )
        (folder / "node.py").write_text(NODE.format(place=place, rates=rates))
        self.tool("format", "--id", "1")

    def environment(self) -> dict[str, str]:
        return os.environ | {"PYTHONPATH": os.pathsep.join([self.site, *sys.path])}

    def tool(self, *words: str) -> None:
        line = [sys.executable, "-S", "-m", "quorate", *words]
        subprocess.run(line, cwd=self.folder, env=self.environment(), check=True, capture_output=True)

    def start(self) -> None:
        line = [sys.executable, "-S", "node.py"]
        self.process = subprocess.Popen(
            line, cwd=self.folder, env=self.environment(), stdout=subprocess.PIPE, stderr=subprocess.DEVNULL
        )

    def call(self, command: str, read: bool = False) -> bytes:
        with q.connect(self.file) as remote:
            return remote.client().call(command, read=read)

    def used(self) -> float:
        return float(self.call("", read=True))

    def snapshot(self) -> float:
        self.call("1")
        began = self.used()
        self.tool("backup", "backup")
        return self.used() - began

    def stop(self) -> float:
        began = self.used()
        self.process.terminate()
        return float(self.process.communicate()[0]) - began


@contextmanager
def started(site: str, place: str = "self.orders", rates: str = "{}") -> Iterator[Node]:
    with tempfile.TemporaryDirectory() as folder:
        node = Node(site, Path(folder), place, rates)
        node.start()
        try:
            yield node
        finally:
            node.process.kill()
            node.process.wait()


def stops(place: str, count: int, site: str) -> dict[str, float]:
    found = {}
    with started(site, place) as node:
        node.call(str(count))
        found["stop before the first snapshot"] = node.stop()
        node.start()
        found["regular snapshot"] = node.snapshot()
        node.call("1")
        found["stop after a command"] = node.stop()
        node.start()
        found["idle stop"] = node.stop()
    return found


def start(rates: str, site: str) -> dict[str, float]:
    with started(site, rates=rates) as node:
        return {"start": node.used()}


def main(sites: list[str]) -> None:
    sizes = (("self.orders", 20_000), ("self.orders", 30_000), ("ORDERS", 3_000), ("ORDERS", 30_000))
    cases = {f"{count:,} objects in {place}": partial(stops, place, count) for place, count in sizes}
    cases["a constant table of 30,000 rows"] = partial(start, COMPUTED)
    cases["the same, written out in the source"] = partial(start, repr(eval(COMPUTED)))
    for name, case in cases.items():
        rounds = [[case(site) for site in sites] for _ in range(ROUNDS)]
        for step in rounds[0][0]:
            medians = [statistics.median(one[step] for one in column) for column in zip(*rounds, strict=True)]
            print(f"{name}, {step}: {', '.join(f'{one:.2f}' for one in medians)}", flush=True)


if __name__ == "__main__":
    main([os.path.abspath(site) for site in sys.argv[1:]])
