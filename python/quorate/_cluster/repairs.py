"""A cluster that asks a function of yours what to repair."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass
from typing import TYPE_CHECKING

from quorate._bridge.ffi import c_text, lib
from quorate._results.display import Report
from quorate.errors import NotFoundError, WrongTypeError

if TYPE_CHECKING:
    from quorate._bridge.ffi import Handle


@dataclass(frozen=True)
class RepairRequest(Report, kind="ill"):
    """A node that needs repair. `what` is "dead": a majority suspects it; or, of a leader, "slow", "losing"
    (messages) or "full" (its disk). `text` is the evidence."""

    node: int
    what: str
    runs: bool  # it does; else it crashed
    tried: bool  # it was restarted, and still suspected
    text: str


Ill = RepairRequest  # its name until 0.3.0
Repair = Callable[[RepairRequest], str | None]


def answer(handle: Handle, decide: Repair) -> None:
    """Asks `decide`, if the cluster has a question. Errors that it raises go to the caller of the cluster."""
    question = handle.json(lib.qrt_cluster_ill)
    node = question["node"]
    if not node:
        return
    try:
        act = decide(RepairRequest.from_report(question))
        if act is not None and not isinstance(act, str):
            raise WrongTypeError(f"repair= gives restart, replace, hand-over or None, not {act!r:.60}")
        _tell(handle, node, act or "none")
    except BaseException:
        _tell(handle, node, "none")  # so that it is asked again
        raise


def _tell(handle: Handle, node: int, act: str) -> None:
    with suppress(NotFoundError):  # live: it has healed meanwhile
        handle.call(lib.qrt_cluster_repair, node, c_text(act))
