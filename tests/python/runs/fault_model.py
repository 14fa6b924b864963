"""The rules of docs/reference/faults.md for a class that pings. Written from the manual, not from the engine.

The model follows a recorded run. It computes what each node does next, and when, and the record must agree.
The record only decides what the manual leaves open: random choices, and the order of simultaneous handlers.
Times are nanoseconds.
"""

import heapq
from bisect import insort
from collections import Counter
from dataclasses import dataclass, field
from itertools import combinations, count, pairwise, permutations, product
from math import inf
from operator import attrgetter
from typing import NamedTuple

MICROSECOND = 1000
EPOCH = 1_700_000_000 * 10**9
LINK_FAULTS = ("loss", "corrupt", "delay", "bandwidth", "reorder", "duplicate")
TRAPS = ("lose", "postpone", "duplicate")
CUTS = ("partition", "cut")
RANDOM = ("random", "minority", "majority")
ROLES = ("red", "blue")
TIMERS = ("tick", "tock")
MOST_GUESSES = 400
HOG_AT_PEAK = 100_000_000


def ns(seconds):
    return round(seconds * 1e9)


# These times are odd, so that no handler meets a step or another node's handler by accident.
def link_delay(sender, receiver):
    return 1_000_003 * sender + 310_007 * receiver + 1_013 * sender * receiver


def period(node, timer):
    return {"tick": 73_000_019, "tock": 143_000_027}[timer] + 1_370_111 * node + 10_007 * node * node


class Event(NamedTuple):
    """A handler's call. `wall` is the sender's wall clock in a message, and else the node's own."""

    time: int
    node: int
    what: str
    peer: int
    wall: int

    def __str__(self):
        sender = f" from n{self.peer}" if self.peer else ""
        return (
            f"{self.what}{sender} at n{self.node} at {self.time / 1e9}, wall {(self.wall - EPOCH) / 1e9:.6f}"
        )

    def agrees(self, other):
        near = abs(self.time - other.time) < MICROSECOND and abs(self.wall - other.wall) < MICROSECOND
        return near and self[1:4] == other[1:4]


class Row(NamedTuple):
    """A row of `faults()`. `hit` has nodes, or the sides of a partition. `end` is inf while it lasts."""

    fault: str
    hit: tuple
    start: int
    end: float


class DisagreementError(Exception):
    def __init__(self, time, text):
        super().__init__(f"at {time / 1e9}: {text}")
        self.time = time


class UndecidedError(Exception):
    """The manual does not say how the run goes on. Until here, it agreed."""


@dataclass(eq=False)
class Step:
    verb: str
    given: dict
    place: int
    applied: int
    follower: Step | None = None
    firings: int = 0
    seen: int = 0
    waiting: bool = False
    cancelled: bool = False

    @property
    def triggers(self):
        on = self.given["on"]
        return on if isinstance(on, list) else [on] * self.given.get("count", 1)

    @property
    def begin(self):
        if "during" in self.given:
            return ns(self.given["during"][0])
        return next(
            (ns(self.given[key]) for key in ("at", "after", "start", "every") if key in self.given), 0
        )

    @property
    def duration(self):
        if "during" in self.given:
            return ns(self.given["during"][1]) - ns(self.given["during"][0])
        return ns(self.given["for_"]) if "for_" in self.given else None

    def end(self, began):
        return inf if self.duration is None else began + self.duration


@dataclass(eq=False)
class Fault:
    """One occurrence of a step, at one node or on a set of directed links."""

    kind: str
    step: Step
    firing: int
    began: int
    node: int = 0
    links: set = field(default_factory=set)
    row: list | None = None


@dataclass(eq=False)
class Message:
    link: tuple
    kind: str
    wall: int
    left: int
    arrives: int
    ordered: bool = True
    extra: int = 0  # of `postpone` and `duplicate`, which no end of a fault takes back
    doomed: bool = False  # by `corrupt` or `lose`; it still takes its bandwidth
    waits: bool = False


@dataclass
class Timer:
    deadline: float
    credit: int  # how late the handler was that set it
    fires: int = 0


@dataclass
class Node:
    id: int
    role: str = ""
    rate: float = 1.0
    timers: dict = field(default_factory=dict)
    rows: dict = field(default_factory=dict)  # has "crash" while the node is down, and "pause" likewise


