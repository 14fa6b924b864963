"""Nodes by hand with a machine that is slow to hash, with too much input, and with a damaged checkpoint."""

import os
import signal
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import pytest
import quorate as q
from coded_nodes import EARLIER, Coded, lua, python, with_0_11
from commands import said
from live_support import ByHand, eventually
from lua_support import lua_environment

pytestmark = pytest.mark.slow

# A command says how many objects the machine holds. A query returns the node's processor time.
PYTHON = """
import fractions, sys, time, quorate as q
class Many(q.StateMachine):
    def apply(self, index, command):
        if command != b"same":
            self.state = [{fractions.Fraction(i)} for i in range(int(command))]
    def query(self, command):
        return f"{time.thread_time()} {len(self.state)}"
q.serve(sys.argv[1], int(sys.argv[2]), machine=Many)
"""
LUA = """
local Many, Item = { state = {} }, {}
function Many:apply(_, command)
   if command == "same" then return end
   self.state = {}
   for i = 1, tonumber(command) do self.state[i] = setmetatable({ i }, Item) end
end
function Many:query() return os.clock() .. " " .. #self.state end
assert(require "quorate".serve(arg[1], math.tointeger(arg[2]), { machine = Many }))
"""


@pytest.mark.slow
@pytest.mark.parametrize("language", ["python", "lua"])
def test_a_node_skips_slow_digests_and_still_saves(tmp_path, monkeypatch, language):
    program = tmp_path / "machine"
    program.write_text(LUA if language == "lua" else PYTHON)
    for name, value in (lua_environment() if language == "lua" else {}).items():
        monkeypatch.setenv(name, value)

    class Served(ByHand):
        def command(self, verb, node, *options):
            run = ["lua5.4" if language == "lua" else sys.executable, program, self.file, str(node)]
            return run if verb == "run" else super().command(verb, node, *options)

    with closing(Served(tmp_path, 1, ("[options]", "snapshot_threshold = 20"))) as hand, hand.connect() as r:
        client = r.client()

        def warning():
            before = float(client.call("", read=True).split()[0])
            client.call("same")
            assert float(client.call("", read=True).split()[0]) - before < 0.15
            return r.status().nodes[0].warning

        def saved():
            return max((file.stat().st_size for file in tmp_path.rglob("checkpoint-*")), default=0)

        client.call("1")
        assert eventually(lambda: not warning() and saved())
        client.call("5000")
        assert eventually(lambda: not warning() and saved() > 5000)
        hand.kill(1)
        hand.start(1)
        assert client.call("", read=True).split()[1] == b"5000"
        assert not warning()
        assert b"compared" not in said(hand, "wait")[1]


LARGE = {  # the command "own" stores the node's number
    "python": python(
        "self.big, self.last = 'x' * 100, ''",
        "self.big = 'x' * 6_000_000; self.last = sys.argv[2] == '3' and command == b'own'",
        "self.last",
    ),
    "lua": lua(
        "", "self.big, self.last = ('x'):rep(6000000), arg[2] == '3' and command == 'own'", "self.last"
    ),
}


@pytest.mark.parametrize("language", LARGE)
def test_wait_compares_large_replicas(tmp_path, language):
    with Coded(tmp_path, LARGE[language], language, nodes=3) as nodes:
        nodes.call("same")
        assert "but" not in nodes.tool("wait") and not nodes.warnings()
        nodes.call("own")

        def refusal():  # at first, the reason may be that the nodes are still hashing
            exit_code, _, why = said(nodes, "wait", "--timeout", "6")
            assert exit_code, why
            return why

        assert eventually(lambda: "differs from" in refusal()), refusal()
        assert eventually(lambda: "differs from n1 and the majority" in nodes.said(3).replace("n2", "n1"))


