"""The law of custom machines: every acknowledged answer stands, or a replay with new code names the field.

A seed gives a machine whose fields hold a number inside nested values, and operations on its nodes.
The oracle is a dict of the acknowledged numbers. A field that no command has changed has the code's default.
Each machine also has a memo that queries fill. Some keep data in variables, or have their own snapshots.

More seeds: python -m tests.python.laws.machines FIRST COUNT
"""

import random
import signal
import sys
import tempfile
from collections import Counter
from pathlib import Path
from typing import NamedTuple

sys.path.append(str(Path(__file__).parents[1] / "support"))

import quorate as q
from coded_nodes import Coded
from live_support import eventually, ports

# How to put @ into a value, and how to take it out. The leaves take a number.
LEAVES = {
    "python": """@ | @; b"%d" % (@) | int(@); bytearray([@]) | @[0]; {@, 999} | min(@)
        frozenset([@]) | min(@)
        Decimal(@) | int(@); date.fromordinal(@) | @.toordinal(); Counter(a=@) | @["a"]; Level(@) | @.value
        count(@) | int(repr(@)[6:-1]); array("i", [@]) | @[0]""",
    "lua": """@ | @; string.char(@, 255) | (@):byte(); (@) + 0.5 | math.floor(@); { [@] = true } | next(@)
        { [{ @ }] = 1 } | next(@)[1]; LEVELS[@] | @.n""",
}
WRAPPERS = {
    "python": """[@] | @[0]; (@,) | @[0]; {1: @} | @[1]; {"k": @} | @["k"]; deque([@]) | @[0]; Box(@) | @.held
        Frozen(held=@) | @.held; Frozen(held=@) | @.held; Pair(held=@) | @.held; OrderedDict(k=@) | @["k"]
        defaultdict(list, k=@) | @["k"]; closure(@) | @(); cycle(@) | @[1][0]; [@] * 2 | @[1]""",
    "lua": """{ @ } | @[1]; { k = @ } | @.k; { [900] = @ } | @[900]; setmetatable({ @ }, Box) | @:get()
        cycle(@) | @.me[1]; { @, NIL } | @[1]""",
}
UNSAVABLE = {"python": ("locked(@)", "@()"), "lua": ("closure(@)", "@()")}
HOMES = {
    "python": {"field": "self.{}", "class": "M.{}", "global": "{}", "closure": "{}"},
    "lua": {"field": "self.{}", "class": "Class.{}", "global": "{}", "closure": "{}", "local": "{}"},
}
OWN_SNAPSHOTS = {
    "python": """def snapshot(self): return " ".join(map(str, [<saved>]))
        def restore(self, data):
            <scopes>
            for place, n in enumerate(map(int, data.split())):
                <restored>""",
    "lua": """function self:snapshot() return table.concat({ <saved> }, " ") end
    function self:restore(data)
        local place = 0
        for word in data:gmatch "%d+" do
            local n = tonumber(word)
            <restored>
            place = place + 1
        end
    end""",
}
TEMPLATES = {
    "python": """
from array import array
from collections import *
from dataclasses import dataclass
from datetime import date
from decimal import Decimal
from enum import Enum
from itertools import count
from threading import Event
Level = Enum("Level", [f"L{n}" for n in range(99)])
Pair = namedtuple("Pair", "<first> <second>", defaults=(0, 0))
@dataclass
class Box:
    held: object
@dataclass(frozen=True, slots=True)
class Frozen:
    <first>: object = 0
    <second>: object = 0
MEMO = {}
def text(n): return MEMO.setdefault(n, str(n))
def closure(held): return lambda: held
def locked(held):
    lock = Event()
    return lambda: lock and held
def cycle(held):
    made = [held]
    made.append(made)
    return made
<global>
def define():
    <closure>
    class M(q.StateMachine):
        transient = ["MEMO"]
        <class>
        def __init__(self):
            <field>
        def apply(self, index, command):
            <scopes>
            place, n = map(int, command.split())
            n -= <fee>
            <writes>
            return str(n)
        def query(self, command):
            return " ".join(map(text, [<reads>]))
        <own>
    return M
M = define()""",
    "lua": """
local NIL, LEVELS, Box, Class = {}, {}, {}, { helper = function() end }
for n = 1, 99 do LEVELS[n] = { n = n } end
Box.__index = Box
function Box:get() return self[1] end
local memo = {}
local function text(n) memo[n] = memo[n] or tostring(n) return memo[n] end
local function closure(held) return function() return held end end
local function cycle(held) local made = { held } made.me = made return made end
<global>
<local>
<class>
local function M()
    local self = { transient = { "memo" } }
    <closure>
    <field>
    function self:apply(_, command)
        local place, n = command:match "(%d+) (%d+)"
        place, n = tonumber(place), tonumber(n) - <fee>
        <writes>
        return tostring(n)
    end
    function self:query() return text(table.concat({ <reads> }, " ")) end
    <own>
    return self
end""",
}
PLACES = 6
OPERATIONS = ("restart", "kill", "restore", "restore", "reload", "member", "defaults", "defaults", "fee")


