"""A live node may answer before the call that asked it has returned."""

import os

import pytest
import quorate as q


@pytest.mark.slow
@pytest.mark.parametrize("nodes", [1, 3])
def test_a_latency_is_never_zero(nodes):
    cores = os.sched_getaffinity(0)
    os.sched_setaffinity(0, {min(cores)})
    try:
        with q.Cluster("raft", nodes=nodes, runtime="live") as c:
            c.wait_leader()
            assert min(c.propose(i).latency for i in range(500)) > 0
    finally:
        os.sched_setaffinity(0, cores)
