"""Links, bounds that cut runs off, symmetry and clients of a register, against brute force.

The oracles follow the definitions of docs/reference/searches.md. They merge no messages,
know no symmetry, and keep whole histories. QUORATE_ORACLE_PROTOCOLS
sets the number of random protocols.
"""

import collections
import functools
import itertools
import os
import random
from typing import NamedTuple

import pytest
import quorate as q

pytestmark = pytest.mark.usefixtures("recording")

PROTOCOLS = int(os.environ.get("QUORATE_ORACLE_PROTOCOLS", 120 if os.environ.get("QUORATE_LONG") else 40))
STATES_MAX = 2500  # the oracle gives up on a larger protocol, and the next seed is drawn


def breadth_first(first, successors, violates, follows=lambda state, depth: True):
    """The distance of each state, and that of the nearest violation. None if there are too many states."""
    distance, queue = {first: 0}, collections.deque([first])
    while queue:
        state = queue.popleft()
        if violates(state):
            return distance, distance[state]
        for after in successors(state) if follows(state, distance[state]) else ():
            if after not in distance:
                distance[after] = distance[state] + 1
                queue.append(after)
        if len(distance) > STATES_MAX:
            return None
    return distance, None


def put(items: tuple, at: int, item) -> tuple:
    return (*items[:at], item, *items[at + 1 :])


# ---- links, bounds and symmetry ----


class Case(NamedTuple):
    seed: int
    nodes: int
    fifo: bool
    loss: bool
    duplicates: int | None
    crashes: int
    recovers: bool
    depth: int | None
    capacity: int | None
    avoided: int | None  # the constraint: no node is in this state
    symmetric: bool
    odd: float  # the chance that a rule of the last node differs from that of the others
    forbidden: tuple[int, int]  # states of any two nodes
    own: bool  # nodes also send to themselves


def draw_case(seed: int) -> Case:
    r = random.Random(seed)
    fifo, loss, symmetric = r.random() < 0.8, r.random() < 0.4, r.random() < 0.5
    duplicates = r.choice([0, 0, 1, None])
    merges = (
        fifo and loss and duplicates is None
    )  # then the search needs fewer steps and places than the oracle
    return Case(
        seed,
        r.choice([2, 2, 3]),
        fifo,
        loss,
        duplicates,
        crashes=r.choice([0, 0, 1]),
        recovers=r.random() < 0.7,
        depth=None if merges else r.choice([None, None, 3, 5]),
        capacity=r.choice([None, None, 1, 2]) if fifo and not loss else None,
        avoided=r.choice([None, None, 3]),
        symmetric=symmetric,
        odd=r.choice([0, 0, 0.15]) if symmetric else 1,
        forbidden=(r.randrange(1, 5), r.randrange(1, 5)),
        own=r.random() < 0.4,
    )


def rule(case: Case, node: int, state: tuple[int, int], event: str, sender: int = 0):
    """The protocol: a node's next state, and its messages. A node sends in two of its steps at most."""
    value, budget = state
    odd = node == case.nodes and random.Random(f"{case.seed} {value} {event}").random() < case.odd
    r = random.Random(f"{case.seed} {odd} {value} {event}")
    receivers = [sender] if sender and r.random() < 0.6 else {*range(1, case.nodes + 1)} - {node}
    texts = r.choices("xy", k=r.choice([0, 0, 1] if sender else [2, 2, 3])) if budget else []
    sent = [(to, text) for text in texts for to in sorted({*receivers, node} if case.own else receivers)]
    return (r.randrange(5) if r.random() < 0.7 else value, budget - bool(sent)), sent


class Ruled(q.Node):
    case: Case

    def on_start(self):
        self.state = [0, 2]

    def on_propose(self, value, ticket):
        self.on_message(0, "proposal")

    def on_message(self, sender, message):
        state, sent = rule(self.case, self.id, self.state, message, sender)
        self.state = list(state)
        for to, text in sent:
            self.send(to, text)


class World(NamedTuple):
    nodes: tuple  # None: the node is down
    messages: tuple = ()  # of (sender, receiver, text); those of a link are in the order of their sending
    proposed: bool = False
    crashes: int = 0
    duplicates: int = 0


