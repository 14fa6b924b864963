"""How soon does a default campaign find a bug? Compares the latest draws with those of release 0.7.0.

    python compare.py RECORDS [GROUP...] [--draws RELEASE]... [--jobs N]

A case's result is the median, over three ranges of seeds, of the handler calls until the first violation. In
a geometric mean, a miss counts as twice the budget. Correct protocols get one range, with ten times the
budget. The file RECORDS keeps the results of 0.7.0, which never change.

Judge a change to the search by all groups but `held-out`. Run that group only to report it, and do not look
at its mutants.
"""

from __future__ import annotations

import argparse
import json
import sys
from concurrent.futures import ThreadPoolExecutor
from dataclasses import asdict
from pathlib import Path
from statistics import geometric_mean, median

from cases import Case, all_cases
from search import Result, search

GROUPS = ["papers", "library", "mistakes", "tuning", "held-out", "correct"]
FIRST_SEEDS = [1, 100_001, 200_001]
OLD, NEW = "0.7", "latest"


class Bench:
    def __init__(self, records: Path) -> None:
        records.touch()
        self.records = records
        lines = map(json.loads, records.read_text().splitlines())
        self.known = {(name, first): Result(**result) for name, first, result in lines}

    def one(self, case: Case, first: int, draws: str) -> Result:
        if draws == OLD and (case.name, first) in self.known:
            return self.known[case.name, first]
        result = search(case.name, first, case.budget, draws)
        if draws == OLD and not result.error:
            with self.records.open("a") as records:
                print(json.dumps([case.name, first, asdict(result)]), file=records)
        return result

    def ranges(self, case: Case, draws: str) -> list[Result]:
        """Two misses decide the median, so the third range is then left out."""
        results = [self.one(case, FIRST_SEEDS[0], draws)]
        for first in FIRST_SEEDS[1:] if case.group != "correct" else []:
            if sum(not result.seed for result in results) < 2:
                results.append(self.one(case, first, draws))
        return results


def cost(case: Case, results: list[Result]) -> float:
    return median(result.calls if result.seed else 2 * case.budget for result in results)


def cell(case: Case, results: list[Result]) -> str:
    if errors := [result.error for result in results if result.error]:
        return f"ERROR {errors[0]}"
    if case.group != "correct":
        return "/".join(f"{result.calls / 1000:.0f}" if result.seed else "-" for result in results)
    (result,) = results
    return f"VIOLATED in {result.seed}" if result.seed else f"{result.stuck} of {result.seeds} stuck"


def summary(cases: list[Case], results: dict[Case, list[Result]]) -> str:
    if cases[0].group == "correct":
        return (
            f"{sum(bool(results[c][0].seed or results[c][0].stuck) for c in cases)} of {len(cases)} accused"
        )
    costs = [cost(case, results[case]) for case in cases]
    found = sum(one <= case.budget for one, case in zip(costs, cases, strict=True))
    return f"{found} of {len(cases)} in {geometric_mean(costs) / 1000:.1f}"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("records", type=Path)
    parser.add_argument("groups", nargs="*", metavar="GROUP", help=", ".join(GROUPS))
    parser.add_argument("--draws", action="append", choices=[OLD, NEW])
    parser.add_argument("--jobs", type=int, default=2)
    asked = parser.parse_args()
    if unknown := set(asked.groups) - set(GROUPS):
        parser.error(f"there is no group {unknown.pop()}; there are {', '.join(GROUPS)}")
    bench, releases = Bench(asked.records), asked.draws or [OLD, NEW]
    cases = [case for case in all_cases() if case.group in (asked.groups or GROUPS)]
    results: dict[str, dict[Case, list[Result]]] = {draws: {} for draws in releases}

    def line(title: str, cells: list[str]) -> None:
        print(f"{title:54}", *(f"{one:24}" for one in cells), flush=True)

    def measure(case: Case) -> Case:
        for draws in releases:
            results[draws][case] = bench.ranges(case, draws)
        return case

    line("thousands of handler calls until the first find", releases)
    with ThreadPoolExecutor(asked.jobs) as pool:
        for case in pool.map(measure, cases):
            line(f"{case.group:9}{case.name}", [cell(case, results[draws][case]) for draws in releases])
    line("\nfound, and the geometric mean of the calls", [])
    groups = {group: [case for case in cases if case.group == group] for group in GROUPS}
    for group, members in (
        groups | {"all bugs": [case for case in cases if case.group != "correct"]}
    ).items():
        if members:
            line(group, [summary(members, results[draws]) for draws in releases])
    return any(one.error for of in results.values() for ranges in of.values() for one in ranges)


if __name__ == "__main__":
    sys.exit(main())
