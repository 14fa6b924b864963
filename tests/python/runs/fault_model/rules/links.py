"""Whether and when a message arrives."""

from bisect import insort
from operator import attrgetter

from ..case import UndecidedError, link_delay, ns
from .schedule import sending
from .state import CUTS, TRAPS, Message


def later(message, wait):
    changes = {"arrives": message.arrives + wait, "extra": message.extra + wait, "ordered": False}
    return Message(**vars(message) | changes)


class Links:
    def links(self, given, both=False):
        sender, receiver = given.get("link", ("any", "any"))
        found = {(a, b) for a, b in self.all_links if sender in (a, "any") and receiver in (b, "any")}
        return found | {(b, a) for a, b in found} if both or given.get("both") else found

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
        kinds = sending([message.kind])
        aimed = [one for one in self.steps if one.waiting and one.verb in TRAPS and one.given["on"] in kinds]
        aimed = [one for one in aimed if message.link in self.links(one.given)]
        sent = [message]
        for step in aimed:
            if not self.is_triggered(step, kinds):
                continue
            if step.verb != "duplicate" and len(aimed) > 1:
                raise UndecidedError("whether another step counts a message that is lost or postponed")
            self.count_trigger(step)
            step.happened = {True}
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
