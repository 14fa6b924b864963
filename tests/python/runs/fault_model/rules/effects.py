"""What a step does when it happens, and how a fault ends."""

from math import inf
from operator import attrgetter

from ..case import RANDOM, ROLES, UndecidedError, ns
from .choices import partitions
from .state import CUTS, LINK_FAULTS, WRITE_TIME, Fault


def ends(given):
    return tuple(one for one in given.get("link", ()) if one != "any")


class Effects:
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
                self.lift(step, ("crash", "pause")[step.verb == "resume"], target)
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
                step.happened = {True}
                if not self.held:
                    self.add(step, "hold", ())
                    self.held = True
            case "cancel":
                for other in self.steps:
                    other.cancelled = True
            case _:
                self.hit_links(step)

    def add(self, step, kind, hit=None, **where):
        """A fault without `hit` has no row of its own."""
        caught = kind in CUTS and "on" in step.given and self.now == self.hold_ended
        if caught and any(one.waits for one in self.messages):
            raise UndecidedError("the order in which nodes get their messages at the end of a hold")
        row = None if hit is None else self.open_row(kind, hit)
        where.setdefault("until", step.end(self.now))
        self.faults.append(Fault(kind, step, step.firings, self.now, row=row, **where))
        return self.faults[-1]

    def end(self, is_hit, watched=True):
        """Ends faults node by node, because each restart can trigger another fault."""
        ended = [one for one in self.faults if is_hit(one)]
        for node in sorted({one.node for one in ended}):
            for one in [one for one in self.faults if one.node == node and one in ended]:
                self.faults.remove(one)
                self.close_row(one)
                self.judge_span(one)
                if one.kind == "hold":
                    self.end_hold()
            if node:
                self.settle(self.nodes[node])
            if watched:
                self.watch_restarts()

    def judge_span(self, fault):
        """A fault of links has happened if time has passed while it was in force, or if it hit a message."""
        if fault.kind not in (*CUTS, *LINK_FAULTS):
            return
        if fault.began < self.now:
            fault.step.happened = {True}
        elif self.released or self.now in (self.unseen_arrival, self.events[self.handled - 1].time):
            fault.step.happened.add(True)

    def show_latest(self, node):
        """A skew or a slowness has a row while it applies."""
        for one in self.faults:
            if one.node != node or one.kind not in ("skew", "slow") or not one.step.is_fault:
                continue
            if one is not self.latest(one.kind, node):
                self.close_row(one)
            elif not one.row:
                one.row = [one.kind, (node,), self.now, inf]
                self.rows.append(one.row)

    def end_hold(self):
        self.held, self.hold_ended = False, self.now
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
        self.show_latest(node.id)
        self.retime_clock(node)
        if "pause" in node.rows and not self.latest("pause", node.id):
            node.rows.pop("pause")[3] = self.now
            node.durable = min(node.durable, self.now + WRITE_TIME)
            self.release_timers(node)
        if "crash" in node.rows and not self.latest("crash", node.id):
            node.rows.pop("crash")[3] = self.now
            self.start(node)

    def stop(self, step, kind, node, until):
        if kind == "pause" and "crash" in node.rows:
            return
        wipes = step.given.get("disk") == "wiped"
        held = [one.until for one in self.faults if one.kind == kind and one.node == node.id]
        if not held or (max(held) < until and not wipes):
            step.happened = {True}
        self.add(step, kind, until=until, node=node.id)
        if kind not in node.rows:
            self.stop_disk(node, kind, wipes)
            node.rows[kind] = self.open_row(kind, (node.id,))
        if kind == "crash":
            node.role = ""
            if (
                "pause" in node.rows and node.rows["pause"][2] < self.now and not self.held
            ):  # or none waits yet
                self.messages = [one for one in self.messages if not (one.waits and one.link[1] == node.id)]
            self.end(lambda one: one.node == node.id and one.kind in ("pause", "leak"))

    def stop_disk(self, node, kind, wipes):
        if wipes:
            node.starts = {0}
        elif self.now < node.durable and kind == "pause":
            node.durable = inf
        elif self.now < node.durable:
            node.starts.add(max(node.starts) - 1)

    def lift(self, step, kind, target):
        stopped = [one for one, node in self.nodes.items() if kind in node.rows]
        chosen = list(self.select(target, stopped, lambda _: ()))
        if target in RANDOM:  # so is the order
            starts = [one.node for one in self.events[self.handled :] if one.what == "start"]
            chosen.sort(key=lambda node: starts.index(node) if node in starts else 0)
        if set(chosen) & set(stopped):
            step.happened = {True}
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
                self.stop(step, kind, self.nodes[node], step.end(self.now))
                continue
            step.happened = {True}
            if kind in ("hog", "leak"):
                fault = self.add(step, kind, (node,), node=node)
                self.plan(ns(step.given["within"]), step.place, self.exhaust, fault)
            else:
                self.override(step, node)

    def override(self, step, node):
        """A skew or a slowness ends the earlier ones that would not outlast it."""
        until = step.end(self.now)
        self.end(lambda one: one.kind == step.verb and one.node == node and one.until <= until)
        self.add(step, step.verb, (node,) if step.is_fault else None, node=node)
        self.show_latest(node)
        self.retime_clock(self.nodes[node])

    def exhaust(self, fault):
        if fault in self.faults:
            self.stop(
                fault.step, "crash" if fault.kind == "leak" else "pause", self.nodes[fault.node], fault.until
            )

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
        if step.is_fault:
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
