"""How many messages a second a script's nodes handle and send on: tokens that go round a ring of three.

``python bench/speed/scripts.py [--json]`` measures Python, and Lua where `quorate run` works;
simulated, and live over ipc and tcp, with one token and with 64. (Threads run no script: there is no inproc.)
Medians of five runs; each message is decoded, handled, and sent on with one number less. The simulator's rate
is of processor time; a live one is of real time and of all three processes together, over two seconds.

The case "raft" counts trace events instead: of the textbook's Raft, whose log is a durable
attribute, in ten seeds of a campaign on one core. Names after the command select cases.
"""

from __future__ import annotations

import json
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from functools import partial
from itertools import product

import quorate as q
from quorate._bridge.lua import interpreter
from quorate.museum.raft import ElectedByLog

ROUNDS, TOKENS, HOPS = 5, 4, 100_000
WANTED = {"python": 400_000, "lua": 2_000_000}
TRANSPORTS, FLIGHTS, SECONDS = ("ipc", "tcp"), (1, 64), 2.0
ENDLESS = 10**9

LUA = """
local q = require "quorate"
local Ring = { name = "Ring" }
function Ring:on_propose(hops, ticket)
   self:send(self.id % 3 + 1, math.tointeger(hops))
   self:reply(ticket)
end
function Ring:on_message(_, hops)
   if hops > 0 then
      self:send(self.id % 3 + 1, hops - 1)
   end
end
"""

LUA_SIM = """
local c <close> = q.cluster { protocol = Ring, nodes = 3, record = "none" }
for _ = 1, TOKENS do
   c:propose("HOPS")
end
local begun = os.clock()
c:run("10000s")
print(c:status().counts.delivered / (os.clock() - begun))
"""

LUA_LIVE = """
local c <close> = q.cluster {
   protocol = Ring, nodes = 3, record = "none", runtime = "live", transport = "TRANSPORT",
}
for _ = 1, TOKENS do
   c:propose("HOPS")
end
c:run(0.5)
local begun, before = c.now, c:status().counts.delivered
c:run(SECONDS)
print((c:status().counts.delivered - before) / (c.now - begun))
"""


class Ring(q.Node):
    """Sends a number on, less one, until it is 0."""

    def on_propose(self, value, ticket):
        self.send(self.id % 3 + 1, int(value))
        self.reply(ticket)

    def on_message(self, sender, hops):
        if hops:
            self.send(self.id % 3 + 1, hops - 1)


def python_rate() -> float:
    """Messages a second of processor time."""
    with q.Cluster(Ring, nodes=3, record="none") as c:
        for _ in range(TOKENS):
            c.propose(str(HOPS))
        begun = time.process_time()
        c.run("10000s")
        return c.status().counts["delivered"] / (time.process_time() - begun)


def raft_rate() -> float:
    """Events a second of processor time. The plan is fixed, so that every version runs the same events."""
    plan = q.Plan().every(1, "crash", node="leader", for_=0.3, until=4)
    begun = time.process_time()
    return q.campaign(ElectedByLog, seeds=10, plan=plan).events / (time.process_time() - begun)


def python_live(transport: str, tokens: int) -> float:
    """Messages a second, of three interpreters."""
    with q.Cluster(Ring, nodes=3, record="none", runtime="live", transport=transport) as c:
        for _ in range(tokens):
            c.propose(str(ENDLESS))
        c.run(0.5)
        begun, before = c.now, c.status().counts["delivered"]
        c.run(SECONDS)
        return (c.status().counts["delivered"] - before) / (c.now - begun)


def lua_rate(program: str, **given: object) -> float | None:
    """The same in the Lua of `quorate run`; None where it cannot run."""
    try:
        lua, environment = interpreter()
    except q.QuorateError:
        return None
    program = LUA + program
    for name, value in given.items():
        program = program.replace(name, str(value))
    return float(subprocess.check_output([lua, "-"], input=program, env=environment, text=True))


def measures() -> dict[str, Callable[[], float | None]]:
    """What is measured, by its name."""
    found: dict[str, Callable[[], float | None]] = {
        "python": python_rate,
        "raft": raft_rate,
        "lua": lambda: lua_rate(LUA_SIM, TOKENS=TOKENS, HOPS=5 * HOPS),
    }
    for transport, tokens in product(TRANSPORTS, FLIGHTS):
        found[f"python, {transport}, {tokens}"] = partial(python_live, transport, tokens)
        given = {"TRANSPORT": transport, "TOKENS": tokens, "HOPS": ENDLESS, "SECONDS": SECONDS}
        found[f"lua, {transport}, {tokens}"] = partial(lua_rate, LUA_LIVE, **given)
    named = [word for word in sys.argv[1:] if word in found]
    return {name: found[name] for name in named or found}


def main() -> None:
    """Measures, in turns."""
    rates: dict[str, list[float]] = {name: [] for name in measures()}
    for _ in range(ROUNDS):
        for name, measure in measures().items():
            found = measure()
            if found is not None:
                rates[name].append(found)
    medians = {name: statistics.median(values) for name, values in rates.items() if values}
    if "--json" in sys.argv:
        print(json.dumps(medians))
        return
    for name, value in medians.items():
        wanted = f" (wanted: {WANTED[name] / 1e6:g})" if name in WANTED else ""
        unit = "events" if name == "raft" else "messages"
        print(f"{name:16} {value / 1e6:6.3f} million {unit} a second{wanted}")
    for name in rates.keys() - medians.keys():
        print(f"{name:16} not measured: it is not built here")


if __name__ == "__main__":
    main()
