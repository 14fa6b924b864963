"""A custom state machine on standalone nodes keeps what it has acknowledged, or the node names the field."""

import signal
import subprocess
import sys

import pytest
import quorate as q
from checkout import ROOT
from coded_nodes import Coded, lua, python
from commands import said_here
from live_support import eventually

pytestmark = pytest.mark.slow
both = pytest.mark.parametrize("language", ["python", "lua"])
OFTEN = ("snapshot_threshold = 10", "snapshot_keep = 0")


def fees(fee, language="python"):
    if language == "lua":
        return lua("self.sum = 0", f"self.sum = self.sum + command - {fee}", "self.sum")
    return python("self.sum = 0", f"self.sum += int(command) - {fee}", "self.sum")


@both
def test_a_clean_stop_keeps_answers_and_a_replay_names_what_it_has_changed(tmp_path, language):
    with Coded(tmp_path, fees(1, language), language) as nodes:
        nodes.call(*[100] * 10)
        assert not nodes.warnings()
        nodes.restart(code=fees(5, language), how=signal.SIGKILL)
        assert nodes.ask() == "950"
        assert "the replay of the log has changed self.sum" in nodes.warnings()
        assert b"has changed self.sum" in said_here(nodes, "health")[1]
        assert "but the replay of a log has changed data" in nodes.tool("wait")
        nodes.restart(code=fees(1, language))
        assert (nodes.ask(), nodes.warnings()) == ("990", "")
        nodes.backup()
        nodes.call(1)
        nodes.restart(code=fees(5, language))
        assert (nodes.ask(), nodes.warnings()) == ("990", "")
        nodes.call(100)
        assert not nodes.warnings()
        nodes.restart(code=fees(1, language), how=signal.SIGKILL)
        assert nodes.warnings() and "a replay of the log had changed" in nodes.backup().text


@both
def test_a_node_without_a_snapshot_replays_its_log_with_refactored_code(tmp_path, language):
    with Coded(tmp_path, fees(1, language), language) as nodes:
        nodes.call(100)
        nodes.restart(code=nodes.code.replace("self.sum", "self.total"))
        assert (nodes.ask(), nodes.warnings()) == ("99", "")


def test_a_node_without_a_snapshot_names_a_changed_constant_and_takes_it_in_a_migration(tmp_path):
    migrating = fees("self.fee") + "\n fee, version = 1, 2\n def migrate(self, _): self.fee = 5"
    with Coded(tmp_path, fees(1)) as nodes:
        nodes.call(*[100] * 10)
        nodes.restart(code=fees(5))
        texts = nodes.warnings(), nodes.said(1), said_here(nodes, "health")[1].decode()
        assert all(text.count("the replay of the log has changed self.sum") == 1 for text in texts)
        for code in (fees(1), migrating, migrating):
            nodes.restart(code=code)
            assert (nodes.warnings(), nodes.ask()) == ("", "990")
        nodes.call(100)
        assert nodes.ask() == "1085"


def test_a_contradicted_node_returns_only_with_the_old_code(tmp_path):
    with Coded(tmp_path, fees(1), nodes=3, options=["snapshot_threshold = 30"]) as nodes:
        nodes.call(100)
        nodes.restart(1, code=fees(5), how=signal.SIGKILL)
        assert eventually(lambda: "and the majority: the code has changed" in nodes.said(1))
        nodes.call(*[1] * 40)
        nodes.restart(1)
        assert eventually(lambda: "still differs from the majority" in nodes.said(1))
        assert not list(tmp_path.glob("data/n1/checkpoint-*"))
        nodes.call(100)
        nodes.restart(1, code=fees(1))
        assert eventually(lambda: "agrees with the majority again" in nodes.said(1))
        assert eventually(lambda: not nodes.warnings())
        nodes.kill(2)
        assert nodes.ask() == "198"


def test_a_contradicted_node_with_the_shortest_timeout_gives_no_wrong_answer(tmp_path):
    """Its peers start again with a far longer election timeout."""
    with Coded(tmp_path, fees(1), nodes=3, options=['election_timeout = "300ms"']) as nodes:
        nodes.call(100)
        nodes.restart(1, code=fees(5), how=signal.SIGKILL)
        assert eventually(lambda: "and the majority: the code has changed" in nodes.said(1))
        nodes.close()
        nodes.start(1)
        assert eventually(lambda: nodes.said(1).count("listening on") == 3)
        nodes.file.write_text(nodes.file.read_text().replace("300ms", "5s"))
        nodes.code = fees(1)
        nodes.start(2)
        nodes.start(3)
        assert nodes.ask() == "99"
        assert eventually(lambda: "still differs from the majority" in nodes.said(1))


