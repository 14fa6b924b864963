"""Rare schedules of Multi-Paxos, after which it must keep its data and make progress."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight, step_until, written

seeds = pytest.mark.parametrize("seed", SEEDS)


@seeds
def test_a_snapshot_that_waited_for_a_checkpoint_keeps_the_entries_that_were_accepted_meanwhile(seed):
    """Two entries reach an acceptor after the snapshot that covers the first, while it saves a checkpoint."""
    with q.Cluster("multi-paxos", nodes=3, seed=seed, snapshot_keep=0) as c:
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


def led_by_n1(c):
    if c.wait_leader() != 1:
        c.transfer(1)
    return c.client()


def lets_n3_ask_n1(c):
    """Only n3 reaches a quorum of the five nodes, and n1 answers it first."""
    c.partition([1], [2], [3], [4], [5])
    c.run(0.5)
    c.reconnect((3, 1))
    c.reconnect((3, 4))
    c.delay("5ms", link=(4, 3))
    step_until(c, lambda: in_flight(c, 3, 1, "ask"))


@seeds
@pytest.mark.parametrize("restarts, writes", [(False, 1), (True, 1), (True, 30)])
def test_a_candidate_takes_no_log_that_was_sent_before_it_lost_its_disk(seed, restarts, writes):
    """n3 has missed two promotions, so n1 alone is its quorum. Both then lose their disks.

    n3 begins its ballot again. After a restart, it does not know which entries are chosen. After many writes,
    the late part is not the last one.
    """
    with q.Cluster("multi-paxos", nodes=3, spares=2, seed=seed) as c:
        client = led_by_n1(c)
        c.isolate(3)
        for node in (4, 5):
            c.add()
            c.promote(node)
        client.put("a", "old")
        c.run(0.1)
        c.isolate(1)
        c.cut((4, 5))  # so n2 leads next, in a lower ballot than the next one of n3
        for value in range(20):
            c.propose_later(value, node=1)
        assert c.wait_leader(other_than=1) == 2
        c.run(0.5)
        c.reconnect((1, 3))
        late = step_until(c, lambda: in_flight(c, 1, 3, "log"))[0]
        c.postpone(late, "100s")
        ballot = c.node(3).term
        c.crash([1, 3], disk="wiped")
        c.run(0.1)
        c.heal()
        c.restart([1, 3])
        c.run(1)
        c.isolate(3)
        if restarts:
            c.crash(3, for_=0.01)
        for _ in range(writes):
            client.put("a", "new")
        c.run(0.1)
        lets_n3_ask_n1(c)
        assert c.node(3).term == ballot
        c.deliver(late)
        c.run(1)
        assert c.check().verdict == "ok"
        assert (c.leader, c.node(3).term, c.value(3, "a")) == (3, ballot, "new")


@seeds
def test_a_candidate_that_has_lost_its_disk_replaces_its_entries_by_those_of_a_lower_ballot(seed):
    """As in figure 8 of Raft's paper, the best log has older entries than n3. They arrive one by one."""
    with q.Cluster("multi-paxos", nodes=5, seed=seed, max_append_bytes=1) as c:
        led_by_n1(c).put("a", "old")
        c.crash(3, disk="wiped", for_=0.01)
        c.run(1)
        c.isolate(1)
        for value in "abc":
            c.propose_later(value, node=1)
        for node in (3, 1):  # each wins a ballot, and its first entry reaches no other node
            c.partition([1], [2], [3], [4], [5])
            c.run(0.5)
            c.reconnect((node, 2))
            c.reconnect((node, 4))
            step_until(c, lambda node=node: c.node(node).role == "leader")
        last = c.node(1).last
        lets_n3_ask_n1(c)
        ballot = c.node(3).term
        c.run(0.1)
        assert (c.leader, c.node(3).term, c.node(3).commit) == (3, ballot, last + 1)
        assert c.check().verdict == "ok"


@seeds
def test_a_leader_goes_on_while_it_reaches_a_quorum_for_writes(seed):
    """Electing needs four nodes, and choosing two. Three are left, with the leader among them."""
    with q.Cluster("multi-paxos", nodes=5, seed=seed, quorum="flexible:4,2") as c:
        client, _, others = written(c)
        c.crash(others[:2])
        c.run(1)
        client.put("a", "new", timeout=10)


@seeds
@pytest.mark.parametrize("nodes", [3, 5])
def test_a_candidate_that_hears_nobody_lets_the_others_elect_a_leader(seed, nodes):
    """Its messages still arrive. The others reach each other, and need at most four election timeouts."""
    with q.Cluster("multi-paxos", nodes=nodes, seed=seed) as c:
        deaf = step_until(c, lambda: [n for n in c.nodes if c.node(n).role == "candidate"])[0]
        for node in set(c.nodes) - {deaf}:
            c.cut((node, deaf), one_way=True)
        c.run(0.6)
        assert c.leader
        c.client().put("a", "1")


