"""Captures of live nodes: however the nodes are killed, the replay reproduces each of their steps."""

from __future__ import annotations

import contextlib
import json
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
import quorate as q
from captures import live, whole
from commands import here, quorate
from live_support import PatientCluster
from sizes import cases


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["inproc", "tcp"], ["ipc"]))
def test_kills_and_pauses_replay(tmp_path: Path, transport: str) -> None:
    folder = tmp_path / "capture"
    with live(folder, transport) as c:
        leader = c.wait_leader()
        c.load(clients=4, operations=200)
        c.crash(leader)
        other = c.wait_leader(other_than=leader)
        c.restart(leader)
        c.load(clients=4, operations=100)
        c.pause(other)
        c.wait_leader(other_than=other)
        c.resume(other)
        c.crash(leader, disk="wiped")
        c.restart(leader)
        c.load(clients=4, operations=100)
        assert c.check().verdict == "ok"
        status = c.status().nodes[leader - 1]  # after two restarts, however little it has written since
        assert status.capture["bytes"] > 10000 and status.capture["lost"] == 0
    replayed = whole(folder, 5, 400)
    assert replayed.history["operations"] == 400 and "400 client operations: " in str(replayed)
    assert len(replayed.trace) == min(replayed.report["events"], 20000)
    assert set(replayed.trace.column("node")[-500:]) >= {1, 2, 3}
    other = q.replay(folder, bug="vote-before-sync")
    assert other.verdict == "differs" and "vote" in other.differs["input"], str(other)
    shown = other.differs["node"], round(other.differs["time"] * 1e9)
    last = other.trace.column("node")[-1], other.trace.column("time")[-1]
    assert shown == last and "<svg" in other.trace.svg()
    assert f"the first step that differs: n{other.differs['node']}" in str(other)


@pytest.mark.slow
def test_a_majority_killed_from_outside(tmp_path: Path) -> None:
    """All nodes except one die at once, in the middle of whatever they do."""
    folder = tmp_path / "capture"
    with live(folder) as c:
        c.wait_leader()
        for _ in range(3):
            c.load(clients=4, operations=300, wait=False)
            wanted = c.load_report().ok + 50  # somewhere in it
            c.run_until(lambda c, wanted=wanted: c.load_report().ok >= wanted)
            for node in c.status().nodes[:2]:
                os.kill(node.pid, signal.SIGKILL)
            c.run_until(lambda c: not any(n.up for n in c.status().nodes[:2]))
            c.restart(1)
            c.restart(2)
            c.wait_leader()
        assert c.check().verdict == "ok"
    whole(folder, 9, 150)


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["tcp"], ["inproc"]))
def test_checkpoints_and_kills_replay(tmp_path: Path, transport: str) -> None:
    """A thread saves checkpoints every few entries, and lagging nodes get snapshots. The replay reproduces
    when each became durable, whether a kill came before or after that.
    """
    folder = tmp_path / "capture"
    options = {"snapshot_threshold": 12, "snapshot_keep": 4, "disk": "folder", "data": str(tmp_path / "data")}
    with live(folder, transport, **options) as c:
        c.wait_leader()
        for turn in range(6):
            victim = turn % 3 + 1
            c.crash(victim)
            c.load(clients=4, operations=100)
            c.restart(victim)
            c.load(clients=4, operations=60)
        assert c.check().verdict == "ok"
    replayed = whole(folder, 9, 960)
    kinds = {name: number for number, name in replayed.trace.kinds.items()}
    seen = replayed.trace.column("kind").tolist()
    assert seen.count(kinds["checkpoint"]) > 20 and seen.count(kinds["restore"]) > 0


def test_the_command_line(tmp_path: Path) -> None:
    """Exit code 0: all steps match; 4: a step differs; 3: a part is missing. The output says which."""
    folder = tmp_path / "capture"
    with live(folder) as c:
        c.wait_leader()
        c.load(clients=4, operations=100)
    replayed = whole(folder, 3, 100)
    again = quorate("replay", folder, "--json")
    assert again.returncode == 0 and json.loads(again.stdout)["hash"] == replayed.hash
    differs = here("replay", folder, "--bug", "vote-before-sync")
    assert differs.returncode == 4 and "the first step that differs: n" in differs.stdout
    shown = here("replay", folder)
    assert shown.returncode == 0 and "n1 incarnation 1" in shown.stdout
    lines = here("replay", folder, "--last", 5, "--id", 2, "--picture", tmp_path / "it.svg")
    assert lines.returncode == 0 and all(" n2 " in line for line in lines.stdout.splitlines()[:5]), lines
    assert "<svg" in (tmp_path / "it.svg").read_text(encoding="utf-8")
    assert json.loads(here("replay", folder, "--last", 3, "--json").stdout)["last"]
    assert len(q.replay(folder, record=7).trace) == 7
    first = next(folder.glob("n2-*.capture"))
    first.write_bytes(first.read_bytes()[:2000])
    cut = here("replay", folder)
    assert cut.returncode == 3 and f"n2: {first.name}, byte " in cut.stdout
    assert "; 1 gap in the capture" in cut.stdout
    for wrong, why in ((("--last", 0), "from 1 on, not 0"), (("--last", 1, "--id", 9), "nodes are 1 to 3")):
        refused = here("replay", folder, *wrong)
        assert refused.returncode == 2 and why in refused.stderr
    clients = folder / "clients-000001.capture"
    clients.write_bytes(clients.read_bytes()[:9000])
    ended = q.replay(folder)
    assert ended.verdicts["linearizability"] == "unknown" and not ended.history["whole"]
    assert 0 < ended.history["operations"] < 100
    assert f"the history ends after them: {clients.name}, byte " in str(ended)
    first.unlink()
    none = q.replay(folder)
    assert none.verdict == "unknown" and none.report["judged_until"] == 0
    assert "could be replayed: one of them could not be replayed at all" in str(none)


