"""One look-up of a key in a ring, from Python: Quorate against uhashring.

``python bench/speed/lookup.py [ROUNDS]``, with ``pip install uhashring``. Both have the same nodes and are
asked for the same keys, in turns within a round. Reported are the medians of the rounds' times, in processor
time, and the median of their ratios: above 1, Quorate is faster.
"""

from __future__ import annotations

import statistics
import sys
import time
from collections.abc import Callable

import quorate as q
from uhashring import HashRing

NODES = [f"node{i}" for i in range(1, 11)]
KEYS = [f"user:{i}" for i in range(20_000)]


def nanoseconds(lookup: Callable[[str], str]) -> float:
    """The mean time of one look-up, over all keys."""
    begun = time.process_time()
    for key in KEYS:
        lookup(key)
    return (time.process_time() - begun) / len(KEYS) * 1e9


def main() -> None:
    """Measures and prints."""
    rounds = int(sys.argv[1]) if len(sys.argv) > 1 else 31
    theirs = HashRing(NODES).get_node
    for name, dialect in (("default", "xxh3"), ("the same hash", "md5-index")):
        ours = q.HashRing(NODES, dialect=dialect).lookup
        pairs = [(nanoseconds(ours), nanoseconds(theirs)) for _ in range(rounds)]
        own, other = (statistics.median(times) for times in zip(*pairs, strict=True))
        ratio = statistics.median(b / a for a, b in pairs)
        print(f"{name}: {own:.0f} ns, uhashring {other:.0f} ns: {ratio:.2f} times as fast")


if __name__ == "__main__":
    main()
