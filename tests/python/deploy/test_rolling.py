"""`quorate wait` approves a rolling restart if the data agrees, or says what it could not compare."""

import json
import shutil
import signal
from contextlib import closing

import pytest
from coded_nodes import Coded, lua, python
from live_support import PATIENCE, ByHand, eventually, ports
from rolling import OPTIONS, loads, machines, roll, source_of, tool, wait

pytestmark = pytest.mark.slow
APPROVED = "the next node can be restarted\n"
UNCOMPARED = "not all their data was compared"


@loads
@pytest.mark.parametrize("protocol", ["raft", "multi-paxos"])
def test_kv_passes_each_step(tmp_path, protocol, busy):
    more = (f'protocol = "{protocol}"', "[options]", "snapshot_keep = 0", *OPTIONS)
    with closing(ByHand(tmp_path, more=more)) as hand:
        texts = roll(hand, None, busy)
    assert all(text.endswith(APPROVED) for text in texts), texts


@loads
@machines
def test_a_correct_machine_passes_each_step(tmp_path, machine, busy):
    with Coded(tmp_path, source_of(machine), nodes=3, options=OPTIONS) as nodes:
        texts = roll(nodes, machine, busy)
    assert not any("; but" in text for text in texts), texts


@pytest.mark.parametrize(
    ("protocol", "option"),
    [("primary-backup", ""), ("primary-backup", 'mode = "async"'), ("chain-replication", "")],
)
def test_other_protocols_get_no_caveat(tmp_path, protocol, option):
    more = (f'protocol = "{protocol}"', "[options]", option)
    with closing(ByHand(tmp_path, more=more)) as hand, hand.connect() as r:
        assert wait(hand)[1].endswith(APPROVED)
        r.propose("one", timeout=PATIENCE)
        assert wait(hand)[1].endswith(APPROVED)


def tickets(language, restored):
    if language == "python":
        code = python("self.n = 0", "self.n += 1", "self.n") + "\n def snapshot(self): return str(self.n)"
        return f"{code}\n def restore(self, data): self.n = int(data) * {restored}"
    methods = f"""self.n = 0
        function self:snapshot() return tostring(self.n) end
        function self:restore(data) self.n = tonumber(data) * {restored} end"""
    return lua(methods, "self.n = self.n + 1", "self.n")


def follower_of(nodes):
    assert wait(nodes)[0] == 0
    with nodes.connect() as r:
        return r.wait_leader(PATIENCE) % 3 + 1


def is_refused_for(nodes, reason):
    code, text = wait(nodes, 1)
    assert code == 4, text
    return reason in text


@pytest.mark.parametrize(
    ("protocol", "language"), [("raft", "python"), ("multi-paxos", "python"), ("raft", "lua")]
)
def test_a_wrong_restore_ends_the_loop_at_the_first_node(tmp_path, protocol, language):
    """No entry follows the snapshot. That snapshot is intact, so the node returns with the old code."""
    nodes = Coded.__new__(Coded)
    nodes.code, nodes.language, nodes.old = tickets(language, 1), language, set()
    ByHand.__init__(nodes, tmp_path, 3, (f'protocol = "{protocol}"', "[options]", *OPTIONS))
    with nodes:
        nodes.call(*range(20))
        follower = follower_of(nodes)
        nodes.restart(follower, code=tickets(language, 0))
        assert eventually(lambda: is_refused_for(nodes, "start the old code"))
        nodes.restart(follower)
        assert eventually(lambda: is_refused_for(nodes, "start the old code"))
        nodes.restart(follower, code=tickets(language, 1))
        code, text = wait(nodes)
        assert code == 0 and text.endswith(APPROVED), text
        with nodes.connect() as r:
            assert r.value(follower) == "20"


def test_other_bytes_for_equal_data_stop_no_node_of_a_quiet_cluster(tmp_path):
    padded = tickets("python", 1).replace("str(self.n)\n def restore", "f' {self.n}'\n def restore")
    with Coded(tmp_path, tickets("python", 1), nodes=3, options=OPTIONS) as nodes:
        nodes.call(*range(20))
        follower = follower_of(nodes)
        nodes.restart(follower, code=padded)
        assert eventually(lambda: is_refused_for(nodes, "its data differs"))
        assert "stops" not in nodes.said(follower)
        nodes.restart(code=padded)
        assert nodes.tool("wait").endswith(APPROVED)


def test_wait_compares_nodes_with_many_sessions(tmp_path):
    """With 100 sessions, they have no digest in common before index 1,024, unless they are asked for one."""
    with Coded(tmp_path, python("self.at = 0", "self.at = index", "self.at"), nodes=3) as nodes:
        with nodes.connect() as r:
            for _ in range(100):
                r.client().call("")
        assert nodes.tool("wait").endswith(APPROVED)


def large(fee):
    return python("self.n = 0", f"self.n += {fee}; self.ballast = 'x' * 5_000_000", "self.n")


def test_a_large_node_is_refused_if_only_its_replay_has_changed_data(tmp_path):
    with Coded(tmp_path, large(1), nodes=3) as nodes:
        nodes.call(1)
        nodes.tool("wait")  # a node learns its size when it hashes
        nodes.call(1)
        assert nodes.tool("wait").endswith(APPROVED)
        follower = follower_of(nodes)
        nodes.restart(follower, code=large(2))
        assert eventually(lambda: is_refused_for(nodes, "its data differs"))
        nodes.restart(follower, code=large(1))
        assert "replay" not in nodes.tool("wait")
        nodes.restart(code=large(2))
        assert "the replay of a log has changed data" in nodes.tool("wait")
        nodes.call(1)
        with nodes.connect() as r:
            r.checkpoint()
        for node in (1, 2, 3):  # each forgets its own replay
            nodes.restart(node)
            assert UNCOMPARED not in nodes.tool("wait")


def test_wait_says_that_two_kinds_of_snapshots_are_not_compared(tmp_path):
    with Coded(tmp_path, python("self.n = 0", "self.n += 1", "self.n"), nodes=3, options=OPTIONS) as nodes:
        nodes.call(1)
        nodes.restart(follower_of(nodes), code=tickets("python", 1))
        assert f"{UNCOMPARED}: only some nodes have a custom snapshot()" in nodes.tool("wait")


def test_commands_with_an_earlier_cluster_file_see_an_added_member(tmp_path):
    with closing(ByHand(tmp_path)) as hand:
        old = shutil.copy(hand.file, tmp_path / "old.toml")
        assert tool(hand.file, "member", "add", f"tcp://127.0.0.1:{ports(1)[0]}")[0] == 0
        hand.start(4)
        assert "all 4 members" in wait(hand)[1]
        for _ in range(20):
            members = json.loads(tool(old, "member", "list", "--json")[1])
            assert [member["up"] for member in members] == [True] * 4
        hand.kill(4, signal.SIGKILL)
        for _ in range(20):
            assert tool(old, "wait", "--timeout", "0.01")[0] == 4
