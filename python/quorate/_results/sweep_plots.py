"""Draws the medians or means of a sweep with matplotlib.

Numbers, times and sizes stand at their true places, joined by lines. Names stand side by side, as points. A
setting without a value keeps its place, and is marked. So is one with a violation.
"""

from __future__ import annotations

from collections.abc import Mapping
from copy import copy
from itertools import product
from typing import TYPE_CHECKING, Any
from weakref import WeakKeyDictionary

import numpy as np
from matplotlib.text import Annotation
from matplotlib.ticker import AutoLocator, FuncFormatter, ScalarFormatter
from matplotlib.transforms import Bbox

from quorate._results.catalogue import options, protocols
from quorate._results.display import counted, report_text
from quorate._results.look import hues
from quorate._results.plot_axes import literal

if TYPE_CHECKING:
    from quorate._runs.sweeps import SweepResult

LOGARITHMIC = 100  # an axis is, if its largest value is so many times its smallest
LETTERS = 64  # of labels that fit side by side on an axis
WIDE = 4.5  # the inches of such an axis; a narrower one holds fewer
ROW = 0.07  # the height of a row of marks above the data, as a share of the axes
SIDE_BY_SIDE = 0.4  # the width that the points of one name share
MARKERS = "osDvPX"  # one for each round of colours
VIOLATED = "a property is violated"
CORNERS = [(x, y * far) for far in (1, 3, 5) for y in (1, -1) for x in (1, -1)]  # for the label of a point

# What earlier sweeps have drawn on an Axes: the label of each place on its x axis.
_ticks: WeakKeyDictionary[Any, dict[float, str]] = WeakKeyDictionary()
_titles: WeakKeyDictionary[Any, list[str]] = WeakKeyDictionary()  # likewise, the lines of its title


class Scale:
    """Where the values of one axis of a sweep stand."""

    def __init__(self, axis: Mapping[str, Any]) -> None:
        self.name, self.labels = axis["name"], [literal(text) for text in axis["values"]]
        self.numeric, self.unit = "numbers" in axis, axis.get("unit", "")
        self._place(axis.get("numbers", range(len(self.labels))))

    def _place(self, places: Any) -> None:
        self.places = np.array(places, dtype=float)
        self.order = np.argsort(self.places, kind="stable")
        self.logarithmic = 0 < LOGARITHMIC * self.places.min() <= self.places.max()

    def join(self, ax: Any) -> Scale:
        """Puts new names after those of earlier sweeps on these axes. Returns the scale of all together."""
        ticks = _ticks.get(ax, {}) if ax.has_data() else {}
        if ticks and not self.numeric:
            places = {label: place for place, label in ticks.items()}
            self._place([places.setdefault(label, max(places.values()) + 1) for label in self.labels])
        _ticks[ax] = ticks = ticks | dict(zip(self.places, self.labels, strict=True))
        joined = copy(self)
        joined.labels = list(ticks.values())
        joined._place(list(ticks))
        return joined

    def _drawn(self) -> Any:
        """The places in ascending order, in proportion to their distances on paper."""
        return np.log(self.places[self.order]) if self.logarithmic else self.places[self.order]

    def edges(self) -> Any:
        """The borders of a cell around each place, in ascending order."""
        drawn = self._drawn()
        halves = np.diff(drawn) / 2 if len(drawn) > 1 else [abs(drawn[0]) / 2 or 0.5]
        edges = np.array([drawn[0] - halves[0], *(drawn[:-1] + halves), drawn[-1] + halves[-1]])
        return np.exp(edges) if self.logarithmic else edges

    def label(self, axis: Any) -> None:
        """Gives an axis of matplotlib this scale. Its ticks are the values, unless numbers would collide."""
        if self.logarithmic:
            axis.axes.set(**{f"{axis.axis_name}scale": "log"})
        elif axis.get_scale() == "linear":  # forget the ticks of an earlier sweep
            axis.set(major_locator=AutoLocator(), major_formatter=ScalarFormatter())
        drawn, across = self._drawn(), axis.axis_name == "x"
        inches = axis.axes.bbox.width / axis.axes.figure.dpi
        room = ((max(map(len, self.labels)) + 1) * max(1, WIDE / inches) if across else 3) / LETTERS
        crowded = any(np.diff(drawn) < room * (np.ptp(drawn) + (not self.numeric)))
        own_ticks = not (crowded and self.numeric)
        if own_ticks:
            slant = {"rotation": 25, "ha": "right", "rotation_mode": "anchor"} if crowded and across else {}
            axis.set_ticks(self.places, self.labels, **slant)
            axis.set_ticks([], minor=True)
        bare = not own_ticks or any(text[-1:].isdigit() for text in self.labels)
        unit = self.unit or _unit_of(self.name)
        notes = [unit] * bool(unit and bare) + ["logarithmic"] * bool(self.logarithmic)
        axis.set_label_text(literal(f"{self.name} ({', '.join(notes)})" if notes else self.name))


