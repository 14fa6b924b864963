"""What operators do to nodes started by hand: they rotate logs, take ports, restart, mix up folders."""

from __future__ import annotations

import shutil
import signal
import socket
import subprocess
from collections.abc import Iterator
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, all_catch_up, by_hand, eventually, ports
from observing import lines, samples
from quorate.remote import node_command


@pytest.fixture
def logging(tmp_path: Path) -> Iterator[ByHand]:
    yield from by_hand(tmp_path, (f'log = "info:{tmp_path}/node.log"',))


@pytest.mark.slow
def test_a_log_that_is_rotated(logging: ByHand) -> None:
    """After a rename and SIGHUP, all nodes of this host write to a new file. After a truncation in place, the
    log starts at the beginning of the file.
    """
    log, old = logging.folder / "node.log", logging.folder / "node.log.1"
    with logging.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        log.rename(old)
        for process in logging.running.values():
            process.send_signal(signal.SIGHUP)
        assert eventually(lambda: all("read again" in logging.said(node) for node in (1, 2, 3)))
        before = old.read_text(encoding="utf-8")
        r.crash(1)
        r.restart(1)
        assert eventually(lambda: "info n1 started, and recovered" in log.read_text(encoding="utf-8"))
        assert old.read_text(encoding="utf-8") == before

        old.write_bytes(log.read_bytes())  # as logrotate's copytruncate does
        log.open("r+b").truncate()
        r.crash(1)
        r.restart(1)
        assert eventually(lambda: "info n1 started, and recovered" in log.read_text(encoding="utf-8"))
        assert lines(log.read_text(encoding="utf-8"))


@pytest.mark.slow
def test_a_log_that_is_removed(logging: ByHand) -> None:
    """The log is deleted without a signal, to make room. Later lines go to a new file."""
    log = logging.folder / "node.log"
    log.unlink()
    with logging.connect() as r:

        def speaks() -> bool:
            r.crash(1)
            r.restart(1)
            return log.exists() and "info n1 started, and recovered" in log.read_text(encoding="utf-8")

        assert eventually(speaks)


def test_a_log_that_cannot_be_opened_again(logging: ByHand) -> None:
    """The log's folder is gone: the node says so, and keeps writing to the open file."""
    log, old = logging.folder / "node.log", logging.folder / "node.log.1"
    log.rename(old)
    log.mkdir()
    logging.running[1].send_signal(signal.SIGHUP)
    why = "node.log cannot be written: Is a directory; it continues in the old file"
    assert eventually(lambda: why in logging.said(1))
    assert logging.kill(1, signal.SIGTERM) == 0


@pytest.mark.slow
def test_a_taken_metrics_port_stops_nobody(tmp_path: Path) -> None:
    """Log and status report the taken port, and the page appears once it is free. Restarts of the process are
    counted.
    """
    (port,) = ports(1)
    with socket.create_server(("127.0.0.1", port)):
        hand = ByHand(tmp_path, 1, (f"metrics = {port}",))
        try:
            with hand.connect() as r:
                r.put("x", "1", timeout=PATIENCE)
                why = f"its metrics are not available: it cannot listen on 127.0.0.1:{port}: Address already"
                assert r.status().nodes[0].warning == f"{why} in use"
                assert r.status().nodes[0].metrics_port == r.status().nodes[0].restarts == 0
                assert f"warn n1 {why} in use; it tries again" in hand.said(1)
        except BaseException:
            hand.close()
            raise
    try:
        with hand.connect() as r:
            assert eventually(lambda: r.status().nodes[0].metrics_port == port)
            assert r.status().nodes[0].warning == ""
            assert samples(port)["quorate_restarts_total", "1"] == 0
            for restarts in (1, 2):
                hand.kill(1)
                hand.start(1)
                assert eventually(lambda n=restarts: r.status().nodes[0].restarts == n)
            assert eventually(lambda: r.status().nodes[0].ready)
            assert samples(port)["quorate_restarts_total", "1"] == 2
            r.crash(1)
            r.restart(1)
            assert eventually(lambda: r.status().nodes[0].restarts == 3)
    finally:
        hand.close()


