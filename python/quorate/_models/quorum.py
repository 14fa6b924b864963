"""Quorum rules: how many nodes decide, and which faults that tolerates.

>>> q.quorum("byzantine", 4)
Quorum(rule='byzantine', nodes=4, read=3, write=3, crashes=1, liars=1, ...)
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass, field

from quorate._bridge.convert import node_id
from quorate._bridge.ffi import c_text, error_of, ffi, lib, text_at
from quorate._results.display import Result
from quorate.errors import ArgumentError, RangeError


@dataclass(frozen=True)
class Quorum(Result):
    """A quorum rule over `nodes` nodes; the result of :func:`quorum`.

    `read` and `write` are the sizes of its smallest read and write quorums. It tolerates any `crashes`
    crashed nodes, and any `liars` Byzantine nodes.
    """

    rule: str
    nodes: int
    read: int
    write: int
    crashes: int
    liars: int
    text: str = field(repr=False)

    @property
    def size(self) -> int:
        """The size of a quorum that decides (writes)."""
        return self.write

    def met(self, members: Iterable[int | str], *, phase: str = "write") -> bool:
        """Whether these nodes (ids from 1) form a quorum to "write" or to "read"."""
        flags, place = bytearray(self.nodes), ffi.new("bool *")
        for member in (node_id(one) if isinstance(one, str) else one for one in members):
            if not 1 <= member <= self.nodes:
                raise RangeError(f"there is no node {member} among {self.nodes}; ids count from 1")
            flags[member - 1] = 1
        if phase not in ("read", "write"):
            raise ArgumentError(f'a phase is "read" or "write", not {phase!r}')
        number = int(phase == "write")
        status = lib.qrt_quorum_met(c_text(self.rule), self.nodes, number, bytes(flags), place)
        if status < 0:
            raise error_of(status)
        return bool(place[0])

    def __str__(self) -> str:
        return self.text


def quorum(rule: str, nodes: int, *, reads_meet: bool = False, writes_meet: bool = False) -> Quorum:
    """Computes the quorums of a number of nodes under a rule, and the faults that they tolerate.

    `rule` is "majority", "two-thirds" (or "byzantine"), "all", "weighted:3,1,1", "flexible:2,4" or
    "grid:2x3". The Byzantine nodes that it counts are those that the quorums could bear; no built-in
    protocol tolerates one.

    A read quorum and a write quorum must always intersect. With `reads_meet` or `writes_meet`, two quorums of
    that kind must intersect too; an election needs this to choose a single leader in each term. Raises
    ArgumentError, with the arithmetic, if the rule does not guarantee it.
    """
    place = ffi.new("qrt_quorum *")
    needs = lib.QRT_QUORUM_READS_MEET * reads_meet | lib.QRT_QUORUM_WRITES_MEET * writes_meet
    status = lib.qrt_quorum_rule(c_text(rule), max(0, nodes), needs, place)
    if status < 0:
        raise error_of(status)
    return Quorum(rule, place.nodes, place.read, place.write, place.crashes, place.liars, text_at(place.text))
