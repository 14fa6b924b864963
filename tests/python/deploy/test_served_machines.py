"""Nodes by hand with a machine of one's own: commands that it cannot execute, its versions, its size."""

from __future__ import annotations

import os
import re
import signal
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, all_catch_up, eventually
from machines_by_hand import Served
from quorate._system import system
from sizes import sized


class Fragile(Served):
    machine = "Fragile"


class Large(Served):
    machine = "Large"


class Clock(Served):
    machine = "Clock"


def restart(hand: Served, node: int, number: int = system.KILL) -> None:
    hand.kill(node, number)
    hand.start(node)


@pytest.mark.slow
@pytest.mark.parametrize("command", ["odd", "slow"])
def test_a_command_that_fails_is_skipped_by_all(tmp_path: Path, command: str):
    """The client is told why. The command's changes are undone, and stay undone after restarts, even with
    other code.
    """
    hand = Fragile(tmp_path)
    try:
        with hand.connect() as r:
            client = r.client()
            assert client.call("5", timeout=PATIENCE) == b"5"
            with pytest.raises(
                q.ScriptError, match="all nodes skipped this command, and it changed nothing: a"
            ):
                client.call(command, timeout=PATIENCE)
            assert client.call("6", timeout=PATIENCE) == b"11"
            assert client.call("", read=True, timeout=PATIENCE) == b"11 in 2"
            assert command != "slow" or any("held this node up" in hand.said(node) for node in hand.running)
            os.environ["MENDED"] = "1"
            for node in (1, 2, 3):
                restart(hand, node)
            client = r.client()
            assert client.call("7", timeout=PATIENCE) == b"18"
            assert client.call("", read=True, timeout=PATIENCE) == b"18 in 3"
            assert all_catch_up(r)
            assert not any("differs" in hand.said(node) for node in hand.running)
    finally:
        os.environ.pop("MENDED", None)
        hand.close()


def deploy(hand: Served, machine: str, nodes: list[int]) -> None:
    hand.machine = machine
    for node in nodes:
        hand.kill(node)
    for node in nodes:
        hand.start(node)


PROTOCOLS = pytest.mark.parametrize("protocol", ["raft", "multi-paxos", "primary-backup"][: sized(1, 3)])


@pytest.mark.slow
@PROTOCOLS
@pytest.mark.parametrize("updated", [3, 2][: sized(1, 2)])
def test_faulty_code_loses_no_acknowledged_command(tmp_path: Path, protocol: str, updated: int):
    with closing(Served(tmp_path, more=(f'protocol = "{protocol}"',))) as hand, hand.connect() as r:
        assert r.client().call("5") == b"5"
        leader = r.wait_leader()
        nodes = [(leader - 1 + i) % 3 + 1 for i in range(updated)]
        deploy(hand, "Typo", nodes)
        assert eventually(lambda: any("code back" in hand.said(node) for node in nodes))
        deploy(hand, "Sum", nodes)
        assert r.client().call("6") == b"11"


@pytest.mark.slow
@PROTOCOLS
def test_a_new_command_is_skipped_while_a_follower_is_down(tmp_path: Path, protocol: str):
    with closing(Served(tmp_path, more=(f'protocol = "{protocol}"',))) as hand, hand.connect() as r:
        assert r.client().call("5") == b"5"
        hand.kill(r.wait_leader() % 3 + 1)
        with pytest.raises(q.ScriptError, match="all nodes skipped"):
            r.client().call("odd")
        assert r.client().call("6") == b"11"


@pytest.mark.slow
def test_no_follower_read_shows_a_command_that_is_then_skipped(tmp_path: Path, monkeypatch):
    """One follower has mended code. The skip waits until the other follower is back."""
    with closing(Fragile(tmp_path)) as hand, hand.connect() as r:
        writer, readers = r.client(), [r.client() for _ in range(4)]
        assert writer.call("5") == b"5"
        mended = r.wait_leader() % 3 + 1
        absent = mended % 3 + 1
        with monkeypatch.context() as environment:
            environment.setenv("MENDED", "1")
            restart(hand, mended)
        assert all_catch_up(r)
        hand.kill(absent)
        assert [reader.call("", read="follower") for reader in readers] == [b"5 in 1"] * 4
        write = writer.start_call("odd")
        assert eventually(lambda: any("cannot execute" in hand.said(node) for node in hand.running))
        reads = [reader.start_call("", read="follower") for reader in readers]
        hand.start(absent)
        with pytest.raises(q.ScriptError, match="all nodes skipped"):
            write.result(PATIENCE)
        assert [read.result(PATIENCE) for read in reads] == [b"5 in 1"] * 4


