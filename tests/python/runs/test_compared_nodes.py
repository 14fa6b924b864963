"""In which runs of a campaign an invariant that changes a node is noticed."""

import pytest
import quorate as q
from lua_support import run_lua

CASES = [(2, [31, 32, 33, 34]), (100, [33])]  # the tick at which it changes the node; the violated seeds


class Ticker(q.Node):
    judged_by = ""
    fault_model = {"crashes": "0"}  # noqa: RUF012

    def on_start(self):
        self.ticks = 0
        self.on_timer("tick")

    def on_timer(self, name):
        self.ticks += 1
        self.set_timer("tick", 0.01)


@pytest.mark.slow
@pytest.mark.parametrize(("tick", "seeds"), CASES)
def test_in_python(tick, seeds):
    def meddles(nodes):
        nodes[1].ticks += nodes[1].ticks == tick
        return True

    given = {"nodes": 1, "invariants": [meddles]}
    result = q.campaign(Ticker, range(31, 35), **given)
    assert [one.seed for one in result.violations] == seeds
    assert q.campaign(Ticker, range(31, 35), jobs=2, **given).hash == result.hash
    for found in result.violations:
        assert "changes n1" in str(q.replay(found.run, protocol=Ticker, invariants=[meddles]).check())
    with q.Cluster(Ticker, nodes=1, seed=32, invariants=[meddles]) as c:
        c.run(2)
        assert "changes n1" in str(c.check())


@pytest.mark.parametrize(("tick", "seeds"), CASES)
def test_in_lua(tick, seeds):
    said = run_lua(f"""
        local Ticker = {{ judged_by = "", fault_model = {{ crashes = "0" }} }}
        function Ticker:on_start() self.ticks = 0; self:on_timer() end
        function Ticker:on_timer() self.ticks = self.ticks + 1; self:set_timer("tick", 0.01) end
        local function meddles(nodes)
           if nodes[1].ticks == {tick} then nodes[1].ticks = {tick + 1} end
           return true
        end
        local result = require "quorate".campaign {{
           protocol = Ticker, nodes = 1, first = 31, seeds = 4, invariants = {{ m = meddles }},
        }}
        for _, one in ipairs(result.violations) do print(one.seed) end""")
    assert [*map(int, said.stdout.split())] == seeds
