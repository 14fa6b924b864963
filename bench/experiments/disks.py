"""What power cuts find in the programs of examples/programs that keep files, and what a private disk costs.

    python bench/experiments/disks.py [SHARE OF THE SEEDS]

Times are processor time, of this process and of the programs.
"""

from __future__ import annotations

import os
import sys
import tempfile
from pathlib import Path
from typing import Any

import quorate as q

EXAMPLES = Path(__file__).resolve().parents[2] / "examples/programs/python"
USUAL: dict[str, Any] = {
    "workload": "lin-kv",
    "time_limit": 10,
    "rate": 20,
    "nemesis_interval": 2,
    "determinism": "skip",
}
SQLITE = {"nodes": 1, "nemesis": "power"}
RAFT = {"nodes": 3, "nemesis": "partition,kill,power"}
CASES: list[tuple[str, dict[str, Any], int]] = [
    ("sqlite_kv.py synchronous=EXTRA", SQLITE, 200),
    ("sqlite_kv.py synchronous=FULL", SQLITE, 5),
    ("sqlite_kv.py synchronous=OFF", SQLITE, 10),
    ("raft.py", RAFT, 100),
    ("raft.py no-fsync", RAFT, 5),
]


def program(command: str, folder: str) -> q.Program:
    name, *arguments = command.split()
    return q.Program(sys.executable, "-S", EXAMPLES / name, *arguments, cwd=folder)


def used() -> float:
    return sum(os.times()[:4])


def main(share: float = 1) -> None:
    with tempfile.TemporaryDirectory() as folder:
        for command, options, seeds in CASES:
            began = used()
            found = q.campaign(program(command, folder), seeds=max(1, int(seeds * share)), **USUAL | options)
            lost = sorted(one.seed for one in found.violations if "linearizability" in one.properties)
            print(
                f"{command}: {found.seeds} seeds, "
                f"{len(found.violations)} violated, {found.unknown} unknown, {len(found.stuck)} stuck; "
                f"{(used() - began) / found.seeds:.2f} s a seed; lost writes in {lost}",
                *found.why_unknown.items(),
                flush=True,
            )
        for files in ("shared", "private"):
            began = used()
            options = USUAL | {"workload": "broadcast", "nodes": 5, "files": files}
            q.campaign(program("broadcast.py", folder), seeds=3, **options)
            print(f"broadcast.py, files={files}: {(used() - began) / 3:.2f} s a seed")


if __name__ == "__main__":
    main(*map(float, sys.argv[1:]))
