"""Idioms of ordinary Python, and a node and a state machine that hold them. test_idioms.py has the table.

Each idiom is a pair of functions. The first makes what its owner holds. The second takes that and a command,
changes it, and answers with something that depends on the commands so far.
"""

import dataclasses
import enum
import functools
import heapq
import itertools
import json
import logging
from collections import Counter, defaultdict, deque
from typing import NamedTuple

import quorate as q

try:
    import numpy as np
except ImportError:
    np = None

YES, NO = object(), object()
LOG = logging.getLogger("idioms")


@dataclasses.dataclass
class Entry:
    values: list = dataclasses.field(default_factory=list)

    def add(self, value):
        self.values.append(value)
        return self.values


@dataclasses.dataclass(frozen=True)
class Frozen:
    text: str


@dataclasses.dataclass(frozen=True, slots=True)
class Slotted:
    text: str


class Role(enum.Enum):
    LEADER = "a"
    FOLLOWER = "b"


class Ballot(NamedTuple):
    number: int
    value: str


@functools.cache
def doubled(value):
    return value * 2


def closure():
    heard = ""

    def hear(value):
        nonlocal heard
        heard += value
        return heard

    return hear


def two_names():
    one = []
    return one, one


def echo():
    heard = ""
    while True:
        heard += yield heard


def started(generator):
    next(generator)
    return generator


def last(held, new):
    """Keeps a new value in a list of one, and returns the one before."""
    held.append(new)
    return held.pop(0)


def array(held, value):
    held *= 3
    held %= 1009
    held += [[1, 0], [0, 1]][ord(value[0]) % 2]
    return held.tolist(), str(held.dtype)


IDIOMS = {
    "dataclass": (Entry, lambda held, v: held.add(v) and held == Entry([v])),
    "frozen": (lambda: {Frozen("")}, lambda held, v: held.add(Frozen(v)) or sorted(one.text for one in held)),
    "slots": (lambda: [Slotted("")], lambda held, v: last(held, Slotted(v)) == Slotted("a")),
    "enum": (lambda: [None], lambda held, v: last(held, Role(v if v == "a" else "b")) is Role.LEADER),
    "named_tuple": (lambda: [Ballot(0, "")], lambda held, v: last(held, Ballot(held[0].number + 1, v)).value),
    "defaultdict": (lambda: defaultdict(lambda: [0]), lambda held, v: held[v].append(1) or dict(held)),
    "deque": (lambda: deque(maxlen=2), lambda held, v: held.append(v) or list(held)),
    "counter": (Counter, lambda held, v: held.update(v) or held.most_common()),
    "heapq": (list, lambda held, v: heapq.heappush(held, (v, len(held))) or held[0]),
    "set_of_tuples": (set, lambda held, v: held.add((len(held), v)) or sorted(held)),
    "bound_method": (lambda: Entry().add, lambda held, v: held(v)),
    "built_in_method": (lambda: {}.setdefault, lambda held, v: held("first", v)),
    "partial": (lambda: functools.partial(Entry.add, Entry()), lambda held, v: held(v)),
    "closure": (closure, lambda held, v: held(v)),
    "marker": (lambda: [NO], lambda held, v: [YES, NO].index(last(held, YES if v == "a" else NO))),
    "held_twice": (two_names, lambda held, v: held[0].append(v) or held[1]),
    "count": (lambda: (itertools.count(), {}), lambda held, v: held[1].setdefault(v, next(held[0]))),
    "logger": (lambda: (LOG, [""]), lambda held, v: [held[0].debug(v), held[0] is LOG, last(held[1], v)]),
    "cache": (lambda: [doubled, ""], lambda held, v: [held.pop(), held.append(held[0](v))]),
    "generator": (lambda: started(echo()), lambda held, v: held.send(v)),
    **({"numpy": (lambda: np.zeros((1, 2), "int64"), array)} if np else {}),
}  # fmt: skip


class Holder:
    """Holds the idioms in `names`, each in the attribute ``my_NAME``. By itself it is the plain run."""

    names = tuple(IDIOMS)

    def begin(self):
        for name in self.names:
            setattr(self, f"my_{name}", IDIOMS[name][0]())

    def execute(self, command):
        return json.dumps(
            {name: IDIOMS[name][1](getattr(self, f"my_{name}"), command) for name in self.names}
        )


def plain_run(names, commands):
    """The answers without Quorate."""
    holder = Holder()
    holder.names = names
    holder.begin()
    return [holder.execute(command) for command in commands]


class Machine(Holder, q.StateMachine):
    def __init__(self):
        self.begin()

    def apply(self, index, command):
        return self.execute(command.decode())


class Node(Holder, q.Node):
    judged_by = ""

    def on_start(self):
        self.begin()

    def on_propose(self, value, ticket):
        self.reply(ticket, self.execute(value))