def written(folder: Path, value: str) -> ByHand:
    """Three stopped nodes whose logs are always alike: a leader's first entry, a session and the value."""
    for _ in range(10):  # a busy machine may add an election, or a write that was sent again
        folder.mkdir()
        with closing(ByHand(folder)) as hand, hand.connect() as r:
            r.put("x", value, timeout=PATIENCE)
            assert eventually(lambda: all(r.value(node, "x") == value for node in (1, 2, 3)))
            assert eventually(lambda: all(node.commit >= 3 for node in r.status().nodes))
            ends = {(node.term, node.last) for node in r.status().nodes}
            leader = r.leader  # it stops last: else it would hand over, and its successor would append
            for node in sorted((1, 2, 3), key=lambda node: node == leader):
                assert hand.kill(node, signal.SIGTERM) == 0
        if ends == {(1, 3)}:
            return hand
        shutil.rmtree(folder)
    pytest.fail(f"the logs end at {ends}")


@pytest.mark.slow
def test_a_folder_of_another_cluster_is_noticed(tmp_path: Path) -> None:
    """Folders of 0.1.0 have no other records, so only the data shows the mix-up. The node that differs
    stops.
    """
    hand, other = written(tmp_path / "ours", "1"), written(tmp_path / "other", "2")
    data = hand.folder / "data"
    shutil.rmtree(data / "n3")
    shutil.copytree(other.folder / "data" / "n3", data / "n3")
    try:
        for node in (1, 2, 3):
            (data / f"n{node}" / "member").unlink()
            (data / f"n{node}" / "lineage").unlink()
            hand.start(node)
        with hand.connect() as r:
            r.put("y", "1", timeout=PATIENCE)
            assert eventually(lambda: not r.status().nodes[2].up)
            why = r.status().nodes[2].why_down
            # Digests and lineages both show it, and either may be compared first.
            assert why.startswith(("its log up to index ", "its data differs from that of n"))
            assert "directory away, and start " in why and why.endswith(" with --lost-data")
            assert f"error n3 stops: {why}" in hand.said(3)
            assert r.get("x", timeout=PATIENCE) == "1"
            hand.kill(3)
            hand.start(3)  # unchanged: it remembers, and stays out
            assert eventually(lambda: f"error n3 stays out: {why}" in hand.said(3))
            assert eventually(lambda: r.status().nodes[2].why_down == why)
            hand.kill(3)
            shutil.rmtree(data / "n3")
            hand.start(3, "--lost-data")
            assert eventually(lambda: r.status().nodes[2].ready)
            assert eventually(lambda: not any(n.warning for n in r.status().nodes))
            assert r.get("x", timeout=PATIENCE) == "1"
    finally:
        hand.close()


def handed_over(folder: Path, value: str) -> ByHand:
    """As `written`, but n2 and n3 also have the first entry of term 2."""
    for _ in range(10):
        with closing(written(folder, value)) as hand:
            hand.start(2)
            hand.start(3)
            with hand.connect() as r:
                assert eventually(lambda: all(node.commit >= 4 for node in r.status().nodes[1:]))
                ends = {(node.term, node.last) for node in r.status().nodes[1:]}
        if ends == {(2, 4)}:
            return hand
        shutil.rmtree(folder)
    pytest.fail(f"the logs end at {ends}")


@pytest.mark.slow
def test_no_node_stops_for_three_histories(tmp_path: Path) -> None:
    """The nodes were stopped in the order 1, 2, 3, and the leader n1 has handed over. The foreign n3 leads
    next, and gives n1 its own entry 4. That has the name of its reign, so it differs from that of n2.
    """
    hand, other = handed_over(tmp_path / "ours", "1"), handed_over(tmp_path / "other", "2")
    data, usual = hand.folder / "data", hand.file.read_text("utf-8")
    shutil.rmtree(data / "n3")
    shutil.copytree(other.folder / "data" / "n3", data / "n3")
    for name in ("member", "lineage"):
        for node in (1, 2, 3):
            (data / f"n{node}" / name).unlink()
    hand.file.write_text(f'{usual}[options]\nelection_timeout = "1h"\n', "utf-8")
    with closing(hand), hand.connect() as r:
        hand.start(1)
        hand.start(2)
        assert eventually(lambda: all(node.up for node in r.status().nodes[:2]))
        hand.file = hand.file.with_name("usual.toml")
        hand.file.write_text(usual, "utf-8")
        hand.start(3)
        advice = "no majority has the same data, so stop all nodes, and run `quorate rebuild`"
        assert eventually(lambda: all(advice in node.warning for node in r.status().nodes)), r.status()
        for node in (1, 2, 3):
            assert hand.kill(node, signal.SIGTERM) == 0 and "stops: " not in hand.said(node)
        shutil.rmtree(data / "n3")
        for node in (1, 2, 3):
            hand.start(node, *["--lost-data"] * (node == 3))
        assert eventually(lambda: all(advice in node.why_down for node in r.status().nodes[:2])), r.status()
        rebuild(hand, 2)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as new:
            assert new.get("x") == "1"


