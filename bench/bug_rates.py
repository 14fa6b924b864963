"""The share of a campaign's seeds that find each built-in bug: that violate the property listed for it.

``python bench/bug_rates.py [--seeds 1000] [--enough HITS] [--aim | --no-aim] [BUG...]``. With ``--enough``, a
bug's campaign ends early once so many seeds have found it. The exit code is 1 if a bug is found by fewer than
2 % of the seeds.
"""

from __future__ import annotations

import argparse
import sys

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
        hits, done = rate(bug, seeds, asked.enough, {} if asked.aim is None else {"aim": asked.aim})
        rare += hits < WANTED * done
        print(f"{bug['protocol']:18} {bug['name']:38} {hits:4} of {done:4} {hits / done:7.1%}", flush=True)
    return int(rare > 0)


if __name__ == "__main__":
    sys.exit(main())
