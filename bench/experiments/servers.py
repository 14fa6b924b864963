"""The recipes of examples/servers, against the behaviour that their makers have published.

python bench/experiments/servers.py, and then one of:

passes [SEEDS] [NAME...]     what must pass (100 seeds)
fails [SEEDS] [NAME...]      what must fail (within 20 seeds), replay and shrink
repeats [RUNS] [NAME...]     one seed of each recipe, again and again (20 runs)
speed [SEEDS]                etcd against real time, in processor time (4 seeds)
"""

from __future__ import annotations

import os
import sys
from pathlib import Path
from typing import Any, NamedTuple

import quorate as q

RECIPES = Path(__file__).parents[2] / "examples/servers"


class Case(NamedTuple):
    recipe: str
    nemesis: str
    arguments: str = ""
    env: dict[str, str] | None = None

    @property
    def server(self) -> q.Server:
        return q.Server(RECIPES / f"{self.recipe}.toml", *self.arguments.split(), env=self.env)

    @property
    def options(self) -> dict[str, Any]:
        return {
            "nodes": 1 if self.recipe == "redis" else 3,
            "workload": "g-set" if self.recipe == "sentinel" else "lin-kv",
            "nemesis": self.nemesis,
            "time_limit": 20,
            "nemesis_interval": 5,
            "rate": 10,
            "determinism": "skip",
        }


PASSES = {
    "etcd": Case("etcd", "partition,kill,pause,power"),
    "redis": Case("redis", "power"),
    "sentinel": Case("sentinel", "none"),
}
FAILS = {
    "serializable": Case("etcd", "partition", env={"SERIALIZABLE": "1"}),
    "no-fsync": Case("etcd", "power", "--unsafe-no-fsync"),
    "everysec": Case("redis", "power", "--appendfsync everysec"),
    "fail-over": Case("sentinel", "partition"),
}
REPEATS = PASSES | {"sentinel": FAILS["fail-over"], "syncobj": Case("syncobj", "partition,kill")}


def processor_time() -> float:
    return sum(os.times()[:4])


def run(case: Case, seed: int) -> q.CheckResult:
    with q.Cluster(case.server, seed=seed, **case.options) as c:
        c.load()
        return c.check()


def passes(case: Case, seeds: int = 100) -> str:
    found = q.campaign(case.server, seeds=seeds, **case.options)
    return str(found)


def fails(case: Case, seeds: int = 20) -> str:
    for seed in range(1, seeds + 1):
        for found in q.campaign(case.server, seeds=range(seed, seed + 1), **case.options).violations:
            if case.options["workload"].replace("lin-kv", "linearizability") not in found.properties:
                continue  # a server that cannot restart is a finding too, but another one
            same = q.replay(found.run).check().hash == found.run["hash"]
            return f"seed {seed}; the replay is {'equal' if same else 'OTHER'}; shrunk:\n" + str(
                q.replay(q.shrink(found.run, seconds=0)).check()
            )
    return f"NOT found in {seeds} seeds"


def repeats(case: Case, runs: int = 20) -> str:
    return f"{len({run(case, 1).hash for _ in range(runs)})} hash(es) in {runs} runs"


def speed(case: Case, seeds: int = 4) -> str:
    began = processor_time()
    simulated = sum(run(case, seed).time for seed in range(1, seeds + 1))
    return f"{simulated / (processor_time() - began):.1f} times as fast as real time"


def main(what: str = "", *words: str) -> None:
    paces = {"etcd": Case("etcd", "none"), "faults": Case("etcd", "partition,kill")}
    jobs = {
        "passes": (passes, PASSES),
        "fails": (fails, FAILS),
        "repeats": (repeats, REPEATS),
        "speed": (speed, paces),
    }
    measure, cases = jobs.get(what) or sys.exit(__doc__)
    count = [int(word) for word in words if word.isdigit()]
    for name in [word for word in words if not word.isdigit()] or cases:
        began = processor_time()
        print(
            f"{name}: {measure(cases[name], *count)}\n({processor_time() - began:.0f} processor seconds)",
            flush=True,
        )


if __name__ == "__main__":
    main(*sys.argv[1:])
