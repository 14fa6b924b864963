"""Rare schedules of primary-backup, after which it must keep its data and make progress."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight, step_until, written

seeds = pytest.mark.parametrize("seed", SEEDS)


@seeds
def test_a_primary_takes_no_answer_to_a_request_of_its_earlier_epoch_for_a_confirmation(seed):
    """A request and its answer are late. By then the sender has led again, and was replaced."""
    with q.Cluster("primary-backup", nodes=3, seed=seed) as c:
        client, old, (backup, distant) = written(c)
        read = client.start("get", "a")
        request = step_until(c, lambda: in_flight(c, old, backup, "round 1,"))[0]
        c.postpone(request, "100s")
        read.result()
        epoch = c.node(old).term
        while c.leader != old or c.node(old).term == epoch:
            c.crash("leader", for_=0.001)
            c.run(1)
        c.deliver(request)
        answer = in_flight(c, backup, old, "success 0")[0]
        c.postpone(answer, "100s")
        c.delay("2s", link=(distant, old))  # so the old primary hears a quorum for another 2 s
        c.run(2.5)
        client.put("b", "1")
        c.cut((old, distant), one_way=True)
        c.cut((old, backup))
        c.run(0.6)
        c.client().put("a", "new")
        read = client.start("get", "a")
        c.run(0.002)
        c.reconnect((old, backup))
        c.deliver(answer)
        assert read.result() == "new"
        assert c.check().verdict == "ok"


def first_winner(c):
    """Stops when a node has won an epoch, and begins to reconcile."""
    return step_until(c, lambda: [n for n in c.nodes if c.node(n).last])[0]


@seeds
@pytest.mark.parametrize("nodes, check_quorum", [(4, True), (5, True), (4, False)])
def test_a_reconciling_candidate_without_a_quorum_lets_the_others_elect_a_primary(seed, nodes, check_quorum):
    """The winner of an epoch keeps only one link. The other running nodes are a connected majority."""
    with q.Cluster("primary-backup", nodes=nodes, seed=seed, check_quorum=check_quorum) as c:
        winner = first_winner(c)
        others = [n for n in c.nodes if n != winner]
        for node in others[1:3]:
            c.cut((winner, node))
        for node in others[3:]:
            c.crash(node)
        c.client().put("a", "1", timeout=10)


def deafen(c, node):
    """Its messages still arrive, and the other nodes reach each other."""
    for other in set(c.nodes) - {node}:
        c.cut((other, node), one_way=True)


@seeds
@pytest.mark.parametrize("options", [{}, {"backup_timeout": "60ms"}, {"detector": "timeout"}], ids=str)
@pytest.mark.parametrize("between", [False, True])
def test_two_nodes_and_a_witness_survive_a_primary_that_hears_nobody(seed, options, between):
    """between: the witness's answer to the last heartbeat still arrives, and the backup's does not."""
    with q.Cluster("primary-backup", nodes=2, witnesses=1, seed=seed, **options) as c:
        client, primary, (backup, witness) = written(c)
        if between:
            answer = step_until(c, lambda: in_flight(c, witness, primary, "replicate_reply"))[0]
            c.cut((backup, primary), one_way=True)
            c.deliver(answer)
        deafen(c, primary)
        c.run(1)
        client.put("a", "new", timeout=10)


@seeds
def test_two_nodes_and_a_witness_survive_a_reconciling_candidate_that_hears_nobody(seed):
    with q.Cluster("primary-backup", nodes=2, witnesses=1, seed=seed) as c:
        deafen(c, first_winner(c))
        c.run(1)
        c.client().put("a", "1", timeout=10)


@seeds
def test_a_backup_takes_over_although_only_a_distant_node_knows_that_it_is_in_the_latest_view(seed):
    """The primary replaces both backups of its view, and crashes when only one of them has heard of that.

    The nearest quorum tells each old backup the new view, and each new backup the old view."""
    with q.Cluster("primary-backup", nodes=5, seed=seed) as c:
        client, primary, (informed, uninformed, *new) = written(c)
        for node in new:
            c.cut((primary, node))
            c.delay("10ms", link=(informed, node), both=True)
        client.put("b", "1")
        c.run(0.1)
        for node in (informed, uninformed):
            c.delay("5ms", link=(uninformed, new[node == informed]), both=True)
            c.cut((node, primary), one_way=True)
        c.run(0.07)
        for node in new:
            c.reconnect((primary, node))
        c.deliver(step_until(c, lambda: in_flight(c, primary, informed, "view_request"))[0])
        c.isolate(primary)
        c.crash(primary)
        c.run(0.01)
        assert c.node(informed)["view.in_sync"].split() == [f"n{n}" for n in sorted([primary, *new])]
        c.client().put("a", "new", timeout=10)
        assert client.get("b") == "1"
        assert c.check().verdict == "ok"
