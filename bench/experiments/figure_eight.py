"""The share of a campaign's seeds that find the mistake of Raft's figure 8 in classes of different habits.

``python bench/experiments/figure_eight.py [--seeds 200] [--nodes N] [--aim | --no-aim] [--right]
[HABIT...]``. With ``--right`` the classes do not have the mistake, and no seed may violate a property.
"""

from __future__ import annotations

import argparse
import os
import sys
from pathlib import Path

import quorate as q
from quorate.museum.raft import CountsOldEntries, ElectedByLog

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/python/support"))
from other_raft import HABITS, raft


def main() -> int:
    """Prints a line for each class. The exit code is 1 if a mistake is missed, or a right class is blamed."""
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("habits", nargs="*", default=["museum", *HABITS])
    parser.add_argument("--seeds", type=int, default=200)
    parser.add_argument("--nodes", type=int)
    parser.add_argument("--aim", action=argparse.BooleanOptionalAction)
    parser.add_argument("--right", action="store_true")
    asked, wrong = parser.parse_args(), 0
    for habit in asked.habits:
        museum = ElectedByLog if asked.right else CountsOldEntries
        kind = museum if habit == "museum" else raft(habit, figure_eight=not asked.right)
        found = q.campaign(kind, asked.seeds, nodes=asked.nodes, aim=asked.aim, jobs=os.cpu_count())
        seeds = [violation.seed for violation in found.violations]
        wrong += bool(seeds) == asked.right
        print(f"{habit:34} {len(seeds):3} of {asked.seeds}, {len(found.stuck)} stuck; first: {seeds[:5]}")
    return int(wrong > 0)


if __name__ == "__main__":
    sys.exit(main())
