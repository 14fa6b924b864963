"""Standalone nodes write exact snapshots. At one entry of the log, they level what format 1 has made unequal.

A member whose machine has its own snapshot() writes format 1, and holds that entry back.
"""

import signal
from contextlib import closing

import pytest
import quorate as q
from coded_nodes import UNSAVABLE, Coded
from live_support import PATIENCE, eventually
from machines_by_hand import Served

OFTEN = ("[options]", "snapshot_threshold = 8", "snapshot_keep = 0")


class Mixed(Served):
    machine = "Jobs"

    def __init__(self, folder, old, more=()):
        self.old = set(old)
        super().__init__(folder, more=('log = "info"', *more))

    def command(self, verb, node, *options):
        words = super().command(verb, node, *options)
        return [*words[:-1], "PlainJobs"] if verb == "run" and node in self.old else words

    def restart(self, *nodes):
        for node in nodes:
            self.kill(node, signal.SIGTERM)
        for node in nodes:
            self.start(node)

    def switched(self):
        return [node for node in (1, 2, 3) if "snapshots of format 2" in self.said(node)]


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
def test_the_entry_levels_the_states_and_then_keeps_them(tmp_path):
    with closing(Mixed(tmp_path, (3,), OFTEN[:2])) as hand, hand.connect() as r:
        before = add(r, descending("a", 20))
        assert agree(hand, r)
        hand.restart(1)
        assert agree(hand, r)
        hand.restart(3)
        assert not agree(hand, r)  # format 1 has sorted the jobs of n3
        before += add(r, descending("b", 20))
        assert not agree(hand, r) and not hand.switched()
        assert r.value(1).split() == r.value(2).split() == before
        hand.old.clear()
        hand.restart(3)
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        after = add(r, descending("c", 20))
        assert agree(hand, r)
        hand.restart(1, 2, 3)
        after += add(r, descending("d", 20))
        assert jobs_of(r) == sorted(before) + after
        assert agree(hand, r)


@pytest.mark.slow
def test_the_entry_before_the_first_snapshot_keeps_the_order(tmp_path):
    with closing(Mixed(tmp_path, (3,))) as hand, hand.connect() as r:
        jobs = add(r, descending("a", 5))
        hand.old.clear()
        hand.restart(3)
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        assert jobs_of(r) == jobs
        assert agree(hand, r)


@pytest.mark.slow
def test_a_machine_may_gain_its_own_snapshots(tmp_path):
    with closing(Mixed(tmp_path, ())) as hand, hand.connect() as r:
        add(r, descending("a", 20))
        assert eventually(lambda: hand.switched() == [1, 2, 3])
        hand.old.add(1)
        hand.restart(1)
        assert agree(hand, r)
        r.run(3)  # nodes compare their states once a second
        assert agree(hand, r)


@pytest.mark.slow
@pytest.mark.parametrize("language", ["python", "lua"])
def test_a_node_keeps_its_log_if_a_field_cannot_be_saved(tmp_path, language):
    with Coded(tmp_path, UNSAVABLE[language], language, options=OFTEN[1:]) as nodes:
        nodes.call(*range(20))
        assert eventually(lambda: "takes no snapshot, and keeps its log" in nodes.said(1))
        with pytest.raises(q.ScriptError, match=r"no backup was made.*self\.ids"):
            nodes.backup()
        assert "it takes no snapshot" in nodes.warnings()
        nodes.restart()
        nodes.call(1)
        assert nodes.ask() == "21" and not list(tmp_path.glob("data/n1/checkpoint-*"))
