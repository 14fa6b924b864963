"""Ordinary mistakes in an invariant do not decide a verdict silently."""

import pytest
import quorate as q
from lua_support import run_lua

LOOPS = {
    "ipairs": "for _, node in ipairs(nodes) do",
    "length": "for id = 1, #nodes do local node = nodes[id] or {}",
}


@pytest.mark.parametrize(
    ("loop", "down", "said"),
    [("ipairs", 1, "ipairs stops at n1"), ("ipairs", 3, "n2 is bad"), ("length", 1, "n2 is bad")],
)
def test_a_lua_loop_misses_no_node_behind_one_that_is_down(loop, down, said):
    done = run_lua(f"""
        local Late = {{ judged_by = "" }}
        function Late:on_start() self:set_timer("a", 0.5) end
        function Late:on_timer() self.bad = self.id == 2 end
        local function good(nodes)
           {LOOPS[loop]} if node.bad then return "n2 is bad" end end
           return true
        end
        local c = require "quorate".cluster {{ protocol = Late, nodes = 3, invariants = {{ good = good }} }}
        c:crash({down}); c:run(1); print(c:check())""")
    assert done.stdout.startswith("violated") and said in done.stdout


def test_nor_does_a_lua_property():
    done = run_lua("""
        local Idle = { judged_by = "", state = 1 }
        function Idle:on_propose(_, ticket) self:reply(ticket) end
        local function all(run)
           run.cluster:crash(1)
           for _ in ipairs(run:states()) do end
           return true
        end
        local q = require "quorate"
        print(q.campaign { protocol = Idle, nodes = 3, seeds = 1, properties = { all = all } })""")
    assert done.stdout.startswith("violated") and "ipairs stops at n1" in done.stdout


class Counter(q.Node):
    judged_by = ""
    fault_model = {"crashes": "0"}  # noqa: RUF012

    def on_start(self):
        self.count = 0

    def on_propose(self, value, ticket):
        self.count += 1
        self.reply(ticket)


@pytest.mark.slow(but=["1"])
@pytest.mark.parametrize("jobs", [1, 2])
def test_a_campaign_names_what_an_invariant_remembers(jobs):
    seen = {}

    def grows(nodes):
        assert nodes[1].count >= seen.get(1, 0)
        seen[1] = nodes[1].count

    with pytest.warns(UserWarning, match="uses seen, which has changed"):
        assert q.campaign(Counter, 8, nodes=1, invariants=[grows], events=300, jobs=jobs).violations