class Place(NamedTuple):
    name: str
    home: str
    make: str
    read: str
    in_place: bool


def forms(table):
    return [[part.strip() for part in one.split("|")] for one in table.replace("\n", ";").split(";")]


def generate_place(choose, language, number, outside):
    home, (make, read) = (
        choose.choice([*HOMES[language]] if outside else ["field"]),
        choose.choice(forms(LEAVES[language])),
    )
    wrappers = choose.choices(forms(WRAPPERS[language]), k=choose.randrange(4))
    if home in ("global", "class") and choose.random() < 0.2:
        wrappers.append(UNSAVABLE[language])
    for wrap, unwrap in wrappers:
        make, read = wrap.replace("@", make), read.replace("@", unwrap)
    return Place(f"data{number}", home, make, read, choose.random() < 0.5)


def statements(language, one):
    """Those that declare, write and read a place."""
    lua = language == "lua"
    path, first = HOMES[language][one.home].format(one.name), one.make.replace("@", "<default>")
    declared = f"local {path}" if lua and one.home in ("closure", "local") else path.removeprefix("M.")
    if one.in_place:
        path, first = f"{path}[1]", f"{{ {first} }}" if lua else f"[0, {first}]"
    return f"{declared} = {first}", f"{path} = {one.make.replace('@', 'n')}", one.read.replace("@", path)


def source(language, places, default, fee, saved):
    """`saved`: how many places the machine's own snapshots have; 0: it has none."""
    lua = language == "lua"
    lines = {key: [] for key in (*HOMES[language], "scopes", "writes")}
    reads = []
    for number, one in enumerate(places):
        declared, write, read = statements(language, one)
        lines[one.home].append(declared)
        if one.home in ("global", "closure"):
            lines["scopes"].append(f"{one.home.replace('closure', 'nonlocal')} {one.name}")
        lines["writes"].append(f"if place == {number}" + (f" then {write} end" if lua else f": {write}"))
        reads.append(f"({read})")
    words = {key: "; ".join(some) or ("" if lua else "pass") for key, some in lines.items()}
    words |= {"writes": "\n            ".join(lines["writes"]), "reads": ", ".join(reads), "fee": str(fee)}
    words["first"], words["second"] = ("held", "other") if default % 2 else ("other", "held")
    words |= {"saved": ", ".join(reads[:saved]), "restored": f"\n{' ' * 16}".join(lines["writes"][:saved])}
    words["default"] = str(default)
    text = TEMPLATES[language].replace("<own>", OWN_SNAPSHOTS[language] if saved else "")
    for key, word in words.items():
        text = text.replace(f"<{key}>", word)
    return text


