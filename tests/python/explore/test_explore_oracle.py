"""The search against a brute-force oracle, on random small protocols.

The oracle follows the definitions of docs/reference/searches.md. It shares only the protocol's rules with
the search. QUORATE_ORACLE_PROTOCOLS sets the number of protocols.
"""

import collections
import functools
import os
import random
from typing import NamedTuple

import pytest
import quorate as q
from verdict_support import finds_nothing

pytestmark = pytest.mark.usefixtures("recording")

PROTOCOLS = int(os.environ.get("QUORATE_ORACLE_PROTOCOLS", "20"))
STATES_MAX = 1500  # the oracle gives up on a larger protocol, and the next seed is drawn


class Case(NamedTuple):
    seed: int
    nodes: int
    proposals: int
    timeouts: int
    crashes: int
    disk_loss: bool
    eventually: bool
    synchrony: bool
    loss: bool
    recovers: bool
    repairs: bool
    answers: float  # the chance that a rule answers a proposal
    forbidden: tuple[int, int]  # states of n1 and n2
    pause: bool


def draw_case(seed: int, eventually: bool) -> Case:
    r = random.Random(seed)
    crashes, recovers = r.choice([0, 0, 1, 1, 2]), r.random() < 0.8
    return Case(
        seed,
        nodes=r.choice([2, 2, 2, 3]),
        proposals=r.choice([1, 1, 2]),
        timeouts=0 if eventually else r.randrange(3),
        crashes=crashes,
        disk_loss=bool(crashes) and recovers and not eventually and r.random() < 0.6,
        eventually=eventually,
        synchrony=not eventually and r.random() < 0.25,
        loss=r.random() < 0.5,
        recovers=recovers,
        repairs=r.random() < 0.7,
        answers=r.choice([0.7, 1, 1]),
        forbidden=(r.randrange(1, 4), r.randrange(1, 4)),
        pause=r.random() < 0.5,
    )


def rule(case: Case, node: int, state: int | None, event: str) -> list[tuple[int, list[tuple]]]:
    """The protocol. For each outcome of a draw: the node's next state, and its effects in their order."""
    r = random.Random(f"{case.seed} {node} {state} {event}")
    if event.startswith(("message", "timer")) and r.random() < 0.4:
        return [(state, [])]
    outcomes = []
    for _ in range(r.choice([2, 3]) if event != "format" and r.random() < 0.2 else 1):
        peer = r.choice([other for other in range(1, case.nodes + 1) if other != node])
        chances = {
            ("persist", r.randrange(1, 4)): 0.3,
            ("persist", 0): 0.1,
            ("send", peer, r.choice("xy"), r.random() < 0.3): 0.45,
            ("timer", r.random() < 0.8): 0.25,
            ("decide", r.choice("aab")): 0.0 if case.eventually or event == "format" else 0.02,
            ("answer", r.choice(["reply", "reply", "reply", "refuse", "fail"])): case.answers,
        }
        effects = [effect for effect, chance in chances.items() if r.random() < chance]
        r.shuffle(effects)
        outcomes.append((0 if event == "format" or r.random() < 0.4 else r.randrange(4), effects))
    return outcomes


class Ruled(q.Node):
    """Runs the rules. An answer goes to the oldest open proposal."""

    case: Case

    def on_start(self):
        self.tickets = []
        self.follow(self.stored, self.how)
        self.how = ""

    def on_propose(self, value, ticket):
        self.tickets.append(ticket)
        self.follow(self.state, f"proposal {value}")

    def on_message(self, sender, message):
        self.follow(self.state, f"message {message} {sender}")

    def on_timer(self, name):
        self.follow(self.state, "timer")

    def follow(self, state, event):
        self.state, effects = self.random.choice(rule(self.case, self.id, state, event))
        for kind, *what in effects:
            if kind == "persist":
                self.persist(what[0])
            elif kind == "send":
                self.send(what[0], what[1], at_once=what[2])
            elif kind == "timer":
                self.set_timer("t", 1) if what[0] else self.clear_timer("t")
            elif kind == "decide":
                self.decide(1, what[0])
            elif self.tickets:
                getattr(self, what[0])(self.tickets.pop(0))


