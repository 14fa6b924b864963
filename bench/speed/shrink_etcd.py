"""Shrinks etcd's failure in docs/guides/servers.md without a budget. Prints processor time and sizes.

python bench/speed/shrink_etcd.py [FOLDER]: the folder keeps both runs. If it has a run.json, that one is
shrunk, so two releases can get the same failure. It needs etcd. The time is that of Quorate and of the
children that it has waited for; Linux leaves out the killed servers' own time.
"""

from __future__ import annotations

import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

import quorate as q

ETCD = Path(__file__).resolve().parents[2] / "examples/servers/etcd.toml"
FLAGS = "--nemesis power --time-limit 20 --rate 10 -- --unsafe-no-fsync"


def size(run: q.Run, events: int) -> str:
    options = ", ".join(f"{name} {run['options'][name]}" for name in ("seed", "time_limit", "rate"))
    return f"{len(run['plan']['directives'])} faults, {events} events up to the violation; {options}"


def find_failure(folder: Path) -> None:
    test = [sys.executable, "-m", "quorate", "test", "--server", str(ETCD), "--save", str(folder)]
    for seed in range(1, 21):
        words = [*test, "--seed", str(seed), *FLAGS.split()]
        if subprocess.run(words, stdout=subprocess.DEVNULL, check=False).returncode:
            return


def measure(folder: Path) -> None:
    file = folder / "run.json"
    if not file.exists():
        find_failure(folder)
    began = sum(os.times()[:4])
    small = q.shrink(file, seconds=0)
    print(f"{sum(os.times()[:4]) - began:.1f} processor seconds, {small['shrunk']['tries']} runs")
    (folder / "small.json").write_text(json.dumps(small))
    before, after = small["shrunk"]["events"]
    print("before:", size(json.loads(file.read_text()), before))
    print("after: ", size(small, after))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as temporary:
        measure(Path(sys.argv[1] if sys.argv[1:] else temporary))
