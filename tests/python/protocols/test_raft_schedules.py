"""Schedules within Raft's fault model, after which it must keep its data and make progress."""

import pytest
import quorate as q
from schedules import hold_back, in_flight, let_through, seeds, step_until, written


@seeds
def test_a_snapshot_that_waited_for_a_checkpoint_keeps_the_entries_that_were_acknowledged_meanwhile(seed):
    """Two entries reach a follower after the snapshot that covers the first, while it saves a checkpoint."""
    with q.Cluster("raft", nodes=3, seed=seed, snapshot_keep=0) as c:
        clients = {key: c.client() for key in "xy"}
        for key, client in clients.items():
            client.put(key, "old")
        _, leader, (other, slow) = written(c)
        first = c.node(leader).last + 1
        writes = [client.start("put", key, "new") for key, client in clients.items()]
        step_until(c, lambda: c.node(leader).last == first + 1)
        began = c.now
        for message in in_flight(c, leader, slow):
            c.postpone(message, 0.085)
        c.lose(max(in_flight(c, leader, other), key=lambda m: m["sent"]))
        step_until(c, lambda: c.node(leader).commit == first)
        c.cut((leader, other))
        c.slow(slow, 0.09, disk=True)
        c.apply(q.Plan().at(0, "checkpoint", node=[leader, slow]))
        c.run(began + 0.086 - c.now)
        c.cut((leader, slow), one_way=True)
        for write in writes:
            write.result(timeout=1)
        c.slow(slow, 0)
        c.crash(leader)
        c.heal()
        assert c.client().get_many(["x", "y"]) == ["new", "new"]
        assert c.check().verdict == "ok"


def lead_after_a_late_vote(c, restarts):
    """Two nodes of five lose their disks and recover. The vote of one for the other is still in flight."""
    client, leader, (candidate, voter, third, fourth) = written(c)
    for node in (voter, third):
        c.lose(on="send:vote_request", link=(node, candidate), count=1000)

    # The candidate collects pre-votes one after the other, so the leader keeps its quorum.
    c.partition([candidate, third], [leader, voter, fourth])
    first_pre_vote = hold_back(c, third, candidate, "pre 1, granted 1")
    c.cut((third, candidate))
    c.reconnect((third, leader))
    c.run(0.1)
    c.isolate(voter)
    c.reconnect((voter, candidate))
    late_pre_vote = hold_back(c, voter, candidate, "pre 1, granted 1")
    c.deliver(hold_back(c, voter, candidate, "pre 1, granted 1"))
    let_through(c, first_pre_vote)
    late_vote = hold_back(c, voter, candidate, "pre 0, granted 1")

    c.crash([candidate, voter], disk="wiped", guarded=True)
    c.heal()
    c.restart([candidate, voter])
    c.run(1)
    assert [c.node(n).role for n in (candidate, voter)] == ["follower", "follower"]
    if restarts:
        c.crash(candidate, for_=0.01)
        c.run(0.1)

    c.partition([candidate, third], [leader, voter, fourth])
    client.put("a", "new")
    c.deliver(hold_back(c, third, candidate, "pre 1, granted 1"))
    for message in (late_pre_vote, late_vote):
        let_through(c, message)
        c.run(0.005)
    return c.node(candidate).role == "leader"


@seeds
@pytest.mark.parametrize("restarts", [False, True])
def test_a_candidate_counts_no_vote_from_before_it_and_its_voter_lost_their_disks(seed, restarts):
    with q.Cluster("raft", nodes=5, seed=seed) as c:
        assert not lead_after_a_late_vote(c, restarts)
        c.heal()
        c.run(1)
        assert c.client().get("a") == "new"
        assert c.check().verdict == "ok"


def test_a_node_that_has_lost_its_disk_can_lead_again():
    with q.Cluster("raft", nodes=5) as c:
        client, _, (node, *_) = written(c)
        c.crash(node, disk="wiped", guarded=True, for_=0.01)
        c.run(1)
        c.transfer(node)
        client.put("a", "new")
        assert c.leader == node


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize(
    ("quorum", "node", "kept"),
    [("weighted:3,1,1", 1, True), ("weighted:3,1,1", 2, False), ("all", 2, True), ("flexible:3,1", 2, True)],
)
def test_a_guarded_crash_keeps_a_disk_without_which_the_others_are_no_quorum(protocol, quorum, node, kept):
    with q.Cluster(protocol, nodes=3, quorum=quorum) as c:
        client, *_ = written(c)
        c.crash(node, disk="wiped", guarded=True)
        c.restart(node)
        assert (c.node(node).role != "recovering") == kept
        assert client.get("a") == "old"
        assert c.check().verdict == "ok"


