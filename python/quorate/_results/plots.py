"""The calls plot, faults and leaders. The core computes every series and interval."""

from __future__ import annotations

import json
import os
from typing import TYPE_CHECKING, Any

from quorate._bridge.ffi import Handle, Seconds, c_text, lib, library_text, shown, to_ns, warn
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from quorate._results.catalogue import Table
    from quorate._results.plot_axes import PlotAxes

Between = tuple[Seconds, Seconds]


class Plotted:
    """The base of everything that has a plot: clusters, histories, replays of captures."""

    def _plot_json(self, between: Between | None) -> str:
        """The core's plot."""
        raise NotImplementedError

    def _intervals(self, kind: str) -> Table:
        from quorate._results.catalogue import Intervals

        plot = json.loads(self._plot_json(None))
        return Intervals(plot[kind], kind, plot["missing"], plot.get("idle") if kind == "faults" else None)

    def plot(self, path: str | os.PathLike[str] | None = None, *, between: Between | None = None) -> PlotAxes:
        """Plots throughput and latency over time with matplotlib, by outcome. Each fault is a labelled band,
        and a strip shows which node leads.

        Returns the axes: a tuple of `throughput` and `latency`, and then `faults` and `leaders` if the run
        has any. It also has them by these names, and their `figure`. With a `path`, also saves the figure
        there, as PNG, SVG or PDF. `between` takes two times, and shows only that part of the run.
        """
        from quorate._results.plot_axes import draw

        if path is not None and os.path.splitext(path)[1].lower() not in (".png", ".svg", ".pdf"):
            raise ArgumentError(f"a plot is saved as .png, .svg or .pdf, not as {shown(path)}")
        axes = draw(json.loads(self._plot_json(between)))
        if path is not None:
            axes.figure.savefig(path, dpi=150)
        return axes

    def plot_svg(self, *, between: Between | None = None) -> str:
        """The same plot as SVG text. It needs no matplotlib."""
        return library_text(lib.qrt_plot_svg(c_text(self._plot_json(between))))

    def faults(self) -> Table:
        """The faults so far, in the order in which they began.

        Each row has fault ("crash"), says ("crash n3"), nodes, start, end, duration, ongoing and effect
        ("dropped 41 messages"). Times are seconds; an ongoing fault ends with the run. The faults of a
        history are the entries of its nemesis. A fault that never happened has no row, but is printed.
        """
        return self._intervals("faults")


class Led(Plotted):
    """The base of runs whose leaders are known."""

    def leaders(self) -> Table:
        """Which node led when. Each row has node, term, start, end, duration and ongoing; with shards also
        shard. A leader that is down or paused does not lead. Two rows overlap while a leader that is cut off
        has not noticed its successor.
        """
        return self._intervals("leaders")


def plot_of(handle: Handle, function: Any, between: Between | None) -> str:
    """Calls a function of the core that gives the plot of a handle."""
    if between is not None and (isinstance(between, str) or len(between) != 2):
        raise ArgumentError(f'`between` takes two times, such as (1, "2.5s"), not {between!r:.60}')
    text = handle.text(function, *map(to_ns, between or (0, 0)))
    warn()
    return text
