"""What the clock of a node shows, how slow the node is, and when its timers fire."""

from ..case import EPOCH, MICROSECOND, TIMERS, UndecidedError, ns, period
from .state import Timer

HOG_AT_PEAK = 100_000_000


class Clocks:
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
        before, timer.slowness = timer.slowness, self.slowness(node.id)
        fires = round(timer.deadline) + max(0, timer.slowness - timer.credit)
        if timer.released == self.now < fires and timer.slowness < before:
            raise UndecidedError("whether a slowness that shrinks at a resume delays overdue timers")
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
                timer.fires = timer.released = self.now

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
