"""Schedules after which a protocol must not stall."""

import json

import pytest
import quorate as q
from checkout import OWN_DATA


def replay_of(name):
    """A saved run that has shown a bug. With the fix, its trace has another hash."""
    run = json.loads((OWN_DATA / f"{name}.run.json").read_text())
    return q.replay({**run, "hash": "0"})


@pytest.mark.parametrize("name", ["raft-999", "multi-paxos-snapshot", "shard-between-leaders"])
def test_a_saved_run_makes_progress(name):
    found = replay_of(name).check()
    assert found.verdict == found["progress"].verdict == "ok"


def test_a_follower_of_raft_on_a_slow_link_does_not_depose_the_leader_that_feeds_it():
    """The detector's heartbeats wait behind the chunks, so the follower suspects the leader."""
    options = {"pre_vote": False, "check_quorum": False, "detector": "timeout", "detector_timeout": "30ms"}
    with q.Cluster("raft", snapshot_threshold=10, snapshot_keep=0, chunk_size=1024, **options) as c:
        leader, client = c.wait_leader(), c.client()
        late = leader % 3 + 1
        c.crash(late)
        for i in range(60):
            client.put(f"k{i}", "v" * 500)
        term = c.node(leader).term
        c.bandwidth(20_000, to=late)
        c.restart(late)
        c.run_until(lambda c: c.value(late, "k59"), timeout=10)
        assert c.node(leader).term == term
        c.crash(leader)  # now its suspicion is right
        client.put("after", "1")
        assert c.check().verdict == "ok"


def test_an_acceptor_drops_a_snapshot_that_late_entries_have_overtaken():
    with q.Cluster("multi-paxos", snapshot_threshold=4, snapshot_keep=0, chunk_size=64) as c:
        leader = c.wait_leader()
        late = leader % 3 + 1
        c.client().put("k", "a snapshot of several chunks" * 10)
        c.run("50ms")
        held = set()

        def hold_back():
            """Entries reach the acceptor late, in order, and before any chunk except the first."""
            for m in c.under_way():
                if m["message"] in held or late not in (m["from"], m["to"]):
                    continue
                if m["says"].startswith(("accept ", "fetch")):
                    held.add(m["message"])
                    c.postpone(m["message"], "60ms" if m["to"] == late else "100ms")

        for i in range(6):
            ticket = c.propose_later(f"{i}" * 100)
            while not ticket.done:
                c.step()
                hold_back()
        end = c.now + 0.055
        while c.now < end:
            c.step()
            hold_back()
        assert any(m["says"].startswith("fetch") for m in c.under_way())
        c.run("20ms")
        assert c.node(late).applied >= c.node(leader).snapshot > 0
        c.cut((leader, late))
        c.propose("lost on its way")
        c.heal()
        c.run(1)
        assert c.node(late).applied == c.node(leader).applied


@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_a_large_checkpoint_waits_for_entries_of_half_its_size(protocol):
    with q.Cluster(protocol, nodes=1, snapshot_threshold=4) as c:
        client = c.client()

        def checkpoints_after(values):
            for i, value in enumerate(values):
                client.put(f"k{len(value)}-{i}", value)
            c.run(1)
            return c.node(1).snapshot

        checkpoints_after(["v" * 200_000] * 6)
        c.checkpoint()
        large = c.node(1).snapshot
        assert checkpoints_after(["small"] * 20) == large
        assert checkpoints_after(["v" * 100_000] * 7) > large


@pytest.mark.parametrize("window", [{"max_pending": 1}, {"max_in_flight": 1}, {}])
@pytest.mark.parametrize("middle", [2, 3])
def test_a_chain_repeats_an_acknowledgement_that_a_middle_server_took_with_it(middle, window):
    """The server crashes at each step of a write. The head learns the outcome without another write."""
    with q.Cluster("chain-replication", nodes=5, **window) as start:
        start.client().put("a", "1")
        start.run(1)
        before = start.node(1).applied
        start.propose_later("under way")
        while start.node(1).applied == before:
            start.step()
            with start.fork() as c:
                c.crash(middle)
                c.run(1)
                assert c.node(1).applied == c.node(4).applied == before + 1
                c.client().put("a", "2")


def test_a_head_learns_what_is_committed_after_a_restart_during_the_return_of_the_tail():
    """The head restarts with more entries than its window, and its successor has committed them all."""
    with q.Cluster("chain-replication", nodes=3, max_pending=1) as start:
        start.client().put("a", "1")
        start.crash(2)
        start.run(1)
        start.restart(2)
        for _ in range(20):
            start.step()
            for nodes in ([1], [1, 2]):
                with start.fork() as c:
                    for node in nodes:
                        c.crash(node)
                    c.restart("all")
                    c.client().put("a", "2")


ALONE = {"nodes": 1, "copies": 1, "read_quorum": 1, "write_quorum": 1}


@pytest.mark.parametrize("crash_after", ["20ms", "70ms", "200ms"])
def test_a_single_node_collects_a_tombstone_only_when_it_is_durable(crash_after):
    with q.Cluster("versions", upkeep="5ms", sync="50ms", **ALONE) as c:
        client = c.client()
        client.start("delete", "a", context=client.put("a", "1").context)
        c.run(crash_after)
        c.crash(1, disk="lost")
        c.restart(1)
        c.run(1)
        assert not c.check().violations
        assert c.node(1).keys == 0  # the client has retried


def test_tombstones_are_collected_if_upkeep_is_far_shorter_than_a_round_trip():
    with q.Cluster("versions", upkeep="1ms", delay="10ms") as c:
        client = c.client()
        client.delete("a", context=client.put("a", "1").context)
        c.run(1)
        assert [c.node(node).keys for node in c.nodes] == [0] * 3


def test_a_single_node_of_ben_or_goes_on_with_the_instance_that_a_crash_has_interrupted():
    for steps in range(1, 6):
        with q.Cluster("benor", nodes=1) as c:
            c.propose("first")
            c.propose_later("under way")
            c.step(steps)
            c.crash(1)
            c.restart(1)
            c.propose("next")
            assert c.check().verdict == "ok"


def test_a_server_that_rejoins_a_chain_keeps_what_it_has_committed():
    """The run has faults beyond the fault model. It fails if that server truncates committed entries."""
    found = replay_of("chain-rejoins").check()
    assert found["committed-never-truncated"].verdict == found["state-machine-safety"].verdict == "ok"
