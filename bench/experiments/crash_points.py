"""In how many seeds the default faults find each classic bug of tests/programs/stores.py.

python bench/experiments/crash_points.py [wrong | right] [SEEDS] [STORE...] [OPTION=VALUE...]

Each store runs SEEDS seeds (default: 30) under the nemesis that can expose its bug. With `right`, the
correct stores run, and no seed may fail.
"""

import sys
from pathlib import Path
from typing import Any

import quorate as q

PROGRAMS = Path(__file__).parents[2] / "tests/programs"
CLIENT = "python3 -S stores.py"
EXPOSED_BY = dict.fromkeys(["Truncate", "Unlink", "TwoFiles", "Length", "Reply"], "kill")
EXPOSED_BY |= dict.fromkeys(["FileSync", "DirectorySync"], "power")


def main(*words: str) -> None:
    version = "right" if "right" in words else "wrong"
    seeds = next((int(word) for word in words if word.isdigit()), 30)
    given = dict(word.split("=", 1) for word in words if "=" in word)
    failed = 0
    for store in [word for word in words if word in EXPOSED_BY] or EXPOSED_BY:
        server = q.Server(command=f"{CLIENT} {store} {version}", client=CLIENT, folder=str(PROGRAMS))
        options: dict[str, Any] = {"nemesis": EXPOSED_BY[store], "determinism": "skip", **given}
        found = q.campaign(server, seeds, nodes=1, jobs=1, workload="g-set", **options)
        failed += len(found.violations) + len(found.stuck)
        print(f"{store}: {len(found.violations) + len(found.stuck)} of {seeds} seeds fail", flush=True)
    print(f"{failed} in all")


if __name__ == "__main__":
    main(*sys.argv[1:])