def test_what_cannot_be_captured(tmp_path: Path) -> None:
    """A folder holds one capture; a protocol of the user's own is refused; bug= is for captures."""
    q.Cluster(capture=str(tmp_path)).close()
    with pytest.raises(q.ArgumentError, match="already contains a capture"):
        q.Cluster(capture=str(tmp_path))

    class Own(q.Node):
        pass

    with pytest.raises(q.UnsupportedError, match="cannot be captured"):
        q.Cluster(Own, capture=str(tmp_path / "own"))
    with pytest.raises(q.ArgumentError, match="captures"):
        q.replay("{}", bug="even-quorum")
    with pytest.raises(q.NotFoundError, match="is not a capture"):
        q.replay(tmp_path.parent)


@pytest.mark.slow
def test_a_capture_that_stops_is_said(tmp_path: Path) -> None:
    """When budgets are used up, nodes and clients go on. Log, status and replay say what is missing."""
    folder, log = tmp_path / "capture", tmp_path / "log"
    with live(folder, "inproc", capture_size="8MiB", log=f"warn:{log}", metrics=0, disk="memory") as c:
        c.wait_leader()
        said = False
        for _ in range(20):
            c.load(clients=8, operations=20000)
            said = log.exists() and "clients' history stops: its limit" in log.read_text(encoding="utf-8")
            if said:
                break
        assert said
        c.client().put("x", "1")
        while not c.status().nodes[0].capture["lost"]:  # a follower's inputs are larger and fewer
            c.load(clients=8, operations=5000)
        c.run_until(
            lambda _: " n1 its capture stops: its limit" in log.read_text(encoding="utf-8"), every=0.05
        )
    replayed = q.replay(folder)
    assert replayed.verdict == "unknown" and replayed.verdicts["linearizability"] == "unknown"
    assert replayed.history["operations"] > 10000 and not replayed.history["whole"]
    assert "the history ends after them: clients-" in str(replayed)
    assert log.read_text(encoding="utf-8").count("clients' history stops") == 1


OWNER = """
import os, signal, sys
import quorate as q
c = q.Cluster("raft", nodes=3, runtime="live", transport="tcp", capture=sys.argv[1], election_timeout="150ms")
c.wait_leader()
c.load(clients=4, operations=100)
c.crash(1)
os.kill(os.getpid(), signal.SIGKILL)
"""


@pytest.mark.slow
def test_a_killed_owner_leaves_a_capture(tmp_path: Path) -> None:
    """Killing the owner kills every node at once, and the files are never closed. Their contents still
    replay.
    """
    folder = tmp_path / "capture"
    done = subprocess.run([sys.executable, "-c", OWNER, str(folder)], timeout=600)
    assert done.returncode == -signal.SIGKILL
    whole(folder, 3, 100)


@pytest.mark.slow
@pytest.mark.parametrize("protocol", ["paxos", "2pc", "primary-backup"])
def test_other_protocols_replay_live(tmp_path: Path, protocol: str) -> None:
    """Timers, detectors, refusals, a crash and a restart of a protocol that is not Raft."""
    with PatientCluster(
        protocol, nodes=3, runtime="live", transport="ipc", capture=str(tmp_path / "it"), detector="timeout"
    ) as c:
        for step in range(4):
            with contextlib.suppress(q.QuorateError):
                c.propose(f"x{step}", timeout=0.2)
            if step == 1:
                c.crash(2)
            if step == 2:
                c.restart(2)
        c.run(0.1)
    whole(tmp_path / "it", 4)


@pytest.mark.slow
def test_a_captured_soak_replays(tmp_path: Path) -> None:
    """Kills of one and of a majority, pauses, cuts, loss and corrupt frames, by the users' command."""
    sized = ("--rounds", "4", "--nodes", "3", "--clients", "4")
    done = quorate("soak", *sized, "--capture", tmp_path / "it", "--json")
    assert done.returncode == 0, done.stdout
    replayed = json.loads(done.stdout)["replay"]
    assert replayed["verdict"] == "ok" and replayed["matched"] > 500
    assert replayed["history"]["whole"] and replayed["history"]["operations"] > 100


def test_stale_reads_are_captured_as_such(tmp_path):
    """Stale reads are no violation, live or replayed."""
    with PatientCluster("raft", nodes=3, runtime="live", capture=str(tmp_path / "run")) as c:
        c.wait_leader()
        c.load(clients=6, operations=1000, keys=2, read={"stale": 1, "linearizable": 1})
        assert c.check().ok
    assert q.replay(tmp_path / "run").verdicts["linearizability"] == "ok"
