"""The parts of the model's state."""

from dataclasses import dataclass, field
from math import inf

from ..case import ns

WRITE_TIME = 1_000_000  # at most, until a write is durable
LINK_FAULTS = ("loss", "corrupt", "delay", "bandwidth", "reorder", "duplicate")
TRAPS = ("lose", "postpone", "duplicate")
REPAIRS = ("restart", "resume", "reconnect", "heal", "relieve", "cancel")
CUTS = ("partition", "cut")


@dataclass(eq=False)
class Step:
    verb: str
    given: dict
    place: int
    applied: int
    times: list | None = None  # if they are random: the beginning and end of each occurrence
    follower: Step | None = None
    firings: int = 0
    seen: int = 0
    waiting: bool = False
    cancelled: bool = False
    happened: set = field(default_factory=lambda: {False})  # what its outcome may say

    @property
    def is_fault(self):
        """False if it only ends other faults."""
        return self.verb not in REPAIRS and 0 not in map(self.given.get, ("probability", "delay"))

    @property
    def triggers(self):
        on = self.given["on"]
        return on if isinstance(on, list) else [on] * self.given.get("count", 1)

    @property
    def begin(self):
        if self.times is not None:
            return self.times[0][0] if self.times else inf
        if "during" in self.given:
            return ns(self.given["during"][0])
        return next(
            (ns(self.given[key]) for key in ("at", "after", "start", "every") if key in self.given), 0
        )

    @property
    def duration(self):
        if self.times is not None and "for_" not in self.given:
            begin, end = self.times[self.firings - 1]
            return end - begin
        if "during" in self.given:
            return ns(self.given["during"][1]) - ns(self.given["during"][0])
        return ns(self.given["for_"]) if "for_" in self.given else None

    def next_time(self, now):
        if self.times is not None:
            return self.applied + self.times[self.firings][0] if self.firings < len(self.times) else inf
        return now + ns(self.given["every"]) if "every" in self.given else inf

    def end(self, began):
        return inf if self.duration is None else began + self.duration


@dataclass(eq=False)
class Fault:
    """One occurrence of a step, at one node or on a set of directed links."""

    kind: str
    step: Step
    firing: int
    began: int
    until: float  # its planned end
    node: int = 0
    links: set = field(default_factory=set)
    row: list | None = None  # while `faults()` shows it


@dataclass(eq=False)
class Message:
    link: tuple
    kind: str
    wall: int
    left: int
    arrives: int
    ordered: bool = True
    extra: int = 0  # of `postpone` and `duplicate`, which no end of a fault takes back
    doomed: bool = False  # by `corrupt` or `lose`; it still takes its bandwidth
    waits: bool = False


@dataclass
class Timer:
    deadline: float
    credit: int  # how late the handler was that set it
    fires: int = 0
    slowness: int = 0  # of its node, when `fires` was computed
    released: int | None = None  # when a pause or a hold ended while it was overdue


@dataclass
class Node:
    id: int
    role: str = ""
    rate: float = 1.0
    starts: set = field(default_factory=lambda: {0})  # what its disk may have counted
    durable: float = 0  # when its latest write is certain to survive a crash
    timers: dict = field(default_factory=dict)
    rows: dict = field(default_factory=dict)  # has "crash" while the node is down, and "pause" likewise