def _unit_of(axis: str) -> str:
    units = {"workload.rate": "ops/s", "workload.think": "s", "workload.timeout": "s"}
    units |= {row["name"]: row["unit"] for one in protocols() for row in options(one["name"])}
    return units.get(axis, "")


def _label_measure(axis: Any, result: SweepResult, name: str) -> None:
    """Names a measure with its unit, which is not known for your own function. Shares are as in the table."""
    label = name if name in result.report["own"] else report_text("measure", name)
    if name not in result.report["own"] and "(share)" in label:
        label = label.replace("(share)", "(%)")
        axis.set_major_formatter(FuncFormatter(_percent))
    axis.set_label_text(literal(label))


def _percent(share: float, _place: int) -> str:
    """An axis may have room beyond 100 %, for marks."""
    return f"{round(100 * share, 10) + 0:.12g}" if share < 1 + 1e-12 else ""


def _by_point(result: SweepResult, values: list[Any]) -> Any:
    return np.array(values).reshape([len(values) for values in result.over.values()])


def _runs(point: Mapping[str, Any], *names: str | None) -> int | None:
    """How many runs of a setting had something to measure, for the rarest of these measures."""
    omitted = max(point.get("omitted", {}).get(name, 0) for name in names)
    return int(point["runs"] - omitted) if "runs" in point else None


def _marks(result: SweepResult, *names: str | None) -> Any:
    """For each setting, what it means if it has no value of these measures."""
    needs_all = result.statistic == "mean" or "difference" in result.report

    def mark(point: Mapping[str, Any]) -> str:
        lacking = max(point.get("lacking", {}).get(name, 0) for name in names)
        runs = _runs(point, *names)
        if point.get("missing") or runs == 0:
            return "not run" if point.get("missing") else "n/a"
        return "not always" if needs_all and 0 < lacking < (runs or 0) else "never"

    return _by_point(result, [mark(point) for point in result.report["points"]])


def _violated(result: SweepResult) -> Any:
    """For each setting, whether one of its runs violates a property."""
    return _by_point(result, [bool(point.get("violated")) for point in result.report["points"]])


def _values(result: SweepResult, name: str) -> Any:
    return result._grid(name, result.statistic, 0)


