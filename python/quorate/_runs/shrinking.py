"""Makes a failing run smaller."""

from __future__ import annotations

from collections.abc import Callable, Generator
from pathlib import Path
from typing import TYPE_CHECKING

from quorate._bridge.ffi import Seconds, c_text, ffi, lib, to_seconds
from quorate._bridge.keywords import OwnCode, spelled_out
from quorate._bridge.progress import Progress
from quorate._runs.campaigns import Run
from quorate._runs.captures import is_capture
from quorate._runs.replays import replay_begun, replay_steps
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from typing_extensions import Unpack


__all__ = ["shrink"]


@spelled_out(OwnCode)
def shrink(
    run: str | Path | Run,
    keep: str | None = None,
    *,
    seconds: Seconds | None = None,
    **own: Unpack[OwnCode],
) -> Run:
    """Finds a smaller run with the same failure, as data for :func:`quorate.replay`.

    `run` is a failing run's file, its data, or its JSON text. Directives of its plan are dropped, and the
    others made shorter and simpler (delta debugging; Zeller and Hildebrandt 2002). There are fewer clients,
    keys, operations, nodes and options, and another seed if it fails sooner. The property `keep` stays
    violated: by default the one that the run's mistake is known for, otherwise the first violated one.
    ``result["shrunk"]`` has the numbers of directives before (`from`) and after (`to`), the `tries`, the
    property that was `kept`, and the numbers of `events` up to its violation, before and after. Finds or
    takes your own code as :func:`quorate.replay` does. After `seconds` it returns the smallest run so far,
    with `spent` in ``result["shrunk"]``; 0 is no limit, which is the default except for a Program (60).

    Raises ArgumentError if the run does not violate `keep`; ParseError, NewerError or CorruptError as
    `replay` does.
    """
    return Progress("shrink", unit=" runs").through(shrink_steps(run, keep, seconds=seconds, **own))


def shrink_steps(
    run: str | Path | Run,
    keep: str | None = None,
    slice_ns: int = -1,
    *,
    seconds: Seconds | None = None,
    watch: Callable[[int, int], None] = lambda runs, faults: None,
    **given: Unpack[OwnCode],
) -> Generator[int, None, Run]:
    """Like :func:`shrink`, in slices of `slice_ns`. After each slice it yields the number of runs so far.
    Unless the runs call your own code, `watch` also gets the number of faults that are left.
    """
    if is_capture(run):
        raise ArgumentError("a capture cannot be shrunk: a live run cannot be repeated with a smaller plan")
    handle, own = replay_begun(run, **given)
    handle.call(lib.qrt_slice, slice_ns)
    with handle.held():
        for _ in replay_steps(handle, own):
            yield 0
        if keep is not None:
            handle.call(lib.qrt_cluster_shrink_keep, c_text(keep))
        if seconds is not None:
            handle.call(lib.qrt_cluster_shrink_budget, to_seconds(seconds))
        tries, faults = ffi.new("uint64_t *"), ffi.new("uint64_t *")
        while own and (trial := own.next(handle, lib.qrt_cluster_shrink_next)):
            for _ in own.steps(trial):
                yield int(tries[0])
            handle.call(lib.qrt_cluster_shrink_enter, trial.pointer)
            trial.close()
            tries[0] += 1
        while not own and handle.more(lib.qrt_cluster_shrink, tries, faults):
            watch(tries[0], faults[0])
            yield int(tries[0])
        small: Run = handle.json(lib.qrt_cluster_shrunk)
    return small