def test_wait_returns_only_after_the_migration(tmp_path):
    with Coded(tmp_path, fees(1), nodes=3) as nodes:
        nodes.call(100)
        for node in (1, 2, 3):
            nodes.restart(node, code=fees(1) + "\n version = 2\n def migrate(self, _): self.sum *= 100")
            nodes.tool("wait")
            assert nodes.ask() == ("9900" if node == 3 else "99")


@both
def test_a_new_default_stops_no_node_and_changes_only_unwritten_fields(tmp_path, language):
    def code(n):
        if language == "lua":
            return lua(f"self.a, self.b = {n}, {n}", "self.a = tonumber(command)", "self.a + self.b")
        return python(f"self.a = self.b = {n}", "self.a = int(command)", "self.a + self.b")

    with Coded(tmp_path, code(100), language, nodes=3) as nodes:
        nodes.call(*([5, 100] if language == "lua" else [100]))
        for node in (1, 2, 3):
            assert not nodes.warnings()
            nodes.restart(node, code=code(500))
        assert (nodes.ask(), nodes.warnings()) == ("600", "")


@both
def test_different_objects_are_named_and_stop_no_node(tmp_path, language):
    code = {
        "python": python("pass", "self.stamp = (b'', sys.argv[2] == '3')", "1"),
        "lua": lua("", "self.stamp = setmetatable({ arg[2] == '3' }, {})", "1"),
    }
    with Coded(tmp_path, code[language], language, nodes=3) as nodes:
        nodes.call(1)
        assert eventually(lambda: "other values in self.stamp, compared with n3" in nodes.warnings())
        assert "different values" in nodes.tool("wait")
        assert eventually(lambda: said_here(nodes, "health")[0] == 0)


def test_right_nodes_get_no_warning(tmp_path):
    """They have their own hash seeds, settings and tools, and only one answers reads."""
    top = "import collections, functools, logging, threading\nREADS = []\nlog = logging.getLogger()\n"
    top += "twice = functools.cache(lambda n: [n, n])"
    init = "self.state = collections.defaultdict(int); self.lock = threading.Lock(); "
    init += "self.own = {'id': sys.argv[2]}; self.out, self.transient = sys.stderr, ['out']"
    apply = "self.words = {w: set(w) for w in {'ab', 'cd', 'ef'}}; self.state[1] = twice(1)[0]; "
    apply += "self.lock.locked(); log.info(self.own['id']); self.out.flush()"
    with Coded(
        tmp_path, python(init, apply, "READS.append(self.state[2])", top), nodes=3, options=OFTEN
    ) as nodes:
        nodes.call(*range(15))
        nodes.ask()
        nodes.restart(1)
        assert "different" not in nodes.tool("wait")
        assert not nodes.warnings()
        assert "omit" not in nodes.backup().text


@both
def test_a_renamed_field_is_named(tmp_path, language):
    with Coded(tmp_path, fees(1, language), language) as nodes:
        nodes.call(100)
        nodes.backup()
        nodes.restart(code=nodes.code.replace("self.sum", "self.total"))
        texts = nodes.warnings(), nodes.tool("wait"), said_here(nodes, "health")[1].decode()
        assert all("may have undone writes to self.sum" in text for text in texts)
        assert "loading has undone in self.sum" in nodes.backup().text


APPLICATION = """
import functools, logging, os, queue
CALLS, LAST, MEMO, EVENTS, LISTENERS = 0, os.getpid(), {}, queue.Queue(), []
sys.held = {"MEMO": MEMO, "EVENTS": EVENTS, "LISTENERS": LISTENERS}
sys.listen = functools.cache(lambda: LISTENERS.append(lambda: sys.argv[2]))  # a read may be sent twice
sys.intact = lambda: all(globals()[name] is one for name, one in sys.held.items()) and len(LISTENERS)

class M(q.StateMachine):
    state = 0
    transient = "CALLS", "LAST", "MEMO", "EVENTS"

    def apply(self, index, command):
        global CALLS, LAST
        CALLS += 1
        LAST = os.getpid()
        EVENTS.put(command)
        logging.getLogger("shop").info("%s", command)
        for listener in LISTENERS:
            listener()
        self.state += MEMO.setdefault(command, 1 // int(command))

    def query(self, command):
        return f"{self.state} {sys.listen() if command else sys.intact()}"
"""


