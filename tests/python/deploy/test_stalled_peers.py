"""A node that starts while its peers accept connections but do not answer, as when their disks hang."""

import ctypes
import shutil
import time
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
def test_a_node_without_data_waits_for_stalled_peers(tmp_path: Path) -> None:
    """Without their answers it would take an old incarnation, and then end as a superseded process."""

    def all_serve() -> bool:
        assert hand.running[3].poll() is None, hand.said(3)
        nodes = r.status().nodes
        return all(n.up and n.pid == hand.running[n.node].pid and n.role != "recovering" for n in nodes)

    with closing(ByHand(tmp_path)) as hand, hand.connect() as r:
        r.put("k", "v")
        assert eventually(all_serve)
        hand.kill(3)
        shutil.rmtree(tmp_path / "data" / "n3")
        with ThreadPoolExecutor(1) as tracer:
            for node in (1, 2):
                tracer.submit(stall, hand.running[node].pid).result()
            hand.start(3, "--lost-data")
            time.sleep(3)  # longer than it waits for a peer of 0.1.0
        assert eventually(all_serve)
        assert r.status().nodes[2].restarts == 1
