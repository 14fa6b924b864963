"""Backups of running clusters by hand, and new clusters that begin with them."""

from __future__ import annotations

import itertools
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, eventually
from quorate.cli import main
from quorate.remote import node_command


class Writer(threading.Thread):
    """A client that writes one key after the other, and knows how many were acknowledged."""

    def __init__(self, hand: ByHand) -> None:
        super().__init__()
        self.hand, self.acknowledged, self.over = hand, 0, False
        self.start()

    def run(self) -> None:
        with self.hand.connect("bob") as r:
            for i in itertools.count():
                if self.over:
                    return
                r.put(f"k{i}", f"v{i}", timeout=PATIENCE)
                self.acknowledged = i + 1

    def stop(self) -> None:
        self.over = True
        self.join()


class Saved:
    """A backup that was taken under load, and how much had been acknowledged before it began."""

    def __init__(self, folder: Path) -> None:
        self.hand, self.file = ByHand(folder), folder / "orders.backup"
        writer = Writer(self.hand)
        try:
            with self.hand.connect() as r:
                assert eventually(lambda: writer.acknowledged > 200)
                assert r.checkpoint(timeout=PATIENCE) > 200
                leader = r.wait_leader(PATIENCE)
                self.before = writer.acknowledged
                self.told = r.backup(self.file)
                between = writer.acknowledged
                self.hand.kill(leader)  # the backup must work without the old leader
                self.again = r.backup(folder / "again.backup")
                assert self.again.index >= self.told.index and between >= self.before
            writer.stop()
        finally:
            writer.over = True
            self.hand.close()

    def new(self, name: str, was: str = "", now: str = "") -> Path:
        """The file of a cluster of another name, at the same places."""
        text = self.hand.file.read_text(encoding="utf-8")
        text = text.replace('name = "orders"', f'name = "{name}"\ndata = "{name}"').replace(was, now)
        file = self.hand.folder / f"{name}.toml"
        file.write_text(text, encoding="utf-8")
        return file


@pytest.fixture(scope="module")
def saved(tmp_path_factory: pytest.TempPathFactory) -> Saved:
    try:
        node_command("run", "x", 1)
    except q.QuorateError as error:
        pytest.skip(str(error))
    return Saved(tmp_path_factory.mktemp("backup"))


@pytest.mark.slow
def test_a_new_cluster_has_all_that_was_acknowledged_before(saved: Saved) -> None:
    file = saved.new("orders-2")
    assert str(q.restore(file, saved.file)).startswith(f"{saved.file}: the cluster orders up to entry ")
    hand, old = saved.hand, saved.hand.file
    hand.file = file
    try:
        for node in (1, 2, 3):
            hand.start(node)
        with hand.connect() as r:
            r.wait_leader(PATIENCE)
            found = dict(r.scan("k", "l"))
            assert found.items() >= {f"k{i}": f"v{i}" for i in range(saved.before)}.items()
            assert {int(key[1:]) for key in found} == set(range(len(found)))  # a prefix of the writes
            r.put("x", "1", timeout=PATIENCE)
            assert r.get("x") == "1"
            hand.kill(r.wait_leader(PATIENCE))
            r.put("x", "2", timeout=PATIENCE)
    finally:
        hand.close()
        hand.file = old


def damaged(saved: Saved, folder: Path) -> Iterator[tuple[Path, type[q.QuorateError], str]]:
    """Invalid backup files, and their errors."""
    sound = saved.file.read_bytes()
    changed = {
        "front": (30, q.CorruptError, "damaged: its description cannot be read"),
        "head": (sound.index(b"QRTCKP") + 40, q.CorruptError, "its data does not match its checksums"),
        "data": (len(sound) - 9, q.CorruptError, "its data does not match its checksums"),
        "magic": (0, q.CorruptError, "is not a backup"),
    }
    for name, (at, error, why) in changed.items():
        (folder / name).write_bytes(sound[:at] + bytes([sound[at] ^ 4]) + sound[at + 1 :])
        yield folder / name, error, why
    (folder / "short").write_bytes(sound[:-100])
    yield folder / "short", q.CorruptError, "was cut off"
    (folder / "newer").write_bytes(sound[:8] + b"\x02" + sound[9:])
    yield folder / "newer", q.NewerError, "has format 2"
    (folder / "empty").touch()
    yield folder / "empty", q.CorruptError, "is not a backup"
    yield folder / "nowhere", q.StorageError, "cannot be read"


