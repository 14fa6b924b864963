"""If a majority has lost data, a log waits for its operator. A plain power cut needs no operator."""

from __future__ import annotations

import random
import shutil
import signal
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, eventually
from schedules import seeds, written
from sizes import sized

LOGS = pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])


@LOGS
@seeds
@pytest.mark.parametrize("options", [{}, {"spares": 1}, {"shards": 1}], ids=["plain", "spares", "shard"])
def test_a_log_waits_rather_than_lose_an_acknowledged_write(protocol, seed, options):
    """Both copies of the last write are damaged."""
    with q.Cluster(protocol, nodes=3, seed=seed, **options) as c:
        client, leader, (holder, behind) = written(c)
        c.isolate(behind)
        for _ in range(20):
            client.put("padding", "x" * 1000)
        client.put("a", "new")
        c.crash([leader, holder], disk="damaged")
        c.heal()
        c.restart([leader, holder])
        c.run(10)
        assert c.leader is None
        assert "only a new cluster can go on" in str(c.status())


@LOGS
@pytest.mark.filterwarnings("ignore:.*does nothing")
def test_a_power_cut_of_all_nodes_needs_no_operator(protocol):
    for seed in range(sized(20, 200)):
        choose = random.Random(seed)
        nodes = choose.choice((2, 3, 4, 5))
        with q.Cluster(protocol, nodes=nodes, seed=seed, sync="5ms") as c:
            client = c.client()
            client.put("a", "kept")
            for i in range(10):
                c.propose_later(i)
            c.run(0.02 * choose.random())
            c.crash("all", disk="unsynced")
            for node in choose.sample(range(1, nodes + 1), nodes):
                c.restart(node)
                c.run(choose.choice((0, 0.01, 0.5)) * choose.random())
            client.put("b", "served", timeout=10)
            assert client.get("a") == "kept"
            assert c.check().ok, f"seed {seed}: {c.check()}"


@pytest.mark.slow
def test_standalone_nodes_whose_disks_lied_wait_for_a_rebuild(tmp_path: Path) -> None:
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
            assert eventually(lambda: "`quorate rebuild`" in r.status().summary)
    finally:
        hand.close()
