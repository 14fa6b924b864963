"""States of a user's machine for the tests of snapshots. As a program, it prints a hash of their bytes."""

import array
import collections
import dataclasses
import datetime
import decimal
import enum
import fractions
import functools
import hashlib
import itertools
import logging
import pathlib
import random
import re
import struct
import threading
import types
import typing
import uuid
from os import remove

import numpy as np
import quorate as q
from quorate._user.machines.exact import Fields, Scope
from quorate._user.machines.graph import Code
from quorate._user.machines.old_variables import OldVariables
from quorate._user.machines.variables import Variables, roots_of

NOTHING = object()


class Colour(enum.Flag):
    RED = 1
    BLUE = 2


class Pair(typing.NamedTuple):
    left: object
    right: object


@dataclasses.dataclass
class Box:
    held: object = None

    def get(self):
        return self.held


@dataclasses.dataclass(frozen=True, slots=True)
class Key:
    name: object


@dataclasses.dataclass(frozen=True)
class Name:
    name: object


class Link:
    def __init__(self, held=None):
        self.held = held


class Guarded:
    def __init__(self):
        self.held, self.lock = [1], threading.Lock()

    def __getstate__(self):
        return {"held": self.held}

    def __setstate__(self, state):
        self.held, self.lock = state["held"], threading.Lock()


class Sly:
    def __reduce__(self):
        return remove, ("a file",)


def counting():
    count = 0

    def step():
        nonlocal count
        count += 1
        return count

    return step


def chain(length):
    head = None
    for _ in range(length):
        head = Link(head)
    return head


def idioms():
    """By name: a value, and a use of it that may change it."""
    return {
        "dataclass": (Box([1]), repr),
        "frozen": ({Key("a"): 1, Name(("b", 2)): 2}, lambda v: (v[Key("a")], v[Name(("b", 2))])),
        "enum": ([Colour.RED, Colour.RED | Colour.BLUE], lambda v: (v[0] is Colour.RED, v[1].value)),
        "named tuple": (Pair(1, [2]), repr),
        "defaultdict": (collections.defaultdict(lambda: collections.defaultdict(list)), lambda v: v[1][2]),
        "deque": (collections.deque([1, 2], 2), lambda v: (v.append(3), list(v))),
        "counter": (collections.Counter("baab"), lambda v: v.most_common()),
        "ordered": (collections.OrderedDict(b=1, a=2), lambda v: v.popitem()),
        "set of tuples": ({("b", 1), ("a", 2), ("c", None)}, lambda v: sorted(map(repr, v))),
        "marker": ([NOTHING, object()], lambda v: (v[0] is NOTHING, v[1] is NOTHING)),
        "method": ([(box := Box(1)), box.get], lambda v: v[1].__self__ is v[0]),
        "closure": (counting(), lambda v: v()),
        "cache": (functools.cache(lambda x: x + 1), lambda v: v(1)),
        "logger": (logging.getLogger("jobs"), lambda v: v is logging.getLogger("jobs")),
        "array": ([np.arange(6).reshape(2, 3), np.float32(1.5)], repr),
        "own pickling": (Guarded(), lambda v: (v.held, v.lock.locked())),
        "long chain": (chain(1500), lambda v: type(v.held.held.held)),
        "random": (random.Random(1), lambda v: v.random()),
        "count": (itertools.count(3), next),
        "partial": (functools.partial(max, 3), lambda v: v(2)),
        "library": (
            [
                *(decimal.Decimal("1.10"), fractions.Fraction(1, 3), uuid.UUID(int=7), pathlib.PurePath("a")),
                *(
                    datetime.datetime(2020, 1, 2, tzinfo=datetime.UTC),
                    re.compile("a+"),
                    range(3),
                    1j,
                ),
                *(bytearray(b"a"), array.array("i", [1]), types.SimpleNamespace(a=1)),
                pathlib.PureWindowsPath("C:/a"),
            ],
            repr,
        ),
    }


class Holder(q.StateMachine):
    def __init__(self):
        self.state, self.other, self.lock = None, [], threading.Lock()

    def apply(self, index, command):
        self.state = idioms()[command.decode()][0]

    def query(self, command):
        return repr(idioms()[command.decode()][1](self.state))


SCALARS = [
    None,
    True,
    0,
    1,
    1.0,
    -0.0,
    0.0,
    float("nan"),
    float("-inf"),
    7**6000,
    "",
    "é\ud83d\ude00",
    b"\xff",
]
KEYS = [
    "b",
    "a",
    2,
    1.5,
    b"a",
    ("a", 1),
    frozenset("xyz"),
    Key(1),
    Name("n"),
    Pair(1, 2),
    Colour.BLUE,
    NOTHING,
]


def draw(seed):
    """A graph with cycles, and objects that are held twice. Odd seeds have only JSON's containers."""
    dice = random.Random(seed)
    kinds = [list, dict] if seed % 2 else [list, dict, set, Box, Link, collections.deque, collections.Counter]
    made = [dice.choice(kinds)() for _ in range(dice.randint(1, 8))]

    def some():
        if dice.random() < 0.4:
            return dice.choice(made)
        return dice.choice(SCALARS) if seed % 2 or dice.random() < 0.7 else (some(), Pair(some(), NOTHING))

    for one in made * 2:
        if isinstance(one, dict):
            one[dice.choice(KEYS[:2] if seed % 2 else KEYS)] = some()
        elif isinstance(one, set):
            one.update(dice.sample([*KEYS, *(link for link in made if type(link) is Link)], 3))
        elif isinstance(one, Box | Link):
            one.held, one.number = some(), dice.random()
        else:
            one.append(some())
    return {"state": made[0], "other": some(), "new": some()}


def shape(value, seen):
    """All that a command could find out about a value."""
    kind = type(value)
    if kind is float:
        return struct.pack("d", value)
    if kind in (tuple, Pair):
        return kind, [shape(one, seen) for one in value]
    if kind not in (list, dict, set, Box, Link, collections.deque, collections.Counter):
        return kind, value
    if id(value) in seen:
        return seen[id(value)]
    seen[id(value)] = len(seen)
    if kind is set:
        links = sorted((one for one in value if type(one) is Link), key=lambda link: link.number)
        return value - {*links}, [shape(one, seen) for one in links]
    named = vars(value) if kind in (Box, Link) else value
    return kind, [shape(one, seen) for one in (named.items() if isinstance(named, dict) else value)]


def scope_of(code, machine, live=False):
    variables = Variables(roots_of(code, machine), q.StateMachine, ())
    return Scope(code, variables, OldVariables(code, variables, machine) if live else None)


def fields_of(code, machine, live=False):
    return Fields(scope_of(code, machine, live), machine)


def losses(fields):
    """What a check names."""
    return fields.check()[1].decode().rpartition("#fields")[0]


def saved(code, **fields):
    machine = Holder()
    keeper = fields_of(code, machine)
    vars(machine).update(fields)
    return keeper.save()


if __name__ == "__main__":
    code = Code([Holder, draw])
    states = [*map(draw, range(100)), *({"state": value} for value, _ in idioms().values())]
    print(hashlib.sha256(b"".join(saved(code, **fields) for fields in states)).hexdigest())
