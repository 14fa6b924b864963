"""Starts a user's protocol or machine in a live cluster of processes, where each node is its own interpreter.

The cluster's process packs the class once (parcel.py). Each interpreter that it starts, at first and after
every crash, runs hosting/live_node.py.
"""

from __future__ import annotations

import pickle
import sys
from collections.abc import Callable
from typing import Any

from quorate._bridge.ffi import encode, ffi
from quorate._system.interpreter import OPTIMIZED, interpreter
from quorate._user.source.parcel import Parcel, parcel_of
from quorate.errors import UnsupportedError, UsageError


class Launch:
    """What a cluster needs to start a node's interpreter: a command line, and the packed class."""

    def __init__(self, kind: Callable[..., Any]) -> None:
        if not sys.executable:
            raise UnsupportedError(
                "a live cluster of your own code starts Python for each node, but sys.executable is empty"
            )
        words = interpreter("quorate._user.hosting.live_node", "-u", *OPTIMIZED)
        self._words = [ffi.new("char[]", encode(word)) for word in words]
        self.argv = ffi.new("char *[]", [*self._words, ffi.NULL])
        self.bytes = pickle.dumps(_parcel_of(kind))
        self.cargo = ffi.from_buffer("uint8_t[]", self.bytes)


def _parcel_of(kind: Callable[..., Any]) -> Parcel:
    name = getattr(kind, "__name__", type(kind).__name__)
    try:
        return parcel_of(kind, "scripts")
    except Exception as error:
        raise UsageError(
            f"the class {name} cannot be handed to the interpreters of a live cluster: {error}; "
            "put it into a module"
        ) from error


def pack(kind: Callable[..., Any]) -> bytes:
    """Pickles a class, or a factory of machines, for another interpreter."""
    return _parcel_of(kind).contents
