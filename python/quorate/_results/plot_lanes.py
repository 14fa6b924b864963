"""Draws the lanes of a plot with matplotlib. core/src/report/plot/lanes.h describes their JSON.

The core gives pixels. In the Axes, x is in seconds, so that users can add their own lines and zoom.
"""

from __future__ import annotations

from collections.abc import Mapping
from functools import partial
from typing import Any

import numpy
from matplotlib import pyplot
from matplotlib.collections import PolyCollection
from matplotlib.colors import to_rgba
from matplotlib.font_manager import FontProperties, findfont, get_font
from matplotlib.patches import FancyArrowPatch
from matplotlib.transforms import Affine2D, Bbox, TransformedBbox

from quorate._results.look import colour
from quorate._results.plot_axes import literal
from quorate._results.plot_panels import OWN_TITLE, Strip

INCH, POINT = 100, 0.72  # pixels of an inch, and points of a pixel
MARKERS = {
    "circle": ("o", 9),
    "diamond": ("D", 8.5),
    "up": ("^", 10.5),
    "down": ("v", 9.5),
    "badge": ("o", 18),
}
MARGIN = Bbox([[-0.01, 0], [1.01, 1]])  # a mark at either end of the axis stays whole


def _through(known: Any, wanted: Any, values: Any) -> Any:
    """The function through these points. Outside them it continues with its average slope."""
    values = numpy.asarray(values, dtype=float)
    beyond = values - numpy.clip(values, known[0], known[-1])
    return numpy.interp(values, known, wanted) + beyond * (wanted[-1] - wanted[0]) / (known[-1] - known[0])


def _drawable(text: str) -> str:
    """Replaces the characters of a user's value that no font has, because matplotlib would warn of each."""
    if text.isascii():
        return text
    fonts = [get_font(findfont(FontProperties(family=[name]))) for name in pyplot.rcParams["font.family"]]
    return "".join(one if any(font.get_char_index(ord(one)) for font in fonts) else "?" for one in text)


def _line(ax: Any, line: Mapping[str, Any], times: Any) -> None:
    """Draws a message, or the wall of a partition."""
    heights = line["y"], line["to_y"]
    look: dict[str, Any] = {"color": line["fill"], "lw": 1.2 * POINT}
    if line["style"] == "arrow":
        look |= {"arrowstyle": "-|>", "mutation_scale": 10, "shrinkA": 0, "shrinkB": 0}
        ax.add_artist(FancyArrowPatch(*zip(times, heights, strict=True), **look, zorder=2))
    elif line["style"] == "lost":
        ax.plot(times, heights, marker="x", markevery=[1], ms=8 * POINT, mew=2 * POINT, **look)
    else:
        ax.plot(times, heights, dashes=(6, 3), **look)