# ---- the oracle ----


class Local(NamedTuple):
    state: int | None = None  # None: the node is down
    timer: bool = False
    open: tuple[str, ...] = ()  # proposals without an answer
    decided: bool = False  # since its start
    stored: int | None = None
    how: str = "format"  # of its next start
    bad_sector: bool = False
    stalled: bool = False  # its latest writes will be lost in a crash, which is counted already


class World(NamedTuple):
    nodes: tuple[Local, ...]
    messages: tuple = ()  # of (sender, receiver, text), sorted; only progress counts equal ones
    made: frozenset = frozenset()
    refusals: frozenset = frozenset()  # of (proposal, node), in the client's current round
    decisions: frozenset = frozenset()
    crashes: int = 0
    timeouts: int = 0
    disk_lost: bool = False
    broken: bool = False  # agreement, validity or integrity

    def node(self, i: int) -> Local:
        return self.nodes[i - 1]

    def where(self, i: int, **changes) -> World:
        return self._replace(nodes=(*self.nodes[: i - 1], self.node(i)._replace(**changes), *self.nodes[i:]))

    def without(self, message: tuple) -> World:
        at = self.messages.index(message)
        return self._replace(messages=self.messages[:at] + self.messages[at + 1 :])

    def running(self) -> set[int]:
        return {i for i, node in enumerate(self.nodes, 1) if node.state is not None}


