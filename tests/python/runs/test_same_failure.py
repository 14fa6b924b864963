"""Shrinking keeps the assertion or the exception that failed, although a smaller cluster fails sooner."""

import pytest
import quorate as q
from lua_support import run_lua


def need(holds, text):
    assert holds, text


def asserts(count):
    need(count > 3, "too few")
    need(False, f"wanted {count}")


def raises(count):
    if count <= 3:
        raise KeyError("too few")
    raise KeyError(f"wanted {count}")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("where", "fail"),
    [
        ("handler", raises),
        ("properties", asserts),
        ("invariants", asserts),
        ("invariants", raises),
        ("steps", asserts),
        ("eventually", raises),
    ],
)
def test_in_python(fail, where):
    class Idle(q.Node):
        def on_propose(self, value, ticket):
            if where == "handler":
                fail(len(self.peers) + 1)
            self.state = value
            self.reply(ticket)

    def of_run(run):
        fail(len(run.states))

    def of_nodes(nodes):
        fail(len(nodes))

    def of_step(before, after):
        fail(len(after))

    own = (
        {} if where == "handler" else {where: [{"properties": of_run, "steps": of_step}.get(where, of_nodes)]}
    )
    run = q.campaign(Idle, 1, nodes=6, events=20, plan=q.Plan(), **own).violations[0].run
    run["keep_nodes"] = False  # as if the campaign had chosen their number
    run |= {"until": "10ms", "hash": "0"} if where in ("properties", "invariants") else {}  # it saves time
    with q.replay(q.shrink(run, protocol=Idle, **own), protocol=Idle, **own) as c:
        assert "wanted 4" in str(c.check())


@pytest.mark.slow
def test_in_lua():
    program = """
        local q = require "quorate"
        local function fail(count)
           assert(count > 3, "too few")
           error("wanted " .. count)
        end
        local Idle = { name = "Idle", on_propose = function(self, _, ticket) self:reply(ticket) end }
        for _, given in ipairs {
           { protocol = { name = "Bad", on_propose = function(self) fail(#self.peers + 1) end } },
           { protocol = Idle, invariants = { a = function(nodes) fail(#nodes) end } },
           { protocol = Idle, properties = { b = function(run) fail(run.report.nodes) end } },
        } do
           given.seeds, given.nodes, given.events = 1, 6, 20
           local run = q.campaign(given).violations[1].run
           run.keep_nodes = false
           local small = assert(q.shrink(run))
           print(tostring(q.replay(small):check()):match "wanted (%d)")
        end
    """
    assert run_lua(program).stdout.split() == ["4"] * 3