def is_forbidden(case: Case, states: tuple) -> bool:
    return case.forbidden in itertools.permutations([state[0] for state in states if state], 2)


def is_admitted(case: Case, states: tuple) -> bool:
    return all(state[0] != case.avoided for state in states if state)


class Network:
    def __init__(self, case: Case) -> None:
        self.case, self.rule = case, functools.cache(functools.partial(rule, case))
        self.cut = False

    def step(self, w: World, node: int, event: str, sender: int = 0) -> World:
        if not w.nodes[node - 1]:
            return w
        state, sent = self.rule(node, w.nodes[node - 1], event, sender)
        messages = [*w.messages, *((node, to, text) for to, text in sent)]
        messages.sort(key=lambda m: m[:2] if self.case.fifo or m[0] == m[1] else m)
        return w._replace(nodes=put(w.nodes, node - 1, state), messages=tuple(messages))

    def deliveries(self, w: World):
        case = self.case
        for at, (sender, to, text) in enumerate(w.messages):
            gone = w._replace(messages=w.messages[:at] + w.messages[at + 1 :])
            on_link = [i for i, other in enumerate(w.messages) if other[:2] == (sender, to)]
            if sender == to:
                yield from [self.step(gone, to, text, sender)] if at == on_link[0] else []
                continue
            if case.fifo and (case.loss or (at == on_link[-1] and not w.nodes[sender - 1])):
                yield gone
            if case.fifo and at != on_link[0]:
                continue
            yield self.step(gone, to, text, sender)
            if case.duplicates is None:
                yield self.step(w, to, text, sender)
            elif w.duplicates < case.duplicates:
                yield self.step(w._replace(duplicates=w.duplicates + 1), to, text, sender)

    def successors(self, w: World):
        case = self.case
        yield from self.deliveries(w)
        for node, state in enumerate(w.nodes, 1):
            if state and not w.proposed:
                yield self.step(w._replace(proposed=True), node, "proposal")
            if state and w.crashes < case.crashes:
                left = tuple(m for m in w.messages if m[:2] != (node, node))
                yield w._replace(nodes=put(w.nodes, node - 1, None), messages=left, crashes=w.crashes + 1)
            if not state and case.recovers:
                yield w._replace(nodes=put(w.nodes, node - 1, (0, 2)))

    def follows(self, w: World, depth: int) -> bool:
        longest = max(collections.Counter(m[:2] for m in w.messages).values(), default=0)
        within = is_admitted(self.case, w.nodes) and longest <= (self.case.capacity or longest)
        self.cut = self.cut or not within
        return within and depth != self.case.depth

    def search(self):
        first = World(((0, 2),) * self.case.nodes)
        return breadth_first(first, self.successors, lambda w: is_forbidden(self.case, w.nodes), self.follows)

    def shortest_without_losses(self) -> int:
        """The fewest steps to a violation, if a loss costs nothing."""
        level, seen = {World(((0, 2),) * self.case.nodes)}, set()
        for length in itertools.count():
            if any(is_forbidden(self.case, w.nodes) for w in level):
                return length
            left, level = [w for w in level if is_admitted(self.case, w.nodes)], set()
            while left:
                if (w := left.pop()) not in seen:
                    seen.add(w)
                    level.update(self.successors(w))
                    sent = w.messages
                    lossy = [i for i, m in enumerate(sent) if m[0] != m[1]]
                    left += [w._replace(messages=sent[:i] + sent[i + 1 :]) for i in lossy]


def search(case: Case) -> tuple[q.Exploration, set]:
    """Also returns the states of the nodes that the invariant has seen."""
    seen = set()

    def states_of(nodes):
        return tuple(tuple(nodes[i].state) if i in nodes else None for i in range(1, case.nodes + 1))

    def allowed(nodes):
        seen.add(states_of(nodes))
        return not is_forbidden(case, states_of(nodes))

    model = {"links": "fifo" if case.fifo else "any", "crash_recovers": case.recovers}
    model |= dict.fromkeys(("loss", "partition", "corruption"), case.loss)
    kind = type("Ruled", (Ruled,), {"case": case, "fault_model": model, "symmetric": case.symmetric})
    bounds = {name: getattr(case, name) for name in ("nodes", "crashes", "duplicates", "depth", "capacity")}
    constraint = case.avoided and (lambda nodes: is_admitted(case, states_of(nodes)))
    return q.explore(kind, proposals=["a"], invariants=[allowed], constraint=constraint, **bounds), seen


