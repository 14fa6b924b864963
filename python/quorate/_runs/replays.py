"""Repeats failing runs, and replays captures."""

from __future__ import annotations

from collections.abc import Generator, Mapping
from contextlib import ExitStack
from pathlib import Path
from typing import TYPE_CHECKING, Any, cast, overload

from quorate._bridge.ffi import Handle, c_text, encode, file_text, lib, library_text, of_file, warn
from quorate._bridge.json import written
from quorate._bridge.keywords import OwnCode, spelled_out
from quorate._bridge.progress import Progress
from quorate._cluster.cluster import Cluster
from quorate._runs.campaigns import Run, own_runs, property_list
from quorate._runs.captures import CaptureReplay, capture_steps, is_capture
from quorate._user.hosting.recall import recalled
from quorate._user.source.saved_settings import applied
from quorate._user.source.unguarded import preserved
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from typing import Unpack

    from quorate._runs.user_runs import OwnRuns


@overload
def replay(
    run: Run,
    bug: None = None,
    record: None = None,
    **own: Unpack[OwnCode],
) -> Cluster: ...
@overload
def replay(run: str | Path, bug: str, record: int | None = None) -> CaptureReplay: ...
@overload
def replay(run: str | Path, bug: None, record: int) -> CaptureReplay: ...
@overload
def replay(run: str | Path, bug: None = None, *, record: int) -> CaptureReplay: ...
@overload
def replay(
    run: str | Path,
    bug: None = None,
    record: None = None,
    **own: Unpack[OwnCode],
) -> Cluster | Any: ...
@spelled_out(OwnCode)
def replay(
    run: str | Path | Run,
    bug: str | None = None,
    record: int | None = None,
    **own: Unpack[OwnCode],
) -> Cluster | CaptureReplay:
    """Repeats a saved simulated run exactly, or replays a capture (a recording of live nodes' inputs).

    A run file names the source files of a custom protocol, state machine or property. The code is loaded from
    these files, with a warning if a file has changed. The run file also records the specification, such as
    the invariants. If you pass an argument such as `protocol`, `properties` or `invariants`, the replay uses
    it instead of what the run file names.

    If the code is unchanged, the module and class variables that it reads get the values that were saved with
    the run (docs/reference/own-protocols.md). A script is loaded only up to its first experiment after that
    code.

    The call raises FailedError if the trace hash differs from the hash in the run file. A run of another
    release may differ, which gives a warning.

    Args:
        run: A saved run, as a path, a JSON string or a dict. For a capture, pass the directory that the
            cluster's option `capture` named.
        bug: For a capture, the name of a published bug to inject during the replay.
        record: For a capture, the number of final events to keep in the result's `trace`. None means 20,000.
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
        For a saved run, the cluster at the end of the run. For a capture, a :class:`~quorate.CaptureReplay`
        that reports any difference from the recording.

    Raises:
        ParseError: The run file is malformed.
        NewerError: The file has the format of a newer version of Quorate.
        CorruptError: The capture is damaged.
        NotFoundError: The run's custom code cannot be found.
    """
    return Progress("replay").through(file_steps(run, bug, record, **own))


def file_steps(
    run: str | Path | Run, bug: str | None, record: int | None, slice_ns: int = -1, **own: Unpack[OwnCode]
) -> Generator[None, None, Cluster | CaptureReplay]:
    """Like :func:`replay`, in slices of `slice_ns`."""
    if is_capture(run):
        for name in (name for name, given in own.items() if given is not None):
            raise ArgumentError(f"{name}= is for run files: a capture is checked by its protocol's checkers")
        return (yield from capture_steps(cast("str | Path", run), bug, record, slice_ns))
    handle, runs = replay_begun(run, bug, record, **own)
    try:
        with handle.held():
            handle.call(lib.qrt_slice, slice_ns)
            cluster = yield from replay_steps(handle, runs)
            handle.call(lib.qrt_slice, -1)
    except BaseException:
        handle.abandon()  # its nodes may be programs
        raise
    return cluster


def replay_steps(handle: Handle, own: OwnRuns | None) -> Generator[None, None, Cluster]:
    """Runs a replay to its end, and yields after each slice."""
    while not own and handle.more(lib.qrt_cluster_replay_run):
        yield
    cluster = (yield from own.steps(handle)).cluster if own else Cluster._from_handle(handle)
    warn()
    return cluster


def with_environment(text: str, env: Mapping[str, str] | None) -> str:
    """The text of a run whose program has these variables."""
    return library_text(lib.qrt_run_with_environment(c_text(text), encode(written(env)))) if env else text


def replay_begun(
    run: str | Path | Run,
    bug: str | None = None,
    record: int | None = None,
    env: Mapping[str, str] | None = None,
    **code: Any,
) -> tuple[Handle, OwnRuns | None]:
    """Opens a run file for a replay, without running it. Also returns the object that calls
    user code in it.
    """
    if bug is not None:
        raise ArgumentError("bug= is for captures: a run file has its own mistake")
    if record is not None:
        raise ArgumentError("record= is for captures: a run file has its own setting")
    beside = None
    if isinstance(run, Mapping):
        text = written(run)
    elif isinstance(run, str) and run.lstrip().startswith("{"):
        text = run
    else:
        text, beside = file_text(run), Path(run).resolve().parent
    with ExitStack() as contexts:
        if beside:
            contexts.enter_context(of_file(str(run)))
            contexts.enter_context(preserved(Path(str(run)).resolve()))
        if code.get("properties") is not None:
            code["properties"] = property_list(code["properties"])
        text, kind, judges, machine, settings = recalled(with_environment(text, env), beside, code)
        with applied(settings):
            own = own_runs(kind, judges, machine)
        if own:
            own.restore(settings)
            replayer = own.choose(lib.qrt_cluster_replay_script, lib.qrt_cluster_replay_machine)
            return own.make(*replayer, c_text(text)), own
        return Handle.make("cluster", lib.qrt_cluster_free, lib.qrt_cluster_replay, c_text(text)), None
