"""Draws the rows of an availability result with matplotlib."""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from typing import Any

MINUTES = 365 * 24 * 60
SHOWN = 1e-4  # of the least downtime; smaller causes would only stretch the axis


def draw_downtime(rows: Sequence[Mapping[str, Any]], ax: Any) -> None:
    """Each row gets a bar for its downtime, and a mark for each cause.

    Rows differ by powers of ten, so the axis is logarithmic. On it, stacked bars would mislead.
    """
    places, totals = range(len(rows)), [row["minutes"] for row in rows]
    errors = [[abs(row["interval"][end] - row["minutes"]) for row in rows] for end in (0, 1)]
    ax.barh(places, totals, xerr=errors, height=0.6, color="0.85", label="in all", log=True)
    for number, (cause, marker) in enumerate(zip(rows[0]["causes"], "oXsD^v", strict=True)):
        marks = [(row["causes"][cause], place) for place, row in enumerate(rows)]
        if shown := [mark for mark in marks if mark[0] > SHOWN * min(totals)]:
            ax.scatter(*zip(*shown, strict=True), marker=marker, color=f"C{number}", label=cause, zorder=3)
    names = [", ".join(f"{axis}={value}" for axis, value in row["options"].items()) for row in rows]
    ax.set_yticks(places, [name or row["_protocol"] for name, row in zip(names, rows, strict=True)])
    ax.set_ylim(len(rows) - 0.5, -0.5)
    ax.set_xlabel("downtime (minutes a year)")
    left, right = ax.get_xlim()
    nines = {MINUTES / 10**n: f"{n} nines" for n in range(2, 16) if left < MINUTES / 10**n < right}
    top = ax.secondary_xaxis("top")
    top.set_xticks(list(nines), list(nines.values()))
    top.minorticks_off()
    ax.legend(loc="upper left", bbox_to_anchor=(1, 1), frameon=False)
    ax.figure.set_layout_engine("constrained")
