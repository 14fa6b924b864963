"""State machines of one's own in live clusters: killed, recovered, snapshotted, compared; and by hand."""

from __future__ import annotations

import signal
from pathlib import Path

import pytest
import quorate as q
from live_machines import Orders, Sum
from live_processes import pids, state
from live_support import PATIENCE, PatientCluster, eventually
from machines_by_hand import Served
from sizes import cases

try:
    q.Cluster("raft", runtime="live").close()
except q.UnsupportedError as error:  # a build without the live runtime
    pytest.skip(str(error), allow_module_level=True)


def live(transport: str = "ipc", **options: object) -> q.Cluster:
    return PatientCluster("raft", machine=Sum, runtime="live", transport=transport, **options)


@pytest.mark.slow
@pytest.mark.parametrize("transport", cases(["ipc"], ["tcp"]))
def test_a_machine_lives_dies_and_comes_back(transport: str):
    """Each command counts once, whichever node is killed. Snapshots restore a node that has lost
    everything.
    """
    with live(transport, snapshot_threshold=10, snapshot_keep=2) as c:
        client = c.client()
        for i in range(1, 61):
            if i == 20:
                old = c.wait_leader()
                pid = pids(c)[old - 1]
                c.crash(old)
                assert state(pid) == ""
            if i == 40:
                c.restart("all")
                c.crash("follower", disk="wiped")
                c.restart("all")
            assert int(client.call(str(i))) == i * (i + 1) // 2
        assert c.propose("100").answer == b"1930"
        assert client.call("", read=True) == b"1930 in 61"
        c.run_until(lambda c: len({n.applied for n in c.status().nodes}) == 1)
        assert c.check().verdict == "ok"


@pytest.mark.slow
def test_snapshots_keep_a_variable_of_the_class():
    with PatientCluster("raft", machine=Orders, runtime="live", transport="ipc", snapshot_threshold=10) as c:
        for count in range(1, 30):
            if count == 25:
                c.crash("all")
                c.restart("all")
            assert int(c.client().call("nail")) == count


@pytest.mark.slow
@pytest.mark.parametrize(
    ("command", "reason"), [("one", "ValueError: invalid literal for int()"), ("loop", "EndlessLoop")]
)
def test_what_a_machine_raises_is_its_nodes_crash(command: str, reason: str):
    """The reason is in the status, and the traceback in the cluster."""
    with live() as c:
        c.propose("1")
        with pytest.raises(q.OperatingError):
            c.propose(command, timeout=1)
        c.run_until(lambda c: any(not n.up for n in c.status().nodes))
        why = next(n.why_down for n in c.status().nodes if not n.up)
        assert why.startswith(f"apply() raised {reason}")
        assert "live_machines.py" in c.tracebacks[0] and "Traceback" in c.tracebacks[0]


@pytest.mark.slow
def test_a_machine_that_is_not_deterministic_is_noticed():
    """Two nodes that answer one command differently are a violation, with its place in the log."""
    with live() as c:
        index = c.propose("who").index
        c.run_until(f"applied >= {index}")
        c.run_until(lambda c: all(n.applied >= index for n in c.status().nodes))
        verdict = c.check()["state-machine-safety"]
        assert verdict.verdict == "violated", str(verdict)


def test_threads_are_not_for_python():
    """The refusal says what to do."""
    with pytest.raises(q.UnsupportedError, match='use transport="tcp" or "ipc"'):
        PatientCluster("raft", machine=Sum, runtime="live")


class Stuck(Served):
    """Its machine never comes back."""

    machine = "Stuck"


def is_pending(pid: int, number: int) -> bool:
    """Whether the process has not taken that signal yet."""
    mask = Path(f"/proc/{pid}/status").read_text(encoding="utf-8").split("ShdPnd:")[1].split()[0]
    return bool(int(mask, 16) >> (number - 1) & 1)


@pytest.mark.slow
def test_by_hand_a_second_ctrl_c_does_not_wait(tmp_path: Path):
    """The first Ctrl-C ends the node once its machine returns, which may be never. The second ends it at
    once.
    """
    hand = Stuck(tmp_path, nodes=1)
    try:
        with hand.connect() as r:
            r.client().start_call("1")
            assert eventually(lambda: "it waits" in hand.said(1))
            node = hand.running[1]
            node.send_signal(signal.SIGINT)
            # two pending signals would merge
            assert eventually(lambda: not is_pending(node.pid, signal.SIGINT))
            assert hand.kill(1, signal.SIGINT) == 128 + signal.SIGINT
    finally:
        hand.close()


@pytest.mark.slow
def test_by_hand_a_machine_is_served(tmp_path: Path):
    """It survives kill -9, a signal stops it, another machine is refused, replicas that differ are found."""
    hand = Served(tmp_path)
    try:
        with hand.connect() as r:
            r.wait_leader(PATIENCE)
            assert r.client().call("5", timeout=PATIENCE) == b"5"
            hand.kill(1)
            client = r.client()
            assert client.call("6", timeout=PATIENCE) == b"11"
            hand.machine = "Stuck"
            hand.start(1)
            assert hand.running.pop(1).wait(PATIENCE) == 1
            assert "machine = Stuck, but the data" in hand.said(1)
            hand.machine = "OtherSum"
            hand.start(1)
            assert eventually(lambda: r.status().nodes[0].up)
            assert client.call("", read=True, timeout=PATIENCE) == b"11 in 2"
            assert client.call("8", timeout=PATIENCE) == b"19"
            assert eventually(lambda: "differs from n" in r.status().nodes[0].why_down)
            assert hand.kill(2, signal.SIGTERM) == 0 and "stopped" in hand.said(2)
    finally:
        hand.close()


LAZY = None


class Lazy(q.StateMachine):
    state = 0

    def apply(self, index, command):
        global LAZY
        LAZY = LAZY or (n for n in range(99))
        self.state += 1
        return str(self.state)


@pytest.mark.slow
def test_a_live_node_with_a_changed_variable_serves_and_keeps_its_log(monkeypatch, capfd):
    monkeypatch.setenv("PYTHONWARNINGS", "error")
    options = {"transport": "ipc", "snapshot_threshold": 5, "snapshot_keep": 0}
    with PatientCluster("raft", machine=Lazy, runtime="live", **options) as c:
        client = c.client()
        assert [client.call("") for _ in range(12)][-1] == b"12"
        assert eventually(lambda: "keeps its log: the variable LAZY has changed" in capfd.readouterr().err)