class Oracle:
    """All states of a case. Each step is (the next state, the duties that it does)."""

    def __init__(self, case: Case) -> None:
        self.case, self.values = case, "ab"[: case.proposals]
        self.rule = functools.cache(functools.partial(rule, case))
        self.tracked = case.eventually or case.synchrony  # it matters which messages are under way
        firsts = [World((Local(how="recovered"),) * case.nodes)]
        for i in range(1, case.nodes + 1):
            firsts = [
                after for w in firsts for after in self.outcomes(w, i, *self.rule(i, None, "format")[0])
            ]
        self.distance, self.steps, self.shortest = dict.fromkeys(firsts, 0), {}, None
        queue = collections.deque(self.distance)
        while queue and len(self.distance) <= STATES_MAX:
            world = queue.popleft()
            if self.violates(world):
                self.shortest = self.distance[world]
                break
            self.steps[world] = list(self.successors(world))
            for after, _ in self.steps[world]:
                if after not in self.distance:
                    self.distance[after] = self.distance[world] + 1
                    queue.append(after)
        self.too_large = bool(queue) and self.shortest is None

    def violates(self, w: World) -> bool:
        return not self.case.eventually and (
            w.broken or (w.node(1).state, w.node(2).state) == self.case.forbidden
        )

    def apply(self, w: World, i: int, state: int, effects: list[tuple], durable: bool = True) -> World:
        """Unless the step's writes become durable, what waits for them does not happen."""
        w, held = w.where(i, state=state), w.node(i).stalled
        for kind, *what in effects:
            node = w.node(i)
            if kind == "persist":
                held = held or not durable
                w = w if held or node.bad_sector else w.where(i, stored=what[0], how="recovered")
            elif kind == "send" and (what[2] or not held):
                sent = [*w.messages, (i, what[0], what[1])]
                w = w._replace(messages=tuple(sorted(sent if self.case.eventually else set(sent))))
            elif kind == "timer":
                w = w.where(i, timer=what[0])
            elif kind == "decide" and not held:
                broken = node.decided or what[0] not in w.made or bool(w.decisions - {what[0]})
                w = w.where(i, decided=True)._replace(
                    decisions=w.decisions | {what[0]}, broken=w.broken or broken
                )
            elif kind == "answer" and node.open:
                w = w.where(i, open=node.open[1:])
                if what[0] != "reply" and durable and not node.stalled:
                    w = self.refuse(w, node.open[0], i)
        return w

    def refuse(self, w: World, value: str, i: int) -> World:
        kept = {one for one in w.refusals if one[0] != value} if (value, i) in w.refusals else w.refusals
        return w._replace(made=w.made - {value}, refusals=frozenset({*kept, (value, i)}))

    def outcomes(self, w: World, i: int, state: int, effects: list[tuple]) -> list[World]:
        """The step's writes become durable; or they do not, and the node goes on until it crashes."""
        whole, writes = self.apply(w, i, state, effects), any(effect[0] == "persist" for effect in effects)
        if not writes or w.node(i).stalled or w.crashes == self.case.crashes:
            return [whole]
        slow = self.apply(w, i, state, effects, False).where(i, stalled=True)
        return [whole, slow._replace(crashes=w.crashes + 1)]

    def crashes(self, w: World, i: int, **disk) -> list[World]:
        w = w._replace(crashes=w.crashes + (not w.node(i).stalled))
        w = w.where(i, how="damaged") if w.node(i).bad_sector else w
        w = w.where(i, state=None, timer=False, open=(), decided=False, bad_sector=False, stalled=False)
        return [w.where(i, **disk)]

    def askable(self, w: World, value: str) -> set[int]:
        if value in w.made:
            return set()
        return w.running() - {i for refused, i in w.refusals if refused == value} or w.running()

    def inputs(self, w: World):
        """Each is (the state once the input is taken, the node, the event, the duty)."""
        case = self.case
        for i, node in enumerate(w.nodes, 1):
            if node.state is None and case.recovers:
                yield w.where(i, state=node.stored), i, node.how, None
        for value in self.values:
            for i in self.askable(w, value):
                asked = w.where(i, open=(*w.node(i).open, value)) if case.eventually else w
                yield asked._replace(made=w.made | {value}), i, f"proposal {value}", value
        for message in w.messages:
            sender, i, text = message
            gone = w.without(message)
            for network in [gone] if case.eventually else [gone, w] if case.synchrony else [w]:
                if i in w.running():
                    yield network, i, f"message {text} {sender}", message
        waits = case.synchrony and any(node.stalled for node in w.nodes)
        if case.eventually or (w.timeouts < case.timeouts and not waits):
            for i in w.running():
                paused = w.running() - {i} if case.pause else set()
                if w.node(i).timer and not (case.synchrony and {to for _, to, _ in w.messages} - paused):
                    yield (
                        w.where(i, timer=False)._replace(timeouts=w.timeouts + (not case.eventually)),
                        i,
                        "timer",
                        i,
                    )

    def successors(self, w: World):
        case = self.case
        may_crash = w.crashes < case.crashes
        may_lose = case.disk_loss and not w.disk_lost
        for taken, i, event, duty in self.inputs(w):
            for state, effects in self.rule(i, taken.node(i).state, event):
                duties = {duty, *([i] if ("timer", True) in effects else [])}
                yield from ((after, duties) for after in self.outcomes(taken, i, state, effects))
                writes = any(effect[0] == "persist" for effect in effects)
                if writes and may_crash:
                    yield from (
                        (one, set()) for one in self.crashes(self.apply(taken, i, state, effects, False), i)
                    )
                if writes and may_lose and case.repairs and (may_crash or any(n.stalled for n in w.nodes)):
                    yield (
                        self.apply(
                            taken.where(i, bad_sector=True)._replace(disk_lost=True), i, state, effects
                        ),
                        set(),
                    )
        yield from ((one, set()) for one in self.faults(w, may_crash, may_lose))

    def faults(self, w: World, may_crash: bool, may_lose: bool):
        case, lost = self.case, w._replace(disk_lost=True)
        for i in (i for i in w.running() if may_crash or w.node(i).stalled):
            yield from self.crashes(w, i)
            for how in ["wiped", "damaged"][: may_lose * (1 + case.repairs)]:
                yield from self.crashes(lost, i, stored=None, how=how)
        for message in w.messages if self.tracked else ():
            if not {*message[:2]} <= w.running() or (case.synchrony and case.loss):
                yield w.without(message)

    def owed(self, w: World) -> set:
        """Proposals, timers by their nodes, messages, and crashes after a write that is lost."""
        return {
            *(("crash", i) for i in w.running() if w.node(i).stalled),
            *(value for value in self.values if self.askable(w, value)),
            *(i for i in w.running() if w.node(i).timer),
            *(message for message in w.messages if {*message[:2]} <= w.running()),
        }

    def starves(self, value: str) -> bool:
        """Whether the proposal waits for ever in a fair run, which may end. Emerson and Lei's method."""
        owed = {w: self.owed(w) for w in self.steps}
        left = {w for w in self.steps if any(value in node.open for node in w.nodes) or value in owed[w]}
        before = collections.defaultdict(list)
        for w in left:
            for after, _ in self.steps[w]:
                before[after].append(w)
        while True:
            size = len(left)
            for duty in set().union(*owed.values()):
                met = [
                    w
                    for w in left
                    if duty not in owed[w] or any(a in left and duty in d for a, d in self.steps[w])
                ]
                reached = set(met)
                while met:
                    new = {w for w in before[met.pop()] if w in left} - reached
                    reached |= new
                    met += new
                left = reached
            if len(left) == size:
                return bool(left)


