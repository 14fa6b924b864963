"""The state of the model, the passing of time, and the handlers of the class that pings."""

from collections import Counter
from itertools import count, permutations
from math import inf

from ..case import ROLES, TIMERS, WORDS, DisagreementError, Event, UndecidedError, ns
from .choices import Choices
from .clocks import Clocks
from .effects import Effects
from .links import Links
from .record import Record
from .schedule import Schedule, sending
from .state import WRITE_TIME, Node

MOST_GUESSES = 400


class Model(Schedule, Effects, Links, Clocks, Choices, Record):
    def __init__(self, case, size, recorded, guesses):
        self.case, self.size, self.recorded, self.events = case, size, recorded, recorded.events
        self.guesses, self.options = guesses, []
        self.nodes = {one: Node(one) for one in range(1, case.nodes + 1)}
        self.all_links = set(permutations(self.nodes, 2))
        self.now = self.handled = 0
        self.steps, self.faults, self.messages, self.rows, self.agenda = [], [], [], [], []
        self.unmatched = Counter(row[:3] for row in recorded.rows)
        self.serial = count()
        self.unseen_arrival = None
        self.restarted = []
        self.held, self.hold_ended = False, None
        self.released = []  # by the end of a hold; they arrive after the steps of this instant
        self.unfinished = 0  # triggered faults that have yet to hit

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
        for fault in self.faults:
            self.judge_span(fault)
        self.compare_rows()
        self.compare_outcomes()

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
            self.watch([(node, event.peer)], Counter(["receive", f"receive:{event.what}"]))
            return
        timer = node.timers[event.what]
        late = timer.credit + self.now - round(timer.deadline)
        self.set_timer(node, event.what, min(late, self.slowness(node.id)))
        if event.what == "tick":
            triggers = Counter(["timer"]) + sending(["ping"] * (len(self.nodes) - 1))
            self.watch([(node, self.send_all(node, "ping"))], triggers)
        else:
            node.role = ROLES[node.role == ROLES[0]]
            words = WORDS if self.case.talks and node.id == 1 else ()
            for word in words:
                self.send((1, 2), word, self.wall(node))
            self.watch([(node, 2 if words else 0)], Counter(["timer", f"note:{node.role}"]) + sending(words))

    def own(self, node, what):
        return Event(self.now, node.id, what, 0, self.wall(node))

    def start(self, node, first=False):
        event, _ = self.expect([(self.own(node, "start")._replace(starts=one), None) for one in node.starts])
        node.starts, node.durable = {event.starts + 1}, self.now + WRITE_TIME
        for name in TIMERS:
            self.set_timer(node, name, 0)
        if not first:
            self.restarted.append((node, self.send_all(node, "back")))


def judge(case, size, recorded):
    """Raises DisagreementError, unless some legal choices explain the run. `size` is a message's bytes.

    Some choices leave no row, such as a ring's order, or a pause of a paused node. So this is a search.
    """
    guesses, furthest = [], None
    for _ in range(MOST_GUESSES):
        model = Model(case, size, recorded, guesses)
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
