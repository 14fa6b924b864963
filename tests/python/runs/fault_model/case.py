"""A case, the record of its run, and what the model knows about the class. Recorded times are nanoseconds."""

from typing import NamedTuple

MICROSECOND = 1000
EPOCH = 1_700_000_000 * 10**9
RANDOM = ("random", "minority", "majority")
ROLES = ("red", "blue")
TIMERS = ("tick", "tock")


def ns(seconds):
    return round(seconds * 1e9)


# These times are odd, so that no handler meets a step or another node's handler by accident.
def link_delay(sender, receiver):
    return 1_000_003 * sender + 310_007 * receiver + 1_013 * sender * receiver


def period(node, timer):
    return {"tick": 73_000_019, "tock": 143_000_027}[timer] + 1_370_111 * node + 10_007 * node * node


def sides_of(groups):
    return tuple(sorted(tuple(sorted(group)) for group in groups))


class Case(NamedTuple):
    """Each of `parts` is a time, whether it is a call, and its steps. A step is a verb with its arguments."""

    seed: int
    nodes: int
    parts: list
    seconds: float = 0.999  # not at a step

    def __str__(self):
        lines, now = [f"c = cluster(nodes={self.nodes}, seed={self.seed})"], 0
        for time, is_call, steps in self.parts:
            calls = [f".{verb}({', '.join(f'{k}={v!r}' for k, v in given.items())})" for verb, given in steps]
            lines += [f"c.run({time - now:g})"] if time > now else []
            lines.append(f"c{calls[0]}" if is_call else f"c.apply(q.Plan(){''.join(calls)})")
            now = time
        return "\n".join([*lines, f"c.run({self.seconds - now:g})"])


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
