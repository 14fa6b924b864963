"""Members of nodes by hand come and go, and nothing that was acknowledged is lost."""

from __future__ import annotations

import json
import re
import shutil
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, ByHand, by_hand, eventually, ports, transfer
from observing import page


class Growing(ByHand):
    """Each of the first nodes has its own copy of the file, which is never updated."""

    def command(self, verb: str, node: int, *options: str) -> list[str]:
        copy = self.folder / f"old{node}"
        if node <= 3 and not copy.exists():
            copy.mkdir()
            shutil.copytree(self.folder / "keys", copy / "keys")
            text = self.file.read_text(encoding="utf-8")
            whole = text.replace("[cluster]\n", f'[cluster]\ndata = "{self.folder}/data"\n')
            (copy / "cluster.toml").write_text(whole, encoding="utf-8")
        given = list(super().command(verb, node, *options))
        given[2] = str(copy / "cluster.toml" if node <= 3 else self.file)
        return given

    def member(self, *words: str, code: int = 0) -> str:
        program = super().command("member", 1)[0]
        key = str(self.folder / "keys" / "alice.key")
        command = [program, "member", str(self.file), *words, "--key", key, "--timeout", str(PATIENCE)]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        assert done.returncode == code, done.stdout + done.stderr
        return done.stdout + done.stderr

    def parts(self) -> dict[int, str]:
        return {n["node"]: n["part"] for n in json.loads(self.member("list", "--json"))}


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[Growing]:
    for made in by_hand(tmp_path, ("metrics = 0",), Growing):
        assert isinstance(made, Growing)
        yield made


class Writer(threading.Thread):
    """Appends numbers to one key, and notes which were acknowledged."""

    def __init__(self, hand: ByHand) -> None:
        super().__init__()
        self.hand, self.ends, self.done = hand, threading.Event(), 0

    def run(self) -> None:
        with self.hand.connect() as r:
            while not self.ends.is_set():
                r.put(f"k{self.done}", str(self.done), timeout=PATIENCE)
                self.done += 1

    def goes_on(self) -> bool:
        before = self.done
        return eventually(lambda: self.done > before + 20)


@pytest.mark.slow
def test_three_become_five_and_then_others(hand: Growing) -> None:
    """Under load, with a kill -9 in between, and in the end a restart of each."""
    writer = Writer(hand)
    with hand.connect() as r:
        r.wait_leader(PATIENCE)
    writer.start()
    try:
        for node, port in zip((4, 5), ports(2), strict=True):
            said = hand.member("add", f"tcp://127.0.0.1:{port}")
            assert said.startswith(f"n{node} is a member") and f"--id {node}" in said
            hand.start(node)
            assert eventually(lambda node=node: hand.parts()[node] == "voter"), hand.said(node)
        hand.kill(2)
        assert writer.goes_on()
        hand.member("remove", "1")
        hand.member("remove", "2")
        assert hand.parts() == {3: "voter", 4: "voter", 5: "voter"}
        assert eventually(lambda: "was removed from orders: stop it" in hand.said(1))
        hand.start(2)  # it was down when that was decided
        assert eventually(lambda: "was removed from orders: stop it" in hand.said(2))
        for node in (3, 4, 5):
            assert hand.kill(node, 15) == 0, hand.said(node)
            hand.start(node)
            assert writer.goes_on(), hand.said(node)
    finally:
        writer.ends.set()
        writer.join()
    with hand.connect() as r:
        assert len(r.scan("k", "l")) >= writer.done
        assert all(r.get(f"k{i}") == str(i) for i in range(0, writer.done, 7))
        assert [n.part for n in r.status().nodes] == ["", "", "voter", "voter", "voter"]
        assert ", 3 nodes, " in str(r.status()) and "removed: n1, n2" in str(r.status()).splitlines()


