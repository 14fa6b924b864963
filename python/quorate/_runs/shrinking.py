"""Makes a failing run smaller."""

from __future__ import annotations

from collections.abc import Callable, Generator, Iterable, Iterator
from contextlib import closing, suppress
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
    from typing import Unpack

    from quorate._bridge.ffi import Handle
    from quorate._runs.user_runs import OwnRuns


__all__ = ["shrink"]
Watch = Callable[[int, str], None]  # gets the number of runs so far, and a line about the progress


@spelled_out(OwnCode)
def shrink(
    run: str | Path | Run,
    keep: str | None = None,
    *,
    seconds: Seconds | None = None,
    **own: Unpack[OwnCode],
) -> Run:
    """Reduces a failing run to a smaller run with the same failure.

    Shrinking removes faults from the plan, and makes the remaining faults shorter and simpler (delta
    debugging; Zeller and Hildebrandt 2002). It also tries fewer clients, keys, operations, nodes and options,
    and other seeds that fail sooner. It loads custom code as :func:`~quorate.replay` does, and raises the
    same errors for an unreadable file.

    A custom protocol's run becomes a short list of deliveries, timers, requests and crashes, which stays
    within the fault model and ends at the violation (docs/reference/campaigns.md).

    Args:
        run: The failing run, as a path, a JSON string or a dict.
        keep: The name of the property that must stay violated. None selects the property that the run's
            injected bug is known to violate, or else the first violated property.
        seconds: The real time after which the smallest run so far is returned, in seconds. 0 sets no limit.
            None means 60 for a :class:`~quorate.Program`, and otherwise no limit.
        protocol: The class of the run's custom protocol. None loads the class that the run file names.
        properties: The run's custom properties. None loads the functions that the run file names.
        machine: The run's custom state machine. None loads the class that the run file names.
        env: For a program or a server, the environment variables whose values the run file hides.
        invariants: Functions of the nodes that must be true in every state (docs/guides/specification.md).
        eventually: Functions of the nodes that must become true after the last fault, and stay true.
        sometimes: Functions of the nodes that should be true in at least one state. A function that is never
            true gives a warning.
        must_reach: Functions of the nodes that must be true in at least one state. A function that is never
            true is reported as missed.
        steps: Rules for how a node's state may change, such as "a term never decreases". Each rule is a
            function ``f(before, after)`` that gets the nodes as they were before and after a handler ran, and
            returns True if that change is allowed.
        leads_to: Pairs of functions of the nodes. Whenever the first function is true, the second must be
            true then or later.
        settle: The time that `eventually` and `leads_to` have to become true, in seconds. None keeps the
            run's saved value.

    Returns:
        The smaller run, as a dict for :func:`~quorate.replay`. Its entry "shrunk" holds statistics. There,
        `from` and `to` are the plan's length before and after shrinking, and `events` has the number of
        events up to the violation before and after shrinking. `tries` counts the runs that were tried, and
        `kept` names the property. `spent` is present if the time limit was reached, and `note` if nodes were
        removed. For a custom protocol, `steps` counts the steps, and `advice` says why a run stays long.

    Raises:
        ArgumentError: The run does not violate the property `keep`.
        KeyboardInterrupt: After Ctrl-C. Its `result` is the smallest run so far, once trials have begun.
    """
    return shrink_watched(run, keep, seconds=seconds, **own)


def shrink_watched(
    run: str | Path | Run,
    keep: str | None,
    log: Watch | None = None,
    *,
    seconds: Seconds | None,
    **own: Unpack[OwnCode],
) -> Run:
    """Like :func:`shrink`. With `log`, progress shows at once, and `log` gets it too."""
    progress = Progress("shrink", unit=" runs", patient=not log)

    def watch(runs: int, line: str) -> None:
        progress.text = line
        if log:
            log(runs, line)

    return progress.through(shrink_steps(run, keep, seconds=seconds, watch=watch, **own))


def shrink_steps(
    run: str | Path | Run,
    keep: str | None = None,
    slice_ns: int = -1,
    *,
    seconds: Seconds | None = None,
    watch: Watch = lambda runs, line: None,
    **given: Unpack[OwnCode],
) -> Generator[int, None, Run]:
    """Like :func:`shrink`, in slices of `slice_ns`. After each slice it yields the number of runs so far."""
    if is_capture(run):
        raise ArgumentError("a capture cannot be shrunk: a live run cannot be repeated with a smaller plan")
    handle, own = replay_begun(run, **given)
    handle.call(lib.qrt_slice, slice_ns)

    def watched(slices: Iterable[int]) -> Iterator[int]:
        for runs in slices:
            watch(runs, handle.text(lib.qrt_cluster_shrink_progress))
            yield runs

    with handle.held():
        yield from watched(0 for _ in replay_steps(handle, own))
        handle.call(lib.qrt_cluster_shrink_keep, ffi.NULL if keep is None else c_text(keep))
        if seconds is not None:
            handle.call(lib.qrt_cluster_shrink_budget, to_seconds(seconds))
        try:
            yield from watched(_trials(handle, own))
        except KeyboardInterrupt as stop:
            vars(stop)["result"] = _stopped(handle, own)
            stop.args = ("shrinking was interrupted; this exception's `result` is the smallest run so far",)
            raise
        small: Run = handle.json(lib.qrt_cluster_shrunk)
    return small


def _trials(handle: Handle, own: OwnRuns | None) -> Iterator[int]:
    """Runs all trials. After each slice it yields their number so far."""
    tries = ffi.new("uint64_t *")
    while own and (trial := own.next(handle, lib.qrt_cluster_shrink_next)):
        with closing(trial):
            for _ in own.steps(trial):
                yield int(tries[0])
            handle.call(lib.qrt_cluster_shrink_enter, trial.pointer)
        tries[0] += 1
    while not own and handle.more(lib.qrt_cluster_shrink, tries, ffi.NULL):
        yield int(tries[0])


def _stopped(handle: Handle, own: OwnRuns | None) -> Run:
    """The smallest run so far. It may need two more trials, which a second Ctrl-C skips."""
    with suppress(KeyboardInterrupt):
        handle.call(lib.qrt_cluster_shrink_stop)
        for _ in _trials(handle, own):
            pass
    small: Run = handle.json(lib.qrt_cluster_shrunk)
    return small
