"""How soon does a default campaign find a bug?

    python compare.py [GROUP...] [--budget CALLS] [--jobs N] [--grow RECORDS]

A case's result is the median, over three ranges of seeds, of the handler calls until the first violation. In
a geometric mean, a miss counts as twice the budget. Correct protocols get one range, with ten times the
default budget.

--grow adds the columns of model checking with growing bounds (grow.py), and of either method.
"""

from __future__ import annotations

import argparse
import sys
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from statistics import geometric_mean, median

from cases import BUDGET, GROUPS, Case, all_cases
from grow import SECONDS, grown
from search import Result, search

FIRST_SEEDS = [1, 100_001, 200_001]
YES_OR_NO = {True: "yes", False: "-"}

Results = dict[Case, list[Result]]


def search_ranges(case: Case, budget: int | None) -> list[Result]:
    """Two misses decide the median, so the third range is then left out."""
    results: list[Result] = []
    for first in FIRST_SEEDS[:1] if case.group == "correct" else FIRST_SEEDS:
        if sum(not result.seed for result in results) < 2:
            results.append(search(case.name, first, case.budget(budget)))
    return results


def cost(results: list[Result], budget: int) -> float:
    return median(one.calls if one.seed and one.calls <= budget else 2 * budget for one in results)


def cell(case: Case, results: list[Result]) -> str:
    if errors := [result.error for result in results if result.error]:
        return f"ERROR {errors[0]}"
    if case.group != "correct":
        return "/".join(f"{result.calls / 1000:.0f}" if result.seed else "-" for result in results)
    (result,) = results
    return f"VIOLATED in {result.seed}" if result.seed else f"{result.stuck} of {result.seeds} stuck"


def finds(results: Results, budget: int | None) -> str:
    if all(case.group == "correct" for case in results):
        accused = sum(bool(one.seed or one.stuck or one.error) for (one,) in results.values())
        most = max(case.budget(budget) for case in results)
        return f"{accused} of {len(results)} accused in {most:,}"
    costs = {case: cost(ranges, case.budget(budget)) for case, ranges in results.items()}
    found = sum(calls <= case.budget(budget) for case, calls in costs.items())
    return f"{found} of {len(results)} in {geometric_mean(costs.values()) / 1000:.1f}"


def effort(results: Results) -> str:
    """The seeds and seconds of the default budget, at each case's rate over all its ranges."""
    seeds, seconds = [], []
    for ranges in results.values():
        if budgets := sum(one.calls for one in ranges) / BUDGET:
            seeds.append(sum(one.seeds for one in ranges) / budgets)
            seconds.append(sum(one.seconds for one in ranges) / budgets)
    return f"{median(seeds):.0f} seeds, {median(seconds):.1f} s" if seeds else "-"


def line(title: str, cells: list[str]) -> None:
    print(f"{title:54}", *(f"{one:30}" for one in cells), flush=True)


def summarise(cases: list[Case], results: Results, budget: int | None) -> None:
    groups = {group: [case for case in cases if case.group == group] for group in GROUPS}
    groups["all bugs"] = [case for case in cases if case.group != "correct"]

    def table(title: str, describe: Callable[[Results], str], without: str = "") -> None:
        print(f"\n{title}")
        for group, members in groups.items():
            if members and group != without:
                line(group, [describe({case: results[case] for case in members})])

    title = "found within {:,} calls, and the geometric mean in thousands"
    table(title.format(budget or BUDGET), lambda some: finds(some, budget))
    if budget and budget > BUDGET:
        table(title.format(BUDGET), lambda some: finds(some, BUDGET), without="correct")
    table(f"median seeds and CPU seconds per {BUDGET:,} calls", effort)


def add_model_checking(results: Results, records: Path, budget: int | None) -> None:
    """Runs after the campaigns, because its limit is the CPU time of this process."""
    print()
    line("found by", ["campaigns", f"{SECONDS} s of growing bounds", "either"])
    rows: dict[str, list[tuple[bool, bool, bool]]] = {}
    for case, ranges in results.items():
        if case.group != "correct":
            sampled = cost(ranges, case.budget(budget)) <= case.budget(budget)
            checked = grown(case, records)
            either = sampled or checked.found
            rows.setdefault(case.group, []).append((sampled, checked.found, either))
            line(f"{case.group:9}{case.name}", [YES_OR_NO[sampled], str(checked), YES_OR_NO[either]])
    for group, found in rows.items():
        line(group, [f"{sum(column)} of {len(found)}" for column in zip(*found, strict=True)])


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawTextHelpFormatter)
    parser.add_argument("groups", nargs="*", metavar="GROUP", help=", ".join(GROUPS))
    parser.add_argument("--budget", type=int, metavar="CALLS", help="of each campaign, correct protocols too")
    parser.add_argument("--jobs", type=int, default=2)
    parser.add_argument("--grow", type=Path, metavar="RECORDS")
    asked = parser.parse_intermixed_args()
    if unknown := set(asked.groups) - set(GROUPS):
        parser.error(f"there is no group {unknown.pop()}; there are {', '.join(GROUPS)}")
    if asked.budget is not None and asked.budget < 1000:
        parser.error("--budget is too small for one run: give at least 1000 calls")
    cases = [case for case in all_cases() if case.group in (asked.groups or GROUPS)]
    results: Results = {}
    print("thousands of handler calls until the first find", flush=True)
    with ThreadPoolExecutor(asked.jobs) as pool:
        searched = pool.map(lambda case: search_ranges(case, asked.budget), cases)
        for case, ranges in zip(cases, searched, strict=True):
            results[case] = ranges
            line(f"{case.group:9}{case.name}", [cell(case, ranges)])
    summarise(cases, results, asked.budget)
    if asked.grow:
        add_model_checking(results, asked.grow, asked.budget)
    return any(one.error for ranges in results.values() for one in ranges)


if __name__ == "__main__":
    sys.exit(main())
