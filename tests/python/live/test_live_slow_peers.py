"""A dead or slow peer never holds up a live one: messages that find its queue full are dropped and counted.

bench/speed/stalls.py measures how long writes take meanwhile.
"""

from __future__ import annotations

import pytest
import quorate as q
from live_support import STEADY, PatientCluster

FULL = 6  # QRT_DROP_FULL
VALUE = "v" * 65536
OPTIONS = {
    **STEADY,
    "max_in_flight": 4096,  # the leader goes on sending for as long as it can
    "max_in_flight_bytes": "1GiB",
    "snapshot_threshold": 100_000,
    "disk": "memory",
}


def dropped_as_full(c: q.Cluster, node: int) -> bool:
    """Was anything for that node dropped because its queue was full?"""
    trace = c.trace
    kind = next(number for number, name in trace.kinds.items() if name == "drop")
    return bool(((trace["kind"] == kind) & (trace["node"] == node) & (trace["detail"] == FULL)).any())


def write(client: q.Client, writes: int) -> None:
    for number in range(writes):
        client.put(f"k{number % 8}", VALUE)


@pytest.mark.slow(but=["crash"])
@pytest.mark.parametrize("how", ["pause", "crash"])
def test_a_peer_that_takes_nothing_holds_up_nobody(how: str):
    """Its queue fills, and stays full for good. The others go on committing."""
    try:
        c = PatientCluster(nodes=5, runtime="live", transport="tcp", **OPTIONS)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        victim = c.wait_leader() % 5 + 1
        client = c.client()
        write(client, 20)
        getattr(c, how)(victim)
        for _ in range(20):
            if how == "crash" or dropped_as_full(c, victim):
                break
            write(client, 100)
        else:
            pytest.fail("the paused node's queue never came to be full")
        before = max(n.commit for n in c.status().nodes)
        write(client, 100)
        c.run_until(lambda c: all(n.commit >= before + 100 for n in c.status().nodes if n.node != victim))
