"""The interpreter of a live node: it opens the parcel of source/launch.py, and becomes the node.

Handlers have the same limits as in the simulator, and print to the output of the cluster's process. If a node
cannot load the code, the cluster's constructor fails with the reason.
"""

import os
import pickle
import traceback
from typing import Any

from quorate._bridge.ffi import encode, lib
from quorate._user.calls.callbacks import explain
from quorate._user.hosting.scripts import Scripts, is_script
from quorate._user.machines.machine import Machines
from quorate._user.source.parcel import Parcel

_CARGO = "/proc/self/fd/7"


def _unpack() -> Any:
    with open(_CARGO, "rb") as file:
        parcel: Parcel = pickle.load(file)
    return parcel.open_whole()


def main() -> None:
    """Runs this interpreter as a node, until the cluster's process ends it."""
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