def compare(case: Case, network: Network, distance: dict, shortest: int | None) -> str:
    try:
        result, seen = search(case)
    except q.UnsupportedError as error:
        assert "symmetry" in str(error) and case.symmetric and case.odd, f"{case}\n{error}"
        return "asymmetric"
    told = f"{case}\n{result}"
    assert result.verdict == ("ok" if shortest is None else "violated"), told
    if shortest is not None:
        merges = case.fifo and case.loss and case.duplicates is None
        if case.fifo and "partial order: on" in result.text:
            losses = sum("never receives" in step["says"] for step in result.steps)
            assert result.confirmed and len(result.steps) - losses == network.shortest_without_losses(), told
            assert ("if lost messages do not count" in result.text) == bool(losses), told
        else:
            assert result.confirmed and (len(result.steps) == shortest or merges), told
        return "violated"
    reached = {w.nodes for w in distance if any(w.nodes)}
    if case.own and case.duplicates is None:  # the search may have more runs, if none of them is violated
        assert seen >= reached, told
        return "complete" if result.complete else "cut"
    assert seen == reached, told
    assert result.complete != bool(result.cut) and not (network.cut and result.complete), told
    assert network.cut or case.depth in distance.values() or result.complete, told
    return "complete" if result.complete else "cut"


def test_links_bounds_and_symmetry_agree_with_the_oracle():
    outcomes, seeds = collections.Counter(), itertools.count(1)
    while outcomes.total() < PROTOCOLS:
        network = Network(draw_case(next(seeds)))
        if found := network.search():
            outcomes[compare(network.case, network, *found)] += 1
    print(dict(outcomes))
    assert min(outcomes[one] for one in ("complete", "cut", "violated")) >= PROTOCOLS / 10


# ---- clients of a register ----


class Design(NamedTuple):
    """A replicated register that is right only with some of these numbers."""

    nodes: int
    asks: int  # answers of peers that an operation waits for before it takes effect
    tells: int  # acknowledgements that a write waits for
    writes_back: bool
    clients: tuple[tuple[str, ...], ...]
    symmetric: bool


def draw_design(seed: int) -> Design:
    r = random.Random(seed)
    pool = ["read", "read", "read", "write a", "write b", "cas a b", "cas nil b"]
    sizes = r.choice([(1, 1), (1, 2), (1, 2), (2, 1), (1, 1, 1), (3,)])
    clients = [[r.choice(pool) for _ in range(size)] for size in sizes]
    clients[0][0] = "write a"
    nodes = r.choice([1, 2, 2, 2, 2, 3])
    asks, tells = r.randrange(min(nodes, 2)), r.randrange(nodes)
    return Design(nodes, asks, tells, r.random() < 0.5, tuple(map(tuple, clients)), r.random() < 0.5)


def serve(design: Design, node: int, state: tuple, sender: int, message: tuple):
    """A node's next state, messages and answers. A state is the newest write, and the open rounds."""
    (newest, rounds), (kind, client, words, write) = state, message
    newest, rounds = max(newest, write), dict(rounds)
    if kind in ("ask", "tell"):
        return (newest, state[1]), [(sender, (kind + "ed", client, words, newest))], []
    peers = [peer for peer in range(1, design.nodes + 1) if peer != node]
    sent, answers, key = [], [], (client, words)
    if kind == "begin":
        rounds[key] = ("ask", (), "")
        sent += [(peer, ("ask", client, words, (0, ""))) for peer in peers if design.asks]
    elif key in rounds and kind == rounds[key][0] + "ed":
        rounds[key] = (rounds[key][0], tuple(sorted({*rounds[key][1], sender})), rounds[key][2])
    if key in rounds and rounds[key][0] == "ask" and len(rounds[key][1]) >= design.asks:
        name, *values = words.split()[1:]
        writes = name == "write" or (name == "cas" and values[0] == (newest[1] or "nil"))
        answer = newest[1] if name == "read" else "true" if writes else "false"
        newest = (newest[0] + 1, values[-1]) if writes else newest
        rounds[key] = ("tell" if writes or design.writes_back else "done", (), answer)
        sent += [(peer, ("tell", client, words, newest)) for peer in peers if rounds[key][0] == "tell"]
    phase, heard, answer = rounds.get(key, ("", (), ""))
    if phase == "done" or (phase == "tell" and len(heard) >= design.tells):
        answers.append((client, answer))
        del rounds[key]
    return (newest, tuple(sorted(rounds.items()))), sent, answers


