"""Clusters that repair themselves, and ask a function first."""

from __future__ import annotations

from typing import Any

import pytest
import quorate as q


def test_a_function_is_asked() -> None:
    """A fork asks the function too, and the same answers give the same run."""
    asked: list[q.RepairRequest] = []

    def decide(ill: q.RepairRequest) -> str:
        asked.append(ill)
        return "replace" if ill.tried else "restart"

    with q.Cluster("raft", nodes=5, spares=1, seed=7, repair=decide) as c:
        c.wait_leader()
        c.crash(1)
        c.crash(2, disk="gone")
        with c.fork() as fork:
            fork.run(2)
            assert [(ill.node, ill.tried) for ill in asked] == [(1, False), (2, False), (2, True)]
            assert asked[0].what == "dead" and "suspect it" in str(asked[0])
            c.run(2)
            assert c.hash == fork.hash
        assert c.members == {1: "voter", 3: "voter", 4: "voter", 5: "voter", 6: "voter"}
        assert c.check().ok


def test_none_leaves_it_alone_and_mistakes_are_raised() -> None:
    """An exception from the function is raised by the call that ran the cluster, which can go on
    afterwards.
    """
    answers: list[Any] = [None, "replace", 7, "mend", "restart"]

    def decide(_: q.RepairRequest) -> Any:
        return answers.pop(0)

    with q.Cluster("raft", nodes=3, seed=7, repair=decide) as c:
        c.wait_leader()
        c.crash(1)
        with pytest.raises(q.FullError, match="of 3 places for nodes 3 are in use"):
            c.run(5)
        with pytest.raises(q.WrongTypeError, match="not 7"):
            c.run(5)
        with pytest.raises(q.ArgumentError, match="not 'mend'"):
            c.run(5)
        c.run(2)
        assert c.status().nodes[0].up


def test_an_act_is_in_the_trace() -> None:
    """A repair is an event of the kind "repair"."""
    with q.Cluster("raft", nodes=3, seed=7, repair="restart") as c:
        c.wait_leader()
        c.crash(1)
        c.run(1)
        kinds = {name: kind for kind, name in c.trace.kinds.items()}
        assert list(c.trace["kind"]).count(kinds["repair"]) == 1


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_replacement_survives_a_crash_of_the_leader_that_adds_the_last_spare(protocol: str) -> None:
    with q.Cluster(protocol, nodes=5, spares=1, seed=1, repair="replace") as c:
        gone = c.wait_leader() % 5 + 1
        c.crash(gone, disk="gone")
        c.run_until(lambda: len(c.nodes) == 6, every=0.0001)
        c.crash(c.leader, disk="lost")
        c.run(5)
        assert c.members == {node: "voter" for node in range(1, 7) if node != gone}


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"])
def test_a_leaking_leader_is_restarted_before_it_dies(protocol: str) -> None:
    for seed in range(1, 9):
        with q.Cluster(protocol, nodes=3, seed=seed, repair="restart", detector="threshold") as c:
            c.leak(c.wait_leader(), within=20)  # it is suspected for the last two seconds
            c.run(19.9)
            assert c.status().counts["restarts"] == 1


@pytest.mark.parametrize("trouble", ["full", "removed"])
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_spare_that_cannot_become_a_voter_is_followed_by_the_next(protocol: str, trouble: str) -> None:
    with q.Cluster(protocol, nodes=3, spares=2, seed=1, repair="replace") as c:
        gone = c.wait_leader() % 3 + 1
        c.crash(gone, disk="gone")
        c.run_until(lambda: len(c.nodes) == 4, every=0.0001)
        c.fill_disk(4)
        c.run(0.1)
        if trouble == "removed":
            c.remove(4)
        c.run(3)
        assert c.members == {node: "voter" for node in (1, 2, 3, 5) if node != gone}


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_function_replaces_two_nodes_one_after_the_other(protocol: str) -> None:
    with q.Cluster(protocol, nodes=5, spares=2, seed=1, repair=lambda _: "replace") as c:
        leader = c.wait_leader()
        c.delay("5ms")
        gone = [node for node in c.nodes if node != leader][:2]
        for node in gone:
            c.crash(node, disk="gone")
        c.run(2)
        assert c.members == {node: "voter" for node in range(1, 8) if node not in gone}


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_function_replaces_a_failed_spare_by_the_next(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, spares=2, seed=1, repair=lambda _: "replace") as c:
        gone = c.wait_leader() % 3 + 1
        c.crash(gone, disk="gone")
        c.run_until(lambda: len(c.nodes) == 4, every=0.0001)
        c.crash(4, disk="gone")
        c.run(2)
        assert c.members == {node: "voter" for node in (1, 2, 3, 5) if node != gone}


@pytest.mark.parametrize("seed", range(1, 5))
def test_a_repair_function_that_leaves_one_node_alone_is_asked_about_the_others(seed):
    asked = []

    def decide(request):
        asked.append(request.node)
        return None if request.tried else "restart"

    with q.Cluster("raft", nodes=5, spares=1, seed=seed, repair=decide) as c:
        leader = c.wait_leader()
        gone, crashed = [node for node in c.nodes if node != leader][:2]
        c.crash(gone, disk="gone")
        c.run(1)
        c.crash(crashed)
        c.run(4)
        assert c.node(crashed).up
        assert asked.count(gone) <= 7  # once for the restart, and then once a second


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_replacement_that_is_cut_off_from_the_leader_gives_way_to_the_next_spare(protocol):
    with q.Cluster(protocol, nodes=3, spares=2, repair="replace") as c:
        leader = c.wait_leader()
        gone = leader % 3 + 1
        c.crash(gone, disk="gone")
        while 4 not in c.nodes:
            assert c.now < 20
            c.step()
        c.cut((4, leader), one_way=True)
        c.run(10)
        assert {n for n, part in c.members.items() if part == "voter"} == {1, 2, 3, 5} - {gone}


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_slow_link_wastes_no_spare(protocol):
    with q.Cluster(protocol, nodes=3, spares=3, repair="replace") as c:
        client = c.client()
        for i in range(300):
            client.put(f"k{i}", "x" * 10_000)
        gone = c.wait_leader() % 3 + 1
        c.bandwidth(200_000)
        c.isolate(gone)
        c.run(45)
        assert set(c.members) == {1, 2, 3, 4} - {gone}