# ---- the comparison ----


def search(case: Case) -> tuple[q.Exploration, set]:
    """Also returns the states of the nodes that the invariant has seen."""
    seen = set()

    def allowed(nodes):
        states = tuple(nodes[i].state if i in nodes else None for i in range(1, case.nodes + 1))
        seen.add(states)
        return states[:2] != case.forbidden

    model = {"synchrony": case.synchrony, **dict.fromkeys(("loss", "partition", "corruption"), case.loss)}
    model |= {"crash_recovers": case.recovers, "crash_wipes": case.repairs, "pause": case.pause}
    kind = type("Ruled", (Ruled,), {"case": case, "fault_model": model})
    bounds = {name: getattr(case, name) for name in ("nodes", "crashes", "timeouts", "disk_loss")}
    goal = {"eventually": "decided"} if case.eventually else {"invariants": [allowed]}
    return q.explore(kind, proposals=list("ab"[: case.proposals]), jobs=1, **bounds, **goal), seen


def compare(case: Case, oracle: Oracle) -> str:
    result, seen = search(case)
    violated = any(map(oracle.starves, oracle.values)) if case.eventually else oracle.shortest is not None
    assert result.verdict == "violated" if violated else finds_nothing(result), f"{case}\n{result}"
    assert result.confirmed is (True if violated else None), f"{case}\n{result}"
    if violated and not case.eventually:
        steps = [step for step in result.steps if " starts" not in step["says"]]
        assert len(steps) == oracle.shortest, f"{case}\n{result}"
    elif not case.eventually:
        assert seen == {tuple(node.state for node in w.nodes) for w in oracle.distance if w.running()}, case
    return "violated" if violated else "ok"


@pytest.mark.slow
def test_the_search_agrees_with_the_oracle():
    """Two of three protocols are searched for safety, and the third for progress."""
    verdicts = {False: collections.Counter(), True: collections.Counter()}
    seeds = iter(range(1, 100 * PROTOCOLS))
    for number in range(PROTOCOLS):
        eventually = number % 3 == 2
        while (oracle := Oracle(draw_case(next(seeds), eventually))).too_large:
            pass
        verdicts[eventually][compare(oracle.case, oracle)] += 1
    print(f"safety: {dict(verdicts[False])}; progress: {dict(verdicts[True])}; {next(seeds) - 1} seeds")
    for counts in verdicts.values():
        assert min(counts["ok"], counts["violated"]) >= counts.total() / 5
