"""Real pdb in a terminal, at breakpoints in the user's code."""

import bdb
import os
import re
import subprocess
import sys
import threading

import pytest
import quorate as q
from checkout import ROOT
from manual import blocks
from quorate._user.calls import watchdog

pty = pytest.importorskip("pty")
pytestmark = pytest.mark.slow

PROTOCOL = """
import quorate as q
class Quiet(q.Node):
    def on_propose(self, value, ticket):
        self.send_all(value)
        self.reply(ticket)
    def on_message(self, sender, message):
        pass
class Stops(Quiet):
    def on_message(self, sender, message):
        breakpoint()
        self.last = message
class Machine(q.StateMachine):
    def apply(self, *given):
        breakpoint()
        return b""
def stops(given):
    breakpoint()
    return True
def test_it():
    %s
    print("WENT" + " ON")
if __name__ == "__main__":
    test_it()
"""


def in_terminal(tmp_path, call, answer, *command):
    """Gives that answer at each visible prompt. Returns all output."""
    (tmp_path / "test_own.py").write_text(PROTOCOL % call)
    ours, theirs = pty.openpty()
    env = {name: value for name, value in os.environ.items() if name != "PYTHONBREAKPOINT"} | {"TERM": "dumb"}
    streams = dict.fromkeys(["stdin", "stdout", "stderr"], theirs)
    shown = b""
    with subprocess.Popen(
        [sys.executable, *command, "test_own.py"], cwd=tmp_path, env=env, **streams
    ) as child:
        os.close(theirs)
        try:
            while more := os.read(ours, 4096):
                shown += more
                if shown.endswith((b"(Pdb) ", b"[y/n] ")):
                    os.write(ours, answer if shown.endswith(b") ") else b"y\n")
        except OSError:  # the terminal has no process any more
            pass
        finally:
            child.kill()
            os.close(ours)
    return shown.decode()


@pytest.mark.parametrize(
    ("call", "command"),
    [
        ("q.campaign(Stops, 2, nodes=3)", ()),
        ("q.campaign(Stops, 2, nodes=3)", ("-m", "pytest")),
        ("q.campaign(Quiet, 2, events=100, invariants=[stops])", ()),
        ("q.campaign(Quiet, 2, events=100, properties=[stops])", ()),
        ("q.explore(Stops, nodes=2, proposals=['a'])", ()),
        ("q.explore(Quiet, nodes=2, proposals=['a'], invariants=[stops])", ()),
        ("c = q.Cluster('raft', machine=Machine); c.client().call(b'a'); c.run(2)", ()),
    ],
)
def test_quit_acts_as_ctrl_c(tmp_path, call, command):
    shown = in_terminal(tmp_path, call, b"quit\n", *command)
    assert shown.count("(Pdb)") == 1 and "WENT ON" not in shown, shown


def test_a_picture_does_not_stop_again(tmp_path):
    call = "c = q.Cluster(Stops, nodes=2); c.propose('a'); c.run(1); c.check(); c.trace.svg()"
    shown = in_terminal(tmp_path, call, b"continue\n")
    assert shown.count("(Pdb)") == 1 and "WENT ON" in shown, shown


def test_a_worker_says_that_it_cannot_stop(tmp_path):
    shown = in_terminal(tmp_path, "q.campaign(Stops, 2, nodes=3, events=100, jobs=2)", b"continue\n")
    assert "run with jobs=1" in shown and "WENT ON" in shown, shown


def test_the_watchdog_does_not_count_under_a_debugger():
    def is_timed():
        return threading.get_ident() in watchdog._judge({}, 0.0)

    class Looks(q.Node):
        def on_start(self):
            tracer = sys.gettrace()
            self.state = [is_timed(), bdb.Bdb().runcall(is_timed)]
            sys.settrace(tracer)

    assert q.Cluster(Looks, nodes=1).state(1) == [True, False]


AFTERWARDS = """
import quorate as q
from quorate._runs.workers import workers_for
class Stops(q.Node):
    def on_start(self):
        breakpoint()
def never_called():
    pass
q.Cluster(Stops, nodes=1)
print("workers:", workers_for(2))
"""


@pytest.mark.parametrize(("typed", "workers"), [("continue\n", 2), ("break never_called\ncontinue\n", 0)])
def test_a_debugger_that_cannot_stop_again_does_not_count(typed, workers, tmp_path, monkeypatch):
    monkeypatch.delenv("PYTHONBREAKPOINT", raising=False)
    (script := tmp_path / "afterwards.py").write_text(AFTERWARDS)
    done = subprocess.run([sys.executable, script], input=typed, capture_output=True, text=True)
    assert "(Pdb)" in done.stdout and f"workers: {workers}" in done.stdout, done


def test_the_guide_reaches_the_step_that_the_explanation_names(tmp_path):
    def python(*arguments, typed=""):
        command = [sys.executable, "-m", *arguments]
        return subprocess.run(command, cwd=tmp_path, input=typed, capture_output=True, text=True).stdout

    guide = ROOT / "docs/guides/debug.md"
    (tmp_path / "chief.py").write_text(blocks(guide, "python")[0])
    (tmp_path / "test_bug.py").write_text(blocks(guide, "py")[0])
    *_, explained = (python(*line.split()) for line in blocks(guide, "sh")[0].splitlines())
    time, value = re.findall(r'(\S+) s  n1 receives "(.*)" from', explained)[-1]
    start, *commands = blocks(guide, "console")[0].split("(Pdb) ")
    typed = re.sub(r"\d+\.\d{6}", time, "".join(commands))
    for arguments in (start.split()[3:], ["pytest", "--trace"]):
        assert f"(None, '{value}')" in python(*arguments, typed=typed)