class Served(q.Node):
    """Runs `serve`. The number of a request tells the operations of a client apart."""

    design: Design

    def on_start(self):
        self.known, self.tickets = ((0, ""), ()), {}

    def on_read(self, ticket):
        self.begin("read", ticket)

    def on_write(self, value, ticket):
        self.begin(f"write {value}", ticket)

    def on_cas(self, expected, value, ticket):
        self.begin(f"cas {expected or 'nil'} {value}", ticket)

    def begin(self, words, ticket):
        self.tickets[self.session] = (ticket, words)
        self.on_message(0, ["begin", self.session, f"{self.sequence} {words}", (0, "")])

    def on_message(self, sender, message):
        self.known, sent, answers = serve(
            self.design, self.id, self.known, sender, (*message[:3], tuple(message[3]))
        )
        for to, one in sent:
            self.send(to, one)
        for client, answer in answers:
            ticket, words = self.tickets.pop(client)
            self.reply(ticket, answer or None if words == "read" else answer == "true")


@functools.cache
def is_linearizable(history: tuple) -> bool:
    """history: (client, "begin", words) and (client, "end", answer). Tries every order of the operations."""
    operations = []
    for at, (client, what, words) in enumerate(history):
        if what == "begin":
            ends = [(i, event[2]) for i, event in enumerate(history) if i > at and event[0] == client]
            operations.append((at, *(ends[0] if ends else (len(history), None)), words.split()))
    for order in itertools.permutations(operations):
        value, legal = "", all(a[0] < b[1] for a, b in itertools.combinations(order, 2))
        for _, _, answer, (name, *values) in order:  # an open operation that comes last has no effect
            writes = name == "write" or (name == "cas" and values[0] == (value or "nil"))
            legal = legal and answer in (None, value if name == "read" else str(writes).lower())
            value = values[-1] if writes else value
        if legal:
            return True
    return False


def register_successors(design: Design, world: tuple):
    nodes, messages, history = world
    inputs = [(to, sender, message, history) for sender, to, message in messages]
    for client, operations in enumerate(design.clients):
        made, busy = divmod(sum(event[0] == client for event in history), 2)
        for to in range(1, design.nodes + 1) if not busy and made < len(operations) else ():
            begin = ("begin", client, f"{made} {operations[made]}", (0, ""))
            inputs.append((to, 0, begin, (*history, (client, "begin", operations[made]))))
    for to, sender, message, before in inputs:
        state, sent, answers = serve(design, to, nodes[to - 1], sender, message)
        ended = tuple((client, "end", answer) for client, answer in answers)
        yield put(nodes, to - 1, state), messages | {(to, *one) for one in sent}, before + ended


@pytest.mark.slow
def test_clients_of_a_register_agree_with_the_oracle():
    verdicts, seeds = collections.Counter(), itertools.count(1)
    while verdicts.total() < PROTOCOLS // 2:
        design = draw_design(next(seeds))
        first = ((((0, ""), ()),) * design.nodes, frozenset(), ())
        successors = functools.partial(register_successors, design)
        if not (found := breadth_first(first, successors, lambda world: not is_linearizable(world[2]))):
            continue
        kind = type("Served", (Served,), {"design": design, "symmetric": design.symmetric})
        result = q.explore(kind, nodes=design.nodes, clients=design.clients)
        shortest = len(result.steps) if result.verdict == "violated" else None
        assert shortest == found[1] and (result.confirmed or result.complete), f"{design}\n{result}"
        assert result.judged["linearizability"]
        verdicts[result.verdict] += 1
    print(dict(verdicts))
    assert min(verdicts["ok"], verdicts["violated"]) >= verdicts.total() / 5
