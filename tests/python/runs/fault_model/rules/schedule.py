"""When steps happen: at their times, in repeats, and on triggers. The agenda is a heap of what is to come."""

import heapq
from collections import Counter
from itertools import pairwise, product
from math import inf

from ..case import (
    UndecidedError,
    ns,
)
from .chance import steps_of
from .state import TRAPS, Step


def sending(kinds):
    """The triggers of a handler that sends one message for each item, with how often each occurs."""
    return Counter(trigger for kind in kinds for trigger in ("send", f"send:{kind}"))


class Schedule:
    def apply(self, steps):
        steps = [one for step in steps for one in steps_of(*step, list(self.nodes), self.recorded.alone)]
        steps = [
            Step(verb, given, place, self.now, times)
            for place, (verb, given, times) in enumerate(steps, len(self.steps))
        ]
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
        self.plan(step.next_time(self.now) - self.now, step.place, self.come, step)

    def is_triggered(self, step, triggers):
        """For `nth`, each message that a handler has sent is an occurrence."""
        if not step.waiting or self.is_over(step) or step.triggers[step.firings] not in triggers:
            return False
        step.seen += triggers[step.triggers[step.firings]]
        return step.seen >= step.given.get("nth", 1)

    def watch(self, handlers, triggers):
        """Fires the faults that wait for handlers that have just finished. Each is a node and its peer."""
        fired = []
        for (node, peer), step in product(handlers, self.steps):
            aims = step.waiting and step.verb not in TRAPS and step.given.get("by", node.id) == node.id
            if aims and self.is_triggered(step, triggers):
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
            if step.cancelled:  # by that step
                step.firings = firing - 1
                self.unfinished -= 1
                continue
            self.undo(step, firing - 1)
            step.firings = firing
            self.fire(step, target)
            self.unfinished -= 1
            if step.duration == 0:
                self.undo(step, firing)
        if fired and "start" not in triggers:
            self.take_steps()

    def watch_restarts(self):
        restarted, self.restarted = self.restarted, []
        self.watch(restarted, Counter(["start"]) + sending(["back"] * (len(self.nodes) - 1)))

    def count_trigger(self, step):
        step.firings += 1
        step.waiting = step.firings < len(step.triggers)
        if step.firings == 1 and step.follower:
            self.schedule(step.follower, 0, triggered=True)
