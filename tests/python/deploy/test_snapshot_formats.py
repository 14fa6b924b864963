"""Nodes by hand switch to exact snapshots at one entry of the log, once all members have them.

QUORATE_EARLIER_SOURCE names a built checkout of release 0.4.0. Without it, the earlier nodes are today's with
a machine that offers no exact snapshots.
"""

import os
import signal
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, eventually
from machines_by_hand import Served

EARLIER = os.environ.get("QUORATE_EARLIER_SOURCE", "")
OFTEN = ("[options]", "snapshot_threshold = 8", "snapshot_keep = 0")


class Mixed(Served):
    machine = "Jobs"

    def __init__(self, folder, old, more=()):
        self.old = set(old)
        super().__init__(folder, more=('log = "info"', *more))

    def command(self, verb, node, *options):
        words = super().command(verb, node, *options)
        if verb != "run" or node not in self.old:
            return words
        if not EARLIER:
            return [*words[:-1], "EarlierJobs"]
        return ["env", f"PYTHONPATH={EARLIER}/python", str(Path(EARLIER, ".venv/bin/python")), *words[1:]]

    def restart(self, *nodes):
        for node in nodes:
            self.kill(node, signal.SIGTERM)
        for node in nodes:
            self.start(node)

    def switched(self):
        return [node for node in (1, 2, 3) if "snapshots have format 2" in self.said(node)]


def add(r, jobs):
    client = r.client()
    for job in jobs:
        client.call(job, timeout=PATIENCE)
    return jobs


def jobs_of(r):
    return r.client().call("", read=True, timeout=PATIENCE).decode().split()


def descending(prefix, count):
    return [f"{prefix}{number:02}" for number in range(count, 0, -1)]


def agree(hand, r):
    """All nodes have applied the same entries, and hold the jobs in the same order."""

    def level():
        nodes = r.status().nodes
        running = all(n.up and n.pid == hand.running[n.node].pid for n in nodes)
        return running and len({n.applied for n in nodes}) == 1 and nodes[0].applied

    assert eventually(level), [hand.said(node) for node in (1, 2, 3)]
    # The status is polled, so it may be older than the last command.
    assert eventually(lambda: len({frozenset(r.value(node).split()) for node in (1, 2, 3)}) == 1)
    assert not any("differs" in hand.said(node) for node in (1, 2, 3))
    return len({r.value(node) for node in (1, 2, 3)}) == 1


@pytest.mark.slow
def test_a_new_cluster_is_exact_from_its_first_command(tmp_path):
    """And an answer that fits no frame is the client's error."""
    with closing(Mixed(tmp_path, (), OFTEN)) as hand, hand.connect() as r:
        jobs = add(r, descending("a", 20))
        for read in (False, True):
            with pytest.raises(q.QuorateError, match="2000000 bytes"):
                r.client().call("wordy", read=read, timeout=PATIENCE)
        hand.restart(1, 2, 3)
        assert jobs_of(r) == jobs
        assert agree(hand, r)


@pytest.mark.slow
def test_an_upgrade_levels_the_states_and_then_keeps_them(tmp_path):
    with closing(Mixed(tmp_path, (1, 2, 3) if EARLIER else (3,), OFTEN)) as hand, hand.connect() as r:
        before = add(r, descending("a", 20))
        for node in (1, 2) if EARLIER else (1,):  # each restores format 1, and catches up from a snapshot
            hand.kill(node, signal.SIGTERM)
            hand.old.discard(node)
            before += add(r, descending(f"b{node}", 20))
            hand.start(node)
            assert not agree(hand, r)  # format 1 has sorted the jobs of some nodes
        assert not hand.switched()
        hand.old.clear()
        hand.restart(3)
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        after = add(r, descending("c", 20))
        assert agree(hand, r)
        hand.restart(1, 2, 3)
        after += add(r, descending("d", 20))
        assert jobs_of(r) == sorted(before) + after
        assert agree(hand, r)
        if EARLIER:
            hand.old.add(1)
            hand.restart(1)
            assert eventually(lambda: "Jobs (snapshot format 2)" in hand.said(1))
            hand.old.clear()
            hand.restart(1)
            assert agree(hand, r)


@pytest.mark.slow
def test_an_upgrade_before_the_first_snapshot_keeps_the_order(tmp_path):
    with closing(Mixed(tmp_path, (3,))) as hand, hand.connect() as r:
        jobs = add(r, descending("a", 5))
        hand.old.clear()
        hand.restart(3)
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        assert jobs_of(r) == jobs
        assert agree(hand, r)


@pytest.mark.slow
@pytest.mark.skipif(not EARLIER, reason="needs release 0.4.0: .ci/soak upgrades")
@pytest.mark.parametrize("together", [False, True])
def test_two_migrations_of_an_earlier_release_give_the_state_that_it_served(tmp_path, together):
    class Sums(Mixed):
        machine = "Sum"

    def total():
        return r.client().call("", read=True, timeout=PATIENCE)

    with closing(Sums(tmp_path, (1, 2, 3))) as hand, hand.connect() as r:
        for version, machine in ((2, "NewSum"), (3, "ThirdSum")):
            add(r, ["5"])
            hand.machine = machine
            hand.restart(1, 2, 3)
            assert eventually(lambda v=version: any(f"state to Sum {v}" in hand.said(n) for n in (1, 2, 3)))
        add(r, ["1"])
        served = total()
        assert agree(hand, r)
        for nodes in [(1, 2, 3)] if together else [(1,), (2,), (3,)]:
            hand.old -= set(nodes)
            hand.restart(*nodes)
            assert total() == served
            assert agree(hand, r)
        hand.restart(1, 2, 3)
        assert total() == served


@pytest.mark.slow
@pytest.mark.skipif(bool(EARLIER), reason="0.4.0 cannot follow the switch")
def test_a_machine_may_gain_its_own_snapshots(tmp_path):
    with closing(Mixed(tmp_path, ())) as hand, hand.connect() as r:
        add(r, descending("a", 20))
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        hand.old.add(1)
        hand.restart(1)
        assert agree(hand, r)
        r.run(3)  # nodes compare their states once a second
        assert agree(hand, r)
