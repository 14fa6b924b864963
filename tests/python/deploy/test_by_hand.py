"""Nodes started by hand: each a process of its own, found by a cluster file, admitted by keys."""

from __future__ import annotations

import asyncio
import contextlib
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from checkout import ROOT
from commands import here, quorate, said_here
from live_support import PATIENCE, ByHand, all_catch_up, by_hand, eventually, ports, transfer
from quorate.remote import node_command


@pytest.mark.slow
def test_what_nodes_by_hand_did_is_captured_and_replays(tmp_path: Path) -> None:
    """After kill -9, a restart and a stop, every step replays. Here all nodes capture into one folder."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    captured = tmp_path / "captured"
    hand = ByHand(tmp_path, more=(f'capture = "{captured}"', 'capture_size = "64MiB"'))
    try:
        with hand.connect() as r:
            first = r.wait_leader(PATIENCE)
            r.put("x", "1")
            assert r.get("x") == "1"  # answered in a later step, so the write's step is captured whole
            hand.kill(first)
            r.put("x", "2", timeout=PATIENCE)
            hand.start(first)
            assert eventually(lambda: all(n.pid == hand.running[n.node].pid for n in r.status().nodes))
            r.put("x", "3", timeout=PATIENCE)
        for node in (1, 2, 3):
            assert hand.kill(node, signal.SIGTERM) == 0, hand.said(node)
    finally:
        hand.close()
    replayed = q.replay(captured)
    assert replayed.ok, str(replayed)
    assert replayed.verdicts["linearizability"] == "ok"  # as the nodes received and answered
    assert replayed.history["of"] == "nodes" and replayed.history["whole"] and replayed.history["ok"] >= 3
    assert "client operations, as the nodes received and answered them: " in str(replayed)
    assert not (tmp_path / "cluster.toml").parent.joinpath("capture.json").exists()


@pytest.mark.slow
def test_a_life_without_a_capture_is_seen(tmp_path: Path) -> None:
    """All nodes ran without captures for a while, so the replay gives no verdict on the clients' history."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    captured = tmp_path / "captured"
    hand = ByHand(tmp_path, more=(f'capture = "{captured}"',))
    whole = hand.file.read_text(encoding="utf-8")
    try:
        for text, value in ((whole, "1"), (whole.replace("capture =", "# "), "2"), (whole, "3")):
            if text != hand.file.read_text(encoding="utf-8"):  # no node may be reading it
                assert not hand.running
                hand.file.write_text(text, encoding="utf-8")
            for node in (1, 2, 3):
                if node not in hand.running:
                    hand.start(node)
            with hand.connect() as r:
                r.wait_leader(PATIENCE)
                r.put("x", value, timeout=PATIENCE)
                assert value == "1" or r.cas("x", value, value)
            for node in (1, 2, 3):
                assert hand.kill(node, signal.SIGTERM) == 0, hand.said(node)
    finally:
        hand.close()
    replayed = q.replay(captured)
    assert replayed.verdict == "unknown" and replayed.verdicts["linearizability"] == "unknown", str(replayed)
    assert "it ran without a capture in between" in str(replayed)
    assert not replayed.history["whole"] and replayed.history["ok"] >= 1


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path)


@pytest.mark.slow
def test_what_was_never_sent_is_said_to_be_so(hand: ByHand) -> None:
    """If no node could be reached, a write has certainly failed, and is not sent later either."""
    with hand.connect() as r:
        r.wait_leader(PATIENCE)
        r.put("x", "1")
        for node in (1, 2, 3):
            hand.kill(node)
        assert eventually(lambda: not any(n.up for n in r.status().nodes))
        for call in (lambda: r.put("x", "2", timeout=0.3), lambda: r.client().put("x", "2", timeout=0.3)):
            with pytest.raises(q.FailedError, match="was not sent, and so not executed: 0 of 3 nodes answer"):
                call()
        for node in (1, 2, 3):
            hand.start(node)
        assert r.wait_leader(PATIENCE)
        assert r.get("x", timeout=PATIENCE) == "1"
        hand.pause()
        with pytest.raises(q.UnknownOutcome, match="may still be executed"):
            r.put("x", "3", timeout=0.3)  # the paused nodes' kernels have received it


@pytest.mark.slow
def test_three_nodes_serve_and_survive_kill_and_restart(hand: ByHand) -> None:
    """A leader is killed with -9 and the others go on; all are stopped and started, and the data is there."""
    with hand.connect() as r:
        first = r.wait_leader(PATIENCE)
        assert eventually(lambda: r.status().nodes[0].memory_budget)
        budget = r.status().nodes[0].memory_budget >> 20
        assert f"memory beside that at most {budget} MiB" in hand.said(1)
        r.put("x", "1")
        assert r.append("x", "2") == 2
        assert r.cas("x", "12", "3") and not r.cas("x", "12", "4")
        assert hand.kill(first) == -signal.SIGKILL
        r.put("y", "after", timeout=PATIENCE)
        assert r.wait_leader(PATIENCE, other_than=first) != first
        placed = r.propose("z", timeout=PATIENCE)
        assert placed.index > 0 and placed.node in hand.running
        with pytest.raises(q.UnsupportedError, match="raft has no transactions"):
            r.transaction({1: "a"})
        with pytest.raises(q.UnsupportedError, match="standalone nodes send no traces"):
            r.run_until("violated")
        hand.start(first)
        assert eventually(lambda: all(n.pid == hand.running[n.node].pid for n in r.status().nodes))
        assert r.get("x", timeout=PATIENCE) == "3"
    for node in (1, 2, 3):
        assert hand.kill(node, signal.SIGTERM) == 0, hand.said(node)
        assert "stopped" in hand.said(node)
    for node in (1, 2, 3):
        hand.start(node)
    with hand.connect("bob") as r:
        assert r.get("x", timeout=PATIENCE) == "3"
        assert r.get("y") == "after"


