"""Hosts and folders that were copied: copies change nothing, and a copy that has diverged is kept out."""

from __future__ import annotations

import re
import shutil
import signal
import subprocess
import time
from contextlib import closing
from pathlib import Path

import pytest
from live_support import PATIENCE, ByHand, all_catch_up, eventually, ports, transfer
from quorate.remote import node_command


class Copied(ByHand):
    """All hosts of a cluster, as images of their disks. In the cluster file each `place` becomes `new`, with
    a port of its own.
    """

    def __init__(self, of: ByHand, folder: Path, place: str, new: str) -> None:
        shutil.copytree(of.folder, folder, ignore=shutil.ignore_patterns("*.err", "*.new"))
        self.folder, self.file, self.running = folder, folder / "cluster.toml", {}
        free = ports(3)
        text = re.sub(place, lambda found: new.format(free.pop()), self.file.read_text("utf-8"))
        self.file.write_text(text, "utf-8")


@pytest.mark.slow
def test_clones_that_nobody_reaches(tmp_path: Path) -> None:
    """Clones contact the cluster's nodes with those nodes' own keys and data, and have to wait."""
    (tmp_path / "hosts").mkdir()
    hand = ByHand(tmp_path / "hosts")
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
            clones = Copied(hand, tmp_path / "clones", "endpoint", 'bind = "tcp://127.0.0.1:{}"\nendpoint')
            try:
                for node in (1, 2, 3):
                    clones.start(node)
                waits = "another process runs as this node"
                assert eventually(lambda: all(waits in clones.said(node) for node in (1, 2, 3)))
                assert eventually(
                    lambda: "a second process wants to run as n1" in hand.said(2) + hand.said(3)
                )
                r.put("x", "2", timeout=PATIENCE)
                hand.kill(1)
                assert eventually(lambda: "the other nodes do not reach it" in clones.said(1))
                hand.start(1)
                assert eventually(lambda: all(n.ready for n in r.status().nodes))
                assert r.get("x", timeout=PATIENCE) == "2"
                assert "old copy" not in hand.said(1)  # what the clone did counts nowhere
                assert all(process.poll() is None for process in hand.running.values())
            finally:
                clones.close()
    finally:
        hand.close()


def rebuild_from_what_agrees(hand: ByHand, tmp_path: Path) -> None:
    """The folder of n3 is that of the copy."""
    for node in (1, 2, 3):
        hand.kill(node)
    program = node_command("check", hand.file, 1)[0]
    new, data = tmp_path / "new.toml", hand.folder / "data"
    new.write_text(hand.file.read_text("utf-8").replace('"orders"', '"orders-2"\ndata = "new"'), "utf-8")
    shutil.copytree(hand.folder / "keys", tmp_path / "keys")

    def rebuild(*nodes: int) -> subprocess.CompletedProcess[str]:
        folders = [data / f"n{node}" for node in nodes]
        return subprocess.run([program, "rebuild", new, *folders, "--yes"], capture_output=True, text=True)

    refused = rebuild(3, 1, 2)
    assert refused.returncode != 0 and not (tmp_path / "new").exists()
    assert f"(n3) and (n1, n2) in {data}" in refused.stderr
    assert "No acknowledged write is lost" in rebuild(1, 2).stdout
    shutil.rmtree(data / "n3")
    for node in (1, 2):
        hand.start(node)
    hand.start(3, "--lost-data")
    with hand.connect() as r:
        assert eventually(lambda: all(n.ready for n in r.status().nodes))
        assert r.value(3, "x") == "production 9"


@pytest.mark.slow
def test_a_copy_that_ran_apart(tmp_path: Path) -> None:
    """The cluster is copied while it is down, both copies go on, and then one disk of the copy is put into
    the cluster. Both have the same term number from the same entry on, and the copy has the longer log.
    """
    (tmp_path / "production").mkdir()
    hand = ByHand(tmp_path / "production")
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
            assert all_catch_up(r)
            for node in (1, 2, 3):
                hand.kill(node)
            staging = Copied(hand, tmp_path / "staging", r"127\.0\.0\.1:\d+", "127.0.0.1:{}")
            try:
                for node in (1, 2, 3):
                    staging.start(node)
                with staging.connect() as s:
                    for i in range(50):
                        s.put("x", f"staging {i}", timeout=PATIENCE)
                    assert all_catch_up(s)
            finally:
                staging.close()
            for node in (1, 2, 3):
                hand.start(node)
            for i in range(10):
                r.put("x", f"production {i}", timeout=PATIENCE)
            hand.kill(3)
            shutil.rmtree(hand.folder / "data" / "n3")
            shutil.copytree(staging.folder / "data" / "n3", hand.folder / "data" / "n3")
            hand.start(3)
            assert eventually(lambda: "a copy of the cluster ran on its own" in r.status().nodes[2].why_down)
            quietly = hand.file.read_text("utf-8")
            hand.file.write_text(quietly.replace("[node.1]", '[options]\nelection_timeout = "1h"\n[node.1]'))
            for node in (1, 2, 3):
                hand.kill(node)
                hand.start(node)
            assert eventually(lambda: [n.up for n in r.status().nodes] == [True, True, False])
            hand.kill(2)  # n1 has applied nothing since its restart, but its answer still keeps the copy out
            time.sleep(3)
            assert not r.status().nodes[2].up
            hand.file.write_text(quietly)
            hand.start(2)
            for node in (2, 1):  # they are two of three, and so go on without it
                hand.kill(node)
                hand.start(node)
                r.put("y", str(node), timeout=PATIENCE)
            assert r.get("x", timeout=PATIENCE) == "production 9"
            assert not r.status().nodes[2].up
        rebuild_from_what_agrees(hand, tmp_path)
    finally:
        hand.close()


