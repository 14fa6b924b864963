"""Full disks: a node without space refuses writes and still votes, the others go on, and acknowledged writes
stay.
"""

from __future__ import annotations

import contextlib
from collections.abc import Callable

import pytest
import quorate as q
from live_support import PATIENCE, STEADY, PatientCluster

ROUTES = [{"runtime": "sim"}, {"runtime": "live"}, {"runtime": "live", "transport": "tcp"}]


def cluster(**options: object) -> q.Cluster:
    if options.get("runtime") == "live":
        options |= STEADY
    return PatientCluster("raft", nodes=3, seed=5, machine="kv", **options)


def until(c: q.Cluster, holds: Callable[[q.Status], object]) -> None:
    c.run_until(lambda c: holds(c.status()), timeout=PATIENCE, every=0.02)


def caught_up(status: q.Status) -> bool:
    return len({(n.last, n.commit) for n in status.nodes}) == 1


@pytest.mark.slow(but=["sim"])
@pytest.mark.parametrize("options", ROUTES, ids=["sim", "live", "tcp"])
def test_a_full_leader_makes_room(options: dict[str, object]) -> None:
    """Another node leads, writes go on, and with space again the full node catches up."""
    with cluster(**options) as c:
        old = c.wait_leader(timeout=PATIENCE)
        c.propose("before", timeout=PATIENCE)
        until(c, caught_up)
        c.fill_disk(old)
        assert c.wait_leader(timeout=PATIENCE, other_than=old) != old
        for i in range(20):
            c.propose(f"while {i}", timeout=PATIENCE)
        n = c.status().nodes[old - 1]
        assert n.up and n.disk["full"] and n.disk["reserve"] > 10_000
        assert f"the disk of n{old} is full (" in c.status().headline
        assert n.warning.endswith("free some space; the node still votes")
        c.free_disk(old)
        until(c, lambda status: not status.nodes[old - 1].disk["full"] and caught_up(status))
        assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize("options", ROUTES, ids=["sim", "live", "tcp"])
def test_a_full_majority_acknowledges_nothing(options: dict[str, object]) -> None:
    """Writes are refused with the reason, and reads are served, also after kill -9."""
    with cluster(**options) as c:
        client = c.client()
        client.put("k", "v", timeout=PATIENCE)
        leader = c.wait_leader(timeout=PATIENCE)
        first, second = (n for n in (1, 2, 3) if n != leader)
        until(c, caught_up)
        c.fill_disk(first)
        c.fill_disk(second)
        until(c, lambda status: all(status.nodes[n - 1].disk["full"] for n in (first, second)))
        with pytest.raises(q.FullError, match=rf"the disks of n{first}, n{second} are full: make room there"):
            for _ in range(int(PATIENCE)):
                with contextlib.suppress(q.UnknownOutcome):  # until the leader has learned of it
                    pytest.fail(f"acknowledged: {c.propose('refused', timeout=1)}")
        assert client.get("k", timeout=PATIENCE) == "v"
        c.crash(first)
        c.restart(first)
        until(c, lambda status: (n := status.nodes[first - 1]).leader and n.disk["full"])
        assert c.client().get("k", timeout=PATIENCE) == "v"
        c.free_disk()
        until(c, lambda status: status.writable and not any(n.disk["full"] for n in status.nodes))
        c.propose("after", timeout=PATIENCE)
        assert c.check().ok


@pytest.mark.parametrize("disk", ["wiped", "damaged"])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_node_that_could_not_start_on_a_full_disk_starts_later(protocol: str, disk: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        c.client().put("a", "1")
        c.run(0.1)
        c.fill_disk(2)
        c.crash(2, disk=disk)
        for _ in range(2):
            with contextlib.suppress(q.QuorateError):
                c.restart(2)
        assert not c.node(2).up
        assert "still votes" not in str(c.status())
        c.free_disk(2)
        c.restart(2)
        c.run(3)
        assert c.value(2, "a") == "1"
