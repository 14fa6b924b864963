"""An exception that crashes a node is printed once, in a cluster that the user drives."""

import re
from contextlib import suppress

import pytest
import quorate as q
from checkout import ROOT
from commands import quorate
from live_protocols import Notebook
from lua_support import run_lua


class Store(q.Node):
    """Passes a proposal "2" to n2, which has a bug."""

    def on_propose(self, value, ticket):
        if value == "here":
            raise ValueError("at the node that was asked")
        self.set_timer("t", 1) if value == "timer" else self.send(int(value), self.now)
        self.reply(ticket, value)

    def on_start(self):
        self.values = []
        if self.how != "format" and self.id == 3:
            raise OSError("two\nlines \x1b[2J" + "long " * 500)

    def on_message(self, sender, time):
        raise KeyError(time)

    def on_timer(self, name):
        raise KeyError(name)


class Loud(Store):
    def on_propose(self, value, ticket):
        self.send_all(value)


class Divider(q.StateMachine):
    def apply(self, index, command):
        return str(1 // int(command)).encode()


def notices(capsys):
    return re.findall(r"quorate: (n\d+) at ([\d.]+) s: (.*)\n  (.*)\n", capsys.readouterr().err)


def kill(c, node):
    c.propose(node, node=1)
    c.run(1)


def test_the_notice_has_the_node_the_time_and_the_line(capsys):
    c = q.Cluster(Store)
    c.run(2.5)
    kill(c, 2)
    [(node, time, what, then)] = notices(capsys)
    line = Store.on_message.__code__.co_firstlineno + 1
    assert (node, round(float(time), 2)) == ("n2", 2.5) and then.startswith("n2 is down now")
    place = f"(test_printed_errors.py, line {line}: raise KeyError(time))"
    assert what == f"on_message() raised KeyError: 2.5 {place}"


def test_a_changing_value_is_no_new_error_but_another_place_is(capsys):
    c = q.Cluster(Store)
    for _ in range(20):
        kill(c, 2)
        c.restart(2)
    kill(c, "timer")
    assert [what.split()[0] for _, _, what, _ in notices(capsys)] == ["on_message()", "on_timer()"]
    assert len(c.tracebacks) == 21


def test_a_node_that_is_restarted_within_the_call(capsys):
    c = q.Cluster(Store, plan=q.Plan().restart(2, at=0.5))
    c.propose_later(2, node=1)
    c.run(1)
    assert [then.split(".")[0] for *_, then in notices(capsys)] == ["n2 went down"]


def test_a_long_message_keeps_its_place_and_is_escaped(capsys):
    c = q.Cluster(Store)
    c.crash(3)
    c.restart(3)
    [(node, _, what, _)] = notices(capsys)
    assert node == "n3" and what.startswith("on_start() raised OSError: two (test_printed_errors.py, line")


def test_forks_and_repeats_of_the_run_are_quiet(capsys):
    c = q.Cluster(Store)
    before = c.fork()
    kill(c, 2)
    assert len(notices(capsys)) == 1
    kill(c.fork(), 3)
    c.check(), c.trace.svg(), c.trace.html()
    c.rollback(before)
    kill(c, 2)
    c.close()
    assert capsys.readouterr().err == ""
    kill(before, "timer")
    kill(q.Cluster(Store), 2)
    assert len(notices(capsys)) == 2


def test_an_error_that_the_call_raises_is_not_printed(capsys):
    class Early(q.Node):
        def on_start(self):
            raise ValueError("at the start")

    with pytest.raises(q.ScriptError, match="at the start"):
        q.Cluster(Early)
    with q.Cluster(Store) as c, pytest.raises(q.QuorateError, match="that was asked"):
        c.propose("here", node=1)
    assert capsys.readouterr().err == ""
    with q.Cluster(Store) as c:
        c.propose_later("here", node=1)
    assert len(notices(capsys)) == 1


def test_a_state_machine(capsys):
    c = q.Cluster("raft", machine=Divider)
    c.propose_later("0")
    c.run(1)
    [(_, _, what, _)] = notices(capsys)
    assert what.startswith("apply() raised ZeroDivisionError")


def test_a_closed_stream_does_no_harm(monkeypatch):
    monkeypatch.setattr("sys.stderr", None)
    kill(c := q.Cluster(Store), 2)
    assert not c.node(2).up


@pytest.mark.slow
def test_tools_are_quiet(capfd):
    run = q.campaign(Loud, seeds=2, jobs=1).violations[0].run
    q.replay(q.shrink(run)).check()
    q.explore(Loud, proposals=["a"], nodes=2, jobs=1)
    q.grade(Loud, seeds=2)
    with suppress(q.ScriptError):
        q.sweep(Loud, over={"nodes": [2, 3]}, seeds=1, jobs=1)
    assert "raised" not in capfd.readouterr().err


@pytest.mark.slow
def test_a_live_node(capsys):
    with q.Cluster(Notebook, runtime="live", transport="ipc") as c:
        for node in (2, 3):
            c.propose_later("raise", node=node)
            c.run_until(lambda c, node=node: c.status().counts["raised"] == node - 1, timeout=60)
    [(node, _, what, _)] = notices(capsys)
    assert node == "n2" and "ValueError: it was told to (live_protocols.py, line" in what


def test_a_dead_node_says_why_it_is_down():
    c = q.Cluster(Store)
    kill(c, 2)
    c.crash(3)
    for node, why in (
        (2, r"n2 is down: on_message\(\) raised KeyError"),
        (3, "n3 is down: a fault has crashed it"),
    ):
        with pytest.raises(AttributeError, match=why):
            _ = c.node(node).values
        with pytest.raises(q.NodeDownError, match=why):
            c.state(node)
    c.restart(2)
    assert c.node(2).values == []
    with pytest.raises(AttributeError) as error:
        _ = c.node(2).missing
    assert "down" not in str(error.value)


IN_LUA = """local q, P = require "quorate", {}
function P:on_propose(value, ticket) self:send(tonumber(value), self:now()) self:reply(ticket, value) end
function P:on_message(_, time) %s end
local c = q.cluster { protocol = P, %s }
for _, node in ipairs { 2, 3 } do c:propose(node, { node = 1 }) c:run(0.5) end
"""


@pytest.mark.parametrize(
    ("body", "said"),
    [
        ("error('at ' .. time)", "at 0.0"),
        ("error({})", "table: "),
        ("error('no position', 0)", "no position"),
        ("local _ = self.now + 1", ":now()"),
        ("local _ = self:id()", "'id' is a field"),
        ("function self:own() return self.id end self.own(1)", "with a colon"),
        pytest.param("while true do end", "endless loop", marks=pytest.mark.slow),
    ],
)
def test_in_lua(body, said):
    more = "c:check() c.trace:svg() c:fork():restart(2) print(c:node(2).values, c:state(2))"
    done = run_lua(IN_LUA % (body, "") + more)
    what, then = done.stderr.splitlines()
    assert re.fullmatch(
        r"quorate: n2 at 0\.00\d s: on_message\(\) raised an error: .* \(stdin, line 3\)", what
    )
    assert said in what and then.startswith("  n2 is down now")
    assert done.stdout.startswith("nil\tnil\tn2 is down: on_message() raised")


@pytest.mark.slow
def test_a_live_node_in_lua():
    wait = "c:run_until(function() return c:status().counts.raised == 2 end, 60) c:close()"
    done = run_lua(IN_LUA % ("local _ = self.now + 1", 'runtime = "live", transport = "ipc"') + wait)
    assert len(re.findall(r"quorate: n2 at .*:now\(\) \(stdin, line 3\)", done.stderr)) == 1
    assert "quorate: n3" not in done.stderr


def test_the_start_and_a_machine_in_lua():
    done = run_lua("""local q = require "quorate"
        assert(not q.cluster { protocol = { on_start = function(self) self.a = self.b.c end } })
        local c = q.cluster { machine = { state = {}, query = print, apply = function() error "no" end } }
        c:client():call("x", { timeout = 1 })
        q.campaign { protocol = { on_propose = function() error "quiet" end }, seeds = 2, jobs = 1 }""")
    start, consequence, machine, _ = done.stderr.splitlines()
    assert re.search(r"n1 at 0\.000 s: on_start\(\) raised .*'b'.*\(stdin, line 2\)", start)
    assert "was not created" in consequence and "apply() raised an error: no (stdin, line 3)" in machine


def test_a_dot_on_self_works_or_gets_an_answer():
    meta = (ROOT / "lua/quorate/reference.meta.lua").read_text().partition("@class quorate.ScriptNode")[2]
    methods = re.findall(r"@field (?!on_)(\w+) fun\(self(, )?", meta)
    start = "q.cluster { nodes = 2, protocol = { on_start = function(self) self.%s(%s) end } }"
    calls = [start % (name, "1" if takes else "") + ' io.stderr:write "=end"' for name, takes in methods]
    said = run_lua('local q = require "quorate"\n' + "\n".join(calls)).stderr.split("=end")[:-1]
    assert len(methods) > 15
    for (name, takes), text in zip(methods, said, strict=True):
        assert f"self:{name}(" in text if takes else not text or "colon" in text, name


@pytest.mark.slow
def test_quorate_run_adds_a_hint_and_nothing_else(tmp_path):
    script = tmp_path / "script.lua"
    script.write_text('#!/bin/lua\nprint(arg[0], #arg, arg[-2], ...)\nrequire "quorate".cluster {}:now()\n')
    done = quorate("run", script, "a", "b")
    assert (done.returncode, done.stdout) == (4, f"{script}\t2\tnil\ta\tb\n")
    assert "(method 'now'); 'now' is a field" in done.stderr
    assert "script.lua:3: in main chunk" in done.stderr and "main.lua" not in done.stderr
    for text, said in ("x = = 1", "script.lua:1: unexpected symbol"), ("error {}", "error object is a table"):
        script.write_text(text)
        done = quorate("run", script)
        assert done.returncode == 4 and said in done.stderr


def test_a_note_with_the_name_of_an_event_asks_for_another_name():
    class Clock(q.Node):
        def on_propose(self, value, ticket):
            self.note("send")

    with q.Cluster(Clock, nodes=1) as c:
        c.propose_later("x", node=1)
        c.run("10ms")
        assert "give the note another name" in c.status().nodes[0].why_down
