"""Commands with which people keep a cluster of nodes by hand running."""

from __future__ import annotations

import json
import shutil
import subprocess
import threading
from collections.abc import Iterator
from pathlib import Path

import pytest
import quorate as q
from commands import said
from live_support import PATIENCE, ByHand, by_hand, eventually, ports
from quorate.remote import node_command


@pytest.fixture
def hand(tmp_path: Path) -> Iterator[ByHand]:
    for made in by_hand(tmp_path):
        with made.connect() as r:
            r.put("x", "1", timeout=PATIENCE)
        yield made


@pytest.mark.slow
def test_health_of_full_disks(hand: ByHand) -> None:
    """One full disk does no harm. If all are full, reads are answered and writes are not."""
    with hand.connect() as r:
        follower = r.wait_leader(PATIENCE) % 3 + 1
        r.fill_disk(follower)
        assert eventually(lambda: r.status().nodes[follower - 1].disk["full"])
        assert r.status().writable and said(hand, "health")[0] == 0
        r.fill_disk("all")
        assert eventually(lambda: not r.status().writable)
        assert r.status().ready
    code, out, err = said(hand, "health")
    assert (code, out) == (1, b"") and "the disks of n1, n2, n3 are full by an injected fault" in err
    assert not json.loads(said(hand, "health", "--json")[1])["ready"]
    said(hand, "fault", '{"do": "free"}')
    assert eventually(lambda: said(hand, "health")[0] == 0)


@pytest.mark.slow
def test_a_wait_ends_when_another_cluster_has_taken_the_addresses(hand: ByHand) -> None:
    with hand.connect() as r:
        waiting = r.client().start_wait("x", since=r.wait("x").index)
        hand.close()
        renamed = hand.file.read_text(encoding="utf-8").replace('"orders"', '"restored"')
        hand.file.write_text(renamed, encoding="utf-8")
        for node in (1, 2, 3):
            hand.start(node)
        for call in (waiting.result, lambda: r.lock("leader", timeout=PATIENCE)):
            with pytest.raises(q.DeniedError, match="another cluster; connect with the new cluster file"):
                call()
        with pytest.raises((q.FailedError, q.UnknownOutcome)):  # other calls end at their timeout
            r.get("x", timeout=0.2)


@pytest.mark.slow
def test_a_rolling_restart(hand: ByHand) -> None:
    """`stop` returns when the process has ended, and `wait` when the next node can be stopped."""
    for node in (1, 2, 3):
        assert said(hand, "stop", "--id", str(node))[0] == 0
        code, _, err = said(hand, "wait", "--timeout", "0.1")
        assert code == 4 and f"n{node} is down: it does not answer: no process listens" in err
        before = hand.running[node]
        hand.start(node)
        code, out, err = said(hand, "wait", "--timeout", str(PATIENCE))
        assert code == 0 and b"all 3 members have caught up" in out, err + hand.said(node)
        assert before.wait(PATIENCE) == 0
    found = json.loads(said(hand, "wait", "--json")[1])
    assert found["members"] == 3 and found["leader"] in (1, 2, 3)
    assert said(hand, "wait", "--timeout", "no")[0] == 2


@pytest.mark.slow
def test_members_without_a_leader(hand: ByHand) -> None:
    """Members can be listed while any node answers. A change fails with exit code 4, because the command
    itself was valid.
    """
    hand.kill(1)
    hand.kill(2)
    with hand.connect() as r:
        assert eventually(lambda: not r.status().leader)
    code, out, err = said(hand, "member", "list", "--json")
    assert code == 0 and "what the nodes that answer know" in err
    members = [(n["node"], n["part"], n["up"], n["leads"]) for n in json.loads(out)]
    assert members == [(1, "voter", False, False), (2, "voter", False, False), (3, "voter", True, False)]
    code, _, err = said(hand, "member", "remove", "1", "--timeout", "0.5")
    assert code == 4 and "2 are needed" in err
    hand.kill(3)
    code, _, err = said(hand, "member", "list")
    assert code == 4 and "0 of 3 nodes answer" in err


