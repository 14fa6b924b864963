"""The option `instances`: a cluster decides that many values, and no more."""

import contextlib
import random

import pytest
import quorate as q

each_protocol = pytest.mark.parametrize("protocol", ["paxos", "floodset", "benor"])


@pytest.mark.parametrize("limit", [1, 3, 30])
@each_protocol
def test_later_proposals_get_the_last_decision(protocol, limit):
    c = q.Cluster(protocol, instances=limit)
    assert all(c.propose(f"v{i}", node=1).chosen for i in range(1, limit + 1))
    c.run(0.1)
    later = [c.propose("a", node=node) for node in c.nodes]
    assert {(r.answer, r.index, r.chosen) for r in later} == {(f"v{limit}".encode(), limit, False)}
    assert c.check().verdict == "ok"


@each_protocol
def test_a_node_that_missed_the_decision_answers_with_it(protocol):
    c = q.Cluster(protocol, instances=1)
    c.crash(3)
    c.propose("b", node=1)
    c.restart(3)
    if protocol == "floodset":
        c.run(0.1)  # it takes no proposals while it listens
    assert c.propose("a", node=3).answer == b"b"


@each_protocol
def test_the_decision_outlives_a_rolling_restart(protocol):
    c = q.Cluster(protocol, instances=1)
    c.propose("b", node=1)
    for node in c.nodes:
        c.run(0.3)
        c.crash(node, disk="lost", for_=0.01)
    c.run(0.3)
    assert {c.propose("a", node=node).answer for node in c.nodes} == {b"b"}


@pytest.mark.slow
@pytest.mark.parametrize("limit", [1, 2])
@each_protocol
def test_crashes_at_any_moment_add_no_decision(protocol, limit):
    """One node at a time crashes in the middle of a step, while all nodes get proposals."""
    for seed in range(40):
        draw = random.Random(seed)
        c = q.Cluster(protocol, nodes=4, seed=seed, instances=limit)
        for turn in range(4):
            victim = draw.choice(c.nodes)
            c.crash(victim, effect=draw.randrange(4), for_=draw.uniform(0.001, 0.03))
            for node in draw.sample(c.nodes, 3):
                with contextlib.suppress(q.NodeDownError):
                    c.propose_later(f"{turn} at {node}", node=node)
                c.run(draw.uniform(0, 0.02))
            c.run(0.3)
        c.run(1)
        assert len({c.propose("late").answer for _ in range(3)}) == 1, seed
        assert max(node.commit for node in c.status().nodes) == limit, seed
        assert not c.check().violations, seed


@pytest.mark.slow
@each_protocol
def test_a_campaign_passes(protocol):
    assert q.campaign(protocol, seeds=10, jobs=1, instances=1).ok


@each_protocol
def test_a_guess_leads_to_the_option(protocol):
    with pytest.raises(q.OptionError, match="instances=1"):
        q.Cluster(protocol, instance=1)
    with pytest.raises(TypeError, match="instances=1"):
        q.Cluster(protocol).propose("a", instance=1)


def test_an_instance_without_a_value_does_not_count():
    """The only two nodes that know the first value crash while they send, and return."""
    instances = set()
    for first in (1, 2):
        for second in (1, 2, 3):
            c = q.Cluster("floodset", nodes=5, faults=2, instances=1)
            c.crash(1, effect=first, for_=0.01)
            c.crash(2, effect=second, for_=0.01)
            c.propose_later("a", node=1)
            c.run(0.5)
            result = c.propose("b", node=3)
            c.run(0.3)
            assert {c.propose("z", node=node).answer for node in c.nodes} == {result.answer}
            instances.add(result.index)
    assert instances == {1, 2}
