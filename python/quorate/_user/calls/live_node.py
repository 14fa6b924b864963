"""Runs a user's protocol or machine in a live cluster of processes, where each node is its own interpreter.

The cluster's process packs the class once (parcel.py). Each interpreter that it starts, at first and after
every crash, opens that parcel and becomes the node (`main`).

Handlers have the same limits as in the simulator, and print to the output of the cluster's process. If a node
cannot load the code, the cluster's constructor fails with the reason.
"""

from __future__ import annotations

import os
import pickle
import sys
import traceback
from collections.abc import Callable
from typing import Any

from quorate._bridge.ffi import encode, ffi, lib
from quorate._system.interpreter import OPTIMIZED, interpreter
from quorate._user.calls.callbacks import explain
from quorate._user.source.parcel import Parcel, parcel_of
from quorate.errors import UnsupportedError, UsageError

_CARGO = "/proc/self/fd/7"


class Launch:
    """What a cluster needs to start a node's interpreter: a command line, and the packed class."""

    def __init__(self, kind: Callable[..., Any]) -> None:
        if not sys.executable:
            raise UnsupportedError(
                "a live cluster of your own code starts Python for each node, but sys.executable is empty"
            )
        words = interpreter(__name__, "-u", *OPTIMIZED)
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


def _unpack() -> Any:
    with open(_CARGO, "rb") as file:
        parcel: Parcel = pickle.load(file)
    return parcel.open_whole()


def main() -> None:
    """Runs this interpreter as a node, until the cluster's process ends it."""
    from quorate._user.machines.machine import Machines
    from quorate._user.protocols.scripts import Scripts, is_script

    try:
        kind = _unpack()
        own = Scripts(kind) if is_script(kind) else Machines(kind)
        if isinstance(own, Machines):
            own.watched()
    except BaseException as error:
        lib.qrt_node_traceback(encode("".join(traceback.format_exception(error))))
        lib.qrt_node_fail(encode(explain("loading the class", error)))
        os._exit(1)
    own.apart = True
    os._exit((lib.qrt_node_main if isinstance(own, Scripts) else lib.qrt_node_machine)(own.struct))