def rebuild(hand: ByHand, *nodes: int) -> str:
    """Stops all nodes, and builds a new cluster from the data of these. Returns the command's output."""
    for node in list(hand.running):
        hand.kill(node)
    text = hand.file.read_text(encoding="utf-8")
    hand.file.write_text(text.replace('name = "orders"', 'name = "orders-2"'), encoding="utf-8")
    old = (hand.folder / "data").rename(hand.folder / "old")
    program = node_command("check", hand.file, 1)[0]
    folders = [old / f"n{node}" for node in nodes]
    made = subprocess.run([program, "rebuild", hand.file, *folders, "--yes"], capture_output=True, text=True)
    assert made.returncode == 0, made.stderr
    return made.stdout


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_two_damaged_disks_of_three(protocol: str, tmp_path: Path) -> None:
    """Two damaged nodes may not vote, and the third missed the last writes. The damaged logs still have
    them.
    """
    hand = ByHand(tmp_path, more=(f'protocol = "{protocol}"',))
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
            hand.kill(3)
            r.put("x", "2", timeout=PATIENCE)
            assert eventually(lambda: len({n.last for n in r.status().nodes[:2]}) == 1)
            for node in (1, 2):
                hand.kill(node)
                (tmp_path / "data" / f"n{node}" / "root").unlink()
            usual = hand.file.read_text(encoding="utf-8")
            waits = '[options]\nelection_timeout = "1h"\n'  # Raft recovers by itself after three of these
            hand.file.write_text(usual + waits, encoding="utf-8")
            for node in (1, 2, 3):
                hand.start(node)
            assert eventually(lambda: "2 of them lost their data" in r.status().reason)
            assert eventually(lambda: "`quorate rebuild` makes a new cluster" in r.status().reason)
        hand.file.write_text(usual, encoding="utf-8")
        assert "These are the directories of all nodes" in rebuild(hand, 1, 2, 3)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            assert r.get("x", timeout=PATIENCE) == "2"
            assert eventually(lambda: all(n.ready for n in r.status().nodes))
    finally:
        hand.close()


@pytest.mark.slow
def test_one_node_becomes_three(tmp_path: Path) -> None:
    """Nodes that were only added to the file cannot join by voting. The start is refused, and the error says
    how to add them.
    """
    hand = ByHand(tmp_path, 1)
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
        assert hand.kill(1, signal.SIGTERM) == 0
        text = hand.file.read_text(encoding="utf-8")
        for node, port in enumerate(ports(2), 2):
            text += f'[node.{node}]\nendpoint = "tcp://127.0.0.1:{port}"\n'
        hand.file.write_text(text, encoding="utf-8")
        q.keygen(hand.file)
        for node in (2, 3):
            subprocess.run(hand.command("format", node), check=True, stdout=subprocess.DEVNULL)
            hand.start(node)
        hand.start(1)
        assert hand.running.pop(1).wait(PATIENCE) == 2
        assert (
            "was created with nodes = 1; change it only with quorate member or quorate-node rebuild"
            in hand.said(1)
        )
        assert "No acknowledged write is lost" in rebuild(hand, 1)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            assert r.get("x", timeout=PATIENCE) == "1"
            assert eventually(lambda: all(n.ready for n in r.status().nodes))
    finally:
        hand.close()


@pytest.mark.slow
def test_files_that_are_removed_while_nodes_run(tmp_path: Path) -> None:
    """Files are deleted on all hosts, say by a cleaner of old files. The next power cut still loses
    nothing.
    """
    hand = ByHand(tmp_path)
    data = tmp_path / "data"
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
            assert all_catch_up(r)
            for log in data.glob("n*/wal-*"):
                log.unlink()
            r.put("y", "2", timeout=PATIENCE)
            shutil.rmtree(data, ignore_errors=True)  # a node may be quicker
            r.put("z", "3", timeout=PATIENCE)
            assert eventually(lambda: len(list(data.glob("n*/member"))) == 3)
        assert eventually(lambda: "files were removed from" in hand.said(1))
        for node in (1, 2, 3):
            hand.kill(node)
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            assert dict(r.scan(timeout=PATIENCE)) == {"x": "1", "y": "2", "z": "3"}
    finally:
        hand.close()


