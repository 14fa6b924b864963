"""Rules that are written in Python and in Lua: a pair of scripts must print the same, right result."""

import runpy

import pytest
from lua_support import run_lua

STORE = (
    """
c = q.Cluster("raft", nodes=3, shards=1, seed=1, timeout=5)
client, rival = c.client(), c.client()
""",
    """
local c = q.cluster { protocol = "raft", nodes = 3, shards = 1, seed = 1, timeout = 5 }
local client, rival = c:client(), c:client()
""",
)
PROTOCOL = (
    """
class P(q.Node):
    judged_by, settle = "", 0.1
    def on_propose(self, value, ticket): self.send_all(message()); self.reply(ticket)
    def on_message(self, sender, message): receive(self)
def message(): return "ping"
def receive(node): pass
""",
    """
local P = { name = "P", judged_by = "", settle = 0.1 }
local message, receive = function() return "ping" end, function() end
function P:on_propose(_, ticket) self:send_all(message()); self:reply(ticket) end
function P:on_message() receive(self) end
""",
)


def transfer(key):
    python = f"""
client.put({key}, 100)
def work(t):
    t[{key}] = int(t[{key}]) - 10
    t["{key}"] = int(t["{key}"]) + 10
client.transact(work)
print(client.get({key}))"""
    lua = f"""
client:put({key}, 100)
client:transact(function(t) t[{key}] = t[{key}] - 10; t["{key}"] = t["{key}"] + 10 end)
print((client:get({key})))"""
    return STORE, python, lua


def conflicts(named):
    python = f"""
def work(t):
    t.get("tries"); rival.append("tries", "x"); c.run(1); t["tries"] = ""
c.wait_leader()
try: client.transact(work, {named})
except q.Conflict: print("conflict", rival.get("tries"))"""
    lua = f"""
local function work(t)
   assert(#(t.tries or "") < 20); rival:append("tries", "x"); c:run(1); t.tries = ""
end
c:wait_leader()
print(select(3, client:transact(work, {{ {named} }})), (rival:get "tries"))"""
    return STORE, python, lua


def goal(python, lua):
    python = f"""
def goal(nodes):
    {python}
found = q.campaign(P, seeds=1, events=20, jobs=1, eventually=[goal], sometimes={{"it": goal}})
print(found.ok, found.sometimes["it"])"""
    lua = f"""
local function goal(nodes)
   {lua}
end
local found = q.campaign {{ P, seeds = 1, events = 20, eventually = goal, sometimes = {{ it = goal }} }}
print(found.ok, found.sometimes.it)"""
    return PROTOCOL, python, lua


def own_id(value):
    python = f"P.id = {value}\ntry: q.Cluster(P).close(); print(True)\nexcept TypeError: print(False)"
    return PROTOCOL, python, f"P.id = {value}; print((pcall(q.cluster, {{ P }})))"


def unused(python, lua):
    python = (
        f"def on_ping(self): pass\ndef on_pong(self): pass\nP.on_ping, P.on_pong = on_ping, on_pong\n{python}"
    )
    lua = f"function P:on_ping() end\nfunction P:on_pong() end\n{lua}"
    python += """
text = str(q.grade(P, seeds=1, events=20))
print("on_ping" in text, "on_pong" in text)"""
    lua += """
local text = tostring(q.grade(P, { seeds = 1, events = 20 }))
print(text:find "on_ping" ~= nil, text:find "on_pong" ~= nil)"""
    return PROTOCOL, python, lua


def determinism(python, lua):
    python = f"""
def message(): return {python}(set("abcdefghijklm"))
print(*(row.verdict for row in q.grade(P, seeds=1, events=50).properties if row.name == "determinism"))"""
    lua = f"""
function message()
   local names = {{}}
   for name in pairs(string) do names[#names + 1] = name end
   {lua}
   return names
end
for _, row in ipairs(q.grade(P, {{ seeds = 1, events = 50 }}).properties) do
   if row.name == "determinism" then print(row.verdict) end
end"""
    return PROTOCOL, python, lua


RULES = {
    "a number and its text are one key": (transfer(1), "100"),
    "so are a fraction and its text": (transfer(1.5), "100"),
    "a transaction ends at its timeout": (conflicts("timeout = 2"), "conflict xx"),
    "or at that of its cluster": (conflicts(""), "conflict xxxx"),
    "a goal that never returns true": (
        goal("if 99 in nodes: return True", "if nodes[99] then return true end"),
        "false 0",
    ),
    "a goal that never returns its comparison": (
        goal("if 99 in nodes: return nodes[99].id > 1", "if nodes[99] then return nodes[99].id > 1 end"),
        "false 0",
    ),
    "a goal that asserts": (
        goal(
            "if 99 in nodes: return\n    assert 99 not in nodes",
            "if nodes[99] then return end\nassert(not nodes[99])",
        ),
        "true 1",
    ),
    "a goal that returns reasons": (
        goal(
            "def yes(): return True\n    if not yes(): return 'must return true'",
            "local function yes() return true end\nif not yes() then return 'must return true' end",
        ),
        "true 1",
    ),
    "a placeholder for the id": (own_id(-1), "true"),
    "an id of its own": (own_id(7), "false"),
}
GRADES = {
    "a handler that helpers call": (
        unused(
            "def ping(node): node.on_ping()\ndef receive(node): ping(node)",
            "function Ping(node) node:on_ping() end\nfunction receive(node) Ping(node) end",
        ),
        "false true",
    ),
    "a handler in a table": (
        unused(
            "BY_KIND = {1: P.on_ping}\ndef receive(node): BY_KIND[1](node)",
            "local by_kind = { P.on_ping }\nfunction receive(node) by_kind[1](node) end",
        ),
        "false true",
    ),
    "an order that depends on the process": (determinism("list", ""), "violated"),
    "a sorted order": (determinism("sorted", "table.sort(names)"), "ok"),
}


@pytest.mark.parametrize("rule", [*RULES, *(pytest.param(rule, marks=pytest.mark.slow) for rule in GRADES)])
def test_both_scripts_print_the_same(rule, tmp_path, capsys):
    (before, python, lua), printed = (RULES | GRADES)[rule]
    (tmp_path / "rule.py").write_text(f"import quorate as q{before[0]}{python}\n")
    (tmp_path / "rule.lua").write_text(f'local q = require "quorate"{before[1]}{lua}\n')
    runpy.run_path(str(tmp_path / "rule.py"), run_name="__main__")
    assert capsys.readouterr().out.lower().split() == printed.split()
    assert run_lua(f"dofile [[{tmp_path / 'rule.lua'}]]").stdout.split() == printed.split()
