"""The random numbers of a user's node: a stream that forks and replays with the node."""

from __future__ import annotations

import random
from types import SimpleNamespace
from typing import Any

from quorate._bridge.ffi import lib
from quorate.errors import UsageError


def context_of(node: Any, call: str) -> Any:
    """The C context of a node whose handler runs."""
    if node._x is None:
        raise UsageError(f"{call}() can be called only by a handler, while the cluster runs it")
    return node._x


class NodeRandom(random.Random):
    """A random.Random that draws from the node's stream in C, with one 64-bit draw for each number.

    It cannot be seeded. ``random()`` and whole numbers (randrange, choice, shuffle, ...) are the same on
    every machine. Functions that use the machine's logarithm, such as gauss, may differ.
    """

    _node: Any = SimpleNamespace(_x=None)  # that of a node which has ended

    def __init__(self, x: Any = None) -> None:
        """Skips the seeding: the model checker creates a node for most of its steps."""

    def seed(self, *_: Any, **__: Any) -> None:
        """Does nothing: the seed is the cluster's."""

    def random(self) -> float:
        """Uniform in [0, 1), 53 bits."""
        return float(lib.qrt_ctx_random(context_of(self._node, "random")) >> 11) * 2.0**-53

    def getrandbits(self, k: int) -> int:
        """An integer of `k` random bits."""
        if k < 0:
            raise ValueError("a number of bits must not be negative")
        bits = 0
        for shift in range(0, k, 64):
            bits |= lib.qrt_ctx_random(context_of(self._node, "random")) << shift
        return bits & ((1 << k) - 1)

    def _randbelow(self, n: int) -> int:
        """The source of whole numbers in random.Random. Multiplies and shifts, as base/random.h does."""
        if n <= 0:
            raise ValueError(f"the limit of a random number must be above 0, not {n}")
        if n > 1 << 64:
            return int(super()._randbelow(n))  # type: ignore[misc]
        return int(lib.qrt_ctx_below(context_of(self._node, "random"), n % (1 << 64)))

    def gauss(self, mu: float = 0.0, sigma: float = 1.0) -> float:
        """The same as normalvariate. random.Random would keep a second number for the next call, outside the
        stream.
        """
        return self.normalvariate(mu, sigma)

    def getstate(self) -> Any:
        """Raises NotImplementedError: the state belongs to the cluster."""
        raise NotImplementedError("the stream belongs to the cluster, whose seed and fork decide it")

    def setstate(self, state: Any) -> None:
        """Raises NotImplementedError: the state belongs to the cluster."""
        self.getstate()
