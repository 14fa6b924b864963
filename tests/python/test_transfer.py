"""Leadership is handed over: by a call, by a plan, and by a node by hand that is stopped."""

from __future__ import annotations

import asyncio
import signal
import threading
import time
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand
from quorate.remote import node_command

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


@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_live(transport: str) -> None:
    with q.Cluster("raft", nodes=3, runtime="live", transport=transport) as c:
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


def test_by_hand_a_leader_that_is_stopped_hands_over_first(tmp_path: Path) -> None:
    """Every node is stopped and started in turn while a client writes; no write waits for an election."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    hand = ByHand(tmp_path)
    slowest, done = 0.0, threading.Event()

    def write() -> None:
        nonlocal slowest
        with hand.connect("bob") as r:
            for i in range(1 << 20):
                if done.is_set():
                    return
                begun = time.monotonic()
                r.put("x", str(i), timeout=PATIENCE)
                slowest = max(slowest, time.monotonic() - begun)

    try:
        with hand.connect() as r:
            old = r.wait_leader(PATIENCE)
            assert r.transfer(old % 3 + 1, timeout=PATIENCE) == old % 3 + 1
            writer = threading.Thread(target=write)
            writer.start()
            for _ in range(3):
                leader = r.wait_leader(PATIENCE)
                assert hand.kill(leader, signal.SIGTERM) == 0
                assert r.wait_leader(PATIENCE, other_than=leader) != leader
                hand.start(leader)
                r.run_until(lambda r, n=leader: r.status().nodes[n - 1].up, PATIENCE)
            done.set()
            writer.join()
            print(f"the slowest write took {slowest * 1000:.0f} ms")
            assert slowest < 2
    finally:
        done.set()
        hand.close()
