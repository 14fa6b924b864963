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
    """A quorum system, as :func:`~quorate.quorum` returns it.

    Attributes:
        rule: The rule that defines the quorums, such as "majority".
        nodes: The number of nodes.
        read: The size of the smallest read quorum.
        write: The size of the smallest write quorum.
        crashes: The number of crashed nodes that the quorum system always tolerates.
        liars: The number of Byzantine nodes that the quorum system always tolerates.
        text: A readable summary of the quorum system.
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
        """The size of the smallest write quorum, which is the same as `write`."""
        return self.write

    def met(self, members: Iterable[int | str], *, phase: str = "write") -> bool:
        """Returns whether the given nodes form a quorum.

        Args:
            members: The ids of the nodes, starting at 1.
            phase: The kind of quorum, "write" or "read".
        """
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
    """Computes the quorum sizes of a rule, and the number of faulty nodes that the rule tolerates.

    Every read quorum must intersect every write quorum. To elect a single leader in each term, the quorums of
    an election must also intersect each other. The result also says how many Byzantine nodes such quorums
    could tolerate in a suitable protocol. Quorate's built-in protocols tolerate no Byzantine node, whatever
    their quorums.

    Args:
        rule: "majority", "two-thirds" (also called "byzantine"), "all", or a rule with parameters, such as
            "weighted:3,1,1", "flexible:2,4" or "grid:2x3".
        nodes: The number of nodes.
        reads_meet: Whether any two read quorums must intersect.
        writes_meet: Whether any two write quorums must intersect.

    Raises:
        ArgumentError: The rule does not guarantee the required intersections. The message shows the
            calculation.
    """
    place = ffi.new("qrt_quorum *")
    needs = lib.QRT_QUORUM_READS_MEET * reads_meet | lib.QRT_QUORUM_WRITES_MEET * writes_meet
    status = lib.qrt_quorum_rule(c_text(rule), max(0, nodes), needs, place)
    if status < 0:
        raise error_of(status)
    return Quorum(rule, place.nodes, place.read, place.write, place.crashes, place.liars, text_at(place.text))