class Sheet:
    """A figure of lanes."""

    def __init__(self, lanes: Mapping[str, Any]) -> None:
        self.lanes = lanes
        self.figure: Any = pyplot.figure(
            figsize=(lanes["width"] / INCH, lanes["height"] / INCH), layout="none"
        )
        self.times, places = zip(*lanes["knots"], strict=True)
        self.place, self.time = partial(_through, self.times, places), partial(_through, places, self.times)
        self.edges: dict[Any, tuple[float, float]] = {}

    def add_axes(self, upper: str, lower: str, kind: Any = Strip) -> Any:
        """Adds Axes between two edges of the layout."""
        lanes = self.lanes
        top, bottom, width, height = lanes[upper], lanes[lower], lanes["width"], lanes["height"]
        place = (
            lanes["left"] / width,
            1 - bottom / height,
            (lanes["right"] - lanes["left"]) / width,
            (bottom - top) / height,
        )
        ax = self.figure.add_axes(place, sharex=next(iter(self.edges), None), axes_class=kind)
        self.edges[ax] = (top, bottom)
        return ax

    def draw(self) -> None:
        """Fills the visible Axes, and writes the legend and the notes below them."""
        lanes = self.lanes
        shown = [ax for ax in self.edges if ax.get_visible()]
        last = shown[-1]
        if len(self.times) > 2:
            last.set_xscale("function", functions=(self.place, self.time))
        last.set_xticks(
            [float(self.time(x)) for x, _ in lanes["ticks"]], [text for _, text in lanes["ticks"]]
        )
        last.set_xlim(self.times[0], self.times[-1])
        for ax in shown:
            self._frame(ax, ax is last)
            self._shapes(ax, *self.edges[ax], self.time, transform=ax.transData, clip_on=True)
        pixels = Affine2D().scale(1 / lanes["width"], -1 / lanes["height"]).translate(0, 1)
        below = {"transform": pixels + self.figure.transFigure, "clip_on": False}
        self._shapes(last, lanes["bottom"], lanes["height"], numpy.asarray, **below)
        title = shown[0].set_title(literal(lanes["title"]), loc="left", fontsize=14 * POINT, pad=10 * POINT)
        title.set_gid(OWN_TITLE)

    def _frame(self, ax: Any, last: bool) -> None:
        top, bottom = self.edges[ax]
        rows = [row for row in self.lanes["rows"] if top <= row[0] < bottom]
        ax.set_yticks([y for y, _, _ in rows], [literal(name) for _, name, _ in rows])
        ax.set_ylim(bottom, top)
        ax.tick_params(axis="y", length=0, pad=9 * POINT)
        ax.tick_params(axis="x", labelsize=12 * POINT, labelbottom=last, bottom=last, color=colour("line"))
        for label, (_, _, bold) in zip(ax.get_yticklabels(), rows, strict=True):
            label.set(size=(13 if bold else 12) * POINT, color=colour("fg" if bold else "dim"))
            label.set_weight("bold" if bold else "normal")
        ax.grid(False)
        ax.grid(color=colour("soft"), axis="x")
        ax.set_axisbelow(True)
        ax.spines[:].set_visible(False)
        ax.spines["bottom"].set(visible=last, color=colour("line"))

    def _shapes(self, ax: Any, top: float, bottom: float, x_of: Any, **style: Any) -> None:
        """Draws what lies between two heights. The bars are one collection: single patches would be slow."""
        bars = [bar for bar in self.lanes["bars"] if bar["y"] < bottom and bar["y"] + bar["height"] > top]
        lefts, rights = x_of([bar["x"] for bar in bars]), x_of([bar["x"] + bar["width"] for bar in bars])
        sides = zip(lefts, rights, ((bar["y"], bar["y"] + bar["height"]) for bar in bars), strict=True)
        collection = PolyCollection(
            [[(left, y), (right, y), (right, low), (left, low)] for left, right, (y, low) in sides],
            facecolors=[to_rgba(bar["fill"], bar["opacity"]) for bar in bars],
            edgecolors=[bar["outline"] or "none" for bar in bars],
            linewidths=[bar.get("stroke", 1) * POINT for bar in bars],
            **style,
        )
        ax.add_collection(collection, autolim=False)
        for one in self.lanes["lines"]:
            if top <= one["y"] < bottom:
                _line(ax, one, x_of([one["x"], one["to_x"]]))
        alike: dict[tuple[str, str], list[Any]] = {}
        for mark in self.lanes["marks"]:
            if top <= mark["y"] < bottom:
                alike.setdefault((mark["shape"], mark["fill"]), []).append(mark)
        for (shape, fill), marks in alike.items():
            marker, size = MARKERS[shape]
            look = {"color": fill, "ms": size * POINT, "mec": colour("bg"), "mew": POINT}
            at = (x_of([mark["x"] for mark in marks]), [mark["y"] for mark in marks])
            (line,) = ax.plot(*at, marker, **look, **style)
            line.set_clip_box(TransformedBbox(MARGIN, ax.transAxes))
        for text in self.lanes["texts"]:
            if top <= text["y"] < bottom:
                look = {"fontsize": text["size"] * POINT, "color": text["fill"]}
                look["weight"] = "bold" if text.get("bold") else "normal"
                ax.text(float(x_of(text["x"])), text["y"], literal(_drawable(text["text"])), **look, **style)
