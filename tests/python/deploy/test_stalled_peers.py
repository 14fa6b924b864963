"""A node that starts while its peers accept connections but do not answer, as when their disks hang."""

import ctypes
import shutil
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from pathlib import Path

import pytest
from live_support import ByHand, eventually

PTRACE_SEIZE, PTRACE_INTERRUPT = 0x4206, 0x4207


def stall(pid: int) -> None:
    """Stops the threads that answer, until the calling thread ends. Handshakes go on."""
    ptrace = ctypes.CDLL(None).ptrace
    ptrace.argtypes = [ctypes.c_long] * 4
    for thread in Path(f"/proc/{pid}/task").iterdir():
        if not (thread / "comm").read_text(encoding="utf-8").startswith(("ZMQ", "qrt-auth")):
            for request in (PTRACE_SEIZE, PTRACE_INTERRUPT):
                if ptrace(request, int(thread.name), 0, 0):
                    pytest.skip("this system does not allow ptrace")


@pytest.mark.slow
@pytest.mark.parametrize("data", ["lost", "old"])
def test_a_node_waits_for_stalled_peers_and_starts_when_they_resume(tmp_path: Path, data: str) -> None:
    """Without their answers it would take part with an old directory, or with an old incarnation."""

    def all_serve() -> bool:
        assert hand.running[3].poll() is None, hand.said(3)
        nodes = r.status().nodes
        return all(n.up and n.pid == hand.running[n.node].pid and n.role != "recovering" for n in nodes)

    with closing(ByHand(tmp_path)) as hand, hand.connect() as r:
        r.put("k", "v")
        assert eventually(all_serve)
        hand.kill(3)
        if data == "lost":
            shutil.rmtree(tmp_path / "data/n3")
        else:  # it has never heard a peer's start, as in a directory of 0.1.0
            (tmp_path / "data/n3/member").unlink()
        with ThreadPoolExecutor(1) as tracer:
            for node in (1, 2):
                tracer.submit(stall, hand.running[node].pid).result()
            hand.start(3, *(["--lost-data"] if data == "lost" else []))
            assert eventually(lambda: "n1: it does not answer, though it is connected" in hand.said(3))
            assert not r.node(3).up
        assert eventually(all_serve)
        assert r.status().nodes[2].restarts == 1
        assert data == "lost" or "its data directory is an old copy" in hand.said(3)
