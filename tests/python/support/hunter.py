"""Looks for clicks that win a hunt of the play page, with only the actions that its controls have.

`python hunter.py 'protocol=raft&nodes=3&bug=vote-before-sync'` prints a line for pages/hunts.txt.
Chance seldom wins the hardest ones. For those, call `Visit.click` step by step, and then `written`.
"""

import contextlib
import itertools
import random
import sys
import warnings
from urllib.parse import parse_qsl

import quorate as q

USUAL = {"seed": "7", "delay": "2ms", "jitter": "2ms", "sync": "1ms"}
GROUPS = "raft", "multi-paxos"
WITH_CLIENTS = *GROUPS, "primary-backup", "versions"
TAKES = {"2pc": "transact", "bully": "elect", "ring": "elect", "timestamp": "elect"}
BY_CLIENTS = "linearizability", "unique-dots", "no-lost-write", "monotonic-reads"
FAULTS = "crash", "bounce", "wipe", "pause", "cut", "link", "lose", "delay", "members", "hush"
FIELDS = "is", "node", "to", "message", "by", "value"


class Visit:
    """A cluster like that of the page, and the clicks so far."""

    def __init__(self, address):
        self.options = dict(parse_qsl(address))
        self.protocol = self.options.pop("protocol")
        spares = {"spares": 4} if self.protocol in GROUPS else {}
        self.c, self.touches = q.Cluster(self.protocol, **USUAL | spares | self.options), []
        [self.goal] = [bug["property"] for bug in q.bugs(self.protocol) if bug["name"] == self.options["bug"]]
        self.nodes = list(range(1, int(self.options["nodes"]) + 1))
        self.clients = [self.c.client() for _ in range(2 if self.protocol in WITH_CLIENTS else 0)]

    def act(self, kind, node=None, to=None, message=None, by=None, value=None):
        """Does what core/src/play/touch.c does."""
        c = self.c
        match kind:
            case "crash" | "wipe":
                c.crash(node, disk="wiped" if kind == "wipe" else "lost")
            case "restart" | "pause" | "resume":
                getattr(c, kind)(node)
            case "cut":
                c.cut([node, to or "any"])
            case "heal":
                c.heal()
            case "lose":
                c.lose(message=f"#{message}")
            case "delay":
                c.postpone(message=f"#{message}", delay=f"{by}ms")
            case "add" | "promote" | "remove":
                c.apply(f'[{{"at": 0, "do": "{kind}"' + ("}]" if kind == "add" else f', "node": {node}}}]'))
                self.nodes += [node] * (kind == "add")
            case "write":
                self.clients[node - 1].start("put", "x", value)
            case "read":
                self.clients[node - 1].start("get", "x", **{"read": value} if value else {})
            case "propose":
                c.propose_later(value, node=node)
            case "elect":
                c.elect_later(node)
            case "transact":
                c.transaction_later(self.nodes, coordinator=node)

    def click(self, *fields, t=None):
        now = round(self.c.now * 1e9)
        self.c.run(f"{(t or now) - now}ns")
        with contextlib.suppress(q.QuorateError):
            self.act(*fields)
            self.touches.append((fields, t or now))

    def choices(self, draw, kind, mends):
        """The clicks for one kind of action. `mends` are those that end the faults so far."""
        c = self.c
        leader = c.leader if self.protocol in (*GROUPS, "primary-backup") else None
        node = int(leader) if leader and draw.random() < 0.5 else draw.choice(self.nodes)
        other, value = draw.choice([n for n in self.nodes if n != node]), f"v{len(self.touches)}"
        flying = c.under_way() if kind in ("lose", "delay", "hush") else []
        flying = [(m["from"], m["to"], m["message"].lstrip("#")) for m in flying]
        flying = [m for m in flying if all(n in self.nodes or n > 32768 for n in m[:2])]
        if undo := {
            "crash": ("restart", node),
            "pause": ("resume", node),
            "cut": ("heal",),
            "link": ("heal",),
        }.get(kind):
            mends.append(undo)
        match kind:
            case "crash" | "pause" | "cut":
                return [(kind, node)]
            case "bounce" | "wipe":
                return [("crash" if kind == "bounce" else kind, node), ("restart", node)]
            case "link":
                return [("cut", min(node, other), max(node, other))]
            case "lose" if flying:
                return [("lose", *draw.choice(flying))]
            case "delay" if flying:
                return [("delay", *draw.choice(flying), draw.choice([20, 200]))] * draw.choice([1, 1, 3])
            case "hush":
                return [("lose", *m) for m in flying if draw.random() < 0.7]
            case "members" if self.protocol in GROUPS:
                return [
                    draw.choice([("add", len(self.nodes) + 1), ("promote", self.nodes[-1]), ("remove", node)])
                ]
            case "mend" if mends:
                return [mends.pop(draw.randrange(len(mends)))]
            case "read" | "write":
                ways = [
                    None,
                    *["follower"] * (self.protocol == "raft"),
                    *["leased"] * 4 * ("lease" in self.options),
                ]
                how = draw.choice(ways + ["cached"] * 6 * ("cache_lease" in self.options))
                return [(kind, draw.randint(1, 2), None, None, None, value if kind == "write" else how)]
            case "ask":
                takes = TAKES.get(self.protocol, "propose")
                return [(takes, node, None, None, None, value if takes == "propose" else None)]
        return []

    def at_random(self, draw):
        kinds = [*draw.sample(FAULTS, draw.randint(1, 4)), *["mend"] * draw.randint(1, 3)]
        kinds += (["read", "write"] if self.goal in BY_CLIENTS else ["ask"]) * draw.randint(1, 2)
        paces, mends = draw.sample([1, 2, 3, 5, 8, 15, 40, 100, 0], 3), []
        for _ in range(60):
            if pace := draw.choice(paces):
                self.c.step(draw.randint(1, pace))
            elif self.protocol in GROUPS:
                with contextlib.suppress(q.QuorateError):
                    self.c.wait_leader(other_than=self.c.leader, timeout=0.5)
            for fields in self.choices(draw, draw.choice(kinds), mends):
                self.click(*fields)

    def has_won(self):
        self.c.run(1)
        found = [one for one in self.c.check(seconds=1).violations if one.name == self.goal]
        self.c.close()
        return bool(found)


def wins(address, touches):
    visit = Visit(address)
    for fields, t in touches:
        visit.click(*fields, t=t)
    return visit.touches == touches and visit.has_won()


def shortened(address, touches):
    for i in reversed(range(len(touches))):
        if wins(address, fewer := touches[:i] + touches[i + 1 :]):
            touches = fewer
    return touches


def written(address, touches):
    clicks = (f"{'~'.join(str(x or '') for x in fields).rstrip('~')}@{t / 1e6:.6f}" for fields, t in touches)
    return f"{address}&touch={','.join(clicks)}"


def hunt(address, seeds):
    """The address of a session that wins, or None."""
    for seed in seeds:
        (visit := Visit(address)).at_random(random.Random(seed))
        if visit.has_won() and wins(address, visit.touches):
            return written(address, shortened(address, shortened(address, visit.touches)))
    return None


if __name__ == "__main__":
    warnings.simplefilter("ignore")
    print(hunt(sys.argv[1], itertools.count()))