@pytest.mark.slow
@pytest.mark.parametrize("others", [0, 10_000])
def test_a_lease_ends_in_time_if_the_leader_s_clock_is_one_percent_slow(others):
    """The lease then lasts 20.202 s. The other clocks may be one percent fast."""
    with q.Cluster("raft", nodes=3, lease="20s", election_timeout="20s", detector="timeout") as c:
        c.run(60)
        old = c.wait_leader()
        writer, reader = c.client(), c.client()
        writer.put("b", "1")
        for node in c.nodes:
            c.skew(node, drift=-10_000 if node == old else others or 1e-3)
        reader.put("a", "old")
        c.isolate(old)
        c.run(10)
        c.cut((writer.name, old))
        writer.put("a", "new", timeout=40)
        assert reader.get("a", read="leased", timeout=40) == "new"
        assert c.check().verdict == "ok"


@seeds
@pytest.mark.parametrize(("protocol", "options"), [("raft", {"pre_vote": False}), ("multi-paxos", {})])
def test_a_recovered_node_may_stand_before_its_slow_disk_has_stored_the_recovery(seed, protocol, options):
    """Its requests wait for the same disk, so no other node hears of the candidacy too early."""
    with q.Cluster(protocol, nodes=3, seed=seed, **options) as c:
        c.client().put("a", "old")
        node = next(n for n in c.nodes if n != c.leader)
        c.crash(node, disk="wiped", guarded=True)
        c.restart(node)
        c.slow(node, 0.5, disk=True)
        step_until(c, lambda: c.node(node).role == "follower")
        c.crash("leader")
        c.run(2)
        c.slow(node, 0)
        assert c.client().get("a") == "old"
        assert c.check().verdict == "ok"


@seeds
def test_a_learner_stands_if_it_has_the_newest_log_after_its_promotion_was_interrupted(seed):
    """One node of four is down. The others are a majority with and without the promotion."""
    with q.Cluster("raft", nodes=3, spares=1, seed=seed) as c:
        c.add()
        _, first, others = written(c)
        last = c.node(first).last
        c.apply(q.Plan().at(0, "promote", node=4))
        step_until(c, lambda: c.node(first).last > last)
        c.isolate(first)
        second = c.wait_leader(other_than=first)
        c.cut(tuple(n for n in others if n != 4))  # its first entry reaches only n4
        c.run(0.01)
        c.crash(second)
        c.heal()
        c.client().put("a", "new", timeout=10)
        c.run(1)
        assert c.members[c.leader] == "voter"
        assert c.check().verdict == "ok"


def test_a_follower_answers_a_read_that_has_waited_for_a_snapshot():
    """No write follows the snapshot, so nothing else is applied."""
    with q.Cluster("raft", nodes=3, snapshot_keep=0, client_retry="5s") as c:
        client, _, (_, late) = written(c)
        c.crash(late)
        client.put("a", "new")
        c.run(0.2)
        c.checkpoint()
        c.restart(late)
        c.slow(late, 0.05, disk=True)
        step_until(c, lambda: c.node(late).leader)
        reads = [c.client().start("get", "a", read="follower") for _ in range(6)]
        step_until(c, lambda: c.node(late).pending_reads != 0)
        assert [read.result(timeout=1) for read in reads] == ["new"] * 6


@seeds
def test_the_last_voter_of_raft_answers_a_read_at_once(seed):
    """The other voter is down, and was removed."""
    with q.Cluster("raft", nodes=2, spares=1, seed=seed) as c:
        client, _, others = written(c)
        c.crash(others[0])
        c.remove(others[0])
        c.run(2)
        for _ in range(3):
            assert client.get("a", timeout=0.05) == "old"


@seeds
def test_a_follower_answers_although_a_former_leaders_read_index_is_beyond_the_log(seed):
    """The leader names its first entry, after 20 uncommitted ones, and crashes."""
    with q.Cluster("raft", nodes=3, seed=seed) as c:
        _, old, (near, third) = written(c)
        reader = c.client()
        c.cut((reader.name, old))
        c.cut((reader.name, third))
        assert reader.get("a", read="follower") == "old"
        c.crash([near, third])
        for i in range(20):
            c.propose_later(i, node=old)
        c.run(0.5)
        c.restart(near)
        step_until(c, lambda: c.node(near).leader == old)
        read = reader.start("get", "a", read="follower")
        while not in_flight(c, old, near, "read_point"):
            for message in in_flight(c, old, near, "append_request"):
                if "count 0" not in message["all"]:
                    c.lose(message)
            c.step()
        for message in in_flight(c, old, near, "append_request"):
            c.lose(message)
        step_until(c, lambda: not in_flight(c, old, near))
        c.crash(old)
        c.restart(third)
        c.lose(on="send:vote_request", link=(near, third), count=1000)
        assert c.wait_leader() == third
        assert read.result(timeout=4) == "old"


@seeds
def test_a_wiped_node_that_reaches_only_the_leader_catches_up(seed):
    with q.Cluster("raft", nodes=3, seed=seed) as c:
        client, leader, (wiped, other) = written(c)
        c.cut((wiped, other))
        c.crash(wiped, disk="wiped")
        c.restart(wiped)
        c.run(1)
        c.crash(other)
        client.put("a", "new", timeout=1)
        assert c.leader == leader
        assert c.check().verdict == "ok"
