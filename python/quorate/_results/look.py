"""The core's colours and type, for matplotlib."""

from __future__ import annotations

import json
from functools import cache
from typing import Any

from quorate._bridge.ffi import lib, library_text


@cache
def look() -> Any:
    """The JSON of ``qrt_look``."""
    return json.loads(library_text(lib.qrt_look()))


def colour(name: str) -> str:
    """A colour by its name in core/src/report/look.c."""
    return str(look()["light"][name])


def hues() -> list[str]:
    """The colours of series, without the grey that comes first."""
    return [value for name, value in look()["light"].items() if name.startswith("hue")][1:]


def series(number: int) -> str:
    """The colour of a line or bar, counted from 0."""
    return hues()[number % len(hues())]


def dress(ax: Any) -> Any:
    """Gives Axes the colours of all pictures, and returns them. Axes in use stay as they are."""
    if not ax.has_data():
        ax.set_prop_cycle(color=hues())
        ax.spines[:].set_color(colour("line"))
    return ax


def plot_style() -> dict[str, Any]:
    """Returns the colours and fonts of Quorate's pictures as a matplotlib style.

    Use it as ``plt.style.use(q.plot_style())``. The colours "C0" to "C5" are then six colours that
    colour-blind readers can tell apart.
    """
    return {
        "font.sans-serif": look()["font"].split(","),
        "font.size": 12,
        "axes.titlesize": "medium",
        "axes.prop_cycle": f"cycler(color={hues()})",
        "grid.color": colour("soft"),
        **dict.fromkeys(("axes.edgecolor", "legend.edgecolor"), colour("line")),
        **dict.fromkeys(("text.color", "axes.labelcolor", "xtick.color", "ytick.color"), colour("fg")),
    }
