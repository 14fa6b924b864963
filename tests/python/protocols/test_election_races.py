"""Crashes and restarts during an election, after which the running nodes must agree on a running leader."""

import pytest
import quorate as q
from schedules import SEEDS, in_flight, step_until

ONE_QUICK = [SEEDS[0], *(pytest.param(seed, marks=pytest.mark.slow) for seed in SEEDS[1:])]


@pytest.mark.parametrize("seed", ONE_QUICK)
def test_all_nodes_of_bully_follow_the_highest_node_if_it_returns_during_an_announcement(seed):
    for microseconds in range(49_500, 50_500, 50):  # n2 announces itself after 50 ms
        with q.Cluster("bully", nodes=3, seed=seed) as c:
            c.crash(3)
            c.elect(1)
            c.run(0.2)
            c.elect_later(2)
            c.run(microseconds / 1e6)
            c.restart(3)
            c.run(2)
            assert [c.node(n).leader for n in c.nodes] == [3, 3, 3]


@pytest.mark.parametrize("lower_crashes", [False, True])
@pytest.mark.parametrize("asks_after", [None, 0.002, 0.0079])
def test_a_node_of_bully_reports_that_two_announcements_have_crossed(lower_crashes, asks_after):
    """n1 hears n3's epoch, and then n2's later one. n3 has missed n2's announcement."""
    with q.Cluster("bully", nodes=3) as c:
        c.crash(3)
        c.elect(1)
        c.run(0.2)
        c.elect_later(2)
        step_until(c, lambda: in_flight(c, 2, 1))
        c.postpone(in_flight(c, 2, 1)[0], "10ms")
        if lower_crashes:
            c.crash(2)
        c.run(0.002)
        c.restart(3)
        if asks_after:  # n3's answer then arrives before n2's announcement, or after it
            c.run(asks_after)
            c.elect_later(1)
        c.run(2)
        assert c.node(1).leader == c.leader == 3


@pytest.mark.parametrize("answer_is_late", [False, True])
def test_a_node_of_bully_that_was_down_for_the_higher_of_two_crossed_announcements_asks_again(answer_is_late):
    with q.Cluster("bully", nodes=3) as c:
        c.crash(3)
        c.elect_later(2)
        c.postpone(step_until(c, lambda: in_flight(c, 2, 1, "stage 3"))[0], "15ms")
        c.crash(1)
        c.restart(3)
        c.postpone(step_until(c, lambda: in_flight(c, 3, 2, "stage 3"))[0], "10ms")
        c.run(0.003)
        c.restart(1)  # n2 and n3 both announce themselves, so they only answer
        if answer_is_late:
            c.postpone(step_until(c, lambda: in_flight(c, 3, 1, "stage 2"))[0], "20ms")
        step_until(c, lambda: c.node(1).leader == 2)
        c.run(1)
        assert [c.node(n).leader for n in c.nodes] == [3, 3, 3]


def test_a_restarted_node_of_a_ring_does_not_keep_a_late_result():
    """Two results pass over a node that is down: that of n3 over n4, and then that of n4 over n1."""
    with q.Cluster("ring", nodes=4) as c:
        c.crash(4)
        c.elect_later(3)
        step_until(c, lambda: in_flight(c, 3, 4, "stage 2"))
        c.run(0.005)
        c.restart(4)
        step_until(c, lambda: in_flight(c, 4, 1, "stage 2"))
        c.crash(1)
        c.run(0.005)
        c.restart(1)
        step_until(c, lambda: c.node(1).leader == 3)
        c.run(1)
        assert [c.node(n).leader for n in c.nodes] == [4, 4, 4, 4]


def test_a_ring_knows_its_leader_after_a_late_id_has_passed_over_it():
    with q.Cluster("ring", nodes=4) as c:
        c.crash(4)
        c.elect_later(3)
        c.run(0.005)
        c.restart(4)  # it wins while n3 waits for its acknowledgement
        c.run(1)
        assert [c.node(n).leader for n in c.nodes] == [4, 4, 4, 4]


def test_a_node_of_a_ring_that_has_missed_the_result_and_forwards_a_late_id_begins_again():
    with q.Cluster("ring", nodes=4) as c:
        c.crash(4)
        c.elect_later(3)  # this id is late, because it passes over n4
        c.run(0.03)
        c.restart(4)
        step_until(c, lambda: in_flight(c, 4, 1, "stage 2"))
        c.crash(1)
        c.run(0.005)
        c.restart(1)  # its own id ends at n2, which still waits for the result
        c.run(1)
        assert [c.node(n).leader for n in c.nodes] == [4, 4, 4, 4]


def test_a_ring_without_a_detector_elects_a_leader_if_the_winner_crashes_before_it_sends_the_result():
    with q.Cluster("ring", nodes=3) as c:
        c.crash(3, on="persist", by=3)
        c.elect_later(3)
        c.run(2)
        assert c.node(1).leader == c.leader == 2


@pytest.mark.parametrize("seed", ONE_QUICK)
@pytest.mark.parametrize("slow", [{}, {"detector_timeout": "1s"}])  # slower than the election's timeout
def test_a_ring_with_a_detector_elects_a_leader_if_the_successor_crashes_during_the_election(seed, slow):
    with q.Cluster("ring", nodes=4, seed=seed, detector="timeout", **slow) as c:
        c.elect(1)
        c.run(0.5)
        c.crash(4)
        c.crash(3, on="persist", by=3)  # it has won, and has not said so yet
        c.run(5)
        assert c.leader == 2


@pytest.mark.parametrize("seed", ONE_QUICK)
@pytest.mark.parametrize("protocol", ["bully", "ring"])
def test_a_node_that_learns_of_a_leader_which_it_already_suspects_starts_an_election(protocol, seed):
    """n3 returns, announces itself, and crashes before it has answered a poll."""
    with q.Cluster(protocol, nodes=3, seed=seed, detector="polling") as c:
        c.elect(1)
        c.run(0.5)
        c.crash(3)
        c.run(1.003)
        c.restart(3)
        c.crash(3, on="stored", by=3)
        c.run(5)
        assert c.leader == 2


@pytest.mark.parametrize("protocol", ["bully", "ring"])
def test_a_leader_that_has_returned_stays_if_the_detector_soon_trusts_it(protocol):
    with q.Cluster(protocol, nodes=3, detector="polling") as c:
        c.elect(1)
        c.crash(3)
        c.run(1.003)
        c.restart(3)
        epoch = step_until(c, lambda: c.node(3).role == "leader" and c.node(3).term)
        c.run(2)
        assert (c.leader, c.node(1).term) == (3, epoch)


def test_a_late_result_of_timestamp_that_names_a_suspected_node_starts_an_election():
    with q.Cluster("timestamp", nodes=3, detector="timeout") as c:
        c.crash(2)
        c.elect_later(3)
        result = step_until(c, lambda: in_flight(c, 3, 1, "stage 4"))[0]
        c.postpone(result, "2s")
        c.crash(3)
        c.run(0.01)
        c.restart(2)
        c.run(1)
        assert c.leader is None
        c.run(4)
        assert c.leader in (1, 2)