def test_the_program_around_a_machine_keeps_its_objects_and_gets_no_warning(tmp_path):
    with Coded(tmp_path, APPLICATION, options=OFTEN) as nodes, nodes.connect() as r:
        for life, how in enumerate((signal.SIGKILL, signal.SIGTERM, signal.SIGTERM), 1):
            r.client().call("listen", read=True)
            nodes.call(*[1] * 12)
            with pytest.raises(q.ScriptError):
                nodes.call(0)  # the node loads its snapshot again
            assert (nodes.ask(), nodes.warnings()) == (f"{12 * life} 1", "")
            nodes.restart(how=how)
        assert "Warning" not in nodes.said(1)


def test_a_second_signal_does_not_wait_for_the_snapshot_of_a_stop(tmp_path):
    top = "import os, threading\ndef hangs(): print('hangs', file=sys.stderr); threading.Event().wait()"
    body = f"def snapshot(self): return hangs() if os.path.exists({str(tmp_path / 'now')!r}) else ''"
    with Coded(tmp_path, python("pass", "pass", "1", top, body)) as nodes:
        nodes.backup()
        nodes.call(1)
        nodes.tool("wait")
        (tmp_path / "now").touch()
        nodes.running[1].terminate()
        assert eventually(lambda: "hangs" in nodes.said(1))
        assert nodes.kill(1, signal.SIGTERM) == 128 + signal.SIGTERM


def test_a_node_saves_again_after_a_backup_has_failed_in_a_child_process(tmp_path):
    apply = "self.state = ['x' * 2_000_000, (n for n in ()) if command == b'lazy' else 0]"
    with Coded(tmp_path, python("pass", apply, "1")) as nodes:
        nodes.call("lazy")
        with pytest.raises(q.ScriptError, match=r"no backup was made.*self.state\[1\]"):
            nodes.backup()
        nodes.call("plain")
        assert nodes.backup().size > 2_000_000


OWN_SNAPSHOT = "\n def snapshot(self): return str(self.sum)\n def restore(self, data): self.sum = int(data)"


@pytest.mark.parametrize(("name", "more", "machine"), [("exact", "", "M"), ("own", OWN_SNAPSHOT, "")])
def test_a_backup_that_was_labelled_kv_is_restored(tmp_path, name, more, machine):
    """Release 0.8.0 made these after one command and a reload of the cluster file."""
    backup = ROOT / f"tests/released/0.8.0-{name}.backup"
    assert b'"kv"' in backup.read_bytes() and q.read_backup(backup).machine == machine
    with Coded(tmp_path, fees(1) + more) as nodes:
        nodes.restore(backup)
        assert nodes.ask() == "99"
        nodes.running[1].send_signal(signal.SIGHUP)
        assert eventually(lambda: "read again" in nodes.said(1))
        assert nodes.backup().machine == "M"


def test_nodes_of_separate_restores_are_told_to_restore_once(tmp_path):
    with Coded(tmp_path, fees(1), nodes=2) as nodes:
        nodes.backup()
        nodes.close()
        nodes.file.write_text(nodes.file.read_text().replace('name = "', 'name = "x'))
        for name in ("old", "first"):
            (tmp_path / "data").rename(tmp_path / name)
            q.restore(nodes.file, tmp_path / "backup")
        (tmp_path / "data/n1").rename(tmp_path / "unused")
        (tmp_path / "first/n1").rename(tmp_path / "data/n1")
        nodes.start(1)
        nodes.start(2)
        assert eventually(lambda: "restore once, and copy" in nodes.said(1) + nodes.said(2))


@pytest.mark.skipif(sys.platform == "darwin", reason="macOS cannot end a process with its parent")
def test_killing_quorate_run_ends_its_script(tmp_path):
    (tmp_path / "waits.lua").write_text("print 'runs' io.stdout:flush() io.read()")
    line = [sys.executable, "-m", "quorate", "run", tmp_path / "waits.lua"]
    with subprocess.Popen(line, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as run:
        assert run.stdout.readline() == b"runs\n"
        run.kill()
        assert run.stdout.read() == b""