@pytest.mark.slow
@pytest.mark.filterwarnings("ignore:.*ignores the value")
@pytest.mark.parametrize("protocol", ["floodset", "benor", "2pc", "bully"])
def test_protocols_without_a_leader(tmp_path: Path, protocol: str) -> None:
    """Formatted nodes start as new members, even if the protocol never writes. The format mark is used only
    once.
    """
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    hand = ByHand(tmp_path, more=(f'protocol = "{protocol}"',))
    try:
        with hand.connect() as r:
            assert r.propose("v", timeout=PATIENCE).node in (1, 2, 3)
            if protocol == "2pc":
                with pytest.raises(q.UnsupportedError, match="propose instead; all nodes take part"):
                    r.transaction({1: "a"})
        assert eventually(lambda: not (hand.folder / "data" / "n1" / "formatted").exists())
    finally:
        hand.close()


@pytest.mark.slow
def test_its_waits_can_be_awaited(hand: ByHand) -> None:
    """A connection's waiting calls can be awaited, like those of every cluster, with ``aio.`` before their
    names.
    """

    async def work() -> None:
        async with hand.connect() as r:
            assert await r.aio.wait_leader(PATIENCE)
            assert (await r.aio.propose("z", timeout=PATIENCE)).index > 0
            client = r.client().aio
            await client.put("k", "v", timeout=PATIENCE)
            assert await client.get("k") == "v"

    asyncio.run(work())


@pytest.mark.slow
def test_status_says_why_nobody_leads(hand: ByHand) -> None:
    """Two of three nodes are gone: the status and errors say how many nodes answer, and how many are
    needed.
    """
    with hand.connect() as r:
        r.wait_leader(PATIENCE)
        hand.kill(1)
        hand.kill(2)
        assert eventually(lambda: "1 of 3 nodes answer, 2 are needed" in r.status().reason)
        with pytest.raises(q.NoLeaderError, match="1 of 3 nodes answer, 2 are needed"):
            r.propose("x", timeout=0.2)
        assert r.status().nodes[0].why_down.startswith("it does not answer: no process listens at ")
        assert "n1 is down: it does not answer: no process" in str(r.status())


@pytest.mark.slow
def test_roles(hand: ByHand) -> None:
    """A reader may not write, and a writer may not inject faults. The refusal names the missing right."""
    with hand.connect("bob") as bob, hand.connect("carol") as carol:
        bob.put("x", "1", timeout=PATIENCE)
        assert carol.get("x") == "1"
        with pytest.raises(q.DeniedError, match=r"carol has the role read; .* needs write"):
            carol.put("x", "2")
        with pytest.raises(q.DeniedError, match="bob has the role write; fault needs admin"):
            bob.pause(1)
        with pytest.raises(q.DeniedError, match="stop needs admin"):
            bob.stop(1)
        assert carol.last_events(1, 10)
        assert bob.get("x") == "1"


@pytest.mark.slow
def test_faults_and_stop(hand: ByHand) -> None:
    """An admin injects faults into running nodes, and each node carries out its part."""
    with hand.connect() as r:
        leader = r.wait_leader(PATIENCE)
        r.put("x", "1")
        assert transfer(r, leader)
        r.pause("leader")
        assert eventually(lambda: r.status().nodes[leader - 1].paused)
        r.put("x", "2", timeout=PATIENCE)
        r.resume(leader)
        r.crash(leader)
        assert eventually(lambda: not r.status().nodes[leader - 1].up)
        r.restart(leader)
        assert eventually(lambda: r.status().nodes[leader - 1].up)
        r.fault("partition", shape="one", node=leader)
        r.put("x", "3", timeout=PATIENCE)
        r.heal()
        assert eventually(lambda: r.get("x", timeout=PATIENCE) == "3")
        r.cut((leader, "any"))
        undo = f'{{"do": "reconnect", "from": {leader}}}'
        assert eventually(lambda: undo in r.status().nodes[leader - 1].injected)
        r.fault("reconnect", from_=leader, one_way=False)
        assert eventually(lambda: not r.status().nodes[leader - 1].injected)
        assert {e.kind for e in r.last_events(leader, 2000)} >= {"crash", "start", "fault"}
        r.stop(2)
        assert not r.status().nodes[1].up  # its process has ended, and can be started again
        assert hand.running.pop(2).wait(PATIENCE) == 0
        with pytest.raises(
            q.NodeDownError, match=r"n2: it does not answer: .*; the nodes that answer have received it"
        ):
            r.pause(2)
        r.heal()  # which names no node


@pytest.mark.slow
def test_wrong_key_is_refused_and_counted(hand: ByHand, tmp_path: Path) -> None:
    """A client with an unknown key fails the handshake, whatever its own file says. The nodes count the
    refusal.
    """
    strange = tmp_path / "strange"
    shutil.copytree(hand.folder / "keys", strange / "keys")
    shutil.copy(hand.file, strange)
    q.keygen(strange / "cluster.toml", "bob")
    with q.connect(strange / "cluster.toml", key=strange / "keys" / "bob.key") as r:
        assert not any(n.up for n in r.status().nodes)
        for ask in (lambda: r.get("x"), lambda: r.put("x", "1"), lambda: r.propose("x"), lambda: r.stop(1)):
            with pytest.raises(q.DeniedError, match="n1: it refuses this key"):
                ask()
        with pytest.raises(q.DeniedError, match="no node received it: n1: it refuses this key"):
            r.heal()
    with hand.connect() as r:
        assert eventually(lambda: r.status().nodes[0].refused > 0)
    with pytest.raises(q.DeniedError, match="belongs to no client"):
        q.connect(hand.file, key=strange / "keys" / "bob.key")


