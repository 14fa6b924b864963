"""The plot of a run in a notebook that has no matplotlib."""

from __future__ import annotations

import os
from pathlib import Path
from typing import Any, NoReturn

from quorate._bridge.files import save_file
from quorate._results.plot_axes import PlotAxes


class NoAxes(PlotAxes):
    """The result of such a plot. Any use of its Axes says how to get matplotlib."""

    _missing: ModuleNotFoundError

    def _refuse(self, *_: object) -> NoReturn:
        raise self._missing.with_traceback(None)

    figure = throughput = latency = faults = leaders = lanes = property(_refuse)
    __iter__ = __getitem__ = _refuse

    def __repr__(self) -> str:
        return "<PlotAxes: none, because matplotlib is missing>"

    def _ipython_display_(self) -> None:
        """The notebook has the picture already."""


def show(svg: str, path: str | os.PathLike[str] | None, missing: ModuleNotFoundError) -> NoAxes:
    """Shows the picture now, so that the call need not be the last line of its cell."""
    from IPython import display as notebook

    if path is not None:
        save_file(Path(path), svg)
    display: Any = notebook.display
    display({"image/svg+xml": svg, "text/plain": "<plot of the run>"}, raw=True)
    axes = NoAxes()
    axes._missing = missing
    return axes
