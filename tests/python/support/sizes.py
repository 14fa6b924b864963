"""Random tests have a short form, and a long one that `make test-long` runs."""

import os
from collections.abc import Sequence

LONG_FORM = "QUORATE_LONG" in os.environ


def sized(short: int, long: int) -> int:
    """A number of seeds or rounds. The short form must still reach what the test is about."""
    return long if LONG_FORM else short


def cases(short: Sequence, more: Sequence) -> list:
    """Parameters of a test. Only the long form has `more`, which differ in what the test is not about."""
    return [*short, *more] if LONG_FORM else [*short]