@pytest.mark.slow
def test_a_removed_key_is_cut_off(hand: ByHand) -> None:
    """A key that is removed from the file is disconnected from running nodes; the others stay."""
    with hand.connect() as alice, hand.connect("bob") as bob:
        bob.put("x", "1", timeout=PATIENCE)
        before = hand.file.read_text(encoding="utf-8")
        hand.file.write_text(before.split("[client.bob]")[0] + before[before.index("[client.carol]") :])
        for process in hand.running.values():
            process.send_signal(signal.SIGHUP)
        assert eventually(lambda: not any(n.up for n in bob.status().nodes))
        with pytest.raises(q.DeniedError, match=r"no node answers; n\d: it refuses this key"):
            bob.get("x", timeout=0.2)
        assert "0 of 3 nodes answer, 2 are needed; n1: it refuses this key" in bob.status().reason
        assert alice.get("x", timeout=PATIENCE) == "1"
        assert "read again\n" in hand.said(1)
        other = before.replace('client_retry = "50ms"', 'data = "elsewhere"\nlog = "error"')
        hand.file.write_text(other, encoding="utf-8")
        what = "read again; restart the node to apply: data, log, client_retry\n"
        assert eventually(lambda: what in hand.said(1))
        hand.file.write_text(before.replace('name = "orders"', 'name = "others"'))
        assert eventually(lambda: "restart the node to apply: name\n" in hand.said(1))
        assert alice.get("x", timeout=PATIENCE) == "1"


@pytest.mark.slow
def test_a_key_that_is_added_later_is_let_in(hand: ByHand, tmp_path: Path) -> None:
    """A refused client gets in when the nodes learn its key, without a new call of connect()."""
    before = hand.file.read_text(encoding="utf-8")
    with_dave = before + '[client.dave]\nrole = "write"\n'
    (tmp_path / "dave").mkdir()
    file = tmp_path / "dave" / "cluster.toml"
    file.write_text(with_dave, encoding="utf-8")
    q.keygen(file)
    with q.connect(file, key=tmp_path / "dave" / "keys" / "dave.key") as r:
        assert not any(n.up for n in r.status().nodes)
        shutil.copy(file, hand.file)  # which the nodes find by themselves
        assert eventually(lambda: any(n.up for n in r.status().nodes))
        r.put("x", "1", timeout=PATIENCE)


@pytest.mark.slow
def test_a_node_with_a_stale_key_is_met_calmly(tmp_path: Path) -> None:
    """Peers whose file has another key for a node retry about once a second. With the right key the node
    rejoins.
    """
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    folder, other = tmp_path / "run", tmp_path / "other"
    folder.mkdir()
    hand = ByHand(folder)
    try:
        with hand.connect() as r:
            r.wait_leader(PATIENCE)
            hand.kill(3)
            shutil.copytree(folder, other)
            q.keygen(other / "cluster.toml", "n3")
            command = node_command("run", other / "cluster.toml", 3)
            hand.running[3] = subprocess.Popen(command, stderr=subprocess.DEVNULL)
            with q.connect(other / "cluster.toml", key=other / "keys" / "alice.key") as to_stale:
                assert eventually(lambda: to_stale.status().nodes[2].pid)
                assert eventually(lambda: "refuses this key" in to_stale.status().nodes[2].why_down)

                def calm() -> bool:
                    """Two nodes and a client try; without the pause each would do so thirty times."""
                    before = to_stale.status().nodes[2].refused
                    time.sleep(1.5)
                    return 0 < to_stale.status().nodes[2].refused - before <= 6

                assert eventually(calm)  # once the others have seen that the node is not merely starting
            assert eventually(lambda: "n3, or is stopped" in hand.said(1) + hand.said(2))
            hand.kill(3)
            hand.start(3)
            assert eventually(lambda: r.status().nodes[2].up and r.status().nodes[2].leader)
    finally:
        hand.close()


@pytest.mark.slow
def test_a_second_start_and_an_empty_folder_are_refused(hand: ByHand) -> None:
    """An address and a data folder take one process each, even if the file "lock" was removed. A node refuses
    to format over data, and to start with an empty folder unless told to.
    """
    data = hand.folder / "data" / "n1"
    with hand.connect() as r:
        assert eventually(lambda: r.status().nodes[0].up and (data / "lineage").exists())
    (data / "lock").unlink()
    before = sorted(data.iterdir())
    moved = hand.folder / "moved.toml"
    moved.write_text(
        re.sub(
            r"tcp://127.0.0.1:\d+", f"tcp://127.0.0.1:{ports(1)[0]}", hand.file.read_text("utf-8"), count=1
        )
    )
    for file, why in ((hand.file, "another process uses it"), (moved, "in use by another node or process")):
        ended = subprocess.run(node_command("run", file, 1), capture_output=True, text=True, check=False)
        assert ended.returncode == 4
        assert why in ended.stderr
        assert sorted(data.iterdir()) == before
    hand.kill(1)
    (data / "lock").touch()
    before = sorted(data.iterdir())
    ended = subprocess.run(node_command("format", hand.file, 1), capture_output=True, text=True, check=False)
    assert ended.returncode == 2
    assert "already holds a store" in ended.stderr and "--lost-data" not in ended.stderr
    assert sorted(data.iterdir()) == before  # a format mark there would make the node start as a new member
    shutil.rmtree(hand.folder / "data" / "n1")
    ended = subprocess.run(node_command("run", hand.file, 1), capture_output=True, text=True, check=False)
    assert ended.returncode == 2
    assert "has no data of node 1" in ended.stderr
    assert "--lost-data" in ended.stderr


