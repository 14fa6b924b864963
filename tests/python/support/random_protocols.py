"""Seeded random protocols, and the comparison of a search with the simulator (docs/reference/searches.md).

The simulator is the oracle. Nothing here says what a link, a write or a crash means.
"""

import collections
import random
from typing import NamedTuple
from unittest.mock import patch

import quorate as q
from quorate._runs.exploration import OwnWatcher
from quorate._user.properties.specification import specified
from verdict_support import finds_nothing

VALUES = 3
EVENTS = ("format", "restart", "proposal", "timer", "x", "y")
STATES_MAX = 40  # of the nodes; a protocol with more is skipped
RUNS = 6  # random runs of each protocol


class Case(NamedTuple):
    seed: int
    nodes: int
    links: str
    duplicates: int | None
    crashes: int
    recovers: bool
    wipes: bool
    symmetric: bool
    budget: int  # steps with effects, in each life of a node
    rules: tuple  # by node, value and event: the outcomes of a draw, each a value and effects
    splits: bool = False  # handlers write several times, and a crash may fall between these writes


def draw_effects(r: random.Random, chances: dict[str, float], targets: list) -> tuple:
    effects = []
    while r.random() < chances["send"] and len(effects) < 3:
        effects.append(("send", r.choice(targets), r.choice("xxy"), r.random() < chances["at_once"]))
    for kind, what in (("persist", r.randrange(VALUES)), ("timer", r.random() < 0.8), ("tell", None)):
        effects += [(kind, what)] if r.random() < chances[kind] else []
    while chances["again"] and r.random() < chances["again"] and len(effects) < 5:
        effects.append(("persist", r.randrange(VALUES)))
    r.shuffle(effects)
    return tuple(effects)


def draw_case(seed: int, splits: bool = False) -> Case:
    r = random.Random(seed)
    nodes, symmetric = r.choice([2] * 7 + [3]), r.random() < 0.2
    links = r.choice(["any", "reliable", "fifo", "reliable fifo", "reliable fifo"])
    chances = {"send": 0.55, "at_once": r.choice([0, 0.5]), "persist": r.choice([0, 0.5, 0.8])}
    chances |= {"timer": r.choice([0, 0.3]), "tell": r.choice([0, 0.3]), "again": 0}
    if splits:
        chances |= {"again": 0.6, "at_once": 0}  # with both, the search leaves out some runs
    targets = ["sender", "all", "all"] if symmetric else ["sender", "all", 1, 2, nodes]

    def rule(event: str) -> tuple:
        acts = r.random() < {"format": 0.2, "restart": 0.3, "proposal": 1}.get(event, 0.5)
        return tuple(
            (r.randrange(VALUES), draw_effects(r, chances, targets) if acts else ())
            for _ in range(2 if r.random() < 0.08 else 1)
        )

    def rules() -> tuple:
        return tuple(tuple(map(rule, EVENTS)) for _ in range(VALUES))

    table = (rules(),) * nodes if symmetric else tuple(rules() for _ in range(nodes))
    crashes, recovers = r.choice([0, 1]), r.random() < 0.85
    duplicates = None if "reliable" in links else r.choice([0, 0, None])
    budget = 1 if crashes and r.random() < 0.6 else 2
    wipes = bool(crashes) and recovers and r.random() < 0.15
    return Case(seed, nodes, links, duplicates, crashes, recovers, wipes, symmetric, budget, table, splits)


