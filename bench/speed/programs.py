"""How much faster than real time programs run: broadcast with partitions, by the programs in tests/programs.

    python bench/speed/programs.py [SEEDS] [--beside FOLDER]

The time is processor time, of this process and of the programs, with their starts. The last row is
the server etcd; there it lacks the time of the processes that were killed.
FOLDER has the package quorate of another build. Each seed then runs in both. They take turns after each
simulated second, so that a change of the machine's speed hits both alike.
"""

from __future__ import annotations

import argparse
import json
import shutil
import statistics
import subprocess
import sys
import tempfile
from pathlib import Path

import quorate as q

PROGRAMS = Path(__file__).parents[2] / "tests/programs"
RECIPES = Path(__file__).parents[2] / "examples/servers"
SMALL = {"nodes": 5, "rate": 10, "latency": "20ms", "nemesis": "partition", "nemesis_interval": 5}
LARGE = {"nodes": 25, "rate": 100, "latency": "100ms"}
ETCD = {"workload": "lin-kv", "nodes": 3, "rate": 20, "nemesis": "partition,kill", "nemesis_interval": 5}
SECONDS = 20
RUN = """
import json, os, sys
sys.path[:0], command, options = json.loads(sys.argv[1])
import quorate as q
program = q.Server(command[0], cwd=command[1]) if "workload" in options else q.Program(command)
Cluster, began = q.Cluster, sum(os.times()[:4])
with Cluster(program, **{"workload": "broadcast"} | options) as c:
    while print(flush=True) or sys.stdin.readline():
        c.run(1)
    c.load()
    simulated, result = c.now, c.check()
assert result.verdicts["no-exception"] == "ok", result
print(sum(os.times()[:4]) - began, simulated, result.workload["messages"]["all"])
"""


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


def etcd(folder: str) -> list[str]:
    """Its recipe without `init`, which release 0.5 does not know, and the folder of its client."""
    recipe = Path(folder, "etcd.toml")
    recipe.write_text((RECIPES / "etcd.toml").read_text().replace("\ninit", "\n# init"))
    return [str(recipe), str(RECIPES)]


def start(build: Path, command: list[str], options: dict[str, object], seed: int) -> subprocess.Popen[bytes]:
    """With -S, no installed package comes before the build."""
    asked = json.dumps([[str(build), *sys.path], command, options | {"seed": seed, "time_limit": SECONDS}])
    return subprocess.Popen(
        [sys.executable, "-S", "-c", RUN, asked], 0, stdin=subprocess.PIPE, stdout=subprocess.PIPE
    )


def in_turns(runs: list[subprocess.Popen[bytes]]) -> list[list[float]]:
    """For each run its processor time, simulated time and messages."""
    for turn in [b"", *[b"\n"] * SECONDS]:
        for run in runs:
            assert run.stdin and run.stdout
            run.stdin.write(turn)
            run.stdout.readline()
    return [list(map(float, run.communicate()[0].split())) for run in runs]


def measure(
    language: str, command: list[str], options: dict[str, object], seeds: int, beside: Path | None
) -> float:
    """Returns how many times as fast as the other build this one is."""
    variants = {language: options}
    if options is LARGE:
        variants[f"{language}, batch=10ms"] = options | {"batch": "10ms"}
    builds = [(Path(q.__file__).parents[1], variant) for variant in variants.values()]
    builds += [(beside, options)] if beside else []
    results = [
        in_turns([start(build, command, given, seed) for build, given in builds])
        for seed in range(1, seeds + 1)
    ]
    gains = []
    for i, name in enumerate(variants):
        used, simulated, messages = map(sum, zip(*(result[i] for result in results), strict=True))
        gains.append(sum(result[-1][0] for result in results) / used)
        print(
            f"{name:16} {options['nodes']:5} {options['rate']:5} {used / seeds:10.2f} "
            f"{messages / used:12,.0f} {simulated / used:10.1f}",
            f"{gains[-1]:6.2f}" if beside else "",
            flush=True,
        )
    return gains[0]


def main(seeds: int, beside: Path | None) -> None:
    print(
        f"{'program':16} nodes  rate {'s a run':>10} {'messages/s':>12} {'speed-up':>10}",
        "  gain" if beside else "",
    )
    with tempfile.TemporaryDirectory() as folder:
        found = commands(folder)
        gains = [measure(language, command, SMALL, seeds, beside) for language, command in found.items()]
        if "Go" in found:
            measure("Go", found["Go"], LARGE, seeds, beside)
        if shutil.which("etcd"):
            measure("etcd", etcd(folder), ETCD, seeds, beside)
    if beside:
        print(f"median gain on five nodes: {statistics.median(gains):.2f}")


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("seeds", type=int, nargs="?", default=4)
    parser.add_argument("--beside", type=Path, metavar="FOLDER")
    given = parser.parse_args()
    if given.beside and not (given.beside / "quorate").is_dir():
        parser.error(f"{given.beside} has no package quorate")
    main(given.seeds, given.beside)