def test_wait_compares_large_replicas_under_writes(tmp_path):
    code = python("self.big, self.n = '', 0", "self.big = self.big or 'x' * 6_000_000; self.n += 1", "self.n")
    with Coded(tmp_path, code, nodes=3) as nodes, nodes.connect() as r, ThreadPoolExecutor(1) as pool:
        client = r.client()
        client.call("")
        waited = pool.submit(nodes.tool, "wait")
        while not waited.done():
            client.call("")
        assert "but" not in waited.result()


@pytest.mark.skipif(not EARLIER, reason="QUORATE_EARLIER_SOURCE names no built checkout of the last release")
def test_wait_compares_a_large_replica_of_the_last_release(tmp_path):
    with Coded(tmp_path, LARGE["python"], nodes=3, old=[2]) as nodes:
        nodes.call("same")
        nodes.backup()
        nodes.call("same")
        assert "but" not in nodes.tool("wait")
        assert not nodes.warnings()


@with_0_11
def test_wait_names_a_large_replica_of_0_11(tmp_path):
    with Coded(tmp_path, LARGE["python"], nodes=3, old=[2]) as nodes:
        nodes.call("same")
        nodes.backup()
        nodes.call("same")
        assert eventually(lambda: "not compared" in nodes.warnings())
        assert "not all their data was compared: n2 runs another release" in nodes.tool("wait")


def test_standard_input_is_read_only_up_to_the_limit_of_a_value(tmp_path):
    with closing(ByHand(tmp_path, 1)) as hand, hand.connect() as r, (tmp_path / "input").open("w+b") as file:
        words = [sys.executable, "-m", "quorate", "put", "--key", "keys/alice.key", "--stdin", "k"]
        for size, refused in ((262144, False), (1 << 26, True)):
            file.truncate(size)
            os.lseek(file.fileno(), 0, os.SEEK_SET)
            done = subprocess.run(words, cwd=tmp_path, stdin=file, capture_output=True, text=True)
            assert bool(done.returncode) == ("at most 262144 bytes" in done.stderr) == refused
            assert os.lseek(file.fileno(), 0, os.SEEK_CUR) < 1 << 20
        with pytest.raises(q.TooLargeError, match="at most 262144 bytes"):
            r.append("k", "x")


def test_a_node_logs_the_damaged_checkpoint_that_it_passes_over(tmp_path):
    with closing(ByHand(tmp_path, 1, ("[options]", "snapshot_threshold = 20"))) as hand, hand.connect() as r:
        for number in range(50):
            r.put("k", number)
        hand.kill(1, signal.SIGTERM)
        newest = max(tmp_path.rglob("checkpoint-*"))
        newest.write_bytes(newest.read_bytes()[:-8] + b"damaged!")
        hand.start(1)
        assert r.get("k") == "49"
        assert eventually(lambda: f"damaged checkpoint ({newest.name})" in hand.said(1))


def test_a_node_that_has_repaired_itself_stops_without_an_error(tmp_path):
    with closing(ByHand(tmp_path, 3, ("[options]", "snapshot_threshold = 20"))) as hand, hand.connect() as r:
        for number in range(70):
            r.put("k", number)
        assert eventually(lambda: r.status().nodes[2].applied >= 70)
        hand.kill(3, signal.SIGTERM)
        for file in [*tmp_path.glob("data/n3/checkpoint-*"), tmp_path / "data/n3/root"]:
            file.write_bytes(bytes(512))
        hand.start(3)
        r.put("k", "after the repair")
        assert eventually(lambda: (n := r.status().nodes[2]).restarts and n.ready)
        assert eventually(lambda: r.value(3, "k") == "after the repair")
        assert hand.kill(3, signal.SIGTERM) == 0
        assert hand.said(3).rstrip().endswith("stopped")


def test_the_largest_answer_passes_an_encrypted_connection(tmp_path):
    with Coded(tmp_path, python("pass", "return 'x' * int(command)", "1")) as nodes:
        assert len(nodes.call(1_048_518)) == 1_048_518
        with pytest.raises(q.TooLargeError):
            nodes.call(1_048_519)