def test_what_is_damaged_or_newer_is_refused_and_changes_nothing(saved: Saved, tmp_path: Path) -> None:
    file = saved.new("unborn")
    for path, error, why in damaged(saved, tmp_path):
        with pytest.raises(error, match=why):
            q.read_backup(path)
        with pytest.raises(error, match=why):
            q.restore(file, path)
    assert not (file.parent / "unborn").exists()


def test_a_cluster_that_does_not_suit_is_refused(saved: Saved) -> None:
    with pytest.raises(q.ArgumentError, match="give the new one another name"):
        q.restore(saved.hand.file, saved.file)
    other = saved.new("other", "[node.1]", "[options]\n[node.1]")
    text = other.read_text(encoding="utf-8").replace("client_retry", 'protocol = "multi-paxos"\nclient_retry')
    other.write_text(text, encoding="utf-8")
    with pytest.raises(q.ArgumentError, match="protocol = raft, and the cluster file has multi-paxos"):
        q.restore(other, saved.file)
    other.write_text(text.replace('"multi-paxos"', '"raft"\nmachine = "counter"'), encoding="utf-8")
    with pytest.raises(q.ArgumentError, match="machine = kv, and the cluster file has counter"):
        q.restore(other, saved.file)
    full = saved.new("full")
    (full.parent / "full/n2").mkdir(parents=True)
    (full.parent / "full/n2/something").touch()
    with pytest.raises(q.ArgumentError, match=r"full/n2 is not empty: move it away first"):
        q.restore(full, saved.file)
    (full.parent / "full/n2/something").rename(full.parent / "full/n2/lost+found")
    with pytest.raises(q.ArgumentError, match="a subdirectory of it"):
        q.restore(full, saved.file)


def test_from_the_shell(saved: Saved, tmp_path: Path, capsys: pytest.CaptureFixture[str]) -> None:
    """Both programs tell what a backup holds, and make the folders."""
    assert main(["backup", "--check", str(saved.file)]) == 0
    assert "with every write acknowledged before" in capsys.readouterr().out
    assert main(["restore", "--config", str(saved.new("third")), str(saved.file)]) == 0
    assert "copy each to its host" in capsys.readouterr().out
    program = node_command("run", "x", 1)[0]
    made = subprocess.run(
        [program, "restore", saved.new("fourth"), saved.file], capture_output=True, text=True, check=False
    )
    assert made.returncode == 0 and "copy each to its host" in made.stdout, made.stderr
    assert sorted(p.name for p in (saved.file.parent / "fourth").iterdir()) == ["n1", "n2", "n3"]
    assert main(["backup", "--config", str(saved.hand.file), str(tmp_path / "x")]) != 0  # no node is up
    assert not list(tmp_path.iterdir())


@pytest.mark.slow
def test_a_connection_that_outlives_the_data_takes_no_write_from_a_new_one(tmp_path: Path) -> None:
    hand = ByHand(tmp_path, 1)
    try:
        with hand.connect() as old:
            old.wait_leader()
            old.put("a", "1")
            hand.kill(1)
            (tmp_path / "data").rename(tmp_path / "away")
            subprocess.run(hand.command("format", 1), check=True, stdout=subprocess.DEVNULL)
            hand.start(1)
            with hand.connect() as new:
                new.wait_leader()
                new.put("b", "1")  # its session opens at the same index
                with suppress(q.UnknownOutcome):
                    old.put("a", "2")
                new.put("b", "2")
                old.put("a", "3")
                assert (new.get("a"), new.get("b")) == ("3", "2")
    finally:
        hand.close()
