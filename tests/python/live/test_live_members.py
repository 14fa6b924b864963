"""Live clusters whose members come and go: under load and kill -9, and in a folder that is used again."""

from __future__ import annotations

import os
import signal
from pathlib import Path

import pytest
import quorate as q
from live_support import PATIENCE, STEADY, PatientCluster
from sizes import cases


def live(transport: str, **options: object) -> q.Cluster:
    """A live cluster with room to grow, or a skip where the build has none."""
    settings = {"nodes": 3, "spares": 4, "runtime": "live", "transport": transport, **STEADY, **options}
    try:
        return PatientCluster("raft", **settings)
    except q.UnsupportedError as error:
        pytest.skip(str(error))


def kill(c: q.Cluster, node: int) -> None:
    """Kills a process as an operator or the kernel would. A thread is crashed by a fault instead."""
    pid = c.status().nodes[node - 1].pid
    if not pid:
        c.crash(node)
        return
    os.kill(pid, signal.SIGKILL)
    c.run_until(lambda c: not c.status().nodes[node - 1].up, timeout=PATIENCE, every=0.001)


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["tcp"], ["inproc"]))
def test_three_grow_to_five_and_shrink_to_three_under_load_and_kills(transport: str) -> None:
    """Then all restart one by one; every write that was acknowledged is there."""
    written: list[str] = []

    with live(transport, timeout=PATIENCE) as c:
        kv = c.client()

        def write() -> None:
            written.append(f"write {len(written)}")
            kv.put(written[-1], "x")

        c.wait_leader()
        c.load(q.Workload(clients=3, operations=0, keys=32), wait=False)
        write()
        assert [c.add(), c.add()] == [4, 5]
        write()
        victim = next(n for n in c.nodes if n != c.leader)
        kill(c, victim)
        c.promote(4, 5, timeout=PATIENCE)
        write()
        c.restart(victim)
        assert set(c.members.values()) == {"voter"} and len(c.members) == 5
        kill(c, c.wait_leader())
        write()
        for node in (n.node for n in c.status().nodes if not n.up):
            c.restart(node)
        c.wait_leader()
        c.remove(1, 2, timeout=PATIENCE)
        write()
        assert c.members == {3: "voter", 4: "voter", 5: "voter"}
        for node in (3, 4, 5):
            kill(c, node)
            write()
            c.restart(node)
            write()
        c.stop_load()
        c.run_until("idle")
        assert all(kv.get(key) == "x" for key in written)
        assert c.members == {3: "voter", 4: "voter", 5: "voter"}
        assert c.check().ok


@pytest.mark.slow
def test_a_later_cluster_has_the_members_that_the_folder_has(tmp_path: Path) -> None:
    """That includes added members. A cluster that would lack one is refused: it could lose acknowledged
    writes.
    """
    folder = {"disk": "folder", "data": str(tmp_path / "data")}
    with live("inproc", spares=3, **folder) as c:
        c.wait_leader()
        c.add()
        c.promote(4)
        c.remove(1)
        c.client().put("x", "1")
    with live("tcp", spares=2, **folder) as c:
        c.wait_leader()
        assert c.nodes == [1, 2, 3, 4] and c.members == {2: "voter", 3: "voter", 4: "voter"}
        assert c.client().get("x") == "1"
        assert c.add() == 5
        assert c.check().ok
    for wrong in ({"spares": 0}, {"nodes": 4}, {"spares": 1}):
        with pytest.raises(q.ArgumentError, match="use nodes=3, and at least spares=2"):
            live("inproc", **folder, **wrong)


@pytest.mark.slow(but=["inproc"])
@pytest.mark.parametrize("transport", ["inproc", "ipc"])
def test_one_that_cannot_start_is_a_member_that_is_down(transport: str, tmp_path: Path) -> None:
    with live(transport, disk="folder", data=str(tmp_path)) as c:
        c.wait_leader()
        (tmp_path / "n4").write_text("not a directory")
        with pytest.raises(q.NodeDownError, match=r"n4 was added but could not start: .*Not a directory"):
            c.add()
        c.run_until("settled")
        assert c.members[4] == "learner" and not c.status().nodes[3].up
        (tmp_path / "n4").unlink()
        c.restart(4)
        c.run_until("applied >= 1")  # on a busy machine its process starts slowly
        c.promote(4)
        assert c.members[4] == "voter" and c.check().ok
