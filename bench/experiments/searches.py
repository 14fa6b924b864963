"""Compares the search with the simulator on random protocols, in both directions.

python bench/experiments/searches.py [PROTOCOLS [FIRST_SEED]] (default: 5,000 from seed 1). The first
difference ends it with an error. docs/reference/results.md says what is compared.
"""

from __future__ import annotations

import importlib
import sys
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[2] / "tests/python/support"))


def main(protocols: str = "5000", first_seed: str = "1") -> None:
    had = importlib.import_module("random_protocols").compare_many(int(protocols), int(first_seed))
    for name, count in had.items():
        print(f"{count:8,}  {name}")
    print(f"no difference, in {time.process_time():.0f} s of processor time")


if __name__ == "__main__":
    main(*sys.argv[1:])
