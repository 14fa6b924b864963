"""Transactions, prefix deletes and bound keys on standalone nodes."""

from __future__ import annotations

import shutil
import subprocess
from collections.abc import Callable, Iterator
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, all_catch_up, eventually

pytestmark = pytest.mark.slow


class Hand(ByHand):
    def restart(self) -> None:
        self.close()
        for node in (1, 2, 3):
            self.start(node)


@pytest.fixture(params=["raft", "multi-paxos"])
def hand(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Hand]:
    more = (f'protocol = "{request.param}"', "[options]", "snapshot_threshold = 50", "snapshot_keep = 2")
    with closing(Hand(tmp_path, more=more)) as made:
        yield made


def new_writes(r: q.Remote, lock: q.Lock) -> list[Callable[[], object]]:
    return [
        lambda: r.delete(prefix="a/"),
        lambda: r.put("a/bound", "1", lock=lock),
        lambda: r.transact(lambda t: t.__setitem__("a/moved", "1")),
    ]


def fill_a_snapshot(r: q.Remote) -> None:
    for i in range(150):
        r.put("filler", i)


def test_a_reader_watches_bound_keys_across_a_restart_and_cannot_write(hand: Hand) -> None:
    with hand.connect("bob") as bob, hand.connect("carol") as carol:
        lock = bob.lock("worker", ttl=3600, timeout=PATIENCE)
        bob.put("a/saved", "1", lock=lock)
        fill_a_snapshot(bob)
        bob.put("a/logged", "1", lock=lock)
        for write in new_writes(carol, lock):
            with pytest.raises(q.DeniedError):
                write()
        hand.restart()
        index = carol.wait(prefix="a/", timeout=PATIENCE).index
        assert carol.get_many(["a/saved", "a/logged"]) == ["1", "1"]
        assert lock.release() and carol.wait(prefix="a/", since=index, timeout=PATIENCE).index > index
        assert carol.scan(prefix="a/") == []


@pytest.mark.parametrize(("how", "read"), [("restore", None), ("restore", "stale"), ("rebuild", None)])
def test_bound_keys_end_with_the_locks_of_the_old_cluster(hand: Hand, how: str, read: str | None) -> None:
    backup = hand.folder / "orders.backup"
    with hand.connect() as r:
        lock = r.lock("worker", ttl=3600, timeout=PATIENCE)
        r.put("a/bound", "1", lock=lock)
        r.put("a/plain", "1")
        assert all_catch_up(r)
        if how == "restore":
            r.backup(backup)
    hand.close()
    text = hand.file.read_text(encoding="utf-8")
    hand.file.write_text(text.replace('"orders"', '"second"\ndata = "second"'), encoding="utf-8")
    if how == "restore":
        q.restore(hand.file, backup)
    else:
        program = hand.command("run", 1)[0]
        subprocess.run([program, "rebuild", hand.file, hand.folder / "data/n2", "--yes"], check=True)
    hand.restart()
    with hand.connect() as r:
        assert not read or eventually(lambda: r.scan(read=read) == [("a/plain", "1")])
        assert r.scan() == [("a/plain", "1")]
        with pytest.raises(q.FencedError):
            r.put("a/bound", "2", lock=lock)
        r.put("a/new", "1", lock=r.lock("worker", ttl=3600, timeout=PATIENCE))
        hand.kill(r.wait_leader(PATIENCE))
        assert r.get("a/new") == "1"


@pytest.mark.parametrize("how", ["restore", "rebuild"])
def test_an_index_of_an_earlier_cluster_ends_a_wait_at_once(hand: Hand, how: str) -> None:
    backup, copy, text = hand.folder / "orders.backup", hand.folder / "copy", hand.file.read_text("utf-8")
    with hand.connect() as r:
        r.put("a/1", "saved")
        r.backup(backup)
        leader = r.wait_leader(PATIENCE)
    hand.close()
    shutil.copytree(hand.folder / f"data/n{leader}", copy)
    hand.restart()
    indexes = []
    for name in ("second", "third"):  # both begin with the same data
        with hand.connect() as r:
            for _ in range(20):
                r.put("a/1", "lost")
            indexes.append(r.wait("a/1").index)
        hand.close()
        hand.file.write_text(text.replace('"orders"', f'"{name}"\ndata = "{name}"'), encoding="utf-8")
        if how == "restore":
            q.restore(hand.file, backup)
        else:
            subprocess.run([hand.command("run", 1)[0], "rebuild", hand.file, copy, "--yes"], check=True)
        hand.restart()
        with hand.connect() as r, hand.connect() as other:
            r.wait_leader(PATIENCE)
            r.wait("filler")  # the leader remembers changes from here on
            fill_a_snapshot(r)  # the log is now longer than the lost one
            for since in indexes:
                assert r.wait("a/1", since, timeout=0).value == "saved"
                own = r.wait(prefix="a/", since=since, timeout=0).index
            with pytest.raises(q.WaitTimeout):
                other.wait("a/1", own, timeout=0)
            waiting = other.start_wait("a/1", own, timeout=PATIENCE)
            r.put("a/1", "new")
            assert waiting.result(PATIENCE).value == "new" and own < waiting.result().index < 2**53
            indexes.append(own - 100)


def test_the_replay_of_nodes_does_not_check_what_it_cannot_follow(tmp_path: Path) -> None:
    with closing(ByHand(tmp_path, 1, (f'capture = "{tmp_path}/capture"',))) as hand, hand.connect() as r:
        r.put("a/1", "1")
        assert r.delete(prefix="a/") == 1 and r.get("a/1") is None
        r.stop(1)
        hand.running[1].wait(PATIENCE)
    verdicts = {p.name: p.verdict for p in q.replay(str(tmp_path / "capture")).properties}
    assert verdicts["linearizability"] == "unknown" and "violated" not in verdicts.values()