@pytest.mark.slow
def test_a_node_whose_snapshots_have_a_skipped_command_stays_out(tmp_path: Path, monkeypatch):
    """One follower has mended code, and saves two snapshots before the other follower is back."""
    with (
        closing(Fragile(tmp_path, more=("[options]", "snapshot_threshold = 3"))) as hand,
        hand.connect() as r,
    ):
        writer, *others = (r.client() for _ in range(13))
        assert all(client.call("0") == b"0" for client in (writer, *others))
        mended = r.wait_leader() % 3 + 1
        absent = mended % 3 + 1
        with monkeypatch.context() as environment:
            environment.setenv("MENDED", "1")
            restart(hand, mended)
        assert all_catch_up(r)
        hand.kill(absent)
        write = writer.start_call("odd")
        assert eventually(lambda: any("cannot execute" in hand.said(node) for node in hand.running))
        folder = tmp_path / "data" / f"n{mended}"
        for _ in range(3):  # the first snapshot may have begun before the command
            before = set(folder.glob("checkpoint-*"))
            for _ in range(4):
                others.pop().start_call("1")
            assert eventually(lambda before=before: set(folder.glob("checkpoint-*")) - before)
        hand.start(absent)
        with pytest.raises(q.ScriptError, match="all nodes skipped"):
            write.result(PATIENCE)
        hand.running.pop(mended).wait(PATIENCE)
        hand.start(mended)
        assert eventually(lambda: "stays out: this node has executed the command" in hand.said(mended))


def test_the_operator_can_skip_a_command_from_before_the_start(tmp_path: Path, monkeypatch):
    with closing(Served(tmp_path, nodes=1)) as hand, hand.connect() as r:
        assert r.client().call("5") == b"5"
        r.client().call("who")  # Fragile fails at it
        deploy(hand, "Fragile", [1])
        assert hand.running[1].wait(PATIENCE) != 0
        monkeypatch.setenv("QUORATE_SKIP", re.findall(r"QUORATE_SKIP=(\d+)", hand.said(1))[0])
        restart(hand, 1)
        assert r.client().call("6") == b"11"


@pytest.mark.slow
def test_keys_are_refused_where_there_are_none(tmp_path: Path):
    """They are refused before anything is sent, because the nodes say which machine they run."""
    hand = Served(tmp_path, nodes=1)
    try:
        with hand.connect() as r:
            assert r.client().call("5", timeout=PATIENCE) == b"5"
            for call in (lambda: r.put("x", "1"), lambda: r.client().get("x"), lambda: r.load(operations=1)):
                with pytest.raises(q.UnsupportedError, match=r"your own|only the built-in"):
                    call()
            assert r.client().call("6") == b"11"
    finally:
        hand.close()


@pytest.mark.slow
def test_a_new_version_migrates_the_state(tmp_path: Path):
    """The migration happens at one log index, once the last node runs the new version. Then the old one is
    refused.
    """
    hand = Served(tmp_path)
    try:
        with hand.connect() as r:
            assert r.client().call("5", timeout=PATIENCE) == b"5"
            hand.machine = "NewSum"
            for node in (1, 2):
                restart(hand, node, signal.SIGTERM)
                assert r.client().call("1", timeout=PATIENCE) == b"%d" % (5 + node)
            restart(hand, 3, signal.SIGTERM)
            assert eventually(lambda: any("have migrated" in hand.said(node) for node in hand.running))
            assert r.client().call("1", timeout=PATIENCE) == b"17"
            for node in (1, 2, 3):
                restart(hand, node)
            assert r.client().call("1", timeout=PATIENCE) == b"27"
            hand.kill(1)
            hand.machine = "Sum"
            hand.start(1)
            refusal = re.compile("machine = Sum 2|the data is of the state machine Sum 2")
            assert eventually(lambda: refusal.search(hand.said(1)))
    finally:
        hand.close()


@pytest.mark.slow
@pytest.mark.parametrize("loses_snapshot", [False, True])
def test_a_third_version_never_passes_over_a_migration(tmp_path: Path, loses_snapshot: bool):
    with closing(Served(tmp_path, nodes=1)) as hand, hand.connect() as r:

        def start(machine: str) -> None:
            hand.machine = machine
            restart(hand, 1)

        assert r.client().call("5", timeout=PATIENCE) == b"5"
        start("UnsavedSum" if loses_snapshot else "NewSum")
        if loses_snapshot:
            assert eventually(lambda: "cannot save" in hand.said(1))
            start("ThirdSum")
            assert eventually(lambda: "which Sum 3 cannot make: run Sum 2" in hand.said(1))
            start("NewSum")
        assert eventually(lambda: any(tmp_path.rglob("checkpoint-*-l")))
        assert r.client().call("1", timeout=PATIENCE) == b"15"
        start("ThirdSum")
        assert r.client().call("1", timeout=PATIENCE) == b"25"


def test_a_large_state_is_saved_apart(tmp_path: Path):
    """A separate process saves it, and the node restarts from that snapshot."""
    hand = Large(tmp_path, nodes=1)
    try:
        with hand.connect() as r:
            assert r.client().call("5", timeout=PATIENCE) == b"5"
            r.backup(tmp_path / "backup")
            restart(hand, 1)
            assert r.client().call("6", timeout=PATIENCE) == b"11"
            assert eventually(lambda: r.status().nodes[0].first > 1)  # statuses are polled
    finally:
        hand.close()


@pytest.mark.slow
def test_a_machine_that_is_not_deterministic_is_named(tmp_path: Path):
    """The nodes compare their states for the same log, and name the likely cause of a difference."""
    hand = Clock(tmp_path)
    try:
        with hand.connect() as r:
            r.client().call("5", timeout=PATIENCE)
            cause = "Clock is not deterministic (clock, random"
            assert eventually(lambda: any(cause in hand.said(node) for node in hand.running))
    finally:
        hand.close()
