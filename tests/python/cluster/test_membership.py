"""Members that come and go: added, promoted, removed, and what is refused."""

from __future__ import annotations

import asyncio

import pytest
import quorate as q
from live_support import STEADY, PatientCluster
from sizes import sized

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


@BOTH
def test_three_grow_to_five_and_shrink_to_three_others_under_load(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, spares=4, seed=7, snapshot_threshold=200, snapshot_keep=10) as c:
        c.wait_leader()
        c.load(q.Workload(clients=6, operations=6000), wait=False)
        c.run(0.2)
        assert [c.add(), c.add()] == [4, 5] and c.nodes == [1, 2, 3, 4, 5]
        assert c.members == {1: "voter", 2: "voter", 3: "voter", 4: "learner", 5: "learner"}
        c.promote(4, 5)
        assert set(c.members.values()) == {"voter"} and len(c.members) == 5
        old = c.leader
        assert old is not None
        c.remove(old)
        assert c.leader not in (None, old) and old not in c.members
        c.remove(next(n for n in (1, 2, 3) if n != old))
        assert len(c.members) == 3 and {4, 5} < set(c.members)
        c.run_until("idle")
        report = c.load_report()
        assert report.ok == 6000, report
        assert c.check().ok


@BOTH
def test_a_new_majority_decides_without_the_old_one(protocol: str) -> None:
    with q.Cluster(protocol, nodes=1, spares=2, seed=3) as c:
        c.wait_leader()
        c.propose("x")
        c.add()
        c.add()
        c.promote(2, 3)
        c.crash(1)
        c.wait_leader(other_than=1)
        c.propose("y")
        c.crash("leader")
        with pytest.raises(q.NoLeaderError):
            c.propose("z", timeout=1)
        assert c.check().ok


@pytest.mark.slow
@pytest.mark.parametrize("runtime", ["sim", "live"])
@BOTH
def test_what_is_refused(protocol: str, runtime: str) -> None:
    try:
        c = PatientCluster(protocol, nodes=3, spares=1, seed=1, runtime=runtime, **STEADY)
    except q.UnsupportedError as error:
        pytest.skip(str(error))
    with c:
        c.wait_leader()
        c.run_until("settled")
        with pytest.raises(q.QuorateError, match="n2 already votes"):
            c.promote(2)
        with pytest.raises(q.QuorateError, match="no voter would be left"):
            c.remove(1, 2, 3)
        assert c.add() == 4
        with pytest.raises(q.QuorateError, match="no spare is left"):
            c.add()
        with pytest.raises(q.QuorateError, match="n4 does not vote, and only voters can lead"):
            c.transfer(4)
        c.remove(4)
        with pytest.raises(q.QuorateError, match="n4 was removed, and ids are not reused"):
            c.promote(4)
        followers = [n for n in c.nodes[:3] if n != c.leader]
        c.crash(followers[0])
        with pytest.raises(q.FailedError, match="a majority of the new voters did not answer"):
            c.remove(followers[1])
        with pytest.raises(q.WaitTimeout, match="the change was not committed in time, although n"):
            c.remove(followers[1], timeout=1e-6)
        assert len(c.members) == 3
        c.propose("x")
        assert c.check().ok
    with PatientCluster(protocol, nodes=3, runtime=runtime) as c:
        c.wait_leader()
        with pytest.raises(q.UnsupportedError, match="spares=4"):
            c.remove(1)


def test_what_cannot_change() -> None:
    for options, match in (
        ({"protocol": "paxos"}, "paxos cannot change its members"),
        ({"quorum": "flexible:3,1"}, "needs quorum=majority"),
        ({"capture": "folder"}, "does not work with a capture"),
    ):
        with pytest.raises(q.QuorateError, match=match):
            q.Cluster(**{"protocol": "raft", "nodes": 3, "spares": 1, **options})


def test_one_change_at_a_time_also_awaited() -> None:
    async def both(c: q.Cluster) -> list[object]:
        return await asyncio.gather(c.aio.add(), c.aio.add())

    with q.Cluster("raft", nodes=3, spares=2, seed=5) as c:
        c.wait_leader()
        c.run(0.1)
        assert asyncio.run(both(c)) == [4, 5]
        with pytest.raises(q.BusyError, match="another change of the members is in progress"):
            c.apply(q.Plan().at(0, "remove", node=5).at(0, "promote", node=4))
        c.run(0.1)
        assert asyncio.run(c.aio.promote(4)) is None
        assert asyncio.run(c.aio.remove(1)) is None
        assert c.members.keys() == {2, 3, 4}


@BOTH
def test_a_plan_and_a_fork_know_of_it(protocol: str) -> None:
    plan = q.Plan().at(0.5, "add").after(0.3, "promote", node=4).after(0.5, "remove", node=[1, 2])
    assert q.Plan(list(plan)).to_json() == plan.to_json()
    with q.Cluster(protocol, nodes=3, spares=2, seed=2) as c:
        c.apply(plan)
        c.run(0.9)
        with c.fork() as other:
            c.run(2)
            other.run(2)
            assert c.members == other.members == {3: "voter", 4: "voter"}
            assert c.hash == other.hash and c.check().ok


@pytest.mark.slow
@BOTH
def test_a_campaign_draws_changes(protocol: str) -> None:
    result = q.campaign(protocol, sized(10, 40), changes=True)
    assert result.ok
    assert result.report["hash"] != q.campaign(protocol, sized(10, 40)).report["hash"]


def test_a_leader_that_was_just_elected_is_waited_for():
    """A new leader may not change the members before it has committed an entry. The call waits for that."""
    for seed in range(1, 5):
        with q.Cluster("raft", nodes=3, spares=1, seed=seed) as c:
            c.wait_leader()
            assert c.add() == 4


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_promotion_waits_for_a_node_that_is_slow_to_start(protocol):
    with q.Cluster(protocol, nodes=3, spares=1) as c:
        c.pause(c.add(), for_=5)
        c.propose("missed")
        with pytest.raises(q.FailedError, match="did not catch up"):
            c.promote(4, timeout=2)
        c.promote(4, timeout=10)
        assert c.status().nodes[3].part == "voter"


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_an_addition_without_a_spare_leaves_no_event(protocol: str):
    with q.Cluster(protocol, spares=1) as c:
        c.add()
        before = len(c.trace)
        with pytest.raises(q.QuorateError, match="no spare is left"):
            c.add()
        assert len(c.trace) == before