@pytest.mark.slow
def test_a_node_that_lost_its_data_and_one_with_another_key_come_back(hand: ByHand) -> None:
    """A node that is told of its lost data catches up, and then its vote counts. A new key works once all
    nodes have it.
    """
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        hand.kill(1)
        shutil.rmtree(hand.folder / "data" / "n1")
        hand.start(1, "--lost-data")
        assert eventually(lambda: r.status().nodes[0].pid == hand.running[1].pid)
        assert eventually(lambda: r.status().nodes[0].role in ("follower", "leader"))
        hand.kill(2)
        r.put("x", "2", timeout=PATIENCE)
        assert q.keygen(hand.file, "n1")[0].name == "n1"
        assert eventually(lambda: "restart the node to apply: the nodes' keys" in hand.said(1))
        assert eventually(lambda: "read again" in hand.said(3))
        assert hand.kill(1, signal.SIGTERM) == 0
        hand.start(1)
    with hand.connect() as r:
        r.put("x", "3", timeout=PATIENCE)
        assert r.get("x") == "3"


@pytest.mark.slow
def test_another_number_of_sessions_counts_for_all_at_once(hand: ByHand) -> None:
    """The nodes' files change one after the other. A log entry then sets the new number of sessions for all
    nodes, permanently.
    """
    text = hand.file.read_text(encoding="utf-8")
    changed = hand.folder / "changed.toml"
    changed.write_text(text.replace("[cluster]", "[cluster]\nsessions = 2"), encoding="utf-8")
    now = "sessions = 2 applies from now on"
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        file, hand.file = hand.file, changed
        hand.kill(1, signal.SIGTERM)
        hand.start(1)
        assert eventually(lambda: "and that of n2 does not yet; until then it is 1024" in hand.said(1))
        shutil.copy(changed, file)  # which n2 and n3 take over as they run
        assert eventually(lambda: now in hand.said(1))
        first, second, third = (r.client() for _ in range(3))
        for client in (first, second, third):
            client.put("x", "2", timeout=PATIENCE)
        before = r.wait("x").index
        with contextlib.suppress(q.UnknownOutcome):  # if it had to resend
            first.put("x", "3", timeout=PATIENCE)
            assert r.wait("x").index >= before + 3  # refused, a new session, repeated
        for node in (1, 2, 3):
            hand.kill(node)
            hand.start(node)
        third.put("x", "4", timeout=PATIENCE)
        assert r.get("x", timeout=PATIENCE) == "4"


@pytest.mark.slow
def test_a_cluster_is_rebuilt_from_one_node(hand: ByHand) -> None:
    """Two of three nodes are gone for good: the third one's data goes on in a new cluster. The command asks
    for confirmation first; an old folder does not take part any more.
    """
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        assert all_catch_up(r)
    for node in (1, 2, 3):
        hand.kill(node)
    old, data = hand.folder / "old", hand.folder / "data"
    data.rename(old)
    program = node_command("check", hand.file, 1)[0]

    def rebuild(*words: str | Path) -> subprocess.CompletedProcess[str]:
        command = [program, "rebuild", hand.file, *words]
        return subprocess.run(command, capture_output=True, text=True, stdin=subprocess.DEVNULL, check=False)

    assert "give the new one another name in its cluster file" in rebuild(old / "n2", "--yes").stderr
    text = hand.file.read_text(encoding="utf-8").replace('name = "orders"', 'name = "orders-2"')
    hand.file.write_text(text, encoding="utf-8")
    asked = rebuild(old / "n2")
    assert asked.returncode == 2 and "pass --yes" in asked.stderr and not data.exists()
    assert "THESE WRITES ARE LOST: all that were acknowledged after entry" in asked.stdout
    assert "No acknowledged write is lost" in rebuild(old / "n2", old / "n3").stdout
    made = rebuild(old / "n2", "--yes")
    assert made.returncode == 0, made.stderr
    for node in (1, 3):
        hand.start(node)
    with hand.connect() as r:
        assert r.get("x", timeout=PATIENCE) == "1"
        r.put("x", "2", timeout=PATIENCE)
        shutil.rmtree(data / "n2")
        (old / "n2").rename(data / "n2")
        hand.start(2)
        assert hand.running.pop(2).wait(PATIENCE) == 2
        assert "is from before the cluster was rebuilt" in hand.said(2)
        shutil.rmtree(data / "n2")
        hand.start(2, "--lost-data")
        assert eventually(lambda: r.status().nodes[1].role == "follower")


