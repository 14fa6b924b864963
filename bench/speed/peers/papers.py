"""What Quorate adds to the time of a user's code, for compare.py. `papers.py CASE` prints a rate per second
of CPU time. The protocols are those of examples/protocols.

The time of the handlers alone is measured without Quorate: a first campaign records their calls, and a loop
repeats them on nodes whose actions do nothing. So `send`, `persist`, timers and `decide` count as Quorate's.
"""

from __future__ import annotations

import gc
import logging
import marshal
import subprocess
import sys
import time
import warnings
from collections.abc import Callable
from functools import partial
from importlib import import_module
from itertools import repeat
from pathlib import Path
from types import SimpleNamespace
from typing import Any
from unittest.mock import patch

import quorate as q
from quorate._bridge.lua import interpreter

sys.path.append(str(Path(__file__).resolve().parents[2] / "bugs"))
import cases
from search import HANDLERS

PROTOCOLS = {
    "zab": ("zab", "Zab"),
    "raft": ("membership", "Raft"),
    "caspaxos": ("caspaxos", "CasPaxos"),
    "epaxos": ("epaxos", "EPaxos"),
}
SEEDS = range(1, 121)
ACTIONS = ("send", "send_all", "persist", "set_timer", "clear_timer", "decide", "become", "reply", "refuse")
NOTHING = "".format  # takes any arguments, and needs no frame
REPEATS = 20  # of an invariant, to measure its own time


def seconds(work: Callable[[], object]) -> float:
    began = time.process_time()
    work()
    return time.process_time() - began


def campaign(protocol: Any, seeds: range = SEEDS, **given: Any) -> float:
    q.campaign(protocol, seeds=1, jobs=1, events=100, **given)  # imports
    return seconds(lambda: q.campaign(protocol, seeds, jobs=1, **given))


def recorded(protocol: Any) -> dict[Any, list[bytes]]:
    """For each start of a node in a campaign: what it had stored, and then the calls of its handlers."""
    lives: dict[Any, list[bytes]] = {}

    def record(frame: Any, event: str, _: object) -> None:
        name, code = frame.f_code.co_name, frame.f_code
        if name in HANDLERS and frame.f_back.f_globals["__name__"].startswith("quorate"):
            node, *given = (frame.f_locals[one] for one in code.co_varnames[: code.co_argcount])
            lives.setdefault(node, [marshal.dumps(node.stored)]).append(marshal.dumps((name, tuple(given))))

    sys.settrace(record)  # a subclass that records would be suspected of sharing, and run more often
    q.campaign(protocol, SEEDS, jobs=1)
    sys.settrace(None)
    return lives


def handlers_alone(bare: Any, original: Any, life: list[bytes]) -> float:
    node = bare()
    node.id, node.peers, node.random = original.id, original.peers, SimpleNamespace(uniform=NOTHING)
    stored, *calls = map(marshal.loads, life)
    bare.stored, node.state = stored, None
    calls = [(getattr(node, name), given) for name, given in calls]
    began = time.process_time()
    for handler, given in calls:
        handler(*given)
    took = time.process_time() - began
    assert vars(node) == vars(original), "the repeated calls have led to another state"
    return took


def own_time(name: str) -> float:
    """Handler calls, in the time that is not the handlers'."""
    module, kind = PROTOCOLS[name]
    protocol = getattr(import_module(module), kind)
    whole, lives = campaign(protocol), recorded(protocol)
    bare = type("Bare", (protocol,), dict.fromkeys(ACTIONS, NOTHING))
    gc.disable()
    alone = sum(handlers_alone(bare, node, life) for node, life in lives.items())
    return sum(len(life) - 1 for life in lives.values()) / (whole - alone)


@patch("quorate._user.sharing.shared_watch.Memory.refuse_change", lambda _: None)  # `timed` adds up
def invariants(checked: bool) -> float:
    """Seeds of PySyncObj, without the time of the invariants' own code."""
    protocol, seeds, spent = cases.load("syncobj:0.3.17:").protocol, SEEDS[:32], [0.0]
    if not checked:
        return len(seeds) / campaign(protocol, seeds, nodes=3)
    checks = import_module("syncobj").Checked.invariants
    whole = campaign(protocol, seeds, nodes=3, invariants=checks)

    def timed(nodes: Any) -> bool:
        took = seconds(lambda: [[*map(check, repeat(nodes, REPEATS))] for check in checks])
        spent[0] += took / REPEATS
        return True

    q.campaign(protocol, seeds, jobs=1, nodes=3, invariants=[timed])
    return len(seeds) / (whole - spent[0])


def in_lua(*checked: str) -> float:
    program, environment = interpreter()
    command = [program, Path(__file__).with_suffix(".lua"), cases.PROTOCOLS / "suzuki.lua", *checked]
    return float(subprocess.check_output(command, env=environment))


def fork() -> float:
    """Forks of three Raft nodes that have had 50 proposals."""
    with q.Cluster(import_module("membership").Raft, nodes=3, seed=1) as c:
        c.wait_leader()
        for number in range(50):
            c.propose_later(f"value {number}")
            c.run(0.02)
        return 3000 / seconds(lambda: [c.fork().close() for _ in range(3000)])


CASES = {
    **{name: partial(own_time, name) for name in PROTOCOLS},
    "lua-checked": partial(in_lua, "checked"),
    "lua": in_lua,
    "python-checked": partial(invariants, True),
    "python": partial(invariants, False),
    "fork": fork,
}

if __name__ == "__main__":
    import_module("membership").Raft.note_voters = NOTHING  # a build before 0.8.0 lacks this method
    warnings.simplefilter("ignore")
    logging.disable()
    print(CASES[sys.argv[1]]())
