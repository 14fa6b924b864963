"""A backup whose snapshot fails leaves the cluster serving."""

from contextlib import closing
from pathlib import Path

import pytest
import quorate as q
from coded_nodes import Coded, python
from machines_by_hand import Served

pytestmark = pytest.mark.slow


class Unsavable(Served):
    machine = "Unsavable"


class SlowlyUnsavable(Served):
    machine = "SlowlyUnsavable"


@pytest.mark.parametrize(("kind", "protocol"), [(Unsavable, "raft"), (SlowlyUnsavable, "multi-paxos")])
def test_the_leader_refuses_and_keeps_running(tmp_path: Path, kind, protocol):
    more = (f'protocol = "{protocol}"', "[options]", 'election_timeout = "1s"')
    with closing(kind(tmp_path, more=more)) as hand, hand.connect() as r:
        r.client().call("5")
        with pytest.raises(q.ScriptError, match=r"no backup was made.*it cannot save"):
            r.backup(tmp_path / "backup")
        assert r.client().call("6") == b"11"
        assert all(node.poll() is None for node in hand.running.values())


def test_no_second_node_is_asked_after_a_snapshot_has_ended_a_process(tmp_path: Path):
    """The machine is too large for digests, so only the backup calls snapshot() again."""
    body = "def snapshot(self): return os._exit(1) if self.state == b'end' else bytes(5 << 20)"
    with Coded(tmp_path, python("pass", "self.state = command", "1", "import os", body), nodes=3) as nodes:
        nodes.call("begin")
        nodes.tool("wait")
        nodes.call("end")
        with pytest.raises(q.NodeDownError, match=r"snapshot\(\) has probably failed"):
            nodes.backup()
        nodes.call("more")
        assert sum(node.poll() is None for node in nodes.running.values()) == 2


def slow_snapshot(result):
    """Its snapshot() takes longer than a client waits for other answers. It is too large for digests."""
    body = f"""def restore(self, data): self.state = data.strip()
 def snapshot(self):
  if self.state != b'slow': return b' ' * (5 << 20) + self.state
  time.sleep(4.5)
  return {result}"""
    return python("self.state = b''", "self.state = command", "self.state.decode()", "import time", body)


def test_a_backup_waits_for_a_slow_snapshot(tmp_path: Path):
    with Coded(tmp_path, slow_snapshot("self.state"), nodes=3) as nodes:
        nodes.call("begin")
        nodes.tool("wait")
        nodes.call("slow")
        nodes.backup()
        nodes.code = nodes.code.replace("time.sleep(4.5)", "")
        nodes.restore("backup")
        assert nodes.ask() == "slow"


def test_a_backup_tells_why_a_slow_snapshot_has_failed(tmp_path: Path):
    with Coded(tmp_path, slow_snapshot("1 / 0"), nodes=3) as nodes:
        nodes.call("begin")
        nodes.tool("wait")
        nodes.call("slow")
        with pytest.raises(q.ScriptError, match=r"no backup was made.*ZeroDivisionError"):
            nodes.backup()
        assert all(node.poll() is None for node in nodes.running.values())
