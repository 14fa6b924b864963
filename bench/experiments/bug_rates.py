"""The share of a campaign's seeds that find each built-in bug: that violate the property listed for it.

``python bench/experiments/bug_rates.py [--seeds 1000] [--enough HITS] [--aim | --no-aim] [BUG...]``. With
``--enough``, a bug's campaign ends early once so many seeds have found it. The exit code is 1 if a bug is
found by fewer than 2 % of the seeds. Each line ends with the processor time to the first failing seed.
"""

from __future__ import annotations

import argparse
import sys
import time

import quorate as q

WANTED = 0.02


def rate(bug: dict, seeds: range, enough: int, given: dict) -> tuple[int, int]:
    """How many seeds found the bug, and how many ran."""
    hits = done = 0
    while done < len(seeds) and hits < enough:
        some = seeds[done : done + max(10, done // 2)]
        found = q.campaign(bug["protocol"], some, bug=bug["name"], **given)
        hits, done = hits + found.properties.get(bug["property"], 0), done + len(some)
    return hits, done


def time_to_find(bug: dict, seeds: range, given: dict) -> float:
    """The processor time until a seed fails."""
    began = time.process_time()
    q.campaign(bug["protocol"], seeds, bug=bug["name"], fail_fast=True, jobs=1, **given)
    return time.process_time() - began


def main() -> int:
    """Prints a line for each bug."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("bugs", nargs="*")
    parser.add_argument("--first", type=int, default=1)
    parser.add_argument("--seeds", type=int, default=1000)
    parser.add_argument("--enough", type=int, default=sys.maxsize)
    parser.add_argument("--aim", action=argparse.BooleanOptionalAction)
    asked = parser.parse_args()
    seeds, rare = range(asked.first, asked.first + asked.seeds), 0
    for bug in q.bugs():
        if asked.bugs and bug["name"] not in asked.bugs:
            continue
        given = {} if asked.aim is None else {"aim": asked.aim}
        hits, done = rate(bug, seeds, asked.enough, given)
        rare += hits < WANTED * done
        print(f"{bug['protocol']:18} {bug['name']:38} {hits:4} of {done:4} {hits / done:7.1%}", end="")
        print(f"{time_to_find(bug, seeds, given):7.2f} s", flush=True)
    return int(rare > 0)


if __name__ == "__main__":
    sys.exit(main())
