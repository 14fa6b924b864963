"""Every function of the C interface with NULL, zero and the largest numbers: refused, and the process lives.

Found by introspection of the declarations that cffi has compiled; each function in a child process of its
own, and in the long form each call.
"""

from __future__ import annotations

import os
import signal
from collections.abc import Callable
from typing import Any

import pytest
from quorate._bridge.ffi import ffi, lib
from sizes import LONG_FORM

FUNCTIONS = sorted(name for name in dir(lib) if name.startswith("qrt_") and callable(getattr(lib, name)))
NOT_CALLED = {"qrt_node_main"}  # makes the process a node
ENDLESS = {"qrt_cluster_step"}  # that many events would take for ever
PATIENCE = 300  # seconds
LARGEST = {"uint8_t": 2**8 - 1, "uint16_t": 2**16 - 1, "uint32_t": 2**32 - 1, "int": 2**31 - 1}
MADE_FROM = {
    "qrt_cluster": (b"raft", ffi.NULL, 0, ffi.NULL),
    "qrt_campaign": (b'{"seeds": 1}',),
    "qrt_ring": (ffi.NULL, 0),
    "qrt_detector": (b"phi", ffi.NULL, 0),
    "qrt_bench": (b"schedule/64",),
}


def _made(kind: str, function: Callable[..., int], *args: Any) -> Any:
    place = ffi.new(f"{kind} **")
    assert function(place, *args) == 0
    return place[0]


def handle(kind: str) -> Any:
    """A new handle of a kind that a call may take."""
    if kind in ("qrt_trace", "qrt_history"):
        of_cluster = lib.qrt_cluster_trace if kind == "qrt_trace" else lib.qrt_cluster_history
        return _made(kind, lambda place: of_cluster(handle("qrt_cluster"), place))
    return _made(kind, getattr(lib, f"{kind}_new"), *MADE_FROM[kind])


def _least(kind: Any) -> Any:
    return ffi.NULL if kind.kind in ("pointer", "function") else 0


def _most(kind: Any) -> Any:
    if kind.kind in ("pointer", "function"):
        return ffi.NULL
    if kind.cname in ("_Bool", "bool"):
        return True
    if kind.cname == "double":
        return float("nan")
    return LARGEST.get(kind.cname, 2**31 - 1 if kind.kind == "enum" else 2**63 - 1)


def ending(name: str, tries: list[tuple[Callable[[Any], Any], bool]]) -> int:
    """The exit code of a child process that calls the function for each try: numbers, and whether with a
    handle.
    """
    kinds = ffi.typeof(getattr(lib, name)).args
    child = os.fork()
    if child == 0:
        signal.alarm(PATIENCE)
        try:
            for number, with_handle in tries:
                given = [number(kind) for kind in kinds]
                if with_handle:
                    given[0] = handle(_handle_of(name))
                getattr(lib, name)(*given)
            os._exit(0)
        finally:  # after an exception the child must not go on with the tests
            os._exit(1)
    return os.waitstatus_to_exitcode(os.waitpid(child, 0)[1])


def _handle_of(name: str) -> str:
    """The kind of handle that its first argument points to, or ""."""
    kinds = ffi.typeof(getattr(lib, name)).args
    first = kinds[0].cname.replace("const ", "").replace("struct ", "").removesuffix(" *") if kinds else ""
    known = ("cluster", "trace", "history", "campaign", "ring", "detector", "bench")
    return first if first in {f"qrt_{kind}" for kind in known} else ""


@pytest.mark.slow(but=["qrt_bench_free"])
@pytest.mark.parametrize("name", [name for name in FUNCTIONS if name not in NOT_CALLED])
def test_null_and_numbers_without_sense_are_refused(name: str) -> None:
    """Zero and the largest number, without a handle and with a valid one."""
    only_pointers = all(kind.kind in ("pointer", "function") for kind in ffi.typeof(getattr(lib, name)).args)
    numbers = (_least,) if only_pointers else (_least, _most)
    tries = [(number, False) for number in numbers]
    if _handle_of(name):
        tries += [(number, True) for number in numbers]
    if name in ENDLESS:
        tries.remove((_most, True))
    for some in [[one] for one in tries] if LONG_FORM else [tries]:
        assert ending(name, some) == 0, {(n.__name__, h): ending(name, [(n, h)]) for n, h in some}
