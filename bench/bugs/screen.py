"""Chooses the mutants of the benchmark, and writes their names into mutants.txt.

    python screen.py RECORDS [--draws RELEASE]... [--jobs N]

A hash samples the mutants. Each gets a short campaign with the draws of 0.7.0, and one with the latest draws,
on seeds that the benchmark does not use. The hardest are kept of those in which either campaign finds a
violation that replays. The file RECORDS keeps the results, so an interrupted screening continues.
"""

from __future__ import annotations

import argparse
import json
import math
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path

import cases
from search import Result, search

SAMPLE, KEPT = 700, 50
FIRST_SEED, BUDGET = 1_000_001, 100_000
TRIVIAL = 2  # seeds: a mutant that fails so soon, or never makes progress, gets no second campaign
RELEASES = ["0.7", "latest"]


def is_settled(result: Result) -> bool:
    return bool(result.error) or (result.seeds <= TRIVIAL if result.seed else result.calls < BUDGET)


def hardness(results: list[Result]) -> float:
    """A miss counts as twice the budget."""
    return sum(math.log(one.calls if one.seed else 2 * BUDGET) for one in results)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("records", type=Path)
    parser.add_argument("--draws", action="append", choices=RELEASES)
    parser.add_argument("--jobs", type=int, default=2)
    asked = parser.parse_args()
    mutants = [name for protocol in cases.MUTATED for name in cases.mutants_of(protocol)]
    sample = sorted(mutants, key=lambda name: cases.digest(f"sample of {name}"))[:SAMPLE]
    results: dict[str, dict[str, Result]] = {name: {} for name in sample}
    asked.records.touch()
    for name, draws, result in map(json.loads, asked.records.read_text().splitlines()):
        results.get(name, {})[draws] = Result(**result)

    def screen(name: str) -> None:
        for draws in asked.draws or RELEASES:
            if draws not in results[name] and not any(map(is_settled, results[name].values())):
                results[name][draws] = search(name, FIRST_SEED, BUDGET, draws, screens=True)
                with asked.records.open("a") as records:
                    print(json.dumps([name, draws, asdict(results[name][draws])]), file=records)

    with ThreadPoolExecutor(asked.jobs) as pool:
        list(pool.map(screen, sample))
    both = {name: list(of.values()) for name, of in results.items() if len(of) == len(RELEASES)}
    wrong = [name for name, of in both.items() if any(r.seed for r in of) and not any(r.error for r in of)]
    kept = sorted(sorted(wrong, key=lambda name: hardness(both[name]))[-KEPT:])
    print(
        f"{len(mutants)} mutants, {len(sample)} screened, {len(wrong)} fail but not at once, {len(kept)} kept"
    )
    if kept:
        (cases.HERE / "mutants.txt").write_text("".join(f"{name}\n" for name in kept))


if __name__ == "__main__":
    main()