@pytest.mark.slow
def test_damage_and_addresses_are_said(hand: ByHand) -> None:
    """A damaged file, an address in use, an address of another host: the error says which, why and what to
    do. The exit code is 4.
    """

    def run(node: int) -> str:
        command = node_command("run", hand.file, node)
        ended = subprocess.run(command, capture_output=True, text=True, check=False, timeout=PATIENCE)
        assert ended.returncode == 4
        return ended.stderr

    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        assert eventually(lambda: all(n.commit > 1 for n in r.status().nodes))
    hand.kill(2)
    root = hand.folder / "data" / "n1" / "root"
    for spoil, why in (
        (lambda: root.write_bytes(bytes(512)), "the header of root"),
        (root.unlink, "the file root is missing"),
    ):
        hand.kill(1)
        spoil()
        hand.start(1)  # its log identifies the folder, so it fetches the rest from its peers
        assert eventually(lambda why=why: f"its data is damaged: {why}" in hand.said(1))
    text = hand.file.read_text(encoding="utf-8")
    port = re.findall(r"tcp://127.0.0.1:\d+", text)
    second = f'endpoint = "{port[1]}"'
    hand.file.write_text(text.replace(second, f'{second}\nbind = "{port[2]}"'))
    assert f"node 2 cannot listen on {port[2]}: Address already in use; another process uses it" in run(2)
    elsewhere = 'bind = "tcp://192.0.2.1:7001"'
    hand.file.write_text(text.replace(second, f"{second}\n{elsewhere}"))
    assert "this host does not have that address: set `bind`" in run(2)


@pytest.fixture
def small(tmp_path: Path) -> Iterator[Path]:
    """A file system of 24 MB: room for a node's initial files, plus one and a half log files."""
    place = tmp_path / "small"
    place.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=24m", "tmpfs", place], check=False).returncode:
        pytest.skip("no right to mount a small disk")
    yield place
    subprocess.run(["umount", "--lazy", place], check=True)


def move_data(hand: ByHand, node: int, place: Path) -> None:
    """Moves the data folder of a stopped node there."""
    data = hand.folder / "data" / f"n{node}"
    shutil.move(data, place)
    data.symlink_to(place / f"n{node}")


def ballast(place: Path) -> Path:
    """Creates a file that takes all remaining space there."""
    path = place / "ballast"
    with path.open("wb", buffering=0) as f, contextlib.suppress(OSError):
        while True:
            f.write(bytes(1 << 16))
    return path


@pytest.mark.slow
def test_a_full_disk_refuses_and_votes(hand: ByHand, small: Path) -> None:
    """A leader whose disk is full gives way to another, and goes on voting; the status says why. It survives
    kill -9 and a start without any space, and rejoins automatically when the ballast is deleted. No
    acknowledged write is lost.
    """
    value = "x" * 32768
    with hand.connect() as r:
        leader = r.wait_leader(PATIENCE)
        hand.kill(leader)
        other = r.wait_leader(other_than=leader)
        move_data(hand, leader, small)
        hand.start(leader)
        assert eventually(lambda: r.status().nodes[leader - 1].up)
        hand.kill(other)  # the quorum is now of the third and the one whose disk will be full
        third = 6 - leader - other
        weight = ballast(small)
        acknowledged = []
        with hand.connect() as writer:
            while len(acknowledged) < 100 and not r.status().nodes[leader - 1].disk["full"]:
                with contextlib.suppress(q.OperatingError):
                    writer.put(key := f"k{len(acknowledged)}", value, timeout=1.0)
                    acknowledged.append(key)
        assert 20 < len(acknowledged) < 100
        full = f"the disk of n{leader} is full ("
        assert full in r.status().headline
        assert full in r.status().nodes[leader - 1].warning
        with hand.connect() as writer, pytest.raises(q.OperatingError, match=re.escape(full)):
            writer.put("refused", "1", timeout=1.0)
        assert all(r.get(key, timeout=PATIENCE) == value for key in acknowledged)
        assert "its disk is full: it refuses proposals" in hand.said(leader)
        hand.kill(leader)
        hand.start(leader)  # without any room
        assert eventually(lambda: r.status().nodes[leader - 1].up and bool(r.status().leader))
        hand.start(other)
        assert eventually(lambda: r.status().leader in (other, third))
        for i in range(100, 140):
            r.put(f"k{i}", value, timeout=PATIENCE)
            acknowledged.append(f"k{i}")
        hand.kill(leader)
        hand.start(leader)
        assert eventually(lambda: r.status().nodes[leader - 1].up)
        weight.unlink()
        assert eventually(lambda: not r.status().nodes[leader - 1].disk["full"])
        r.put("last", "1", timeout=PATIENCE)
        assert eventually(lambda: len({n.commit for n in r.status().nodes}) == 1)
        assert all(r.get(key, timeout=PATIENCE) == value for key in acknowledged)
        assert hand.running[leader].poll() is None


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
@pytest.mark.linux("it mounts a disk")
def test_a_follower_waits_for_room_for_a_snapshot(tmp_path: Path, small: Path, protocol: str) -> None:
    """n3 lags, and has room for its log but not for the snapshot, also after a stop and after kill -9."""
    captured = tmp_path / "captured"
    more = [f'protocol = "{protocol}"', f'capture = "{captured}"', 'capture_size = "256MiB"', "[options]"]
    hand = ByHand(tmp_path, more=(*more, "snapshot_threshold = 10", "snapshot_keep = 0"))
    with contextlib.closing(hand), hand.connect() as r:
        assert eventually(lambda: all(n.ready for n in r.status().nodes))
        hand.kill(3)
        move_data(hand, 3, small)
        weight = ballast(small)
        os.truncate(weight, weight.stat().st_size - 500_000)
        for i in range(40):
            r.put(f"k{i}", "x" * 100_000 if i < 10 else "x", timeout=PATIENCE)
        for node in (1, 2):  # so that they keep no entries and no older snapshot for n3
            assert eventually(lambda node=node: r.node(node).snapshot > 20)
            hand.kill(node)
            hand.start(node)
        for starts, how in enumerate((signal.SIGTERM, signal.SIGKILL, None), 1):
            hand.start(3)
            assert eventually(lambda n=starts: hand.said(3).count("for a peer's snapshot of 1.0 MB") == n)
            assert eventually(lambda: "the disk of n3 is full (" in r.status().headline)
            r.put("last", str(starts), timeout=PATIENCE)
            node = r.status().nodes[2]
            assert node.up and node.disk["full"] and node.applied < 10
            if how:
                assert hand.kill(3, how) == (0 if how == signal.SIGTERM else -how)
        code, out, err = said_here(hand, "health", "--id", "3")
        assert code == 0 and "the disk of n3 is full" in out.decode() + err
        weight.unlink()
        assert eventually(lambda: len({n.applied for n in r.status().nodes}) == 1)
        assert eventually(lambda: not r.status().nodes[2].disk["full"])
        transfer(r, 3)
        assert (r.get("k0"), r.get("last")) == ("x" * 100_000, "3")
    replayed = q.replay(captured)
    assert replayed.ok, str(replayed)