def damage_a_node_with_a_higher_promise(c):
    """n2 begins a ballot that no other node hears of. Another node leads in a lower ballot. n2 stays down."""
    client = c.client()
    for _ in range(30):
        client.put("a", "x" * 200)
    if c.leader != 3:
        c.transfer(3)
    c.apply(q.Plan().at(0, "transfer", node=2))
    step_until(c, lambda: c.node(2).role == "candidate")
    c.partition([1, *c.nodes[2:]], [2])
    for node in c.nodes[2:]:
        c.lose(on="send:prepare", link=(node, 1), count=1000)
    assert c.node(c.wait_leader()).term < c.node(2).term
    c.checkpoint()
    c.crash(2, disk="damaged")
    c.heal()


@seeds
def test_a_damaged_node_recovers_although_it_has_promised_more_than_the_leader_s_ballot(seed):
    with q.Cluster("multi-paxos", nodes=3, seed=seed) as c:
        damage_a_node_with_a_higher_promise(c)
        c.restart(2)
        c.run(1)
        assert c.node(2).role == "follower"
        assert c.check().verdict == "ok"


@seeds
def test_a_damaged_node_deposes_no_leader_that_could_not_be_elected_again(seed):
    with q.Cluster("multi-paxos", nodes=5, seed=seed, quorum="flexible:4,2") as c:
        damage_a_node_with_a_higher_promise(c)
        c.crash(min({4, 5} - {c.leader}))
        c.run(0.5)
        c.restart(2)
        c.run(1)
        c.client().put("a", "new")


@seeds
@pytest.mark.parametrize("voters", [3, 4])
def test_a_voter_that_has_missed_its_promotion_leads_if_no_other_node_reaches_a_quorum(seed, voters):
    """It reaches two voters, which do not reach each other. Of four voters, these two are no majority."""
    with q.Cluster("multi-paxos", nodes=voters, spares=1, seed=seed) as c:
        c.add()
        _, leader, (*others, learner) = written(c)
        last = c.node(leader).last
        c.apply(q.Plan().at(0, "promote", node=learner))
        step_until(c, lambda: c.node(leader).last > last)
        c.cut((leader, learner))
        c.run(0.1)
        assert c.node(leader).commit == c.node(leader).last
        c.crash([leader, *others[2:]])
        c.cut(tuple(others[:2]))
        c.run(0.6)
        assert c.leader == learner
        c.client().put("a", "new")
        assert c.check().verdict == "ok"


@seeds
def test_a_learner_that_alone_reaches_a_quorum_does_not_lead_and_blocks_no_voter(seed):
    with q.Cluster("multi-paxos", nodes=3, spares=1, seed=seed) as c:
        c.add()
        client, leader, (*voters, learner) = written(c)
        c.crash(leader)
        c.cut(tuple(voters))
        c.run(2)
        assert not c.leader
        c.reconnect(tuple(voters))
        c.run(0.6)
        assert c.leader in voters
        client.put("a", "new")
        assert c.value(c.leader, "a") == "new"
        assert c.node(learner).leader == c.leader
        assert c.check().verdict == "ok"


@pytest.mark.parametrize(
    "options", [{"delay": "10ms"}, {"delay": "25ms", "election_timeout": "500ms"}], ids=["10ms", "25ms"]
)
def test_two_nodes_that_do_not_reach_each_other_stop_deposing_each_other(options):
    """Steady delays add no random time to a duel."""
    for seed in range(1, 61):
        with q.Cluster("multi-paxos", nodes=3, seed=seed, **options) as c:
            c.cut((1, 3))
            c.run(3)
            c.client().put("a", "new", timeout=2)


def cut_voters_apart(c):
    for link in ((1, 2), (1, 3), (2, 3)):
        c.cut(link)


@seeds
def test_a_leader_is_elected_beside_learners_that_started_one_after_the_other(seed):
    """All nodes are up and all links are healed, so a write must succeed."""
    with q.Cluster("multi-paxos", nodes=3, spares=3, seed=seed) as c:
        client = c.client()
        client.put("a", "old")
        learners = [c.add() for _ in range(3)]
        c.run(0.5)
        c.crash(learners)
        cut_voters_apart(c)
        c.run(0.5)
        for node in learners:
            c.restart(node)
            c.run(0.11)
        c.run(1)
        c.heal()
        client.put("a", "new", timeout=2)


@seeds
def test_a_leader_is_elected_beside_one_learner_on_long_links(seed):
    """Two of three voters reach each other, so a write must succeed."""
    with q.Cluster("multi-paxos", nodes=3, spares=1, seed=seed, delay="30ms") as c:
        client = c.client()
        client.put("a", "old")
        c.add()
        c.run(0.5)
        c.crash("leader")
        cut_voters_apart(c)
        c.run(1)
        c.heal()
        client.put("a", "new", timeout=2)