class Model:
    def __init__(self, case, size, events, rows, guesses):
        self.case, self.size, self.events, self.observed_rows = case, size, events, rows
        self.guesses, self.options = guesses, []
        self.nodes = {one: Node(one) for one in range(1, case.nodes + 1)}
        self.all_links = set(permutations(self.nodes, 2))
        self.now = self.handled = 0
        self.steps, self.faults, self.messages, self.rows, self.agenda = [], [], [], [], []
        self.unmatched = Counter(row[:3] for row in rows)
        self.serial = count()
        self.unseen_arrival = None
        self.restarted = []
        self.held = False
        self.released = []  # by the end of a hold; they arrive after the steps of this instant
        self.unfinished = 0  # triggered faults that have yet to hit

    # --- Time

    def run(self):
        for node in self.nodes.values():
            self.start(node, first=True)
        for time, _, steps in self.case.parts:
            if ns(time) > self.now:
                self.run_until(ns(time))
            self.apply(steps)
            self.take_steps()
        self.run_until(ns(self.case.seconds))
        if self.handled < len(self.events):
            self.disagree(f"{self.events[self.handled]} should not happen")
        rows, observed = Counter(Row(*row) for row in self.rows), Counter(self.observed_rows)
        if rows != observed:
            self.disagree(f"faults() lacks {[*(rows - observed)]}, and has {[*(observed - rows)]}")
        if any(one.start > other.start for one, other in pairwise(self.observed_rows)):
            self.disagree("faults() is not in the order of their beginnings")

    def disagree(self, text):
        raise DisagreementError(self.now, text)

    def run_until(self, end):
        while True:
            step = self.agenda[0][0] if self.agenda else inf
            timers = self.next_timers()
            message = next((one.arrives for one in self.messages if self.can_move(one)), inf)
            time = max(self.now, min(step, message, *(fires for fires, _, _ in timers)))
            if time > end:
                self.now = end
                return
            self.now = time
            if step <= time:
                arrivals = [one.arrives for one in self.messages if not one.waits]
                if time in arrivals or any(fires == time for fires, _, _ in timers):
                    raise UndecidedError("the order of a step and a handler that are due in one instant")
                self.take_steps()
            elif not self.pass_unseen():
                self.handle_next([one for one in timers if one[0] <= time])

    def next_timers(self):
        """The timer with the earliest deadline of each node that runs."""
        found = []
        seen = self.events[self.handled] if self.handled < len(self.events) else None
        for node in () if self.held else self.nodes.values():
            if not node.rows:
                name = min(TIMERS, key=lambda name: node.timers[name].deadline)
                timer = node.timers[name]
                if seen and seen[1:3] == (node.id, name) and abs(seen.time - timer.fires) < MICROSECOND:
                    timer.fires = seen.time  # the manual does not say how a drifting clock rounds
                found.append((timer.fires, node, name))
        return found

    def can_move(self, message):
        return not self.held and not (message.waits and "pause" in self.nodes[message.link[1]].rows)

    def due(self):
        """The messages that may be next: the earliest of each receiver, in the order of their links."""
        found, earliest, busy = [], {}, set()
        for one in self.messages:
            if one.arrives > self.now:
                break
            if self.can_move(one) and earliest.setdefault(one.link[1], one.arrives) == one.arrives:
                if not (one.ordered and one.link in busy):
                    found.append(one)
                if one.ordered:
                    busy.add(one.link)
        return found

    def pass_unseen(self):
        """Drops one message that arrives now, or lets it wait at a paused node."""
        for one in self.due():
            state = self.nodes[one.link[1]].rows
            if "crash" in state or one.doomed or (not one.waits and self.is_cut(one.link)):
                self.messages.remove(one)
            elif "pause" in state:
                one.waits = True
            else:
                continue
            self.unseen_arrival = self.now
            return True
        return False

    # --- The class

    def handle_next(self, timers):
        for _, node, _ in timers:
            self.doubt_hogs(node.id)
        due = self.due()
        behind = {one.link[1] for one in due if one.waits}
        expected = [(Event(self.now, one.link[1], one.kind, one.link[0], one.wall), one) for one in due]
        expected += [(self.own(node, name), None) for _, node, name in timers if node.id not in behind]
        event, message = self.expect(expected)
        if self.events[self.handled - 1].time == self.now + 1:  # see retime_messages
            self.now += 1
        node = self.nodes[event.node]
        if message:
            self.messages.remove(message)
            self.watch([(node, event.peer)], {"receive", f"receive:{event.what}"})
            return
        timer = node.timers[event.what]
        late = timer.credit + self.now - round(timer.deadline)
        self.set_timer(node, event.what, min(late, self.slowness(node.id)))
        if event.what == "tick":
            self.watch([(node, self.send_all(node, "ping"))], {"timer", "send", "send:ping"})
        else:
            node.role = ROLES[node.role == ROLES[0]]
            self.watch([(node, 0)], {"timer", f"note:{node.role}"})

    def own(self, node, what):
        return Event(self.now, node.id, what, 0, self.wall(node))

    def expect(self, expected):
        seen = self.events[self.handled] if self.handled < len(self.events) else None
        for pair in expected:
            if seen and seen.agrees(pair[0]):
                self.handled += 1
                return pair
        self.disagree(f"expected {' or '.join(str(event) for event, _ in expected)}, but next is {seen}")

    def start(self, node, first=False):
        self.expect([(self.own(node, "start"), None)])
        for name in TIMERS:
            self.set_timer(node, name, 0)
        if not first:
            self.restarted.append((node, self.send_all(node, "back")))

    def watch_restarts(self):
        restarted, self.restarted = self.restarted, []
        self.watch(restarted, {"start", "send", "send:back"})

    # --- Clocks and timers

    def latest(self, kind, node):
        return next((one for one in reversed(self.faults) if one.kind == kind and one.node == node), None)

    def wall(self, node):
        if not (skew := self.latest("skew", node.id)):
            return EPOCH + self.now
        drifted = (self.now - skew.began) * skew.step.given["drift"] // 10**6
        return EPOCH + self.now + ns(skew.step.given["offset"]) + drifted

    def slowness(self, node):
        slow = self.latest("slow", node)
        hogged = any(peak <= self.now for _, peak in self.hogs(node))
        return (ns(slow.step.given["delay"]) if slow else 0) + hogged * HOG_AT_PEAK

    def hogs(self, node):
        """When each began, and when it has its peak."""
        found = [one for one in self.faults if one.kind == "hog" and one.node == node]
        return [(one.began, one.began + ns(one.step.given["within"])) for one in found]

    def doubt_hogs(self, node):
        if any(began < self.now < peak for began, peak in self.hogs(node)):
            raise UndecidedError("how much a growing hog delays")

    def set_timer(self, node, name, credit):
        node.timers[name] = Timer(self.now + period(node.id, name) / node.rate, credit)
        self.time_timer(node, node.timers[name])

    def time_timer(self, node, timer):
        fires = round(timer.deadline) + max(0, self.slowness(node.id) - timer.credit)
        timer.fires = fires if timer.deadline > self.now else min(timer.fires, max(self.now, fires))

    def retime_clock(self, node):
        skew = self.latest("skew", node.id)
        old, node.rate = node.rate, 1 + (skew.step.given["drift"] / 1e6 if skew else 0)
        for timer in node.timers.values():
            if timer.deadline > self.now:
                timer.deadline = self.now + (timer.deadline - self.now) * old / node.rate

    def release_timers(self, node):
        for timer in node.timers.values():
            if timer.deadline <= self.now:
                timer.fires = self.now

    # --- Links

    def is_cut(self, link):
        return any(link in one.links and one.kind in CUTS for one in self.faults)

    def on(self, link):
        """The arguments of the faults that act on a link, by their kind."""
        found = {}
        for one in self.faults:
            if link in one.links:
                found.setdefault(one.kind, []).append(one.step.given)
        return found

    def latency(self, link, faults):
        self.doubt_hogs(link[1])
        added = sum(ns(one["delay"]) for one in faults.get("delay", ()))
        added += sum(ns(one["spread"]["constant"]) for one in faults.get("reorder", ()))
        return link_delay(*link) + added + self.slowness(link[1])

    def wire_time(self, faults):
        return max((self.size * 10**9 // one["rate"] for one in faults.get("bandwidth", ())), default=0)

    def send_all(self, node, kind):
        """Returns the first receiver."""
        peers, wall = [one for one in self.nodes if one != node.id], self.wall(node)
        for peer in peers:
            self.send((node.id, peer), kind, wall)
        return peers[0]

    def send(self, link, kind, wall):
        faults = self.on(link)
        if faults.keys() & {"partition", "cut", "loss"}:
            return
        earlier = [one for one in self.messages if one.link == link]
        left = self.now
        if wire := self.wire_time(faults):
            left = max([left, *(one.left for one in earlier)]) + wire
        message = Message(link, kind, wall, left, left + self.latency(link, faults))
        if "reorder" in faults:
            message.ordered = False
        else:
            message.arrives = max([message.arrives, *(one.arrives for one in earlier if one.ordered)])
        sent = [later(message, ns(one["spread"]["constant"])) for one in faults.get("duplicate", ())]
        message.doomed = "corrupt" in faults
        for one in (*sent, *self.trap(message)):
            insort(self.messages, one, key=attrgetter("arrives"))

    def trap(self, message):
        """What the steps with `on` make of a message."""
        kinds = {"send", f"send:{message.kind}"}
        aimed = [one for one in self.steps if one.waiting and one.verb in TRAPS and one.given["on"] in kinds]
        aimed = [one for one in aimed if message.link in self.links(one.given)]
        sent = [message]
        for step in aimed:
            if not self.is_triggered(step, kinds):
                continue
            if step.verb != "duplicate" and len(aimed) > 1:
                raise UndecidedError("whether another step counts a message that is lost or postponed")
            self.count_trigger(step)
            self.open_row(step.verb, message.link)[3] = self.now
            if step.verb == "duplicate":
                sent.append(later(message, ns(step.given["spread"]["constant"])))
            elif step.verb == "lose":
                message.doomed = True
            else:
                sent = [later(message, ns(step.given["delay"]))]
        return sent

    def retime_messages(self):
        """Messages in flight arrive as early as the remaining faults allow, in their order."""
        moving = [one for one in self.messages if one.arrives > self.now]
        for link in {one.link for one in moving}:
            faults, on_link = self.on(link), [one for one in moving if one.link == link]
            queued = {one.left for one in on_link if one.left > self.now}  # a copy takes no bandwidth
            left, free = {}, self.now
            for old in sorted(queued):
                left[old] = free = min(old, free + self.wire_time(faults))
            previous = soon = self.now + 1  # behind the messages that have waited for this instant
            for one in on_link:
                one.left = left.get(one.left, one.left)
                earliest = max(previous if one.ordered else soon, one.left + self.latency(link, faults))
                one.arrives = min(one.arrives, earliest + one.extra)
                previous = one.arrives if one.ordered else previous
        self.messages.sort(key=attrgetter("arrives"))

    def links(self, given, both=False):
        sender, receiver = given.get("link", ("any", "any"))
        found = {(a, b) for a, b in self.all_links if sender in (a, "any") and receiver in (b, "any")}
        return found | {(b, a) for a, b in found} if both or given.get("both") else found

    # --- When steps happen

    def apply(self, steps):
        steps = [Step(verb, given, len(self.steps) + i, self.now) for i, (verb, given) in enumerate(steps)]
        self.steps += steps
        for previous, step in pairwise(steps):
            previous.follower = step if "after" in step.given else None
        for step in steps:
            if "after" not in step.given or step is steps[0]:
                self.schedule(step, 0)

    def schedule(self, step, wait, triggered=False):
        """Also the steps `after` it, unless they wait for its trigger."""
        wait += step.begin
        if "on" not in step.given:
            self.plan(wait, step.place, self.come, step)
            if step.follower:
                self.schedule(step.follower, wait, triggered)
        else:
            # It waits from the start of its instant, unless it counts from another trigger.
            self.plan(wait, step.place if triggered else -1, self.come, step)

    def plan(self, wait, place, action, *arguments):
        """The end of a fault has the place of its step, and was planned before the step's next occurrence."""
        heapq.heappush(self.agenda, (self.now + wait, place, next(self.serial), action, arguments))

    def take_steps_before(self, place):
        while self.agenda and self.agenda[0][:2] < (self.now, place):
            *_, action, arguments = heapq.heappop(self.agenda)
            action(*arguments)

    def take_steps(self):
        self.take_steps_before(inf)
        while self.released:
            one = self.released.pop()
            one.doomed |= self.is_cut(one.link)
        self.retime_messages()
        for node in self.nodes.values():
            for timer in node.timers.values():
                self.time_timer(node, timer)

    def is_over(self, step):
        return step.cancelled or self.now > step.applied + ns(step.given.get("until", 1e6))

    def come(self, step):
        if self.is_over(step):
            return
        if "on" in step.given:
            step.waiting = True
            return
        step.firings += 1
        self.fire(step, step.given.get("node"))
        if "every" in step.given:
            self.plan(ns(step.given["every"]), step.place, self.come, step)

    def is_triggered(self, step, triggers, messages=1):
        """For `nth`, each message that a handler has sent is an occurrence."""
        if not step.waiting or self.is_over(step) or step.triggers[step.firings] not in triggers:
            return False
        step.seen += messages if step.triggers[step.firings].startswith("send") else 1
        return step.seen >= step.given.get("nth", 1)

    def watch(self, handlers, triggers):
        """Fires the faults that wait for handlers that have just finished. Each is a node and its peer."""
        fired = []
        for (node, peer), step in product(handlers, self.steps):
            aims = step.waiting and step.verb not in TRAPS and step.given.get("by", node.id) == node.id
            if aims and self.is_triggered(step, triggers, len(self.nodes) - 1):
                self.count_trigger(step)
                target = step.given.get("node", node.id)
                fired.append((step.place, step.firings, step, peer if target == "peer" else target))
        if fired and self.unseen_arrival == self.now:
            raise UndecidedError("whether a message arrived before a triggered fault of the same instant")
        if fired and self.unfinished:
            raise UndecidedError("the order of two triggered faults, if a restart between them is a trigger")
        self.unfinished += len(fired)
        for place, firing, step, target in sorted(fired):
            if "start" not in triggers:  # the step after an earlier one of these
                self.take_steps_before(place)
            self.undo(step, firing - 1)
            step.firings = firing
            self.fire(step, target)
            self.unfinished -= 1
            if step.duration == 0:
                self.undo(step, firing)
        if fired and "start" not in triggers:
            self.take_steps()

    def count_trigger(self, step):
        step.firings += 1
        step.waiting = step.firings < len(step.triggers)
        if step.firings == 1 and step.follower:
            self.schedule(step.follower, 0, triggered=True)

    def fire(self, step, target):
        if target in ROLES and step.verb not in ("crash", "pause"):
            target = min(self.with_role(step, target), default=None)
            if not target:
                return
        if step.verb not in ("crash", "pause", "hold"):
            self.end(lambda one: one.step is step and one.kind != "crash")
        if step.duration:
            self.plan(step.duration, step.place, self.expire, step, step.firings)
        match step.verb:
            case "crash" | "pause" | "slow" | "skew" | "hog" | "leak":
                self.hit_nodes(step, target)
            case "restart" | "resume":
                self.lift(("crash", "pause")[step.verb == "resume"], target)
            case "relieve":
                self.relieve(target)
            case "partition" | "isolate":
                self.partition(step, target)
            case "cut":
                self.replace(step)
                links = self.links(step.given, both=not step.given.get("one_way"))
                self.add(step, "cut", ends(step.given), links=links)
            case "reconnect":
                self.reconnect(self.links(step.given, both=not step.given.get("one_way")))
            case "heal":
                self.end(lambda one: one.kind in (*CUTS, *LINK_FAULTS, "hold"))
            case "hold":
                if not self.held:
                    self.add(step, "hold", ())
                    self.held = True
            case "cancel":
                for other in self.steps:
                    other.cancelled = True
            case _:
                self.hit_links(step)

    # --- What steps do

    def open_row(self, fault, hit):
        if not self.unmatched[fault, hit, self.now]:
            self.disagree(f"faults() lacks {fault} {hit}")
        self.unmatched[fault, hit, self.now] -= 1
        self.rows.append([fault, hit, self.now, inf])
        return self.rows[-1]

    def add(self, step, kind, hit=None, **where):
        """A fault without `hit` has no row of its own."""
        row = None if hit is None else self.open_row(kind, hit)
        self.faults.append(Fault(kind, step, step.firings, self.now, row=row, **where))
        return self.faults[-1]

    def end(self, is_hit, watched=True):
        """Ends faults node by node, because each restart can trigger another fault."""
        ended = [one for one in self.faults if is_hit(one)]
        for node in sorted({one.node for one in ended}):
            for one in [one for one in self.faults if one.node == node and one in ended]:
                self.faults.remove(one)
                if one.row:
                    one.row[3] = self.now
                if one.kind == "hold":
                    self.end_hold()
            if node:
                self.settle(self.nodes[node])
            if watched:
                self.watch_restarts()

    def end_hold(self):
        self.held = False
        for node in self.nodes.values():
            self.release_timers(node)
        for one in self.messages:
            if not one.waits and one.arrives < self.now and "crash" not in self.nodes[one.link[1]].rows:
                one.waits = True
                self.released.append(one)

    def undo(self, step, firing):
        self.end(lambda one: one.step is step and one.firing == firing)

    def expire(self, step, firing):
        """A restart can make an earlier step of the plan due, which then comes before the next restart."""
        held = [one for one in self.faults if one.step is step and one.firing == firing]
        if step.verb != "crash" or len(held) < 2:
            return self.undo(step, firing)
        self.plan(0, step.place, self.expire, step, firing)
        return self.end(lambda one: one is min(held, key=attrgetter("node")))

    def settle(self, node):
        """A node is down, or paused, while some fault holds it."""
        self.retime_clock(node)
        if "pause" in node.rows and not self.latest("pause", node.id):
            node.rows.pop("pause")[3] = self.now
            self.release_timers(node)
        if "crash" in node.rows and not self.latest("crash", node.id):
            node.rows.pop("crash")[3] = self.now
            self.start(node)

    def stop(self, step, kind, node):
        if kind == "pause" and "crash" in node.rows:
            return
        self.add(step, kind, node=node.id)
        if kind not in node.rows:
            node.rows[kind] = self.open_row(kind, (node.id,))
        if kind == "crash":
            node.role = ""
            if (
                "pause" in node.rows and node.rows["pause"][2] < self.now and not self.held
            ):  # or none waits yet
                self.messages = [one for one in self.messages if not (one.waits and one.link[1] == node.id)]
            self.end(lambda one: one.node == node.id and one.kind in ("pause", "leak"))

    def lift(self, kind, target):
        stopped = [one for one, node in self.nodes.items() if kind in node.rows]
        chosen = list(self.select(target, stopped, lambda _: ()))
        if target in RANDOM:  # so is the order
            starts = [one.node for one in self.events[self.handled :] if one.what == "start"]
            chosen.sort(key=lambda node: starts.index(node) if node in starts else 0)
        for node in chosen:
            self.end(lambda one, node=node: one.kind == kind and one.node == node, watched=False)
        self.watch_restarts()  # one step restarts all its nodes first

    def hit_nodes(self, step, target):
        kind, among = step.verb, list(self.nodes)
        if kind in ("crash", "pause"):
            skipped = {"crash", kind} if target == "random" else {"crash"}
            among = [one for one in among if not self.nodes[one].rows.keys() & skipped]
        if target in ROLES:
            target, among = "random", self.with_role(step, target)
        for node in self.select(target, among, lambda chosen: [(kind, (one,)) for one in chosen]):
            if kind in ("crash", "pause"):
                self.stop(step, kind, self.nodes[node])
            elif kind in ("hog", "leak"):
                fault = self.add(step, kind, (node,), node=node)
                self.plan(ns(step.given["within"]), step.place, self.exhaust, fault)
            else:
                end = step.end(self.now)
                self.end(
                    lambda one, at=(kind, node), end=end: (
                        (one.kind, one.node) == at and one.step.end(one.began) <= end
                    )
                )
                self.add(step, kind, (node,) if step.given.get("delay") != 0 else None, node=node)
                self.retime_clock(self.nodes[node])

    def exhaust(self, fault):
        if fault in self.faults:
            self.stop(fault.step, "crash" if fault.kind == "leak" else "pause", self.nodes[fault.node])

    def relieve(self, target):
        nodes = self.select(target, [], None)
        self.end(lambda one: one.node in nodes and one.step.verb in ("hog", "leak") and one.kind != "crash")

    def replace(self, step):
        """A fault replaces one of its kind on the same links, if neither has a duration."""

        def name(one):
            return one.verb, one.duration, *map(one.given.get, ("link", "groups", "both", "one_way"))

        if step.duration is None:
            self.end(lambda one: name(one.step) == name(step))

    def hit_links(self, step):
        self.replace(step)
        if 0 not in (step.given.get("probability"), step.given.get("delay")):
            self.add(step, step.verb, ends(step.given), links=self.links(step.given))

    def reconnect(self, links):
        for one in self.faults:
            if one.kind in CUTS and one.links & links:
                one.links -= links
                one.node = 0  # which is isolated no longer
        self.end(lambda one: one.kind in CUTS and not one.links)

    def partition(self, step, target):
        shape = "one" if step.verb == "isolate" else step.given.get("shape")
        if not shape:
            self.replace(step)
        named = shape in ("one", "bridge") and target not in (None, "random")
        options = partitions(list(self.nodes), shape, [target] if named else list(self.nodes), step.given)
        sides, links = self.choose(options, lambda option: [("partition", option[0])])
        alone = next(side[0] for side in sides if len(side) == 1) if shape == "one" else 0
        self.add(step, "partition", sides, links=links, node=alone)

    # --- Random choices

    def with_role(self, step, role):
        """Without the nodes that have this very fault, unless from the occurrence that it replaces."""
        kind = "partition" if step.verb == "isolate" else step.verb
        taken = {
            one.node
            for one in self.faults
            if (one.kind, one.step.given.get("delay")) == (kind, step.given.get("delay"))
            and (kind == "pause" or one.step is not step)
            and (kind != "slow" or one is self.latest(kind, one.node))
        }
        return [one for one, node in self.nodes.items() if node.role == role and one not in taken]

    def select(self, target, among, rows_of):
        if target not in RANDOM:
            return list(self.nodes) if target == "all" else [target]
        n = len(self.nodes)
        size = {"random": 1, "minority": (n - 1) // 2, "majority": n // 2 + 1}[target]
        return self.choose(list(combinations(among, min(size, len(among)))), rows_of)

    def choose(self, options, rows_of):
        """One of the legal choices. Those that `faults()` names come first; `judge` tries the others."""
        if len(options) == 1:
            return options[0]
        options.sort(key=lambda one: -sum(bool(self.unmatched[*row, self.now]) for row in rows_of(one)))
        self.options.append(len(options))
        if len(self.guesses) < len(self.options):
            self.guesses.append(0)
        return options[self.guesses[len(self.options) - 1]]


def later(message, wait):
    changes = {"arrives": message.arrives + wait, "extra": message.extra + wait, "ordered": False}
    return Message(**vars(message) | changes)


def ends(given):
    return tuple(one for one in given.get("link", ()) if one != "any")


def sides_of(groups):
    return tuple(sorted(tuple(sorted(group)) for group in groups))


def partitions(nodes, shape, special, given):
    """Each legal partition, as its sides and its cut links. One of `special` is alone, or the bridge."""

    def split(*groups):
        pairs = (
            [(groups[0], other) for other in groups[1:]] if given.get("one_way") else permutations(groups, 2)
        )
        return sides_of(groups), {link for pair in pairs for link in product(*pair)}

    def without(*some):
        return [one for one in nodes if one not in some]

    def halves(some):
        return [
            split(half, [one for one in some if one not in half])
            for half in combinations(some, len(some) // 2)
        ]

    def ring(order):
        near = set(pairwise((*order, order[0])))
        return (), {link for link in permutations(nodes, 2) if link not in near and link[::-1] not in near}

    match shape:
        case "one":
            return [split([one], without(one)) for one in special]
        case "halves":
            return halves(nodes)
        case "bridge":
            return [option for one in special for option in halves(without(one))]
        case "ring":  # of four or five nodes, in which two neighbours make a majority
            return [ring((nodes[0], *rest)) for rest in permutations(nodes[1:]) if rest[0] < rest[-1]]
    groups = given["groups"]
    return [split(*groups, *([one] for one in without(*(one for group in groups for one in group))))]


def judge(case, size, events, rows):
    """Raises DisagreementError, unless some legal choices explain the run. `size` is a message's bytes.

    Some choices leave no row, such as a ring's order, or a pause of a paused node. So this is a search.
    """
    guesses, furthest = [], None
    for _ in range(MOST_GUESSES):
        model = Model(case, size, events, rows, guesses)
        try:
            return model.run()
        except DisagreementError as error:
            furthest = error if not furthest or error.time > furthest.time else furthest
        del guesses[len(model.options) :]
        while guesses and guesses[-1] + 1 == model.options[len(guesses) - 1]:
            guesses.pop()
        if not guesses:
            raise furthest
        guesses[-1] += 1
    raise UndecidedError("which of very many choices without a row were made")
