"""Every replay exports a script, and a regression test outlives edits of its protocol."""

import json
import re
import subprocess
import sys

import pytest
import quorate as q
from clicker import Clicker
from hasty import HASTY_IN_LUA, Hasty, failure_of
from lua_support import run_lua
from quorate.cli import main

pytestmark = pytest.mark.slow


class Election(q.Node):
    """A node forgets its vote in a crash."""

    judged_by, asks, timer, saves, greets, extra, copies = "election", "ask", "election", False, False, (), 1

    def on_start(self):
        self.voted = self.stored
        self.set_timer(self.timer, self.random.uniform(0.1, 0.3))
        if self.greets:
            self.send_all(["hello"])

    def vote(self, node):
        self.voted = node
        if self.saves:
            self.persist(node)

    def on_timer(self, name):
        if self.voted is None:
            self.vote(self.id)
            for _ in range(self.copies):
                self.send_all([self.asks, *self.extra])

    def on_message(self, sender, message):
        if message[0] == self.asks and self.voted is None:
            self.vote(sender)
            self.send(sender, ["vote", *self.extra])
        elif message[0] == "vote":
            self.become("leader", term=1)


def run(script, protocol=Election, **edits):
    edited = type(protocol.__name__, (protocol,), edits)
    exec(re.sub(r"(?m)^from .*", "", script), {protocol.__name__: edited, "__name__": "__main__"})


def by_hand():
    c = q.Cluster(Election, nodes=3)
    c.hold()
    for node in (1, 2):
        c.expire(node, "election"), c.deliver(link=(node, 3)), c.deliver(link=(3, node))
        c.crash(3), c.restart(3)
    return c


SOURCES = {
    "by hand": by_hand,
    "shrunk": lambda: q.replay(q.shrink(failure_of(Election, seeds=500))),
    "explored": lambda: q.replay(q.explore(Election, nodes=3, crashes=1, timeouts=2).violations[0].run),
}


@pytest.fixture(scope="module", params=SOURCES)
def session(request):
    with SOURCES[request.param]() as c:
        yield q.PlaySession(c)


def test_the_exact_script_names_its_messages(session):
    script = session.script()
    assert '"#' not in script and "like" in script
    run(script)


@pytest.mark.parametrize("edit", [{}, {"greets": True}, {"extra": (7,)}, {"copies": 2}], ids=str)
def test_it_fails_after_a_harmless_edit(session, edit):
    with pytest.raises(AssertionError, match="violated"):
        run(session.script(regression=True), **edit)


def test_it_passes_after_the_fix_and_lists_what_it_skips(session, capsys):
    run(session.script(regression=True), saves=True)
    assert re.search(r"line \d+ is skipped: no message of the kind", capsys.readouterr().out)


@pytest.mark.parametrize(("field", "name"), [("asks", "ask"), ("timer", "election")])
def test_it_objects_to_a_renaming(session, field, name):
    with pytest.raises(AssertionError, match=f"no node has sent or set '{name}'"):
        run(session.script(regression=True), saves=True, **{field: "other"})


