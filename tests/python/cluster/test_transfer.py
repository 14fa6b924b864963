"""Leadership is handed over: by a call, by a plan, and by a node by hand that is stopped."""

from __future__ import annotations

import asyncio
import signal
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, STEADY, ByHand, PatientCluster, by_hand, eventually, transfer

BOTH = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


@BOTH
def test_a_named_node_or_any_other_takes_over(protocol: str) -> None:
    with q.Cluster(protocol, nodes=5, seed=7) as c:
        old = c.wait_leader()
        wanted = old % 5 + 1
        c.propose("x")
        before = c.now
        assert c.transfer(wanted) == wanted == c.leader
        assert c.now - before < 0.05  # a crash costs more than an election timeout
        assert c.transfer(wanted) == wanted  # it leads already
        assert c.transfer() != wanted
        assert asyncio.run(c.aio.transfer(wanted)) == wanted
        assert c.check().ok


@BOTH
def test_a_load_loses_nothing_by_it(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=3) as c:
        c.wait_leader()
        c.load(q.Workload(clients=8, operations=2000), wait=False)
        for _ in range(20):
            c.transfer()
            c.run(0.02)
        c.run_until("idle")
        report = c.load_report()
        assert report.ok == 2000 and report.latency["max"] < 0.15
        assert c.check().ok


@BOTH
def test_what_cannot_be_is_refused_with_the_reason(protocol: str) -> None:
    with q.Cluster(protocol, nodes=3, seed=1) as c:
        old = c.wait_leader()
        down, other = (n for n in c.nodes if n != old)
        c.crash(down)
        with pytest.raises(q.NodeDownError, match=f"n{down} is down"):
            c.transfer(down)
        with pytest.raises(q.NotFoundError, match="no node 9"):
            c.transfer(9)
        c.restart(down)
        c.run(0.1)
        c.isolate(other)
        with pytest.raises(q.FailedError, match=f"n{old} stays the leader: n{other} did not acknowledge"):
            c.transfer(other)
        assert c.leader == old
        c.propose("x")
        c.crash(old)
        with pytest.raises(q.NoLeaderError):
            c.transfer(other)
    with (
        q.Cluster("chain-replication", nodes=3) as c,
        pytest.raises(q.UnsupportedError, match="cannot transfer leadership; raft"),
    ):
        c.transfer(2)


def test_a_plan_says_it_as_well() -> None:
    plan = q.Plan().at(0.5, "transfer", node=2).after(0.5, "transfer", node=3).after(0.5, "transfer")
    assert q.Plan.from_json(plan.to_json()).to_json() == plan.to_json()
    with q.Cluster("raft", nodes=3, seed=2) as c:
        c.wait_leader()
        c.apply(plan)
        c.run(0.6)
        assert c.leader == 2
        c.run(0.5)
        assert c.leader == 3
        c.run(0.5)
        assert c.leader in (1, 2)
    with pytest.raises(q.QuorateError, match="a node's number"):
        q.Plan().at(1, "transfer", node="all")


@pytest.mark.slow
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live(transport: str) -> None:
    with PatientCluster("raft", nodes=3, runtime="live", transport=transport, **STEADY) as c:
        old = c.wait_leader(PATIENCE)
        client = c.client()
        client.put("x", "1", timeout=PATIENCE)
        wanted = old % 3 + 1
        assert c.transfer(wanted, timeout=PATIENCE) == wanted
        assert client.get("x", timeout=PATIENCE) == "1"
        down = wanted % 3 + 1
        c.crash(down)
        with pytest.raises(q.NodeDownError):
            c.transfer(down)
        assert c.check().ok


def restart(hand: ByHand, r: q.Remote, node: int) -> None:
    """Starts a node that has ended, and waits until it has caught up. Until then the status may be that of
    its earlier process.
    """
    hand.start(node)
    assert eventually(lambda: (n := r.status().nodes[node - 1]).pid == hand.running[node].pid and n.ready)


def forbid_elections(hand: ByHand, r: q.Remote) -> None:
    """Afterwards there is a leader, and no node would start an election for an hour."""
    last = r.wait_leader()
    new = hand.file.with_suffix(".new")
    text = hand.file.read_text(encoding="utf-8")
    new.write_text(f'{text}[options]\nelection_timeout = "1h"\n', encoding="utf-8")
    new.replace(hand.file)
    for node in (last % 3 + 1, (last + 1) % 3 + 1, last):
        if node == last:
            transfer(r, last % 3 + 1)
        hand.kill(node)
        restart(hand, r, node)


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path)


@pytest.mark.slow
def test_by_hand_a_leader_that_is_stopped_hands_over_first(hand: ByHand) -> None:
    """The leader is stopped and started three times while a client writes. No write waits for an election:
    the election timeout is an hour.
    """
    written, done = 0, threading.Event()

    def write() -> None:
        nonlocal written
        with hand.connect("bob") as r:
            while not done.is_set():
                r.put("x", str(written + 1))
                written += 1

    with hand.connect() as r, ThreadPoolExecutor(1) as pool:
        forbid_elections(hand, r)
        writer = pool.submit(write)
        try:
            for _ in range(3):
                leader = r.wait_leader()
                assert hand.kill(leader, signal.SIGTERM) == 0
                before = written
                assert r.wait_leader(other_than=leader) != leader
                assert eventually(lambda before=before: written > before + 1)
                restart(hand, r, leader)
        finally:
            done.set()
        writer.result()
        assert r.get("x") == str(written)
