"""A few seeds of the law of custom state machines."""

import pytest

from .machines import run


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(6))
def test_an_acknowledged_answer_stands_or_its_field_is_named(tmp_path, seed):
    counts = run(tmp_path, seed)
    forgets = seed % 3 == 2  # its own snapshots omit up to half of the fields
    assert counts["stands"] > counts["named"] / (2 if forgets else 1)