def draw_points(result: SweepResult, ax: Any, name: str, against: str | None, called: str | None) -> None:
    """See :meth:`quorate.SweepResult.plot`."""
    *others, scale = map(Scale, result.report["over"])
    shared, joined = bool(ax.lines), scale.join(ax)
    middle, (low, high), marks = _values(result, name), result.interval(name), _marks(result, name, against)
    known = [x for x in np.ravel([middle, low, high]) if np.isfinite(x)]
    bottom, top = 1.1 * min([0, *known]), 1.1 * max([0, *known]) or 1
    if name.rpartition(".")[2] == "availability" and known and "difference" not in result.report:
        bottom, top = min(known), max([1, *known])  # from 0, all nines would look the same
        bottom = bottom if bottom < top else 0.99
    choices = list(product(*(range(len(other.labels)) for other in others)))
    rows = 0  # of marks
    labelled = bool(against) and not (others and scale.name in ("workload.clients", "workload.rate"))
    for number, chosen in enumerate(choices):
        at: Any = (*chosen, scale.order)
        places = _values(result, against)[at] if against else scale.places[scale.order]
        if not against and not scale.numeric:
            places = places + SIDE_BY_SIDE * ((number + 0.5) / len(choices) - 0.5)
        settings = [f"{literal(o.name)} {o.labels[i]}" for o, i in zip(others, chosen, strict=True)]
        label = ", ".join([literal(called), *settings] if called else settings)
        label = label or ("" if scale.name == "protocol" else _subject(result))
        label += f"{', ' * bool(label)}by {literal(scale.name)}" if labelled else ""
        marker = MARKERS[len(ax.lines) // len(hues()) % len(MARKERS)]
        [line] = ax.plot(places, middle[at], f"{marker}-" if scale.numeric else marker, label=label, zorder=3)
        absent, colour = ~np.isfinite(places + middle[at]), line.get_color()
        _interval(ax, places, np.where(absent, np.nan, low[at]), high[at], top, scale.numeric, colour)
        names = np.array(scale.labels)[scale.order]
        crossed = _violated(result)[at] & ~absent
        if crossed.any():
            _cross(ax, places[crossed], middle[at][crossed])
        if labelled:
            for text, *point in zip(names[~absent], places[~absent], middle[at][~absent], strict=True):
                ax.annotate(
                    text, point, xytext=(5, 5), textcoords="offset points", color=colour, size="small"
                )
        if absent.any():
            rows += 1
            style = {"y": 1 - ROW * (rows - 0.3), "va": "center", "color": colour}
            if against:  # such a setting has no place on either axis
                text = f"{marks[at][absent][0]}: {literal(scale.name)} {', '.join(names[absent])}"
                ax.text(0.02, s=text, size="small", transform=ax.transAxes, **style)
            for place, mark in () if against else zip(places[absent], marks[at][absent], strict=True):
                ax.text(place, s=mark, ha="center", transform=ax.get_xaxis_transform(), **style)
    if against:
        _label_measure(ax.xaxis, result, against)
    else:
        joined.label(ax.xaxis)
        ax.update_datalim([(x, 0) for x in (scale.places if scale.numeric else scale.edges())], updatey=False)
        ax.set_xmargin(0.07 if scale.numeric else 0)
    _fit(ax, bottom, bottom + (top - bottom) / max(1 - ROW * rows, 0.3))
    _label_measure(ax.yaxis, result, name)
    if "difference" in result.report:
        ax.axhline(0, color="grey", linewidth=0.8, zorder=1)
    title = _title(result, name, against) + ", 95 % intervals" * bool(np.isfinite(low).any())
    earlier = _titles.get(ax, []) if shared else []
    _titles[ax] = list(dict.fromkeys([*earlier, *title.splitlines()]))
    ax.set_title("\n".join(_titles[ax]), fontsize="medium")
    if others or called or labelled or (shared and label) or _violated(result).any():
        ax.legend(fontsize="small")
    if against:
        _part_labels(ax)


def _cross(ax: Any, x: Any, y: Any) -> None:
    named = VIOLATED in ax.get_legend_handles_labels()[1]
    ax.scatter(x, y, s=110, marker="x", color="red", zorder=4, label="" if named else VIOLATED)


def _part_labels(ax: Any) -> None:
    """Moves the label of each point to a corner inside the axes, where it covers no label or point."""
    ax.figure.draw_without_rendering()
    frame, texts = ax.get_window_extent(), [one for one in ax.texts if isinstance(one, Annotation)]
    taken = [Bbox([ax.transData.transform(text.xy)] * 2).padded(3 * ax.figure.dpi / 72) for text in texts]
    for text in texts:
        for x, y in [*CORNERS, CORNERS[0]]:
            text.set(
                position=(4 * x, 4 * y), ha="left" if x > 0 else "right", va="bottom" if y > 0 else "top"
            )
            box = text.get_window_extent()
            if frame.contains(*box.min) and frame.contains(*box.max) and not box.count_overlaps(taken):
                break
        taken.append(box)


def _fit(ax: Any, bottom: float, top: float) -> None:
    """Widens the y axis to these values. What the axes showed before stays visible."""
    ax.update_datalim([(0, bottom), (0, top)], updatex=False)
    ax.autoscale_view()


def _interval(ax: Any, places: Any, low: Any, high: Any, top: float, joined: bool, colour: str) -> None:
    """An interval whose upper end is "never" ends in an arrow."""
    endless = np.isfinite(low) & np.isnan(high)
    high = np.where(endless, top, high)
    if joined:
        ax.fill_between(places, low, high, alpha=0.2, color=colour, linewidth=0)
    ax.vlines(places, low, high, color=colour, alpha=0.3 if joined else 1)
    if endless.any():
        ax.scatter(places[endless], high[endless], marker="^", color=colour)


def _subject(result: SweepResult) -> str:
    pair = result.report.get("difference")
    return literal(f"{pair['value']} minus {pair['baseline']}" if pair else result.report["protocol"])


def _title(result: SweepResult, *names: str | None) -> str:
    """Each line fits the column of a paper."""
    seeds = f"{result.statistic} of {len(result.seeds)} seeds" if len(result.seeds) > 1 else "one seed"
    points = [point for point in result.report["points"] if not point.get("missing")]
    if any(name in point.get("omitted", {}) for point in points for name in names):
        counts = sorted({_runs(point, *names) or 0 for point in points} - {0}) or [0]
        fewest = f"{counts[0]} to " if counts[1:] else ""
        seeds = f"{result.statistic} of {fewest}{counted(counts[-1], 'seed')}"
    return f"{_subject(result)}\n{seeds}" if "difference" in result.report else seeds


def draw_heatmap(result: SweepResult, ax: Any, name: str) -> None:
    """See :meth:`quorate.SweepResult.heatmap`."""
    rows, columns = map(Scale, result.report["over"])
    middle, marks = _values(result, name), _marks(result, name)
    cells = ax.pcolormesh(columns.edges(), rows.edges(), middle[np.ix_(rows.order, columns.order)])
    for row, column in np.argwhere(np.isnan(middle)):
        ax.text(columns.places[column], rows.places[row], marks[row, column], ha="center", va="center")
    row, column = np.nonzero(_violated(result))
    if len(row):
        _cross(ax, columns.places[column], rows.places[row])
    columns.label(ax.xaxis)
    rows.label(ax.yaxis)
    ax.grid(False)
    ax.set_title(_title(result, name) + f"\ncross: {VIOLATED}" * bool(len(row)), fontsize="medium")
    _label_measure(ax.figure.colorbar(cells, ax=ax).long_axis, result, name)
