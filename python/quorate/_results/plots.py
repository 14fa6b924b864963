"""The calls plot, faults and leaders. The core computes every series and interval."""

from __future__ import annotations

import io
import json
import os
from typing import TYPE_CHECKING, Any

from quorate._bridge.extras import need
from quorate._bridge.ffi import Handle, Seconds, c_text, lib, library_text, shown, to_ns, warn
from quorate._bridge.files import save_file
from quorate._bridge.progress import _notebook
from quorate._results.display import Picture
from quorate.errors import ArgumentError

if TYPE_CHECKING:
    from quorate._results.catalogue import Table
    from quorate._results.plot_axes import PlotAxes

Between = tuple[Seconds, Seconds]
TABLES: Between = (-1e-9, -1e-9)  # only the faults and leaders of the whole run


class Plotted:
    """The base of everything that has a plot: clusters, histories, replays of captures."""

    def _plot_json(self, between: Between | None) -> str:
        """The core's plot."""
        raise NotImplementedError

    def _intervals(self, kind: str) -> Table:
        from quorate._results.catalogue import Intervals

        plot = json.loads(self._plot_json(TABLES))
        return Intervals(plot[kind], kind, plot["missing"], plot.get("idle") if kind == "faults" else None)

    def plot(self, path: str | os.PathLike[str] | None = None, *, between: Between | None = None) -> PlotAxes:
        """Plots the run with matplotlib: its faults, and what its nodes did or what its clients saw.

        A run of fewer than 20 operations has a lane for each client and node. A node's lane shows its
        value if the clients use one key, and else its roles and states. Other runs, and histories, have
        throughput and latency over time, and the leaders. The operations of the whole run count, also with
        `between`: to get lanes, make fewer; `trace` draws the nodes of any run. A notebook without matplotlib
        shows the picture of :meth:`plot_svg`, which has no Axes and is saved only as .svg.

        Args:
            path: A .png, .svg or .pdf file in which to save the figure. None saves nothing.
            between: The start and end of the part to plot, in seconds. None plots the whole run.

        Returns:
            A named tuple of the Axes `throughput` and `latency`, followed by `faults` and `leaders` if the
            run has any. Its attribute `figure` is the whole figure. If the plot has lanes, their Axes are
            the attribute `lanes`, and `throughput` and `latency` are hidden.
        """
        from quorate._results.plot_axes import draw

        form = ".svg" if path is None else os.path.splitext(path)[1].lower()
        if form not in (".png", ".svg", ".pdf"):
            raise ArgumentError(f"a plot is saved as .png, .svg or .pdf, not as {shown(path)}")
        try:
            need("matplotlib")
        except ModuleNotFoundError as missing:
            if not _notebook() or form != ".svg":
                raise
            from quorate._results.plot_svg import show

            return show(self.plot_svg(between=between), path, missing)
        axes = draw(json.loads(self._plot_json(between)))
        if path is not None:
            axes.figure.savefig(picture := io.BytesIO(), format=form[1:], dpi=150)
            save_file(path, picture.getvalue())
        return axes

    def plot_svg(self, *, between: Between | None = None) -> str:
        """Returns the picture of :meth:`plot` as an SVG string. This call does not need matplotlib.

        Args:
            between: The start and end of the part to plot, in seconds. None plots the whole run.
        """
        return Picture(library_text(lib.qrt_plot_svg(c_text(self._plot_json(between)))))

    def faults(self) -> Table:
        """Lists the faults so far, in the order in which they began.

        In a history, the faults are the entries of the `nemesis` process. A planned fault that never happened
        has no row, but the printed table mentions it.

        Returns:
            One row for each fault. The columns are `fault` (such as "crash"), `says` (such as "crash n3"),
            `nodes`, `start`, `end`, `duration`, `ongoing` and `effect` (such as "dropped 41 messages"). Times
            are in seconds. For an ongoing fault, `end` is the end of the run.
        """
        return self._intervals("faults")


class Led(Plotted):
    """The base of runs whose leaders are known."""

    def leaders(self) -> Table:
        """Lists the periods in which each node was the leader.

        A node that is down or paused does not count as the leader. Two periods overlap while an isolated
        leader has not yet noticed its successor.

        Returns:
            One row for each period, with `node`, `term`, `start`, `end`, `duration` and `ongoing`. A cluster
            with shards adds the column `shard`.
        """
        return self._intervals("leaders")


def plot_of(handle: Handle, function: Any, between: Between | None) -> str:
    """Calls a function of the core that gives the plot of a handle."""
    if between is not None and (isinstance(between, str) or len(between) != 2):
        raise ArgumentError(f'`between` takes two times, such as (1, "2.5s"), not {between!r:.60}')
    text = handle.text(function, *map(to_ns, between or (0, 0)))
    warn()
    return text
