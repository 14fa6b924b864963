"""Plays a case in the simulator, and records what the nodes and the reports say."""

import re
import warnings
from functools import cache
from math import inf

import quorate as q

from .case import ROLES, TIMERS, Case, Event, Row, link_delay, ns, period, sides_of

HANDLERS = ("start", *TIMERS, "ping", "back")
OWN_NOTE = 255  # the detail of a note with a custom name, in the trace


class Pinger(q.Node):
    """Pings at each tick, changes its role at each tock, and notes each call of a handler."""

    judged_by = ""

    def on_start(self):
        self.colour = ""
        wall = self.tell("start")
        for name in TIMERS:
            self.set_timer(name, period(self.id, name) / 1e9)
        if self.how != "format":
            self.send_all(("back", wall))

    def on_timer(self, name):
        wall = self.tell(name)
        self.set_timer(name, period(self.id, name) / 1e9)
        if name == "tick":
            self.send_all(("ping", wall))
        else:
            self.colour = ROLES[self.colour == ROLES[0]]
            self.become(self.colour)

    def on_message(self, sender, message):
        self.tell(message[0], sender, message[1])

    def tell(self, what, peer=0, wall=None):
        wall = wall or ns(self.wall)
        self.note("called", peer=peer, index=HANDLERS.index(what), value=wall)
        return wall


@cache
def network(nodes):
    ids = range(1, nodes + 1)
    trips = [[2 * link_delay(a, b) / 1e9 * (a != b) for b in ids] for a in ids]
    return q.Topology({f"r{one}": [one] for one in ids}, trips, unit="s")


def cluster(nodes, seed):
    return q.Cluster(Pinger, nodes=nodes, seed=seed, network=network(nodes), delay_kind="constant")


def row_of(row):
    hit = tuple(row["nodes"])
    if row["fault"] == "partition":
        sides = [re.findall(r"n(\d+)", side) for side in row["says"].partition(",")[0].split("|")]
        hit = sides_of(map(int, side) for side in sides if side)
    return Row(row["fault"], hit, ns(row["start"]), inf if row["ongoing"] else ns(row["end"]))


def play(case, unrelated=False):
    """The calls of handlers, and the rows of `faults()`."""
    with warnings.catch_warnings(action="ignore", category=UserWarning), cluster(case.nodes, case.seed) as c:
        if unrelated:
            c.fill_disk("random")  # the class never writes
        now = 0
        for time, is_call, steps in case.parts:
            if time > now:
                c.run(time - now)
            now, plan = time, c if is_call else q.Plan()
            for verb, given in steps:
                plan = getattr(plan, verb)(**given)
            if not is_call:
                c.apply(plan)
        c.run(case.seconds - now)
        columns = map(c.trace.column, ("detail", "time", "node", "index", "peer", "value"))
        events = [
            Event(time, node, HANDLERS[what], peer, wall)
            for detail, time, node, what, peer, wall in zip(*columns, strict=True)
            if detail == OWN_NOTE
        ]
        return events, [row_of(row) for row in c.faults() if row["fault"] != "fill"]


@cache
def message_size():
    """The manual does not give the size of a frame. At a million bytes a second, a byte takes 1 µs."""
    events, _ = play(Case(1, 2, [(0, True, [("bandwidth", {"rate": 10**6})])], 0.1))
    arrival = next(event.time for event in events if event.peer == 1)
    return (arrival - period(1, "tick") - link_delay(1, 2)) // 1000
