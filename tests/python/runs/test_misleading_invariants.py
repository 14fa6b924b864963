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


class Grows:
    """No count ever falls, but it would compare the counts of different runs."""

    def __init__(self):
        self.seen = {}

    def __call__(self, nodes):
        for at, node in nodes.items():
            assert node.count >= self.seen.get(at, 0)
            self.seen[at] = node.count
        return True


TOOLS = {
    "campaign": lambda f: q.campaign(Counter, 8, nodes=1, invariants=[f], events=300, save="runs"),
    "workers": lambda f: q.campaign(Counter, 8, nodes=1, invariants=[f], events=300, jobs=2),
    "goal": lambda f: q.campaign(Counter, 8, nodes=1, eventually=[f], events=300),
    "grade": lambda f: q.grade(Counter, 2, nodes=1, invariants=[f], events=300),
    "explore": lambda f: q.explore(Counter, nodes=2, proposals={1: "a", 2: "b"}, invariants=[f]),
    "constraint": lambda f: q.explore(Counter, nodes=1, proposals=["a"], constraint=f),
    "sweep": lambda f: q.sweep(
        type("Sub", (Counter,), {"invariants": [f]}), seeds=2, nodes=1, workload={}, measure=["goodput"]
    ),
}


@pytest.mark.slow(but=["campaign", "explore"])
@pytest.mark.parametrize("tool", TOOLS)
def test_a_property_that_remembers_is_refused(tool, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    grows = Grows()
    with pytest.raises(q.ArgumentError, match="uses grows, which has changed"):
        TOOLS[tool](lambda nodes: grows(nodes))
    with pytest.raises(q.ArgumentError, match="Grows object"):
        TOOLS[tool](Grows())
    assert not list(tmp_path.rglob("*.json"))


@pytest.mark.parametrize("first", [0, 1])
def test_a_property_that_remembers_is_refused_after_a_fork(first):
    grows = Grows()
    with q.Cluster(Counter, nodes=1, invariants=[lambda nodes: grows(nodes)]) as c:
        c.propose("a")
        assert c.check().ok
        with pytest.raises(q.ArgumentError, match="uses grows, which has changed"):
            [c, c.fork()][first].propose("b")


def test_a_script_may_change_a_property_s_variable_between_calls_of_forks():
    limit = [1]
    with q.Cluster(Counter, nodes=1, invariants=[lambda nodes: nodes[1].count <= limit[0]]) as c:
        c.propose("a")
        fork = c.fork()
        limit[0] = 2
        fork.propose("b")
        assert fork.check().ok