class Ruled(q.Node):
    """Follows the rules of a case. `disk` shows what it has found on its disk."""

    judged_by = ""
    case: Case
    forbidden = None  # the state of a node in which a handler fails

    def on_start(self):
        self.value, self.disk, self.left = self.stored or 0, self.stored, self.case.budget
        self.heard, self.senders = {}, set()
        self.follow("format" if self.how == "format" else "restart")

    def on_propose(self, value, ticket):
        self.follow("proposal")
        self.reply(ticket)

    def on_timer(self, name):
        self.follow("timer")

    def on_message(self, sender, text):
        self.heard[text] = min(self.heard.get(text, 0) + 1, 1 if self.repeats() else 2)
        self.senders.add(sender)
        self.follow(text, sender)

    def repeats(self):
        return self.case.duplicates is None and "reliable" not in self.case.links

    def follow(self, event, sender=0):
        if self.left:
            outcomes = self.case.rules[self.id - 1][self.value][EVENTS.index(event)]
            self.value, effects = self.random.choice(outcomes) if outcomes[1:] else outcomes[0]
            self.left -= bool(effects)
            for effect in effects:
                self.carry_out(sender, *effect)
        assert self.forbidden is None or view_of(self) != self.forbidden

    def carry_out(self, sender, kind, what, text="", at_once=False):
        if kind == "persist":
            self.persist(what)
        elif kind == "timer":
            self.set_timer("t", 0.002) if what else self.clear_timer("t")
        elif kind == "tell":
            for text in self.heard:  # in the order of a dict
                self.send_all(text)
        elif what == "all" or (what == "sender" and not sender):
            self.send_all(text, at_once=at_once)
        else:
            self.send(sender if what == "sender" else what, text, at_once=at_once)


def view_of(node: Ruled) -> tuple:
    return (
        node.id,
        node.value,
        node.disk,
        node.how,
        node.left,
        (*node.heard.items(),),
        (*sorted(node.senders),),
    )


def class_of(case: Case, **more) -> type[Ruled]:
    model = {"links": case.links, "crash_recovers": case.recovers, "atomic_writes": not case.splits}
    return type("Ruled", (Ruled,), {"case": case, "fault_model": model, **more})


def bounds_of(case: Case) -> dict:
    bounds = {"nodes": case.nodes, "proposals": ["a"], "timeouts": "any", "crashes": case.crashes, "jobs": 1}
    bounds["anywhere"] = case.symmetric
    return {**bounds, "duplicates": case.duplicates, "disk_loss": case.wipes}


def state_of(nodes: dict) -> tuple:
    return tuple(map(view_of, nodes.values()))


def collector(states: set) -> dict:
    return {"collected": lambda nodes: states.add(state_of(nodes)) or True}


# ---- the search, without reductions ----


def search(case: Case) -> tuple[set, list] | None:
    """The states that an invariant sees, and runs that should pass them. None: there are too many."""
    shown, searched = set(), set()

    def is_small(nodes):  # only the search calls it, and the simulator does not
        searched.add(state_of(nodes))
        return len(searched) <= STATES_MAX

    bounds = {**bounds_of(case), "symmetry": False, "partial_order": False, "ordered": True}
    watcher = OwnWatcher(specified(class_of(case), invariants=collector(shown)), is_small)
    report = watcher.search({**bounds, "constraint": True, "plans": True, "memory": 4 << 20}, dict)
    assert report["verdict"] != "violated", f"{case}\n{report['text']}"
    assert shown == searched, f"the search lacks {shown - searched}\n{case}"
    return (shown, report["plans"]) if report["complete"] else None


# ---- the simulator ----


def draw_plan(case: Case, r: random.Random) -> q.Plan:
    """Faults within the bounds. Messages, writes and timers take about as long as they are apart."""
    plan, nodes = q.Plan(), range(1, case.nodes + 1)
    for link in [{"from": a, "to": b} for a in nodes for b in nodes if a != b and r.random() < 0.5]:
        plan = plan.at(0, "delay", delay={"uniform": [0, r.choice([0.002, 0.01])]}, **link)
    if "fifo" not in case.links:
        plan = plan.at(0, "reorder", probability=0.5, spread=0.005)
    if "reliable" not in case.links and r.random() < 0.5:
        plan = plan.at(r.uniform(0, 0.002), "loss", probability=0.3)
    if "reliable" not in case.links and case.duplicates is None:
        plan = plan.at(0, "duplicate", probability=0.4, spread=0 if "fifo" in case.links else 0.005)
    plan = plan.at(r.uniform(0, 0.006), "propose", node=r.choice(nodes) if case.symmetric else 1, value="a")
    if case.crashes:
        node, at = r.choice(nodes), r.uniform(0, 0.008)
        how = {"disk": r.choice(["lost", "lost", "kept", *["wiped"] * case.wipes])}
        how |= {"effect": r.randrange(4)} if r.random() < 0.4 else {}
        plan = plan.at(at, "crash", node=node, **how)
        plan = plan.at(at + r.uniform(0.0001, 0.008), "restart", node=node) if case.recovers else plan
    return plan


