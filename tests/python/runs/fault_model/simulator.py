"""Plays a case in the simulator, and records what the nodes and the reports say."""

import re
import warnings
from functools import cache
from math import inf

import quorate as q

from .case import ROLES, TIMERS, WORDS, Case, Event, Outcome, Row, Run, link_delay, ns, period, sides_of

HANDLERS = ("start", *TIMERS, "ping", "back", *WORDS)
CAMPAIGN_SEEDS = 5
OWN_NOTE = 255  # the detail of a note with a custom name, in the trace


class Pinger(q.Node):
    """Pings at each tick, changes its role at each tock, counts its starts on disk, and notes each call."""

    judged_by = ""
    talks = False

    def on_start(self):
        self.colour = ""
        starts = self.stored or 0
        wall = self.tell("start", starts=starts)
        for name in TIMERS:
            self.set_timer(name, period(self.id, name) / 1e9)
        if self.how != "format":
            self.send_all(("back", wall), at_once=True)
        self.persist(starts + 1)  # no message waits for it, because all are sent at once

    def on_timer(self, name):
        wall = self.tell(name)
        self.set_timer(name, period(self.id, name) / 1e9)
        if name == "tick":
            self.send_all(("ping", wall), at_once=True)
        else:
            self.colour = ROLES[self.colour == ROLES[0]]
            self.become(self.colour)
            for word in WORDS if self.talks and self.id == 1 else ():
                self.send(2, (word, wall), at_once=True)

    def on_message(self, sender, message):
        self.tell(message[0], sender, message[1])

    def tell(self, what, peer=0, wall=None, starts=0):
        wall = wall or ns(self.wall)
        self.note("called", peer=peer, index=HANDLERS.index(what), value=wall, term=starts)
        return wall


class Talker(Pinger):
    talks = True


class Silent(q.Node):
    """For runs in which only the times of faults matter."""

    judged_by = ""

    def on_message(self, sender, message):
        pass


@cache
def network(nodes):
    ids = range(1, nodes + 1)
    trips = [[2 * link_delay(a, b) / 1e9 * (a != b) for b in ids] for a in ids]
    return q.Topology({f"r{one}": [one] for one in ids}, trips, unit="s")


def cluster(nodes, seed, talks):
    protocol = Talker if talks else Pinger
    return q.Cluster(protocol, nodes=nodes, seed=seed, network=network(nodes), delay_kind="constant")


def row_of(row):
    hit = tuple(row["nodes"])
    if row["fault"] == "partition":
        sides = [re.findall(r"n(\d+)", side) for side in row["says"].partition(",")[0].split("|")]
        hit = sides_of(map(int, side) for side in sides if side)
    return Row(row["fault"], hit, ns(row["start"]), inf if row["ongoing"] else ns(row["end"]))


def quietly():
    return warnings.catch_warnings(action="ignore", category=UserWarning)


def plan_of(steps):
    plan = q.Plan()
    for verb, given in steps:
        plan = getattr(plan, verb)(**given)
    return plan


def events_of(trace):
    columns = map(trace.column, ("detail", "time", "node", "index", "peer", "value", "term"))
    return [
        Event(time, node, HANDLERS[what], *rest)
        for detail, time, node, what, *rest in zip(*columns, strict=True)
        if detail == OWN_NOTE
    ]


def play(case, unrelated=False):
    """Returns a Run. With `unrelated`, the cluster first gets a fault that is due only after the run."""
    with quietly(), cluster(case.nodes, case.seed, case.talks) as c:
        if unrelated:
            c.fill_disk("random", at=2 * case.seconds)
        now = 0
        for time, is_call, steps in case.parts:
            if time > now:
                c.run(time - now)
            now = time
            if is_call:
                [(verb, given)] = steps
                getattr(c, verb)(**given)
            else:
                c.apply(plan_of(steps))
        c.run(case.seconds - c.now)  # the call `hold` waits for writes
        outcomes = [Outcome(*map(row.get, Outcome._fields)) for row in c.check().directives]
        return Run(events_of(c.trace), [*map(row_of, c.faults())], outcomes[unrelated:], play_alone(case))


def play_alone(case):
    if not case.random_step:
        return []
    with q.Cluster(Silent, nodes=case.nodes, seed=case.seed) as c:
        c.apply(plan_of([case.random_step]))
        c.run(case.seconds + 0.5)  # past the planned end of each other fault, which a crash may prolong
        return [*map(row_of, c.faults())]


def play_campaign(case):
    """The firings and the runs of the case's random step in a short campaign, summed over nodes or links."""
    seeds, plan = range(case.seed + 1, case.seed + 1 + CAMPAIGN_SEEDS), plan_of([case.random_step])
    with quietly():
        rows = q.campaign(Silent, seeds, nodes=case.nodes, plan=plan, events=1, jobs=1).directives
    return sum(row["firings"] for row in rows), sum(row["runs"] for row in rows)


@cache
def message_size():
    """The manual does not give the size of a frame. At a million bytes a second, a byte takes 1 µs."""
    events = play(Case(1, 2, [(0, True, [("bandwidth", {"rate": 10**6})])], 0.1)).events
    arrival = next(event.time for event in events if event.peer == 1)
    return (arrival - period(1, "tick") - link_delay(1, 2)) // 1000