@pytest.mark.slow
def test_a_cluster_that_has_grown_is_rebuilt(hand: Growing) -> None:
    """A rebuild goes by the cluster's latest members, not by its founders or their earlier roles."""
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        hand.member("add", f"tcp://127.0.0.1:{ports(1)[0]}")
        hand.start(4)
        assert eventually(lambda: hand.parts()[4] == "voter"), hand.said(4)
        for node in (1, 2):
            hand.member("remove", str(node))
        r.put("x", "2", timeout=PATIENCE)
    hand.close()
    text = hand.file.read_text(encoding="utf-8").split("\n[node.4]")[0].replace("removed = true\n", "")
    new = hand.folder / "new" / "cluster.toml"
    new.parent.mkdir()
    new.write_text(text.replace("orders", "orders-2"), encoding="utf-8")
    shutil.copytree(hand.folder / "keys", new.parent / "keys")
    program, folders = hand.command("check", 1)[0], hand.folder / "data"

    def rebuild(*nodes: int) -> str:
        command = [program, "rebuild", str(new), *(str(folders / f"n{node}") for node in nodes), "--yes"]
        return subprocess.run(command, capture_output=True, text=True, check=False).stdout

    assert "There were 2 nodes" in rebuild(1, 2)
    shutil.rmtree(new.parent / "data")
    assert "No acknowledged write is lost" in rebuild(3, 4)
    hand.file = new
    for node in (1, 2, 3):
        (hand.folder / f"old{node}" / "cluster.toml").write_text(
            new.read_text(encoding="utf-8").replace(
                "[cluster]\n", f'[cluster]\ndata = "{new.parent}/data"\n'
            ),
            encoding="utf-8",
        )
        hand.start(node)
    with q.connect(new, key=new.parent / "keys" / "alice.key") as r:
        assert r.get("x", timeout=PATIENCE) == "2"
        assert r.members == {1: "voter", 2: "voter", 3: "voter"}


@pytest.mark.slow
def test_what_makes_no_sense_is_refused_with_the_reason(hand: Growing) -> None:
    with hand.connect() as r:
        r.wait_leader(PATIENCE)
    taken = hand.file.read_text(encoding="utf-8").split('endpoint = "')[1].split('"')[0]
    assert "the same endpoint" in hand.member("add", taken, code=2)
    assert "is no address" in hand.member("add", "10.0.0.4", code=2)
    assert "n9 " in hand.member("remove", "9", code=2)
    assert "[node.4]" not in hand.file.read_text(encoding="utf-8")
    hand.member("remove", "3")
    hand.member("remove", "2")
    assert "no voter would be left" in hand.member("remove", "1", code=2)
    assert "[node.4]" not in hand.file.read_text(encoding="utf-8")
    assert hand.parts() == {1: "voter"}
    with pytest.raises(q.UnsupportedError, match="quorate member"), hand.connect() as r:
        r.remove(1)


@pytest.mark.slow
def test_numbers_go_on_where_all_places_were_had(hand: Growing) -> None:
    """n300 has the place that n44 would have had, and n65 that of n1: each is as good a member as any."""

    def add(node: int) -> None:
        said = hand.member("add", f"tcp://127.0.0.1:{ports(1)[0]}", "--id", str(node))
        assert said.startswith(f"n{node} is a member") and f"--id {node}" in said
        hand.start(node)
        assert eventually(lambda: hand.parts()[node] == "voter"), hand.said(node)

    def refused(node: int) -> str:
        return hand.member("add", "tcp://10.0.0.4:7001", "--id", str(node), code=2)

    assert "is not an option of member" in refused(0) and "is not an option of member" in refused(32768)
    with hand.connect() as r:
        r.put("x", "1", timeout=PATIENCE)
        assert "n65 would take the place of n1, which is a member: remove that node first" in refused(65)
        add(300)
        hand.kill(300)
        assert eventually(lambda: not r.status().nodes[3].up)
        r.put("x", "2", timeout=PATIENCE)
        hand.start(300)
        assert eventually(lambda: r.status().nodes[3].up)
        assert transfer(r, 300) == r.leader
        assert r.status().headline.startswith("n300 leads")
        assert r.node(300).role == "leader" and r.log(300)[-1]["index"] > 0
        assert set(re.findall(r'node="(\d+)"', page(r.status().nodes[3].metrics_port))) == {"300"}
        r.pause(300)
        assert eventually(lambda: r.status().nodes[3].paused and r.leader not in {300, None})
        r.resume(300)
        hand.member("remove", "1")
        add(65)
        hand.member("remove", "300")
        assert eventually(lambda: "n300 was removed from orders: stop it" in hand.said(300))
        for gone in (300, 44, 1):
            assert "ids are not reused: the next one is n301" in refused(gone)
        r.put("x", "3", timeout=PATIENCE)
        assert r.members == hand.parts() == {2: "voter", 3: "voter", 65: "voter"}
    for node in (2, 3, 65):
        assert hand.kill(node, 15) == 0, hand.said(node)
    for node in (65, 3):
        hand.start(node)
    with hand.connect() as r:
        assert r.get("x", timeout=PATIENCE) == "3"
