"""Tries generated scripts, and prints each new kind of failure, shrunk: python -m tests.python.laws"""

import argparse
import gc
import random
import sys
import time
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "support"))

from .generator import generate
from .laws import LAWS
from .search import broken, broken_in_child, conditions, explained

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--first", type=int, default=random.randrange(10**9), help="default: a fresh seed")
parser.add_argument("--scripts", type=int, help="default: as many as fit into ten minutes")
parser.add_argument("--law", action="append", choices=LAWS, help="default: all")
given = parser.parse_args()

seed, failed, seen, began = given.first, 0, set(), time.monotonic()
with conditions():
    for warm_up in range(4):  # loads the modules once, for all children
        broken(generate(warm_up))
    gc.freeze()
    while seed < given.first + given.scripts if given.scripts else time.monotonic() < began + 600:
        found = broken_in_child(script := generate(seed), given.law or LAWS)
        for name, (kind, _) in found.items():
            is_new = (name, kind) not in seen
            print(
                explained(seed, script, name, kind) if is_new else f"again: {name}, seed {seed}", flush=True
            )
            seen.add((name, kind))
        seed, failed = seed + 1, failed + bool(found)
print(f"seeds {given.first} to {seed - 1}: {failed} of {seed - given.first} scripts broke a law")
sys.exit(bool(failed))