@pytest.mark.slow
def test_a_restored_folder_is_brought_to_a_running_cluster(tmp_path: Path) -> None:
    """A folder restored from a backup replaces a dead disk. The other nodes go on with their data, and
    following the advice brings the node back.
    """
    hand = ByHand(tmp_path)
    data, backup, new = tmp_path / "data", tmp_path / "orders.backup", tmp_path / "new.toml"
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
            r.backup(backup)
            r.put("x", "2", timeout=PATIENCE)
            text = hand.file.read_text(encoding="utf-8")
            new.write_text(text.replace('"orders"', '"orders-2"\ndata = "restored"'), encoding="utf-8")
            q.restore(new, backup)
            hand.kill(1)
            shutil.rmtree(data / "n1")
            (tmp_path / "restored" / "n1").rename(data / "n1")
            hand.start(1)
            assert eventually(lambda: "move this node's directory away" in r.status().nodes[0].why_down)
            for node in (2, 3):
                hand.kill(node)
                hand.start(node)
                assert r.get("x", timeout=PATIENCE) == "2"
            hand.kill(1)
            shutil.rmtree(data / "n1")
            hand.start(1, "--lost-data")
            assert eventually(lambda: r.status().nodes[0].ready)
            assert r.value(1, "x") == "2"
    finally:
        hand.close()


class BySocket(ByHand):
    """Nodes that are found by files, as on one host."""

    def places(self, node: int, port: int) -> list[str]:
        return [f'endpoint = "ipc://{self.folder}/s{node}"']


@pytest.mark.slow
def test_sockets_that_are_removed_while_nodes_run(tmp_path: Path) -> None:
    """Socket files are deleted, as cleaners of /tmp and /run do. Later clients still find the nodes."""
    hand = BySocket(tmp_path)
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
        for place in tmp_path.glob("s?"):
            place.unlink()
        assert eventually(lambda: len(list(tmp_path.glob("s?"))) == 3)
        with hand.connect() as r:
            assert r.get("x", timeout=PATIENCE) == "1"
    finally:
        hand.close()


@pytest.mark.slow
def test_two_clusters_of_one_file(tmp_path: Path) -> None:
    """After a typo in `data`, all nodes were formatted in new folders. Nodes started on old and new folders
    do not mix.
    """
    hand = ByHand(tmp_path)
    right = hand.file.read_text(encoding="utf-8")
    try:
        with hand.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
        for node in (1, 2, 3):
            hand.kill(node)
        hand.file.write_text(right.replace("[cluster]", '[cluster]\ndata = "dta"'), encoding="utf-8")
        for node in (1, 2, 3):
            subprocess.run(hand.command("format", node), check=True, stdout=subprocess.DEVNULL)
            hand.start(node)
        with hand.connect() as r:
            r.put("x", "2", timeout=PATIENCE)
            assert all_catch_up(r)
            hand.file.write_text(right, encoding="utf-8")
            hand.kill(1)
            hand.start(1)
            assert eventually(lambda: "which was formatted separately" in r.status().nodes[0].why_down)
            for node in (2, 3):
                hand.kill(node)
                hand.start(node)
            assert r.get("x", timeout=PATIENCE) == "1"
    finally:
        hand.close()


def test_seconds_that_were_meant_to_be_milliseconds(tmp_path: Path) -> None:
    """Such a cluster would rightly elect no leader for minutes, so `check` warns."""
    file = tmp_path / "cluster.toml"
    places = '[cluster]\nname = "a"\ninsecure = true\n[node.1]\nendpoint = "tcp://127.0.0.1:7001"\n[options]\n'
    for written, doubts in (("300", True), ('"300ms"', False), ('"300s"', False)):
        file.write_text(f"{places}election_timeout = {written}\n", encoding="utf-8")
        checked = subprocess.run(
            [node_command("check", file, 1)[0], "check", file], capture_output=True, text=True
        )
        assert checked.returncode == 0
        assert ("write '300ms' for milliseconds" in checked.stdout) == doubts
