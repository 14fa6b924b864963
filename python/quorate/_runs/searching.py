"""The other side of the callbacks of a search: its progress, Ctrl-C, and your invariants."""

from __future__ import annotations

import json
from collections.abc import Callable, Mapping
from typing import Any, TypeVar

from quorate._bridge.ffi import encode, ffi, lib, library_text
from quorate._bridge.json import written
from quorate._user.callbacks import Callbacks
from quorate._bridge.progress import Progress

R = TypeVar("R")


class Watcher:
    """What C calls while it searches."""

    def __init__(self) -> None:
        self.callbacks = Callbacks()
        self.script = ffi.NULL
        self.progress = Progress("explore", unit=" states")
        self._handle = ffi.new_handle(self)
        self.struct = ffi.new("qrt_watcher *", [self._handle, lib.watcher_progress, lib.watcher_judge])

    def judge(self, invariant: int, numbers: list[int]) -> str:
        """How those nodes violate it, or "". Only protocols of your own have invariants."""
        raise NotImplementedError

    def report(self, text: str) -> dict[str, Any]:
        """What C has found."""
        return dict(json.loads(text))

    def search(self, spec: Mapping[str, Any], result_of: Callable[[dict[str, Any]], R]) -> R:
        """Searches. The KeyboardInterrupt of a Ctrl-C has what was found so far as its `result`."""
        given, report = encode(written(spec)), ""
        try:
            with self.progress, self.callbacks.called():
                report = library_text(lib.qrt_explore_script(self.script, given, self.struct))
        except KeyboardInterrupt as stop:
            if report and json.loads(report)["verdict"] != "violated":  # as by a handler that was cut short
                vars(stop)["result"] = so_far = result_of(self.report(report))
                stop.args = (str(so_far),)
            raise
        return result_of(self.report(report))


def _escaped(_: Any, error: BaseException, trace: Any) -> None:
    """Keeps what a callback raised until C has returned."""
    if trace is not None:
        ffi.from_handle(trace.tb_frame.f_locals["context"]).callbacks.interrupted = error


@ffi.def_extern(error=False, onerror=_escaped)  # type: ignore[untyped-decorator]
def watcher_progress(context: Any, distinct: int, depth: int) -> bool:
    watcher = ffi.from_handle(context)
    watcher.progress.update(distinct)
    return watcher.callbacks.interrupted is None


@ffi.def_extern(onerror=_escaped)  # type: ignore[untyped-decorator]
def watcher_judge(context: Any, invariant: int, nodes: Any, count: int, reply: Any) -> None:
    watcher = ffi.from_handle(context)
    if watcher.callbacks.interrupted is None and (why := watcher.judge(invariant, list(nodes[0:count]))):
        data = why.encode("utf-8", "replace")
        lib.qrt_reply_put(reply, data, len(data))
