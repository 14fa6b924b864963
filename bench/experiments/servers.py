"""The recipes of examples/servers, against the behaviour that was published for each server.

python bench/experiments/servers.py, and then one of:

passes [SEEDS] [NAME...]     the safe settings (5 seeds), their speed in processor time, and seed 1 again
speed [SEEDS]                the same for etcd without faults, and with a few
fails [SEEDS] [NAME...]      the unsafe settings, until a client sees the anomaly (at most 10 seeds)
"""

from __future__ import annotations

import ctypes
import os
import sys
from pathlib import Path
from typing import Any, NamedTuple

import quorate as q
from quorate._runs.campaigns import campaign_spec, run_file

RECIPES = Path(__file__).parents[2] / "examples/servers"
PR_SET_CHILD_SUBREAPER = 36
ALL = "partition,kill,pause,power"
PROPERTY = {"lin-kv": "linearizability", "g-set": "g-set", "test": "check"}  # what a client sees


class Case(NamedTuple):
    recipe: str
    faults: str  # a nemesis, or the file of a plan
    arguments: str = ""
    env: dict[str, str] | None = None

    @property
    def workload(self) -> str:
        if self.recipe in ("counter", "jobs", "standalone"):
            return "test"
        return "lin-kv" if self.recipe in ("consul", "etcd", "lmdb", "redis", "syncobj") else "g-set"

    def run(self, seed: int) -> q.CheckResult:
        """The run that `quorate test` makes of this seed."""
        server = q.Server(RECIPES / f"{self.recipe}.toml", *self.arguments.split(), env=self.env)
        nodes = 1 if self.recipe in ("counter", "lmdb", "redis") else 3
        options = {"workload": self.workload, "time_limit": 30, "rate": 10, "determinism": "skip"}
        fields: dict[str, Any] = {"nodes": nodes, "options": options}
        if self.faults.endswith(".json"):
            fields["plan"] = q.Plan.load(RECIPES / self.faults)
        else:
            options["nemesis"] = self.faults
        with q.replay(run_file(campaign_spec(server, 1, fields), seed)) as c:
            return c.check()


SAFE = [
    Case("consul", ALL),
    Case("counter", "power"),
    Case("etcd", ALL),
    Case("galera", "blackout.json"),
    Case("jobs", "none", env={"RELIABLE": "1"}),
    Case("lmdb", "power"),
    Case("mongodb", ALL),
    Case("nats", ALL),
    Case("postgres", ALL),
    Case("redis", "power"),
    Case("sentinel", "none"),
    Case("standalone", "none", env={"TEST": "aim"}),
    Case("syncobj", "partition,kill"),
    Case("zookeeper", ALL),
]
UNSAFE = [
    Case("consul", "partition", env={"READS": "stale"}),
    Case("counter", "power", env={"SYNCHRONOUS": "OFF"}),
    Case("etcd", "partition", env={"SERIALIZABLE": "1"}),
    Case("etcd", "power", "--unsafe-no-fsync"),
    Case("galera", "blackout.json", "--innodb-flush-log-at-trx-commit=0"),
    Case("jobs", "none"),
    Case("lmdb", "power", env={"SYNC": "no"}),
    Case("mongodb", "partition-leader", env={"W": "1"}),
    Case("nats", "power", env={"SYNC": "2m"}),
    Case("postgres", "power", "--synchronous-commit=off"),
    Case("redis", "power", "--appendfsync everysec"),
    Case("sentinel", "partition"),
    Case("zookeeper", "blackout.json", "-Dzookeeper.forceSync=no"),
]


def processor_time() -> float:
    return sum(os.times()[:4])


def passes(case: Case, seeds: int = 5) -> str:
    began = processor_time()
    results = {seed: case.run(seed) for seed in range(1, seeds + 1)}
    pace = sum(result.time for result in results.values()) / (processor_time() - began)
    failed = [f"\nseed {seed}: {result}" for seed, result in results.items() if result.verdict != "ok"]
    done = sum(result.history.get("ok", 0) for result in results.values())
    again = "repeats" if case.run(1).hash == results[1].hash else "DIFFERS"
    return (
        f"{seeds - len(failed)} of {seeds} seeds pass, {done} operations succeeded, the hash {again}, "
        f"{pace:.1f} times as fast as real time{''.join(failed)}"
    )


def fails(case: Case, seeds: int = 10) -> str:
    """A server that cannot restart is a finding too, but not the published one."""
    for seed in range(1, seeds + 1):
        result = case.run(seed)
        if result.verdicts.get("test" if case.recipe == "jobs" else PROPERTY[case.workload]) == "violated":
            return f"seed {seed}: {result}"
        if result.verdict != "ok":
            print(f"another failure, at seed {seed}: {result}", flush=True)
    return f"NOT found in {seeds} seeds"


def main(what: str = "", *words: str) -> None:
    ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1)  # or the time of killed servers would not count
    jobs = {
        "passes": (passes, SAFE),
        "fails": (fails, UNSAFE),
        "speed": (passes, [Case("etcd", "none"), Case("etcd", "partition,kill")]),
    }
    measure, cases = jobs.get(what) or sys.exit(__doc__)
    count = [int(word) for word in words if word.isdigit()]
    names = {word for word in words if not word.isdigit()}
    if unknown := names - {case.recipe for case in cases}:
        sys.exit(f"{what} has no case for {', '.join(sorted(unknown))}")
    for case in cases:
        if case.recipe in names or not names:
            began = processor_time()
            print(f"{case.recipe}, {case.faults}: {measure(case, *count)}")
            print(f"({processor_time() - began:.0f} processor seconds)", flush=True)


if __name__ == "__main__":
    main(*sys.argv[1:])