@pytest.mark.filterwarnings("ignore:the workload.s .* has no effect")
def test_every_replay_has_a_script_also_after_going_back():
    scripts = []
    for found in q.campaign(Hasty, 12, nodes=3).violations:
        page = Clicker(q.replay(found.run))
        scripts.append(page.session.script())
        with pytest.raises(AssertionError, match="agreement"):
            run(page.session.script(regression=True), Hasty)
        assert "q.replay" not in scripts[-1]  # a generated fault acts as its call does
        run_lua(HASTY_IN_LUA + page.session.script("lua"))
        page.go(page.t // 2)
        page.click("crash", node=1)
        scripts.append(page.session.script())
    for script in scripts:
        run(script, Hasty)


def test_replays_of_a_built_in_protocol():
    for found in q.campaign("raft", 40, bug="vote-before-sync", jobs=1).violations[:3]:
        session = q.PlaySession(q.replay(found.run))
        exec(session.script(), {})
        with pytest.raises(AssertionError, match="violated"):
            exec(session.script(regression=True), {"__name__": "__main__"})


def test_a_regression_test_in_lua():
    c = q.Cluster(Hasty, nodes=3)
    c.hold()
    c.apply(q.Plan().at(0, "propose", node=1, value="''' ]=] \\"))
    c.run(0.01), c.expire(2, "beat"), c.deliver(link=(1, 2)), c.deliver(link=(2, 3))
    run(q.PlaySession(c).script(), Hasty)
    script = q.PlaySession(c).script("lua", regression=True)
    assert not run_lua(HASTY_IN_LUA + script).stdout
    renamed = HASTY_IN_LUA.replace('"value"', '"other"')
    printed = run_lua(f"{renamed} print(pcall(function() {script} end))").stdout
    assert "is skipped" in printed and "no node has sent or set 'value'" in printed


def test_pytest_collects_it(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    with q.replay(q.shrink(failure_of(Hasty), "agreement")) as c:
        (tmp_path / "test_bug.py").write_text(q.PlaySession(c).script(regression=True))
    done = subprocess.run([sys.executable, "-m", "pytest"], capture_output=True, text=True)
    assert "1 failed" in done.stdout and "violated: agreement" in done.stdout


@pytest.mark.filterwarnings("ignore:.*since the run was saved")
@pytest.mark.parametrize("edit", [{"timer": "other"}, {"asks": "pre-vote", "extra": (7,)}], ids=str)
def test_the_replay_of_a_shrunk_run_follows_a_renaming(edit):
    small = q.shrink(failure_of(Election, seeds=500))
    assert q.replay(small, protocol=type("Edited", (Election,), edit)).check().violations


def test_the_command_plays_a_saved_run(tmp_path, monkeypatch):
    run, played = failure_of(Hasty), []
    (tmp_path / "bug.run.json").write_text(json.dumps(run))
    monkeypatch.setattr(q.Cluster, "play", lambda c: played.append(c.hash))
    assert main(["play", str(tmp_path / "bug.run.json")]) == 0 and played == [run["hash"]]
    for flag in ("--nodes=5", "--seed=0", "--bug=x", "--option=delay=1ms"):
        assert main(["play", str(tmp_path / "bug.run.json"), flag]) == 2 and len(played) == 1


def test_a_script_imports_its_protocol_from_another_directory(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    script = q.PlaySession(q.Cluster(Hasty)).script()
    subprocess.run([sys.executable, "-c", script], check=True, capture_output=True)


class Silent(q.Node):
    judged_by = ""

    def on_propose(self, value, ticket):
        self.state = value


@pytest.mark.parametrize("goal", [{"deadlock": True}, {"eventually": {"it": lambda nodes: False}}])
def test_a_liveness_counterexample_gives_no_test(goal):
    found = q.explore(type("Stalls", (Silent,), goal), nodes=1, proposals=["a"]).violations[0]
    session = q.PlaySession(q.replay(found.run, protocol=type("Stalls", (Silent,), goal)))
    with pytest.raises(q.UnsupportedError, match=r"use q\.explore\(\.\.\.\)\.assert_ok\(\)"):
        session.script(regression=True)
    assert "assert c.hash" in session.script()


class Trusts(q.Node):
    def on_message(self, sender, message):
        self.decide(1, message)


class Lies(q.Node):
    def on_start(self):
        for peer in self.peers:
            self.send(peer, peer)


def test_byzantine_nodes_are_not_left_out():
    c = q.Cluster(Trusts, nodes=3, byzantine={1: Lies})
    c.run(0.1)
    script = re.sub(r"(?m)^from .*", "", q.PlaySession(c).script(regression=True))
    assert "# Define byzantine here" in script
    with pytest.raises(AssertionError, match="agreement"):
        exec(script, {"Trusts": Trusts, "byzantine": {1: Lies}, "__name__": "__main__"})
    with pytest.raises(AssertionError, match="agreement"):  # a run file names them
        found = q.campaign(Trusts, 3, nodes=3, events=20, jobs=1, byzantine={1: Lies}).violations[0]
        run(q.PlaySession(q.replay(found.run)).script(regression=True), Trusts)
    printed = run_lua("""
        local q, liars = require "quorate", { { on_message = print } }
        local c = q.cluster { protocol = { on_message = print }, nodes = 3, byzantine = liars }
        print(table.unpack(debug.getuservalue(c).claims.given))""")
    assert printed.stdout == "byzantine\n"


class Stale(q.Node):
    """A register that acknowledges a write before the other node has it."""

    fault_model, waits = {"links": "reliable", "crashes": "0"}, False

    def on_write(self, value, ticket):
        if self.id != 1:
            return self.refuse(ticket, leader=1)
        self.state = value
        self.send(2, ticket) if self.waits else self.reply(ticket)

    def on_read(self, ticket):
        self.refuse(ticket, leader=1) if self.waits and self.id != 1 else self.reply(ticket, self.state)

    def on_message(self, sender, ticket):
        self.reply(ticket) if self.id == 1 else self.send(1, ticket)


def test_a_proposal_that_the_fix_refuses_is_a_skipped_step():
    found = q.explore(Stale, nodes=2, clients=[["write a", "read"]]).violations[0]
    script = q.PlaySession(q.replay(found.run)).script(regression=True)
    with pytest.raises(AssertionError, match="linearizability"):
        run(script, Stale)
    run(script, Stale, waits=True)


@pytest.mark.filterwarnings("ignore:.*since this run was saved")
def test_a_fix_may_change_a_setting(monkeypatch):
    script = q.PlaySession(q.replay(failure_of(Election, seeds=500))).script(regression=True)
    edited = re.sub(r'"sources": "\w+"', '"sources": "0"', script)
    with pytest.raises(AssertionError, match="violated"):
        exec(edited, {"__name__": "__main__"})
    monkeypatch.setattr(Election, "saves", True)
    exec(edited, {"__name__": "__main__"})


TEXTS = [
    "café\nau lait",
    "é\r\t\0\x1a\x7f\x85\u2028\u202e\ufeff\U0001fffe😀",
    "é \\N \\u12 \\",
    "é\n'''\"\"\" ]=] ]] --[[ # %s {}",
    "é\nwith q.",
    "é" * 200 + "\n",
]


def echo_of(text):
    class Echo(q.Node):
        judged_by = ""

        def on_propose(self, value, ticket):
            self.send(2, text)
            self.send(2, [text[:12], {text: value}])
            self.set_timer(text[:12].replace("\0", ""), 1)

        def on_message(self, sender, message):
            self.state = message

        def on_timer(self, name):
            pass

    return Echo


@pytest.mark.parametrize("text", TEXTS, ids=range(len(TEXTS)))
def test_a_script_keeps_any_text(text):
    """Each script asserts its trace hash."""
    with q.Cluster(kind := echo_of(text), nodes=2) as c:
        c.hold()
        for value in (text, text.encode() + b"\xff"):
            c.propose_later(value, node=1)
        while c.under_way():
            c.deliver(c.under_way()[-1])
        c.expire(1, c.timers()[0]["name"])
        exec(q.PlaySession(c).script().encode(), {"Echo": kind})
        compile(q.PlaySession(c).script(regression=True).encode(), "test", "exec")
    with q.Cluster(Hasty, nodes=2) as c:
        c.hold()
        c.propose_later(text, node=1)
        c.run(0.01)
        c.deliver(c.under_way()[0])
        assert c.hash in run_lua(HASTY_IN_LUA + q.PlaySession(c).script("lua")).stdout


def test_a_keyword_of_lua_names_no_variable():
    script = q.PlaySession(q.Cluster(type("repeat", (Hasty,), {}))).script("lua")
    run_lua(f"{HASTY_IN_LUA} local Custom = Hasty; Custom.name = 'repeat'\n{script}")
