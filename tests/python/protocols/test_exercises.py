"""Exercises from textbooks, as a newcomer types them. The books give the expected answers."""

import re

import pytest
import quorate as q


@pytest.mark.parametrize("write_quorum", [1, 2, 3])
@pytest.mark.parametrize("rank", range(3))
def test_a_sloppy_write_leaves_a_hint_for_a_replica_that_is_down(write_quorum, rank):
    ring = q.HashRing([f"n{n}" for n in range(1, 6)], vnodes=16, dialect="xxh3").replicas("k", 5)
    c = q.Cluster("versions", nodes=5, sloppy=True, write_quorum=write_quorum, anti_entropy=0)
    c.crash(ring[rank])
    c.client().put("k", "a")
    c.run(1)
    assert [c.value(n, "k") for n in ring[3:]] == ["a", None]
    c.restart(ring[rank])
    c.run(1)
    assert [c.value(n, "k") for n in ring] == ["a", "a", "a", None, None]
    assert c.check().ok


@pytest.mark.parametrize(("merge", "value"), [("last", "b"), ("union", "a,b"), ("siblings", None)])
def test_the_value_of_a_node_follows_the_rule_for_siblings(merge, value):
    c = q.Cluster("versions", merge=merge)
    c.client().put("k", "a")
    c.client().put("k", "b")
    c.propose("p")
    c.run(1)
    assert c.value(1) == "p"
    if value:
        assert c.value(1, "k") == value
    else:
        with pytest.raises(q.Conflict, match='"b", "a"'):
            c.value(1, "k")


@pytest.mark.parametrize("protocol", ["ring", "bully", "timestamp"])
@pytest.mark.parametrize("share", [0.1, 1])
def test_all_nodes_know_the_leader_despite_duplicates(protocol, share):
    for seed in range(20):
        c = q.Cluster(protocol, nodes=4, seed=seed)
        c.duplicate(share)
        winner = c.elect(1).leader
        c.run(5)
        assert {n.leader for n in c.status().nodes} == {winner}, seed


@pytest.mark.parametrize(
    "call",
    [lambda c: c.wait_leader(), lambda c: c.propose("a"), lambda c: c.client().put("k", "a")],
    ids=["wait", "propose", "put"],
)
def test_a_timeout_names_lost_requests_for_votes(call):
    c = q.Cluster("raft")
    c.lose(on="send:RequestVote", count=9999)
    with pytest.raises(q.QuorateError, match=r"'lose' dropped \d+ messages \(the last: vote.request"):
        call(c)


@pytest.mark.parametrize("protocol", ["2pc", "3pc"])
@pytest.mark.parametrize(("refuse", "sent"), [([], {"yes", "commit"}), ([3], {"yes", "no", "abort"})])
def test_a_plan_tells_votes_and_decisions_apart(protocol, refuse, sent):
    for name in "yes", "no", "commit", "abort":
        c = q.Cluster(protocol)
        c.duplicate(on=f"send:{name}")
        c.transaction([2, 3], coordinator=1, refuse=refuse)
        c.run(1)
        assert c.check().directives[0]["happened"] == (name in sent), name


def test_the_next_bully_wins_if_the_highest_dies_after_its_ok():
    c = q.Cluster("bully", nodes=4)
    c.crash(on="send:ok", by=4)
    assert str(c.elect(1)).startswith("n3 was elected")
    assert c.wait_leader() == 3


def test_the_ballots_of_multi_paxos_agree_with_its_log():
    c = q.Cluster("multi-paxos")
    first = c.propose("a")
    c.isolate(first.node)
    c.propose_later("lost", node=first.node)
    c.run(2)
    second = c.propose("b")
    ballots = {(b.instance, b.ballot): b for b in c.trace.ballots()}
    chosen = [b for b in ballots.values() if b.chosen]
    assert {b.instance for b in chosen} == {row["index"] for row in c.log(second.node)}
    assert len({(b.instance, b.value) for b in chosen}) == second.index
    assert all(len(b.quorum) >= 2 for b in chosen)
    assert ballots[second.index, second.term].node == second.node
    lost = ballots[first.index + 1, first.term]
    assert (lost.chosen, lost.quorum) == (False, (first.node,))


@pytest.mark.parametrize("protocol", ["raft", "paxos", "2pc", "versions"])
@pytest.mark.parametrize("count", [1, 11])
def test_nouns_agree_with_their_numbers(protocol, count):
    c = q.Cluster(protocol, nodes=1 if protocol == "raft" else 3)
    text = f"{c.load(operations=count, clients=1)}\n{c.status()}\n{c.check().details()}\n{c!r}"
    assert f"{count} operation{'s' * (count > 1)} by 1 client " in text
    assert not re.findall(r"\(s\)|\b1 (?:\w+ )?(?:node|operation|transaction|client|write|event)s", text)


def test_a_run_with_sloppy_quorums_replays():
    found = q.campaign("versions", 20, bug="write-replaces-siblings", sloppy=True, nodes=5, fail_fast=True)
    run = found.violations[0].run
    assert q.replay(run).check().hash == run["hash"]


def test_the_first_line_names_a_write_that_an_asynchronous_primary_lost():
    with q.Cluster("primary-backup", nodes=3, mode="async") as c:
        c.propose("a")
        c.run(0.1)
        assert str(c.check()).startswith("ok: ")
        c.isolate("leader")
        c.propose("b")
        c.run(2)
        assert str(c.check()).startswith("ok, but 1 answered entry was lost in 1 switch-over, as this mode")
