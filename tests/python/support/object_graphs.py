"""Draws graphs of ordinary objects, with shared parts and cycles, and commands that change them.

`draw(seed)` is a graph, `execute(graph, number)` changes it and answers, and `told(graph)` is all that a
program can find out about it. None of them uses Quorate, so they can judge its copies, forms and snapshots.
"""

import dataclasses
import enum
import random
from collections import Counter, OrderedDict, defaultdict, deque
from types import FunctionType, MethodType
from typing import Any, NamedTuple

YES, NO = object(), object()


class Role(enum.Enum):
    LEADER = 1
    FOLLOWER = 2


class Pair(NamedTuple):
    left: Any
    right: Any


@dataclasses.dataclass(frozen=True, slots=True)
class Frozen:
    held: Any


@dataclasses.dataclass(eq=False)
class Box:
    held: Any

    def put(self, value):
        self.held = value


class Slotted:
    __slots__ = ("held",)

    def __init__(self, held):
        self.held = held


class Term(int):
    pass


class Log(list):
    def __init__(self, held, items):
        super().__init__(items)
        self.held = held


def keeper(held):
    def keep(*value):
        nonlocal held
        held = value[0] if value else held
        return held

    return keep


def term(number, held):
    made = Term(number)
    made.held = held
    return made


CONSTANTS = (YES, NO, Role.LEADER, Role.FOLLOWER, Box, keeper)
SCALARS = (None, 0, 1, 1.0, True, 0.0, -0.0, float("nan"), float("inf"), 2**70, "", "1", b"1")
KEYS = ("b", "a", 2, 1, (1, "a"), YES, Role.LEADER)
# Each takes a function that gives a part, and some keys.
MAKERS = (
    lambda part, keys: [part() for _ in keys],
    lambda part, keys: tuple(part() for _ in keys),
    lambda part, keys: {key: part() for key in keys},
    lambda part, keys: set(keys),
    lambda part, keys: frozenset(keys),
    lambda part, keys: OrderedDict((key, part()) for key in keys),
    lambda part, keys: defaultdict(lambda: [0], {key: part() for key in keys}),
    lambda part, keys: Counter(keys),
    lambda part, keys: deque([part()], len(keys) or None),
    lambda part, keys: Log(part(), keys),
    lambda part, keys: Pair(part(), part()),
    lambda part, keys: Frozen(part()),
    lambda part, keys: Box(part()),
    lambda part, keys: Box(part()).put,
    lambda part, keys: Slotted(part()),
    lambda part, keys: term(len(keys), part()),
    lambda part, keys: keeper(part()),
)


def draw(seed, size=8, makers=MAKERS):
    """A list of `size` objects, of which later ones may hold earlier ones."""
    rng, graph = random.Random(seed), []

    def part():
        return rng.choice(graph if graph and rng.random() < 0.5 else SCALARS + CONSTANTS)

    for _ in range(size):
        graph.append(rng.choice(makers)(part, rng.sample(KEYS, rng.randrange(4))))
    return graph


def execute(graph, number):
    """Changes one object as the number says, perhaps so that it holds another. Returns `told`."""
    rng = random.Random(number)
    one, key = rng.choice(graph), rng.choice(KEYS)
    value = rng.choice(graph if rng.random() < 0.5 else SCALARS + CONSTANTS)
    if isinstance(one, dict) and one and rng.random() < 0.3:
        del one[next(iter(one))]
    elif isinstance(one, Counter):
        one[key] += 1
    elif isinstance(one, defaultdict) and key not in one:
        one[key].append(value)
    elif isinstance(one, dict):
        one[key] = value
    elif isinstance(one, set):
        one ^= {key}
    elif isinstance(one, list | deque):
        one.append(value)
    elif isinstance(one, Box | Slotted | Term):
        one.held = value
    elif isinstance(one, FunctionType | MethodType):
        one(value)
    return told(graph)


def told(graph, orders=True):
    """The types and values in a graph, and which objects are one. With `orders`, also the order of dicts."""
    seen = []

    def tell(one):
        kind = type(one)
        if any(one is constant for constant in CONSTANTS):
            return f"constant {[one is constant for constant in CONSTANTS].index(True)}"
        if kind in map(type, SCALARS):
            return repr(one)
        if any(one is other for other in seen):
            return f"object {[one is other for other in seen].index(True)}"
        if not isinstance(one, tuple | frozenset | Frozen | MethodType):
            seen.append(one)
        parts = [one.held] if hasattr(one, "held") else []
        if isinstance(one, dict):
            keys = one if orders or kind is OrderedDict else sorted(one, key=KEYS.index)
            parts += [(key, one[key]) for key in keys]
        elif isinstance(one, set | frozenset):
            parts += sorted(one, key=KEYS.index)
        elif isinstance(one, list | tuple | deque):
            parts += [*one, getattr(one, "maxlen", None)]
        elif kind in (Term, FunctionType, MethodType):
            parts += [int(one) if kind is Term else one() if kind is FunctionType else one.__self__]
        return f"{kind.__name__}({', '.join(map(tell, parts))})"

    return tell(graph)