@pytest.mark.slow
def test_a_majority_of_those_that_were_added(hand: ByHand) -> None:
    """A client that reaches no node counts the members that the cluster file lists."""
    text = hand.file.read_text(encoding="utf-8")
    for node, port in zip((4, 5), ports(2), strict=True):
        text += f'[node.{node}]\nendpoint = "tcp://127.0.0.1:{port}"\nadded = true\n'
    hand.close()
    hand.file.write_text(text, encoding="utf-8")
    q.keygen(hand.file)
    with hand.connect() as r:
        assert "0 of 5 nodes answer, 3 are needed" in r.status().reason


@pytest.mark.slow
def test_two_admins_add_members_at_once(hand: ByHand) -> None:
    """The admins work in one folder, and then in two. The second waits until the first one's node runs. Each
    new node gets its own number and key.
    """

    added: list[int] = []
    wrong: list[str] = []

    def add(folder: Path, port: int, *options: str) -> None:
        words = ["member", "add", f"tcp://127.0.0.1:{port}", "--timeout", str(PATIENCE), *options]
        where = ["--config", str(folder / "cluster.toml"), "--key", str(folder / "keys/alice.key")]
        code, out, err = said(hand, *words, *where)
        wrong.extend([err] if code else [])
        if code == 0:
            node = int(out.split()[0][1:])
            added.append(node)
            started = node_command("run", folder / "cluster.toml", node)
            hand.running[node] = subprocess.Popen(started, stderr=subprocess.DEVNULL)

    other = hand.folder / "other"
    with hand.connect() as r:
        for second in (hand.folder, other):
            shutil.copytree(hand.folder / "keys", other / "keys", dirs_exist_ok=True)
            shutil.copy(hand.file, other)
            threads = [
                threading.Thread(target=add, args=place)
                for place in zip((hand.folder, second), ports(2), strict=True)
            ]
            for thread in threads:
                thread.start()
            for thread in threads:
                thread.join()
            assert not wrong
            assert len(set(added)) == len(added)
            assert eventually(lambda: all(r.members.get(node) == "voter" for node in added))
    add(hand.folder, ports(1)[0], "--id", "30")
    assert added[-1] == 30


@pytest.mark.slow
def test_a_removed_member_is_stopped_on_its_host(hand: ByHand) -> None:
    """No client is connected to it any more, and the commands say so."""
    for _ in range(2):
        code, out, _ = said(hand, "member", "remove", "3")
        assert (code, out) == (0, b"n3 is no longer a member: stop its process on its host\n")
    code, _, err = said(hand, "stop", "--id", "3")
    assert (code, err) == (4, "quorate: n3 was removed from the cluster: stop its process on its host\n")
    code, _, err = said(hand, "member", "add")
    assert code == 2 and "'add' needs the address of the new node" in err


@pytest.mark.slow
def test_injected_faults_are_shown(hand: ByHand) -> None:
    """The status and the log show which faults are active, since when, and how to end them."""
    with hand.connect() as r:

        def shows(words: str) -> bool:
            return eventually(lambda: words in str(r.status()))

        r.fault("delay", delay="5ms")
        assert shows('injected faults on n1, n2, n3: {"do": "delay", "delay": 0.005} since 20')
        assert 'until `quorate fault \'{"do": "heal"}\'`' in str(r.status())
        assert "faults are injected" in r.status().headline
        assert 'n1 injected faults: {"do": "delay"' in hand.said(1)
        r.heal()
        assert eventually(lambda: "injected" not in str(r.status()))
        assert "no injected fault is left" in hand.said(1)
        r.fault("slow", node=2, delay="1ms", for_="1h")
        assert shows('injected faults on n2: {"do": "slow", "node": 2, "delay": 0.001} since 20')
        assert "UTC, until 20" in r.status().nodes[1].injected and not r.status().nodes[0].injected
        r.slow(2, 0)
        r.pause(2)
        assert shows("""until `quorate fault '{"do": "resume", "node": 2}'`""")
        r.resume(2)
        r.apply(q.Plan().every("1h", "pause", node="leader", for_="1s"))
        assert shows("""a plan has more to come, until `quorate fault '{"do": "cancel"}'`""")
        r.cancel()
        assert eventually(lambda: "injected" not in str(r.status()))
        r.crash(3)
        assert shows('n3 is down: an injected fault: {"do": "crash", "node": 3, "disk": "unsynced"} since 20')
        r.restart(3)
        assert eventually(lambda: "injected" not in str(r.status()))
