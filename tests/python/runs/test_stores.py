"""No seed of a store is violated or stuck. This is a hundredth of bench/experiments/stores.py."""

import pytest
import quorate as q


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [3, 5, 7])
@pytest.mark.parametrize(
    "protocol", ["raft", "multi-paxos", "primary-backup", "chain-replication", "versions"]
)
def test_seeds_with_corner_cases(protocol, nodes):
    first = 200 * nodes
    found = q.campaign(protocol, range(first, first + 67), nodes=nodes, jobs=1)
    assert not found.violations and not found.stuck, found
