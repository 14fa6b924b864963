"""Shrinks every failing run of every mistake: does it still violate its property, and is it explained?

python bench/experiments/shrinking.py [SEEDS [MISTAKE ...]]: of SEEDS seeds (default: 1,000), each run that
violates the property that a mistake is known for is shrunk, run again, and explained. Prints how many kept
the property, how many name two events that contradict each other, and the events up to the violation, before
and after. Exits with 1 if a run fails either check. All mistakes take hours; two processes share them.
"""

from __future__ import annotations

import statistics
import sys
import time
from collections.abc import Mapping
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass

import quorate as q

LONG = 8000  # events up to the violation; runs of about 10,000 are to come down to 500


@dataclass(frozen=True)
class Small:
    """One run: did it keep its property, has the explanation two events, and how many events led up to it."""

    kept: bool
    explained: bool
    before: int
    after: int
    seconds: float


def shrunk(run: q.Run, harm: str) -> Small:
    begun = time.perf_counter()
    small = q.shrink(run)
    seconds = time.perf_counter() - begun
    with q.replay(small) as c:
        found = c.check()
        why = found.explain(harm)
        kept = found[harm].verdict == "violated" and small["shrunk"]["kept"] == harm
        return Small(kept, bool(why and why.event and why.against), *small["shrunk"]["events"], seconds)


def line(name: str, runs: list[Small]) -> str:
    if not runs:
        return f"{name:45} no seed violates its property"
    long = [r.after for r in runs if r.before >= LONG]
    return (
        f"{name:45} {len(runs):5} {sum(r.kept for r in runs):5} {sum(r.explained for r in runs):9}"
        f" {statistics.median(r.before for r in runs):8.0f} {statistics.median(r.after for r in runs):6.0f}"
        f" {statistics.median(long) if long else 0:8.0f} {max(r.seconds for r in runs):8.1f} s"
    )


def tried(mistake: Mapping[str, str], seeds: int) -> list[Small]:
    found = q.campaign(mistake["protocol"], bug=mistake["name"], seeds=seeds, jobs=1)
    harm = mistake["property"]
    return [shrunk(v.run, harm) for v in found.violations if harm in v.properties]


def main() -> int:
    seeds = int(sys.argv[1]) if len(sys.argv) > 1 else 1000
    mistakes = [m for m in q.bugs() if not sys.argv[2:] or m["name"] in sys.argv[2:]]
    print(f"{'mistake':45} runs  kept explained   events  after of long  longest", flush=True)
    bad = False
    with ProcessPoolExecutor(2) as pool:
        for m, runs in zip(mistakes, pool.map(tried, mistakes, [seeds] * len(mistakes)), strict=True):
            print(line(f"{m['protocol']}: {m['name']}", runs), flush=True)
            bad |= not runs or not all(r.kept and r.explained for r in runs)
    return int(bad)


if __name__ == "__main__":
    sys.exit(main())