@pytest.mark.slow
def test_a_disk_without_room_for_the_beginning(hand: ByHand) -> None:
    """A full disk is no configuration error, so systemd should retry: the exit code differs from that of a
    wrong file.
    """

    import resource

    def no_room() -> None:
        signal.signal(signal.SIGXFSZ, signal.SIG_IGN)
        resource.setrlimit(resource.RLIMIT_FSIZE, (65536, 65536))

    hand.kill(1)
    shutil.rmtree(hand.folder / "data" / "n1")
    for verb, options in (("run", ["--lost-data"]), ("format", [])):
        command = node_command(verb, hand.file, 1, *options)
        ended = subprocess.run(command, capture_output=True, text=True, check=False, preexec_fn=no_room)
        assert ended.returncode == 4, verb
        assert "File too large" in ended.stderr


@pytest.mark.slow
def test_keys_are_kept_secret(hand: ByHand) -> None:
    """A secret key must be readable by its owner only, and belongs to one node."""
    key = hand.folder / "keys" / "alice.key"
    assert os.stat(key).st_mode & 0o777 == 0o600
    assert key.read_text().split("secret = ")[1].strip() not in hand.file.read_text()
    key.chmod(0o644)
    with pytest.raises(q.DeniedError, match="other users can read the secret key"):
        hand.connect()
    shutil.copy(hand.folder / "keys" / "n2.key", hand.folder / "keys" / "n1.key")
    hand.kill(1)
    ended = subprocess.run(node_command("run", hand.file, 1), capture_output=True, text=True, check=False)
    assert "is not that of node 1" in ended.stderr


BAD = [
    ("", r"\[cluster\] has no name"),
    ("[cluster]\nname = orders", r"line 2: the value is invalid"),
    ('[cluster]\nname = "a b"', r"line 2: name 'a b' is at most"),
    ('[cluster]\nname = "a"\ndatta = "x"', r"line 3: \[cluster\] has no 'datta'; did you mean 'data'"),
    ('[cluster]\nname = "a"', r"there is no node"),
    ('[cluster]\nname = "a"\n[node.0]', r"line 3: \[node.0\]: nodes are numbered from 1"),
    ('[cluster]\nname = "a"\n[node.2]\nendpoint = "tcp://127.0.0.1:1"', r"\[node.1\] has no endpoint"),
    ('[cluster]\nname = "a"\n[node.1]\nendpoint = "udp://h:1"', r"line 4: endpoint 'udp://h:1' is no"),
    ('[cluster]\nname = "a"\n[node.1]\nendpoint = "tcp://10.0.0.1:70"', r"node 1 listens on .*without keys"),
    ('[cluster]\nname = "a"\n[options]\nelection_timeout = "x"', r"line 4: .*election_timeout"),
    ('[cluster]\nname = "a"\nprotocol = "rafd"', r"rafd"),
    ('[cluster]\nname = "a"\n[client.x]\nrole = "root"', r"line 4: role is"),
    ('[cluster]\nname = "a"\nname = "b"', r"line 3: this key appears twice"),
    ('[cluster]\nname = "a"\n[node.1]\nkey = "short"', r"line 4: key is no public key"),
    ('[cluster]\nname = "a"\n[node.1]\nendpoint = "tcp://*:70"', r"line 4: .* and this as bind"),
    ('[cluster]\nname = "a"\nsessions = "many"', r"line 3: option 'sessions' takes an integer, not 'many'"),
]

# Options that are valid one by one, but not together.
UNFIT = [
    ('machine = "kw"', r"there is no state machine 'kw'; did you mean 'kv'"),
    ('quorum = "most"', r"quorum"),
    ('quorum = "weighted:3,1"', r"weight"),
    ('log = "loud"', r"loud"),
]


@pytest.mark.parametrize(("lines", "why"), UNFIT)
def test_check_finds_what_a_start_would_refuse(tmp_path: Path, lines: str, why: str) -> None:
    """``quorate-node check`` says of the whole file whether nodes will start with it."""
    file = tmp_path / "cluster.toml"
    text = '[cluster]\nname = "a"\n%s\ninsecure = true\n[node.1]\nendpoint = "tcp://127.0.0.1:70"\n'
    try:
        program = node_command("check", file, 1)[0]
    except q.QuorateError as error:
        pytest.skip(str(error))
    for given, code in ((lines, 2), ('machine = "kv"', 0)):
        file.write_text(text % given, encoding="utf-8")
        ended = subprocess.run([program, "check", file], capture_output=True, text=True, check=False)
        assert ended.returncode == code, ended.stderr
        assert code == 0 or re.search(rf"cluster\.toml: .*{why}", ended.stderr), ended.stderr