def all_have(r, value):
    return eventually(lambda: all(n.ready and r.value(n.node, "x") == value for n in r.status().nodes))


def run_a_copy(hand, r, tmp_path):
    r.put("x", "production")
    assert all_have(r, "production")
    transfer(r, 1)
    hand.pause()
    staging = Copied(hand, tmp_path / "staging", r"127\.0\.0\.1:\d+", "127.0.0.1:{}")
    for process in hand.running.values():
        process.send_signal(signal.SIGCONT)
    with closing(staging):
        for node in (1, 2, 3):
            staging.start(node)
        with staging.connect() as s:
            s.put("x", "staging")
            assert all_have(s, "staging")
        for node in (2, 3):
            staging.kill(node, signal.SIGTERM)
    return staging


@pytest.mark.slow
def test_a_doubt_is_stored_once_the_disk_allows_it(tmp_path):
    (tmp_path / "production").mkdir()
    settings = ("[options]", 'election_timeout = "1s"')
    with closing(ByHand(tmp_path / "production", more=settings)) as hand, hand.connect() as r:
        staging, data = run_a_copy(hand, r, tmp_path), hand.folder / "data" / "n3"
        hand.kill(3)
        shutil.rmtree(data)
        shutil.copytree(staging.folder / "data" / "n3", data)
        (data / "doubted.new").mkdir()
        hand.start(3)
        assert eventually(lambda: "cannot update" in hand.said(3))
        for node in (1, 2):
            hand.kill(node)
        (data / "doubted.new").rmdir()
        assert eventually((data / "doubted").exists)
        assert hand.said(3).count("cannot update") == 1


@pytest.mark.slow
def test_a_damaged_doubt_stops_the_node(tmp_path):
    with closing(ByHand(tmp_path, 1)) as hand:
        hand.kill(1)
        (tmp_path / "data/n1/doubted").write_text('[{"node": 2, "at')
        hand.start(1)
        assert hand.running[1].wait(PATIENCE) > 0 and "doubted cannot be read" in hand.said(1)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("down", [(), (2,), (1, 2)], ids=["running", "one-down", "cold"])
def test_a_copy_stays_out_of_a_quiet_cluster(tmp_path, protocol, down):
    """The cluster has written nothing since it was copied, so the copy's log only looks longer."""
    (tmp_path / "production").mkdir()
    settings = (f'protocol = "{protocol}"', "[options]", 'election_timeout = "1s"')
    with closing(ByHand(tmp_path / "production", more=settings)) as hand, hand.connect() as r:
        staging = run_a_copy(hand, r, tmp_path)
        for node in (3, *down):
            hand.kill(node)
        shutil.rmtree(hand.folder / "data" / "n3")
        shutil.copytree(staging.folder / "data" / "n3", hand.folder / "data" / "n3")
        hand.start(3)
        if 1 in down:
            hand.start(1)
        assert eventually(lambda: "a copy of the cluster ran on its own" in r.status().nodes[2].why_down)
        for order in ((3, 1, 2), (2, 3, 1)):
            hand.close()
            for node in order:
                hand.start(node)
                time.sleep(0.5)
            assert r.get("x") == "production"
            assert not r.status().nodes[2].up
        assert "old copy" not in hand.said(1) + hand.said(2)
        hand.kill(3)
        shutil.rmtree(hand.folder / "data" / "n3")
        hand.start(3, "--lost-data")
        assert all_have(r, "production")


@pytest.mark.slow
def test_a_majority_of_copies_does_not_overrule_the_original(tmp_path):
    (tmp_path / "production").mkdir()
    settings = ("[options]", 'election_timeout = "1s"')
    with closing(ByHand(tmp_path / "production", more=settings)) as hand, hand.connect() as r:
        staging = run_a_copy(hand, r, tmp_path)
        for node in (3, 2):
            hand.kill(node)
            (hand.folder / f"data/n{node}").rename(tmp_path / f"n{node}")
            shutil.copytree(staging.folder / f"data/n{node}", hand.folder / f"data/n{node}")
            hand.start(node)
            assert eventually(lambda node=node: "a copy of the cluster ran on its own" in hand.said(node))
        assert [node.up for node in r.status().nodes] == [True, False, False]
        hand.kill(2)
        shutil.rmtree(hand.folder / "data/n2")
        (tmp_path / "n2").rename(hand.folder / "data/n2")
        hand.start(2)
        assert r.get("x") == "production"


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.parametrize("lineage", ["older", "missing"])
def test_a_copy_stays_out_if_its_lineage_lacks_its_entries(tmp_path, protocol, lineage):
    """The copy's node was killed before it stored that file, or a power failure has destroyed it."""
    (tmp_path / "production").mkdir()
    settings = (f'protocol = "{protocol}"', "[options]", 'election_timeout = "1s"')
    with closing(ByHand(tmp_path / "production", more=settings)) as hand, hand.connect() as r:
        data = hand.folder / "data" / "n3"
        r.put("x", "first")
        assert eventually(lambda: (data / "lineage").exists() and (data / "lineage").stat().st_size)
        older = (data / "lineage").read_bytes()
        staging = run_a_copy(hand, r, tmp_path)
        r.put("y", "acknowledged")
        hand.kill(3)
        shutil.rmtree(data)
        shutil.copytree(staging.folder / "data" / "n3", data, ignore=shutil.ignore_patterns("lineage"))
        if lineage == "older":
            (data / "lineage").write_bytes(older)
        hand.start(3)
        assert eventually(lambda: "a copy of the cluster ran on its own" in r.status().nodes[2].why_down)
        for node in (1, 2):
            hand.kill(node)
            hand.start(node)
        assert (r.get("x"), r.get("y")) == ("production", "acknowledged")
        assert not r.status().nodes[2].up