class Trial:
    def __init__(self, folder, seed):
        self.choose, self.language = random.Random(seed), ("python", "lua")[seed % 2]
        self.places = [generate_place(self.choose, self.language, n, seed % 3) for n in range(PLACES)]
        self.saved = PLACES if seed % 3 == 2 else 0
        self.changed = set()  # the places that have had another value than the default
        self.exposed = set()  # the places that were written while `unchecked`
        self.default, self.charge, self.last_node = 10, 0, 1
        self.acknowledged, self.named, self.done, self.counts = {}, set(), [], Counter()
        self.unchecked = False  # the status says that a replay has differed, and covers no later write
        self.nodes = Coded(
            folder, self.code(), self.language, options=['election_timeout = "300ms"', "snapshot_keep = 0"]
        )

    def code(self):
        return source(self.language, self.places, self.default, self.charge, self.saved)

    def write(self, number):
        """An earlier warning does not cover a new write."""
        value = self.choose.randrange(30, 90)
        if not self.saved and self.places[number].home == "field":
            value = self.choose.choice([self.default, value])
        self.changed |= {number} if value != self.default else set()
        answer = self.nodes.call(f"{number} {value + self.charge}")
        self.acknowledged[number] = answer
        self.named.discard(number)
        self.exposed = self.exposed | {number} if self.unchecked else self.exposed - {number}
        self.done.append(f"data{number} = {value}")

    def hear(self, text):
        """Own snapshots are compared as a whole."""
        for number, one in enumerate(self.places):
            if self.charge and (one.name in text or "has changed its data" in text):
                self.named.add(number)

    def warnings(self):
        """A status that is cut off refers to the log. Only the running process counts there."""
        said = self.nodes.warnings()
        for node in self.nodes.running if "...: see its log" in said else ():
            log = self.nodes.said(node).rpartition("listening on")[2]
            said += "".join(line for line in log.splitlines() if " warn " in line)
        return said

    def check(self):
        answers, said = self.nodes.ask().split(), self.warnings()
        self.hear(said)
        self.unchecked = "later writes are not checked" in said
        may_lose = (self.default, self.charge) != (10, 0) or self.has_variables()
        assert "memo" not in said.lower(), said
        assert may_lose or not said, f"a warning without a cause, after {self.done}: {said}"
        for number, answer in enumerate(answers):
            stands = answer == self.acknowledged.get(number, str(self.default))
            stands |= number not in self.changed and answer == str(self.default)
            assert stands or number in self.named, f"{self.places[number]} is {answer} after {self.done}"
            self.counts["stands" if stands else "named"] += 1

    def restart(self):
        self.nodes.restart(code=self.code())

    def kill(self):
        self.nodes.restart(how=signal.SIGKILL)

    def has_variables(self):
        homes = {self.places[number].home for number in self.changed} - {"field"}
        return not self.saved and bool(homes - ({"closure"} if self.language == "lua" else set()))

    def backup(self):
        """It fails exactly if a variable has data."""
        try:
            self.hear(self.nodes.backup().text)
        except q.ScriptError as error:
            assert self.has_variables(), error
            return False
        assert not self.has_variables(), f"a backup without its variables, after {self.done}"
        return True

    def restore(self):
        if not self.backup():
            return
        self.nodes.restore("backup")
        self.last_node = 1

    def reload(self):
        before = self.nodes.said(self.last_node).count("read again")
        self.nodes.running[self.last_node].send_signal(signal.SIGHUP)
        assert eventually(lambda: self.nodes.said(self.last_node).count("read again") > before)

    def member(self):
        """Replaces the node by a new one."""
        old, self.last_node = self.last_node, self.last_node + 1
        self.backup()
        self.nodes.tool("member", "add", f"tcp://127.0.0.1:{ports(1)[0]}")
        self.nodes.start(self.last_node)
        self.hear(self.warnings())
        self.nodes.tool("member", "remove", str(old))
        self.nodes.kill(old)

    def defaults(self):
        self.default += 1
        self.restart()

    def fee(self):
        self.charge += 1
        self.named |= self.exposed | ({*range(PLACES)} if self.has_variables() else set())
        self.restart()


def run(folder, seed, steps=6):
    trial = Trial(folder, seed)
    with trial.nodes:
        trial.check()
        for number in (*range(trial.saved), PLACES - 1):
            trial.write(number)
        for operation in trial.choose.choices(OPERATIONS, k=steps):
            for _ in range(trial.choose.randrange(1, 4)):
                trial.write(trial.choose.randrange(PLACES))
            trial.hear(trial.warnings())
            trial.done.append(operation)
            getattr(trial, operation)()
            trial.check()
    return trial.counts


if __name__ == "__main__":
    first, count = map(int, sys.argv[1:])
    total = Counter()
    for seed in range(first, first + count):
        with tempfile.TemporaryDirectory() as folder:
            try:
                total += run(Path(folder), seed)
            except AssertionError as error:
                total["broken"] += 1
                print(f"seed {seed}: {str(error)[-900:]}", flush=True)
    print(dict(total))
    sys.exit(bool(total["broken"]))
