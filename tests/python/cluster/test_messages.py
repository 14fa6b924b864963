"""Links and single messages: cut, reconnected, lost, late."""

import pytest
import quorate as q
from live_support import PatientCluster


def heard(c: q.Cluster, since: int) -> set[tuple[int, int]]:
    """The pairs of nodes between which a message was received since that event."""
    return {(r["peer"], r["node"]) for r in c.tell(since) if r["kind"] == "receive"}


def test_a_link_is_cut_and_reconnected():
    """What is under way is lost, too; other links work."""
    with q.Cluster("raft", nodes=3, seed=1) as c:
        leader = c.wait_leader()
        a, b = (n for n in c.nodes if n != leader)
        lost = [m["message"] for m in c.under_way() if m["to"] == a]
        assert lost
        c.cut((leader, a))
        c.run("20ms")
        rows = c.tell()
        assert {r["message"] for r in rows if r["says"] == "cut off"} >= set(lost)
        assert [r["says"] for r in rows if r["kind"] == "fault"] == [f"link to n{a} is cut"]
        since = c.events
        c.run("100ms")
        assert (leader, b) in heard(c, since) and (leader, a) not in heard(c, since)
        c.reconnect((a, leader))
        since = c.events
        c.run("100ms")
        assert (leader, a) in heard(c, since)
        c.cut((a, "any"))
        c.run("1ms")
        since = c.events
        c.run("100ms")
        assert not any(a in pair for pair in heard(c, since))
        c.heal()
        c.run(1)
        assert {(a, c.leader), (c.leader, a)} & heard(c, since)
        assert c.check().ok
        with pytest.raises(q.ArgumentError, match="clients have no links to each other"):
            c.cut(("c1", "c2"))
        with pytest.raises(q.ArgumentError, match="not between node 2 and itself"):
            c.cut((2, 2))


def test_a_message_is_lost_or_late():
    """A message is named by its id in the trace. An id that is not in flight is refused."""
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.wait_leader()
        first, second = c.under_way()[:2]
        c.lose(first["message"])
        c.postpone(second["message"], "20ms")
        events = c.events
        with pytest.raises(q.NotFoundError, match="is not under way: it has arrived, was lost"):
            c.lose(first["message"])
        assert c.events == events
        with pytest.raises(q.WrongTypeError, match='a message\'s name in the trace, such as "#10000000005"'):
            c.lose("first")
        c.run("50ms")
        ends = {r["message"]: r for r in c.tell() if r["kind"] in ("receive", "drop")}
        assert ends[first["message"]]["says"] == "lost"
        assert ends[second["message"]]["time"] == pytest.approx(second["arrives"] + 0.02)


def test_a_plan_moves_messages():
    """The plan reads back the same, has the same effect in another run of that seed, and reports messages
    that it did not find.
    """
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.wait_leader()
        at, message = c.now, c.under_way()[0]["message"]
    plan = q.Plan().at(at, "lose", message=message).at(1, "postpone", message="#77", delay="1ms")
    assert q.Plan.from_json(plan.to_json()) == plan
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.apply(plan)
        c.run(2)
        assert [r["says"] for r in c.tell() if r.get("message") == message][-1] == "lost"
        assert "postpone #77 did nothing: that message was not under way" in str(c.check())


def test_live_messages_cannot_be_named():
    """Live messages cannot be named, but live links can be cut."""
    with PatientCluster("raft", nodes=3, runtime="live") as c:
        with pytest.raises(q.UnsupportedError, match="'lose' needs a simulated cluster"):
            c.lose("#10000000005")
        leader = c.wait_leader()
        c.cut((leader, "any"))
        assert c.wait_leader(other_than=leader) != leader
        c.reconnect((leader, "any"))
        c.propose("x")


def test_a_crash_loses_all_unsynced_writes():
    """For any seed, a follower that has written and not synced has nothing after the crash."""
    for seed in range(1, 11):
        with q.Cluster("raft", nodes=3, seed=seed, sync="5ms") as c:
            leader = c.wait_leader()
            c.propose("x")
            c.run(1)
            c.propose_later("y")
            follower = leader % 3 + 1
            while c.status().nodes[follower - 1].last < 3:
                c.step()
            c.crash(follower, disk="lost")
            c.restart(follower)
            assert c.status().nodes[follower - 1].last == 2
            c.run(1)
            assert c.check().ok