@pytest.mark.parametrize(("text", "why"), BAD)
def test_bad_files(tmp_path: Path, text: str, why: str) -> None:
    """An error in a cluster file is reported with the file's name, the line and the reason."""
    file = tmp_path / "cluster.toml"
    file.write_text(text, encoding="utf-8")
    with pytest.raises(q.ParseError, match=rf"cluster\.toml: .*{why}"):
        q.connect(file)


def test_missing_file(tmp_path: Path) -> None:
    with pytest.raises(q.StorageError, match=r"the cluster file .*cluster\.toml cannot be read"):
        q.connect(tmp_path / "cluster.toml")


def test_what_is_read_and_written_is_toml(tmp_path: Path) -> None:
    """Any TOML reader accepts the files that our reader accepts, and those that keygen writes."""
    tomllib = pytest.importorskip("tomllib")
    corpus = ROOT / "tests/fuzz" / "corpus" / "fuzz_deploy_file"
    text = (corpus / "whole.toml").read_text(encoding="utf-8")
    read = tomllib.loads(text)
    assert read["cluster"]["sessions"] == 1000
    assert read["cluster"]["data"] == "/var/lib/quorate\u00e9"
    file = tmp_path / "cluster.toml"
    for line in range(len(text.splitlines())):
        kept = [t for i, t in enumerate(text.splitlines()) if i != line]
        file.write_text("\n".join(kept), encoding="utf-8")
        shutil.rmtree(tmp_path / "keys", ignore_errors=True)
        try:
            q.keygen(file)
        except q.ParseError:
            continue
        after = tomllib.loads(file.read_text(encoding="utf-8"))
        assert after["node"]["1"]["endpoint"] == read["node"]["1"]["endpoint"]
        assert len(after["node"]["1"]["key"]) == len(after["client"]["alice"]["key"]) == 40


@pytest.mark.slow
def test_over_namespaces() -> None:
    """Three nodes with an address each; the leader's cable is cut. Where namespaces may be made."""
    script = ROOT / "examples" / "namespaces.sh"
    program = Path(sys.executable).with_name("quorate")
    given = {**os.environ, "QUORATE": str(program)}
    if not program.exists() or not shutil.which("ip"):
        pytest.skip("no ip (iproute2), or the package is not installed")
    told = ["bash", str(script)]
    done = subprocess.run(told, env=given, capture_output=True, text=True, timeout=600, check=False)
    if done.returncode == 77:
        pytest.skip(done.stderr.strip())
    assert done.returncode == 0, done.stderr
    assert "all stopped" in done.stdout
    assert "\n2\n" in done.stdout


def test_command_line(hand: ByHand) -> None:
    """The same from a shell: what is printed, and the exit codes."""

    def run(*words: str) -> subprocess.CompletedProcess[str]:
        command, *rest = words
        how = quorate if command == "put" else here
        return how(command, "--config", hand.file, *rest)

    alice = ("--key", str(hand.folder / "keys" / "alice.key"))
    carol = ("--key", str(hand.folder / "keys" / "carol.key"))
    assert run("put", *alice, "--timeout", str(PATIENCE), "x", "1").stdout == "ok\n"
    assert run("get", *carol, "x").stdout == "1\n"
    failed = run("cas", *alice, "x", "0", "2")
    assert (failed.returncode, failed.stdout) == (1, "")
    assert failed.stderr == "quorate: not swapped: the value is 1\n"
    failed = run("cas", *alice, "z", "0", "2")
    assert (failed.returncode, failed.stderr) == (1, "quorate: not swapped: there is no value\n")
    failed = run("cas", *alice, "--json", "--absent", "x", "2")
    assert (failed.returncode, json.loads(failed.stdout)) == (1, {"swapped": False, "value": "1"})
    done = run("cas", *alice, "--absent", "y", "2")
    assert (done.returncode, done.stdout) == (0, "ok\n")
    for words in (("y", "3"), ("--absent", "y", "2", "3")):
        assert "cas wants KEY EXPECTED VALUE, or --absent KEY VALUE" in run("cas", *alice, *words).stderr
    refused = run("put", *carol, "x", "2")
    assert refused.returncode == 2
    assert "carol has the role read" in refused.stderr

    def shows_its_leader() -> bool:
        status = json.loads(run("status", *carol, "--json").stdout)
        assert status["protocol"] == "raft"
        return status["headline"] == f"n{status['leader']} leads"

    assert eventually(shows_its_leader)
    for wrong, why in (("{}", "has no 'do'"), ('[{"do": "heal"}]', "plan's file"), ("", "plan's file")):
        failed = run("fault", *alice, wrong)
        assert failed.returncode == 2 and why in failed.stderr
        assert 'a directive is JSON such as {"do": "pause", "node": 2}' in failed.stderr
    assert run("fault", *alice, '{"do": "pause", "node": 2}').returncode == 0
    assert "pause" in run("trace", *alice, "--id", "2", "--last", "5").stdout
    events = json.loads(run("trace", *alice, "--id", "2", "--last", "5", "--json").stdout)["events"]
    assert len(events) == 5 and {e["node"] for e in events} <= {1, 2, 3}
    none = run("trace", *alice, "--id", "2", "--last", "0")
    assert none.returncode == 2 and "ask for between 1 and 2000" in none.stderr
    assert run("keygen").stdout == "everyone in the file has a key\n"
    assert json.loads(run("keygen", "--json").stdout) == {"keys": []}
    assert run("stop", *alice, "--id", "3").returncode == 0
    assert hand.running.pop(3).wait(PATIENCE) == 0


