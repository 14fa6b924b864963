"""Compares the simulator with the model for a range of seeds. The arguments are FIRST_SEED and COUNT."""

import sys
from collections import Counter

from .case import DisagreementError, UndecidedError
from .compare import compare, explained
from .generator import generate


def main(first, plans):
    tally = Counter()
    for seed in range(first, first + plans):
        try:
            compare(generate(seed))
            tally["agree"] += 1
        except UndecidedError:
            tally["agree as far as the manual decides"] += 1
        except DisagreementError as error:
            tally["disagree"] += 1
            found = explained(generate(seed)) if tally["disagree"] <= 10 else error  # shrinking is slow
            print(f"FAILED: seed {seed}\n{found}\n", flush=True)
    print(f"seeds {first} to {first + plans - 1}:", ", ".join(f"{n} {what}" for what, n in tally.items()))
    return bool(tally["disagree"])


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
