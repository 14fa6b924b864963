"""Transactions, prefix deletes and bound keys on standalone nodes, also beside nodes of 0.6.0."""

from __future__ import annotations

import os
import shutil
import subprocess
import sys
from collections.abc import Callable, Iterator, Sequence
from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, all_catch_up, eventually, ports

pytestmark = pytest.mark.slow
EARLIER = os.environ.get("QUORATE_EARLIER_NODE")
with_earlier = pytest.mark.skipif(not EARLIER, reason="QUORATE_EARLIER_NODE names no quorate-node of 0.6.0")
NEWER = "kv of a release after 0.6.0"


class Releases(ByHand):
    earlier: Sequence[int] = ()

    def command(self, verb: str, node: int, *options: str) -> Sequence[str]:
        program, *words = super().command(verb, node, *options)
        return [str(EARLIER) if node in self.earlier else program, *words]

    def restart(self, *, earlier: Sequence[int]) -> None:
        self.close()
        self.earlier = earlier
        for node in (1, 2, 3):
            self.start(node)


@pytest.fixture(params=["raft", "multi-paxos"])
def hand(tmp_path: Path, request: pytest.FixtureRequest) -> Iterator[Releases]:
    more = (f'protocol = "{request.param}"', "[options]", "snapshot_threshold = 50", "snapshot_keep = 2")
    with closing(Releases(tmp_path, more=more)) as made:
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


def make_lead(hand: ByHand, r: q.Remote, wanted: Sequence[int]) -> None:
    """Multi-Paxos cannot transfer its leadership."""
    while True:
        r.put("filler", "")
        assert all_catch_up(r)
        if (leader := r.wait_leader(PATIENCE)) in wanted:
            return
        hand.kill(leader)
        r.put("filler", "")
        hand.start(leader)


def test_a_reader_watches_bound_keys_across_a_restart_and_cannot_write(hand: Releases) -> None:
    with hand.connect("bob") as bob, hand.connect("carol") as carol:
        lock = bob.lock("worker", ttl=3600, timeout=PATIENCE)
        bob.put("a/saved", "1", lock=lock)
        fill_a_snapshot(bob)
        bob.put("a/logged", "1", lock=lock)
        for write in new_writes(carol, lock):
            with pytest.raises(q.DeniedError):
                write()
        hand.restart(earlier=())
        index = carol.wait(prefix="a/", timeout=PATIENCE).index
        assert carol.get_many(["a/saved", "a/logged"]) == ["1", "1"]
        assert lock.release() and carol.wait(prefix="a/", since=index, timeout=PATIENCE).index > index
        assert carol.scan(prefix="a/") == []


@pytest.mark.parametrize(("how", "read"), [("restore", None), ("restore", "stale"), ("rebuild", None)])
def test_bound_keys_end_with_the_locks_of_the_old_cluster(hand: Releases, how: str, read: str | None) -> None:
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
    hand.restart(earlier=())
    with hand.connect() as r:
        assert not read or eventually(lambda: r.scan(read=read) == [("a/plain", "1")])
        assert r.scan() == [("a/plain", "1")]
        with pytest.raises(q.FencedError):
            r.put("a/bound", "2", lock=lock)
        r.put("a/new", "1", lock=r.lock("worker", ttl=3600, timeout=PATIENCE))
        hand.kill(r.wait_leader(PATIENCE))
        assert r.get("a/new") == "1"


@pytest.mark.parametrize("how", ["restore", "rebuild"])
def test_an_index_of_an_earlier_cluster_ends_a_wait_at_once(hand: Releases, how: str) -> None:
    backup, copy, text = hand.folder / "orders.backup", hand.folder / "copy", hand.file.read_text("utf-8")
    with hand.connect() as r:
        r.put("a/1", "saved")
        r.backup(backup)
        leader = r.wait_leader(PATIENCE)
    hand.close()
    shutil.copytree(hand.folder / f"data/n{leader}", copy)
    hand.restart(earlier=())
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
        hand.restart(earlier=())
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


@with_earlier
def test_earlier_members_hold_the_new_writes_back_and_can_take_over(hand: Releases) -> None:
    hand.restart(earlier=(3,))
    with hand.connect() as r:
        lock = r.lock("door", ttl=3600, timeout=PATIENCE)
        r.put("a/1", "1")
        for leaders, why in (
            ((3,), "leader runs an earlier release"),
            ((1, 2), "n3 is down, or runs an earlier"),
        ):
            make_lead(hand, r, leaders)
            for write in new_writes(r, lock):
                with pytest.raises(q.UnsupportedError, match=why):
                    write()
            assert r.scan(prefix="a/") == [("a/1", "1")]
        hand.restart(earlier=())  # the log has the writes that the earlier leader refused
        assert r.wait(prefix="a/", timeout=PATIENCE).index and r.get_many(["a/1", "a/moved"]) == ["1", None]
        fill_a_snapshot(r)
        hand.restart(earlier=(1, 2, 3))
        r.put("a/1", "2", token=lock.token)
        with pytest.raises(q.UnsupportedError, match="earlier release"):
            r.wait(prefix="a/", timeout=PATIENCE)
        hand.restart(earlier=())
        make_lead(hand, r, (1, 2, 3))
        assert [write() for write in new_writes(r, lock)] == [1, None, None]


@with_earlier
@pytest.mark.parametrize("snapshot", [False, True])
def test_earlier_nodes_stop_at_a_store_with_new_writes_and_leave_it_intact(
    hand: Releases, snapshot: bool
) -> None:
    with hand.connect() as r:
        lock = r.lock("door", ttl=3600, timeout=PATIENCE)
        r.put("a/1", "1", lock=lock)
        if snapshot:
            fill_a_snapshot(r)
        hand.restart(earlier=(1, 2, 3))
        assert eventually(lambda: any(p.poll() and NEWER in hand.said(n) for n, p in hand.running.items()))
        hand.restart(earlier=())
        assert r.get("a/1") == "1" and lock.release() and r.get("a/1") is None


@with_earlier
@pytest.mark.parametrize("hand", ["raft"], indirect=True)
def test_an_earlier_node_that_is_added_later_says_why_it_stays_out(hand: Releases) -> None:
    add = [sys.executable, "-m", "quorate", "member", "add", f"tcp://127.0.0.1:{ports(1)[0]}"]
    with hand.connect() as r:
        r.delete(prefix="a/")
        fill_a_snapshot(r)
        subprocess.run([*add, "--key", "keys/alice.key"], cwd=hand.folder, check=True)
        hand.earlier = (4,)
        hand.start(4)
        assert eventually(lambda: NEWER in hand.said(4)), hand.said(4)
        assert r.delete(prefix="filler") == 1 and r.members[4] != "voter"
        hand.kill(4)
        hand.earlier = ()
        hand.start(4)
        assert eventually(lambda: r.members[4] == "voter")