@pytest.mark.slow
def test_what_nodes_by_hand_hold_is_told(tmp_path: Path) -> None:
    """Any client that may read can see each node's own value and log."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    hand = ByHand(tmp_path)
    try:
        with hand.connect("bob") as writer, hand.connect("carol") as r:
            writer.put("x", "1", timeout=PATIENCE)
            assert eventually(lambda: [r.value(n, "x") for n in (1, 2, 3)] == ["1"] * 3)
            assert r.value(1, "y") is None
            hand.kill(3)
            writer.put("x", "naïve \n", timeout=PATIENCE)
            assert eventually(lambda: [r.value(n, "x") for n in (1, 2)] == ["naïve \n"] * 2)
            assert "put x = 1" in [row["says"] for row in r.log(1)] and r.log(1)[-1]["value"] == "naïve \n"
            with pytest.raises(q.NodeDownError, match="n3"):
                r.value(3, "x")
            with pytest.raises(q.NotFoundError, match="no node 4"):
                r.log(4)
    finally:
        hand.close()


@pytest.mark.slow
def test_nodes_by_hand_are_diagnosed(tmp_path: Path) -> None:
    """The nodes' heartbeats reveal a dead node, and a link that loses everything."""
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    hand = ByHand(tmp_path, more=('detector = "phi"', 'detector_interval = "20ms"'))
    try:
        with hand.connect() as r:
            assert eventually(lambda: r.leader and not r.diagnose()), r.diagnose()
            told = " ".join(event.text for event in r.last_events(1, 300))
            assert " n2 " in told and " n4 " not in told  # only three of the 64 places for nodes are in use
            r.loss(1, (1, 2))
            assert eventually(
                lambda: [(f.what, f.from_, f.to) for f in r.diagnose()] == [("cut", (1,), (2,))]
            )
            r.heal()
            hand.kill(3)
            assert eventually(lambda: [(f.what, f.node) for f in r.diagnose()] == [("dead", 3)]), r.diagnose()
        command = [sys.executable, "-m", "quorate", "diagnose", "--key", "keys/carol.key"]
        told = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
        assert told.returncode == 0 and "n3 is down" in told.stdout, told
    finally:
        hand.close()


@contextlib.contextmanager
def some_nodes(folder: Path, running: int, of: int, more: str = "") -> Iterator[tuple[Path, list[int]]]:
    """The first nodes of a new cluster without keys; yields its file and their process ids."""
    nodes = "".join(f'[node.{i}]\nendpoint = "tcp://127.0.0.1:{p}"\n' for i, p in enumerate(ports(of), 1))
    file = folder / "cluster.toml"
    settings = f'name = "a"\ninsecure = true\nlog = "off"\ntimeout = "{PATIENCE}s"'
    file.write_text(f"[cluster]\n{settings}\n{more}\n{nodes}", "utf-8")
    with contextlib.ExitStack() as stack:
        pids = []
        for node in range(1, running + 1):
            subprocess.run(node_command("format", file, node), check=True, capture_output=True)
            process = stack.enter_context(subprocess.Popen(node_command("run", file, node)))
            stack.callback(process.kill)
            pids.append(process.pid)
        yield file, pids


LOCKS = 'machine = "lock"'


@pytest.mark.slow
def test_a_connection_cannot_release_the_locks_of_another(tmp_path: Path) -> None:
    with some_nodes(tmp_path, 1, 1, LOCKS) as (file, _), q.connect(file) as a, q.connect(file) as b:
        mine, theirs = a.client(), b.client()
        assert mine.name == theirs.name == "c1" and mine.acquire("job")
        assert not theirs.release("job") and not theirs.start("release", "job").result()
        assert not a.client().release("job") and mine.release("job")
        assert mine.acquire("job") and theirs.release("job", mine.owner)
    with q.Cluster(machine="lock") as c:
        assert c.client().owner == "c1"


@pytest.mark.slow
def test_a_load_cannot_release_the_locks_of_another_connection(tmp_path: Path) -> None:
    load = {"clients": 1, "operations": 1, "keys": 1, "timeout": PATIENCE}
    with some_nodes(tmp_path, 1, 1, LOCKS) as (file, _), q.connect(file) as a, q.connect(file) as b:
        assert a.load(mix={"acquire": 1}, **load).ok == b.load(mix={"release": 1}, **load).ok == 1
        assert b.client().acquire("k0") is None


def sleeps_in_a_second(pid: int, r: q.Remote) -> float:
    """Waits until all threads of a node sleep at once, which never happens if one spins. Then counts how
    often they are woken: some hundred times if the node is idle. A busy machine only makes that rarer.
    """

    def field(name: str) -> list[str]:
        texts = [file.read_text(encoding="ascii") for file in Path(f"/proc/{pid}/task").glob("*/status")]
        return re.findall(rf"^{name}:\s(\w+)", "".join(texts), re.MULTILINE)

    assert eventually(lambda: {*field("State")} == {"S"})
    begun, before = r.now, sum(map(int, field("voluntary_ctxt_switches")))
    time.sleep(1)
    return (sum(map(int, field("voluntary_ctxt_switches"))) - before) / (r.now - begun)


@pytest.mark.slow
def test_nodes_that_wait_for_the_others_are_idle(tmp_path: Path) -> None:
    with some_nodes(tmp_path, 2, 5) as (file, pids), q.connect(file) as r:
        assert eventually(lambda: all(n.pid for n in r.status().nodes[:2]))
        assert max(sleeps_in_a_second(pid, r) for pid in pids) < 1500


@pytest.mark.slow
def test_a_crashed_node_is_idle(tmp_path: Path) -> None:
    with some_nodes(tmp_path, 1, 1) as (file, pids), q.connect(file) as r:
        r.put("k", "v")
        r.crash(1)
        assert sleeps_in_a_second(pids[0], r) < 1000