def run_randomly(case: Case) -> tuple[set, bool]:
    """The states of random runs, and whether equal messages were under way in one of them."""
    r, states, equal = random.Random(-case.seed), set(), False
    options = {
        "nodes": case.nodes,
        "seed": case.seed,
        "delay": "100us..2ms",
        "sync": r.choice([0.0005, 0.003]),
    }
    with q.Cluster(class_of(case), invariants=collector(states), **options) as first:
        for _ in range(RUNS):
            with first.fork() as c:
                c.apply(draw_plan(case, r))
                c.run(0.1)
    equal = any(count > 1 for state in states for view in state for _, count in view[5])
    return states, equal


def replay(case: Case, runs: list) -> set:
    """The states that the plans of these runs pass. A plan that names first draws needs a new cluster."""
    states: set = set()
    code = {"protocol": class_of(case), "invariants": collector(states)}
    firsts = {}
    for run in runs:
        assert isinstance(run, dict), f"{case}\n{run}"
        *directives, _heal = run["plan"]["directives"]
        holds = [one for one in directives if one["do"] == "hold" and not one["at"]]
        if (key := str(holds)) not in firsts:
            firsts[key] = q.replay({**run, "plan": {"directives": holds}, "until": "1ns"}, **code)
        with firsts[key].fork() as c:
            if steps := directives[len(holds) :]:
                c.apply(q.Plan([{**one, "id": None} for one in steps]))
            c.run(run["until"])
    for first in firsts.values():
        first.close()
    return states


# ---- the comparison ----


def compare_reduced(case: Case, shown: set) -> str:
    """A search with reductions violates something exactly if the whole search has shown that state."""
    r = random.Random(case.seed)
    views = sorted({view for state in shown for view in state}, key=repr)
    one, other = r.choice(views), r.choice(views)
    if case.symmetric:
        pair = sorted([one[1:5], other[1:5]], key=repr)

        def has_pair(state):
            parts = [view[1:5] for view in state]
            return any(sorted([a, b], key=repr) == pair for i, a in enumerate(parts) for b in parts[:i])

        kind, reached = class_of(case, symmetric=True), any(map(has_pair, shown))
        result = q.explore(kind, invariants=[lambda nodes: not has_pair(state_of(nodes))], **bounds_of(case))
    else:
        forbidden = (*one[:5], one[5][:: r.choice([1, -1])], r.choice([one, other])[6])
        result = q.explore(class_of(case, forbidden=forbidden), **bounds_of(case))
        reached = forbidden in views
    assert result.confirmed if reached else finds_nothing(result) and result.complete, f"{case}\n{result}"
    return "violated" if reached else "ok"


def compare(case: Case) -> collections.Counter:
    """Raises AssertionError for a difference. Counts what the protocol had; nothing, if it is too large."""
    if not (found := search(case)):
        return collections.Counter()
    shown, runs = found
    simulated, equal = run_randomly(case)
    assert simulated <= shown, f"the search lacks {simulated - shown}\n{case}"
    replayed = replay(case, runs)
    assert replayed == shown, f"no run has {shown - replayed}; the search lacks {replayed - shown}\n{case}"
    verbs = {one["do"] for run in runs for one in run["plan"]["directives"]}
    had = {"protocols": 1, "states": len(shown), "states of random runs": len(simulated), "plans": len(runs)}
    had |= {
        "with a crash": "crash" in verbs,
        "with equal messages": equal,
        "with a slow write": "pause" in verbs,
    }
    return collections.Counter({**had, compare_reduced(case, shown): 1})


@patch("quorate._user.sharing.shared_watch.Memory.refuse_change", lambda _: None)  # invariants collect states
def compare_many(count: int, first_seed: int = 1, splits: bool = False) -> collections.Counter:
    """Compares that many protocols."""
    total: collections.Counter = collections.Counter()
    while total["protocols"] < count:
        total.update(compare(draw_case(first_seed + total["seeds"], splits)))
        total["seeds"] += 1
    return total
