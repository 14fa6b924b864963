"""Seeded random protocols whose nodes are small automata. automaton.lua runs the same rules in Lua.

Their messages are often ignored, needed again later, or answered without a change of state.
"""

import random

import quorate as q

PHASES = 4
MESSAGES = ("x", "y", "z")


def generate_rule(r: random.Random, phase: int, event: str, case: dict) -> str:
    """The next phase and the actions, such as "2 persist x>sender y>all!". With "!", it sends at once."""
    kind = r.choice(["ignore", "ignore", "answer", "move", "move"]) if event != "proposal" else "move"
    if kind == "move":
        phase = r.randrange(PHASES) if r.random() < 0.2 else min(phase + 1, PHASES - 1)
    timer = 0.6 if event == "timer" else 0.3 if kind == "move" else 0
    chances = {"persist": 0.3, "lead": case["leading"], "timer": timer}
    actions = [action for action, chance in chances.items() if r.random() < chance]
    targets = ["sender", "all"] if case["symmetric"] else ["sender", "all", 1, 2]
    for _ in range({"ignore": 0, "answer": 1, "move": r.choice([0, 1, 1, 2])}[kind]):
        send = f"{r.choice(case['messages'])}>{r.choice(targets)}"
        actions.append(send + "!" * (r.random() < case["hasty"]))
    return " ".join([str(phase), *actions])


def generate(seed: int, links: str = "any") -> dict:
    """The bounds, and each node's rules by event and phase. "|" separates the outcomes of a choice."""
    r = random.Random(seed)
    nodes, crashes = r.choice([2, 2, 3]), r.choice([0, 0, 1, 1, 2])
    case = {"seed": seed, "symmetric": r.random() < 0.3, "messages": MESSAGES[: 5 - nodes]}
    case |= {"leading": r.choice([0, 0, 0.1]), "recovers": r.random() < 0.85}
    case["hasty"] = 0.3 if links == "fifo" and seed % 2 else 0.05  # the share that is sent at once

    def outcomes(phase, event):
        return "|".join(generate_rule(r, phase, event, case) for _ in range(2 if r.random() < 0.1 else 1))

    def automaton():
        events = ("start", "proposal", "timer", *case["messages"])
        return {f"{event}{phase}": outcomes(phase, event) for event in events for phase in range(PHASES)}

    case["rules"] = [automaton()] * nodes if case["symmetric"] else [automaton() for _ in range(nodes)]
    bounds = {"nodes": nodes, "crashes": crashes, "timeouts": r.choice([0, 1, 2]), "proposals": ["a"]}
    bounds["disk_loss"] = bool(crashes) and case["recovers"] and r.random() < 0.2
    if links == "fifo":
        bounds |= {"links": links} | r.choice([{}, {}, {"duplicates": 0}, {"duplicates": 1}])
    return case | {"bounds": bounds | {"anywhere": case["symmetric"], "jobs": 1}}


class Automaton(q.Node):
    judged_by = "leaders"
    rules: list

    def on_start(self):
        self.phase, self.cause = self.stored or 0, ""
        if self.how != "format":
            self.follow("start")

    def on_propose(self, value, ticket):
        self.follow("proposal")

    def on_timer(self, name):
        self.follow("timer")

    def on_message(self, sender, text):
        self.follow(text, sender)

    def follow(self, event, sender=None):
        outcomes = self.rules[self.id - 1][f"{event}{self.phase}"].split("|")
        phase, *actions = (self.random.choice(outcomes) if outcomes[1:] else outcomes[0]).split()
        if int(phase) != self.phase:
            self.phase, self.cause = int(phase), event
        for action in actions:
            text, _, target = action.rstrip("!").partition(">")
            if action == "persist":
                self.persist(self.phase)
            elif action == "lead":
                self.become("leader", term=1)
            elif action == "timer":
                self.set_timer("t", 1)
            elif to := {"sender": sender, "all": None}.get(target, target):
                self.send(int(to), text, at_once="!" in action)
            else:
                self.send_all(text, at_once="!" in action)


class Register(Automaton):
    """Answers its open operation when its phase changes. In late phases, a read returns "a"."""

    judged_by = ""
    on_propose = q.Node.on_propose
    ticket = None

    def on_write(self, value, ticket):
        self.on_read(ticket)

    def on_read(self, ticket):
        self.follow("proposal")
        self.ticket = ticket

    def follow(self, event, sender=None):
        before = self.phase
        super().follow(event, sender)
        if self.ticket and self.phase != before:
            self.reply(self.ticket, "a" if self.phase > 1 else None)
            self.ticket = None


def class_of(case: dict) -> type[Automaton]:
    named = {"rules": case["rules"], "symmetric": case["symmetric"]}
    base = Register if "clients" in case["bounds"] else Automaton
    return type("Automaton", (base,), named | {"fault_model": {"crash_recovers": case["recovers"]}})


def view_of(nodes: dict, symmetric: bool) -> str:
    return " ".join(sorted(f"{0 if symmetric else n.id}:{n.phase}{n.cause}" for n in nodes.values()))
