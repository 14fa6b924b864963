"""A shelf of classics: well-known algorithms, each as one class to be read beside its paper.

A class says once what it assumes and what must hold. So it needs no further arguments::

    from quorate import textbook

    q.campaign(textbook.Safra, seeds=100)
    q.explore(textbook.Safra, **textbook.Safra.bounds)
    q.campaign(textbook.SafraWithoutColours)

`Raft`, `Paxos` and `TwoPhaseCommit` have one method for each rule, which you can change: see
docs/guides/change.md. Each of the others has a subclass with one known mistake, whose attribute `violates`
names the property that it breaks. See docs/protocols/classics.md.
"""

from __future__ import annotations

from quorate._user.protocols.node import Node
from quorate.textbook.alternating_bit import AlternatingBit, AlternatingBitWithoutAckBit
from quorate.textbook.causal_broadcast import CausalBroadcast, CausalBroadcastWithoutDependencies
from quorate.textbook.chandy_lamport import ChandyLamport, ChandyLamportWithoutChannels
from quorate.textbook.or_set import ORSet, ORSetWithoutTombstones
from quorate.textbook.paxos import Paxos
from quorate.textbook.pbft import Pbft, PbftWithoutCommit
from quorate.textbook.raft import Raft
from quorate.textbook.ricart_agrawala import RicartAgrawala, RicartAgrawalaWithoutTieBreak
from quorate.textbook.safra import Safra, SafraWithoutColours
from quorate.textbook.swim import Swim, SwimWithoutIncarnations
from quorate.textbook.two_phase_commit import TwoPhaseCommit

# Each classic, and its subclass with the mistake.
MISTAKES: dict[type[Node], type[Node]] = {
    CausalBroadcast: CausalBroadcastWithoutDependencies,
    RicartAgrawala: RicartAgrawalaWithoutTieBreak,
    ChandyLamport: ChandyLamportWithoutChannels,
    AlternatingBit: AlternatingBitWithoutAckBit,
    Safra: SafraWithoutColours,
    ORSet: ORSetWithoutTombstones,
    Swim: SwimWithoutIncarnations,
    Pbft: PbftWithoutCommit,
}

__all__ = [
    "MISTAKES",
    "AlternatingBit",
    "AlternatingBitWithoutAckBit",
    "CausalBroadcast",
    "CausalBroadcastWithoutDependencies",
    "ChandyLamport",
    "ChandyLamportWithoutChannels",
    "ORSet",
    "ORSetWithoutTombstones",
    "Paxos",
    "Pbft",
    "PbftWithoutCommit",
    "Raft",
    "RicartAgrawala",
    "RicartAgrawalaWithoutTieBreak",
    "Safra",
    "SafraWithoutColours",
    "Swim",
    "SwimWithoutIncarnations",
    "TwoPhaseCommit",
]
