"""The fail-over bench: the same script live and simulated."""

import pytest
from quorate._bench.failover import failover


@pytest.mark.linux("live benchmarks")
def test_failover():
    """Both medians exceed the least election timeout. How close they are is left to the benchmark."""
    row = failover(2, transport="inproc")
    assert row["name"] == "failover" and row["unit"] == "ms"
    assert row["value"] > 50 and row["baseline"] > 100
    assert row["ratio"] == row["value"] / row["baseline"]
