"""A scan of several pages returns one state, and is one operation of the history."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing
from pathlib import Path
from typing import Any

import pytest
import quorate as q
from large_scans import MIDDLE, busy, fill, is_whole, write_both
from live_support import PATIENCE, ByHand, PatientCluster

pytestmark = pytest.mark.slow


@pytest.fixture
def c() -> Iterator[q.Cluster]:
    with q.Cluster("raft", seed=1, delay="5ms") as c:
        fill(c.client())
        yield c


def under_writes(c: q.Cluster, *scans: q.Pending[Any]) -> list[Any]:
    """The results of scans, during which a client never stops writing."""
    with c.client() as writer:
        while not all(scan.done for scan in scans):
            write_both(writer)
    return [scan.result() for scan in scans]


def begun(c: q.Cluster) -> q.Pending[Any]:
    """A scan that has its first page, of a state that is gone."""
    writer = c.client()
    write_both(writer)
    scan = c.client().start("scan")
    write_both(writer)
    assert not scan.done
    return scan


@pytest.mark.parametrize(
    ("protocol", "read"),
    [(name, "linearizable") for name in ("raft", "multi-paxos", "primary-backup", "chain-replication")]
    + [("raft", "follower"), ("raft", "leased"), ("raft", "cached")],
)
def test_a_busy_range_is_read_from_one_state(protocol: str, read: str) -> None:
    options: dict[str, Any] = {"leased": {"lease": 0.1}, "cached": {"cache_lease": 0.1}}.get(read, {})
    with q.Cluster(protocol, seed=1, **options) as c:
        fill(c.client())
        (pairs,) = under_writes(c, c.client().start("scan", read=read))
        assert is_whole(pairs)
        assert [one["f"] for one in c.history().operations].count("scan") == 1
        c.check().assert_ok()


def test_a_limit_counts_the_pairs_of_all_pages(c: q.Cluster) -> None:
    assert c.client().scan("m", limit=7) == MIDDLE[:7]
    c.check().assert_ok()


@pytest.mark.parametrize("fault", ["crash", "isolate", "transfer"])
def test_a_scan_is_whole_across_a_change_of_leader(c: q.Cluster, fault: str) -> None:
    scan, old = begun(c), c.wait_leader()
    if fault == "transfer":
        c.transfer(old % 3 + 1)
    else:
        getattr(c, fault)(old)
    assert is_whole(under_writes(c, scan)[0])
    c.check().assert_ok()


@pytest.mark.parametrize("read", ["linearizable", "follower"])
@pytest.mark.parametrize("seed", range(3))
def test_lost_late_and_repeated_pages_do_not_mix_states(seed: int, read: str) -> None:
    with q.Cluster("raft", seed=seed) as c:
        fill(c.client())
        c.loss(0.1)
        c.duplicate(0.3)
        c.reorder(0.3, "30ms")
        assert all(map(is_whole, under_writes(c, *(c.client().start("scan", read=read) for _ in range(4)))))
        c.heal()
        assert c.check().ok


def test_a_scan_ends_although_each_request_is_sent_again_before_its_answer() -> None:
    with q.Cluster("raft", nodes=1, seed=1, delay="20ms", client_retry="5ms") as c:
        fill(c.client())
        assert is_whole(under_writes(c, c.client().start("scan"))[0])


def test_more_scans_than_a_node_keeps_states_for(c: q.Cluster) -> None:
    scans = [c.client().start("scan", "m08") for _ in range(80)]
    assert all(pairs[:-1] == MIDDLE[8:] for pairs in under_writes(c, *scans))


def test_an_abandoned_scan_gives_its_state_up(c: q.Cluster) -> None:
    """Clients that are cut off take all places. Others get an error, until those states have expired."""
    readers = [c.client() for _ in range(64)]
    for reader in readers:
        reader.get("a")
    scans = [reader.start("scan") for reader in readers]
    c.run("30ms")
    for reader in readers:
        c.isolate(reader)
    assert not any(scan.done for scan in scans)
    with pytest.raises(q.FailedError, match="did not get all its pages from one state"):
        under_writes(c, c.client().start("scan"))
    c.run(10)
    assert is_whole(under_writes(c, c.client().start("scan"))[0])


def test_a_fork_goes_on_with_a_scan(c: q.Cluster) -> None:
    scan = begun(c)
    with c.fork() as fork:
        assert fork.fingerprint == c.fingerprint
        fork.run(1)
        c.run(1)
        assert fork.hash == c.hash and is_whole(scan.result())


def test_a_live_cluster() -> None:
    with PatientCluster("raft", runtime="live") as c:
        fill(c.client())
        assert is_whole(under_writes(c, c.client().start("scan"))[0])
        assert c.check().ok


def test_standalone_nodes(tmp_path: Path) -> None:
    with closing(ByHand(tmp_path)) as hand, hand.connect() as r:
        fill(r)
        with busy(r.client()):
            scans = [r.client().start("scan") for _ in range(4)]
            assert all(is_whole(scan.result(PATIENCE)) for scan in scans)
            scan = r.client().start("scan")
            hand.kill(r.wait_leader(PATIENCE))
            assert is_whole(scan.result(PATIENCE))
