"""The duration of a crash or pause no longer counts once that fault was ended early."""

import json

import pytest
import quorate as q

# The fault, and the calls that end it early.
WAYS = [("crash", ["restart"]), ("pause", ["resume"]), ("pause", ["crash", "restart"])]


def runs(c, number=1):
    node = c.node(number)
    return node.up and not node.paused


def struck_twice(fault, enders, first, second):
    """The second fault begins at 2 s."""
    c = q.Cluster("raft", nodes=3, seed=1)
    getattr(c, fault)(1, for_=first)
    c.run(1)
    for ender in enders:
        getattr(c, ender)(1)
    c.run(1)
    getattr(c, fault)(1, for_=second)
    return c


@pytest.mark.parametrize(("fault", "enders"), WAYS)
@pytest.mark.parametrize(("first", "second"), [(30, 2), (3, 2)])
def test_the_second_fault_lasts_for_its_own_time(fault, enders, first, second):
    with struck_twice(fault, enders, first, second) as c:
        c.run(1.9)
        assert not runs(c)
        c.run(0.2)
        assert runs(c)


@pytest.mark.parametrize(("fault", "enders"), WAYS)
def test_a_second_fault_without_an_end_stays(fault, enders):
    with struck_twice(fault, enders, 5, None) as c, c.fork() as fork:
        for one in c, fork:
            one.run(10)
            assert not runs(one)


@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_overlapping_faults_last_until_the_later_end(fault):
    with struck_twice(fault, [], 6, 2) as c:
        c.run(3.9)
        assert not runs(c)
        c.run(0.2)
        assert runs(c)


def test_a_repair_ends_the_first_crash_too():
    with q.Cluster("raft", nodes=3, seed=1, repair="restart") as c:
        c.run(2)
        c.crash(1, for_=120)
        c.run(10)
        assert runs(c)
        c.crash(1, for_=0.01)  # too short for a repair
        c.run(0.02)
        assert runs(c)


@pytest.mark.parametrize(("fault", "ender"), [("crash", "restart"), ("pause", "resume")])
@pytest.mark.parametrize(("first", "second"), [(None, 1), (3, None)])
def test_a_fault_without_an_end_outlasts_one_with_an_end(fault, ender, first, second):
    with struck_twice(fault, [], first, second) as c, c.fork() as fork:
        for one in c, fork:
            one.run(2)
            assert not runs(one)
        getattr(c, ender)(1)
        getattr(c, fault)(1, for_=1)
        c.run(1.1)
        assert runs(c)


@pytest.mark.parametrize("fault", ["crash", "pause"])
def test_a_fault_before_its_node_was_added_does_not_prolong_the_next(fault):
    early = [{"do": fault, "node": 4, "at": 1, "for": 1}, {"do": "add", "at": 1.5}]
    with q.Cluster("raft", nodes=3, spares=1, seed=1, plan=json.dumps({"directives": early})) as c:
        c.run(3)
        getattr(c, fault)(4, for_=1)
        c.run(0.9)
        assert not runs(c, 4)
        c.run(0.2)
        assert runs(c, 4)
