"""Enough disks have lost writes that a majority may not vote. Once all nodes have answered, they go on from
the best log that any of them has.
"""

from __future__ import annotations

import os
import random
import shutil
import signal
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, eventually
from sizes import sized

POWER_CUTS = int(os.environ.get("QUORATE_POWER_CUTS", sized(50, 200)))


def power_cut(c: q.Cluster, choose: random.Random, nodes: int) -> None:
    """Each disk except the leader's loses its own part of the log. The nodes return in any order, and some of
    them lose more, or crash again.
    """
    leader = c.wait_leader()
    c.crash(leader, disk="unsynced")
    others = [node for node in range(1, nodes + 1) if node != leader]
    for node in others:
        c.crash(node, disk=choose.choice(("damaged", "damaged", "unsynced")))
    c.loss(choose.choice((0, 0.2)))
    c.reorder(choose.choice((0, 0.3)))
    for node in choose.sample(range(1, nodes + 1), nodes):
        if node == leader:
            again = choose.choice(others)
            c.crash(again, disk="damaged")
            c.restart(again)
        c.restart(node)
        c.run(choose.choice((0, 0.01, 0.5)) * choose.random())
    for _ in range(choose.randint(0, 3)):
        node = choose.randint(1, nodes)
        c.crash(node, disk="unsynced")
        c.run(0.3 * choose.random())
        c.restart(node)
        c.run(0.5 * choose.random())
    c.heal()


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*does nothing")
def test_nothing_is_lost_that_one_log_has() -> None:
    """The leader's log has all that was acknowledged. An empty log may be a wrong disk's: then the nodes
    wait.
    """
    helped = 0
    for seed in range(POWER_CUTS):
        choose = random.Random(seed)
        nodes = choose.choice((3, 4, 5))
        options = {"pre_vote": choose.random() < 0.5, "check_quorum": choose.random() < 0.5}
        with q.Cluster("raft", nodes=nodes, seed=seed, **options) as c:
            c.load(q.Workload(clients=3, operations=choose.randint(20, 150)))
            power_cut(c, choose, nodes)
            try:
                c.propose("served", timeout=30)
            except q.OperatingError:
                assert any(n.last == 0 for n in c.status().nodes), f"seed {seed}: {c.status()}"
            assert c.check().ok, f"seed {seed}: {c.check()}"
            trace = c.trace
            events = zip(trace.column("kind"), trace.column("detail"), strict=True)
            helped += any(detail and trace.kinds[kind] == "caught-up" for kind, detail in set(events))
    assert helped > POWER_CUTS // 4


def test_only_all_nodes_decide() -> None:
    """A node that is down might have the best log."""
    with q.Cluster("raft", nodes=3, seed=1) as c:
        c.load(q.Workload(clients=3, operations=200))
        for node in (1, 2, 3):
            c.crash(node, disk="damaged")
        c.restart(1)
        c.restart(2)
        c.run(30)
        assert c.leader is None
        c.restart(3)
        assert c.wait_leader()


@pytest.mark.slow
def test_disks_that_lied(tmp_path: Path) -> None:
    """Each of three disks loses another part of the last writes, which it had reported as stored."""
    hand = ByHand(tmp_path)
    data, old = tmp_path / "data", tmp_path / "old"
    try:
        with hand.connect() as r:
            for node in (2, 3, 1):
                for i in range(20):
                    r.put("x", f"{node} {i}", timeout=PATIENCE)
                hand.pause(node)
                shutil.copytree(data / f"n{node}", old / f"n{node}")
                hand.running[node].send_signal(signal.SIGCONT)
            for i in range(20):
                r.put("x", f"lost {i}", timeout=PATIENCE)
        for node in (1, 2, 3):
            hand.kill(node)
        shutil.rmtree(data)
        old.rename(data)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            assert eventually(lambda: all(n.ready for n in r.status().nodes))
            assert r.get("x", timeout=PATIENCE) == "1 19"
        said = hand.said(2) + hand.said(3)
        assert "they continue with the best log, that of n1, which ends at index " in said
    finally:
        hand.close()
