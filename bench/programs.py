"""How much faster than real time programs run: broadcast with partitions, by the programs in tests/programs.

    python bench/programs.py [SEEDS]

The time is processor time, of this process and of the programs, with their starts.
"""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import quorate as q

PROGRAMS = Path(__file__).parents[1] / "tests/programs"
SMALL = {"nodes": 5, "rate": 10, "latency": "20ms", "nemesis": "partition", "nemesis_interval": 5}
LARGE = {"nodes": 25, "rate": 100, "latency": "100ms"}


def commands(folder: str) -> dict[str, list[str]]:
    """By language, of those that this machine has."""
    found = {
        f"Python, {how}": [sys.executable, "-S", f"{PROGRAMS}/gossip_{how}.py"]
        for how in ("threads", "asyncio")
    }
    if shutil.which("node"):
        found["JavaScript"] = ["node", f"{PROGRAMS}/gossip.js"]
    if shutil.which("go"):
        subprocess.run(["go", "build", "-o", f"{folder}/gossip", PROGRAMS / "gossip.go"], check=True)
        found["Go"] = [f"{folder}/gossip"]
    return found


def measure(language: str, command: list[str], options: dict[str, object], seeds: int) -> None:
    program, simulated, messages, began = q.Program(command), 0.0, 0, sum(os.times()[:4])
    for seed in range(1, seeds + 1):
        with q.Cluster(program, seed=seed, workload="broadcast", time_limit=20, **options) as c:
            c.load()
            simulated += c.now
            messages += c.check().workload["messages"]["all"]
    used = sum(os.times()[:4]) - began
    print(
        f"{language:16} {options['nodes']:5} {options['rate']:5} {used / seeds:10.2f} "
        f"{messages / used:12,.0f} {simulated / used:10.1f}",
        flush=True,
    )


def main(seeds: int = 3) -> None:
    print(f"{'program':16} nodes  rate {'s a run':>10} {'messages/s':>12} {'speed-up':>10}")
    with tempfile.TemporaryDirectory() as folder:
        for language, command in commands(folder).items():
            measure(language, command, SMALL, seeds)
            if language == "Go":
                measure(language, command, LARGE, 1)


if __name__ == "__main__":
    main(*map(int, sys.argv[1:]))
