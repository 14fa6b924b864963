"""A case, the record of its run, and what the model knows about the class. Recorded times are nanoseconds."""

from typing import NamedTuple

MICROSECOND = 1000
EPOCH = 1_700_000_000 * 10**9
RANDOM = ("random", "minority", "majority")
ROLES = ("red", "blue")
TIMERS = ("tick", "tock")
WORDS = tuple(f"say{letter}" for letter in "abcdefghijkl")  # kinds of messages, as long as "ping"


def ns(seconds):
    return round(seconds * 1e9)


# These times are odd, so that no handler meets a step or another node's handler by accident.
def link_delay(sender, receiver):
    return 1_000_003 * sender + 310_007 * receiver + 1_013 * sender * receiver


def period(node, timer):
    return {"tick": 73_000_019, "tock": 143_000_027}[timer] + 1_370_111 * node + 10_007 * node * node


def sides_of(groups):
    return tuple(sorted(tuple(sorted(group)) for group in groups))


def has_random_times(verb, given):
    return verb == "random" or isinstance(given.get("every"), dict)


class Case(NamedTuple):
    """Each of `parts` is a time, whether it is a call, and its steps. A step is a verb with its arguments.

    A step with random times, such as the verb "random" for `Plan.random`, is alone in its part.
    """

    seed: int
    nodes: int
    parts: list
    seconds: float = 0.999  # not at a step
    talks: bool = False  # whether n1 sends all WORDS to n2 at each tock

    @property
    def random_step(self):
        """The verb and arguments of the step with random times, or None. A case has at most one."""
        steps = (step for _, _, steps in self.parts for step in steps)
        return next((one for one in steps if has_random_times(*one)), None)

    def __str__(self):
        lines, now = [f"c = cluster(nodes={self.nodes}, seed={self.seed}, talks={self.talks})"], 0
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
    starts: int = 0  # in a start: how many earlier ones the node's disk has counted

    def __str__(self):
        detail = f" from n{self.peer}" if self.peer else ""
        detail += f" number {self.starts + 1}" if self.what == "start" else ""
        return (
            f"{self.what}{detail} at n{self.node} at {self.time / 1e9}, wall {(self.wall - EPOCH) / 1e9:.6f}"
        )

    def agrees(self, other):
        near = abs(self.time - other.time) < MICROSECOND and abs(self.wall - other.wall) < MICROSECOND
        return near and self[1:4] == other[1:4] and self.starts == other.starts


class Row(NamedTuple):
    """A row of `faults()`. `hit` has nodes, or the sides of a partition. `end` is inf while it lasts."""

    fault: str
    hit: tuple
    start: int
    end: float


class Outcome(NamedTuple):
    """A row of `check().directives`."""

    fault: bool
    happened: bool
    firings: int


class Run(NamedTuple):
    """What the simulator has done. `alone` has the rows of a run with only the case's random step."""

    events: list
    rows: list
    outcomes: list
    alone: list


class DisagreementError(Exception):
    def __init__(self, time, text):
        super().__init__(f"at {time / 1e9}: {text}")
        self.time = time


class UndecidedError(Exception):
    """The manual does not say how the run goes on. Until here, it agreed."""
